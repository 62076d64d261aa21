//! Entries of users, and versions.

use super::*;

fn parse(text: &str) -> Result<Vec<Image>, String> {
    serde_json::from_value(crate::read_yaml(text)?).map_err(|error| error.to_string())
}

#[test]
fn entries_of_users_come_first() {
    let mut images = Images::default();
    let text =
        "[{names: [shop], like: nginx, files: {/usr/share/nginx/html/index.html: hi}}, {names: [nginx], user: web}]";
    images.add(parse(text).expect("a list")).expect("known images");
    let shop = images.find("registry.example:5000/team/shop:3@sha256:00").expect("an entry");
    assert_eq!(shop.user, "web");
    assert_eq!(text_of(&shop.tree(), "/usr/share/nginx/html/index.html"), "hi");
    assert!(images.find("workshop").is_none());
    assert!(parse("[{name: shop}]").expect_err("no such field").contains("name"));
}

#[test]
fn versions_come_from_tags() {
    let versions =
        [("nginx", "1.29.8"), ("nginx:1.27.0-alpine", "1.27.0"), ("docker.io/library/nginx:stable", "1.29.8")];
    for (image, version) in versions {
        let found = Images::default().find(image).expect("an entry");
        assert_eq!(found.environment().get("NGINX_VERSION"), Some(version), "{image}");
    }
}

//! Entries of users, versions, and the copies of the tables.

use std::fs;
use std::path::Path;

use super::*;

fn parse(text: &str) -> Result<Vec<Image>, String> {
    serde_json::from_value(go::yaml::configuration(text)?).map_err(|error| error.to_string())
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

#[test]
#[expect(clippy::disallowed_methods, reason = "the tables are what is tested")]
fn the_json_copies_of_the_tables_are_current() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../engine/container-data/src/images");
    for entry in fs::read_dir(folder.join("table")).unwrap() {
        let table = entry.unwrap().path();
        if table.extension() != Some("yaml".as_ref()) {
            continue;
        }
        let rows = go::yaml::configuration(&fs::read_to_string(&table).unwrap());
        let text = rows.unwrap_or_else(|error| panic!("{}: {error}", table.display())).to_string();

        let copy = folder.join("json").join(table.file_name().unwrap()).with_extension("json");
        if fs::read_to_string(&copy).ok().as_ref() != Some(&text) {
            let may_update = std::env::var_os("WAVETANK_UPDATE").is_some();
            assert!(may_update, "{} is out of date; run tests/update.sh", copy.display());
            fs::write(copy, text).unwrap();
        }
    }
}

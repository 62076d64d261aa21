//! What the name of an image decides, what a run reports of it, and how a user overrules it.

use crate::folder::Folder;

/// Runs a pod for each row: its image, the status that it gets, and whether that is reported as a guess.
fn check(name: &str, images: &str, rows: &[(&str, &str, bool)]) {
    let mut script = format!("cluster(#{{ nodes: 1, images: #{{ {images} }} }});\n");
    for (n, (image, status, _)) in rows.iter().enumerate() {
        script += &format!(
            r#"kubectl("run p{n} --restart=Never --image={image}"); run_for("10s");
            expect(kubectl("get pod p{n}").stdout.contains("{status}"), "{image}: {status}");"#
        );
    }

    let folder = Folder::new(name);
    folder.write("images.rhai", &script);
    let json = folder.run("run images.rhai --format transcript --json").ends(0).json();
    let assumptions = json["notices"]["assumptions"].as_array().expect("a list");
    for (image, _, is_guess) in rows {
        let is_reported = assumptions.iter().any(|it| it["id"] == "image-name" && it["subject"] == *image);
        assert_eq!(is_reported, *is_guess, "{image}");
    }
}

#[test]
fn a_word_counts_only_if_it_is_about_the_image() {
    let rows = [
        ("nginx:fix-cache-invalidation", "Running", false),
        ("shop/nginx:fix-broken-links", "Running", false),
        ("shop/nginx:handle-nonexistent-user", "Running", false),
        ("broken-links/slower/nginx", "Running", false),
        ("nginx:does-not-exist", "ImagePull", false),
        ("shop/api:no-such-tag", "ImagePull", false),
        ("example.com/non-existing-image", "ImagePull", false),
        ("shop/api:v2-broken", "ImagePull", true),
        ("nginx:really-broken", "ImagePull", true),
        ("nginx:1.161", "ImagePull", true),
        ("invalid/api", "ImagePull", true),
        ("registry.test:5000/api", "ImagePull", true),
        ("python:3.12", "Completed", false),
        ("shop/python", "Completed", true),
        ("shop/hello-world", "Completed", true),
        ("shop/postgres:16", "Error", true),
        ("postgres:16", "Error", false),
        ("slow/api", "ContainerCreating", true),
    ];
    check("image-names", "", &rows);
}

#[test]
fn a_setting_or_a_description_overrules_the_name() {
    let images = r#""nginx:does-not-exist": #{ pull: "works" }, "nginx:slow": #{ pull: "works" },
        nginx: #{ pull: "fails" }, redis: #{ pull: "hangs" },
        api: #{ ports: [80] }, "api:broken": #{ ports: [80] }"#;
    let rows = [
        ("nginx:does-not-exist", "Running", false),
        ("nginx:slow", "Running", false),
        ("nginx:1.27", "ImagePull", false),
        ("registry.test/api:1", "Running", false),
        ("api:broken", "Running", false),
        ("api:missing", "ImagePull", true),
        ("redis:7", "ContainerCreating", false),
    ];
    check("image-pulls", images, &rows);
}

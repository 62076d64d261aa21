//! The picture that a section, a run or a finding gets by default. Its alternative text has every card and arrow.

use crate::folder::Folder;

const RULES: &str = r#"[course]
rules = [{ heading = "Chosen", picture = "owners" }, { command = "kubectl set image deployment/api", picture = "none" }]
"#;

const SHOP: &str = "
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {selector: {matchLabels: {app: web}}, template: {
  metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: nginx, envFrom: [{secretRef: {name: db}}]}]}}}}
---
{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: swordfish}}
---
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}
---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: shop}, spec: {
  defaultBackend: {service: {name: web, port: {number: 80}}}}}
";

fn find_between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}

#[test]
fn each_topic_of_a_course_gets_its_picture() {
    let folder = Folder::outside_of_repositories();
    folder.write("wavetank.toml", RULES);
    folder.write("a.md", include_str!("topics.txt"));
    folder.run("book a.md").ends(0);

    let mut answers = Vec::new();
    for section in folder.read("site/index.html").split("<h2 ").skip(1) {
        let text = match find_between(section, "alt=\"", "\"") {
            Some(text) if text.contains("Simulated time") => "a timeline",
            Some(text) => text,
            None => "no picture",
        };
        answers.push(format!("{}: {text}", find_between(section, "id=\"", "\"").unwrap()));
    }
    insta::assert_snapshot!("topics", answers.join("\n\n"));
}

#[test]
fn a_run_adds_a_diagram_only_while_it_has_one() {
    let folder = Folder::new("default-diagram");
    folder.write("shop.yaml", SHOP);
    folder.write(
        "a.rhai",
        r#"cluster(); kubectl("apply -f shop.yaml"); run_for("20s"); kubectl("delete -f shop.yaml");"#,
    );
    folder.run("run a.rhai --format svg").ends(0);
    insta::assert_snapshot!("run", find_between(&folder.read("out/a/diagram.svg"), "<desc>", "</desc>").unwrap());

    folder.write("a.rhai", r#"cluster(); kubectl("run web --image=nginx"); run_for("20s");"#);
    folder.run("run a.rhai --format svg").ends(0);
    assert!(!folder.files().iter().any(|file| file.ends_with("diagram.svg")));
}

#[test]
fn a_finding_shows_its_broken_reference() {
    let folder = Folder::outside_of_repositories();
    folder.write("old/shop.yaml", SHOP);
    let mut answers = Vec::new();
    for (old, new) in
        [("secretRef: {name: db}", "secretRef: {name: bd}"), ("selector: {app: web}", "selector: {app: wbe}")]
    {
        folder.write("new/shop.yaml", &SHOP.replace(old, new));
        folder.run("check new --base old").ends(0);
        answers.push(find_between(&folder.read("out/check/check.html"), "<desc>", "</desc>").unwrap().to_owned());
    }
    insta::assert_snapshot!("findings", answers.join("\n\n"));
}

#[test]
fn the_card_of_a_service_has_its_node_port() {
    let folder = Folder::new("default-pictures-node-port");
    let script = r#"cluster(#{ nodes: 1 }); kubectl("create deployment web --image=nginx:1.27");
        kubectl("create service nodeport web --tcp=8080:80 --node-port=30080"); run_for("10s");"#;
    folder.write("x.rhai", script);
    folder.run("run x.rhai --format svg").ends(0);
    assert!(folder.read("out/x/diagram.svg").contains("port 8080 → 80 (node port 30080)"));
}

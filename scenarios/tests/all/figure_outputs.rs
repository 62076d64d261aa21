//! The row with the output of a repeated command.

use crate::figure_objects::{draw, play, play_with, try_drawing};
use crate::figure_rows::assert_has;
use crate::folder::Folder;

const POD: &str = "{ apiVersion: v1, kind: Pod, metadata: { name: web }, spec: {
  containers: [{ name: web, image: 'nginx:1.27',
    volumeMounts: [{ name: look, mountPath: /config }, { name: key, mountPath: /key }] }],
  volumes: [{ name: look, configMap: { name: look } }, { name: key, secret: { secretName: key } }] } }";

const FIGURE: &str = r#"
rows = ["ConfigMap look / colour", "output of cat /config/colour"]
brackets = [{ from = "green", to = "output of cat /config/colour: green", text = "lag" }]
notes = [{ at = "output of colour: green", text = "the pod reads it" }]
"#;

fn play_with_pod(name: &str, rest: &str) -> Folder {
    play(name, &add_pod(rest))
}

fn add_pod(rest: &str) -> String {
    let start = r#"cluster(#{ nodes: 1 });
kubectl("create configmap look --from-literal=colour=blue");
let password = setting("password", "none");
kubectl(`create secret generic key --from-literal=password=${password}`);"#;
    format!("{start}\napply(`{POD}`);\nwait(\"pod/web\", \"Ready\");\nmark(\"go\");\n{rest}")
}

#[test]
fn loops_plans_and_waits_all_have_the_row() {
    let read = r#"kubectl("exec web -- cat /config/colour")"#;
    let change = r#"kubectl(`patch configmap look -p '{"data":{"colour":"green"}}'`);"#;
    for (name, rest) in [
        ("outputs-loop", format!("{change} for i in 0..10 {{ {read}; run_for(\"10s\"); }}")),
        ("outputs-at", format!("{change} for i in 1..10 {{ at(`+${{i}}0s`, || {read}); }} run_for(\"100s\");")),
        ("outputs-wait", format!("{change} expect(run_until(|| {read}.stdout == \"green\", \"2m\"), \"it follows\");")),
    ] {
        let folder = play_with_pod(name, &rest);
        assert_has(
            &draw(&folder, FIGURE),
            &["|kubectl exec web -- cat /config/colour|", "|blue|", "|lag", "|the pod reads it|"],
        );
        assert_eq!(folder.read("f.svg").matches(">green</text>").count(), 2, "{name}");
        let described = folder.run("chart --run run --describe").ends(0);
        described.says("# Rows of repeated commands: \"output of kubectl exec web -- cat /config/colour\"\n");
    }
}

#[test]
fn a_lesson_has_rows_for_the_loops_and_pipelines_of_its_shell() {
    let folder = Folder::new("figure-outputs-lesson");
    let pipeline = "kubectl get configmap look -o yaml | grep colour";
    folder.write(
        "x.md",
        &format!(
            r#"# Colours

```sh
kubectl create configmap look --from-literal=colour=blue
{pipeline}
for colour in red green; do
  kubectl patch configmap look -p "{{\"data\":{{\"colour\":\"$colour\"}}}}"
  kubectl get configmap look -o 'jsonpath={{.data.colour}}'
  sleep 5
done
{pipeline}
sleep 5
```

<!-- wavetank: chart: rows: ["output of jsonpath", "output of grep colour"], file: "own.svg" -->
"#
        ),
    );
    folder.run("run x.md --format trace,csv --out run").ends(0);
    let svg = folder.read("run/files/own.svg");
    for label in [">red<", ">green<", ">colour: blue<", ">colour: green<"] {
        assert!(svg.contains(label), "{label}");
    }
}

#[test]
fn the_values_of_secrets_are_hidden() {
    let script = add_pod(
        r#"kubectl(`patch secret key -p '{"stringData":{"password":"${setting("new", "")}"}}'`);
for i in 0..5 {
    kubectl("exec web -- cat /key/password");
    kubectl("get secret key -o jsonpath={.data.password}");
    kubectl(`exec web -- echo ${password}`);
    run_for("25s");
}"#,
    );
    let folder = play_with("outputs-secret", &script, "--set password=swordfish --set new=hunter2");
    let svg = draw(&folder, "rows = ['output of password', 'output of echo']");
    assert_has(&svg, &["|(hidden 1)|", "|(hidden 2)|", "|kubectl exec web -- echo (hidden)|"]);
    for file in ["f.svg", "run/account.json"] {
        let content = folder.read(file);
        assert!(["swordfish", "hunter2", "aHVudGVyMg"].iter().all(|value| !content.contains(value)), "{file}");
    }
}

#[test]
fn an_output_is_drawn_only_if_it_is_named() {
    let rest =
        r#"for i in 0..2 { kubectl("exec web -- echo '<b> blue'"); kubectl("get pod none").code; run_for("5s"); }"#;
    let folder = play_with_pod("outputs-named", rest);
    folder.run("chart --run run -o default.svg").ends(0);
    assert!(!folder.read("default.svg").contains("echo"));

    assert_has(&draw(&folder, "rows = ['output of get pod', 'output of echo']"), &["not found|"]);
    assert!(folder.read("f.svg").contains(">&lt;b&gt; blue<"));
    try_drawing(&folder, "rows = ['output of curl']").prints_error("the rows of repeated commands are");
    try_drawing(&folder, "rows = ['echo']").prints_error("no row is called \"echo\"");
}

//! Any object or field as a row, and what an author adds to a timeline.

use crate::figure_rows::{assert_has, texts};
use crate::folder::{Folder, Outcome};

const SHOP: &str = r#"
cluster(#{ nodes: ["a", "b"].map(|zone| #{ labels: #{ "topology.kubernetes.io/zone": zone } }) });
kubectl("create secret generic key --from-literal=password=swordfish");
kubectl("create deployment web --image=nginx:1.26 --replicas=2");
kubectl("create deployment api --image=nginx:1.26");
apply(`{ apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: { name: taps.example.com },
  spec: { group: example.com, scope: Namespaced, names: { kind: Tap, plural: taps }, versions: [{ name: v1, served: true,
    storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }] } }`);
run_for("20s");
mark("go");
apply(`{ apiVersion: example.com/v1, kind: Tap, metadata: { name: beer }, spec: { flow: 1 }, status: { phase: Filling } }`);
apply(`{ apiVersion: batch/v1, kind: Job, metadata: { name: export }, spec: { backoffLimit: 0, template: { spec: {
  restartPolicy: Never, containers: [{ name: work, image: "busybox:1.36", command: [sh, -c, "sleep 2; exit 3"] }] } } } }`);
run_for("10s");
kubectl("scale deployment web --replicas=4");
kubectl("taint node worker-1 gpu=yes:NoSchedule");
kubectl(`patch tap beer --type=merge -p '{"spec":{"flow":25},"status":{"phase":"Pouring"}}'`);
run_for("20s");
"#;

pub fn play(name: &str, script: &str) -> Folder {
    play_with(name, script, "")
}

pub fn play_with(name: &str, script: &str, flags: &str) -> Folder {
    let folder = Folder::new(&format!("figure-{name}"));
    folder.write("x.rhai", script);
    folder.run(format!("run x.rhai --format trace,csv --out run {flags}").trim_end()).ends(0);
    folder
}

pub fn try_drawing(folder: &Folder, description: &str) -> Outcome {
    folder.write("f.toml", description);
    folder.run("chart --run run --figure f.toml -o f.svg")
}

#[track_caller]
pub fn draw(folder: &Folder, description: &str) -> String {
    try_drawing(folder, description).ends(0);
    folder.read("f.svg")
}

#[test]
fn a_released_pod_does_not_count_among_the_replicas() {
    let script = r#"cluster(); kubectl("create deployment web --image=nginx:1.27 --replicas=2"); run_for("10s");
        kubectl(`label pod ${pods()[0].name} app=debug --overwrite`); run_for("10s");"#;
    let folder = play("released", script);
    folder.run("chart --run run --kind replicas -o f.svg").ends(0);
    let svg = folder.read("f.svg");
    insta::assert_snapshot!(svg.split_once("<desc").unwrap().1.split_once("</desc>").unwrap().0);
}

#[test]
fn every_kind_lasts_until_the_last_pod_has_gone() {
    let script = r#"cluster(#{ metrics_server: true }); kubectl("create deployment web --image=nginx:1.27");
        kubectl("set resources deployment web --requests=cpu=100m"); kubectl("autoscale deployment web --max=4");
        demand("deployment/web", "400m"); run_for("2m");
        mark("the load ends"); demand("deployment/web", "10m"); run_for("8m");"#;
    let folder = play("scale-down", script);
    let find_time = |options: &str| {
        let printed = folder.run(&format!("chart --run run {options} --describe")).ends(0).stdout;
        printed.lines().find(|line| line.starts_with("# Shown")).unwrap().to_owned()
    };

    for kind in ["timeline", "pods", "replicas", "nodes", "queues", "series"] {
        assert_eq!(find_time(&format!("--kind {kind}")), find_time(""), "{kind}");
    }
    assert_has(&draw(&folder, "kind = 'replicas'"), &["4 ready", "1 ready"]);
    assert_has(&draw(&folder, "kind = 'timeline'"), &["deletes 3 pods", "stops 3 pods"]);
}

#[test]
fn no_kind_draws_the_value_of_a_secret() {
    let script = r#"cluster(); kubectl("create secret generic key --from-literal=password=swordfish"); run_for("2s");"#;
    let folder = play("secret", script);
    for keys in ["kind = 'timeline'", "detail = 'high'", "kind = 'timeline'\nof = 'secret/key'", "rows = ['kubectl']"] {
        let svg = draw(&folder, keys);
        assert!(svg.to_lowercase().contains("create secret") && !svg.contains("swordfish"), "{keys}: {svg}");
    }
}

#[test]
fn no_chain_of_steps_draws_the_value_of_a_secret() {
    let script = r#"cluster(); let password = setting("password", "");
        kubectl(`create secret generic one --from-literal=password=${password}`); kubectl("create secret generic two");
        kubectl(`patch secret two -p '{"stringData":{"password":"${password}"}}'`);
        kubectl(`create secret generic one --from-literal=password=${password}`); run_for("2s");"#;
    let folder = play_with("secret-steps", script, "--set password=swordfish");
    for kind in ["architecture", "cascade", "waterfall", "sequence"] {
        for name in ["one", "two"] {
            folder.run(&format!("chart --run run --kind {kind} --of secret/{name} -o f.svg")).ends(0);
            assert!(!folder.read("f.svg").contains("swordfish"), "{kind} of {name}");
        }
    }
    let notes = folder.run("chart --run run --kind architecture --frames -o f/s.svg").ends(0);
    assert!(!notes.says("exit code 1: kubectl create secret").stdout.contains("swordfish"));
}

#[test]
fn a_command_is_recorded_as_it_was_typed() {
    let script = r#"cluster(); shell(`
        PASSWORD=sword$(echo fish) NAME=web COUNT=2 DRY="--dry-run=client -o yaml" FLAGS="--env=A=$PASSWORD"
        kubectl create deployment $NAME --image=nginx --replicas=$COUNT
        kubectl create secret generic db "--from-literal=password=$PASSWORD" $DRY
        timeout 5 kubectl set env deployment/$NAME PASSWORD="$PASSWORD"
        k() { kubectl "$@"; }; k run client --image=redis $FLAGS -- -a $(echo $PASSWORD) | cat
        kubectl annotate deployment $NAME note=typed`);"#;
    let mut lines = Vec::new();
    for line in play("typed", script).read("run/trace.jsonl").lines() {
        let record: serde_json::Value = serde_json::from_str(line).unwrap();
        if record["what"] == "command" {
            assert!(!line.contains("swordfish"), "{line}");
            lines.push(record["line"].as_str().unwrap().to_owned());
        }
    }
    insta::assert_snapshot!(lines.join("\n"), @r"
    kubectl create deployment web --image=nginx --replicas=2
    kubectl create secret generic db --from-literal=password=$PASSWORD --dry-run=client -o yaml
    kubectl set env deployment/web PASSWORD=$PASSWORD
    kubectl run client --image=… --env=… -- -a $@
    kubectl annotate deployment web note=typed
    ");
}

#[test]
fn only_a_fault_that_ends_has_a_closing_tick() {
    let count_lines = |name: &str, ending: &str| {
        let script = format!(
            r#"cluster(); kubectl("create deployment web --image=nginx --replicas=3"); run_for("10s");
            crash("node/worker-2"); run_for("3s"); {ending} run_for("3s");"#
        );
        let svg = draw(&play(name, &script), "kind = 'pods'\nto = 'end'");
        let path = svg.split('<').find(|element| element.contains("wt-mark-line wt-fault")).unwrap();
        path.matches('M').count()
    };
    assert_eq!(count_lines("open-fault", "") + 1, count_lines("ended-fault", r#"restart("node/worker-2");"#));
}

#[test]
fn an_idle_lane_does_not_bring_the_set_up_into_a_timeline() {
    let script = r#"cluster(); kubectl("create deployment web --image=nginx --replicas=3"); run_for("20s");
        mark("down"); kubectl("scale deployment web --replicas=1"); run_for("10s");"#;
    let folder = play("idle-lane", script);
    folder.run("chart --run run --kind timeline --lanes scheduler --describe").ends(0).says("# Shown: from 20");
}

#[test]
fn a_timeline_keeps_the_rows_and_events_of_single_requests() {
    let folder = play("requests", SHOP);
    let keys = r#"kind = "timeline"
        rows = ["kubectl", "API server", "deployment-controller", "etcd"]
        brackets = [{ from = "kubectl: taint", to = "etcd: disk write", text = "stored" }]"#;
    assert_has(&draw(&folder, keys), &["API server", "deployment-controller"]);
}

#[test]
fn any_object_and_any_field_is_a_row() {
    let folder = play("fields", SHOP);
    let rows = r#"rows = ["tap/beer", "tap/beer / spec.flow", "Job export", "deployment/web / replicas",
        "Deployment web / conditions", "worker-1", "web #3 / spec.nodeName"]
        brackets = [{ from = "tap/beer / spec.flow: 1", to = "Pouring", text = "filling" }]"#;
    let svg = draw(&folder, rows);
    assert_has(
        &svg,
        &["|Filling|", "|Pouring|", "|25|", "|Failed: BackoffLimitExceeded|", "|Deployment web|replicas|2|4|"],
    );
    assert_has(&svg, &["|Available|", "|Progressing|", "|zone a|tainted: gpu=yes:NoSchedule|", "filling: 10 s"]);
    assert!(svg.contains("Tap beer (Filling at "), "the alternative text says what happens");

    assert_has(&draw(&folder, ""), &["|Job export|", "|Pouring|"]);
    try_drawing(&folder, r#"rows = ["tap/beer / spec.flwo"]"#).ends(2).prints_error("did you mean \"spec.flow\"");
}

#[test]
fn a_stored_history_has_no_secret_and_may_be_missing() {
    let folder = play("history", SHOP);
    let stored = folder.read("run/objects.jsonl");
    assert!(stored.contains("Secret/default/key") && !stored.contains("c3dvcmRmaXNo"));
    assert_eq!(stored, play("history-again", SHOP).read("run/objects.jsonl"));

    folder.write("run/objects.jsonl", &stored[..stored.len() / 2]);
    try_drawing(&folder, "").ends(2).prints_error("objects.jsonl: line ");

    // So is the folder of an older version.
    std::fs::remove_file(folder.0.join("run/objects.jsonl")).unwrap();
    assert_has(&draw(&folder, r#"rows = ["Tap beer"]"#), &["|Tap beer|", "|exists|"]);
    assert_has(&draw(&folder, r#"kind = "cluster""#), &["|zone b|", "|web-ck26s|"]);
    try_drawing(&folder, r#"rows = ["Tap beer / spec.flow"]"#).ends(2).prints_error("has not kept the versions");
}

#[test]
fn an_author_stresses_points_and_colours() {
    let folder = play("remarks", SHOP);
    let description = r##"rows = ["kubectl", "web", "api"]
        by = "zone"
        palette = { web = "#123456" }
        stress = ["web #3", { from = "scale", to = "web #4: ready" }]
        arrows = [{ from = "scale", to = "web #3: ready", text = "two more" }]"##;
    let svg = draw(&folder, description);
    assert_has(&svg, &["|zone a|", "|zone b|", "|two more|", "|0s|"]);
    assert!(svg.contains("#123456") && svg.contains("wt-stress") && svg.contains("wt-arrow"));

    folder.write("again.toml", &folder.run("chart --run run --figure f.toml --describe").ends(0).stdout);
    folder.run("chart --run run --figure again.toml -o again.svg").ends(0);
    assert_eq!(svg, folder.read("again.svg"));

    try_drawing(&folder, "palette = { wep = \"blue\" }").ends(2).prints_error("`palette` names \"wep\"");
    try_drawing(&folder, "palette = { web = \"bleu\" }").ends(2).prints_error("is not a colour");
    try_drawing(&folder, "rows = [\"web\"]\nstress = [\"api\"]").ends(2).prints_error("is not in the figure");
}

#[test]
fn a_workload_keeps_its_colour_and_plots_share_their_scale() {
    let folder = play("colors", SHOP);
    for rows in [r#"["api"]"#, r#"["web", "api"]"#] {
        assert!(draw(&folder, &format!("rows = {rows}\ncolors = \"workload\"")).contains("wt-series-2"));
    }

    let tops = |api: &str| texts(&draw(&folder, &format!("rows = [\"pods of web\", {api}]"))).matches("|4|").count();
    assert_eq!(tops("\"pods of api\""), 1 + tops("{ row = \"pods of api\", own_scale = true }"));
}

#[test]
fn the_text_of_an_svg_needs_no_font_unless_the_theme_names_one() {
    let folder = play("outlines", SHOP);
    let svg = draw(&folder, "title = \"Plain\"\nsubtitle = \"扩容\"");
    let line = |text: &str| svg.lines().find(|line| line.ends_with(&format!(">{text}</text>"))).unwrap();
    assert_eq!((line("Plain").matches("<use ").count(), line("扩容").matches("<use ").count()), (1, 0));
    assert!(line("Plain").contains("fill-opacity=\"0\"") && !line("扩容").contains("fill-opacity"));

    folder.write("wavetank.toml", "version = 1\n[theme]\nfont_family = \"Arial\"\n");
    assert!(!draw(&folder, "").contains("<use "));
}

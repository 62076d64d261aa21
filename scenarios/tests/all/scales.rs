//! Budgets and autoscalers work with custom resources, also in a saved cluster that lacks them.

use crate::folder::{Folder, Outcome};

/// A Fleet with two pods on `worker-1`, which name it in another version than the stored one.
const FLEET: &str = r#"
fn field(object, path) { kubectl(`get ${object} -o "jsonpath={${path}}"`).stdout }
cluster(#{ nodes: 2, metrics_server: true });
let scale = `{scale: {specReplicasPath: .spec.boats, statusReplicasPath: .status.boats,
    labelSelectorPath: .status.of}}`;
let version = `served: true, subresources: ${if has_scale { scale } else { "{}" }},
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}`;
apply(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: fleets.example.com},
    spec: {group: example.com, scope: Namespaced, names: {kind: Fleet, plural: fleets},
    versions: [{name: v1, storage: true, ${version}}, {name: v2, storage: false, ${version}}]}}`);
run_for("35s");
apply(`{apiVersion: example.com/v1, kind: Fleet, metadata: {name: north}, spec: {boats: 2},
    status: {boats: 2, of: fleet=north}}`);
let uid = field("fleet north", ".metadata.uid");
kubectl("cordon worker-2");
for name in ["ada", "bea"] {
    apply(`{apiVersion: v1, kind: Pod, metadata: {name: ${name}, labels: {fleet: north},
        ownerReferences: [{apiVersion: example.com/v2, kind: Fleet, name: north, uid: "${uid}", controller: true}]},
        spec: {containers: [{name: web, image: "nginx:1.27", resources: {requests: {cpu: 200m}}}]}}`);
}
run_for("20s");
kubectl("uncordon worker-2");
let budget = || { kubectl("create pdb north --selector=fleet=north --max-unavailable=1"); run_for("2s"); };
let autoscaler = |name| apply(`{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: ${name}},
    spec: {maxReplicas: 9, scaleTargetRef: {apiVersion: example.com/v2, kind: Fleet, name: north}}}`);
"#;

#[track_caller]
fn play(folder: &Folder, has_scale: bool, steps: &str) -> Outcome {
    folder.script(&format!("let has_scale = {has_scale};{FLEET}{steps}")).ends(0)
}

/// A folder with the cluster after some steps, in `usual.json`, `crd.json` and `fleets.json`.
fn saved(name: &str, has_scale: bool, steps: &str) -> Folder {
    let folder = Folder::new(&format!("scales-{name}"));
    let save = r#"for kinds in ["nodes,pods,pdb,hpa", "crd", "fleets"] {
        let text = kubectl(`get ${kinds} -o json`).stdout;
        text.replace("\n", "");
        print(`SAVED${text}`);
    }"#;
    let output = play(&folder, has_scale, &format!("{steps}{save}")).stdout;

    let dumps = output.lines().filter_map(|line| line.split_once("SAVED"));
    for (file, (_, dump)) in ["usual.json", "crd.json", "fleets.json"].into_iter().zip(dumps) {
        folder.write(file, dump);
    }
    folder
}

fn drain(folder: &Folder, more: &str) -> Outcome {
    folder.run(&format!("what-if --cluster usual.json {more}--seed 1 --fail-on blocked drain worker-1"))
}

#[test]
fn a_budget_counts_from_the_scale_and_the_pods_go_with_their_owner() {
    let steps = r#"budget.call();
        expect(field("pdb north", ".status.disruptionsAllowed") == "1", "one may go");
        kubectl("delete pod ada");
        expect(field("pdb north", ".status.expectedPods") == "2", "the missing pod is expected");
        kubectl("delete fleet north");
        expect_within("10s", || pods().len() == 0, "the other is collected");"#;
    play(&Folder::new("scales-budget"), true, steps);
}

#[test]
fn an_autoscaler_measures_the_pods_of_the_scale_and_notices_a_rival() {
    let steps = r#"kubectl("run without-requests --image=nginx:1.27");
        demand("fleet/north", "600m");
        autoscaler.call("north");
        run_for("2m");
        expect(field("fleet north", ".spec.boats") == "4", "600m need four pods at 80%");
        autoscaler.call("rival");
        run_for("50s");
        expect(field("hpa north", ".status.conditions").contains("AmbiguousSelector"), "two are too many");"#;
    play(&Folder::new("scales-autoscaler"), true, steps);
}

#[test]
fn a_drain_passes_whatever_was_saved_of_the_owner() {
    let folder = saved("drain", true, "budget.call();");

    drain(&folder, "").ends(0).says("needs the scale of fleet/north");
    drain(&folder, "--cluster crd.json ").ends(0).says("needs the scale of fleet/north");
    let whole = drain(&folder, "--cluster crd.json --cluster fleets.json ").ends(0);
    assert!(!whole.stdout.contains("needs the scale"), "{}", whole.stdout);
}

#[test]
fn a_drain_is_blocked_if_a_pod_was_missing_or_the_owner_has_no_scale() {
    let short = saved("short", true, r#"kubectl("scale fleet north --replicas=3"); budget.call();"#);
    drain(&short, "").ends(1).says("2 healthy, 2 needed");

    let without = saved("without", false, "budget.call();");
    drain(&without, "").ends(1).says("cannot be computed");
    drain(&without, "--cluster crd.json --cluster fleets.json ").ends(1).says("fleets.example.com does not implement");
}

#[test]
fn a_saved_autoscaler_keeps_its_size() {
    let folder = saved("size", true, r#"demand("fleet/north", "320m"); autoscaler.call("north"); run_for("2m");"#);
    let steps = r#"run_for("7m");
        let status = get("hpa", "north").status;
        expect(status.desiredReplicas == 2 && status.conditions[0].status == "True", "it is as it was");
        expect(status.currentMetrics[0].resource.current.averageUtilization > 70, "so is its load");"#;

    let from = |files: &str| folder.script(&format!("cluster(#{{ from: [{files}] }});{steps}")).ends(0);
    from(r#""usual.json""#).says("assumed to stay at 2");
    from(r#""usual.json", "crd.json", "fleets.json""#);
}

#[test]
fn kubectl_autoscales_a_custom_resource_only_if_it_has_a_scale() {
    for (has_scale, answer) in [(true, "north autoscaled"), (false, "could not find scale subresource")] {
        play(&Folder::new("scales-kubectl"), has_scale, r#"kubectl("autoscale fleet/north --max=4");"#).says(answer);
    }
}

#[test]
fn what_if_says_which_custom_resources_it_scales() {
    let question = "what-if --cluster usual.json --cluster crd.json --cluster fleets.json scale fleet/north 5";
    let refused = saved("question", true, "").run(question).ends(2);
    assert!(refused.stderr.contains("`fleet/north` cannot be scaled"), "{}", refused.stderr);
}

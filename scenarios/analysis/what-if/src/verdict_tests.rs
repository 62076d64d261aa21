//! Verdicts on small saved clusters, in which one can count what must happen.

use serde_json::{Value, json};
use tempfile::TempDir;
use verdict::seeds::Verdicts;
use verdict::{Effect, Finding, Level, Reason, Verdict, text};

use crate::saved_cluster_tests::{answer, run_in, saved_by};

const ZONE: &str = "topology.kubernetes.io/zone";

/// Saves three nodes of 4 CPUs, `east.lan` and `east-2.lan` in one zone and `west.lan` in another, with `objects`.
/// Their pods are placed while the nodes in `closed` are cordoned; `then` are commands that follow.
pub(crate) fn cluster(objects: &[Value], closed: &[&str], then: &[&str]) -> TempDir {
    let node = |name: &str, zone: &str| format!("#{{ name: \"{name}.lan\", labels: #{{ \"{ZONE}\": \"{zone}\" }} }}");
    let nodes = [node("east", "east"), node("east-2", "east"), node("west", "west")].join(", ");
    let each = |verb: &str| closed.iter().map(|node| format!("kubectl(\"{verb} {node}.lan\");\n")).collect::<String>();
    let applied: String =
        objects.iter().map(|one| format!("kubectl(\"apply -f -\", `{one}`);\nrun_for(\"20s\");\n")).collect();
    let then: String = then.iter().map(|command| format!("kubectl(\"{command}\");\n")).collect();
    let script = format!(
        "cluster(#{{ nodes: [{nodes}] }});\n{}{applied}{}{then}run_for(\"20s\");\n",
        each("cordon"),
        each("uncordon")
    );
    saved_by(&script, "all,nodes,pdb,quota,pv,pvc,priorityclasses,controllerrevisions")
}

pub(crate) fn pod_spec(cpu: &str) -> Value {
    json!({"containers": [{"name": "main", "image": "nginx:1.25", "resources": {"requests": {"cpu": cpu}}}]})
}

pub(crate) fn workload(kind: &str, name: &str, replicas: u32, spec: Value) -> Value {
    let labels = json!({"app": name});
    let mut all = json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name}, "spec": {
        "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}}});
    if kind != "DaemonSet" {
        all["spec"]["replicas"] = replicas.into();
    }
    all
}

pub(crate) fn deployment(name: &str, replicas: u32, cpu: &str) -> Value {
    workload("Deployment", name, replicas, pod_spec(cpu))
}

pub(crate) fn object(version: &str, kind: &str, name: &str, spec: Value) -> Value {
    json!({"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec})
}

fn verdict(folder: &TempDir, words: &str) -> Verdict {
    Verdict::of(&answer(folder.path(), words).session.expect("a cluster")).expect("a verdict")
}

fn applied(folder: &TempDir, manifest: &Value) -> Verdict {
    std::fs::write(folder.path().join("change.json"), manifest.to_string()).expect("a file");
    verdict(folder, "apply -f change.json")
}

#[track_caller]
fn about<'a>(verdict: &'a Verdict, name: &str) -> &'a Finding {
    let found = verdict.findings.iter().find(|finding| finding.who.name == name);
    found.unwrap_or_else(|| panic!("nothing about {name} in {verdict:#?}"))
}

#[track_caller]
fn says(verdict: &Verdict, part: &str) {
    let all = Verdicts::of(&[(1, verdict.clone())]);
    let text = format!("{}\n{}", text::headline(&all), text::every_finding(&all));
    assert!(text.contains(part), "no `{part}` in\n{text}");
}

#[test]
fn a_node_that_cannot_be_drained_keeps_its_power_and_names_the_budgets() {
    let budgets = [
        "create pdb strict --selector=app=ledger --max-unavailable=0",
        "create pdb one --selector=app=shop --min-available=1",
        "create pdb two --selector=app=shop --min-available=1",
    ];
    let folder = cluster(&[deployment("ledger", 1, "1"), deployment("shop", 2, "1")], &["east", "east-2"], &budgets);
    for words in ["upgrade west", "remove west", "drain west"] {
        let run = answer(folder.path(), words);
        let found = Verdict::of(&run.session.expect("a cluster")).expect("a verdict");
        assert_eq!((found.level, found.findings.len()), (Level::Blocked, 2), "{words}: {found:#?}");
        assert_eq!(about(&found, "ledger").reasons[0].budgets(), ["default/strict"]);
        assert_eq!(about(&found, "shop").reasons[0].budgets(), ["default/one", "default/two"]);
        assert_eq!(run.outcome.expect("an outcome").blocked.len(), 3);
    }
}

#[test]
fn what_was_wrong_before_is_no_finding_and_new_pods_have_not_moved() {
    let objects = [deployment("ledger", 1, "1"), deployment("huge", 1, "9"), deployment("shop", 1, "1")];
    let then = ["create pdb strict --selector=app=ledger --max-unavailable=0", "cordon west.lan"];
    let folder = cluster(&objects, &["east", "east-2"], &then);
    let run = answer(folder.path(), "scale shop 3");
    let found = Verdict::of(&run.session.expect("a cluster")).expect("a verdict");
    let outcome = run.outcome.expect("one");
    assert_eq!((found.level, &*found.short_before[0].name), (Level::Safe, "huge"), "{found:#?}");
    assert_eq!((outcome.blocked.len(), outcome.workloads[0].moved), (0, 0));
    assert_eq!(verdict(&folder, "drain west").findings[1].reasons[0].budgets(), ["default/strict"]);
    assert_eq!(verdict(&folder, "scale huge 2").level, Level::Blocked);
    assert_eq!(about(&verdict(&folder, "scale shop 0"), "shop").reasons, [Reason::ScaledToZero]);
}

#[test]
fn a_lack_of_room_that_is_over_at_the_end_is_a_reason() {
    // Each node has two pods, and no room for a third.
    let folder =
        cluster(&[deployment("shop", 6, "1500m"), workload("DaemonSet", "agent", 0, pod_spec("10m"))], &[], &[]);
    let found = verdict(&folder, "lose zone/east for 20m");
    let [shop] = found.findings.as_slice() else { panic!("{found:#?}") };
    assert_eq!((&shop.effect, shop.until_end), (&Effect::Fewer { available: 2, desired: 6 }, false));
    assert!((1200.0..1260.0).contains(&shop.seconds), "{shop:?}");
    says(&found, "no room (cpu): 0/3 nodes are available");
    says(&found, "no power on east-2, east;");
    // Without its domain, the name of one node is also the beginning of another's.
    assert_eq!(about(&verdict(&folder, "lose east for 1m"), "shop").effect, Effect::Fewer { available: 4, desired: 6 });
}

#[test]
fn pods_without_a_controller_and_jobs_are_not_forgotten() {
    let mut unready = pod_spec("10m");
    unready["containers"][0]["readinessProbe"] = json!({"exec": {"command": ["false"]}, "periodSeconds": 600});
    let mut work = pod_spec("10m");
    work["restartPolicy"] = "Never".into();
    let job = object("batch/v1", "Job", "report", json!({"template": {"spec": work}}));
    let objects = [object("v1", "Pod", "debug", pod_spec("10m")), object("v1", "Pod", "unready", unready), job];
    let run = answer(cluster(&objects, &["east", "east-2"], &[]).path(), "drain west");
    let found = Verdict::of(&run.session.expect("a cluster")).expect("a verdict");
    says(&found, "Outage: pod/debug is gone: no controller creates it again");
    says(&found, "pod/unready is gone");
    assert!(about(&found, "report").reasons[0].is_trigger());
    assert_eq!(run.outcome.expect("an outcome").settled_after, None);
}

#[test]
fn a_change_that_does_not_take_effect_is_not_safe() {
    let service =
        |app: &str| object("v1", "Service", "door", json!({"selector": {"app": app}, "ports": [{"port": 80}]}));
    let folder = cluster(&[deployment("shop", 2, "1"), service("shop")], &[], &["create quota small --hard=pods=4"]);
    let scaled = verdict(&folder, "scale shop 7");
    assert_eq!(about(&scaled, "shop").effect, Effect::Missing { available: 4, desired: 7 });
    says(&scaled, "the quota default/small refuses its pods: exceeded quota");

    let mut spec = pod_spec("1");
    spec["volumes"] = json!([{"name": "keys", "secret": {"secretName": "absent"}}]);
    spec["containers"][0]["volumeMounts"] = json!([{"name": "keys", "mountPath": "/keys"}]);
    let rolled = applied(&folder, &workload("Deployment", "shop", 2, spec));
    assert_eq!(about(&rolled, "shop").effect, Effect::RolloutStuck { updated: 1, desired: 2 });
    says(&rolled, "secret \"absent\" not found");

    let failing =
        json!({"restartPolicy": "OnFailure", "containers": [{"name": "a", "image": "busybox", "command": ["false"]}]});
    let job = object("batch/v1", "Job", "migrate", json!({"backoffLimit": 1, "template": {"spec": failing}}));
    says(&applied(&folder, &job), "Blocked: job/migrate fails: BackoffLimitExceeded");
    says(&applied(&folder, &object("v1", "Pod", "big", pod_spec("9"))), "Blocked: pod/big does not get ready: no room");
    says(&applied(&folder, &service("shpo")), "Outage: service/door has no available pod");
    assert!(applied(&folder, &deployment("shop", 2, "1100m")).findings.iter().all(|one| one.as_before));
}

#[test]
fn an_autoscaler_that_takes_pods_away_again_is_named() {
    let folder = cluster(&[deployment("shop", 2, "100m")], &[], &["autoscale deployment/shop --min=2 --max=4"]);
    let found = verdict(&folder, "scale shop 8");
    assert!(matches!(about(&found, "shop").effect, Effect::ScaleUndone { asked: 8, desired: ..=4 }), "{found:#?}");
    says(&found, "HorizontalPodAutoscaler default/shop");
}

#[test]
fn a_volume_holds_its_pod_in_a_zone() {
    let size = json!({"storage": "1Gi"});
    let terms = json!([{"matchExpressions": [{"key": ZONE, "operator": "In", "values": ["west"]}]}]);
    let volume = json!({"capacity": size, "accessModes": ["ReadWriteOnce"], "local": {"path": "/data"},
        "nodeAffinity": {"required": {"nodeSelectorTerms": terms}}});
    let claim = json!({"accessModes": ["ReadWriteOnce"], "storageClassName": "", "resources": {"requests": size}});
    let mut spec = pod_spec("1");
    spec["volumes"] = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "books"}}]);
    let objects = [
        object("v1", "PersistentVolume", "disk", volume),
        object("v1", "PersistentVolumeClaim", "books", claim),
        workload("StatefulSet", "ledger", 1, spec),
        // A full node in the other zone is no reason.
        deployment("large", 1, "3500m"),
    ];
    let folder = cluster(&objects, &[], &[]);
    for words in ["drain west", "lose zone/west for 2m"] {
        let found = verdict(&folder, words);
        assert_eq!(found.level, Level::Outage);
        says(&found, "the volume of default/books is in zone west");
        assert!(matches!(found.findings[0].deciding_reason(), Some(Reason::Volume { .. })), "{found:#?}");
    }
}

#[test]
fn preemption_names_the_winner() {
    let class =
        json!({"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "top"}, "value": 9});
    let mut urgent = pod_spec("3");
    urgent["priorityClassName"] = "top".into();
    let folder = cluster(&[class, deployment("batch", 3, "3")], &[], &[]);
    let found = applied(&folder, &workload("Deployment", "urgent", 1, urgent));
    assert_eq!(about(&found, "batch").effect, Effect::Missing { available: 2, desired: 3 });
    says(&found, "preempted by deployment/urgent");
}

#[test]
fn the_control_plane_needs_most_of_its_nodes() {
    let folder = cluster(&[], &[], &["label nodes --all node-role.kubernetes.io/control-plane="]);
    says(&verdict(&folder, "lose west for 2m"), "Degraded: the control plane has 2 of 3 nodes for 2m0s");
    let found = verdict(&folder, "lose zone/east for 2m");
    says(&found, "Outage: the control plane is down until the power is back");
    assert!(found.findings[0].reasons.contains(&Reason::ControlPlaneKeptRunning));
}

#[test]
fn many_findings_fit_a_screen_and_scripts_get_the_verdict() {
    let script = r#"
        cluster(#{ nodes: 2 });
        for n in 0..40 { kubectl(`create deployment app-${n} --image=nginx:1.25 --replicas=${1 + n % 2}`); }
        run_for("1m");
        let before = fork();
        crash("node/worker-1");
        run_for("1m");
        let verdict = differences(before).verdict;
        expect(verdict.level == "outage" && verdict.findings[0].until_end && verdict.text.starts_with("Outage"), verdict.text);
    "#;
    let run = run_in(tempfile::tempdir().expect("a folder").path(), script);
    let found = Verdict::of(&run.session.expect("a cluster")).expect("a verdict");
    let all = Verdicts::of(&[(1, Verdict::default()), (2, found)]);
    let (shown, left_out) = text::select_findings(&all, 16, 3);
    assert!(all.findings.len() > 20 && shown.lines().count() <= 16 && left_out == 0, "{shown}");
    assert!(shown.contains("(in 1 of 2 seeds, such as seed 2)") && shown.contains("likewise"), "{shown}");
    assert!(text::headline(&all).starts_with("Outage in 1 of 2 seeds: "));
    assert_eq!(text::counts(&all), "outage in 1, safe in 1");
}

#[test]
fn the_failing_pod_of_a_rollout_that_was_stuck_already_is_no_finding() {
    let then = [
        "cordon east.lan east-2.lan",
        "set image deployment/shop main=shop/Invalid",
        "rollout status deployment/shop --timeout=20s",
        "uncordon east.lan",
    ];
    let folder = cluster(&[deployment("shop", 2, "100m")], &["west"], &then);
    assert_eq!(verdict(&folder, "drain west").findings, []);
}

#[test]
fn pods_on_a_node_that_had_failed_are_no_finding() {
    let folder = cluster(&[deployment("shop", 1, "1")], &["east", "east-2"], &[]);
    let file = folder.path().join("saved.json");
    let mut saved: Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
    let node =
        saved["items"].as_array_mut().unwrap().iter_mut().find(|it| it["metadata"]["name"] == "west.lan").unwrap();
    node["status"]["conditions"] = json!([{"type": "Ready", "status": "Unknown"}]);
    node["spec"]["taints"] = json!([{"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"}]);
    std::fs::write(&file, saved.to_string()).unwrap();
    let found = verdict(&folder, "add 1 like east");
    assert_eq!((found.level, found.short_before.len()), (Level::Safe, 1), "{found:#?}");
}

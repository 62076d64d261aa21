//! What controllers do when the API server refuses them, or an object belongs to someone else.

use crate::folder::Folder;

const PRELUDE: &str = r#"
fn field(object, path) { kubectl(`get ${object} -o "jsonpath={${path}}"`).stdout }
fn has_event(reason) { field(`events --field-selector reason=${reason}`, ".items[*].reason") != "" }
fn refuse(operation, resource) {
    webhook("guard", #{ rules: [#{ resources: [resource], operations: [operation] }], admit: |request| deny("no") });
    run_for("2s");
}
fn relent() { kubectl("delete validatingwebhookconfiguration guard"); }
fn template() {
    `template: {metadata: {labels: {app: db}}, spec: {containers: [{name: c, image: busybox, command: [sleep, 9d]}]}}`
}
fn set(more) {
    apply(`{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db},
        spec: {replicas: 3, selector: {matchLabels: {app: db}}, ${template()}, ${more}}}`);
}
let size = "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}";
let claims = `volumeClaimTemplates: [{metadata: {name: data}, ${size}}]`;
cluster(#{ nodes: 1 });
"#;

#[track_caller]
fn play(name: &str, steps: &str) {
    Folder::new(&format!("controller-errors-{name}")).script(&format!("{PRELUDE}{steps}")).ends(0);
}

#[test]
fn a_stateful_set_waits_for_the_names_of_its_predecessors_pods() {
    let steps = r#"set(""); run_for("30s"); kubectl("delete sts db"); set(""); run_for("90s");
        expect(field("sts db", ".status.readyReplicas") == "3", "it has its pods");"#;
    play("names", steps);
}

#[test]
fn a_claim_keeps_its_other_controller() {
    let steps = r#"kubectl("create configmap keeper");
        let uid = field("cm keeper", ".metadata.uid");
        apply(`{apiVersion: v1, kind: PersistentVolumeClaim, ${size}, metadata: {name: data-db-1,
            ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: keeper, uid: "${uid}", controller: true}]}}`);
        set(`${claims}, podManagementPolicy: Parallel,
            persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete}`);
        run_for("10s");
        expect(field("pvc", "..ownerReferences[*].name") == "db keeper db", "each has one controller");
        expect(has_event("ConflictingController"), "the set says so");
        kubectl("scale sts db --replicas=0"); run_for("20s");
        expect(field("pvc", ".items[*].metadata.name") == "data-db-1", "only that claim stays");"#;
    play("claim", steps);
}

#[test]
fn a_claim_that_is_being_deleted_holds_up_only_its_own_pod() {
    let steps = r#"apply(`{apiVersion: v1, kind: PersistentVolumeClaim, ${size},
            metadata: {name: data-db-1, finalizers: [example.com/hold]}}`);
        kubectl("delete pvc data-db-1 --wait=false");
        set(`${claims}, podManagementPolicy: Parallel`); run_for("10s");
        expect(pods().map(|pod| pod.name) == ["db-0", "db-2"] && has_event("FailedCreate"), "the others are there");"#;
    play("batch", steps);
}

#[test]
fn an_adopted_pod_cannot_get_a_new_volume() {
    let steps = r#"set(""); run_for("30s"); kubectl("delete sts db --cascade=orphan"); set(claims); run_for("10s");
        let why = field("events --field-selector reason=FailedUpdate", ".items[0].message");
        expect(why.contains("pod updates may not change"), "the update is refused");
        expect(pods().all(|pod| pod.ready && !pod.deleting), "nothing is rolled out");"#;
    play("volume", steps);
}

#[test]
fn of_two_controllers_that_adopt_a_pod_the_second_is_refused() {
    let steps = r#"kubectl("run stray --image=nginx:1.27 -l app=db");
        crash("kube-controller-manager");
        for name in ["one", "two"] {
            apply(`{apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: ${name}},
                spec: {selector: {matchLabels: {app: db}}, ${template()}}}`);
        }
        let owners = [];
        restart("kube-controller-manager");
        always(|| {
            let found = get("pod", "stray").metadata.ownerReferences ?? [];
            for owner in found { if !(owner.name in owners) { owners.push(owner.name); } }
            owners.len() < 2
        }, "it keeps its first controller");
        run_for("1m");
        expect(pods().len() == 2, "the other has a pod of its own");"#;
    play("rivals", steps);
}

#[test]
fn a_cron_job_goes_on_if_old_jobs_cannot_be_deleted() {
    let steps = r#"refuse("DELETE", "jobs");
        kubectl("create cronjob tick --image=busybox --schedule='* * * * *' -- true"); run_for("6m30s");
        expect(list("jobs").len() >= 6 && has_event("FailedDelete"), "each minute has its Job");"#;
    play("history", steps);
}

#[test]
fn a_suspended_job_deletes_no_pod_that_would_count_as_failed() {
    let steps = r#"kubectl("create job long --image=busybox -- sleep 9d"); run_for("10s");
        refuse("UPDATE", "pods");
        kubectl(`patch job long -p '{"spec":{"suspend":true}}'`); run_for("10s");
        expect(!pods()[0].deleting, "the pod stays while it has the finalizer");
        relent(); run_for("2m");
        expect(pods().len() == 0 && field("job long", ".status.failed") == "", "then it goes, uncounted");"#;
    play("suspended", steps);
}

#[test]
fn a_job_counts_a_pod_that_it_adopts() {
    let steps = r#"kubectl("run early --image=busybox --restart=Never -l app=db -- sleep 20");
        let pod = template();
        pod.replace("containers", "restartPolicy: Never, containers");
        apply(`{apiVersion: batch/v1, kind: Job, metadata: {name: late},
            spec: {manualSelector: true, selector: {matchLabels: {app: db}}, ${pod}}}`);
        run_for("1m");
        expect(pods().len() == 1 && field("job late", ".status.succeeded") == "1", "it needs no other");"#;
    play("adopted", steps);
}

#[test]
fn a_deployment_that_was_given_up_is_taken_up_at_the_resync() {
    let steps = r#"refuse("CREATE", "replicasets");
        kubectl("create deployment web --image=nginx:1.27"); run_for("20m");
        relent(); run_for("20m");
        expect(pods().len() == 0, "the retries are used up");
        run_for("12h");
        expect(pods().len() == 1, "it has its pod");"#;
    let folder = Folder::new("controller-errors-resync");
    folder.write("long.rhai", &format!("{PRELUDE}{steps}"));
    folder.run("run long.rhai --until 13h").ends(0);
}

#[test]
fn endpoints_go_whose_service_was_deleted_unnoticed() {
    let steps = r#"kubectl("create service clusterip web --tcp=80"); run_for("2s");
        crash("kube-controller-manager"); kubectl("delete service web");
        restart("kube-controller-manager"); run_for("1m");
        expect(get("endpoints", "web") == (), "they are gone");"#;
    play("endpoints", steps);
}

#[test]
fn a_pod_with_two_budgets_gets_a_warning() {
    let steps = r#"for name in ["one", "two"] { kubectl(`create pdb ${name} --selector=app=db --min-available=1`); }
        set(""); run_for("5s");
        expect(has_event("MultiplePodDisruptionBudgets"), "it is warned about");"#;
    play("budgets", steps);
}

#[test]
fn a_disruption_that_is_announced_again_still_becomes_stale() {
    let steps = r#"kubectl("run web --image=nginx:1.27");
        for name in ["first", "second"] {
            run_for("30s");
            kubectl(`create configmap ${name}`);
            let time = field(`cm ${name}`, ".metadata.creationTimestamp");
            let target = `{"type":"DisruptionTarget","status":"True","lastTransitionTime":"${time}"}`;
            kubectl(`patch pod web --subresource=status -p '{"status":{"conditions":[${target}]}}'`);
        }
        run_for("3m");
        expect(field("pod web", ".status.conditions[?(@.type=='DisruptionTarget')].status") == "False", "reset");"#;
    play("stale", steps);
}

#[test]
fn the_cluster_autoscaler_judges_a_node_with_gpus_by_these() {
    let script = r#"let node = #{ cpu: 4, resources: #{ "nvidia.com/gpu": 4 } };
        cluster(#{ nodes: [node, node], autoscaler: #{ min: 1, max: 2, scale_down_utilization_threshold: 0.1 } });
        apply(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 2,
            selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}},
            spec: {containers: [{name: web, image: "nginx:1.27", resources: {requests: {cpu: 1}}}]}}}}`);
        run_for("25m");
        expect(list("nodes").len() == 1, "its CPU does not keep it");"#;
    Folder::new("controller-errors-gpus").script(script).ends(0);
}

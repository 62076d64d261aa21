//! Tests of StatefulSets, DaemonSets, Jobs, CronJobs and claims in a small cluster.

use serde_json::{Value, json};

use crate::tests::cluster::Cluster;
use objects::{Key, Kind, json as api_json};
use protocol::request::Propagation;
use protocol::setup::NodeSpec;

fn template(container: Value) -> Value {
    let mut container = container;
    container["name"] = json!("c");
    container["image"] = json!("nginx:1.25");
    json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}})
}

fn stateful_set(more: &[(&str, Value)]) -> Value {
    let mut value = json!({
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "web"},
        "spec": {
            "replicas": 3, "serviceName": "web", "selector": {"matchLabels": {"app": "web"}}, "template": template(json!({})),
        },
    });
    for (key, field) in more {
        value["spec"][*key] = field.clone();
    }
    value
}

fn job(name: &str, command: &[&str], more: &[(&str, Value)]) -> Value {
    let mut template = template(json!({"command": command}));
    template["spec"]["restartPolicy"] = json!("Never");
    template["metadata"] = json!({});
    let spec = json!({"template": template});
    let mut value = json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name}, "spec": spec});
    for (key, field) in more {
        value["spec"][*key] = field.clone();
    }
    value
}

impl Cluster {
    /// An object of the namespace `default`, or one without a namespace.
    fn shown(&self, kind: Kind, name: &str) -> Value {
        let found = self.world.objects(kind).into_iter().find(|object| &*object.meta().name == name);
        found.map_or(Value::Null, |object| api_json::to_json(&object))
    }

    /// Ready pods by name.
    fn ready(&self) -> Vec<String> {
        let pods = self.world.objects(Kind::Pod);
        let ready = pods.iter().filter(|object| object.as_pod().is_some_and(|pod| pod.ready()));
        ready.map(|object| object.meta().name.to_string()).collect()
    }
}

fn web() -> Key {
    Key::new("default", "web")
}

#[test]
fn a_stateful_set_goes_up_and_down_in_order() {
    let mut cluster = Cluster::new();
    cluster.create(Kind::StatefulSet, "default", stateful_set(&[]));
    let mut seen = Vec::new();
    for _ in 0..600 {
        cluster.run(100);
        let pods = cluster.names(Kind::Pod);
        if seen.last() != Some(&pods) {
            assert!(cluster.ready().len() + 1 >= pods.len());
            seen.push(pods);
        }
    }
    assert_eq!(seen.last().map(|pods| pods.join(" ")), Some("web-0 web-1 web-2".to_owned()));
    let pod = cluster.shown(Kind::Pod, "web-1");
    assert_eq!(pod["spec"]["hostname"], "web-1");
    assert_eq!(pod["spec"]["subdomain"], "web");
    assert_eq!(pod["metadata"]["labels"]["apps.kubernetes.io/pod-index"], "1");
    let status = cluster.shown(Kind::StatefulSet, "web")["status"].clone();
    assert_eq!((&status["readyReplicas"], &status["availableReplicas"]), (&json!(3), &json!(3)));
    cluster.patch(Kind::StatefulSet, web(), json!({"spec": {"replicas": 1}}));
    cluster.run(60_000);
    assert_eq!(cluster.names(Kind::Pod), ["web-0"]);
}

#[test]
fn a_rolling_update_of_a_stateful_set_stops_at_its_partition() {
    let mut cluster = Cluster::new();
    let strategy = json!({"type": "RollingUpdate", "rollingUpdate": {"partition": 1}});
    cluster.create(Kind::StatefulSet, "default", stateful_set(&[("updateStrategy", strategy)]));
    cluster.run(60_000);
    let image = json!({"spec": {"template": template(json!({"env": [{"name": "A", "value": "x"}]}))}});
    cluster.patch(Kind::StatefulSet, web(), image);
    cluster.run(120_000);
    let revision =
        |name: &str| cluster.shown(Kind::Pod, name)["metadata"]["labels"]["controller-revision-hash"].clone();
    let status = cluster.shown(Kind::StatefulSet, "web")["status"].clone();
    assert_eq!(
        [revision("web-0"), revision("web-2")],
        [status["currentRevision"].clone(), status["updateRevision"].clone()]
    );
    assert_ne!(status["currentRevision"], status["updateRevision"]);
    assert_eq!((&status["updatedReplicas"], cluster.count(Kind::ControllerRevision)), (&json!(2), 2));
}

#[test]
fn a_daemon_set_has_a_pod_on_every_node_also_on_one_that_joins() {
    let mut cluster = Cluster::new();
    let spec = json!({"selector": {"matchLabels": {"app": "web"}}, "template": template(json!({}))});
    let value = json!({"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "web"}, "spec": spec});
    cluster.create(Kind::DaemonSet, "default", value);
    cluster.run(20_000);
    assert_eq!(cluster.ready().len(), 3);
    assert_eq!(cluster.world.add_node(NodeSpec::plain(3)), Some(3));
    assert_eq!(cluster.world.add_node(NodeSpec::plain(3)), None);
    cluster.run(30_000);
    let status = cluster.shown(Kind::DaemonSet, "web")["status"].clone();
    assert_eq!((cluster.ready().len(), &status["numberAvailable"]), (4, &json!(4)));
    let image = json!({"spec": {"template": template(json!({"env": [{"name": "A", "value": "x"}]}))}});
    cluster.patch(Kind::DaemonSet, web(), image);
    cluster.run(120_000);
    let status = cluster.shown(Kind::DaemonSet, "web")["status"].clone();
    assert_eq!((&status["updatedNumberScheduled"], &status["numberReady"]), (&json!(4), &json!(4)));
}

#[test]
fn jobs_succeed_fail_and_go() {
    let mut cluster = Cluster::new();
    let more = [("completions", json!(3)), ("parallelism", json!(2)), ("ttlSecondsAfterFinished", json!(60))];
    cluster.create(Kind::Job, "default", job("ok", &["sh", "-c", "sleep 3"], &more));
    cluster.create(Kind::Job, "default", job("bad", &["false"], &[("backoffLimit", json!(1))]));
    cluster.run(40_000);
    let ok = cluster.shown(Kind::Job, "ok")["status"].clone();
    assert_eq!((&ok["succeeded"], &ok["conditions"][1]["type"]), (&json!(3), &json!("Complete")));
    let bad = cluster.shown(Kind::Job, "bad")["status"].clone();
    assert_eq!((&bad["failed"], &bad["conditions"][1]["reason"]), (&json!(2), &json!("BackoffLimitExceeded")));
    assert_eq!(cluster.count(Kind::Pod), 5);
    cluster.run(60_000);
    assert_eq!((cluster.names(Kind::Job), cluster.count(Kind::Pod)), (vec!["bad".to_owned()], 2));
    cluster.delete(Kind::Job, Key::new("default", "bad"), Propagation::Background);
    cluster.run(5_000);
    assert_eq!((cluster.count(Kind::Job), cluster.count(Kind::Pod)), (0, 0));
}

#[test]
fn an_indexed_job_has_a_pod_for_each_index() {
    let mut cluster = Cluster::new();
    let more = [
        ("completions", json!(4)),
        ("parallelism", json!(4)),
        ("completionMode", json!("Indexed")),
        ("backoffLimitPerIndex", json!(0)),
    ];
    cluster.create(Kind::Job, "default", job("ix", &["true"], &more));
    cluster.run(20_000);
    let status = cluster.shown(Kind::Job, "ix")["status"].clone();
    assert_eq!((&status["completedIndexes"], &status["succeeded"]), (&json!("0-3"), &json!(4)));
    assert!(cluster.names(Kind::Pod)[3].starts_with("ix-3-"));
}

#[test]
fn a_suspended_job_waits_and_a_late_one_fails() {
    let mut cluster = Cluster::new();
    let more = [("suspend", json!(true))];
    cluster.create(Kind::Job, "default", job("later", &["sleep", "600"], &more));
    let more = [("activeDeadlineSeconds", json!(10))];
    cluster.create(Kind::Job, "default", job("late", &["sleep", "600"], &more));
    // `sleep` as process 1 ignores SIGTERM, so its pod ends after the grace period.
    cluster.run(50_000);
    let late = cluster.shown(Kind::Job, "late")["status"].clone();
    let last = late["conditions"].as_array().and_then(|all| all.last()).cloned().unwrap_or_default();
    assert_eq!((&last["type"], &last["reason"]), (&json!("Failed"), &json!("DeadlineExceeded")));
    assert_eq!(cluster.shown(Kind::Job, "later")["status"]["conditions"][0]["type"], "Suspended");
    cluster.patch(Kind::Job, Key::new("default", "later"), json!({"spec": {"suspend": false}}));
    cluster.run(20_000);
    assert_eq!(cluster.shown(Kind::Job, "later")["status"]["active"], 1);
}

#[test]
fn a_cron_job_makes_jobs_and_keeps_three() {
    let mut cluster = Cluster::new();
    let spec = job("x", &["true"], &[])["spec"].clone();
    let spec = json!({"schedule": "*/1 * * * *", "jobTemplate": {"spec": spec}});
    let value = json!({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "tick"}, "spec": spec});
    cluster.create(Kind::CronJob, "default", value);
    cluster.run(62_000);
    let epoch = api_json::EPOCH_NS / 60_000_000_000;
    assert_eq!(cluster.names(Kind::Job), [format!("tick-{}", epoch + 1)]);
    cluster.run(300_000);
    assert_eq!(cluster.count(Kind::Job), 3);
    assert_eq!(cluster.shown(Kind::CronJob, "tick")["status"]["lastScheduleTime"], "2026-01-01T00:06:00Z");
}

#[test]
fn a_container_that_fails_is_started_again_ever_later() {
    let mut cluster = Cluster::new();
    let spec = json!({"containers": [{"name": "c", "image": "busybox", "command": ["sh", "-c", "exit 3"]}]});
    cluster.create(
        Kind::Pod,
        "default",
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "spec": spec}),
    );
    // The back-off of 160 s has begun after at most 225 s, and shows after at most 90 s more.
    cluster.run(300_000);
    let status = cluster.shown(Kind::Pod, "p")["status"].clone();
    let container = &status["containerStatuses"][0];
    assert_eq!(
        (&status["phase"], &container["state"]["waiting"]["reason"]),
        (&json!("Running"), &json!("CrashLoopBackOff"))
    );
    assert_eq!(container["lastState"]["terminated"]["exitCode"], 3);
    assert_eq!(container["restartCount"], 5);
}

#[test]
fn a_claim_gets_a_volume_and_a_pod_waits_for_it() {
    let mut cluster = Cluster::new();
    let class = json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "fast"},
        "provisioner": "csi.example.com", "volumeBindingMode": "WaitForFirstConsumer",
    });
    cluster.create(Kind::StorageClass, "", class);
    let claim = json!({
        "metadata": {"name": "data"},
        "spec": {"storageClassName": "fast", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
    });
    let set = stateful_set(&[("replicas", json!(1)), ("volumeClaimTemplates", json!([claim]))]);
    cluster.create(Kind::StatefulSet, "default", set);
    cluster.run(30_000);
    assert_eq!(cluster.shown(Kind::PersistentVolumeClaim, "data-web-0")["status"]["phase"], "Bound");
    assert_eq!((cluster.count(Kind::PersistentVolume), cluster.ready().len()), (1, 1));
    cluster.delete(Kind::StatefulSet, web(), Propagation::Background);
    cluster.delete(Kind::PersistentVolumeClaim, Key::new("default", "data-web-0"), Propagation::Background);
    cluster.run(60_000);
    assert_eq!((cluster.count(Kind::PersistentVolumeClaim), cluster.count(Kind::PersistentVolume)), (0, 0));
}

#[test]
fn a_recycled_volume_can_be_bound_again() {
    let mut cluster = Cluster::new();
    let size = json!({"storage": "1Gi"});
    let volume = |name: &str, source: &str| {
        let mut spec = json!({"capacity": size, "accessModes": ["ReadWriteOnce"], "persistentVolumeReclaimPolicy": "Recycle",
            "storageClassName": name});
        spec[source] = json!({"path": "/data", "driver": "d", "volumeHandle": "h"});
        json!({"metadata": {"name": name}, "spec": spec})
    };
    let claim = |name: &str| {
        json!({"metadata": {"name": name}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": size},
            "storageClassName": name}})
    };
    for (name, source) in [("disk", "hostPath"), ("driver", "csi")] {
        cluster.create(Kind::PersistentVolume, "", volume(name, source));
        cluster.create(Kind::PersistentVolumeClaim, "default", claim(name));
        cluster.run(3_000);
        assert_eq!(cluster.shown(Kind::PersistentVolume, name)["status"]["phase"], "Bound");
        cluster.delete(Kind::PersistentVolumeClaim, Key::new("default", name), Propagation::Background);
        cluster.run(1_000);
        let phase = if name == "disk" { "Released" } else { "Failed" };
        assert_eq!(cluster.shown(Kind::PersistentVolume, name)["status"]["phase"], phase);
    }
    cluster.run(5_000);
    let disk = cluster.shown(Kind::PersistentVolume, "disk");
    assert_eq!((&disk["status"]["phase"], &disk["spec"]["claimRef"]), (&json!("Available"), &Value::Null));
    cluster.create(Kind::PersistentVolumeClaim, "default", claim("disk"));
    cluster.run(3_000);
    assert_eq!(cluster.shown(Kind::PersistentVolume, "disk")["status"]["phase"], "Bound");
}

#[test]
fn a_released_volume_can_be_deleted_or_made_available() {
    let mut cluster = Cluster::new();
    let size = json!({"storage": "1Gi"});
    for name in ["kept", "gone"] {
        let volume = json!({"capacity": size, "accessModes": ["ReadWriteOnce"], "storageClassName": name,
            "persistentVolumeReclaimPolicy": "Retain", "hostPath": {"path": "/data"}});
        cluster.create(Kind::PersistentVolume, "", json!({"metadata": {"name": name}, "spec": volume}));
        let claim =
            json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": size}, "storageClassName": name});
        cluster.create(Kind::PersistentVolumeClaim, "default", json!({"metadata": {"name": name}, "spec": claim}));
    }
    let phase = |cluster: &Cluster, name: &str| cluster.shown(Kind::PersistentVolume, name)["status"]["phase"].clone();
    cluster.run(3_000);
    assert_eq!((phase(&cluster, "kept"), phase(&cluster, "gone")), (json!("Bound"), json!("Bound")));
    for name in ["kept", "gone"] {
        cluster.delete(Kind::PersistentVolumeClaim, Key::new("default", name), Propagation::Background);
    }
    cluster.run(3_000);
    assert_eq!((phase(&cluster, "kept"), phase(&cluster, "gone")), (json!("Released"), json!("Released")));
    cluster.patch(Kind::PersistentVolume, Key::new("", "kept"), json!({"spec": {"claimRef": null}}));
    cluster.delete(Kind::PersistentVolume, Key::new("", "gone"), Propagation::Background);
    cluster.run(3_000);
    assert_eq!(cluster.names(Kind::PersistentVolume), ["kept"]);
    assert_eq!(phase(&cluster, "kept"), "Available");
}

#[test]
fn a_pod_gets_its_resource_claim_and_waits_for_a_device() {
    let mut cluster = Cluster::new();
    let request = json!({"name": "one", "exactly": {"deviceClassName": "gpu.example.com"}});
    let claim = json!({"spec": {"spec": {"devices": {"requests": [request]}}}, "metadata": {"name": "gpu"}});
    cluster.create(Kind::ResourceClaimTemplate, "default", claim);
    let mut pod = template(json!({"resources": {"claims": [{"name": "card"}]}}));
    pod["metadata"] = json!({"name": "trainer"});
    pod["spec"]["resourceClaims"] = json!([{"name": "card", "resourceClaimTemplateName": "gpu"}]);
    cluster.create(Kind::Pod, "default", pod);
    cluster.run(10_000);
    let claims = cluster.names(Kind::ResourceClaim);
    assert!(claims.len() == 1 && claims[0].starts_with("trainer-card-"), "{claims:?}");
    assert_eq!(cluster.shown(Kind::Pod, "trainer")["spec"]["nodeName"], Value::Null);
}

#[test]
fn jobs_of_other_controllers_and_pods_for_other_systems_do_not_run() {
    let mut cluster = Cluster::new();
    cluster.create(Kind::Job, "default", job("own", &["true"], &[("managedBy", json!("example.com/queue"))]));
    let spec =
        json!({"nodeName": "worker-1", "os": {"name": "windows"}, "containers": [{"name": "a", "image": "nginx"}]});
    cluster.create(Kind::Pod, "default", json!({"metadata": {"name": "foreign"}, "spec": spec}));
    cluster.run(5_000);
    assert_eq!(cluster.names(Kind::Pod), ["foreign"]);
    let status = &cluster.shown(Kind::Pod, "foreign")["status"];
    assert_eq!((&status["phase"], &status["reason"]), (&json!("Failed"), &json!("PodOSNotSupported")));
}

#[test]
fn the_back_off_of_a_job_counts_from_the_end_of_the_sidecar() {
    let mut cluster = Cluster::new();
    // `sleep` ignores SIGTERM, so the sidecar ends 30 s after the job's container.
    let sidecar = json!({"name": "side", "image": "busybox", "command": ["sleep", "9999"], "restartPolicy": "Always"});
    let main = json!({"name": "main", "image": "busybox", "command": ["false"]});
    let spec = json!({"restartPolicy": "Never", "initContainers": [sidecar], "containers": [main]});
    cluster.create(Kind::Job, "default", json!({"metadata": {"name": "app"}, "spec": {"template": {"spec": spec}}}));
    cluster.run(70_000);

    let pods = cluster.world.objects(Kind::Pod);
    let mut pods: Vec<_> = pods.iter().filter_map(|object| object.as_pod()).collect();
    pods.sort_by_key(|pod| pod.meta.created);
    let objects::ContainerState::Terminated { finished, .. } = pods[0].status.init_containers[0].state else {
        panic!("the first sidecar has ended")
    };
    let waited = pods[1].meta.created.since(finished).as_secs_f64();
    assert!((10.0..13.0).contains(&waited), "{waited} s");
}

impl Cluster {
    /// The messages of the Events with a reason, sorted.
    fn messages(&self, reason: &str) -> Vec<String> {
        let events = self.world.objects(Kind::Event).into_iter().map(|event| api_json::to_json(&event));
        let with_reason = events.filter(|event| event["reason"] == reason);
        let mut messages: Vec<String> = with_reason.map(|event| event["message"].as_str().unwrap().into()).collect();
        messages.sort();
        messages
    }
}

/// A cluster with the StorageClass `fast`, and a StatefulSet whose one pod has a claim of that class.
fn with_claims(provisioner: &str, more: &[(&str, Value)]) -> (Cluster, Value) {
    let mut cluster = Cluster::new();
    let class = json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "fast"},
        "provisioner": provisioner});
    cluster.create(Kind::StorageClass, "", class);
    let resources = json!({"requests": {"storage": "1Gi"}});
    let spec = json!({"storageClassName": "fast", "accessModes": ["ReadWriteOnce"], "resources": resources});
    let templates = json!([{"metadata": {"name": "data"}, "spec": spec}]);
    (cluster, stateful_set(&[&[("replicas", json!(1)), ("volumeClaimTemplates", templates)], more].concat()))
}

#[test]
fn a_claim_and_its_volume_get_their_finalizers_back() {
    let (mut cluster, set) = with_claims("disk.example.com", &[]);
    cluster.create(Kind::StatefulSet, "default", set);
    cluster.run(30_000);
    let claim = Key::new("default", "data-web-0");
    let volume = cluster.names(Kind::PersistentVolume).remove(0);
    let removal = json!({"metadata": {"finalizers": null}});
    cluster.patch(Kind::PersistentVolumeClaim, claim.clone(), removal.clone());
    cluster.patch(Kind::PersistentVolume, Key::new("", &volume), removal);
    cluster.run(1_000);

    cluster.delete(Kind::PersistentVolumeClaim, claim, Propagation::Background);
    cluster.delete(Kind::PersistentVolume, Key::new("", &volume), Propagation::Background);
    cluster.run(10_000);
    let finalizers = |kind, name| cluster.shown(kind, name)["metadata"]["finalizers"].clone();
    assert_eq!(finalizers(Kind::PersistentVolumeClaim, "data-web-0"), json!(["kubernetes.io/pvc-protection"]));
    assert_eq!(finalizers(Kind::PersistentVolume, &volume), json!(["kubernetes.io/pv-protection"]));
}

#[test]
fn a_claim_names_the_driver_that_replaces_its_provisioner() {
    let (mut cluster, set) = with_claims("kubernetes.io/aws-ebs", &[]);
    cluster.create(Kind::StatefulSet, "default", set);
    cluster.run(30_000);
    let annotations = &cluster.shown(Kind::PersistentVolumeClaim, "data-web-0")["metadata"]["annotations"];
    assert_eq!(annotations["volume.kubernetes.io/storage-provisioner"], "ebs.csi.aws.com");
    assert_eq!(annotations["volume.beta.kubernetes.io/storage-provisioner"], "ebs.csi.aws.com");
}

#[test]
fn a_stateful_set_reports_a_new_retention_policy_as_an_update_of_its_pod() {
    let (mut cluster, set) = with_claims("disk.example.com", &[]);
    cluster.create(Kind::StatefulSet, "default", set);
    cluster.run(30_000);
    assert_eq!(cluster.shown(Kind::Pod, "web-0")["metadata"]["generateName"], "web-");
    assert_eq!(cluster.messages("SuccessfulUpdate"), [""; 0]);

    let policy = json!({"spec": {"persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete"}}});
    cluster.patch(Kind::StatefulSet, web(), policy);
    cluster.run(5_000);
    assert_eq!(cluster.messages("SuccessfulUpdate"), ["Update Pod web-0 in StatefulSet web successful"]);
}

#[test]
fn a_stateful_set_owns_the_claims_of_a_refused_pod() {
    let policy = ("persistentVolumeClaimRetentionPolicy", json!({"whenDeleted": "Delete"}));
    let (mut cluster, set) = with_claims("disk.example.com", &[policy]);
    let quota = json!({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "none"},
        "spec": {"hard": {"pods": "0"}}});
    cluster.create(Kind::ResourceQuota, "default", quota);
    cluster.run(1_000);
    cluster.create(Kind::StatefulSet, "default", set);
    cluster.run(10_000);
    assert_eq!(cluster.shown(Kind::Pod, "web-0"), Value::Null);
    let claim = cluster.shown(Kind::PersistentVolumeClaim, "data-web-0");
    assert_eq!(claim["metadata"]["ownerReferences"][0]["kind"], "StatefulSet");
}

#[test]
fn only_a_job_without_labels_gets_the_generated_ones() {
    let mut cluster = Cluster::new();
    for (name, labels) in [("bare", Value::Null), ("labelled", json!({"app": "web"}))] {
        let mut value = job(name, &["true"], &[]);
        value["metadata"]["labels"] = labels;
        value["spec"]["template"]["metadata"] = json!({"labels": {"app": "web"}});
        cluster.create(Kind::Job, "default", value);
    }
    let bare = cluster.shown(Kind::Job, "bare");
    assert_eq!(bare["metadata"]["labels"]["job-name"], "bare");
    assert_eq!(bare["metadata"]["labels"], bare["spec"]["template"]["metadata"]["labels"]);
    assert_eq!(cluster.shown(Kind::Job, "labelled")["metadata"]["labels"], json!({"app": "web"}));
}

#[test]
fn a_cron_job_warns_only_of_jobs_that_it_did_not_create() {
    let mut cluster = Cluster::new();
    let mut manual = job("manual", &["true"], &[]);
    let spec =
        json!({"schedule": "* * * * *", "successfulJobsHistoryLimit": 0, "jobTemplate": {"spec": manual["spec"]}});
    let value = json!({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "tick"}, "spec": spec});
    let uid = cluster.create(Kind::CronJob, "default", value).to_string();
    manual["metadata"]["ownerReferences"] =
        json!([{"apiVersion": "batch/v1", "kind": "CronJob", "name": "tick", "uid": uid, "controller": true}]);
    cluster.create(Kind::Job, "default", manual);
    cluster.run(140_000);
    assert_eq!(cluster.messages("UnexpectedJob"), ["Saw a job that the controller did not create or forgot: manual"]);
    // Without a history, a Job is deleted before its end is reported.
    assert_eq!((cluster.count(Kind::Job), cluster.messages("SawCompletedJob").len()), (0, 0));
    assert!(cluster.shown(Kind::CronJob, "tick")["status"]["lastSuccessfulTime"].is_string());
}

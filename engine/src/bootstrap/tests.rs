//! Tests of clusters with system pods: what they contain, and that the pods are what runs.

use super::*;
use crate::faults::Fault;
use crate::tests::cluster::Cluster;
use objects::json as api_json;
use objects::{Object, Phase};
use protocol::process::Process;
use protocol::profiles;
use protocol::request::Propagation;
use protocol::trace::{Record, What};

fn cluster(like: Distribution, workers: usize) -> Cluster {
    let mut setup = Setup::new(7, workers, 1, profiles::laptop());
    setup.nodes.iter_mut().for_each(|node| node.name = "".into());
    make_like(&mut setup, like);
    let mut cluster = Cluster::of(setup);
    cluster.run(90_000);
    cluster
}

/// Namespace and name of each pod, with its restarts.
fn pods(cluster: &Cluster) -> Vec<(String, i32)> {
    let pods = cluster.world.objects(Kind::Pod);
    let running =
        |pod: &&Arc<Object>| pod.as_pod().is_some_and(|pod| pod.ready() && pod.status.phase == Phase::Running);
    assert_eq!(pods.iter().filter(running).count(), pods.len(), "{:?}", cluster.names(Kind::Pod));
    let row = |pod: &Arc<Object>| {
        pod.as_pod().map(|pod| (format!("{}/{}", pod.meta.namespace, pod.meta.name), pod.restarts()))
    };
    pods.iter().filter_map(row).collect()
}

/// The pods' names without what is random in them.
fn names(cluster: &Cluster) -> Vec<String> {
    let plain = |name: String| match name.rsplit_once('-') {
        Some((name, end)) if end.len() == 5 && end != "plane" => name.to_owned(),
        _ => name,
    };
    pods(cluster).into_iter().map(|(name, _)| plain(name)).collect()
}

#[test]
fn a_cluster_like_kind_has_its_pods_under_their_real_names() {
    // The hashes are those in real clusters of v1.36, so every field of the templates is right.
    assert_eq!(
        names(&cluster(Distribution::Kind, 1)),
        [
            "kube-system/coredns-589f44dc88",
            "kube-system/coredns-589f44dc88",
            "kube-system/etcd-kind-control-plane",
            "kube-system/kindnet",
            "kube-system/kindnet",
            "kube-system/kube-apiserver-kind-control-plane",
            "kube-system/kube-controller-manager-kind-control-plane",
            "kube-system/kube-proxy",
            "kube-system/kube-proxy",
            "kube-system/kube-scheduler-kind-control-plane",
            "local-path-storage/local-path-provisioner-855c7b7774",
        ]
    );
}

#[test]
fn other_installers_have_other_pods() {
    let kubeadm = names(&cluster(Distribution::Kubeadm, 1));
    assert_eq!((kubeadm.len(), &*kubeadm[0]), (10, "kube-flannel/kube-flannel-ds"));
    let minikube = cluster(Distribution::Minikube, 0);
    assert_eq!(
        names(&minikube),
        [
            "kube-system/coredns-589f44dc88",
            "kube-system/etcd-minikube",
            "kube-system/kube-apiserver-minikube",
            "kube-system/kube-controller-manager-minikube",
            "kube-system/kube-proxy",
            "kube-system/kube-scheduler-minikube",
            "kube-system/storage-provisioner",
        ]
    );
    assert_eq!(minikube.names(Kind::StorageClass), ["standard"]);
}

const SCHEDULER: Process = Process::Scheduler(0);
const SCHEDULER_POD: &str = "kube-scheduler-kind-control-plane";

fn shown(cluster: &Cluster, name: &str) -> Value {
    let pods = cluster.world.objects(Kind::Pod);
    pods.iter().find(|pod| &*pod.meta().name == name).map_or(Value::Null, |pod| api_json::to_json(pod))
}

/// Number of restarts of the scheduler's container, and why it waits.
fn scheduler(cluster: &Cluster) -> (i64, String) {
    let status = &shown(cluster, SCHEDULER_POD)["status"]["containerStatuses"][0];
    let reason = status["state"]["waiting"]["reason"].as_str().unwrap_or_default().to_owned();
    (status["restartCount"].as_i64().unwrap_or(-1), reason)
}

fn down(cluster: &mut Cluster, gently: bool) -> crate::FaultId {
    cluster.world.begin_fault("scheduler down", vec![Fault::Down { process: SCHEDULER, gently }])
}

#[test]
fn deleting_a_mirror_pod_changes_only_the_mirror() {
    let mut cluster = cluster(Distribution::Kind, 0);
    let before = shown(&cluster, SCHEDULER_POD);
    assert!(before["metadata"]["creationTimestamp"].as_str().is_some_and(|time| time < "2026-01-01T00:00:05Z"));
    cluster.world.forget_trace();
    cluster.delete(Kind::Pod, Key::new("kube-system", SCHEDULER_POD), Propagation::Background);
    cluster.run(5_000);
    let after = shown(&cluster, SCHEDULER_POD);
    assert_ne!(before["metadata"]["uid"], after["metadata"]["uid"]);
    assert_eq!(before["status"]["containerStatuses"], after["status"]["containerStatuses"]);
    let ended = |record: &Record| matches!(record.note.what, What::Ended { .. });
    assert!(!cluster.world.trace().records().iter().any(ended));
}

#[test]
fn a_killed_process_is_a_restart_of_its_container() {
    let mut cluster = cluster(Distribution::Kind, 0);
    assert!(cluster.world.kill(SCHEDULER) && !cluster.world.is_running(SCHEDULER));
    cluster.run(3_000);
    assert!(cluster.world.is_running(SCHEDULER));
    assert_eq!(scheduler(&cluster), (1, String::new()));
    let last = &shown(&cluster, SCHEDULER_POD)["status"]["containerStatuses"][0]["lastState"];
    assert_eq!(last["terminated"]["exitCode"], 137);
}

#[test]
fn a_process_that_is_kept_down_is_in_a_crash_loop() {
    let mut cluster = cluster(Distribution::Kind, 0);
    let fault = down(&mut cluster, false);
    // The second restart comes with the sync that follows a back-off of 10 to 15 s.
    cluster.run(20_000);
    assert_eq!(scheduler(&cluster), (2, "CrashLoopBackOff".to_owned()));
    assert!(!cluster.world.is_running(SCHEDULER));
    cluster.world.end_fault(fault);
    cluster.run(2_000);
    assert!(cluster.world.is_running(SCHEDULER));
    assert_eq!(scheduler(&cluster), (3, String::new()));
}

#[test]
fn sigterm_moves_the_manifest_away() {
    let mut cluster = cluster(Distribution::Kind, 0);
    let fault = down(&mut cluster, true);
    cluster.run(10_000);
    assert!(!cluster.world.is_running(SCHEDULER) && shown(&cluster, SCHEDULER_POD).is_null());
    cluster.world.end_fault(fault);
    cluster.run(5_000);
    assert!(cluster.world.is_running(SCHEDULER));
    assert_eq!(scheduler(&cluster), (0, String::new()));
}

#[test]
fn the_control_plane_ends_with_its_machine_and_comes_back() {
    let mut cluster = cluster(Distribution::Kind, 1);
    let all = [Process::Etcd(0), Process::ApiServer(0), Process::ControllerManager(0), SCHEDULER, Process::Proxy(0)];
    let fault = cluster.world.begin_fault("off", vec![Fault::NoPower(0)]);
    assert!(!all.iter().any(|process| cluster.world.is_running(*process)));
    cluster.run(20_000);
    cluster.world.end_fault(fault);
    cluster.run(90_000);
    assert!(all.iter().all(|process| cluster.world.is_running(*process)));
    assert!(pods(&cluster).iter().any(|(name, restarts)| name.contains("etcd") && *restarts == 1));
}

#[test]
fn kube_proxy_ends_with_its_pod() {
    let mut cluster = cluster(Distribution::Kind, 0);
    let name = cluster.names(Kind::Pod).into_iter().find(|name| name.starts_with("kube-proxy")).expect("a pod");
    cluster.world.forget_trace();
    cluster.delete(Kind::Pod, Key::new("kube-system", &name), Propagation::Background);
    cluster.run(8_000);
    let of = |what: fn(&What) -> bool| {
        let records = cluster.world.trace().records().iter();
        records.filter(|record| record.note.by == Agent::KubeProxy(0) && what(&record.note.what)).count()
    };
    assert_eq!((of(|what| matches!(what, What::Ended { .. })), of(|what| matches!(what, What::Started))), (1, 1));
    assert!(cluster.world.is_running(Process::Proxy(0)));
}

#[test]
fn the_kubelet_restarts_a_component_that_hangs() {
    let mut cluster = cluster(Distribution::Kind, 0);
    assert!(cluster.world.hang(SCHEDULER));
    cluster.run(60_000);
    assert!(cluster.world.is_hanging(SCHEDULER));
    cluster.run(180_000);
    assert!(!cluster.world.is_hanging(SCHEDULER) && cluster.world.is_running(SCHEDULER));
    assert_eq!(scheduler(&cluster).0, 1);
}

#[test]
fn a_fork_continues_like_the_original() {
    let mut first = cluster(Distribution::Kind, 2);
    first.world.kill(SCHEDULER);
    let mut fork = first.clone();
    let mut again = cluster(Distribution::Kind, 2);
    again.world.kill(SCHEDULER);
    for cluster in [&mut first, &mut fork, &mut again] {
        cluster.run(120_000);
    }
    let print = |cluster: &Cluster| cluster.world.trace().fingerprint();
    assert_eq!((print(&first), print(&first)), (print(&fork), print(&again)));
}

/// Creates a claim without a class, and a pod that uses it.
fn claim(cluster: &mut Cluster) {
    let claim = json!({"metadata": {"name": "data"}, "spec": {
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}},
    }});
    cluster.create(Kind::PersistentVolumeClaim, "default", claim);
    let volume = json!({"name": "data", "persistentVolumeClaim": {"claimName": "data"}});
    let spec = json!({"containers": [{"name": "db", "image": "db:1"}], "volumes": [volume]});
    cluster.create(Kind::Pod, "default", json!({"metadata": {"name": "db"}, "spec": spec}));
}

#[test]
fn claims_get_a_directory_of_their_node() {
    let mut cluster = cluster(Distribution::Kind, 1);
    claim(&mut cluster);
    cluster.run(20_000);
    assert_eq!(shown(&cluster, "db")["status"]["phase"], "Running");
    let volume = api_json::to_json(&cluster.world.objects(Kind::PersistentVolume)[0]);
    assert!(volume["spec"]["hostPath"]["path"].as_str().is_some_and(|path| path.ends_with("_default_data")));
    let expression = &volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"][0]["matchExpressions"][0];
    assert_eq!(expression["values"], json!(["kind-worker"]));
}

#[test]
fn without_its_provisioner_a_claim_waits() {
    let mut cluster = cluster(Distribution::Kind, 1);
    let key = Key::new("local-path-storage", "local-path-provisioner");
    cluster.patch(Kind::Deployment, key.clone(), json!({"spec": {"replicas": 0}}));
    cluster.run(5_000);
    claim(&mut cluster);
    cluster.run(60_000);
    assert_eq!(shown(&cluster, "db")["status"]["phase"], "Pending");
    cluster.patch(Kind::Deployment, key, json!({"spec": {"replicas": 1}}));
    cluster.run(40_000);
    assert_eq!(shown(&cluster, "db")["status"]["phase"], "Running");
}

#[test]
fn components_print_what_they_do() {
    let cluster = cluster(Distribution::Kind, 0);
    let log = |component: &str| {
        let name = format!("{component}-kind-control-plane");
        let pods = cluster.world.objects(Kind::Pod);
        let pod = pods.iter().find(|pod| *pod.meta().name == *name).expect("a pod");
        let lines = cluster.world.kubelets()[0].logs(pod.meta().uid, component, false, cluster.world.now());
        lines.expect("a log").into_iter().map(|(_, line)| line + "\n").collect::<String>()
    };
    let scheduler = log("kube-scheduler");
    assert!(
        scheduler.contains("server.go:178] \"Starting Kubernetes Scheduler\" version=\"v1.36.2\"\n"),
        "{scheduler}"
    );
    assert!(
        scheduler.ends_with("\"Successfully acquired lease\" lock=\"kube-system/kube-scheduler\"\n"),
        "{scheduler}"
    );
    assert!(log("kube-apiserver").contains("service=\"kube-system/kube-dns\" clusterIPs={\"IPv4\":\"10.96.0.10\"}"));
    assert!(log("etcd").contains("\"msg\":\"starting an etcd server\""));
}

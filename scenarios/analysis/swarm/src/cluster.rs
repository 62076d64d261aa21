//! Draws a random cluster: number and size of nodes, replicas of the control plane, latencies, an installer.

use serde_json::{Value, json};
use wavetank_engine::distribution::Distribution;

use super::draw::Draw;

/// Names of the cluster's parts, as targets for operations and faults.
#[derive(Clone, Debug)]
pub struct Shape {
    pub nodes: Vec<String>,
    pub etcd: Vec<String>,
    pub api_servers: Vec<String>,
    /// Names of controller managers and schedulers.
    pub deciders: Vec<String>,
    /// Zones of the initial nodes.
    pub zones: Vec<String>,
    pub metrics: bool,
    /// The value of `like`. Such a cluster has pods for its control plane, DNS, kube-proxy and the network plugin.
    pub installer: Option<&'static str>,
    /// Whether Karpenter adds nodes of its own, which no operation or fault names.
    pub has_karpenter: bool,
}

impl Shape {
    /// All processes of the control plane.
    pub fn control_plane(&self) -> Vec<String> {
        self.etcd.iter().chain(&self.api_servers).chain(&self.deciders).cloned().collect()
    }

    pub fn kubelets(&self) -> Vec<String> {
        self.nodes.iter().map(|node| format!("kubelet/{node}")).collect()
    }

    /// The machines of the control plane and the workers, as faults name them.
    pub fn machines(&self) -> Vec<String> {
        let mut nodes = self.nodes.clone();
        if let Some(installer) = self.installer.and_then(Distribution::by_name) {
            let further = (1..self.etcd.len() as u32).map(|n| installer.control_plane_node(n, false));
            nodes.extend(further.map(|node| node.name.to_string()));
        }
        nodes.iter().map(|node| format!("node/{node}")).collect()
    }

    /// The control plane and the kubelets.
    pub fn everything(&self) -> Vec<String> {
        [self.control_plane(), self.kubelets()].concat()
    }
}

const ZONES: [&str; 3] = ["a", "b", "c"];
/// Share of the clusters that are like an installer's. [percent]
const INSTALLED: u64 = 12;
/// Maximum number of their workers. Each has system pods, which make a seed slower.
const MAX_INSTALLED_WORKERS: u64 = 3;
/// Share of the other clusters that have Karpenter. [percent]
const WITH_KARPENTER: u64 = 15;
/// Share of the clusters whose components have other settings than the defaults. [percent]
const WITH_SETTINGS: u64 = 30;
/// Share of the settings that differ in such a cluster. [percent]
const CHANGED_SETTINGS: u64 = 25;
/// The name of their first control plane node.
const CONTROL_PLANE: &str = "control-plane";

/// The cluster of a seed, as an argument of `cluster(#{ … })`, and its shape.
pub fn draw(seed: u64) -> (Value, Shape) {
    let at = |purpose: &str| Draw::at(seed, purpose, 0);
    let installer = at("cluster.is_installed")
        .chance(INSTALLED)
        .then(|| at("cluster.installer").one(&["kind", "kubeadm", "minikube"]));
    let number = at("cluster.nodes").number(1, if installer.is_some() { MAX_INSTALLED_WORKERS } else { 12 });
    let zones = at("cluster.zones").number(1, 3) as usize;
    let nodes: Vec<Value> = (0..number).map(|n| node(seed, n, zones)).collect();
    // An installer runs every component on each control plane node.
    let replicas = installer.map(|_| *at("cluster.control_planes").one(&[&1u64, &1, &3]));
    let etcd = replicas.unwrap_or(*at("cluster.etcd").one(&[&1, &3, &3, &5]));
    let api_servers = replicas.unwrap_or(*at("cluster.api_servers").one(&[&1, &1, &2, &3]));
    let managers = replicas.unwrap_or(at("cluster.managers").number(1, 2));
    let schedulers = replicas.unwrap_or(at("cluster.schedulers").number(1, 2));
    let profile = at("cluster.profile").one(&["laptop", "laptop", "production", "slow-disk"]);
    let metrics = at("cluster.metrics").chance(50);
    let mut spec = json!({
        "nodes": nodes, "etcd": {"members": etcd}, "api_servers": api_servers, "controller_managers": managers,
        "schedulers": schedulers, "profile": profile, "seed": seed, "metrics_server": metrics,
    });
    if at("cluster.compaction").chance(50) {
        spec["etcd"]["compaction_interval"] = json!("1m");
    }
    if at("cluster.pulls").chance(30) {
        spec["kubelet"] = json!({"pull": "8s"});
    }
    if at("cluster.stragglers").chance(20) {
        spec["kubelet"]["termination"] = json!("12s");
    }
    if at("cluster.parallel").chance(40) {
        spec["kubelet"]["max_parallel_pulls"] = json!(at("cluster.parallel").number(2, 5));
    }
    if at("cluster.shutdown").chance(60) {
        spec["kubelet"]["shutdown_grace_period"] = json!("20s");
        spec["kubelet"]["shutdown_grace_period_critical_pods"] = json!("5s");
    }
    if at("cluster.proxies").chance(25) {
        spec["kube_proxy"] = json!(true);
    }
    if let Some(installer) = installer {
        spec["like"] = json!(installer);
        spec["control_plane"] = json!({"name": CONTROL_PLANE});
        // An invariant expects policies to be enforced, which flannel alone does not do.
        spec["network"] = json!({"policies": true});
        if at("cluster.ties").chance(50) {
            spec["shuffle_ties"] = json!(seed);
        }
    }
    let has_karpenter = installer.is_none() && at("cluster.karpenter").chance(WITH_KARPENTER);
    if has_karpenter {
        let disruption = json!({"consolidateAfter": at("cluster.consolidation").one(&["0s", "2m"])});
        let pool = json!({"metadata": {"name": "extra"}, "spec": {"limits": {"nodes": 3}, "disruption": disruption}});
        spec["karpenter"] = json!({"pools": [pool]});
    }
    if at("cluster.has_settings").chance(WITH_SETTINGS) {
        spec["settings"] = draw_settings(seed);
    }
    let several = |name: &str, of: u64| -> Vec<String> {
        if of == 1 { vec![name.to_owned()] } else { (0..of).map(|n| format!("{name}-{n}")).collect() }
    };
    let mut deciders = several("kube-controller-manager", managers);
    deciders.extend(several("kube-scheduler", schedulers));
    let shape = Shape {
        nodes: (0..number)
            .map(|n| format!("worker-{}", n + 1))
            .chain(installer.map(|_| CONTROL_PLANE.to_owned()))
            .collect(),
        etcd: (0..etcd).map(|n| format!("etcd-{n}")).collect(),
        api_servers: several("kube-apiserver", api_servers),
        deciders,
        zones: ZONES.iter().take(zones.min(number as usize)).map(|zone| (*zone).to_owned()).collect(),
        metrics,
        installer,
        has_karpenter,
    };
    (spec, shape)
}

/// Gives some settings the values of their examples.
fn draw_settings(seed: u64) -> Value {
    let mut settings = json!({});
    for (component, name, example) in simulation::settings::list_examples() {
        let drawn_as = match name {
            // The invariants expect a single leader.
            "leader-elect" => continue,
            // Each node has its own limit already.
            "max-pods" => continue,
            // This flag is set for one member during a run. The description of a cluster, which sets it for all
            // members, is refused.
            "force-new-cluster" => continue,
            // Each request draws a random number, so runs with and without the shortcut for renewals cannot be
            // compared.
            "goaway-chance" => continue,
            // One is refused without the other.
            "eviction-soft-grace-period" => "eviction-soft",
            other => other,
        };
        if Draw::at(seed, &format!("cluster.{component}.{drawn_as}"), 0).chance(CHANGED_SETTINGS) {
            settings[component][name] = example.into();
        }
    }
    settings
}

/// The `n`-th node, from 0.
pub fn node(seed: u64, n: u64, zones: usize) -> Value {
    let mut draw = Draw::at(seed, "cluster.node", n);
    let zone = ZONES[n as usize % zones.clamp(1, ZONES.len())];
    let mut node = json!({
        "name": format!("worker-{}", n + 1),
        "cpu": draw.one(&["2", "4", "4", "8"]),
        "memory": draw.one(&["4Gi", "8Gi", "16Gi"]),
        "pods": if draw.chance(10) { 8 } else { 110 },
        "labels": {"topology.kubernetes.io/zone": zone},
    });
    // The first two nodes have no taints, so that pods always fit somewhere.
    if n >= 2 && draw.chance(15) {
        node["taints"] = json!(["dedicated=batch:NoSchedule"]);
    }
    node
}

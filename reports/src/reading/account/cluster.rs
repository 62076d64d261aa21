//! Nodes, custom resources, and what the script did to the cluster.

use std::collections::BTreeMap;

use protocol::process::Process;
use protocol::setup::Setup;
use serde::{Deserialize, Serialize};

use super::{Nanos, Refusal, Steps, Subject};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Node {
    pub state: Steps<NodeState>,
    pub is_cordoned: Steps<bool>,
    pub has_power: Steps<bool>,
    /// The pods that stopped being ready on it, with their names.
    pub unready_pods: Vec<(Nanos, String)>,
}

/// What the API server shows of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum NodeState {
    Ready,
    NotReady,
    Deleted,
}

/// A custom resource that has had `status.conditions`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CustomResource {
    pub subject: Subject,
    /// By type; empty once it is deleted.
    pub conditions: Steps<BTreeMap<String, Condition>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Condition {
    /// `True`, `False` or `Unknown`.
    pub status: String,
    pub reason: String,
    pub message: String,
}

/// A fault that the script has caused.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Fault {
    /// Its text in the transcript and the trace: for readers, not for rules.
    pub label: String,
    pub began: Nanos,
    pub ended: Option<Nanos>,
    /// What it does to whom. Most have one kind.
    pub targets: BTreeMap<FaultKind, Vec<Target>>,
    /// The names by which the script has called the targets: `zone/a`, `etcd`. A registry has none.
    #[serde(default)]
    pub names: Vec<String>,
    /// Of a partition: the side that the script has cut off, or that cannot send.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cut_off: Vec<Target>,
    /// Of a fault of pods: the workloads that had such pods when it began.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub workloads: Vec<Subject>,
    /// Whether watches end with `410 Expired`, after which their clients list again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub expires_watches: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum FaultKind {
    NoPower,
    ShutDown,
    /// A process is killed or stopped.
    Down,
    Hang,
    /// Links are cut. The targets are both their ends.
    Partition,
    /// Links lose or delay messages.
    BadLink,
    SlowDisk,
    FullDisk,
    SlowCpu,
    ClockSkew,
    WatchDelay,
    WatchDrop,
    Registry,
    Pressure,
    PodNetwork,
    Webhook,
    /// The pods of an application fail, or their network does.
    Pods,
    /// Volumes grow, or cannot be mounted.
    Volume,
    /// A device has failed.
    Device,
}

/// What a fault strikes. Processes of one kind are numbered from 0; those on nodes have the node's name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Target {
    Node(String),
    Kubelet(String),
    KubeProxy(String),
    Etcd(u8),
    ApiServer(u8),
    ControllerManager(u8),
    Scheduler(u8),
    CustomController(u8),
    /// The clients outside of the cluster, such as kubectl.
    Outside,
    /// A host or an image; `None` for all.
    Registry(Option<String>),
    Webhook(String),
    /// Pods as the script has named them: `deployment/web`, `1 of app=web -n shop`.
    Pods(String),
    /// Volumes as the script has named them: `pvc/data`, `cache of deployment/web`, or their server.
    Volume(String),
    /// `gpu-0 of worker-1`
    Device(String),
}

/// A kubectl or etcdctl that has ended with an error.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FailedCommand {
    pub ended: Nanos,
    pub line: String,
    pub exit_code: i32,
    /// The last lines of its standard error.
    pub error: Option<String>,
    /// The first 20 of its requests that the API server has refused, without those that succeeded at a later attempt.
    #[serde(default)]
    pub refusals: Vec<Refusal>,
}

impl Fault {
    /// Its kind; the first, if it has several. `None` if a trace has only a label of an unknown form.
    pub fn kind(&self) -> Option<FaultKind> {
        self.targets.keys().next().copied()
    }

    pub(crate) fn nodes_without_power(&self) -> impl Iterator<Item = &str> {
        self.targets.get(&FaultKind::NoPower).into_iter().flatten().filter_map(Target::node)
    }
}

impl Target {
    /// What follows the short name of a script's webhook.
    pub(crate) const WEBHOOK_DOMAIN: &str = ".wavetank.dev";

    /// `None` for a process of a node that the cluster does not have.
    pub fn of(process: Process, setup: &Setup) -> Option<Target> {
        let name = |node: u32| setup.nodes.get(node as usize).map(|node| node.name.to_string());
        Some(match process {
            Process::Etcd(number) => Target::Etcd(number),
            Process::ApiServer(number) => Target::ApiServer(number),
            Process::ControllerManager(number) => Target::ControllerManager(number),
            Process::Scheduler(number) => Target::Scheduler(number),
            Process::Custom(number) => Target::CustomController(number),
            Process::Kubelet(node) => Target::Kubelet(name(node)?),
            Process::Proxy(node) => Target::KubeProxy(name(node)?),
        })
    }

    /// The node that it is, or runs on.
    pub(crate) fn node(&self) -> Option<&str> {
        match self {
            Target::Node(node) | Target::Kubelet(node) | Target::KubeProxy(node) => Some(node),
            _ => None,
        }
    }
}

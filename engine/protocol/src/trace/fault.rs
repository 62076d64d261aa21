//! A fault as the trace records it: what it does, and to which targets.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use kernel::Endpoint;
use serde::{Deserialize, Serialize};

use crate::process::Process;
use crate::setup::Setup;

/// What a fault does to which targets. It is displayed as its label.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FaultNote {
    /// Its text in the transcript, such as `node/worker-1 down`: for readers, not for rules. The record of its end has
    /// the same text.
    pub label: Arc<str>,
    /// Most faults have one kind. Empty only in the record of an older trace, which has nothing but the label.
    pub targets: BTreeMap<FaultKind, Vec<Target>>,
    /// The names by which the script has called the targets: `zone/a`, `etcd`. A registry has none.
    pub names: Vec<String>,
    /// Of a partition: the side that the script has cut off, or that cannot send.
    pub cut_off: Vec<Target>,
    /// Whether watches end with `410 Expired`, after which their clients list again.
    pub expires_watches: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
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

impl FaultNote {
    /// Without targets.
    pub fn new(label: &str, names: &[&str]) -> Self {
        let names = names.iter().map(|name| (*name).to_owned()).collect();
        FaultNote { label: label.into(), names, ..FaultNote::default() }
    }

    /// Its kind; the first, if it has several.
    pub fn kind(&self) -> Option<FaultKind> {
        self.targets.keys().next().copied()
    }

    pub fn nodes_without_power(&self) -> impl Iterator<Item = &str> {
        self.targets.get(&FaultKind::NoPower).into_iter().flatten().filter_map(Target::node)
    }
}

impl From<&str> for FaultNote {
    fn from(label: &str) -> Self {
        FaultNote::new(label, &[])
    }
}

impl fmt::Display for FaultNote {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.label)
    }
}

/// Only the label is part of the fingerprint, so that a further field changes no fingerprint that users have stored.
impl Hash for FaultNote {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.label.hash(state);
    }
}

impl Target {
    /// What follows the short name of a script's webhook.
    pub const WEBHOOK_DOMAIN: &str = ".wavetank.dev";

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

    /// Like [`Target::of`], for the process at an endpoint.
    pub fn at(endpoint: Endpoint, setup: &Setup) -> Option<Target> {
        Process::at(endpoint).map_or(Some(Target::Outside), |process| Target::of(process, setup))
    }

    /// The node that it is, or runs on.
    pub fn node(&self) -> Option<&str> {
        match self {
            Target::Node(node) | Target::Kubelet(node) | Target::KubeProxy(node) => Some(node),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trace::Fingerprint;

    fn fingerprint(value: impl Hash) -> u64 {
        let mut hash = Fingerprint::default();
        value.hash(&mut hash);
        hash.finish()
    }

    #[test]
    fn a_fault_has_the_fingerprint_of_its_label() {
        let mut fault = FaultNote::new("etcd-0 down", &["etcd-0"]);
        fault.targets.insert(FaultKind::Down, vec![Target::Etcd(0)]);
        assert_eq!(fingerprint(Arc::new(fault)), fingerprint("etcd-0 down"));
    }
}

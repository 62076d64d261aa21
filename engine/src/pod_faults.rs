//! Faults of applications, and the pods that they strike.
//!
//! The packet path asks them about each request (`packet_path/pod_faults.rs`), and the world keeps containers down
//! (`world/pod_faults.rs`).

use std::collections::BTreeSet;

use kernel::Trouble;
use objects::selector::Selector;
use objects::{Key, Kind, Name, ObjectMeta, Uid};

use crate::store::Store;

/// Some pods. All but [`PodSet::Uid`] also have pods that are created later.
#[derive(Clone, Debug, PartialEq)]
pub enum PodSet {
    Uid(Uid),
    /// In a namespace.
    Named(Name, BTreeSet<Name>),
    Labelled(Name, Selector),
    /// Directly, or through a ReplicaSet or a Job.
    OwnedBy(Kind, Key),
    /// In all namespaces.
    OnNode(Name),
}

#[derive(Clone, Debug, PartialEq)]
pub struct PodFault {
    pub pods: PodSet,
    /// What the script calls them.
    pub name: String,
    pub effect: PodEffect,
}

#[derive(Clone, Debug, PartialEq)]
pub enum PodEffect {
    /// Each container is killed whenever it starts.
    Down,
    /// No packet passes between the pods and others, in either direction.
    Cut(Peers),
    /// Their programs neither send nor answer.
    Hang,
    /// In each direction.
    Link(Peers, Trouble),
    /// A share of the requests gets this HTTP status. [0..1]
    Errors { share: f64, status: u16 },
    /// Their lookups fail.
    NoDns,
    /// The session that has begun the fault carries it out, and takes it back when the fault ends.
    Elsewhere,
}

/// The other end of a fault of the network.
#[derive(Clone, Debug, PartialEq)]
pub enum Peers {
    Anyone,
    Pods(PodSet),
    /// The pods and the clients on these nodes.
    Nodes(BTreeSet<u32>),
}

impl PodFault {
    pub fn new(pods: PodSet, name: &str, effect: PodEffect) -> Self {
        PodFault { pods, name: name.to_owned(), effect }
    }
}

impl PodSet {
    pub(crate) fn has(&self, pod: &ObjectMeta, store: Store<'_>) -> bool {
        match self {
            PodSet::Uid(uid) => pod.uid == *uid,
            PodSet::Named(namespace, names) => pod.namespace == *namespace && names.contains(&pod.name),
            PodSet::Labelled(namespace, selector) => pod.namespace == *namespace && selector.matches(&pod.labels),
            PodSet::OnNode(node) => {
                let stored = store.object(Kind::Pod, &pod.key());
                stored.is_some_and(|it| it.as_pod().is_some_and(|it| it.node.as_ref() == Some(node)))
            }
            PodSet::OwnedBy(_, key) if pod.namespace != key.namespace => false,
            PodSet::OwnedBy(kind, key) => {
                let is_owned =
                    |meta: &ObjectMeta| meta.owners.iter().any(|it| &*it.kind == kind.name() && it.name == key.name);
                let between = match *kind {
                    Kind::Deployment => Kind::ReplicaSet,
                    Kind::CronJob => Kind::Job,
                    _ => return is_owned(pod),
                };
                let mut owners = pod.owners.iter().filter_map(|owner| {
                    let object = store.object(between, &Key::new(&pod.namespace, &owner.name))?;
                    (object.meta().uid == owner.uid).then_some(object)
                });
                is_owned(pod) || owners.any(|owner| is_owned(owner.meta()))
            }
        }
    }
}

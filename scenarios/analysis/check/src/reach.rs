//! Which failures a change can alter. The others are tried once, and not on both sides of it.
//!
//! That one run is with the change, so no finding goes unseen. A workload that suffers because it calls another has
//! its finding there too.

use std::collections::{BTreeMap, BTreeSet};

use simulation::session::Session;
use verdict::{Finding, Reason, Subject};
use wavetank_engine::objects::{Name, Uid};

use crate::groups::list_groups;
use crate::plan::Kind;
use crate::survey::{Survey, Tried};

/// Kinds that act only on the workloads that they are, select or scale.
const OF_WORKLOADS: [&str; 6] =
    ["Deployment", "StatefulSet", "DaemonSet", "Service", "PodDisruptionBudget", "HorizontalPodAutoscaler"];
/// Kinds that act only within their namespace. Any other may act on all pods.
const OF_NAMESPACES: [&str; 7] =
    ["ConfigMap", "Secret", "ServiceAccount", "LimitRange", "ResourceQuota", "Ingress", "PersistentVolumeClaim"];

pub(crate) struct Reach {
    /// The changed objects, and the workloads whose pods are counted or protected by them or together with theirs.
    workloads: BTreeSet<Subject>,
    /// Nodes with a pod that the change concerns, has added or has removed; `None` for all.
    nodes: Option<BTreeSet<Name>>,
}

impl Reach {
    pub fn of(changed: &BTreeSet<Subject>, old: &Session, new: &Session) -> Self {
        let was = list_placed_pods(old);
        let is = list_placed_pods(new);
        // An autoscaler or an operator may have passed the change on, and it may have displaced or broken other pods.
        let displaced = was.symmetric_difference(&is).map(|pod| &pod.who);
        let altered = BTreeSet::from_iter(changed.iter().chain(displaced).cloned());
        let mut workloads = altered.clone();
        for (object, members) in list_groups(old).iter().chain(&list_groups(new)) {
            if changed.contains(object) || members.iter().any(|who| altered.contains(who)) {
                workloads.extend(members.iter().cloned());
            }
        }

        let others = Vec::from_iter(changed.iter().filter(|object| !OF_WORKLOADS.contains(&&*object.kind)));
        let is_confined = others.iter().all(|object| OF_NAMESPACES.contains(&&*object.kind));
        // That pods find room after the change shows the same of before only if it has freed none.
        if !is_confined || list_nodes(old) != list_nodes(new) || frees_room(old, new) {
            return Reach { workloads, nodes: None };
        }

        let namespaces = BTreeSet::from_iter(others.iter().map(|object| &object.namespace));
        let all = was.union(&is);
        let concerned = all.filter(|pod| workloads.contains(&pod.who) || namespaces.contains(&pod.who.namespace));
        let nodes = concerned.map(|pod| pod.node.clone()).collect();
        Reach { workloads, nodes: Some(nodes) }
    }

    pub fn has_workload(&self, who: &Subject) -> bool {
        self.workloads.contains(who)
    }

    /// The answers with the change that hold without it too, by their questions.
    pub fn unaltered<'a>(&self, after: &'a Survey) -> BTreeMap<&'a str, &'a Tried> {
        let Some(nodes) = &self.nodes else { return BTreeMap::new() };
        let with_room = Vec::from_iter(Kind::ALL.into_iter().filter(|kind| !after.lacks_room(*kind)));

        // A pod that stays away, is refused or fails a probe may do so because of any other.
        let is_unrelated = |it: &Finding| {
            let is_hit_directly = it.reasons.iter().any(Reason::is_trigger);
            let has_failed =
                it.reasons.iter().any(|reason| matches!(reason, Reason::NotReady { .. } | Reason::Refused { .. }));
            is_hit_directly && !has_failed && !it.until_end && !it.lacks_node() && !self.has_workload(&it.who)
        };
        let is_unaltered = |tried: &&Tried| {
            with_room.contains(&tried.failure.kind)
                && !tried.asked.nodes.iter().any(|node| nodes.contains(node.as_str()))
                && tried.findings_of_all_seeds().all(is_unrelated)
        };
        after.failures.iter().filter(is_unaltered).map(|tried| (&*tried.failure.question, tried)).collect()
    }
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct PlacedPod {
    uid: Uid,
    node: Name,
    is_ready: bool,
    who: Subject,
}

fn list_nodes(session: &Session) -> Vec<Uid> {
    session.world().objects(objects::Kind::Node).iter().map(|node| node.meta().uid).collect()
}

/// Whether a pod has gone without a successor that requests the same on the same node.
fn frees_room(old: &Session, new: &Session) -> bool {
    let mut requests = BTreeMap::<_, Vec<_>>::new();
    for (who, pod) in new.followed_pods().filter(|(_, pod)| pod.active()) {
        requests.entry((who, &pod.node)).or_default().push(&pod.spec.terms.requests);
    }
    let mut old_pods = old.followed_pods().filter(|(who, pod)| who.kind != "Job" && pod.active());
    old_pods.any(|(who, pod)| requests.get_mut(&(who, &pod.node)).and_then(Vec::pop) != Some(&pod.spec.terms.requests))
}

fn list_placed_pods(session: &Session) -> BTreeSet<PlacedPod> {
    let placed = session.followed_pods().filter(|(_, pod)| pod.active()).filter_map(|(who, pod)| {
        let node = pod.node.clone()?;
        Some(PlacedPod { uid: pod.meta.uid, node, is_ready: pod.ready(), who: who.clone() })
    });
    placed.collect()
}

//! Tests on which nodes pods would fit, for programs that plan ahead, such as the cluster autoscaler.
//!
//! Models: the filters that autoscaler v1.36.1 cluster-autoscaler/simulator/clustersnapshot/predicate/plugin_runner.go
//! runs.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::cache::Cache;
use super::cache::node_info::{NodeInfo, NodeTerms};
use super::cache::pod_info::PodInfo;
use super::devices::Devices;
use super::diagnosis::narrowed_text;
use super::framework::{Profile, passes};
use super::plugins::{self, Candidate, ClaimPlan, DynamicResources, Halt};
use objects::devices::{self, DeviceClaim, EXTENDED_CLAIM};
use objects::{Name, Uid};
use protocol::machines::NodeDevices;

/// A hypothetical cluster.
#[derive(Clone, Debug, Default)]
pub struct Fitting {
    pub cache: Cache,
    profile: Profile,
    /// The position in the order of nodes at which the next search begins.
    next: usize,
    /// The claims of the pods that have given up their devices, as they were before.
    released: BTreeMap<Uid, Vec<DeviceClaim>>,
}

fn list_held_claims(known: &Devices, pod: &PodInfo) -> Vec<DeviceClaim> {
    let claims = known.list_claims(pod).into_iter().flatten().chain(known.find_extended_claim(pod.uid));
    claims.filter(|claim| devices::is_reserved_for(claim, pod.uid)).cloned().collect()
}

/// Does what the resource claim controller does after the end of a pod. Returns the claims as they were.
fn release_claims(known: &mut Devices, pod: &PodInfo) -> Vec<DeviceClaim> {
    let held = list_held_claims(known, pod);
    for claim in &held {
        let others = devices::list_consumers(claim).iter().filter(|it| Uid::parse(&it.uid) != Some(pod.uid));
        let others = Vec::from_iter(others.cloned());
        let left = if others.is_empty() { devices::deallocate(claim) } else { devices::keep_consumers(claim, others) };
        known.set_claim(&claim.meta.key(), claim.meta.annotation(EXTENDED_CLAIM).is_none().then_some(&left));
    }
    held
}

fn reserve_claims(known: &mut Devices, plans: Vec<ClaimPlan>, pod: &PodInfo) {
    for plan in plans {
        let mut claim = devices::reserve(&plan.claim, plan.allocation, &pod.key.name, pod.uid);
        if claim.meta.name.is_empty() {
            claim.meta.name = pod.uid.to_string().into();
        }
        known.set_claim(&claim.meta.key(), Some(&claim));
    }
}

impl Fitting {
    /// Why a pod does not fit on a node; empty if it does.
    pub fn obstacles(&mut self, pod: &PodInfo, node: &str) -> Vec<String> {
        self.release_devices(pod);
        let prepared = plugins::prepare(pod, &self.profile, &mut self.cache);
        let mut ready = match plugins::pre_filter(pod, &self.profile, &self.cache, &prepared) {
            Ok(ready) => ready,
            Err(Halt::Refused(_, reason)) => return vec![reason.to_string()],
            Err(Halt::Failed(failure)) => return vec![failure.text.to_string()],
        };
        if let Some((plugin, names)) = ready.only
            && !names.iter().any(|name| **name == *node)
        {
            return vec![narrowed_text(plugin.name())];
        }
        let nodes = self.cache.nodes();
        let candidate = nodes.index(node).and_then(|index| Candidate::of(nodes, index));
        let Some(candidate) = candidate else { return vec![format!("node {node:?} not found")] };
        match passes(&mut ready.filters, candidate, pod, &self.cache) {
            Ok(()) => Vec::new(),
            Err(rejection) => rejection.reasons.texts(pod.terms(), &ready.own_reasons),
        }
    }

    /// Places a pod on the first node that takes it, among those that `wanted` accepts. Searches begin where the last
    /// one ended.
    pub fn place(&mut self, pod: &Arc<PodInfo>, wanted: &dyn Fn(&str) -> bool) -> Option<Name> {
        let (place, name) = self.search(pod, wanted, self.next)?;
        self.next = place + 1;
        self.add_pod(&name, pod.clone());
        Some(name)
    }

    /// Adds a pod to a node on which it fits, and gives it devices there.
    pub fn add_pod(&mut self, node: &Name, pod: Arc<PodInfo>) {
        let nodes = self.cache.nodes();
        if let Some(plugin) = plugins::prepare_devices(&pod, &self.profile, &self.cache)
            && let Some(candidate) = nodes.index(node).and_then(|index| Candidate::of(nodes, index))
            && let Ok(plans) = plugin.plan(candidate)
        {
            drop(plugin);
            reserve_claims(self.cache.devices_mut(), plans, &pod);
        }
        self.cache.add_pod(node, pod);
    }

    /// Takes a pod off its node, and frees its devices.
    pub fn remove_pod(&mut self, node: &str, pod: Uid) -> Option<Arc<PodInfo>> {
        let pod = self.cache.remove_pod(node, pod)?;
        self.release_devices(&pod);
        Some(pod)
    }

    /// Puts a removed pod back, with the devices that it had.
    pub fn restore_pod(&mut self, node: &Name, pod: Arc<PodInfo>) {
        for claim in self.released.remove(&pod.uid).into_iter().flatten() {
            self.cache.devices_mut().set_claim(&claim.meta.key(), Some(&claim));
        }
        self.cache.add_pod(node, pod);
    }

    /// Gives a node that does not exist yet the devices of its machine.
    pub fn set_devices(&mut self, node: &str, devices: Option<&NodeDevices>) {
        if devices.is_some() || self.cache.devices.has_slices_of(node) {
            let slices = devices.map_or_else(Vec::new, |devices| devices.list_slices(node));
            self.cache.devices_mut().set_slices_of_node(node, slices);
        }
    }

    /// Whether an empty node would have devices for all these pods.
    pub fn would_have_devices(&self, terms: &NodeTerms, machine: Option<&NodeDevices>, pods: &[Arc<PodInfo>]) -> bool {
        let node = NodeInfo::unknown("imagined/devices".into());
        let mut devices = Arc::new(self.cache.devices.select_for(pods));
        let slices = machine.map_or_else(Vec::new, |machine| machine.list_slices(node.name()));
        Arc::make_mut(&mut devices).set_slices_of_node(node.name(), slices);
        for pod in pods {
            release_claims(Arc::make_mut(&mut devices), pod);
        }
        for pod in pods {
            let Ok(Some(plugin)) = DynamicResources::pre_filter(pod, &devices) else { continue };
            let Ok(plans) = plugin.plan(Candidate { index: 0, node: &node, terms }) else { return false };
            drop(plugin);
            reserve_claims(Arc::make_mut(&mut devices), plans, pod);
        }
        true
    }

    /// A pod that is to run elsewhere has no devices.
    fn release_devices(&mut self, pod: &PodInfo) {
        if self.cache.devices.are_needed_by(pod) && !list_held_claims(&self.cache.devices, pod).is_empty() {
            let before = release_claims(self.cache.devices_mut(), pod);
            self.released.entry(pod.uid).or_insert(before);
        }
    }

    /// The first of all nodes that would take a pod, among those that `wanted` accepts.
    pub fn find_first(&mut self, pod: &PodInfo, wanted: &dyn Fn(&str) -> bool) -> Option<Name> {
        self.search(pod, wanted, 0).map(|(_, name)| name)
    }

    /// Returns the position of the node, and its name.
    fn search(&mut self, pod: &PodInfo, wanted: &dyn Fn(&str) -> bool, start: usize) -> Option<(usize, Name)> {
        self.release_devices(pod);
        let prepared = plugins::prepare(pod, &self.profile, &mut self.cache);
        let mut ready = plugins::pre_filter(pod, &self.profile, &self.cache, &prepared).ok()?;
        let nodes = self.cache.nodes();
        let count = nodes.order().len();
        let only = ready.only.map(|(_, names)| names);
        for place in (0..count).map(|step| (start + step) % count) {
            let Some(candidate) = Candidate::of(nodes, nodes.order()[place]) else { continue };
            let name = candidate.node.name();
            let fits = wanted(name)
                && only.is_none_or(|names| names.contains(name))
                && passes(&mut ready.filters, candidate, pod, &self.cache).is_ok();
            if fits {
                return Some((place, name.clone()));
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::super::cache::node_info::NodeTerms;
    use super::*;
    use objects::PodSpec;
    use objects::pod_terms::Resources;
    use serde_json::json;

    #[test]
    fn pods_are_placed_until_the_nodes_are_full() {
        let mut fitting = Fitting::default();
        for name in ["a", "b"] {
            let terms = NodeTerms {
                labels: Arc::default(),
                taints: Arc::new([]),
                unschedulable: false,
                allocatable: Resources::of([("cpu", "2"), ("memory", "4Gi")]),
                pods: 110,
                images: Arc::new([]),
            };
            fitting.cache.set_node(&name.into(), terms);
        }
        let spec = json!({"containers": [{"name": "c", "resources": {"requests": {"cpu": "1500m"}}}]});
        let spec = PodSpec::new(serde_json::from_value(spec).expect("a pod spec"));
        let pod = |uid| Arc::new(PodInfo::plain("ns", &format!("p{uid}"), uid, Default::default(), spec.clone()));
        assert_eq!(fitting.place(&pod(1), &|_| true).as_deref(), Some("a"));
        assert_eq!(fitting.place(&pod(2), &|name| name == "a"), None);
        assert_eq!(fitting.place(&pod(2), &|_| true).as_deref(), Some("b"));
        assert_eq!(fitting.place(&pod(3), &|_| true), None);
        assert_eq!(fitting.obstacles(&pod(3), "a"), ["Insufficient cpu"]);
        fitting.cache.remove_pod("a", objects::Uid(1));
        assert!(fitting.obstacles(&pod(3), "a").is_empty());
    }
}

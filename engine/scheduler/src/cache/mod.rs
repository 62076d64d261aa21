//! The scheduler's cache: nodes with their pods, and indexes over them, all kept up to date change by change.
//!
//! Kubernetes copies changed nodes into a snapshot before each cycle, because informers change the cache concurrently.
//! Here a cycle reads the cache at one instant, so the cache itself is the snapshot.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/backend/cache/cache.go, backend/queue/nominator.go. Differs: upstream loops
//! over all pods in each cycle; the counts by selector (`pod_sets`) and by terms (`carriers`) are kept up to date
//! instead.

pub mod carriers;
pub mod kept;
pub mod node_info;
pub mod nodes;
pub mod owners;
pub mod pod_sets;
pub mod topology;
pub mod volumes;

use std::collections::BTreeMap;
use std::sync::Arc;

use self::carriers::Carriers;
use self::kept::KeptResults;
use self::node_info::NodeTerms;
use self::nodes::Nodes;
use self::owners::Owners;
use self::pod_sets::{Namespaces, PodQuery, PodSets, QueryTerm};
use self::topology::Topologies;
use self::volumes::Volumes;
use crate::devices::Devices;
use crate::devices::needs::Need;
pub use crate::pod_info;
use crate::pod_info::PodInfo;
use objects::Key;
use objects::labels::Labels;
use objects::meta::{Name, Uid};
use objects::pod_terms::AffinityTerm;
use objects::selector::Selector;

/// Everything that a cycle reads.
#[derive(Clone, Debug, Default)]
pub struct Cache {
    pub(super) nodes: Nodes,
    pub(super) topologies: Topologies,
    pub(super) sets: PodSets,
    pub(super) carriers: Carriers,
    pub(super) kept: KeptResults,
    /// Turns off the short cuts for pods that ask for the same.
    pub(super) every_search: bool,
    /// Labels of the namespaces.
    pub(super) namespaces: BTreeMap<Name, Arc<Labels>>,
    /// Selectors of the Services and controllers that own pods.
    pub owners: Owners,
    /// Claims, volumes and their classes.
    pub volumes: Volumes,
    /// Shared with the plugin during a cycle, and between the copies that autoscalers make.
    pub(super) devices: Arc<Devices>,
    /// Pod disruption budgets.
    pub budgets: Vec<Budget>,
    /// Their keys, which are sorted.
    budget_keys: Vec<Key>,
    /// Unscheduled pods by their nominated node.
    nominated: BTreeMap<Name, Vec<Arc<PodInfo>>>,
    /// The number of pods on nodes, by their priority.
    priorities: BTreeMap<i32, u32>,
    /// Number of the current cycle.
    cycle: u64,
}

/// The fields of a PodDisruptionBudget that preemption needs.
#[derive(Clone, PartialEq, Debug)]
pub struct Budget {
    pub namespace: Name,
    /// Selects the protected pods. An empty or missing selector selects none.
    pub selector: Selector,
    /// Number of disruptions that are allowed now.
    pub allowed: i32,
    /// Pods whose eviction has begun and is already counted.
    pub disrupted: Vec<Name>,
}

static NO_LABELS: Labels = Labels::new();

impl Cache {
    /// Adds, replaces or removes a budget.
    pub(crate) fn set_budget(&mut self, key: Key, budget: Option<Budget>) {
        match (self.budget_keys.binary_search(&key), budget) {
            (Ok(place), Some(budget)) => self.budgets[place] = budget,
            (Ok(place), None) => {
                self.budget_keys.remove(place);
                self.budgets.remove(place);
            }
            (Err(place), Some(budget)) => {
                self.budget_keys.insert(place, key);
                self.budgets.insert(place, budget);
            }
            (Err(_), None) => {}
        }
    }

    pub fn devices(&self) -> &Devices {
        &self.devices
    }

    pub fn devices_mut(&mut self) -> &mut Devices {
        Arc::make_mut(&mut self.devices)
    }

    /// Begins the use of kept results for a pod: each node whose devices have changed now counts as changed.
    #[inline]
    pub(super) fn prepare_need(&mut self, pod: &PodInfo) -> Option<Need> {
        if !self.devices.changed_nodes.is_empty() {
            self.apply_device_changes();
        }
        if self.every_search { None } else { Need::of(pod, &self.devices) }
    }

    fn apply_device_changes(&mut self) {
        for name in std::mem::take(&mut self.devices_mut().changed_nodes) {
            let all = if name.is_empty() { 0..self.nodes.slots().len() as u32 } else { 0..0 };
            for index in all.chain(self.nodes.index(&name)) {
                self.nodes.change(index);
            }
        }
    }

    pub fn nodes(&self) -> &Nodes {
        &self.nodes
    }

    /// Adds or updates a node.
    pub fn set_node(&mut self, name: &Name, terms: NodeTerms) -> u32 {
        let labels = terms.labels.clone();
        let index = self.nodes.set_node(name, terms);
        self.topologies.node_changed(index, Some(&labels));
        index
    }

    /// Removes a node. Its pods stay in the cache until they are removed themselves.
    pub fn remove_node(&mut self, name: &str) {
        if let Some(index) = self.nodes.index(name) {
            self.topologies.node_changed(index, None);
            self.nodes.remove_node(name);
        }
    }

    /// Adds a pod to a node. The node need not exist yet.
    pub fn add_pod(&mut self, node: &Name, pod: Arc<PodInfo>) {
        let index = self.nodes.slot(node);
        self.sets.change(index, &pod, 1);
        self.volumes.count(&pod, 1);
        *self.priorities.entry(pod.priority()).or_default() += 1;
        let new = self.carriers.change(index, &pod, 1);
        self.nodes.add_pod(node, pod);
        for key in new.iter().flat_map(|affinity| affinity.topology_keys()) {
            self.topology(key);
        }
    }

    /// Removes a pod and returns it.
    pub fn remove_pod(&mut self, node: &str, pod: Uid) -> Option<Arc<PodInfo>> {
        let index = self.nodes.any_index(node)?;
        let pod = self.nodes.remove_pod(node, pod)?;
        self.sets.change(index, &pod, -1);
        self.volumes.count(&pod, -1);
        self.carriers.change(index, &pod, -1);

        let count = self.priorities.get_mut(&pod.priority()).expect("each pod on a node is counted");
        *count -= 1;
        if *count == 0 {
            self.priorities.remove(&pod.priority());
        }
        Some(pod)
    }

    /// Whether any node has a pod with a lower priority than this.
    pub(super) fn has_pod_below(&self, priority: i32) -> bool {
        self.priorities.first_key_value().is_some_and(|(lowest, _)| *lowest < priority)
    }

    /// Replaces a pod on its node by a later version; returns the earlier one.
    pub fn update_pod(&mut self, node: &Name, pod: Arc<PodInfo>) -> Option<Arc<PodInfo>> {
        let index = self.nodes.slot(node);
        let old = self.nodes.get(index).pods().iter().rfind(|old| old.uid == pod.uid);
        // A new status changes no index.
        if old.is_some_and(|old| {
            Arc::ptr_eq(&old.spec, &pod.spec) && old.labels == pod.labels && old.deleting == pod.deleting
        }) {
            return self.nodes.replace_pod(index, pod);
        }
        let old = self.remove_pod(node, pod.uid);
        self.add_pod(node, pod);
        old
    }

    /// Sets the labels of a namespace. `None`: the namespace was deleted.
    pub fn set_namespace(&mut self, name: &Name, labels: Option<Arc<Labels>>) {
        match labels {
            Some(labels) => self.namespaces.insert(name.clone(), labels),
            None => self.namespaces.remove(name),
        };
    }

    /// Sets the nominated node of an unscheduled pod.
    pub fn nominate(&mut self, node: &Name, pod: Arc<PodInfo>) {
        self.withdraw(pod.uid);
        for key in pod.terms().affinity.iter().flat_map(|affinity| affinity.topology_keys()) {
            self.topology(key);
        }
        self.nominated.entry(node.clone()).or_default().push(pod);
    }

    /// Replaces a nominated pod after a change.
    pub fn renew_nomination(&mut self, pod: &Arc<PodInfo>) {
        for promised in self.nominated.values_mut().flatten() {
            if promised.uid == pod.uid {
                *promised = pod.clone();
            }
        }
    }

    /// Removes the nomination of a pod.
    pub fn withdraw(&mut self, pod: Uid) {
        if self.nominated.is_empty() {
            return;
        }
        for pods in self.nominated.values_mut() {
            pods.retain(|other| other.uid != pod);
        }
        self.nominated.retain(|_, pods| !pods.is_empty());
    }

    pub(super) fn has_nominations(&self) -> bool {
        !self.nominated.is_empty()
    }

    /// The pods nominated to run on a node.
    pub fn nominated(&self, node: &str) -> &[Arc<PodInfo>] {
        if self.nominated.is_empty() { &[] } else { self.nominated.get(node).map_or(&[], Vec::as_slice) }
    }

    /// The labels of a namespace, empty if it is unknown.
    pub fn namespace_labels(&self, namespace: &str) -> &Labels {
        self.namespaces.get(namespace).map_or(&NO_LABELS, |labels| &**labels)
    }

    /// Starts a new cycle. Pod sets that are requested from now on are kept until it ends.
    pub(super) fn next_cycle(&mut self) {
        self.cycle += 1;
        self.nodes.arrange();
    }

    /// Registers a topology key.
    pub(super) fn topology(&mut self, key: &Name) {
        self.topologies.register(key, self.nodes.slots());
    }

    /// Index of the set of pods that match all `terms`, which belong to a pod of the namespace `own`.
    pub(super) fn selected<'t>(&mut self, own: &Name, terms: impl IntoIterator<Item = &'t AffinityTerm>) -> usize {
        let terms = terms
            .into_iter()
            .map(|term| QueryTerm { namespaces: self.meant(own, term), selector: term.selector.clone() });
        let query = PodQuery { terms: terms.collect(), live: false };
        self.sets.find(query, self.cycle)
    }

    /// Index of the set of pods of a namespace that `selector` selects and that are not being deleted.
    pub(super) fn live(&mut self, namespace: &Name, selector: &Selector) -> usize {
        let namespaces = Namespaces::Only(vec![namespace.clone()]);
        let query = PodQuery { terms: vec![QueryTerm { namespaces, selector: selector.clone() }], live: true };
        self.sets.find(query, self.cycle)
    }

    /// Whether `term`, of an unscheduled pod of the namespace `own`, selects `pod`.
    pub(super) fn means(&self, own: &Name, term: &AffinityTerm, pod: &PodInfo) -> bool {
        if !term.selector.matches(&pod.labels) {
            return false;
        }
        let namespace = pod.namespace();
        let wanted = &term.namespace_selector;
        term.own_namespace && own == namespace
            || term.namespaces.contains(namespace)
            || means_any_namespace(wanted)
            || self.namespaces.get(namespace).is_some_and(|labels| wanted.matches(labels))
    }

    fn meant(&self, own: &Name, term: &AffinityTerm) -> Namespaces {
        if means_any_namespace(&term.namespace_selector) {
            return Namespaces::All;
        }
        let mut names: Vec<Name> = term.namespaces.to_vec();
        if term.own_namespace {
            names.push(own.clone());
        }
        let selected = |(_, labels): &(&Name, &Arc<Labels>)| term.namespace_selector.matches(labels);
        if !term.namespace_selector.requirements().is_empty() {
            names.extend(self.namespaces.iter().filter(selected).map(|(name, _)| name.clone()));
        }
        names.sort_unstable();
        names.dedup();
        Namespaces::Only(names)
    }
}

/// Whether a namespace selector selects all namespaces. Upstream looks up the namespaces it selects, but also matches
/// it against an empty set of labels, which selectors with negative requirements satisfy.
fn means_any_namespace(selector: &Selector) -> bool {
    selector.matches(&NO_LABELS)
}

//! The informers of the scheduler.

use objects::labels::ZONE;
use objects::{Kind, Pod};
use protocol::client::{Informer, Store};
use protocol::request::ListOptions;

/// Number of pods of a namespace that are searched for a common label; with more, one is assumed.
const MAX_COMPARED: usize = 64;

/// One informer per kind.
#[derive(Clone, Debug)]
pub(super) struct Informers {
    pub(super) pods: Informer,
    pub(super) nodes: Informer,
    pub(super) namespaces: Informer,
    pub(super) replica_sets: Informer,
    pub(super) budgets: Informer,
    pub(super) claims: Informer,
    pub(super) volumes: Informer,
    pub(super) classes: Informer,
    /// Those of StatefulSets, ReplicationControllers and Services, which only the default spread constraints need, and
    /// of CSINodes. Upstream starts them with the others; here each starts when it is needed, so other runs pay
    /// nothing.
    on_demand: Vec<Informer>,
}

impl Informers {
    pub(super) fn new() -> Self {
        let informer = |kind| Informer::new(kind, Store::default(), ListOptions::default());
        Informers {
            pods: informer(Kind::Pod),
            nodes: informer(Kind::Node),
            namespaces: informer(Kind::Namespace),
            replica_sets: informer(Kind::ReplicaSet),
            budgets: informer(Kind::PodDisruptionBudget),
            claims: informer(Kind::PersistentVolumeClaim),
            volumes: informer(Kind::PersistentVolume),
            classes: informer(Kind::StorageClass),
            on_demand: Vec::new(),
        }
    }

    /// All informers, in the order in which they start.
    pub(super) fn all(&mut self) -> impl Iterator<Item = &mut Informer> {
        let Informers { pods, nodes, namespaces, replica_sets, budgets, claims, volumes, classes, on_demand } = self;
        [nodes, pods, namespaces, replica_sets, budgets, claims, volumes, classes].into_iter().chain(on_demand)
    }

    /// The informer with this watch.
    pub(super) fn of_watch(&mut self, number: u64) -> Option<&mut Informer> {
        self.all().find(|informer| informer.is(number))
    }

    /// Whether all informers have delivered their initial lists.
    pub(super) fn synced(&self) -> bool {
        let Informers { pods, nodes, namespaces, replica_sets, budgets, claims, volumes, classes, on_demand } = self;
        let always = [nodes, pods, namespaces, replica_sets, budgets, claims, volumes, classes];
        always.into_iter().chain(on_demand).all(Informer::synced)
    }

    /// Adds the informer that says among which pods a waiting pod is spread by default, if it is still missing. The
    /// caller starts it.
    pub(super) fn add_for(&mut self, pod: &Pod) -> Option<&mut Informer> {
        // The pods of a controller have the same labels, so Services narrow its selector no further.
        let kind = match pod.meta.controller().map(|owner| (&*owner.api_version, &*owner.kind)) {
            Some(("apps/v1", "ReplicaSet" | "DaemonSet")) => return None,
            Some(("apps/v1", "StatefulSet")) => Kind::StatefulSet,
            Some(("v1", "ReplicationController")) => Kind::ReplicationController,
            _ => Kind::Service,
        };
        let is_needless =
            || kind == Kind::Service && (pod.meta.labels.is_empty() || self.is_alone(pod) && self.zones_agree());
        if self.has(kind) || is_needless() {
            return None;
        }
        self.add(kind)
    }

    /// Adds an informer if it is still missing. The caller starts it.
    pub(super) fn add(&mut self, kind: Kind) -> Option<&mut Informer> {
        if self.has(kind) {
            return None;
        }
        self.on_demand.push(Informer::new(kind, Store::default(), ListOptions::default()));
        self.on_demand.last_mut()
    }

    fn has(&self, kind: Kind) -> bool {
        self.on_demand.iter().any(|informer| informer.kind == kind)
    }

    /// Whether no Service can select both this pod and another.
    fn is_alone(&self, pod: &Pod) -> bool {
        let labels = &pod.meta.labels;
        let others = self.pods.store.in_namespace(&pod.meta.namespace).map(|other| other.meta());
        let mut others = others.filter(|other| other.uid != pod.meta.uid).enumerate();
        others.all(|(number, other)| {
            number < MAX_COMPARED && labels.iter().all(|(key, value)| other.labels.get(key) != Some(value))
        })
    }

    /// Whether all nodes have a zone, or none. Otherwise those without one score higher even for a pod that is alone.
    fn zones_agree(&self) -> bool {
        let zoned = self.nodes.store.iter().filter(|node| node.meta().labels.contains_key(ZONE));
        [0, self.nodes.store.len()].contains(&zoned.count())
    }
}

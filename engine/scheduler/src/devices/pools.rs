//! ResourceSlices, and the pools of devices that a node reaches.
//!
//! Models: kubernetes v1.36.2
//! staging/src/k8s.io/dynamic-resource-allocation/structured/internal/incubating/pools_incubating.go.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::api::core::v1::NodeSelector;
use k8s_openapi::api::resource::v1 as api;
use manifests::expressions::devices::Answers;
use objects::devices::DeviceId;
use objects::pod_terms::NodeTerm;
use objects::quantity::Quantity;
use objects::{Labels, Name};

use super::read_quantity;

/// A driver, and the name of one of its pools.
pub(super) type PoolId = (Name, Name);
/// A counter set, and the name of one of its counters.
pub(super) type CounterId = (Name, Name);

/// A node, as far as slices and allocations select it.
#[derive(Clone, Copy)]
pub(crate) struct Place<'a> {
    pub name: &'a str,
    pub labels: &'a Labels,
}

#[derive(Debug)]
pub(super) struct Slice {
    name: Name,
    /// The slice's spec, without the devices.
    pub spec: api::ResourceSliceSpec,
    pub devices: Vec<Device>,
}

#[derive(Debug)]
pub(super) struct Device {
    pub id: DeviceId,
    pub api: api::Device,
    pub answers: Answers,
    pub counters: Vec<(CounterId, Quantity)>,
    /// Set if the device is made up: the class whose unknown devices it stands for.
    pub assumed_class: Option<Name>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Slices {
    by_name: BTreeMap<Name, Arc<Slice>>,
    /// Under an empty name are the slices that several nodes may reach.
    by_node: BTreeMap<Name, BTreeSet<Name>>,
    by_pool: BTreeMap<PoolId, BTreeSet<Name>>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum PoolState {
    Usable,
    /// Some of its slices are missing.
    Incomplete,
    /// Names are repeated, or a device uses a counter that does not exist.
    Invalid,
}

/// The newest slices of a pool.
pub(super) struct Pool<'a> {
    pub id: &'a PoolId,
    pub state: PoolState,
    pub slices: Vec<&'a Slice>,
}

/// Whether a node selector of a slice or of an allocation admits a node.
pub(crate) fn reaches(selector: &NodeSelector, place: Place<'_>) -> bool {
    selector.node_selector_terms.iter().filter_map(NodeTerm::of).any(|term| term.matches(place.name, place.labels))
}

impl Device {
    fn new(slice: &api::ResourceSliceSpec, api: api::Device, assumed_class: Option<Name>) -> Self {
        let mut counters = Vec::new();
        for set in api.consumes_counters.iter().flatten() {
            counters.extend(read_counters(&set.counter_set, &set.counters));
        }
        Device { id: DeviceId::new(slice, &api), api, answers: Answers::default(), counters, assumed_class }
    }

    pub fn is_shareable(&self) -> bool {
        self.api.allow_multiple_allocations == Some(true)
    }
}

fn read_counters<'a>(
    set: &'a str,
    counters: &'a BTreeMap<String, api::Counter>,
) -> impl Iterator<Item = (CounterId, Quantity)> {
    counters.iter().map(move |(name, counter)| ((set.into(), (**name).into()), read_quantity(&counter.value.0)))
}

impl Slice {
    pub fn new(name: Name, mut spec: api::ResourceSliceSpec, assumed_class: Option<Name>) -> Arc<Self> {
        let devices = spec.devices.take().into_iter().flatten();
        let devices = devices.map(|device| Device::new(&spec, device, assumed_class.clone())).collect();
        Arc::new(Slice { name, spec, devices })
    }

    fn to_pool_id(&self) -> PoolId {
        ((*self.spec.driver).into(), (*self.spec.pool.name).into())
    }

    fn node(&self) -> &str {
        self.spec.node_name.as_deref().unwrap_or("")
    }

    /// The node of a device, or the selector of its nodes. Without either, all nodes reach the device.
    pub fn locate<'a>(&'a self, device: &'a Device) -> (Option<&'a str>, Option<&'a NodeSelector>) {
        if self.spec.per_device_node_selection == Some(true) {
            (device.api.node_name.as_deref(), device.api.node_selector.as_ref())
        } else {
            (self.spec.node_name.as_deref(), self.spec.node_selector.as_ref())
        }
    }

    pub fn offers(&self, device: &Device, place: Place<'_>) -> bool {
        match self.locate(device) {
            (Some(node), _) => node == place.name,
            (None, selector) => selector.is_none_or(|selector| reaches(selector, place)),
        }
    }
}

fn unlist<K: Ord>(index: &mut BTreeMap<K, BTreeSet<Name>>, key: &K, slice: &str) {
    let names = index.get_mut(key).expect("each slice is in both indexes");
    names.remove(slice);
    if names.is_empty() {
        index.remove(key);
    }
}

impl Slices {
    pub fn insert(&mut self, slice: Arc<Slice>) {
        self.remove(&slice.name);
        self.by_node.entry(slice.node().into()).or_default().insert(slice.name.clone());
        self.by_pool.entry(slice.to_pool_id()).or_default().insert(slice.name.clone());
        self.by_name.insert(slice.name.clone(), slice);
    }

    pub fn remove(&mut self, name: &str) {
        let Some(slice) = self.by_name.remove(name) else { return };
        unlist(&mut self.by_node, &slice.node().into(), name);
        unlist(&mut self.by_pool, &slice.to_pool_id(), name);
    }

    pub fn remove_of_node(&mut self, node: &str) {
        for name in self.by_node.get(node).cloned().into_iter().flatten() {
            self.remove(&name);
        }
    }

    pub fn has_of_node(&self, node: &str) -> bool {
        self.by_node.contains_key(node)
    }

    /// The node of each slice of a pool; an empty name if several may reach the slice.
    pub fn list_nodes_of(&self, pool: &PoolId) -> impl Iterator<Item = &str> {
        self.by_pool.get(pool).into_iter().flatten().map(|name| self.by_name[name].node())
    }

    /// A copy with only the slices that several nodes may reach.
    pub fn select_shared(&self) -> Slices {
        let mut shared = Slices::default();
        for name in self.by_node.get("").into_iter().flatten() {
            shared.insert(self.by_name[name].clone());
        }
        shared
    }

    pub fn list_devices(&self) -> impl Iterator<Item = &DeviceId> {
        self.by_name.values().flat_map(|slice| &slice.devices).map(|device| &device.id)
    }

    /// The newest slices of a pool; `None` if it has none.
    pub fn find_pool(&self, id: &PoolId) -> Option<Pool<'_>> {
        let (id, names) = self.by_pool.get_key_value(id)?;
        let mut slices = Vec::from_iter(names.iter().map(|name| &*self.by_name[name]));
        let newest = slices.iter().map(|slice| slice.spec.pool.generation).max();
        slices.retain(|slice| Some(slice.spec.pool.generation) == newest);
        let mut pool = Pool { id, state: PoolState::Usable, slices };
        pool.state = pool.check();
        Some(pool)
    }

    pub fn find_pool_of(&self, slice: &str) -> Option<PoolId> {
        self.by_name.get(slice).map(|slice| slice.to_pool_id())
    }

    pub fn list_pool_ids(&self) -> impl Iterator<Item = &PoolId> {
        self.by_pool.keys()
    }

    /// The pools with a device that a node reaches, in the order in which they are searched. Kubernetes: GatherPools.
    pub fn gather_pools(&self, place: Place<'_>) -> Vec<Pool<'_>> {
        let mut ids = BTreeSet::new();
        for name in [place.name, ""].into_iter().filter_map(|node| self.by_node.get(node)).flatten() {
            let slice = &self.by_name[name];
            if slice.devices.iter().any(|device| slice.offers(device, place)) {
                ids.insert(slice.to_pool_id());
            }
        }

        let pools = ids.iter().map(|id| self.find_pool(id).expect("each slice is in both indexes"));
        let (slow, mut quick): (Vec<_>, Vec<_>) = pools.partition(Pool::has_binding_conditions);
        quick.extend(slow);
        quick
    }
}

impl<'a> Pool<'a> {
    pub fn list_devices(&self) -> impl Iterator<Item = &'a Device> {
        self.slices.iter().flat_map(|slice| &slice.devices)
    }

    pub fn list_counter_sets(&self) -> impl Iterator<Item = &'a api::CounterSet> {
        self.slices.iter().flat_map(|slice| slice.spec.shared_counters.iter().flatten())
    }

    /// What the counters have while no device is in use.
    pub fn read_counters(&self) -> BTreeMap<CounterId, Quantity> {
        self.list_counter_sets().flat_map(|set| read_counters(&set.name, &set.counters)).collect()
    }

    fn has_binding_conditions(&self) -> bool {
        self.list_devices().any(|device| device.api.binding_conditions.is_some())
    }

    fn check(&self) -> PoolState {
        if self.slices[0].spec.pool.resource_slice_count != self.slices.len() as i64 {
            return PoolState::Incomplete;
        }
        let mut devices = BTreeSet::new();
        let mut sets = BTreeMap::new();
        let has_counter = |sets: &BTreeMap<&str, &api::CounterSet>, (set, name): &CounterId| {
            sets.get(&**set).is_some_and(|set| set.counters.contains_key(&**name))
        };
        let is_valid = self.list_devices().all(|device| devices.insert(&device.id.device))
            && self.list_counter_sets().all(|set| sets.insert(&*set.name, set).is_none())
            && self.list_devices().flat_map(|device| &device.counters).all(|(id, _)| has_counter(&sets, id));
        if is_valid { PoolState::Usable } else { PoolState::Invalid }
    }
}

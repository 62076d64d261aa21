//! Dynamic resource allocation: the classes, slices and claims that the scheduler knows, and the allocator.
//!
//! Reading order: this file (the cache), `pools` (the devices that a node reaches), `wishes` (what a request asks of
//! one device), `allocator` (the search), `results` (what is written into a claim), `obstacles` (why a search has
//! failed), `extended` (the claim for extended resources), `cards` (how much of a class is in use), `needs` (which pods
//! ask for the same).
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/plugins/dynamicresources/{dra_manager,allocateddevices}.go,
//! staging/src/k8s.io/dynamic-resource-allocation/deviceclass/extendedresourcecache.
//! Differs: a claim that was just written counts as being allocated until its informer has it. Upstream reads the
//! reply.

pub(crate) mod allocator;
mod cards;
mod constraints;
pub(crate) mod extended;
pub(crate) mod needs;
pub(crate) mod obstacles;
mod pools;
mod results;
mod wishes;

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::api::resource::v1 as api;
use kernel::{Instant, Lookup};
use objects::devices::{self, ClaimName, DeviceClaim, DeviceId, EXTENDED_CLAIM};
use objects::quantity::Quantity;
use objects::{Key, Name, Object, Uid};

pub use self::cards::{CARD, CardsByClass};
pub(crate) use self::pools::{Place, reaches};
use self::pools::{Slice, Slices};
pub(crate) use self::wishes::Wish;
use crate::pod_info::PodInfo;

/// Every class serves the extended resource with this prefix and its name.
const CLASS_PREFIX: &str = "deviceclass.resource.kubernetes.io/";

#[derive(Clone, Debug, Default)]
pub struct Devices {
    classes: BTreeMap<Name, Arc<Class>>,
    slices: Slices,
    claims: Lookup<Key, DeviceClaim>,
    /// The claims for extended resources, by their pod.
    extended: BTreeMap<Uid, Key>,
    /// Allocations that the cached claims do not have yet, by the claim.
    pending: BTreeMap<Uid, Pending>,
    used: BTreeMap<DeviceId, Use>,
    /// The nodes on which a search may give another result than when this set was last emptied. An empty name stands
    /// for all nodes.
    pub(crate) changed_nodes: BTreeSet<Name>,
}

#[derive(Debug)]
struct Class {
    name: Name,
    created: Instant,
    spec: api::DeviceClassSpec,
}

#[derive(Clone, Debug)]
struct Pending {
    allocation: api::AllocationResult,
    /// The version of the claim that has the allocation, once that is written.
    written: Option<u64>,
}

/// How claims use one device. Admin access does not count.
#[derive(Clone, Debug, Default)]
struct Use {
    owners: i64,
    shares: i64,
    consumed: BTreeMap<String, Quantity>,
}

/// Why a pod cannot be scheduled before one of its claims changes. The texts are upstream's.
#[derive(Debug, PartialEq)]
pub(crate) enum Unready {
    NotCreated(Key),
    Missing(Name),
    Deleting(Name),
    Foreign { claim: Key, pod: Key },
}

impl std::fmt::Display for Unready {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Unready::NotCreated(pod) => write!(f, "pod \"{pod}\": ResourceClaim not created yet"),
            Unready::Missing(claim) => write!(f, "resourceclaim.resource.k8s.io \"{claim}\" not found"),
            Unready::Deleting(claim) => write!(f, "resourceclaim \"{claim}\" is being deleted"),
            Unready::Foreign { claim, pod } => {
                write!(f, "ResourceClaim {claim} was not created for pod {pod} (pod is not owner)")
            }
        }
    }
}

fn read_quantity(text: &str) -> Quantity {
    Quantity::parse(text).unwrap_or(Quantity::ZERO)
}

impl Devices {
    /// `None` removes the class.
    pub fn set_class(&mut self, name: &Name, object: Option<&Object>) {
        self.changed_nodes.insert("".into());
        self.classes.remove(name);
        if let Some(object) = object
            && let Some(spec) = devices::read_class(object)
        {
            let class = Class { name: name.clone(), created: object.meta().created, spec };
            self.classes.insert(name.clone(), Arc::new(class));
        }
    }

    /// `None` removes the slice.
    pub fn set_slice(&mut self, name: &Name, object: Option<&Object>) {
        self.changed_nodes.insert("".into());
        self.slices.remove(name);
        if let Some(object) = object
            && let Some(spec) = devices::read_slice(object)
        {
            let assumed_class = object.meta().annotation(devices::ASSUMED_CLASS).map(Name::from);
            self.slices.insert(Slice::new(name.clone(), spec, assumed_class));
        }
    }

    /// Replaces the slices that belong to a node alone.
    pub(crate) fn set_slices_of_node(&mut self, node: &str, slices: Vec<(Name, api::ResourceSliceSpec)>) {
        self.changed_nodes.insert("".into());
        self.slices.remove_of_node(node);
        for (name, spec) in slices {
            self.slices.insert(Slice::new(name, spec, None));
        }
    }

    pub(crate) fn has_slices_of(&self, node: &str) -> bool {
        self.slices.has_of_node(node)
    }

    /// A small copy for a new node: the claims of these pods, and the devices that belong to no single node.
    pub(crate) fn select_for(&self, pods: &[Arc<PodInfo>]) -> Devices {
        let mut part =
            Devices { classes: self.classes.clone(), slices: self.slices.select_shared(), ..Devices::default() };
        for pod in pods {
            // A pod whose claims are not ready fits nowhere, so its claims need not be copied.
            let Ok(claims) = self.list_claims(pod) else { continue };
            for claim in claims {
                part.set_claim(&claim.meta.key(), Some(claim));
            }
        }
        for id in part.slices.list_devices() {
            part.used.extend(self.used.get(id).map(|used| (id.clone(), used.clone())));
        }
        part
    }

    /// `None` removes the claim. Returns whether devices have become free.
    pub fn set_claim(&mut self, key: &Key, claim: Option<&DeviceClaim>) -> bool {
        let mut was_allocated = false;
        if let Some(old) = self.claims.swap_remove(key) {
            if let Some(allocation) = devices::find_allocation(&old) {
                self.count_use(allocation, -1);
                was_allocated = true;
            }
            if let Some(owner) = old.meta.controller().filter(|owner| self.extended.get(&owner.uid) == Some(key)) {
                self.extended.remove(&owner.uid);
            }
            if claim.is_none_or(|claim| claim.meta.uid != old.meta.uid) {
                was_allocated |= self.drop_pending(old.meta.uid);
            }
        }
        let Some(claim) = claim else { return was_allocated };

        let allocation = devices::find_allocation(claim);
        let written = self.pending.get(&claim.meta.uid).and_then(|pending| pending.written);
        if allocation.is_some() || written.is_some_and(|written| written <= claim.meta.resource_version) {
            was_allocated |= self.drop_pending(claim.meta.uid);
        }
        if let Some(allocation) = allocation {
            self.count_use(allocation, 1);
        }
        if let Some(owner) = claim.meta.controller().filter(|_| claim.meta.annotation(EXTENDED_CLAIM) == Some("true")) {
            self.extended.insert(owner.uid, key.clone());
        }
        self.claims.insert(key.clone(), claim.clone());
        was_allocated && allocation.is_none()
    }

    /// Takes the devices of an allocation before it is written. Kubernetes: SignalClaimPendingAllocation.
    pub(crate) fn add_pending(&mut self, claim: Uid, allocation: api::AllocationResult) {
        self.drop_pending(claim);
        self.count_use(&allocation, 1);
        self.pending.insert(claim, Pending { allocation, written: None });
    }

    /// Returns whether there was such an allocation.
    pub(crate) fn drop_pending(&mut self, claim: Uid) -> bool {
        let Some(pending) = self.pending.remove(&claim) else { return false };
        self.count_use(&pending.allocation, -1);
        true
    }

    /// The API server has stored a pending allocation in this version of its claim.
    pub(crate) fn confirm_pending(&mut self, claim: &DeviceClaim) {
        let version = claim.meta.resource_version;
        if self.claims.get(&claim.meta.key()).is_some_and(|cached| cached.meta.resource_version >= version) {
            self.drop_pending(claim.meta.uid);
        } else if let Some(pending) = self.pending.get_mut(&claim.meta.uid) {
            pending.written = Some(version);
        }
    }

    pub(crate) fn is_pending(&self, claim: Uid) -> bool {
        self.pending.contains_key(&claim)
    }

    fn count_use(&mut self, allocation: &api::AllocationResult, times: i64) {
        for result in devices::list_results(allocation).iter().filter(|result| result.admin_access != Some(true)) {
            let id = DeviceId::of_result(result);
            // The devices of a pool may share counters.
            for node in self.slices.list_nodes_of(&(id.driver.clone(), id.pool.clone())) {
                if !self.changed_nodes.contains(node) {
                    self.changed_nodes.insert(node.into());
                }
            }
            let used = self.used.entry(id.clone()).or_default();
            if result.share_id.is_some() {
                used.shares += times;
            } else {
                used.owners += times;
            }
            for (name, amount) in result.consumed_capacity.iter().flatten() {
                let sum = used.consumed.entry(name.clone()).or_insert(Quantity::ZERO);
                *sum = sum.saturating_add(read_quantity(&amount.0).saturating_mul(times));
            }
            if used.owners == 0 && used.shares == 0 {
                self.used.remove(&id);
            }
        }
    }

    /// The claims of a pod's `resourceClaims`. Kubernetes: foreachPodResourceClaim.
    pub(crate) fn list_claims(&self, pod: &PodInfo) -> Result<Vec<&DeviceClaim>, Unready> {
        let mut claims: Vec<&DeviceClaim> = Vec::new();
        for entry in pod.device_claims.iter().flat_map(|all| all.iter()) {
            if *entry == ClaimName::NotCreated {
                return Err(Unready::NotCreated(pod.key.clone()));
            }
            let Some(name) = entry.get() else { continue };
            let key = Key { namespace: pod.namespace().clone(), name: name.clone() };
            let claim = self.claims.get(&key).ok_or_else(|| Unready::Missing(name.clone()))?;
            if claim.meta.deleting() {
                return Err(Unready::Deleting(name.clone()));
            }
            if matches!(entry, ClaimName::Generated(_)) && !devices::belongs_to(claim, pod.uid) {
                return Err(Unready::Foreign { claim: key, pod: pod.key.clone() });
            }
            if claims.iter().all(|other| other.meta.name != *name) {
                claims.push(claim);
            }
        }
        Ok(claims)
    }

    pub(crate) fn find_extended_claim(&self, pod: Uid) -> Option<&DeviceClaim> {
        self.claims.get(self.extended.get(&pod)?)
    }

    pub(crate) fn has_class(&self, name: &str) -> bool {
        self.classes.contains_key(name)
    }

    /// The class that serves an extended resource. Of several, the newest counts.
    pub fn find_serving_class(&self, resource: &str) -> Option<&Name> {
        if let Some(name) = resource.strip_prefix(CLASS_PREFIX) {
            return self.classes.get(name).map(|class| &class.name);
        }
        let serving = self.classes.values().filter(|it| it.spec.extended_resource_name.as_deref() == Some(resource));
        serving.min_by_key(|class| Reverse(class.created)).map(|class| &class.name)
    }

    /// Whether a pod has claims, or an extended resource that a class serves.
    #[inline]
    pub fn are_needed_by(&self, pod: &PodInfo) -> bool {
        let mut scalars = pod.terms().requests.effective.scalars.iter();
        pod.device_claims.is_some()
            || !self.classes.is_empty()
                && scalars.any(|(name, amount)| *amount > 0 && self.find_serving_class(name).is_some())
    }
}

//! For each resource and class of devices: what is offered, what is taken, and whether a pod waits for it.

use wavetank_engine::objects::Name;
use wavetank_reports::account::allocation::{Curve, ResourceShare, WHOLE};

use super::integral::Integral;
use crate::duration::Nanos;

/// The places of the resources that every node has.
pub(super) const CPU: usize = 0;
pub(super) const MEMORY: usize = 1;
pub(super) const EPHEMERAL_STORAGE: usize = 2;

#[derive(Clone, Debug)]
pub(super) struct Ledger(Vec<Resource>);

#[derive(Clone, Debug, Default)]
struct Resource {
    name: Name,
    offered: i128,
    taken: i128,
    /// The number of pods and suspended Jobs that request the resource and have no node.
    waiting: i64,
    capacity: Integral,
    allocated: Integral,
    free_while_waiting: Integral,
}

impl Default for Ledger {
    fn default() -> Self {
        let names = ["cpu", "memory", "ephemeral-storage"];
        Ledger(names.map(|name| Resource { name: name.into(), ..Resource::default() }).into())
    }
}

impl Ledger {
    /// The place of a resource or a class, which is added if it is new. Only the names of resources have a slash.
    pub fn find_place(&mut self, name: &Name) -> usize {
        self.0.iter().position(|resource| resource.name == *name).unwrap_or_else(|| {
            self.0.push(Resource { name: name.clone(), ..Resource::default() });
            self.0.len() - 1
        })
    }

    pub fn add_amounts(&mut self, at: Nanos, place: usize, offered: i128, taken: i128) {
        let resource = &mut self.0[place];
        resource.offered += offered;
        resource.taken += taken;
        debug_assert!(resource.offered >= 0 && resource.taken >= 0, "less than nothing of {}", resource.name);
        resource.update(at);
    }

    pub fn add_waiting(&mut self, at: Nanos, place: usize, change: i64) {
        let resource = &mut self.0[place];
        let was_needed = resource.waiting > 0;
        resource.waiting += change;
        debug_assert!(resource.waiting >= 0, "fewer than no pods wait for {}", resource.name);
        if was_needed != (resource.waiting > 0) {
            resource.update(at);
        }
    }

    pub fn list_shares(&self, end: Nanos, has_curves: bool) -> Vec<ResourceShare> {
        let mut shares = Vec::new();
        for (place, resource) in self.0.iter().enumerate() {
            let capacity = resource.capacity.compute_total(end);
            let allocated = resource.allocated.compute_total(end);
            // Every node lists its disk and its huge pages, which few pods request.
            let is_rare = place == EPHEMERAL_STORAGE || resource.name.starts_with("hugepages-");
            if capacity > 0.0 && (allocated > 0.0 || !is_rare) {
                shares.push(ResourceShare {
                    name: resource.name.to_string(),
                    allocated: compute_share(allocated, capacity),
                    free_while_waiting: compute_share(resource.free_while_waiting.compute_total(end), capacity),
                    curve: has_curves.then(|| resource.draw_curve(end)),
                });
            }
        }
        shares
    }
}

/// [millionths]
pub(super) fn compute_share(part: f64, whole: f64) -> u64 {
    if whole > 0.0 { (part / whole * WHOLE as f64).round() as u64 } else { 0 }
}

impl Resource {
    fn update(&mut self, at: Nanos) {
        let capacity = self.offered as f64;
        // A claim keeps its devices for a moment after their node is gone.
        let allocated = (self.taken as f64).min(capacity);
        self.capacity.set(at, capacity);
        self.allocated.set(at, allocated);
        self.free_while_waiting.set(at, if self.waiting > 0 { capacity - allocated } else { 0.0 });
    }

    fn draw_curve(&self, end: Nanos) -> Curve {
        let (period, capacities) = self.capacity.list_sums(end);
        let (_, allocated) = self.allocated.list_sums(end);
        Curve {
            period,
            means: allocated.iter().zip(capacities).map(|(part, whole)| compute_share(*part, whole)).collect(),
        }
    }
}

//! What each node offers and what its pods request, and for how long the nodes of each instance type have existed.

use std::collections::BTreeMap;
use std::sync::Arc;

use wavetank_engine::kernel::maps::Lookup;
use wavetank_engine::objects::pod_terms::Resources;
use wavetank_engine::objects::{Labels, Name, Node};
use wavetank_reports::account::allocation::Allocation;

use super::resources::{CPU, EPHEMERAL_STORAGE, Ledger, MEMORY};
use crate::clouds::{self, DEFAULT_PRICE, SPOT_ENDING};
use crate::duration::Nanos;

#[derive(Clone, Debug, Default)]
pub(super) struct Nodes {
    /// The load of each node. A node that does not exist has an entry too, as long as pods are bound to it.
    loads: Lookup<Name, Load>,
    fleets: BTreeMap<Machine, Fleet>,
}

#[derive(Clone, Debug, Default)]
struct Load {
    /// `None` while the node does not exist.
    version: Option<Version>,
    /// By the place of the resource.
    amounts: Vec<Amount>,
}

/// The parts of a Node that count here.
#[derive(Clone, Debug)]
struct Version {
    allocatable: Arc<[(Name, Name)]>,
    labels: Arc<Labels>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Amount {
    offered: i128,
    requested: i128,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Machine {
    instance_type: Option<Name>,
    is_spot: bool,
}

/// The nodes of one kind of machine.
#[derive(Clone, Copy, Debug, Default)]
struct Fleet {
    count: i64,
    since: Nanos,
    /// Up to `since`. [ns]
    time: u128,
}

/// Calls `take` with the place and the amount of each resource that is not zero.
#[inline]
pub(super) fn visit_amounts(all: &Resources, ledger: &mut Ledger, mut take: impl FnMut(&mut Ledger, usize, i64)) {
    for (place, amount) in [(CPU, all.cpu), (MEMORY, all.memory), (EPHEMERAL_STORAGE, all.ephemeral)] {
        if amount > 0 {
            take(ledger, place, amount);
        }
    }
    for (name, amount) in all.scalars.iter().filter(|(_, amount)| *amount > 0) {
        let place = ledger.find_place(name);
        take(ledger, place, *amount);
    }
}

impl Load {
    /// A request counts only as far as the node offers the resource. So a GPU that a class serves is not counted twice.
    fn add(&mut self, at: Nanos, place: usize, change: Amount, ledger: &mut Ledger) {
        if self.amounts.len() <= place {
            self.amounts.resize(place + 1, Amount::default());
        }
        let amount = &mut self.amounts[place];
        let taken_before = amount.requested.min(amount.offered);
        amount.offered += change.offered;
        amount.requested += change.requested;
        ledger.add_amounts(at, place, change.offered, amount.requested.min(amount.offered) - taken_before);
    }

    fn is_unused(&self) -> bool {
        self.version.is_none() && self.amounts.iter().all(|amount| amount.requested == 0)
    }
}

impl Machine {
    fn read(labels: &Labels) -> Self {
        Machine { instance_type: labels.get(clouds::INSTANCE_TYPE).cloned(), is_spot: clouds::spot(labels).is_some() }
    }

    fn find_own_price(&self, prices: &BTreeMap<Name, u64>) -> Option<u64> {
        let name = self.instance_type.as_ref()?;
        let of_spot = if self.is_spot { prices.get(&*format!("{name}{SPOT_ENDING}")) } else { None };
        of_spot.or(prices.get(name)).copied()
    }
}

impl Fleet {
    fn measure_time(&self, at: Nanos) -> u128 {
        self.time + u128::from(self.count.unsigned_abs()) * u128::from(at - self.since)
    }
}

impl Nodes {
    /// `None` removes the node.
    pub fn set_node(&mut self, at: Nanos, name: &Name, node: Option<&Node>, ledger: &mut Ledger) {
        let new = node.map(|it| Version { allocatable: it.status.allocatable.clone(), labels: it.meta.labels.clone() });
        let load = self.loads.entry(name.clone()).or_default();
        let old = std::mem::replace(&mut load.version, new.clone());
        let both = old.as_ref().zip(new.as_ref());
        let has_same_size = both.is_some_and(|(old, new)| is_same(&old.allocatable, &new.allocatable));
        let has_same_labels = both.is_some_and(|(old, new)| is_same(&old.labels, &new.labels));

        for (version, sign) in [(&old, -1), (&new, 1)] {
            let Some(version) = version else { continue };
            if !has_same_size {
                let offered = Resources::of(version.allocatable.iter().map(|(name, amount)| (&**name, &**amount)));
                visit_amounts(&offered, ledger, |ledger, place, amount| {
                    load.add(at, place, Amount { offered: i128::from(amount * sign), requested: 0 }, ledger);
                });
            }
            if !has_same_labels {
                let fleet = self.fleets.entry(Machine::read(&version.labels)).or_default();
                *fleet = Fleet { count: fleet.count + sign, since: at, time: fleet.measure_time(at) };
            }
        }
        if load.is_unused() {
            self.loads.swap_remove(name);
        }
    }

    /// Adds a pod to a node, or with the sign -1 takes it off.
    pub fn add_requests(&mut self, at: Nanos, node: &Name, requests: &Resources, sign: i64, ledger: &mut Ledger) {
        if requests.cpu == 0 && requests.memory == 0 && requests.ephemeral == 0 && requests.scalars.is_empty() {
            return;
        }

        let load = self.loads.entry(node.clone()).or_default();
        visit_amounts(requests, ledger, |ledger, place, amount| {
            load.add(at, place, Amount { offered: 0, requested: i128::from(amount * sign) }, ledger);
        });
        if load.is_unused() {
            self.loads.swap_remove(node);
        }
    }

    pub fn write_cost(&self, end: Nanos, prices: &BTreeMap<Name, u64>, allocation: &mut Allocation) {
        let mut time = 0;
        let mut cost = 0.0;
        for (machine, fleet) in &self.fleets {
            let of_fleet = fleet.measure_time(end);
            time += of_fleet;
            let own = machine.find_own_price(prices);
            let default = prices.get(DEFAULT_PRICE).copied();
            if own.is_none() && default.is_some() && prices.len() > 1 && of_fleet > 0 {
                allocation.types_with_default_price.extend(machine.instance_type.as_deref().map(str::to_owned));
            }
            match own.or(default) {
                Some(price) => cost += price as f64 * of_fleet as f64 / 3.6e12,
                None if of_fleet == 0 || prices.is_empty() => {}
                None => allocation.types_without_price.push(machine.instance_type.as_deref().unwrap_or("").to_owned()),
            }
        }

        allocation.types_without_price.dedup();
        allocation.types_with_default_price.dedup();
        allocation.node_seconds = (time as f64 / 1e9).round() as u64;
        let is_known = !prices.is_empty() && allocation.types_without_price.is_empty();
        allocation.cost = is_known.then_some(cost.round() as u64);
    }
}

fn is_same<T: PartialEq + ?Sized>(one: &Arc<T>, other: &Arc<T>) -> bool {
    Arc::ptr_eq(one, other) || one == other
}

//! Finds devices for claims on one node. The search takes the first that fit, backtracks, and changes nothing.
//!
//! Models: kubernetes v1.36.2
//! staging/src/k8s.io/dynamic-resource-allocation/structured/internal/incubating/allocator_incubating.go.
//! Differs: upstream ends a search after 10 s. Here a number of steps stands for that time, so that runs repeat.

use std::collections::BTreeMap;

use k8s_openapi::api::resource::v1 as api;
use manifests::expressions;
use objects::devices::{self, DeviceClaim};
use objects::quantity::Quantity;

use super::constraints::Constraint;
use super::pools::{CounterId, Device, Place, Pool, PoolState, Slice};
use super::wishes::{SelectorError, Wish};
use super::{Class, Devices, Use, read_quantity, results};

/// Kubernetes: AllocationResultsMaxSize.
const MAX_DEVICES: usize = 32;
/// The steps that stand for upstream's `filterTimeout`. – estimate
const MAX_STEPS: u32 = 1_000_000;

#[derive(Debug, PartialEq)]
pub(crate) enum Failure {
    NoDevices,
    /// No devices were found, and a pool of the node is invalid.
    InvalidPool,
    TimedOut,
    /// An error that ends the whole scheduling cycle, in upstream's words.
    Error(String),
}

/// A device that the node reaches.
#[derive(Clone, Copy)]
pub(super) struct Offer<'a> {
    pub slice: &'a Slice,
    pub device: &'a Device,
    pool: usize,
    used: Option<&'a Use>,
}

/// A request, or one of its alternatives.
pub(super) struct Alternative<'a> {
    pub wish: Wish<'a>,
    pub class: &'a Class,
    /// The index of the request's claim.
    pub claim: usize,
    /// If the request asks for all devices: the indices of the offers that it needs.
    pub all: Option<Vec<usize>>,
}

/// A device that the search has chosen.
pub(super) struct Pick<'a> {
    pub alternative: usize,
    pub offer: usize,
    /// What the request takes of a shared device.
    pub consumed: BTreeMap<&'a str, Quantity>,
}

#[derive(Clone, Copy, PartialEq)]
enum Outcome {
    Found,
    NotFound,
    /// The claim would have too many devices.
    TooMany,
}

/// What a search reads.
pub(super) struct Problem<'a> {
    pub claims: &'a [&'a DeviceClaim],
    pub pools: Vec<Pool<'a>>,
    pub offers: Vec<Offer<'a>>,
    pub alternatives: Vec<Alternative<'a>>,
    /// For each request of all claims, in order: the range of its entries in `alternatives`.
    pub requests: Vec<std::ops::Range<usize>>,
    /// What the devices in use leave of the counters of each pool.
    counters: Vec<BTreeMap<CounterId, Quantity>>,
}

struct Search<'p, 'a> {
    problem: &'p Problem<'a>,
    /// By claim.
    constraints: Vec<Vec<Constraint<'a>>>,
    picks: Vec<Pick<'a>>,
    /// By alternative and offer.
    matches: Vec<Option<bool>>,
    steps: u32,
}

/// An allocation for each claim.
pub(crate) fn allocate(
    place: Place<'_>,
    claims: &[&DeviceClaim],
    devices: &Devices,
) -> Result<Vec<api::AllocationResult>, Failure> {
    let problem = Problem::new(place, claims, devices)?;
    let Some(picks) = problem.search(claims.iter().map(|claim| Constraint::list(claim)).collect())? else {
        let has_invalid_pool = problem.pools.iter().any(|pool| pool.state == PoolState::Invalid);
        return Err(if has_invalid_pool { Failure::InvalidPool } else { Failure::NoDevices });
    };
    Ok((0..claims.len()).map(|claim| results::write_allocation(&problem, &picks, claim, place.name)).collect())
}

impl Alternative<'_> {
    pub fn count(&self) -> usize {
        self.all.as_ref().map(Vec::len).or(self.wish.count).unwrap_or(0)
    }
}

impl<'a> Problem<'a> {
    pub fn new(place: Place<'_>, claims: &'a [&'a DeviceClaim], devices: &'a Devices) -> Result<Self, Failure> {
        let pools = devices.slices.gather_pools(place);
        let mut offers = Vec::new();
        let mut counters = Vec::new();
        for (number, pool) in pools.iter().enumerate() {
            counters.push(count_left(pool, devices));
            for slice in pool.slices.iter().filter(|_| pool.state == PoolState::Usable) {
                for device in slice.devices.iter().filter(|device| slice.offers(device, place)) {
                    offers.push(Offer { slice, device, pool: number, used: devices.used.get(&device.id) });
                }
            }
        }

        let mut problem = Problem { claims, pools, offers, alternatives: Vec::new(), requests: Vec::new(), counters };
        for (number, claim) in claims.iter().enumerate() {
            let mut least: usize = 0;
            for request in devices::list_requests(claim) {
                let first = problem.alternatives.len();
                for wish in Wish::list(request) {
                    problem.add_alternative(wish, number, devices)?;
                }
                let counts = problem.alternatives[first..].iter().map(Alternative::count);
                least = least.saturating_add(counts.min().unwrap_or(0));
                problem.requests.push(first..problem.alternatives.len());
            }
            if least > MAX_DEVICES {
                let why = format!("number of requested devices {least} exceeds the claim limit of {MAX_DEVICES}");
                return Err(Failure::Error(format!("claim {}: {why}", claim.meta.key())));
            }
        }
        Ok(problem)
    }

    /// Kubernetes: validateDeviceRequest.
    fn add_alternative(&mut self, wish: Wish<'a>, claim: usize, devices: &'a Devices) -> Result<(), Failure> {
        let Some(class) = devices.classes.get(wish.class_name) else {
            return Err(self.describe_error(
                claim,
                &wish,
                &format!("could not retrieve device class {}", wish.class_name),
            ));
        };
        let mut alternative = Alternative { wish, class, claim, all: None };
        if alternative.wish.count.is_none() {
            alternative.all = Some(self.list_all(&alternative)?);
        }
        self.alternatives.push(alternative);
        Ok(())
    }

    fn list_all(&self, alternative: &Alternative<'a>) -> Result<Vec<usize>, Failure> {
        if let Some(Pool { id: (driver, name), state, .. }) = self.pools.iter().find(|it| it.state != PoolState::Usable)
        {
            let state = if *state == PoolState::Invalid { "invalid" } else { "being updated" };
            let why = format!("asks for all devices, but resource pool {driver}/{name} is currently {state}");
            return Err(self.describe_error(alternative.claim, &alternative.wish, &why));
        }
        let mut all = Vec::new();
        for (number, offer) in self.offers.iter().enumerate() {
            // The number of assumed devices is made up, so one of them is enough for a request for all devices.
            let is_needless = offer.device.assumed_class.is_some() && !all.is_empty();
            if !is_needless
                && self.selects(alternative, offer)?
                && self.consume(&alternative.wish, number, &[]).is_some()
            {
                all.push(number);
            }
        }
        Ok(all)
    }

    fn describe_error(&self, claim: usize, wish: &Wish<'_>, why: &str) -> Failure {
        let request = wish.name.rsplit_once('/').map_or(&*wish.name, |(_, alternative)| alternative);
        Failure::Error(format!("claim {}, request {request}: {why}", self.claims[claim].meta.key()))
    }

    fn selects(&self, alternative: &Alternative<'_>, offer: &Offer<'_>) -> Result<bool, Failure> {
        let error = match alternative.wish.selects(alternative.class, offer.device) {
            Ok(is_match) => return Ok(is_match),
            Err(error) => error,
        };
        let SelectorError { is_of_class, place, failure } = error;
        let owner = if is_of_class {
            format!("class {}", alternative.class.name)
        } else {
            format!("claim {}", self.claims[alternative.claim].meta.key())
        };
        Err(Failure::Error(match failure {
            expressions::Failure::Error(why) => format!("{owner}: selector #{place}: CEL runtime error: {why}"),
            expressions::Failure::Unsupported(why) => format!("{owner}: selector #{place}: CEL compile error: {why}"),
        }))
    }

    /// Whether no other request has the device exclusively. With admin access, only the requests of the same claim
    /// count.
    pub fn is_free(&self, alternative: &Alternative<'_>, offer: usize, picks: &[Pick<'_>]) -> bool {
        let Offer { device, used, .. } = self.offers[offer];
        let mut takers = picks.iter().filter(|pick| pick.offer == offer && !device.is_shareable());
        if alternative.wish.is_admin {
            return takers.all(|pick| self.alternatives[pick.alternative].claim != alternative.claim);
        }
        used.is_none_or(|used| used.owners == 0) && takers.next().is_none()
    }

    /// What a request takes of a device's capacities; `None` if too little is left.
    pub fn consume(&self, wish: &Wish<'_>, offer: usize, picks: &[Pick<'_>]) -> Option<BTreeMap<&'a str, Quantity>> {
        let Offer { device, used, .. } = self.offers[offer];
        if wish.capacity.is_none() && !device.is_shareable() {
            return Some(BTreeMap::new());
        }
        let amounts = wish.measure(device)?;
        for (name, amount) in &amounts {
            let picked = picks.iter().filter(|pick| pick.offer == offer).filter_map(|pick| pick.consumed.get(name));
            let taken = used.and_then(|used| used.consumed.get(*name)).into_iter().chain(picked);
            let whole = read_quantity(&device.api.capacity.as_ref()?.get(*name)?.value.0);
            if taken.fold(*amount, |sum, more| sum.saturating_add(*more)) > whole {
                return None;
            }
        }
        Some(if device.is_shareable() { amounts } else { BTreeMap::new() })
    }

    /// Whether the counters that a device shares with others, such as the partitions of one card, have room for it.
    pub fn has_counters(&self, offer: usize, picks: &[Pick<'_>]) -> bool {
        let is_counted = |offer: usize, earlier: &[Pick<'_>]| {
            let Offer { device, used, .. } = self.offers[offer];
            device.is_shareable() && (used.is_some() || earlier.iter().any(|pick| pick.offer == offer))
        };
        let Offer { device, pool, .. } = self.offers[offer];
        if device.counters.is_empty() || is_counted(offer, picks) {
            return true;
        }
        device.counters.iter().all(|(id, amount)| {
            let mut sum = *amount;
            for (place, pick) in picks.iter().enumerate() {
                let other = self.offers[pick.offer];
                if other.pool == pool && !is_counted(pick.offer, &picks[..place]) {
                    let same = other.device.counters.iter().filter(|(other, _)| other == id);
                    sum = same.fold(sum, |sum, (_, more)| sum.saturating_add(*more));
                }
            }
            sum <= self.counters[pool][id]
        })
    }

    /// `None` if the devices do not suffice.
    pub fn search(&self, constraints: Vec<Vec<Constraint<'a>>>) -> Result<Option<Vec<Pick<'a>>>, Failure> {
        let matches = vec![None; self.alternatives.len() * self.offers.len()];
        let mut search = Search { problem: self, constraints, picks: Vec::new(), matches, steps: 0 };
        match search.serve_request(0)? {
            Outcome::Found => Ok(Some(search.picks)),
            Outcome::NotFound => Ok(None),
            Outcome::TooMany => Err(Failure::Error("allocation max size exceeded".to_owned())),
        }
    }
}

fn count_left(pool: &Pool<'_>, devices: &Devices) -> BTreeMap<CounterId, Quantity> {
    let mut left = pool.read_counters();
    if left.is_empty() {
        return left;
    }
    for device in pool.list_devices().filter(|device| devices.used.contains_key(&device.id)) {
        for (id, amount) in &device.counters {
            left.entry(id.clone()).and_modify(|left| *left = left.saturating_sub(*amount));
        }
    }
    left
}

/// Kubernetes: allocateOne.
impl<'a> Search<'_, 'a> {
    /// Finds devices for a request and for all later ones.
    fn serve_request(&mut self, request: usize) -> Result<Outcome, Failure> {
        let Some(alternatives) = self.problem.requests.get(request).cloned() else { return Ok(Outcome::Found) };
        let mut worst = Outcome::TooMany;
        for alternative in alternatives {
            match self.serve_alternative(request, alternative, 0, 0)? {
                Outcome::Found => return Ok(Outcome::Found),
                Outcome::NotFound => worst = Outcome::NotFound,
                Outcome::TooMany => {}
            }
        }
        Ok(worst)
    }

    /// Like `serve_request`, for an alternative that already has `found` devices. It may take further devices from the
    /// offer `start` on.
    fn serve_alternative(
        &mut self,
        request: usize,
        number: usize,
        found: usize,
        start: usize,
    ) -> Result<Outcome, Failure> {
        self.steps += 1;
        if self.steps > MAX_STEPS {
            return Err(Failure::TimedOut);
        }
        let problem = self.problem;
        let alternative = &problem.alternatives[number];
        if alternative.all.as_ref().is_some_and(Vec::is_empty) {
            return Ok(Outcome::NotFound);
        }
        if found >= alternative.count() {
            let next = problem.requests.get(request + 1).and_then(|next| problem.alternatives.get(next.start));
            return Ok(match self.serve_request(request + 1)? {
                // If a later claim has too many devices, choosing other devices for this claim would not help.
                Outcome::TooMany if next.is_some_and(|next| next.claim != alternative.claim) => Outcome::NotFound,
                outcome => outcome,
            });
        }
        let of_claim = |pick: &&Pick<'_>| problem.alternatives[pick.alternative].claim == alternative.claim;
        if self.picks.iter().filter(of_claim).count().saturating_add(alternative.count() - found) > MAX_DEVICES {
            return Ok(Outcome::TooMany);
        }

        let offers = alternative.all.as_ref().map_or(start..problem.offers.len(), |all| all[found]..all[found] + 1);
        for offer in offers {
            if !self.pick(number, offer)? {
                continue;
            }
            let outcome = self.serve_alternative(request, number, found + 1, offer + 1)?;
            if outcome == Outcome::Found {
                return Ok(outcome);
            }
            self.picks.pop();
            for constraint in &mut self.constraints[alternative.claim] {
                constraint.remove(&alternative.wish, problem.offers[offer].device);
            }
            if outcome == Outcome::TooMany {
                return Ok(outcome);
            }
        }
        Ok(Outcome::NotFound)
    }

    /// Takes a device if that is possible. Selectors are only evaluated for free devices, as their errors show.
    fn pick(&mut self, number: usize, offer: usize) -> Result<bool, Failure> {
        let problem = self.problem;
        let alternative = &problem.alternatives[number];
        let wish = &alternative.wish;
        let device = problem.offers[offer].device;
        if !problem.is_free(alternative, offer, &self.picks) {
            return Ok(false);
        }
        let known = &mut self.matches[number * problem.offers.len() + offer];
        if known.is_none() {
            *known = Some(problem.selects(alternative, &problem.offers[offer])? && wish.find_taint(device).is_none());
        }
        if *known == Some(false) || !problem.has_counters(offer, &self.picks) {
            return Ok(false);
        }
        let Some(consumed) = problem.consume(wish, offer, &self.picks) else { return Ok(false) };

        let constraints = &mut self.constraints[alternative.claim];
        let Some(violated) = constraints.iter_mut().position(|constraint| !constraint.add(wish, device)) else {
            self.picks.push(Pick { alternative: number, offer, consumed });
            return Ok(true);
        };
        if alternative.all.is_some() {
            let name = format!("{}/{}/{}", device.id.driver, device.id.pool, device.id.device);
            let why = format!("cannot add device {name} because a claim constraint would not be satisfied");
            return Err(problem.describe_error(alternative.claim, wish, &why));
        }
        for constraint in &mut constraints[..violated] {
            constraint.remove(wish, device);
        }
        Ok(false)
    }
}

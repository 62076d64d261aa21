//! Why the allocator has found no devices on a node: the selector, taint, capacity or constraint that was in the way.
//!
//! Models: nothing of Kubernetes, whose scheduler only says "cannot allocate all claims".

use objects::devices::{DeviceClaim, POD_CLAIM};

use super::Devices;
use super::allocator::{Alternative, Problem};
use super::constraints::Constraint;
use super::pools::{Place, PoolState};
use super::wishes::{read_expression, select};

/// `None` if the search ends with an error, which explains itself.
pub(crate) fn describe_obstacle(place: Place<'_>, claims: &[&DeviceClaim], devices: &Devices) -> Option<String> {
    let problem = Problem::new(place, claims, devices).ok()?;
    let mut text = find_lack(&problem).unwrap_or_else(|| find_conflict(&problem));
    for pool in problem.pools.iter().filter(|pool| pool.state != PoolState::Usable) {
        let state = if pool.state == PoolState::Invalid { "invalid" } else { "incomplete" };
        text += &format!("; the pool {}/{} is {state}", pool.id.0, pool.id.1);
    }
    Some(text)
}

/// Names a claim for a message. A generated claim gets the name that its pod uses for it.
fn name_claim(claim: &DeviceClaim) -> String {
    match claim.meta.annotation(POD_CLAIM).unwrap_or(&claim.meta.name) {
        "" => "the extended resources".to_owned(),
        name => format!("claim {name}"),
    }
}

/// The first request that would not be served even if it were the only one.
fn find_lack(problem: &Problem<'_>) -> Option<String> {
    problem.requests.iter().find_map(|request| {
        let lacks = problem.alternatives[request.clone()].iter().map(|alternative| describe_lack(problem, alternative));
        Some(lacks.collect::<Option<Vec<String>>>()?.join("; "))
    })
}

/// Drops the devices of a node step by step, until too few are left.
struct Sieve {
    left: Vec<usize>,
    needed: usize,
    /// Whether each device that has come this far is needed.
    needs_all: bool,
    lack: Option<String>,
}

impl Sieve {
    /// `name_cause` gets the first offer that is dropped, and returns the subject and verb of a sentence.
    fn keep(&mut self, passes: impl Fn(usize) -> bool, name_cause: impl FnOnce(usize) -> String) {
        let (kept, dropped): (Vec<usize>, Vec<usize>) = self.left.iter().partition(|offer| passes(**offer));
        if self.lack.is_none()
            && let Some(first) = dropped.first()
            && (kept.len() < self.needed || self.needs_all)
        {
            self.lack = Some(format!("{} {} of {}", name_cause(*first), kept.len(), self.left.len()));
        }
        self.left = kept;
    }
}

fn describe_lack(problem: &Problem<'_>, alternative: &Alternative<'_>) -> Option<String> {
    let Alternative { wish, class, claim, .. } = alternative;
    let device = |offer: usize| problem.offers[offer].device;
    let is_assumed = |offer: usize| device(offer).assumed_class.is_some();
    let needed = wish.count.unwrap_or(1);
    let mut sieve = Sieve { left: (0..problem.offers.len()).collect(), needed, needs_all: false, lack: None };
    if problem.offers.is_empty() {
        sieve.lack = Some("the node has none".to_owned());
    }

    let is_of_class = |offer: usize| match &device(offer).assumed_class {
        Some(assumed) => *assumed == class.name,
        None => class.spec.selectors.iter().flatten().all(|selector| select(selector, device(offer)) == Ok(true)),
    };
    sieve.keep(is_of_class, |_| format!("the class {} leaves", class.name));
    if sieve.lack.is_none() && sieve.left.len() < needed {
        sieve.lack = Some(format!("the node has only {}", sieve.left.len()));
    }
    for selector in wish.selectors {
        let expression = Vec::from_iter(read_expression(selector).split_whitespace()).join(" ");
        let matches = |offer| is_assumed(offer) || select(selector, device(offer)) == Ok(true);
        sieve.keep(matches, |_| format!("the selector `{expression}` leaves"));
    }
    sieve.keep(|offer| problem.consume(wish, offer, &[]).is_some(), |_| describe_capacity(alternative));

    sieve.needs_all = wish.count.is_none();
    let name_taint = |offer| wish.find_taint(device(offer)).map_or("", |taint| &taint.key);
    sieve.keep(
        |offer| wish.find_taint(device(offer)).is_none(),
        |offer| format!("the taint {} leaves", name_taint(offer)),
    );
    sieve.keep(|offer| problem.is_free(alternative, offer, &[]), |_| "other claims leave".to_owned());
    sieve.keep(|offer| problem.has_counters(offer, &[]), |_| "overlapping partitions in use leave".to_owned());

    let amount = match wish.count {
        None => "all devices".to_owned(),
        Some(1) => "1 device".to_owned(),
        Some(count) => format!("{count} devices"),
    };
    Some(format!("request {} of {} needs {amount}, and {}", wish.name, name_claim(problem.claims[*claim]), sieve.lack?))
}

fn describe_capacity(alternative: &Alternative<'_>) -> String {
    let asked = alternative.wish.capacity.iter().flat_map(|capacity| capacity.requests.iter().flatten());
    let asked = Vec::from_iter(asked.map(|(name, amount)| format!("{name}={}", amount.0)));
    if asked.is_empty() {
        return "the shares of other claims leave".to_owned();
    }
    format!("the need for free capacity ({}) leaves", asked.join(", "))
}

/// For the case that each request alone has enough devices: finds the constraint without which all requests could be
/// served together.
fn find_conflict(problem: &Problem<'_>) -> String {
    let all = Vec::from_iter(problem.claims.iter().map(|claim| Constraint::list(claim)));
    let can_allocate = |constraints| problem.search(constraints).is_ok_and(|picks| picks.is_some());
    for (claim, constraints) in all.iter().enumerate() {
        for (place, constraint) in constraints.iter().enumerate() {
            let mut others = all.clone();
            others[claim].remove(place);
            if can_allocate(others) {
                let field = if constraint.is_distinct { "distinctAttribute" } else { "matchAttribute" };
                let claim = name_claim(problem.claims[claim]);
                return format!("the free devices do not meet `{field}: {}` of {claim}", constraint.attribute);
            }
        }
    }
    if all.iter().any(|constraints| !constraints.is_empty()) && can_allocate(vec![Vec::new(); all.len()]) {
        return "the free devices do not meet all constraints at once".to_owned();
    }
    "the requests need the same devices, or partitions that overlap".to_owned()
}

//! Where pods would go: to a node that exists, to one that is planned already, or to a new one.
//!
//! A planned node grows with each pod that it gets, and ends as the cheapest type that takes them all.
//!
//! Models: karpenter v1.14.1 pkg/controllers/provisioning/scheduling/{scheduler,nodeclaim,queue}.go.
//! Left out, in the limits as "its first pod decides its zone": leaving the zone of a planned node open.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use kernel::sort::SharedSort;
use objects::labels::HOSTNAME;
use objects::pod_terms::Resources;
use objects::{Key, Name, Node, Pod};
use scheduler::cache::node_info::NodeTerms;
use scheduler::cache::pod_info::PodInfo;
use scheduler::fitting::Fitting;

use super::Settings;
use super::candidates::is_leaving;
use super::memory::{Memory, Refusal};
use super::offers::{Load, Offer, list_daemons, list_offers};
use super::preferences::{Preferences, harden};
use super::types::read_capacity;
use crate::caches::Caches;

/// The offers, and the cluster once the nodes that are leaving have gone and those that boot have joined.
pub(super) struct Market<'a> {
    settings: &'a Settings,
    caches: Caches<'a>,
    pub offers: Vec<Offer>,
    booting: BTreeSet<Name>,
    /// One that allows none of the known types.
    typeless_pool: Option<&'a Name>,
}

#[derive(Clone)]
pub(super) struct Plan {
    cluster: Fitting,
    /// By pool, and by the position of the limit.
    used: Vec<Vec<i64>>,
    pub claims: Vec<Claim>,
    /// The existing and booting nodes that get pods.
    pub nominated: BTreeSet<Name>,
    pub refused: Vec<(Key, Refusal)>,
}

/// A planned node.
#[derive(Clone)]
pub(super) struct Claim {
    name: Name,
    /// The positions of the offers that take all its pods, the cheapest first.
    pub options: Vec<usize>,
    pub pods: Vec<Key>,
    load: Load,
}

impl<'a> Market<'a> {
    /// Also returns the plan in which no pod is placed yet.
    pub fn open(settings: &'a Settings, caches: Caches<'a>, memory: &Memory) -> (Self, Plan) {
        let daemons = list_daemons(caches);
        let offers = list_offers(settings, caches, &daemons, memory.ordered);
        let booting = memory.booting.keys().map(|name| Name::from(&**name)).collect();
        let offering = BTreeSet::from_iter(offers.iter().map(|offer| offer.pool));
        let idle = settings.pools.iter().enumerate().filter(|(place, _)| !offering.contains(place));
        let typeless_pool = idle.map(|(_, pool)| pool).find(|pool| pool.list_types(&settings.types).is_empty());
        let market = Market { settings, caches, offers, booting, typeless_pool: typeless_pool.map(|pool| &pool.name) };

        let is_absent =
            |name: &str| market.booting.contains(name) || caches.node(name).is_some_and(|it| is_leaving(it, memory));
        let mut plan = Plan {
            cluster: caches.make_fitting(&is_absent, &|_| true),
            used: settings.pools.iter().map(|pool| vec![0; pool.limits.len()]).collect(),
            claims: Vec::new(),
            nominated: BTreeSet::new(),
            refused: Vec::new(),
        };
        for node in caches.nodes().filter(|node| !is_absent(&node.meta.name)) {
            market.count_node(&mut plan, node, 1);
        }
        for (name, machine) in &memory.booting {
            let labels = machine.labels.iter().map(|(key, value)| (Name::from(&**key), Name::from(&**value))).collect();
            let pool = settings.find_pool(&labels).expect("a machine is ordered for a pool");
            let offer = Offer::new(settings, (pool, machine.kind), labels, &daemons);
            offer.template.join(&Name::from(&**name), &mut plan.cluster);
            market.count(&mut plan, pool, &offer.template.capacity, 1);
        }

        // Pods are spread over all domains that a pool could have, and not only over those that have a node.
        let mut seen = BTreeSet::new();
        for offer in market.offers.iter().filter(|offer| seen.insert(offer.variant)) {
            let name = Name::from(format!("possible/{}", offer.variant));
            plan.cluster.cache.set_node(&name, NodeTerms { pods: 0, ..name_terms(offer, &name) });
        }
        (market, plan)
    }

    pub fn is_booting(&self, node: &str) -> bool {
        self.booting.contains(node)
    }

    /// A copy of `plan` without these nodes and their pods, in which nothing is placed yet.
    pub fn remove_nodes(&self, plan: &Plan, nodes: &[&Node]) -> Plan {
        let mut plan = Plan { nominated: BTreeSet::new(), refused: Vec::new(), ..plan.clone() };
        for node in nodes {
            for pod in self.caches.pods_on(&node.meta.name) {
                plan.cluster.cache.remove_pod(&node.meta.name, pod.meta().uid);
            }
            plan.cluster.cache.remove_node(&node.meta.name);
            self.count_node(&mut plan, node, -1);
        }
        plan
    }

    pub fn place_pods(&self, plan: &mut Plan, pods: &[&Pod], preferences: Preferences) {
        let mut pods = Vec::from_iter(pods.iter().map(|pod| PodInfo::of(pod)));
        // The first pod decides the zone of a node, so those that care come before the others.
        pods.shared_sort_by_key(|pod| {
            let terms = pod.terms();
            let is_free = terms.claims.is_empty() && terms.required_nodes.is_none() && terms.spread.is_empty();
            (is_free, Reverse(terms.requests.effective.cpu), Reverse(terms.requests.effective.memory))
        });

        let mut last_refused: Option<(&Arc<PodInfo>, Refusal)> = None;
        for pod in &pods {
            // Replicas follow each other. If one has no place, the next has none either.
            let known =
                last_refused.take().filter(|(last, _)| Arc::ptr_eq(&last.spec, &pod.spec) && last.labels == pod.labels);
            let found = match known {
                Some((_, refusal)) => Err(refusal),
                None => match harden(pod)
                    .filter(|_| preferences == Preferences::Respected)
                    .map(|hard| self.find_node(plan, &hard))
                {
                    Some(Ok(node)) => Ok(node),
                    _ => self.find_node(plan, pod),
                },
            };
            match found {
                Ok(node) => plan.cluster.cache.add_pod(&node, pod.clone()),
                Err(refusal) => {
                    plan.refused.push((pod.key.clone(), refusal.clone()));
                    last_refused = Some((pod, refusal));
                }
            }
        }
    }

    /// Makes room for a pod in the plan, and leaves it to the caller to add the pod.
    fn find_node(&self, plan: &mut Plan, pod: &Arc<PodInfo>) -> Result<Name, Refusal> {
        for is_booting in [false, true].into_iter().filter(|is_booting| !is_booting || !self.booting.is_empty()) {
            let is_wanted = |name: &str| !name.contains('/') && self.is_booting(name) == is_booting;
            if let Some(node) = plan.cluster.find_first(pod, &is_wanted) {
                plan.nominated.insert(node.clone());
                return Ok(node);
            }
        }

        let mut order = Vec::from_iter(0..plan.claims.len());
        order.shared_sort_by_key(|place| plan.claims[*place].pods.len());
        match order.into_iter().find(|place| self.grow_claim(plan, *place, pod)) {
            Some(place) => Ok(plan.claims[place].name.clone()),
            None => self.add_claim(plan, pod),
        }
    }

    /// Returns whether the claim takes the pod.
    fn grow_claim(&self, plan: &mut Plan, place: usize, pod: &PodInfo) -> bool {
        let Claim { name, options, load, .. } = &plan.claims[place];
        let (name, load, old) = (name.clone(), load.clone().with(pod), &self.offers[options[0]]);
        let takes = |offer: &Offer| {
            offer.has_room(&load) && offer.admits(pod) && self.find_limit(plan, offer, Some(old)).is_none()
        };
        let options = Vec::from_iter(options.iter().copied().filter(|option| takes(&self.offers[*option])));
        let Some(new) = options.first().map(|option| &self.offers[*option]) else { return false };

        plan.cluster.cache.set_node(&name, name_terms(new, &name));
        if !plan.cluster.obstacles(pod, &name).is_empty() {
            plan.cluster.cache.set_node(&name, name_terms(old, &name));
            return false;
        }
        self.count(plan, old.pool, &old.template.capacity, -1);
        self.count(plan, new.pool, &new.template.capacity, 1);
        let claim = &mut plan.claims[place];
        (claim.options, claim.load) = (options, load);
        claim.pods.push(pod.key.clone());
        true
    }

    fn add_claim(&self, plan: &mut Plan, pod: &PodInfo) -> Result<Name, Refusal> {
        let (name, load) = (Name::from(format!("planned/{}", plan.claims.len())), Load::default().with(pod));
        // The refusal that came closest says most.
        let typeless = self.typeless_pool.map(|pool| Refusal::NoType { pool: pool.to_string() });
        let mut refusal = typeless.unwrap_or(Refusal::NoPool);
        let mut tried = BTreeSet::new();
        for (place, offer) in self.offers.iter().enumerate().filter(|(_, offer)| offer.admits(pod)) {
            refusal = refusal.max(Refusal::TooLarge);
            if !offer.has_room(&load) || tried.contains(&offer.variant) {
                continue;
            }
            if let Some(limit) = self.find_limit(plan, offer, None) {
                refusal = refusal.max(limit);
                continue;
            }

            tried.insert(offer.variant);
            plan.cluster.cache.set_node(&name, name_terms(offer, &name));
            if let Some(obstacle) = plan.cluster.obstacles(pod, &name).into_iter().next() {
                plan.cluster.cache.remove_node(&name);
                refusal = refusal.max(Refusal::Constraint(obstacle));
                continue;
            }
            offer.template.join(&name, &mut plan.cluster);
            self.count(plan, offer.pool, &offer.template.capacity, 1);
            let takes = |other: &Offer| other.variant == offer.variant && other.has_room(&load) && other.admits(pod);
            let options = (place..self.offers.len()).filter(|option| takes(&self.offers[*option])).collect();
            plan.claims.push(Claim { name: name.clone(), options, pods: vec![pod.key.clone()], load });
            return Ok(name);
        }
        Err(refusal)
    }

    /// The limit that a machine of the offer would exceed, also if it takes the place of another.
    fn find_limit(&self, plan: &Plan, offer: &Offer, in_place_of: Option<&Offer>) -> Option<Refusal> {
        let pool = &self.settings.pools[offer.pool];
        let ((resource, _), _) = pool.limits.iter().zip(&plan.used[offer.pool]).find(|((resource, limit), used)| {
            let freed = in_place_of.map_or(0, |old| measure(&old.template.capacity, resource));
            used.saturating_add(measure(&offer.template.capacity, resource)) - freed > *limit
        })?;
        Some(Refusal::Limit { pool: pool.name.to_string(), resource: resource.to_string() })
    }

    fn count_node(&self, plan: &mut Plan, node: &Node, times: i64) {
        if let Some(pool) = self.settings.find_pool(&node.meta.labels) {
            self.count(plan, pool, &read_capacity(node), times);
        }
    }

    fn count(&self, plan: &mut Plan, pool: usize, capacity: &Resources, times: i64) {
        for ((resource, _), used) in self.settings.pools[pool].limits.iter().zip(&mut plan.used[pool]) {
            *used = used.saturating_add(times * measure(capacity, resource));
        }
    }
}

/// What a node counts against a limit.
fn measure(capacity: &Resources, resource: &str) -> i64 {
    match resource {
        "cpu" => capacity.cpu,
        "memory" => capacity.memory,
        "ephemeral-storage" => capacity.ephemeral,
        "nodes" => 1,
        other => capacity.scalar(other),
    }
}

fn name_terms(offer: &Offer, name: &Name) -> NodeTerms {
    let mut terms = offer.template.terms.clone();
    Arc::make_mut(&mut terms.labels).insert(HOSTNAME.into(), name.clone());
    terms
}

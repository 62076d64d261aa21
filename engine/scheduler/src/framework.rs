//! One scheduling cycle: chooses a node for a pod and records why.
//!
//! PreFilter prepares the filters for the pod; it may reject the pod or restrict the nodes. Filter visits the nodes,
//! starting where the last cycle stopped, until enough of them are feasible; a node is rejected by the first filter
//! that fails. PreScore and Score rate the feasible nodes; scores are normalized to 0..=100, weighted and summed. If no
//! node is feasible, the caller continues with PostFilter (see `preemption.rs`).
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/schedule_one.go (schedulePod to selectHost),
//! pkg/scheduler/framework/runtime/framework.go (the order of plugins, RunFilterPluginsWithNominatedPods).
//! Left out, with an error: extenders.
//! Left out, not visible in a run: opportunistic batching (inert by default).
//! Differs: nodes are visited one after the other; upstream has 16 workers whose race decides the order of the feasible
//! nodes.

use super::cache::Cache;
use super::cache::kept::{NodeResults, Results};
use super::cache::pod_info::PodInfo;
use super::cost::Work;
use super::plugins::{self, Candidate, Filter, Halt, OwnFailure};
pub use super::profile::{Plugin, Point, Profile, Ties};
use super::reasons::Reasons;
pub use super::verdict::{MAX_SCORE, Rejection};
use objects::Text;
use std::sync::Arc;

/// Input of a cycle.
#[derive(Clone, Copy, Debug)]
pub struct Cycle<'a> {
    pub pod: &'a PodInfo,
    pub profile: &'a Profile,
    /// Whether the decision keeps the scores of each plugin.
    pub explain: bool,
}

/// Result of a cycle. Nodes are indexes into [`super::cache::nodes::Nodes`].
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Decision {
    /// The chosen node, if any is feasible.
    pub chosen: Option<u32>,
    /// The feasible nodes with their total scores, in the order of the visit. The total is 0 if there is only one.
    pub feasible: Vec<(u32, i64)>,
    /// The scores by plugin, if requested and if there was more than one feasible node.
    pub ratings: Vec<Rating>,
    /// The rejected nodes, in the order of the visit.
    pub rejected: Vec<(u32, Rejection)>,
    /// The plugin whose PreFilter restricted the nodes.
    pub narrowed_by: Option<Plugin>,
    /// The plugin whose PreFilter rejected the pod, and its reason.
    pub refused: Option<(Plugin, Text)>,
    /// Number of nodes in the cluster.
    pub nodes: u32,
    /// Reasons given by user-defined plugins; [`Reasons::own`](crate::reasons::Reasons::own) refers to them by
    /// position.
    pub own_reasons: Vec<Text>,
    /// The failure of a user-defined plugin, which ended the cycle.
    pub failure: Option<Box<OwnFailure>>,
    /// Work beyond the fixed part of a cycle.
    pub work: Work,
}

/// One plugin's scores of the feasible nodes, in their order.
#[derive(Clone, PartialEq, Debug)]
pub struct Rating {
    pub plugin: Plugin,
    pub weight: i64,
    /// Scores as returned by the plugin.
    pub raw: Vec<i64>,
    /// Scores normalized to 0..=100.
    pub normalized: Vec<i64>,
}

impl Cycle<'_> {
    /// Runs the cycle. `start` is the position in the node order where the last cycle stopped. `draw(n)` returns a
    /// random number below n; it is called only when nodes tie and the profile breaks ties randomly.
    pub fn run(&self, cache: &mut Cache, start: &mut usize, draw: &mut dyn FnMut(u64) -> u64) -> Decision {
        let prepared = plugins::prepare(self.pod, self.profile, cache);
        let need = cache.prepare_need(self.pod);
        let mut kept = std::mem::take(&mut cache.kept);
        let results = match need {
            Some(need) => kept.find(&self.pod.spec, need, self.profile),
            None => kept.of(&self.pod.spec, self.profile),
        };
        let decision = self.decide(cache, prepared, results, start, draw);
        cache.kept = kept;
        decision
    }

    /// Runs the cycle without ending the search early, however large the cluster is.
    pub(super) fn run_on_all_nodes(&self, cache: &mut Cache) -> Decision {
        let profile = &Profile { percentage_of_nodes_to_score: 100, ..self.profile.clone() };
        Cycle { profile, ..*self }.run(cache, &mut 0, &mut |_| 0)
    }

    fn decide(
        &self,
        cache: &Cache,
        prepared: plugins::Prepared,
        kept: &mut Results,
        start: &mut usize,
        draw: &mut dyn FnMut(u64) -> u64,
    ) -> Decision {
        let mut decision = Decision { nodes: cache.nodes.order().len() as u32, ..Decision::default() };
        if decision.nodes == 0 {
            return decision;
        }
        let mut ready = match plugins::pre_filter(self.pod, self.profile, cache, &prepared) {
            Ok(ready) => ready,
            Err(Halt::Refused(plugin, reason)) => {
                decision.refused = Some((plugin, reason));
                return decision;
            }
            Err(Halt::Failed(failure)) => {
                decision.failure = Some(failure);
                return decision;
            }
        };
        decision.own_reasons = std::mem::take(&mut ready.own_reasons);
        decision.work = Work::prepared(decision.nodes, &prepared, self.pod);
        if !self.try_nominated(cache, &mut ready.filters, &mut decision) {
            let only = ready.only;
            let named: Option<Vec<u32>> =
                only.map(|(_, names)| names.iter().filter_map(|name| cache.nodes.index(name)).collect());
            decision.narrowed_by = only.map(|(plugin, _)| plugin);
            self.find(
                cache,
                named.as_deref().unwrap_or(cache.nodes.order()),
                &mut ready.filters,
                kept,
                *start,
                &mut decision,
            );
            *start = (*start + decision.evaluated()) % decision.nodes as usize;
        }
        decision.work.filtered(decision.evaluated(), ready.filters.len());
        if decision.feasible.len() > 1 {
            self.rate(cache, &prepared, kept, &mut decision);
        }
        if decision.failure.is_none() {
            decision.chosen = self.choose(&decision.feasible, draw);
        }
        decision
    }

    /// Tries the pod's nominated node first. False if it doesn't exist or the pod doesn't fit there.
    fn try_nominated(&self, cache: &Cache, filters: &mut [Filter<'_>], decision: &mut Decision) -> bool {
        let nominated = self.pod.nominated.as_ref().and_then(|node| cache.nodes.index(node));
        let Some(candidate) = nominated.and_then(|index| Candidate::of(&cache.nodes, index)) else { return false };
        let fits = passes(filters, candidate, self.pod, cache).is_ok();
        decision.feasible.extend(fits.then_some((candidate.index, 0)));
        fits
    }

    fn find(
        &self,
        cache: &Cache,
        among: &[u32],
        filters: &mut [Filter<'_>],
        kept: &mut Results,
        start: usize,
        decision: &mut Decision,
    ) {
        let wanted = self.profile.wanted(among.len() as u64) as usize;
        decision.feasible.reserve(wanted.min(among.len()));
        let (behind, ahead) = among.split_at(if among.is_empty() { 0 } else { start % among.len() });
        let keeps_devices = !kept.need.is_empty();
        let is_kept = |it: &Filter<'_>| it.is_local() || keeps_devices && matches!(it, Filter::DynamicResources(_));
        let local = filters.iter().all(is_kept) && !cache.has_nominations();
        for &node in ahead.iter().chain(behind) {
            let known = kept.of(&cache.nodes, node);
            if local && let Some(rejection) = known.rejection {
                // In a full cluster all nodes follow, and growing step by step would cost more than visiting them.
                if decision.rejected.capacity() == 0 {
                    decision.rejected.reserve(among.len());
                }
                decision.rejected.push((node, rejection));
                continue;
            }
            if !(local && known.passed) {
                let Some(candidate) = Candidate::of(&cache.nodes, node) else { continue };
                let result = if keeps_devices && cache.nominated(candidate.node.name()).is_empty() {
                    passes_with_kept_devices(filters, candidate, known)
                } else {
                    passes(filters, candidate, self.pod, cache)
                };
                if let Err(rejection) = result {
                    decision.rejected.push((node, rejection));
                    if rejection.reasons.ends_cycle() {
                        return decision.feasible.clear();
                    }
                    if local {
                        known.rejection = Some(rejection);
                    }
                    continue;
                }
                known.passed = true;
            }
            decision.feasible.push((node, 0));
            if decision.feasible.len() == wanted {
                break;
            }
        }
    }

    fn rate(&self, cache: &Cache, prepared: &plugins::Prepared, kept: &mut Results, decision: &mut Decision) {
        let candidates: Vec<u32> = decision.feasible.iter().map(|(node, _)| *node).collect();
        let mut ratings = Vec::with_capacity(candidates.len());
        let mut totals = vec![0_i64; candidates.len()];
        let scores = plugins::pre_score(self.pod, self.profile, cache, prepared, &candidates);
        decision.work.scored(candidates.len(), scores.len());
        for (score, weight) in scores {
            decision.failure = decision.failure.take().or_else(|| score.failure());
            if !self.explain && matches!(score, plugins::Score::DynamicResources) {
                continue;
            }
            ratings.clear();
            score.score(&cache.nodes, &candidates, kept, &mut ratings);
            let raw = if self.explain { ratings.clone() } else { Vec::new() };
            score.normalize(&mut ratings, &candidates);
            // Scores are at most 100. Without a check for overflow, the processor adds several at once.
            let sums = totals.iter_mut().zip(&ratings);
            match weight {
                1 => sums.for_each(|(total, rating)| *total = total.wrapping_add(*rating)),
                _ => sums.for_each(|(total, rating)| *total = total.wrapping_add(rating.wrapping_mul(weight))),
            }
            if self.explain {
                decision.ratings.push(Rating { plugin: score.plugin(), weight, raw, normalized: ratings.clone() });
            }
        }
        decision.feasible.iter_mut().zip(totals).for_each(|((_, total), sum)| *total = sum);
    }

    fn choose(&self, feasible: &[(u32, i64)], draw: &mut dyn FnMut(u64) -> u64) -> Option<u32> {
        if self.profile.ties == Ties::HeapOrder {
            return heap_root(feasible);
        }
        let best = feasible.iter().map(|(_, total)| *total).max()?;
        let mut ties = feasible.iter().filter(|(_, total)| *total == best);
        let count = ties.clone().count() as u64;
        let place = if count > 1 { draw(count) } else { 0 };
        ties.nth(place as usize).map(|(index, _)| *index)
    }
}

/// Whether the pod fits on a node, both with and without the pods of equal or higher priority that are nominated for
/// it: these may still be scheduled elsewhere.
#[inline]
pub(super) fn passes(
    filters: &mut [Filter<'_>],
    candidate: Candidate<'_>,
    pod: &PodInfo,
    cache: &Cache,
) -> Result<(), Rejection> {
    let promised = cache.nominated(candidate.node.name());
    if !promised.is_empty() {
        passes_with(promised, filters, candidate, pod)?;
    }
    filters.iter().try_for_each(|filter| filter.filter(candidate))
}

fn passes_with_kept_devices(
    filters: &[Filter<'_>],
    candidate: Candidate<'_>,
    known: &mut NodeResults,
) -> Result<(), Rejection> {
    filters.iter().try_for_each(|filter| match filter {
        Filter::DynamicResources(plugin) => plugin.filter_once(candidate, &mut known.devices),
        other => other.filter(candidate),
    })
}

#[cold]
fn passes_with(
    promised: &[Arc<PodInfo>],
    filters: &mut [Filter<'_>],
    candidate: Candidate<'_>,
    pod: &PodInfo,
) -> Result<(), Rejection> {
    let counts = |other: &&Arc<PodInfo>| other.priority() >= pod.priority() && other.uid != pod.uid;
    if !promised.iter().any(|other| counts(&other)) {
        return Ok(());
    }
    let mut node = candidate.node.clone();
    for other in promised.iter().filter(counts) {
        node.add_pod(other.clone());
        filters.iter_mut().for_each(|filter| filter.update(candidate, other, 1));
    }
    let with = Candidate { node: &node, ..candidate };
    let result = filters.iter().try_for_each(|filter| filter.filter(with));
    for other in promised.iter().filter(counts) {
        filters.iter_mut().for_each(|filter| filter.update(candidate, other, -1));
    }
    result
}

impl Decision {
    /// Number of visited nodes.
    pub fn evaluated(&self) -> usize {
        self.feasible.len() + self.rejected.len()
    }

    /// The scores of the feasible node at `place`: plugin, raw score, normalized score, weight. Empty unless requested.
    pub fn explain(&self, place: usize) -> impl Iterator<Item = (Plugin, i64, i64, i64)> {
        self.ratings.iter().filter_map(move |rating| {
            let raw = rating.raw.get(place)?;
            let normalized = rating.normalized.get(place)?;
            Some((rating.plugin, *raw, *normalized, rating.weight))
        })
    }

    /// The node at which the search for devices has ended the cycle with an error, and the kind of that error.
    pub(crate) fn find_device_error(&self) -> Option<(u32, Reasons)> {
        let (node, rejection) = self.rejected.last()?;
        rejection.reasons.ends_cycle().then_some((*node, rejection.reasons))
    }

    /// The plugins that rejected nodes or the pod, without duplicates.
    pub fn rejected_by(&self) -> Vec<Plugin> {
        let runs = self.rejected.chunk_by(|(_, one), (_, next)| one.plugin == next.plugin);
        let on_nodes = runs.map(|run| run[0].1.plugin);
        let mut plugins: Vec<_> =
            on_nodes.chain(self.narrowed_by).chain(self.refused.as_ref().map(|(plugin, _)| *plugin)).collect();
        plugins.sort_unstable();
        plugins.dedup();
        plugins
    }
}

/// The node at the root of the heap that Go's heap.Init builds from the nodes by descending total.
fn heap_root(feasible: &[(u32, i64)]) -> Option<u32> {
    // Of equal nodes, a parent stays above its children, and the left child wins.
    fn first_with(feasible: &[(u32, i64)], place: usize, best: i64) -> Option<u32> {
        let (node, total) = feasible.get(place)?;
        let below = |child| first_with(feasible, 2 * place + child, best);
        if *total == best { Some(*node) } else { below(1).or_else(|| below(2)) }
    }
    first_with(feasible, 0, feasible.iter().map(|(_, total)| *total).max()?)
}

#[cfg(test)]
mod tests {
    use super::super::cache::node_info::NodeTerms;
    use super::*;
    use objects::PodSpec;
    use objects::meta::Name;
    use serde_json::{Value, json};
    use std::sync::Arc;

    fn pod(spec: Value) -> PodInfo {
        let spec = PodSpec::new(serde_json::from_value(spec).expect("a pod spec"));
        PodInfo::plain("ns", "incoming", 1, Default::default(), spec)
    }

    fn add(cache: &mut Cache, node: &str, uid: u128, pod: &PodInfo) {
        cache.add_pod(&node.into(), Arc::new(PodInfo { uid: objects::Uid(uid), ..pod.clone() }));
    }

    fn small() -> PodInfo {
        pod(json!({"containers": [{"name": "c", "resources": {"requests": {"cpu": "1", "memory": "1Gi"}}}]}))
    }

    /// `count` nodes with 4 CPUs each.
    fn cluster(count: u32) -> Cache {
        let mut nodes = Cache::default();
        for i in 0..count {
            let terms = NodeTerms {
                labels: Arc::default(),
                taints: Arc::new([]),
                unschedulable: false,
                allocatable: objects::pod_terms::Resources::of([("cpu", "4"), ("memory", "16Gi")]),
                pods: 110,
                images: Arc::new([]),
            };
            nodes.set_node(&Name::from(format!("n{i:04}")), terms);
        }
        nodes
    }

    fn cycle<'a>(pod: &'a PodInfo, profile: &'a Profile) -> Cycle<'a> {
        Cycle { pod, profile, explain: false }
    }

    #[test]
    fn large_clusters_are_searched_in_turns() {
        let mut nodes = cluster(200);
        let profile = Profile::default();
        let pod = small();
        let mut start = 0;
        // 49 % of 200 is 98, but the minimum is 100.
        for expected in [(0, 100), (100, 0), (0, 100)] {
            let decision = cycle(&pod, &profile).run(&mut nodes, &mut start, &mut |_| 0);
            assert_eq!((decision.feasible[0].0, start, decision.evaluated()), (expected.0, expected.1, 100));
        }
        let mut small_cluster = cluster(99);
        cycle(&pod, &profile).run(&mut small_cluster, &mut start, &mut |_| 0);
        assert_eq!(start, 100 % 99, "unchanged once all nodes were visited");
    }

    #[test]
    fn ties_are_drawn_or_fall_to_the_root_of_the_heap() {
        let mut nodes = cluster(5);
        let pod = small();
        add(&mut nodes, "n0000", 2, &pod);
        let lottery = Profile { ties: Ties::Drawn, ..Profile::default() };
        let drawn = cycle(&pod, &lottery).run(&mut nodes, &mut 0, &mut |n| {
            assert_eq!(n, 4);
            2
        });
        assert_eq!(drawn.chosen, Some(3));
        let heap = cycle(&pod, &Profile::default()).run(&mut nodes, &mut 0, &mut |_| unreachable!());
        assert_eq!(heap.chosen, Some(1));
        assert_eq!(heap_root(&[(0, 1), (1, 1), (2, 3), (3, 5), (4, 5)]), Some(3));
    }

    #[test]
    fn a_nominated_node_that_fits_is_taken_without_looking_further() {
        let mut nodes = cluster(3);
        let profile = Profile::default();
        let pod = PodInfo { nominated: Some("n0002".into()), ..small() };
        let nominated = cycle(&pod, &profile);
        let decision = nominated.run(&mut nodes, &mut 0, &mut |_| 0);
        assert_eq!((decision.chosen, decision.feasible), (Some(2), vec![(2, 0)]));
        for uid in 2..6 {
            add(&mut nodes, "n0002", uid, &pod);
        }
        let decision = nominated.run(&mut nodes, &mut 0, &mut |_| 0);
        assert_eq!((decision.chosen, decision.evaluated()), (Some(0), 3));
    }

    #[test]
    fn ratings_are_kept_when_asked_for() {
        let mut nodes = cluster(2);
        let profile = Profile::default();
        let pod = small();
        let decision = Cycle { explain: true, ..cycle(&pod, &profile) }.run(&mut nodes, &mut 0, &mut |_| 0);
        let sum: i64 = decision.explain(1).map(|(_, _, normalized, weight)| normalized * weight).sum();
        assert_eq!((decision.ratings.len(), sum), (5, decision.feasible[1].1));
    }

    #[test]
    fn without_nodes_nothing_is_asked() {
        let decision = cycle(&small(), &Profile::default()).run(&mut Cache::default(), &mut 0, &mut |_| 0);
        assert_eq!(decision, Decision::default());
    }

    #[test]
    fn a_node_must_do_with_and_without_the_pods_it_was_promised_to() {
        let mut nodes = cluster(1);
        let profile = Profile::default();
        let pod = small();
        let decide = |nodes: &mut Cache| cycle(&pod, &profile).run(nodes, &mut 0, &mut |_| 0).chosen;
        (2..5).for_each(|uid| add(&mut nodes, "n0000", uid, &small()));
        assert_eq!(decide(&mut nodes), Some(0));
        let promised = Arc::new(PodInfo { uid: objects::Uid(9), ..small() });
        nodes.nominate(&"n0000".into(), promised.clone());
        assert_eq!(decide(&mut nodes), None);
        nodes.withdraw(promised.uid);
        assert_eq!(decide(&mut nodes), Some(0));
    }
}

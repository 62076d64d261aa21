//! The plugins, one file each, and their static dispatch.
//!
//! A plugin implements an extension point by an arm in the function or enum of that point: [`pre_filter`] and
//! [`Filter`], [`pre_score`] and [`Score`]. A plugin that doesn't apply to a pod is omitted there, which corresponds to
//! upstream's Skip. The plugin for declared features never applies.

use crate::cache::Cache;
use crate::cache::kept::Results;
use crate::cache::node_info::{NodeInfo, NodeTerms};
use crate::cache::nodes::Nodes;
use crate::cache::pod_info::PodInfo;
use crate::profile::{Plugin, Profile};
use crate::reasons::{Reason, Reasons};
use crate::verdict::{MAX_SCORE, Rejection};
use objects::Text;
use objects::meta::Name;

mod dynamic_resources;
mod image_locality;
mod inter_pod_affinity;
mod node_affinity;
mod node_name;
mod node_ports;
mod node_resources_balanced_allocation;
mod node_resources_fit;
mod node_unschedulable;
mod node_volume_limits;
mod own;
mod pod_topology_spread;
mod preferred_pod_affinity;
mod taint_toleration;
mod volume_binding;
mod volume_restrictions;
mod volume_zone;

pub(super) use dynamic_resources::{ClaimPlan, DynamicResources};
use image_locality::ImageLocality;
use inter_pod_affinity::{AffinitySets, InterPodAffinity};
use node_affinity::{NodeAffinity, PreferredNodeAffinity};
use node_name::NodeName;
use node_ports::NodePorts;
use node_resources_balanced_allocation::BalancedAllocation;
pub(super) use node_resources_fit::fits_empty;
use node_resources_fit::{Fit, FitScore};
use node_unschedulable::NodeUnschedulable;
use node_volume_limits::NodeVolumeLimits;
pub use own::OwnFailure;
use own::{OwnFilter, OwnScore};
use pod_topology_spread::{PodTopologySpread, SpreadScore, SpreadTerms};
use preferred_pod_affinity::PreferredPodAffinity;
use taint_toleration::TaintToleration;
pub use volume_binding::PodVolumes;
use volume_binding::VolumeBinding;
use volume_restrictions::VolumeRestrictions;
use volume_zone::VolumeZone;

/// An existing node as plugins see it.
#[derive(Clone, Copy, Debug)]
pub struct Candidate<'a> {
    pub index: u32,
    pub node: &'a NodeInfo,
    pub terms: &'a NodeTerms,
}

/// A filter prepared for one pod.
pub enum Filter<'a> {
    NodeUnschedulable(NodeUnschedulable),
    NodeName(NodeName<'a>),
    TaintToleration(TaintToleration<'a>),
    NodeAffinity(NodeAffinity<'a>),
    NodePorts(NodePorts<'a>),
    NodeResourcesFit(Fit<'a>),
    VolumeRestrictions(VolumeRestrictions<'a>),
    VolumeBinding(VolumeBinding<'a>),
    VolumeZone(VolumeZone<'a>),
    PodTopologySpread(PodTopologySpread<'a>),
    InterPodAffinity(InterPodAffinity<'a>),
    DynamicResources(DynamicResources),
    Own(OwnFilter),
    NodeVolumeLimits(NodeVolumeLimits<'a>),
}

/// A score plugin prepared for one pod.
pub enum Score<'a> {
    TaintToleration(TaintToleration<'a>),
    NodeAffinity(PreferredNodeAffinity<'a>),
    NodeResourcesFit(FitScore<'a>),
    PodTopologySpread(SpreadScore<'a>),
    InterPodAffinity(PreferredPodAffinity<'a>),
    /// Always 0, for a pod whose requests for devices have no alternatives.
    DynamicResources,
    NodeResourcesBalancedAllocation(BalancedAllocation<'a>),
    ImageLocality(ImageLocality<'a>),
    Own(OwnScore),
    Alternatives(DynamicResources),
}

/// Data that is looked up before the plugins run, because the lookup may change the cache.
#[derive(Clone, Debug)]
pub struct Prepared {
    /// Topology spread constraints. `None` if the plugin is disabled.
    pub(super) spread: Option<SpreadTerms>,
    affinity: Option<AffinitySets>,
}

/// The result of PreFilter.
pub struct Ready<'a> {
    /// The filters in their order.
    pub filters: Vec<Filter<'a>>,
    /// The plugin that restricted the nodes, and the remaining ones.
    pub only: Option<(Plugin, &'a [Name])>,
    /// Reasons given by user-defined plugins.
    pub own_reasons: Vec<Text>,
}

/// Why a cycle ends before any node is visited.
pub enum Halt {
    /// A plugin rejected the pod.
    Refused(Plugin, Text),
    /// A user-defined plugin failed.
    Failed(Box<OwnFailure>),
}

/// Registers the pod's topology keys and pod sets in the cache.
pub fn prepare(pod: &PodInfo, profile: &Profile, cache: &mut Cache) -> Prepared {
    cache.next_cycle();
    let takes_part =
        |plugin| profile.filters.contains(&plugin) || profile.scores.iter().any(|(score, _)| *score == plugin);
    Prepared {
        spread: takes_part(Plugin::PodTopologySpread).then(|| SpreadTerms::of(pod, &profile.args.spread, cache)),
        affinity: takes_part(Plugin::InterPodAffinity).then(|| AffinitySets::of(pod, cache)),
    }
}

/// Runs PreFilter of all plugins. Returns the filters that apply to `pod`, or the plugin that rejected it and its
/// reason.
pub fn pre_filter<'a>(
    pod: &'a PodInfo,
    profile: &'a Profile,
    cache: &'a Cache,
    prepared: &'a Prepared,
) -> Result<Ready<'a>, Halt> {
    let terms = pod.terms();
    let args = &profile.args;
    let volumes = &cache.volumes;
    let claims = pod.has_claims();
    let mut ready = Ready { filters: Vec::with_capacity(profile.filters.len()), only: None, own_reasons: Vec::new() };
    for plugin in &profile.filters {
        let filter = match plugin {
            Plugin::NodeUnschedulable => NodeUnschedulable::pre_filter(terms).map(Filter::NodeUnschedulable),
            Plugin::NodeName => NodeName::pre_filter(terms).map(Filter::NodeName),
            Plugin::TaintToleration => Some(Filter::TaintToleration(TaintToleration::of(terms))),
            Plugin::NodeAffinity => {
                let affinity = NodeAffinity::pre_filter(terms, &args.node_affinity)
                    .map_err(|reason| Halt::Refused(*plugin, reason.text().into()))?;
                ready.only = affinity.as_ref().and_then(NodeAffinity::only).map(|names| (*plugin, names));
                affinity.map(Filter::NodeAffinity)
            }
            Plugin::NodePorts => NodePorts::pre_filter(terms).map(Filter::NodePorts),
            Plugin::NodeResourcesFit => {
                Some(Filter::NodeResourcesFit(Fit::pre_filter(terms, &args.fit, &cache.devices)))
            }
            Plugin::VolumeRestrictions if claims => {
                let restrictions =
                    VolumeRestrictions::pre_filter(pod, volumes).map_err(|text| Halt::Refused(*plugin, text))?;
                restrictions.map(Filter::VolumeRestrictions)
            }
            Plugin::NodeVolumeLimits if claims => {
                NodeVolumeLimits::pre_filter(pod, volumes).map(Filter::NodeVolumeLimits)
            }
            Plugin::VolumeBinding if claims => {
                let binding = VolumeBinding::pre_filter(pod, volumes).map_err(|text| Halt::Refused(*plugin, text))?;
                binding.map(Filter::VolumeBinding)
            }
            Plugin::VolumeZone if claims => VolumeZone::pre_filter(pod, volumes)
                .map_err(|text| Halt::Refused(*plugin, text))?
                .map(Filter::VolumeZone),
            Plugin::PodTopologySpread => {
                let spread =
                    prepared.spread.as_ref().and_then(|terms| PodTopologySpread::pre_filter(pod, terms, cache));
                spread.map(Filter::PodTopologySpread)
            }
            Plugin::InterPodAffinity => {
                let affinity =
                    prepared.affinity.as_ref().and_then(|sets| InterPodAffinity::pre_filter(pod, sets, cache));
                affinity.map(Filter::InterPodAffinity)
            }
            Plugin::DynamicResources => DynamicResources::pre_filter(pod, &cache.devices)
                .map_err(|text| Halt::Refused(*plugin, text))?
                .map(Filter::DynamicResources),
            Plugin::Own(place) => OwnFilter::pre_filter(&profile.own, *place, pod, cache, &mut ready.own_reasons)
                .map_err(Halt::Failed)?
                .map(Filter::Own),
            _ => None,
        };
        ready.filters.extend(filter);
    }
    Ok(ready)
}

/// The volumes for the pod's claims on a node that passed VolumeBinding. Empty if that plugin is disabled.
pub fn volumes_on(pod: &PodInfo, profile: &Profile, cache: &Cache, node: u32) -> PodVolumes {
    if !pod.has_claims() || !profile.filters.contains(&Plugin::VolumeBinding) {
        return PodVolumes::default();
    }
    let plugin = VolumeBinding::pre_filter(pod, &cache.volumes).ok().flatten();
    let on = plugin.zip(Candidate::of(&cache.nodes, node)).map(|(plugin, candidate)| plugin.on(candidate));
    on.unwrap_or_default()
}

/// The plugin for devices, if it is enabled and has something to do for the pod.
#[inline]
pub(crate) fn prepare_devices(pod: &PodInfo, profile: &Profile, cache: &Cache) -> Option<DynamicResources> {
    if !cache.devices.are_needed_by(pod) || !profile.filters.contains(&Plugin::DynamicResources) {
        return None;
    }
    DynamicResources::pre_filter(pod, &cache.devices).ok()?
}

/// What the pod's claims need on a node that has passed DynamicResources.
pub(crate) fn plan_devices(pod: &PodInfo, profile: &Profile, cache: &Cache, node: u32) -> Vec<ClaimPlan> {
    let plan = |plugin: DynamicResources| plugin.plan(Candidate::of(&cache.nodes, node)?).ok();
    prepare_devices(pod, profile, cache).and_then(plan).into_iter().flatten().collect()
}

/// Runs PreScore of all plugins. Returns the plugins that apply to `pod`, with their weights, in their order.
pub fn pre_score<'a>(
    pod: &'a PodInfo,
    profile: &'a Profile,
    cache: &'a Cache,
    prepared: &'a Prepared,
    feasible: &[u32],
) -> Vec<(Score<'a>, i64)> {
    let terms = pod.terms();
    let args = &profile.args;
    let score = |plugin: Plugin| match plugin {
        Plugin::TaintToleration => Some(Score::TaintToleration(TaintToleration::of(terms))),
        Plugin::NodeAffinity => PreferredNodeAffinity::pre_score(terms, &args.node_affinity).map(Score::NodeAffinity),
        Plugin::NodeResourcesFit => Some(Score::NodeResourcesFit(FitScore::pre_score(terms, &args.fit))),
        Plugin::PodTopologySpread => {
            let spread = SpreadScore::pre_score(pod, prepared.spread.as_ref()?, cache, feasible);
            spread.map(Score::PodTopologySpread)
        }
        Plugin::InterPodAffinity => {
            let sets = prepared.affinity.as_ref()?;
            PreferredPodAffinity::pre_score(pod, sets, &args.pod_affinity, cache).map(Score::InterPodAffinity)
        }
        Plugin::DynamicResources => {
            let plugin = prepare_devices(pod, profile, cache).filter(DynamicResources::has_alternatives);
            Some(plugin.map_or(Score::DynamicResources, Score::Alternatives))
        }
        Plugin::NodeResourcesBalancedAllocation => {
            let balanced = BalancedAllocation::pre_score(terms, &args.balanced.0);
            balanced.map(Score::NodeResourcesBalancedAllocation)
        }
        Plugin::ImageLocality => Some(Score::ImageLocality(ImageLocality::pre_score(terms, &cache.nodes))),
        Plugin::Own(place) => {
            let feasible: Vec<_> = feasible.iter().filter_map(|node| Candidate::of(&cache.nodes, *node)).collect();
            OwnScore::pre_score(&profile.own, place, pod, &feasible, cache).map(Score::Own)
        }
        _ => None,
    };
    profile.scores.iter().filter_map(|(plugin, weight)| Some((score(*plugin)?, *weight))).collect()
}

impl<'a> Candidate<'a> {
    pub fn of(nodes: &'a Nodes, index: u32) -> Option<Self> {
        let node = nodes.get(index);
        node.terms().map(|terms| Candidate { index, node, terms })
    }
}

impl Filter<'_> {
    /// Whether its result depends only on the node, and on the pod's requests and tolerations.
    pub fn is_local(&self) -> bool {
        matches!(self, Filter::NodeUnschedulable(_) | Filter::TaintToleration(_) | Filter::NodeResourcesFit(_))
    }

    /// Whether the pod can run on the node.
    #[inline]
    pub fn filter(&self, candidate: Candidate<'_>) -> Result<(), Rejection> {
        match self {
            Filter::NodeUnschedulable(plugin) => plugin.filter(candidate),
            Filter::NodeName(plugin) => plugin.filter(candidate),
            Filter::TaintToleration(plugin) => plugin.filter(candidate),
            Filter::NodeAffinity(plugin) => plugin.filter(candidate),
            Filter::NodePorts(plugin) => plugin.filter(candidate),
            Filter::NodeResourcesFit(plugin) => plugin.filter(candidate),
            Filter::VolumeRestrictions(plugin) => plugin.filter(),
            Filter::NodeVolumeLimits(plugin) => plugin.filter(candidate),
            Filter::VolumeBinding(plugin) => plugin.filter(candidate),
            Filter::VolumeZone(plugin) => plugin.filter(candidate),
            Filter::PodTopologySpread(plugin) => plugin.filter(candidate),
            Filter::InterPodAffinity(plugin) => plugin.filter(candidate),
            Filter::DynamicResources(plugin) => plugin.filter(candidate),
            Filter::Own(plugin) => plugin.filter(candidate),
        }
    }

    /// Simulates that a pod is added to the node (`delta` 1) or removed (-1). The caller updates the node itself.
    pub fn update(&mut self, candidate: Candidate<'_>, pod: &PodInfo, delta: i64) {
        match self {
            Filter::PodTopologySpread(plugin) => plugin.update(candidate, pod, delta),
            Filter::InterPodAffinity(plugin) => plugin.update(candidate, pod, delta),
            Filter::VolumeRestrictions(plugin) => plugin.update(pod, delta),
            _ => {}
        }
    }
}

impl Score<'_> {
    pub fn plugin(&self) -> Plugin {
        match self {
            Score::TaintToleration(_) => Plugin::TaintToleration,
            Score::NodeAffinity(_) => Plugin::NodeAffinity,
            Score::NodeResourcesFit(_) => Plugin::NodeResourcesFit,
            Score::PodTopologySpread(_) => Plugin::PodTopologySpread,
            Score::InterPodAffinity(_) => Plugin::InterPodAffinity,
            Score::DynamicResources | Score::Alternatives(_) => Plugin::DynamicResources,
            Score::NodeResourcesBalancedAllocation(_) => Plugin::NodeResourcesBalancedAllocation,
            Score::ImageLocality(_) => Plugin::ImageLocality,
            Score::Own(own) => own.plugin,
        }
    }

    /// Appends the nodes' scores on the plugin's own scale. This cycle must have checked their kept results.
    pub(crate) fn score(&self, nodes: &Nodes, all: &[u32], kept: &mut Results, scores: &mut Vec<i64>) {
        let feasible = all.iter().copied();
        let place = match self {
            Score::TaintToleration(_) => 0,
            Score::NodeResourcesFit(_) => 1,
            Score::NodeResourcesBalancedAllocation(_) => 2,
            // A loop for each of those that nearly all pods have.
            Score::PodTopologySpread(plugin) => return plugin.score_all(all, scores),
            Score::ImageLocality(plugin) => return plugin.score_all(all, scores),
            Score::DynamicResources => return scores.extend(feasible.map(|_| 0)),
            _ => return scores.extend(feasible.map(|node| self.of_node(nodes, node))),
        };
        let start = scores.len();
        scores.resize(start + all.len(), 0);
        for (score, node) in scores[start..].iter_mut().zip(feasible) {
            let known = &mut kept.scores(node)[place];
            *score = known.map(i64::from).unwrap_or_else(|| {
                let score = self.of_node(nodes, node);
                *known = u8::try_from(score).ok();
                score
            });
        }
    }

    #[inline(never)]
    fn of_node(&self, nodes: &Nodes, node: u32) -> i64 {
        let Some(candidate) = Candidate::of(nodes, node) else { return 0 };
        match self {
            Score::TaintToleration(plugin) => plugin.score(candidate),
            Score::NodeAffinity(plugin) => plugin.score(candidate),
            Score::NodeResourcesFit(plugin) => plugin.score(candidate),
            Score::PodTopologySpread(plugin) => plugin.score(node),
            Score::InterPodAffinity(plugin) => plugin.score(candidate),
            Score::NodeResourcesBalancedAllocation(plugin) => plugin.score(candidate),
            Score::ImageLocality(plugin) => plugin.score(node),
            Score::Own(plugin) => plugin.score(candidate),
            Score::Alternatives(plugin) => plugin.score(candidate),
            Score::DynamicResources => 0,
        }
    }

    /// The failure of a user-defined plugin, which then has no scores.
    pub fn failure(&self) -> Option<Box<OwnFailure>> {
        if let Score::Own(own) = self { own.failure.clone() } else { None }
    }

    /// Normalizes the scores of all feasible nodes to 0..=100.
    pub fn normalize(&self, scores: &mut [i64], feasible: &[u32]) {
        match self {
            Score::TaintToleration(_) => normalize(scores, true),
            Score::NodeAffinity(_) | Score::Alternatives(_) => normalize(scores, false),
            Score::PodTopologySpread(plugin) => plugin.normalize(scores, feasible),
            Score::InterPodAffinity(plugin) => plugin.normalize(scores),
            _ => {}
        }
    }
}

/// Scales the scores so that the highest becomes 100. `reverse` inverts them. Kubernetes: DefaultNormalizeScore.
fn normalize(scores: &mut [i64], reverse: bool) {
    let all_zero = scores.iter().fold(0, |bits, score| bits | score) == 0;
    let highest = if all_zero { 0 } else { scores.iter().copied().max().unwrap_or(0) };
    if highest == 0 {
        return scores.fill(if reverse { MAX_SCORE } else { 0 });
    }
    for score in scores {
        let scaled = MAX_SCORE * *score / highest;
        *score = if reverse { MAX_SCORE - scaled } else { scaled };
    }
}

/// Rejects the node with a reason that preemption can't remove, unless `fits`.
fn unresolvable_unless(fits: bool, plugin: Plugin, reason: Reason) -> Result<(), Rejection> {
    if fits { Ok(()) } else { Err(Rejection { plugin, unresolvable: true, reasons: Reasons::one(reason) }) }
}

/// The API server's message for an object that doesn't exist.
fn missing(resource: &str, name: &str) -> Text {
    format!("{resource} {name:?} not found").into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use objects::PodSpec;
    use objects::pod_terms::Resources;
    use serde_json::json;
    use std::sync::Arc;

    /// Adds a node with these labels.
    pub(super) fn node(cache: &mut Cache, name: &str, labels: &[(&str, &str)]) {
        let labels = labels.iter().map(|(key, value)| (Name::from(*key), Name::from(*value)));
        let terms = NodeTerms {
            labels: Arc::new(labels.collect()),
            taints: Arc::new([]),
            unschedulable: false,
            allocatable: Resources::default(),
            pods: 110,
            images: Arc::new([]),
        };
        cache.set_node(&name.into(), terms);
    }

    pub(super) fn candidate<'a>(cache: &'a Cache, name: &str) -> Candidate<'a> {
        let index = cache.nodes().index(name).expect("a node");
        Candidate::of(cache.nodes(), index).expect("there")
    }

    pub(super) fn pod_with(claims: &[&str]) -> PodInfo {
        let volume = |claim: &&str| json!({"name": *claim, "persistentVolumeClaim": {"claimName": *claim}});
        let volumes: Vec<_> = claims.iter().map(volume).collect();
        let spec = serde_json::from_value(json!({"containers": [], "volumes": volumes})).expect("a pod spec");
        PodInfo::plain("ns", "p", 1, Default::default(), PodSpec::new(spec))
    }

    #[test]
    fn normalising_scales_to_the_highest_and_can_be_turned_round() {
        let normal = |mut scores: Vec<i64>, reverse| {
            normalize(&mut scores, reverse);
            scores
        };
        assert_eq!(normal(vec![0, 1, 3], false), [0, 33, 100]);
        assert_eq!(normal(vec![0, 1, 3], true), [100, 67, 0]);
        assert_eq!(normal(vec![0, 0], true), [100, 100]);
        assert_eq!(normal(vec![0, 0], false), [0, 0]);
    }
}

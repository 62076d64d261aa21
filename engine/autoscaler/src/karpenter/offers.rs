//! The machines that the NodePools allow: each type, in each zone, with each choice of the other labels.
//!
//! Models: karpenter v1.14.1 pkg/controllers/provisioning/scheduling/{nodeclaimtemplate,scheduler}.go.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::api::apps::v1::DaemonSet;
use k8s_openapi::api::core::v1::{NodeSelector, PersistentVolume};
use kernel::sort::SharedSort;
use kernel::{hash_bytes, hash_words};
use objects::labels::{Labels, ZONE};
use objects::pod_terms::tolerations::tolerated;
use objects::pod_terms::{PodTerms, Resources, Taint};
use objects::selector::{Operator, Requirement};
use objects::{Kind, Name, Node, Pod};
use scheduler::cache::node_info::NodeTerms;
use scheduler::cache::pod_info::PodInfo;
use scheduler::fitting::Fitting;

use super::pool::NodePool;
use super::types::{InstanceType, SPOT};
use super::{CAPACITY_TYPE, POOL_LABELS, Settings};
use crate::caches::Caches;
use crate::daemons::Template;

/// Further combinations of the labels of a pool are not offered, so that their number stays small.
const MAX_VARIANTS: usize = 96;

pub(super) struct Offer {
    pub pool: usize,
    pub kind: usize,
    /// Offers of one variant differ only in their type.
    pub variant: usize,
    pub price: u64,
    pub template: Template,
    pub daemons: Load,
}

/// The sum of the requests of pods.
#[derive(Clone, Default)]
pub(super) struct Load {
    /// CPU, memory, ephemeral storage, pods.
    usual: [i64; 4],
    others: BTreeMap<Name, i64>,
    /// The pods that need devices.
    with_devices: Vec<Arc<PodInfo>>,
}

impl Load {
    pub fn with(mut self, pod: &PodInfo) -> Self {
        let Resources { cpu, memory, ephemeral, scalars } = &pod.terms().requests.effective;
        let add = |sum: &mut i64, more: i64| *sum = sum.saturating_add(more);
        self.usual.iter_mut().zip([*cpu, *memory, *ephemeral, 1]).for_each(|(sum, more)| add(sum, more));
        scalars.iter().for_each(|(name, more)| add(self.others.entry(name.clone()).or_default(), *more));
        self
    }

    /// Like `with`, and also notes whether the pod needs devices of this cluster.
    pub fn with_placed(mut self, pod: &PodInfo, cluster: &Fitting) -> Self {
        if cluster.cache.devices().are_needed_by(pod) {
            self.with_devices.push(Arc::new(pod.clone()));
        }
        self.with(pod)
    }
}

impl Offer {
    /// The position of `pool` and of `kind` is that in the settings.
    pub fn new(settings: &Settings, (pool, kind): (usize, usize), labels: Labels, daemons: &[Arc<PodInfo>]) -> Self {
        let own = &settings.types[kind];
        let terms = settings.pools[pool].describe_node(labels, own.allocatable.clone(), own.machine.pods.into());
        let daemons = Vec::from_iter(daemons.iter().filter(|daemon| admits(&terms, daemon.terms())).cloned());
        Offer {
            pool,
            kind,
            variant: 0,
            price: own.find_price(&terms.labels),
            daemons: daemons.iter().fold(Load::default(), |load, daemon| load.with(daemon)),
            template: Template { terms, capacity: own.capacity.clone(), daemons, devices: own.machine.devices.clone() },
        }
    }

    pub fn admits(&self, pod: &PodInfo) -> bool {
        admits(&self.template.terms, pod.terms())
    }

    pub fn has_room(&self, load: &Load, cluster: &Fitting) -> bool {
        let Template { terms, devices, .. } = &self.template;
        let NodeTerms { allocatable, pods, .. } = terms;
        let room = [allocatable.cpu, allocatable.memory, allocatable.ephemeral, *pods];
        let of_daemons = |name: &Name| self.daemons.others.get(name).copied().unwrap_or(0);
        let is_served =
            |name: &Name| allocatable.scalar(name) == 0 && cluster.cache.devices().find_serving_class(name).is_some();
        (0..room.len()).all(|place| load.usual[place] <= room[place].saturating_sub(self.daemons.usual[place]))
            && load
                .others
                .iter()
                .all(|(name, amount)| *amount <= allocatable.scalar(name) - of_daemons(name) || is_served(name))
            && (load.with_devices.is_empty()
                || cluster.would_have_devices(terms, devices.as_deref(), &load.with_devices))
    }
}

fn admits(node: &NodeTerms, pod: &PodTerms) -> bool {
    node.taints.iter().all(|taint| !taint.effect.forbids() || tolerated(taint, &pod.tolerations))
        && pod.required_nodes.as_ref().is_none_or(|required| required.matches("", &node.labels))
}

/// A pod of each DaemonSet.
pub(super) fn list_daemons(caches: Caches<'_>) -> Vec<Arc<PodInfo>> {
    let sets = caches.objects(Kind::DaemonSet).filter_map(|object| object.as_resource::<DaemonSet>());
    sets.map(crate::daemons::make_pod).collect()
}

/// In the order in which they are tried: by the weight of the pool, then by price. `draw` decides between zones.
pub(super) fn list_offers(settings: &Settings, choices: &Choices, daemons: &[Arc<PodInfo>], draw: u64) -> Vec<Offer> {
    let mut offers = Vec::new();
    let mut variant = 0;
    for (place, pool) in settings.pools.iter().enumerate() {
        let types = pool.list_types(&settings.types);
        let variants = choices.list_variants(pool, settings);
        if choices.doubts_zones(&variants, settings) {
            continue;
        }
        for common in variants {
            variant += 1;
            for &kind in &types {
                let labels = settings.types[kind].machine.labels.iter().cloned().chain(common.clone()).collect();
                offers.push(Offer { variant, ..Offer::new(settings, (place, kind), labels, daemons) });
            }
        }
    }

    offers.shared_sort_by_key(|offer| {
        let zone = offer.template.terms.labels.get(ZONE).map_or(0, |zone| hash_bytes(zone.as_bytes()));
        let pool = &settings.pools[offer.pool];
        (std::cmp::Reverse(pool.weight), pool.name.clone(), offer.price, hash_words(&[settings.seed, draw, zone]))
    });
    offers
}

impl NodePool {
    pub(super) fn describe_node(&self, labels: Labels, allocatable: Resources, pods: i64) -> NodeTerms {
        let taints =
            self.taints.iter().filter_map(|(key, value, effect)| Taint::new(key.clone(), value.clone(), effect));
        NodeTerms {
            labels: Arc::new(labels),
            taints: taints.collect(),
            unschedulable: false,
            allocatable,
            pods,
            images: Arc::new([]),
        }
    }

    /// The positions of the types that it allows.
    pub fn list_types(&self, all: &[InstanceType]) -> Vec<usize> {
        let own = Vec::from_iter(self.requirements.iter().filter(|rule| self.is_about_type(rule.key(), all)));
        let allows = |kind: &InstanceType| {
            let labels: Labels = kind.machine.labels.iter().cloned().collect();
            self.only_types.as_ref().is_none_or(|names| names.contains(&kind.name))
                && own.iter().all(|rule| rule.matches(&labels))
                && self.labels.iter().all(|(key, value)| labels.get(key).is_none_or(|own| own == value))
        };
        (0..all.len()).filter(|place| self.can_have(&all[*place]) && allows(&all[*place])).collect()
    }

    /// The labels of the cloud's types that it has requirements on, and that none of these types has.
    pub fn list_unknown_labels<'a>(&'a self, all: &'a [InstanceType]) -> impl Iterator<Item = &'a str> {
        let keys =
            self.requirements.iter().filter(|rule| rule.operator() != Operator::DoesNotExist).map(|rule| &**rule.key());
        keys.filter(|key| InstanceType::is_own_label(key) && !self.has_type_with(key, all))
    }

    fn can_have(&self, kind: &InstanceType) -> bool {
        self.is_on_aws || !kind.is_bundled
    }

    /// Karpenter is free to choose any other label.
    fn is_about_type(&self, key: &str, all: &[InstanceType]) -> bool {
        InstanceType::is_own_label(key) || self.has_type_with(key, all)
    }

    fn has_type_with(&self, key: &str, all: &[InstanceType]) -> bool {
        all.iter().any(|kind| self.can_have(kind) && kind.machine.labels.iter().any(|(own, _)| **own == *key))
    }
}

/// What the cluster shows about the values that labels can have.
pub(super) struct Choices {
    zones: BTreeSet<Name>,
    /// Zones without a ready node, while another has some. A cloud refuses new machines there.
    lost_zones: BTreeSet<Name>,
    zone_keys: BTreeSet<Name>,
    /// The values that pods select, for a pool that only requires that a label exists.
    selected: BTreeMap<Name, BTreeSet<Name>>,
}

impl Choices {
    pub fn of(settings: &Settings, caches: Caches<'_>) -> Self {
        let mut zones = settings.zones.clone();
        let mut zone_keys = settings.zone_keys.clone();
        for volume in caches.objects(Kind::PersistentVolume).filter_map(|it| it.as_resource::<PersistentVolume>()) {
            let required = volume.api.spec.as_ref().and_then(|spec| spec.node_affinity.as_ref()?.required.as_ref());
            for (key, zone) in list_selected(required).filter(|(key, _)| key.ends_with("/zone")) {
                zone_keys.insert(key.into());
                zones.insert(zone.into());
            }
        }

        let mut selected = BTreeMap::<Name, BTreeSet<Name>>::new();
        let pods = caches.objects(Kind::Pod).filter_map(|object| object.as_pod());
        for (key, value) in pods.flat_map(list_selected_by) {
            selected.entry(key.into()).or_default().insert(value.into());
        }

        let list_zones = |is_ready: bool| -> BTreeSet<Name> {
            let nodes = caches.nodes().filter(|node| if is_ready { node.ready() } else { is_unreachable(node) });
            nodes.filter_map(|node| node.meta.labels.get(ZONE).cloned()).collect()
        };
        let ready = list_zones(true);
        let lost_zones = if ready.is_empty() { BTreeSet::new() } else { &list_zones(false) - &ready };
        Choices { zones, lost_zones, zone_keys, selected }
    }

    /// Whether a pool with these variants has only zones of which the cluster shows no trace.
    pub fn doubts_zones(&self, variants: &[Labels], settings: &Settings) -> bool {
        let is_unknown = |labels: &Labels| labels.get(ZONE).is_some_and(|zone| !self.zones.contains(zone));
        settings.has_real_zones && !self.zones.is_empty() && variants.iter().all(is_unknown)
    }

    /// The labels that a node of the pool can have, apart from those of its type.
    pub fn list_variants(&self, pool: &NodePool, settings: &Settings) -> Vec<Labels> {
        let mut common = settings.labels.clone();
        common.extend(pool.labels.clone());
        common.insert(POOL_LABELS[0].into(), pool.name.clone());

        let required = pool.requirements.iter().map(|rule| &**rule.key());
        let keys = BTreeSet::from_iter(required.chain([ZONE, CAPACITY_TYPE]));
        let mut variants = vec![common.clone()];
        for key in
            keys.into_iter().filter(|key| !common.contains_key(*key) && !pool.is_about_type(key, &settings.types))
        {
            let rules = Vec::from_iter(pool.requirements.iter().filter(|rule| **rule.key() == *key));
            let values = self.list_values(key, &rules);
            let combine = |labels: &Labels, value: &Option<Name>| {
                let keys = self.zone_keys.iter().filter(|_| key == ZONE).cloned().chain([key.into()]);
                labels.clone().into_iter().chain(keys.filter_map(|key| Some((key, value.clone()?)))).collect()
            };
            let all = variants.iter().flat_map(|labels| values.iter().map(|value| combine(labels, value)));
            variants = all.take(MAX_VARIANTS).collect();
        }
        variants
    }

    /// `None` stands for a node without the label.
    fn list_values(&self, key: &str, rules: &[&Requirement]) -> Vec<Option<Name>> {
        let listed =
            rules.iter().filter(|rule| rule.operator() == Operator::In).flat_map(|rule| rule.values().to_vec());
        let mut values = BTreeSet::from_iter(listed.map(Some));
        match key {
            ZONE if self.zones.is_empty() && values.is_empty() => values.extend([None]),
            ZONE => values.extend(self.zones.iter().cloned().map(Some)),
            CAPACITY_TYPE => values = [SPOT, "on-demand"].map(|value| Some(value.into())).into(),
            _ if values.is_empty() => {
                let above = |rule: &&Requirement| rule.values().first()?.parse::<i64>().ok()?.checked_add(1);
                let any = rules.iter().filter_map(above).chain([0]).map(|number| Name::from(number.to_string()));
                let selected = self.selected.get(key).into_iter().flatten().cloned();
                values.extend(selected.chain(any).map(Some).chain([None]));
            }
            _ => {}
        }

        let allows = |value: &Option<Name>| {
            let labels = value.iter().map(|value| (key.into(), value.clone())).collect();
            let is_lost = key == ZONE && value.as_ref().is_some_and(|zone| self.lost_zones.contains(zone));
            !is_lost && rules.iter().all(|rule| rule.matches(&labels))
        };
        values.into_iter().filter(allows).collect()
    }
}

fn is_unreachable(node: &Node) -> bool {
    node.condition("Ready").is_some_and(|ready| &*ready.reason == "NodeStatusUnknown")
}

fn list_selected(selector: Option<&NodeSelector>) -> impl Iterator<Item = (&str, &str)> {
    let terms = selector.into_iter().flat_map(|selector| &selector.node_selector_terms);
    let rules = terms.flat_map(|term| term.match_expressions.iter().flatten()).filter(|rule| rule.operator == "In");
    rules.flat_map(|rule| rule.values.iter().flatten().map(|value| (&*rule.key, &**value)))
}

fn list_selected_by(pod: &Pod) -> impl Iterator<Item = (&str, &str)> {
    let affinity = pod.spec.api.affinity.as_ref().and_then(|affinity| affinity.node_affinity.as_ref());
    let required = affinity.and_then(|affinity| affinity.required_during_scheduling_ignored_during_execution.as_ref());
    let exact = pod.spec.api.node_selector.iter().flatten().map(|(key, value)| (&**key, &**value));
    exact.chain(list_selected(required))
}

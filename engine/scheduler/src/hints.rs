//! Queueing hints: whether a cluster event could make a pod schedulable that a plugin rejected.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/events.go, EventsToRegister and the hint functions of
//! pkg/scheduler/framework/plugins/{nodeunschedulable,nodename,tainttoleration,nodeaffinity,nodeports,noderesources,
//! podtopologyspread,interpodaffinity,volumerestrictions,nodevolumelimits,volumebinding,volumezone,
//! dynamicresources}.
//! Differs: a deleted pod wakes another if it matches any term of their anti-affinity; v1.36 needs all terms to match.

use std::sync::Arc;

use super::cache::Cache;
use super::cache::node_info::NodeTerms;
use super::cache::pod_info::PodInfo;
use super::framework::{Plugin, Profile};
use super::plugins::fits_empty;
use objects::labels::Labels;
use objects::meta::{Key, Name};
use objects::pod_terms::tolerations::{Effect, Taint, UNSCHEDULABLE, tolerated};
use objects::pod_terms::{AffinityTerm, SpreadConstraint};
use objects::selector::Selector;

/// A change in the cluster that may make pods schedulable.
#[derive(Clone, Debug)]
pub enum ClusterEvent {
    /// A pod was bound to a node.
    PodPlaced(Arc<PodInfo>),
    /// The labels of a pod on a node changed, or its requests were reduced.
    PodChanged {
        old: Arc<PodInfo>,
        new: Arc<PodInfo>,
    },
    /// A pod left its node, or lost its nomination for a node.
    PodGone(Arc<PodInfo>),
    /// The unscheduled pod itself changed.
    Itself {
        old: Arc<PodInfo>,
        new: Arc<PodInfo>,
    },
    NodeAdded(Name, NodeTerms),
    /// The terms of a node changed.
    NodeChanged {
        name: Name,
        old: NodeTerms,
        new: NodeTerms,
    },
    /// A node was removed.
    NodeGone(NodeTerms),
    /// A claim was added or changed.
    ClaimChanged {
        key: Key,
        /// Whether it was added.
        added: bool,
    },
    /// A volume was added or changed.
    VolumeChanged {
        /// Whether it was added.
        added: bool,
        /// Whether its zones changed.
        moved: bool,
    },
    /// A storage class was added or changed.
    ClassChanged {
        /// Whether it was added.
        added: bool,
        /// Whether its allowed topologies changed.
        moved: bool,
        /// Whether its binding mode is WaitForFirstConsumer.
        waits: bool,
    },
    /// A CSINode was added, or one of its limits was raised.
    CsiNodeChanged {
        /// Whether it was added.
        added: bool,
    },
    /// A ResourceClaim was added, or its status changed. `frees`: it has given up devices.
    DeviceClaimChanged {
        key: Key,
        added: bool,
        frees: bool,
    },
    DeviceClassChanged {
        added: bool,
    },
    SliceChanged {
        added: bool,
    },
}

/// Plugins that filter each node independently of others.
const PER_NODE: [Plugin; 7] = [
    Plugin::NodeUnschedulable,
    Plugin::NodeName,
    Plugin::TaintToleration,
    Plugin::NodeAffinity,
    Plugin::NodePorts,
    Plugin::NodeResourcesFit,
    Plugin::DynamicResources,
];
const VOLUMES: [Plugin; 4] =
    [Plugin::VolumeRestrictions, Plugin::NodeVolumeLimits, Plugin::VolumeBinding, Plugin::VolumeZone];
const ACROSS_NODES: [Plugin; 2] = [Plugin::PodTopologySpread, Plugin::InterPodAffinity];

impl ClusterEvent {
    /// Upstream's name of the event, as shown in explanations.
    pub fn label(&self) -> &'static str {
        match self {
            ClusterEvent::PodPlaced(_) => "AssignedPodAdd",
            ClusterEvent::PodChanged { .. } => "AssignedPodUpdate",
            ClusterEvent::PodGone(_) => "AssignedPodDelete",
            ClusterEvent::Itself { .. } => "UnscheduledPodUpdate",
            ClusterEvent::NodeAdded(..) => "NodeAdd",
            ClusterEvent::NodeChanged { .. } => "NodeUpdate",
            ClusterEvent::NodeGone(_) => "NodeDelete",
            ClusterEvent::ClaimChanged { added: true, .. } => "PersistentVolumeClaimAdd",
            ClusterEvent::ClaimChanged { .. } => "PersistentVolumeClaimUpdate",
            ClusterEvent::VolumeChanged { added: true, .. } => "PersistentVolumeAdd",
            ClusterEvent::VolumeChanged { .. } => "PersistentVolumeUpdate",
            ClusterEvent::ClassChanged { added: true, .. } => "storage.k8s.io/StorageClassAdd",
            ClusterEvent::ClassChanged { .. } => "storage.k8s.io/StorageClassUpdate",
            ClusterEvent::CsiNodeChanged { added: true } => "storage.k8s.io/CSINodeAdd",
            ClusterEvent::CsiNodeChanged { .. } => "storage.k8s.io/CSINodeUpdate",
            ClusterEvent::DeviceClaimChanged { added: true, .. } => "resource.k8s.io/ResourceClaimAdd",
            ClusterEvent::DeviceClaimChanged { .. } => "resource.k8s.io/ResourceClaimUpdate",
            ClusterEvent::DeviceClassChanged { added: true } => "resource.k8s.io/DeviceClassAdd",
            ClusterEvent::DeviceClassChanged { .. } => "resource.k8s.io/DeviceClassUpdate",
            ClusterEvent::SliceChanged { added: true } => "resource.k8s.io/ResourceSliceAdd",
            ClusterEvent::SliceChanged { .. } => "resource.k8s.io/ResourceSliceUpdate",
        }
    }

    /// The plugins that registered for this event.
    pub(super) fn concerns(&self) -> Vec<Plugin> {
        match self {
            ClusterEvent::PodPlaced(_) | ClusterEvent::NodeGone(_) => ACROSS_NODES.to_vec(),
            ClusterEvent::PodChanged { .. } => [&ACROSS_NODES[..], &[Plugin::NodeResourcesFit]].concat(),
            ClusterEvent::PodGone(_) => {
                let alone =
                    [Plugin::NodePorts, Plugin::NodeResourcesFit, Plugin::VolumeRestrictions, Plugin::NodeVolumeLimits];
                [&alone[..], &ACROSS_NODES[..]].concat()
            }
            ClusterEvent::Itself { .. } => [&PER_NODE[..], &ACROSS_NODES[..]].concat(),
            ClusterEvent::NodeAdded(..) => [&PER_NODE[..], &VOLUMES[..], &ACROSS_NODES[..]].concat(),
            ClusterEvent::ClaimChanged { added: true, .. } => VOLUMES.to_vec(),
            ClusterEvent::CsiNodeChanged { .. } => vec![Plugin::NodeVolumeLimits],
            ClusterEvent::DeviceClassChanged { .. } => vec![Plugin::NodeResourcesFit, Plugin::DynamicResources],
            ClusterEvent::DeviceClaimChanged { .. } | ClusterEvent::SliceChanged { .. } => {
                vec![Plugin::DynamicResources]
            }
            ClusterEvent::ClaimChanged { .. }
            | ClusterEvent::VolumeChanged { .. }
            | ClusterEvent::ClassChanged { .. } => {
                vec![Plugin::VolumeBinding, Plugin::VolumeZone]
            }
            ClusterEvent::NodeChanged { old, new, .. } => {
                let mut plugins = Vec::new();
                if old.unschedulable && !new.unschedulable {
                    plugins.push(Plugin::NodeUnschedulable);
                }
                if old.taints != new.taints {
                    plugins.extend([Plugin::TaintToleration, Plugin::PodTopologySpread]);
                }
                if old.labels != new.labels {
                    plugins.extend([Plugin::NodeAffinity, Plugin::VolumeBinding, Plugin::VolumeZone]);
                    plugins.extend([Plugin::PodTopologySpread, Plugin::InterPodAffinity]);
                }
                if old.allocatable != new.allocatable || old.pods != new.pods {
                    plugins.push(Plugin::NodeResourcesFit);
                }
                if old.labels != new.labels || old.allocatable != new.allocatable {
                    plugins.push(Plugin::DynamicResources);
                }
                plugins.dedup();
                plugins
            }
        }
    }

    /// Whether `plugin`, which rejected `pod`, might accept it after this event.
    pub(super) fn helps(&self, plugin: Plugin, pod: &PodInfo, profile: &Profile, cache: &Cache) -> bool {
        let hint = Hint { pod, profile, cache };
        match plugin {
            Plugin::NodeUnschedulable => hint.unschedulable(self),
            Plugin::NodeName => {
                matches!(self, ClusterEvent::NodeAdded(name, _) if pod.terms().node_name.as_ref() == Some(name))
            }
            Plugin::TaintToleration => hint.taints(self),
            Plugin::NodeAffinity => hint.node_affinity(self),
            Plugin::NodePorts => hint.ports(self),
            Plugin::NodeResourcesFit => hint.fit(self),
            Plugin::PodTopologySpread => hint.spread(self),
            Plugin::InterPodAffinity => hint.pod_affinity(self),
            Plugin::VolumeRestrictions => hint.volume_restrictions(self),
            Plugin::NodeVolumeLimits => hint.volume_limits(self),
            Plugin::VolumeBinding => hint.volume_binding(self),
            Plugin::VolumeZone => hint.volume_zone(self),
            Plugin::DynamicResources => hint.devices(self),
            Plugin::Own(_) => true,
            _ => false,
        }
    }
}

struct Hint<'a> {
    pod: &'a PodInfo,
    profile: &'a Profile,
    cache: &'a Cache,
}

impl Hint<'_> {
    fn unschedulable(&self, event: &ClusterEvent) -> bool {
        match event {
            ClusterEvent::NodeAdded(_, node) => !node.unschedulable,
            ClusterEvent::NodeChanged { old, new, .. } => old.unschedulable && !new.unschedulable,
            ClusterEvent::Itself { old, new } => {
                let cordon = Taint { key: UNSCHEDULABLE.into(), value: "".into(), effect: Effect::NoSchedule };
                let tolerates = |pod: &PodInfo| tolerated(&cordon, &pod.terms().tolerations);
                !tolerates(old) && tolerates(new)
            }
            _ => false,
        }
    }

    fn taints(&self, event: &ClusterEvent) -> bool {
        let tolerates = |node: &NodeTerms| {
            node.taints.iter().all(|taint| !taint.effect.forbids() || tolerated(taint, &self.pod.terms().tolerations))
        };
        match event {
            ClusterEvent::NodeAdded(_, node) => tolerates(node),
            ClusterEvent::NodeChanged { old, new, .. } => !tolerates(old) && tolerates(new),
            ClusterEvent::Itself { old, new } => old.terms().tolerations != new.terms().tolerations,
            _ => false,
        }
    }

    fn node_affinity(&self, event: &ClusterEvent) -> bool {
        let args = &self.profile.args.node_affinity;
        let suits = |name: &Name, node: &NodeTerms| {
            let mut demands = self.pod.terms().required_nodes.iter().chain(&args.required);
            demands.all(|demand| demand.matches(name, &node.labels))
        };
        match event {
            ClusterEvent::NodeAdded(name, node) => suits(name, node),
            ClusterEvent::NodeChanged { name, old, new } => !suits(name, old) && suits(name, new),
            ClusterEvent::Itself { old, new } => old.terms().required_nodes != new.terms().required_nodes,
            _ => false,
        }
    }

    fn uses(&self, claim: &Key) -> bool {
        claim.namespace == *self.pod.namespace() && self.pod.claims().any(|own| own.key == *claim)
    }

    fn volume_restrictions(&self, event: &ClusterEvent) -> bool {
        match event {
            ClusterEvent::NodeAdded(..) => true,
            ClusterEvent::ClaimChanged { key, added } => *added && self.uses(key),
            ClusterEvent::PodGone(other) => {
                other.namespace() == self.pod.namespace()
                    && other.terms().claims.iter().any(|claim| self.pod.terms().claims.contains(claim))
            }
            _ => false,
        }
    }

    fn volume_limits(&self, event: &ClusterEvent) -> bool {
        match event {
            // Upstream, every new node brings a CSINode; here only those with limits do.
            ClusterEvent::CsiNodeChanged { .. } | ClusterEvent::NodeAdded(..) => true,
            ClusterEvent::ClaimChanged { key, added } => *added && self.uses(key),
            ClusterEvent::PodGone(other) => other.has_claims(),
            _ => false,
        }
    }

    fn volume_binding(&self, event: &ClusterEvent) -> bool {
        match event {
            ClusterEvent::NodeAdded(..) | ClusterEvent::VolumeChanged { .. } => true,
            ClusterEvent::NodeChanged { old, new, .. } => old.labels != new.labels,
            ClusterEvent::ClaimChanged { key, .. } => self.uses(key),
            ClusterEvent::ClassChanged { added, moved, .. } => *added || *moved,
            _ => false,
        }
    }

    fn volume_zone(&self, event: &ClusterEvent) -> bool {
        match event {
            ClusterEvent::NodeAdded(..) => true,
            ClusterEvent::NodeChanged { old, new, .. } => old.labels != new.labels,
            ClusterEvent::ClaimChanged { key, .. } => self.uses(key),
            ClusterEvent::VolumeChanged { added, moved } => *added || *moved,
            ClusterEvent::ClassChanged { added, waits, .. } => *added && *waits,
            _ => false,
        }
    }

    fn devices(&self, event: &ClusterEvent) -> bool {
        let concerns_pod = match event {
            ClusterEvent::DeviceClaimChanged { key, frees, .. } => *frees || self.has_device_claim(key),
            ClusterEvent::Itself { old, new } => old.device_claims != new.device_claims,
            _ => true,
        };
        concerns_pod && self.cache.devices.list_claims(self.pod).is_ok()
    }

    fn has_device_claim(&self, key: &Key) -> bool {
        let mut entries = self.pod.device_claims.iter().flat_map(|all| all.iter());
        entries.any(|entry| entry.get() == Some(&key.name)) && key.namespace == *self.pod.namespace()
            || self.cache.devices.find_extended_claim(self.pod.uid).is_some_and(|claim| claim.meta.key() == *key)
    }

    fn ports(&self, event: &ClusterEvent) -> bool {
        match event {
            ClusterEvent::NodeAdded(..) => true,
            ClusterEvent::PodGone(gone) => {
                let taken = &gone.terms().host_ports;
                self.pod.terms().host_ports.iter().any(|port| taken.iter().any(|other| port.conflicts(other)))
            }
            _ => false,
        }
    }

    fn fit(&self, event: &ClusterEvent) -> bool {
        let args = &self.profile.args.fit;
        let asked = &self.pod.terms().requests.effective;
        match event {
            ClusterEvent::PodGone(_) => true,
            ClusterEvent::PodChanged { old, new } | ClusterEvent::Itself { old, new } => {
                let old = &old.terms().requests.effective;
                let new = &new.terms().requests.effective;
                asked.cpu > 0 && new.cpu < old.cpu
                    || asked.memory > 0 && new.memory < old.memory
                    || asked.ephemeral > 0 && new.ephemeral < old.ephemeral
                    || asked.scalars.iter().any(|(name, _)| new.scalar(name) < old.scalar(name))
            }
            ClusterEvent::NodeAdded(_, node) => fits_empty(self.pod.terms(), args, node, &self.cache.devices),
            ClusterEvent::DeviceClassChanged { .. } => self.cache.devices.are_needed_by(self.pod),
            ClusterEvent::NodeChanged { old, new, .. } => {
                let before = &old.allocatable;
                let after = &new.allocatable;
                let more = new.pods > old.pods
                    || asked.cpu > 0 && after.cpu > before.cpu
                    || asked.memory > 0 && after.memory > before.memory
                    || asked.ephemeral > 0 && after.ephemeral > before.ephemeral
                    || asked.scalars.iter().any(|(name, _)| after.scalar(name) > before.scalar(name));
                more && fits_empty(self.pod.terms(), args, new, &self.cache.devices)
            }
            _ => false,
        }
    }

    fn spread(&self, event: &ClusterEvent) -> bool {
        let own = &self.pod.terms().spread;
        let default = if own.is_empty() { self.cache.owners.selector(self.pod) } else { None };
        let all: &[SpreadConstraint] = if default.is_some() { &self.profile.args.spread.defaults } else { own };
        let hard = || all.iter().filter(|constraint| constraint.hard);
        let selector = |constraint: &SpreadConstraint| -> Selector {
            default.clone().unwrap_or_else(|| constraint.selector_for(&self.pod.labels))
        };
        let here = |pod: &PodInfo| pod.namespace() == self.pod.namespace();
        let counts = |pod: &PodInfo| hard().any(|constraint| selector(constraint).matches(&pod.labels));
        let complete = |labels: &Labels| hard().all(|constraint| labels.contains_key(&constraint.topology_key));
        match event {
            ClusterEvent::PodPlaced(pod) | ClusterEvent::PodGone(pod) => here(pod) && counts(pod),
            ClusterEvent::PodChanged { old, new } | ClusterEvent::Itself { old, new } => {
                here(new)
                    && old.labels != new.labels
                    && hard().any(|constraint| {
                        let selector = selector(constraint);
                        selector.matches(&old.labels) != selector.matches(&new.labels)
                    })
            }
            ClusterEvent::NodeAdded(_, node) | ClusterEvent::NodeGone(node) => complete(&node.labels),
            ClusterEvent::NodeChanged { old, new, .. } => {
                let value = |node: &NodeTerms, key: &Name| node.labels.get(key).cloned();
                let moved = || hard().any(|c| value(old, &c.topology_key) != value(new, &c.topology_key));
                let taints = || old.taints != new.taints && hard().any(|constraint| constraint.honor_taints);
                (complete(&old.labels) || complete(&new.labels)) && (moved() || taints())
            }
            ClusterEvent::ClaimChanged { .. }
            | ClusterEvent::VolumeChanged { .. }
            | ClusterEvent::ClassChanged { .. }
            | ClusterEvent::CsiNodeChanged { .. }
            | ClusterEvent::DeviceClaimChanged { .. }
            | ClusterEvent::DeviceClassChanged { .. }
            | ClusterEvent::SliceChanged { .. } => false,
        }
    }

    fn pod_affinity(&self, event: &ClusterEvent) -> bool {
        let affinity = self.pod.terms().affinity.as_deref();
        let near = affinity.map_or(&[][..], |affinity| &affinity.required);
        let away = affinity.map_or(&[][..], |affinity| &affinity.required_anti);
        let means = |term: &AffinityTerm, pod: &PodInfo| self.cache.means(self.pod.namespace(), term, pod);
        let wanted = |pod: &PodInfo| !near.is_empty() && near.iter().all(|term| means(term, pod));
        let unwanted = |pod: &PodInfo| away.iter().any(|term| means(term, pod));
        // Whether `other` has anti-affinity to the pod.
        let has_anti_affinity = |other: &PodInfo| {
            let labels = self.cache.namespace_labels(self.pod.namespace());
            let terms = other.terms().affinity.as_ref().map_or(&[][..], |affinity| &affinity.required_anti);
            let own = self.pod.namespace();
            terms.iter().any(|term| term.matches(other.namespace(), own, labels, &self.pod.labels))
        };
        match event {
            ClusterEvent::PodPlaced(pod) => wanted(pod),
            ClusterEvent::PodGone(pod) => unwanted(pod) || has_anti_affinity(pod),
            ClusterEvent::PodChanged { old, new } => !wanted(old) && wanted(new) || unwanted(old) && !unwanted(new),
            ClusterEvent::Itself { old, new } => old.labels != new.labels,
            ClusterEvent::NodeAdded(_, node) => near.iter().all(|term| node.labels.contains_key(&term.topology_key)),
            ClusterEvent::NodeChanged { old, new, .. } => {
                let keys = near.iter().chain(away).map(|term| &term.topology_key);
                let moved = |key: &Name| old.labels.get(key) != new.labels.get(key);
                affinity.is_none() || keys.into_iter().any(moved)
            }
            ClusterEvent::NodeGone(_)
            | ClusterEvent::ClaimChanged { .. }
            | ClusterEvent::VolumeChanged { .. }
            | ClusterEvent::ClassChanged { .. }
            | ClusterEvent::CsiNodeChanged { .. }
            | ClusterEvent::DeviceClaimChanged { .. }
            | ClusterEvent::DeviceClassChanged { .. }
            | ClusterEvent::SliceChanged { .. } => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use objects::PodSpec;
    use serde_json::json;

    #[test]
    fn a_pod_with_claims_is_woken_by_what_concerns_them() {
        let volumes = json!([{"name": "v", "persistentVolumeClaim": {"claimName": "c"}}]);
        let spec = PodSpec::new(serde_json::from_value(json!({"containers": [], "volumes": volumes})).expect("a spec"));
        let pod = PodInfo::plain("ns", "p", 1, Labels::new(), spec);
        let profile = Profile::default();
        let cache = Cache::default();
        let woken = |event: ClusterEvent| {
            let concerned = event.concerns().into_iter();
            let helped = concerned.filter(|plugin| event.helps(*plugin, &pod, &profile, &cache));
            helped.filter(|plugin| VOLUMES.contains(plugin)).collect::<Vec<_>>()
        };
        let claim = |name: &str, added| ClusterEvent::ClaimChanged { key: Key::new("ns", name), added };
        assert_eq!(woken(claim("c", true)), VOLUMES);
        assert_eq!(woken(claim("c", false)), [Plugin::VolumeBinding, Plugin::VolumeZone]);
        assert_eq!(woken(claim("d", true)), []);
        let volume = |added, moved| ClusterEvent::VolumeChanged { added, moved };
        assert_eq!(woken(volume(false, false)), [Plugin::VolumeBinding]);
        assert_eq!(woken(volume(false, true)), [Plugin::VolumeBinding, Plugin::VolumeZone]);
        let class = |added, moved| ClusterEvent::ClassChanged { added, moved, waits: false };
        assert_eq!((woken(class(true, false)), woken(class(false, false))), (vec![Plugin::VolumeBinding], vec![]));
        assert_eq!(woken(ClusterEvent::PodGone(Arc::new(pod.clone()))), VOLUMES[..2]);
    }
}

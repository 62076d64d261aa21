//! Claims, volumes, storage classes and attach limits in the cache. What plugins need is extracted once per version.
//!
//! Changes that a pod's volume binding is about to make are assumed until the API server delivers a newer version of
//! the object.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/util/assumecache,
//! pkg/scheduler/framework/plugins/volumebinding/assume_cache.go, pkg/scheduler/backend/cache/snapshot.go
//! (IsPVCUsedByPods).
//! Left out, with the assumption `kind`: CSIDrivers, CSIStorageCapacities, VolumeAttributesClasses.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim};
use k8s_openapi::api::storage::v1::StorageClass;

use super::pod_info::PodInfo;
use objects::labels::{self, Labels};
use objects::pod_terms::node_selector::NodeTerm;
use objects::selector::{Operator, Requirement, Selector};
use objects::volume::{self, Claim, NOBODY, SELECTED_NODE, Volume, WAIT_FOR_FIRST_CONSUMER};
use objects::{Key, Name, Object, Resource, Uid, volume_limits};

/// All claims, volumes and storage classes.
#[derive(Clone, Debug, Default)]
pub struct Volumes {
    claims: BTreeMap<Key, Entry<ClaimInfo>>,
    volumes: BTreeMap<Name, Entry<VolumeInfo>>,
    /// Names of the volumes by storage class.
    by_class: BTreeMap<Name, BTreeSet<Name>>,
    classes: BTreeMap<Name, Arc<ClassInfo>>,
    /// Number of pods on nodes that use a claim.
    used: BTreeMap<Key, u32>,
    /// Maximum numbers of volumes by driver, for the nodes that have any.
    limits: BTreeMap<Name, Arc<[(Name, u32)]>>,
}

/// An object as last seen from the API server, and as a pod's binding is about to change it.
#[derive(Clone, Debug)]
struct Entry<T> {
    seen: Arc<T>,
    assumed: Option<Arc<T>>,
}

/// The fields of a PersistentVolumeClaim that plugins need.
#[derive(Clone, Debug)]
pub struct ClaimInfo {
    pub object: Claim,
    /// `spec.volumeName`.
    pub volume: Option<Name>,
    /// Whether the binding to that volume is complete.
    pub bound: bool,
    /// Whether its phase is `Lost`.
    pub lost: bool,
    /// Storage class, empty if it has none.
    pub class: Name,
    /// Requested storage. [bytes]
    pub requested: i64,
    /// Selects the volumes that may be bound. `None`: any.
    pub selector: Option<Selector>,
    /// The node for which its volume is to be provisioned.
    pub selected_node: Option<Name>,
    /// Whether its access mode is ReadWriteOncePod.
    pub one_pod: bool,
}

/// The fields of a PersistentVolume that plugins need.
#[derive(Clone, Debug)]
pub struct VolumeInfo {
    pub object: Volume,
    /// Capacity. [bytes]
    pub capacity: i64,
    /// Storage class, empty if it has none.
    pub class: Name,
    /// The claim in `spec.claimRef`, with the claim's uid once it is bound.
    pub claim: Option<(Key, Option<Uid>)>,
    /// The nodes that can access it. `None`: all.
    affinity: Option<Arc<[NodeTerm]>>,
    /// Its zones and regions: label of the node, possible values.
    pub zones: Vec<(Name, Vec<Name>)>,
    /// Whether its phase is `Available`.
    available: bool,
    /// Its CSI driver, and the driver's name for it.
    pub(crate) csi: Option<(Name, Name)>,
}

/// The fields of a StorageClass that plugins need.
#[derive(Clone, Debug)]
pub struct ClassInfo {
    /// Whether its binding mode is WaitForFirstConsumer.
    pub waits: bool,
    /// Whether it has a provisioner.
    pub provisions: bool,
    /// Node selectors of `allowedTopologies`, one of which must match. `None`: all nodes.
    pub topologies: Option<Arc<[Selector]>>,
    /// The CSI driver of its volumes.
    pub driver: Name,
}

impl ClaimInfo {
    pub fn of(claim: &Claim) -> ClaimInfo {
        let spec = claim.api.spec.as_ref();
        let phase = claim.api.status.as_ref().and_then(|status| status.phase.as_deref());
        let modes = spec.and_then(|spec| spec.access_modes.as_deref()).unwrap_or_default();
        let selector = spec.and_then(|spec| spec.selector.as_ref());
        ClaimInfo {
            volume: spec.and_then(|spec| spec.volume_name.as_deref()).filter(|name| !name.is_empty()).map(Name::from),
            bound: volume::fully_bound(claim),
            lost: phase == Some("Lost"),
            class: volume::class(&claim.meta, spec.and_then(|spec| spec.storage_class_name.as_deref())).into(),
            requested: volume::requested(&claim.api),
            selector: selector.map(|selector| Selector::from_label_selector(selector).unwrap_or(Selector::nothing())),
            selected_node: claim.meta.annotation(SELECTED_NODE).map(Name::from),
            one_pod: modes.iter().any(|mode| mode == "ReadWriteOncePod"),
            object: claim.clone(),
        }
    }

    pub fn key(&self) -> Key {
        self.object.meta.key()
    }
}

impl VolumeInfo {
    pub fn of(volume: &Volume) -> VolumeInfo {
        let spec = volume.api.spec.as_ref();
        let phase = volume.api.status.as_ref().and_then(|status| status.phase.as_deref());
        let required = spec.and_then(|spec| spec.node_affinity.as_ref()?.required.as_ref());
        let uid = || volume::claim_uid(volume).and_then(Uid::parse);
        VolumeInfo {
            capacity: volume::storage(spec.and_then(|spec| spec.capacity.as_ref())),
            class: volume::class(&volume.meta, spec.and_then(|spec| spec.storage_class_name.as_deref())).into(),
            claim: volume::claimed_by(volume).map(|key| (key, uid())),
            affinity: required.map(|required| required.node_selector_terms.iter().filter_map(NodeTerm::of).collect()),
            zones: zones(&volume.meta.labels),
            available: phase == Some("Available"),
            csi: volume_limits::driver_and_handle(&volume.api),
            object: volume.clone(),
        }
    }

    /// Whether a node with these labels can access the volume. Node fields are not matched.
    pub fn accessible_from(&self, labels: &Labels) -> bool {
        self.affinity.as_ref().is_none_or(|terms| terms.iter().any(|term| term.matches("", labels)))
    }

    /// Whether `spec.claimRef` refers to this claim.
    pub fn is_of(&self, claim: &ClaimInfo) -> bool {
        self.claim.as_ref().is_some_and(|(key, uid)| {
            *key.name == *claim.object.meta.name
                && *key.namespace == *claim.object.meta.namespace
                && uid.is_none_or(|uid| uid == claim.object.meta.uid)
        })
    }

    /// Whether it is large enough, has the right volume mode and is not being deleted.
    fn is_suitable(&self, claim: &ClaimInfo) -> bool {
        let own = self.object.api.spec.as_ref().and_then(|spec| spec.volume_mode.as_ref());
        let wanted = claim.object.api.spec.as_ref().and_then(|spec| spec.volume_mode.as_ref());
        self.capacity >= claim.requested && volume::mode(own) == volume::mode(wanted) && !self.object.meta.deleting()
    }

    /// Whether it can be bound to this claim, apart from the choice of the node.
    fn is_free_for(&self, claim: &ClaimInfo) -> bool {
        let own = self.object.api.spec.as_ref().and_then(|spec| spec.access_modes.as_deref()).unwrap_or_default();
        let wanted = claim.object.api.spec.as_ref().and_then(|spec| spec.access_modes.as_deref()).unwrap_or_default();
        self.claim.is_none()
            && self.available
            && claim.selector.as_ref().is_none_or(|selector| selector.matches(&self.object.meta.labels))
            && wanted.iter().all(|mode| own.contains(mode))
    }
}

/// Zones and regions in a volume's labels; several values are separated by `__`. A list with an empty value is ignored.
fn zones(own: &Labels) -> Vec<(Name, Vec<Name>)> {
    let keys = [labels::ZONE_BETA, labels::REGION_BETA, labels::ZONE, labels::REGION];
    let of = |key: &str| {
        let values: Vec<Name> = own.get(key)?.split("__").map(|value| value.trim().into()).collect();
        values.iter().all(|value: &Name| !value.is_empty()).then(|| (key.into(), values))
    };
    keys.into_iter().filter_map(of).collect()
}

impl ClassInfo {
    pub fn of(class: &StorageClass) -> ClassInfo {
        let topologies = class.allowed_topologies.as_deref().filter(|terms| !terms.is_empty());
        let term = |term: &k8s_openapi::api::core::v1::TopologySelectorTerm| {
            let expressions = term.match_label_expressions.as_deref().filter(|expressions| !expressions.is_empty())?;
            let requirement = |expression: &k8s_openapi::api::core::v1::TopologySelectorLabelRequirement| {
                Requirement::new(&expression.key, Operator::In, expression.values.iter().map(String::as_str)).ok()
            };
            expressions.iter().map(requirement).collect::<Option<Vec<_>>>().map(Selector::of)
        };
        ClassInfo {
            waits: class.volume_binding_mode.as_deref() == Some(WAIT_FOR_FIRST_CONSUMER),
            provisions: !class.provisioner.is_empty() && class.provisioner != NOBODY,
            driver: volume_limits::driver(&class.provisioner),
            topologies: topologies.map(|terms| terms.iter().filter_map(term).collect()),
        }
    }

    /// Whether a volume can be provisioned for a node with these labels.
    pub fn provisions_for(&self, labels: &Labels) -> bool {
        let allowed = |terms: &Arc<[Selector]>| terms.iter().any(|term| term.matches(labels));
        self.provisions && self.topologies.as_ref().is_none_or(allowed)
    }
}

impl<T> Entry<T> {
    fn latest(&self) -> &Arc<T> {
        self.assumed.as_ref().unwrap_or(&self.seen)
    }
}

impl Volumes {
    /// A claim with its assumed changes.
    pub fn claim(&self, key: &Key) -> Option<&Arc<ClaimInfo>> {
        self.claims.get(key).map(Entry::latest)
    }

    /// A claim as last seen from the API server.
    pub fn seen_claim(&self, key: &Key) -> Option<&Arc<ClaimInfo>> {
        self.claims.get(key).map(|entry| &entry.seen)
    }

    /// A volume with its assumed changes.
    pub fn volume(&self, name: &str) -> Option<&Arc<VolumeInfo>> {
        self.volumes.get(name).map(Entry::latest)
    }

    /// A volume as last seen from the API server.
    pub fn seen_volume(&self, name: &str) -> Option<&Arc<VolumeInfo>> {
        self.volumes.get(name).map(|entry| &entry.seen)
    }

    pub fn class(&self, name: &str) -> Option<&Arc<ClassInfo>> {
        self.classes.get(name)
    }

    /// The volumes that the claim could be bound to, apart from the choice of the node, smallest first. If a volume
    /// already refers to the claim, only that one.
    pub fn candidates(&self, claim: &ClaimInfo) -> Vec<&Arc<VolumeInfo>> {
        let of_class = self.by_class.get(&claim.class).into_iter().flatten();
        let mut all: Vec<_> =
            of_class.filter_map(|name| self.volume(name)).filter(|volume| volume.is_suitable(claim)).collect();
        if let Some(meant) = all.iter().find(|volume| volume.is_of(claim)) {
            return vec![*meant];
        }
        all.retain(|volume| volume.is_free_for(claim));
        all.sort_by_key(|volume| volume.capacity);
        all
    }

    /// Number of pods on nodes that use a claim.
    pub fn users(&self, key: &Key) -> u32 {
        self.used.get(key).copied().unwrap_or(0)
    }

    /// Counts the claims of a pod that was added to a node (`delta` 1) or removed (-1).
    pub(super) fn count(&mut self, pod: &PodInfo, delta: i32) {
        for name in &*pod.terms().claims {
            let key = Key { namespace: pod.namespace().clone(), name: name.clone() };
            let users = self.used.entry(key.clone()).or_default();
            *users = users.checked_add_signed(delta).unwrap_or_else(|| panic!("{} was no user of {key}", pod.key));
            if *users == 0 {
                self.used.remove(&key);
            }
        }
    }

    /// Sets a claim as seen from the API server. `None`: it was deleted.
    pub fn set_claim(&mut self, key: &Key, object: Option<&Object>) {
        match object.and_then(|object| object.as_resource::<PersistentVolumeClaim>()) {
            Some(claim) => {
                self.claims.insert(key.clone(), Entry { seen: Arc::new(ClaimInfo::of(claim)), assumed: None });
            }
            None => drop(self.claims.remove(key)),
        }
    }

    /// Sets a volume as seen from the API server. `None`: it was deleted.
    pub fn set_volume(&mut self, name: &Name, object: Option<&Object>) {
        if let Some(old) = self.volumes.remove(name)
            && let Some(names) = self.by_class.get_mut(&old.seen.class)
        {
            names.remove(name);
            if names.is_empty() {
                self.by_class.remove(&old.seen.class);
            }
        }
        if let Some(volume) = object.and_then(|object| object.as_resource::<PersistentVolume>()) {
            let seen = Arc::new(VolumeInfo::of(volume));
            self.by_class.entry(seen.class.clone()).or_default().insert(name.clone());
            self.volumes.insert(name.clone(), Entry { seen, assumed: None });
        }
    }

    /// Sets a class and returns the old one. `None`: it was deleted.
    pub fn set_class(&mut self, name: &Name, object: Option<&Object>) -> Option<Arc<ClassInfo>> {
        match object.and_then(|object| object.as_resource::<StorageClass>()) {
            Some(Resource { api, .. }) => self.classes.insert(name.clone(), Arc::new(ClassInfo::of(api))),
            None => self.classes.remove(name),
        }
    }

    /// Sets the attach limits of a node.
    pub fn set_limits(&mut self, node: &Name, limits: &[(Name, u32)]) {
        if limits.is_empty() {
            self.limits.remove(node);
        } else {
            self.limits.insert(node.clone(), limits.into());
        }
    }

    /// The maximum numbers of volumes on a node, by driver.
    pub(crate) fn limits(&self, node: &str) -> &[(Name, u32)] {
        self.limits.get(node).map_or(&[], |limits| limits)
    }

    pub(crate) fn has_limits(&self) -> bool {
        !self.limits.is_empty()
    }

    /// Assumes a change of a claim.
    pub fn assume_claim(&mut self, claim: &Claim) {
        if let Some(entry) = self.claims.get_mut(&claim.meta.key()) {
            entry.assumed = Some(Arc::new(ClaimInfo::of(claim)));
        }
    }

    /// Assumes a change of a volume.
    pub fn assume_volume(&mut self, volume: &Volume) {
        if let Some(entry) = self.volumes.get_mut(&volume.meta.name) {
            entry.assumed = Some(Arc::new(VolumeInfo::of(volume)));
        }
    }

    /// Drops the assumed change of a claim.
    pub fn restore_claim(&mut self, key: &Key) {
        if let Some(entry) = self.claims.get_mut(key) {
            entry.assumed = None;
        }
    }

    /// Drops the assumed change of a volume.
    pub fn restore_volume(&mut self, name: &str) {
        if let Some(entry) = self.volumes.get_mut(name) {
            entry.assumed = None;
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use serde_json::{Value, json};

    pub(crate) fn claim(volumes: &mut Volumes, name: &str, spec: Value) -> Arc<ClaimInfo> {
        let meta = json!({"name": name, "namespace": "ns", "annotations": spec["annotations"]});
        let object = json!({"metadata": meta, "spec": spec, "status": spec["status"]});
        let mut claim =
            Resource::<PersistentVolumeClaim>::new(serde_json::from_value(object).expect("a claim"), &|_| {});
        if spec["deleted"] == json!(true) {
            claim.meta.deletion = Some(objects::Deletion { at: kernel::Instant::START, grace: 0 });
        }
        let key = claim.meta.key();
        volumes.set_claim(&key, Some(&Object::PersistentVolumeClaim(claim)));
        volumes.claim(&key).expect("there").clone()
    }

    pub(crate) fn volume(volumes: &mut Volumes, name: &str, size: &str, mut spec: Value) {
        let labels = spec["labels"].take();
        spec["capacity"] = json!({"storage": size});
        let object =
            json!({"metadata": {"name": name, "labels": labels}, "spec": spec, "status": {"phase": "Available"}});
        let volume = Resource::<PersistentVolume>::new(serde_json::from_value(object).expect("a volume"), &|_| {});
        volumes.set_volume(&name.into(), Some(&Object::PersistentVolume(volume)));
    }

    pub(crate) fn class(volumes: &mut Volumes, name: &str, class: Value) {
        let mut object = class;
        object["metadata"] = json!({"name": name});
        let class = Resource::<StorageClass>::new(serde_json::from_value(object).expect("a class"), &|_| {});
        volumes.set_class(&name.into(), Some(&Object::StorageClass(class)));
    }

    fn names(volumes: &Volumes, claim: &ClaimInfo) -> Vec<String> {
        volumes.candidates(claim).iter().map(|volume| volume.object.meta.name.to_string()).collect()
    }

    #[test]
    fn the_smallest_that_fits_comes_first_and_one_that_is_meant_stands_alone() {
        let mut all = Volumes::default();
        let modes = json!(["ReadWriteOnce"]);
        for (name, size) in [("large", "9Gi"), ("small", "2Gi"), ("tiny", "1Gi")] {
            volume(&mut all, name, size, json!({"storageClassName": "local", "accessModes": modes}));
        }
        volume(&mut all, "other", "3Gi", json!({"storageClassName": "x", "accessModes": modes}));
        volume(&mut all, "mode", "3Gi", json!({"storageClassName": "local", "accessModes": ["ReadOnlyMany"]}));
        let spec = json!({
            "storageClassName": "local", "accessModes": modes, "resources": {"requests": {"storage": "2Gi"}},
        });
        let claim = claim(&mut all, "c", spec);
        assert_eq!(names(&all, &claim), ["small", "large"]);
        let small = all.volume("small").expect("there").object.clone();
        all.assume_volume(&volume::bound_to(&small, &Resource { meta: other(&claim), ..claim.object.clone() }));
        assert_eq!(names(&all, &claim), ["large"], "what is assumed to be another's is no choice");
        all.restore_volume("small");
        assert_eq!(names(&all, &claim), ["small", "large"]);
        let reference = json!({"namespace": "ns", "name": "c"});
        let meant = json!({"storageClassName": "local", "accessModes": modes, "claimRef": reference});
        volume(&mut all, "meant", "20Gi", meant);
        assert_eq!(names(&all, &claim), ["meant"]);
    }

    fn other(claim: &ClaimInfo) -> objects::ObjectMeta {
        objects::ObjectMeta { name: "other".into(), ..claim.object.meta.clone() }
    }

    #[test]
    fn a_class_makes_volumes_where_its_topologies_are() {
        let zone = |zone: &str| Labels::from([(labels::ZONE.into(), zone.into())]);
        let class = |class: Value| ClassInfo::of(&serde_json::from_value(class).expect("a class"));
        let terms = json!([{"matchLabelExpressions": [{"key": labels::ZONE, "values": ["a", "b"]}]}, {}]);
        let zonal = class(json!({"provisioner": "x.io/y", "allowedTopologies": terms}));
        assert!(zonal.provisions_for(&zone("b")) && !zonal.provisions_for(&zone("c")) && !zonal.waits);
        assert!(class(json!({"provisioner": "x.io/y"})).provisions_for(&zone("c")));
        assert!(!class(json!({"provisioner": NOBODY})).provisions_for(&zone("a")));
    }
}

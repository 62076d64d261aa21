//! Assumes a disk for one node where a change decides whether a rollout shares a claim.
//!
//! A missing StorageClass is assumed to allow sharing if the base shares any of its claims. But `Recreate` beside a
//! volume suggests a disk. The assumption must not turn that repair into an outage, or its revert into a gain.

use std::collections::{BTreeMap, BTreeSet};

use objects::Kind;
use references::{Graph, Manifest, ObjectId};
use serde_json::{Value, json};

use super::manifest::id;
use super::missing::mark_as_assumed;
use super::storage::{DISKS, IS_DEFAULT, find_assumed_storage, has_many_pods, shared_claims};
use super::{Derived, Stage, stage};
use crate::invented::name_object;

impl Derived {
    /// Returns whether there is such a claim.
    pub fn assume_disks(&mut self, change: &[&Value]) -> bool {
        let disks = invent_disks(&self.manifests, change);
        if disks.is_empty() {
            return false;
        }
        self.assumed.push("a claim that the rollouts of only one revision share is a disk for one node".to_owned());

        let names = BTreeSet::from_iter(disks.iter().map(id));
        self.manifests.retain(|manifest| !names.contains(&id(manifest)));
        let before_claims = self.manifests.partition_point(|manifest| stage(manifest) < Stage::Configuration);
        self.manifests.splice(before_claims..before_claims, disks);
        true
    }
}

fn invent_disks(manifests: &[Value], change: &[&Value]) -> Vec<Value> {
    let before = Vec::from_iter(manifests);
    let mut after = BTreeMap::new();
    after.extend(before.iter().chain(change).map(|manifest| (id(manifest), *manifest)));
    let after = Vec::from_iter(after.into_values());
    let [old_shared, new_shared] =
        [&before, &after].map(|all| shared_claims(all).into_iter().map(|it| Manifest(it).id()));
    let shared_once = &BTreeSet::from_iter(old_shared) ^ &BTreeSet::from_iter(new_shared);
    // Pods that share a claim all the time would not start on a disk.
    let of_one_pod = &list_claims_of_one_pod(&before) & &list_claims_of_one_pod(&after);

    let graph = Graph::of(manifests.iter().map(Manifest));
    let default = graph.manifests().iter().find(|it| it.annotation(IS_DEFAULT).text() == "true");
    let mut disks = Vec::new();
    for claim in shared_once.intersection(&of_one_pod).filter_map(|claim| graph.find(*claim)) {
        if let Some(storage) = find_assumed_storage(claim, default.map_or("", |class| class.name()), &graph)
            && storage.get("provisioner").text() != DISKS
        {
            disks.push(describe_disk(claim, storage));
        }
    }
    disks
}

fn list_claims_of_one_pod<'a>(manifests: &[&'a Value]) -> BTreeSet<ObjectId<'a>> {
    let mut has_one_pod = BTreeMap::new();
    for user in manifests {
        for claim in Manifest(user).list_mounted_claims() {
            has_one_pod.entry(claim).and_modify(|is_one| *is_one = false).or_insert(!has_many_pods(user));
        }
    }
    has_one_pod.retain(|_, is_one| *is_one);
    has_one_pod.into_keys().collect()
}

/// `storage` is the assumed volume of the claim, or its assumed class.
fn describe_disk(claim: Manifest<'_>, storage: Manifest<'_>) -> Value {
    if storage.kind() == Kind::PersistentVolume.name() {
        let mut volume = storage.0.clone();
        volume["spec"]["csi"]["driver"] = DISKS.into();
        return volume;
    }
    let name = format!("{}.{}", claim.name(), claim.namespace());
    let mut volume = name_object(Kind::PersistentVolume, "", &name);
    volume["spec"] = json!({
        "accessModes": claim.get("spec.accessModes").0,
        "capacity": claim.get("spec.resources.requests").0,
        "claimRef": {"name": claim.name(), "namespace": claim.namespace()},
        "csi": {"driver": DISKS, "volumeHandle": name},
        "storageClassName": storage.name(),
        "volumeMode": claim.get("spec.volumeMode").text_or("Filesystem"),
    });
    mark_as_assumed(&mut volume);
    volume
}

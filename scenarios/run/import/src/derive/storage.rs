//! The claims, classes and volumes that manifests expect to find in their cluster.

use std::collections::{BTreeMap, BTreeSet};

use objects::Kind;
use objects::drivers::{Reach, Reaches, find_reach};
use references::{Field, Graph, Manifest, ObjectId};
use serde_json::{Value, json};

use super::manifest::{Id, id, listed, qualified};
use crate::invented::name_object;
use crate::value::{annotation, kind, put};

pub(super) const IS_DEFAULT: &str = "storageclass.kubernetes.io/is-default-class";
/// The class of claims that name none.
const DEFAULT_CLASS: &str = "standard";
/// Drivers of assumed volumes. With `csi` in its name, one attaches a volume to one node at a time.
pub(super) const DISKS: &str = "stand-in.csi.wavetank.dev";
const FILE_SYSTEMS: &str = "stand-in.wavetank.dev";

fn claim_names(manifest: &Value) -> impl Iterator<Item = &str> {
    Manifest(manifest).list_mounted_claims().map(|claim| claim.name)
}

pub(super) fn has_many_pods(manifest: &Value) -> bool {
    kind(manifest) == "DaemonSet" || manifest["spec"]["replicas"].as_u64().is_some_and(|it| it > 1)
}

/// The claims that pods mount. One that several pods share is taken to allow that.
pub(super) fn invent_claims(manifests: &[Value]) -> Vec<Value> {
    let mut is_shared: BTreeMap<(&str, &str), bool> = BTreeMap::new();
    for manifest in manifests {
        let has_many = has_many_pods(manifest);
        for claim in claim_names(manifest) {
            is_shared.entry((id(manifest).1, claim)).and_modify(|shared| *shared = true).or_insert(has_many);
        }
    }

    let claim = |((namespace, name), is_shared)| {
        let mut claim = name_object(Kind::PersistentVolumeClaim, namespace, name);
        let mode = if is_shared { "ReadWriteMany" } else { "ReadWriteOnce" };
        claim["spec"] = json!({"accessModes": [mode], "resources": {"requests": {"storage": "10Gi"}}});
        claim
    };
    is_shared.into_iter().map(claim).collect()
}

/// The ReadWriteOnce claims that several pods mount at once, if only in a rollout. Manifests are assumed to work as
/// they are, and on disks these would not.
pub(super) fn shared_claims<'a>(all: &[&'a Value]) -> Vec<&'a Value> {
    let mut is_shared: BTreeMap<Id<'_>, bool> = BTreeMap::new();
    for manifest in all {
        let strategy = &manifest["spec"]["strategy"];
        let surge = &strategy["rollingUpdate"]["maxSurge"];
        let surges = kind(manifest) == "Deployment" && strategy["type"] != "Recreate" && surge != 0 && surge != "0%";
        for claim in claim_names(manifest) {
            let entry = is_shared.entry(("PersistentVolumeClaim", id(manifest).1, claim));
            entry.and_modify(|shared| *shared = true).or_insert(surges || has_many_pods(manifest));
        }
    }

    let is_for_one_node = |claim: &&Value| claim["spec"]["accessModes"] == json!(["ReadWriteOnce"]);
    all.iter().copied().filter(|it| is_shared.get(&id(it)) == Some(&true)).filter(is_for_one_node).collect()
}

/// The line about such claims, if storage is assumed for them.
pub(super) fn shared_storage(manifests: &[Value]) -> Option<String> {
    manifests.iter().find(|it| it["provisioner"] == FILE_SYSTEMS || it["spec"]["csi"]["driver"] == FILE_SYSTEMS)?;
    let names = listed(shared_claims(&Vec::from_iter(manifests)).into_iter().map(qualified))?;
    Some(format!(
        "two pods can mount {names} at once, as in a rollout; with a disk that attaches to one node, the second pod \
         would hang; add your StorageClass to the files to test that"
    ))
}

/// `None` if nothing is known about the provisioner, or the manifest is no StorageClass.
pub(super) fn find_reach_of_class(class: &Value, drivers: &Reaches) -> Option<Reach> {
    let fields = json!({"provisioner": class["provisioner"].as_str()?, "parameters": class["parameters"]});
    find_reach(&serde_json::from_value(fields).ok()?, drivers)
}

/// The line about classes of which it is not known whether their volumes stay in a zone.
pub(super) fn describe_free_volumes(manifests: &[Value], drivers: &Reaches) -> Option<String> {
    let has_claim = |it: &Value| kind(it) == "PersistentVolumeClaim" || it["spec"]["volumeClaimTemplates"].is_array();
    manifests.iter().find(|it| has_claim(it))?;
    let classes =
        manifests.iter().filter(|it| kind(it) == "StorageClass" && it["provisioner"] != objects::volume::NOBODY);
    let names = listed(classes.filter(|it| find_reach_of_class(it, drivers).is_none()).map(qualified))?;
    Some(format!(
        "a volume of {names} can follow its pod to any node; for disks that stay in their zone, add your StorageClass \
         to the files, or name its driver in `[cluster.storage.drivers]`"
    ))
}

/// The classes and volumes that claims name.
pub(super) fn invent_storage(manifests: &[&Value], all: &[&Value]) -> Vec<Value> {
    let claims = manifests.iter().flat_map(|manifest| Manifest(manifest).list_claim_templates()).map(|claim| claim.0);
    let by_hand = WrittenVolumes::of(all);
    let default = all.iter().find(|it| annotation(it, IS_DEFAULT) == "true").map(|it| id(it).2);
    let is_taken = all.iter().any(|it| id(it) == ("StorageClass", "", DEFAULT_CLASS));
    let default_name = default.unwrap_or(if is_taken { "default" } else { DEFAULT_CLASS });

    let shared: BTreeSet<Id<'_>> = shared_claims(manifests).into_iter().map(id).collect();
    let driver = |is_shared| if is_shared { FILE_SYSTEMS } else { DISKS };

    let mut wanted = Vec::new();
    let mut classes: BTreeMap<&str, bool> = BTreeMap::new();
    for claim in claims.filter(|claim| claim["spec"].is_object()) {
        let spec = &claim["spec"];
        let annotated = claim["metadata"]["annotations"]["volume.beta.kubernetes.io/storage-class"].as_str();
        let unnamed = if by_hand.has_volume_for(Field(claim), "") { "" } else { default_name };
        let class = annotated.or(spec["storageClassName"].as_str()).unwrap_or(unnamed);
        let is_shared = shared.contains(&id(claim));
        if !class.is_empty() && !by_hand.has_volume_for(Field(claim), class) {
            *classes.entry(class).or_default() |= is_shared;
        }

        if let Some(name) = spec["volumeName"].as_str().filter(|name| !name.is_empty()) {
            let mut volume = name_object(Kind::PersistentVolume, "", name);
            volume["spec"] = json!({"accessModes": spec["accessModes"], "capacity": spec["resources"]["requests"],
                "storageClassName": class, "csi": {"driver": driver(is_shared), "volumeHandle": name}});
            wanted.push(volume);
        }
    }

    for (name, is_shared) in classes {
        let mut class = name_object(Kind::StorageClass, "", name);
        class["provisioner"] = driver(is_shared).into();
        class["volumeBindingMode"] = "WaitForFirstConsumer".into();
        class["allowVolumeExpansion"] = true.into();
        if name == default_name {
            put(&mut class, &["metadata", "annotations", IS_DEFAULT], "true");
        }
        wanted.push(class);
    }
    wanted
}

/// The PersistentVolumes in the files. A claim that is meant for one of them needs no provisioner.
struct WrittenVolumes<'a> {
    /// The class of each, by its name.
    classes: BTreeMap<&'a str, &'a str>,
    /// The classes and access modes of those that no claim names.
    free: BTreeSet<(&'a str, &'a str)>,
}

impl<'a> WrittenVolumes<'a> {
    fn of(all: &[&'a Value]) -> Self {
        let named = BTreeSet::from_iter(all.iter().map(|claim| Manifest(claim).get("spec.volumeName").text()));
        let mut volumes = WrittenVolumes { classes: BTreeMap::new(), free: BTreeSet::new() };
        for volume in all.iter().map(|it| Manifest(it)).filter(|it| it.kind() == "PersistentVolume" && !it.is_assumed())
        {
            let class = volume.get("spec.storageClassName").text();
            volumes.classes.insert(volume.name(), class);
            if !named.contains(volume.name()) {
                volumes.free.extend(volume.get("spec.accessModes").items().map(|mode| (class, mode.text())));
            }
        }
        volumes
    }

    fn has_volume_for(&self, claim: Field<'a>, class: &'a str) -> bool {
        match claim.get("spec.volumeName").text() {
            "" => claim.get("spec.accessModes").items().all(|mode| self.free.contains(&(class, mode.text()))),
            name => self.classes.get(name) == Some(&class),
        }
    }
}

/// Whether the files have a volume of this class. Such a class may well have no provisioner.
pub(super) fn has_written_volume(class: &str, all: &[&Value]) -> bool {
    WrittenVolumes::of(all).classes.values().any(|own| *own == class)
}

/// Keeps an assumed default class from the claims that name a volume without a class. They would no longer bind.
pub(super) fn keep_claims_classless(manifests: &mut [Value], around: &[&Value]) {
    let all = Vec::from_iter(manifests.iter().chain(around.iter().copied()));
    if all.iter().any(|it| annotation(it, IS_DEFAULT) == "true" && !Manifest(it).is_assumed()) {
        return;
    }
    let classes = WrittenVolumes::of(&all).classes.into_iter();
    let classless = BTreeSet::from_iter(classes.filter(|(_, class)| class.is_empty()).map(|(name, _)| name.to_owned()));
    for claim in manifests.iter_mut().filter(|it| kind(it) == "PersistentVolumeClaim") {
        let spec = Manifest(claim).get("spec");
        if !spec.get("storageClassName").is_set() && classless.contains(spec.get("volumeName").text()) {
            put(claim, &["spec", "storageClassName"], "");
        }
    }
}

/// The volume that a claim names, or else its class, if that is assumed. `default` is the default class.
pub(super) fn find_assumed_storage<'a>(
    claim: Manifest<'a>,
    default: &'a str,
    graph: &Graph<'a>,
) -> Option<Manifest<'a>> {
    let storage = match claim.get("spec.volumeName").text() {
        "" => {
            let name = claim.get("spec.storageClassName").0.as_str().unwrap_or(default);
            ObjectId { kind: "StorageClass", namespace: "", name }
        }
        name => ObjectId { kind: "PersistentVolume", namespace: "", name },
    };
    if graph.is_assumed(storage) { graph.find(storage) } else { None }
}

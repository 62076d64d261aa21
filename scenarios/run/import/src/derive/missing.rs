//! The objects that manifests expect to find in their cluster.

use std::collections::{BTreeMap, BTreeSet};

use objects::Kind;
use objects::drivers::{Reach, Reaches, find_reach};
use serde_json::{Value, json};

use super::manifest::{Id, id, is_custom, listed, qualified, template};
use crate::infer::manifests::{OWN_NAMESPACES, ordered_secret};
use crate::infer::references::{Want, object, references};
use crate::value::{annotation, kind, list, map, put, text};

pub(super) const IS_DEFAULT: &str = "storageclass.kubernetes.io/is-default-class";
/// The class of claims that name none.
const DEFAULT_CLASS: &str = "standard";
/// Drivers of assumed volumes. With `csi` in its name, one attaches a volume to one node at a time.
const DISKS: &str = "stand-in.csi.wavetank.dev";
const FILE_SYSTEMS: &str = "stand-in.wavetank.dev";
const OWN_PRIORITIES: [&str; 2] = ["system-cluster-critical", "system-node-critical"];

/// What `manifests` refer to, and neither they nor `around` have.
pub(super) fn missing(manifests: &[Value], around: &[&Value]) -> Vec<Value> {
    let all: Vec<&Value> = manifests.iter().chain(around.iter().copied()).collect();
    let mut present: BTreeSet<Id<'_>> = all.iter().map(|it| id(it)).collect();
    present.extend(OWN_NAMESPACES.map(|name| ("Namespace", "", name)));
    present.extend(OWN_PRIORITIES.map(|name| ("PriorityClass", "", name)));

    let namespaces: BTreeSet<&str> = manifests.iter().map(|it| id(it).1).filter(|it| !it.is_empty()).collect();
    let mut wanted: Vec<Value> = namespaces.into_iter().map(|name| named(Kind::Namespace, "", name)).collect();
    wanted.extend(referenced(manifests));
    wanted.extend(claims(manifests));
    wanted.retain(|it| !present.contains(&id(it)));

    let storage = storage(&Vec::from_iter(manifests.iter().chain(&wanted)), &all);
    wanted.extend(storage.into_iter().filter(|it| !present.contains(&id(it))));
    wanted
}

/// Gives Secrets without data the keys that pods read: an operator or a hook fills them.
pub(super) fn fill_empty_secrets(manifests: &mut [Value]) {
    let wanted = referenced(manifests);
    let wanted: BTreeMap<Id<'_>, &Value> = wanted.iter().map(|it| (id(it), &it["data"])).collect();
    let is_empty = |it: &Value| map(&it["data"]).chain(map(&it["stringData"])).next().is_none();
    for secret in manifests.iter_mut().filter(|it| kind(it) == "Secret" && is_empty(it)) {
        if let Some(data) = wanted.get(&id(secret)).map(|data| (*data).clone()) {
            secret["data"] = data;
        }
    }
}

/// Whether something among `others` may create a missing Secret or ConfigMap: a role allows it, or a custom resource
/// names it.
pub(super) fn has_maker(missing: &Value, others: &[&Value]) -> bool {
    let (of, namespace, name) = id(missing);
    let resource = format!("{}s", of.to_lowercase());
    let has = |words: &Value, word: &str| list(words).iter().any(|it| it == word);
    let allows = |rule: &Value| has(&rule["resources"], &resource) && has(&rule["verbs"], "create");

    others.iter().any(|other| match id(other) {
        ("Role", there, _) if there != namespace => false,
        ("Role" | "ClusterRole", ..) => list(&other["rules"]).iter().any(allows),
        _ if of == "Secret" => ordered_secret(other) == Some((namespace, name)),
        (.., its) => is_custom(other) && its == name,
    })
}

fn named(kind: Kind, namespace: &str, name: &str) -> Value {
    with_kind(kind, object(kind, namespace, name, &Want::default()))
}

fn with_kind(kind: Kind, mut object: Value) -> Value {
    object["apiVersion"] = kind.api_version().into();
    object["kind"] = kind.name().into();
    object
}

/// The ConfigMaps, Secrets, ServiceAccounts and classes that pods name.
fn referenced(manifests: &[Value]) -> Vec<Value> {
    let mut wants: BTreeMap<(Kind, &str, &str), Want> = BTreeMap::new();
    for manifest in manifests {
        let Some(spec) = template(manifest).map(|it| &it["spec"]) else { continue };
        for one in references(spec).into_iter().filter(|it| (it.kind, it.name) != (Kind::ServiceAccount, "default")) {
            let namespace = if one.kind.namespaced() { id(manifest).1 } else { "" };
            let want = wants.entry((one.kind, namespace, one.name)).or_default();
            want.keys.extend(one.keys.into_iter().map(str::to_owned));
        }
    }
    wants.into_iter().map(|((kind, of, name), want)| with_kind(kind, object(kind, of, name, &want))).collect()
}

fn volumes(manifest: &Value) -> &[Value] {
    template(manifest).map_or(&[], |it| list(&it["spec"]["volumes"]))
}

fn claim_names(manifest: &Value) -> impl Iterator<Item = &str> {
    volumes(manifest).iter().filter_map(|it| it["persistentVolumeClaim"]["claimName"].as_str())
}

fn has_many_pods(manifest: &Value) -> bool {
    kind(manifest) == "DaemonSet" || manifest["spec"]["replicas"].as_u64().is_some_and(|it| it > 1)
}

/// The claims that pods mount. One that several pods share is taken to allow that.
fn claims(manifests: &[Value]) -> Vec<Value> {
    let mut is_shared: BTreeMap<(&str, &str), bool> = BTreeMap::new();
    for manifest in manifests {
        let has_many = has_many_pods(manifest);
        for claim in claim_names(manifest) {
            is_shared.entry((id(manifest).1, claim)).and_modify(|shared| *shared = true).or_insert(has_many);
        }
    }

    let claim = |((namespace, name), is_shared)| {
        let mut claim = named(Kind::PersistentVolumeClaim, namespace, name);
        let mode = if is_shared { "ReadWriteMany" } else { "ReadWriteOnce" };
        claim["spec"] = json!({"accessModes": [mode], "resources": {"requests": {"storage": "10Gi"}}});
        claim
    };
    is_shared.into_iter().map(claim).collect()
}

/// The ReadWriteOnce claims that several pods mount at once, if only in a rollout. Manifests are assumed to work as
/// they are, and on disks these would not.
fn shared_claims<'a>(all: &[&'a Value]) -> Vec<&'a Value> {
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
fn storage(manifests: &[&Value], all: &[&Value]) -> Vec<Value> {
    let claims = manifests.iter().flat_map(|&manifest| {
        let ephemeral = volumes(manifest).iter().map(|it| &it["ephemeral"]["volumeClaimTemplate"]);
        let own = Some(manifest).filter(|it| kind(it) == "PersistentVolumeClaim");
        list(&manifest["spec"]["volumeClaimTemplates"]).iter().chain(ephemeral).chain(own)
    });
    // Claims of these classes are meant for the volumes in the files.
    let by_hand = all.iter().filter(|it| kind(it) == "PersistentVolume");
    let by_hand: BTreeSet<&str> = by_hand.map(|it| text(&it["spec"]["storageClassName"])).collect();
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
        let unnamed = if by_hand.contains("") { "" } else { default_name };
        let class = annotated.or(spec["storageClassName"].as_str()).unwrap_or(unnamed);
        let is_shared = shared.contains(&id(claim));
        if !class.is_empty() && !by_hand.contains(class) {
            *classes.entry(class).or_default() |= is_shared;
        }

        if let Some(name) = spec["volumeName"].as_str().filter(|name| !name.is_empty()) {
            let mut volume = named(Kind::PersistentVolume, "", name);
            volume["spec"] = json!({"accessModes": spec["accessModes"], "capacity": spec["resources"]["requests"],
                "storageClassName": class, "csi": {"driver": driver(is_shared), "volumeHandle": name}});
            wanted.push(volume);
        }
    }

    for (name, is_shared) in classes {
        let mut class = named(Kind::StorageClass, "", name);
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

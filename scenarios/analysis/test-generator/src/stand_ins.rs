//! What the manifests expect to find in the cluster: namespaces, classes and definitions.
//!
//! Missing ConfigMaps and ServiceAccounts stay missing, because they usually are errors of the manifests.

use std::collections::{BTreeMap, BTreeSet};

use api::json::{list, name, text};
use import::CustomKind;
use serde_json::{Value, json};

use crate::application::{Application, custom_version, kind_and_name, namespace, target};
use crate::project::Project;
use crate::text::joined;

const DEFAULT_CLASS: &str = "storageclass.kubernetes.io/is-default-class";

pub(crate) fn for_cluster(application: &Application<'_>, project: &Project, notes: &mut Vec<String>) -> Vec<Value> {
    // Also the namespaces and definitions that the manifests have, so that the order of their files does not matter.
    let used: BTreeSet<&str> = application.objects.iter().map(namespace).collect();
    let mut objects: Vec<Value> = used
        .into_iter()
        .filter(|name| !["default", "kube-system", "kube-public"].contains(name))
        .map(|name| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}))
        .collect();

    // A saved cluster has the real ones.
    if !project.sets_any(&["from"]) {
        objects.extend(definitions(application));
        objects.extend(storage_classes(application, project));
        objects.extend(classes_of_pods(application));

        let secrets = joined(import::missing_secrets(application.objects).iter().map(kind_and_name), ", ");
        if !secrets.is_empty() {
            notes.push(format!(
                "the manifests use {secrets} without defining them; the tests create placeholders with the same names"
            ));
        }
    }

    let own: BTreeSet<String> = application.objects.iter().map(target).collect();
    let assumed = joined(objects.iter().filter(|object| !own.contains(&target(object))).map(kind_and_name), ", ");
    if !assumed.is_empty() {
        notes.push(format!("these objects are assumed to be in the cluster (see lib/cluster.yaml): {assumed}"));
    }
    objects
}

fn definitions(application: &Application<'_>) -> Vec<Value> {
    let mut kinds: BTreeMap<(&str, &str), BTreeSet<&str>> = BTreeMap::new();
    for object in application.objects {
        if let Some((group, version)) = custom_version(object) {
            kinds.entry((group, text(object, "/kind"))).or_default().insert(version);
        }
    }
    kinds.into_iter().map(|((group, kind), versions)| definition(application, group, kind, &versions)).collect()
}

/// A CustomResourceDefinition that accepts any content.
fn definition(application: &Application<'_>, group: &str, kind: &str, versions: &BTreeSet<&str>) -> Value {
    let mut specs = application.of_kind("CustomResourceDefinition").map(|definition| &definition["spec"]);
    let own = specs.find(|spec| spec["group"] == group && spec["names"]["kind"] == kind);
    let plural = own.map_or_else(|| format!("{}s", kind.to_lowercase()), |spec| text(spec, "/names/plural").to_owned());
    let scope = own.map_or("Namespaced", |spec| text(spec, "/scope"));
    CustomKind { group, kind, plural: &plural, scope }.define(versions.iter().copied())
}

fn storage_classes(application: &Application<'_>, project: &Project) -> Vec<Value> {
    let templates = application.workloads.iter().flat_map(|workload| {
        let volumes = list(workload.pod, "/spec/volumes").iter();
        let ephemeral = volumes.filter_map(|volume| volume.pointer("/ephemeral/volumeClaimTemplate"));
        list(workload.object, "/spec/volumeClaimTemplates").iter().chain(ephemeral)
    });
    let claims = application.of_kind("PersistentVolumeClaim").chain(templates);

    // `None` is the default class.
    let mut missing: BTreeSet<Option<&str>> = claims.map(|claim| claim["spec"]["storageClassName"].as_str()).collect();
    missing.remove(&Some(""));
    for volume in application.of_kind("PersistentVolume") {
        missing.remove(&volume["spec"]["storageClassName"].as_str());
    }
    for class in application.of_kind("StorageClass") {
        let is_default = class["metadata"]["annotations"][DEFAULT_CLASS] == "true";
        missing.retain(|wanted| wanted.map_or(!is_default, |wanted| wanted != name(class)));
    }
    if project.cluster.get("like").is_some_and(|like| like != "kubeadm") {
        missing.retain(|wanted| wanted.is_some_and(|wanted| wanted != "standard"));
    }

    let class = |name: Option<&str>| {
        let default = || json!({"name": "default-stand-in", "annotations": {DEFAULT_CLASS: "true"}});
        let metadata = name.map_or_else(default, |name| json!({"name": name}));
        json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": metadata,
            "provisioner": "wavetank.dev/stand-in", "volumeBindingMode": "WaitForFirstConsumer"})
    };
    missing.into_iter().map(class).collect()
}

fn classes_of_pods(application: &Application<'_>) -> Vec<Value> {
    let missing = |kind: &'static str, field: &str| {
        let named = application.workloads.iter().filter_map(|workload| workload.pod["spec"][field].as_str());
        let named = named.filter(|class| !class.is_empty() && !class.starts_with("system-"));
        BTreeSet::from_iter(named.filter(|class| application.of_kind(kind).all(|own| name(own) != *class)))
    };

    let priorities = missing("PriorityClass", "priorityClassName").into_iter().map(|name| {
        json!({"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": name}, "value": 0})
    });
    let runtimes = missing("RuntimeClass", "runtimeClassName").into_iter().map(|name| {
        json!({"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": name}, "handler": "runc"})
    });
    priorities.chain(runtimes).collect()
}

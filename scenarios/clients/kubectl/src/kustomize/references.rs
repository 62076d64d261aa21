//! References from one object to another by name, which follow when the name changes.
//!
//! Models: sigs.k8s.io/kustomize v5.8.1 api/internal/konfig/builtinpluginconsts/namereference.go,
//! api/filters/nameref/nameref.go.
//! Left out, with an error: references in annotations; a choice among objects that had the same name in several
//! namespaces.

use api::json::{name, namespace, text};
use serde_json::Value;

use super::Item;
use crate::errors::Failure;

/// Fields of a pod's spec, with the kind they refer to.
const OF_PODS: &[(&str, &str)] = &[
    ("volumes/configMap/name", "ConfigMap"),
    ("volumes/projected/sources/configMap/name", "ConfigMap"),
    ("containers/env/valueFrom/configMapKeyRef/name", "ConfigMap"),
    ("containers/envFrom/configMapRef/name", "ConfigMap"),
    ("initContainers/env/valueFrom/configMapKeyRef/name", "ConfigMap"),
    ("initContainers/envFrom/configMapRef/name", "ConfigMap"),
    ("volumes/secret/secretName", "Secret"),
    ("volumes/projected/sources/secret/name", "Secret"),
    ("containers/env/valueFrom/secretKeyRef/name", "Secret"),
    ("containers/envFrom/secretRef/name", "Secret"),
    ("initContainers/env/valueFrom/secretKeyRef/name", "Secret"),
    ("initContainers/envFrom/secretRef/name", "Secret"),
    ("imagePullSecrets/name", "Secret"),
    ("serviceAccountName", "ServiceAccount"),
    ("volumes/persistentVolumeClaim/claimName", "PersistentVolumeClaim"),
    ("priorityClassName", "PriorityClass"),
];

/// Fields of other kinds: kind, path, kind they refer to. An empty one stands beside the name.
const OF_KINDS: &[(&str, &str, &str)] = &[
    ("HorizontalPodAutoscaler", "spec/scaleTargetRef", ""),
    ("RoleBinding", "roleRef", ""),
    ("ClusterRoleBinding", "roleRef", ""),
    ("RoleBinding", "subjects", ""),
    ("ClusterRoleBinding", "subjects", ""),
    ("StatefulSet", "spec/serviceName", "Service"),
    ("Ingress", "spec/rules/http/paths/backend/service/name", "Service"),
    ("Ingress", "spec/defaultBackend/service/name", "Service"),
    ("Ingress", "spec/tls/secretName", "Secret"),
    ("Ingress", "spec/ingressClassName", "IngressClass"),
    ("ValidatingWebhookConfiguration", "webhooks/clientConfig/service/name", "Service"),
    ("MutatingWebhookConfiguration", "webhooks/clientConfig/service/name", "Service"),
    ("APIService", "spec/service/name", "Service"),
    ("ServiceAccount", "imagePullSecrets/name", "Secret"),
    ("PersistentVolumeClaim", "spec/volumeName", "PersistentVolume"),
    ("PersistentVolumeClaim", "spec/storageClassName", "StorageClass"),
    ("PersistentVolume", "spec/storageClassName", "StorageClass"),
    ("StatefulSet", "spec/volumeClaimTemplates/spec/storageClassName", "StorageClass"),
    ("Role", "rules/resourceNames", "ConfigMap"),
    ("Role", "rules/resourceNames", "Secret"),
    ("ClusterRole", "rules/resourceNames", "ConfigMap"),
    ("ClusterRole", "rules/resourceNames", "Secret"),
];

/// An object that can be referred to.
struct Target {
    kind: String,
    name: String,
    namespace: String,
    earlier: Vec<String>,
}

/// Makes all references name the objects as they are called now.
pub(super) fn follow(items: &mut [Item]) -> Result<(), Failure> {
    let targets: Vec<Target> = items
        .iter()
        .map(|item| Target {
            kind: item.kind().into(),
            name: name(&item.object).into(),
            namespace: namespace(&item.object).into(),
            earlier: item.earlier.clone(),
        })
        .collect();
    for item in items {
        let kind = item.kind().to_string();
        let pods = match kind.as_str() {
            "Pod" => "spec",
            "PodTemplate" => "template/spec",
            "CronJob" => "spec/jobTemplate/spec/template/spec",
            _ => "spec/template/spec",
        };
        check_annotations(item, &targets)?;

        let place = namespace(&item.object).to_owned();
        let of_pods = OF_PODS.iter().map(|(path, target)| (format!("{pods}/{path}"), target));
        let own = OF_KINDS.iter().filter(|(of, ..)| *of == kind).map(|(_, path, target)| (path.to_string(), target));
        let mut ambiguous = None;
        for (path, target) in of_pods.chain(own) {
            visit(&mut item.object, &path, &mut |value| {
                if value.as_str().is_some_and(|called| is_ambiguous(target, called, &place, &targets)) {
                    ambiguous = Some(format!("{target} {value}"));
                }
                update(value, target, &targets);
            });
        }
        if let Some(object) = ambiguous {
            return Err(Failure::message(format!(
                "a reference to {object}, which several namespaces have, is not simulated"
            )));
        }
    }
    Ok(())
}

/// Whether [`find`] misses the object in the namespace of the reference for one with another name.
fn is_ambiguous(kind: &str, called: &str, place: &str, targets: &[Target]) -> bool {
    let mut near = targets.iter().filter(|target| target.namespace == place);
    let meant = near.find_map(|target| find(kind, called, std::slice::from_ref(target)));
    meant
        .zip(find(kind, called, targets))
        .is_some_and(|(meant, found)| found.namespace != place && found.name != meant.name)
}

/// Refuses an annotation of an Ingress that kustomize would change with the name of its object.
fn check_annotations(item: &Item, targets: &[Target]) -> Result<(), Failure> {
    for (annotation, kind) in [
        ("ingress.kubernetes.io/auth-secret", "Secret"),
        ("nginx.ingress.kubernetes.io/auth-secret", "Secret"),
        ("nginx.ingress.kubernetes.io/auth-tls-secret", "Secret"),
        ("nginx.ingress.kubernetes.io/fastcgi-params-configmap", "ConfigMap"),
    ] {
        if let Some(called) = item.object["metadata"]["annotations"][annotation].as_str()
            && item.kind() == "Ingress"
            && find(kind, called, targets).is_some_and(|target| target.name != called)
        {
            return Err(Failure::message(format!(
                "renaming the {kind} in the annotation {annotation} is not simulated"
            )));
        }
    }
    Ok(())
}

/// Calls `change` with each value at a path; lists stand for all their elements.
fn visit(value: &mut Value, path: &str, change: &mut dyn FnMut(&mut Value)) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| visit(item, path, change)),
        value if path.is_empty() => change(value),
        Value::Object(map) => {
            let (first, rest) = path.split_once('/').unwrap_or((path, ""));
            if let Some(inner) = map.get_mut(first) {
                visit(inner, rest, change);
            }
        }
        _ => {}
    }
}

fn update(value: &mut Value, kind: &str, targets: &[Target]) {
    if value.is_object() {
        let (kind, called) = (text(value, "/kind").to_string(), text(value, "/name").to_string());
        if let Some(target) = find(&kind, &called, targets) {
            value["name"] = target.name.as_str().into();
            if kind == "ServiceAccount" && !target.namespace.is_empty() {
                value["namespace"] = target.namespace.as_str().into();
            }
        }
    } else if let Some(target) = value.as_str().and_then(|called| find(kind, called, targets)) {
        *value = target.name.as_str().into();
    }
}

/// The object that has this name, or had it last.
fn find<'a>(kind: &str, called: &str, targets: &'a [Target]) -> Option<&'a Target> {
    let mut of_kind = targets.iter().filter(|target| target.kind == kind);
    let now = of_kind.clone().find(|target| target.name == called);
    now.or_else(|| of_kind.find(|target| target.earlier.iter().any(|earlier| earlier == called)))
}

//! The tables against the Kubernetes schema and the engine's source.

use std::path::Path;

use k8s_openapi::api::apps::v1 as apps;
use k8s_openapi::api::core::v1 as core;
use k8s_openapi::api::node::v1::RuntimeClass;
use k8s_openapi::api::storage::v1 as storage;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1 as extensions;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use wavetank_engine::objects::Kind;

use super::*;

#[test]
fn fields_are_named_once_and_defaults_are_silent() {
    let pod = json!({
        "securityContext": {"runAsUser": 1000, "sysctls": [{"name": "a", "value": "1"}]}, "dnsPolicy": "ClusterFirst", "hostIPC": true,
        "containers": [{"name": "a", "securityContext": {"runAsUser": 7}}, {"name": "b", "securityContext": {}}],
        "volumes": [{"name": "x", "nfs": {"server": "s", "path": "/"}}, {"name": "y", "emptyDir": {}}],
    });
    let web = of("deployments", "deployment/web", &json!({"spec": {"template": {"spec": pod}}})).unwrap();
    assert_eq!(web.fields, ["hostIPC", "securityContext.sysctls", "volumes.nfs"]);
    assert_eq!(
        web.text(),
        "hostIPC, securityContext.sysctls and volumes.nfs of deployment/web have no effect in the simulator"
    );
    assert_eq!(of("configmaps", "configmap/a", &json!({"data": {"hostIPC": "x"}})), None);
    assert_eq!(of("deployments", "deployment/web", &json!({"spec": {"replicas": 3}})), None);
    let policy = of("networkpolicies", "networkpolicy/deny", &json!({"spec": {}})).unwrap();
    assert_eq!(policy.text(), "networkpolicy/deny is only stored in the simulator: it blocks no traffic");
}

/// Whether a type knows a field at the path: it does if the field is still there after reading and writing.
fn knows<T: DeserializeOwned + Serialize>(base: &Value, path: &str) -> bool {
    let steps: Vec<&str> = path.split('.').collect();
    let candidates = [json!(true), json!("1"), json!(1), json!([{"name": "a"}]), json!([]), json!(["a"]), json!({})];
    candidates.into_iter().any(|leaf| {
        let mut object = base.clone();
        set(&mut object, &steps, &leaf);
        let read = serde_json::from_value::<T>(object).ok().and_then(|read| serde_json::to_value(read).ok());
        read.is_some_and(|read| has(&read, &steps))
    })
}

fn set(value: &mut Value, steps: &[&str], leaf: &Value) {
    let Some((step, rest)) = steps.split_first() else { return *value = leaf.clone() };
    let next = match step.strip_suffix("[]") {
        Some(list) => match &mut value[list] {
            Value::Array(items) => &mut items[0],
            other => {
                *other = json!([{}]);
                &mut other[0]
            }
        },
        None => &mut value[*step],
    };
    set(next, rest, leaf);
}

fn has(value: &Value, steps: &[&str]) -> bool {
    match steps.split_first() {
        None => !value.is_null(),
        Some((step, rest)) => match step.strip_suffix("[]") {
            Some(list) => has(&value[list][0], rest),
            None => has(&value[*step], rest),
        },
    }
}

#[test]
fn every_path_is_one_of_the_kubernetes_schema() {
    for (path, _) in POD {
        // Of the fields of a security context any will do.
        let path = path.replace(".*", ".runAsUser");
        let base =
            json!({"containers": [{"name": "a"}], "initContainers": [{"name": "a"}], "volumes": [{"name": "a"}]});
        assert!(knows::<core::PodSpec>(&base, &path), "{path}");
    }
    for (resource, path, _) in OTHERS {
        let version = json!({"name": "v1", "served": true, "storage": true});
        let known = match *resource {
            "persistentvolumeclaims" => knows::<core::PersistentVolumeClaim>(&json!({}), path),
            "serviceaccounts" => knows::<core::ServiceAccount>(&json!({}), path),
            "services" => knows::<core::Service>(&json!({}), path),
            "storageclasses" => knows::<storage::StorageClass>(&json!({"provisioner": "a"}), path),
            "customresourcedefinitions" => {
                let names = json!({"kind": "A", "plural": "as"});
                let spec = json!({"group": "a", "names": names, "scope": "Cluster", "versions": [version], "conversion": {"strategy": "None"}});
                knows::<extensions::CustomResourceDefinition>(&json!({ "spec": spec }), path)
            }
            "runtimeclasses" => knows::<RuntimeClass>(&json!({"handler": "a"}), path),
            other => panic!("{other}: no type"),
        };
        assert!(known, "{resource}: {path}");
    }
    assert!(!knows::<core::PodSpec>(&json!({"containers": []}), "hostPid"));
    assert!(!knows::<apps::Deployment>(&json!({}), "spec.hostPID"));
}

#[test]
fn expressions_that_cannot_be_evaluated_are_named() {
    let schema = |rule: &str| {
        let schema = json!({"type": "object", "x-kubernetes-validations": [{"rule": rule}]});
        json!({"spec": {"versions": [{"schema": {"openAPIV3Schema": {"properties": {"spec": schema}}}}]}})
    };
    let of = |rule: &str| of("customresourcedefinitions", "customresourcedefinition/boats", &schema(rule));
    assert_eq!(of("self.size() > 1 && quantity(self.load).isLessThan(quantity('5'))"), None);
    assert_eq!(
        of("unheard(self)").unwrap().text(),
        "the expression `unheard(self)` (undeclared reference to 'unheard') of customresourcedefinition/boats has no effect in the \
         simulator"
    );
}

#[test]
fn every_kind_is_served() {
    for (resource, _) in KINDS {
        let stored_as_json = Kind::EXTENSIONS.iter().any(|kind| kind.plural() == *resource);
        assert!(stored_as_json || Kind::from_plural(resource).is_some(), "{resource}");
    }
}

/// Names of fields that mean something else elsewhere in the engine. (`image_pull_secrets`: admission copies those of
/// the service account. Disks and NFS: those of a PersistentVolume are attached to nodes, and emptied.
/// Of security contexts, the kubelet reads whether root is allowed.)
const AMBIGUOUS: [&str; 14] = [
    "aws_elastic_block_store",
    "azure_disk",
    "cinder",
    "csi",
    "ephemeral",
    "gce_persistent_disk",
    "handler",
    "image",
    "image_pull_secrets",
    "name",
    "nfs",
    "security_context",
    "type",
    "webhook",
];

#[test]
fn no_component_reads_the_fields() {
    let source = source(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../engine"));
    assert!(source.contains(".restart_policy"), "the source is that of the engine");
    for path in POD.iter().map(|(path, _)| *path).chain(OTHERS.iter().map(|(_, path, _)| *path)) {
        let name = path.trim_end_matches(".*").rsplit('.').next().unwrap_or(path);
        let field = snake_case(name);
        let read = !AMBIGUOUS.contains(&field.as_str())
            && source
                .match_indices(&format!(".{field}"))
                .any(|(at, found)| !source[at + found.len()..].starts_with(|c: char| c.is_alphanumeric() || c == '_'));
        assert!(!read, "the engine reads {path}: take it out of the table");
    }
}

/// The engine's source but for what only checks, defaults, decodes and tests.
#[expect(clippy::disallowed_methods, reason = "the engine's source is files")]
fn source(folder: &Path) -> String {
    const PASSING: [&str; 6] = ["validation", "defaulting", "decode", "pod_security", "tests", "template_hash"];
    let mut text = String::new();
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().to_string_lossy().into_owned();
        if PASSING.contains(&name.as_str()) {
            continue;
        }
        match path.is_dir() {
            true => text += &source(&path),
            false => text += &std::fs::read_to_string(&path).unwrap(),
        }
    }
    text
}

/// `hostPID` as the types of k8s-openapi have it: `host_pid`.
fn snake_case(name: &str) -> String {
    let mut out = String::new();
    let letters: Vec<char> = name.chars().collect();
    for (i, letter) in letters.iter().enumerate() {
        let begins = letter.is_uppercase()
            && i > 0
            && (letters[i - 1].is_lowercase() || letters.get(i + 1).is_some_and(|next| next.is_lowercase()));
        if begins {
            out.push('_');
        }
        out.extend(letter.to_lowercase());
    }
    out
}

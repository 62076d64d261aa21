//! Parts of manifests that are stored but have no effect in the simulator.
//!
//! The tables list fields that matter in a real cluster and that no component of the engine reads; two tests compare
//! them with the Kubernetes schema and with the engine's source. Fields that are only read outside the cluster are left
//! out.
//!
//! A path leads through objects by name, `[]` means each element of a list, `*` each field.

use std::collections::BTreeSet;

use serde_json::Value;
use wavetank_engine::apiserver::expressions;

/// Fields of a pod's spec, with the value that has no effect in a real cluster either.
const POD: &[(&str, &str)] = &[
    ("securityContext.*", ""),
    ("containers[].securityContext.*", ""),
    ("initContainers[].securityContext.*", ""),
    ("hostIPC", ""),
    ("hostUsers", ""),
    ("imagePullSecrets", ""),
    ("containers[].lifecycle.stopSignal", ""),
    ("containers[].resizePolicy", ""),
    ("containers[].volumeDevices", ""),
    ("volumes[].awsElasticBlockStore", ""),
    ("volumes[].azureDisk", ""),
    ("volumes[].azureFile", ""),
    ("volumes[].cephfs", ""),
    ("volumes[].cinder", ""),
    ("volumes[].csi", ""),
    ("volumes[].emptyDir.sizeLimit", ""),
    ("volumes[].ephemeral", ""),
    ("volumes[].fc", ""),
    ("volumes[].gcePersistentDisk", ""),
    ("volumes[].glusterfs", ""),
    ("volumes[].hostPath.type", ""),
    ("volumes[].image", ""),
    ("volumes[].iscsi", ""),
    ("volumes[].nfs", ""),
    ("volumes[].rbd", ""),
];

/// The same for other kinds: resource, path, value.
const OTHERS: &[(&str, &str, &str)] = &[
    ("persistentvolumeclaims", "spec.dataSource", ""),
    ("persistentvolumeclaims", "spec.dataSourceRef", ""),
    ("persistentvolumeclaims", "spec.volumeAttributesClassName", ""),
    ("serviceaccounts", "imagePullSecrets", ""),
    ("services", "spec.loadBalancerSourceRanges", ""),
    ("storageclasses", "allowVolumeExpansion", ""),
    ("customresourcedefinitions", "spec.conversion.webhook", ""),
    ("runtimeclasses", "handler", ""),
];

/// Kinds that are stored and listed, and what an object of them does not do.
const KINDS: &[(&str, &str)] = &[
    ("apiservices", "forwards no requests"),
    ("csidrivers", "attaches and mounts no volumes"),
    ("csinodes", "does not limit the volumes of a node"),
    ("csistoragecapacities", "does not limit where volumes are created"),
    ("deviceclasses", "selects no devices"),
    ("flowschemas", "does not limit requests"),
    ("ingresses", "routes nothing, as without an ingress controller"),
    ("mutatingadmissionpolicies", "changes no objects"),
    ("mutatingadmissionpolicybindings", "changes no objects"),
    ("networkpolicies", "blocks no traffic"),
    ("prioritylevelconfigurations", "does not limit requests"),
    ("resourceclaims", "gets no devices"),
    ("resourceslices", "offers no devices"),
    ("servicecidrs", "adds no addresses for Services"),
    ("volumeattachments", "attaches no volume"),
    ("volumeattributesclasses", "changes no volumes"),
];

/// Kinds with expressions in CEL.
const EXPRESSIVE: [&str; 4] = [
    "customresourcedefinitions",
    "mutatingwebhookconfigurations",
    "validatingadmissionpolicies",
    "validatingwebhookconfigurations",
];
/// Their variables.
const VARIABLES: [&str; 9] =
    ["self", "oldSelf", "object", "oldObject", "request", "params", "namespaceObject", "variables", "authorizer"];

/// Where a resource has the spec of a pod.
fn pod_spec(resource: &str) -> Option<&'static str> {
    Some(match resource {
        "pods" => "/spec",
        "deployments" | "replicasets" | "replicationcontrollers" | "statefulsets" | "daemonsets" | "jobs" => {
            "/spec/template/spec"
        }
        "cronjobs" => "/spec/jobTemplate/spec/template/spec",
        _ => return None,
    })
}

/// The parts of a written object that have no effect.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Ignored {
    /// The resource: `deployments`.
    pub resource: String,
    /// The object, as kubectl names it: `deployment/web`.
    pub object: String,
    /// The fields, without the path to the pod's spec; empty if it is the whole kind.
    pub fields: Vec<String>,
    /// What the whole kind does not do; empty if it is only fields.
    pub missing: String,
}

impl Ignored {
    /// The notice as a sentence without a full stop.
    pub fn text(&self) -> String {
        match self.fields.as_slice() {
            [] => format!("{} is only stored in the simulator: it {}", self.object, self.missing),
            [one] => format!("{one} of {} has no effect in the simulator", self.object),
            [all @ .., last] => {
                format!("{} and {last} of {} have no effect in the simulator", all.join(", "), self.object)
            }
        }
    }
}

/// The parts of an object or a merge patch that have no effect. `object` is its name.
pub fn of(resource: &str, object: &str, content: &Value) -> Option<Ignored> {
    let mut fields = BTreeSet::new();
    if let Some(spec) = pod_spec(resource).and_then(|path| content.pointer(path)) {
        POD.iter().for_each(|(path, usual)| find(spec, path, usual, &mut Vec::new(), &mut fields));
    }
    // The parts of a security context with an effect.
    const OF_USERS: [&str; 7] = [
        "capabilities",
        "fsGroup",
        "runAsGroup",
        "runAsNonRoot",
        "runAsUser",
        "supplementalGroups",
        "supplementalGroupsPolicy",
    ];
    fields.retain(|field| !OF_USERS.iter().any(|it| field.ends_with(&format!("securityContext.{it}"))));
    for (_, path, usual) in OTHERS.iter().filter(|(of, ..)| *of == resource) {
        find(content, path, usual, &mut Vec::new(), &mut fields);
    }
    if EXPRESSIVE.contains(&resource) {
        find_expressions(content, &mut fields);
    }
    let missing = KINDS.iter().find(|(kind, _)| *kind == resource).map_or("", |(_, missing)| missing);
    (!fields.is_empty() || !missing.is_empty()).then(|| Ignored {
        resource: resource.to_owned(),
        object: object.to_owned(),
        fields: fields.into_iter().collect(),
        missing: missing.to_owned(),
    })
}

/// Adds the names of the fields at a path that are set.
fn find(value: &Value, path: &str, usual: &str, way: &mut Vec<String>, found: &mut BTreeSet<String>) {
    let (step, rest) = path.split_once('.').unwrap_or((path, ""));
    let mut go_on = |name: &str, next: &Value| {
        let listed = ["containers", "initContainers", "spec", "webhooks", "versions"].contains(&name);
        if !listed {
            way.push(name.to_owned());
        }
        match rest.is_empty() {
            true => found.extend(is_set(next, usual).then(|| way.join("."))),
            false => find(next, rest, usual, way, found),
        }
        if !listed {
            way.pop();
        }
    };
    match (step, value) {
        ("*", Value::Object(fields)) => fields.iter().for_each(|(name, next)| go_on(name, next)),
        (step, Value::Object(fields)) => match step.strip_suffix("[]") {
            Some(list) => {
                let items = fields.get(list).and_then(Value::as_array);
                items.into_iter().flatten().for_each(|next| go_on(list, next));
            }
            None => fields.get(step).into_iter().for_each(|next| go_on(step, next)),
        },
        _ => {}
    }
}

/// Adds the expressions that the simulator cannot evaluate.
fn find_expressions(value: &Value, found: &mut BTreeSet<String>) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| find_expressions(item, found)),
        Value::Object(fields) => {
            for (name, value) in fields {
                match (name.as_str(), value) {
                    ("rule" | "expression" | "messageExpression", Value::String(text)) if !text.trim().is_empty() => {
                        let why = expressions::unsupported(text, &VARIABLES);
                        found.extend(why.map(|why| format!("the expression `{}` ({})", text.trim(), why.trim())));
                    }
                    _ => find_expressions(value, found),
                }
            }
        }
        _ => {}
    }
}

fn is_set(value: &Value, usual: &str) -> bool {
    match value {
        Value::Null | Value::Bool(false) => false,
        Value::String(text) => !text.is_empty() && text != usual,
        Value::Array(items) => !items.is_empty(),
        Value::Object(fields) => !fields.is_empty(),
        Value::Bool(true) | Value::Number(_) => true,
    }
}

#[cfg(test)]
mod tests;

//! Versions of an API group beside the one that is stored.
//!
//! Clients that use them send and receive JSON of that version; [`to_stored`] and [`from_stored`] convert it. Versions
//! of custom resources differ only in their apiVersion.
//!
//! Models: kubernetes v1.36.2 pkg/apis/autoscaling/v1/conversion.go, pkg/apis/events/v1/conversion.go.
//! Left out, in the limits as "In `autoscaling/v1`": metrics of a HorizontalPodAutoscaler other than CPU utilization in
//! a patch.

use serde_json::{Map, Value, json};

pub use crate::autoscaler_annotations::metric_to_v2;
use crate::autoscaler_annotations::{behavior_to_v1, behavior_to_v2, metric_to_v1, text};
use crate::status::Status;

/// The versions of built-in kinds that are converted.
pub const EVENTS: &str = "events.k8s.io/v1";
pub const AUTOSCALING: &str = "autoscaling/v1";

/// Where v1 keeps metrics other than the utilization of CPU.
const METRICS: &str = "autoscaling.alpha.kubernetes.io/metrics";
const BEHAVIOR: &str = "autoscaling.alpha.kubernetes.io/behavior";
const CURRENT_METRICS: &str = "autoscaling.alpha.kubernetes.io/current-metrics";
const CONDITIONS: &str = "autoscaling.alpha.kubernetes.io/conditions";

/// Fields of events: in `events.k8s.io/v1`, in `v1`.
const EVENT: [(&str, &str); 7] = [
    ("note", "message"),
    ("regarding", "involvedObject"),
    ("reportingController", "reportingComponent"),
    ("deprecatedCount", "count"),
    ("deprecatedFirstTimestamp", "firstTimestamp"),
    ("deprecatedLastTimestamp", "lastTimestamp"),
    ("deprecatedSource", "source"),
];

/// Converts an object, or a patch of one, from `api_version` to the stored version.
pub fn to_stored(api_version: &str, value: &mut Value) {
    match api_version {
        "autoscaling/v1" => autoscaler_to_v2(value),
        "events.k8s.io/v1" => {
            value.as_array_mut().into_iter().flatten().for_each(operation_on_event);
            rename(value, EVENT.iter().copied());
            set_version(value, "v1");
        }
        _ => {}
    }
}

/// Converts a stored object to `api_version`.
pub fn from_stored(api_version: &str, value: &mut Value) {
    match api_version {
        "autoscaling/v1" => autoscaler_to_v1(value),
        "events.k8s.io/v1" => {
            // This group leaves out texts that are empty.
            value.as_object_mut().into_iter().for_each(|event| event.retain(|_, field| *field != ""));
            rename(value, EVENT.iter().map(|(new, old)| (*old, *new)));
        }
        _ => {}
    }
    set_version(value, api_version);
}

/// The stored name of a field by which objects of `api_version` are selected; `None` if that version does not offer it.
pub fn stored_field(api_version: &str, field: &str) -> Option<String> {
    if api_version != "events.k8s.io/v1" {
        return Some(field.to_owned());
    }
    match field {
        "metadata.name" | "metadata.namespace" | "reason" | "type" => Some(field.to_owned()),
        "reportingController" => Some("reportingComponent".to_owned()),
        _ => {
            let of = ["kind", "namespace", "name", "uid", "apiVersion", "resourceVersion", "fieldPath"];
            let inner = field.strip_prefix("regarding.").filter(|inner| of.contains(inner))?;
            Some(format!("involvedObject.{inner}"))
        }
    }
}

/// Renames the fields in the paths of an operation of a JSON patch.
fn operation_on_event(operation: &mut Value) {
    for key in ["path", "from"] {
        let Some(Value::String(path)) = operation.get_mut(key) else { continue };
        let first = path.split('/').nth(1).unwrap_or_default();
        if let Some((new, old)) = EVENT.iter().find(|(new, _)| *new == first) {
            *path = path.replacen(new, old, 1);
        }
    }
}

/// Converts the fields of an entry of `managedFields` to the version in which its manager wrote.
pub fn fields_from_stored(api_version: &str, fields: &mut Value) {
    match api_version {
        EVENTS => EVENT.iter().for_each(|(new, old)| rename_field(Some(&mut *fields), old, new)),
        AUTOSCALING => {
            rename_field(fields.get_mut("f:spec"), "metrics", "targetCPUUtilizationPercentage");
            rename_field(fields.get_mut("f:status"), "currentMetrics", "currentCPUUtilizationPercentage");
            // In v1 the reference has one manager.
            fields.pointer_mut("/f:spec/f:scaleTargetRef").into_iter().for_each(|target| *target = json!({}));
        }
        _ => {}
    }
}

/// The reverse of [`fields_from_stored`].
pub(crate) fn fields_to_stored(api_version: &str, fields: &mut Value) {
    match api_version {
        EVENTS => EVENT.iter().for_each(|(new, old)| rename_field(Some(&mut *fields), new, old)),
        AUTOSCALING => {
            rename_field(fields.get_mut("f:spec"), "targetCPUUtilizationPercentage", "metrics");
            rename_field(fields.get_mut("f:status"), "currentCPUUtilizationPercentage", "currentMetrics");
            if let Some(target) = fields.pointer_mut("/f:spec/f:scaleTargetRef") {
                *target = json!({"f:apiVersion": {}, "f:kind": {}, "f:name": {}});
            }
        }
        _ => {}
    }
}

fn rename_field(fields: Option<&mut Value>, from: &str, to: &str) {
    let Some(fields) = fields.and_then(Value::as_object_mut) else { return };
    if let Some(below) = fields.remove(&format!("f:{from}")) {
        fields.insert(format!("f:{to}"), below);
    }
}

/// Converts an error about a stored object, so that it names the group and version of the request.
pub fn error_from_stored(api_version: &str, status: &mut Status) {
    let (stored, asked) = match api_version {
        EVENTS => ("events \"", "events.events.k8s.io \""),
        _ => ("in version \"v2\"", "in version \"v1\""),
    };
    status.message = status.message.replacen(stored, asked, 1).into();
    if let Some(details) = status.details.as_mut().filter(|details| details["kind"] == "events") {
        std::sync::Arc::make_mut(details)["group"] = "events.k8s.io".into();
    }
}

/// The apiVersions in which a built-in kind is served, if there are several.
pub fn of_built_in(kind: crate::Kind) -> &'static [&'static str] {
    match kind {
        crate::Kind::HorizontalPodAutoscaler => &["autoscaling/v2", "autoscaling/v1"],
        crate::Kind::Event => &["v1", "events.k8s.io/v1"],
        _ => &[],
    }
}

/// Changes the apiVersion, if there is one.
fn set_version(value: &mut Value, api_version: &str) {
    if let Some(version) = value.get_mut("apiVersion") {
        *version = api_version.into();
    }
}

fn rename<'a>(value: &mut Value, fields: impl Iterator<Item = (&'a str, &'a str)>) {
    let Some(object) = value.as_object_mut() else { return };
    for (from, to) in fields {
        if let Some(value) = object.remove(from) {
            object.insert(to.to_owned(), value);
        }
    }
}

fn cpu(kind: &str, utilization: Value) -> Value {
    json!({"type": "Resource", "resource": {"name": "cpu", kind: {"type": "Utilization", "averageUtilization": utilization}}})
}

fn is_cpu(metric: &Value, kind: &str) -> bool {
    metric["resource"]["name"] == "cpu" && metric["resource"][kind]["averageUtilization"].is_number()
}

fn autoscaler_to_v2(value: &mut Value) {
    set_version(value, "autoscaling/v2");
    let annotations = value.pointer_mut("/metadata/annotations").and_then(Value::as_object_mut);
    let kept = |name: &str| -> Option<Value> {
        let text = annotations.as_ref()?.get(name)?.as_str()?.to_owned();
        serde_json::from_str(&text).ok()
    };
    let converted = |list: Option<Value>, side: &str| -> Vec<Value> {
        list.iter().filter_map(Value::as_array).flatten().map(|metric| metric_to_v2(metric, side)).collect()
    };
    let others = kept(METRICS);
    let behavior = kept(BEHAVIOR).as_ref().map(behavior_to_v2);
    let current = kept(CURRENT_METRICS);
    let conditions = kept(CONDITIONS);
    if let Some(annotations) = annotations {
        [METRICS, BEHAVIOR, CURRENT_METRICS, CONDITIONS].into_iter().for_each(|name| drop(annotations.remove(name)));
    }
    if current.is_some() && value["status"].is_null() {
        value["status"] = json!({});
    }
    if let Some(status) = value.get_mut("status").and_then(Value::as_object_mut) {
        let mut metrics = converted(current, "current");
        let utilization = status.remove("currentCPUUtilizationPercentage").filter(Value::is_number);
        if let Some(utilization) = utilization {
            metrics.retain(|metric| !is_cpu(metric, "current"));
            let resource = json!({"name": "cpu", "current": {"averageUtilization": utilization}});
            metrics.push(json!({"type": "Resource", "resource": resource}));
        }
        if !metrics.is_empty() {
            status.insert("currentMetrics".to_owned(), metrics.into());
        }
        status.extend(conditions.map(|conditions| ("conditions".to_owned(), conditions)));
    }
    let Some(spec) = value.get_mut("spec").and_then(Value::as_object_mut) else { return };
    let mut metrics = converted(others, "target");
    match spec.remove("targetCPUUtilizationPercentage") {
        // In a patch: the default target applies again.
        Some(Value::Null) => drop(spec.insert("metrics".to_owned(), Value::Null)),
        Some(utilization) => metrics.push(cpu("target", utilization)),
        None => {}
    }
    if !metrics.is_empty() {
        spec.insert("metrics".to_owned(), metrics.into());
    }
    if let Some(behavior) = behavior {
        spec.insert("behavior".to_owned(), behavior);
    }
}

fn autoscaler_to_v1(value: &mut Value) {
    let mut annotations = Map::new();
    if let Some(spec) = value.get_mut("spec").and_then(Value::as_object_mut) {
        let metrics = spec.remove("metrics").and_then(|metrics| metrics.as_array().cloned()).unwrap_or_default();
        let (own, others): (Vec<_>, Vec<_>) = metrics.into_iter().partition(|metric| is_cpu(metric, "target"));
        if let Some(metric) = own.first() {
            let target = metric["resource"]["target"]["averageUtilization"].clone();
            spec.insert("targetCPUUtilizationPercentage".to_owned(), target);
        }
        if !others.is_empty() {
            let older = others.iter().map(|metric| metric_to_v1(metric, "target")).collect();
            annotations.insert(METRICS.to_owned(), text(&older).into());
        }
        if let Some(behavior) = spec.remove("behavior") {
            annotations.insert(BEHAVIOR.to_owned(), text(&behavior_to_v1(&behavior)).into());
        }
    }
    if let Some(status) = value.get_mut("status").and_then(Value::as_object_mut) {
        if let Some(conditions) = status.remove("conditions") {
            annotations.insert(CONDITIONS.to_owned(), text(&conditions).into());
        }
        // Not optional in v1.
        status.entry("currentReplicas").or_insert_with(|| 0.into());
        let metrics = status.remove("currentMetrics").and_then(|all| all.as_array().cloned()).unwrap_or_default();
        if !metrics.is_empty() {
            let older = metrics.iter().map(|metric| metric_to_v1(metric, "current")).collect();
            annotations.insert(CURRENT_METRICS.to_owned(), text(&older).into());
        }
        if let Some(metric) = metrics.iter().find(|metric| is_cpu(metric, "current")) {
            let current = metric["resource"]["current"]["averageUtilization"].clone();
            status.insert("currentCPUUtilizationPercentage".to_owned(), current);
        }
    }
    if !annotations.is_empty() {
        let metadata = &mut value["metadata"];
        match metadata.get_mut("annotations").and_then(Value::as_object_mut) {
            Some(given) => given.extend(annotations),
            None => metadata["annotations"] = annotations.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_autoscaler_of_v1_is_stored_as_v2_and_comes_back() {
        let v1 = json!({"apiVersion": "autoscaling/v1", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "web"},
                        "spec": {"maxReplicas": 3, "targetCPUUtilizationPercentage": 50}});
        let mut stored = v1.clone();
        to_stored("autoscaling/v1", &mut stored);
        assert_eq!(stored["apiVersion"], "autoscaling/v2");
        assert_eq!(stored["spec"]["metrics"][0]["resource"]["target"]["averageUtilization"], 50);
        from_stored("autoscaling/v1", &mut stored);
        assert_eq!(stored, v1);
    }

    #[test]
    fn other_metrics_are_annotations_in_v1() {
        let target = json!({"type": "AverageValue", "averageValue": "5"});
        let pods = json!({"type": "Pods", "pods": {"metric": {"name": "requests"}, "target": target}});
        let v2 = json!({"apiVersion": "autoscaling/v2", "metadata": {"name": "web"}, "spec": {"metrics": [pods]}});
        let mut v1 = v2.clone();
        from_stored("autoscaling/v1", &mut v1);
        let older = r#"[{"type":"Pods","pods":{"metricName":"requests","targetAverageValue":"5"}}]"#;
        assert_eq!(v1["metadata"]["annotations"][METRICS], older);
        to_stored("autoscaling/v1", &mut v1);
        assert_eq!(v1["spec"], v2["spec"]);
    }

    #[test]
    fn events_have_other_fields_in_their_own_group() {
        let mut event = json!({"apiVersion": "v1", "message": "copied", "involvedObject": {"name": "a"}});
        from_stored("events.k8s.io/v1", &mut event);
        assert_eq!(event, json!({"apiVersion": "events.k8s.io/v1", "note": "copied", "regarding": {"name": "a"}}));
    }
}

//! The annotation in which `apply` and `--save-config` keep the manifest of an object.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/util/apply.go.

use api::yaml_out;
use serde_json::{Value, json};

pub(crate) const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// The object with its own manifest in the last-applied annotation.
pub(crate) fn with_last_applied(object: &Value) -> Value {
    let mut annotated = without_last_applied(object);
    let bare = yaml_out::compact(&annotated) + "\n";
    annotated["metadata"]["annotations"][LAST_APPLIED] = Value::String(bare);
    annotated
}

/// The object without the last-applied annotation; `metadata.annotations` is always present.
pub(crate) fn without_last_applied(object: &Value) -> Value {
    let mut bare = object.clone();
    if !bare["metadata"].is_object() {
        bare["metadata"] = json!({});
    }
    let annotations = bare["metadata"].get("annotations").and_then(Value::as_object).cloned().unwrap_or_default();
    let kept: serde_json::Map<String, Value> = annotations.into_iter().filter(|(key, _)| key != LAST_APPLIED).collect();
    bare["metadata"]["annotations"] = Value::Object(kept);
    bare
}

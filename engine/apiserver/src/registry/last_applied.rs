//! What a server-side apply of kubectl does with the annotation in which client-side apply keeps the last manifest.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apimachinery/pkg/util/managedfields/internal/
//! {lastapplied,lastappliedmanager,lastappliedupdater}.go.

use serde_json::Value;

use manifests::validation::ANNOTATION_BYTES;
use objects::versions;

const ANNOTATION: &str = "kubectl.kubernetes.io/last-applied-configuration";
/// The only manager for which the server reads and updates the annotation.
pub(super) const KUBECTL: &str = "kubectl";

/// The last manifest of an object in the stored version, if it was written in `api_version`.
pub(super) fn read(live: &Value, api_version: &str) -> Option<Value> {
    let mut manifest: Value = serde_json::from_str(live["metadata"]["annotations"][ANNOTATION].as_str()?).ok()?;
    if manifest["apiVersion"] != api_version || !manifest["kind"].is_string() {
        return None;
    }
    versions::to_stored(api_version, &mut manifest);
    Some(manifest)
}

/// Puts a manifest that was sent in `api_version` into the annotation, if the object has one.
pub(super) fn update(object: &mut Value, manifest: &Value, api_version: &str) {
    let Some(Value::Object(annotations)) = object.pointer_mut("/metadata/annotations") else { return };
    if annotations.get(ANNOTATION).and_then(Value::as_str).is_none_or(str::is_empty) {
        return;
    }

    let mut manifest = manifest.clone();
    versions::from_stored(api_version, &mut manifest);
    if let Some(Value::Object(metadata)) = manifest.get_mut("metadata") {
        if let Some(Value::Object(own)) = metadata.get_mut("annotations") {
            own.remove(ANNOTATION);
        } else {
            metadata.remove("annotations");
        }
    }
    let text = format!("{manifest}\n").replace('<', "\\u003c").replace('>', "\\u003e").replace('&', "\\u0026");
    annotations.insert(ANNOTATION.to_owned(), text.into());

    // Server-side apply is the usual way out for a manifest that is too large for the annotation.
    let bytes: usize = annotations.iter().map(|(key, value)| key.len() + value.as_str().map_or(0, str::len)).sum();
    if bytes > ANNOTATION_BYTES {
        annotations.remove(ANNOTATION);
    }
}

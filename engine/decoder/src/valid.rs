//! Reads large k8s-openapi types from JSON that is known to be valid. Unlike decoding, this keeps zero
//! values.

use k8s_openapi::api::core::v1::{PodSpec, PodTemplateSpec};
use serde_json::Value;

use crate::walk::read;

/// `None` if the value is not a pod's spec.
pub fn pod_spec(value: Value) -> Option<PodSpec> {
    read(&value)
}

/// `None` if the value is not a pod template.
pub fn pod_template(value: Value) -> Option<PodTemplateSpec> {
    read(&value)
}

//! The `request` of an AdmissionReview: what is written, by whom, and with which options.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/api/admission/v1/types.go (AdmissionRequest),
//! staging/src/k8s.io/apiserver/pkg/admission/plugin/webhook/request/admissionreview.go.

use serde_json::{Value, json};

use super::{Review, operation};
use crate::user_info::user_info;
use objects::Uid;
use protocol::request::{Request, Subresource, Verb};
use protocol::setup::Setup;

/// The `request` of the AdmissionReview with this uid.
pub(super) fn asked(request: &Request, review: &Review, uid: Uid, setup: &Setup) -> Value {
    let kind = request.kind;
    let version = kind.api_version().rsplit('/').next().unwrap_or_default();
    let name = review.object["metadata"]["name"].as_str().unwrap_or(&request.key.name);
    let mut asked = json!({
        "uid": uid.to_string(),
        "kind": {"group": kind.group(), "version": version, "kind": kind.name()},
        "resource": {"group": kind.group(), "version": version, "resource": kind.plural()},
        "name": name, "operation": operation(request.verb), "userInfo": user_info(request, setup),
        "object": review.object, "oldObject": review.old, "dryRun": request.options.dry_run,
        "options": options(request),
    });
    // The request is for the version that the webhook receives.
    asked["requestKind"] = asked["kind"].clone();
    asked["requestResource"] = asked["resource"].clone();
    if kind.namespaced() {
        asked["namespace"] = (*request.key.namespace).into();
    }
    if request.subresource != Subresource::None {
        asked["subResource"] = request.subresource.as_str().into();
        asked["requestSubResource"] = request.subresource.as_str().into();
    }
    asked
}

/// The options of the request: `meta.k8s.io/v1 CreateOptions`.
fn options(request: &Request) -> Value {
    let kind = match request.verb {
        Verb::Create => "CreateOptions",
        Verb::Delete | Verb::DeleteCollection => "DeleteOptions",
        Verb::Patch => "PatchOptions",
        _ => "UpdateOptions",
    };
    let mut options = json!({"apiVersion": "meta.k8s.io/v1", "kind": kind});
    if request.options.dry_run {
        options["dryRun"] = json!(["All"]);
    }
    options
}

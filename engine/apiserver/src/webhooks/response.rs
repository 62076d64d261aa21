//! The response of an admission webhook: its checks, and its effect on the review.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/admission/plugin/webhook/{request/admissionreview,
//! errors/statuserror,mutating/dispatcher}.go.
//! Left out, in the limits as "audit": audit annotations.

use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use super::client::other_type;
use super::evaluation::items;
use crate::registry::internal;
use crate::webhook_state::{Review, ReviewStage, Round, View, WebhookAnswer};
use objects::custom::{FailurePolicy, Webhook};
use objects::patch::{self, FailedStep, PatchType};
use protocol::setup::Setup;
use protocol::status::Status;

pub(super) const GROUP: &str = "admission.k8s.io";

/// Checks the AdmissionReview that a program has sent. `v1`: whether it was asked in that version, which is stricter.
pub(super) fn verified(mut review: Value, uid: &str, v1: bool, mutating: bool) -> WebhookAnswer {
    let invalid = |why: &str| WebhookAnswer::Failed(format!("received invalid webhook response: {why}"));
    let Some(mut response) = review.get_mut("response").map(Value::take).filter(Value::is_object) else {
        return invalid("webhook response was absent");
    };
    let patch = match &response["patch"] {
        Value::Null => Ok(Vec::new()),
        Value::String(text) => BASE64_STANDARD.decode(text).map_err(|_| "illegal base64 data in response.patch"),
        _ => Err("json: cannot unmarshal into Go struct field AdmissionResponse.response.patch of type []uint8"),
    };
    let patch = match patch {
        Ok(patch) => patch,
        Err(why) => return WebhookAnswer::Failed(format!("failed to call webhook: {why}")),
    };
    let given = response["uid"].as_str().unwrap_or_default();
    let patch_type = response["patchType"].as_str();
    if v1 {
        if given != uid {
            return invalid(&format!("expected response.uid={uid:?}, got {given:?}"));
        }
        if let Some(why) = other_type(&review, GROUP, "AdmissionReview") {
            return invalid(&why);
        }
        match (mutating, !patch.is_empty(), patch_type) {
            (true, true, None) => return invalid("webhook returned response.patch but not response.patchType"),
            (true, false, Some(_)) => return invalid("webhook returned response.patchType but not response.patch"),
            (true, true, Some("")) => return invalid("webhook returned invalid response.patchType of \"\""),
            (false, true, _) => return invalid("validating webhook may not return response.patch"),
            (false, false, Some(_)) => return invalid("validating webhook may not return response.patchType"),
            _ => {}
        }
    }
    let allowed = response["allowed"] == true;
    let mut steps = Vec::new();
    if allowed && mutating && !patch.is_empty() {
        match serde_json::from_slice::<Option<Vec<Value>>>(&patch) {
            Ok(decoded) => steps = decoded.unwrap_or_default(),
            Err(why) => return WebhookAnswer::Failed(format!("received undecodable patch in webhook response: {why}")),
        }
        if let Some(other) = patch_type.filter(|given| v1 && *given != "JSONPatch" && !steps.is_empty()) {
            return WebhookAnswer::Failed(format!("unsupported patch type {other:?}"));
        }
    }
    let status = response["status"].take();
    let warnings = response["warnings"].take();
    WebhookAnswer::Response(json!({"allowed": allowed, "status": status, "warnings": warnings, "patch": steps}))
}

/// Whether a response has a patch, or a script's changed object.
pub(super) fn changes(response: &Value) -> bool {
    response["object"].is_object() || response["patch"].as_array().is_some_and(|patch| !patch.is_empty())
}

impl Round {
    /// A webhook of the stage, and the objects in its version.
    pub(super) fn view_of(&self, place: usize) -> Option<(&Webhook, &View)> {
        let (webhook, version) = self.webhooks.get(place)?;
        Some((webhook, self.views.iter().find(|view| view.version == *version)?))
    }
}

impl Review {
    /// Applies a result; the error is the reply to the request.
    pub(super) fn take_in(
        &mut self,
        place: usize,
        answer: WebhookAnswer,
        setup: &Setup,
        add_defaults: impl FnOnce(&mut Value),
    ) -> Result<(), Status> {
        let round = &mut self.round;
        let Some((webhook, view)) = round.view_of(place) else { return Ok(()) };
        let failure = |why: &str| match webhook.failure {
            FailurePolicy::Ignore => Ok(None),
            FailurePolicy::Fail => Err(internal(format!("failed calling webhook {:?}: {why}", &*webhook.name))),
        };
        let next = match answer {
            WebhookAnswer::Failed(why) => failure(&why)?,
            WebhookAnswer::Response(mut response) => {
                let warnings = response["warnings"].as_array().into_iter().flatten();
                self.warnings.extend(warnings.filter_map(|warning| Some(warning.as_str()?.to_owned())));
                if response["allowed"] == false {
                    return Err(denied(webhook, &response["status"]));
                }
                let scripted = setup.webhook_servers.iter().any(|server| server.name == webhook.name);
                if self.stage != ReviewStage::Mutating || !changes(&response) || scripted && view.object.is_null() {
                    None
                } else if view.object.is_null() {
                    let what = "attempted to modify the object, which is not supported for this operation";
                    return Err(internal(format!("admission webhook {:?} {what}", &*webhook.name)));
                } else if response["object"].is_object() {
                    Some(response["object"].take())
                } else {
                    match patch::apply("", PatchType::Json, &view.object, &response["patch"]) {
                        Ok(next) if next.is_object() && next.get("metadata").is_none_or(Value::is_object) => Some(next),
                        Ok(_) => return Err(internal("the patched object cannot be decoded".to_owned())),
                        Err(why) if scripted => failure(&why)?,
                        Err(why) => {
                            let failed = FailedStep::of(&view.object, items(&response["patch"]));
                            return Err(internal(failed.map_or(why, |step| step.to_string())));
                        }
                    }
                }
            }
        };
        let reinvoke = webhook.reinvoke;
        if let Some(mut object) = next.filter(|next| *next != view.object) {
            add_defaults(&mut object);
            round.views = vec![View { object, old: view.old.clone(), version: view.version.clone(), ..*view }];
            round.outdated.extend(round.invoked.drain(..));
            round.changed = true;
        }
        round.invoked.extend(reinvoke.then_some(place));
        Ok(())
    }
}

/// The error for a rejection. Upstream: ToStatusErr.
fn denied(webhook: &Webhook, status: &Value) -> Status {
    let by = format!("admission webhook {:?} denied the request", &*webhook.name);
    let text = |field: &str| status[field].as_str().filter(|text| !text.is_empty());
    let message = match (text("message"), text("reason")) {
        (Some(why), _) | (None, Some(why)) => format!("{by}: {why}"),
        (None, None) => format!("{by} without explanation"),
    };
    let code =
        status["code"].as_u64().and_then(|code| u16::try_from(code).ok()).filter(|code| (400..1_000).contains(code));
    let reason = text("reason").unwrap_or_default().to_owned();
    let details = status.get("details").filter(|details| details.is_object()).cloned().map(Arc::new);
    Status { code: code.unwrap_or(400), reason: reason.into(), message: message.into(), details }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error_of(response: Value, v1: bool, mutating: bool) -> Option<String> {
        let review = json!({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response});
        if let WebhookAnswer::Failed(why) = verified(review, "u", v1, mutating) { Some(why) } else { None }
    }

    #[test]
    fn a_response_in_v1_names_its_request_and_the_type_of_its_patch() {
        let patch = BASE64_STANDARD.encode("[]");
        for (response, mutating, end) in [
            (json!({"uid": "x", "allowed": true}), true, "expected response.uid=\"u\", got \"x\""),
            (json!({"uid": "u", "allowed": true, "patch": patch}), true, "response.patch but not response.patchType"),
            (json!({"uid": "u", "patchType": "JSONPatch"}), true, "response.patchType but not response.patch"),
            (json!({"uid": "u", "patch": patch}), false, "validating webhook may not return response.patch"),
        ] {
            let error = error_of(response.clone(), true, mutating).expect("refused");
            assert!(error.starts_with("received invalid webhook response: ") && error.ends_with(end), "{error}");
            assert_eq!(error_of(response, false, mutating), None, "v1beta1 has no such checks");
        }
        assert!(error_of(Value::Null, false, true).is_some_and(|why| why.ends_with("response was absent")));
    }

    #[test]
    fn a_response_that_does_not_allow_denies() {
        let answer = verified(json!({"response": {}}), "u", false, false);
        assert!(matches!(answer, WebhookAnswer::Response(response) if response["allowed"] == false));
    }
}

//! ValidatingAdmissionPolicies: expressions that a write must fulfil.
//!
//! Models: kubernetes v1.36.2
//! staging/src/k8s.io/apiserver/pkg/admission/plugin/policy/validating/{dispatcher,validator}.go.
//! Left out, in the limits as "audit": the values of audit annotations.

use std::sync::Arc;

use serde_json::{Value, json};

use super::matching::{self, Invocation, in_version};
use crate::registry::Context;
use crate::webhook_state::View;
use crate::webhooks::evaluation::{Evaluation, items, text};
use manifests::expressions::{self, Budget, Failure};
use objects::Kind;
use protocol::status::Status;

/// Refuses a write that breaks a policy, or adds warnings.
pub(super) fn validate(context: &mut Context<'_>, view: &View) -> Result<(), Status> {
    let request = context.request;
    let name = view.object["metadata"]["name"].as_str().unwrap_or(&request.key.name);
    let mut refusal = None;
    for invocation in matching::invocations(context, Kind::VALIDATING_POLICY, view) {
        let actions = items(&invocation.binding.field("spec")["validationActions"]);
        let has = |action: &str| actions.iter().any(|one| one == action);
        for (message, reason) in failures(context, view, &invocation) {
            // A binding without its parameters denies, whatever its actions are.
            if has("Deny") || invocation.parameter.is_err() {
                let why = format!("ValidatingAdmissionPolicy {} denied request: {message}", invocation.named());
                refusal.get_or_insert_with(|| denied(request.kind, name, &why, reason));
            } else if has("Warn") {
                let warning =
                    format!("Validation failed for ValidatingAdmissionPolicy {}: {message}", invocation.named());
                if !context.warnings.contains(&warning) {
                    context.warnings.push(warning);
                }
            }
        }
    }
    refusal.map_or(Ok(()), Err)
}

/// The message and reason of each validation that does not hold.
fn failures<'a>(context: &Context<'_>, view: &View, invocation: &'a Invocation<'_>) -> Vec<(String, &'a str)> {
    let error = |why: String| (!invocation.ignores_errors()).then_some((why, "Invalid"));
    let spec = invocation.spec();
    let mut evaluation = match &invocation.parameter {
        Ok(parameter) => Evaluation::new(context, &in_version(view, invocation), spec, parameter),
        Err(why) => return error(why.to_string()).into_iter().collect(),
    };
    match evaluation.conditions_hold(spec) {
        Ok(false) => return Vec::new(),
        Err(Failure::Error(why)) => return error(why).into_iter().collect(),
        _ => {}
    }

    let validations = &spec["validations"];
    let mut budget = Budget::VALIDATION;
    let results = match evaluation.evaluate_all(validations, "expression", &mut budget) {
        Ok(results) => results,
        Err(why) => return error(why.to_string()).into_iter().collect(),
    };
    // Messages cost also where their validations hold.
    let messages = evaluation.evaluate_all(validations, "messageExpression", &mut budget);

    let mut failures = Vec::new();
    for (place, (validation, result)) in items(validations).iter().zip(results).enumerate() {
        match (result, &messages) {
            (Err(Failure::Error(why)), _) => failures.extend(error(why)),
            (_, Err(why)) => failures.extend(error(format!("failed messageExpression: {why}"))),
            (Ok(cel::Value::Bool(false)), Ok(messages)) => {
                let message = expressions::as_message(messages[place].clone());
                let reason = validation["reason"].as_str().unwrap_or("Invalid");
                failures.push((message.unwrap_or_else(|| fixed_message(validation)), reason));
            }
            _ => {}
        }
    }

    failures.extend(annotation_error(&mut evaluation, spec).and_then(error));
    failures
}

fn fixed_message(validation: &Value) -> String {
    match text(&validation["message"]) {
        "" => format!("failed expression: {}", text(&validation["expression"]).trim()),
        message => message.trim().to_owned(),
    }
}

/// There is no audit log for the values of annotations, but an error in one fails the policy.
fn annotation_error(evaluation: &mut Evaluation, spec: &Value) -> Option<String> {
    let mut budget = Budget::VALIDATION;
    match evaluation.evaluate_all(&spec["auditAnnotations"], "valueExpression", &mut budget) {
        Ok(all) => all.into_iter().find_map(|it| if let Err(Failure::Error(why)) = it { Some(why) } else { None }),
        Err(why) => Some(why.to_string()),
    }
}

fn denied(kind: Kind, name: &str, why: &str, reason: &str) -> Status {
    let mut status = Status::forbidden(kind, name, why);
    status.code = match reason {
        "Forbidden" => 403,
        "RequestEntityTooLarge" => 413,
        _ => 422,
    };
    status.reason = reason.to_owned().into();
    let mut details = status.details.as_deref().cloned().unwrap_or_else(|| json!({}));
    details["causes"] = json!([{ "message": why }]);
    status.details = Some(Arc::new(details));
    status
}

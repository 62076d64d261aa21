//! The condition DisruptionAllowed of a PodDisruptionBudget, written by the eviction subresource and the disruption
//! controller.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/component-helpers/apps/poddisruptionbudget/helpers.go,
//! pkg/controller/disruption/disruption.go (failSafe).

use k8s_openapi::api::policy::v1::{PodDisruptionBudgetSpec, PodDisruptionBudgetStatus};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use crate::moment;
use kernel::Instant;

const ALLOWED: &str = "DisruptionAllowed";
const FAILED: &str = "SyncFailed";

/// Sets the condition from the number of allowed disruptions. Kubernetes: UpdateDisruptionAllowedCondition.
pub fn allowed_condition(status: &mut PodDisruptionBudgetStatus, now: Instant) {
    let (holds, reason) = status_and_reason(status);
    set(status, holds, reason, String::new(), now);
}

/// Sets the status after `error` has prevented its computation.
pub fn failed(status: &mut PodDisruptionBudgetStatus, error: String, now: Instant) {
    status.disruptions_allowed = Some(0);
    set(status, "False", FAILED, error, now);
}

/// The error that has prevented the computation of a status, if there was one.
pub fn failure(status: &PodDisruptionBudgetStatus) -> Option<&str> {
    status.conditions.iter().flatten().find(|it| it.reason == FAILED).map(|it| it.message.as_str())
}

/// Whether a budget counts from the size of its pods' controllers, so that it fails if one of them has no scale.
pub fn needs_scale(spec: &PodDisruptionBudgetSpec) -> bool {
    spec.max_unavailable.is_some() || matches!(spec.min_available, Some(IntOrString::String(_)))
}

fn status_and_reason(status: &PodDisruptionBudgetStatus) -> (&'static str, &'static str) {
    if status.disruptions_allowed.unwrap_or(0) > 0 { ("True", "SufficientPods") } else { ("False", "InsufficientPods") }
}

fn set(status: &mut PodDisruptionBudgetStatus, holds: &str, reason: &str, message: String, now: Instant) {
    let mut new = Condition {
        last_transition_time: moment::time(now),
        message,
        observed_generation: status.observed_generation,
        reason: reason.to_owned(),
        status: holds.to_owned(),
        type_: ALLOWED.to_owned(),
    };
    let conditions = status.conditions.get_or_insert_default();
    match conditions.iter_mut().find(|old| old.type_ == ALLOWED) {
        Some(old) => {
            if old.status == new.status {
                new.last_transition_time = old.last_transition_time.clone();
            }
            *old = new;
        }
        None => conditions.push(new),
    }
}

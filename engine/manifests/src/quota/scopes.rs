//! The scopes of a quota: which pods or claims it counts.
//!
//! Models: kubernetes v1.36.2 pkg/quota/v1/evaluator/core/{pods,persistent_volume_claims}.go.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{Affinity, PersistentVolumeClaim, ResourceQuota};

use objects::pod_terms::QosClass;
use objects::{Object, Pod};

/// Whether an object is in all scopes of a quota.
pub(super) fn include(quota: &ResourceQuota, object: &Object) -> bool {
    let Some(spec) = &quota.spec else { return true };
    let mut selected = spec.scope_selector.iter().flat_map(|selector| selector.match_expressions.iter().flatten());
    spec.scopes.iter().flatten().all(|scope| has_scope(object, scope, "Exists", &[]))
        && selected.all(|it| has_scope(object, &it.scope_name, &it.operator, it.values.as_deref().unwrap_or_default()))
}

fn has_scope(object: &Object, scope: &str, operator: &str, values: &[String]) -> bool {
    let selects = |class: Option<&String>| match operator {
        "In" => class.is_some_and(|class| values.contains(class)),
        "NotIn" => class.is_none_or(|class| !values.contains(class)),
        "DoesNotExist" => class.is_none(),
        _ => class.is_some(),
    };
    match (object, scope) {
        (Object::Pod(pod), "Terminating") => has_deadline(pod),
        (Object::Pod(pod), "NotTerminating") => !has_deadline(pod),
        (Object::Pod(pod), "BestEffort") => pod.spec.terms.qos == QosClass::BestEffort,
        (Object::Pod(pod), "NotBestEffort") => pod.spec.terms.qos != QosClass::BestEffort,
        (Object::Pod(pod), "PriorityClass") => {
            selects(pod.spec.api.priority_class_name.as_ref().filter(|class| !class.is_empty()))
        }
        (Object::Pod(pod), "CrossNamespacePodAffinity") => pod.spec.api.affinity.as_ref().is_some_and(names_namespaces),
        (Object::PersistentVolumeClaim(claim), "VolumeAttributesClass") => {
            let classes = attributes_classes(&claim.api);
            if classes.is_empty() { selects(None) } else { classes.into_iter().map(Some).any(selects) }
        }
        _ => false,
    }
}

pub(super) fn has_deadline(pod: &Pod) -> bool {
    pod.spec.api.active_deadline_seconds.is_some()
}

/// The classes that a claim wants, has, and is being moved to.
pub(super) fn attributes_classes(claim: &PersistentVolumeClaim) -> BTreeSet<&String> {
    let status = claim.status.as_ref();
    let wanted = claim.spec.as_ref().and_then(|spec| spec.volume_attributes_class_name.as_ref());
    let current = status.and_then(|status| status.current_volume_attributes_class_name.as_ref());
    let next = status.and_then(|it| it.modify_volume_status.as_ref()?.target_volume_attributes_class_name.as_ref());
    [wanted, current, next].into_iter().flatten().filter(|class| !class.is_empty()).collect()
}

fn names_namespaces(affinity: &Affinity) -> bool {
    let mut required = Vec::new();
    let mut preferred = Vec::new();
    if let Some(near) = &affinity.pod_affinity {
        required.extend(near.required_during_scheduling_ignored_during_execution.iter().flatten());
        preferred.extend(near.preferred_during_scheduling_ignored_during_execution.iter().flatten());
    }
    if let Some(apart) = &affinity.pod_anti_affinity {
        required.extend(apart.required_during_scheduling_ignored_during_execution.iter().flatten());
        preferred.extend(apart.preferred_during_scheduling_ignored_during_execution.iter().flatten());
    }

    let mut terms = required.into_iter().chain(preferred.into_iter().map(|weighted| &weighted.pod_affinity_term));
    terms.any(|term| term.namespace_selector.is_some() || term.namespaces.as_ref().is_some_and(|it| !it.is_empty()))
}

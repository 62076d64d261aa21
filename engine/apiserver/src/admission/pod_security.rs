//! Pod Security: refuses pods, and warns about pods and templates, that break the level of their namespace.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/pod-security-admission/admission/admission.go (ValidatePod,
//! ValidatePodController, ValidateNamespace). The rules are in `manifests::pod_security`.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{PodSpec, PodTemplateSpec};
use objects::text::common;

use crate::cache::WatchCache;
use manifests::pod_security::{self, Policy};
use objects::{Key, Kind, Labels, Object, labels};
use protocol::request::ListOptions;
use protocol::status::Status;

fn has_pods(kind: Kind) -> bool {
    let workloads = matches!(kind, Kind::Deployment | Kind::ReplicaSet | Kind::StatefulSet | Kind::DaemonSet);
    let jobs = matches!(kind, Kind::Job | Kind::CronJob);
    workloads || jobs || matches!(kind, Kind::Pod | Kind::ReplicationController | Kind::PodTemplate)
}

/// The spec and the annotations of an object's pods.
fn pods_of(object: &Object) -> Option<(PodSpec, Labels)> {
    let compact = |template: &objects::PodTemplate| (template.spec.api.clone(), (*template.annotations).clone());
    let typed = |template: Option<&PodTemplateSpec>| {
        let template = template?;
        let annotations = template.metadata.as_ref().and_then(|metadata| metadata.annotations.as_ref());
        Some((template.spec.clone()?, labels::from_api(annotations)))
    };
    match object {
        Object::Pod(pod) => Some((pod.spec.api.clone(), (*pod.meta.annotations).clone())),
        Object::Deployment(deployment) => Some(compact(&deployment.spec.template)),
        Object::ReplicaSet(set) => Some(compact(&set.spec.template)),
        Object::StatefulSet(set) => Some(compact(&set.compiled.template)),
        Object::DaemonSet(set) => Some(compact(&set.compiled.template)),
        Object::Job(job) => Some(compact(&job.compiled.template)),
        Object::CronJob(job) => Some(compact(&job.compiled.template)),
        Object::ReplicationController(controller) => typed(controller.api.spec.as_ref()?.template.as_ref()),
        Object::PodTemplate(template) => typed(template.api.template.as_ref()),
        _ => None,
    }
}

/// Checks a new or changed object.
pub fn check(cache: &WatchCache, object: &Object, warnings: &mut Vec<String>) -> Result<(), Status> {
    if !has_pods(object.kind()) {
        return Ok(());
    }
    let meta = object.meta();
    let Some(namespace) = cache.get(Kind::Namespace, &Key { namespace: common(""), name: meta.namespace.clone() })
    else {
        return Ok(());
    };
    let labels = &namespace.meta().labels;
    // Most namespaces have only the label with their name.
    if labels.len() < 2 {
        return Ok(());
    }
    let pod = matches!(object, Object::Pod(_));
    let enforced = pod_security::policy(labels, "enforce").filter(|_| pod);
    let warned = pod_security::policy(labels, "warn");
    if enforced.is_none() && warned.is_none() {
        return Ok(());
    }
    let Some((spec, annotations)) = pods_of(object) else { return Ok(()) };
    let broken = |policy: &Policy| {
        let found = pod_security::violations(policy, &annotations, &spec);
        (!found.is_empty()).then(|| format!("PodSecurity \"{policy}\": {}", pod_security::details(&found)))
    };
    if let Some(text) = enforced.as_ref().and_then(broken) {
        let name = if meta.name.is_empty() { meta.generate_name.as_deref().unwrap_or("") } else { &meta.name };
        return Err(Status::forbidden(object.kind(), name, &format!("violates {text}")));
    }
    if let Some(text) = warned.as_ref().and_then(broken) {
        warnings.push(format!("would violate {text}"));
    }
    Ok(())
}

/// Warns about existing pods that break a level that a namespace gets.
pub fn check_namespace(cache: &WatchCache, old: &Object, new: &Object, warnings: &mut Vec<String>) {
    let policy = |object: &Object| pod_security::policy(&object.meta().labels, "enforce");
    let (before, Some(now)) = (policy(old), policy(new)) else { return };
    if before.is_some_and(|before| before == now || before.level >= now.level) {
        return;
    }
    let name = &new.meta().name;
    // By what they break: the first pod and how many there are.
    let mut found: BTreeMap<String, (String, usize)> = BTreeMap::new();
    for object in cache.list(Kind::Pod, name, &ListOptions::default()) {
        let Some((spec, annotations)) = pods_of(&object) else { continue };
        let broken = pod_security::violations(&now, &annotations, &spec);
        if !broken.is_empty() {
            let first = || (object.meta().name.to_string(), 0);
            found.entry(pod_security::reasons(&broken)).or_insert_with(first).1 += 1;
        }
    }
    if found.is_empty() {
        return;
    }
    warnings.push(format!("existing pods in namespace \"{name}\" violate the new PodSecurity enforce level \"{now}\""));
    let mut pods: Vec<String> = found
        .into_iter()
        .map(|(reasons, (first, count))| match count {
            1 => format!("{first}: {reasons}"),
            2 => format!("{first} (and 1 other pod): {reasons}"),
            _ => format!("{first} (and {} other pods): {reasons}", count - 1),
        })
        .collect();
    pods.sort();
    warnings.append(&mut pods);
}

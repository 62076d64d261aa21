//! Creation of objects.

use std::sync::Arc;

use super::{Context, Write, managers, manifest, service};
use crate::{admission, validation};
use objects::pod_terms::affinity::merge_label_keys;
use objects::{Condition, Name, Namespace, Object, PodSpec, PodStatus, json, moment, suffix};
use protocol::request::{Body, Patch};
use protocol::status::Status;

/// Computes the object to store.
pub fn create(context: &mut Context<'_>) -> Result<Write, Status> {
    let request = context.request;
    let mut object = match &request.body {
        Body::Object(object) => (**object).clone(),
        Body::Json(value) => manifest::created(context, value)?,
        Body::Patch(Patch::Apply { manifest: applied, force }) => {
            let value = managers::applied(context, (applied, *force), None)?;
            manifest::created(context, &value)?
        }
        _ => return Err(Status::bad_request("the request has no body")),
    };
    if let Object::Pod(pod) = &mut object {
        admission::tolerations::replace_defaults(context.cache, pod, context.setup.flags.api_server.tolerations);
    }
    if matches!(request.body, Body::Object(_)) {
        admission::admit_create(context.cache, &object)?;
        if let (Object::Pod(pod), false) = (&mut object, context.setup.bare) {
            admission::admit_made(context.cache, pod)?;
            if let Some(injections) = context.injections {
                injections.apply(pod);
            }
        }
    }
    let meta = object.meta_mut();
    if meta.name.is_empty()
        && let Some(prefix) = &meta.generate_name
    {
        meta.name = suffix::generate_name(prefix, &mut context.rng).into();
    }
    if matches!(request.body, Body::Object(_)) {
        meta.uid = manifest::random_uid(context);
    }
    meta.created = context.now;
    meta.resource_version = 0;
    meta.deletion = None;
    if matches!(request.body, Body::Object(_)) {
        meta.generation = 0;
    }
    prepare(&mut object, context);
    let checked = complete(&mut object, context);
    context.mendable(checked, || json::to_json(&object))?;
    Ok(Write::Put(Box::new(object)))
}

/// The steps after mutating admission: allocations and the last checks.
fn complete(object: &mut Object, context: &mut Context<'_>) -> Result<(), Status> {
    let request = context.request;
    if let (Object::Pod(pod), Body::Object(_)) = (&*object, &request.body) {
        manifest::refuse(request.kind, &pod.meta.name, &validation::made_pod(pod))?;
    }
    if let Object::Service(new) = object {
        service::allocate(context, new, None)?;
    }
    admission::admit_valid(context.cache, object, &mut context.warnings)
}

/// The strategies of the kinds (PrepareForCreate).
fn prepare(object: &mut Object, context: &mut Context<'_>) {
    match object {
        Object::Pod(pod) => {
            pod.meta.generation = 1;
            pod.status = PodStatus::default();
            if !pod.spec.terms.gates.is_empty() {
                let why = "Scheduling is blocked due to non-empty scheduling gates";
                let gated = Condition::new("PodScheduled", false, context.now).because("SchedulingGated", why);
                pod.status.conditions.push(gated);
            }
            if pod.spec.terms.affinity.as_ref().is_some_and(|affinity| affinity.has_label_keys()) {
                let mut spec = pod.spec.api.clone();
                merge_label_keys(&mut spec, &pod.meta.labels);
                pod.spec = PodSpec::new(spec);
            }
            if pod.spec.mounts_token() {
                pod.token = Some(suffix::suffix(&mut context.rng).into());
            }
        }
        Object::Deployment(deployment) => {
            deployment.meta.generation = 1;
            deployment.status = Default::default();
        }
        Object::ReplicaSet(set) => {
            set.meta.generation = 1;
            set.status = Default::default();
        }
        Object::Node(node) => admission::taint_new_node(node),
        Object::Namespace(namespace) => {
            (namespace.terminating, namespace.conditions) = (false, Arc::new([]));
            let ours: Name = Namespace::FINALIZER.into();
            if !namespace.finalizers.contains(&ours) {
                namespace.finalizers = namespace.finalizers.iter().cloned().chain([ours]).collect();
            }
        }
        Object::PersistentVolume(volume) => {
            let status = Arc::make_mut(&mut volume.api).status.get_or_insert_default();
            status.last_phase_transition_time = Some(moment::time(context.now));
        }
        other if other.counts_generation() => other.meta_mut().generation = 1,
        _ => {}
    }
}

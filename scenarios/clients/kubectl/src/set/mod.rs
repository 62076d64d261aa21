//! `kubectl set`: changes the pod template of an object.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/set/helper.go, pkg/polymorphichelpers/
//! updatepodspec.go.

pub(crate) mod account;
pub(crate) mod env;
pub(crate) mod image;
pub(crate) mod resources;
pub(crate) mod selector;
pub(crate) mod subject;

use container_data::pattern::fits_stars;
use serde_json::Value;

use super::errors::Failure;
use super::flags::{Args, DryRun, Flag, Takes};
use super::info::Info;
use super::replay::{Session, Step, attempt};
use super::{ApiCall, ApiVerb, PatchType, patch, record, writing};

pub(crate) const FLAGS: &[Flag] =
    &[("selector", 'l', Takes::Text), ("all", ' ', Takes::Bool), ("local", ' ', Takes::Bool)];

/// The pod spec inside an object.
fn pod_spec(object: &mut Value) -> Option<&mut Value> {
    let path = match object.get("kind").and_then(Value::as_str) {
        Some("Pod") => "/spec",
        Some("CronJob") => "/spec/jobTemplate/spec/template/spec",
        _ => "/spec/template/spec",
    };
    object.pointer_mut(path).filter(|spec| spec.is_object())
}

/// The pod spec, or the error for an object without one.
fn pod_spec_of<'a>(object: &'a mut Value, info: &Info) -> Result<&'a mut Value, Failure> {
    let kind = info.resource.kind;
    pod_spec(object)
        .ok_or_else(|| Failure::message(format!("the object is not a pod or does not have a pod template: *{kind}")))
}

/// The containers whose names match, init containers last.
fn containers<'a>(spec: &'a mut Value, pattern: &str) -> Vec<&'a mut Value> {
    let mut found = Vec::new();
    let mut init = Vec::new();
    let Some(spec) = spec.as_object_mut() else { return found };
    for (field, value) in spec.iter_mut() {
        let into = match field.as_str() {
            "containers" => &mut found,
            "initContainers" => &mut init,
            _ => continue,
        };
        let members = value.as_array_mut().into_iter().flatten();
        into.extend(members.filter(|c| fits_stars(pattern, c.get("name").and_then(Value::as_str).unwrap_or(""))));
    }
    found.extend(init);
    found
}

/// Texts of a change.
struct Change<'a> {
    /// Such as `image updated`.
    outcome: &'a str,
    /// Introduces an error, such as `failed to patch image update to pod template:`.
    refused: &'a str,
}

/// Sends a patch with the difference between an object and its changed copy. Without a difference nothing is sent or
/// printed.
fn send(
    session: &mut Session,
    args: &Args,
    info: &Info,
    mut changed: Value,
    change: &Change,
    dry_run: DryRun,
) -> Step<()> {
    record::note(args, &mut changed);
    let patch = patch::two_way(info.resource.kind, &info.object, &changed);
    if patch.as_object().is_none_or(|p| p.is_empty()) {
        return Ok(());
    }
    let mut result = changed;
    if !dry_run.is_local() {
        let call = ApiCall {
            body: Some(patch),
            dry_run: dry_run == DryRun::Server,
            field_manager: Some(args.text_or("field-manager", "kubectl-set").into()),
            ..info.call(ApiVerb::Patch(PatchType::StrategicMerge))
        };
        result = attempt(session.call(call))?.map_err(|failure| failure.prefixed(change.refused))?.clone();
    }
    writing::print_result(session, args, &info.resource, &result, change.outcome, dry_run)
}

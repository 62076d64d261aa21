//! `kubectl rollout`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/rollout, pkg/polymorphichelpers.

pub(crate) mod history;
pub(crate) mod pause;
mod revisions;
pub mod status;
pub(crate) mod undo;

use api::json::{integer, text};
use api::resources::Resource;
use serde_json::Value;

use super::builder;
use super::errors::Failure;
use super::flags::{Args, Flag, Takes};
use super::info::Info;
use super::manifest;
use super::replay::{Session, Step};

pub(crate) const FLAGS: &[Flag] = &[
    ("selector", 'l', Takes::Text),
    ("timeout", ' ', Takes::Duration),
    ("watch", 'w', Takes::Bool),
    ("revision", ' ', Takes::Int(64)),
    ("to-revision", ' ', Takes::Int(64)),
];

const REVISION: &str = "/metadata/annotations/deployment.kubernetes.io~1revision";

/// The objects named on the command line.
fn infos(session: &mut Session, args: &Args) -> Step<(Vec<Info>, Vec<Failure>)> {
    if args.words.is_empty() && !manifest::are_given(args) {
        return Err(args.usage("required resource not specified").into());
    }
    let (mut infos, mut failures) = builder::infos(session, args, &args.words)?;
    // These commands decode into built-in types.
    let is_custom = |info: &mut Info| Resource::of_manifest(&info.resource.api_version(), info.resource.kind).is_none();
    for info in infos.extract_if(.., is_custom) {
        failures
            .push(Failure::message(manifest::describe_unregistered(info.resource.kind, &info.resource.api_version())));
    }
    Ok((infos, failures))
}

/// The revision of a Deployment or ReplicaSet.
fn revision(object: &Value) -> Option<i64> {
    text(object, REVISION).parse().ok()
}

fn is_deployment(info: &Info) -> bool {
    info.resource == Resource::DEPLOYMENTS
}

/// The value of a revision flag; negative ones are refused.
fn revision_flag(args: &Args, flag: &str) -> Result<i64, Failure> {
    match args.int(flag).unwrap_or(0) {
        number if number < 0 => Err(Failure::message(format!("revision must be a positive integer: {number}"))),
        number => Ok(number),
    }
}

/// metadata.generation and status.observedGeneration
fn generations(object: &Value) -> (i64, i64) {
    (integer(object, "/metadata/generation").unwrap_or(0), integer(object, "/status/observedGeneration").unwrap_or(0))
}

//! `kubectl create`: from manifests, and a generator for each kind, in a file for each family of kinds.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/create/{create,create_namespace}.go.

pub(crate) mod config;
pub(crate) mod ingress;
pub(crate) mod policy;
pub(crate) mod rbac;
pub(crate) mod secret;
pub(crate) mod service;
#[cfg(test)]
mod tests;
pub(crate) mod workload;

use api::resources::Resource;
use serde_json::{Value, json};

use super::errors::Failure;
use super::flags::{Args, DryRun, Flag, Takes};
use super::info::Info;
use super::replay::{Session, Step, attempt};
use super::writing::{post, print_result};
use super::{ApiVerb, edit, manifest, raw};

pub(crate) const FLAGS: &[Flag] = &[("save-config", ' ', Takes::Bool), ("validate", ' ', Takes::TextOr("strict"))];
pub(crate) const FILE_FLAGS: &[Flag] =
    &[("selector", 'l', Takes::Text), ("edit", ' ', Takes::Bool), ("raw", ' ', Takes::Text)];

/// `kubectl create -f`
pub(crate) fn from_files(session: &mut Session, args: &Args) -> Step<()> {
    if args.has("raw") {
        return raw::send(session, args, ApiVerb::Create);
    }
    if !args.words.is_empty() {
        return Err(args.usage(format!("Unexpected args: [{}]", args.words.join(" "))).into());
    }
    if !manifest::are_given(args) {
        return Err(Failure::message("must specify one of -f and -k").into());
    }
    let dry_run = args.dry_run()?;
    let mut found = manifest::read(session, args)?;
    if args.bool("edit") {
        Failure::collect(found.failures)?;
        return edit::before_creation(session, args, found.infos);
    }
    let mut count = 0;
    for info in &found.infos {
        match attempt(create_info(session, args, info, dry_run))? {
            Ok(()) => count += 1,
            Err(failure) => found.failures.push(failure),
        }
    }
    if count == 0 && found.failures.is_empty() {
        return Err(Failure::message("no objects passed to create").into());
    }
    Ok(Failure::collect(found.failures)?)
}

fn create_info(session: &mut Session, args: &Args, info: &Info, dry_run: DryRun) -> Step<()> {
    let created =
        attempt(post(session, args, &info.resource, info.namespace.as_deref(), info.object.clone(), dry_run))?;
    let object = created.map_err(|failure| failure.with_source("creating", &info.source))?;
    print_result(session, args, &info.resource, &object, "created", dry_run)
}

fn name_argument(args: &Args) -> Result<&str, Failure> {
    match args.words.as_slice() {
        [name] => Ok(name),
        words => Err(args.usage(format!("exactly one NAME is required, got {}", words.len()))),
    }
}

/// `kubectl create namespace NAME`
pub(crate) fn namespace(session: &mut Session, args: &Args) -> Step<()> {
    let name = name_argument(args)?;
    let object = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}, "spec": {}, "status": {}});
    let dry_run = args.dry_run()?;
    let created = post(session, args, &Resource::NAMESPACES, None, object, dry_run)?;
    print_result(session, args, &Resource::NAMESPACES, &created, "created", dry_run)
}

/// Creates a generated object; `what` introduces an error, such as `failed to create deployment:`.
pub(crate) fn generated(
    session: &mut Session,
    args: &Args,
    resource: &Resource,
    mut object: Value,
    what: &str,
) -> Step<()> {
    let namespace = session.globals.namespace().to_string();
    if session.globals.namespace.is_some() && resource.namespaced {
        object["metadata"]["namespace"] = namespace.clone().into();
    }
    let dry_run = args.dry_run()?;
    let created = attempt(post(session, args, resource, Some(&namespace), object, dry_run))?;
    let created = created.map_err(|failure| match what {
        "" => failure,
        what => failure.prefixed(what),
    })?;
    print_result(session, args, resource, &created, "created", dry_run)
}

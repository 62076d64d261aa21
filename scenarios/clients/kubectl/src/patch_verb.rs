//! `kubectl patch`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/patch/patch.go.

use api::resources::Resource;
use api::yaml;
use go::strconv::quote;
use objects::go_json;
use serde_json::Value;

use super::builder::infos;
use super::errors::Failure;
use super::flags::{Args, DryRun, Flag, Takes};
use super::info::Info;
use super::replay::{Session, Step, attempt};
use super::{ApiCall, ApiVerb, PatchType, record, writing};
use objects::patch::PatchType as EnginePatch;

pub(crate) const FLAGS: &[Flag] = &[
    ("patch", 'p', Takes::Text),
    ("patch-file", ' ', Takes::Text),
    ("type", ' ', Takes::Text),
    ("subresource", ' ', Takes::Text),
    ("local", ' ', Takes::Bool),
];

pub(crate) fn patch(session: &mut Session, args: &Args) -> Step<()> {
    let (kind, merge) = match args.text_or("type", "strategic").to_lowercase().as_str() {
        "strategic" => (PatchType::StrategicMerge, EnginePatch::StrategicMerge),
        "merge" => (PatchType::Merge, EnginePatch::Merge),
        "json" => (PatchType::Json, EnginePatch::Json),
        other => {
            let text = format!("--type must be one of [json merge strategic], not \"{other}\"");
            return Err(Failure::Message(text).into());
        }
    };
    let text = match (args.given("patch"), args.given("patch-file")) {
        (Some(_), Some(_)) => return Err(Failure::message("cannot specify --patch and --patch-file together").into()),
        (Some(text), None) => text,
        (None, Some(path)) => {
            let read = session.files.read(&path);
            read.map_err(|why| Failure::message(format!("unable to read patch file: open {path}: {why}")))?
        }
        (None, None) => {
            let text = "must specify --patch or --patch-file containing the contents of the patch";
            return Err(Failure::message(text).into());
        }
    };
    // kubectl passes on whatever begins with a brace, even YAML in flow style, and the API server then refuses it. A
    // call holds only values, so such a text goes as a string.
    let is_meant_as_json = text.trim_start().starts_with('{');
    let malformed = if is_meant_as_json { go_json::check(text.as_bytes()).err() } else { None };
    let body = match malformed {
        Some(_) => Value::String(text),
        None => yaml::value(&text)
            .map_err(|why| Failure::message(format!("unable to parse {}: yaml: {why}", quote(args.text("patch")))))?,
    };
    let dry_run = args.dry_run()?;
    let (infos, missing) = infos(session, args, &args.words)?;
    let mut failures = Vec::new();
    for info in &infos {
        let subresource = args.given("subresource");
        let call = ApiCall {
            body: Some(body.clone()),
            subresource: subresource.clone(),
            dry_run: dry_run == DryRun::Server,
            field_manager: Some(args.text_or("field-manager", "kubectl-patch").into()),
            ..info.call(ApiVerb::Patch(kind))
        };
        if dry_run.is_local() {
            match objects::patch::apply(info.resource.plural, merge, &info.object, &body) {
                Ok(patched) => print(session, args, info, &patched)?,
                Err(why) => failures.push(Failure::message(match (kind, &malformed) {
                    (PatchType::StrategicMerge, Some(_)) => "invalid JSON document",
                    (PatchType::Merge, Some(_)) => "Invalid JSON Patch",
                    _ => malformed.as_ref().unwrap_or(&why),
                })),
            }
            continue;
        }
        match attempt(session.call(call))? {
            Ok(patched) if subresource.as_deref() == Some("scale") => {
                session.print_line(&format!("scale.autoscaling/{} patched", api::json::name(patched)));
            }
            Ok(patched) => {
                record::note_afterwards(session, args, info, dry_run)?;
                print(session, args, info, patched)?;
            }
            Err(failure) => failures.push(explain_refusal(failure, info, kind, malformed.as_deref())),
        }
    }
    failures.extend(missing);
    if infos.is_empty() && failures.is_empty() {
        return Err(Failure::message("no objects passed to patch").into());
    }
    Ok(Failure::collect(failures)?)
}

fn explain_refusal(failure: Failure, info: &Info, kind: PatchType, malformed: Option<&str>) -> Failure {
    match (failure.reason(), malformed) {
        ("UnsupportedMediaType", _) => {
            let Resource { group, version, kind, .. } = info.resource;
            let target = format!("{group}/{version}, Kind={kind}");
            failure.wrap(&format!("application/strategic-merge-patch+json is not supported by {target}"))
        }
        ("BadRequest", Some(why)) => {
            let step = if kind == PatchType::StrategicMerge { "" } else { "error decoding patch: " };
            Failure::Status(api::asked::status(400, "BadRequest", &format!("{step}{why}")))
        }
        _ => failure,
    }
}

fn print(session: &mut Session, args: &Args, info: &Info, patched: &Value) -> Step<()> {
    let outcome = if *patched == info.object { "patched (no change)" } else { "patched" };
    // kubectl overwrites the words that mark a dry run.
    writing::print_result(session, args, &info.resource, patched, outcome, DryRun::No)
}

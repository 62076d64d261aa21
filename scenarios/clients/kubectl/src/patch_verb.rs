//! `kubectl patch`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/patch/patch.go.

use api::yaml;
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
    let (kind, merge) = match args.text_or("type", "strategic") {
        "strategic" => (PatchType::StrategicMerge, EnginePatch::StrategicMerge),
        "merge" => (PatchType::Merge, EnginePatch::Merge),
        "json" => (PatchType::Json, EnginePatch::Json),
        other => {
            let text = format!("--type must be one of [json merge strategic], not \"{other}\"");
            return Err(args.usage(text).into());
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
            return Err(args.usage("must specify --patch or --patch-file containing the contents of the patch").into());
        }
    };
    let body: Value =
        yaml::value(&text).map_err(|why| Failure::message(format!("unable to parse \"{text}\": yaml: {why}")))?;
    let dry_run = args.dry_run()?;
    let (infos, mut failures) = infos(session, args, &args.words)?;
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
                Ok(patched) => print(session, args, info, &patched, dry_run)?,
                Err(why) => failures.push(Failure::Message(why)),
            }
            continue;
        }
        match attempt(session.call(call))? {
            Ok(patched) if subresource.as_deref() == Some("scale") => {
                session.print_line(&format!("scale.autoscaling/{} patched", api::json::name(patched)));
            }
            Ok(patched) => {
                record::note_afterwards(session, args, info, dry_run)?;
                print(session, args, info, patched, dry_run)?;
            }
            Err(failure) => failures.push(failure),
        }
    }
    if infos.is_empty() && failures.is_empty() {
        return Err(Failure::message("no objects passed to patch").into());
    }
    Ok(Failure::collect(failures)?)
}

fn print(session: &mut Session, args: &Args, info: &Info, patched: &Value, dry_run: DryRun) -> Step<()> {
    let outcome = if *patched == info.object { "patched (no change)" } else { "patched" };
    writing::print_result(session, args, &info.resource, patched, outcome, dry_run)
}

//! `kubectl apply`.
//!
//! On the client's side, apply keeps the manifest in an annotation; from the last manifest, the new one and the live
//! object it computes a patch. With `--server-side` the server merges the manifest.
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/apply/{apply,patcher}.go, pkg/util/apply.go.
//! Left out, with an error: ApplySets.

use api::json::{is_deleting, text};
use api::yaml_out;
use serde_json::{Value, json};

use super::applied::{LAST_APPLIED, with_last_applied};
use super::errors::Failure;
use super::flags::{Args, DryRun, Flag, Takes};
use super::get::output::Format;
use super::info::Info;
use super::prune::Pruner;
use super::replay::{Session, Step, attempt};
use super::writing::{unversioned, validation};
use super::{ApiCall, ApiVerb, PatchType, apply_migration, manifest, patch, prune, record, replace, writing};
use objects::patch::PatchType as EnginePatch;

pub(crate) const FLAGS: &[Flag] = &[
    ("server-side", ' ', Takes::Bool),
    ("force-conflicts", ' ', Takes::Bool),
    ("prune", ' ', Takes::Bool),
    ("selector", 'l', Takes::Text),
    ("all", ' ', Takes::Bool),
    ("overwrite", ' ', Takes::Bool),
    ("validate", ' ', Takes::TextOr("strict")),
    ("save-config", ' ', Takes::Bool),
    ("force", ' ', Takes::Bool),
    ("wait", ' ', Takes::Bool),
    ("timeout", ' ', Takes::Duration),
    ("grace-period", ' ', Takes::Int(32)),
    ("cascade", ' ', Takes::TextOr("background")),
    ("openapi-patch", ' ', Takes::Bool),
    ("prune-allowlist", ' ', Takes::Array),
    ("subresource", ' ', Takes::Text),
];

/// Tries of a patch that conflicts – constant; Kubernetes: maxPatchRetry, 5.
const MAX_PATCH_TRIES: usize = 5;
/// Wait between those tries from the second on – constant; Kubernetes: backOffPeriod, 1 s.
const BACK_OFF: u64 = 1_000_000_000;

pub(crate) fn apply(session: &mut Session, args: &Args) -> Step<()> {
    if !args.words.is_empty() {
        return Err(args.usage(format!("Unexpected args: [{}]", args.words.join(" "))).into());
    }
    let dry_run = args.dry_run()?;
    if !manifest::are_given(args) {
        return Err(Failure::message("must specify one of -f and -k").into());
    }
    let mut pruner = Pruner::requested(session, args)?;
    check(args, dry_run)?;
    let format = Format::requested(session, args)?;
    let mut found = manifest::read(session, args)?;
    if found.infos.is_empty() && found.failures.is_empty() {
        return Err(Failure::message("no objects passed to apply").into());
    }
    let mut applied = Vec::new();
    // Each manifest is dropped when it is done: thousands take as much memory as the cluster.
    for mut info in found.infos {
        record::note(args, &mut info.object);
        let generate_name = text(&info.object, "/metadata/generateName");
        let outcome = match args.bool("server-side") {
            _ if info.name.is_empty() && !generate_name.is_empty() => {
                Err(Failure::message(format!("from {generate_name}: cannot use generate name with apply")))
            }
            true => attempt(apply_on_server(session, args, &info, dry_run))?,
            false => attempt(apply_one(session, args, &info, dry_run))?,
        };
        match outcome {
            Ok((object, outcome)) => {
                // Objects in a format given with --output follow at the end, as one list.
                if matches!(format, None | Some(Format::Name)) || !args.has("output") {
                    writing::print_result(session, args, &info.resource, &object, outcome, dry_run)?;
                }
                if let Some(pruner) = &mut pruner {
                    pruner.keep(&object);
                }
                applied.extend(args.has("output").then_some(object));
            }
            Err(failure) => found.failures.push(failure),
        }
    }
    Failure::collect(found.failures)?;
    if let Some(format) = format.filter(|format| !matches!(format, Format::Name) && args.has("output")) {
        print_objects(session, args, &format, &applied)?;
    }
    if let Some(mut pruner) = pruner {
        pruner.namespaces.extend(session.globals.namespace.clone());
        pruner.visit(session, args, &mut |session, info| prune::delete(session, args, &info, dry_run))?;
    }
    Ok(())
}

/// Flags that exclude or need each other.
fn check(args: &Args, dry_run: DryRun) -> Result<(), Failure> {
    let on_server = args.bool("server-side");
    let force = args.bool("force");
    let has_selector = args.given("selector").is_some();
    let text = match () {
        _ if args.bool("force-conflicts") && !on_server => "--force-conflicts only works with --server-side",
        _ if dry_run == DryRun::Client && on_server => {
            "--dry-run=client doesn't work with --server-side (did you mean --dry-run=server instead?)"
        }
        _ if on_server && force => "--force cannot be used with --server-side",
        _ if dry_run == DryRun::Server && force => "--dry-run=server cannot be used with --force",
        _ if args.bool("all") && has_selector => "cannot set --all and --selector at the same time",
        _ if args.bool("prune") && force => "--force cannot be used with --prune",
        _ if args.bool("prune") && !args.bool("all") && !has_selector => {
            "all resources selected for prune without explicitly passing --all. To prune all resources, pass the --all \
             flag. If you did not mean to prune all resources, specify a label selector"
        }
        _ if args.bool("prune") && on_server => {
            "--prune is in alpha and doesn't currently work on objects created by server-side apply"
        }
        _ if args.given("subresource").is_some() && !on_server => {
            "--subresource can only be specified for --server-side"
        }
        _ => return Ok(()),
    };
    Err(Failure::message(text))
}

/// What a refusal because of other managers is followed by.
const CONFLICT: &str = "Please review the fields above--they currently have other managers. Here
are the ways you can resolve this warning:
* If you intend to manage all of these fields, please re-run the apply
  command with the `--force-conflicts` flag.
* If you do not intend to manage all of the fields, please edit your
  manifest to remove references to the fields that should keep their
  current managers.
* You may co-own fields by updating your manifest to match the existing
  value; in this case, you'll become the manager if the other manager(s)
  stop managing the field (remove it from their configuration).
See https://kubernetes.io/docs/reference/using-api/server-side-apply/#conflicts";

/// The request that sends the manifest itself as a patch.
pub(crate) fn server_side_call(args: &Args, info: &Info, dry_run: DryRun) -> ApiCall {
    let patch = info.call(ApiVerb::Patch(PatchType::Apply { force: args.bool("force-conflicts") }));
    ApiCall {
        body: Some(info.object.clone()),
        subresource: args.given("subresource"),
        field_manager: Some(args.text_or("field-manager", "kubectl").into()),
        ..write_call(args, patch, dry_run)
    }
}

/// The result: the object and what has happened to it.
fn apply_on_server(session: &mut Session, args: &Args, info: &Info, dry_run: DryRun) -> Step<(Value, &'static str)> {
    let call = server_side_call(args, info, dry_run);
    match attempt(session.call(call.clone()))? {
        Ok(object) => {
            let object = apply_migration::migrate(session, info, &call, object)?;
            warn_if_deleting(session, info, object);
            Ok((object.clone(), "serverside-applied"))
        }
        Err(failure) if failure.is_conflict() => {
            Err(Failure::message(format!("{}\n{CONFLICT}", failure.text())).into())
        }
        Err(failure) => Err(failure.into()),
    }
}

pub(crate) fn warn_if_deleting(session: &mut Session, info: &Info, object: &Value) {
    if is_deleting(object) {
        session.warn(&format!("Detected changes to resource {} which is currently being deleted.", info.name));
    }
}

/// The result: the object and what has happened to it.
fn apply_one(session: &mut Session, args: &Args, info: &Info, dry_run: DryRun) -> Step<(Value, &'static str)> {
    let modified = with_last_applied(&info.object);
    let live = match attempt(session.get_info(&info.resource, info.namespace.as_deref(), &info.name))? {
        Ok(live) => live.clone(),
        Err(failure) if failure.is_not_found() => return create_object(session, args, info, modified, dry_run),
        Err(failure) => return Err(retrieving(failure, info).into()),
    };
    if live.pointer("/metadata/annotations").and_then(|a| a.get(LAST_APPLIED)).is_none() {
        session.warn(&format!(
            "resource {}/{} is missing the {LAST_APPLIED} annotation which is required by kubectl apply. kubectl \
             apply should only be used on resources created declaratively by either kubectl create --save-config or \
             kubectl apply. The missing annotation will be patched automatically.",
            info.resource.plural, info.name
        ));
    }
    let (patched, is_empty) = patch_live(session, args, info, live, &modified, dry_run)?;
    warn_if_deleting(session, info, &patched);
    Ok((patched, if is_empty { "unchanged" } else { "configured" }))
}

fn retrieving(failure: Failure, info: &Info) -> Failure {
    failure.with_source(
        &format!("retrieving current configuration of:\n{}\nfrom server for:", described(info)),
        &info.source,
    )
}

/// `Info.String()`
fn described(info: &Info) -> String {
    let group = if info.resource.group.is_empty() { String::new() } else { info.resource.group.to_string() };
    let version = info.resource.version;
    format!(
        "Resource: \"{group}/{version}, Resource={}\", GroupVersionKind: \"{group}/{version}, Kind={}\"\nName: \"{}\", \
         Namespace: \"{}\"",
        info.resource.plural,
        info.resource.kind,
        info.name,
        info.namespace.as_deref().unwrap_or("")
    )
}

fn create_object(
    session: &mut Session,
    args: &Args,
    info: &Info,
    object: Value,
    dry_run: DryRun,
) -> Step<(Value, &'static str)> {
    if dry_run.is_local() {
        return Ok((object, "created"));
    }
    let call = ApiCall {
        body: Some(unversioned(patch::without_nulls(&object))),
        metadata_only: matches!(Format::requested(session, args)?, None | Some(Format::Name)),
        ..write_call(args, info.resource.call(ApiVerb::Create, info.namespace.as_deref()), dry_run)
    };
    match attempt(session.call(call))? {
        Ok(created) => Ok((created.clone(), "created")),
        Err(failure) => Err(failure.with_source("creating", &info.source).into()),
    }
}

pub(crate) fn write_call(args: &Args, call: ApiCall, dry_run: DryRun) -> ApiCall {
    ApiCall {
        dry_run: dry_run == DryRun::Server,
        field_manager: Some(args.text_or("field-manager", "kubectl-client-side-apply").into()),
        field_validation: (!is_diff(args)).then(|| validation(args).into()),
        ..call
    }
}

/// `diff` sends the requests of `apply`, but leaves validation to the server's default and prints no patch.
fn is_diff(args: &Args) -> bool {
    args.command == "kubectl diff"
}

/// Patches the live object, again after a conflict. The flag: there was nothing to change.
pub(crate) fn patch_live(
    session: &mut Session,
    args: &Args,
    info: &Info,
    mut live: Value,
    modified: &Value,
    dry_run: DryRun,
) -> Step<(Value, bool)> {
    for tries in 1.. {
        let original = text(&live, "/metadata/annotations/kubectl.kubernetes.io~1last-applied-configuration");
        let original: Value = serde_json::from_str(original).unwrap_or(Value::Null);
        let patch = patch::three_way(info.resource.kind, &original, modified, &live);
        if patch.as_object().is_none_or(|p| p.is_empty()) {
            return Ok((live, true));
        }
        if !args.bool_or("overwrite", true) && info.resource.custom.is_none() {
            check_no_overwrite(info, &patch, &original, &live)?;
        }
        if dry_run.is_local() {
            let merge = if info.resource.custom.is_some() { EnginePatch::Merge } else { EnginePatch::StrategicMerge };
            let patched = objects::patch::apply(info.resource.plural, merge, &live, &patch);
            return Ok((patched.map_err(|why| Failure::message(format!("applying patch locally: {why}")))?, false));
        }
        let call = ApiCall {
            body: Some(patch.clone()),
            ..write_call(args, info.call(ApiVerb::Patch(patch_type(&info.resource))), dry_run)
        };
        let failure = match attempt(session.call(call))? {
            Ok(patched) => return Ok((patched.clone(), false)),
            Err(failure) => failure,
        };
        if args.bool("force") && (failure.reason() == "Invalid" || failure.is_conflict() && tries > MAX_PATCH_TRIES) {
            return replace::recreate(session, args, info, modified).map(|object| (object, false));
        }
        if !failure.is_conflict() || tries > MAX_PATCH_TRIES {
            let failure = failure.with_source("patching", &info.source);
            if is_diff(args) {
                return Err(failure.into());
            }
            let what = format!("applying patch:\n{}\nto:\n{}\nfor:", yaml_out::compact(&patch), described(info));
            return Err(failure.with_source(&what, &info.source).into());
        }
        if tries > 1 {
            session.sleep(BACK_OFF)?;
        }
        live = session.get(&info.resource, info.namespace.as_deref(), &info.name)?.clone();
    }
    Ok((live, true))
}

/// `--overwrite=false`: refuses a patch of fields that have changed since the last apply. As in the real kubectl, the
/// annotation with the last manifest is among them, so any changed manifest is refused too.
fn check_no_overwrite(info: &Info, patch: &Value, original: &Value, live: &Value) -> Result<(), Failure> {
    let changed = patch::two_way(info.resource.kind, original, live);
    if !patch::conflict(info.resource.kind, patch, &changed) {
        return Ok(());
    }
    let [patch, changed] = [patch, &changed].map(yaml_out::yaml);
    let why = format!("patch:\n{patch}\nconflicts with changes made from original to current:\n{changed}");
    Err(Failure::message(why).with_source("patching", &info.source))
}

/// Custom resources do not support strategic merge patches.
fn patch_type(resource: &api::resources::Resource) -> PatchType {
    if resource.custom.is_some() { PatchType::Merge } else { PatchType::StrategicMerge }
}

/// Prints an object, or several as a List.
fn print_objects(session: &mut Session, args: &Args, format: &Format, objects: &[Value]) -> Step<()> {
    let object = match objects {
        [] => return Ok(()),
        [one] => one.clone(),
        objects => json!({"apiVersion": "v1", "items": objects, "kind": "List", "metadata": {}}),
    };
    let text = format.print(&object, args.bool("show-managed-fields"))?;
    format.note_versions(session, &object);
    session.print(&text);
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::testing::fake_server::FakeServer;

    const MAP: &str = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}";

    #[test]
    fn a_dry_run_prints_in_the_format_that_is_asked_for() {
        let mut server = FakeServer::default();
        let mut run =
            |format: &str| server.kubectl_with(&format!("apply -f - --dry-run=client -o {format}"), Some(MAP)).stdout;
        assert_eq!(run("go-template={{.kind}}/{{.metadata.name}}"), "ConfigMap/a");
        assert_eq!(run("jsonpath={.kind}"), "ConfigMap");
        assert_eq!(run("name"), "configmap/a\n");
    }

    #[test]
    fn the_server_merges_the_manifest_if_asked_to() {
        let mut server = FakeServer::default();
        server.kubectl("create configmap a");
        server.calls.clear();
        let answer = server.kubectl_with("apply --server-side -f -", Some(MAP));
        assert_eq!((answer.stdout.as_str(), answer.exit_code), ("configmap/a serverside-applied\n", 0));
        assert_eq!(server.calls, ["patch configmaps"]);
    }
}

//! What the verbs that write objects have in common: creation, options of the request, and the line that reports it.

use api::resources::Resource;
use serde_json::Value;

use super::applied::with_last_applied;
use super::errors::Failure;
use super::flags::{Args, DryRun};
use super::get::output::Format;
use super::replay::{Session, Step};
use super::{ApiCall, ApiVerb, record};

/// Sends a POST request, except in a client-side dry run. Returns the created object.
pub(crate) fn post(
    session: &mut Session,
    args: &Args,
    resource: &Resource,
    namespace: Option<&str>,
    object: Value,
    dry_run: DryRun,
) -> Step<Value> {
    let mut object = if args.bool("save-config") { with_last_applied(&object) } else { object };
    record::note(args, &mut object);
    if dry_run.is_local() {
        return Ok(object);
    }
    let created = session.call(ApiCall {
        body: Some(unversioned(object)),
        dry_run: dry_run == DryRun::Server,
        field_manager: Some(args.text_or("field-manager", "kubectl-create").into()),
        field_validation: Some(validation(args).into()),
        ..resource.call(ApiVerb::Create, namespace)
    })?;
    Ok(created.clone())
}

/// Whether the command makes one printer before it writes anything. The others make one for each object afterwards.
fn has_one_printer(args: &Args) -> bool {
    matches!(args.command.split(' ').nth(1), Some("create" | "replace" | "run" | "expose" | "set" | "scale"))
}

/// Reads `--dry-run` and `--output`, as commands do before their own checks.
pub(crate) fn check_flags(session: &mut Session, args: &Args) -> Result<(), Failure> {
    let has_wrong_words = match args.command.as_str() {
        "kubectl create" | "kubectl apply" => !args.words.is_empty(),
        "kubectl set env" => {
            args.words.iter().skip_while(|word| !word.contains('=')).any(|it| !it.contains('=') && !it.ends_with('-'))
        }
        command => command.starts_with("kubectl create ") && args.words.len() != 1,
    };
    if has_wrong_words {
        return Ok(());
    }
    let given = args.text("dry-run");
    if given == "unchanged" {
        session.log_warning("helpers.go:719", "--dry-run is deprecated and can be replaced with --dry-run=client.");
    } else if let Ok(is_dry) = go::strconv::parse_bool(given) {
        let (source, instead) = if is_dry { ("helpers.go:733", "client") } else { ("helpers.go:736", "none") };
        let text = format!("is deprecated (boolean value) and can be replaced with --dry-run={instead}.");
        session.log_warning(source, &format!("--dry-run={given} {text}"));
    }
    if has_one_printer(args) {
        args.dry_run()?;
        Format::requested(session, args)?;
    }
    Ok(())
}

/// Prints the success line, or the object in the requested format.
pub(crate) fn print_result(
    session: &mut Session,
    args: &Args,
    resource: &Resource,
    object: &Value,
    outcome: &str,
    dry_run: DryRun,
) -> Step<()> {
    let full_name = format!("{}/{}", resource.kind_group(), api::json::name(object));
    match Format::requested(session, args)? {
        None => session.print_line(&format!("{full_name} {outcome}{}", dry_run.suffix())),
        Some(Format::Name) => session.print_line(&full_name),
        Some(format) => {
            let text = format.print(object, args.bool("show-managed-fields"))?;
            format.note_versions(session, object);
            if matches!(format, Format::Yaml) && has_one_printer(args) && session.has_printed_object {
                session.print_line("---");
            }
            session.has_printed_object = true;
            session.print(&text);
        }
    }
    Ok(())
}

/// resource.Helper.Create: the client drops resourceVersion, which a new object must not have.
pub(crate) fn unversioned(mut object: Value) -> Value {
    if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
        metadata.remove("resourceVersion");
    }
    object
}

/// Maps --validate to fieldValidation.
pub(crate) fn validation(args: &Args) -> &'static str {
    match args.text_or("validate", "strict") {
        "ignore" | "false" => "Ignore",
        "warn" => "Warn",
        _ => "Strict",
    }
}

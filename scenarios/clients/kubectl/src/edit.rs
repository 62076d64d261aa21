//! `kubectl edit`, and `create --edit`.
//!
//! A script names the editor before the command: `KUBE_EDITOR="sed -i s/1.25/1.26/" kubectl edit deployment web`. `sed`
//! knows `s` and `d`. Without an editor the file is closed as it was opened.
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/util/editor/{editor,editoptions}.go.
//! Left out, with an error: `apply edit-last-applied`.
//! Left out, in the limits as "`edit` has no terminal": opening the editor again after a refusal.

use api::json::text;
use api::{yaml, yaml_out};
use regex::{NoExpand, Regex};
use serde_json::{Value, json};

use super::builder::infos;
use super::errors::Failure;
use super::flags::{Args, DryRun, Flag, Takes};
use super::info::Info;
use super::replay::{Session, Step, attempt};
use super::{ApiCall, ApiVerb, PatchType, patch, record, writing};

pub(crate) const FLAGS: &[Flag] = &[
    ("output-patch", ' ', Takes::Bool),
    ("windows-line-endings", ' ', Takes::Bool),
    ("save-config", ' ', Takes::Bool),
    ("subresource", ' ', Takes::Text),
    ("validate", ' ', Takes::TextOr("strict")),
];

const HEADER: &str = "\
# Please edit the object below. Lines beginning with a '#' will be ignored,
# and an empty file will abort the edit. If an error occurs while saving this file will be
# reopened with the relevant failures.
#
";

pub(crate) fn edit(session: &mut Session, args: &Args) -> Step<()> {
    let (infos, failures) = infos(session, args, &args.words)?;
    Failure::collect(failures)?;
    let object = match infos.as_slice() {
        [] => return Err(Failure::message("edit cancelled, no objects found").into()),
        [one] => without_managed_fields(&one.object),
        many => {
            let items: Vec<Value> = many.iter().map(|info| without_managed_fields(&info.object)).collect();
            json!({"apiVersion": "v1", "items": items, "kind": "List", "metadata": {}})
        }
    };
    let Some(edited) = edited(session, &object)? else { return Ok(()) };
    let edited = match infos.len() {
        1 => vec![edited],
        _ => api::json::list(&edited, "/items").to_vec(),
    };
    for (info, object) in infos.iter().zip(edited) {
        save(session, args, info, object)?;
    }
    Ok(())
}

/// `kubectl create --edit`
pub(crate) fn before_creation(session: &mut Session, args: &Args, infos: Vec<Info>) -> Step<()> {
    for info in infos {
        let Some(object) = edited(session, &info.object)? else { continue };
        let namespace = info.namespace.as_deref();
        let created = writing::post(session, args, &info.resource, namespace, object, DryRun::No)?;
        writing::print_result(session, args, &info.resource, &created, "created", DryRun::No)?;
    }
    Ok(())
}

fn without_managed_fields(object: &Value) -> Value {
    let mut object = object.clone();
    if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
        metadata.remove("managedFields");
    }
    object
}

/// The object as the editor leaves it; `None` if it is unchanged.
fn edited(session: &mut Session, object: &Value) -> Result<Option<Value>, Failure> {
    let before = format!("{HEADER}{}", yaml_out::yaml(object));
    let variable = |name: &str| {
        let words = session.process().argv.iter().take_while(|word| word.contains('='));
        words.filter_map(|word| word.split_once('=')).find(|(key, _)| *key == name).map(|(_, value)| value.to_string())
    };
    let editor = variable("KUBE_EDITOR").or_else(|| variable("EDITOR")).unwrap_or_default();
    let after = run_editor(&editor, &before)?;
    let lines = |text: &str| -> Vec<String> {
        text.lines().filter(|line| !line.starts_with('#')).map(str::to_string).collect()
    };
    let (before, after) = (lines(&before), lines(&after));
    if before == after {
        session.error_line("Edit cancelled, no changes made.");
        return Ok(None);
    }
    if after.iter().all(|line| line.trim().is_empty()) {
        session.error_line("Edit cancelled, saved file was empty.");
        return Ok(None);
    }
    match yaml::value(&after.join("\n")) {
        Ok(edited) => Ok(Some(edited)),
        Err(why) => Err(Failure::message(format!("The edited file had a syntax error: yaml: {why}"))),
    }
}

fn save(session: &mut Session, args: &Args, info: &Info, mut object: Value) -> Step<()> {
    let original = without_managed_fields(&info.object);
    if ["/apiVersion", "/kind", "/metadata/name"].iter().any(|field| text(&object, field) != text(&original, field)) {
        return Err(Failure::message("At least one of apiVersion, kind and name was changed").into());
    }
    record::note(args, &mut object);
    let patch = match info.resource.custom {
        Some(_) => merge_patch(&original, &object),
        None => patch::two_way(info.resource.kind, &original, &object),
    };
    if patch.as_object().is_none_or(|patch| patch.is_empty()) {
        return writing::print_result(session, args, &info.resource, &original, "skipped", DryRun::No);
    }
    if args.bool("output-patch") {
        session.print_line(&format!("Patch: {}", yaml_out::compact(&patch)));
    }
    let kind = if info.resource.custom.is_some() { PatchType::Merge } else { PatchType::StrategicMerge };
    let call = ApiCall {
        body: Some(patch),
        subresource: args.given("subresource"),
        field_manager: Some(args.text_or("field-manager", "kubectl-edit").into()),
        ..info.call(ApiVerb::Patch(kind))
    };
    match attempt(session.call(call))? {
        Ok(patched) => {
            let patched = patched.clone();
            writing::print_result(session, args, &info.resource, &patched, "edited", DryRun::No)
        }
        Err(failure) => {
            let of = format!("{} \"{}\"", info.resource.plural_group(), info.name);
            let invalid = failure.reason() == "Invalid";
            session.error_line(&match invalid {
                true => format!("error: {of} is invalid"),
                false => format!("error: {of} could not be patched: {}", failure.text()),
            });
            Err(if invalid {
                Failure::message("Edit cancelled, no valid changes were saved.")
            } else {
                Failure::Silent
            }
            .into())
        }
    }
}

/// A JSON merge patch from one object to another.
fn merge_patch(before: &Value, after: &Value) -> Value {
    let (Some(old), Some(new)) = (before.as_object(), after.as_object()) else { return after.clone() };
    let gone = old.keys().filter(|key| !new.contains_key(*key)).map(|key| (key.clone(), Value::Null));
    let changed = new.iter().filter(|(key, value)| old.get(*key) != Some(value));
    let changed = changed.map(|(key, value)| match old.get(key) {
        Some(before) => (key.clone(), merge_patch(before, value)),
        None => (key.clone(), value.clone()),
    });
    Value::Object(gone.chain(changed).collect())
}

/// What an editor makes of a text.
fn run_editor(command: &str, content: &str) -> Result<String, Failure> {
    let words: Vec<&str> = command.split(' ').filter(|word| !word.is_empty()).collect();
    match words.split_first() {
        None | Some((&("true" | "cat" | ":"), _)) => Ok(content.into()),
        Some((&"sed", arguments)) => sed(arguments, content),
        Some((program, _)) => {
            let text = format!("the editor {program} is not simulated; use KUBE_EDITOR=\"sed -i s/OLD/NEW/\"");
            Err(Failure::Message(text))
        }
    }
}

/// `sed -i` with the commands `s/PATTERN/TEXT/FLAGS` and `/PATTERN/d`, separated by `;` or given with `-e`.
fn sed(arguments: &[&str], content: &str) -> Result<String, Failure> {
    let joined = arguments.iter().filter(|word| !matches!(**word, "-i" | "-e" | "-E" | "-r" | "-n"));
    let script = joined.copied().collect::<Vec<_>>().join(" ").replace(['\'', '"'], "").replace("\\ ", " ");
    let refused = |command: &str| Failure::message(format!("sed: the command {command} is not simulated"));
    let mut lines: Vec<String> = content.lines().map(str::to_string).collect();
    for command in script.split(';').map(str::trim).filter(|command| !command.is_empty()) {
        let parts: Vec<&str> = match command.strip_prefix('s') {
            Some(rest) => {
                let separator = rest.chars().next().ok_or_else(|| refused(command))?;
                rest.split(separator).skip(1).collect()
            }
            None => vec![
                command.strip_prefix('/').and_then(|rest| rest.strip_suffix("/d")).ok_or_else(|| refused(command))?,
            ],
        };
        let pattern = Regex::new(parts.first().copied().unwrap_or_default()).map_err(|_| refused(command))?;
        match parts.as_slice() {
            [_] => lines.retain(|line| line.starts_with('#') || !pattern.is_match(line)),
            [_, text, flags] => {
                let maximum = if flags.contains('g') { 0 } else { 1 };
                for line in lines.iter_mut().filter(|line| !line.starts_with('#')) {
                    *line = pattern.replacen(line, maximum, NoExpand(text)).into_owned();
                }
            }
            _ => return Err(refused(command)),
        }
    }
    Ok(lines.join("\n") + "\n")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::fake_server::FakeServer;
    use crate::{Process, Progress, run};

    #[test]
    fn without_an_editor_nothing_is_changed() {
        let mut server = FakeServer::default();
        server.kubectl("create configmap a --from-literal=x=1");
        let answer = server.kubectl("edit configmap a");
        assert_eq!((answer.stderr.as_str(), answer.exit_code), ("Edit cancelled, no changes made.\n", 0));
    }

    #[test]
    fn sed_replaces_and_deletes_lines() {
        let edited = |command: &str| run_editor(command, "image: a:1\nreplicas: 1\n").map_err(|failure| failure.text());
        assert_eq!(edited("sed -i s/1/2/").as_deref(), Ok("image: a:2\nreplicas: 2\n"));
        assert_eq!(edited("sed -i -e '/replicas/d; s|a:1|b|'").as_deref(), Ok("image: b\n"));
        assert!(edited("vim").is_err());
    }

    #[test]
    fn a_change_is_sent_as_a_patch() {
        let mut server = FakeServer::default();
        server.kubectl("create configmap a --from-literal=x=1");
        let argv = ["KUBE_EDITOR=sed -i s/x:.*/x:\\ new/", "edit", "configmap", "a"].map(str::to_string).to_vec();
        let mut process = Process::new(argv, None, 0);
        while let Progress::Waiting(call) =
            run(&process, &crate::testing::fake_server::TestFiles(Default::default())).progress
        {
            process.answers.push(server.answer(&call).into());
        }
        assert_eq!(server.objects["configmaps/default/a"]["data"]["x"], "new");
    }
}

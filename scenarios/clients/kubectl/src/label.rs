//! `kubectl label` and `kubectl annotate`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/label/label.go, pkg/cmd/annotate/annotate.go.

use api::json::pairs;
use api::resources::Resource;
use serde_json::{Value, json};

use super::builder::infos;
use super::errors::Failure;
use super::flags::{Args, DryRun, Flag, Takes};
use super::info::Info;
use super::record::CHANGE_CAUSE;
use super::replay::{Session, Step, attempt};
use super::{ApiCall, ApiVerb, PatchType, manifest, patch, writing};

pub(crate) const FLAGS: &[Flag] = &[
    ("overwrite", ' ', Takes::Bool),
    ("list", ' ', Takes::Bool),
    ("local", ' ', Takes::Bool),
    ("resource-version", ' ', Takes::Text),
    ("selector", 'l', Takes::Text),
    ("field-selector", ' ', Takes::Text),
    ("all", ' ', Takes::Bool),
    ("all-namespaces", 'A', Takes::Bool),
];

/// The differences between the two commands.
struct Subject {
    field: &'static str,
    singular: &'static str,
    manager: &'static str,
}

const LABELS: Subject = Subject { field: "labels", singular: "label", manager: "kubectl-label" };
const ANNOTATIONS: Subject = Subject { field: "annotations", singular: "annotation", manager: "kubectl-annotate" };

pub(crate) fn label(session: &mut Session, args: &Args) -> Step<()> {
    change(session, args, &LABELS)
}

pub(crate) fn annotate(session: &mut Session, args: &Args) -> Step<()> {
    change(session, args, &ANNOTATIONS)
}

/// Values to set and keys to remove.
#[derive(Default)]
struct Changes {
    set: Vec<(String, String)>,
    remove: Vec<String>,
}

fn change(session: &mut Session, args: &Args, subject: &Subject) -> Step<()> {
    let (resources, changes) = split(args, subject)?;
    if resources.is_empty() && !manifest::are_given(args) {
        return Err(Failure::message(
            "one or more resources must be specified as <resource> <name> or <resource>/<name>",
        )
        .into());
    }
    if changes.set.is_empty() && changes.remove.is_empty() && !args.bool("list") {
        return Err(Failure::message(format!("at least one {} update is required", subject.singular)).into());
    }
    let dry_run = args.dry_run()?;
    let (infos, mut failures) = infos(session, args, &resources)?;
    // Each of several objects gets a heading in a list.
    let indent = if infos.len() == 1 { "" } else { " " };
    for info in &infos {
        if args.bool("list") {
            if !indent.is_empty() {
                let Resource { kind, group, .. } = info.resource;
                session.print_line(&format!("Listing {} for {kind}.{group}/{}:", subject.field, info.name));
            }
            for (key, value) in pairs(&info.object, &format!("/metadata/{}", subject.field)) {
                session.print_line(&format!("{indent}{key}={value}"));
            }
            continue;
        }
        if let Err(failure) = attempt(change_one(session, args, subject, info, &changes, dry_run))? {
            failures.push(failure);
        }
    }
    Ok(Failure::collect(failures)?)
}

fn split(args: &Args, subject: &Subject) -> Result<(Vec<String>, Changes), Failure> {
    let mut resources = Vec::new();
    let mut changes = Changes::default();
    for word in &args.words {
        let started = !changes.set.is_empty() || !changes.remove.is_empty();
        if let Some((key, value)) = word.split_once('=').filter(|(key, _)| !key.is_empty()) {
            if let Some(why) = invalid_value(value).filter(|_| subject.field == LABELS.field) {
                return Err(Failure::message(format!("invalid label value: {}: {why}", go::strconv::quote(word))));
            }
            changes.set.push((key.into(), value.into()));
        } else if let (Some(key), false) = (word.strip_suffix('-').filter(|k| !k.is_empty()), resources.is_empty()) {
            changes.remove.push(key.into());
        } else if started {
            let text = format!("all resources must be specified before {} changes: {word}", subject.singular);
            return Err(Failure::message(text));
        } else {
            resources.push(word.clone());
        }
    }
    if let Some(key) = changes.remove.iter().find(|key| changes.set.iter().any(|(set, _)| set == *key)) {
        return Err(Failure::message(format!(
            "can not both modify and remove a {} in the same command: {key}",
            subject.singular
        )));
    }
    Ok((resources, changes))
}

fn change_one(
    session: &mut Session,
    args: &Args,
    subject: &Subject,
    info: &Info,
    changes: &Changes,
    dry_run: DryRun,
) -> Step<()> {
    let current = info.object.pointer(&format!("/metadata/{}", subject.field)).and_then(Value::as_object);
    let value_of = |key: &str| current.and_then(|map| map.get(key)).and_then(Value::as_str);
    if !args.bool("overwrite") {
        check_overwrites(subject, changes, value_of)?;
    }
    let mut patch = serde_json::Map::new();
    for (key, value) in &changes.set {
        if value_of(key) != Some(value) {
            patch.insert(key.clone(), value.as_str().into());
        }
    }
    for key in &changes.remove {
        if value_of(key).is_some() {
            patch.insert(key.clone(), Value::Null);
        } else if subject.field == "labels" && !dry_run.is_local() && !args.bool("list") {
            session.print_line(&format!("label \"{key}\" not found."));
        }
    }
    let outcome = outcome(subject, &patch);
    let mut result = info.object.clone();
    let mut metadata = if patch.is_empty() { json!({}) } else { json!({subject.field: patch}) };
    if let Some(cause) = args.change_cause() {
        metadata["annotations"][CHANGE_CAUSE] = cause.into();
    }
    if dry_run.is_local() {
        patch::merge_json(&mut result, &json!({"metadata": metadata}));
    } else {
        if let Some(version) = args.given("resource-version") {
            metadata["resourceVersion"] = version.into();
        }
        let call = ApiCall {
            body: Some(json!({"metadata": metadata})),
            dry_run: dry_run == DryRun::Server,
            field_manager: Some(args.text_or("field-manager", subject.manager).into()),
            ..info.call(ApiVerb::Patch(PatchType::Merge))
        };
        result = session.call(call)?.clone();
    }
    writing::print_result(session, args, &info.resource, &result, outcome, dry_run)
}

fn check_overwrites<'a>(
    subject: &Subject,
    changes: &Changes,
    value_of: impl Fn(&str) -> Option<&'a str>,
) -> Result<(), Failure> {
    let mut failures = Vec::new();
    for (key, value) in &changes.set {
        match value_of(key) {
            Some(old) if old != value && subject.field == "labels" => {
                failures.push(format!("'{key}' already has a value ({old}), and --overwrite is false"));
            }
            // The change cause may always be replaced.
            Some(_) if key == CHANGE_CAUSE => {}
            Some(old) if old != value => failures.push(format!("'{key}' already has a value ({old})")),
            _ => {}
        }
    }
    match (failures.is_empty(), subject.field) {
        (true, _) => Ok(()),
        (false, "annotations") => Err(Failure::message(format!(
            "--overwrite is false but found the following declared annotation(s): {}",
            failures.join("; ")
        ))),
        _ => Failure::collect(failures.into_iter().map(Failure::Message).collect()),
    }
}

fn outcome(subject: &Subject, patch: &serde_json::Map<String, Value>) -> &'static str {
    if subject.field == "annotations" {
        return "annotated";
    }
    match (patch.is_empty(), patch.values().all(Value::is_null)) {
        (true, _) => "not labeled",
        (false, true) => "unlabeled",
        (false, false) => "labeled",
    }
}

/// Why a text cannot be the value of a label or a taint.
pub(crate) fn invalid_value(value: &str) -> Option<&'static str> {
    const INNER: [char; 3] = ['-', '_', '.'];
    if value.len() > 63 {
        return Some("must be no more than 63 bytes");
    }
    let fits = value.chars().all(|c| c.is_ascii_alphanumeric() || INNER.contains(&c));
    (!fits || value.trim_matches(INNER) != value).then_some(
        "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start \
         and end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for \
         validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')",
    )
}

#[cfg(test)]
mod tests {
    use crate::testing::fake_server::FakeServer;

    #[test]
    fn labels_of_several_objects_have_headings() {
        let mut server = FakeServer::default();
        for name in ["a", "b"] {
            server.kubectl(&format!("create configmap {name}"));
            server.kubectl(&format!("label configmap {name} tier={name}{name}"));
        }
        assert_eq!(server.kubectl("label configmap a --list").stdout, "tier=aa\n");
        let listed = server.kubectl("label configmaps --list a b").stdout;
        assert_eq!(listed, "Listing labels for ConfigMap./a:\n tier=aa\nListing labels for ConfigMap./b:\n tier=bb\n");
    }
}

//! `kubectl taint`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/taint/{taint,utils}.go.

use api::json::{list, text};
use api::resources::Resource;
use objects::labels;
use serde_json::{Value, json};

use super::builder::infos;
use super::errors::Failure;
use super::flags::{Args, DryRun, Flag, Takes};
use super::info::Info;
use super::replay::{Session, Step, attempt};
use super::{ApiCall, ApiVerb, PatchType, patch, writing};

pub(crate) const FLAGS: &[Flag] = &[
    ("overwrite", ' ', Takes::Bool),
    ("selector", 'l', Takes::Text),
    ("all", ' ', Takes::Bool),
    ("validate", ' ', Takes::TextOr("strict")),
];

const EFFECTS: [&str; 3] = ["NoSchedule", "PreferNoSchedule", "NoExecute"];

/// A taint to set or, if `remove`, to remove. An empty effect: all effects of the key.
struct Change {
    key: String,
    value: String,
    effect: String,
    remove: bool,
}

pub(crate) fn taint(session: &mut Session, args: &Args) -> Step<()> {
    let dry_run = args.dry_run()?;
    let at = args.words.iter().position(|word| is_change(word)).unwrap_or(args.words.len());
    let (resources, specs) = args.words.split_at(at);
    if let Some(late) = specs.iter().find(|word| !is_change(word)) {
        return Err(Failure::message(format!("all resources must be specified before taint changes: {late}")).into());
    }
    let Some((kind, names)) = resources.split_first() else {
        return Err(Failure::message("one or more resources must be specified as <resource> <name>").into());
    };
    if specs.is_empty() {
        return Err(Failure::message("at least one taint update is required").into());
    }
    let mut changes: Vec<Change> = Vec::new();
    for spec in specs {
        let new = parse(spec).map_err(|why| args.usage(why))?;
        if !new.remove && changes.iter().any(|old| !old.remove && old.key == new.key && old.effect == new.effect) {
            let taint = format!("{{{} {} {} <nil>}}", new.key, new.value, new.effect);
            return Err(args.usage(format!("duplicated taints with the same key and effect: {taint}")).into());
        }
        changes.push(new);
    }
    validate(session, &kind.to_lowercase(), &changes)?;

    let names = match (args.bool("all"), args.given("selector").is_some()) {
        (true, true) => Err("setting 'all' parameter with a non empty selector is prohibited"),
        (false, false) if names.is_empty() => {
            Err("at least one resource name must be specified since 'all' parameter is not set")
        }
        (false, false) => Ok(names),
        _ => Ok(&names[..0]),
    };
    let words = [&["nodes".to_owned()], names.map_err(Failure::message)?].concat();
    let (nodes, mut failures) = infos(session, args, &words)?;
    for node in &nodes {
        if let Err(failure) = attempt(change_one(session, args, node, &changes, dry_run))? {
            failures.push(failure);
        }
    }
    Ok(Failure::collect(failures)?)
}

fn validate(session: &Session, kind: &str, changes: &[Change]) -> Result<(), Failure> {
    let found = Resource::find_among(kind.split('.').next().unwrap_or(kind), &session.discovered);
    if found.map_err(|unknown| Failure::Plain(unknown.to_string()))? != Resource::NODES {
        return Err(Failure::message(format!("invalid resource type {kind}, only node types are supported")));
    }
    let mut both = Vec::new();
    for set in changes.iter().filter(|change| !change.remove) {
        for gone in changes.iter().filter(|change| change.remove && change.key == set.key) {
            if gone.effect.is_empty() || gone.effect == set.effect {
                both.push(format!("{}={}", gone.key, gone.effect));
            }
        }
    }
    if both.is_empty() {
        return Ok(());
    }
    let text = "can not both modify and remove the following taint(s) in the same command";
    Err(Failure::message(format!("{text}: {}", both.join(", "))))
}

fn is_change(word: &str) -> bool {
    word.contains(['=', ':']) || word.ends_with('-')
}

fn parse(spec: &str) -> Result<Change, String> {
    let (rest, remove) = match spec.strip_suffix('-') {
        Some(rest) => (rest, true),
        None => (spec, false),
    };
    let invalid = format!("invalid taint spec: {rest}");
    let (key, value, effect) = match rest.split(':').collect::<Vec<_>>()[..] {
        [key] => (key, "", ""),
        [_, effect] if !EFFECTS.contains(&effect) => {
            return Err(format!("invalid taint effect: {effect}, unsupported taint effect"));
        }
        [pair, effect] if pair.matches('=').count() < 2 => {
            let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
            (key, value, effect)
        }
        _ => return Err(invalid),
    };
    for errors in [labels::value_errors(value), labels::key_errors(key)] {
        if !errors.is_empty() {
            return Err(format!("{invalid}, {}", errors.join("; ")));
        }
    }
    if effect.is_empty() && !remove {
        return Err(invalid);
    }
    Ok(Change { key: key.into(), value: value.into(), effect: effect.into(), remove })
}

fn change_one(session: &mut Session, args: &Args, node: &Info, changes: &[Change], dry_run: DryRun) -> Step<()> {
    let old = list(&node.object, "/spec/taints").to_vec();
    let (taints, outcome) = changed(&node.name, &old, changes, args.bool("overwrite"))?;
    let mut object = node.object.clone();
    if taints.is_empty() {
        object.pointer_mut("/spec").and_then(Value::as_object_mut).map(|spec| spec.remove("taints"));
    } else {
        object["spec"]["taints"] = Value::Array(taints);
    }
    let mut result = object.clone();
    if !dry_run.is_local() {
        let call = ApiCall {
            body: Some(patch::two_way("Node", &node.object, &object)),
            dry_run: dry_run == DryRun::Server,
            field_manager: Some(args.text_or("field-manager", "kubectl-taint").into()),
            ..node.call(ApiVerb::Patch(PatchType::StrategicMerge))
        };
        result = session.call(call)?.clone();
    }
    // Upstream's printer loses the note about a dry run.
    writing::print_result(session, args, &node.resource, &result, outcome, DryRun::No)
}

/// The new taints, and `tainted`, `untainted` or `modified`.
fn changed(
    node: &str,
    old: &[Value],
    changes: &[Change],
    overwrite: bool,
) -> Result<(Vec<Value>, &'static str), Failure> {
    let same = |taint: &Value, change: &Change| {
        text(taint, "/key") == change.key && (change.effect.is_empty() || text(taint, "/effect") == change.effect)
    };
    let sets: Vec<&Change> = changes.iter().filter(|c| !c.remove).collect();
    let known: Vec<&str> =
        sets.iter().filter(|change| old.iter().any(|taint| same(taint, change))).map(|c| c.key.as_str()).collect();
    if !overwrite && !known.is_empty() {
        return Err(Failure::message(format!(
            "node {node} already has {} taint(s) with same effect(s) and --overwrite is false",
            known.join(",")
        )));
    }
    let mut failures = Vec::new();
    let mut taints: Vec<Value> = sets
        .iter()
        .map(|change| {
            let mut taint = json!({"effect": change.effect, "key": change.key});
            if !change.value.is_empty() {
                taint["value"] = change.value.as_str().into();
            }
            taint
        })
        .collect();
    taints.extend(old.iter().filter(|taint| !sets.iter().any(|change| same(taint, change))).cloned());
    for change in changes.iter().filter(|c| c.remove) {
        if !taints.iter().any(|taint| same(taint, change)) {
            let effect = if change.effect.is_empty() { String::new() } else { format!(":{}", change.effect) };
            failures.push(Failure::message(format!("taint \"{}{effect}\" not found", change.key)));
        }
        taints.retain(|taint| !same(taint, change));
    }
    Failure::collect(failures)?;
    let outcome = match (sets.is_empty(), sets.len() == changes.len()) {
        _ if overwrite => "modified",
        (true, _) => "untainted",
        (false, true) => "tainted",
        (false, false) => "modified",
    };
    Ok((taints, outcome))
}

//! What a script adds to its snapshot.

use rhai::{Dynamic, Map};
use serde_json::Value;
use simulation::history::ChosenObjects;
use simulation::kinds::kind_of;
use simulation::target::{Selection, Target};

use super::targets::select;
use super::{Call, Chapter, Function, Receiver, Returns};
use crate::errors::{Fallible, Problem};
use crate::host::borrow;
use crate::json_text;
use crate::outline::Item;

pub(super) const FUNCTIONS: &[Function] = &[
    Function {
        name: "snapshot",
        signatures: &["snapshot(name, value)"],
        summary: "Prints a value and adds it under a name to the script's [snapshot](snapshots.md), the stored result \
            with which `wavetank test` compares each run. The test fails when the value changes. The value is a \
            string, a number, an array, a map or a Kubernetes object. Values that the run has generated are masked. \
            A time from `now()` or `seconds()` is [compared with a tolerance](snapshots.md#values-and-traces).",
        example: "snapshot(\"strategy\", get(\"deployment/web\").spec.strategy);",
        receiver: Receiver::Cluster,
        arity: 2..=2,
        ..Function::new(Chapter::Checks, Returns::Nothing, snapshot)
    },
    Function {
        name: "snapshot_trace",
        signatures: &["snapshot_trace(target)"],
        summary: "Adds everything that happens to some objects from now on to the script's \
            [snapshot](snapshots.md#values-and-traces), in order. The [target](#targets) is an object, a kind, or \
            several of these separated by commas. The objects do not have to exist yet. This function has an effect \
            only in `wavetank test`.",
        example: "snapshot_trace(\"pods -l app=web\");\n\
            kubectl(\"scale deployment web --replicas=4\");\n\
            run_for(\"10s\");",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        ..Function::new(Chapter::Checks, Returns::Nothing, snapshot_trace)
    },
];

/// Removes the options from the arguments of a command, and returns whether the snapshot stores its output.
pub(super) fn take_output_option(function: &Function, args: &mut Vec<Dynamic>) -> Result<bool, Problem> {
    // The only argument of `apply` may be a map too.
    let may_have_options = function.runs_command && args.len() > *function.arity.start();
    let Some(options) = args.pop_if(|last| may_have_options && last.is_map()) else { return Ok(true) };

    let name = function.name;
    let mut stores_output = true;
    for (key, value) in options.cast::<Map>() {
        if key.as_str() != "store_output" {
            let problem = Problem::new(format!("`{name}` has no option `{key}`"));
            return Err(problem.hint("its only option is `store_output`, and standard input is a string"));
        }
        let wrong = |_| Problem::new(format!("`store_output` of `{name}` takes true or false"));
        stores_output = value.as_bool().map_err(wrong)?;
    }
    Ok(stores_output)
}

fn snapshot(call: &Call<'_>) -> Fallible<Dynamic> {
    let name = call.text(0, "name")?.trim().to_owned();
    if name.is_empty() {
        return Err(Problem::new("a value in a snapshot needs a name").hint("write snapshot(\"replicas\", 3)").into());
    }

    let text = match json_text::of(call.arg(1)?) {
        Value::String(text) => text,
        value @ (Value::Array(_) | Value::Object(_)) => api::yaml_text(&value),
        value => value.to_string(),
    };
    let separator = if text.contains('\n') { '\n' } else { ' ' };

    let mut host = borrow(call.host);
    host.say(simulation::transcript::Kind::Output, &format!("{name}:{separator}{}", text.trim_end()))?;
    // A text that the script puts together may well be empty, but the output of a command hardly.
    let follows_command = host.outline.parts.last().is_some_and(|part| matches!(part.item, Item::Command(_)));
    if call.arg(1)?.is_unit() || text.trim().is_empty() && follows_command {
        let problem = Problem::new(format!("the snapshot \"{name}\" has no value"));
        host.effects.add(call.place(), problem.hint("to check that something is missing, use `expect`"));
    }
    host.add_to_outline(Item::Value { name, text });
    Ok(Dynamic::UNIT)
}

fn snapshot_trace(call: &Call<'_>) -> Fallible<Dynamic> {
    let target = call.target("target", 1)?;
    let selections = read_traced(&target)?;
    let Some(first) = selections.first() else {
        return Err(Problem::new("`snapshot_trace` needs a kind").hint("write \"pods -l app=web\"").into());
    };
    let selector = first.labels.clone();

    let mut host = borrow(call.host);
    if host.is_in_copy() {
        return Err(Problem::new("a copy of the cluster has no snapshot").hint("use snapshot(name, value)").into());
    }

    let session = host.session()?;
    let mut chosen = ChosenObjects { objects: Vec::new(), namespace: target.namespace().to_owned(), selector };
    for Selection { kind, name, .. } in &selections {
        chosen.objects.push((kind_of(kind, &session.custom_kinds()).map_err(Problem::of)?, name.clone()));
    }

    if let Some(index) = session.trace_objects(chosen) {
        let part = host.outline.parts.len();
        host.effects.traces.push((part, call.place()));
        host.add_to_outline(Item::Trace { target: call.target_text(0, "target")?.to_string(), index });
    }
    for selection in selections {
        host.note_empty(&call.place(), selection, false);
    }
    Ok(Dynamic::UNIT)
}

/// A trace may have several kinds and objects, which share the namespace and the labels.
fn read_traced(target: &Target) -> Result<Vec<Selection>, Problem> {
    if target.is_only_labels() || target.object.is_empty() {
        return Ok(vec![select(target)?]);
    }
    let objects = target.object.split([',', ' ']).filter(|object| !object.is_empty());
    objects.map(|object| select(&Target { object: object.to_owned(), ..target.clone() })).collect()
}

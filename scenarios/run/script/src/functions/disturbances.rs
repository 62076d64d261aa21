//! Fills the [record of calls](crate::variation::CallRecord) of a run with a variation, and makes its pause.

use rhai::Dynamic;
use simulation::commands::{Effect, describe_all};
use simulation::duration;

use super::effects::run_recorded;
use crate::call::{Call, Group, Repair};
use crate::drive::pass_to;
use crate::errors::Fallible;
use crate::host::{FaultHandle, borrow};
use crate::variation::{CheckResult, Disturbance, Role};
use crate::words::starts_with_program;

/// Runs a function of the script, and notes what `explore` needs to know of the call.
pub(super) fn run_noted(call: &Call<'_>) -> Fallible<Dynamic> {
    let is_noted = {
        let host = borrow(call.host);
        host.options.variation.is_some() && !host.is_waiting && host.standing.testing.is_none()
    };
    if !is_noted {
        return run_recorded(call);
    }

    pause_if_due(call)?;
    note_first_call(call);
    let result = run_recorded(call)?;
    note_result(call, &result);
    pause_if_due(call)?;
    Ok(result)
}

fn pause_if_due(call: &Call<'_>) -> Fallible<()> {
    let mut host = borrow(call.host);
    let count = host.outline.calls.disturbances.len();
    let due = host.options.variation.as_mut().and_then(|it| it.pause.take_if(|pause| pause.after <= count));
    let Some(pause) = due else { return Ok(()) };

    host.outline.calls.paused = pause.length;
    host.options.until = host.options.until.saturating_add(pause.length);
    for ((at, number), plan) in std::mem::take(&mut host.schedule) {
        host.schedule.insert((at.saturating_add(pause.length), number), plan);
    }
    let end = host.now().saturating_add(pause.length);
    drop(host);
    pass_to(call, end)
}

fn note_first_call(call: &Call<'_>) {
    let place = call.place();
    let mut host = borrow(call.host);
    let now = host.now();
    host.outline.calls.first_calls.entry((place.file, place.line, place.column)).or_insert(now);
}

fn note_result(call: &Call<'_>, result: &Dynamic) {
    let function = call.function;
    let role = find_role(call);
    let mut host = borrow(call.host);
    let is_scheduled = host.nested > 0;
    let calls = &mut host.outline.calls;
    if function.group == Group::Checks
        && let Ok(held) = result.as_bool()
    {
        calls.results.push(CheckResult { place: call.place(), held, after: calls.disturbances.len(), is_scheduled });
    }

    let Some(role) = role else { return };
    let mut new = Disturbance { place: Some(call.place()), ..Disturbance::new(function.name, role) };
    if role != Role::Command {
        new.target = call.args.first().and_then(|first| first.clone().into_string().ok());
    }
    if role == Role::Fault {
        new.needs_repair = function.repair().is_some_and(|repair| repair != Repair::Needless);
        new.handle = Some(result.clone());
    }
    if role == Role::Repair {
        for fault in calls.disturbances.iter_mut().filter(|fault| fault.needs_repair) {
            fault.needs_repair = !repairs(call, new.target.as_deref(), fault);
        }
    }
    calls.disturbances.push(new);
}

fn find_role(call: &Call<'_>) -> Option<Role> {
    let function = call.function;
    if function.disturbs() {
        return Some(Role::Fault);
    }
    if function.group != Group::Faults {
        return changes_what_exists(call).then_some(Role::Command);
    }
    let ends_fault = function.name == "end" && call.args.first().is_some_and(Dynamic::is::<FaultHandle>);
    let is_repair = super::all().any(|fault| fault.repair().and_then(Repair::function_name) == Some(function.name));
    (ends_fault || is_repair).then_some(Role::Repair)
}

/// Whether a call runs a command that changes or deletes what exists.
fn changes_what_exists(call: &Call<'_>) -> bool {
    let program = match call.function.name {
        "drain_nodes" => return true,
        "kubectl" | "kubectl_for" | "start" => Some("kubectl"),
        "etcdctl" | "etcdctl_for" => Some("etcdctl"),
        "shell" => None,
        _ => return false,
    };
    // A time limit may come before the command.
    let mut texts = call.args.iter().filter_map(|argument| argument.clone().into_string().ok());
    let Some(text) = texts.find(|text| duration::parse(text).is_err()) else { return false };
    let line = match program {
        Some(program) if !starts_with_program(&text) => format!("{program} {}", text.trim_start()),
        _ => text,
    };
    describe_all(&line).iter().any(|command| matches!(command.effect, Effect::Changes | Effect::Drains))
}

/// Whether a repair, whose first argument is `target`, is meant for a fault.
fn repairs(call: &Call<'_>, target: Option<&str>, fault: &Disturbance) -> bool {
    let handle_of = |value: &Dynamic| value.clone().try_cast::<FaultHandle>();
    if let Some(handle) = call.args.first().and_then(handle_of) {
        return fault.handle.as_ref().and_then(handle_of) == Some(handle);
    }
    let repair = super::find(fault.function).and_then(|function| function.repair()?.function_name());
    repair == Some(call.function.name) && (call.args.is_empty() || target == fault.target.as_deref())
}

//! Lists what repeated commands have printed, for the rows of figures.
//!
//! A session keeps the result of every command anyway, also of the attempts of a wait that the transcript leaves out.
//! So nothing is collected until a figure is drawn or the run is stored.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use private_text::Mask;
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_reports::account::{Account, CommandOutput, RepeatedCommand};

use super::evidence::collect_evidence;
use super::masking::{join_lines, shorten_text};
use super::process::Program;
use super::{Exit, Nanos, Session};

const MAX_COMMANDS: usize = 50;
/// Limits for one command.
const MAX_RUNS: usize = 5_000;
const MAX_OUTPUTS: usize = 500;
/// The exit code after Ctrl-C.
const INTERRUPTED: i32 = 130;

/// The end of a command, and its result.
type Run<'a> = (Nanos, &'a Exit);

/// The masked account of a session with its evidence and its repeated commands. Only a run with the history of objects
/// has these commands.
pub fn complete_account(session: &Session) -> Account {
    let mask = &session.mask;
    let mut account = session.account();
    account.evidence = collect_evidence(session);
    if session.observer.has_history() {
        // An output has the same number in all rows.
        let mut hidden = Vec::new();
        for (line, runs) in &list_repeated(session) {
            account.repeated_commands.push(describe_command(line, runs, mask, &mut hidden));
        }
    }

    // These are free text, in which short values are hidden too.
    for lookup in &mut account.details.lookups {
        for name in lookup.answers.iter_mut().map(|(name, _)| name).chain(&mut lookup.unanswered) {
            *name = mask.hide(name);
        }
    }
    for failed in &mut account.failed_commands {
        let refusals = failed.refusals.iter_mut().map(|refusal| &mut refusal.status.message);
        for text in refusals.chain(&mut failed.error).chain([&mut failed.line]) {
            *text = mask.hide(text);
        }
    }
    mask.hide_in_data(account)
}

/// The command lines that have run most often, each with its runs in order of time.
fn list_repeated(session: &Session) -> Vec<(&str, Vec<Run<'_>>)> {
    let mut clients: BTreeMap<&str, Vec<Run<'_>>> = BTreeMap::new();
    let mut typed = clients.clone();
    for process in session.processes.values() {
        if let (Some(at), Some(exit)) = (process.ended_at, &process.exit)
            && exit.code != INTERRUPTED
        {
            let lines = if matches!(process.program, Program::Typed(_)) { &mut typed } else { &mut clients };
            lines.entry(&*process.line).or_default().push((at, exit));
        }
    }

    // A typed kubectl is also a process of its own, whose line has lost its quotes.
    let unquote = |line: &str| join_lines(&line.replace(['"', '\''], ""));
    let known = BTreeSet::from_iter(clients.keys().map(|line| unquote(line)));
    typed.retain(|line, _| !known.contains(&unquote(line)));

    let mut repeated = Vec::from_iter(clients.into_iter().chain(typed));
    repeated.retain(|(_, runs)| runs.len() > 1 && runs.iter().any(|(_, exit)| !choose_output(exit).is_empty()));
    repeated.shared_sort_by_key(|(_, runs)| Reverse(runs.len()));
    repeated.truncate(MAX_COMMANDS);
    for (_, runs) in &mut repeated {
        runs.shared_sort_by_key(|(at, _)| *at);
    }
    repeated
}

fn choose_output(exit: &Exit) -> &str {
    let has_error = exit.code != 0 && !exit.stderr.trim().is_empty();
    if has_error { exit.stderr.trim() } else { exit.stdout.trim() }
}

fn describe_command<'a>(line: &str, runs: &[Run<'a>], mask: &Mask, hidden: &mut Vec<&'a str>) -> RepeatedCommand {
    let mut command = RepeatedCommand::default();
    command.line = shorten_text(&mask.hide(line));

    let mut previous = None;
    for (at, exit) in runs {
        let printed = choose_output(exit);
        let result = Some((printed, exit.code != 0));
        let is_new = std::mem::replace(&mut previous, result) != result;
        if command.runs.len() == MAX_RUNS || is_new && command.outputs.len() == MAX_OUTPUTS {
            command.missing_from = Some(*at);
            break;
        }

        command.runs.push(*at);
        if is_new {
            let mut output = CommandOutput::default();
            output.has_failed = exit.code != 0;
            output.text =
                if mask.hide(printed) == printed { shorten_text(printed) } else { name_hidden(printed, hidden) };
            command.outputs.push((*at, output));
        }
    }
    command
}

/// The number still shows when the output changes, and when an earlier one comes back.
fn name_hidden<'a>(printed: &'a str, hidden: &mut Vec<&'a str>) -> String {
    let place = hidden.iter().position(|known| *known == printed).unwrap_or(hidden.len());
    if place == hidden.len() {
        hidden.push(printed);
    }
    format!("(hidden {})", place + 1)
}

//! What the test of a lesson leaves open, so that "ok" is not taken for more than it means.

use std::collections::BTreeMap;

use page::Command;
use script::PageRun;
use script::page::{LeftOut, Outcome, Unfinished};

use super::page::{is_shown_below_block, name_line};

/// Each warning is a sentence.
pub(super) fn list_warnings(run: &PageRun) -> Vec<String> {
    let mut warnings = Vec::new();
    let mut uncompared: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (number, command) in run.page.commands().enumerate() {
        let Some(outcome) = run.outcomes.get(&number) else { continue };
        let place = name_line(run, command.line);
        for excerpt in &outcome.unplaced_excerpts {
            warnings.push(format!("{}: {}", name_line(run, excerpt.line), excerpt.describe()));
        }
        if outcome.unfinished == Some(Unfinished::Other) {
            warnings.push(format!("{place}: the command is still running after 15 minutes"));
        }
        if let Some(error) = find_uncounted_error(command, outcome)
            && !is_shown_below_block(run, number, error)
        {
            warnings.push(format!("{place}: a call of kubectl fails, without failing the test: {error}"));
        }
        if let Some(reason) = explain_uncompared(run, number, command) {
            uncompared.entry(reason).or_default().push(place);
        }
    }

    for (reason, places) in uncompared {
        warnings.push(format!("the output of {} was not compared: {reason}", places.join(", ")));
    }
    warnings
}

/// An error that kubectl has printed in a pipe, a loop or a job, or beside a program that is not simulated. With `||`,
/// the author expects it.
fn find_uncounted_error<'a>(command: &Command, outcome: &'a Outcome) -> Option<&'a str> {
    let is_judged = outcome.left_out.is_none() && (outcome.exit != Some(0) || command.shown.is_some());
    if is_judged || command.fails || command.text.contains("||") {
        return None;
    }
    let printed = outcome.facts.remove_notices(&outcome.output);
    let mut errors = outcome.facts.failures.iter().filter_map(|failure| failure.message.lines().next());
    errors.find(|error| printed.contains(error)).map(|error| error.trim_end_matches([':', ' ']))
}

/// Why the output below a command is not compared, unless the author has asked for that.
fn explain_uncompared(run: &PageRun, number: usize, command: &Command) -> Option<String> {
    let first = (number + 1).saturating_sub(command.shown.as_ref()?.commands.max(1));
    run.outcomes.range(first..=number).find_map(|(_, outcome)| match &outcome.left_out {
        Some(LeftOut::ByAuthor(_) | LeftOut::PrintedAbove) => None,
        Some(reason) => Some(reason.to_string()),
        None => outcome.facts.has_handled_image.then(|| "wavetank builds and copies no image".to_owned()),
    })
}

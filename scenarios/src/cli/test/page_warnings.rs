//! What the test of a lesson leaves open, so that "ok" is not taken for more than it means.

use std::collections::{BTreeMap, BTreeSet};

use page::Command;
use script::PageRun;
use script::page::{LeftOut, Outcome, Unfinished};

use super::page::{is_endless_wait, is_judged, is_shown_below_block, name_line};

/// Each warning is a sentence.
pub(super) fn list_warnings(run: &PageRun) -> Vec<String> {
    let mut warnings = Vec::new();
    let excused = run.list_excused_placements();
    let mut uncompared: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (number, command) in run.page.commands().enumerate() {
        let Some(outcome) = run.outcomes.get(&number) else { continue };
        let place = name_line(run, command.line);
        for excerpt in &outcome.unplaced_excerpts {
            warnings.push(format!("{}: {}", name_line(run, excerpt.line), excerpt.describe()));
        }
        if outcome.unfinished == Some(Unfinished::Stopped) {
            warnings.push(format!("{place}: the command has a condition for its end, but did not end with success"));
        } else if outcome.unfinished.is_some() && !is_endless_wait(outcome) {
            warnings.push(format!("{place}: the command is still running after 15 minutes"));
        }
        if let Some(code) = find_uncounted_exit(run, number, command, outcome) {
            warnings.push(format!("{place}: the command ends with exit code {code}, without failing the test"));
        }
        if let Some(error) = find_uncounted_error(command, outcome)
            && !is_shown_below_block(run, number, error)
        {
            warnings.push(format!("{place}: a call of kubectl fails, without failing the test: {error}"));
        }
        if excused.contains(&number) {
            warnings.push(format!(
                "{place}: a pod is on another node than shown. Assumed: the output is from another cluster. \
                 Run with --update, or write `[..]` if any node will do"
            ));
        }
        if let Some(reason) = explain_uncompared(run, number, command) {
            uncompared.entry(reason).or_default().push(place);
        }
    }

    for (reason, places) in uncompared {
        warnings.push(format!("the output of {} was not compared: {reason}", places.join(", ")));
    }
    warnings.extend(describe_unapplied_blocks(run));
    warnings
}

/// Leaves out the excerpts that have a warning of their own.
fn describe_unapplied_blocks(run: &PageRun) -> Option<String> {
    let excerpts = run.outcomes.values().flat_map(|outcome| &outcome.unplaced_excerpts);
    let mut named = BTreeSet::from_iter(excerpts.map(|excerpt| excerpt.line));
    let mut places = Vec::new();
    for block in run.list_unapplied_blocks() {
        if named.insert(block.line) {
            places.push(name_line(run, block.line));
        }
    }
    if places.is_empty() {
        return None;
    }
    Some(format!(
        "the YAML of {} was not applied: for an edit, check its fields and name its file; for an example, use the \
         directive `skip`",
        places.join(", ")
    ))
}

/// The output below a command takes the place of its exit code, as the "no" of `kubectl auth can-i` does. That proves
/// nothing if the failure has printed nothing, or if the output is not compared.
fn find_uncounted_exit(run: &PageRun, number: usize, command: &Command, outcome: &Outcome) -> Option<i32> {
    if command.shown.is_none() || command.fails || outcome.skipped.is_some() || !outcome.has_failed() {
        return None;
    }
    let is_hidden = run.has_whole_output(number, command) && outcome.has_failed_silently();
    if is_hidden || !is_judged(run, number, command, outcome) { outcome.exit } else { None }
}

/// An error that kubectl has printed in a pipe, a loop, a job or `watch`, or beside a program that is not simulated.
/// With `||`, the author expects it.
fn find_uncounted_error<'a>(command: &Command, outcome: &'a Outcome) -> Option<&'a str> {
    let is_job = command.text.trim_end().ends_with('&');
    let has_own_report = outcome.has_failed() || outcome.unfinished.is_some();
    let is_counted = outcome.left_out.is_none() && (has_own_report || command.shown.is_some() && !is_job);
    if is_counted || outcome.facts.failures.is_empty() || command.fails || command.text.contains("||") {
        return None;
    }

    let printed = outcome.facts.remove_notices(&outcome.output);
    // `watch` may begin before its object exists, and go on after its deletion.
    let is_printed = |error: &str| printed.contains(error) && outcome.screens.iter().all(|it| it.contains(error));
    let messages = outcome.facts.failures.iter().filter_map(|failure| failure.message.lines().next());
    let mut errors = messages.filter(|message| !outcome.facts.remove_notices(message).is_empty());
    // A lesson silences a job to keep the terminal clear, and not because it expects an error.
    errors.find(|error| is_job || is_printed(error)).map(|error| error.trim_end_matches([':', ' ']))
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

//! What a page expects of a command, beside what happened.

use std::collections::BTreeSet;

use page::expectation::{self, Evidence, Happened};
use page::{Comparison, Reason, Shown};

use super::{Command, Ending, Entry, Expected, Verdict};

/// A command that takes longer, with the time in which the cluster settles, has kept its reader waiting. [ns]
const QUICK: u64 = 15_000_000_000;

/// Adds the output that the page shows below a command, if the run has printed another.
pub(super) fn of_output(command: &mut Command, shown: &Shown, place: String, comparison: &Comparison) {
    let is_error = shown
        .text
        .to_lowercase()
        .lines()
        .any(|line| ["error:", "error from "].iter().any(|start| line.starts_with(start)) || is_refusal(line));
    let Comparison::Differs { reason, first: (wanted, found) } = comparison else { return accept_failure(command) };
    if is_error {
        accept_failure(command);
    }
    let verdict = match reason {
        None | Some(Reason::EarlierFailure) => Verdict::Differs,
        Some(_) if matches!(command.ending, Ending::Failed(_)) => Verdict::Differs,
        Some(_) => Verdict::Outdated,
    };
    let quoted = |line: &str| format!("\"{}\"", line.split_whitespace().collect::<Vec<_>>().join(" "));
    let why = match (reason, wanted.is_empty(), found.is_empty()) {
        (Some(reason), ..) => reason.to_string(),
        (None, true, _) => format!("the lesson does not show {}", quoted(found)),
        (None, _, true) => format!("the run did not print {}", quoted(wanted)),
        _ => format!("the lesson has {} where the run printed {}", quoted(wanted), quoted(found)),
    };
    command.expected.push(Expected { place, text: shown.text.clone(), is_output: true, verdict, why });
}

/// If the output below a block is more like that of a command which keeps running than like the last one's, it is about
/// that command. Returns whether it is.
pub(super) fn move_to_watch(entries: &mut [Entry], shown: &str) -> bool {
    let words = |text: &str| BTreeSet::from_iter(text.split_whitespace().map(str::to_owned));
    let wanted = words(shown);
    let shared = |command: &Command| words(&command.output).intersection(&wanted).count();
    let mut commands = latest_first(entries);
    let Some(last) = commands.next() else { return false };
    let Some(place) = last.expected.iter().position(|it| it.is_output && it.verdict == Verdict::Differs) else {
        return false;
    };
    let watches = commands.filter(|command| command.ending == Ending::KeptRunning);
    let Some(watch) = watches.max_by_key(|command| shared(command)).filter(|it| shared(it) > shared(last)) else {
        return false;
    };
    let why = Reason::Watch.to_string();
    watch.expected.push(Expected { verdict: Verdict::Outdated, why, ..last.expected.remove(place) });
    true
}

fn latest_first(entries: &mut [Entry]) -> impl Iterator<Item = &mut Command> {
    entries.iter_mut().rev().filter_map(|entry| if let Entry::Command(command) = entry { Some(command) } else { None })
}

/// Adds an expectation in words to the last command of a terminal. `until`: when the next step began. [ns]
pub(super) fn of_words(entries: &mut [Entry], place: String, text: String, until: u64) {
    let mut commands = latest_first(entries);
    let Some(command) = commands.next() else { return };
    let exit = match command.ending {
        Ending::Done => Some(0),
        Ending::KeptRunning => None,
        Ending::Failed(code) | Ending::ExitCode(code) => Some(code),
        Ending::LeftOut(_) => return,
    };
    let is_quick = until.saturating_sub(command.at.unwrap_or(until)) <= QUICK;
    let evidence =
        expectation::judge(&text, Happened { command: &command.text, exit, output: &command.output, is_quick });
    let has_failed = |command: &Command| matches!(command.ending, Ending::Failed(_));
    let failed = match commands.find(|earlier| has_failed(earlier)) {
        _ if has_failed(command) => Some("the command failed".to_owned()),
        earlier => earlier.map(|earlier| format!("`{}` failed before", beginning(&earlier.text))),
    };
    let (verdict, why) = match (evidence, failed) {
        (Evidence::FailedAsExpected, _) => return accept_failure(command),
        // It only announces a block.
        _ if text.ends_with(':') => return,
        (Evidence::Against(why), Some(failed)) => (Verdict::Differs, format!("{why}; {failed}")),
        (Evidence::Against(why), None) => (Verdict::Differs, why),
        (Evidence::None, Some(failed)) => (Verdict::Doubtful, failed),
        (Evidence::None, None) => (Verdict::Unchecked, String::new()),
    };
    command.expected.push(Expected { place, text, is_output: false, verdict, why });
}

/// Accepts the first failure in a terminal, which the prose above it has announced.
pub(super) fn accept_first_failure(entries: &mut [Entry]) {
    latest_first(entries)
        .filter(|command| matches!(command.ending, Ending::Failed(_)))
        .last()
        .into_iter()
        .for_each(accept_failure);
}

/// Accepts the API server's refusals in a terminal, if the heading of its section announces a refusal.
pub(super) fn accept_announced_refusals(entries: &mut [Entry], heading: &str) {
    let heading = heading.to_lowercase();
    let mut words = heading.split(|letter: char| !letter.is_alphabetic());
    if words.any(|word| ["denied", "forbidden", "refused", "rejected"].contains(&word)) {
        latest_first(entries).filter(|command| is_refused(command)).for_each(accept_failure);
    }
}

fn is_refused(command: &Command) -> bool {
    let is_about_name = |reason: &str| matches!(reason, "NotFound" | "AlreadyExists");
    // The kernel of a container refuses too, and the tools there pass its words on.
    command.details.facts.list_refusals().any(|refusal| !is_about_name(&refusal.status.reason))
        || command.output.contains("Permission denied")
}

/// For an output that the lesson shows.
fn is_refusal(output: &str) -> bool {
    [" is invalid", " is forbidden", " denied"].iter().any(|part| output.contains(part))
}

fn accept_failure(command: &mut Command) {
    if let Ending::Failed(code) = command.ending {
        command.ending = Ending::ExitCode(code);
        command.details.has_failed_as_told = true;
    }
}

/// The words of a command before its options.
fn beginning(command: &str) -> String {
    let is_plain = |word: &&str| !word.starts_with(['-', '$', '<', '|', '"', '\'', '`']);
    command.split_whitespace().take_while(is_plain).take(4).collect::<Vec<_>>().join(" ")
}

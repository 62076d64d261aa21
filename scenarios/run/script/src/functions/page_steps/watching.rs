//! The timing of a command that watches, follows or waits: a reader types it at once, and stops a watch when nothing
//! happens any more.

use std::ops::Range;

use kubectl::KubectlError;
use page::{Command, Directive, Page, Place, Shown, Step};
use simulation::session::workstation::TerminalId;
use simulation::session::{Nanos, ProcessId, Session};

use super::lasting::{
    Attention, has_end_condition, has_stopped_reading, has_time_limit, is_planned_timeout, read_attention,
};
use super::settle::{Settling, has_changed, is_left_alone, names_another_terminal};
use super::{COMMAND_TIMEOUT, LONG_LOOK, LOOK, SECOND, with};
use crate::call::Call;
use crate::drive::{Test, pass_until, poll};
use crate::errors::Fallible;
use crate::host::borrow;
use crate::page::{MAX_EVENTS_AHEAD, Open, PageRun, TIMED_OUT};

/// A command that has come too early fails within this time. [ns]
const FAILS_WITHIN: Nanos = 3 * SECOND;
/// A reader takes the cluster for quiet after this time without a change. An autoscaler looks every 15 s. [ns]
const QUIET: Nanos = 30 * SECOND;

/// What a command has done in a copy of the cluster.
struct Trial {
    output: String,
    has_failed: bool,
    /// Whether a wait has used up the time that the lesson gives it.
    has_timed_out: bool,
    has_changed_object: bool,
}

/// Whether the reader types the next command without waiting for the cluster. `since` is the revision before `command`.
pub(super) fn is_followed_at_once(call: &Call<'_>, at: TerminalId, command: &Command, since: u64) -> Fallible<bool> {
    let (page, names) = with(call, |following| (following.run.page.clone(), following.names.clone()))?;
    let Some(next) = find_next(&page, command) else { return Ok(false) };
    let text = page::translate(&page.plan.filled(next.line, &next.text), &names);
    let Some(attention) = read_attention(&text) else { return Ok(false) };

    let shown = find_shown(&page, next);

    let mut host = borrow(call.host);
    let session = host.session()?;
    if Settling::begin(session, since).is_done(session) {
        return Ok(true);
    }
    let length = match (shown, attention) {
        (None, _) => FAILS_WITHIN,
        (Some(_), Attention::Watches) if !has_time_limit(&text) => LOOK,
        (Some(_), _) => LONG_LOOK,
    };

    let early = try_in(session.clone(), at, &text, length);
    if early.has_changed_object {
        return Ok(false);
    }
    let Some(shown) = shown else {
        // A reader whose `kubectl logs -f` comes before the container tries again a moment later.
        return Ok(!early.has_failed || early.has_timed_out);
    };
    if shown.commands > 1 {
        // The block has the outputs of other commands too.
        return Ok(page::distance(&format!("{}...\n", early.output), &shown.text) == 0);
    }

    if early.has_failed && page::distance(&shown.text, &early.output) > 0 {
        return Ok(false);
    }

    let mut settled = session.clone();
    Settling::begin(&settled, since).finish_in(&mut settled);
    let late = try_in(settled, at, &text, length);
    let is_closer = page::distance(&shown.text, &early.output) <= page::distance(&shown.text, &late.output);
    Ok(is_closer && !begins_with(&shown.text, &late.output))
}

/// The output that the lesson shows for a command, alone or with those of the commands around it.
fn find_shown<'a>(page: &'a Page, command: &Command) -> Option<&'a Shown> {
    let rest = page.commands().filter(|later| later.line >= command.line && later.block == command.block);
    rest.enumerate().find_map(|(after, later)| later.shown.as_ref().filter(|shown| shown.commands.max(1) > after))
}

/// Whether the lesson shows this very output, as after `--update`. A watch may have more lines, about later commands.
fn begins_with(shown: &str, output: &str) -> bool {
    let read_words = |line: &str| {
        let is_age = |word: &&str| word.starts_with(|c: char| c.is_ascii_digit()) && word.ends_with(['s', 'm', 'h']);
        Vec::from_iter(line.split_whitespace().filter(|word| !is_age(word)).map(str::to_owned))
    };
    let mut shown = shown.lines();
    !output.is_empty() && output.lines().all(|line| shown.next().map(read_words) == Some(read_words(line)))
}

/// The command that the reader types next, unless the lesson does something else in between.
fn find_next<'a>(page: &'a Page, command: &Command) -> Option<&'a Command> {
    let place_of = |line: usize| (page.plan.fork_at(line), page.plan.is_last(line));
    for step in page.steps.iter().filter(|step| step.line() > command.line) {
        match step {
            Step::Command(next) => {
                let is_typed = next.skip.is_none() && next.place == Place::Machine;
                return (is_typed && place_of(next.line) == place_of(command.line)).then_some(next);
            }
            Step::Directive { directive: Directive::Terminal(_) | Directive::File(_), .. } => {}
            Step::Directive { .. } => return None,
            Step::Section { .. } | Step::File { .. } => {}
        }
    }
    None
}

fn try_in(mut copy: Session, like: TerminalId, text: &str, length: Nanos) -> Trial {
    let at = copy.open_terminal(Some(like)).unwrap_or(like);
    let process = copy.type_command(at, text);
    let deadline = copy.now().saturating_add(length);
    let last_event = copy.world().handled() + MAX_EVENTS_AHEAD;
    while copy.poll(process).is_none() && copy.now() < deadline && can_go_on(&copy, last_event) {
        copy.run_until(copy.now() + SECOND / 4);
    }

    let facts = copy.take_facts().remove(&process).unwrap_or_default();
    let printed = copy.take_output().into_iter().filter(|output| output.process == process);
    let code = copy.poll(process).map_or(0, |exit| exit.code);
    let mut errors = facts.failures.iter().flat_map(|failure| &failure.errors);
    Trial {
        has_timed_out: code == TIMED_OUT || errors.any(|error| *error == KubectlError::TimedOut),
        output: printed.map(|output| output.text).collect(),
        has_failed: !facts.failures.is_empty() || code != 0 && !is_planned_timeout(text, code),
        has_changed_object: !facts.changes.is_empty(),
    }
}

fn can_go_on(copy: &Session, last_event: u64) -> bool {
    copy.world().handled() < last_event && !copy.is_interrupted()
}

/// Whether the reader stops a command that is still running before typing the next one. A watch that was started before
/// its cause has to stay.
pub(super) fn ends_when_quiet(run: &PageRun, command: &Command, number: usize, output: &str) -> bool {
    let page = &run.page;
    let earlier = page.commands().enumerate().take(number);
    let mut causes = earlier.filter(|(place, earlier)| earlier.block == command.block || place + 1 == number);
    let follows_cause =
        causes.any(|(place, _)| run.outcomes.get(&place).is_some_and(|it| !it.facts.changes.is_empty()));

    let shows_more = command.shown.as_ref().is_some_and(|shown| shown.text.lines().count() > output.lines().count());
    let is_watch = read_attention(&command.text) == Some(Attention::Watches);
    is_watch && follows_cause && !is_kept_open(page, command) && !shows_more
}

/// Waits for a loop or a watch whose condition will be met. A copy of the cluster shows that. Otherwise the condition
/// may need a later command.
pub(super) fn wait_for_condition(
    call: &Call<'_>,
    at: TerminalId,
    process: ProcessId,
    text: &str,
    command: &Command,
) -> Fallible<()> {
    let page = with(call, |following| following.run.page.clone())?;
    if !has_end_condition(text) || is_kept_open(&page, command) || goes_on_meanwhile(&page, command) {
        return Ok(());
    }
    let mut ahead = borrow(call.host).session()?.clone();
    let last_event = ahead.world().handled() + MAX_EVENTS_AHEAD;
    let deadline = ahead.now().saturating_add(COMMAND_TIMEOUT - 2 * LOOK);
    while ahead.poll(process).is_none() && !has_stopped_reading(text, &ahead.foreground_at(at)) {
        if ahead.now() >= deadline || !can_go_on(&ahead, last_event) {
            return Ok(());
        }
        ahead.run_until(ahead.now() + SECOND);
    }
    pass_until(call, ahead.now(), Test::Always, &mut || Ok(poll(call, process)?.is_some()))?;
    Ok(())
}

/// Whether the text below a command begins like "While the loop is running".
fn goes_on_meanwhile(page: &Page, command: &Command) -> bool {
    let Some(next) = page.commands().find(|next| next.line > command.line) else { return false };
    page.text.lines().take(next.line - 1).skip(command.line).any(|line| line.starts_with("While "))
}

/// Whether the lesson has the reader go on in another terminal while a command runs.
fn is_kept_open(page: &Page, command: &Command) -> bool {
    let above_block = page.commands().take_while(|earlier| earlier.block != command.block).last();
    let first_line = above_block.map_or(0, |above| above.end);
    let next = page.commands().find(|next| next.line > command.line);
    command.terminal.is_some()
        || page.plan.is_background(command.line)
        || is_left_alone(page, command)
        || names_another_terminal(page, first_line..command.end)
        || asks_to_keep_open(page, first_line..next.map_or(command.end, |next| next.line))
        || next.is_some_and(|next| next.interrupts || next.terminal.is_some())
}

/// Whether some lines of a page, counted from 0, number the terminals ("Terminal B"), or say "leave this running".
fn asks_to_keep_open(page: &Page, lines: Range<usize>) -> bool {
    for line in page.text.lines().take(lines.end).skip(lines.start) {
        let words = list_words(line);
        let has = |wanted: [&str; 2]| words.iter().any(|word| wanted.contains(&word.as_str()));
        if numbers_terminal(line) || has(["keep", "leave"]) && has(["open", "running"]) {
            return true;
        }
    }
    false
}

pub(super) fn numbers_terminal(line: &str) -> bool {
    list_words(line).windows(2).any(|pair| pair[0] == "terminal" && pair[1].len() == 1)
}

fn list_words(line: &str) -> Vec<String> {
    line.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

/// Lets time pass until the last change before a long pause.
pub(super) fn watch_until_quiet(call: &Call<'_>, open: Open) -> Fallible<()> {
    let end = find_last_change(borrow(call.host).session()?);
    pass_until(call, end, Test::Always, &mut || Ok(poll(call, open.process)?.is_some()))?;
    Ok(())
}

/// The pause itself is only looked at in a copy, so that it delays no later command.
fn find_last_change(session: &Session) -> Nanos {
    let mut ahead = session.clone();
    let last_event = ahead.world().handled() + MAX_EVENTS_AHEAD;
    let deadline = session.now().saturating_add(LONG_LOOK);
    let mut last = session.now();
    while ahead.now() < deadline.min(last.saturating_add(QUIET)) && can_go_on(&ahead, last_event) {
        let revision = ahead.world().revision();
        ahead.run_until(ahead.now() + SECOND);
        if has_changed(ahead.world(), revision) {
            // The watch needs a moment to print it.
            last = ahead.now() + SECOND;
        }
    }
    last
}

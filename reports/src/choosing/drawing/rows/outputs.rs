//! The rows of repeated commands: a bar for each output, and a tick for each run.

use super::{Choice, Entry, lane_of, moment, periods};
use crate::choosing::drawing::Period;
use crate::choosing::drawing::model::{Bar, Group, Row};
use crate::painting::meanings::Tone;
use crate::reading::account::{CommandOutput, RepeatedCommand};

/// How the name of such a row begins. The command line follows.
pub const OUTPUT_OF: &str = "output of ";

/// In the order of the account's commands.
pub(in crate::choosing::drawing) fn list_entries<'a>(choice: &'a Choice<'a>) -> Vec<Entry<'a>> {
    let commands = choice.facts.account.repeated_commands.iter();
    commands.map(|it| Entry::new(format!("{OUTPUT_OF}{}", it.line), move || draw_row(choice, it))).collect()
}

/// The command line is too long for the name of a row. So the row appears below it, as a field does below its object.
fn draw_row(choice: &Choice<'_>, command: &RepeatedCommand) -> Row {
    let end = choice.facts.end;
    let known = command.missing_from.unwrap_or(end);
    let mut bars = Vec::from_iter(periods(&command.outputs, known).map(|(period, output)| draw_bar(period, output)));
    // A wait ends as soon as the awaited output appears, so the last bar is often too short for its label.
    if let [_, .., last] = &mut bars[..]
        && lacks_room(choice, last)
    {
        last.line = 1;
        last.may_follow_label = true;
    }
    if known < end {
        bars.push(Bar::new((known, end), Tone::Neutral, "unknown").labelled("unknown: too many runs to keep"));
    }

    let lane = lane_of(bars, command.runs.iter().map(|at| moment(*at, &[])));
    let row = Row::lane("output", Group::Objects, lane);
    Row { aside: command.line.clone(), depth: 1, tick_meaning: "a run of the command", ..row }
}

fn lacks_room(choice: &Choice<'_>, bar: &Bar) -> bool {
    /// A longer label is shortened anyway.
    const LETTERS: usize = 20;
    let letters = bar.labels.first().map_or(bar.meaning, String::as_str).chars().count().min(LETTERS) + 2;
    let room = bar.period.1.min(choice.frame.shown.1).checked_sub(bar.period.0);
    room.is_some_and(|room| room < choice.near / 3 * letters as u64)
}

fn draw_bar(period: Period, output: &CommandOutput) -> Bar {
    match (output.has_failed, output.text.is_empty()) {
        (true, true) => Bar::new(period, Tone::Broken, "fails"),
        (true, false) => Bar::new(period, Tone::Broken, "fails").labelled(&output.text),
        (false, true) => Bar::new(period, Tone::Neutral, "no output"),
        (false, false) => Bar::new(period, Tone::Value, "").labelled(&output.text),
    }
}

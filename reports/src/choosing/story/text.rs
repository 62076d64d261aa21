//! A story as text, one line a step.

use diagnosis::Wording;

use super::{State, Step, Story};
use crate::duration::{MILLISECOND, SECOND, decimal, short};
use crate::layout::timeline::SpanKind;
use crate::table::{Align, Table, cut};

/// Longest text of a step. [characters]
const WIDEST: usize = 110;
/// Steps with at least this share of the time are marked. [percent]
const MARKED: f64 = 10.0;

/// What the object waits for, and then the story with a heading, and a line for each step.
pub fn text(story: &Story) -> String {
    let mut out = String::new();
    if let Some(chain) = &story.waits {
        out += &format!("{}\n", write_chain(story.waits_at, chain));
        if story.steps.is_empty() && story.headline.is_empty() {
            return out;
        }
        out += "\n";
    }
    out.extend(story.earlier.iter().map(|earlier| text(earlier) + "\n"));
    out += &format!("{}\n", heading(story));
    if !story.note.is_empty() {
        out += &format!("{}\n", story.note);
    }
    if story.steps.is_empty() {
        return out;
    }
    let mut table = Table::new([
        ("TIME", Align::Right),
        ("TOOK", Align::Right),
        ("SHARE", Align::Right),
        ("", Align::Left),
        ("COMPONENT", Align::Left),
        ("STEP", Align::Left),
    ]);
    for step in &story.steps {
        let share = if step.share >= 0.05 { format!("{:.1}%", step.share) } else { String::new() };
        let mark = if step.share >= MARKED { "◀" } else { "" };
        table.row([instant(step.at), short(step.took), share, mark.to_owned(), step.component.clone(), words(step)]);
    }
    out += "\n";
    out += &table.to_string();
    for second in &story.behind {
        out += &format!("\n{}", text(second));
    }
    if !story.choices.is_empty() {
        out += &format!("\n{}\n", story.choices.join("\n"));
    }
    out
}

/// What an object waits for at an instant, one line for each link. [ns]
pub(super) fn write_chain(at: i64, chain: &diagnosis::Link) -> String {
    let Wording { first, rest } = chain.write_lines();
    Vec::from_iter([format!("At {}, {first}", instant(at))].into_iter().chain(rest)).join("\n")
}

/// `Pod web-0 was Ready at 3.508s, 2.428s after the command`.
pub(super) fn heading(story: &Story) -> String {
    if !story.headline.is_empty() {
        return story.headline.clone();
    }
    let space = match story.namespace.as_str() {
        "" | "default" => String::new(),
        other => format!(" in namespace {other}"),
    };
    let state = if story.state == State::RolledOut.as_str() { "rolled out" } else { &story.state };
    // In a rollout, the steps of other pods can be earlier than the critical path.
    let root = story.steps.iter().find(|step| step.at == story.at - story.took as i64);
    let first = match root.map(|step| step.kind) {
        Some(SpanKind::Command) => "command",
        Some(SpanKind::Outage) => "fault",
        _ if !story.steps.is_empty() => "first step",
        _ => return format!("{}{space} was already {state} when the script started", story.object),
    };
    let at = instant(story.at);
    let took = short(story.took);
    format!("{}{space} was {state} at {at}, {took} after the {first}", story.object)
}

/// The text of a step with what etcd took of it.
pub(super) fn words(step: &Step) -> String {
    let mut text = cut(&step.text, WIDEST);
    if step.etcd >= MILLISECOND / 10 {
        text += &format!(" (etcd {})", short(step.etcd));
    }
    text
}

/// An instant since the script's start: `3.508s`.
pub(super) fn instant(at: i64) -> String {
    let sign = if at < 0 { "-" } else { "" };
    format!("{sign}{}s", decimal(at.unsigned_abs(), SECOND, 3))
}

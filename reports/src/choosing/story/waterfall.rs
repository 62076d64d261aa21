//! A story as a waterfall: a bar for each step on a common time axis, with its text beside it.
//!
//! A step of a whole rollout has a bar for each of its objects, strong where the end waited for it. These rows are
//! full, so their texts stand at the left.

use super::text::heading;
use super::{Step, Story};
use crate::duration::short;
use crate::layout::chart::draw;
use crate::layout::chart::model::{Bar, Chart, Group, Lane, Row};
use crate::painting::canvas::Scene;
use crate::painting::font;
use crate::painting::meanings::Tone;
use crate::painting::short_names::shorten_pods;
use crate::painting::size::Size;
use crate::painting::theme::Theme;

/// The laid-out waterfall.
pub fn scene(story: &Story, theme: &Theme) -> Scene {
    lay_out(story, &heading(story), theme, Size::Slide.height())
}

/// At most `height` pixels high if its steps fit.
pub(crate) fn lay_out(story: &Story, title: &str, theme: &Theme, height: f64) -> Scene {
    let start = story.steps.first().map_or(story.at, |step| step.at);
    let together = story.steps.iter().any(|step| step.parts.len() > 1);
    let row = |step| if together { row_of_parts(step, start) } else { row_of_step(step, start) };

    let chart = Chart {
        title: shorten_pods(&font::one_line(title)),
        subtitle: story.note.clone(),
        shown: (0, story.took.max(1)),
        rows: story.steps.iter().map(row).collect(),
        has_long_names: together,
        ..Chart::default()
    };
    draw::scene(&chart, &theme.with_names(list_names(story)), height, false).described(super::description(story))
}

/// The names of objects in a story: its own, the numbered and generated ones, and those of their owners.
pub(crate) fn list_names(story: &Story) -> Vec<String> {
    let mut names = Vec::from_iter(story.object.rsplit(' ').next().map(str::to_owned));
    for text in story.steps.iter().flat_map(|step| [&step.text, &step.component]).chain([&story.object]) {
        for range in font::find_words(text) {
            let word = &text[range];
            if word.contains('-') && word.bytes().any(|byte| byte.is_ascii_digit()) {
                names.push(word.to_owned());
                names.extend(crate::choosing::from_trace::pods::owner(word));
            }
        }
    }
    names
}

/// [ns]
fn since(start: i64, at: i64) -> u64 {
    (at - start).max(0) as u64
}

fn row_of_step(step: &Step, start: i64) -> Row {
    let at = since(start, step.at);
    let label = format!("{} · {}", shorten_pods(&step.text), short(step.took));
    let bar = Bar::new((at, at + step.took), Tone::Work(step.kind), "").labelled(label);
    Row::lane(&step.component, Group::Components, Lane { bars: vec![bar], ..Lane::default() })
}

/// Bars that would overlap are joined.
fn row_of_parts(step: &Step, start: i64) -> Row {
    let mut parts: Vec<_> = step.parts.iter().map(|part| (part.critical, part.start, part.end)).collect();
    parts.sort_unstable();

    let mut bars: Vec<Bar> = Vec::new();
    for (is_critical, from, to) in parts {
        let tone = if is_critical { Tone::Work(step.kind) } else { Tone::SideWork(step.kind) };
        let period = (since(start, from), since(start, to));
        match bars.last_mut().filter(|last| last.tone == tone && period.0 <= last.period.1) {
            Some(last) => last.period.1 = last.period.1.max(period.1),
            None => bars.push(Bar::new(period, tone, "")),
        }
    }

    let name =
        if step.component == "kubectl" { step.text.clone() } else { format!("{} {}", step.component, step.text) };
    Row::lane(shorten_pods(&name), Group::Components, Lane { bars, ..Lane::default() })
}

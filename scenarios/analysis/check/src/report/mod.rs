//! The result of a check for people: its content is put together once, and written as text, Markdown or a page.

mod blocks;
mod content;
mod page;

use wavetank_reports::ranking::{Ranking, Row};
use wavetank_reports::series::Hue;

pub use self::content::Length;
use crate::check::Check;
use crate::survey::Tried;

/// Maximum number of failures in the chart.
const BARS: usize = 15;

/// For a terminal.
pub fn text(check: &Check, length: Length) -> String {
    blocks::text(&content::of(check, length))
}

/// For a comment on a pull request.
pub fn markdown(check: &Check) -> String {
    blocks::markdown(&content::of(check, Length::Screen))
}

/// One HTML file that needs nothing else; `chart` is the SVG of [`chart`].
pub fn page(check: &Check, chart: &str) -> String {
    page::html(&content::of(check, Length::Whole), chart)
}

/// The most harmful failures, with the numbers of the workloads that they hit.
pub fn chart(check: &Check) -> Ranking {
    let failures = &check.survey.failures;
    let before = |tried: &Tried| {
        let mut all = check.change.as_ref()?.before.failures.iter();
        all.find(|other| other.failure == tried.failure).map(|other| other.counts().into())
    };
    let row = |tried: &Tried| Row {
        name: tried.failure.question.clone(),
        counts: tried.counts().into(),
        compared: before(tried),
    };
    let some = if failures.len() > BARS { format!(" ({BARS} of {})", failures.len()) } else { String::new() };
    let thin = if check.change.is_some() { "; thin bars: without the change" } else { "" };
    Ranking {
        title: content::tally(&check.survey),
        subtitle: format!("Workloads that each failure hits, the longest outages first{some}{thin}"),
        parts: [("outage", Hue::Error), ("blocked", Hue::Member(3)), ("degraded", Hue::Member(4))]
            .map(|(name, hue)| (name.to_owned(), hue))
            .into(),
        rows: failures.iter().take(BARS).map(row).collect(),
    }
}

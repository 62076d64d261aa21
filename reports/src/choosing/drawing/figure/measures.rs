//! Puts measured durations and counts into an author's title: `{time of web #1: pending}`, `{lost requests}`.

use go::humanize::with_commas;

use super::FigureError;
use super::events::Finder;
use crate::choosing::drawing::facts::Workload;
use crate::choosing::drawing::{within, words};
use crate::reading::account::Count;

#[derive(Clone, Copy)]
enum Measure<'t> {
    /// Two events with ` to ` between them.
    TimeBetween(&'t str),
    TimeOf(&'t str),
    /// The lost requests of the named stream or workload, or else of all.
    LostRequests(Option<&'t str>),
    Restarts(Option<&'t str>),
    ReadyPods(Option<&'t str>),
}

impl<'t> Measure<'t> {
    /// `None` for any other text in braces, which stays as it is.
    fn parse(text: &'t str) -> Option<Measure<'t>> {
        if let Some(events) = text.strip_prefix("time from ") {
            return Some(Measure::TimeBetween(events));
        }
        match text.split_once(" of ").map_or((text, None), |(what, name)| (what, Some(name.trim()))) {
            ("time", Some(state)) => Some(Measure::TimeOf(state)),
            ("lost requests", name) => Some(Measure::LostRequests(name)),
            ("restarts", name) => Some(Measure::Restarts(name)),
            ("ready pods", name) => Some(Measure::ReadyPods(name)),
            _ => None,
        }
    }

    fn take(self, finder: &Finder<'_>) -> Result<String, FigureError> {
        let period = finder.catalogue.choice.frame.counted;
        match self {
            Measure::TimeBetween(events) => measure_between(events, finder).map(words::time),
            Measure::TimeOf(state) => {
                let (start, end) = finder.find_ended(state)?[0].period;
                Ok(words::time(end - start))
            }
            Measure::LostRequests(name) => count_lost(name, finder),
            Measure::Restarts(name) => {
                let restarts = select_workloads(name, finder)?.into_iter().flat_map(|workload| &workload.restarts);
                Ok(with_commas(restarts.filter(|at| within(**at, period)).count() as u64))
            }
            Measure::ReadyPods(name) => {
                Ok(with_commas(select_workloads(name, finder)?.iter().map(|it| it.ready_at(period.1 - 1)).sum()))
            }
        }
    }
}

/// The measure with which the text after a brace begins, and the rest of that text.
fn split_measure(piece: &str) -> Option<(Measure<'_>, &str)> {
    let (inside, rest) = piece.split_once('}')?;
    Some((Measure::parse(inside.trim())?, rest))
}

pub(super) fn has_measures(text: &str) -> bool {
    text.split('{').skip(1).any(|piece| split_measure(piece).is_some())
}

/// There is a finder for each run of the figure, and each run gets its own value.
pub(super) fn fill_in(text: &str, finders: &[Finder<'_>]) -> Result<String, FigureError> {
    let mut pieces = text.split('{');
    let mut filled = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        match split_measure(piece) {
            Some((measure, rest)) => {
                let values: Result<Vec<String>, _> = finders.iter().map(|finder| measure.take(finder)).collect();
                filled.extend([&values?.join(" / "), rest]);
            }
            None => filled.extend(["{", piece]),
        }
    }
    Ok(filled)
}

/// An event may have ` to ` in its own name, so each way to split the text is tried.
fn measure_between(events: &str, finder: &Finder<'_>) -> Result<u64, FigureError> {
    let shown = finder.catalogue.choice.frame.shown;
    let mut result = Err(FigureError::NoEnd(events.to_owned()));
    for (at, separator) in events.rmatch_indices(" to ") {
        result = finder.first(&events[..at], shown).and_then(|start| {
            Ok(finder.first(&events[at + separator.len()..], (start.at(), shown.1))?.at() - start.at())
        });
        if result.is_ok() {
            break;
        }
    }
    result
}

fn count_lost(name: Option<&str>, finder: &Finder<'_>) -> Result<String, FigureError> {
    let choice = finder.catalogue.choice;
    let mut streams = choice.facts.streams();
    let known = streams.iter().map(|stream| stream.name.clone()).collect();
    // A lost call between two Services is also a lost request of its user.
    streams.retain(|it| name.map_or(it.began.is_some(), |name| name.trim_start_matches("traffic/") == it.name));
    if streams.is_empty() {
        return Err(FigureError::NoObject { name: name.unwrap_or("traffic").to_owned(), known });
    }
    let lost: Option<Count> = streams.iter().map(|stream| choice.facts.lost(stream, choice.frame.counted)).sum();
    Ok(lost.map_or("an unknown number of".to_owned(), |lost| lost.to_string()))
}

fn select_workloads<'a>(name: Option<&str>, finder: &Finder<'a>) -> Result<Vec<&'a Workload>, FigureError> {
    let facts = finder.catalogue.choice.facts;
    let own = facts.counted_workloads().map(|(_, workload)| workload);
    let Some(name) = name else { return Ok(own.collect()) };
    let found = Vec::from_iter(facts.workloads.iter().filter(|it| it.name() == name || it.name_with_kind() == name));
    if found.is_empty() {
        let known = own.map(|workload| workload.name().to_owned()).collect();
        return Err(FigureError::NoObject { name: name.to_owned(), known });
    }
    Ok(found)
}

//! The times of a page's sections, if its course runs something before it, last, or in a fork; and their pictures.

use std::collections::BTreeMap;

use page::{Directive, Page, RulePicture, Step};
use script::Run;

use super::Span;

/// For what precedes the first heading, and for each section; none if the page has simply run from top to bottom.
pub(super) fn of(run: &Run, page: &Page) -> Vec<Span> {
    let plan = &page.plan;
    let has_opening = page.directives().any(|(_, directive)| matches!(directive, Directive::Opening(_)));
    if plan.last.is_empty() && plan.forks.is_empty() && !has_opening {
        return Vec::new();
    }

    let mut times = BTreeMap::new();
    for (line, entry) in run.transcript.entries_with_lines().filter(|(line, _)| *line > 0) {
        times.entry(line).or_insert(entry.at);
    }

    let starts = list_starts(page);
    let span = |(place, first): (usize, &usize)| {
        let lines = *first..starts.get(place + 1).copied().unwrap_or(usize::MAX);
        let fork = plan.fork_at(*first);
        let in_copy = || times.iter().filter(|(line, _)| plan.fork_at(**line) == fork);
        let Some((_, start)) = in_copy().find(|(line, _)| lines.contains(line)) else { return Span::default() };

        let next = (plan.is_last(*first), lines.end);
        let later = in_copy().filter(|(line, _)| plan.turn(**line) >= next).map(|(_, at)| *at).min();
        let copy = run.forks.iter().find(|(number, _)| Some(*number) == fork).map(|(_, copy)| copy);
        let end = later.or(copy.or(run.session.as_ref()).map(|session| session.now()));
        Span { time: *start..end.unwrap_or(*start), fork }
    };
    starts.iter().enumerate().map(span).collect()
}

/// The picture that the course chooses for each of the same parts; none if it chooses no picture.
pub(super) fn list_pictures(page: &Page) -> Vec<Option<String>> {
    if page.plan.pictures.is_empty() {
        return Vec::new();
    }
    let starts = list_starts(page);
    let ends = starts.iter().skip(1).copied().chain([usize::MAX]);
    let name_picture = |(start, end): (&usize, usize)| match page.plan.find_picture(&(*start..end))? {
        RulePicture::Named(name) => Some(name.clone()),
        // The run has already drawn this figure, and it is among the lesson's parts.
        RulePicture::Described(_) => Some("none".to_owned()),
    };
    starts.iter().zip(ends).map(name_picture).collect()
}

fn list_starts(page: &Page) -> Vec<usize> {
    let headings = page.steps.iter().filter(|step| matches!(step, Step::Section { .. })).map(Step::line);
    [0].into_iter().chain(headings).collect()
}

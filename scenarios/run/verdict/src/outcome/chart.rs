//! Both futures of a cluster in one chart: the available pods of the workloads that the change has affected, and the
//! part of their requests that is answered.

use std::collections::{BTreeMap, BTreeSet};

use simulation::session::follower::Followed;
use simulation::session::{Nanos, Session};
use wavetank_reports::account::Subject;
use wavetank_reports::from_trace;
use wavetank_reports::series::{Chart, Hue, Line, Panel, Unit};

use super::Outcome;
use crate::resilience::{label, line};
use crate::{Answered, Verdict};

/// Limit on panels.
const PANELS: usize = 6;
const AVAILABLE: &str = "available";
const FAILING: &str = "failing";
const DESIRED: &str = "desired";

/// The chart; `None` if no workload was affected. `title` says what the change was.
pub fn of(outcome: &Outcome, before: &Session, after: &Session, title: &str) -> Option<Chart> {
    chart(list_affected(outcome, before, after), after, title)
}

/// The same, and above the pods the requests that the verdict's findings are about.
pub fn with_requests(
    outcome: &Outcome,
    verdict: &Verdict,
    before: &Session,
    after: &Session,
    title: &str,
) -> Option<Chart> {
    let mut ports = BTreeSet::new();
    let answered = verdict.findings.iter().chain(&verdict.accepted).filter_map(|it| verdict.answered.get(&it.who));
    let distinct = answered.filter(|answered| ports.insert(&answered.port)).take(PANELS / 2);
    let mut panels = Vec::from_iter(distinct.map(|answered| draw_requests(answered, after.now())));
    panels.extend(list_affected(outcome, before, after));
    chart(panels, after, title)
}

fn list_affected(outcome: &Outcome, before: &Session, after: &Session) -> Vec<Panel> {
    fn by_name(session: &Session) -> BTreeMap<String, &Followed> {
        let workloads = session.follower().workloads.iter();
        workloads.map(|((kind, key), followed)| (label(*kind, key), followed)).collect()
    }
    let old = by_name(before);
    let new = by_name(after);
    let affected = outcome.workloads.iter().filter(|one| one.below_desired > 0.0 || one.desired > 0);
    let panels = affected.filter_map(|one| {
        let old = old.get(&one.workload).map_or(&[][..], |followed| &followed.steps);
        let mut panel = panel(&one.workload, new.get(&one.workload)?, after.now());
        panel.lines.insert(0, line("available without the change", Hue::Member(1), old, after.now(), |step| step.2));
        Some(panel)
    });
    panels.take(PANELS).collect()
}

/// One future only, for the first of these workloads that have lost requests or whose pods have changed.
pub fn of_workloads<'a>(
    all: impl Iterator<Item = &'a Subject>,
    verdict: &Verdict,
    after: &Session,
    title: &str,
) -> Option<Chart> {
    let mut seen = BTreeSet::new();
    let mut ports = BTreeSet::new();
    let mut panels = Vec::new();
    for who in all.filter(|who| seen.insert(*who)) {
        if let Some(answered) = verdict.answered.get(who)
            && ports.insert(&answered.port)
        {
            panels.push(draw_requests(answered, after.now()));
        }
        panels.extend(draw_changed_pods(who, after));
        if panels.len() >= PANELS {
            break;
        }
    }
    chart(panels, after, title)
}

fn draw_changed_pods(who: &Subject, after: &Session) -> Option<Panel> {
    let kind = after.observed().owners.get(who)?.kind?;
    let followed = after.follower().workloads.get(&(kind, who.key()))?;
    (followed.steps.len() > 1 || followed.created > 0).then(|| panel(&who.to_string(), followed, after.now()))
}

fn draw_requests(answered: &Answered, end: Nanos) -> Panel {
    let steps = Vec::from_iter(answered.steps.iter().map(|(at, percent)| (*at, 100, *percent)));
    Panel {
        name: answered.port.replace(['/', ' '], "_"),
        title: answered.port.clone(),
        detail: "requests that fail".to_owned(),
        unit: Unit::Percent,
        reach: Some(100),
        lines: vec![line(FAILING, Hue::Error, &steps, end, |step| step.1 - step.2)],
        filled: Some(FAILING.to_owned()),
        ..Panel::default()
    }
}

fn panel(name: &str, followed: &Followed, end: Nanos) -> Panel {
    Panel {
        name: name.replace('/', "_"),
        title: name.to_owned(),
        detail: "pods".to_owned(),
        unit: Unit::Count,
        // The dashed line comes last, or the others would hide it.
        lines: vec![
            line(AVAILABLE, Hue::Member(0), &followed.steps, end, |step| step.2),
            line(DESIRED, Hue::Wanted, &followed.steps, end, |step| step.1),
        ],
        filled: Some(AVAILABLE.to_owned()),
        ..Panel::default()
    }
}

fn chart(mut panels: Vec<Panel>, after: &Session, title: &str) -> Option<Chart> {
    let start = after.follower().since.unwrap_or(0);
    let end = after.now();
    panels.truncate(PANELS);
    if panels.is_empty() || end <= start {
        return None;
    }
    let world = after.world();
    let (marks, bands) = after.marks_and_bands();

    // A question runs for many minutes, in which an outage of seconds could not be seen.
    let last_event = recovery(&panels).map(|at| marks.iter().map(|mark| mark.at).fold(at, Nanos::max));
    let end = last_event.filter(|at| *at > start).map_or(end, |at| end.min(at + (at - start) / 4));

    let subtitle = from_trace::subtitle(world.setup());
    Some(Chart { title: title.to_owned(), subtitle, start, end, panels, marks, bands })
}

/// The time of the last change; `None` if a workload still lacks pods or loses requests at the end.
fn recovery(panels: &[Panel]) -> Option<Nanos> {
    let last_value = |panel: &Panel, statistic: &str| {
        panel.lines.iter().find(|line| line.statistic == statistic)?.points.last()?.value
    };
    if panels
        .iter()
        .any(|panel| last_value(panel, AVAILABLE) < last_value(panel, DESIRED) || last_value(panel, FAILING) > Some(0))
    {
        return None;
    }

    let last_change = |line: &Line| Some(line.points.windows(2).rfind(|pair| pair[0].value != pair[1].value)?[1].at);
    panels.iter().flat_map(|panel| &panel.lines).filter_map(last_change).max()
}

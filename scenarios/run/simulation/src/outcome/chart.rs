//! Both futures of a cluster in one chart: the available pods of the workloads that the change has affected.

use std::collections::BTreeMap;

use wavetank_reports::from_trace;
use wavetank_reports::series::{Chart, Hue, Panel, Unit};

use super::Outcome;
use crate::resilience::{label, line};
use crate::session::Session;
use crate::session::follower::Followed;

/// Limit on panels.
const PANELS: usize = 6;

/// The chart; `None` if no workload was affected. `title` says what the change was.
pub fn of(outcome: &Outcome, before: &Session, after: &Session, title: &str) -> Option<Chart> {
    let end = after.now();
    let start = after.follower().since.unwrap_or(0);
    fn by_name(session: &Session) -> BTreeMap<String, &Followed> {
        let workloads = session.follower().workloads.iter();
        workloads.map(|((kind, key), followed)| (label(*kind, key), followed)).collect()
    }
    let (old, new) = (by_name(before), by_name(after));
    let affected = outcome.workloads.iter().filter(|one| one.below_desired > 0.0 || one.desired > 0);
    let panel = |name: &str| {
        let new = new.get(name)?;
        let old = old.get(name).map_or(&[][..], |followed| &followed.steps);
        let lines = vec![
            line("desired", Hue::Wanted, &new.steps, end, |step| step.1),
            line("available without the change", Hue::Member(1), old, end, |step| step.2),
            line("available", Hue::Member(0), &new.steps, end, |step| step.2),
        ];
        Some(Panel {
            name: name.replace('/', "_"),
            title: name.to_owned(),
            detail: "pods".to_owned(),
            unit: Unit::Count,
            lines,
            ..Panel::default()
        })
    };
    let panels: Vec<Panel> = affected.filter_map(|one| panel(&one.workload)).take(PANELS).collect();
    if panels.is_empty() || end <= start {
        return None;
    }
    let world = after.world();
    let (marks, bands) =
        from_trace::marks_and_faults(world.trace().landmarks(), world.setup(), after.zero(), world.now());
    let subtitle = from_trace::subtitle(world.setup());
    Some(Chart { title: title.to_owned(), subtitle, start, end, panels, marks, bands })
}

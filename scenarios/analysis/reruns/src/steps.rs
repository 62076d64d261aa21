//! Groups the calls of a run into the steps that are left out.

use std::collections::{BTreeMap, BTreeSet};

use script::experiment::{CallId, Site, StepCall, StepRecord};
use wavetank_reports::story::Gauge;

use crate::answer::{Role, Row};

/// A loop with more different calls is only left out as a whole.
const MAX_CALLS_OF_SITE: usize = 12;

#[derive(Clone, Debug)]
pub(crate) struct Step {
    pub row: Row,
    pub calls: BTreeSet<CallId>,
    /// The position of its first call in the run.
    position: usize,
    /// From the start of the trouble to the nearest call. [ns]
    pub distance: u64,
    /// Whether this step stands for all turns of a loop, each of which is also a step.
    pub is_sum: bool,
    pub is_command: bool,
}

/// The calls of one site with the same text are one step. The calls of a loop together are another, because each
/// turn may cause only a small part of the trouble.
pub(crate) fn list_steps(record: &StepRecord, gauge: &Gauge) -> Vec<Step> {
    let mut sites: BTreeMap<(&Site, u8), Vec<(usize, &StepCall)>> = BTreeMap::new();
    for (position, call) in record.calls.iter().enumerate() {
        sites.entry((&call.id.site, find_role(call, gauge) as u8)).or_default().push((position, call));
    }

    let mut steps = Vec::new();
    for calls in sites.into_values() {
        let mut by_text: BTreeMap<&str, Vec<(usize, &StepCall)>> = BTreeMap::new();
        for (position, call) in &calls {
            by_text.entry(&call.text).or_default().push((*position, call));
        }
        let whole = make_step(&calls, gauge);
        if by_text.len() == 1 || by_text.len() > MAX_CALLS_OF_SITE || whole.row.role != Role::NotTried {
            steps.push(whole);
            continue;
        }
        steps.push(Step { is_sum: true, ..whole });
        steps.extend(by_text.values().map(|same| make_step(same, gauge)));
    }
    steps.sort_by_key(|step| step.position);
    steps
}

fn find_role(call: &StepCall, gauge: &Gauge) -> Role {
    if gauge.created.is_some_and(|created| call.began < created && created <= call.ended) {
        Role::CreatesSubject
    } else if call.began > gauge.period.1 {
        Role::AfterTrouble
    } else {
        Role::NotTried
    }
}

fn make_step(calls: &[(usize, &StepCall)], gauge: &Gauge) -> Step {
    let (position, first) = calls[0];
    let (file, line, _) = first.id.site.clone();
    let role = find_role(first, gauge);
    Step {
        row: Row { file, line, text: first.text.clone(), calls: calls.len(), role, without: None },
        calls: calls.iter().map(|(_, call)| call.id.clone()).collect(),
        position,
        distance: calls.iter().map(|(_, call)| call.began.abs_diff(gauge.period.0)).fold(u64::MAX, u64::min),
        is_sum: false,
        is_command: first.is_command,
    }
}

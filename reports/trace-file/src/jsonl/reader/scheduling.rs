//! The fields of a scheduling decision.

use std::sync::Arc;

use super::fields::{Fields, Missing, Rejection};
use super::shared;
use objects::Name;
use protocol::scheduler::explain::{DryRun, Explanation, InVainNodes, NodeScore, Rejected, Woken};
use protocol::trace::note::Scheduling;

pub fn read(fields: &Fields<'_>) -> Result<Scheduling, Missing> {
    Ok(Scheduling {
        node: name(&fields.node),
        message: (*fields.message).into(),
        evaluated: fields.number(fields.evaluated, "evaluated")?,
        explanation: match fields.attempt {
            Some(_) => Some(Arc::new(explanation(fields)?)),
            None => None,
        },
    })
}

fn name(text: &str) -> Option<Name> {
    (!text.is_empty()).then(|| text.into())
}

fn names(texts: &[String]) -> Vec<Name> {
    texts.iter().map(|text| (**text).into()).collect()
}

fn explanation(fields: &Fields<'_>) -> Result<Explanation, Missing> {
    let rejected = |sort: &Rejection| Rejected {
        plugin: shared(&sort.plugin),
        reasons: sort.reasons.clone(),
        unresolvable: sort.unresolvable,
        count: sort.count,
        nodes: names(&sort.nodes),
    };
    let in_vain =
        |sort: &Rejection| InVainNodes { reasons: sort.reasons.clone(), count: sort.count, nodes: names(&sort.nodes) };
    Ok(Explanation {
        profile: (*fields.scheduler).into(),
        attempt: fields.number(fields.attempt, "attempt")?,
        woken: woken(&fields.woken),
        nodes: fields.nodes,
        fitting: fields.fitting,
        plugins: fields.plugins.iter().map(|one| (shared(&one.plugin), one.weight)).collect(),
        scores: fields
            .scores
            .iter()
            .map(|score| NodeScore {
                node: (*score.node).into(),
                total: score.total,
                raw: score.raw.clone(),
                normalized: score.normalized.clone(),
            })
            .collect(),
        rejected: fields.rejected.iter().map(rejected).collect(),
        refused: fields.refused.as_ref().map(|refused| (shared(&refused.plugin), shared(&refused.reason))),
        nominated: name(&fields.nominated),
        victims: names(&fields.victims),
        candidates: fields
            .candidates
            .iter()
            .map(|run| DryRun {
                node: (*run.node).into(),
                victims: run.victims,
                violations: run.violations,
                highest: run.highest,
            })
            .collect(),
        in_vain: fields.in_vain.iter().map(in_vain).collect(),
    })
}

/// Reads the phrase of [`Woken::text`].
fn woken(text: &str) -> Woken {
    let fixed = [Woken::Added, Woken::Ungated, Woken::Error, Woken::TimedOut, Woken::Forced];
    if let Some(found) = fixed.into_iter().find(|woken| woken.text() == text) {
        return found;
    }
    if let Some(before) = text.strip_suffix(Woken::EARLY) {
        return Woken::Early(Box::new(woken(before)));
    }
    let (event, plugin) = text.strip_suffix(')').and_then(|text| text.split_once(" (hint of ")).unwrap_or((text, ""));
    Woken::Event { event: shared(event), plugin: shared(plugin) }
}

//! Whether the rollout of a new template is complete, by the rule of `kubectl rollout status`.

use simulation::session::Nanos;
use wavetank_engine::objects::json;
use wavetank_reports::account::{Rollout, RolloutState};

use super::inventory::Inventory;
use super::{Effect, Finding, Reason, Subject};

/// So long after a new template, a Deployment may still have the condition of its last rollout.
const STALE: Nanos = 1_000_000_000;

/// The finding if the command would fail or wait for ever, without the reasons that the pods give.
pub(super) fn failure(inventory: &Inventory, who: &Subject) -> Option<Finding> {
    let states = since_new_template(inventory, who).filter(|_| !waits_for_deletion(inventory, who))?;
    let began = states[0].0;
    let updated = states[states.len() - 1].1.updated;
    let effect = Effect::RolloutStuck { updated, desired: inventory.desired(who) };
    let because = |reason: &str, message: &str| Reason::NotReady { reason: reason.into(), message: message.into() };

    let is_over = |rollout: &Rollout| matches!(rollout.state, RolloutState::Complete | RolloutState::Deleted);
    let Some(end) = states.iter().position(|(_, rollout)| is_over(rollout)) else {
        let is_paused = json::to_json(inventory.object(who)?)["spec"]["paused"] == true;
        return Some(Finding::lasting(who, effect, Vec::from_iter(is_paused.then(|| because("DeploymentPaused", "")))));
    };

    let is_late =
        states[..end].iter().any(|(at, it)| it.state == RolloutState::DeadlineExceeded && *at > began + STALE);
    let reason = because("ProgressDeadlineExceeded", "a step takes longer than its progressDeadlineSeconds");
    let mut finding = Finding::lasting(who, effect, vec![reason]);
    finding.until_end = false;
    is_late.then_some(finding)
}

/// The states of a rollout from the last change of the template on, if that is part of the change.
pub(super) fn since_new_template<'a>(inventory: &Inventory<'a>, who: &Subject) -> Option<&'a [(Nanos, Rollout)]> {
    let all = inventory.session.account_of(who)?.rollout.changes();
    let first = 1 + all.windows(2).rposition(|pair| pair[0].1.template_changes != pair[1].1.template_changes)?;
    (all[first].0 >= inventory.causes.before.since).then(|| &all[first..])
}

pub(super) fn waits_for_deletion(inventory: &Inventory, who: &Subject) -> bool {
    inventory.object(who).is_some_and(|object| json::to_json(object)["spec"]["updateStrategy"]["type"] == "OnDelete")
}

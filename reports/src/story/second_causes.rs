//! The second causes along a chain: why a step came so late, why a request failed, why a pod did not answer.

use std::cmp::Reverse;

use kernel::sort::SharedSort;
use protocol::trace::Awaited;

use super::Story;
use super::chain::chain;
use super::log::{Act, Log, Place};
use super::steps::WAIT;
use super::text::instant;

/// Limit on the second causes that one story explains, and on those that are compared for that.
const MAX_TOLD: usize = 2;
const MAX_COMPARED: usize = 20;

struct SecondCause {
    record: Place,
    headline: String,
    /// The time that it explains. [ns]
    delay: i64,
}

/// The stories of the second causes that explain the most time. For each component and root, one is enough.
pub(super) fn explain(log: &Log<'_>, links: &[Place], namespace: &str, all: bool) -> Vec<Story> {
    let mut causes = Vec::from_iter(links.iter().filter_map(|place| find_second_cause(log, *place)));
    causes.shared_sort_by_key(|cause| Reverse(cause.delay));

    let mut roots = Vec::new();
    let mut stories = Vec::new();
    for cause in causes.into_iter().take(MAX_COMPARED) {
        let own = chain(log, cause.record, |_| false);
        let root = (log.actor(log.entry(cause.record)).name(), own[0]);
        if stories.len() < MAX_TOLD && !roots.contains(&root) && !links.contains(&cause.record) {
            roots.push(root);
            let story = Story::new(&log.name(log.actor(log.entry(cause.record))), namespace, "");
            stories.push(Story { headline: cause.headline, ..story.with_steps(log, &own, all) });
        }
    }
    stories
}

fn find_second_cause(log: &Log<'_>, place: Place) -> Option<SecondCause> {
    let record = *log.behind.get(&place)?;
    let entry = log.entry(place);
    let component = log.name(log.actor(entry));
    let at = instant(entry.at);
    let mut delay = entry.at - log.entry(entry.cause? as Place).at;

    let is_late = delay >= WAIT;
    let headline = match (&entry.act, &log.entry(record).act) {
        (Act::Traffic(_), second) => {
            delay = i64::MAX;
            match second {
                Act::Rules => "Where the old rules came from:".to_owned(),
                _ => "Why the pod in the old rules did not answer:".to_owned(),
            }
        }
        (Act::Reply { code, .. }, _) => format!("Why {component} got the error {code} at {at}:"),
        // The step itself names such a fault.
        (Act::Wait(_), Act::FaultBegan(_) | Act::FaultEnded(_)) => return None,
        (Act::Wait(wait), _) if is_late && wait.awaited == Awaited::Delivery => {
            format!("Why {component} had to wait until {at}:")
        }
        (Act::Reconcile | Act::Wait(_), Act::Leading) | (Act::Reconcile, Act::Reply { .. }) if is_late => {
            format!("Why {component} had to wait until {at}:")
        }
        _ => return None,
    };
    Some(SecondCause { record, headline, delay })
}

//! Which of two findings about one workload is the greater harm. Times are not compared, as they differ by chance.

use verdict::{Effect, Finding, Level, Reason};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Severity {
    Degraded,
    Blocked,
    Outage,
    /// A drain or a rollout that never ends needs a person, who then causes the outage anyway.
    Hang,
    LastingOutage,
}

impl Severity {
    pub fn of(finding: &Finding) -> Self {
        // In a placement that was made unfavourable on purpose, an outage has a lower level.
        let level = if finding.effect == Effect::Down { Level::Outage } else { finding.level };
        match level {
            Level::Outage if finding.until_end => Severity::LastingOutage,
            _ if holds_up(finding) && finding.until_end => Severity::Hang,
            Level::Outage => Severity::Outage,
            Level::Blocked => Severity::Blocked,
            _ => Severity::Degraded,
        }
    }
}

pub(crate) fn holds_up(finding: &Finding) -> bool {
    matches!(finding.effect, Effect::NotEvicted { .. } | Effect::RolloutStuck { .. })
}

/// Whether `other` has the cause of a finding, and is at least as bad.
pub(crate) fn repeats(other: &Finding, finding: &Finding) -> bool {
    other.name == finding.name
        && other.is_serious()
        && Severity::of(other) >= Severity::of(finding)
        && (other.until_end || !finding.until_end)
        && (other.lacks_node() || !cannot_move(finding))
}

/// Whether a workload stays down until its node or its zone is back, although no disk ties it there.
fn cannot_move(finding: &Finding) -> bool {
    let has = |is_wanted: fn(&Reason) -> bool| finding.reasons.iter().any(is_wanted);
    finding.level == Level::Outage
        && has(|reason| matches!(reason, Reason::NodeLost { .. }))
        && has(|reason| matches!(reason, Reason::Unschedulable { .. }))
        && !has(|reason| matches!(reason, Reason::Volume { .. }))
}

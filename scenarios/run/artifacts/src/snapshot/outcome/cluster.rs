//! Nodes and custom resources whose state a step has changed.

use wavetank_reports::account::{Condition, Nanos, NodeState};

use super::{Facts, Filing, Outcome, falls};
use crate::snapshot::step::{Fact, Severity};

impl Outcome<'_> {
    /// Nodes are counted: which one a script strikes may depend on where a pod is.
    pub(super) fn of_nodes(&self) -> Facts {
        let ready = |at| self.account.nodes.keys().filter(|node| self.counts_as_ready(node, at)).count();
        let state = |at| {
            let states = self.account.nodes.values().filter_map(|node| node.state.at(at));
            (ready(at), states.filter(|state| **state != NodeState::Deleted).count())
        };

        let changed = self.steps.iter().enumerate().filter(|(_, period)| state(period.start) != state(period.end));
        let facts = changed.map(|(step, period)| {
            let (ready, all) = state(period.end);
            (step, Fact::new("nodes", format!("{ready} of {all} ready")))
        });
        facts.collect()
    }

    /// A node is marked as not ready about a minute after its fault, but that belongs to the step of the fault.
    fn counts_as_ready(&self, node: &str, at: Nanos) -> bool {
        let state = &self.account.nodes[node].state;
        let end = self.steps.last().map_or(0, |step| step.end);
        let next = state.changes_in(at + 1..end).first().filter(|_| self.filing == Filing::ByCause);
        let silenced = next.and_then(|(changed, _)| falls::find_silencing(self.account, node, *changed));
        state.at(at) == Some(&NodeState::Ready) && silenced.is_none_or(|began| at <= began)
    }

    pub(super) fn of_resources(&self) -> Facts {
        let mut facts = Facts::new();
        for resource in &self.account.custom_resources {
            let text = |at| Some(Vec::from_iter(resource.conditions.at(at)?.iter().map(words)).join(", "));
            for (step, period) in self.steps.iter().enumerate() {
                let Some(now) = text(period.end).filter(|now| text(period.start).as_ref() != Some(now)) else {
                    continue;
                };
                let mut fact = Fact::new(&resource.subject, if now.is_empty() { "no conditions" } else { &now });

                let conditions = resource.conditions.at(period.end).into_iter().flatten();
                let explained = conditions.clone().filter(|(_, condition)| !condition.message.is_empty());
                let explained = explained.min_by_key(|(_, condition)| condition.status == "True");
                fact.cause = explained.map(|one| format!("{}: {}", words(one), one.1.message));
                if conditions.clone().any(|(kind, condition)| kind == "Ready" && condition.status != "True") {
                    fact.severity = Severity::NotReady;
                }
                facts.push((step, fact));
            }
        }
        facts
    }
}

/// `Ready=False (NoBackup)`. The message often has times and counts.
fn words((kind, condition): (&String, &Condition)) -> String {
    match condition.reason.as_str() {
        "" => format!("{kind}={}", condition.status),
        reason => format!("{kind}={} ({reason})", condition.status),
    }
}

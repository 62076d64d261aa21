//! What a verdict has evidence for. No finding is good news only about a workload that ran.

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};

use import::derive::Inert;
use serde::{Deserialize, Serialize};
use wavetank_engine::kernel::sort::SharedSort;

use super::{FindingName, Level, Subject};
use crate::number::counted;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Coverage {
    /// Number of workloads that ran, or have a finding.
    pub judged: usize,
    /// First those that fail a gate.
    pub not_judged: Vec<Unjudged>,
    /// Number of further workloads that were not simulated, because a change cannot affect them.
    #[serde(skip_serializing_if = "is_zero")]
    pub unaffected: usize,
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}

/// A workload that never ran, or an object that nothing here acts on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Unjudged {
    pub who: Subject,
    pub why: String,
    /// What the user can do so that it is judged.
    #[serde(default)]
    pub add: String,
    #[serde(default)]
    pub cause: GapCause,
    /// Whether it is known to stand for pods.
    #[serde(default)]
    pub is_workload: bool,
    /// Whether it is part of the change.
    #[serde(skip_deserializing)]
    pub is_changed: bool,
    /// The team's reason, if it accepts this.
    #[serde(skip_deserializing)]
    pub accepted: Option<String>,
}

/// Whose fault it is that something is not judged. An error that a change brings is a finding instead.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GapCause {
    /// wavetank lacks an input, or cannot do what the real tool does.
    #[default]
    Limit,
    /// The real tool or the real cluster refuses the files too.
    Error,
    /// Like `Error`, if the base of the change already has the error.
    OlderError,
}

impl Coverage {
    /// An object that is listed twice is changed if either entry says so.
    pub fn new(judged: usize, all: impl IntoIterator<Item = Unjudged>) -> Self {
        let mut distinct = BTreeMap::new();
        for one in all {
            if one.is_changed || !distinct.contains_key(&one.who) {
                distinct.insert(one.who.clone(), one);
            }
        }

        let mut not_judged = Vec::from_iter(distinct.into_values());
        not_judged.shared_sort_by(|a, b| a.rank().cmp(&b.rank()));
        Coverage { judged, not_judged, unaffected: 0 }
    }

    /// Number of workloads.
    pub fn total(&self) -> usize {
        self.judged + self.unjudged_workloads()
    }

    /// Adds another run of the same cluster. What either has not judged is not judged.
    pub fn add(&mut self, other: &Coverage) {
        let total = self.total().max(other.total());
        let judged = self.judged.max(other.judged);
        *self = Coverage::new(0, self.not_judged.drain(..).chain(other.not_judged.iter().cloned()));
        self.judged = judged.min(total.saturating_sub(self.unjudged_workloads()));
    }

    /// Whether the absence of findings says nothing: no workload was judged, or a part of the change was not.
    pub fn lacks_evidence(&self) -> bool {
        self.is_blank() || self.fails_gate()
    }

    /// Whether nothing is known about any workload.
    pub fn is_blank(&self) -> bool {
        self.judged + self.unaffected == 0
    }

    /// Whether it lacks evidence, and the team has not accepted that.
    pub fn fails_gate(&self) -> bool {
        let mut open = self.not_judged.iter().filter(|one| one.accepted.is_none());
        if self.is_blank() {
            return self.not_judged.is_empty() || open.next().is_some();
        }
        open.any(|one| one.is_changed)
    }

    /// Whether something is not judged because of an error in the files, and the team has not accepted that.
    pub fn has_open_error(&self) -> bool {
        self.not_judged.iter().any(|one| one.cause == GapCause::Error && one.accepted.is_none())
    }

    /// The name of a level, or `not-judged` for a `safe` without evidence.
    pub fn word(&self, level: Level) -> &'static str {
        if level == Level::Safe && self.lacks_evidence() { FindingName::NotJudged.as_str() } else { level.name() }
    }

    /// `Judged 10 of 22 workloads.`
    pub fn line(&self) -> String {
        let others = match self.not_judged.len() - self.unjudged_workloads() {
            0 => String::new(),
            objects => format!("; {} not judged", counted(objects, "other object")),
        };
        let unaffected = match self.unaffected {
            0 => String::new(),
            count => format!("; the change cannot affect {}", counted(count, "other workload")),
        };
        format!("Judged {} of {}{others}{unaffected}.", self.judged, counted(self.total(), "workload"))
    }

    fn unjudged_workloads(&self) -> usize {
        self.not_judged.iter().filter(|one| one.is_workload).count()
    }
}

impl Unjudged {
    pub fn new(who: Subject, why: impl Into<String>, add: impl Into<String>) -> Self {
        Unjudged {
            who,
            why: why.into(),
            add: add.into(),
            cause: GapCause::Limit,
            is_workload: false,
            is_changed: false,
            accepted: None,
        }
    }

    #[must_use]
    pub fn caused_by(self, cause: GapCause) -> Self {
        Unjudged { cause, ..self }
    }

    /// Equal for those that differ only in their object.
    pub fn rank(&self) -> (&Option<String>, bool, bool, &str, &str) {
        (&self.accepted, !self.is_changed, !self.is_workload, &self.why, &self.add)
    }
}

impl From<&Inert> for Unjudged {
    fn from(inert: &Inert) -> Self {
        let who = Subject { kind: inert.kind.clone(), namespace: inert.namespace.clone(), name: inert.name.clone() };
        Unjudged { is_workload: inert.has_pods, ..Unjudged::new(who, &inert.why, &inert.help) }
    }
}

impl Display for Unjudged {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let joint = if self.add.is_empty() { "" } else { "; " };
        write!(f, "{}: {}{joint}{}", self.who, self.why, self.add)
    }
}

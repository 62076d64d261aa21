//! The verdict on a change: how bad it was at any time of the run, for whom, how long, and why.
//!
//! [`Verdict`] is that of one run, [`seeds::Verdicts`] combines several, and [`text`] has the words.

mod judge;
pub mod seeds;
pub mod text;

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::str::FromStr;

use serde::Serialize;
use wavetank_engine::kernel::sort::SharedSort;
pub use wavetank_reports::account::{Reason, Subject};

use crate::session::Session;
use crate::session::follower::causes::Causes;

/// How bad a change is, from the best to the worst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Level {
    /// The change is complete, and no workload lacked pods that it had.
    #[default]
    Safe,
    /// A workload had fewer pods for a while.
    Degraded,
    /// The change does not complete, or pods are still missing at the end.
    Blocked,
    /// A workload had no available pod, or the control plane stopped.
    Outage,
}

impl Level {
    pub const ALL: [Level; 4] = [Level::Safe, Level::Degraded, Level::Blocked, Level::Outage];

    pub fn name(self) -> &'static str {
        match self {
            Level::Safe => "safe",
            Level::Degraded => "degraded",
            Level::Blocked => "blocked",
            Level::Outage => "outage",
        }
    }
}

/// A word that is no [`Level`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnknownLevel;

impl std::fmt::Display for UnknownLevel {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("the verdicts are safe, degraded, blocked and outage")
    }
}

impl std::error::Error for UnknownLevel {}

impl FromStr for Level {
    type Err = UnknownLevel;

    fn from_str(text: &str) -> Result<Self, UnknownLevel> {
        Level::ALL.into_iter().find(|level| level.name() == text).ok_or(UnknownLevel)
    }
}

/// What a run has shown since the cluster was first copied.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Verdict {
    /// That of the worst finding.
    pub level: Level,
    /// The most harmful first.
    pub findings: Vec<Finding>,
    /// Workloads that lacked pods before the change. Only further losses are findings.
    pub short_before: Vec<Subject>,
    /// Why, for those of them whose pods say so.
    pub short_reasons: Vec<(Subject, Reason)>,
    /// Number of workloads before the change.
    pub workloads: usize,
}

/// One kind of harm to one workload.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Finding {
    pub level: Level,
    pub who: Subject,
    pub effect: Effect,
    /// The sum of the times in which the effect held; 0 for one that is no shortage of pods. [s]
    pub seconds: f64,
    /// Number of separate times.
    pub times: usize,
    /// Whether it still held at the end of the run.
    pub until_end: bool,
    /// At most one of each variant, in their order.
    pub reasons: Vec<Reason>,
}

/// What happened to a workload. For the control plane, the numbers are of nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Effect {
    /// It had no available pod; the control plane had too few nodes to work.
    Down,
    /// It had fewer available pods than before, at the lowest so many.
    Fewer { available: i64, desired: i64 },
    /// It lacks pods at the end.
    Missing { available: i64, desired: i64 },
    /// Drains of these nodes failed, and left these pods: `shop/db-0`.
    NotEvicted { nodes: BTreeSet<String>, pods: BTreeSet<String> },
    /// Its rollout has not finished.
    RolloutStuck { updated: i64, desired: i64 },
    /// So many of its new pods are not ready.
    NotStarted { pods: usize },
    /// It was scaled, and has another number of pods at the end.
    ScaleUndone { asked: i64, desired: i64 },
    /// A Job has failed.
    Failed,
    /// A Job lost a pod that was at work.
    Interrupted,
}

impl Effect {
    pub fn level(&self) -> Level {
        match self {
            Effect::Down => Level::Outage,
            Effect::Fewer { .. } | Effect::Interrupted => Level::Degraded,
            _ => Level::Blocked,
        }
    }
}

impl Verdict {
    /// Judges the run since [`Session::follow`] was first called; `None` if it never was.
    pub fn of(session: &Session) -> Option<Self> {
        let causes = &Causes::of(session)?;
        let mut findings = judge::findings(session, causes);
        findings.shared_sort_by(Finding::by_harm);
        let short =
            causes.before.initial.iter().filter(|(who, (desired, available))| available < desired && who.kind != "Job");
        let why = |who: &Subject| Some((who.clone(), causes.before.first_obstacles.get(who)?.clone()));
        Some(Verdict {
            level: findings.first().map_or(Level::Safe, |worst| worst.level),
            findings,
            short_reasons: short.clone().filter_map(|(who, _)| why(who)).collect(),
            short_before: short.map(|(who, _)| who.clone()).collect(),
            workloads: causes.before.initial.len(),
        })
    }
}

impl Finding {
    /// Whether pods waited because no node suited them.
    pub fn lacks_node(&self) -> bool {
        self.reasons.iter().any(|reason| matches!(reason, Reason::NoRoom { .. } | Reason::Unschedulable { .. }))
    }

    /// Whether it is more than the time that the cluster needs to replace a pod.
    pub fn is_serious(&self) -> bool {
        self.level > Level::Degraded || self.lacks_node()
    }

    /// Orders findings, the most harmful first: by level; then the control plane, workloads, and what runs on each
    /// node; then failed drains, what lasts until the end, and what lasts longer.
    pub fn by_harm(&self, other: &Self) -> Ordering {
        let rank = |one: &Finding| {
            let stops_drain = matches!(one.effect, Effect::NotEvicted { .. });
            (one.level, one.who.kind == Subject::CONTROL_PLANE, !one.who.is_per_node(), stops_drain, one.until_end)
        };
        rank(other).cmp(&rank(self)).then(other.seconds.total_cmp(&self.seconds)).then(self.who.cmp(&other.who))
    }
}

//! A whole check: the failures, their causes and remedies, and the comparison with a change.

use std::collections::BTreeSet;

use serde::Serialize;
use simulation::assumptions::Assumptions;
use simulation::outcome::verdict::seeds::Verdicts;
use simulation::outcome::verdict::text::names;
use simulation::outcome::verdict::{Finding, Level, Reason, Subject};
use wavetank_engine::objects::{self, Key};
use what_if::SETTLE;
use what_if::cluster::{Cluster, Fork};
use what_if::error::{AnswerError, QuestionError};
use what_if::nodes::Nodes;
use what_if::patch::Patch;

use crate::causes::{self, Cause};
use crate::comparison::Comparison;
use crate::plan::{Kind, Plan, Scope};
use crate::survey::Survey;

/// What to check.
#[derive(Clone, Debug, Default)]
pub struct Options {
    pub seeds: Vec<u64>,
    pub scope: Scope,
    pub remedies: bool,
    pub change: Option<Change>,
}

/// A change whose effect on the failures is wanted.
#[derive(Clone, Debug, Default)]
pub struct Change {
    /// Statements that make it, and let the cluster settle.
    pub steps: String,
    pub assumed: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CheckError {
    #[error(transparent)]
    Question(#[from] QuestionError),
    #[error(transparent)]
    Answer(#[from] AnswerError),
    #[error("there is no failure to try: {}", .0.join("; "))]
    NothingToTry(Vec<String>),
}

#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Check {
    /// The worst verdict of any failure; with a change, the worst that is due to it.
    pub level: Level,
    /// What the report lacks, if the check was interrupted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interrupted: Option<String>,
    pub seeds: Vec<u64>,
    /// With a change, these are the failures after it.
    #[serde(flatten)]
    pub survey: Survey,
    pub causes: Vec<Cause>,
    pub change: Option<Comparison>,
    pub assumed: Vec<String>,
    pub assumptions: Assumptions,
}

impl Check {
    /// Runs on the threads of the current pool.
    pub fn of(cluster: &Cluster, options: &Options) -> Result<Self, CheckError> {
        let survey = |forks: &[Fork]| {
            let nodes = still_there(&cluster.nodes, forks);
            match Plan::of(&nodes, forks, &options.scope) {
                plan if plan.failures.is_empty() => Err(CheckError::NothingToTry(plan.assumed)),
                plan => Ok(Survey::of(cluster, &nodes, forks, plan)?),
            }
        };
        let mut forks = cluster.start(&options.seeds, &[])?;
        let (mut assumed, mut assumptions) = (Vec::new(), Assumptions::default());
        let (survey, change) = match &options.change {
            None => (survey(&forks)?, None),
            Some(change) => {
                // What was under way when the cluster was saved is no effect of the change.
                (_, forks) = Fork::all_after(&forks, SETTLE)?;
                // First, so that a change that the cluster refuses costs no time.
                let (runs, changed) = Fork::all_after(&forks, &change.steps)?;
                let before = survey(&forks)?;
                let existing = forks.first().map(Fork::workloads).unwrap_or_default();
                forks = changed;
                let remaining = forks.first().map(Fork::workloads).unwrap_or_default();
                assumed.extend(change.assumed.iter().cloned());
                assumed.extend(forks.first().and_then(|fork| of_new_nodes(&cluster.nodes, fork)));
                let mut verdicts = Vec::new();
                for mut ran in runs {
                    assumptions.extend(ran.assumptions.all().iter().cloned());
                    assumed.extend(ran.left_out.filter(|_| verdicts.is_empty()));
                    // A pod that was preempted or evicted is gone too, but not as intended.
                    let is_deleted = |it: &Finding| {
                        let is_asked = |why: &Reason| matches!(why, Reason::Deleted | Reason::ScaledToZero);
                        existing.contains(&it.who) && !remaining.contains(&it.who) && it.reasons.iter().any(is_asked)
                    };
                    ran.verdict.findings.retain(|finding| !is_deleted(finding));
                    ran.verdict.level = ran.verdict.findings.first().map_or(Level::Safe, |worst| worst.level);
                    verdicts.push((ran.seed, ran.verdict));
                }
                let mut after = survey(&forks)?;
                after.unanswered.extend(before.unanswered.iter().cloned());
                let deleted = existing.difference(&remaining).cloned().collect();
                let comparison = Comparison::of(before, &after, Verdicts::of(&verdicts), &existing, deleted);
                (after, Some(comparison))
            }
        };

        // A failure that only one side has would pass for a difference.
        let (survey, change, side) = match change {
            Some(change) if survey.not_reached > 0 && survey.failures.is_empty() => {
                (change.before, None, " without the change")
            }
            Some(_) if survey.not_reached > 0 => (survey, None, " with the change"),
            change => (survey, change, ""),
        };
        if survey.not_reached > 0 && survey.failures.is_empty() {
            return Err(AnswerError::Interrupted.into());
        }

        let mut causes = causes::of(&survey);
        if options.remedies {
            let worse: Option<BTreeSet<&Subject>> =
                change.as_ref().map(|change| change.worse.iter().map(|one| &one.who).collect());
            let is_wanted = |who: &Subject| worse.as_ref().is_none_or(|worse| worse.contains(who));
            causes::try_remedies(&mut causes, &survey, &forks, &is_wanted, &*cluster.progress)?;
        }
        assumptions.extend(survey.assumptions.all().iter().cloned());
        let searches = causes.iter().flat_map(|cause| &cause.remedies);
        assumptions.extend(searches.flat_map(|tried| tried.found.assumptions.all().iter().cloned()));
        assumed.extend(survey.plan.assumed.iter().cloned().chain(of_questions(&survey)).chain(cluster.assumed()));
        let level = change.as_ref().map_or(survey.level(), Comparison::level);
        let interrupted = cluster.progress.interrupt().signal().map(|_| {
            let all = survey.plan.failures.len();
            format!("Interrupted after {} of {all} failures{side}; remedies may be missing.", all - survey.not_reached)
        });
        Ok(Check { level, interrupted, seeds: options.seeds.clone(), survey, causes, change, assumed, assumptions })
    }

    /// The best remedies of all causes together.
    pub fn patch(&self) -> Patch {
        self.causes.iter().flat_map(|cause| cause.patch().changes().to_vec()).collect()
    }
}

/// The saved nodes that a change or an autoscaler has not deleted.
fn still_there(saved: &Nodes, forks: &[Fork]) -> Nodes {
    let exists = |fork: &Fork, name| fork.session().world().object(objects::Kind::Node, &Key::new("", name)).is_some();
    Nodes(saved.0.iter().filter(|node| forks.iter().all(|fork| exists(fork, &node.name))).cloned().collect())
}

/// Failures name only saved nodes, so this says which others the cluster has.
fn of_new_nodes(saved: &Nodes, fork: &Fork) -> Option<String> {
    let saved: BTreeSet<&str> = saved.0.iter().map(|node| node.name.as_str()).collect();
    let all = fork.session().world().objects(objects::Kind::Node);
    let new = names(all.iter().map(|node| &*node.meta().name).filter(|name| !saved.contains(name)));
    (!new.is_empty())
        .then(|| format!("new nodes are lost only with their zone, and are not drained or upgraded: {new}"))
}

/// What the questions assume, once for each kind.
fn of_questions(survey: &Survey) -> Vec<String> {
    let has = |kind: Kind| survey.failures.iter().find(|tried| tried.failure.kind == kind);
    let loss = has(Kind::Zone).or(has(Kind::Node)).map(|_| "a lost zone or node is back after 10 minutes".to_owned());
    let own = |kind: Kind, start: &'static str| {
        let lines = has(kind).into_iter().flat_map(|tried| &tried.asked.question.assumed);
        lines.map(move |line| format!("{start}{line}"))
    };
    loss.into_iter().chain(own(Kind::Drain, "")).chain(own(Kind::Upgrade, "in the upgrade, ")).collect()
}

//! Asks all failures of a plan, and ranks them by harm.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use rayon::prelude::*;
use serde::Serialize;
use simulation::assumptions::Assumptions;
use simulation::outcome::verdict::seeds::Verdicts;
use simulation::outcome::verdict::{Level, Reason, Verdict};
use wavetank_engine::kernel::sort::SharedSort;
use what_if::Asked;
use what_if::cluster::{Cluster, Fork};
use what_if::error::{AnswerError, QuestionError};
use what_if::nodes::Nodes;

use crate::plan::{Failure, Plan};

#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Survey {
    /// The most harmful first.
    pub failures: Vec<Tried>,
    /// Failures whose runs gave no answer, each with the error.
    pub unanswered: Vec<Unanswered>,
    /// Number of failures that an interruption has left without an answer.
    #[serde(skip)]
    pub(crate) not_reached: usize,
    #[serde(flatten)]
    pub plan: Plan,
    #[serde(skip)]
    pub assumptions: Assumptions,
}

#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Tried {
    #[serde(flatten)]
    pub failure: Failure,
    pub verdict: Verdicts,
    #[serde(skip)]
    pub asked: Asked,
    #[serde(skip)]
    pub by_seed: Vec<(u64, Verdict)>,
}

#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Unanswered {
    pub question: String,
    pub error: String,
}

impl Tried {
    /// Numbers of the workloads whose worst finding is an outage, blocked, and degraded.
    pub fn counts(&self) -> [usize; 3] {
        let (mut counts, mut seen) = ([0; 3], BTreeSet::new());
        for finding in self.verdict.findings.iter().map(|one| &one.worst).filter(|it| seen.insert(&it.who)) {
            let place = [Level::Outage, Level::Blocked].iter().position(|level| *level == finding.level);
            counts[place.unwrap_or(2)] += 1;
        }
        counts
    }

    /// Higher for more harm: by the verdict, the control plane, the workloads that are down for good, the time of all
    /// outages together, and the number of the other findings.
    fn harm(&self) -> impl Ord + use<> {
        let outages = || self.verdict.findings.iter().map(|one| &one.worst).filter(|it| it.level == Level::Outage);
        let stops_all = outages().any(|finding| finding.reasons.contains(&Reason::ControlPlaneKeptRunning));
        let seconds = outages().map(|finding| finding.seconds).sum::<f64>() as u64;
        (self.verdict.level, stops_all, outages().filter(|it| it.until_end).count(), seconds, self.counts())
    }
}

impl Survey {
    /// Runs on the threads of the current pool.
    pub fn of(cluster: &Cluster, nodes: &Nodes, forks: &[Fork], plan: Plan) -> Result<Self, QuestionError> {
        let read =
            |failure: &Failure| Asked::read(&Vec::from_iter(failure.question.split(' ')), cluster.objects(), nodes);
        let questions = plan.failures.iter().map(read).collect::<Result<Vec<_>, _>>()?;
        let tasks: Vec<(&Asked, &Fork)> =
            questions.iter().flat_map(|asked| forks.iter().map(move |fork| (asked, fork))).collect();
        cluster.progress.begin("failures", tasks.len());
        // One at a time, because an upgrade takes as long as fifty drains.
        let runs = tasks.par_iter().with_max_len(1).map(|(asked, fork)| {
            let ran = fork.ask(asked).map(|(ran, _)| (fork.seed, ran));
            cluster.progress.end();
            ran
        });
        let mut runs = runs.collect::<Vec<_>>().into_iter();
        let (mut failures, mut unanswered, mut assumptions) = (Vec::new(), Vec::new(), Assumptions::default());
        let mut not_reached = 0;
        for (failure, asked) in plan.failures.iter().cloned().zip(questions) {
            let own: Vec<_> = runs.by_ref().take(forks.len()).collect();
            match own.into_iter().collect::<Result<Vec<_>, _>>() {
                Err(AnswerError::Interrupted) => not_reached += 1,
                Err(error) => unanswered.push(Unanswered { question: failure.question, error: error.to_string() }),
                Ok(runs) => {
                    assumptions.extend(runs.iter().flat_map(|(_, ran)| ran.assumptions.all().iter().cloned()));
                    let by_seed: Vec<_> = runs.into_iter().map(|(seed, ran)| (seed, ran.verdict)).collect();
                    failures.push(Tried { failure, verdict: Verdicts::of(&by_seed), asked, by_seed });
                }
            }
        }
        let mut ranked: Vec<_> = failures.into_iter().map(|tried| (Reverse(tried.harm()), tried)).collect();
        ranked.shared_sort_by(|a, b| a.0.cmp(&b.0));
        Ok(Survey {
            failures: ranked.into_iter().map(|(_, tried)| tried).collect(),
            unanswered,
            not_reached,
            plan,
            assumptions,
        })
    }

    /// The worst verdict.
    pub fn level(&self) -> Level {
        self.failures.first().map_or(Level::Safe, |worst| worst.verdict.level)
    }
}

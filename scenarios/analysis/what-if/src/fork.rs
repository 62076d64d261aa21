//! Copies of a started cluster, in which the statements of questions run.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use script::{Interrupt, Options, Script, Typed, Watcher};
use serde_json::Value;
use simulation::assumptions::Assumptions;
use simulation::duration::Nanos;
use simulation::findings::FindingName;
use simulation::saved_cluster;
use simulation::session::judging::Judging;
use simulation::session::{Overrides, Session, Start};
use simulation::transcript::Line;
use verdict::text::describe_objection;
use verdict::{Subject, Verdict};
use wavetank_engine::objects::Kind;

use crate::error::AnswerError;
use crate::question::Asked;
use crate::text;

/// Limit on the virtual time of a question's script: more than an upgrade of 20,000 nodes whose drains all fail.
const HORIZON: Nanos = 365 * 24 * 3_600_000_000_000;
/// Maximum number of lines of a failed command that an error quotes.
const MAX_LINES: usize = 20;

/// Follows the runs; they are on several threads.
pub trait Progress: Send + Sync {
    /// So many runs begin; `what` they are, in the plural.
    fn begin(&self, _what: &'static str, _runs: usize) {}
    /// A run has come this far in virtual time.
    fn time(&self, _now: Nanos) {}
    /// One of the runs of `begin` is over.
    fn end(&self) {}
    /// The work that is left, in words: `3 searches for remedies`.
    fn show_remaining(&self, _work: String) {}
    /// What stops the runs early.
    fn interrupt(&self) -> Interrupt {
        Interrupt::default()
    }
}

struct Watching(Arc<dyn Progress>);

impl Watcher for Watching {
    fn line(&mut self, _line: &Line) {}

    fn progress(&mut self, now: Nanos, _events: u64) {
        self.0.time(now);
    }
}

pub(crate) fn start(spec: &Value, mut session: Session) -> Arc<Start> {
    session.follow_anew();
    Arc::new(Start { spec: spec.clone(), session: Mutex::new(session) })
}

/// A run that was cut short would have a verdict, but a wrong one.
pub(crate) fn check_interrupt(progress: &dyn Progress) -> Result<(), AnswerError> {
    progress.interrupt().signal().map_or(Ok(()), |_| Err(AnswerError::Interrupted))
}

pub(crate) fn contained<T>(seed: u64, work: impl FnOnce() -> Result<T, AnswerError>) -> Result<T, AnswerError> {
    panics::contain(work).unwrap_or_else(|crash| Err(AnswerError::Crash { crash: crash.to_string(), seed }))
}

/// The cluster at one moment, with one seed. Each run is in a copy of it.
#[derive(Clone)]
pub struct Fork {
    pub seed: u64,
    pub(crate) start: Arc<Start>,
    /// The same with its autoscalers at their minimum, if that was made once for many questions.
    pub(crate) at_minimum: Option<Arc<Fork>>,
    pub(crate) overrides: Overrides,
    /// The statement that names the files of the question.
    pub(crate) files: String,
    pub(crate) progress: Arc<dyn Progress>,
}

/// What a run has shown.
pub struct Ran {
    pub seed: u64,
    pub verdict: Verdict,
    pub assumptions: Assumptions,
    /// The line about custom resources that the change has, and the cluster does not serve.
    pub left_out: Option<String>,
}

impl Fork {
    /// The cluster before any question. Runs of this fork wait until it is given back.
    pub fn session(&self) -> MutexGuard<'_, Session> {
        self.start.session.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether the real cluster may have disruption budgets that were not saved.
    pub fn may_lack_budgets(&self) -> bool {
        self.overrides.saved_cluster.as_deref().is_some_and(saved_cluster::may_lack_budgets)
    }

    /// The workloads that have pods, or should have.
    pub fn workloads(&self) -> BTreeSet<Subject> {
        let session = self.session();
        let owners = session.followed_pods().filter(|(who, pod)| who.kind != "Job" && !pod.meta.deleting());
        let kinds = [Kind::Deployment, Kind::StatefulSet, Kind::DaemonSet];
        let stored = kinds.into_iter().flat_map(|kind| session.world().objects(kind)).map(|object| {
            let namespace = object.meta().namespace.to_string();
            let name = object.meta().name.to_string();
            Subject { kind: object.kind().name().to_owned(), namespace, name }
        });
        stored.chain(owners.map(|(who, _)| who.clone())).collect()
    }

    /// Runs the statements of a question; also returns the cluster as they leave it.
    pub fn ask(&self, asked: &Asked) -> Result<(Ran, Session), AnswerError> {
        let scale_down = text::scale_down(&self.start.spec);
        let Some(lowered) = self.at_minimum().filter(|_| asked.takes_pods()) else {
            return self.run(&[&self.files, &asked.steps(), scale_down].concat());
        };

        // The same as `also_at_minimum` in the printed script.
        let steps = [&*self.files, &asked.question.steps].concat();
        let (trial, copy) = lowered.run(&steps)?;
        let (mut ran, mut session) = self.run(&(steps + scale_down))?;
        verdict::note_trial_at_minimum(&mut session, &copy);
        ran.verdict = Verdict::of(&session).expect("the run has had a verdict");
        ran.assumptions.extend(trial.assumptions.all().iter().cloned());
        Ok((ran, session))
    }

    /// The same fork for many questions: its autoscalers scale down once, and not for each.
    pub fn for_many_questions(&self) -> Result<Fork, AnswerError> {
        let copy = contained(self.seed, || {
            let mut session = self.session();
            // Each run sets its own seed, so this changes nothing for the other forks of this start.
            session.world_mut().reseed(self.seed);
            Ok(Judging::copy_at_minimum(&session))
        })?;
        Ok(Fork { at_minimum: copy.map(|copy| Arc::new(self.at(copy))), ..self.clone() })
    }

    /// After [`Fork::for_many_questions`]: the copy at the minimum, if any autoscaler is above it.
    pub fn at_minimum(&self) -> Option<&Fork> {
        self.at_minimum.as_deref().filter(|lowered| lowered.seed == self.seed)
    }

    /// The cluster after these statements, and the verdict on them.
    pub fn after(&self, steps: &str) -> Result<(Ran, Fork), AnswerError> {
        let (ran, session) = self.run(steps)?;
        // These statements prepare a question, whose answer would be wrong without them.
        let mut objections = ran.verdict.findings.iter().filter(|finding| finding.effect.is_objection());
        if let Some(refused) = objections.find(|finding| finding.name != FindingName::DataDeleted) {
            let output = describe_objection(&refused.who, &refused.effect);
            return Err(AnswerError::Command { line: "the change before the question".to_owned(), output });
        }
        Ok((ran, self.at(session)))
    }

    /// The verdict of [`Fork::ask`] on a change, and the cluster once that change has settled.
    pub fn make_change(&self, asked: &Asked) -> Result<(Ran, Fork), AnswerError> {
        let (ran, mut session) = self.ask(asked)?;
        // The cluster without the change is not given the time in which an autoscaler removes nodes either.
        if !text::scale_down(&self.start.spec).is_empty() {
            session = self.run(&asked.question.steps)?.1;
        }
        Ok((ran, self.at(session)))
    }

    /// The same fork at the end of one of its runs.
    pub fn at(&self, session: Session) -> Fork {
        Fork { start: start(&self.start.spec, session), at_minimum: None, ..self.clone() }
    }

    /// The same cluster, whose runs have another seed.
    pub fn with_seed(&self, seed: u64) -> Fork {
        Fork { seed, ..self.clone() }
    }

    /// The same cluster, in which trials leave the pods of these workloads alone.
    pub fn with_bystanders(&self, workloads: &Arc<BTreeSet<Subject>>) -> Result<Fork, AnswerError> {
        if workloads.is_empty() {
            return Ok(self.clone());
        }
        self.prepare(|session| session.judging_mut().bystanders = workloads.clone())
    }

    /// A copy of the cluster after `work`, which no verdict covers.
    pub fn prepare(&self, work: impl FnOnce(&mut Session)) -> Result<Fork, AnswerError> {
        contained(self.seed, || {
            let mut session = self.session().clone();
            work(&mut session);
            check_interrupt(&*self.progress)?;
            Ok(self.at(session))
        })
    }

    /// The same for all forks. Those that have one cluster in common go on doing so, which saves its memory.
    pub fn all_after(forks: &[Fork], steps: &str) -> Result<(Vec<Ran>, Vec<Fork>), AnswerError> {
        let mut runs = Vec::new();
        let mut changed = Vec::<Fork>::new();
        for (place, fork) in forks.iter().enumerate() {
            match changed.last().filter(|_| Arc::ptr_eq(&fork.start, &forks[place - 1].start)) {
                Some(last) => changed.push(Fork { seed: fork.seed, ..last.clone() }),
                None => {
                    let (ran, after) = fork.after(steps)?;
                    runs.push(ran);
                    changed.push(after);
                }
            }
        }
        Ok((runs, changed))
    }

    fn run(&self, steps: &str) -> Result<(Ran, Session), AnswerError> {
        let (ran, session, commands) = self.attempt(steps)?;
        commands.iter().find_map(refused_change).map_or(Ok((ran, session)), Err)
    }

    /// Runs statements whose commands may fail; also returns those commands.
    pub fn attempt(&self, steps: &str) -> Result<(Ran, Session, Vec<Typed>), AnswerError> {
        let text = format!("cluster({});\n{steps}", text::in_rhai(&self.start.spec));
        let script = Script { name: "what-if.rhai".to_owned(), folder: self.overrides.folder.clone(), text };
        let overrides = Overrides { seed: Some(self.seed), start: Some(self.start.clone()), ..self.overrides.clone() };
        let options = Options { overrides, until: HORIZON, interrupt: self.progress.interrupt(), ..Options::default() };
        contained(self.seed, || {
            check_interrupt(&*self.progress)?;
            let run = script::run(&script, &options, Box::new(Watching(self.progress.clone())));
            check_interrupt(&*self.progress)?;

            if let Some(report) = run.reports.first() {
                return Err(AnswerError::of_report(report));
            }
            let left_out = run.commands.iter().find_map(|command| saved_cluster::left_out_kinds(&command.report));
            let judged = run.session.and_then(|session| Some((Verdict::of(&session)?, session)));
            let (verdict, session) = judged.ok_or_else(|| AnswerError::Script("the run has no verdict".to_owned()))?;
            Ok((
                Ran { seed: self.seed, verdict, assumptions: run.notices.assumptions, left_out },
                session,
                run.commands,
            ))
        })
    }
}

/// The error for a command that has not made its change. kubectl only warns of a misspelt field in a patch.
fn refused_change(command: &Typed) -> Option<AnswerError> {
    (is_refused_change(command) || command.report.dropped_fields().next().is_some()).then(|| {
        let line = command.line.split(" <<").next().unwrap_or_default().to_owned();
        AnswerError::Command { line, output: short_output(&command.output) }
    })
}

/// The output of a failed command, with its long lines cut.
fn short_output(output: &str) -> String {
    Vec::from_iter(output.trim().lines().take(MAX_LINES).map(change::shorten_message)).join("\n")
}

/// A drain that fails or is cut short is an answer; other commands make the change itself.
fn is_refused_change(command: &Typed) -> bool {
    command.code.is_some_and(|code| code != 0)
        && !command.report.is_interrupted
        && command.report.undrained_nodes().next().is_none()
        && saved_cluster::left_out_kinds(&command.report).is_none()
}

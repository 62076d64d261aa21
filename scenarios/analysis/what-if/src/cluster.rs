//! A saved cluster that was started once, and copies of it in which statements run.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use change::{Change, Proposal, Side};
use import::Saved;
use import::derive::{self, Prepared};
use inputs::files::UserFiles;
use inputs::render;
use rayon::prelude::*;
use script::{Interrupt, Options, Script, Typed, Watcher};
use serde_json::{Map, Value, json};
use simulation::assumptions::Assumptions;
use simulation::duration::Nanos;
use simulation::number::counted;
use simulation::policy::Policy;
use simulation::saved_cluster;
use simulation::session::{CommonStart, Overrides, Session, Start, StartError};
use simulation::transcript::Line;
use verdict::coverage::Unjudged;
use verdict::text::{describe_objection, names};
use verdict::{Level, Subject, Verdict};
use wavetank_engine::objects::Kind;
use wavetank_engine::scheduler::config::SchedulerConfiguration;

use crate::derivation::Derivation;
use crate::error::{AnswerError, QuestionError};
use crate::nodes::Nodes;
use crate::paths::{common_folder, names_from};
use crate::provisioning::autoscaler;
pub use crate::provisioning::{Autoscaler, Group};
use crate::question::changes::{ChangeReader, describe_absent};
use crate::question::{Asked, Reading};
use crate::{judging, text};

/// Limit on the virtual time of a question's script: more than an upgrade of 20,000 nodes whose drains all fail.
const HORIZON: Nanos = 365 * 24 * 3_600_000_000_000;
/// Time for which a copy of a saved cluster is left alone, as long as most questions last.
const UNTOUCHED: Nanos = 600_000_000_000;
/// Maximum number of lines of a failed command that an error quotes.
const MAX_LINES: usize = 20;

/// What the files of a cluster do not say.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// For manifests: the number of nodes.
    pub nodes: Option<u64>,
    pub autoscaler: Autoscaler,
    pub scheduler: Option<SchedulerConfiguration>,
    /// Keys for `cluster` from `wavetank.toml`, which name no files. The other settings win over them.
    pub project: Map<String, Value>,
    pub policy: Policy,
    /// What the files have, and nothing here acts on.
    pub unjudged: Vec<Unjudged>,
}

/// Follows the runs; they are on several threads.
pub trait Progress: Send + Sync {
    /// So many runs begin; `what` they are, in the plural.
    fn begin(&self, _what: &'static str, _runs: usize) {}
    /// A run has come this far in virtual time.
    fn time(&self, _now: Nanos) {}
    /// One of the runs of `begin` is over.
    fn end(&self) {}
    /// What stops the runs early.
    #[doc(hidden)]
    fn interrupt(&self) -> Interrupt {
        Interrupt::default()
    }
}

/// Shows no progress.
pub struct Quiet;

impl Progress for Quiet {}

struct Watching(Arc<dyn Progress>);

impl Watcher for Watching {
    fn line(&mut self, _line: &Line) {}

    fn progress(&mut self, now: Nanos, _events: u64) {
        self.0.time(now);
    }
}

/// A cluster to ask questions about.
pub struct Cluster {
    saved: Arc<Saved>,
    /// For manifests.
    derivation: Option<Derivation>,
    options: derive::Options,
    /// What the first start has shown to be assumed.
    observed: OnceLock<Vec<String>>,
    /// What the files of a saved cluster do not say. A start has read their objects anyway.
    unknowns: OnceLock<Vec<String>>,
    autoscaler: Autoscaler,
    /// The project's value of `autoscaler`.
    own_autoscaler: Option<Value>,
    pub nodes: Nodes,
    /// The map for `cluster`, without `from`.
    spec: Value,
    scheduler: Option<SchedulerConfiguration>,
    paths: Vec<PathBuf>,
    /// What is assumed about Karpenter.
    karpenter: Option<String>,
    pub policy: Policy,
    /// For the charts that a question names.
    #[doc(hidden)]
    pub rendering: render::Options,
    /// The manifests of a derived cluster as they are written, which are the base of a change that names none.
    #[doc(hidden)]
    pub written: render::Rendered,
    pub unjudged: Vec<Unjudged>,
    pub progress: Arc<dyn Progress>,
}

impl Cluster {
    /// `paths` are the files that `saved` was read from.
    pub fn new(
        saved: Saved,
        paths: &[PathBuf],
        settings: Settings,
        progress: Arc<dyn Progress>,
    ) -> Result<Self, AnswerError> {
        if settings.nodes.is_some() && !saved.objects.is_empty() {
            return Err(AnswerError::OwnNodes);
        }
        let mut keys = settings.project;
        // The order in which a scheduler has its nodes is not saved.
        keys.entry("node_ties").or_insert("random".into());
        keys.entry("eviction_order").or_insert("random".into());
        keys.entry("outcomes_only").or_insert(true.into());
        keys.extend(settings.nodes.map(|count| ("nodes".to_owned(), count.into())));
        keys.retain(|key, _| key != "pools" || settings.nodes.is_none());
        let options = simulation::spec::manifests::options(&keys).map_err(AnswerError::Start)?;
        let mut spec = Value::Object(keys);

        let derivation = saved.objects.is_empty().then(|| Derivation::new(&saved, &options, &mut spec)).transpose()?;
        let inert = derivation.iter().flat_map(|it| &it.derived.inert).map(Unjudged::from);
        let mut cluster = Cluster {
            unjudged: settings.unjudged.into_iter().chain(inert).collect(),
            policy: settings.policy,
            rendering: render::Options::default(),
            written: render::Rendered::default(),
            saved: Arc::new(saved),
            derivation,
            options,
            observed: OnceLock::new(),
            unknowns: OnceLock::new(),
            autoscaler: settings.autoscaler,
            own_autoscaler: spec.get("autoscaler").cloned(),
            nodes: Nodes::default(),
            spec,
            scheduler: settings.scheduler,
            paths: paths.to_vec(),
            karpenter: None,
            progress,
        };
        cluster.read_nodes();
        Ok(cluster)
    }

    fn read_nodes(&mut self) {
        self.nodes = Nodes::of(self.objects());
        let (autoscaler, karpenter) = autoscaler(&self.autoscaler, self.own_autoscaler.as_ref(), &self.nodes);
        self.karpenter = karpenter;
        if let Some(autoscaler) = autoscaler {
            self.spec["autoscaler"] = autoscaler;
        }
    }

    /// Reads the manifests of a change to this cluster.
    #[doc(hidden)]
    pub fn change_reader(&self) -> ChangeReader {
        ChangeReader {
            rendering: self.rendering.clone(),
            usual_namespace: self.options.namespace.clone(),
            allows_missing_file: false,
        }
    }

    /// The change as this cluster gets it, and what is assumed for it. The cluster must not be started yet, because it
    /// is made to fit the change.
    #[doc(hidden)]
    pub fn prepare_and_fit(&mut self, proposal: Proposal) -> (Change, Vec<String>) {
        let sides = proposal.base.iter().chain([&proposal.manifests, &proposal.deleted]);
        if let Some(saved) = derive::with_stand_ins(&self.saved, sides.flat_map(|side| &side.objects), &self.options) {
            self.saved = Arc::new(saved);
        }

        let (change, assumed) = self.prepare(proposal);
        if let Some(derivation) = &mut self.derivation {
            derivation
                .fit(&[change.provided.as_slice(), &change.manifests].concat(), &mut self.spec)
                .expect("the project's keys are checked, and derived nodes are valid");
            self.read_nodes();
        }
        (change, assumed)
    }

    fn prepare(&self, proposal: Proposal) -> (Change, Vec<String>) {
        let derived = self.derivation.as_ref().map(|it| &it.derived);
        let installed = Side::installed(&self.written, &self.saved, self.options.namespace.as_deref());
        let mut prepare = |base: &[Value], new: &[Value]| Prepared::of(&self.saved, derived, &self.options, base, new);

        let (change, mut assumed) = proposal.prepare(&installed, &mut prepare);
        assumed.extend(describe_absent(self.objects(), change.deleted.iter()));
        (change, assumed)
    }

    /// For manifests: the line about the cluster that they were applied to.
    #[doc(hidden)]
    pub fn derived(&self) -> Option<&str> {
        self.derivation.as_ref().map(|it| it.line.as_str())
    }

    /// The objects that a question can name.
    pub fn objects(&self) -> &Saved {
        self.derivation.as_ref().map_or(&self.saved, |it| &it.applied)
    }

    pub fn read(&self, words: &[impl AsRef<str>]) -> Result<Asked, QuestionError> {
        let reader = ChangeReader { allows_missing_file: true, ..self.change_reader() };
        let reading = Reading::of(words, self.objects(), &self.nodes, &reader)?;
        Ok(reading.finish(words, |proposal| self.prepare(proposal)))
    }

    /// The same, and makes the cluster fit the manifests that the question applies.
    #[doc(hidden)]
    pub fn read_and_fit(&mut self, words: &[impl AsRef<str>]) -> Result<Asked, QuestionError> {
        let reading = Reading::of(words, self.objects(), &self.nodes, &self.change_reader())?;
        Ok(reading.finish(words, |proposal| self.prepare_and_fit(proposal)))
    }

    /// What every answer about the cluster takes for granted, the most decisive first.
    pub fn assumed(&self) -> Vec<String> {
        let mut lines = Vec::from_iter(self.derived().map(str::to_owned));
        lines.extend(self.karpenter.iter().chain(self.observed.get().into_iter().flatten()).cloned());
        let start = format!("containers start as on a {} cluster", self.spec["profile"].as_str().unwrap_or("laptop"));
        if let Some(derivation) = &self.derivation {
            lines.extend(saved_cluster::unread(&self.saved));
            lines.extend(derivation.derived.assumed.iter().cloned());
            let work = if self.spec["kubelet"]["programs_work"] == false { "" } else { "and probes work, and " };
            lines.push(format!("{start}, and their programs {work}answer as soon as they run"));
            return lines;
        }

        lines.extend(self.unknowns.get().cloned().unwrap_or_else(|| saved_cluster::unknowns(&self.saved)));
        lines.push(format!("{start}, and their programs answer as soon as those of saved pods did"));
        if let count @ 1.. = self.saved.supposed.len() {
            let them = if count == 1 { "it" } else { "them" };
            lines.push(format!("{} that the files lack: `wavetank import` lists {them}", counted(count, "object")));
        }
        lines
    }

    /// The folder of a script that reads the cluster and `files`, its map for `cluster`, and its statement for `files`.
    fn located(&self, files: &[PathBuf]) -> Result<(PathBuf, Value, String), AnswerError> {
        let on_disk: Vec<PathBuf> =
            self.paths.iter().filter(|path| !saved_cluster::is_standard_input(path)).cloned().collect();
        let folder = common_folder(&[&on_disk, files].concat()).map_err(AnswerError::Start)?;
        let mut spec = self.spec.clone();
        spec["from"] = match names_from(&folder, &on_disk).map_err(AnswerError::Start)?.as_slice() {
            [] => json!("cluster.yaml"),
            [one] => json!(one),
            many => json!(many),
        };
        let files = text::files(&names_from(&folder, files).map_err(AnswerError::Start)?);
        Ok((folder, spec, files))
    }

    /// Why a script in `folder` could not read the cluster, although the command line can.
    pub fn unreadable_in(&self, folder: &Path) -> Option<String> {
        if self.paths.iter().any(|path| saved_cluster::is_standard_input(path)) {
            return Some(
                "a script cannot read standard input; save the cluster in a file, and name it in `from`".into(),
            );
        }
        if self.saved.objects.iter().any(|it| it["metadata"]["annotations"][import::operators::MADE_BY].is_string()) {
            return Some(
                "in a script, a stand-in does not take over an operator's pods, so its verdict may differ".into(),
            );
        }
        let names = names_from(folder, &self.paths).ok()?;
        let name = saved_cluster::unbuilt_in_script(&UserFiles::real(), folder, &names)?;
        Some(format!("save the script in a folder that also has the bases of {name}, and correct the path in `from`"))
    }

    /// The script that answers a question, and the folder that it must be saved in. `before` are statements that
    /// prepare the cluster. With `limit`, the script expects a better verdict.
    pub fn script(&self, asked: &Asked, before: &str, limit: Option<Level>) -> Result<(String, PathBuf), AnswerError> {
        let (folder, spec, files) = self.located(&asked.question.files)?;
        let is_spared = |name: &String| !asked.nodes.contains(name);
        let workers = self.nodes.workers();
        let model = workers.iter().find(|node| is_spared(&node.name)).or(workers.first());
        let more = model.map(|model| {
            format!(
                "for n in 0..setting(\"more_nodes\", 0) {{\n    \
                 add_node(#{{ like: {}, name: `{}-${{n + 1}}` }});\n    run_for(\"20s\");\n}}\n",
                text::literal(&model.name),
                self.nodes.prefix("spare")
            )
        });
        let before = if asked.is_change && before.is_empty() { text::SETTLE } else { before };
        let before = format!("{}{before}{}", judging::not_judged(&self.unjudged), more.unwrap_or_default());
        let steps = files + asked.steps().as_str();
        Ok((text::script(&asked.question.text, &spec, &before, &steps, limit), folder))
    }

    /// Starts the cluster, for each of the seeds. `files` are those that questions will read.
    pub fn start(&self, seeds: &[u64], files: &[PathBuf]) -> Result<Vec<Fork>, AnswerError> {
        let (folder, mut spec, files) = self.located(files)?;
        // No answer reads the trace, which takes a tenth of the time.
        spec["trace"] = "fingerprint".into();
        let (scheduler, saved_cluster) = (self.scheduler.clone(), Some(self.saved.clone()));
        let overrides = Overrides { scheduler, folder, saved_cluster, ..Overrides::default() };
        let Some(&first) = seeds.first() else { return Ok(Vec::new()) };
        let interrupt = self.progress.interrupt();
        let common = self.starting(first, || CommonStart::new(&UserFiles::real(), &spec, &overrides, &interrupt))?;

        let started = |common: CommonStart, seed: u64| {
            let mut session = self.starting(seed, || common.finish(seed))?;
            if self.observed.get().is_none() && seed == first {
                let lines = contained(seed, || Ok(self.observe(&session)))?;
                self.observed.get_or_init(|| lines);
            }
            session.set_policy(&self.policy);
            self.unjudged.iter().for_each(|one| session.leave_unjudged(one.clone()));
            Ok(Fork {
                seed,
                start: start(&spec, session),
                at_minimum: None,
                overrides: overrides.clone(),
                files: files.clone(),
                progress: self.progress.clone(),
            })
        };

        // A saved cluster begins alike in all seeds. Where the pods of manifests are placed differs.
        if self.derivation.is_none() {
            let first = started(common, first)?;
            return Ok(seeds.iter().map(|seed| Fork { seed: *seed, ..first.clone() }).collect());
        }
        let copies = vec![common; seeds.len()].into_par_iter().zip(seeds);
        copies.map(|(common, seed)| started(common, *seed)).collect::<Vec<_>>().into_iter().collect()
    }

    /// A part of the start. If a signal has cut it short, that is the error.
    fn starting<T>(&self, seed: u64, part: impl FnOnce() -> Result<T, StartError>) -> Result<T, AnswerError> {
        check_interrupt(&*self.progress)?;
        let result = contained(seed, || part().map_err(AnswerError::of_start));
        check_interrupt(&*self.progress)?;
        result
    }

    /// What a started cluster shows: manifests that it has refused, and what changes in a dump without a question.
    fn observe(&self, session: &Session) -> Vec<String> {
        if self.derivation.is_some() {
            let refused = &session.refused().others;
            let all = names(refused.iter().map(|it| Unjudged::from(it).who));
            return Vec::from_iter(
                refused.first().map(|first| format!("left out: {all}; of the first, {}", first.why)),
            );
        }

        if self.spec["placement"].is_null() {
            self.unknowns.get_or_init(|| saved_cluster::unknowns_with(&self.saved, &session.world().setup().objects));
        }

        let mut untouched = session.clone();
        untouched.run_until(UNTOUCHED);
        let budgets = saved_cluster::yielding_budgets(&session.world().setup().objects, &self.options.operators);
        let budgets = budgets.filter(|_| self.spec["stand_ins"] != false);
        saved_cluster::drift(untouched.world()).into_iter().chain(budgets).collect()
    }
}

fn start(spec: &Value, mut session: Session) -> Arc<Start> {
    session.follow_anew();
    Arc::new(Start { spec: spec.clone(), session: Mutex::new(session) })
}

/// A run that was cut short would have a verdict, but a wrong one.
fn check_interrupt(progress: &dyn Progress) -> Result<(), AnswerError> {
    progress.interrupt().signal().map_or(Ok(()), |_| Err(AnswerError::Interrupted))
}

fn contained<T>(seed: u64, work: impl FnOnce() -> Result<T, AnswerError>) -> Result<T, AnswerError> {
    panics::contain(work).unwrap_or_else(|crash| Err(AnswerError::Crash { crash: crash.to_string(), seed }))
}

/// The cluster at one moment, with one seed. Each run is in a copy of it.
#[derive(Clone)]
pub struct Fork {
    pub seed: u64,
    start: Arc<Start>,
    /// The same with its autoscalers at their minimum, if that was made once for many questions.
    at_minimum: Option<Arc<Fork>>,
    overrides: Overrides,
    /// The statement that names the files of the question.
    files: String,
    progress: Arc<dyn Progress>,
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
    #[doc(hidden)]
    pub fn may_lack_budgets(&self) -> bool {
        self.overrides.saved_cluster.as_deref().is_some_and(saved_cluster::may_lack_budgets)
    }

    /// The workloads that have pods, or should have.
    pub fn workloads(&self) -> BTreeSet<Subject> {
        let session = self.session();
        let owners = session.followed_pods().filter(|(who, pod)| who.kind != "Job" && !pod.meta.deleting());
        let kinds = [Kind::Deployment, Kind::StatefulSet, Kind::DaemonSet];
        let stored = kinds.into_iter().flat_map(|kind| session.world().objects(kind)).map(|object| {
            let (namespace, name) = (object.meta().namespace.to_string(), object.meta().name.to_string());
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
    #[doc(hidden)]
    pub fn for_many_questions(&self) -> Result<Fork, AnswerError> {
        let copy = contained(self.seed, || {
            let mut session = self.session();
            // Each run sets its own seed, so this changes nothing for the other forks of this start.
            session.world_mut().reseed(self.seed);
            Ok(session.copy_at_minimum())
        })?;
        Ok(Fork { at_minimum: copy.map(|copy| Arc::new(self.at(copy))), ..self.clone() })
    }

    /// After [`Fork::for_many_questions`]: the copy at the minimum, if any autoscaler is above it.
    #[doc(hidden)]
    pub fn at_minimum(&self) -> Option<&Fork> {
        self.at_minimum.as_deref().filter(|lowered| lowered.seed == self.seed)
    }

    /// The cluster after these statements, and the verdict on them.
    pub fn after(&self, steps: &str) -> Result<(Ran, Fork), AnswerError> {
        let (ran, session) = self.run(steps)?;
        // These statements prepare a question, whose answer would be wrong without them.
        if let Some(refused) = ran.verdict.findings.iter().find(|finding| finding.effect.is_objection()) {
            let output = describe_objection(&refused.who, &refused.effect);
            return Err(AnswerError::Command { line: "the change before the question".to_owned(), output });
        }
        Ok((ran, self.at(session)))
    }

    /// The verdict of [`Fork::ask`] on a change, and the cluster once that change has settled.
    #[doc(hidden)]
    pub fn make_change(&self, asked: &Asked) -> Result<(Ran, Fork), AnswerError> {
        let (ran, mut session) = self.ask(asked)?;
        // The cluster without the change is not given the time in which an autoscaler removes nodes either.
        if !text::scale_down(&self.start.spec).is_empty() {
            session = self.run(&asked.question.steps)?.1;
        }
        Ok((ran, self.at(session)))
    }

    /// The same fork at the end of one of its runs.
    #[doc(hidden)]
    pub fn at(&self, session: Session) -> Fork {
        Fork { start: start(&self.start.spec, session), at_minimum: None, ..self.clone() }
    }

    /// The same for all forks. Those that have one cluster in common go on doing so, which saves its memory.
    pub fn all_after(forks: &[Fork], steps: &str) -> Result<(Vec<Ran>, Vec<Fork>), AnswerError> {
        Fork::all_changed(forks, |fork| fork.after(steps))
    }

    /// The same with a function that makes the change in one fork.
    #[doc(hidden)]
    pub fn all_changed(
        forks: &[Fork],
        mut change: impl FnMut(&Fork) -> Result<(Ran, Fork), AnswerError>,
    ) -> Result<(Vec<Ran>, Vec<Fork>), AnswerError> {
        let mut runs = Vec::new();
        let mut changed = Vec::<Fork>::new();
        for (place, fork) in forks.iter().enumerate() {
            match changed.last().filter(|_| Arc::ptr_eq(&fork.start, &forks[place - 1].start)) {
                Some(last) => changed.push(Fork { seed: fork.seed, ..last.clone() }),
                None => {
                    let (ran, after) = change(fork)?;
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
    #[doc(hidden)]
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

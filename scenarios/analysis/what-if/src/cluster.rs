//! A saved cluster that was started once, and copies of it in which statements run.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use import::Saved;
use rayon::prelude::*;
use script::{Interrupt, Options, Script, Typed, Watcher};
use serde_json::{Map, Value, json};
use simulation::assumptions::Assumptions;
use simulation::duration::Nanos;
use simulation::files::UserFiles;
use simulation::number::counted;
use simulation::outcome::verdict::text::names;
use simulation::outcome::verdict::{Level, Subject, Verdict};
use simulation::session::{Overrides, Session, Start};
use simulation::transcript::Line;
use simulation::{clouds, saved_cluster};
use wavetank_engine::objects::Kind;
use wavetank_engine::objects::labels::ZONE;
use wavetank_engine::scheduler::config::SchedulerConfiguration;
use wavetank_engine::setup::NodeSpec;

use crate::error::{AnswerError, QuestionError};
use crate::nodes::Nodes;
use crate::paths::{common_folder, names_from};
use crate::question::Asked;
use crate::text;

/// Limit on the virtual time of a question's script: more than an upgrade of 20,000 nodes whose drains all fail.
const HORIZON: Nanos = 365 * 24 * 3_600_000_000_000;
/// Number of nodes for manifests, as in a script that doesn't set it.
const DEFAULT_NODES: u64 = 3;
/// The zones of those nodes, in turn.
const ZONES: [&str; 3] = ["a", "b", "c"];
/// Number of nodes that the stand-in for Karpenter may add.
const KARPENTER_ADDS: usize = 1_000;

/// What the files of a cluster do not say.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// For manifests: the number of nodes.
    pub nodes: Option<u64>,
    pub autoscaler: Autoscaler,
    pub scheduler: Option<SchedulerConfiguration>,
    /// Keys for `cluster` from `wavetank.toml`, which name no files. The other settings win over them.
    pub project: Map<String, Value>,
}

/// What adds nodes for waiting pods.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Autoscaler {
    /// The cluster autoscaler in place of Karpenter, if the cluster has nodes of it; else nothing.
    #[default]
    AsSaved,
    Off,
    Groups(Vec<Group>),
}

/// Nodes whose number the cluster autoscaler changes; without `pool`, all workers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    pub pool: Option<String>,
    pub min: u64,
    pub max: u64,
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
    /// For manifests: the same as objects of a cluster with nodes, in which a question finds its workloads.
    applied: Option<Saved>,
    /// Whether neither the files nor the project describe the nodes.
    has_usual_nodes: bool,
    pub nodes: Nodes,
    /// The map for `cluster`, without `from`.
    spec: Value,
    scheduler: Option<SchedulerConfiguration>,
    paths: Vec<PathBuf>,
    /// What is assumed about Karpenter.
    karpenter: Option<String>,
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
        keys.extend(settings.nodes.map(|count| ("nodes".to_owned(), count.into())));
        let mut spec = Value::Object(keys);

        let has_usual_nodes = saved.objects.is_empty() && spec["like"].is_null() && !spec["nodes"].is_array();
        let applied = if saved.objects.is_empty() {
            let nodes = if has_usual_nodes { add_usual_nodes(&mut spec) } else { described_nodes(&spec)? };
            Some(Saved { objects: [saved.manifests.clone(), nodes].concat(), ..Saved::default() })
        } else {
            None
        };
        let nodes = Nodes::of(applied.as_ref().unwrap_or(&saved));

        let (autoscaler, karpenter) = autoscaler(&settings.autoscaler, spec.get("autoscaler"), &nodes);
        if let Some(autoscaler) = autoscaler {
            spec["autoscaler"] = autoscaler;
        }
        let (saved, paths, scheduler) = (Arc::new(saved), paths.to_vec(), settings.scheduler);
        Ok(Cluster { saved, applied, has_usual_nodes, nodes, spec, scheduler, paths, karpenter, progress })
    }

    /// The objects that a question can name.
    pub fn objects(&self) -> &Saved {
        self.applied.as_ref().unwrap_or(&self.saved)
    }

    pub fn read(&self, words: &[impl AsRef<str>]) -> Result<Asked, QuestionError> {
        Asked::read(words, self.objects(), &self.nodes)
    }

    /// What every answer about the cluster takes for granted, the most decisive first.
    pub fn assumed(&self) -> Vec<String> {
        let mut lines: Vec<String> =
            self.karpenter.iter().cloned().chain(saved_cluster::unknowns(&self.saved)).collect();
        let answer = if self.applied.is_some() { "as soon as they run" } else { "as soon as those of saved pods did" };
        let profile = self.spec["profile"].as_str().unwrap_or("laptop");
        lines.push(format!("containers start as on a {profile} cluster, and their programs answer {answer}"));
        if self.has_usual_nodes {
            let zones = names(self.nodes.zones());
            lines.push(format!("the manifests were applied to new nodes with 4 CPUs and 8 GiB, in the zones {zones}"));
        } else if self.applied.is_some() {
            lines.push("the manifests were applied to new nodes, as wavetank.toml describes them".to_owned());
        }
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
        let (before, steps) = (format!("{before}{}", more.unwrap_or_default()), files + asked.question.steps.as_str());
        Ok((text::script(&asked.question.text, &spec, &before, &steps, limit), folder))
    }

    /// Starts the cluster, for each of the seeds. `files` are those that questions will read.
    pub fn start(&self, seeds: &[u64], files: &[PathBuf]) -> Result<Vec<Fork>, AnswerError> {
        let (folder, mut spec, files) = self.located(files)?;
        // No answer reads the trace, which takes a tenth of the time.
        spec["trace"] = "fingerprint".into();
        let (scheduler, saved_cluster) = (self.scheduler.clone(), Some(self.saved.clone()));
        let overrides = Overrides { scheduler, folder, saved_cluster, ..Overrides::default() };
        let started = |seed: &u64| {
            check_interrupt(&*self.progress)?;
            let overrides = Overrides { seed: Some(*seed), ..overrides.clone() };
            let create = || Session::create_unless(&UserFiles::real(), &spec, &overrides, &self.progress.interrupt());
            let created = contained(*seed, || create().map_err(AnswerError::Start));
            check_interrupt(&*self.progress)?;

            let session = created?;
            let (start, progress) = (start(&spec, session), self.progress.clone());
            Ok(Fork { seed: *seed, start, overrides, files: files.clone(), progress })
        };
        // A saved cluster begins alike in all seeds. Where the pods of manifests are placed differs.
        match seeds.first() {
            Some(first) if self.applied.is_none() => {
                let first = started(first)?;
                Ok(seeds.iter().map(|seed| Fork { seed: *seed, ..first.clone() }).collect())
            }
            _ => seeds.par_iter().map(started).collect::<Vec<_>>().into_iter().collect(),
        }
    }
}

/// Replaces the number of nodes in the map for `cluster` by nodes in zones; returns them as objects.
fn add_usual_nodes(spec: &mut Value) -> Vec<Value> {
    let zones = ZONES.into_iter().cycle().zip(1..=spec["nodes"].as_u64().unwrap_or(DEFAULT_NODES));
    let nodes = zones.map(|(zone, number)| json!({"name": format!("worker-{number}"), "labels": {ZONE: zone}}));
    spec["nodes"] = nodes.clone().collect();
    nodes.map(|metadata| json!({"apiVersion": "v1", "kind": "Node", "metadata": metadata})).collect()
}

/// The nodes that a map for `cluster` describes, as objects.
fn described_nodes(spec: &Value) -> Result<Vec<Value>, AnswerError> {
    let of_nodes = spec.as_object().into_iter().flatten().filter(|(key, _)| *key != "placement");
    let spec = of_nodes.map(|(key, value)| (key.clone(), value.clone())).collect();
    let setup = simulation::spec::setup(&spec, &Overrides::default().context(&UserFiles::real()));

    let object = |node: &NodeSpec| {
        let labels: Value = node.labels.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect();
        let metadata = json!({"name": &*node.name, "labels": labels});
        let capacity = json!({"cpu": &*node.cpu, "memory": &*node.memory});
        json!({"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": {"capacity": capacity}})
    };
    Ok(setup.map_err(AnswerError::Start)?.nodes.iter().map(object).collect())
}

/// The value of `autoscaler` in the map for `cluster`, and what is assumed about Karpenter.
fn autoscaler(wanted: &Autoscaler, of_project: Option<&Value>, nodes: &Nodes) -> (Option<Value>, Option<String>) {
    let started: Vec<_> = nodes.0.iter().filter_map(|node| clouds::karpenter_pool(&node.labels)).collect();
    let pools = names(BTreeSet::from_iter(started.iter().map(|(_, pool)| pool)));
    let approximated = format!(
        "Karpenter (pools {pools}) is approximated by the cluster autoscaler: it adds nodes like the saved ones after 1m, \
         chooses no other sizes, and knows no limits of its pools"
    );
    let group = |(Group { pool, min, max }, number): (&Group, usize)| {
        let mut group = json!({"min": min, "max": max});
        if let Some(pool) = pool {
            let of_cloud = nodes.0.iter().find_map(|node| {
                clouds::pool(&node.labels).filter(|(_, name)| ***name == *pool.strip_prefix("pool/").unwrap_or(pool))
            });
            group["pool"] = of_cloud.map_or(pool.clone(), |(label, name)| format!("{label}={name}")).into();
            group["name"] = format!("group-{number}").into();
        }
        group
    };
    let (spec, assumed) = match (wanted, started.first()) {
        (Autoscaler::Groups(groups), _) => {
            (Some(json!({"groups": groups.iter().zip(1..).map(group).collect::<Vec<_>>()})), approximated)
        }
        (Autoscaler::AsSaved, _) if of_project.is_some_and(|it| *it != false) => (of_project.cloned(), approximated),
        (Autoscaler::AsSaved, Some((label, _))) if of_project.is_none() => {
            let group = json!({"name": "karpenter", "pool": label, "min": 0, "max": started.len() + KARPENTER_ADDS});
            let spec = json!({"groups": [group], "scale_down_enabled": false});
            (Some(spec), format!("{approximated}; it removes none. `--autoscaler off` leaves it out"))
        }
        _ => (of_project.map(|_| false.into()), format!("Karpenter (pools {pools}) adds no nodes")),
    };
    (spec, Some(assumed).filter(|_| !started.is_empty()))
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
        self.run(&[&self.files, &asked.question.steps, text::scale_down(&self.start.spec)].concat())
    }

    /// The cluster after these statements, and the verdict on them.
    pub fn after(&self, steps: &str) -> Result<(Ran, Fork), AnswerError> {
        let (ran, session) = self.run(steps)?;
        Ok((ran, Fork { start: start(&self.start.spec, session), ..self.clone() }))
    }

    /// The same for all forks. Those that have one cluster in common go on doing so, which saves its memory.
    pub fn all_after(forks: &[Fork], steps: &str) -> Result<(Vec<Ran>, Vec<Fork>), AnswerError> {
        let (mut runs, mut changed) = (Vec::new(), Vec::<Fork>::new());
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
        let text = format!("cluster({});\n{steps}", text::in_rhai(&self.start.spec));
        let script = Script { name: "what-if.rhai".to_owned(), folder: self.overrides.folder.clone(), text };
        let overrides = Overrides { seed: Some(self.seed), start: Some(self.start.clone()), ..self.overrides.clone() };
        let options = Options { overrides, until: HORIZON, interrupt: self.progress.interrupt(), ..Options::default() };
        contained(self.seed, || {
            check_interrupt(&*self.progress)?;
            let run = script::run(&script, &options, Box::new(Watching(self.progress.clone())));
            check_interrupt(&*self.progress)?;

            if let Some(report) = run.reports.first() {
                return Err(AnswerError::Script(report.render(false)));
            }
            if let Some(failed) = run.commands.iter().find(|command| is_refused_change(command)) {
                let line = failed.line.split(" <<").next().unwrap_or_default().to_owned();
                return Err(AnswerError::Command { line, output: failed.output.trim().to_owned() });
            }
            let left_out = run.commands.iter().find_map(|command| saved_cluster::undefined_kinds(&command.output));
            let judged = run.session.and_then(|session| Some((Verdict::of(&session)?, session)));
            let (verdict, session) = judged.ok_or_else(|| AnswerError::Script("the run has no verdict".to_owned()))?;
            Ok((Ran { seed: self.seed, verdict, assumptions: run.notices.assumptions, left_out }, session))
        })
    }
}

/// A drain that fails or is cut short is an answer; other commands make the change itself.
fn is_refused_change(command: &Typed) -> bool {
    let is_cut_short = command.line.starts_with("kubectl drain") && !command.line.contains("--timeout");
    command.code.is_some_and(|code| code != 0)
        && !is_cut_short
        && !command.output.contains("error: unable to drain node")
        && saved_cluster::undefined_kinds(&command.output).is_none()
}

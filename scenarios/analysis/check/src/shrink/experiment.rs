//! Tries sizes of the pool with one seed: asks `remove`, and then runs the single failures in what is left.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::slice;

use serde::Serialize;
use simulation::assumptions::Assumptions;
use simulation::session::Session;
use verdict::seeds::Verdicts;
use verdict::{Subject, Verdict};
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::objects;
use what_if::cluster::{Cluster, Fork};
use what_if::error::AnswerError;
use what_if::nodes::{Node, Nodes};
use what_if::{Asked, SETTLE};

use super::harm::{Harms, needs_comparison};
use super::pool::Pool;
use crate::plan::{Kind, Plan, Scope};
use crate::side::Side;
use crate::survey::{CheckError, Survey, Task, Tried};

/// Number of nodes that a sample loses and drains.
const SAMPLED_NODES: usize = 3;

/// Which failures are tried. A size that fails the sample also fails the full set, so only a size that passes needs
/// more runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Depth {
    /// Each zone and the nodes with the most pods, with the first seed.
    Sample,
    /// All single failures, with all seeds.
    All,
}

pub(super) struct Experiment<'a> {
    cluster: &'a Cluster,
    /// The cluster at today's size.
    today: Fork,
    nodes: Nodes,
    /// The single failures of that cluster.
    failures: Vec<Task>,
    /// The results of those failures at today's size. They are computed when a smaller size first needs the comparison.
    known: Option<Survey>,
    /// The verdict on that cluster if it is left alone.
    pub idle: Verdict,
    pub notes: Notes,
}

/// What all runs so far have reported besides their findings.
#[derive(Default)]
pub(super) struct Notes {
    pub assumptions: Assumptions,
    pub warnings: BTreeSet<String>,
    pub drained_with_empty_dir: BTreeSet<Subject>,
    pub stores_without_volume: BTreeSet<Subject>,
}

impl<'a> Experiment<'a> {
    pub fn begin(cluster: &'a Cluster, fork: &Fork) -> Result<Self, CheckError> {
        let (idle, _) = fork.after(SETTLE)?;
        let nodes = list_ready_nodes(&fork.session());
        let today = fork.for_many_questions()?;

        // The nodes that `check` would skip differ from size to size, and their findings could not be compared.
        let scope = Scope { every_node: true, ..Scope::default() };
        let mut failures = Vec::new();
        for failure in Plan::of(&nodes, slice::from_ref(&today), &scope, false).failures {
            let asked = Asked::read(&Vec::from_iter(failure.question.split(' ')), cluster.objects(), &nodes)?;
            failures.push(Task::new(failure, asked));
        }

        let warnings = idle.verdict.warnings.iter().cloned().collect();
        let notes = Notes { assumptions: idle.assumptions, warnings, ..Notes::default() };
        Ok(Experiment { cluster, today, nodes, failures, known: None, idle: idle.verdict, notes })
    }

    pub fn seed(&self) -> u64 {
        self.today.seed
    }

    pub fn has_zones(&self) -> bool {
        self.failures.iter().any(|task| task.failure.kind == Kind::Zone)
    }

    /// What the removal and the upgrade take for granted.
    pub fn list_assumed(&self, pool: &Pool) -> Result<Vec<String>, CheckError> {
        let mut lines = self.read_question("remove", pool.nodes.iter().map(|node| &node.name))?.question.assumed;
        for upgrade in self.failures.iter().filter(|task| task.failure.kind == Kind::Upgrade) {
            lines.extend(upgrade.asked.question.assumed.iter().map(|line| format!("in the upgrade, {line}")));
        }
        Ok(lines)
    }

    pub fn try_size(&mut self, pool: &Pool, size: usize, depth: Depth) -> Result<Harms, CheckError> {
        let removal = self.read_question("remove", pool.list_removed(size).iter().map(|node| &node.name))?;
        self.cluster.progress.begin("failures", 1);
        let (ran, session) = self.today.ask(&removal)?;
        self.cluster.progress.end();

        let verdict = Verdicts::of(&[(ran.seed, ran.verdict)]);
        self.notes.add_run(&verdict, &ran.assumptions);
        let mut harms = Harms::of_removal(verdict, &self.idle);
        if !harms.ruling_out.is_empty() {
            return Ok(harms);
        }

        let smaller = self.today.at(session).for_many_questions()?;
        let after = self.try_failures(&smaller, &removal.nodes, depth)?;
        if !after.all().flat_map(Tried::findings).any(|one| needs_comparison(&one.worst)) {
            return Ok(harms);
        }

        if self.known.is_none() {
            self.known = Some(self.try_failures(&self.today.clone(), &[], Depth::All)?);
        }
        let before = self.known.as_ref().expect("today's size was tried");
        let today = make_side(before, &self.today);
        let smaller = make_side(&after, &smaller);
        harms.add_of_failures(&today, &smaller)?;
        if harms.ruling_out.is_empty() {
            harms.add_races(&today, &smaller, pool);
        }
        Ok(harms)
    }

    /// Runs today's failures in `fork`, which lacks the `removed` nodes. A zone is thus lost even if no other is left.
    fn try_failures(&mut self, fork: &Fork, removed: &[String], depth: Depth) -> Result<Survey, CheckError> {
        let removed = BTreeSet::from_iter(removed);
        let fullest = list_fullest_nodes(&fork.session());
        let mut tasks = Vec::new();
        for Task { failure, asked, .. } in &self.failures {
            let left = Vec::from_iter(asked.nodes.iter().filter(|node| !removed.contains(node)));
            let is_in_sample = match failure.kind {
                Kind::Node | Kind::Drain => left.iter().any(|node| fullest.contains(node)),
                kind => kind == Kind::Zone,
            };
            if left.is_empty() || depth == Depth::Sample && !is_in_sample {
                continue;
            }

            // Name the nodes, because `lose zone/NAME` would also turn the machines of removed nodes on again.
            let mut narrowed = asked.clone();
            if left.len() < asked.nodes.len() {
                narrowed = self.read_question(if failure.kind == Kind::Zone { "lose" } else { "upgrade" }, left)?;
                narrowed.zones.clone_from(&asked.zones);
            }
            tasks.push(Task::new(failure.clone(), narrowed));
        }

        let mut survey = Survey::default();
        survey.ask(tasks, slice::from_ref(fork), &*self.cluster.progress);
        if survey.not_reached > 0 {
            return Err(AnswerError::Interrupted.into());
        }
        if let Some(unanswered) = survey.unanswered.pop() {
            return Err(unanswered.error.into());
        }
        for tried in survey.all() {
            self.notes.add_run(&tried.verdict, &tried.assumptions);
        }
        Ok(survey)
    }

    fn read_question<'n>(&self, verb: &str, nodes: impl IntoIterator<Item = &'n String>) -> Result<Asked, CheckError> {
        let mut words = vec![verb.to_owned()];
        words.extend(nodes.into_iter().map(|name| format!("node/{name}")));
        Ok(Asked::read(&words, self.cluster.objects(), &self.nodes)?)
    }
}

impl Notes {
    fn add_run(&mut self, verdict: &Verdicts, assumptions: &Assumptions) {
        self.assumptions.extend(assumptions.all().iter().cloned());
        self.warnings.extend(verdict.warnings.iter().cloned());
        self.drained_with_empty_dir.extend(verdict.drained_with_empty_dir.iter().cloned());
        self.stores_without_volume.extend(verdict.stores_without_volume.iter().cloned());
    }
}

/// Without weak ports: the requests that are lost while a pod starts or stops do not depend on the number of nodes.
fn make_side<'a>(survey: &'a Survey, fork: &'a Fork) -> Side<'a> {
    Side::new(survey, fork, BTreeMap::new())
}

/// Reads the nodes from the running cluster, since a patch may have added some.
fn list_ready_nodes(session: &Session) -> Nodes {
    let objects = session.world().objects(objects::Kind::Node);
    let ready = objects.iter().filter_map(|object| object.as_node()).filter(|node| node.ready());
    let nodes = ready.map(|node| Node {
        name: node.meta.name.to_string(),
        labels: node.meta.labels.iter().map(|(key, value)| (key.clone(), value.clone())).collect(),
        cpu: String::new(),
        memory: String::new(),
        is_cordoned: node.unschedulable,
        has_failed: false,
    });
    Nodes(nodes.collect())
}

fn list_fullest_nodes(session: &Session) -> Vec<String> {
    let mut pods = BTreeMap::<&str, usize>::new();
    for (who, pod) in session.followed_pods() {
        if let Some(node) = pod.node.as_deref() {
            *pods.entry(node).or_default() += usize::from(pod.active() && !who.is_per_node());
        }
    }
    let mut nodes = Vec::from_iter(pods);
    nodes.shared_sort_by_key(|(_, count)| Reverse(*count));
    nodes.into_iter().take(SAMPLED_NODES).map(|(name, _)| name.to_owned()).collect()
}

//! The answer to one question over all seeds, and its words.

use std::collections::{BTreeMap, BTreeSet};

use rayon::prelude::*;
use simulation::assumptions::Assumptions;
use simulation::number::counted;
use verdict::Verdict;
use verdict::outcome::range::Ranges;
use verdict::outcome::{Outcome, chart, text};
use verdict::seeds::Verdicts;
use wavetank_engine::objects::Pod;
use wavetank_reports::series::Chart;

use crate::cluster::{Fork, Progress};
use crate::error::AnswerError;
use crate::node_changes::{self, NodeChanges};
use crate::question::{Asked, Purpose};
use crate::screen::{COLUMNS, measure_width, wrap_lines};

/// Maximum number of workloads whose tables a safe answer has without `--details`.
const MAX_ROWS: usize = 4;
/// The part of a screen for the verdict and the findings. [lines]
const MAX_LINES: usize = 22;

pub struct Answer {
    /// In the order of the seeds.
    pub by_seed: Vec<(u64, Verdict)>,
    pub verdicts: Verdicts,
    pub ranges: Ranges,
    /// All nodes by instance type, before and after, with the first seed.
    pub types: BTreeMap<String, (usize, usize)>,
    /// The available pods with the seed of the worst finding, if any; `None` if no workload was affected.
    pub chart: Option<Chart>,
    /// The line about custom resources that the change has, and the cluster does not serve.
    pub left_out: Option<String>,
    pub assumptions: Assumptions,
    /// In the order of the seeds.
    pub node_changes: Vec<NodeChanges>,
    /// With the number of the nodes that the question is about.
    purpose: (Purpose, usize),
    /// Number of seeds that are safe because the nodes of the question are empty.
    on_empty_nodes: usize,
}

impl Answer {
    /// Asks in all forks, on the threads of the current pool. After an interruption, it has the seeds that were done.
    pub fn of(asked: &Asked, forks: &[Fork], progress: &dyn Progress) -> Result<Self, AnswerError> {
        progress.begin("seeds", forks.len());
        let title = format!("What if: {}", asked.question.text);
        let one = |fork: &Fork| {
            let (ran, after) = fork.ask(asked)?;
            let before = fork.session();
            let outcome = Outcome::of(&before, &after);
            let chart = chart::with_requests(&outcome, &ran.verdict, &before, &after, &title);
            progress.end();
            Ok((ran, outcome, chart, NodeChanges::of(asked, fork.seed, &before, &after)))
        };
        let runs: Vec<Result<_, AnswerError>> = forks.par_iter().map(one).collect();
        let mut by_seed = Vec::new();
        let mut outcomes = Vec::new();
        let mut assumptions = Assumptions::default();
        let mut charts = BTreeMap::new();
        let mut node_changes = Vec::new();
        let mut left_out = None;
        let mut on_empty_nodes = 0;
        let has_any = runs.iter().any(Result::is_ok);
        for (fork, run) in forks.iter().zip(runs) {
            if has_any && matches!(run, Err(AnswerError::Interrupted)) {
                continue;
            }
            let (ran, outcome, drawn, changes) = run?;
            node_changes.push(changes);
            assumptions.extend(ran.assumptions.all().iter().cloned());
            on_empty_nodes += usize::from(ran.verdict.findings.is_empty() && hits_only_empty_nodes(asked, fork));
            by_seed.push((fork.seed, ran.verdict));
            outcomes.push(outcome);
            charts.extend(drawn.map(|chart| (fork.seed, chart)));
            left_out = left_out.or(ran.left_out);
        }
        let types = outcomes.first().map(|outcome| outcome.nodes.types.clone()).unwrap_or_default();
        let verdicts = Verdicts::of(&by_seed);
        let ranges = Ranges::of(&outcomes);
        let of_worst = verdicts.findings.first().and_then(|worst| charts.remove(&worst.seed));
        let chart = of_worst.or_else(|| charts.into_values().next());
        let purpose = (asked.purpose, asked.nodes.len());
        Ok(Answer {
            by_seed,
            verdicts,
            ranges,
            types,
            chart,
            left_out,
            assumptions,
            node_changes,
            purpose,
            on_empty_nodes,
        })
    }

    /// The verdict, the question and the findings. Without `details`, the text leaves a part of a screen for remedies.
    pub fn text(&self, question: &str, details: bool) -> String {
        let Answer { verdicts, ranges, .. } = self;
        let beginning = self.begin_text(question, details);
        if details {
            return join_parts(&beginning, &verdict::text::every_finding(verdicts), &text::tables(ranges));
        }

        let mut fitted = String::new();
        for (max_lines, max_asides) in [(16, 3), (12, 3), (9, 2), (6, 1), (0, 1), (0, 0)] {
            let (findings, left_out) = verdict::text::select_findings(verdicts, max_lines, max_asides);
            fitted = wrap_lines(&join_parts(&beginning, &findings, &self.end_text(left_out)));
            if fitted.lines().count() <= MAX_LINES {
                break;
            }
        }
        fitted
    }

    fn begin_text(&self, question: &str, details: bool) -> String {
        let Answer { verdicts, ranges, .. } = self;
        let seeds = if ranges.runs == 1 { "one seed".to_owned() } else { format!("{} seeds", ranges.runs) };
        let nodes = text::node_counts(ranges).map(|nodes| format!(" {nodes}")).unwrap_or_default();
        let headline = verdict::text::headline(verdicts);
        let counts = verdict::text::counts(verdicts);

        let mut lines = node_changes::describe(&self.node_changes, self.purpose.0, self.purpose.1, details);
        if self.on_empty_nodes > 0 {
            let seeds = counted(self.on_empty_nodes, "seed");
            lines.push(format!("In {seeds}, the chosen nodes had no pod that would have to move."));
        }
        let lines = String::from_iter(lines.iter().map(|line| format!("{line}\n")));
        format!("{headline}\n\nWhat if: {question}   ({seeds}): {counts}.{nodes}\n{lines}")
    }

    /// Without findings there is room to say when the new pods were ready, and where.
    fn end_text(&self, left_out: usize) -> String {
        let Answer { verdicts, ranges, .. } = self;
        if left_out > 0 {
            return format!("\n--details lists {}.\n", counted(left_out, "more finding"));
        }
        if !verdicts.findings.is_empty() || !verdicts.accepted.is_empty() || ranges.workloads.is_empty() {
            return String::new();
        }
        let tables = text::tables(ranges);
        let fits = ranges.workloads.len() <= MAX_ROWS && tables.lines().all(|line| measure_width(line) <= COLUMNS);
        format!("\n{}\n{}", text::settled(ranges), if fits { &tables } else { "" })
    }

    /// The price of all nodes before and after, and the instance types that have none. `None` if no type has one.
    pub fn cost(&self, prices: &[(String, f64)]) -> Option<((f64, f64), Vec<&str>)> {
        let price = |name: &str| prices.iter().find(|(of, _)| of == name).map(|(_, price)| *price);
        let known = self.types.iter().filter_map(|(name, counts)| Some((price(name)?, *counts)));
        let sums = known.map(|(price, (before, after))| (price * before as f64, price * after as f64));
        let unknown = self.types.keys().map(String::as_str).filter(|name| price(name).is_none());
        Some((sums.reduce(|all, one| (all.0 + one.0, all.1 + one.1))?, unknown.collect()))
    }
}

fn join_parts(beginning: &str, findings: &str, end: &str) -> String {
    let gap = if findings.is_empty() { "" } else { "\n" };
    format!("{beginning}{gap}{findings}{end}")
}

/// Whether a question takes nodes away that have only daemons and static pods, so that "safe" says little.
pub fn hits_only_empty_nodes(asked: &Asked, fork: &Fork) -> bool {
    let nodes = BTreeSet::from_iter(asked.nodes.iter().map(String::as_str));
    let is_hit = |pod: &Pod| pod.active() && pod.node.as_deref().is_some_and(|node| nodes.contains(node));
    !nodes.is_empty() && !fork.session().followed_pods().any(|(who, pod)| !who.is_per_node() && is_hit(pod))
}

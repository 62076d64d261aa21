//! The question `shrink`: the fewest nodes of a pool that are as safe as today's.
//!
//! It is no script of its own, but a search that asks `remove`, and then tries the single failures. Modules in reading
//! order:
//!
//! * `pool` – the nodes, in the order in which they go; `experiment` – tries one size with one seed.
//! * `harm` – which findings rule a size out; `rivals` – who races for room; `search` – chooses the sizes.
//! * `cost` – the saving; `screen` – the answer as text.

mod cost;
mod experiment;
mod harm;
mod pool;
mod rivals;
mod screen;
mod search;

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use simulation::assumptions::Assumptions;
use simulation::number::counted;
use simulation::session::Session;
use simulation::session::observer::obstacles::obstacles;
use verdict::coverage::Coverage;
use verdict::text::{host, names};
use verdict::{Reason, Subject};
use what_if::SETTLE;
use what_if::cluster::{Cluster, Fork};
use what_if::nodes::Node;

pub use self::cost::Cost;
use self::harm::{Harm, Harms};
use self::pool::Pool;
pub use self::pool::Selection;
pub use self::screen::Context;
use self::search::{Search, Step};
use crate::survey::CheckError;

/// The first word of the question.
pub const VERB: &str = "shrink";

/// The answer over all seeds.
#[derive(Serialize)]
pub struct Shrinking {
    pub result: Conclusion,
    /// The words that select the nodes.
    pool: String,
    nodes_today: usize,
    /// `None` if no size was tried.
    fewest_nodes: Option<usize>,
    /// The names of the nodes that go, in the order of their drains.
    pub removed: Vec<String>,
    /// Number of the pool's nodes that stay in each zone.
    left_by_zone: BTreeMap<String, usize>,
    limit: Option<Limit>,
    #[serde(flatten)]
    remaining: Remaining,
    /// The workloads whose pods wait for room at today's size.
    without_room: Vec<Waiting>,
    /// The workloads that lack pods at today's size, for any reason.
    short_before: Vec<Subject>,
    pub coverage: Coverage,
    warnings: BTreeSet<String>,
    seeds: Vec<u64>,
    /// In the order of the search.
    tried: Vec<Step>,
    /// Whether the cluster has several zones, so that their loss was tried.
    has_zones: bool,
    #[serde(skip)]
    nodes: Vec<Node>,
    #[serde(skip)]
    pub assumed: Vec<String>,
    #[serde(skip)]
    pub assumptions: Assumptions,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Conclusion {
    Shrink,
    /// The next smaller size does harm.
    Keep,
    /// Not even today's size has room for every pod.
    NoRoomToday,
    /// No workload ran; or fewer nodes are enough for those that ran, and others may need room.
    NotJudged,
}

/// What rules out the next smaller size.
#[derive(Serialize)]
struct Limit {
    nodes: usize,
    /// The node that would have to be removed next.
    without: String,
    /// The clearest first; never empty.
    harms: Vec<Harm>,
}

/// The harms at the size that was found. None of them rules it out.
#[derive(Default, Serialize)]
struct Remaining {
    /// Outages that end by themselves while the nodes are drained.
    during_removal: Vec<Harm>,
    /// Pods that find no node after a failure, and find one today.
    new_shortages: Vec<Harm>,
    outages_as_today: Vec<Harm>,
    /// The harms that would rule the size out if the team had not accepted them.
    accepted: Vec<Harm>,
}

#[derive(Serialize)]
struct Waiting {
    who: Subject,
    reason: Reason,
}

impl Shrinking {
    /// Searches in copies of `forks`, which has one for each seed. The cluster must not add nodes by itself.
    pub fn search(cluster: &Cluster, selection: &Selection, forks: &[Fork]) -> Result<Self, CheckError> {
        let pool = Pool::of(selection, forks);
        let mut search = Search::begin(cluster, &pool, forks)?;
        let today = search.judge_today();

        let (_, settled) = forks[0].after(SETTLE)?;
        let without_room = list_without_room(&settled.session(), &today.coverage);
        let can_search = without_room.is_empty() && !today.coverage.is_blank();
        let fewest_nodes = if can_search { Some(search.find_fewest()?) } else { None };

        let size = fewest_nodes.unwrap_or(pool.size());
        let mut coverage = today.coverage;
        let mut remaining = Remaining::default();
        if let Some(harms) = search.take_harms(size) {
            coverage.add(&harms.coverage);
            remaining = Remaining::of(harms);
        }

        let mut limit = None;
        if let Some(smaller) = fewest_nodes.and_then(|size| size.checked_sub(1)) {
            let harms = search.take_harms(smaller).expect("the search ends beside a size that has failed");
            let without = pool.list_removed(smaller).last().expect("a smaller size lacks a node").name.clone();
            limit = Some(Limit { nodes: smaller, without, harms: harm::keep_clearest(harms.ruling_out) });
        }

        let may_need_room = coverage.not_judged.iter().any(|one| one.is_workload && one.accepted.is_none());
        let result = match fewest_nodes {
            None if !without_room.is_empty() => Conclusion::NoRoomToday,
            None => Conclusion::NotJudged,
            Some(size) if size == pool.size() => Conclusion::Keep,
            Some(_) if may_need_room => Conclusion::NotJudged,
            Some(_) => Conclusion::Shrink,
        };

        let assumed = [search.describe_local_data(), list_assumed(&pool, forks.len()), search.list_assumed()?].concat();
        Ok(Shrinking {
            result,
            pool: selection.words.clone(),
            nodes_today: pool.size(),
            fewest_nodes,
            removed: pool.list_removed(size).iter().map(|node| node.name.clone()).collect(),
            left_by_zone: pool.count_by_zone(size),
            limit,
            remaining,
            without_room,
            short_before: today.short_before,
            coverage,
            seeds: forks.iter().map(|fork| fork.seed).collect(),
            assumed,
            has_zones: search.has_zones(),
            warnings: search.list_warnings(),
            assumptions: search.list_assumptions(),
            tried: search.steps,
            nodes: pool.nodes,
        })
    }
}

impl Remaining {
    fn of(harms: Harms) -> Self {
        assert!(harms.ruling_out.is_empty(), "the size that was found has passed");
        Remaining {
            during_removal: harm::keep_clearest(harms.during_removal),
            new_shortages: harm::keep_clearest(harms.new_shortages),
            outages_as_today: harm::keep_clearest(harms.as_today),
            accepted: harm::keep_clearest(harms.accepted),
        }
    }
}

/// More nodes would not help the pod of a DaemonSet, and the team may accept that a workload never runs.
fn list_without_room(session: &Session, coverage: &Coverage) -> Vec<Waiting> {
    let accepted = coverage.not_judged.iter().filter(|one| one.accepted.is_some());
    let accepted = BTreeSet::from_iter(accepted.map(|one| &one.who));

    let mut waiting = BTreeMap::new();
    for (who, pod) in session.followed_pods() {
        if !pod.active() || pod.node.is_some() || who.is_per_node() || accepted.contains(who) {
            continue;
        }
        for reason in obstacles(session.world(), pod) {
            if matches!(reason, Reason::NoRoom { .. }) {
                waiting.insert(who.clone(), reason);
            }
        }
    }
    waiting.into_iter().map(|(who, reason)| Waiting { who, reason }).collect()
}

/// What the search itself takes for granted, the most decisive first.
fn list_assumed(pool: &Pool, seeds: usize) -> Vec<String> {
    let seeds = counted(seeds, "seed");
    let mut lines = vec![
        "pod requests stay as they are; no room is kept for rollouts, later Jobs or more replicas".to_owned(),
        "harm only grows as the pool shrinks; another choice of nodes might allow fewer".to_owned(),
        format!("a lost node or zone is back after 10m; each failure runs with {seeds}, and `--seeds` tries more"),
    ];
    if !pool.left_out.is_empty() {
        let nodes = names(pool.left_out.iter().map(|name| host(name)));
        lines.push(format!("nodes that are not ready are neither counted nor removed: {nodes}"));
    }
    lines
}

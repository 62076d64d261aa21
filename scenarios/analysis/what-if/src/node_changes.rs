//! What a question has done to the nodes: how long their drains took, which were started, and why others stayed.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use simulation::clouds::{INSTANCE_TYPE, karpenter_pool};
use simulation::duration::Nanos;
use simulation::number::counted;
use simulation::session::Session;
use simulation::session::karpenter::Karpenter;
use verdict::Subject;
use verdict::outcome::range::Range;
use verdict::text::{brief, host, names};
use wavetank_engine::kubelet::own_labels;
use wavetank_engine::objects::{Key, Kind};

use crate::question::{Asked, Purpose};

/// Maximum number of reasons for which nodes stay, without `--details`.
const MAX_REASONS: usize = 6;

/// With one seed.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct NodeChanges {
    pub seed: u64,
    /// The nodes of an upgrade or a consolidation that were drained.
    pub drained: Vec<String>,
    /// Time from the question until the last of them was empty. [s]
    pub seconds: f64,
    pub slowest: Option<Delay>,
    /// The longest time for which Karpenter has waited for a schedule or a setting, and why. [s]
    pub waited: Option<(f64, String)>,
    pub kept: Vec<Kept>,
    /// The number of nodes that Karpenter has started, by instance type.
    pub started: BTreeMap<String, usize>,
    /// The workloads for whose pods Karpenter starts no node, by the reason.
    pub refused: BTreeMap<String, BTreeSet<Subject>>,
}

/// The workload whose pods were the last on their nodes for the longest time.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Delay {
    pub workload: Subject,
    pub drains: usize,
    /// The sum over those drains. [s]
    pub seconds: f64,
}

/// A node that Karpenter has left alone.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Kept {
    pub node: String,
    /// `None` if the reason is about the node itself.
    pub workload: Option<Subject>,
    pub reason: String,
}

impl NodeChanges {
    pub(crate) fn of(asked: &Asked, seed: u64, before: &Session, after: &Session) -> Self {
        let mut changes = NodeChanges { seed, ..NodeChanges::default() };
        if asked.purpose != Purpose::Other {
            changes.add_drains(asked, before.now(), after);
        }
        let Some(memory) = Karpenter::of(after).read_memory() else { return changes };

        let world = after.world();
        let ordered = &world.ordered_machines()[before.world().ordered_machines().len()..];
        let ordered = BTreeSet::from_iter(ordered.iter().map(|(name, _)| name));
        let machines = world.setup().nodes.iter().filter(|it| ordered.contains(&it.name));
        for machine in machines.filter(|it| world.object(Kind::Node, &Key::new("", &it.name)).is_some()) {
            let labels = own_labels(machine);
            let kind = labels.get(INSTANCE_TYPE).map_or("like the saved ones", |name| name);
            karpenter_pool(&labels).into_iter().for_each(|_| *changes.started.entry(kind.to_owned()).or_default() += 1);
        }
        for (pod, refusal) in &memory.refused {
            let owner = pod.split_once('/').and_then(|pod| Karpenter::of(after).find_owner(pod));
            changes.refused.entry(refusal.to_string()).or_default().extend(owner.cloned());
        }
        changes
    }

    fn add_drains(&mut self, asked: &Asked, asked_at: Nanos, after: &Session) {
        let to_seconds = |nanos: Nanos| (nanos / 1_000_000) as f64 / 1e3;
        let mut delays = BTreeMap::<&Subject, (Nanos, usize)>::new();
        for drain in after.list_finished_drains().filter(|drain| asked.nodes.iter().any(|node| node == drain.node)) {
            self.drained.push(drain.node.to_owned());
            self.seconds = self.seconds.max(to_seconds(drain.ended.saturating_sub(asked_at)));
            if let Some(workload) = drain.last {
                let (time, drains) = delays.entry(workload).or_default();
                (*time, *drains) = (*time + drain.ended - drain.began, *drains + 1);
            }
        }
        let slowest = delays.into_iter().max_by_key(|(_, delay)| *delay);
        self.slowest =
            slowest.map(|(who, (time, drains))| Delay { workload: who.clone(), drains, seconds: to_seconds(time) });

        self.waited = Karpenter::of(after).find_longest_wait().map(|(text, time)| (to_seconds(time), text.to_owned()));
        let kept = after.list_kept_nodes().iter().map(|one| Kept {
            node: one.node.clone(),
            workload: one.pod.is_some().then(|| one.owner.clone()),
            reason: brief(&one.reason),
        });
        self.kept = kept.collect();
    }
}

/// The lines for an answer. Times are over all seeds, and the rest is of the slowest.
pub(crate) fn describe(all: &[NodeChanges], purpose: Purpose, chosen: usize, details: bool) -> Vec<String> {
    let Some(one) = all.iter().rev().max_by(|a, b| a.seconds.total_cmp(&b.seconds)) else { return Vec::new() };
    let time = Range(
        all.iter().filter(|it| !it.drained.is_empty()).map(|it| it.seconds).fold(one.seconds, f64::min),
        one.seconds,
    )
    .duration();
    let count = one.drained.len();
    let nodes = counted(chosen, "node");
    let differs = all.iter().any(|it| it.drained != one.drained || it.started != one.started);
    let seed = if differs {
        format!(" This is the result with seed {}; other seeds differ.", one.seed)
    } else {
        String::new()
    };

    let mut lines = Vec::from_iter(match purpose {
        Purpose::Upgrade if count > 0 => Some(format!("The upgrade drains {count} of {nodes}, the last after {time}.")),
        Purpose::Consolidation if count == 0 => Some(format!("Karpenter removes none of {nodes}.{seed}")),
        Purpose::Consolidation => {
            let removed = one.drained.iter().map(|node| host(node));
            let removed = if details { Vec::from_iter(removed).join(", ") } else { names(removed) };
            Some(format!("Karpenter removes {count} of {nodes}, the last after {time}: {removed}.{seed}"))
        }
        _ => None,
    });
    if let Some((seconds, why)) = one.waited.as_ref().filter(|_| count > 0) {
        lines.push(format!("Karpenter waits {} for {why}.", Range(*seconds, *seconds).duration()));
    }
    if let Some(Delay { workload, drains, seconds }) = one.slowest.as_ref().filter(|_| purpose == Purpose::Upgrade) {
        let drains = counted(*drains, "drain");
        let time = Range(*seconds, *seconds).duration();
        lines.push(format!(
            "{workload} delays the drains the most: its pods are the last to leave in {drains}, taking {time} in \
             total."
        ));
    }
    if !one.started.is_empty() {
        let types = one.started.iter().map(|(kind, count)| format!("{count} {kind}"));
        lines.push(format!(
            "Karpenter starts {}: {}.",
            counted(one.started.values().sum::<usize>(), "node"),
            names(types)
        ));
    }
    lines.extend(one.refused.iter().map(|(why, who)| format!("Karpenter starts no node for {}: {why}.", names(who))));

    // What keeps a node from an upgrade is a finding.
    let mut reasons = BTreeMap::<_, Vec<&str>>::new();
    for kept in one.kept.iter().filter(|_| purpose == Purpose::Consolidation) {
        reasons.entry((kept.workload.is_none(), &kept.workload, &kept.reason)).or_default().push(host(&kept.node));
    }
    let shown = if details { usize::MAX } else { MAX_REASONS };
    lines.extend(reasons.iter().take(shown).map(|((_, workload, reason), nodes)| match workload {
        Some(workload) => format!("It keeps {} for a pod of {workload}: {reason}.", names(nodes)),
        None if nodes.len() > 1 => format!("It keeps {}, each because {reason}.", names(nodes)),
        None => format!("It keeps {}, because {reason}.", names(nodes)),
    }));
    lines.extend(
        (reasons.len() > shown).then(|| format!("--details lists {}.", counted(reasons.len() - shown, "more reason"))),
    );
    lines
}

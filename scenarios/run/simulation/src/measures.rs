//! Measures the placement of pods at the end of a run. The figures are defined in [`wavetank_reports::comparison`].

use std::collections::BTreeMap;

use trace_file::packed::{Sort, Wanted};
use wavetank_engine::kernel::Instant;
use wavetank_engine::objects::{Key, Kind, labels};
use wavetank_engine::scheduler::cache::node_info::NodeTerms;
use wavetank_engine::trace::What;
use wavetank_engine::trace::note::Change;
use wavetank_reports::comparison::Measures;

use crate::session::Session;
use crate::session::batch::list_pods;

/// Totals of the pods on a node.
#[derive(Default)]
struct Load {
    pods: u64,
    cpu: i64,
    memory: i64,
}

/// Measures the current state of a run.
pub fn of(session: &Session) -> Measures {
    let world = session.world();
    let nodes = world.objects(Kind::Node);
    let pods = list_pods(session);
    let account = session.account();
    let mut measures = Measures {
        waits: waits(session),
        totals: account.totals(),
        allocation: account.allocation,
        ..Measures::default()
    };
    let mut loads: BTreeMap<&str, Load> = BTreeMap::new();
    for pod in pods.iter().filter_map(|pod| pod.as_pod()).filter(|pod| !pod.status.phase.terminal()) {
        let request = &pod.spec.terms.requests.effective;
        measures.reference.0 = measures.reference.0.max(request.cpu);
        measures.reference.1 = measures.reference.1.max(request.memory);
        let Some(node) = &pod.node else {
            measures.pending += 1;
            continue;
        };
        measures.pods += 1;
        let load = loads.entry(node).or_default();
        load.pods += 1;
        load.cpu = load.cpu.saturating_add(request.cpu);
        load.memory = load.memory.saturating_add(request.memory);
    }
    let mut free = (0, 0);
    let mut usable = (0, 0);
    let add = |sum: (i64, i64), more: (i64, i64)| (sum.0.saturating_add(more.0), sum.1.saturating_add(more.1));
    let mut counts: Vec<u64> = Vec::new();
    let mut zones: BTreeMap<String, u64> = BTreeMap::new();
    let empty = Load::default();
    for node in nodes.iter().filter_map(|node| node.as_node()) {
        let load = loads.get(&*node.meta.name).unwrap_or(&empty);
        let terms = NodeTerms::of(node);
        counts.push(load.pods);
        if let Some(zone) = node.meta.labels.get(labels::ZONE) {
            *zones.entry(zone.to_string()).or_default() += load.pods;
        }
        if load.pods > 0 {
            measures.used_nodes += 1;
            measures.cpu_used += percent(load.cpu, terms.allocatable.cpu);
            measures.memory_used += percent(load.memory, terms.allocatable.memory);
        }
        let left = ((terms.allocatable.cpu - load.cpu).max(0), (terms.allocatable.memory - load.memory).max(0));
        free = add(free, left);
        let room = room(left, measures.reference, (terms.pods - load.pods as i64).max(0));
        usable = add(usable, (room * measures.reference.0, room * measures.reference.1));
    }
    measures.nodes = counts.len() as u64;
    let used = measures.used_nodes.max(1) as f64;
    measures.cpu_used /= used;
    measures.memory_used /= used;
    // A resource that the reference pod does not request is never stranded.
    let stranded = |free: i64, usable: i64, asked: i64| if asked == 0 { 0.0 } else { percent(free - usable, free) };
    measures.cpu_stranded = stranded(free.0, usable.0, measures.reference.0);
    measures.memory_stranded = stranded(free.1, usable.1, measures.reference.1);
    measures.node_deviation = deviation(&counts);
    measures.node_skew = skew(counts.iter().copied());
    measures.zone_skew = (zones.len() > 1).then(|| skew(zones.values().copied()));
    measures
}

/// How many reference pods fit into the free resources.
fn room(left: (i64, i64), reference: (i64, i64), pods: i64) -> i64 {
    let fit = |left: i64, asked: i64| if asked == 0 { i64::MAX } else { left / asked };
    fit(left.0, reference.0).min(fit(left.1, reference.1)).min(pods)
}

fn percent(part: i64, whole: i64) -> f64 {
    if whole <= 0 { 0.0 } else { part as f64 * 100.0 / whole as f64 }
}

fn skew(counts: impl Iterator<Item = u64> + Clone) -> u64 {
    counts.clone().max().unwrap_or(0) - counts.min().unwrap_or(0)
}

fn deviation(counts: &[u64]) -> f64 {
    let number = counts.len().max(1) as f64;
    let mean = counts.iter().sum::<u64>() as f64 / number;
    (counts.iter().map(|count| (*count as f64 - mean) * (*count as f64 - mean)).sum::<f64>() / number).sqrt()
}

/// How long each scheduled pod waited for its node, ascending. [ns]
fn waits(session: &Session) -> Vec<u64> {
    let mut created: BTreeMap<Key, Instant> = BTreeMap::new();
    let mut waits = Vec::new();
    // Unreadable records are left out here; `trace_gap` reports them.
    let _ = session.each_record(Wanted::Sort(Sort::Committed), |record| {
        let (What::Committed { change, .. }, Some((Kind::Pod, key))) = (&record.note.what, &record.note.object) else {
            return;
        };
        match change {
            Change::Pod { created: true, state, .. } if !state.bound => {
                created.insert(key.clone(), record.at);
            }
            Change::Pod { state, .. } if state.bound => {
                if let Some(since) = created.remove(key) {
                    waits.push(record.at.since(since).as_nanos());
                }
            }
            Change::Deleted => {
                created.remove(key);
            }
            _ => {}
        }
    });
    waits.sort_unstable();
    waits
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn room_is_what_the_scarcest_allows() {
        assert_eq!(room((3_500, 10), (1_000, 4), 100), 2);
        assert_eq!((room((3_500, 10), (0, 0), 7), room((3_500, 10), (1_000, 0), 2)), (7, 2));
    }
}

//! Drains: when their pods leave, and which they give up on. Only errors name those: a refused eviction writes nothing.

use kubectl::UndrainedNode;
use wavetank_engine::World;
use wavetank_reports::account::Reason;

use super::{Nanos, ObservedPod, Observer, obstacles};

#[derive(Clone, Debug)]
pub struct WatchedDrain {
    pub watched_since: Nanos,
    pub began: Option<Nanos>,
    /// The number of pods that have yet to leave. Those that come to the node after its drain do not count.
    remaining: usize,
    /// The workload of the last pod that has left, and when.
    pub last: Option<(usize, Nanos)>,
}

impl Observer {
    /// Notes the next `pods` pods that leave a node.
    pub fn watch_drain(&mut self, node: &str, pods: usize) {
        let drain = WatchedDrain { watched_since: self.now(), began: None, remaining: pods, last: None };
        self.drains.insert(node.to_owned(), drain);
    }

    pub fn begin_drain(&mut self, node: &str, at: Nanos) {
        self.drains.get_mut(node).into_iter().for_each(|drain| drain.began = Some(at));
    }

    pub(super) fn note_departure(&mut self, observed: &ObservedPod) {
        let is_per_node = self.owner_of(observed).is_per_node();
        let node = observed.pod().node.as_deref().filter(|_| !is_per_node && observed.pod().meta.deleting());
        if let Some(drain) = node.and_then(|node| self.drains.get_mut(node)).filter(|drain| drain.remaining > 0) {
            drain.remaining -= 1;
            drain.last = Some((observed.workload, self.account.end));
        }
    }

    pub fn note_failed_evictions(&mut self, world: &World, at: Nanos, node: &UndrainedNode) {
        let tried = node.errors.iter().filter(|error| error.was_tried).flat_map(|error| &error.pods);
        for observed in tried.filter_map(|key| self.pods.get(key)) {
            let pod = observed.pod();
            let grace_seconds = pod.spec.api.termination_grace_period_seconds.unwrap_or_default();
            let terminating = pod.meta.deleting().then_some(Reason::Terminating { grace_seconds });
            if let Some(reason) = terminating.or_else(|| obstacles::budgets_against(world, pod)) {
                self.account.workloads[observed.workload].failed_evictions.entry(reason).or_default().push(at);
            }
        }
    }
}

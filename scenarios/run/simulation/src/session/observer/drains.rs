//! The pods that a drain has given up on. Only its errors name them: a refused eviction writes nothing.

use kubectl::UndrainedNode;
use wavetank_engine::World;
use wavetank_reports::account::Reason;

use super::{Nanos, Observer, obstacles};

impl Observer {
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

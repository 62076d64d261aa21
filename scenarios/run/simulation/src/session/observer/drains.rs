//! The pods that a drain has given up on. Only its errors name them: a refused eviction writes nothing.

use wavetank_engine::World;
use wavetank_engine::objects::Key;
use wavetank_reports::account::Reason;

use super::{Nanos, Observer, obstacles};

impl Observer {
    /// Reads the standard error of a command that has failed.
    pub fn note_failed_evictions(&mut self, world: &World, at: Nanos, stderr: &str) {
        let errors = stderr.lines().filter(|line| !line.contains("(will retry after"));
        for observed in errors.filter_map(named_pod).filter_map(|key| self.pods.get(&key)) {
            let pod = observed.pod();
            let grace_seconds = pod.spec.api.termination_grace_period_seconds.unwrap_or_default();
            let terminating = pod.meta.deleting().then_some(Reason::Terminating { grace_seconds });
            if let Some(reason) = terminating.or_else(|| obstacles::budgets_against(world, pod)) {
                self.account.workloads[observed.workload].failed_evictions.entry(reason).or_default().push(at);
            }
        }
    }
}

/// The pod in `error when evicting pods/"web-0" -n "shop": …`.
fn named_pod(line: &str) -> Option<Key> {
    let starts = ["error when evicting pods/\"", "error when waiting for pod \""];
    let mut parts = starts.iter().find_map(|start| line.strip_prefix(start))?.split('"');
    let name = parts.next()?;
    Some(Key::new(parts.nth(1)?, name))
}

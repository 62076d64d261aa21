//! What questions about a saved cluster need: one start for many runs, and the pods that are followed.

use std::sync::Mutex;

use serde_json::Value;
use wavetank_engine::objects::Pod;
use wavetank_reports::account::Subject;

use super::request_inputs::Planner;
use super::{Overrides, Session};

/// A cluster at the script's time zero.
pub struct Start {
    /// What the script gives to `cluster`.
    pub spec: Value,
    pub session: Mutex<Session>,
}

impl std::fmt::Debug for Start {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Start").field("spec", &self.spec).finish_non_exhaustive()
    }
}

impl Start {
    /// The cluster with the seed of this run; `None` if it was not started before.
    pub(super) fn session(spec: &Value, overrides: &Overrides) -> Result<Option<Session>, String> {
        let Some(start) = overrides.start.as_ref().filter(|start| start.spec == *spec) else { return Ok(None) };
        let mut session = start.session.lock().map_err(|_| "an earlier run has failed")?.clone();
        session.world.reseed(overrides.seed.unwrap_or(1));
        Ok(Some(session))
    }
}

impl Session {
    /// Observes the workloads from now on, also without faults, and notes what a verdict needs.
    pub fn follow(&mut self) {
        let is_new = self.following.baseline.is_none();
        self.following.take_baseline(&mut self.observer, &self.world);
        if is_new {
            Planner::of(self).begin_verdict();
        }
    }

    /// Whether a verdict could be asked for.
    pub fn is_followed(&self) -> bool {
        self.following.baseline.is_some()
    }

    /// Forgets what was observed, so that the next verdict is about what happens from now on.
    pub fn follow_anew(&mut self) {
        self.following.look(&mut self.observer, &self.world);
        self.following.begin(&self.observer);
        self.follow();
    }

    /// The pods that are followed, each with the subject that findings about it have.
    pub fn followed_pods(&self) -> impl Iterator<Item = (&Subject, &Pod)> {
        self.observer.pods().map(|(owner, observed)| (owner, observed.pod()))
    }

    /// Those of one workload.
    pub(super) fn pods_of_workload(&self, who: &Subject) -> impl Iterator<Item = &Pod> + use<'_> {
        let index = self.observer.owners.get_index_of(who);
        self.observer.pods_of(move |workload| Some(workload) == index).map(|(_, observed)| observed.pod())
    }
}

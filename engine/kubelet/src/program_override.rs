//! Changes that scripts make to the programs in containers: probe results, output.
//!
//! Not a message of Kubernetes: it changes the program, whether or not a kubelet runs.
//!
//! Models: nothing of Kubernetes; it stands for the programs.

use kernel::out::RecordId;
use std::sync::Arc;

use super::state::{Ending, PodWorker, Run};
use super::{Context, Kubelet};
pub use protocol::kubelet::{Override, ProgramOverride, StandingOverride};

impl Kubelet {
    /// Adds an override for pods that start later, with the cause of the probes' results.
    pub fn add_standing_override(&mut self, word: &Arc<StandingOverride>, cause: RecordId) {
        self.standing.retain(|(before, _)| !word.covers(before));
        self.standing.push((word.clone(), cause));
    }

    /// Copies the overrides of another node.
    pub fn copy_standing_overrides(&mut self, other: &Kubelet) {
        self.standing.clone_from(&other.standing);
    }
}

impl PodWorker {
    /// Applies an override to the pod's programs. Without a kubelet the consequences are only noticed by the next one.
    pub(super) fn apply_override(&mut self, change: &ProgramOverride, kubelet_runs: bool, ctx: &mut Context<'_, '_>) {
        let now = ctx.out.now();
        match &change.what {
            Override::Queues(queue) => return self.feel_backlog(queue, kubelet_runs, ctx),
            Override::Holds(bytes) => return self.feel_demand(*bytes, ctx),
            Override::Mounts(outcome) if kubelet_runs => return self.handle_mount_outcome(outcome, ctx),
            Override::Grows(growths) => return self.set_growths(growths, kubelet_runs, ctx),
            _ => {}
        }
        for n in 0..self.containers().count() {
            let container = self.container_mut(n);
            if change.container.as_ref().is_some_and(|name| *name != container.name) {
                continue;
            }
            match &change.what {
                Override::Health { which, schedule, until_restart } => {
                    let Some(probes) = container.probes.as_deref_mut() else { continue };
                    probes.health.set_override(*which, now, schedule.clone(), *until_restart, ctx.out.cause());
                    if kubelet_runs {
                        self.plan_all(n, ctx);
                    }
                }
                Override::Prints(text) => {
                    if matches!(container.run, Run::Running { .. }) && !container.program.over {
                        container.program.printed.add(now, text);
                    }
                }
                Override::Exits(_) | Override::RunsOutOfMemory => {
                    let (code, oom) =
                        if let Override::Exits(code) = &change.what { (*code, false) } else { (137, true) };
                    if matches!(container.run, Run::Running { .. }) && !container.program.over {
                        self.ends_by(n, Ending { at: now, code, oom }, ctx);
                    }
                }
                Override::Restarts if kubelet_runs => self.end_back_off(n, ctx),
                Override::Doubted => self.doubt_component(n, kubelet_runs, ctx),
                Override::Answers { which, outcome, is_healthy } if kubelet_runs => {
                    self.take_component_answer(n, *which, outcome, *is_healthy, ctx);
                }
                Override::Restarts
                | Override::Answers { .. }
                | Override::Queues(_)
                | Override::Holds(_)
                | Override::Mounts(_)
                | Override::Grows(_) => {}
            }
        }
    }
}

//! Programs that exceed a limit of their container, or wavetank's budget.
//!
//! Models: the kernel's OOM killer with `memory.oom.group`, which kubernetes v1.36.2
//! pkg/kubelet/kuberuntime/kuberuntime_container_linux.go sets; `execve` with too long arguments.

use container::budget::{Exceeded, Overrun};
use protocol::assumption::AssumptionKind;

use crate::Context;
use crate::state::{Ending, KILLED, PodWorker};

/// Exit code of a container whose program the runtime could not execute.
const NOT_EXECUTED: i32 = 255;

impl PodWorker {
    /// A program of the n-th container has exceeded a maximum.
    pub(super) fn overrun(&mut self, n: usize, overrun: &Overrun, ctx: &mut Context<'_, '_>) {
        if overrun.exceeded.is_budget() {
            self.assumption(n, AssumptionKind::Budget).subject(overrun.to_string()).report(ctx.out);
        }
        let at = ctx.out.now();
        match overrun.exceeded {
            Exceeded::MemoryLimit | Exceeded::Memory => self.ends_by(n, Ending { at, code: KILLED, oom: true }, ctx),
            Exceeded::Arguments => {
                let run = &mut self.container_mut(n).program;
                run.printed.add(at, &format!("exec {}: {}", overrun.program, overrun.exceeded));
                run.prints = true;
                self.ends_by(n, Ending { at, code: NOT_EXECUTED, oom: false }, ctx);
            }
            // A process was killed or a call has failed; the container's programs decide what follows.
            Exceeded::Work | Exceeded::Depth | Exceeded::Output | Exceeded::Files | Exceeded::Processes => {}
        }
    }
}

//! Invariants of CPU.
//!
//! Always: the pods of a node use no more CPU than it has, neither by their requests nor as the metrics server
//! measures it. Checked at most once per second.

use wavetank_engine::kernel::{Duration, Instant};

use super::sometimes::Sometimes;
use super::{Broken, Context, Held};

#[derive(Default)]
pub(super) struct Cpu {
    next: Instant,
}

impl Cpu {
    pub(super) fn check(&mut self, ctx: &Context<'_>, sometimes: &mut Sometimes) -> Held {
        if ctx.now < self.next {
            return Ok(());
        }
        self.next = ctx.now + Duration::from_secs(1);
        for (node, used) in ctx.world.cpu_by_node() {
            let cores = ctx.world.cores(node);
            if used > cores {
                let name = ctx.world.setup().nodes.get(node as usize).map_or("", |spec| &spec.name);
                let text = format!("its pods use {}m CPU, but it has only {}m", used / 1_000_000, cores / 1_000_000);
                return Err(Broken::new("no node gives more CPU than it has", name, text));
            }
            if used > cores / 10 * 9 {
                sometimes.count("a node short of CPU");
            }
        }
        Ok(())
    }
}

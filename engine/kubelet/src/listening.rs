//! When a container's program accepts connections on its ports.
//!
//! A program listens from some time after its container's start (`wavetank.dev/listens-after: 5s`, or
//! `wavetank.dev/listens-after.NAME` for one container; by default immediately) until it ends. On SIGTERM it stops
//! listening, unless it drains first (`wavetank.dev/drains: "true"`, or `wavetank.dev/drains.NAME`): then it listens
//! until it ends.
//!
//! Models: nothing of Kubernetes; it stands for the programs. `ports` says at which ports.

use super::Context;
use super::program::annotation_of;
use super::state::{Container, PodWorker, Run};
use kernel::{Duration, Instant};
use protocol::kubelet::PodEvent;
use protocol::kubelet::schedule::seconds;

/// Annotation with the time from a container's start until its program listens: `5s`.
pub const LISTENS_AFTER: &str = "wavetank.dev/listens-after";

/// Annotation by which a program listens between SIGTERM and its end: `true`.
pub const DRAINS: &str = "wavetank.dev/drains";

impl Container {
    /// Whether the program accepts connections at `now`: it runs, listens already, and has not got SIGTERM, or drains.
    pub(super) fn listens(&self, now: Instant) -> bool {
        matches!(self.run, Run::Running { .. })
            && !self.program.over
            && now >= self.program.listens
            && (self.program.signalled.is_none() || self.program.drains)
    }
}

impl PodWorker {
    /// Whether every regular container of the pod accepts connections at `now`. This changes only with events of the
    /// pod: when a program starts to listen, there is a [`PodEvent::Listening`].
    pub(crate) fn listening(&self, now: Instant) -> bool {
        !self.containers.is_empty() && self.containers.iter().all(|container| container.listens(now))
    }

    /// The n-th container's program has started: schedules the time at which it listens.
    pub(super) fn begin_listening(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        let meta = self.meta_of(n);
        let name = &self.locate(n).1.name;
        let image = &self.locate(n).1.image;
        let images = &ctx.setup.kubelet.images;
        let described = images.described_server(image).cloned();
        let after = annotation_of(meta, LISTENS_AFTER, name)
            .and_then(seconds)
            .or_else(|| Some(Duration::from_millis_f64(described.as_ref()?.ready * 1e3)))
            .unwrap_or_else(|| images.outline_of_own(image).map_or(Duration::ZERO, |outline| outline.listens_after));
        let drains = annotation_of(meta, DRAINS, name) == Some("true");
        let program = &mut self.container_mut(n).program;
        (program.listens, program.drains) = (program.begun + after, drains);
        program.described = described.filter(|_| ctx.setup.kubelet.image_programs);
        let number = program.number;
        if after > Duration::ZERO {
            ctx.after(after, self.uid, PodEvent::Listening(n as u16, number));
        }
    }
}

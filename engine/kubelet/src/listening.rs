//! When a container's program accepts connections on its ports.
//!
//! A program listens from some time after its container's start (`wavetank.dev/listens-after: 5s`, or
//! `wavetank.dev/listens-after.NAME` for one container; by default immediately) until it ends. On SIGTERM it stops
//! listening, unless it drains first (`wavetank.dev/drains: "true"`, or `wavetank.dev/drains.NAME`): then it listens
//! until it ends.
//!
//! Models: nothing of Kubernetes; it stands for the programs. Probes and traffic use it.

use k8s_openapi::api::core::v1 as api;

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

    /// Whether the pod accepts connections on `port` at `now`: the container that declares it, sidecars included, or
    /// any regular one if none does.
    pub(crate) fn listens_on(&self, port: i32, now: Instant) -> bool {
        let owners = self.owners(port);
        if owners.is_empty() {
            return self.containers.iter().any(|container| container.listens(now));
        }
        owners.into_iter().any(|n| self.locate(n).1.listens(now))
    }

    /// The containers that declare a port.
    pub(crate) fn owners(&self, port: i32) -> Vec<usize> {
        let spec = &self.pod().spec.api;
        let specs = spec.init_containers.iter().flatten().chain(&spec.containers).enumerate();
        let declares = |spec: &api::Container| spec.ports.iter().flatten().any(|it| it.container_port == port);
        specs.filter(|(_, spec)| declares(spec)).map(|(n, _)| n).collect()
    }

    /// The n-th container's program has started: schedules the time at which it listens.
    pub(super) fn begin_listening(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        let meta = self.meta_of(n);
        let name = &self.locate(n).1.name;
        let after = annotation_of(meta, LISTENS_AFTER, name).and_then(seconds).unwrap_or_else(|| {
            let image = &self.locate(n).1.image;
            ctx.setup.kubelet.images.outline_of_own(image).map_or(Duration::ZERO, |outline| outline.listens_after)
        });
        let drains = annotation_of(meta, DRAINS, name) == Some("true");
        let program = &mut self.container_mut(n).program;
        (program.listens, program.drains) = (program.begun + after, drains);
        let number = program.number;
        if after > Duration::ZERO {
            ctx.after(after, self.uid, PodEvent::Listening(n as u16, number));
        }
    }
}

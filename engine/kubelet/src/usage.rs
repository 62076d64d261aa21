//! Tells the metrics server when the usage of a pod changes, so that it need not ask pods at rest.
//!
//! Models: nothing of Kubernetes.

use super::Context;
use super::state::{Container, PodWorker, Run, Stage};
use kernel::{Duration, Instant};
use protocol::event::Event;
use protocol::metrics::{MetricsEvent, PodChange};

impl PodWorker {
    /// The start of the youngest running container, and whether the pod is ready.
    pub(super) fn at_work(&self) -> (Option<Instant>, bool) {
        let started = |container: &Container| match container.run {
            Run::Running { started, .. } if container.runs() => Some(started),
            _ => None,
        };
        let all = self.init_containers.iter().filter(|container| container.sidecar).chain(&self.containers);
        let ready = self.stage == Stage::Active && self.containers.iter().all(Container::ready);
        (all.filter_map(started).max(), ready)
    }

    pub(super) fn report_usage_change(&self, started: Option<Instant>, ready: bool, ctx: &mut Context<'_, '_>) {
        let change = PodChange { node: ctx.index, object: self.object.clone(), started, ready };
        ctx.out.after(Duration::ZERO, Event::MetricsServer(MetricsEvent::Changed(Box::new(change))));
    }
}

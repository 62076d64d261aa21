//! The container runtime as an operator on the node sees it: it can be stopped, and it knows the containers without
//! the API server.
//!
//! Containers go on without their runtime, but none starts or is removed. Models: kubernetes v1.36.2
//! pkg/kubelet/runtime.go (runtimeErrors), kubelet.go (syncLoop).
//! Left out, with the assumption `stopped-runtime`: probes while it is stopped.
//! Left out, in the limits as "the message about PLEG": the error that is added after three minutes.

use std::sync::Arc;

use super::admission::Offer;
use super::state::Stage;
use super::{Kubelet, pod_of, status};
use kernel::{Duration, Instant};
use objects::{Object, PodStatus};
use protocol::event::Effects;
use protocol::setup::Setup;

/// Time without an answer after which the runtime counts as down; Kubernetes: maxWaitForContainerRuntime.
const RUNTIME_TIMEOUT: Duration = Duration::from_secs(30);

impl Kubelet {
    /// Stops the runtime, or starts it. After a start the kubelet needs [`KubeletEvent::RuntimeBack`].
    ///
    /// [`KubeletEvent::RuntimeBack`]: super::KubeletEvent::RuntimeBack
    pub fn set_runtime(&mut self, runs: bool, now: Instant) {
        self.runtime_down = if runs { None } else { self.runtime_down.or(Some(now + RUNTIME_TIMEOUT)) };
    }

    /// Puts an image into the container runtime's store without a pull. Returns whether the image is new there.
    pub fn import_image(&mut self, image: &str, setup: &Setup, now: Instant) -> bool {
        let name = objects::pod_terms::with_tag(image);
        let is_new = !self.images.has(&name);
        self.images.add(&name, super::images::size(setup, image), None, now);
        is_new
    }

    pub fn runtime_runs(&self) -> bool {
        self.runtime_down.is_none()
    }

    pub(super) fn runtime_back(&mut self, setup: &Setup, out: &mut Effects) {
        self.handle_missed_events(setup, out);
    }

    /// The pods that the runtime has, each with the present state of its containers.
    pub fn pods_in_runtime(&self) -> Vec<Object> {
        let there = self.pods.values().filter(|worker| worker.sandbox || worker.stage >= Stage::Terminating);
        let pods = there.map(|worker| {
            // The runtime also knows the exits that no sync has seen.
            let mut worker = worker.clone();
            (0..worker.first_ephemeral()).for_each(|n| worker.container_mut(n).see_exit());
            let (worker, first_regular) = (&worker, worker.init_containers.len());
            let mut pod = pod_of(&worker.object).clone();
            pod.status = PodStatus {
                phase: super::phase::of(worker),
                start_time: worker.admitted,
                init_containers: status::statuses(worker, 0..first_regular),
                containers: status::statuses(worker, first_regular..worker.first_ephemeral()),
                ..PodStatus::default()
            };
            Object::Pod(pod)
        });
        pods.collect()
    }

    /// Takes the capacity for the next process from the node's description.
    pub(crate) fn reset_offer(&mut self, setup: &Setup) {
        if let Some(spec) = setup.nodes.get(self.index as usize) {
            self.offer = Arc::new(Offer::of(spec, &setup.kubelet));
        }
    }
}

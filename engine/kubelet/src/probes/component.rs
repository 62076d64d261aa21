//! Probes of the control plane's containers, which the components answer.
//!
//! A healthy component passes its probes without events. The kubelet sends them from the moment at which the world
//! doubts the component, until an answer says that it is healthy again.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/prober/prober.go, for the probes of
//! cmd/kubeadm/app/util/staticpod/utils.go.

use std::net::Ipv4Addr;

use k8s_openapi::api::core::v1 as api;
use kernel::Duration;
use protocol::component_probe::{ComponentProbe, ProbeGet};
use protocol::event::Event;
use protocol::inside::InsideEvent;
use protocol::kubelet::{Outcome, PodEvent, ProbeKind};
use protocol::process::Process;
use protocol::setup::Setup;

use super::{answers, path_of, scheme};
use crate::Context;
use crate::components::read_flag;
use crate::state::{Component, PodWorker};

/// The port at which a component serves its health checks.
fn find_port(process: Process, container: &api::Container) -> &str {
    let of_metrics = || read_flag(container, "listen-metrics-urls")?.split(',').next()?.rsplit(':').next();
    let secure = || read_flag(container, "secure-port");
    match process {
        Process::Etcd(_) => of_metrics().map_or("2379", |port| port.trim_end_matches('/')),
        Process::ApiServer(_) => secure().unwrap_or("6443"),
        Process::ControllerManager(_) => secure().unwrap_or("10257"),
        _ => secure().unwrap_or("10259"),
    }
}

/// Whether the `host` of a probe is a machine of the control plane.
fn reaches_control_plane(probe: &api::Probe, setup: &Setup) -> bool {
    let of_get = probe.http_get.as_ref().map(|get| &get.host);
    let host = of_get.or(probe.tcp_socket.as_ref().map(|tcp| &tcp.host));
    let Some(address) = host.and_then(|host| host.as_deref()?.parse::<Ipv4Addr>().ok()) else { return true };
    address.is_loopback()
        || address.is_unspecified()
        || (0..setup.control_planes()).any(|node| setup.node_ip(node) == address)
}

impl PodWorker {
    /// Whether a probe of the n-th container is sent to its component.
    pub(super) fn asks_component(&self, n: usize, which: ProbeKind) -> bool {
        self.locate(n).1.probes.as_deref().is_some_and(|probes| probes.health.is_doubted[which as usize])
    }

    /// Whether a readiness probe has been sent to the pod's component, and has no result yet.
    pub(crate) fn awaits_answer_of_component(&mut self) -> bool {
        let which = ProbeKind::Readiness;
        (0..self.first_ephemeral()).any(|n| self.asks_component(n, which) && self.is_under_way(n, which))
    }

    /// The component in the n-th container may fail its probes from now on.
    pub(crate) fn doubt_component(&mut self, n: usize, kubelet_runs: bool, ctx: &mut Context<'_, '_>) {
        let Some(probes) = self.probes(n) else { return };
        if std::mem::replace(&mut probes.health.is_doubted, [true; 3]) != [true; 3] && kubelet_runs {
            self.plan_all(n, ctx);
        }
    }

    pub(super) fn ask_component(&mut self, n: usize, which: ProbeKind, ctx: &mut Context<'_, '_>) -> Option<()> {
        let Component::Of(reported) = self.component else { return None };
        let spec = self.spec_of(n)?;
        let probe = which.of(spec)?;
        let asked = probe.http_get.as_ref().map(|get| &get.port).or(probe.tcp_socket.as_ref().map(|tcp| &tcp.port));
        let describe = |get| ProbeGet { is_tls: scheme::uses_tls(probe), path: path_of(get).into() };
        let question = ComponentProbe {
            process: reported.process,
            which,
            misses_port: asked.is_some_and(|port| answers::port(port, spec) != find_port(reported.process, spec)),
            request: probe.http_get.as_ref().map(describe),
            timeout: answers::limit(probe),
            has_waited: false,
        };
        // A probe of any other host gets no answer, and times out.
        if reaches_control_plane(probe, ctx.setup) {
            ctx.out.after(Duration::ZERO, Event::Inside(Box::new(InsideEvent::Probe(question))));
        }

        let prober = self.probes(n)?.get(which)?;
        prober.answer = None;
        prober.waits = true;
        Some(())
    }

    /// `is_healthy`: whether further probes of this kind will succeed as well.
    pub(crate) fn take_component_answer(
        &mut self,
        n: usize,
        which: ProbeKind,
        outcome: &Outcome,
        is_healthy: bool,
        ctx: &mut Context<'_, '_>,
    ) {
        let Some(probes) = self.probes(n) else { return };
        let Some(prober) = probes.get(which).filter(|prober| prober.waits) else { return };
        prober.answer = Some(outcome.clone());
        probes.health.is_doubted[which as usize] = !is_healthy;
        ctx.after(Duration::ZERO, self.uid, PodEvent::Probe(n as u16, which));
    }
}

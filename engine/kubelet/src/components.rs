//! Containers that run a component of the cluster: the control plane's static pods, and kube-proxy.
//!
//! A component is simulated as a process of its own. The kubelet reports what happens to its container, and the process
//! starts, gets SIGTERM and ends with it. In the other direction, a process that ends by itself ends its container
//! ([`Override::Exits`](protocol::kubelet::Override)).
//!
//! Models: nothing of Kubernetes; it is what the container runtime does with the program.

use super::Kubelet;
use super::state::{Component, PodWorker, Reported, Run, START_ERROR};
use super::static_pods::is_static;
use k8s_openapi::api::core::v1 as api;
use kernel::{Duration, Instant};
use objects::{Name, Pod, Uid};
use protocol::distribution::{ContainerStep, KUBE_PROXY};
use protocol::event::{Effects, Event};
use protocol::process::Process;
use protocol::setup::Setup;

/// The name of the component that a pod runs.
fn component_of(pod: &Pod) -> Option<&str> {
    if &*pod.meta.namespace != "kube-system" {
        return None;
    }
    if is_static(pod) {
        return pod.meta.labels.get("component").map(|name| &**name);
    }
    let daemon = pod.meta.controller().is_some_and(|owner| &*owner.kind == "DaemonSet");
    (daemon && pod.meta.labels.get("k8s-app").is_some_and(|app| &**app == KUBE_PROXY)).then_some(KUBE_PROXY)
}

/// The last value that a container's command gives a flag.
pub(super) fn read_flag<'a>(container: &'a api::Container, name: &str) -> Option<&'a str> {
    let words = container.command.iter().chain(&container.args).flatten();
    let flags = words.filter_map(|word| word.strip_prefix("--")?.split_once('='));
    flags.rev().find(|(flag, _)| flag.replace('_', "-") == name).map(|(_, value)| value)
}

impl PodWorker {
    fn component(&mut self, node: u32, setup: &Setup) -> Option<Reported> {
        if let Component::Undetermined = self.component {
            let process = component_of(self.pod()).and_then(|name| setup.process_of(node, name));
            let of = |process| Component::Of(Reported { process, run: None, signalled: false });
            self.component = process.map_or(Component::None, of);
        }
        if let Component::Of(reported) = self.component { Some(reported) } else { None }
    }

    /// The command of the n-th container, if that is to run a component of the control plane and names another program.
    /// The images of the components have no others.
    pub(super) fn misspelt_component(&self, n: usize, node: u32, setup: &Setup) -> Option<&str> {
        let pod = Some(self.pod()).filter(|pod| setup.like.is_some() && is_static(pod))?;
        let name = component_of(pod).filter(|name| setup.process_of(node, name).is_some())?;
        let command = self.spec_of(n).filter(|_| n == self.init_containers.len())?.command.as_ref()?.first()?;
        (command.strip_prefix("/usr/local/bin/").unwrap_or(command) != name).then_some(command)
    }

    /// Reports changes of the container since the last report, if it runs a component.
    pub(super) fn report_component(&mut self, node: u32, setup: &Setup, out: &mut Effects) {
        let Some(before) = self.component(node, setup) else { return };
        let Some(container) = self.containers.first() else { return };
        let runs = matches!(container.run, Run::Running { .. }) && !container.program.over && !self.reported.is_gone();
        let runs = runs && !container.program.message.starts_with(START_ERROR);
        let run = runs.then_some(container.program.number);
        let signalled = runs && container.program.signalled.is_some();
        let mut report = |step| out.after(Duration::ZERO, Event::Component(before.process, step));
        if run != before.run {
            before.run.is_some().then(|| report(ContainerStep::Ended));
            run.is_some().then(|| report(ContainerStep::Started));
        }
        if signalled && !(before.signalled && run == before.run) {
            report(ContainerStep::Signalled);
        }
        self.component = Component::Of(Reported { run, signalled, ..before });
    }
}

impl Kubelet {
    /// Adds lines to the log of the container that runs a process.
    pub fn print(&mut self, process: Process, text: &str, now: Instant) {
        let runs = |worker: &&mut PodWorker| matches!(worker.component, Component::Of(of) if of.process == process);
        for worker in self.pods.values_mut().filter(runs) {
            let container = worker.containers.first_mut();
            let container = container.filter(|it| matches!(it.run, Run::Running { .. }) && !it.program.over);
            if let Some(container) = container {
                container.program.printed.add(now, text);
            }
        }
    }

    /// Lets the container of a component run another process from now on.
    pub fn replace_component(&mut self, old: Process, new: Process) {
        for worker in self.pods.values_mut() {
            if let Component::Of(reported) = &mut worker.component
                && reported.process == old
            {
                reported.process = new;
            }
        }
    }

    /// The pod whose container runs a process, and the container's name.
    pub fn pod_of(&self, process: Process) -> Option<(Uid, Name)> {
        let runs = |worker: &&PodWorker| matches!(worker.component, Component::Of(of) if of.process == process);
        // While a pod is being replaced, the newer one counts.
        let pods = self.pods.values().filter(runs);
        let pod = pods.max_by_key(|worker| worker.containers.first().map(|container| container.program.number))?;
        Some((pod.uid, pod.containers.first()?.name.clone()))
    }
}

//! Processes that run in pods: the control plane's static pods and kube-proxy's DaemonSet, in clusters that have them.
//!
//! Such a process starts and ends with its container, and the kubelet restarts it with its back-off. When the process
//! ends by itself or by a fault, its container exits. While a fault keeps a process down, each new container exits at
//! once, as in a crash loop; if the fault is a SIGTERM, the manifest is moved out of the static pod directory instead.

use std::sync::Arc;

use super::World;
use super::component_logs::ComponentLogs;
use kernel::out::RecordId;
use kubelet::program_override::{Override, ProgramOverride};
use kubelet::{KubeletEvent, read_static_pod};
use objects::{Key, Kind, Name};
use protocol::assumption::{AssumptionKind, object_name};
use protocol::distribution::{ContainerStep, KUBE_PROXY};
use protocol::event::Event;
use protocol::process::{Ending, Process};

/// Exit code of a container whose program a fault keeps down.
const KILLED: i32 = 137;

impl World {
    /// Whether the process runs in a pod, so that a kubelet starts it.
    pub fn runs_in_pod(&self, process: Process) -> bool {
        self.setup.like.is_some() && self.setup.pod_of(process).is_some()
    }

    /// The manifests of the static pods with which a node of the control plane starts.
    pub fn control_plane_manifests(&self, node: u32) -> Vec<serde_json::Value> {
        if node < self.setup.control_planes() { crate::bootstrap::static_pods(&self.setup, node) } else { Vec::new() }
    }

    /// Writes the manifests of the control plane's static pods.
    pub(super) fn write_static_pods(&mut self) {
        for node in 0..self.setup.control_planes() {
            let manifests = crate::bootstrap::static_pods(&self.setup, node);
            let Some(kubelet) = self.kubelets.get_mut(node as usize) else { return };
            for manifest in manifests {
                let pod = read_static_pod(&manifest).unwrap_or_else(|error| panic!("{error}: {manifest}"));
                let file = format!("{}.yaml", pod.metadata.name.as_deref().unwrap_or_default());
                kubelet.put_file(&file.into(), &pod);
            }
        }
    }

    /// A kubelet reports the container of a component.
    pub(super) fn component_event(&mut self, process: Process, step: ContainerStep, cause: RecordId) {
        if matches!(step, ContainerStep::Started) {
            self.doubt_restarted_container(process);
        }
        match step {
            ContainerStep::Started if self.faults.keep_down(process) => self.exit_container(process, KILLED),
            ContainerStep::Started if !self.meet_start_problem(process) => {}
            ContainerStep::Started => {
                ComponentLogs::of(self).log_start(process);
                self.start_because(process, cause);
            }
            ContainerStep::Signalled => {
                // An API server's container waits for its process, which a wrong flag may have kept from starting.
                if !self.terminate(process) && matches!(process, Process::ApiServer(_)) {
                    self.exit_container(process, 0);
                }
            }
            ContainerStep::Ended => {
                self.end_hanging(process);
                if self.is_running(process) {
                    self.end(process, Ending::Killed, cause);
                }
            }
        }
    }

    /// A process has ended: its container, if there is one, exits.
    pub(super) fn container_of_ended(&mut self, process: Process, how: Ending) {
        if self.setup.like.is_some() {
            ComponentLogs::of(self).log_end(process, how);
            match how {
                Ending::OutOfMemory => self.exhaust_machine(process),
                _ => self.exit_container(process, how.code().unwrap_or(0)),
            }
        }
    }

    /// A static pod has no memory limit, so it is its machine that has run out. The kernel kills it last.
    fn exhaust_machine(&mut self, process: Process) {
        let Some((node, _)) = self.setup.pod_of(process) else { return };
        let others: Vec<_> =
            self.kubelets.get(node as usize).into_iter().flat_map(|it| it.pods_killed_first()).collect();
        for pod in others {
            self.override_program(node, ProgramOverride { pod, container: None, what: Override::RunsOutOfMemory });
        }
        self.override_component(process, Override::RunsOutOfMemory);
        let name = Key::new("", &self.setup.nodes[node as usize].name);
        self.report_assumption(AssumptionKind::NodeMemory.about(object_name(Kind::Node, &name)));
    }

    pub(super) fn exit_container(&mut self, process: Process, code: i32) {
        self.override_component(process, Override::Exits(code));
    }

    pub(super) fn override_component(&mut self, process: Process, what: Override) {
        let Some((node, _)) = self.setup.pod_of(process) else { return };
        let Some((pod, name)) = self.kubelets.get(node as usize).and_then(|kubelet| kubelet.pod_of(process)) else {
            return;
        };
        self.override_program(node, ProgramOverride { pod, container: Some(name), what });
    }

    /// Stops a process that a fault keeps down. With SIGTERM, a static pod's manifest is moved away.
    pub(super) fn take_component_down(&mut self, process: Process, gently: bool) {
        if !(gently && self.move_manifest(process, true)) {
            self.end_hanging(process);
            if gently {
                self.terminate(process)
            } else {
                self.kill(process)
            };
        }
    }

    /// Lets the kubelet start a process again without waiting for its back-off.
    pub(super) fn bring_component_up(&mut self, process: Process) {
        if !self.move_manifest(process, false) {
            self.override_component(process, Override::Restarts);
        }
    }

    /// Moves the manifest of a process out of its node's static pod directory, or back. False if it is not there.
    fn move_manifest(&mut self, process: Process, away: bool) -> bool {
        match self.setup.pod_of(process) {
            Some((node, component)) if component != KUBE_PROXY => {
                self.move_static_pod(node, &format!("{component}.yaml").into(), away)
            }
            _ => false,
        }
    }

    /// Moves a manifest out of a node's static pod directory, or back into it. False if there is nothing to move.
    pub fn move_static_pod(&mut self, node: u32, file: &Name, away: bool) -> bool {
        let moved = self.kubelets.get_mut(node as usize).is_some_and(|kubelet| kubelet.move_file(file, away));
        if moved {
            self.now_at(Event::Kubelet(node, KubeletEvent::Directory), self.cause);
        }
        moved
    }

    /// The processes in pods on a machine that lost power have ended with it.
    pub(super) fn components_lose_machine(&mut self, node: u32) {
        if self.setup.like.is_none() {
            return;
        }
        let setup = Arc::clone(&self.setup);
        let here = |process: &Process| setup.pod_of(*process).is_some_and(|(place, _)| place == node);
        let all: Vec<Process> = self.process_list().filter(here).collect();
        for process in all {
            self.end_hanging(process);
            self.kill(process);
        }
    }
}

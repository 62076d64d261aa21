//! Events of machines other than power failures: resource pressure, graceful shutdown, static pod manifests, image
//! registries.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Pod;

use super::World;
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant};
use kubelet::shutdown::POWER_OFF;
use kubelet::{Amount, Kubelet, KubeletEvent, Signal};
use objects::Name;
use protocol::event::{Event, Queued};
use protocol::image_registry::Registries;
use protocol::machines::MachineOrder;
use protocol::process::Process;

/// The state of a machine after its shutdown.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum AfterIt {
    Off,
    Boot,
}

impl World {
    pub fn registries_mut(&mut self) -> &mut Registries {
        &mut self.registries
    }

    /// Sets a node's available resources, without the effects of its pods and images; an empty map ends the pressure.
    /// False if there is no such node.
    pub fn set_pressure(&mut self, node: u32, left: &BTreeMap<Signal, Amount>) -> bool {
        let Some(kubelet) = self.kubelets.get_mut(node as usize) else { return false };
        kubelet.machine_causes().pressure = Some(self.cause);
        kubelet.press(left, self.own_setups.of(Process::Kubelet(node), &self.setup), self.now);
        self.now_at(Event::Kubelet(node, KubeletEvent::Pressed), self.cause);
        true
    }

    /// Shuts a node down gracefully. Its kubelet ends the pods if it is configured to; then the machine is off until
    /// its kubelet is started. False if the node does not exist, or its kubelet does not run.
    pub fn shut_down(&mut self, node: u32) -> bool {
        if !self.is_running(Process::Kubelet(node)) {
            return false;
        }
        let grace = self.own_setups.of(Process::Kubelet(node), &self.setup).kubelet.shutdown_grace;
        let Some(boot) = self.kubelets.get(node as usize).map(Kubelet::boots) else { return false };
        if grace == Duration::ZERO {
            self.powers_off(node);
        } else if self.faults.going_off.insert(node, AfterIt::Off).is_none() {
            self.now_at(Event::Kubelet(node, KubeletEvent::Shutdown), self.cause);
            let off = Queued::to_any(Event::PowerOff(node, boot), self.cause);
            self.push(self.now + grace + POWER_OFF, Endpoint::Outside, off);
        }
        true
    }

    /// The provider of the machines accepts an order that takes until `at`.
    pub(super) fn take_order(&mut self, order: MachineOrder, at: Instant, from: Endpoint, cause: RecordId) {
        if let MachineOrder::Boot(machine, _) = &order {
            self.ordered.push((machine.name.clone(), self.now));
        }
        self.push(at, from, Queued::to_any(Event::Machine(order), cause));
    }

    pub fn ordered_machines(&self) -> &[(Name, Instant)] {
        &self.ordered
    }

    /// The provider of the machines carries out an order.
    pub(super) fn ordered(&mut self, order: MachineOrder, cause: RecordId) {
        match order {
            MachineOrder::Boot(spec, _) => drop(self.join_node(*spec, cause)),
            MachineOrder::Terminate(name) => {
                if let Some(node) = self.setup.nodes.iter().position(|spec| spec.name == name) {
                    self.powers_off(node as u32);
                }
            }
        }
    }

    /// Machines that are shutting down.
    pub fn going_off(&self) -> impl Iterator<Item = u32> + '_ {
        self.faults.going_off.keys().copied()
    }

    /// How often a node's machine has lost power or shut down; `None` if there is no such node.
    pub fn boots(&self, node: u32) -> Option<u32> {
        self.kubelets.get(node as usize).map(Kubelet::boots)
    }

    /// Boots a machine after its present shutdown. False if it is not shutting down.
    pub fn boot_after_shutdown(&mut self, node: u32) -> bool {
        self.faults.going_off.get_mut(&node).map(|then| *then = AfterIt::Boot).is_some()
    }

    /// A shutdown ends, unless the machine was booted meanwhile.
    pub(super) fn shut_down_done(&mut self, node: u32, boot: u32) {
        if self.kubelets.get(node as usize).is_some_and(|kubelet| kubelet.boots() == boot) {
            let then = self.faults.going_off.get(&node).copied();
            self.powers_off(node);
            if then == Some(AfterIt::Boot) {
                self.up_again(Process::Kubelet(node));
            }
        }
    }

    /// A kubelet has ended: if its machine is shutting down, the shutdown no longer waits for it.
    pub(super) fn shutdown_continues(&mut self, node: u32) {
        if self.faults.going_off.contains_key(&node)
            && let Some(boot) = self.boots(node)
        {
            let off = Queued::to_any(Event::PowerOff(node, boot), self.cause);
            self.push(self.now + POWER_OFF, Endpoint::Outside, off);
        }
    }

    /// The processes and pods of a machine that lost power no longer hang.
    pub(super) fn resume_hanging_on(&mut self, node: u32) {
        self.end_hanging(Process::Kubelet(node));
        self.end_hanging(Process::Proxy(node));
        if !self.packets.path().pod_faults.active.is_empty() {
            let name = self.setup.nodes[node as usize].name.clone();
            self.mended(|part| part.find_frozen_node() == Some(&name));
        }
    }

    fn powers_off(&mut self, node: u32) {
        self.supervise(Process::Kubelet(node), false);
        self.lose_power(node);
        self.resume_hanging_on(node);
    }

    /// Stops the container runtime of a node, or starts it. Its containers go on meanwhile.
    pub fn set_runtime(&mut self, node: u32, runs: bool) {
        self.wake_status(node);
        let Some(kubelet) = self.kubelets.get_mut(node as usize) else { return };
        kubelet.machine_causes().runtime = Some(self.cause);
        kubelet.set_runtime(runs, self.now);
        if runs {
            self.now_at(Event::Kubelet(node, KubeletEvent::RuntimeBack), self.cause);
        }
    }

    /// Puts an image on a node without a pull, as `kind load` does. Returns whether the image is new there.
    pub fn import_image(&mut self, node: u32, image: &str) -> bool {
        self.wake_status(node);
        self.kubelets.get_mut(node as usize).is_some_and(|kubelet| kubelet.import_image(image, &self.setup, self.now))
    }

    /// Writes a manifest to a node's static pod directory, or moves it away. False if there is no such node, or no such
    /// file to move.
    pub fn set_static_pod(&mut self, node: u32, file: &Name, pod: Option<&Pod>) -> bool {
        let Some(pod) = pod else { return self.move_static_pod(node, file, true) };
        let Some(kubelet) = self.kubelets.get_mut(node as usize) else { return false };
        kubelet.put_file(file, pod);
        self.now_at(Event::Kubelet(node, KubeletEvent::Directory), self.cause);
        true
    }
}

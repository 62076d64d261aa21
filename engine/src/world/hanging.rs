//! Processes that hang: they keep their memory and connections, but do nothing (SIGSTOP, swapping, a virtual machine
//! being migrated).
//!
//! Events for a hanging process are queued, including its timers, and handled at once when it continues. Others notice
//! only its silence: leases expire, requests get no response, keepalives close connections.
//!
//! Left out, in the limits as "A component that hangs": watches that the API server closes because their client reads
//! nothing; a liveness probe where the control plane has no pods.

use std::collections::BTreeMap;

use super::World;
use super::active_faults::Target;
use super::balancer::Router;
use super::causes::Recorder;
use apiserver::ApiServerEvent;
use apiserver::etcd_client::KEEPALIVE;
use etcd::EtcdEvent;
use kernel::Endpoint;
use kernel::out::RecordId;
use protocol::event::{Event, Queued};
use protocol::process::Process;

pub(super) type Hanging = BTreeMap<Process, Hung>;

#[derive(Clone, Debug, Default)]
pub(super) struct Hung {
    /// Events for it since then, in order.
    held: Vec<Queued>,
    /// The cause of a SIGTERM that the process received while it hung.
    terminated: Option<RecordId>,
}

impl World {
    /// SIGSTOP: the process stops handling events. False if it does not run, or hangs already.
    pub fn hang(&mut self, process: Process) -> bool {
        if !self.is_running(process) || self.is_hanging(process) {
            return false;
        }
        self.disturb_process(process);
        self.hanging.insert(process, Hung::default());
        self.ask_packet_path(|path, cluster, _| path.api_server_changed(process, cluster));
        if let Process::ApiServer(server) = process {
            Router::of(self).all_expect_silence(server);
        }
        if let Process::Etcd(member) = process {
            self.disturb_members();
            for server in 0..self.apiservers.len() as u8 {
                let event = Event::ApiServer(server, ApiServerEvent::Silent(member));
                self.push(self.now + KEEPALIVE, Endpoint::Outside, Queued::to_any(event, self.cause));
            }
        }
        true
    }

    /// SIGCONT: the process continues, and handles at once what has arrived meanwhile. False if it does not hang.
    pub fn resume(&mut self, process: Process) -> bool {
        let Some(hung) = self.hanging.remove(&process) else { return false };
        let cause = self.find_release(&[Target::Hangs(process)]);
        self.because(cause, |world| world.catch_up(process, hung));
        true
    }

    fn catch_up(&mut self, process: Process, hung: Hung) {
        self.disturb_process(process);
        self.ask_packet_path(|path, cluster, _| path.api_server_changed(process, cluster));
        if matches!(process, Process::Etcd(_)) {
            self.disturb_members();
        }
        for mut queued in hung.held {
            let obstacle = self.cause;
            Recorder::of(self).record_delay(&mut queued, obstacle);
            self.handle(queued);
        }
        if let Some(cause) = hung.terminated {
            self.because(cause, |world| world.terminate(process));
        }
    }

    pub fn is_hanging(&self, process: Process) -> bool {
        !self.hanging.is_empty() && self.hanging.contains_key(&process)
    }

    /// Queues an event for a hanging process; otherwise returns it.
    pub(super) fn hold_up(&mut self, event: Event, cause: RecordId, incarnation: u32) -> Option<Event> {
        if self.hanging.is_empty() {
            return Some(event);
        }
        // Containers and the container runtime continue without their kubelet.
        let goes_on = matches!(&event, Event::Kubelet(_, event) if event.of_the_runtime());
        match Process::at(event.receiver()).and_then(|process| self.hanging.get_mut(&process)) {
            Some(hung) if !goes_on => {
                hung.held.push(Queued { event, cause, incarnation });
                None
            }
            _ => Some(event),
        }
    }

    /// SIGTERM for a hanging process, which it handles when it continues. False if it does not hang.
    pub(super) fn stop_later(&mut self, process: Process) -> bool {
        match self.hanging.get_mut(&process) {
            Some(hung) => hung.terminated = Some(self.cause),
            None => return false,
        }
        true
    }

    /// A hanging process is killed: returns the events that were queued for it.
    pub(super) fn take_held(&mut self, process: Process) -> Vec<Queued> {
        self.hanging.remove(&process).map(|hung| hung.held).unwrap_or_default()
    }

    /// The events queued for a hanging process.
    pub(super) fn held_up(&self, process: Process) -> impl Iterator<Item = &Event> {
        self.hanging.get(&process).into_iter().flat_map(|hung| &hung.held).map(|queued| &queued.event)
    }

    pub(super) fn some_member_hangs(&self) -> bool {
        some_member_hangs(&self.hanging)
    }

    /// The etcd members have to simulate heartbeats again.
    fn disturb_members(&mut self) {
        (0..self.etcd.len() as u8).for_each(|member| self.etcd_event(member, EtcdEvent::Disturbed));
    }
}

#[inline]
pub(super) fn some_member_hangs(hanging: &Hanging) -> bool {
    !hanging.is_empty() && hanging.keys().any(|process| matches!(process, Process::Etcd(_)))
}

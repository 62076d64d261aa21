//! Processes that take their time to stop, and those that start again once they have stopped.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/server/genericapiserver.go (RunWithContext); etcd v3.6
//! server/etcdserver/bootstrap.go (ForceNewCluster).

use std::collections::BTreeSet;

use apiserver::{ApiServer, ApiServerEvent};
use kernel::out::RecordId;
use kernel::{Duration, Endpoint};
use protocol::event::{Event, Queued};
use protocol::process::{Ending, Process};

use super::World;

/// The interval in which a restart looks whether its process has ended.
const POLL: Duration = Duration::from_millis(100);

/// The processes that start again as soon as they have ended.
pub(super) type Restarts = BTreeSet<Process>;

impl World {
    /// Sends SIGTERM to a process. It starts again when it has ended; if it has a pod, its kubelet sees to that.
    pub fn restart_gently(&mut self, process: Process) {
        if self.terminate(process) && !self.runs_in_pod(process) {
            self.end_idle_shutdown(process);
            self.restart_after_end(process);
        }
    }

    pub(super) fn restart_after_end(&mut self, process: Process) {
        if self.restarts.insert(process) {
            self.push(self.now + POLL, Endpoint::Outside, Queued::to_any(Event::StartAgain(process), self.cause));
        }
    }

    pub(super) fn start_again(&mut self, process: Process, cause: RecordId) {
        if !self.restarts.remove(&process) || self.faults.keep_down(process) {
            return;
        }
        self.because(cause, |world| world.end_idle_shutdown(process));
        if self.is_running(process) {
            self.because(cause, |world| world.restart_after_end(process));
        } else {
            self.start_because(process, cause);
        }
    }

    /// Whether a process has got SIGTERM, and has not ended yet.
    pub fn is_shutting_down(&self, process: Process) -> bool {
        matches!(process, Process::ApiServer(number) if self.apiservers[usize::from(number)].is_shutting_down())
    }

    /// Sends SIGTERM to an API server. A second signal changes nothing.
    pub(super) fn begin_shutdown(&mut self, number: u8) {
        let process = Process::ApiServer(number);
        if !self.is_shutting_down(process) {
            self.processes.stop(process);
            self.now_at(Event::ApiServer(number, ApiServerEvent::BeginShutdown), self.cause);
        }
    }

    /// Ends an API server that is to start again, if it has no pod and waits only for its watches. A real successor
    /// would bind the free port while the old process still runs, but a replica has only one process here.
    pub(super) fn end_idle_shutdown(&mut self, process: Process) {
        if let Process::ApiServer(number) = process
            && self.apiservers.get(usize::from(number)).is_some_and(ApiServer::awaits_only_watches)
            && !self.runs_in_pod(process)
            && !self.is_hanging(process)
        {
            self.end(process, Ending::Terminated, self.cause);
        }
    }

    /// Follows `--force-new-cluster` before a member of etcd starts. False if the member ends at once.
    pub(super) fn prepare_member(&mut self, member: u8) -> bool {
        let process = Process::Etcd(member);
        if self.own_setups.of(process, &self.setup).flags.forces_new_cluster {
            self.force_new_cluster(member);
        } else if self.is_forced_out(member) {
            self.exit_container(process, 0);
            return false;
        }
        true
    }

    fn force_new_cluster(&mut self, member: u8) {
        let Some(state) = self.etcd.get_mut(usize::from(member)) else { return };
        state.force_new_cluster();
        for other in (0..self.etcd.len() as u8).filter(|other| *other != member) {
            if self.is_forced_out(other) {
                self.kill(Process::Etcd(other));
            }
        }
    }

    /// Whether a member belongs to a cluster that has gone on without it. It ends when it learns that.
    fn is_forced_out(&self, member: u8) -> bool {
        let lacks_it = |other: &&etcd::Member<_>| other.was_forced() && other.store().members().get(member).is_none();
        let is_founder =
            self.etcd.get(usize::from(member)).is_some_and(|it| it.store().members().get(member).is_some());
        is_founder && self.etcd.iter().filter(lacks_it).any(|it| !self.in_different_clusters(member, it.number()))
    }
}

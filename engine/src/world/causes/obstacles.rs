//! What blocks the messages between two processes now.
//!
//! An obstacle stops all messages. Of several obstacles on one path the oldest counts, because the later ones have
//! changed nothing. Of several paths the one that was blocked last counts.

use super::{Explainer, Explanation, keep_only};
use crate::world::active_faults::Target;
use etcd::AlarmKind;
use kernel::Endpoint;
use kernel::out::RecordId;
use protocol::process::Process;

impl Explainer<'_> {
    /// Why a process does nothing: its end, its closed port, or the fault that makes it hang.
    pub(super) fn find_halt(&self, process: Process) -> Option<RecordId> {
        let is_closed = matches!(process, Process::ApiServer(n) if self.apiservers[usize::from(n)].has_closed_port());
        if self.health.is_running(process) && !is_closed {
            return self.faults.find_record(&Target::Hangs(process));
        }
        // The fault that has ended the process may be over, while a later fault keeps the process down.
        let held_down = Target::list_stops(process).iter().filter_map(|target| self.faults.find_record(target)).min();
        self.causes.ends.get(&process).copied().max(held_down)
    }

    /// The fault that cuts a link in either direction.
    pub(super) fn find_cut(&self, one: Endpoint, other: Endpoint) -> Option<RecordId> {
        pick_oldest([Target::Cut(one, other), Target::Cut(other, one)].map(|target| self.faults.find_record(&target)))
    }

    /// Why a process does not answer a client.
    pub(super) fn find_obstacle_to(&self, client: Endpoint, process: Process) -> Option<RecordId> {
        pick_oldest([self.find_halt(process), self.find_cut(client, process.endpoint())])
    }

    /// Why an API server does not answer the balancer, or has got SIGTERM.
    pub(super) fn find_obstacle_to_port(&self, server: u8) -> Option<RecordId> {
        let process = Process::ApiServer(server);
        let stop = self.faults.find_record(&Target::Down(process));
        self.find_obstacle_to(Endpoint::Outside, process).or(stop)
    }

    /// Why a server has failed a check of the balancer.
    pub(super) fn explain_failed_check(&self, server: u8) -> Explanation {
        let obstacle = self.find_obstacle_to_port(server).or_else(|| self.find_obstacle_to_storage(server));
        let mut path = vec![Process::ApiServer(server)];
        path.extend((0..self.etcd.len() as u8).map(Process::Etcd));
        let place = Endpoint::ApiServer(server);
        let links = [Target::Link(Endpoint::Outside, place), Target::Link(place, Endpoint::Outside)];
        let slow_link = pick_oldest(links.map(|link| self.faults.find_record(&link)));
        Explanation::of_timeout(obstacle, slow_link.or_else(|| self.find_slowdown(&path)))
    }

    /// Why an API server cannot write to etcd.
    pub(super) fn find_obstacle_to_storage(&self, server: u8) -> Option<RecordId> {
        let used = self.apiservers.get(usize::from(server))?.member_for_leases();
        let find = |member: u8| {
            let is_full = self.etcd.get(usize::from(member))?.store().members().alarmed(AlarmKind::NoSpace);
            let alarm = if is_full { self.causes.elections.alarm } else { None };
            let silence = self.find_obstacle_to(Endpoint::ApiServer(server), Process::Etcd(member));
            pick_oldest([alarm, silence, self.find_lack_of_leader(member)])
        };
        // An edited manifest may name other members.
        match self.setup.local_member(server).filter(|local| used.is_none_or(|used| used == *local)) {
            Some(member) => find(member),
            None => find_obstacle_on_paths(used, self.etcd.len(), find),
        }
    }

    /// Why a process cannot write through the API servers.
    pub(super) fn find_obstacle_to_writes(&self, process: Process) -> Option<RecordId> {
        let client = process.endpoint();
        let find = |server: u8| {
            pick_oldest([
                self.find_obstacle_to(client, Process::ApiServer(server)),
                self.find_obstacle_to_storage(server),
            ])
        };
        let on_the_way = match self.setup.local_server(client) {
            Some(server) => find(server),
            None => find_obstacle_on_paths(self.server_of(client), self.apiservers.len(), find),
        };
        pick_oldest([self.find_halt(process), on_the_way])
    }

    /// The fault that slows down the processes on a path or the links between them, if there is only one such fault.
    pub(super) fn find_slowdown(&self, path: &[Process]) -> Option<RecordId> {
        let mut targets = Vec::new();
        for process in path {
            targets.push(Target::Cpu(*process));
            if let Process::Etcd(member) = process {
                targets.push(Target::Disk(*member));
            }
            targets.extend(path.iter().map(|other| Target::Link(process.endpoint(), other.endpoint())));
        }
        keep_only(targets.iter().filter_map(|target| self.faults.find_record(target)))
    }
}

pub(super) fn pick_oldest<const COUNT: usize>(obstacles: [Option<RecordId>; COUNT]) -> Option<RecordId> {
    obstacles.into_iter().flatten().min()
}

/// The obstacle of a client that can use any of `count` replicas, and may be connected to one.
pub(super) fn find_obstacle_on_paths(
    used: Option<u8>,
    count: usize,
    find: impl Fn(u8) -> Option<RecordId>,
) -> Option<RecordId> {
    let mut last = None;
    for replica in 0..count as u8 {
        match find(replica) {
            None => return used.and_then(&find),
            obstacle => last = last.max(obstacle),
        }
    }
    last
}

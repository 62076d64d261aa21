//! Follows processes through the trace: faults, starts and ends, and which of them lead.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use etcd::EtcdNote;
use protocol::client::Agent;
use protocol::process::{Ending, Process};
use protocol::trace::fault::{FaultKind, FaultNote, Target};
use protocol::trace::{Record, What};

use super::cluster::{Fault, Role, Roster, Trouble, Update};
use super::journal::Journal;
use super::step::{Act, Step};

#[derive(Clone, Debug, Default)]
pub(super) struct Processes {
    /// The processes that each fault has hit, by its label, which is all that the record of its end has.
    hits: BTreeMap<Arc<str>, Vec<Process>>,
    /// The roles that records have shown.
    roles: BTreeMap<Process, Role>,
    /// Whether it is too late to learn which member led etcd at the start.
    knows_leader: bool,
}

impl Processes {
    /// Of several replicas, each is on standby until it is seen to work.
    pub fn new(journal: &mut Journal) -> Processes {
        for first in [Process::ControllerManager(0), Process::Scheduler(0)] {
            let replicas = journal.roster.like(first);
            for replica in replicas.iter().filter(|_| replicas.len() > 1) {
                journal.learn(&Update::Process(*replica, Role::Standby));
            }
        }
        let mut processes = Processes::default();
        if journal.roster.members == 1 {
            processes.led_from_the_start(0, journal);
        }
        processes
    }

    /// Handles the next record; `at` is its time since the script's start. [ns]
    pub fn take(&mut self, record: &Record, at: u64, journal: &mut Journal) {
        let Some((act, updates)) = self.news(record, journal) else { return };
        for update in &updates {
            if let Update::Process(process, role) = update {
                self.roles.insert(*process, *role);
            }
        }
        let mut step = Step { record: record.id.0, cause: 0, at, act, object: None, updates };
        // A fault and the ends or starts of the processes that it hits are one step, in whichever order they come.
        if matches!(step.act, Act::Fault { .. }) {
            while journal.steps.last().is_some_and(|last| self.is_part_of_fault(last, &step)) {
                step.updates.extend(journal.pop_if(|_| true).expect("the journal has a last step").updates);
            }
        } else if let Some(last) = journal.steps.last()
            && self.is_part_of_fault(&step, last)
            && let Some(last) = journal.edit(last.record)
        {
            last.updates.extend(step.updates);
            return;
        }
        journal.add(step);
    }

    fn is_part_of_fault(&self, part: &Step, fault: &Step) -> bool {
        match (&fault.act, &part.act) {
            (Act::Fault { name, is_over: true }, Act::Starts(process))
            | (Act::Fault { name, is_over: false }, Act::ClosesPort(process) | Act::Ends(process, _)) => {
                part.at == fault.at && self.hits.get(name).is_some_and(|hits| hits.contains(process))
            }
            _ => false,
        }
    }

    fn news(&mut self, record: &Record, journal: &mut Journal) -> Option<(Act, Vec<Update>)> {
        let becomes = |act, process, role| Some((act, vec![Update::Process(process, role)]));
        match (&record.note.what, process(record.note.by)) {
            (What::FaultBegan { fault }, _) => {
                let name = &fault.label;
                let effect = effect_of(fault, &journal.roster);
                self.hits.insert(name.clone(), effect.hits.clone());
                let update = Update::Fault(name.clone(), Some(effect));
                Some((Act::Fault { name: name.clone(), is_over: false }, vec![update]))
            }
            (What::FaultEnded { fault: name }, _) => {
                Some((Act::Fault { name: name.clone(), is_over: true }, vec![Update::Fault(name.clone(), None)]))
            }
            (What::Request { from, verb, .. }, _) if verb.mutating() => {
                let process = process(*from).filter(|process| journal.start.role(*process) == Role::Standby)?;
                if !self.roles.contains_key(&process) {
                    journal.learn(&Update::Process(process, Role::Running));
                }
                None
            }
            (What::Etcd(note), Some(Process::Etcd(member))) => self.etcd(member, *note, journal),
            (_, Some(Process::Etcd(_))) => match record.note.what {
                // The reason is all that this record adds to `EtcdNote::Stopped`.
                What::Ended { how: how @ Ending::DiskFull } => {
                    let member = process(record.note.by)?;
                    journal.pop_if(|last| matches!(last.act, Act::Ends(other, _) if other == member));
                    becomes(Act::Ends(member, how), member, Role::Down)
                }
                _ => None,
            },
            (What::Started, Some(process)) => {
                let is_elected = matches!(process, Process::ControllerManager(_) | Process::Scheduler(_));
                becomes(Act::Starts(process), process, if is_elected { Role::Standby } else { Role::Running })
            }
            (What::PortClosed, Some(process)) => becomes(Act::ClosesPort(process), process, Role::Down),
            (What::Ended { how }, Some(process)) => becomes(Act::Ends(process, *how), process, Role::Down),
            (What::Leading, Some(process)) => becomes(Act::Leads(process), process, Role::Running),
            _ => None,
        }
    }

    fn etcd(&mut self, member: u8, note: EtcdNote, journal: &mut Journal) -> Option<(Act, Vec<Update>)> {
        let process = Process::Etcd(member);
        let role = self.roles.get(&process).copied().unwrap_or(journal.start.role(process));
        let becomes = |act, role| Some((act, vec![Update::Process(process, role)]));
        let act = Act::Etcd(member, note);
        match note {
            EtcdNote::Proposed { .. } if !self.knows_leader => {
                self.led_from_the_start(member, journal);
                None
            }
            EtcdNote::Started => becomes(Act::Starts(process), Role::Follower),
            EtcdNote::Stopped if role != Role::Down => becomes(Act::Ends(process, Ending::Killed), Role::Down),
            // Without a majority it campaigns again and again.
            EtcdNote::Campaigned { .. } if role != Role::Candidate => becomes(act, Role::Candidate),
            EtcdNote::LeaderLost { .. } if role == Role::Leader => becomes(act, Role::Follower),
            EtcdNote::Leader { member: leader, .. } if leader == member => {
                self.knows_leader = true;
                becomes(act, Role::Leader)
            }
            EtcdNote::Leader { .. } if role != Role::Follower => becomes(act, Role::Follower),
            EtcdNote::SnapshotSent { .. } | EtcdNote::Defragmented { .. } | EtcdNote::NoSpace => {
                Some((act, Vec::new()))
            }
            _ => None,
        }
    }

    fn led_from_the_start(&mut self, leader: u8, journal: &mut Journal) {
        self.knows_leader = true;
        for member in 0..journal.roster.members {
            let role = if member == leader { Role::Leader } else { Role::Follower };
            journal.learn(&Update::Process(Process::Etcd(member), role));
        }
    }
}

fn process(agent: Agent) -> Option<Process> {
    Some(match agent {
        Agent::Etcd(member) => Process::Etcd(member),
        Agent::ApiServer(number) => Process::ApiServer(number),
        Agent::ControllerManager(number) => Process::ControllerManager(number),
        Agent::Scheduler(number) => Process::Scheduler(number),
        Agent::Kubelet(node) => Process::Kubelet(node),
        Agent::KubeProxy(node) => Process::Proxy(node),
        Agent::Custom(number) => Process::Custom(number),
        _ => return None,
    })
}

/// What a fault does to which processes.
fn effect_of(fault: &FaultNote, roster: &Roster) -> Fault {
    let other = |words: &str| Trouble::Other(words.to_owned());
    let trouble = match fault.kind() {
        Some(FaultKind::NoPower) => Trouble::NoPower,
        Some(FaultKind::Down) => Trouble::Down,
        Some(FaultKind::ShutDown) => Trouble::ShutsDown,
        Some(FaultKind::Hang) => Trouble::Hangs,
        Some(FaultKind::Partition) => other("cut off"),
        Some(FaultKind::BadLink) => other("bad link"),
        Some(FaultKind::SlowDisk) => other("slow disk"),
        Some(FaultKind::FullDisk) => other("full disk"),
        Some(FaultKind::SlowCpu) => other("slow CPU"),
        Some(FaultKind::ClockSkew) => other("clock"),
        Some(FaultKind::WatchDelay | FaultKind::WatchDrop) => other("watches"),
        Some(
            FaultKind::Registry
            | FaultKind::Pressure
            | FaultKind::PodNetwork
            | FaultKind::Webhook
            | FaultKind::Pods
            | FaultKind::Volume
            | FaultKind::Device,
        )
        | None => other("fault"),
    };

    // The other side of a cut works as before.
    let all = fault.targets.values().flatten().filter(|_| fault.cut_off.is_empty());
    let hits: BTreeSet<Process> = all.chain(&fault.cut_off).filter_map(|target| process_of(target, roster)).collect();
    let is_of_runtime = matches!(fault.targets.get(&FaultKind::Down).map(Vec::as_slice), Some([Target::Node(_)]));
    let subject =
        fault.names.first().map(|name| if is_of_runtime { format!("containerd of {name}") } else { name.clone() });
    Fault { trouble, subject, hits: hits.into_iter().collect() }
}

/// A node stands for its kubelet.
fn process_of(target: &Target, roster: &Roster) -> Option<Process> {
    Some(match target {
        Target::Node(node) | Target::Kubelet(node) => Process::Kubelet(roster.node(node)?),
        Target::KubeProxy(node) => Process::Proxy(roster.node(node)?),
        Target::Etcd(member) => Process::Etcd(*member),
        Target::ApiServer(number) => Process::ApiServer(*number),
        Target::ControllerManager(number) => Process::ControllerManager(*number),
        Target::Scheduler(number) => Process::Scheduler(*number),
        Target::CustomController(number) => Process::Custom(*number),
        Target::Outside
        | Target::Registry(_)
        | Target::Webhook(_)
        | Target::Pods(_)
        | Target::Volume(_)
        | Target::Device(_) => {
            return None;
        }
    })
}

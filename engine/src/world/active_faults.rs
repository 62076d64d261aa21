//! Active faults, indexed by their target: the state of a target depends only on its own faults, so the cost of a fault
//! does not grow with the number of others.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::faults::{Fault, FaultId};
use kernel::{Endpoint, Trouble};
use objects::Name;
use protocol::image_registry::Scope;
use protocol::process::Process;

/// The target of a part of a fault. Parts with the same target are combined.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Target {
    Down(Process),
    NoPower(u32),
    ShutDown(u32),
    Hangs(Process),
    Cut(Endpoint, Endpoint),
    Link(Endpoint, Endpoint),
    Disk(u8),
    FullDisk(u8),
    Cpu(Process),
    Clock(Process),
    Watches(Endpoint),
    Registry(Scope),
    Pressure(u32),
    PodNetwork(u32),
    Webhook(Name),
    Pods,
    Volumes,
    Device(u32, Name),
}

impl Target {
    /// The targets whose faults keep a process from running.
    pub fn list_stops(process: Process) -> Vec<Target> {
        match process {
            Process::Kubelet(node) => vec![Target::NoPower(node), Target::ShutDown(node), Target::Down(process)],
            _ => vec![Target::Down(process)],
        }
    }

    pub fn of(part: &Fault) -> Self {
        match part {
            Fault::Down { process, .. } => Target::Down(*process),
            Fault::NoPower(node) => Target::NoPower(*node),
            Fault::ShutDown(node) => Target::ShutDown(*node),
            Fault::Hangs(process) => Target::Hangs(*process),
            Fault::Cut { from, to } => Target::Cut(*from, *to),
            Fault::Link { from, to, .. } => Target::Link(*from, *to),
            Fault::Disk { member, .. } => Target::Disk(*member),
            Fault::FullDisk(member) => Target::FullDisk(*member),
            Fault::Cpu { process, .. } => Target::Cpu(*process),
            Fault::Clock { process, .. } => Target::Clock(*process),
            Fault::WatchDelay { client, .. } | Fault::WatchDrop { client, .. } => Target::Watches(*client),
            Fault::Registry { scope, .. } => Target::Registry(scope.clone()),
            Fault::Pressure { node, .. } => Target::Pressure(*node),
            Fault::PodNetwork(node) => Target::PodNetwork(*node),
            Fault::Webhook { name, .. } => Target::Webhook(name.clone()),
            Fault::Pods(_) => Target::Pods,
            Fault::Volume(_) => Target::Volumes,
            Fault::Device { node, name } => Target::Device(*node, name.clone()),
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct NamedFault {
    pub name: Arc<str>,
    pub parts: Vec<Fault>,
}

/// The active faults, the latest last.
#[derive(Clone, Debug, Default)]
pub(super) struct ActiveFaults {
    faults: BTreeMap<FaultId, NamedFault>,
    parts_of: BTreeMap<Target, BTreeMap<FaultId, Vec<Fault>>>,
    /// Number of faults with each name.
    names: BTreeMap<Arc<str>, usize>,
    /// The combined troubles of each link, as long as none has ended.
    links: BTreeMap<(Endpoint, Endpoint), Trouble>,
}

impl ActiveFaults {
    pub fn insert(&mut self, id: FaultId, name: Arc<str>, parts: Vec<Fault>) {
        *self.names.entry(name.clone()).or_default() += 1;
        for part in &parts {
            if let Fault::Link { from, to, trouble } = part {
                let before = self.link(*from, *to);
                self.links.insert((*from, *to), sum(before, *trouble));
            }
            self.parts_of.entry(Target::of(part)).or_default().entry(id).or_default().push(part.clone());
        }
        self.faults.insert(id, NamedFault { name, parts });
    }

    pub fn remove(&mut self, id: FaultId) -> Option<NamedFault> {
        let fault = self.faults.remove(&id)?;
        fault.parts.iter().for_each(|part| self.forget(id, part));
        self.forget_name(&fault.name);
        Some(fault)
    }

    /// Removes the matching parts of all faults; returns the faults without remaining parts.
    pub fn remove_parts(&mut self, which: impl Fn(&Fault) -> bool, parts: &mut Vec<Fault>) -> Vec<(FaultId, Arc<str>)> {
        let ids: Vec<FaultId> = self.faults.keys().copied().collect();
        self.remove_parts_of(&ids, which, parts)
    }

    /// Removes all parts with a target; returns the faults without remaining parts.
    pub fn remove_target(&mut self, target: &Target) -> Vec<(FaultId, Arc<str>)> {
        let ids: Vec<FaultId> =
            self.parts_of.get(target).into_iter().flat_map(|faults| faults.keys().copied()).collect();
        self.remove_parts_of(&ids, |part| Target::of(part) == *target, &mut Vec::new())
    }

    fn remove_parts_of(
        &mut self,
        ids: &[FaultId],
        which: impl Fn(&Fault) -> bool,
        parts: &mut Vec<Fault>,
    ) -> Vec<(FaultId, Arc<str>)> {
        let mut over = Vec::new();
        for id in ids {
            let Some(fault) = self.faults.get_mut(id) else { continue };
            let taken: Vec<Fault> = fault.parts.extract_if(.., |part| which(part)).collect();
            if taken.is_empty() {
                continue;
            }
            let left = fault.parts.clone();
            let name = fault.name.clone();
            taken.iter().for_each(|part| self.forget(*id, part));
            for part in left.iter().filter(|part| taken.iter().any(|other| Target::of(other) == Target::of(part))) {
                self.parts_of.entry(Target::of(part)).or_default().entry(*id).or_default().push(part.clone());
            }
            parts.extend(taken);
            if left.is_empty() {
                self.faults.remove(id);
                self.forget_name(&name);
                over.push((*id, name));
            }
        }
        over
    }

    fn forget(&mut self, id: FaultId, part: &Fault) {
        let target = Target::of(part);
        if let Target::Link(from, to) = target {
            self.links.remove(&(from, to));
        }
        if let Some(faults) = self.parts_of.get_mut(&target) {
            faults.remove(&id);
            if faults.is_empty() {
                self.parts_of.remove(&target);
            }
        }
    }

    fn forget_name(&mut self, name: &Arc<str>) {
        if let Some(count) = self.names.get_mut(name) {
            *count -= 1;
            if *count == 0 {
                self.names.remove(name);
            }
        }
    }

    /// The parts with a target, the latest last.
    pub fn parts_of<'a>(&'a self, target: &Target) -> impl DoubleEndedIterator<Item = &'a Fault> + use<'a> {
        self.parts_of.get(target).into_iter().flat_map(|faults| faults.values()).flatten()
    }

    /// The faults with a target, the latest last.
    pub fn ids_of<'a>(&'a self, target: &Target) -> impl Iterator<Item = FaultId> + use<'a> {
        self.parts_of.get(target).into_iter().flat_map(|faults| faults.keys().copied())
    }

    pub fn has(&self, target: &Target) -> bool {
        self.parts_of.contains_key(target)
    }

    /// Whether a fault prevents a process from running.
    pub fn keep_down(&self, process: Process) -> bool {
        let machine = match process {
            Process::Kubelet(node) | Process::Proxy(node) => Some(node),
            _ => None,
        };
        self.has(&Target::Down(process))
            || machine.is_some_and(|node| self.has(&Target::NoPower(node)) || self.has(&Target::ShutDown(node)))
    }

    /// Nodes without power; with `shut_down` also those that a fault shut down.
    pub fn powerless(&self, shut_down: bool) -> impl Iterator<Item = u32> {
        let last = if shut_down { Target::ShutDown(u32::MAX) } else { Target::NoPower(u32::MAX) };
        self.parts_of.range(Target::NoPower(0)..=last).filter_map(|(target, _)| match target {
            Target::NoPower(node) | Target::ShutDown(node) => Some(*node),
            _ => None,
        })
    }

    /// The combined troubles of a link.
    pub fn link(&mut self, from: Endpoint, to: Endpoint) -> Trouble {
        if let Some(known) = self.links.get(&(from, to)) {
            return *known;
        }
        let troubles = self.parts_of(&Target::Link(from, to)).filter_map(|part| match part {
            Fault::Link { trouble, .. } => Some(*trouble),
            _ => None,
        });
        let all = troubles.fold(Trouble::default(), sum);
        if self.has(&Target::Link(from, to)) {
            self.links.insert((from, to), all);
        }
        all
    }

    pub fn has_name(&self, name: &str) -> bool {
        self.names.contains_key(name)
    }

    pub fn get(&self, id: FaultId) -> Option<&NamedFault> {
        self.faults.get(&id)
    }

    pub fn iter(&self) -> impl Iterator<Item = (FaultId, &NamedFault)> {
        self.faults.iter().map(|(id, fault)| (*id, fault))
    }
}

fn sum(all: Trouble, one: Trouble) -> Trouble {
    Trouble { loss: 1.0 - (1.0 - all.loss) * (1.0 - one.loss), delay: all.delay + one.delay }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn down(process: Process) -> Fault {
        Fault::Down { process, gently: false }
    }

    #[test]
    fn parts_are_found_by_what_they_are_about() {
        let scheduler = Process::Scheduler(0);
        let kubelet = Process::Kubelet(3);
        let mut all = ActiveFaults::default();
        all.insert(FaultId(1), "a".into(), vec![down(scheduler), Fault::NoPower(3)]);
        all.insert(FaultId(2), "a".into(), vec![Fault::Hangs(scheduler), down(scheduler)]);
        assert!(all.keep_down(scheduler) && all.keep_down(kubelet) && !all.keep_down(Process::Kubelet(4)));
        assert_eq!(all.parts_of(&Target::Down(scheduler)).count(), 2);
        assert!(all.remove_target(&Target::Hangs(scheduler)).is_empty() && !all.has(&Target::Hangs(scheduler)));
        assert_eq!(all.remove(FaultId(1)).map(|fault| fault.parts.len()), Some(2));
        assert!(all.has_name("a") && all.keep_down(scheduler) && all.powerless(true).next().is_none());
        let over = all.remove_parts(|part| *part == down(scheduler), &mut Vec::new());
        assert_eq!(over.len(), 1);
        assert!(
            !all.has_name("a") && !all.keep_down(scheduler) && all.iter().next().is_none() && all.parts_of.is_empty()
        );
    }

    #[test]
    fn troubles_of_a_link_add_up_and_go_one_by_one() {
        let from = Endpoint::Kubelet(0);
        let to = Endpoint::ApiServer(0);
        let part = |loss| Fault::Link { from, to, trouble: Trouble { loss, ..Trouble::default() } };
        let mut all = ActiveFaults::default();
        all.insert(FaultId(1), "a".into(), vec![part(0.5)]);
        all.insert(FaultId(2), "b".into(), vec![part(0.5)]);
        assert_eq!(all.link(from, to).loss, 0.75);
        all.remove(FaultId(1));
        assert_eq!(all.link(from, to).loss, 0.5);
        all.remove(FaultId(2));
        assert_eq!(all.link(from, to), Trouble::default());
    }
}

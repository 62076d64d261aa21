//! Shaded bands for faults: those of the script, and processes that were down.

use std::collections::{BTreeMap, BTreeSet};

use etcd::EtcdNote;
use kernel::Instant;
use kernel::sort::SharedSort;
use protocol::client::Agent;
use protocol::process::Process;
use protocol::setup::Setup;
use protocol::trace::fault::FaultNote;
use protocol::trace::{Record, What};

use super::drawing::Window;
use crate::layout::timeline::Band;

pub(super) struct Faults<'a> {
    window: Window,
    setup: &'a Setup,
    /// The nodes of each fault that switches machines off, by its label.
    power_losses: BTreeMap<String, BTreeSet<String>>,
    /// Active faults and their start.
    open: BTreeMap<String, Instant>,
    bands: Vec<Band>,
}

impl<'a> Faults<'a> {
    pub fn new(window: Window, setup: &'a Setup) -> Self {
        Faults { window, setup, power_losses: BTreeMap::new(), open: BTreeMap::new(), bands: Vec::new() }
    }

    pub fn take(&mut self, record: &Record) {
        match &record.note.what {
            What::FaultBegan { fault } => {
                self.note_power_loss(fault);
                self.began(&fault.label, record.at);
            }
            What::FaultEnded { fault } => self.ended(fault, record.at),
            What::Ended { .. } | What::PortClosed | What::Etcd(EtcdNote::Stopped) => {
                if let Some(down) = self.down(record.note.by).filter(|_| !self.is_kubelet_without_power(record.note.by))
                {
                    self.began(&down, record.at);
                }
            }
            What::Started | What::Etcd(EtcdNote::Started) => {
                if let Some(down) = self.down(record.note.by) {
                    self.ended(&down, record.at);
                }
            }
            _ => {}
        }
    }

    pub fn finish(mut self) -> Vec<Band> {
        let open = std::mem::take(&mut self.open);
        for (fault, start) in open {
            self.band(&fault, start, self.window.end);
        }
        self.bands.shared_sort_by_key(|band| band.start);
        self.bands
    }

    fn is_kubelet_without_power(&self, agent: Agent) -> bool {
        let Agent::Kubelet(node) = agent else { return false };
        let Some(node) = self.setup.nodes.get(node as usize) else { return false };
        self.open.keys().filter_map(|label| self.power_losses.get(label)).any(|nodes| nodes.contains(&*node.name))
    }

    fn note_power_loss(&mut self, fault: &FaultNote) {
        let nodes: BTreeSet<String> = fault.nodes_without_power().map(str::to_owned).collect();
        if !nodes.is_empty() {
            self.power_losses.insert(fault.label.to_string(), nodes);
        }
    }

    fn began(&mut self, fault: &str, at: Instant) {
        self.open.entry(fault.to_owned()).or_insert(at);
    }

    fn ended(&mut self, fault: &str, at: Instant) {
        if let Some(start) = self.open.remove(fault) {
            self.band(fault, start, at);
        }
    }

    fn band(&mut self, fault: &str, start: Instant, end: Instant) {
        if let Some((start, end)) = self.window.clip(start, end) {
            self.bands.push(Band { label: fault.to_owned(), start, end });
        }
    }

    /// The name of the fault while an agent's process is down.
    fn down(&self, agent: Agent) -> Option<String> {
        let process = match agent {
            Agent::Etcd(member) => Process::Etcd(member),
            Agent::ApiServer(number) => Process::ApiServer(number),
            Agent::ControllerManager(number) => Process::ControllerManager(number),
            Agent::Scheduler(number) => Process::Scheduler(number),
            Agent::Kubelet(node) => Process::Kubelet(node),
            Agent::KubeProxy(node) => Process::Proxy(node),
            Agent::Custom(number) => Process::Custom(number),
            _ => return None,
        };
        Some(format!("{} down", process.name(self.setup)))
    }
}

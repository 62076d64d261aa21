//! The parts of a cluster that something happened to: processes, nodes, and whatever else a fault names.

use std::collections::BTreeMap;
use std::sync::Arc;

use etcd::EtcdNote;
use kernel::sort::SharedSort;
use objects::{ConditionStatus, Kind};
use protocol::client::Agent;
use protocol::process::Ending;
use protocol::setup::Setup;
use protocol::trace::note::Change;
use protocol::trace::{Note, What};
use trace_file::jsonl::agent_name;

use super::deeds;
use crate::from_trace::{PRESSURES, nodes_without_power};
use crate::lesson::model::Bar;
use crate::lesson::{Period, overlap};
use crate::meanings::Tone;
use crate::series::Panel;

/// The end of a period that has not ended yet.
const OPEN: u64 = u64::MAX;
/// The meaning of the bar of a node that accepts no new pods.
pub(in crate::lesson) const CORDONED: &str = "cordoned";
/// The name of the component that stands for all registries of images.
pub(in crate::lesson) const REGISTRY: &str = "registry";

#[derive(Clone, Debug)]
pub(in crate::lesson) struct Component {
    pub name: String,
    pub part: Part,
    /// The periods in which something was the matter. Later ones are drawn over earlier ones.
    pub bars: Vec<Bar>,
    /// Of a node, or of all in a zone: when the API server showed it as not ready.
    pub not_ready: Vec<Period>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::lesson) enum Part {
    /// A registry, a webhook, a part of the network.
    Other,
    Process(Agent),
    Zone,
    Node,
}

/// A period in which a component did not work as it should.
#[derive(Clone, Debug)]
pub(in crate::lesson) struct Outage {
    /// Place among the components.
    pub component: usize,
    /// `down`, `hangs`, `slow (2s)`.
    pub what: String,
    /// The sentence of a fault that is more than its component and [`Self::what`].
    pub whole: Option<String>,
    pub period: Period,
    /// When it worked again: after the period, a process may have to wait for its lease.
    pub resumed: u64,
    /// Whether the script has caused it.
    pub injected: bool,
    pub lost_lease: bool,
    /// The nodes that had no power.
    pub nodes: Vec<String>,
}

#[derive(Default)]
struct Process {
    down: Vec<(Period, Option<Ending>)>,
    leads: Vec<u64>,
}

#[derive(Default)]
struct Node {
    was_ready: bool,
    not_ready: Vec<Period>,
    cordoned: Vec<Period>,
    /// By the resource that is short.
    pressures: BTreeMap<&'static str, Vec<Period>>,
}

#[derive(Default)]
pub(super) struct Reader {
    faults: BTreeMap<Arc<str>, Vec<Period>>,
    processes: BTreeMap<Agent, Process>,
    nodes: BTreeMap<String, Node>,
    leaders: Vec<(u64, Option<u8>)>,
}

/// Begins or ends the last of some periods.
fn switch(periods: &mut Vec<Period>, on: bool, at: u64) {
    match periods.last_mut().filter(|last| last.1 == OPEN) {
        Some(last) if !on => last.1 = at,
        None if on => periods.push((at, OPEN)),
        _ => {}
    }
}

impl Reader {
    pub fn take(&mut self, at: u64, note: &Note) {
        match (&note.what, &note.object) {
            (What::FaultBegan { fault }, _) => switch(self.faults.entry(fault.clone()).or_default(), true, at),
            (What::FaultEnded { fault }, _) => switch(self.faults.entry(fault.clone()).or_default(), false, at),
            (What::Ended { how }, _) => self.ended(note.by, at, Some(*how)),
            (What::Started, _) => self.started(note.by, at),
            (What::Leading, _) => self.processes.entry(note.by).or_default().leads.push(at),
            (What::Etcd(step), _) => self.etcd(at, note.by, step),
            (What::Committed { change: Change::Node { condition, schedulable, created }, .. }, Some((_, key))) => {
                let new = || Node { was_ready: !created, ..Node::default() };
                let node = self.nodes.entry(key.name.to_string()).or_insert_with(new);
                let ready = *condition == ConditionStatus::True;
                node.was_ready |= ready;
                switch(&mut node.not_ready, !ready && node.was_ready, at);
                switch(&mut node.cordoned, !schedulable, at);
            }
            (What::Event { reason, .. }, Some((Kind::Node, key))) => {
                for (begins, _, name) in PRESSURES.into_iter().filter(|one| [one.0, one.1].contains(&&**reason)) {
                    let new = || Node { was_ready: true, ..Node::default() };
                    let node = self.nodes.entry(key.name.to_string()).or_insert_with(new);
                    switch(node.pressures.entry(name).or_default(), &**reason == begins, at);
                }
            }
            _ => {}
        }
    }

    fn ended(&mut self, agent: Agent, at: u64, how: Option<Ending>) {
        let down = &mut self.processes.entry(agent).or_default().down;
        if down.last().is_none_or(|last| last.0.1 != OPEN) {
            down.push(((at, OPEN), how));
        }
    }

    fn started(&mut self, agent: Agent, at: u64) {
        let last = self.processes.get_mut(&agent).and_then(|process| process.down.last_mut());
        if let Some((period, _)) = last.filter(|last| last.0.1 == OPEN) {
            period.1 = at;
        }
    }

    fn etcd(&mut self, at: u64, by: Agent, step: &EtcdNote) {
        let Agent::Etcd(member) = by else { return };
        let leader = self.leaders.last().and_then(|last| last.1);
        match step {
            EtcdNote::Proposed { .. } if self.leaders.is_empty() => self.leaders.push((0, Some(member))),
            EtcdNote::Stopped | EtcdNote::LeaderLost { .. } if leader == Some(member) => self.leaders.push((at, None)),
            EtcdNote::Leader { member, .. } if leader != Some(*member) => self.leaders.push((at, Some(*member))),
            _ => {}
        }
        match step {
            EtcdNote::Stopped => self.ended(by, at, None),
            EtcdNote::Started => self.started(by, at),
            _ => {}
        }
    }

    /// etcd's leaders according to the trace; if it does not know the first one, according to the samples.
    pub fn leaders(&self, panels: &[Panel]) -> Vec<(u64, Option<u8>)> {
        let sampled = panels.iter().find(|panel| panel.name == "etcd_leader").and_then(|panel| panel.periods.as_ref());
        match sampled.filter(|_| self.leaders.first().is_none_or(|first| first.0 > 0)) {
            Some(periods) => {
                let member = |subject: &str| subject.strip_prefix("etcd-")?.parse().ok();
                periods.iter().map(|period| (period.start, member(&period.subject))).collect()
            }
            None => self.leaders.clone(),
        }
    }

    /// A trace that is not `full` does not say when a process got its lease.
    pub fn finish(self, setup: &Setup, end: u64, full: bool) -> (Vec<Component>, Vec<Outage>) {
        let mut all = Assembly { setup, end, components: Vec::new(), places: BTreeMap::new(), outages: Vec::new() };
        let mut faults = self.faults;
        let mut without_power: BTreeMap<String, Vec<Period>> = BTreeMap::new();
        faults.retain(|fault, periods| {
            let nodes = all.power_loss(fault, periods);
            nodes.iter().for_each(|node| without_power.entry(node.clone()).or_default().extend(&*periods));
            nodes.is_empty()
        });
        for (agent, process) in &self.processes {
            let injected = faults.remove(format!("{} down", agent_name(setup, *agent)).as_str()).unwrap_or_default();
            let node = match agent {
                Agent::Kubelet(node) | Agent::KubeProxy(node) => setup.nodes.get(*node as usize),
                _ => None,
            };
            let off = node.and_then(|node| without_power.get(&*node.name)).map_or(&[][..], Vec::as_slice);
            all.process(*agent, process, (&injected, off), full);
        }
        for (fault, periods) in &faults {
            all.fault(fault, periods);
        }
        for (name, node) in &self.nodes {
            all.node(name, node);
        }
        all.outages.shared_sort_by_key(|outage| outage.period.0);
        (all.components, all.outages)
    }
}

/// Builds components and outages.
struct Assembly<'a> {
    setup: &'a Setup,
    end: u64,
    components: Vec<Component>,
    places: BTreeMap<(Part, String), usize>,
    outages: Vec<Outage>,
}

impl Assembly<'_> {
    fn place(&mut self, part: Part, name: &str) -> usize {
        *self.places.entry((part, name.to_owned())).or_insert_with(|| {
            self.components.push(Component { name: name.to_owned(), part, bars: Vec::new(), not_ready: Vec::new() });
            self.components.len() - 1
        })
    }

    fn closed(&self, (start, end): Period) -> Period {
        (start, end.min(self.end))
    }

    /// Adds an outage that the script has caused.
    fn outage(&mut self, component: usize, period: Period, what: &str) -> &mut Outage {
        let period = self.closed(period);
        let bar =
            Bar::new(period, Tone::Broken, if matches!(what, "down" | "without power") { "down" } else { "fault" });
        self.components[component].bars.push(bar.labelled(what).labelled(what.split(" (").next().unwrap_or(what)));
        let (what, resumed, nodes) = (what.to_owned(), period.1, Vec::new());
        let place = self.outages.len();
        self.outages.push(Outage {
            component,
            what,
            whole: None,
            period,
            resumed,
            injected: true,
            lost_lease: false,
            nodes,
        });
        &mut self.outages[place]
    }

    /// Adds a fault if it is a loss of power; returns its nodes.
    fn power_loss(&mut self, fault: &str, periods: &[Period]) -> Vec<String> {
        let nodes: Vec<String> = nodes_without_power(fault, self.setup).into_iter().map(str::to_owned).collect();
        let subject = fault.trim_end_matches(" down");
        let (part, name) = subject
            .strip_prefix("node/")
            .map_or((Part::Zone, subject.replacen('/', " ", 1)), |node| (Part::Node, node.to_owned()));
        if !nodes.is_empty() {
            let place = self.place(part, &name);
            periods.iter().for_each(|period| self.outage(place, *period, "without power").nodes = nodes.clone());
        }
        nodes
    }

    fn process(&mut self, agent: Agent, process: &Process, (injected, off): (&[Period], &[Period]), full: bool) {
        let name = match agent {
            Agent::Kubelet(_) => agent_name(self.setup, agent).replace('/', " "),
            _ => deeds::name(self.setup, agent),
        };
        let elects = full && matches!(agent, Agent::ControllerManager(_) | Agent::Scheduler(_));
        for (number, (down, how)) in process.down.iter().enumerate() {
            if off.iter().any(|off| overlap(*off, (down.0, down.0))) {
                continue;
            }
            let place = self.place(Part::Process(agent), &name);
            let next = process.down.get(number + 1).map_or(self.end, |next| next.0.0);
            let leads = process.leads.iter().copied().find(|at| (down.1..=next).contains(at));
            let resumed = leads.or(elects.then_some(next)).unwrap_or(down.1).min(self.end);
            let outage = self.outage(place, *down, "down");
            outage.resumed = resumed.max(outage.period.1);
            outage.injected = injected.iter().any(|fault| overlap(*fault, (down.0, down.0)));
            outage.lost_lease = *how == Some(Ending::LeaseLost);
            if resumed > down.1 {
                let waits = Bar::new((down.1, resumed), Tone::Waiting, "waiting").labelled("waits for the lease");
                // The exit is drawn over the wait, as it may take no time.
                let bars = &mut self.components[place].bars;
                bars.insert(bars.len() - 1, waits);
            }
        }
    }

    /// Adds any other fault, to the component that its text names first.
    fn fault(&mut self, fault: &str, periods: &[Period]) {
        let named = fault.split([' ', ',']).find_map(|word| Some((word, self.named(word)?)));
        let (part, name, what) = match named {
            Some((word, (part, name))) => (part, name, fault.strip_prefix(word).unwrap_or(fault).trim_start()),
            None if fault.contains("registr") => (Part::Other, REGISTRY.to_owned(), fault),
            None => (Part::Other, "fault".to_owned(), fault),
        };
        let place = self.place(part, &name);
        for period in periods {
            self.outage(place, *period, what).whole = (what == fault).then(|| fault.to_owned());
        }
    }

    fn named(&self, word: &str) -> Option<(Part, String)> {
        let setup = self.setup;
        let agents = (0..setup.etcd_members).map(Agent::Etcd).chain((0..setup.api_servers).map(Agent::ApiServer));
        let agents = agents.chain((0..setup.controller_managers).map(Agent::ControllerManager));
        let agents = agents.chain((0..setup.schedulers.len() as u8).map(Agent::Scheduler));
        let mut agents = agents.chain((0..setup.custom.len() as u8).map(Agent::Custom));
        if let Some(agent) = agents.find(|agent| agent_name(setup, *agent) == word) {
            return Some((Part::Process(agent), deeds::name(setup, agent)));
        }
        match word.split_once('/') {
            Some(("node", node)) => Some((Part::Node, node.to_owned())),
            Some(("zone" | "webhook" | "kubelet" | "kube-proxy", _)) => Some((Part::Other, word.replacen('/', " ", 1))),
            _ => setup.nodes.iter().any(|spec| &*spec.name == word).then(|| (Part::Node, word.to_owned())),
        }
    }

    fn node(&mut self, name: &str, node: &Node) {
        let not_ready: Vec<Period> = node.not_ready.iter().map(|period| self.closed(*period)).collect();
        let mut bars: Vec<Bar> =
            node.cordoned.iter().map(|period| Bar::new(self.closed(*period), Tone::Waiting, CORDONED)).collect();
        for (pressure, periods) in &node.pressures {
            bars.extend(
                periods
                    .iter()
                    .map(|period| Bar::new(self.closed(*period), Tone::NotReady, "pressure").labelled(*pressure)),
            );
        }
        bars.extend(not_ready.iter().map(|period| Bar::new(*period, Tone::NotReady, "not ready").labelled("NotReady")));
        if bars.is_empty() {
            return;
        }
        let zones = self.outages.iter().filter(|outage| outage.nodes.iter().any(|node| node == name));
        let zones: Vec<usize> = zones.map(|outage| outage.component).collect();
        for place in zones.into_iter().filter(|place| self.components[*place].part == Part::Zone).collect::<Vec<_>>() {
            self.components[place].not_ready.extend(&not_ready);
        }
        let place = self.place(Part::Node, name);
        let component = &mut self.components[place];
        component.bars.splice(0..0, bars);
        component.not_ready = not_ready;
    }
}

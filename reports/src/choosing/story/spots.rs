//! Finds the record with which a bar or a burst of a chart begins.
//!
//! A bar is drawn from the records or versions of its subject, so it begins at the very instant of one of them. A bar
//! without such a record gets no story.

use std::collections::BTreeMap;

use objects::{Key, Kind};
use protocol::client::Agent;
use protocol::process::Process;
use protocol::trace::fault::{FaultNote, Target};
use protocol::trace::note::Change;

use super::bursts::{Burst, list_bursts};
use super::components::{Component, list_processes};
use super::incidents::{explain_record, list_pods, list_turns};
use super::log::{Act, Log, Object, Place};
use super::outages::{Episode, list_episodes};
use super::owners::Owners;
use super::{Story, text, waits};
use crate::painting::canvas::{Area, Region, RowSubject, Scene};

/// A part of a chart that has a story.
pub(crate) struct Spot {
    pub area: Area,
    pub label: String,
    topic: Topic,
}

enum Topic {
    /// A write of an object, or a failed attempt to schedule a pod.
    State(Place),
    /// Any other record.
    Record(Place),
    Episode(Episode),
    Burst {
        burst: Burst,
        nth: usize,
        count: usize,
    },
}

impl Spot {
    pub fn is_incident(&self) -> bool {
        matches!(self.topic, Topic::Episode(_) | Topic::Burst { .. })
    }

    /// Like `explain`, and also says what the object waits for at the start of this spot.
    pub fn diagnose(&self, log: &Log<'_>) -> Story {
        match self.topic {
            Topic::State(place) | Topic::Record(place) => waits::add_chain_of_record(log, self.explain(log), place),
            _ => self.explain(log),
        }
    }

    pub fn explain(&self, log: &Log<'_>) -> Story {
        match &self.topic {
            Topic::State(place) => explain_record(log, *place, false),
            Topic::Episode(episode) => episode.explain(log, false),
            Topic::Burst { burst, nth, count } => burst.explain(log, *nth, *count, false),
            Topic::Record(place) => Story {
                headline: format!("{}, from {}", self.label, text::instant(log.entry(*place).at)),
                ..Story::new("", "", "").with_chain(log, *place, false)
            },
        }
    }
}

pub(crate) fn list_spots(log: &Log<'_>, scene: &Scene) -> Vec<Spot> {
    let finder = Finder { log, scene, owners: Owners::new(log) };
    let rows = scene.regions.chunk_by(|one, next| one.subject == next.subject);
    rows.flat_map(|row| finder.list_in_row(row)).collect()
}

struct Finder<'a> {
    log: &'a Log<'a>,
    scene: &'a Scene,
    owners: Owners,
}

impl Finder<'_> {
    fn list_in_row(&self, row: &[Region]) -> Vec<Spot> {
        match &row[0].subject {
            RowSubject::Stream(name) => {
                let lines = row.chunk_by(|one, next| one.area.top == next.area.top);
                lines.flat_map(|line| self.list_bursts(&line[0], name)).collect()
            }
            RowSubject::Object { kind, key } => self.list_of_object(row, kind, key),
            RowSubject::Process(agent) => self.list_of_process(row, *agent),
            RowSubject::Leadership(agent) => self.list_of_leadership(row, *agent),
            RowSubject::Faults(name) => {
                let Some(component) = Component::find(self.log, name) else {
                    let is_of_pods =
                        |fault: &FaultNote| fault.targets.values().flatten().any(|it| matches!(it, Target::Pods(_)));
                    return list_bars(row, |start, _| self.find_fault(start, is_of_pods));
                };
                let episodes = list_episodes(self.log, &component);
                list_bars(row, |start, _| self.find_episode(&episodes, start))
            }
        }
    }

    fn list_bursts(&self, region: &Region, stream: &str) -> Vec<Spot> {
        let bursts = list_bursts(self.log, stream);
        let count = bursts.len();
        let mut spots = Vec::new();
        for (nth, burst) in (1..).zip(bursts) {
            if let Some(area) = self.cut_out(region, self.log.entry(burst.began).at, burst.find_end(self.log)) {
                let label = format!("traffic/{stream} {}", burst.describe(self.log));
                spots.push(Spot { area, label, topic: Topic::Burst { burst, nth, count } });
            }
        }
        spots
    }

    fn list_of_object(&self, row: &[Region], kind: &str, key: &Key) -> Vec<Spot> {
        let log = self.log;
        let Some(object) = log.objects().iter().find(|it| it.key == *key && it.kind.name() == kind) else {
            return list_bars(row, |start, _| self.find_fault_of_node(start, &key.name));
        };
        let versions = log.versions_of(object).into_iter().flat_map(|versions| versions.each());
        let writes: BTreeMap<i64, Place> =
            versions.filter_map(|(at, version)| Some((at as i64, log.find_write(object, &version?)?))).collect();

        let mut spots = list_bars(row, |start, end| self.find_change(object, &writes, start, end));
        for plot in row.iter().filter(|region| region.period.is_none() && object.kind != Kind::Pod) {
            spots.extend(self.list_levels(plot, object));
        }
        spots
    }

    /// `writes` has the record of each version, by the instant at which etcd has stored the version.
    fn find_change(&self, object: &Object, writes: &BTreeMap<i64, Place>, start: i64, end: i64) -> Option<Topic> {
        let log = self.log;
        let is_own = |place: &Place| log.entry(*place).object == Some(object.number);
        let records = log.list_at(start).chain(writes.get(&start).copied()).filter(is_own);
        let mut step = None;
        for place in records {
            match &log.entry(place).act {
                // The reader of a pending pod's bar wants to know why the pod got no node.
                Act::Committed(Change::Pod { created: true, .. }) => {
                    let attempt = object.unschedulable.iter().find(|it| (start..end).contains(&log.entry(**it).at));
                    return Some(Topic::State(attempt.copied().unwrap_or(place)));
                }
                Act::Committed(_) => return Some(Topic::State(log.first_report(place))),
                Act::Pod { .. } | Act::Container(_) => step = Some(Topic::Record(place)),
                _ => {}
            }
        }
        step.or_else(|| self.find_fault_of_node(start, find_node(log, object, start)?))
    }

    /// Divides the plot of a workload wherever its number of ready pods changes.
    fn list_levels(&self, plot: &Region, workload: &Object) -> Vec<Spot> {
        let log = self.log;
        let pods = list_pods(log, &self.owners, workload);
        let turns = pods.iter().flat_map(|pod| list_turns(log, pod));
        let mut changes: BTreeMap<i64, Topic> =
            turns.map(|turn| (log.entry(turn.place).at, Topic::State(turn.place))).collect();
        // A plot leaves out the pods of a node without power before any write says so.
        for place in &log.landmarks {
            let entry = log.entry(*place);
            let Act::FaultBegan(fault) = &entry.act else { continue };
            let has_pod = |node| pods.iter().any(|pod| find_node(log, pod, entry.at) == Some(node));
            if fault.nodes_without_power().any(has_pod) {
                changes.insert(entry.at, Topic::Record(*place));
            }
        }

        let mut spots = Vec::new();
        while let Some((at, topic)) = changes.pop_first() {
            if let Some(area) = self.cut_out(plot, at, changes.keys().next().copied()) {
                spots.push(Spot { area, label: plot.label.clone(), topic });
            }
        }
        spots
    }

    fn list_of_process(&self, row: &[Region], agent: Agent) -> Vec<Spot> {
        let log = self.log;
        let component = match self.find_process(agent) {
            Some(process) => Component::of_process(process, log.setup),
            None if matches!(agent, Agent::Etcd(_)) => Component::of_program(Process::Etcd(0), log.setup),
            None => return Vec::new(),
        };
        let episodes = list_episodes(log, &component);
        let is_role = |place: &Place| {
            log.entry(*place).by == agent && matches!(log.entry(*place).act, Act::Member(_) | Act::Balanced(_))
        };
        list_bars(row, |start, end| {
            let role = || log.list_at(start).rfind(is_role).map(Topic::Record);
            self.find_episode(&episodes, start).or_else(role).or_else(|| self.find_takeover(&episodes, start, end))
        })
    }

    fn list_of_leadership(&self, row: &[Region], agent: Agent) -> Vec<Spot> {
        let Some(process) = self.find_process(agent) else { return Vec::new() };
        let mut episodes = list_episodes(self.log, &Component::of_program(process, self.log.setup));
        episodes.retain(Episode::is_about_leadership);
        list_bars(row, |start, end| {
            self.find_episode(&episodes, start).or_else(|| self.find_takeover(&episodes, start, end))
        })
    }

    fn find_process(&self, agent: Agent) -> Option<Process> {
        list_processes(self.log.setup).find(|process| process.agent() == agent)
    }

    fn list_since<'e>(&self, episodes: &'e [Episode], at: i64) -> &'e [Episode] {
        &episodes[episodes.partition_point(|episode| self.log.entry(episode.began).at < at)..]
    }

    fn find_episode(&self, episodes: &[Episode], at: i64) -> Option<Topic> {
        let episode = self.list_since(episodes, at).first()?;
        (self.log.entry(episode.began).at == at).then(|| Topic::Episode(episode.clone()))
    }

    /// A leader's bar begins with the write of its Lease, and the leader learns of that write within the bar.
    fn find_takeover(&self, episodes: &[Episode], start: i64, end: i64) -> Option<Topic> {
        let episode = self.list_since(episodes, start).first()?;
        let entry = self.log.entry(episode.began);
        (matches!(entry.act, Act::Leading) && entry.at < end).then(|| Topic::Episode(episode.clone()))
    }

    fn find_fault_of_node(&self, at: i64, node: &str) -> Option<Topic> {
        self.find_fault(at, |fault| fault.targets.values().flatten().any(|target| target.node() == Some(node)))
    }

    /// `None` unless exactly one such fault begins at the instant.
    fn find_fault(&self, at: i64, fits: impl Fn(&FaultNote) -> bool) -> Option<Topic> {
        let log = self.log;
        let faults = log.list_at(at).filter(|place| match &log.entry(*place).act {
            Act::FaultBegan(fault) => fits(fault),
            _ => false,
        });
        if let [only] = Vec::from_iter(faults)[..] { Some(Topic::Record(only)) } else { None }
    }

    /// The part of a row for a period; `None` if the chart does not show the period. [ns]
    fn cut_out(&self, region: &Region, start: i64, end: Option<i64>) -> Option<Area> {
        let axis = &self.scene.instants;
        let start = (start.max(0) as u64).max(axis.first()?.0);
        let end = end.map_or(u64::MAX, |end| end.max(0) as u64).min(axis.last()?.0);
        (start <= end).then(|| Area { left: find_x(axis, start), right: find_x(axis, end), ..region.area })
    }
}

/// `find` gets the start and the end of each bar. [ns]
fn list_bars(row: &[Region], find: impl Fn(i64, i64) -> Option<Topic>) -> Vec<Spot> {
    let mut spots = Vec::new();
    for region in row {
        if let Some(topic) = region.period.and_then(|(start, end)| find(start as i64, end as i64)) {
            spots.push(Spot { area: region.area, label: region.label.clone(), topic });
        }
    }
    spots
}

/// The node itself, or the node of a pod at an instant. [ns]
pub(super) fn find_node<'l>(log: &'l Log<'_>, object: &'l Object, at: i64) -> Option<&'l str> {
    let last = object.commits.iter().map(|commit| log.entry(*commit as Place)).rfind(|write| write.at <= at);
    match (last.map(|write| &write.act), &object.at_start) {
        (Some(Act::Committed(Change::Pod { node, .. })), _) | (None, Some(Change::Pod { node, .. })) => Some(node),
        _ => (object.kind == Kind::Node).then_some(&*object.key.name),
    }
}

/// The position of an instant that is on the axis. [ns], [px]
fn find_x(axis: &[(u64, f64)], at: u64) -> f64 {
    let next = axis.partition_point(|point| point.0 < at);
    let (start, left) = axis[next.saturating_sub(1)];
    let (end, right) = axis[next];
    left + (right - left) * (at - start) as f64 / (end - start).max(1) as f64
}

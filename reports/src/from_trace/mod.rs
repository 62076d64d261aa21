//! Builds a timeline from a run's trace.
//!
//! The order of the lanes follows a change through the cluster: kubectl, API server, etcd, controllers, scheduler, one
//! kubelet per node. Below them is a bar per pod. Time zero is the script's.
//!
//! An idle cluster still sends many requests. They would hide the interesting ones, so [`background`] work has no
//! spans: leases (node heartbeats, leader election), node status updates, and the writing of Event objects, which
//! appear as ticks in the lanes of their sources instead. Events that repeat what a lane shows are left out as well:
//! the scheduler's `Scheduled` and `FailedScheduling`, and the kubelets' normal ones about pods.
//!
//! Each group of lanes has its own reader, which gets all records in order. Their memory is limited, so that a run may
//! have any length: beyond some thousands of items in a lane, neighbours are merged (`merging`).

mod apiserver;
mod clients;
mod controllers;
pub(crate) mod drawing;
mod etcd;
mod faults;
mod kubelets;
pub mod losses;
mod merging;
pub mod nodes;
pub(crate) mod pods;
pub mod queues;
pub mod replicas;
mod scheduler;
mod traffic;
pub(crate) mod workloads;

use std::collections::BTreeMap;

use kernel::Instant;
use objects::{Key, Kind};
use protocol::client::Agent;
use protocol::request::{Subresource, Verb};
use protocol::setup::Setup;
use protocol::trace::{Record, What};

use self::apiserver::ApiServers;
use self::clients::Clients;
use self::controllers::Controllers;
use self::drawing::Window;
use self::etcd::Etcd;
use self::faults::Faults;
pub(crate) use self::faults::nodes_without_power;
use self::kubelets::Kubelets;
pub(crate) use self::kubelets::PRESSURES;
use self::pods::Pods;
use self::scheduler::Schedulers;
use self::traffic::Users;
use crate::timeline::{Band, Lane, LaneGroup, Mark, PodBar, PodGroups, SpanKind, Timeline, version};

/// The timeline of the records between `zero` and `end`. A span that began earlier starts at `zero`, if its first
/// record is among `records`; one that has not ended reaches up to `end`.
pub fn timeline(records: &[Record], setup: &Setup, title: &str, zero: Instant, end: Instant) -> Timeline {
    let mut builder = Builder::new(setup, zero, end);
    records.iter().for_each(|record| builder.take(record));
    builder.finish(title)
}

/// Builds a timeline from records that are passed one by one, so that they need not be in memory together.
pub struct Builder<'a> {
    setup: &'a Setup,
    window: Window,
    reported: Reported,
    clients: Clients,
    users: Users,
    apiservers: ApiServers,
    etcd: Etcd,
    controllers: Controllers,
    schedulers: Schedulers,
    kubelets: Kubelets,
    pods: Pods,
    faults: Faults<'a>,
}

impl<'a> Builder<'a> {
    /// Starts a timeline from `zero` to `end`, as [`timeline`] does.
    pub fn new(setup: &'a Setup, zero: Instant, end: Instant) -> Self {
        let window = Window { zero, end };
        Builder {
            setup,
            window,
            reported: Reported::new(setup),
            clients: Clients::new(window),
            users: Users::new(window),
            apiservers: ApiServers::new(window, setup),
            etcd: Etcd::new(window, setup),
            controllers: Controllers::new(window, setup),
            schedulers: Schedulers::new(window, setup),
            kubelets: Kubelets::new(window, setup),
            pods: Pods::new(window),
            faults: Faults::new(window, setup),
        }
    }

    /// Handles the next record; records after the end are ignored.
    pub fn take(&mut self, record: &Record) {
        if self.reported.is_new(record) {
            self.take_new(record);
        }
    }

    /// The same for a record that repeats no other, see [`Reported`].
    pub(crate) fn take_new(&mut self, record: &Record) {
        if record.at > self.window.end {
            return;
        }
        self.clients.take(record);
        self.users.take(record);
        self.apiservers.take(record);
        self.etcd.take(record);
        self.controllers.take(record);
        self.schedulers.take(record);
        self.kubelets.take(record);
        self.pods.take(record);
        self.faults.take(record);
    }

    pub fn finish(self, title: &str) -> Timeline {
        let (client, marks) = self.clients.finish();
        let mut lanes = vec![client];
        lanes.extend(self.users.finish());
        lanes.extend(self.apiservers.finish());
        lanes.extend(self.etcd.finish());
        lanes.extend(self.controllers.finish());
        lanes.extend(self.schedulers.finish());
        lanes.extend(self.kubelets.finish());
        let (mut pods, bands) = (self.pods.finish(), self.faults.finish());
        for band in &bands {
            let nodes = nodes_without_power(&band.label, self.setup);
            if !nodes.is_empty() {
                let hit = pods
                    .iter_mut()
                    .filter(|pod| pod.count == 1 && pod.node.as_deref().is_some_and(|node| nodes.contains(&node)));
                hit.for_each(|pod| pods::lose_power(pod, band));
            }
        }
        Timeline {
            title: title.to_owned(),
            subtitle: subtitle(self.setup),
            start: 0,
            end: self.window.end.since(self.window.zero).as_nanos(),
            pod_groups: groups(&lanes, &pods),
            lanes,
            pods,
            marks,
            bands,
        }
    }
}

/// The grouping that shows what happened: by node if nodes failed or were drained, by version in a rollout.
fn groups(lanes: &[Lane], pods: &[PodBar]) -> PodGroups {
    let failed = |lane: &Lane| {
        lane.spans.iter().any(|span| span.kind == SpanKind::Outage)
            || lane.ticks.iter().any(|tick| tick.label == "cordoned" || tick.label == "node deleted")
    };
    if lanes.iter().any(|lane| lane.group == LaneGroup::Node && failed(lane)) {
        return PodGroups::Node;
    }
    let mut versions: BTreeMap<&str, &str> = BTreeMap::new();
    let updated = pods.iter().any(|pod| match (&pod.owner, version(pod)) {
        (Some(owner), Some(version)) => *versions.entry(owner).or_insert(version) != version,
        _ => false,
    });
    if updated { PodGroups::Version } else { PodGroups::Node }
}

/// The last revision of each object that was reported. With several API servers, each of them reports every write, but
/// only the first report counts.
#[derive(Clone, Debug)]
pub(crate) struct Reported {
    /// Whether there are several API servers.
    several: bool,
    last: BTreeMap<(Kind, Key), u64>,
}

/// Limit on stored objects. Beyond it, those are dropped that were not written for half as many revisions.
const REPORTED: usize = 50_000;

impl Reported {
    pub fn new(setup: &Setup) -> Self {
        Reported { several: setup.api_servers > 1, last: BTreeMap::new() }
    }

    /// Whether the record is anything but the repeated report of a write.
    pub fn is_new(&mut self, record: &Record) -> bool {
        if !self.several {
            return true;
        }
        let (What::Committed { revision, .. }, Some(object)) = (&record.note.what, &record.note.object) else {
            return true;
        };
        match self.last.get_mut(object) {
            Some(known) if *known >= *revision => return false,
            Some(known) => *known = *revision,
            None => {
                self.last.insert(object.clone(), *revision);
                if self.last.len() > REPORTED {
                    self.last.retain(|_, known| *known + REPORTED as u64 / 2 > *revision);
                }
            }
        }
        true
    }
}

/// The parts that all charts of a run share: the script's marks and the bands of faults.
pub fn marks_and_faults(records: &[Record], setup: &Setup, zero: Instant, end: Instant) -> (Vec<Mark>, Vec<Band>) {
    let window = Window { zero, end };
    let (mut clients, mut faults) = (Clients::new(window), Faults::new(window, setup));
    for record in records.iter().take_while(|record| record.at <= end) {
        clients.take(record);
        faults.take(record);
    }
    (clients.finish().1, faults.finish())
}

/// Whether a request belongs to the traffic of an idle cluster.
pub fn background(from: Agent, verb: Verb, kind: Kind, subresource: Subresource) -> bool {
    match kind {
        Kind::Lease | Kind::Event => true,
        Kind::Node => matches!(from, Agent::Kubelet(_)) && (verb == Verb::Get || subresource == Subresource::Status),
        _ => false,
    }
}

/// Seed, profile, nodes and version, to reproduce the chart.
pub fn subtitle(setup: &Setup) -> String {
    let (seed, profile, version) = (setup.seed.0, setup.profile.name, env!("CARGO_PKG_VERSION"));
    let nodes = setup.nodes.len();
    let plural = if nodes == 1 { "" } else { "s" };
    format!("seed {seed} · profile {profile} · {nodes} node{plural} · wavetank {version}")
}

#[cfg(test)]
mod tests;

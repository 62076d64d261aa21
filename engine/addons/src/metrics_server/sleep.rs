//! If only outcomes count, scrapes skip the nodes whose pods use what they used before, and stop when that is all.
//!
//! The points of a sleeping node have the right CPU and memory, but old times. Before its pods are read or changed,
//! they take the samples that they have missed, so the result is that of scraping all the time.

use std::sync::Arc;

use super::meter::HOUSEKEEPING;
use super::{MetricsServer, previous};
use kernel::Instant;
use objects::{Object, Uid};
use protocol::setup::Setup;

#[derive(Clone, Debug, Default)]
pub(super) struct Node {
    pub pods: Vec<Uid>,
    /// The version of its kubelet's pods, if the meters know what their programs use until that rises.
    pub programs: Option<u64>,
    /// When the use of one of its pods last changed.
    pub changed: Option<Instant>,
    is_asleep: bool,
}

impl Node {
    pub fn add(&mut self, pod: Uid) {
        self.pods.push(pod);
        self.programs = None;
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Timer {
    /// The next scrape is scheduled.
    Running,
    Stopped,
    /// It is stopped, and has to be started.
    Needed,
}

impl MetricsServer {
    pub fn awake_nodes(&self) -> Vec<u32> {
        (0..).zip(&self.nodes).filter(|(_, node)| !node.is_asleep).map(|(number, _)| number).collect()
    }

    /// A scrape is complete: notes which pods have another usage, and puts the nodes to sleep on which none will.
    pub fn fall_asleep(&mut self) {
        for number in self.awake_nodes() {
            let mut is_steady = self.nodes[number as usize].programs.is_some();
            for place in self.meters_on(number) {
                self.announce(place);
                is_steady = is_steady && self.is_steady(place);
            }
            self.nodes[number as usize].is_asleep = is_steady;
        }
    }

    /// The pods whose usage has changed since the last call.
    pub fn take_changed_pods(&mut self) -> Vec<Arc<Object>> {
        std::mem::take(&mut self.changed_pods)
    }

    /// A kubelet has handled an event, after which its pods have this version.
    pub fn notice_kubelet(&mut self, node: u32, version: u64, now: Instant, setup: &Setup) {
        if self.nodes.get(node as usize).is_some_and(|node| node.is_asleep && node.programs != Some(version)) {
            self.need_scrape(now);
            self.wake(node, setup);
        }
    }

    /// The next scrape may find something new.
    pub fn need_scrape(&mut self, now: Instant) {
        if self.timer == Timer::Stopped {
            self.skip_scrapes(now);
            self.timer = Timer::Needed;
        }
    }

    /// The time of the next scrape, if the caller has to schedule it.
    pub fn restart_timer(&mut self, now: Instant) -> Option<Instant> {
        if self.timer != Timer::Needed {
            return None;
        }
        self.timer = Timer::Running;
        Some(self.scrapes[0].expect("a scrape has stopped the timer").next_period(self.resolution, now))
    }

    /// Counts the scrapes until now as done, if the timer is stopped.
    pub fn skip_scrapes(&mut self, now: Instant) {
        let (Timer::Stopped, Some(last)) = (self.timer, self.scrapes[0]) else { return };
        let skipped = now.since(last).as_nanos() / self.resolution.as_nanos();
        if skipped > 0 {
            self.scrapes = [skipped, skipped - 1].map(|count| Some(last + self.resolution.times(count)));
        }
    }

    /// Gives the points of all sleeping nodes their present times.
    pub fn catch_up_all(&mut self, setup: &Setup) {
        (0..self.meters.len()).for_each(|place| self.catch_up(place, setup));
    }
}

impl MetricsServer {
    /// The places of the meters on all nodes that are awake.
    pub(super) fn awake_meters(&self) -> Vec<usize> {
        if !self.nodes.iter().any(|node| node.is_asleep) {
            return (0..self.meters.len()).collect();
        }
        self.awake_nodes().into_iter().flat_map(|node| self.meters_on(node)).collect()
    }

    pub(super) fn meters_on(&self, node: u32) -> Vec<usize> {
        self.nodes[node as usize].pods.iter().filter_map(|uid| self.meters.get_index_of(uid)).collect()
    }

    /// What a pod on this node uses is about to change.
    pub(super) fn touch(&mut self, node: u32, now: Instant, setup: &Setup) {
        if setup.outcomes_only {
            self.need_scrape(now);
            self.wake(node, setup);
            self.nodes[node as usize].changed = Some(now);
        }
    }

    pub(super) fn wake(&mut self, node: u32, setup: &Setup) {
        if self.nodes[node as usize].is_asleep {
            self.meters_on(node).into_iter().for_each(|place| self.catch_up(place, setup));
            self.nodes[node as usize].is_asleep = false;
        }
    }

    /// Makes up for the scrapes that a meter has slept through.
    pub(super) fn catch_up(&mut self, place: usize, setup: &Setup) {
        let is_asleep = self.nodes[self.meters[place].node as usize].is_asleep;
        let (true, Some(points), Some(latest)) = (is_asleep, self.points_of(place), self.scrapes[0]) else { return };
        let meter = &mut self.meters[place];
        let points = &mut self.points[points];
        let work = meter.workload.map(|workload| self.workloads[workload].work());

        // Only the last two different samples stay.
        let missed = latest.since(points.scraped).as_nanos() / self.resolution.as_nanos();
        let enough = HOUSEKEEPING.times(2).as_nanos() / self.resolution.as_nanos() + 2;
        for count in missed.saturating_sub(enough)..missed {
            meter.settle(work, points.scraped + self.resolution.times(count + 1), setup);
            let mut sample = meter.sample.expect("a meter with points has a sample");
            sample.memory = points.last.memory;
            points.previous = previous(sample, Some(points), self.resolution);
            points.last = sample;
        }
        points.scraped = latest;
    }

    /// Whether a pod has used the same since before its last two samples, and goes on so.
    fn is_steady(&self, place: usize) -> bool {
        let meter = &self.meters[place];
        let Some(earlier) = self.points_of(place).and_then(|points| self.points[points].previous) else { return false };
        let workload = meter.workload.map(|workload| &self.workloads[workload]);

        self.nodes[meter.node as usize].changed <= Some(earlier.at)
            && workload.is_none_or(|it| it.demand.is_constant_from(earlier.at.since(it.began)))
    }

    fn announce(&mut self, place: usize) {
        let points = self.points_of(place).map(|points| &self.points[points]).filter(|it| it.previous.is_some());
        let meter = &mut self.meters[place];
        let usage = points.map(|points| (points.cpu, points.last.memory, meter.busiest));
        if std::mem::replace(&mut meter.announced, usage) != usage {
            self.changed_pods.push(meter.object.clone());
        }
    }
}

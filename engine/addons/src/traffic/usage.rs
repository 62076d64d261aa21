//! The CPU of pods that have requests: what they get of their nodes, and what they have used.
//!
//! A node is divided with its first request, and then once a second, from what all pods there wanted in the second
//! before. A request whose CPU time is assumed never makes a pod short of CPU. So a node on which nothing else uses any
//! is calm: it is not divided, and its pods are only followed for the metrics server or for their queues.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use super::Traffic;
use super::server::Job;
use crate::cpu::quota::{Ledger, Pace, Supply};
use crate::cpu::sharing::{Claim, maximum};
use kernel::out::RecordId;
use kernel::{Duration, Instant};
use objects::Uid;
use protocol::work::{Backlog, CORE, PodCpu};

/// Time without a request after which a node that is not calm is not divided any more.
const IDLE: Duration = Duration::from_secs(10);
/// Number of requests over which their interval is averaged.
const AVERAGED: u64 = 16;

/// The CPU of a pod's server. Times within a second are rates as well: 1 ns in a second is 10^-9 CPU.
#[derive(Clone, Debug, Default)]
pub(super) struct Usage {
    is_followed: bool,
    ledger: Ledger,
    /// Time for which requests have computed or waited for CPU: in this second so far, and in the last one.
    runnable: Duration,
    wanted: Duration,
    /// The CPU time of the last second, as far as it is known.
    used: Duration,
    /// The CPU time that is assumed for the requests of this second.
    pub assumed: Duration,
    /// What was assumed for requests that were slowed in this second.
    slowed: Option<AssumedFrom>,
    /// The stream of the latest request, and its time.
    latest: Option<(u32, Instant)>,
    /// The moving average of the time between requests. [ns]
    interval: u64,
    /// As its kubelet knows it.
    backlog: Backlog,
}

/// A node that has had requests lately.
#[derive(Clone, Debug, Default)]
pub(super) struct NodeUsage {
    pub is_calm: bool,
    /// The time of the latest request.
    pub asked: Instant,
    ledger: Ledger,
    /// The pods that are followed.
    servers: BTreeSet<Ipv4Addr>,
    /// What each pod may have, with its CPU demand if it has one. [10^-9 CPU]
    paces: BTreeMap<Uid, (Pace, Option<u64>)>,
}

/// The last second of a pod with requests.
#[derive(Clone, Copy, Debug)]
pub struct PodLoad {
    pub node: u32,
    pub uid: Uid,
    /// The stream of its latest request, and the record of that stream's start.
    pub flow: u32,
    pub cause: RecordId,
    /// The CPU of the requests whose CPU time is known, and of the others. [10^-9 CPU]
    pub used: u64,
    pub guessed: u64,
    /// Its queue, if that has changed.
    pub backlog: Option<Backlog>,
    /// Number of requests in it, if their memory is not known.
    pub waiting_unsized: u64,
    /// Set if requests were short of CPU whose CPU time is not known.
    pub slowed: Option<AssumedFrom>,
}

/// Of what the assumed CPU time of a request is a part.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AssumedFrom {
    Demand,
    ServiceTime,
}

impl Usage {
    /// The container has ended; the next one has an empty queue.
    pub fn end(&mut self) {
        self.backlog = Backlog::default();
    }

    /// The CPU time of a request, if all together use what a demand says.
    fn part_of(&self, demand: u64) -> Duration {
        let part = u128::from(demand) * u128::from(self.interval) / u128::from(CORE);
        Duration::from_nanos(u64::try_from(part).unwrap_or(u64::MAX))
    }
}

impl NodeUsage {
    pub fn new(is_calm: bool) -> Self {
        NodeUsage { is_calm, ..NodeUsage::default() }
    }

    /// Follows a pod that has just got a request of a stream.
    pub fn follow(&mut self, address: Ipv4Addr, usage: &mut Usage, flow: u32) {
        if !std::mem::replace(&mut usage.is_followed, true) {
            self.servers.insert(address);
        }
        if let Some((_, before)) = usage.latest.replace((flow, self.asked)) {
            let interval = self.asked.since(before).min(IDLE).as_nanos();
            usage.interval = (usage.interval * (AVERAGED - 1) + interval) / AVERAGED;
        }
    }
}

impl Traffic {
    /// From now on no node is calm: pods have demands, or the CPU time of requests is known.
    pub fn follow_cpu(&mut self) {
        if !std::mem::replace(&mut self.follows_cpu, true) {
            self.usage.values_mut().for_each(|node| node.is_calm = false);
        }
    }

    /// Lets a request use CPU. Returns the time until which its course is known, and whether its service time is over
    /// then.
    pub(super) fn compute(&mut self, address: Ipv4Addr, job: &mut Job, now: Instant) -> (Instant, bool) {
        let Some(server) = self.servers.get_mut(&address) else { return (now, true) };
        let usage = &mut server.usage;
        let node = self.usage.entry(server.node).or_default();
        let pace = node.paces.get(&server.uid).copied();
        if pace.is_none() && !node.is_calm {
            node.servers.insert(address);
            return (now, false);
        }
        if job.is_assumed && !std::mem::replace(&mut job.has_begun, true) {
            let takes = job.cpu + job.rest;
            match pace.and_then(|(_, demand)| demand) {
                Some(demand) => job.cpu = usage.part_of(demand).min(takes),
                None => usage.assumed += job.cpu,
            }
            job.rest = takes - job.cpu;
        }
        let work = std::mem::take(&mut job.cpu);
        let until;
        match pace.filter(|_| work > Duration::ZERO) {
            None => until = now + work,
            Some((pace, demand)) if job.is_assumed => {
                let progress = pace.run_assumed(work, demand.is_some(), now);
                (until, job.cpu) = (progress.until, progress.left);
                if until.since(now) > (work - job.cpu).fraction(11, 10) {
                    usage.slowed = Some(if demand.is_some() { AssumedFrom::Demand } else { AssumedFrom::ServiceTime });
                }
            }
            Some((pace, _)) => {
                let progress = pace.run(work, now, &mut usage.ledger, &mut node.ledger);
                (until, job.cpu) = (progress.until, progress.left);
                usage.runnable += until.since(now);
            }
        }
        if job.cpu > Duration::ZERO { (until, false) } else { (until + std::mem::take(&mut job.rest), true) }
    }

    /// The node of a pod whose request waits for [`Traffic::share_cpu`].
    pub fn waits_for_share(&self, address: Ipv4Addr) -> Option<u32> {
        let server = self.servers.get(&address)?;
        let node = self.usage.get(&server.node)?;
        (!node.is_calm && !node.paces.contains_key(&server.uid)).then_some(server.node)
    }

    /// If all workers of a pod are busy: the stream of its latest request, and the time that a request of a program
    /// would wait, unless the queue is full.
    pub fn queue_of(&self, pod: Uid, address: Ipv4Addr, now: Instant) -> Option<(u32, Option<Duration>)> {
        let server = self.servers.get(&address).filter(|server| server.uid == pod)?;
        let (flow, _) = server.usage.latest?;
        let spec = &self.flows.get(flow as usize)?.spec;
        let (waiting, wait) = server.ahead(spec.concurrency, now)?;
        Some((flow, (waiting < spec.queue as usize).then_some(wait)))
    }

    /// The nodes with pods that have had requests lately.
    pub fn working_nodes(&self) -> impl Iterator<Item = u32> {
        self.usage.keys().copied()
    }

    /// The CPU that the requests on a node are known to have used in the last second. [10^-9 CPU]
    pub fn cpu_used(&self, node: u32) -> u64 {
        let addresses = self.usage.get(&node).into_iter().flat_map(|usage| &usage.servers);
        let servers = addresses.filter_map(|address| self.servers.get(address)).filter(|server| server.node == node);
        servers.map(|server| server.usage.used.as_nanos()).sum()
    }

    /// No program on a node uses CPU. Returns whether the node is calm then, and needs no [`Traffic::share_cpu`].
    pub fn calm_down(&mut self, node: u32) -> bool {
        if let Some(node) = self.usage.get_mut(&node).filter(|node| !self.follows_cpu && !node.is_calm) {
            node.is_calm = true;
            node.paces.clear();
        }
        !self.follows_cpu
    }

    /// The CPU that the requests to each pod of a node want. [10^-9 CPU]
    pub fn list_wanted_cpu(&self, node: u32) -> BTreeMap<Uid, u64> {
        let addresses = self.usage.get(&node).into_iter().flat_map(|node| &node.servers);
        let followed = addresses.filter_map(|address| self.servers.get(address));
        followed.map(|server| (server.uid, server.usage.wanted.as_nanos())).collect()
    }

    /// Divides the cores of a node among its pods, each with its CPU demand if it has one. [10^-9 CPU]
    pub fn share_cpu(&mut self, node: u32, cores: u64, pods: &[(PodCpu, Option<u64>)]) {
        let wanted = self.list_wanted_cpu(node);
        let Some(node) = self.usage.get_mut(&node) else { return };
        let claim = |(pod, demand): &(PodCpu, Option<u64>)| {
            let requests = wanted.get(&pod.uid).map_or(0, |wanted| pod.server_limit.min(*wanted));
            let wants = pod.busy.saturating_add(demand.unwrap_or(0)).saturating_add(requests);
            Claim { qos: pod.qos, request: pod.request, wants: wants.min(pod.limit).min(cores) }
        };
        let claims: Vec<Claim> = pods.iter().map(claim).collect();
        let is_crowded = claims.iter().map(|claim| claim.wants).fold(0, u64::saturating_add) >= cores;
        let free = Supply { cores, share: cores, limit: u64::MAX, background: 0, is_crowded };
        let pace = |((pod, demand), share): (&(PodCpu, Option<u64>), u64)| {
            let background = pod.server_busy.saturating_add(of_server(demand.unwrap_or(0), pod));
            (pod.uid, (Pace::of(Supply { share, limit: pod.server_limit, background, ..free }), *demand))
        };
        node.is_calm = false;
        node.paces = pods.iter().zip(maximum(cores, &claims)).map(pace).collect();
        // A request may be there before the report that its container has ended.
        for uid in wanted.into_keys() {
            node.paces.entry(uid).or_insert_with(|| (Pace::of(free), None));
        }
    }

    /// Ends a second: returns what the pods with requests have used in it, and forgets idle ones.
    pub fn take_loads(&mut self, now: Instant) -> Vec<PodLoad> {
        let mut loads = Vec::new();
        let is_over = self.flows.iter().all(|flow| flow.stopped);
        self.usage.retain(|node, of_node| {
            of_node.servers.retain(|address| {
                let Some(server) = self.servers.get_mut(address).filter(|it| it.node == *node) else { return false };
                let Some((number, _)) = server.usage.latest else { return false };
                let Some(flow) = self.flows.get(number as usize) else { return false };
                let backlog = server.backlog(flow.spec.concurrency, flow.spec.queue, now);
                let is_idle = server.is_idle(now);
                let waiting = server.waiting();
                let usage = &mut server.usage;
                (usage.used, usage.wanted) = (usage.ledger.take_used(now), std::mem::take(&mut usage.runnable));
                let used = usage.used.as_nanos();
                let assumed = std::mem::take(&mut usage.assumed).as_nanos();
                loads.push(PodLoad {
                    node: *node,
                    uid: server.uid,
                    flow: number,
                    cause: flow.record,
                    used,
                    guessed: assumed,
                    backlog: (std::mem::replace(&mut usage.backlog, backlog) != backlog).then_some(backlog),
                    waiting_unsized: if flow.costs.memory.is_none() { waiting } else { 0 },
                    slowed: usage.slowed.take(),
                });
                // The metrics server has to learn that it uses no more.
                usage.is_followed = !is_idle || used > 0 || assumed > 0 || usage.wanted > Duration::ZERO;
                usage.is_followed
            });
            let kept = if of_node.is_calm { super::SECOND } else { IDLE };
            !of_node.servers.is_empty() || !is_over && now.since(of_node.asked) < kept
        });
        loads
    }
}

/// The part of a pod's demand in its server's container: containers are throttled if all together are.
fn of_server(demand: u64, pod: &PodCpu) -> u64 {
    if pod.limit == u64::MAX {
        return demand.min(pod.server_limit);
    }
    (u128::from(demand) * u128::from(pod.server_limit.min(pod.limit)) / u128::from(pod.limit.max(1))) as u64
}

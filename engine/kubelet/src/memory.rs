//! The memory usage of containers, as their pod declares it, and its limits.
//!
//! `wavetank.dev/memory: "100Mi, 30s: 300Mi"`, or `wavetank.dev/memory.NAME` for one container: an amount from the
//! start, and others from later times on. `50Mi..600Mi in 60s` grows linearly. The kernel kills a container that
//! exceeds its limit. Without the annotation, a program such as `stress` takes what its options say. A demand
//! describes the same memory, so the larger of the two counts; the requests in its queue come on top, and
//! so do its files in memory.
//!
//! Models: nothing of Kubernetes; it stands for the programs, and for the kernel's OOM killer.

use k8s_openapi::api::core::v1 as api;
use protocol::kubelet::schedule::seconds;

use super::program::annotation_of;
use super::state::{ContainerRun, PodWorker, Run};
use kernel::{Duration, Instant};
use objects::quantity::Quantity;
use objects::{ObjectMeta, Pod};
use protocol::kubelet::schedule::Schedule;

/// Annotation with the memory usage of containers.
pub const MEMORY: &str = "wavetank.dev/memory";

/// What a container uses whose pod declares nothing. – estimate [bytes]
pub(crate) const IDLE: i64 = 1 << 20;

/// How fast a program fills the memory that it takes. – estimate [bytes/s]
const FILLS: u64 = 1 << 30;

/// A constant or growing amount. [bytes]
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Usage {
    from: i64,
    to: i64,
    within: Duration,
}

impl Usage {
    /// Parses `100Mi` or `50Mi..600Mi in 60s`.
    fn parse(text: &str) -> Option<Self> {
        let bytes = |text: &str| Quantity::parse(text.trim()).ok().map(Quantity::value).filter(|bytes| *bytes >= 0);
        let Some((from, rest)) = text.split_once("..") else {
            return bytes(text).map(|from| Usage { from, to: from, within: Duration::ZERO });
        };
        let (to, within) = rest.split_once(" in ")?;
        Some(Usage { from: bytes(from)?, to: bytes(to)?, within: seconds(within.trim())? })
    }

    /// That of a program that takes so much. [bytes]
    fn filling(to: i64) -> Self {
        Usage { from: 0, to, within: Duration::from_secs(1).fraction(to.clamp(0, 1 << 50) as u64, FILLS) }
    }

    /// The amount after a time. [bytes]
    fn after(&self, time: Duration) -> i64 {
        if time >= self.within {
            return self.to;
        }
        let grown =
            i128::from(self.to - self.from) * i128::from(time.as_nanos()) / i128::from(self.within.as_nanos().max(1));
        self.from + grown as i64
    }
}

/// Whether a pod declares its memory usage.
pub(super) fn declares_memory(pod: &Pod) -> bool {
    pod.meta.annotations.iter().any(|(key, _)| key.starts_with(MEMORY))
}

/// Whether an annotation is valid.
pub(super) fn understood(text: &str) -> bool {
    Schedule::parse(text, Usage::parse).is_ok()
}

/// The memory usage of a container since its start.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct Memory {
    own: Option<Schedule<Usage>>,
    /// That of programs which were started later, from these times on.
    started: Vec<(Instant, Usage)>,
    /// What its demand and its queue hold now. [bytes]
    demanded: i64,
    queued: i64,
    in_files: i64,
}

impl Memory {
    fn of(meta: &ObjectMeta, container: &str, run: &ContainerRun) -> Option<Self> {
        let own = Memory::own(meta, container, run);
        let hogs = run.hogs.iter().filter(|_| annotation_of(meta, MEMORY, container).is_none());
        let started = hogs.map(|(since, hog)| (*since, Usage::filling(hog.memory))).collect();
        let ContainerRun { demanded, queued, in_files, .. } = *run;
        (own.is_some() || run.holds_memory()).then_some(Memory { own, started, demanded, queued, in_files })
    }

    fn steps(&self) -> &[(Duration, Usage)] {
        self.own.as_ref().map_or(&[], Schedule::steps)
    }

    /// The usage that a pod declares for one of its containers, or else what its program takes.
    fn own(meta: &ObjectMeta, container: &str, run: &ContainerRun) -> Option<Schedule<Usage>> {
        if let Some(text) = annotation_of(meta, MEMORY, container) {
            return Schedule::parse(text, Usage::parse).ok();
        }
        (run.takes > 0).then(|| Schedule::of(vec![(Duration::ZERO, Usage::filling(run.takes))]))
    }

    /// [bytes]
    fn at(&self, began: Instant, now: Instant) -> i64 {
        let since = now.since(began);
        let step = self.steps().iter().rev().find(|(at, _)| *at <= since);
        let own = step.map_or(0, |(at, usage)| usage.after(since - *at));
        let started = self.started.iter().map(|(at, usage)| usage.after(now.since(*at)));
        let of_programs = started.fold(own, i64::saturating_add).max(self.demanded).saturating_add(self.queued);
        // Count at least an idle process beside the files, so that files which take the whole limit exceed it.
        if self.in_files > 0 { of_programs.max(IDLE).saturating_add(self.in_files) } else { of_programs }
    }

    /// The times at which it starts to change differently.
    fn turns(&self, began: Instant) -> impl Iterator<Item = Instant> {
        let own = self.steps().iter().map(move |(at, usage)| (began + *at, *usage));
        own.chain(self.started.iter().copied()).flat_map(|(at, usage)| [at, at + usage.within])
    }
}

/// The first time, at `from` or later, at which the sum over the containers exceeds `bytes`.
fn crosses(containers: &[(Memory, Instant)], bytes: i64, from: Instant) -> Option<Instant> {
    let sum = |at: Instant| containers.iter().map(|(memory, began)| memory.at(*began, at)).fold(0, i64::saturating_add);
    if sum(from) > bytes {
        return Some(from);
    }
    let mut turns: Vec<Instant> = containers.iter().flat_map(|(memory, began)| memory.turns(*began)).collect();
    turns.retain(|at| *at > from);
    turns.sort_unstable();
    turns.dedup();
    let mut before = from;
    for turn in turns {
        // Linear between two turns, or the maximum of two lines, with a possible jump at a turn.
        let mut low = before.as_nanos();
        let mut high = turn.as_nanos().saturating_sub(1).max(before.as_nanos());
        if sum(Instant::from_nanos(high)) > bytes {
            while high - low > 1_000 {
                let middle = low + (high - low) / 2;
                if sum(Instant::from_nanos(middle)) > bytes { high = middle } else { low = middle }
            }
            return Some(Instant::from_nanos(high));
        }
        if sum(turn) > bytes {
            return Some(turn);
        }
        before = turn;
    }
    None
}

/// The time at which the run of a container exceeds its memory limit, `now` or later.
pub(super) fn out_of_memory(
    (pod, container): (&api::PodSpec, &api::Container),
    meta: &ObjectMeta,
    run: &ContainerRun,
    now: Instant,
) -> Option<Instant> {
    let memory = Memory::of(meta, &container.name, run)?;
    crosses(&[(memory, run.begun)], limit((pod, container))?, now)
}

/// [bytes]
pub(super) fn limit((pod, container): (&api::PodSpec, &api::Container)) -> Option<i64> {
    objects::effective::limit(pod, container, "memory").map(Quantity::value)
}

impl PodWorker {
    /// The memory usage of the pod's running containers; `None` if the pod does not declare any. [bytes]
    pub(crate) fn memory_at(&self, now: Instant) -> Option<i64> {
        let usages = self.memories();
        (!usages.is_empty())
            .then(|| usages.iter().map(|(memory, began)| memory.at(*began, now)).fold(0, i64::saturating_add))
    }

    /// Whether time alone no longer changes the pod's memory usage.
    pub(crate) fn has_constant_memory(&self, now: Instant) -> bool {
        self.memories().iter().all(|(memory, began)| memory.turns(*began).all(|turn| turn <= now))
    }

    /// Whether anything is known of the pod's memory usage.
    pub(crate) fn uses_memory(&self) -> bool {
        declares_memory(self.pod()) || self.containers().any(|it| it.program.holds_memory())
    }

    /// The memory usage of one container. [bytes]
    pub(crate) fn container_memory_at(&self, n: usize, now: Instant) -> Option<i64> {
        let container = self.containers().nth(n)?;
        let runs = matches!(container.run, Run::Running { .. }) && !container.program.over;
        let memory = Memory::of(&self.pod().meta, &container.name, &container.program)?;
        runs.then(|| memory.at(container.program.begun, now))
    }

    fn memories(&self) -> Vec<(Memory, Instant)> {
        let meta = &self.pod().meta;
        if !self.may_use_memory() {
            return Vec::new();
        }
        let runs = self.containers().filter(|it| matches!(it.run, Run::Running { .. }) && !it.program.over);
        runs.filter_map(|it| Some((Memory::of(meta, &it.name, &it.program)?, it.program.begun))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn memory(text: &str) -> Memory {
        let own = Some(Schedule::parse(text, Usage::parse).expect("a schedule"));
        Memory { own, started: Vec::new(), demanded: 0, queued: 0, in_files: 0 }
    }

    fn at(seconds: u64) -> Instant {
        Instant::START + Duration::from_secs(seconds)
    }

    #[test]
    fn memory_steps_and_grows() {
        let usage = memory("100Mi, 30s: 300Mi, 1m: 300Mi..600Mi in 60s");
        let mi = |seconds: u64| usage.at(at(10), at(10 + seconds)) >> 20;
        assert_eq!([mi(0), mi(29), mi(30), mi(90), mi(500)], [100, 100, 300, 450, 600]);
        assert_eq!(Usage::parse("50Mi..600Mi"), None);
    }

    #[test]
    fn when_it_is_too_much() {
        let one = [(memory("50Mi..600Mi in 60s"), at(10))];
        let limit = 325 << 20;
        let crossed = crosses(&one, limit, at(10)).expect("crossed");
        assert!(crossed > at(40) && crossed.since(at(40)) < Duration::from_millis(1), "{crossed:?}");
        assert_eq!(crosses(&one, 600 << 20, at(10)), None);
        let two = [(memory("100Mi"), at(0)), (memory("10Mi, 20s: 200Mi"), at(5))];
        assert_eq!(crosses(&two, 250 << 20, at(6)), Some(at(25)));
        assert_eq!(crosses(&two, 250 << 20, at(30)), Some(at(30)));
    }
}

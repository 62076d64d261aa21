//! Processes with too little CPU: throttled by a limit, or on a busy machine.
//!
//! This has two effects. Computations (a scheduling cycle, a controller's work before a request) take longer by the
//! factor. And each event costs the process some CPU time to read, one after the other: events that arrive meanwhile
//! wait, timers included, so that a process with far too little CPU falls behind and finally renews its lease too late.
//! An API server handles requests in parallel; there all work on its cores takes longer (`apiserver`).

use std::collections::{BTreeMap, VecDeque};

use super::World;
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant};
use protocol::event::{Event, Queued};
use protocol::process::Process;

pub(super) type CpuShortages = BTreeMap<Process, CpuShortage>;

#[derive(Clone, Debug, Default)]
pub(super) struct CpuShortage {
    /// Additional duration of its work. [%]
    slower: u64,
    busy_until: Instant,
    /// Events that wait for CPU time, in order.
    waiting: VecDeque<Queued>,
}

/// CPU time to read an event on a healthy machine. – an estimate: decoding a watch event and passing it to its
/// handlers.
const NOTICE: Duration = Duration::from_micros(100);

impl World {
    /// Sets the duration of a process' work in percent of the profile's; 100: healthy.
    pub(super) fn slow_process(&mut self, process: Process, hundredths: u64) {
        self.disturb_process(process);
        if hundredths > 100 {
            self.starved.entry(process).or_default().slower = hundredths - 100;
        } else if let Some(starved) = self.starved.remove(&process) {
            starved.waiting.into_iter().for_each(|queued| self.handle(queued));
        }
    }

    /// Duration of the work of an endpoint's process. [% of the profile's]
    #[inline]
    pub(super) fn slowness_of(&self, endpoint: Endpoint) -> u64 {
        if self.starved.is_empty() { 0 } else { self.find_slowness(endpoint) }
    }

    #[cold]
    fn find_slowness(&self, endpoint: Endpoint) -> u64 {
        Process::at(endpoint).and_then(|process| self.starved.get(&process)).map_or(0, |starved| starved.slower)
    }

    /// Queues an event for a process without CPU time; otherwise returns it.
    pub(super) fn starve(&mut self, event: Event, cause: RecordId, incarnation: u32) -> Option<Event> {
        if self.starved.is_empty() {
            return Some(event);
        }
        // Containers and the container runtime are other processes.
        if matches!(&event, Event::Kubelet(_, event) if event.of_the_runtime()) {
            return Some(event);
        }
        let Some(process) = Process::at(event.receiver()) else { return Some(event) };
        let Some(starved) = self.starved.get_mut(&process) else { return Some(event) };
        if starved.busy_until > self.now || !starved.waiting.is_empty() {
            starved.waiting.push_back(Queued { event, cause, incarnation });
            if starved.waiting.len() == 1 {
                let at = starved.busy_until;
                self.push(at, process.endpoint(), Queued::to_any(Event::CpuFree(process), self.cause));
            }
            return None;
        }
        starved.busy_until = self.now + NOTICE.fraction(starved.slower, 100);
        Some(event)
    }

    /// A process has CPU time for the next queued event.
    pub(super) fn cpu_free(&mut self, process: Process) {
        let Some(starved) = self.starved.get_mut(&process) else { return };
        // A timer of an earlier incarnation, or of another speed.
        if starved.busy_until > self.now {
            return;
        }
        let Some(next) = starved.waiting.pop_front() else { return };
        starved.busy_until = self.now + NOTICE.fraction(starved.slower, 100);
        let again = (!starved.waiting.is_empty()).then_some(starved.busy_until);
        if let Some(at) = again {
            self.push(at, process.endpoint(), Queued::to_any(Event::CpuFree(process), self.cause));
        }
        self.handle_now(next);
    }

    /// A process ended: returns the events that were queued for it.
    pub(super) fn take_waiting(&mut self, process: Process) -> VecDeque<Queued> {
        let Some(starved) = self.starved.get_mut(&process) else { return VecDeque::new() };
        starved.busy_until = self.now;
        std::mem::take(&mut starved.waiting)
    }
}

//! A process: its program, what it waits for, its signals and its time.

use std::collections::{BTreeMap, VecDeque};

use crate::process_info::OpenId;
use crate::{Ended, Program, Signal, Wait};
use kernel::{Duration, Instant};

/// What happens to a process when a signal arrives.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Disposition {
    /// Most signals end the process. Process 1 ignores them.
    #[default]
    Default,
    Ignore,
    /// The program continues and finds the signal in [`crate::System::take_signal`].
    Catch,
}

#[derive(Debug)]
pub(crate) struct Process {
    /// Absent while it runs, and after its end.
    pub program: Option<Box<dyn Program>>,
    /// What replaces the program after this turn.
    pub replacement: Option<Box<dyn Program>>,
    pub wait: Wait,
    pub umask: u32,
    pub dispositions: BTreeMap<Signal, Disposition>,
    /// Caught signals that the program has not taken.
    pub pending: VecDeque<Signal>,
    /// Output that did not fit yet; the program continues when all is written.
    pub unwritten: VecDeque<(OpenId, Vec<u8>)>,
    /// Its exit code, while output is left to be written.
    pub exiting: Option<i32>,
    pub ended: Option<Ended>,
    pub stopped: bool,
    /// Whether its parent has ended.
    pub adopted: bool,
    pub processor: Processor,
}

impl Process {
    pub fn new(program: Box<dyn Program>, umask: u32) -> Self {
        Process {
            program: Some(program),
            replacement: None,
            wait: Wait::Turn,
            umask,
            dispositions: BTreeMap::new(),
            pending: VecDeque::new(),
            unwritten: VecDeque::new(),
            exiting: None,
            ended: None,
            stopped: false,
            adopted: false,
            processor: Processor::default(),
        }
    }

    pub fn disposition(&self, signal: Signal) -> Disposition {
        self.dispositions.get(&signal).copied().unwrap_or_default()
    }
}

impl Clone for Process {
    fn clone(&self) -> Self {
        Process {
            program: self.program.as_ref().map(|program| program.duplicate()),
            replacement: self.replacement.as_ref().map(|program| program.duplicate()),
            wait: self.wait.clone(),
            umask: self.umask,
            dispositions: self.dispositions.clone(),
            pending: self.pending.clone(),
            unwritten: self.unwritten.clone(),
            exiting: self.exiting,
            ended: self.ended,
            stopped: self.stopped,
            adopted: self.adopted,
            processor: self.processor,
        }
    }
}

/// Steps that a process may run without time passing.
const SLICE: u32 = 10_000;
/// Time that these steps take after that. [simulated]
const SLICE_TIME: Duration = Duration::from_millis(5);
/// Number of slices after which they begin to take longer.
const SLICES: u32 = 64;
/// Number of further slices in which their time doubles.
const DOUBLING: u32 = 16;
const LONGEST_SLICE: Duration = Duration::from_secs(10);
/// Bytes that a process may have read beyond what it has written, before it ends for lack of memory.
const MOST_HELD: u64 = 512 << 20;

/// The time that a program spends computing.
///
/// Steps take no time until a program has run many of them at one instant. It then pauses for the time that they would
/// take. A program that computes for long gets few steps per second, so that an endless loop costs the simulation
/// little.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Processor {
    /// Instant of the latest steps, and their number at that instant.
    at: Instant,
    steps: u32,
    /// Slices without a wait between them.
    slices: u32,
    pub paused: Option<Instant>,
    /// Time spent in slices.
    pub used: Duration,
    /// Bytes read and not written: at most this is in memory.
    held: u64,
}

impl Processor {
    /// The state for a child, whose steps count as those of its parent.
    pub fn child(&self) -> Self {
        Processor { used: Duration::ZERO, held: 0, ..*self }
    }

    /// Notes that data has been read. Returns false if it cannot all be in memory.
    pub fn holds(&mut self, bytes: usize) -> bool {
        self.held += bytes as u64;
        self.held <= MOST_HELD
    }

    pub fn has_written(&mut self, bytes: usize) {
        self.held = self.held.saturating_sub(bytes as u64);
    }

    /// Lets a busy program look at a signal at once.
    pub fn interrupt(&mut self) {
        (self.steps, self.paused) = (0, None);
    }

    pub fn count(&mut self, steps: u32, now: Instant) {
        if self.at != now {
            if self.paused != Some(now) {
                self.slices = 0;
            }
            (self.at, self.steps, self.paused) = (now, 0, None);
        }
        self.steps += steps;
        if self.steps >= SLICE {
            let factor = 1 << (self.slices.saturating_sub(SLICES) / DOUBLING).min(11);
            let takes = SLICE_TIME.times(factor).min(LONGEST_SLICE);
            self.slices += 1;
            self.used += takes;
            self.paused = Some(now + takes);
        }
    }
}

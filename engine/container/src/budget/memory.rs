//! The memory that programs hold.

use super::{Exceeded, MEMORY};

/// Memory below which no limit applies: the count leaves out more than that, such as the program itself. [bytes]
const UNCOUNTED: usize = 1 << 20;

/// The memory of a process, or of all in a container. [bytes]
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Held {
    /// What the real program holds as well. Only this counts against the container's limit.
    pub kept: usize,
    /// What the simulated program holds and the real one may not, such as input that it reads in one piece.
    pub buffered: usize,
    /// Output that waits for its reader.
    pub unwritten: usize,
}

impl Held {
    pub fn kept(bytes: usize) -> Self {
        Held { kept: bytes, ..Held::default() }
    }

    pub fn buffered(bytes: usize) -> Self {
        Held { buffered: bytes, ..Held::default() }
    }

    pub fn plus(self, other: Held) -> Held {
        Held {
            kept: self.kept.saturating_add(other.kept),
            buffered: self.buffered.saturating_add(other.buffered),
            unwritten: self.unwritten.saturating_add(other.unwritten),
        }
    }

    pub fn minus(self, other: Held) -> Held {
        Held {
            kept: self.kept.saturating_sub(other.kept),
            buffered: self.buffered.saturating_sub(other.buffered),
            unwritten: self.unwritten.saturating_sub(other.unwritten),
        }
    }

    /// Compares it with a container's limit and with the budget.
    pub fn check(self, limit: Option<u64>) -> Result<(), Exceeded> {
        if self.kept > UNCOUNTED && limit.is_some_and(|limit| self.kept as u64 > limit) {
            return Err(Exceeded::MemoryLimit);
        }
        match self.kept.saturating_add(self.buffered).saturating_add(self.unwritten) > MEMORY {
            true => Err(Exceeded::Memory),
            false => Ok(()),
        }
    }
}

/// Says when an interpreter has to measure its values again.
///
/// Measuring takes as long as there are values, so it is due only when they may have grown by a quarter. An
/// interpreter reports the size of each value that it makes, and need not follow where the value goes.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Gauge {
    measured: usize,
    made: usize,
}

impl Gauge {
    /// Growth below which nothing is measured. [bytes]
    const MIN_GROWTH: usize = 64 << 10;

    /// Notes a new value. [bytes]
    pub fn add(&mut self, bytes: usize) {
        self.made = self.made.saturating_add(bytes);
    }

    pub fn is_due(&self) -> bool {
        self.made > Gauge::MIN_GROWTH && self.made > self.measured / 4
    }

    /// Takes the result of measuring. [bytes]
    pub fn set(&mut self, measured: usize) {
        *self = Gauge { measured, made: 0 };
    }

    /// [bytes]
    pub fn measured(&self) -> usize {
        self.measured
    }
}

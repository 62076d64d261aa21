//! Figures that a script states with `measure(name, value)`, for sweeps.

use simulation::session::Nanos;

/// A figure at an instant.
#[derive(Clone, Debug, PartialEq)]
pub struct Measured {
    pub name: String,
    /// Virtual time. [ns]
    pub at: Nanos,
    pub value: Figure,
    /// Text behind the number; may be empty.
    pub unit: String,
    /// Whether a run with a higher value is the better one.
    pub higher_is_better: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Figure {
    /// Finite.
    Number(f64),
    /// Yes or no.
    Flag(bool),
}

impl Figure {
    /// As a number; yes is 1.
    pub fn number(self) -> f64 {
        match self {
            Figure::Number(number) => number,
            Figure::Flag(flag) => f64::from(u8::from(flag)),
        }
    }
}

impl std::fmt::Display for Figure {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Figure::Number(number) => write!(out, "{number}"),
            Figure::Flag(true) => out.write_str("yes"),
            Figure::Flag(false) => out.write_str("no"),
        }
    }
}

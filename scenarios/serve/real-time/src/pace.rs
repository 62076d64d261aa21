//! How virtual time follows the wall clock.

#![expect(clippy::disallowed_types, reason = "virtual time follows the wall clock here, and only here")]

use std::str::FromStr;
use std::time::Duration;

use simulation::session::Nanos;

/// Virtual seconds per second.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Speed {
    Times(f64),
    /// As fast as the machine simulates.
    Max,
}

/// Virtual time that one slice at full speed may take.
const AHEAD: Nanos = 60_000_000_000;
/// Highest factor.
const FASTEST: f64 = 100_000.0;

impl FromStr for Speed {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text == "max" {
            return Ok(Speed::Max);
        }
        let factor =
            text.trim_end_matches('x').parse::<f64>().ok().filter(|factor| *factor > 0.0 && *factor <= FASTEST);
        factor.map(Speed::Times).ok_or_else(|| format!("{text:?} is not a speed; write it like 1x, 10x, 0.5x or max"))
    }
}

/// A virtual time and the moment at which it was reached.
#[derive(Clone, Copy, Debug)]
pub struct Pace {
    speed: Speed,
    paused: bool,
    from: Nanos,
    since: std::time::Instant,
}

impl Pace {
    pub fn new(speed: Speed, from: Nanos) -> Self {
        Pace { speed, paused: false, from, since: std::time::Instant::now() }
    }

    /// Goes on from a virtual time at another speed; `None`: time stands still.
    pub fn change(&mut self, speed: Option<Speed>, now: Nanos) {
        *self = Pace { paused: speed.is_none(), ..Pace::new(speed.unwrap_or(self.speed), now) };
    }

    /// Virtual time was moved by hand.
    pub fn moved(&mut self, now: Nanos) {
        *self = Pace { paused: self.paused, ..Pace::new(self.speed, now) };
    }

    pub fn speed(&self) -> Speed {
        self.speed
    }

    pub fn is_paused(&self) -> bool {
        self.paused
    }

    /// The virtual time that is to be reached now.
    pub fn due(&self, now: Nanos) -> Nanos {
        match self.speed {
            _ if self.paused => now,
            Speed::Max => now.saturating_add(AHEAD),
            Speed::Times(factor) => {
                let passed = (self.since.elapsed().as_nanos() as f64 * factor) as Nanos;
                self.from.saturating_add(passed).max(now)
            }
        }
    }

    /// The time until a virtual time is due.
    pub fn until(&self, next: Nanos) -> Duration {
        match self.speed {
            _ if self.paused => Duration::MAX,
            Speed::Max => Duration::ZERO,
            Speed::Times(factor) => {
                let at = (next.saturating_sub(self.from) as f64 / factor) as u64;
                Duration::from_nanos(at).saturating_sub(self.since.elapsed())
            }
        }
    }
}

/// The wall time since this call.
pub(super) fn watch() -> impl Fn() -> Duration {
    let began = std::time::Instant::now();
    move || began.elapsed()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_speed_is_a_factor_or_max() {
        assert_eq!((Speed::from_str("10x"), Speed::from_str("0.5")), (Ok(Speed::Times(10.0)), Ok(Speed::Times(0.5))));
        assert_eq!(Speed::from_str("max"), Ok(Speed::Max));
        assert!(["", "x", "0x", "-1x", "fast", "NaN", "1e9x"].iter().all(|text| Speed::from_str(text).is_err()));
    }
}

//! Virtual time: integer nanoseconds in two types, an instant and a duration.
//!
//! An instant cannot be added to an instant, and every conversion names its unit. The simulation starts at instant 0;
//! the calendar date of the start is part of the setup.

use std::fmt;
use std::ops::{Add, AddAssign, Sub};

/// A point in virtual time. [ns since the start of the cluster, simulated] Only timestamps lie before the start.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Instant(i64);

/// A length of virtual time. [ns] Users choose many of them, so all arithmetic saturates, at about 584 years.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Duration(u64);

impl Instant {
    /// The start of the cluster.
    pub const START: Instant = Instant(0);
    /// Later than the end of every run.
    pub const NEVER: Instant = Instant(i64::MAX);

    /// The first instant after `now` that is one or more whole periods after this one.
    pub fn next_period(self, period: Duration, now: Instant) -> Instant {
        self + period.times(now.since(self).0 / period.0.max(1) + 1)
    }

    /// At most [`Instant::NEVER`].
    #[inline]
    pub const fn from_nanos(ns: u64) -> Self {
        if ns > i64::MAX as u64 { Instant::NEVER } else { Instant(ns as i64) }
    }

    /// Of an instant after the start; see [`Instant::signed_nanos`].
    #[inline]
    pub const fn as_nanos(self) -> u64 {
        self.0 as u64
    }

    /// [ns since the start; negative before it]
    pub const fn from_signed_nanos(ns: i64) -> Self {
        Instant(ns)
    }

    /// [ns since the start; negative before it]
    pub const fn signed_nanos(self) -> i64 {
        self.0
    }

    /// Truncated to whole seconds, the precision of most timestamps in the API.
    pub const fn whole_second(self) -> Instant {
        Instant(self.0.div_euclid(1_000_000_000).saturating_mul(1_000_000_000))
    }

    /// The time since `earlier`; zero if `earlier` is later.
    #[inline]
    pub const fn since(self, earlier: Instant) -> Duration {
        let time = self.0.saturating_sub(earlier.0);
        Duration(if time < 0 { 0 } else { time as u64 })
    }

    /// This instant moved by a signed number of nanoseconds.
    #[inline]
    pub const fn moved(self, by: i64) -> Instant {
        Instant(self.0.saturating_add(by))
    }

    /// This instant plus `by`, at most [`Instant::NEVER`].
    #[inline]
    pub const fn after(self, by: Duration) -> Instant {
        Instant(self.0.saturating_add_unsigned(by.0))
    }
}

impl Duration {
    pub const ZERO: Duration = Duration(0);

    #[inline]
    pub const fn from_nanos(ns: u64) -> Self {
        Duration(ns)
    }

    pub const fn from_micros(us: u64) -> Self {
        Duration(us.saturating_mul(1_000))
    }

    #[inline]
    pub const fn from_millis(ms: u64) -> Self {
        Duration(ms.saturating_mul(1_000_000))
    }

    #[inline]
    pub const fn from_secs(s: u64) -> Self {
        Duration(s.saturating_mul(1_000_000_000))
    }

    /// `ms` milliseconds; negative and non-finite values count as zero.
    #[inline]
    pub fn from_millis_f64(ms: f64) -> Self {
        Duration((ms * 1e6).max(0.0) as u64)
    }

    #[inline]
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    /// For display.
    pub fn as_millis_f64(self) -> f64 {
        self.0 as f64 / 1e6
    }

    /// For display.
    #[inline]
    pub fn as_secs_f64(self) -> f64 {
        self.0 as f64 / 1e9
    }

    /// Multiplies, saturating.
    #[inline]
    pub const fn times(self, n: u64) -> Duration {
        Duration(self.0.saturating_mul(n))
    }

    /// This duration times `numerator` / `denominator`.
    #[inline]
    pub fn fraction(self, numerator: u64, denominator: u64) -> Duration {
        // A division of 128 bits is a call.
        Duration(match self.0.checked_mul(numerator) {
            Some(product) => product / denominator,
            None => {
                let exact = u128::from(self.0) * u128::from(numerator) / u128::from(denominator);
                u64::try_from(exact).unwrap_or(u64::MAX)
            }
        })
    }
}

impl Add<Duration> for Instant {
    type Output = Instant;
    #[inline]
    fn add(self, by: Duration) -> Instant {
        self.after(by)
    }
}

impl Add for Duration {
    type Output = Duration;
    #[inline]
    fn add(self, other: Duration) -> Duration {
        Duration(self.0.saturating_add(other.0))
    }
}

impl AddAssign for Duration {
    #[inline]
    fn add_assign(&mut self, other: Duration) {
        *self = *self + other;
    }
}

impl Sub for Duration {
    type Output = Duration;
    fn sub(self, other: Duration) -> Duration {
        Duration(self.0.saturating_sub(other.0))
    }
}

impl fmt::Debug for Instant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = if self.0 < 0 { "-" } else { "" };
        let ns = self.0.unsigned_abs();
        write!(f, "t={sign}{}.{:09}s", ns / 1_000_000_000, ns % 1_000_000_000)
    }
}

impl fmt::Debug for Duration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}ns", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_instant_moves_by_a_duration_and_saturates() {
        let t = Instant::from_nanos(5) + Duration::from_micros(1);
        assert_eq!(t.as_nanos(), 1_005);
        assert_eq!(t.since(Instant::from_nanos(2_000)), Duration::ZERO);
        assert_eq!(Instant::NEVER + Duration::from_secs(1), Instant::NEVER);
        assert_eq!(Instant::from_nanos(u64::MAX), Instant::NEVER);
    }

    #[test]
    fn timestamps_before_the_start_keep_their_order_and_distance() {
        let before = Instant::from_signed_nanos(-1_500_000_000);
        assert!(before < Instant::START);
        assert_eq!(Instant::START.since(before), Duration::from_millis(1_500));
        assert_eq!(before.whole_second(), Instant::from_signed_nanos(-2_000_000_000));
        assert_eq!(format!("{before:?}"), "t=-1.500000000s");
    }

    #[test]
    fn a_duration_beyond_the_maximum_is_the_maximum() {
        let longest = Duration::from_nanos(u64::MAX);
        assert_eq!(Duration::from_secs(99_999_999_999), longest);
        assert_eq!(Duration::from_millis(u64::MAX), longest);
        assert_eq!(Duration::from_micros(u64::MAX), longest);
        assert_eq!(longest.fraction(3, 2), longest);
    }

    #[test]
    fn a_fraction_does_not_overflow_for_long_durations() {
        assert_eq!(Duration::from_secs(4_000_000_000).fraction(1, 4), Duration::from_secs(1_000_000_000));
        assert_eq!(Duration::from_secs(4_000_000_000).fraction(30, 40), Duration::from_secs(3_000_000_000));
    }
}

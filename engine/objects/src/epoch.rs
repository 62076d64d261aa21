//! The date at which virtual time starts, and instants as Unix times and timestamps.

use crate::calendar;
use kernel::Instant;

/// Unix time of the start of the simulated cluster: Thursday, 2026-01-01 00:00:00 UTC. [ns]
pub const EPOCH_NS: i64 = 1_767_225_600_000_000_000;

/// Unix time of an instant. [ns]
pub const fn unix(at: Instant) -> i64 {
    EPOCH_NS.saturating_add(at.signed_nanos())
}

/// The instant of a Unix time. [ns]
pub const fn instant(unix: i64) -> Instant {
    Instant::from_signed_nanos(unix.saturating_sub(EPOCH_NS))
}

/// `2026-01-01T00:00:12Z`.
pub fn time(at: Instant) -> String {
    calendar::rfc3339(unix(at).div_euclid(1_000_000_000))
}

/// `2026-01-01T00:00:12.000345Z`.
pub fn micro_time(at: Instant) -> String {
    calendar::rfc3339_micro(unix(at))
}

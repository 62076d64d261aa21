//! Conversion between virtual instants and the API's timestamps.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{MicroTime, Time};
use k8s_openapi::jiff::Timestamp;

use crate::epoch::{self, EPOCH_NS};
use kernel::Instant;

/// Truncated to whole seconds.
pub fn time(at: Instant) -> Time {
    let second = epoch::unix(at).div_euclid(1_000_000_000);
    Time(Timestamp::from_second(second).unwrap_or_default())
}

pub fn micro_time(at: Instant) -> MicroTime {
    let micros = epoch::unix(at).div_euclid(1_000);
    MicroTime(Timestamp::from_microsecond(micros).unwrap_or_default())
}

/// The API's timestamps are those of jiff 0.2, which k8s-openapi uses. Schedules take those of the current jiff.
pub fn from_api(time: Timestamp) -> jiff::Timestamp {
    jiff::Timestamp::new(time.as_second(), time.subsec_nanosecond()).expect("both versions have the same range")
}

/// The opposite of [`from_api`].
pub fn to_api(time: jiff::Timestamp) -> Timestamp {
    Timestamp::new(time.as_second(), time.subsec_nanosecond()).expect("both versions have the same range")
}

/// The instant of a timestamp.
pub fn instant(time: &Time) -> Instant {
    let nanos = time.0.as_nanosecond() - i128::from(EPOCH_NS);
    Instant::from_signed_nanos(i64::try_from(nanos).unwrap_or(if nanos < 0 { i64::MIN } else { i64::MAX }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::Duration;

    #[test]
    fn times_are_whole_seconds() {
        let at = Instant::START + Duration::from_millis(12_345);
        assert_eq!(instant(&time(at)), Instant::START + Duration::from_secs(12));
        assert_eq!(serde_json::to_value(time(at)).expect("text"), "2026-01-01T00:00:12Z");
        assert_eq!(serde_json::to_value(micro_time(at)).expect("text"), "2026-01-01T00:00:12.345000Z");
    }
}

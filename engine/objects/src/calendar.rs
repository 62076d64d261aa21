//! API timestamps: text to numbers and back.
//!
//! The API server writes `metav1.Time` in whole seconds and `metav1.MicroTime` with exactly six digits of fraction,
//! both in UTC. It reads `Time` with any offset and any fraction, `MicroTime` only with six digits. jiff has the
//! calendar; what it reads is more than Go does (blanks for `T`, names of zones), so texts are taken apart here.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apimachinery/pkg/apis/meta/v1/{time,micro_time}.go.
//! Left out, not visible in a run: leap seconds, which neither Go nor POSIX time has.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;

/// Why a text is not a valid timestamp.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CalendarError {
    /// Not of the form `2026-01-02T03:04:05Z` (or with a fraction, or with an offset as `+02:00`).
    #[error("a time must look like 2026-01-02T03:04:05Z")]
    Format,
    /// Of the form, but no such moment exists: month 13, 30 February, hour 24.
    #[error("the time is out of range")]
    OutOfRange,
}

const NANOS_PER_SECOND: i64 = 1_000_000_000;

/// `Time` as the API server writes it. `unix_seconds` counts from 1970-01-01T00:00:00Z. [s]
pub fn rfc3339(unix_seconds: i64) -> String {
    at(unix_seconds).to_string()
}

/// `MicroTime` as the API server writes it: six digits, truncated. [ns since 1970-01-01T00:00:00Z]
pub fn rfc3339_micro(unix_ns: i64) -> String {
    format!("{:.6}", Timestamp::from_nanosecond(unix_ns.into()).unwrap_or_default())
}

/// `Sun, 22 Nov 2026 07:55:13 +0000`: RFC 1123 with a numeric zone. [s since 1970-01-01T00:00:00Z]
pub fn rfc1123z(unix_seconds: i64) -> String {
    at(unix_seconds).strftime("%a, %d %b %Y %H:%M:%S +0000").to_string()
}

/// Numbers beyond the years that jiff has (-9999 to 9999) are its first or last moment.
fn at(unix_seconds: i64) -> Timestamp {
    let end = if unix_seconds < 0 { Timestamp::MIN } else { Timestamp::MAX };
    Timestamp::from_second(unix_seconds).unwrap_or(end)
}

/// Reads a `Time`; a fraction is dropped, as it is when the object is next stored. [s since 1970-01-01T00:00:00Z]
pub fn parse_rfc3339(text: &str) -> Result<i64, CalendarError> {
    Ok(read(text)?.seconds)
}

/// Reads a `Time` with its fraction; digits beyond the ninth are dropped. [ns since 1970-01-01T00:00:00Z]
///
/// # Errors
///
/// Also if the time does not fit into 64 bits, that is outside the years 1678 to 2261.
pub fn parse_rfc3339_nanos(text: &str) -> Result<i64, CalendarError> {
    let moment = read(text)?;
    nanos(moment)
}

/// A parsed timestamp.
#[derive(Clone, Copy)]
struct Moment {
    seconds: i64,
    /// Fraction of the second. [ns]
    nanos: i64,
}

fn nanos(moment: Moment) -> Result<i64, CalendarError> {
    let whole = i128::from(moment.seconds) * i128::from(NANOS_PER_SECOND) + i128::from(moment.nanos);
    i64::try_from(whole).map_err(|_| CalendarError::OutOfRange)
}

fn read(text: &str) -> Result<Moment, CalendarError> {
    let mut rest = text;
    let year = number(&mut rest, 4)?;
    let month = after(&mut rest, '-', 2)?;
    let day = after(&mut rest, '-', 2)?;
    let hour = after(&mut rest, 'T', 2)?;
    let minute = after(&mut rest, ':', 2)?;
    let second = after(&mut rest, ':', 2)?;
    let nanos = fraction(&mut rest)?;
    let local = DateTime::new(year, month as i8, day as i8, hour as i8, minute as i8, second as i8, 0);
    let local = local.ok().and_then(|local| Offset::UTC.to_timestamp(local).ok()).ok_or(CalendarError::OutOfRange)?;
    Ok(Moment { seconds: local.as_second() - offset(rest)?, nanos })
}

/// Parses `digits` digits at the start of `rest` and removes them.
fn number(rest: &mut &str, digits: usize) -> Result<i16, CalendarError> {
    let (front, back) = rest.split_at_checked(digits).ok_or(CalendarError::Format)?;
    if !front.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(CalendarError::Format);
    }
    *rest = back;
    front.parse().map_err(|_| CalendarError::Format)
}

/// Parses a separator and `digits` digits at the start of `rest` and removes them.
fn after(rest: &mut &str, separator: char, digits: usize) -> Result<i16, CalendarError> {
    *rest = rest.strip_prefix(separator).ok_or(CalendarError::Format)?;
    number(rest, digits)
}

/// Parses an optional fraction at the start of `rest`. [ns]
fn fraction(rest: &mut &str) -> Result<i64, CalendarError> {
    // Go accepts a comma as the decimal separator.
    let Some(digits) = rest.strip_prefix(['.', ',']) else { return Ok(0) };
    let count = digits.bytes().take_while(u8::is_ascii_digit).count();
    if count == 0 {
        return Err(CalendarError::Format);
    }
    let nanos = digits.bytes().take(count).chain(std::iter::repeat(b'0')).take(9);
    let nanos = nanos.fold(0, |sum, digit| sum * 10 + i64::from(digit - b'0'));
    *rest = &digits[count..];
    Ok(nanos)
}

/// The rest must be the zone. [seconds east of UTC]
fn offset(zone: &str) -> Result<i64, CalendarError> {
    let (sign, mut rest) = match (zone, zone.strip_prefix('+'), zone.strip_prefix('-')) {
        ("Z", _, _) => return Ok(0),
        (_, Some(rest), _) => (1, rest),
        (_, _, Some(rest)) => (-1, rest),
        _ => return Err(CalendarError::Format),
    };
    let hours = number(&mut rest, 2)?;
    let minutes = after(&mut rest, ':', 2)?;
    if !rest.is_empty() {
        return Err(CalendarError::Format);
    }
    if hours > 24 || minutes > 60 {
        return Err(CalendarError::OutOfRange);
    }
    Ok(sign * (i64::from(hours) * 3600 + i64::from(minutes) * 60))
}

#[cfg(test)]
mod tests {
    //! Known dates, and round trips over the whole range.
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    #[test]
    fn known_moments_are_written_and_read() {
        let known = [
            (0, "1970-01-01T00:00:00Z"),
            (-1, "1969-12-31T23:59:59Z"),
            (951_782_399, "2000-02-28T23:59:59Z"),
            (951_782_400, "2000-02-29T00:00:00Z"),
            (1_767_323_045, "2026-01-02T03:04:05Z"),
            (4_107_542_400, "2100-03-01T00:00:00Z"),
            (253_402_207_200, "9999-12-30T22:00:00Z"),
            (-62_167_219_200, "0000-01-01T00:00:00Z"),
        ];
        for (seconds, text) in known {
            assert_eq!(rfc3339(seconds), text);
            assert_eq!(parse_rfc3339(text), Ok(seconds), "{text}");
        }
        assert_eq!(rfc1123z(1_767_323_045), "Fri, 02 Jan 2026 03:04:05 +0000");
    }

    #[test]
    fn micro_time_cuts_to_microseconds() {
        assert_eq!(rfc3339_micro(1_767_323_045_123_456_789), "2026-01-02T03:04:05.123456Z");
        assert_eq!(rfc3339_micro(-1), "1969-12-31T23:59:59.999999Z");
        assert_eq!(parse_rfc3339_nanos("2026-01-02T03:04:05.123456Z"), Ok(1_767_323_045_123_456_000));
    }

    #[test]
    fn offsets_and_fractions_are_read() {
        assert_eq!(parse_rfc3339("2026-01-02T05:04:05+02:00"), Ok(1_767_323_045));
        assert_eq!(parse_rfc3339("2026-01-01T23:34:05.999-03:30"), Ok(1_767_323_045));
        assert_eq!(parse_rfc3339_nanos("1970-01-01T00:00:01.5Z"), Ok(1_500_000_000));
        assert_eq!(parse_rfc3339_nanos("1969-12-31T23:59:59.1234567891Z"), Ok(-876_543_211));
        assert_eq!(parse_rfc3339_nanos("9999-01-01T00:00:00Z"), Err(CalendarError::OutOfRange));
    }

    #[test]
    fn what_is_no_moment_is_refused() {
        for text in
            ["", "2026", "2026-1-2T03:04:05Z", "2026-01-02 03:04:05Z", "2026-01-02T03:04:05", "ü026-01-02T03:04:05Z"]
        {
            assert_eq!(parse_rfc3339(text), Err(CalendarError::Format), "{text}");
        }
        assert_eq!(parse_rfc3339("2026-13-02T03:04:05Z"), Err(CalendarError::OutOfRange));
        assert_eq!(parse_rfc3339("2026-02-29T03:04:05Z"), Err(CalendarError::OutOfRange));
        assert_eq!(parse_rfc3339("2026-01-02T24:00:00Z"), Err(CalendarError::OutOfRange));
        assert_eq!(parse_rfc3339("2026-01-02T03:04:05+02:00x"), Err(CalendarError::Format));
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn seconds_survive_the_text(seconds in -62_167_219_200_i64..253_402_207_200) {
            prop_assert_eq!(parse_rfc3339(&rfc3339(seconds)), Ok(seconds));
        }

        #[test]
        fn microseconds_survive_the_text(ns in any::<i64>()) {
            let cut = i64::try_from(i128::from(ns).div_euclid(1_000) * 1_000);
            let read = parse_rfc3339_nanos(&rfc3339_micro(ns));
            prop_assert_eq!(read, cut.map_err(|_| CalendarError::OutOfRange));
        }

        #[test]
        fn any_text_is_answered(text in "\\PC*") {
            let _ = parse_rfc3339_nanos(&text);
        }

        #[test]
        fn any_number_is_written(seconds in any::<i64>()) {
            prop_assert!(rfc3339(seconds).ends_with('Z'));
        }
    }
}

//! Reads the time of a sample.

use wavetank_engine::objects::calendar::parse_rfc3339_nanos;

use super::Cause;
use crate::duration;

const SECOND: i64 = 1_000_000_000;
/// From this number on, seconds are Unix time: the year 1973. No table of durations is that long.
const FIRST_UNIX: i64 = 100_000_000;

/// What a time counts from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Clock {
    /// The year 1970. Dates without an offset are taken as UTC: only differences matter.
    Calendar,
    /// Midnight.
    Day,
    /// The call that reads the file.
    Elapsed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Moment {
    pub clock: Clock,
    pub nanos: i64,
}

/// Reads a date, a time of day, a Unix time or a duration. `unit` is that of a plain number, if the column's heading
/// names it. [ns]
pub(super) fn read(text: &str, unit: Option<i64>) -> Result<Moment, Cause> {
    let text = text.trim();
    if let Some(moment) = number(text, unit) {
        return Ok(moment);
    }
    let wrong = || Cause::Time(text.to_owned());
    if let Some(nanos) = duration::parse(text).ok().and_then(|nanos| i64::try_from(nanos).ok()) {
        return Ok(Moment { clock: Clock::Elapsed, nanos });
    }
    let (date, time) = text.split_once(['T', ' ']).unwrap_or((text, "0:00"));
    let date = date.trim_end_matches(',');
    let (clock, date, time) = match date.split(['-', '/', '.']).collect::<Vec<_>>()[..] {
        _ if date.contains(':') => (Clock::Day, "1970-01-01".to_owned(), text),
        [year, month, day] if year.len() == 4 => (Clock::Calendar, format!("{year}-{month:0>2}-{day:0>2}"), time),
        [day, month, year] if year.len() == 4 && date.contains('.') => {
            (Clock::Calendar, format!("{year}-{month:0>2}-{day:0>2}"), time)
        }
        [a, b, c] if [a, b, c].iter().all(|part| is_digits(part)) => return Err(Cause::DayOrMonth(text.to_owned())),
        _ => return Err(wrong()),
    };
    let time = time_of_day(time.trim()).ok_or_else(wrong)?;
    Ok(Moment { clock, nanos: parse_rfc3339_nanos(&format!("{date}T{time}")).map_err(|_| wrong())? })
}

/// The unit that a heading such as `time (ms)` or `minute` gives to plain numbers. [ns]
pub(super) fn unit_of(heading: &str) -> Option<i64> {
    match heading.to_lowercase().rsplit(|c: char| !c.is_alphabetic()).find(|word| !word.is_empty())? {
        "ms" | "millis" | "milliseconds" => Some(SECOND / 1_000),
        "min" | "minute" | "minutes" => Some(60 * SECOND),
        "h" | "hour" | "hours" => Some(3_600 * SECOND),
        "day" | "days" => Some(86_400 * SECOND),
        _ => None,
    }
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Seconds since the call, or Unix time in the unit that its size shows.
fn number(text: &str, unit: Option<i64>) -> Option<Moment> {
    let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, "0"));
    let (whole, fraction): (i64, f64) = if is_digits(whole) && is_digits(fraction) {
        (whole.parse().ok()?, format!("0.{fraction}").parse().ok()?)
    } else {
        let number: f64 = text.parse().ok().filter(|number| (0.0..1e19).contains(number))?;
        (number as i64, number.fract())
    };
    let unit = unit.unwrap_or(match whole {
        ..100_000_000_000 => SECOND,
        100_000_000_000..100_000_000_000_000 => SECOND / 1_000,
        100_000_000_000_000..100_000_000_000_000_000 => SECOND / 1_000_000,
        _ => 1,
    });
    let nanos = whole.checked_mul(unit)?.checked_add((fraction * unit as f64).round() as i64)?;
    Some(Moment { clock: if nanos < FIRST_UNIX * SECOND { Clock::Elapsed } else { Clock::Calendar }, nanos })
}

/// `9:30 PM` or `21:30:00.5 +0100` as RFC 3339 has it.
fn time_of_day(text: &str) -> Option<String> {
    let end = text.find(|c: char| !c.is_ascii_digit() && !":.,".contains(c)).unwrap_or(text.len());
    let (time, rest) = (&text[..end], text[end..].trim().to_uppercase());
    let mut parts = time.splitn(3, ':');
    let (hour, minute, second) = (parts.next()?.parse::<u8>().ok()?, parts.next()?, parts.next().unwrap_or("00"));
    let (hour, zone) = match (rest.strip_prefix("AM"), rest.strip_prefix("PM")) {
        (Some(zone), _) => (hour % 12, zone),
        (_, Some(zone)) => (hour % 12 + 12, zone),
        _ => (hour, rest.as_str()),
    };
    let zone = match zone.split_whitespace().next().unwrap_or("Z") {
        "Z" | "UTC" | "GMT" => "Z".to_owned(),
        offset => {
            let digits = format!("{:0<4}", offset.strip_prefix(['+', '-'])?.replace(':', ""));
            format!("{}{}:{}", &offset[..1], digits.get(..2)?, digits.get(2..)?)
        }
    };
    Some(format!("{hour:02}:{minute}:{}{zone}", second.replace(',', ".")))
}

//! Dates: seconds since 1970, and arrays of year, month from 0, day, hour, minute, second, day of the week and of the
//! year.
//!
//! Models: jq 1.7 src/builtin.c (`f_gmtime`, `f_mktime`, `f_strftime`, `f_strptime`).

use jiff::civil::DateTime;
use jiff::fmt::strtime::BrokenDownTime;
use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};

use super::value::{Error, ValR, Value, fail};
use crate::tools::date::formatted;

fn instant(value: &Value, name: &str) -> Result<Timestamp, Error> {
    let Some(seconds) = value.number() else { return Err(fail(format!("{name} requires a number"))) };
    Timestamp::from_second(seconds.floor() as i64).map_err(|_| fail(format!("{name}: the time is out of range")))
}

fn parts(time: &ZonedDateTime, fraction: f64) -> Value {
    let second = f64::from(time.second()) + fraction;
    let numbers = [
        f64::from(time.year()),
        f64::from(time.month()) - 1.0,
        f64::from(time.day()),
        f64::from(time.hour()),
        f64::from(time.minute()),
        second,
        f64::from(time.weekday().to_sunday_zero_offset()),
        f64::from(time.day_of_year()) - 1.0,
    ];
    numbers.into_iter().map(Value::from).collect()
}

pub(super) fn broken_down(value: &Value, zone: &TimeZone) -> ValR {
    let time = instant(value, "gmtime()")?.to_zoned_datetime(zone.clone());
    let seconds = value.number().unwrap_or(0.0);
    Ok(parts(&time, seconds - seconds.floor()))
}

/// The time that an array means.
fn date_time(value: &Value, message: &str) -> Result<DateTime, Error> {
    let numbers: Vec<f64> = value.items().unwrap_or_default().iter().filter_map(Value::number).collect();
    let [year, month, day, hour, minute, second, ..] = numbers[..] else { return Err(fail(message)) };
    let small = |number: f64| number as i8;
    let time = DateTime::new(
        year as i16,
        small(month).saturating_add(1),
        small(day),
        small(hour),
        small(minute),
        small(second),
        0,
    );
    time.map_err(|_| fail("invalid gmtime representation"))
}

pub(super) fn seconds(value: &Value) -> ValR {
    let time = date_time(value, "mktime requires array of 6 numbers")?;
    let time = time.to_zoned_datetime(TimeZone::UTC).map_err(|_| fail("invalid gmtime representation"))?;
    Ok(Value::from(time.timestamp().as_second() as f64))
}

pub(super) fn format(value: &Value, format: &Value, zone: &TimeZone) -> ValR {
    let Some(format) = format.text() else { return Err(fail("strftime/1 requires a string format")) };
    let time = match value.number() {
        Some(_) => instant(value, "strftime/1")?.to_zoned_datetime(zone.clone()),
        None => {
            let time = date_time(value, "strftime/1 requires parsed datetime inputs")?;
            time.to_zoned_datetime(zone.clone()).map_err(|_| fail("invalid gmtime representation"))?
        }
    };
    Ok(Value::from(formatted(&time, format)))
}

pub(super) fn parse(value: &Value, format: &Value) -> ValR {
    let (Some(text), Some(format)) = (value.text(), format.text()) else {
        return Err(value.unfit("strptime/1 requires string inputs and arguments"));
    };
    // `Z` stands for itself: the time is universal.
    let time = BrokenDownTime::parse(&**format, &**text).and_then(|time| time.to_datetime());
    let time = time.and_then(|time| time.to_zoned_datetime(TimeZone::UTC));
    let time = time.map_err(|_| fail(format!("date \"{text}\" does not match format \"{format}\"")))?;
    Ok(parts(&time, 0.0))
}

//! The times and durations that come from the clock of a run.

use std::collections::BTreeSet;
use std::ops::{Range, RangeInclusive};
use std::sync::LazyLock;

use regex::Regex;

use super::form::{Form, MONTHS, compile};

/// [s]
const HOUR: i64 = 3_600;
const DAY: i64 = 24 * HOUR;
const MEAN_YEAR: i64 = 31_556_952;
const MAX_ZONE_OFFSET: i64 = 14 * HOUR;

/// Finds where a time or a measured duration begins and ends. It does not decide whether that may differ.
static TIME_OR_DURATION: LazyLock<Regex> =
    LazyLock::new(|| compile(&format!(r"{}|(\b(?:\d+m)?\d+\.\d{{3,}}[mµ]?s\b)", Form::Time.pattern())));

/// The hour, minute and second in a time, and the offset or the name of its zone.
static TIME_OF_DAY: LazyLock<Regex> =
    LazyLock::new(|| compile(r"(?:T|\b)(\d\d):(\d\d)(?::(\d\d))?(?:\.\d+)?(?: ?([+-])(\d\d):?(\d\d)| ([A-Z]{3,4}))?"));

static WITHOUT_DATE: LazyLock<Regex> = LazyLock::new(|| compile(r"\b\d\d:\d\d:\d\d(?:\.\d+)?\b"));

/// Seconds since 1970, or thousandths, millionths or billionths of them.
static UNIX_TIME: LazyLock<Regex> = LazyLock::new(|| compile(r"\b(\d{10})(?:\.\d+|(?:\d{3}){0,3})\b"));

#[derive(Clone, Debug, Default)]
pub(super) struct Clock {
    /// The first and last time that the cluster's clock has shown. [s since 1970]
    span: Option<(i64, i64)>,
    /// Other times that the cluster has set, such as the end of a grace period. [s since 1970]
    stamps: BTreeSet<i64>,
    /// The times and durations that programs have reported.
    reported: BTreeSet<String>,
    /// The times and durations that the lesson has written itself.
    supplied: BTreeSet<String>,
}

impl Clock {
    pub fn extend_span(&mut self, time: i64) {
        let (first, last) = self.span.unwrap_or((time, time));
        self.span = Some((first.min(time), last.max(time)));
    }

    pub fn add_stamp(&mut self, time: i64) {
        self.stamps.insert(time);
    }

    pub fn add_reported(&mut self, text: &str) {
        self.reported.extend(list_values(text));
    }

    pub fn add_supplied(&mut self, text: &str) {
        self.supplied.extend(list_values(text));
        for found in WITHOUT_DATE.find_iter(text).chain(UNIX_TIME.find_iter(text)) {
            self.supplied.insert(found.as_str().to_owned());
        }
    }

    /// The places in a printed line that have a value of this clock.
    pub fn find_values(&self, line: &str) -> Vec<(Range<usize>, Form)> {
        let mut places = Vec::new();
        for found in TIME_OR_DURATION.captures_iter(line) {
            let whole = found.get(0).expect("group 0 is the match");
            let value = normalise_value(whole.as_str());
            let form = if found.get(1).is_some() { Form::Duration } else { Form::Time };
            let is_own = self.reported.contains(&value) || form == Form::Time && self.has_shown(&value);
            if is_own && !self.supplied.contains(&value) {
                places.push((whole.range(), form));
            }
        }
        places
    }

    /// The places of the times of day that the clock has shown, as in the log of a component.
    pub fn find_times_of_day(&self, line: &str) -> Vec<Range<usize>> {
        let Some((first, last)) = self.span else { return Vec::new() };
        let mut places = Vec::new();
        for found in WITHOUT_DATE.find_iter(line) {
            let time = read_time(&format!("1970-01-01 {}", found.as_str()), 0).expect("the text has a date");
            if (time.start() - first).rem_euclid(DAY) <= last - first && !self.supplied.contains(found.as_str()) {
                places.push(found.range());
            }
        }
        places
    }

    /// The places of the times that the clock has shown, as `date +%s` prints them.
    pub fn find_unix_times(&self, line: &str) -> Vec<Range<usize>> {
        let Some((first, last)) = self.span else { return Vec::new() };
        let mut places = Vec::new();
        for found in UNIX_TIME.captures_iter(line) {
            let whole = found.get(0).expect("group 0 is the match");
            let time: i64 = found[1].parse().expect("ten digits are a number");
            if (first..=last).contains(&time) && !self.supplied.contains(whole.as_str()) {
                places.push(whole.range());
            }
        }
        places
    }

    fn has_shown(&self, time: &str) -> bool {
        let Some((first, last)) = self.span else { return false };
        // Logs and `ls -l` leave out the year.
        for year in 1969 + first / MEAN_YEAR..=1971 + last / MEAN_YEAR {
            let Some(meant) = read_time(time, year) else { return false };
            if *meant.start() <= last && first <= *meant.end() || self.stamps.range(meant).next().is_some() {
                return true;
            }
        }
        false
    }
}

fn list_values(text: &str) -> impl Iterator<Item = String> {
    TIME_OR_DURATION.find_iter(text).map(|found| normalise_value(found.as_str()))
}

/// Outputs are compared without their spacing.
fn normalise_value(value: &str) -> String {
    Vec::from_iter(value.trim_matches('"').split_whitespace()).join(" ")
}

/// The seconds since 1970 for which a text of [`Form::Time`] may stand.
fn read_time(text: &str, default_year: i64) -> Option<RangeInclusive<i64>> {
    let Some(clock) = TIME_OF_DAY.captures(text) else {
        let midnight = read_date(text, default_year)? * DAY;
        return Some(midnight..=midnight);
    };
    let read_group = |group: usize| clock.get(group).and_then(|digits| digits.as_str().parse::<i64>().ok());
    let date = text.replacen(&clock[0], " ", 1);
    let mut time = read_date(&date, default_year)? * DAY + read_group(1)? * HOUR + read_group(2)? * 60;
    if let Some(sign) = clock.get(4) {
        let offset = read_group(5)? * HOUR + read_group(6)? * 60;
        time += if sign.as_str() == "+" { -offset } else { offset };
    }

    let (earliest, latest) = read_group(3).map_or((time, time + 59), |second| (time + second, time + second));
    let has_unknown_offset = clock.get(7).is_some_and(|zone| !matches!(zone.as_str(), "UTC" | "GMT"));
    let doubt = if has_unknown_offset { MAX_ZONE_OFFSET } else { 0 };
    Some(earliest - doubt..=latest + doubt)
}

/// The days since 1970 of a date such as `2026-01-31`, `31/Jan/2026` or `Sat Jan 31`.
fn read_date(text: &str, default_year: i64) -> Option<i64> {
    let numbers = Vec::from_iter(text.split(|letter: char| !letter.is_ascii_digit()).filter_map(|it| it.parse().ok()));
    let month = MONTHS.iter().position(|name| text.contains(name));
    let (year, month, day): (i64, i64, i64) = match (month, &numbers[..]) {
        (None, [year, month, day, ..]) => (*year, *month, *day),
        (Some(month), [day]) => (default_year, month as i64 + 1, *day),
        (Some(month), [day, year]) => (*year, month as i64 + 1, *day),
        _ => return None,
    };
    if day > 31 {
        return None;
    }

    // Counting from March puts the leap day at the end of the year.
    let (year, month) = if month <= 2 { (year - 1, month + 9) } else { (year, month - 3) };
    const DAYS_BEFORE_1970: i64 = 719_468;
    Some(year * 365 + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day - 1 - DAYS_BEFORE_1970)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_times_that_the_clock_has_shown_are_its_own() {
        let mut clock = Clock::default();
        // From 2024-02-29T23:59:30Z, for a minute.
        clock.extend_span(1_709_251_170);
        clock.extend_span(1_709_251_230);
        for (text, is_own) in [
            ("2024-02-29T23:59:30Z", true),
            ("2024-02-29T23:59:29Z", false),
            ("\"2024-03-01T01:00:30.5+01:00\"", true),
            ("2024/03/01 00:00:31", false),
            ("Fri, 01 Mar 2024 00:00:10 +0000", true),
            ("Fri Mar 1 09:00:10 JST 2024", true),
            ("Fri Mar 1 09:00:10 UTC 2024", false),
            ("01/Mar/2024:00:00:10 +0000", true),
            ("2024-03-01 00:00:00 UTC; 9s ago", true),
            ("Feb 29 23:59", true),
            ("Feb 29 23:58", false),
            ("Mar 1 2023", false),
            ("0.250s", false),
        ] {
            assert_eq!(clock.find_values(text).len(), usize::from(is_own), "{text}");
        }
    }
}

//! Counters, which hold all requests or CPU seconds since a process started: how to recognize one, and its rate.

use super::{Cause, Series, is_among};

/// Functions of PromQL whose result is no counter.
const RATES: &str = "rate irate increase delta idelta deriv";
/// Labels whose value is the name of a metric.
const NAME_LABELS: &str = "__name__ name metric series _field _measurement";
/// Last words of the names of counters. Other series have them too: `cpu_total`, `request_count`.
const ENDINGS: &str = "total count sum bucket counter cumulative";

/// The name of the counter that a series seems to be. Its points are ascending in time.
pub(super) fn suspect(series: &Series) -> Option<&str> {
    let Series { name, points, has_unit, .. } = series;
    // `rps_total` and `cpu_total (cores)` say that they are rates; `disk_ops_total` and `core_seconds_total` do not.
    if *has_unit && !["{", "ops_", "seconds"].iter().any(|part| name.contains(part)) {
        return None;
    }

    let is_query = name.contains('{') || name.replace(" (", " ").contains('(');
    let is_counter = |metric: &&str| {
        let is_certain = is_query && metric.ends_with("_total") || metric.ends_with("_seconds_total");
        let has_ending = metric.rsplit_once(['_', '.']).is_some_and(|(_, ending)| is_among(ending, ENDINGS));
        is_certain || (has_ending || is_among(metric, "counter cumulative")) && grows(points)
    };
    metrics(name).into_iter().find(is_counter)
}

/// The words of a name that may be metrics; none if it is a query for a rate.
fn metrics(name: &str) -> Vec<&str> {
    let mut found = Vec::new();
    for (place, part) in name.split(['{', '}']).enumerate() {
        if place % 2 == 0 {
            found.push(part);
        } else {
            let labels = part.split(',').filter_map(|label| label.split_once('='));
            found.extend(labels.filter(|(key, _)| is_among(key.trim(), NAME_LABELS)).map(|(_, value)| value));
        }
    }

    let is_border = |c: char| !c.is_alphanumeric() && !"_:.".contains(c);
    let words: Vec<&str> = found.into_iter().flat_map(|part| part.split(is_border)).collect();
    let is_rate = words.iter().any(|word| is_among(word, RATES));
    if is_rate { Vec::new() } else { words }
}

/// Whether the values rise, and fall only as after a restart, or as seldom as a sum of counters does.
fn grows(points: &[(i64, f64)]) -> bool {
    let count = |test: fn(f64, f64) -> bool| points.windows(2).filter(|pair| test(pair[0].1, pair[1].1)).count();
    let rises = count(|before, after| after > before);
    let falls = count(|before, after| after < before);
    let restarts = count(|before, after| after < before / 2.0);
    rises > falls && (falls == restarts || rises >= 10 * falls)
}

/// The growth a second from each sample to the next. After a fall the counter has begun at 0, as for PromQL's `rate`.
pub(super) fn rate(points: &[(i64, f64)]) -> Result<Vec<(i64, f64)>, Cause> {
    let falls = |pair: &[(i64, f64)]| pair[1].1 < pair[0].1;
    let rate = |pair: &[(i64, f64)]| {
        let growth = if falls(pair) { pair[1].1 } else { pair[1].1 - pair[0].1 };
        growth / (pair[1].0.abs_diff(pair[0].0) as f64 / 1e9)
    };

    // A sum of counters falls when one of them restarts. All that the others hold would pass for growth.
    let peak = points.windows(2).filter(|pair| !falls(pair)).map(rate).fold(0.0, f64::max);
    if let Some(pair) = points.windows(2).find(|pair| rate(pair) > 2.0 * peak) {
        return Err(Cause::CounterFalls(pair[0].1, pair[1].1));
    }

    let mut rates: Vec<(i64, f64)> = points.windows(2).map(|pair| (pair[0].0, rate(pair))).collect();
    let end = points.last().zip(rates.last()).map(|((at, _), (_, rate))| (*at, *rate));
    rates.extend(end);
    Ok(rates)
}

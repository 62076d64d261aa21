//! Reads a latency as profiles and scripts write it.

use go::time::parse_duration;
use kernel::{Duration, Latency};
use serde_json::{Map, Value};

/// The percentiles besides `p90` that can go with a median, each with that of the standard normal distribution.
const PERCENTILES: [(&str, f64); 4] =
    [("p75", 0.674_489_750), ("p95", 1.644_853_627), ("p99", 2.326_347_874), ("p999", 3.090_232_306)];
/// Each draw searches the buckets one by one.
const MAX_BUCKETS: usize = 1_000;

/// What is wrong with a value. The message continues a sentence that begins with the key.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ValueError {
    #[error("must be a duration like \"500ms\" or \"1m30s\", not {0}")]
    Duration(String),
    #[error(
        "must be a duration, or have one of these sets of keys: `median` with one of `p75`, `p90`, `p95`, `p99` and \
         `p999`; `histogram`; `min` and `max`; `mean`"
    )]
    Form,
    #[error("needs a `median` above 0s, and a `{0}` that is at least as long")]
    Percentile(String),
    #[error("needs a `max` that is at least as long as `min`")]
    Range,
    #[error(
        "needs a `histogram` of 1 to {MAX_BUCKETS} buckets, each with an upper bound and a count of at least 0, like \
         [[\"5ms\", 999], [\"2s\", 1]]"
    )]
    Buckets,
    #[error("needs ascending bounds in its `histogram`, but {0} comes after a longer one")]
    Order(String),
    #[error("needs a count above 0 in its `histogram`")]
    NoSamples,
    #[error("must be a quantity of bytes per second like \"50M\", not {0}")]
    Bandwidth(String),
    #[error("must be at most {0}")]
    TooLong(&'static str),
    #[error("varies so much that it could take months; write rare stalls as a `histogram`")]
    TooWide,
}

/// Reads a constant, a median with a percentile, a histogram, a range, or the mean of an exponential distribution.
pub fn read_latency(value: &Value) -> Result<Latency, ValueError> {
    let Value::Object(map) = value else { return read_millis(value).map(Latency::constant) };
    match Vec::from_iter(map.keys().map(String::as_str))[..] {
        ["histogram"] => read_histogram(&map["histogram"]),
        ["max", "min"] => read_range(map),
        ["mean"] => Ok(Latency::Exponential { mean: read_millis(&map["mean"])? }),
        ["median", percentile] => read_percentile(map, percentile),
        _ => Err(ValueError::Form),
    }
}

/// A duration that fewer than one in a million draws exceed.
pub fn estimate_longest(latency: &Latency) -> Duration {
    Duration::from_millis_f64(match latency {
        Latency::Constant { ms } => *ms,
        Latency::Uniform { high, .. } => *high,
        Latency::LogNormal { median, sigma } => median * libm::exp(5.0 * sigma),
        Latency::Exponential { mean } => 14.0 * mean,
        Latency::Quantiles { points } => points.last().map_or(0.0, |(_, ms)| *ms),
    })
}

pub(super) fn read_nanos(value: &Value) -> Result<u64, ValueError> {
    let nanos = value.as_str().and_then(|text| parse_duration(text.trim()).ok());
    nanos.and_then(|nanos| u64::try_from(nanos).ok()).ok_or_else(|| ValueError::Duration(value.to_string()))
}

fn read_millis(value: &Value) -> Result<f64, ValueError> {
    Ok(read_nanos(value)? as f64 / 1e6)
}

fn read_range(map: &Map<String, Value>) -> Result<Latency, ValueError> {
    let low = read_millis(&map["min"])?;
    let high = read_millis(&map["max"])?;
    if low <= high { Ok(Latency::Uniform { low, high }) } else { Err(ValueError::Range) }
}

fn read_percentile(map: &Map<String, Value>, name: &str) -> Result<Latency, ValueError> {
    let other = PERCENTILES.iter().find(|(known, _)| *known == name);
    // TOML reads `p99.9` as a table `p99`.
    if other.is_none() && name != "p90" || map[name].is_object() {
        return Err(ValueError::Form);
    }
    let middle = read_nanos(&map["median"])?;
    let upper = read_nanos(&map[name])?;
    if middle == 0 || upper < middle {
        return Err(ValueError::Percentile(name.to_owned()));
    }

    let median = middle as f64 / 1e6;
    let spread = upper as f64 / middle as f64;
    Ok(match other {
        Some((_, deviations)) => Latency::LogNormal { median, sigma: libm::log(spread) / deviations },
        None => Latency::log_normal(median, spread),
    })
}

fn read_histogram(value: &Value) -> Result<Latency, ValueError> {
    let buckets = value.as_array().filter(|list| (1..=MAX_BUCKETS).contains(&list.len())).ok_or(ValueError::Buckets)?;
    let mut points = vec![(0.0, 0.0)];
    let mut total = 0.0;
    for bucket in buckets {
        let Some([bound, count]) = bucket.as_array().map(Vec::as_slice) else { return Err(ValueError::Buckets) };
        let ms = read_millis(bound)?;
        if points.last().is_some_and(|(_, before)| *before > ms) {
            return Err(ValueError::Order(bound.to_string()));
        }
        total += count.as_f64().filter(|count| (0.0..1e30).contains(count)).ok_or(ValueError::Buckets)?;
        points.push((total, ms));
    }

    // Empty buckets at both ends are dropped, so that the points span exactly the possible durations.
    let first = points.iter().position(|(below, _)| *below > 0.0).ok_or(ValueError::NoSamples)? - 1;
    let last = points.partition_point(|(below, _)| *below < total);
    Ok(Latency::Quantiles { points: points[first..=last].iter().map(|(below, ms)| (below / total, *ms)).collect() })
}

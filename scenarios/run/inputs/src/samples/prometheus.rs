//! Reads the series in the JSON result of a Prometheus query: the answer of `/api/v1/query_range` or `/api/v1/query`,
//! its `data` alone, or its `result` alone, which is what `promtool query … -o json` prints.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::time::{Clock, Moment};
use super::{Cause, Content, Failure, MAX_SERIES, MAX_VALUES, Series};

/// Unix time in seconds, and a number as text.
type Sample<'a> = (f64, &'a str);

/// An answer, or its `data`.
#[derive(Deserialize)]
struct Answer<R> {
    error: Option<String>,
    data: Option<Box<Answer<R>>>,
    result: Option<R>,
}

#[derive(Deserialize)]
struct Stream<'a> {
    metric: BTreeMap<String, String>,
    /// Of a range query.
    #[serde(borrow, default)]
    values: Vec<Sample<'a>>,
    /// Of an instant query.
    #[serde(borrow)]
    value: Option<Sample<'a>>,
    #[serde(alias = "histogram")]
    histograms: Option<IgnoredAny>,
}

/// `factor` is that from the unit of the values to the base unit.
pub(super) fn read(text: &str, factor: f64) -> Result<Content, Failure> {
    let streams: Vec<Stream<'_>> = result(text).or_else(|failure| {
        // The result of `scalar(…)` is one sample.
        let value = Some(result::<Sample<'_>>(text).map_err(|_| failure)?);
        Ok::<_, Failure>(vec![Stream { metric: BTreeMap::new(), values: Vec::new(), value, histograms: None }])
    })?;
    if streams.len() > MAX_SERIES {
        return Err((None, Cause::TooManySeries));
    }
    if streams.iter().map(|stream| stream.values.len()).sum::<usize>() > MAX_VALUES {
        return Err((None, Cause::TooManyValues));
    }
    let times = streams.iter().flat_map(Stream::samples).map(|(at, _)| nanos(*at));
    let first = times.min().map(|nanos| Moment { clock: Clock::Calendar, nanos });
    if first.is_none() && streams.iter().any(|stream| stream.histograms.is_some()) {
        return Err((None, Cause::Histogram));
    }
    Ok(Content { series: streams.iter().map(|stream| stream.series(factor)).collect(), first, line: None })
}

fn result<'a, R: Deserialize<'a>>(text: &'a str) -> Result<R, Failure> {
    let invalid = |error: serde_json::Error| {
        let message = error.to_string();
        let message = message.split(" at line ").next().unwrap_or_default();
        (Some(error.line()), Cause::Json(format!("{message} (column {})", error.column())))
    };
    if text.trim_start().starts_with('[') {
        return serde_json::from_str(text).map_err(invalid);
    }
    let answer: Answer<R> = serde_json::from_str(text).map_err(invalid)?;
    if let Some(error) = answer.error.filter(|error| !error.is_empty()) {
        return Err((None, Cause::Query(error)));
    }
    let result = answer.data.and_then(|data| data.result).or(answer.result);
    result.ok_or_else(|| (None, Cause::Json("it has no `data.result`".to_owned())))
}

/// Prometheus keeps milliseconds.
fn nanos(seconds: f64) -> i64 {
    ((seconds * 1e3).round() as i64).saturating_mul(1_000_000)
}

impl<'a> Stream<'a> {
    fn samples(&self) -> impl Iterator<Item = &Sample<'a>> {
        self.values.iter().chain(&self.value)
    }

    fn series(&self, factor: f64) -> Series {
        let labels = self.metric.iter().filter(|(key, _)| *key != "__name__");
        let labels: Vec<String> = labels.map(|(key, value)| format!("{key}=\"{value}\"")).collect();
        let name = format!("{}{{{}}}", self.metric.get("__name__").map_or("", String::as_str), labels.join(", "));
        let mut series = Series { name, ..Series::default() };
        for (at, number) in self.samples() {
            let added = match number.parse::<f64>() {
                Err(_) => Err(Cause::Number((*number).to_owned())),
                Ok(value) if value.is_finite() && value < 0.0 => Err(Cause::Negative((*number).to_owned())),
                Ok(value) => series.add(nanos(*at), value.is_finite().then_some(value * factor)),
            };
            if let Err(cause) = added {
                series.error = Some((None, Cause::InSeries(series.name.clone(), at.to_string(), Box::new(cause))));
                break;
            }
        }
        series
    }
}

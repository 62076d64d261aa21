//! Reads a time series that a monitoring system has saved: a CSV file, or the JSON result of a Prometheus query.
//!
//! `table` and `prometheus` read all series of a file, with `time` and `value` for the cells. This file chooses among
//! them. An error in a series counts only if that is chosen.

mod error;
mod prometheus;
mod table;
#[cfg(test)]
mod tests;
mod time;
mod value;

use std::path::Path;

use wavetank_engine::kernel::sort::SharedSort;

pub use self::error::{Cause, SamplesError};
use self::time::{Clock, Moment};
pub use self::value::Measure;
use crate::duration::Nanos;
use crate::files::{Folder, Refusal, decode};

/// Maximum size of a file. [bytes]
pub const MAX_BYTES: u64 = 64 << 20;
/// Maximum number of values in a file: a week of 100 series, sampled every 15 s, has 4 million.
pub const MAX_VALUES: usize = 5_000_000;
/// Maximum number of series in a file.
pub const MAX_SERIES: usize = 20_000;

/// What to read from a file.
#[derive(Clone, Copy, Debug, Default)]
pub struct Choice<'a> {
    /// The name of a column or a series, some of its labels, or a part of its name.
    pub name: Option<&'a str>,
    /// Whether several series are added up.
    pub sum: bool,
    /// The time that becomes time zero: one like those of the file, or a duration since its first.
    pub start: Option<&'a str>,
    /// The decimal mark, for numbers that do not show it.
    pub decimal: Option<char>,
}

/// A time series.
#[derive(Clone, Debug, PartialEq)]
pub struct Samples {
    /// Its name in the file, if that has several; for a sum, the number of series.
    pub name: Option<String>,
    /// Not empty, and ascending in time. Values are in the base unit of their [`Measure`].
    pub points: Vec<(Nanos, f64)>,
    /// Number of empty cells and NaN that were left out.
    pub missing: usize,
}

/// A series as the file has it.
#[derive(Clone, Debug, Default)]
struct Series {
    name: String,
    /// In the order of the file. [ns on the file's clock, base unit]
    points: Vec<(i64, f64)>,
    missing: usize,
    /// The first error, with its line.
    error: Option<(Option<usize>, Cause)>,
}

/// All that a file has.
struct Content {
    series: Vec<Series>,
    /// Its earliest time, with or without a value.
    first: Option<Moment>,
}

/// A cause, with its line if there is one.
type Failure = (Option<usize>, Cause);

/// Reads a file of a script's folder.
///
/// # Errors
/// If the file cannot be read, or the choice is not one series with valid values.
pub fn read(folder: &Folder, file: &str, measure: Measure, choice: &Choice<'_>) -> Result<Samples, SamplesError> {
    let bytes = folder.file(Path::new(file), MAX_BYTES).map_err(|why| match why {
        Refusal::TooLarge(_) => Cause::TooLarge,
        other => Cause::Unreadable(other.to_string()),
    });
    let text = bytes.and_then(|bytes| decode(bytes).map_err(Cause::Unreadable)).map_err(|cause| (None, cause));
    text.and_then(|text| parse(&text, measure, choice)).map_err(|(line, cause)| SamplesError {
        file: file.to_owned(),
        line,
        cause,
    })
}

fn parse(text: &str, measure: Measure, choice: &Choice<'_>) -> Result<Samples, Failure> {
    let Content { series, first } = match text.trim_start().starts_with(['{', '[']) {
        true => prometheus::read(text)?,
        false => table::read(text, measure, choice.decimal)?,
    };
    let first = first.ok_or((None, Cause::Empty))?;
    let has_several = series.len() > 1;
    let mut chosen = choose(series, choice).map_err(|cause| (None, cause))?;
    for series in &mut chosen {
        series.check(measure)?;
    }
    let (name, points, missing) = match &mut chosen[..] {
        [one] => (has_several.then(|| one.name.clone()), std::mem::take(&mut one.points), one.missing),
        all => (Some(format!("the sum of {} series", all.len())), sum(all), 0),
    };
    if points.is_empty() {
        return Err((None, Cause::Empty));
    }
    let points = since(points, origin(first, choice.start).map_err(|cause| (None, cause))?);
    Ok(Samples { name, points: points.ok_or((None, Cause::LateStart))?, missing })
}

impl Series {
    /// Adds a value, or counts its absence. Times may ascend or descend, and a repeated sample is dropped.
    fn add(&mut self, at: i64, value: Option<f64>) -> Result<(), Cause> {
        let Some(value) = value else {
            self.missing += 1;
            return Ok(());
        };
        match self.points[..] {
            [.., last] if last == (at, value) => return Ok(()),
            [.., (last, _)] if last == at => return Err(Cause::SameTime),
            [.., (before, _), (last, _)] if (before < last) != (last < at) => return Err(Cause::Order),
            _ => self.points.push((at, value)),
        }
        Ok(())
    }

    /// Puts the earliest sample first.
    fn check(&mut self, measure: Measure) -> Result<(), Failure> {
        if let Some(failure) = self.error.take() {
            return Err(failure);
        }
        // `rate` drops the name of a metric, so a series that has it still is the counter itself.
        let counter = self.name.split_once('{').map(|(metric, _)| metric).filter(|metric| metric.ends_with("_total"));
        if let Some(metric) =
            counter.filter(|metric| matches!(measure, Measure::Cpu | Measure::Rate) && !metric.contains('('))
        {
            return Err((None, Cause::Counter(metric.to_owned())));
        }
        if matches!(self.points[..], [(first, _), (second, _), ..] if second < first) {
            self.points.reverse();
        }
        Ok(())
    }

    /// Whether it is an empty column, or one of text.
    fn has_no_numbers(&self) -> bool {
        self.points.is_empty() && matches!(self.error, None | Some((_, Cause::Number(_))))
    }
}

fn choose(mut all: Vec<Series>, choice: &Choice<'_>) -> Result<Vec<Series>, Cause> {
    let names = |all: &[Series]| all.iter().map(|series| series.name.clone()).collect();
    if let Some(wanted) = choice.name {
        let fits: Vec<Option<u8>> = all.iter().map(|series| fit(&series.name, wanted)).collect();
        let Some(best) = fits.iter().flatten().min().copied() else {
            return Err(Cause::NoSuchSeries(wanted.to_owned(), names(&all)));
        };
        all = all.into_iter().zip(fits).filter(|(_, fit)| *fit == Some(best)).map(|(series, _)| series).collect();
    }
    if !all.iter().all(Series::has_no_numbers) {
        all.retain(|series| !series.has_no_numbers());
    } else if let Some(place) = all.iter().position(|series| series.error.is_some()) {
        all = vec![all.swap_remove(place)];
    } else {
        return Err(if all.is_empty() { Cause::Empty } else { Cause::NoValues(names(&all)) });
    }
    if all.len() > 1 && !choice.sum { Err(Cause::Several(names(&all))) } else { Ok(all) }
}

/// How well a name fits: 0 if it is the same, 1 by labels or their values, 2 by a part.
fn fit(name: &str, wanted: &str) -> Option<u8> {
    let plain = |text: &str| text.to_lowercase().replace(['"', '\'', ' '], "");
    let (name, wanted) = (plain(name), plain(wanted));
    fn parts(text: &str) -> impl Iterator<Item = &str> {
        text.split(['{', '}', ',']).filter(|part| !part.is_empty())
    }
    let has =
        |wanted: &str| parts(&name).any(|part| part == wanted || part.split_once('=').is_some_and(|it| it.1 == wanted));
    let fits = [name == wanted, parts(&wanted).all(has), name.contains(&wanted)];
    (0..).zip(fits).find(|(_, fits)| *fits).map(|(rank, _)| rank)
}

/// The sum at each time that one of the series has. A series counts from its first sample until the one after its last
/// is due, as pods come and go; in between it keeps its latest value.
fn sum(all: &[Series]) -> Vec<(i64, f64)> {
    // Whole numbers, so that what is added is taken away exactly.
    const PARTS: f64 = 1e9;
    let pairs = all.iter().flat_map(|series| series.points.windows(2));
    let step = pairs.map(|pair| pair[1].0.saturating_sub(pair[0].0)).min().unwrap_or(1);
    let mut changes: Vec<(i64, bool, i128)> = Vec::new();
    for Series { points, .. } in all {
        let mut held = 0;
        for (at, value) in points {
            let value = (value.min(u64::MAX as f64) * PARTS).round() as i128;
            changes.push((*at, true, value - held));
            held = value;
        }
        changes.extend(points.last().map(|(last, _)| (last.saturating_add(step), false, -held)));
    }
    changes.shared_sort_by_key(|(at, ..)| *at);
    let (mut total, mut points) = (0, Vec::new());
    for together in changes.chunk_by(|a, b| a.0 == b.0) {
        total += together.iter().map(|(.., change)| change).sum::<i128>();
        if together.iter().any(|(_, is_sample, _)| *is_sample) {
            points.push((together[0].0, total as f64 / PARTS));
        }
    }
    points
}

/// The time of the file that becomes time zero.
fn origin(first: Moment, start: Option<&str>) -> Result<i64, Cause> {
    let beginning = if first.clock == Clock::Elapsed { 0 } else { first.nanos };
    let Some(start) = start else { return Ok(beginning) };
    match time::read(start, None) {
        Ok(Moment { clock: Clock::Elapsed, nanos }) => Ok(beginning.saturating_add(nanos)),
        Ok(moment) if moment.clock == first.clock && moment.nanos >= beginning => Ok(moment.nanos),
        _ => Err(Cause::Start(start.to_owned())),
    }
}

/// The points from `origin` on, beginning with the value that held then; `None` if all are earlier.
fn since(points: Vec<(i64, f64)>, origin: i64) -> Option<Vec<(Nanos, f64)>> {
    points.last().filter(|(last, _)| *last >= origin)?;
    let held = points.partition_point(|(at, _)| *at <= origin).saturating_sub(1);
    Some(points.into_iter().skip(held).map(|(at, value)| (at.max(origin).abs_diff(origin), value)).collect())
}

//! Reads a time series that a monitoring system has saved: a CSV file, or the JSON result of a Prometheus query.
//!
//! `table` and `prometheus` read all series of a file, with `time` and `value` for the cells. This file chooses among
//! them. An error in a series counts only if that is chosen. What may mean two things is an error that names the
//! setting which decides it.
//!
//! `jobs` reads a table of batch jobs with the same rules for rows, times and numbers.

mod counter;
mod error;
mod heading;
pub mod jobs;
mod layout;
mod prometheus;
mod rows;
mod sum;
mod table;
#[cfg(test)]
mod tests;
mod time;
mod unit;
mod value;

use std::path::Path;

pub use self::error::{Cause, SamplesError};
pub use self::time::TimeUnit;
use self::time::{Clock, Moment};
pub use self::unit::Measure;
use crate::duration::Nanos;
use crate::files::{Folder, Refusal, decode};

/// Maximum size of a file. [bytes]
pub const MAX_BYTES: u64 = 64 << 20;
/// Maximum number of values in a file: a week of 100 series, sampled every 15 s, has 4 million.
pub const MAX_VALUES: usize = 5_000_000;
/// Maximum number of series in a file.
pub const MAX_SERIES: usize = 20_000;
/// Maximum number of cells in a row: the series, and some for times and labels.
const MAX_COLUMNS: usize = MAX_SERIES + 100;
/// Maximum length of a heading, and of the labels of a row. Each series keeps a copy. [bytes]
const MAX_NAME: usize = 10_000;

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
    /// The unit of plain numbers, whatever their heading says.
    pub unit: Option<&'a str>,
    /// The unit of times that are plain numbers.
    pub time_unit: Option<TimeUnit>,
    /// Headings of columns that name a series. With it, all other columns of numbers are values.
    pub labels: Option<&'a [String]>,
    /// Whether the values are those of a counter, whose rate is wanted.
    pub counter: Option<bool>,
    /// The longest time between two samples in which a series still counts in a sum.
    pub max_gap: Option<Nanos>,
    /// The factor that the caller will apply, which must not repeat the conversion of a unit.
    pub times: Option<f64>,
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
    /// Number of gaps in which a series of a sum counted as 0.
    pub gaps: usize,
}

/// A series as the file has it.
#[derive(Clone, Debug, Default)]
struct Series {
    name: String,
    /// That of its column, in a table.
    heading: String,
    /// Whether the heading names a unit of the measure.
    has_unit: bool,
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
    /// The line of the headings.
    line: Option<usize>,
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
    let Content { series, first, line } = content(text, measure, choice)?;
    let first = first.ok_or((None, Cause::Empty))?;
    let has_several = series.len() > 1;

    let mut chosen = choose(series, choice).map_err(|cause| (None, cause))?;
    for series in &mut chosen {
        series.check()?;
        series.resolve_counter(measure, choice.counter).map_err(|cause| (line, cause))?;
    }
    if choice.labels.is_none() {
        check_columns(&chosen).map_err(|cause| (line, cause))?;
    }

    let (name, points, missing, gaps) = match &mut chosen[..] {
        [one] => (has_several.then(|| one.name.clone()), std::mem::take(&mut one.points), one.missing, 0),
        all => {
            let sum = sum::of(all, choice.max_gap);
            (Some(format!("the sum of {} series", all.len())), sum.points, 0, sum.gaps)
        }
    };
    if points.is_empty() {
        return Err((None, if choice.counter == Some(true) { Cause::OneSample } else { Cause::Empty }));
    }

    let points = since(points, origin(first, choice.start).map_err(|cause| (None, cause))?);
    Ok(Samples { name, points: points.ok_or((None, Cause::LateStart))?, missing, gaps })
}

fn content(text: &str, measure: Measure, choice: &Choice<'_>) -> Result<Content, Failure> {
    // A counter holds seconds or requests, not cores or a rate: as for a metric, only the prefix of its unit counts.
    let measure = if choice.counter == Some(true) { Measure::Metric } else { measure };
    let factor = |unit: &str| measure.factor(unit).ok_or_else(|| (None, Cause::NoSuchUnit(unit.to_owned(), measure)));
    let unit = choice.unit.map(factor).transpose()?;

    if text.trim_start().starts_with(['{', '[']) {
        prometheus::read(text, unit.unwrap_or(1.0))
    } else {
        table::read(text, measure, unit, choice)
    }
}

/// Refuses to add up columns that may be of different kinds.
fn check_columns(chosen: &[Series]) -> Result<(), Cause> {
    let mut headings: Vec<&str> = chosen.iter().map(|series| series.heading.as_str()).collect();
    headings.dedup();
    match layout::odd_column(&headings) {
        Some(odd) if headings.len() > 1 => Err(Cause::MayBeLabel(odd.to_owned())),
        _ => Ok(()),
    }
}

/// Whether a word, in any case, is in a list of words with spaces between them.
fn is_among(word: &str, list: &str) -> bool {
    list.split(' ').any(|known| word.eq_ignore_ascii_case(known))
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
    fn check(&mut self) -> Result<(), Failure> {
        if let Some(failure) = self.error.take() {
            return Err(failure);
        }
        if matches!(self.points[..], [(first, _), (second, _), ..] if second < first) {
            self.points.reverse();
        }
        Ok(())
    }

    /// Turns a counter into its rate, or refuses what seems to be one if the script does not say.
    fn resolve_counter(&mut self, measure: Measure, is_counter: Option<bool>) -> Result<(), Cause> {
        if is_counter == Some(true) {
            self.points = counter::rate(&self.points)?;
        } else if is_counter.is_none()
            && matches!(measure, Measure::Cpu | Measure::Rate)
            && let Some(metric) = counter::suspect(self)
        {
            return Err(Cause::Counter(metric.to_owned()));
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
    let name = plain(name);
    let wanted = plain(wanted);
    fn parts(text: &str) -> impl Iterator<Item = &str> {
        text.split(['{', '}', ',']).filter(|part| !part.is_empty())
    }
    let has =
        |wanted: &str| parts(&name).any(|part| part == wanted || part.split_once('=').is_some_and(|it| it.1 == wanted));
    let fits = [name == wanted, parts(&wanted).all(has), name.contains(&wanted)];
    (0..).zip(fits).find(|(_, fits)| *fits).map(|(rank, _)| rank)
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

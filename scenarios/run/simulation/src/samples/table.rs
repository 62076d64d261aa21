//! Reads the series of a CSV file: one in each column, or, in a table with a column `Value`, one for each combination
//! of the texts in its other columns.

use std::collections::BTreeMap;

use csv::StringRecord;

use super::time::{self, Clock, Moment};
use super::value::{self, Measure, Number};
use super::{Cause, Content, Failure, MAX_SERIES, MAX_VALUES, Series};

/// Number of lines among which the delimiter and the headings are looked for.
const HEAD: usize = 20;
/// First words of the heading of the times.
const TIME_WORDS: [&str; 6] = ["time", "timestamp", "datetime", "date", "ts", "t"];

/// What the columns of a table are.
struct Layout {
    headings: Vec<String>,
    time: usize,
    /// The column of dates, if that of the times has only the time of day.
    date: Option<usize>,
    /// The unit of times that are plain numbers. [ns]
    time_unit: Option<i64>,
    /// Columns whose texts name a series.
    labels: Vec<usize>,
    /// Columns of values, each with the factor of the unit in its heading; `None` if that unit does not fit.
    values: Vec<(usize, Option<f64>)>,
}

/// A series whose decimal mark may not be known yet.
#[derive(Default)]
struct Column {
    series: Series,
    /// The decimal mark that a cell has shown.
    decimal: Option<char>,
    /// The points whose mark may separate thousands, with that mark.
    unsure: Vec<(usize, char)>,
    /// The line and the text of the first of these.
    first_unsure: Option<(usize, String)>,
}

pub(super) fn read(text: &str, measure: Measure, decimal: Option<char>) -> Result<Content, Failure> {
    let delimiter = delimiter(text);
    let mut rows = rows(text, delimiter);
    let mut head: Vec<(usize, StringRecord)> = rows.by_ref().take(HEAD).collect();
    let layout = Layout::take(&mut head, measure).ok_or((None, Cause::Empty))?;
    if layout.values.len() > MAX_SERIES {
        return Err((None, Cause::TooManySeries));
    }
    check_days(&head, &layout)?;
    let (mut columns, mut by_labels) = (Vec::<Column>::new(), BTreeMap::new());
    let (mut first, mut count) = (None::<Moment>, 0);
    for (line, row) in head.into_iter().chain(rows) {
        let moment = layout.moment(&row, first).map_err(|cause| (Some(line), cause))?;
        first = first.filter(|first| first.nanos <= moment.nanos).or(Some(moment));
        let start = *by_labels.entry(layout.labels_of(&row)).or_insert_with_key(|labels| {
            columns.extend(layout.values.iter().map(|(place, _)| Column::named(layout.name(*place, labels))));
            columns.len() - layout.values.len()
        });
        count += layout.values.len();
        if count > MAX_VALUES || columns.len() > MAX_SERIES {
            return Err((None, if count > MAX_VALUES { Cause::TooManyValues } else { Cause::TooManySeries }));
        }
        for ((place, factor), column) in layout.values.iter().zip(&mut columns[start..]) {
            let cell = row.get(*place).unwrap_or_default();
            let added = value::read(cell, measure, factor.unwrap_or(1.0)).and_then(|number| {
                match factor.is_none() && number.is_some() && !cell.ends_with(char::is_alphabetic) {
                    true => Err(Cause::HeadingUnit(layout.headings[*place].clone(), measure.units())),
                    false => column.add(moment.nanos, number, line, cell),
                }
            });
            if let Err(cause) = added {
                column.series.error.get_or_insert((Some(line), cause));
            }
        }
    }
    let shown = columns.iter().find_map(|column| column.decimal);
    let usual = if delimiter == b';' { ',' } else { '.' };
    let finish = |column: Column| {
        let decimal = decimal.or(column.decimal).or(shown);
        column.finish(decimal, usual)
    };
    Ok(Content { series: columns.into_iter().map(finish).collect(), first })
}

/// That of Excel's line `sep=;`, or else the one outside of quotes in the last of the first lines, which has values.
fn delimiter(text: &str) -> u8 {
    let lines = || text.lines().filter(|line| !line.trim().is_empty() && !line.starts_with('#')).take(HEAD);
    if let Some(&[named]) =
        lines().next().and_then(|line| line.trim_matches('"').strip_prefix("sep=")).map(str::as_bytes)
    {
        return named;
    }
    let in_line = |line: &str| {
        let unquoted: String = line.trim().split('"').step_by(2).collect();
        [b';', b'\t', b'|', b','].into_iter().find(|delimiter| unquoted.as_bytes().contains(delimiter))
    };
    lines().filter_map(in_line).last().unwrap_or(b',')
}

/// The rows that are neither empty nor comments, each with its line.
fn rows(text: &str, delimiter: u8) -> impl Iterator<Item = (usize, StringRecord)> {
    let mut builder = csv::ReaderBuilder::new();
    builder.delimiter(delimiter).has_headers(false).flexible(true).trim(csv::Trim::All);
    // A text in memory with rows of any length has no errors.
    let rows = builder.from_reader(text.as_bytes()).into_records().map_while(Result::ok);
    let rows = rows.filter(|row| row.iter().any(|cell| !cell.is_empty()) && !row[0].starts_with('#'));
    rows.map(move |row| {
        // The position is that before the empty lines above the row.
        let (line, byte) = row.position().map_or((0, 0), |place| (place.line() as usize, place.byte() as usize));
        (line + text.bytes().skip(byte).take_while(|byte| *byte == b'\n').count(), row)
    })
}

/// Spreadsheets count days since 1900, which would pass for seconds.
fn check_days(head: &[(usize, StringRecord)], layout: &Layout) -> Result<(), Failure> {
    const SECOND: i64 = 1_000_000_000;
    let is_day = |moment: Moment| moment.clock == Clock::Elapsed && (40_000..60_000).contains(&(moment.nanos / SECOND));
    let [(line, first), (_, second), ..] = head else { return Ok(()) };
    match (layout.moment(first, None), layout.moment(second, None)) {
        (Ok(a), Ok(b)) if is_day(a) && is_day(b) && (a.nanos - b.nanos).abs() <= SECOND => {
            Err((Some(*line), Cause::SpreadsheetDate(first[layout.time].to_owned())))
        }
        _ => Ok(()),
    }
}

impl Layout {
    /// Removes the headings, and titles above them, from the first rows.
    fn take(head: &mut Vec<(usize, StringRecord)>, measure: Measure) -> Option<Layout> {
        let is_time = |cell: &str| {
            let word = cell.split(|c: char| !c.is_alphanumeric()).next().unwrap_or_default();
            TIME_WORDS.iter().any(|time| word.eq_ignore_ascii_case(time))
        };
        let is_wide = |row: &StringRecord| row.iter().skip(1).any(|cell| !cell.is_empty());
        let begins_with_time = |row: &StringRecord| !matches!(time::read(&row[0], None), Err(Cause::Time(_)));
        let first_values = head.iter().position(|(_, row)| is_wide(row) && begins_with_time(row));
        let above = &head[..first_values.unwrap_or(head.len())];
        let named = above.iter().rposition(|(_, row)| is_wide(row) && row.iter().any(is_time));
        let headings: Vec<String> = match named.or_else(|| above.iter().position(|(_, row)| is_wide(row))) {
            Some(place) => head.drain(..=place).next_back()?.1.iter().map(str::to_owned).collect(),
            None => {
                head.drain(..first_values?);
                (1..=head.first()?.1.len()).map(|number| number.to_string()).collect()
            }
        };
        let called = |word: &str| headings.iter().position(|heading| heading.eq_ignore_ascii_case(word));
        let time = called("time").or_else(|| headings.iter().position(|heading| is_time(heading))).unwrap_or(0);
        let date = called("date").filter(|date| *date != time);
        let has_text = |place: &usize| {
            let mut cells = head.iter().filter_map(|(_, row)| row.get(*place)).filter(|cell| !cell.is_empty());
            cells.next().is_some_and(|cell| value::read(cell, Measure::Metric, 1.0).is_err())
        };
        let others = (0..headings.len()).filter(|place| *place != time && Some(*place) != date);
        let value = called("value");
        let (labels, values): (Vec<usize>, Vec<usize>) =
            others.partition(|place| value.is_some_and(|value| value != *place) && has_text(place));
        let values = values.into_iter().map(|place| (place, measure.factor_in(&headings[place]))).collect();
        Some(Layout { time_unit: time::unit_of(&headings[time]), headings, time, date, labels, values })
    }

    /// The time of a row, which has to be of the same kind as that of an earlier one.
    fn moment(&self, row: &StringRecord, earlier: Option<Moment>) -> Result<Moment, Cause> {
        if row.iter().skip(self.headings.len()).any(|cell| !cell.is_empty()) {
            return Err(Cause::Cells(row.len(), self.headings.len()));
        }
        let cell = row.get(self.time).unwrap_or_default();
        let moment = match (time::read(cell, self.time_unit)?, self.date.and_then(|date| row.get(date))) {
            (Moment { clock: Clock::Day, .. }, Some(date)) => time::read(&format!("{date} {cell}"), None)?,
            (moment, _) => moment,
        };
        match earlier.is_none_or(|earlier| earlier.clock == moment.clock) {
            true => Ok(moment),
            false => Err(Cause::MixedTimes(cell.to_owned())),
        }
    }

    /// `pod="web-1", namespace="shop"`
    fn labels_of(&self, row: &StringRecord) -> String {
        let label = |place: &usize| format!("{}=\"{}\"", self.headings[*place], row.get(*place).unwrap_or_default());
        self.labels.iter().map(label).collect::<Vec<_>>().join(", ")
    }

    fn name(&self, column: usize, labels: &str) -> String {
        let heading = &self.headings[column];
        if labels.is_empty() { heading.clone() } else { format!("{heading}{{{labels}}}") }
    }
}

impl Column {
    fn named(name: String) -> Self {
        Column { series: Series { name, ..Series::default() }, ..Column::default() }
    }

    fn add(&mut self, at: i64, number: Option<Number>, line: usize, cell: &str) -> Result<(), Cause> {
        let place = self.series.points.len();
        self.series.add(at, number.map(|(Number::Sure(value, _) | Number::Either(value, _))| value))?;
        match number {
            Some(Number::Sure(_, mark)) => self.decimal = self.decimal.or(mark),
            Some(Number::Either(_, mark)) if self.series.points.len() > place => {
                self.unsure.push((place, mark));
                self.first_unsure.get_or_insert_with(|| (line, cell.to_owned()));
            }
            _ => {}
        }
        Ok(())
    }

    /// Decides about the numbers that may have thousands. If the decimal mark is unknown, only the one that is `usual`
    /// with the file's delimiter is taken for it.
    fn finish(mut self, decimal: Option<char>, usual: char) -> Series {
        for (place, mark) in self.unsure {
            match (decimal, &self.first_unsure) {
                (Some(decimal), _) if decimal != mark => self.series.points[place].1 *= 1_000.0,
                (None, Some((line, cell))) if mark != usual => {
                    self.series.error.get_or_insert_with(|| (Some(*line), Cause::DecimalMark(cell.clone())));
                }
                _ => {}
            }
        }
        self.series
    }
}

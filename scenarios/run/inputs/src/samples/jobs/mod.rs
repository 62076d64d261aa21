//! Reads batch jobs from a CSV file, one row at a time.
//!
//! The whole file is checked at the start, so that a bad row is an error before any time passes. It is read again while
//! the jobs are submitted. `parts` gives the rows, `columns` finds the columns, and `cells` reads their values.

mod cells;
mod columns;
mod error;
mod parts;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use diagnostics::Diagnostic;

use self::cells::MAX_TIME;
use self::columns::Columns;
pub use self::columns::{COLUMNS, is_extended_resource};
use self::error::JobsError;
use self::parts::{Failure, RowReader};
use super::rows::{self, HEAD, Row};
use super::time::{Clock, Doubts, Moment};
use super::{Cause, TimeUnit};
use crate::duration::Nanos;
use crate::files::Folder;

/// The most priorities of a file, and the most requests for devices.
const MAX_KINDS: usize = 1_000;

/// What a script says about a file.
#[derive(Clone, Debug, Default)]
pub struct JobsChoice {
    /// Headings by one of [`COLUMNS`], or by an extended resource. An empty heading leaves a column out.
    pub columns: BTreeMap<String, String>,
    /// The units of plain numbers, by one of [`COLUMNS`].
    pub units: BTreeMap<String, String>,
    pub time_unit: Option<TimeUnit>,
    pub decimal: Option<char>,
}

/// A job. The requests are those of each pod.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct JobRow {
    pub line: usize,
    /// The line that the job would have in a sorted file with nothing but headings and jobs, so the first is 2.
    pub number: usize,
    /// Since the file was opened.
    pub arrival: Nanos,
    pub duration: Nanos,
    pub pods: u32,
    /// [millicores]
    pub cpu: u64,
    /// [bytes]
    pub memory: u64,
    pub extended: Vec<(String, u64)>,
    pub devices: Option<DeviceRequest>,
    pub priority: i32,
    /// May be empty.
    pub group: String,
}

/// What a pod asks for through a ResourceClaim.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeviceRequest {
    pub count: u64,
    /// Of each device; `None` asks for whole devices. [bytes]
    pub memory: Option<u64>,
}

/// What the first reading has found.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct JobsSummary {
    pub jobs: u64,
    pub last_arrival: Nanos,
    pub priorities: BTreeSet<i32>,
    pub device_requests: BTreeSet<DeviceRequest>,
    pub unused_columns: Vec<String>,
    /// The number of rows below the headings that begin with `#`.
    pub comments: u64,
}

/// A file of jobs, and a position in it.
#[derive(Clone, Debug)]
pub struct JobsFile {
    reader: RowReader,
    columns: Arc<Columns>,
    first: Option<Moment>,
    latest: Nanos,
    jobs_read: usize,
    comments: u64,
}

/// The delimiter with which one of the first rows has the headings, and the line of that row.
fn find_headings(text: &str, choice: &JobsChoice) -> Result<(u8, Row), Failure> {
    if text.trim_start().starts_with(['{', '[']) {
        return Err((None, JobsError::NoTable));
    }

    let likely = rows::delimiter(text);
    for delimiter in [likely, b',', b';', b'\t', b'|'] {
        let mut head = rows::read(text, delimiter).take(HEAD);
        if let Some(row) = head.find(|(_, row)| columns::has_headings(row, choice)) {
            return Ok((delimiter, row));
        }
    }

    // The error will list the cells of this row. A title or Excel's `sep=;` has only one.
    let is_wide = |(_, row): &Row| row.iter().filter(|cell| !cell.is_empty()).count() > 1;
    let widest = rows::read(text, likely).take(HEAD).find(is_wide).or_else(|| rows::read(text, likely).next());
    Ok((likely, widest.ok_or((None, JobsError::Empty))?))
}

impl JobsFile {
    /// Checks all rows of a file in a script's folder, and returns it at its first job.
    ///
    /// # Errors
    /// If the file cannot be read, lacks a column, or has a bad row.
    pub fn open(folder: &Folder, file: &str, choice: &JobsChoice) -> Result<(Self, JobsSummary), Diagnostic> {
        let describe = |(line, error): Failure| error.to_diagnostic(file, line);
        let mut start = JobsFile::skip_headings(folder, file, choice).map_err(describe)?;
        if choice.decimal.is_none()
            && let Some(mark) = start.clone().find_decimal_mark()
        {
            let choice = JobsChoice { decimal: Some(mark), ..choice.clone() };
            start = JobsFile::skip_headings(folder, file, &choice).map_err(describe)?;
        }
        let summary = start.clone().check_rows(choice).map_err(describe)?;
        Ok((start, summary))
    }

    /// The next job; `None` at the end of the file.
    ///
    /// # Errors
    /// If the file has changed since it was opened.
    pub fn read_job(&mut self) -> Result<Option<JobRow>, Diagnostic> {
        let job = self.take_row().and_then(|row| row.map(|row| self.convert_row(&row)).transpose());
        job.map_err(|(line, error)| error.to_diagnostic(self.reader.file(), line))
    }

    fn skip_headings(folder: &Folder, file: &str, choice: &JobsChoice) -> Result<Self, Failure> {
        let mut reader = RowReader::open(folder, file)?;
        let (delimiter, (line, headings)) = find_headings(reader.beginning(), choice)?;
        let columns = Columns::find(&headings, delimiter, choice).map_err(|error| (Some(line), error))?;
        reader.delimiter = delimiter;
        while reader.take_row()?.is_some_and(|row| row.0 < line) {}
        Ok(JobsFile { reader, columns: Arc::new(columns), first: None, latest: 0, jobs_read: 0, comments: 0 })
    }

    /// The first decimal mark that a number shows. It ends at a damaged row, which `check_rows` will report.
    fn find_decimal_mark(mut self) -> Option<char> {
        while let Ok(Some((_, row))) = self.take_row() {
            if let Some(mark) = self.columns.find_decimal_mark(&row) {
                return Some(mark);
            }
        }
        None
    }

    fn check_rows(mut self, choice: &JobsChoice) -> Result<JobsSummary, Failure> {
        let columns = self.columns.clone();
        let mut summary = JobsSummary { unused_columns: columns.unused.clone(), ..JobsSummary::default() };
        let mut doubts = Doubts::default();
        while let Some(row) = self.take_row()? {
            let job = self.convert_row(&row)?;
            doubts.add(job.line, columns.arrival.read_text(&row.1));
            summary.jobs += 1;
            summary.priorities.insert(job.priority);
            summary.device_requests.extend(job.devices);
            if summary.priorities.len() > MAX_KINDS {
                return Err((Some(job.line), JobsError::TooManyKinds("priorities")));
            }
            if summary.device_requests.len() > MAX_KINDS {
                return Err((Some(job.line), JobsError::TooManyKinds("requests for devices")));
            }
        }

        if summary.jobs == 0 {
            return Err((None, JobsError::Empty));
        }
        if choice.time_unit.is_none() {
            let heading = &columns.arrival.heading;
            doubts.check(heading).map_err(|(line, cause)| (line, JobsError::Cell(heading.clone(), cause)))?;
        }
        Ok(JobsSummary { last_arrival: self.latest, comments: self.comments, ..summary })
    }

    /// The next row that is neither empty nor a comment.
    fn take_row(&mut self) -> Result<Option<Row>, Failure> {
        while let Some(row) = self.reader.take_row()? {
            if rows::is_comment(&row.1) {
                self.comments += 1;
            } else if !rows::is_blank(&row.1) {
                return Ok(Some(row));
            }
        }
        Ok(None)
    }

    fn convert_row(&mut self, (line, row): &Row) -> Result<JobRow, Failure> {
        let at_line = |error| (Some(*line), error);
        self.columns.check_width(row).map_err(at_line)?;
        let arrival = self.read_arrival(row).map_err(at_line)?;
        self.jobs_read += 1;
        Ok(JobRow { line: *line, number: self.jobs_read + 1, arrival, ..self.columns.read_job(row).map_err(at_line)? })
    }

    /// Dates and times of day count from the first job.
    fn read_arrival(&mut self, row: &csv::StringRecord) -> Result<Nanos, JobsError> {
        let column = &self.columns.arrival;
        let moment = column.read_moment(row, self.columns.arrival_unit)?;
        let first = *self.first.get_or_insert(moment);
        if moment.clock != first.clock {
            return Err(JobsError::Cell(column.heading.clone(), Cause::MixedTimes(column.read_text(row).to_owned())));
        }

        let origin = if first.clock == Clock::Elapsed { 0 } else { first.nanos };
        let arrival = Nanos::try_from(moment.nanos.saturating_sub(origin)).ok();
        self.latest = arrival.filter(|arrival| *arrival >= self.latest).ok_or(JobsError::Order)?;
        if self.latest > MAX_TIME {
            return Err(JobsError::TooLarge(column.heading.clone(), column.read_text(row).to_owned()));
        }
        Ok(self.latest)
    }
}

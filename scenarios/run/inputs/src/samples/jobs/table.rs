//! Finds the headings of a file of jobs, and reads the rows below them in the order of the file.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::super::Cause;
use super::super::rows::{self, HEAD, Row};
use super::columns::{self, Columns};
use super::parts::{Failure, RowReader};
use super::times::{self, OpenDate};
use super::{JobRow, JobsChoice, JobsError};
use crate::duration::Nanos;
use crate::files::Folder;

/// A position below the headings. A copy goes on from the same row.
#[derive(Clone, Debug)]
pub(super) struct Table {
    pub reader: RowReader,
    pub columns: Arc<Columns>,
    /// The time of the file from which arrivals count. [ns]
    pub origin: i64,
    /// The number of rows with `#` that were skipped.
    pub comments: u64,
}

impl Table {
    /// Opens a file at its first job, with the decimal mark and the order of day and month that its cells show.
    pub fn open(folder: &Folder, file: &str, choice: &JobsChoice) -> Result<Self, Failure> {
        let mut choice = choice.clone();
        let table = Table::skip_headings(folder, file, &choice)?;
        if choice.decimal.is_none() {
            choice.decimal = table.clone().find_decimal_mark();
        }
        if choice.day_first.is_none() && table.clone().begins_with_open_date() {
            choice.day_first = table.find_day_order()?;
        }
        Table::skip_headings(folder, file, &choice)
    }

    /// The next row that is neither empty nor a comment.
    pub fn take_row(&mut self) -> Result<Option<Row>, Failure> {
        while let Some((line, row)) = self.reader.take_row()? {
            if rows::is_comment(&row) {
                self.comments += 1;
            } else if !rows::is_blank(&row) {
                self.columns.check_width(&row).map_err(|error| (Some(line), error))?;
                return Ok(Some((line, row)));
            }
        }
        Ok(None)
    }

    /// Converts a row of a file that was checked. The job has no number yet.
    pub fn convert_row(&self, row: &Row) -> Result<JobRow, Failure> {
        let job = self.columns.read_job(&row.1).map_err(|error| (Some(row.0), error))?;
        Ok(JobRow { line: row.0, arrival: self.read_arrival(row)?, ..job })
    }

    pub fn read_arrival(&self, (line, row): &Row) -> Result<Nanos, Failure> {
        let time = self.columns.arrival.read_time(row).map_err(|error| (Some(*line), error))?;
        Nanos::try_from(time.nanos.saturating_sub(self.origin)).map_err(|_| (Some(*line), JobsError::Changed))
    }

    fn skip_headings(folder: &Folder, file: &str, choice: &JobsChoice) -> Result<Self, Failure> {
        let mut reader = RowReader::open(folder, file)?;
        let (delimiter, (line, headings)) = find_headings(reader.beginning(), choice)?;
        let columns = Columns::find(&headings, delimiter, choice).map_err(|error| (Some(line), error))?;
        reader.delimiter = delimiter;
        while reader.take_row()?.is_some_and(|row| row.0 < line) {}
        Ok(Table { reader, columns: Arc::new(columns), origin: 0, comments: 0 })
    }

    /// The first decimal mark that a number shows. The search stops at a damaged row, which the check of all rows will
    /// report.
    fn find_decimal_mark(mut self) -> Option<char> {
        while let Ok(Some((_, row))) = self.take_row() {
            if let Some(mark) = self.columns.find_decimal_mark(&row) {
                return Some(mark);
            }
        }
        None
    }

    fn begins_with_open_date(mut self) -> bool {
        let Ok(Some((_, row))) = self.take_row() else { return false };
        let mut columns = self.columns.list_times();
        columns.any(|column| matches!(column.read_time(&row), Err(JobsError::Cell(_, Cause::DayOrMonth(_)))))
    }

    fn find_day_order(mut self) -> Result<Option<bool>, Failure> {
        let mut dates = BTreeSet::new();
        while let Some((_, row)) = self.take_row()? {
            for times in self.columns.list_times() {
                dates.extend(OpenDate::split_cell(times.column.read_text(&row)).map(|(date, _)| date));
            }
        }
        Ok(times::settle_day_order(&dates))
    }
}

/// The delimiter with which one of the first rows has the headings, and that row.
fn find_headings(text: &str, choice: &JobsChoice) -> Result<(u8, Row), Failure> {
    let likely = rows::delimiter(text);
    let mut incomplete = None;
    for delimiter in [likely, b',', b';', b'\t', b'|'] {
        for row in rows::read(text, delimiter).take(HEAD).filter(|(_, row)| columns::has_headings(row, choice)) {
            // A title such as `Arrival (March)` lacks the other columns.
            if !matches!(Columns::find(&row.1, delimiter, choice), Err(JobsError::NoColumn(..))) {
                return Ok((delimiter, row));
            }
            incomplete.get_or_insert((delimiter, row));
        }
    }
    if text.trim_start().starts_with(['{', '[']) {
        return Err((None, JobsError::NoTable));
    }
    if let Some(found) = incomplete {
        return Ok(found);
    }

    // The error will list the cells of this row. A title or Excel's `sep=;` has only one.
    let is_wide = |(_, row): &Row| row.iter().filter(|cell| !cell.is_empty()).count() > 1;
    let widest = rows::read(text, likely).take(HEAD).find(is_wide).or_else(|| rows::read(text, likely).next());
    Ok((likely, widest.ok_or((None, JobsError::Empty))?))
}

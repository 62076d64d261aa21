//! Why a file gives no jobs.

use diagnostics::{Diagnostic, Hint, Place};
use go::humanize::with_commas;

use super::super::Cause;
use super::super::error::{listed, quoted};
use super::MAX_KINDS;

#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum JobsError {
    #[error("{0}")]
    Unreadable(String),
    #[error("it is not a CSV file")]
    NoTable,
    #[error("it has changed while its jobs were submitted")]
    Changed,
    #[error("it has no jobs")]
    Empty,
    #[error("a row does not end")]
    EndlessRow,
    /// What the column is for, its heading, and the headings that there are.
    #[error("it has no column {}", quoted(.1))]
    NoColumn(String, String, Vec<String>),
    #[error("it has several columns called {}", quoted(.0))]
    SeveralColumns(String),
    #[error("the row has {0} cells, but the table has {1} columns")]
    Cells(usize, usize),
    /// The heading of the column, and what is wrong with its cell.
    #[error("column {}: {}", quoted(.0), .1)]
    Cell(String, Cause),
    #[error("the column {} has no value", quoted(.0))]
    NoValue(String),
    #[error("column {}: {} is not a duration", quoted(.0), quoted(.1))]
    Duration(String, String),
    #[error("column {}: {} is not a whole number from {} to {}", quoted(.0), quoted(.1), .2, .3)]
    Count(String, String, i64, u64),
    #[error("column {}: {} is not a whole number of devices", quoted(.0), quoted(.1))]
    PartOfDevice(String, String),
    #[error("column {}: {} means thousandths of a byte", quoted(.0), quoted(.1))]
    Millibytes(String, String),
    #[error("column {}: {} is too large", quoted(.0), quoted(.1))]
    TooLarge(String, String),
    /// What the column is for, its heading, and a unit that it could have.
    #[error("the unit of the numbers in the column {} is unknown", quoted(.1))]
    Unit(&'static str, String, &'static str),
    #[error("{} is no unit for `{}`", quoted(.1), .0)]
    NoSuchUnit(&'static str, String),
    #[error("this job arrives before the job above it, or on a later day")]
    Order,
    /// The headings of the end and of the start.
    #[error("the time in the column {} is before that in the column {}", quoted(.0), quoted(.1))]
    EarlyEnd(String, String),
    #[error("column {}: {} has a different format than the times before it", quoted(.0), quoted(.1))]
    MixedTimes(String, String),
    #[error("column {}: with {}, the arrivals cover more than 50 years", quoted(.0), quoted(.1))]
    LongSpan(String, String),
    /// The heading, the cell, and what the file's dates begin with.
    #[error("column {}: {} does not have the {} first", quoted(.0), quoted(.1), .2)]
    DayOrder(String, String, &'static str),
    #[error("it has more than {} different {}", with_commas(MAX_KINDS as u64), .0)]
    TooManyKinds(&'static str),
}

impl JobsError {
    pub(super) fn to_diagnostic(&self, file: &str, line: Option<usize>) -> Diagnostic {
        let place = line.map_or_else(|| Place::file(file), |line| Place::line_in_words(file, line));
        Diagnostic::new(self).at(place).with_hints(self.write_hint().map(Hint::without_label))
    }

    fn write_hint(&self) -> Option<String> {
        Some(match self {
            JobsError::Empty => {
                "write a line of headings such as `arrival,duration,cpu`, and a line for each job".into()
            }
            JobsError::EndlessRow => "look for a quote that is not closed".into(),
            JobsError::NoColumn(key, name, headings) if key == "duration" && name == key => format!(
                "it has {}; name the column with #{{ file: …, columns: #{{ duration: \"HEADING\" }} }}, or name \
                 `start` and `end` there",
                listed(headings)
            ),
            JobsError::NoColumn(key, _, headings) => format!(
                "it has {}; name the column with #{{ file: …, columns: #{{ {key:?}: \"HEADING\" }} }}",
                listed(headings)
            ),
            JobsError::Cells(..) => "give each row all its cells, and quote numbers that have a comma".into(),
            JobsError::Cell(_, Cause::Number(_) | Cause::Negative(_) | Cause::Unit(..)) => return None,
            JobsError::Cell(_, Cause::DayOrMonth(_)) => {
                "name the order: #{ file: …, day_first: true }, or false for the month first".into()
            }
            JobsError::Cell(_, cause @ Cause::Time(_)) => {
                format!("{}; remove the jobs that never ran or ended", cause.hint()?)
            }
            JobsError::Cell(_, cause) => cause.hint()?,
            JobsError::Duration(..) => "write a number of seconds, or a duration like 90m, 1h30m or 1:30:00".into(),
            JobsError::PartOfDevice(..) => "for a part of a card, give its memory in a column `device_memory`".into(),
            JobsError::Unit(key, _, unit) => format!("name it: #{{ file: …, units: #{{ {key}: {unit:?} }} }}"),
            JobsError::NoSuchUnit(..) => "units are case-sensitive, as in m, Mi, GB or min".into(),
            JobsError::Millibytes(..) => "write M for megabytes, or Mi for mebibytes".into(),
            JobsError::Order => "add the date to each time, or sort the rows if they are of one day".into(),
            JobsError::EarlyEnd(..) => "remove the jobs that never ran, and give times of day their date".into(),
            JobsError::MixedTimes(..) | JobsError::LongSpan(..) => {
                "write all times in one format, or name the unit of numbers: #{ file: …, time_unit: \"ms\" }".into()
            }
            JobsError::DayOrder(..) => "write all dates in one order, and check `day_first` if you have set it".into(),
            JobsError::TooManyKinds(_) => "round them, because each needs an object in the cluster".into(),
            _ => return None,
        })
    }
}

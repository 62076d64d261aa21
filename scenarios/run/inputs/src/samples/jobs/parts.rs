//! Reads the rows of a CSV file part by part, so that a long file needs no more memory than a short one.

use std::collections::VecDeque;
use std::path::Path;
use std::sync::Arc;

use super::super::rows::{self, Row};
use super::JobsError;
use crate::files::{Folder, Refusal, decode};

/// [bytes]
pub(super) const PART: u64 = 128 << 10;
/// A row that is longer has a quote that is not closed. [bytes]
const MAX_ROW: usize = 256 << 10;

/// An error, with its line if that is known.
pub(super) type Failure = (Option<usize>, JobsError);

/// A position in a file. A copy goes on from the same row.
#[derive(Clone, Debug)]
pub(super) struct RowReader {
    folder: Folder,
    file: Arc<str>,
    pub delimiter: u8,
    encoding: Encoding,
    /// [bytes]
    size: u64,
    /// The first byte that was not read.
    next_byte: u64,
    /// The text that was read and not split into rows, and the number of its first line.
    rest: String,
    first_line: usize,
    rows: VecDeque<Row>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Encoding {
    Utf8,
    Utf16Little,
    Utf16Big,
}

impl Encoding {
    fn detect(beginning: &[u8]) -> Self {
        match beginning {
            [0xFF, 0xFE, ..] | [1..=0xFF, 0, ..] => Encoding::Utf16Little,
            [0xFE, 0xFF, ..] | [0, 1..=0xFF, ..] => Encoding::Utf16Big,
            _ => Encoding::Utf8,
        }
    }

    /// What tells [`decode`] the encoding of a later part.
    fn byte_order_mark(self) -> &'static [u8] {
        match self {
            Encoding::Utf8 => &[0xEF, 0xBB, 0xBF],
            Encoding::Utf16Little => &[0xFF, 0xFE],
            Encoding::Utf16Big => &[0xFE, 0xFF],
        }
    }

    /// The length of the whole lines of a part. A carriage return at its end may be the first half of a line's end.
    fn measure_lines(self, part: &[u8]) -> Option<usize> {
        let encode = |letter: u8| match self {
            Encoding::Utf8 => vec![letter],
            Encoding::Utf16Little => vec![letter, 0],
            Encoding::Utf16Big => vec![0, letter],
        };
        let line_feed = encode(b'\n');
        let carriage_return = encode(b'\r');
        let width = line_feed.len();
        let units = part[..part.len().saturating_sub(width)].chunks_exact(width);
        let last = units.clone().rposition(|unit| unit == line_feed);
        Some((last.or_else(|| units.clone().rposition(|unit| unit == carriage_return))? + 1) * width)
    }
}

impl RowReader {
    /// Reads the first part. Rows follow once the caller has chosen the [`RowReader::delimiter`].
    pub fn open(folder: &Folder, file: &str) -> Result<Self, Failure> {
        if folder.is_saved_cluster(Path::new(file)) {
            return Err((None, JobsError::NoTable));
        }

        let unreadable = |why: Refusal| (None, JobsError::Unreadable(why.to_string()));
        let (beginning, size) = folder.read_part(Path::new(file), 0, 2).map_err(unreadable)?;
        let mut reader = RowReader {
            folder: folder.clone(),
            file: file.into(),
            delimiter: b',',
            encoding: Encoding::detect(&beginning),
            size,
            next_byte: 0,
            rest: String::new(),
            first_line: 1,
            rows: VecDeque::new(),
        };
        reader.read_part()?;
        Ok(reader)
    }

    pub fn file(&self) -> &str {
        &self.file
    }

    /// The first part of the file, as long as no row was taken.
    pub fn beginning(&self) -> &str {
        &self.rest
    }

    pub fn take_row(&mut self) -> Result<Option<Row>, Failure> {
        loop {
            if let Some(row) = self.rows.pop_front() {
                return Ok(Some(row));
            }
            if self.is_at_end() && self.rest.is_empty() {
                return Ok(None);
            }
            self.split_rows()?;
            if !self.is_at_end() {
                self.read_part()?;
            }
        }
    }

    fn is_at_end(&self) -> bool {
        self.next_byte >= self.size
    }

    fn read_part(&mut self) -> Result<(), Failure> {
        let read = self.folder.read_part(Path::new(&*self.file), self.next_byte, PART);
        let (mut part, size) = read.map_err(|why| (None, JobsError::Unreadable(why.to_string())))?;
        if size != self.size || part.len() as u64 != PART.min(size - self.next_byte) {
            return Err((None, JobsError::Changed));
        }

        let next_line = self.first_line + self.rest.matches('\n').count();
        let is_first = self.next_byte == 0;
        if self.next_byte + PART < size {
            // A file without any line end is usually not text, and the decoder has the better message for that.
            let endless = || {
                (Some(next_line), decode(part.clone()).map_or_else(JobsError::Unreadable, |_| JobsError::EndlessRow))
            };
            part.truncate(self.encoding.measure_lines(&part).ok_or_else(endless)?);
        }
        self.next_byte += part.len() as u64;

        let text = if is_first {
            decode(part).map_err(|why| (None, JobsError::Unreadable(why)))?
        } else {
            let damaged = |_| (Some(next_line + count_valid_lines(&part)), JobsError::Unreadable(NOT_TEXT.to_owned()));
            decode([self.encoding.byte_order_mark(), &part].concat()).map_err(damaged)?
        };
        self.rest += &text;
        Ok(())
    }

    /// Keeps the last row as text while the file goes on, because a quoted cell may have several lines.
    fn split_rows(&mut self) -> Result<(), Failure> {
        let above = self.first_line - 1;
        self.rows.extend(rows::read_all(&self.rest, self.delimiter).map(|(line, row)| (above + line, row)));
        let Some((line, last)) = self.rows.back() else {
            self.first_line += self.rest.matches('\n').count();
            self.rest.clear();
            return Ok(());
        };

        let start = last.position().expect("a row that was read has its position").byte() as usize;
        let text = &self.rest[start..];
        let is_open = text.trim().contains('\n') && text.matches('"').count() % 2 == 1;
        if text.len() > MAX_ROW && text.trim().len() > MAX_ROW || self.is_at_end() && is_open {
            return Err((Some(*line), JobsError::EndlessRow));
        }

        if self.is_at_end() {
            self.rest.clear();
        } else {
            self.rows.pop_back();
            self.first_line += self.rest[..start].matches('\n').count();
            self.rest.drain(..start);
        }
        Ok(())
    }
}

const NOT_TEXT: &str = "it is not valid text here; save it as UTF-8";

/// The number of lines before the first byte that is not UTF-8.
fn count_valid_lines(part: &[u8]) -> usize {
    part.utf8_chunks().next().map_or(0, |chunk| chunk.valid().matches('\n').count())
}

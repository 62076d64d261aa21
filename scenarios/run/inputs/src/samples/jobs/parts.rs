//! Reads the rows of a CSV file part by part, so that a long file needs no more memory than a short one.

use std::collections::VecDeque;
use std::path::Path;
use std::sync::Arc;

use import::text::PartDecoder;

use super::super::rows::{self, Row};
use super::JobsError;
use crate::files::{Folder, Refusal};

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
    decoder: PartDecoder,
    /// [bytes]
    size: u64,
    /// The first byte that was not read.
    next_byte: u64,
    /// The text that was read and not split into rows, and the number of its first line.
    rest: String,
    first_line: usize,
    rows: VecDeque<Row>,
}

impl RowReader {
    /// Reads the first part. Rows follow once the caller has chosen the [`RowReader::delimiter`].
    pub fn open(folder: &Folder, file: &str) -> Result<Self, Failure> {
        if folder.is_saved_cluster(Path::new(file)) {
            return Err((None, JobsError::NoTable));
        }

        let unreadable = |why: Refusal| (None, JobsError::Unreadable(why.to_string()));
        let (beginning, size) = folder.read_part(Path::new(file), 0, PartDecoder::BEGINNING).map_err(unreadable)?;
        let (decoder, start) = PartDecoder::for_beginning(&beginning);
        let mut reader = RowReader {
            folder: folder.clone(),
            file: file.into(),
            delimiter: b',',
            decoder,
            size,
            next_byte: start as u64,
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
        let (part, size) = read.map_err(|why| (None, JobsError::Unreadable(why.to_string())))?;
        if size != self.size || part.len() as u64 != PART.min(size - self.next_byte) {
            return Err((None, JobsError::Changed));
        }

        let next_line = self.first_line + self.rest.matches('\n').count();
        let is_last = self.next_byte + PART >= size;
        let lines = self.decoder.decode_lines(&part, is_last);
        let lines = lines.map_err(|it| (Some(next_line + it.valid_lines), JobsError::Unreadable(it.why.to_owned())))?;
        if lines.text.is_empty() && !is_last {
            return Err((Some(next_line), JobsError::EndlessRow));
        }

        self.next_byte += lines.length as u64;
        self.rest += &lines.text;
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

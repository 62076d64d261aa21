//! Writes and reads CSV files that may be opened in a spreadsheet.
//!
//! A spreadsheet evaluates fields that begin with `=`, `+`, `-` or `@` as formulas, quoted or not, so such texts get an
//! apostrophe in front: `'=1+1`.

use std::borrow::Cow;

use ::csv::{ReaderBuilder, Terminator, Writer, WriterBuilder};

/// How a formula begins. Some spreadsheets also accept the full-width signs of Chinese and Japanese.
const FORMULA: [char; 10] = ['=', '+', '-', '@', '\t', '\r', '＝', '＋', '－', '＠'];

/// The text of a CSV file, which is written row by row.
pub struct Csv(Writer<Vec<u8>>);

impl Csv {
    /// Rows end with `\n`.
    pub fn with_line_feeds() -> Csv {
        Csv::ending_rows_with(Terminator::Any(b'\n'))
    }

    /// Rows end with `\r\n`, as in RFC 4180.
    pub fn with_crlf() -> Csv {
        Csv::ending_rows_with(Terminator::CRLF)
    }

    fn ending_rows_with(terminator: Terminator) -> Csv {
        Csv(WriterBuilder::new().terminator(terminator).flexible(true).from_writer(Vec::new()))
    }

    pub fn row(&mut self, cells: impl IntoIterator<Item = impl AsRef<str>>) {
        for cell in cells {
            self.0.write_field(inert(cell.as_ref()).as_bytes()).expect("memory takes any field");
        }
        self.0.write_record(None::<&[u8]>).expect("memory takes any row");
    }

    pub fn finish(self) -> String {
        String::from_utf8(self.0.into_inner().expect("memory takes any row")).expect("all cells are text")
    }
}

/// The rows of a file, with its header, and without the apostrophes before formulas.
pub(crate) fn read_rows(text: &str) -> impl Iterator<Item = Vec<String>> {
    let reader = ReaderBuilder::new().has_headers(false).flexible(true).from_reader(text.as_bytes());
    reader.into_records().map(|row| {
        let row = row.expect("any text is valid for a flexible reader");
        row.iter().map(|cell| original(cell).to_owned()).collect()
    })
}

/// The text, with an apostrophe if a spreadsheet would evaluate it. A negative number is no formula.
fn inert(text: &str) -> Cow<'_, str> {
    if text.starts_with(FORMULA) && text.parse::<f64>().is_err() { format!("'{text}").into() } else { text.into() }
}

fn original(cell: &str) -> &str {
    cell.strip_prefix('\'').filter(|rest| rest.starts_with(FORMULA)).unwrap_or(cell)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(cells: &[&str]) -> String {
        let mut out = Csv::with_line_feeds();
        out.row(cells);
        let text = out.finish();
        assert_eq!(Vec::from_iter(read_rows(&text)), [cells]);
        text
    }

    #[test]
    fn what_looks_like_a_formula_is_text() {
        let row = written(&["=1+1", "+A1", "-1+1", "@x", "=A1,\"b\"", "\t=1", "＝1"]);
        assert_eq!(row, "'=1+1,'+A1,'-1+1,'@x,\"'=A1,\"\"b\"\"\",'\t=1,'＝1\n");
    }

    #[test]
    fn other_texts_are_only_quoted_where_needed() {
        let row = written(&["", "-1.5", "a=b", "don't", "→ worker-1", "scale, then \"wait\"", "a\rb", "a\nb"]);
        assert_eq!(row, ",-1.5,a=b,don't,→ worker-1,\"scale, then \"\"wait\"\"\",\"a\rb\",\"a\nb\"\n");
    }
}

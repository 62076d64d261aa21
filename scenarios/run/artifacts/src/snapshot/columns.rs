//! Reads the tables in an output. Blanks between columns are reduced to two, so that a longer name in one row does not
//! change the others. Ages and measurements are masked by their column.

use std::sync::LazyLock;

use regex::Regex;

/// Masks the text of a cell.
type Mask<'a> = &'a dyn Fn(&str) -> String;

/// Columns that contain ages or durations.
const AGES: [&str; 7] = ["AGE", "LAST SEEN", "FIRST SEEN", "LAST SCHEDULE", "DURATION", "Age", "CREATED AT"];

/// Matches a cell of such a column.
static AGE: LazyLock<Regex> =
    LazyLock::new(|| match Regex::new(r"^(?:([0-9]+[smhdy])+( \(x[0-9]+ over [^)]+\))?|<unknown>|<invalid>)$") {
        Ok(pattern) => pattern,
        Err(error) => unreachable!("a pattern of this file: {error}"),
    });

/// A cell of a line, and the column at which it begins. [characters]
type Cell<'a> = (usize, &'a str);

/// Sorts lines and counts equal ones.
pub(super) fn counted(mut lines: Vec<String>) -> Vec<String> {
    lines.sort();
    let equal = lines.chunk_by(|a, b| a == b).map(|equal| match equal {
        [line] => line.clone(),
        _ => format!("{}  (×{})", equal[0], equal.len()),
    });
    equal.collect()
}

/// A line without the number that [`counted`] has added.
pub(super) fn remove_count(line: &str) -> &str {
    line.rsplit_once("  (×").map_or(line, |(line, _)| line)
}

fn is_header(cell: &str) -> bool {
    cell.chars().any(char::is_uppercase) && !cell.chars().any(char::is_lowercase)
}

/// The cells of a line: separated by at least two blanks, or by the bars of a table.
fn cells(line: &str) -> Vec<Cell<'_>> {
    let mut cells = Vec::new();
    let mut start: Option<(usize, usize)> = None;
    let mut end = 0;
    let mut blanks = 0;
    for (column, (place, c)) in line.char_indices().enumerate() {
        if c == ' ' || c == '\t' {
            blanks += if c == '\t' { 2 } else { 1 };
            continue;
        }
        if blanks > 1
            && let Some((from, begins)) = start.take()
        {
            cells.push((begins, &line[from..end]));
        }
        start.get_or_insert((place, column));
        (end, blanks) = (place + c.len_utf8(), 0);
    }
    cells.extend(start.map(|(from, begins)| (begins, &line[from..end])));
    cells
}

/// Reads an output line by line: the meaning of a cell depends on the header above it.
pub(super) struct Reader<'a> {
    mask: Mask<'a>,
    /// Whether the command shows resource usage, so that its numbers are measurements.
    usage: bool,
    /// The columns that contain ages.
    ages: Vec<usize>,
    /// Whether the current lines are rows of a table.
    pub table: bool,
}

impl<'a> Reader<'a> {
    pub fn new(usage: bool, mask: Mask<'a>) -> Self {
        Reader { mask, usage, ages: Vec::new(), table: false }
    }

    pub fn masked(&mut self, line: &str) -> String {
        let cells = cells(line);
        let columns = cells.iter().filter(|(_, cell)| AGES.contains(cell)).map(|(column, _)| *column);
        let columns: Vec<usize> = columns.collect();
        let header = !columns.is_empty() || cells.iter().all(|(_, cell)| is_header(cell));
        if header {
            (self.ages, self.table) = (columns, !cells.is_empty());
        }
        if line.starts_with("+-") || line.starts_with("| ") {
            return framed(line, self.mask);
        }
        // A right-aligned number, as `uniq -c` prints it, does not count as indentation.
        let number = |cell: &str| cell.starts_with(|c: char| c.is_ascii_digit());
        let indent = match cells.first() {
            Some((_, cell)) if number(cell) => "",
            _ => &line[..line.len() - line.trim_start_matches([' ', '\t']).len()],
        };
        let cells = cells.iter().map(|(column, cell)| {
            let measured = self.usage && !header && number(cell);
            let age = self.ages.contains(column) && AGE.is_match(cell);
            if measured || age { "…".to_owned() } else { (self.mask)(cell) }
        });
        format!("{indent}{}", cells.collect::<Vec<_>>().join("  "))
    }
}

/// A row of one of etcdctl's tables. All numbers and sizes in it count writes or bytes.
fn framed(line: &str, mask: Mask<'_>) -> String {
    let number = |cell: &str| {
        let plain = cell.strip_suffix('%').unwrap_or(cell);
        let plain =
            ["kB", "MB", "GB", "TB", "B"].iter().find_map(|unit| plain.strip_suffix(unit)).unwrap_or(plain).trim_end();
        !plain.is_empty() && plain.chars().all(|c| c.is_ascii_digit() || c == '.') && plain.matches('.').count() < 2
    };
    if line.starts_with("+-") {
        return "+---+".to_owned();
    }
    let cells = line.trim_matches('|').split('|').map(|cell| match cell.trim() {
        cell if number(cell) => "…".to_owned(),
        cell => mask(cell),
    });
    format!("| {} |", cells.collect::<Vec<_>>().join(" | "))
}

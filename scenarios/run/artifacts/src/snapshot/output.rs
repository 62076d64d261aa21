//! Selects the part of a command's output that a snapshot keeps.
//!
//! * Blanks between columns are reduced to two, so that a longer name in one row does not change the others.
//! * Values that depend on time or random numbers are masked (`mask`), and so are the cells of columns such as AGE.
//! * Neighbouring lines with generated names are sorted, because their order depends on those names; equal lines are
//!   counted.
//! * Progress messages are left out. Of lines that are printed repeatedly (by `--watch`, by retries) one is kept,
//!   because their number depends on time. Rows of a table are all kept.
//! * Beyond [`LINES`] lines only the number of lines is kept.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;
use simulation::history::mask;

/// Limit on the lines of an output.
pub const LINES: usize = 300;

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

/// The lines to keep of the output of `command`.
pub fn kept(command: &str, output: &[&str]) -> Vec<String> {
    let mut reader = Reader { usage: command.split_whitespace().nth(1) == Some("top"), ..Reader::default() };
    let follows = follows(command);
    let (mut out, mut seen) = (Vec::new(), BTreeSet::new());
    // Lines with generated names that are to be sorted.
    let mut named: Vec<String> = Vec::new();
    for line in output {
        let line = reader.masked(&line.replace(|c: char| c.is_control() && c != '\t', "."));
        let progress = line.starts_with("Waiting for ") && line.ends_with("...");
        let once = follows || (!reader.table && line.contains('…'));
        if progress || (once && !line.is_empty() && !seen.insert(line.clone())) {
            continue;
        }
        if line.contains("-…") {
            named.push(line);
        } else {
            out.append(&mut counted(std::mem::take(&mut named)));
            out.push(line);
        }
    }
    out.append(&mut counted(named));
    cut(out)
}

/// Removes blank lines at the end, and lines beyond the limit.
fn cut(mut lines: Vec<String>) -> Vec<String> {
    lines.truncate(lines.iter().rposition(|line| !line.is_empty()).map_or(0, |last| last + 1));
    let more = lines.len().saturating_sub(LINES);
    if more > 0 {
        lines.truncate(LINES);
        lines.push(format!("… {more} more lines"));
    }
    lines
}

/// Sorts lines and counts equal ones.
fn counted(mut lines: Vec<String>) -> Vec<String> {
    lines.sort();
    let equal = lines.chunk_by(|a, b| a == b).map(|equal| match equal {
        [line] => line.clone(),
        _ => format!("{}  (×{})", equal[0], equal.len()),
    });
    equal.collect()
}

/// Whether a command prints changes continuously.
fn follows(command: &str) -> bool {
    let mut words = command.lines().next().unwrap_or_default().split_whitespace();
    match words.next() {
        Some("kubectl") => words.any(|word| word == "-w" || word.starts_with("--watch")),
        _ => words.any(|word| word == "watch" || word == "keep-alive"),
    }
}

fn is_header(cell: &str) -> bool {
    cell.chars().any(char::is_uppercase) && !cell.chars().any(char::is_lowercase)
}

/// The cells of a line: separated by at least two blanks, or by the bars of a table.
fn cells(line: &str) -> Vec<Cell<'_>> {
    let mut cells = Vec::new();
    let mut start: Option<(usize, usize)> = None;
    let (mut end, mut blanks) = (0, 0);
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
#[derive(Default)]
struct Reader {
    /// Whether the command shows resource usage, so that its numbers are measurements.
    usage: bool,
    /// The columns that contain ages.
    ages: Vec<usize>,
    /// Whether the current lines are rows of a table.
    table: bool,
}

impl Reader {
    fn masked(&mut self, line: &str) -> String {
        let cells = cells(line);
        let columns = cells.iter().filter(|(_, cell)| AGES.contains(cell)).map(|(column, _)| *column);
        let columns: Vec<usize> = columns.collect();
        let header = !columns.is_empty() || cells.iter().all(|(_, cell)| is_header(cell));
        if header {
            (self.ages, self.table) = (columns, !cells.is_empty());
        }
        if line.starts_with("+-") || line.starts_with("| ") {
            return framed(line);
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
            if measured || age { "…".to_owned() } else { mask::printed(cell) }
        });
        format!("{indent}{}", cells.collect::<Vec<_>>().join("  "))
    }
}

/// A row of one of etcdctl's tables. All numbers and sizes in it count writes or bytes.
fn framed(line: &str) -> String {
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
        cell => mask::printed(cell),
    });
    format!("| {} |", cells.collect::<Vec<_>>().join(" | "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(command: &str, output: &str) -> String {
        kept(command, &output.lines().collect::<Vec<_>>()).join("\n")
    }

    #[test]
    fn a_table_keeps_what_the_cluster_says_and_not_when() {
        let earlier = "\
NAME                   READY   STATUS    RESTARTS      AGE     NODE
node-test              1/1     Running   0             66s     worker-1
web-7b46c4b544-7zlrv   1/1     Running   1 (34s ago)   69s     worker-2
web-7b46c4b544-c4pwz   1/1     Running   0             69s     worker-1";
        let later = "\
NAME                   READY   STATUS    RESTARTS       AGE   NODE
node-test              1/1     Running   0              24m   worker-1
web-7b46c4b544-4k5nt   1/1     Running   0              23m   worker-1
web-7b46c4b544-tvx4v   1/1     Running   2 (3m5s ago)   24m   worker-2";
        let expected = "\
NAME  READY  STATUS  RESTARTS  AGE  NODE
node-test  1/1  Running  0  …  worker-1
web-…  1/1  Running  0  …  worker-1
web-…  1/1  Running  …  …  worker-2";
        assert_eq!(of("kubectl get pods -o wide", earlier), expected);
        assert_eq!(of("kubectl get pods -o wide", later), expected);
        let three = "NAME\nweb-7b46c4b544-4k5nt\nweb-7b46c4b544-c4pwz\nweb-7b46c4b544-tvx4v";
        assert_eq!(of("kubectl get pods -o custom-columns=…", three), "NAME\nweb-…  (×3)");
        assert_eq!(of("kubectl get x", "NAME   CPU    AGE\na      100m   100m"), "NAME  CPU  AGE\na  100m  …");
    }

    #[test]
    fn what_comes_again_and_again_is_kept_once() {
        let retries = "evicting pod default/web-7b46c4b544-7zlrv\nerror: will retry after 5s\n".repeat(4);
        assert_eq!(of("kubectl drain w", &retries), "evicting pod default/web-…\nerror: will retry after …");
        let watched = "NAME   STATUS    AGE\nweb    Pending   0s\nweb    Pending   0s\nweb    Running   2s";
        assert_eq!(of("kubectl get pods -w", watched), "NAME  STATUS  AGE\nweb  Pending  …\nweb  Running  …");
        let rollout =
            "Waiting for deployment \"web\" rollout to finish: 1 of 2 updated replicas are available...\nrolled out";
        assert_eq!(of("kubectl rollout status", rollout), "rolled out");
    }

    #[test]
    fn tables_of_etcdctl_keep_words() {
        let table = "\
+-----------------------+---------+---------+-----------+------------+
|       ENDPOINT        | VERSION | DB SIZE | IS LEADER | RAFT INDEX |
+-----------------------+---------+---------+-----------+------------+
| http://127.0.0.1:2379 |  3.6.13 |  106 kB |      true |         75 |";
        let expected = "\
+---+
| ENDPOINT | VERSION | DB SIZE | IS LEADER | RAFT INDEX |
+---+
| http://127.0.0.1:2379 | 3.6.13 | … | true | … |";
        assert_eq!(of("etcdctl endpoint status -w table", table), expected);
    }

    #[test]
    fn a_long_output_is_cut_and_control_characters_are_no_text() {
        let many: String = (0..1_000).map(|i| format!("line {i}\n")).collect();
        let kept = of("kubectl get", &many);
        assert_eq!(kept.lines().count(), LINES + 1);
        assert!(kept.ends_with("… 700 more lines"));
        assert_eq!(of("etcdctl get k", "a\u{1b}[31mb"), "a.[31mb");
    }
}

//! Tables as these programs draw them.

/// Rows in columns of at least `minimum` characters, with three blanks between them. Go: text/tabwriter.
pub(super) fn aligned(rows: &[Vec<String>], minimum: usize) -> String {
    let count = rows.iter().map(Vec::len).max().unwrap_or(0);
    let width = |at: usize| rows.iter().filter_map(|row| row.get(at)).map(|cell| cell.chars().count() + 3).max();
    let widths: Vec<usize> = (0..count).map(|at| width(at).unwrap_or(0).max(minimum)).collect();
    let mut out = String::new();
    for row in rows {
        for (at, cell) in row.iter().enumerate() {
            out.push_str(cell);
            if at + 1 < row.len() {
                out.push_str(&" ".repeat(widths[at] - cell.chars().count()));
            }
        }
        out.push('\n');
    }
    out
}

/// A table with lines around it, its headings centred. Cells may have several lines. Go: olekukonko/tablewriter v1.
pub(super) fn boxed(headings: &[&str], rows: &[Vec<String>]) -> String {
    let longest = |cell: &str| cell.lines().map(columns).max().unwrap_or(0);
    let widths: Vec<usize> = headings
        .iter()
        .enumerate()
        .map(|(at, heading)| rows.iter().map(|row| longest(&row[at])).max().unwrap_or(0).max(heading.chars().count()))
        .collect();
    let border = |left: &str, between: &str, right: &str| {
        let lines: Vec<String> = widths.iter().map(|width| "─".repeat(width + 2)).collect();
        format!("{left}{}{right}\n", lines.join(between))
    };
    let mut out = border("┌", "┬", "┐");
    let centred = headings.iter().zip(&widths).map(|(heading, width)| format!(" {heading:^width$} "));
    out.push_str(&format!("│{}│\n", centred.collect::<Vec<_>>().join("│")));
    out.push_str(&border("├", "┼", "┤"));
    for row in rows {
        let height = row.iter().map(|cell| cell.lines().count()).max().unwrap_or(1).max(1);
        for line in 0..height {
            let cells = row.iter().zip(&widths).map(|(cell, width)| {
                let text = cell.lines().nth(line).unwrap_or_default();
                format!(" {text}{} ", " ".repeat(width - columns(text)))
            });
            out.push_str(&format!("│{}│\n", cells.collect::<Vec<_>>().join("│")));
        }
    }
    out.push_str(&border("└", "┴", "┘"));
    out
}

/// Columns of a terminal that a text takes: pictures such as ✅ take two.
fn columns(text: &str) -> usize {
    text.chars().map(|c| if matches!(c, '✅' | '\u{1f300}'..) { 2 } else { 1 }).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_have_a_least_width() {
        let rows = [vec!["A".to_owned(), "B".to_owned()], vec!["longer".to_owned(), "x".to_owned()]];
        assert_eq!(aligned(&rows, 5), "A        B\nlonger   x\n");
        assert_eq!(aligned(&rows, 12), "A           B\nlonger      x\n");
    }

    #[test]
    fn a_box_has_its_headings_in_the_middle() {
        let table = boxed(&["NAME", "URL"], &[vec!["web".to_owned(), "http://a\nhttp://b".to_owned()]]);
        let expected = "┌──────┬──────────┐\n│ NAME │   URL    │\n├──────┼──────────┤\n│ web  │ http://a │\n│      │ http://b │\n\
                        └──────┴──────────┘\n";
        assert_eq!(table, expected);
        let table = boxed(&["A"], &[vec!["on ✅".to_owned()], vec!["off".to_owned()]]);
        assert!(table.ends_with("│ on ✅ │\n│ off   │\n└───────┘\n"), "{table}");
    }
}

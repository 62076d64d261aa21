//! The parts of a page that its own site generator shows only after a click.

use std::ops::Range;

use super::{Cleaned, Syntax, tags};
use crate::lines::Lines;

/// Shortcodes and elements that fold their content.
const NAMES: [&str; 5] = ["accordion", "collapse", "details", "expand", "spoiler"];

/// The lines of each such part, from the one with its title on. `<details>` of HTML is none: browsers fold it.
pub fn collapsed(text: &str) -> Vec<Range<usize>> {
    let cleaned = Cleaned::new(text);
    let lines = Lines::new(text);
    let mut found = Vec::new();
    let mut open_tags = Vec::new();
    let mut open_colons = Vec::new();

    for number in (1..=lines.count()).filter(|number| !cleaned.note(*number).is_code) {
        let line = lines.get(number).trim();
        if line.starts_with("??? ") {
            found.push(number..end_of_indented(&lines, number));
        } else if line.starts_with(":::") {
            match line.trim_start_matches([':', ' ']) {
                "" => found.extend(open_colons.pop().flatten().map(|start| start..number)),
                kind => open_colons.push(kind.starts_with("details").then_some(number)),
            }
        }

        for tag in tags(line).iter().filter(|tag| NAMES.contains(&tag.name.as_str()) && !tag.is_empty) {
            match tag.syntax {
                Syntax::Element if tag.name == "details" => {}
                _ if tag.closes => found.extend(open_tags.pop().map(|start| start..number)),
                _ => open_tags.push(number),
            }
        }
    }

    found.retain(|lines| lines.len() > 1);
    found
}

/// The first line below `start` that is not indented further.
fn end_of_indented(lines: &Lines<'_>, start: usize) -> usize {
    let indentation = |number: usize| lines.get(number).find(|letter: char| !letter.is_whitespace());
    let ends = |number: &usize| indentation(*number).is_some() && indentation(*number) <= indentation(start);
    (start + 1..=lines.count()).find(ends).unwrap_or(lines.count() + 1)
}

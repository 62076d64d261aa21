//! The steps of a Killercoda or Katacoda scenario as one page. Directives stand for its scripts and assets.

use super::{At, TooLarge, Written};
use crate::directive::Directive;
use crate::markup::{Cleaned, Fences, FileElements};
use crate::reading::Reading;

/// The level of the highest heading within a step.
const LEVEL: usize = 3;

/// What the index of a scenario says.
#[derive(Clone, Debug, Default)]
pub struct Scenario {
    /// The name of the index.
    pub file: String,
    pub title: String,
    pub description: String,
    /// Directives for the start, each with the line of the index that is its reason.
    pub directives: Vec<(usize, String)>,
    pub parts: Vec<Part>,
}

/// The introduction, a step, or the end.
#[derive(Clone, Debug, Default)]
pub struct Part {
    /// Its line in the index.
    pub line: usize,
    pub title: String,
    /// Path and content of its text.
    pub file: String,
    pub text: String,
    /// Directives above and below the text, with their lines in the index.
    pub before: Vec<(usize, String)>,
    pub after: Vec<(usize, String)>,
}

/// One page with the parts below their titles.
pub fn from_scenario(scenario: &Scenario) -> Result<String, TooLarge> {
    let mut page = Written::default();
    let index = |line| At { file: &scenario.file, line, depth: 0 };
    let add = |page: &mut Written, directives: &[(usize, String)]| {
        for (line, directive) in directives {
            page.push(&format!("<!-- wavetank: {directive} -->\n"), index(*line));
        }
    };
    page.push(&format!("# {}\n\n{}\n", one_line(&scenario.title), one_line(&scenario.description)), index(1));
    // The directives of the index need the cluster, and the first description of it counts.
    for part in &scenario.parts {
        for (line, directive) in about_cluster(&part.text) {
            page.push(&format!("<!-- wavetank: {directive} -->\n"), At { file: &part.file, line, depth: 0 });
        }
    }
    add(&mut page, &scenario.directives);
    for part in &scenario.parts {
        page.count(part.text.len(), index(part.line))?;
        page.push(&format!("## {}\n", one_line(&part.title)), index(part.line));
        add(&mut page, &part.before);
        let mut fences = Fences::default();
        let mut files = FileElements::of(&part.text);
        let levels: Vec<usize> = part.text.lines().map(|line| level(line, &mut fences, &mut files)).collect();
        let lower = LEVEL.saturating_sub(levels.iter().copied().filter(|level| *level > 0).min().unwrap_or(LEVEL));
        for ((line, text), level) in (1..).zip(part.text.lines()).zip(levels) {
            let text = match level {
                0 => text.to_owned(),
                _ if text[level..].trim() == part.title.trim() => String::new(),
                _ => "#".repeat((level + lower).min(6)) + &text[level..],
            };
            page.push(&text, At { file: &part.file, line, depth: 0 });
        }
        // A block without an end must not take the next step.
        page.push(&fences.open().map_or_else(String::new, |fence| format!("{fence}\n")), index(part.line));
        add(&mut page, &part.after);
    }
    Ok(page.joined.finish())
}

/// The directives of a text that describe the cluster, with their lines.
fn about_cluster(text: &str) -> Vec<(usize, String)> {
    if !text.contains("wavetank:") {
        return Vec::new();
    }
    let cleaned = Cleaned::new(text);
    let written = |(line, directive)| match directive {
        Directive::Cluster(keys) => Some((line, format!("cluster: {keys}"))),
        Directive::Nodes(names) => Some((line, format!("nodes: {}", names.join(" ")))),
        _ => None,
    };
    Reading::new(&cleaned).directives.into_iter().filter_map(written).collect()
}

/// The level of a heading; 0 for any other line.
fn level(line: &str, fences: &mut Fences, files: &mut FileElements) -> usize {
    if files.read(line, fences.open().is_some()) {
        return 0;
    }

    fences.read(line);
    let level = line.len() - line.trim_start_matches('#').len();
    if fences.open().is_none() && level <= 6 && line[level..].starts_with(' ') { level } else { 0 }
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ").replace("<!--", "&lt;!--")
}

//! The Rhai script of a page.

use page::{Directive, Page, Step};

use super::cluster::Key;
use crate::project::map_entries;

/// The function that carries out a step of the page, called with its number.
pub(super) const STEP: &str = "__step";

/// Statements by line.
struct Lines<'a> {
    page: Vec<&'a str>,
    lines: Vec<String>,
}

/// The script of a page, line by line as the page. `guessed` is its cluster if it describes none.
pub(super) fn of(page: &Page, guessed: &[Key]) -> String {
    let text: Vec<&str> = page.text.lines().collect();
    let mut lines = Lines { lines: vec![String::new(); text.len() + 1], page: text };
    start(page, guessed, &mut lines);
    for (number, step) in page.steps.iter().enumerate() {
        let call = format!("{STEP}({number});");
        match step {
            Step::Section { line, .. } => lines.add(*line, &call),
            Step::Command(command) => lines.add(command.line, &call),
            Step::Directive { line, directive } => match directive {
                Directive::Expect(condition) => {
                    let said = format!("{:?}", condition.split_whitespace().collect::<Vec<_>>().join(" "));
                    lines.add_as_written(*line, "expect(", condition, &format!(", {said});"));
                }
                Directive::Script(text) => lines.add_as_written(*line, "", text, ";"),
                Directive::Capture { .. }
                | Directive::Folder(_)
                | Directive::Asset { .. }
                | Directive::Setup(_)
                | Directive::Source(_)
                | Directive::SetupBlock(_)
                | Directive::Solution
                | Directive::EndOfExercise
                | Directive::Verify(_) => lines.add(*line, &call),
                _ => {}
            },
            Step::File { .. } => {}
        }
    }
    lines.add(lines.lines.len(), "__end();");
    lines.lines.join("\n")
}

/// Whether a directive says which cluster the page has.
pub(super) fn describes_cluster(page: &Page) -> bool {
    page.steps.iter().any(|step| match step {
        Step::Directive { directive: Directive::Script(text), .. } => text.contains("cluster("),
        step => matches!(step, Step::Directive { directive: Directive::Cluster(_), .. }),
    })
}

/// Starts the cluster: the one that the page describes, or one like the learner's.
fn start(page: &Page, guessed: &[Key], lines: &mut Lines<'_>) {
    let directives = || page.directives();
    let own = directives().any(|(_, it)| matches!(it, Directive::Script(text) if text.contains("cluster(")));
    if own {
        return;
    }
    let seed = page.seed().map_or_else(String::new, |seed| format!(", seed: {seed}"));
    let described = directives().find_map(|(line, it)| match it {
        Directive::Cluster(keys) => Some((line, keys.trim().trim_end_matches(','))),
        _ => None,
    });
    match described {
        Some((line, "")) => lines.add(line, &format!("cluster(#{{ {} }});", seed.trim_start_matches(", "))),
        Some((line, keys)) => lines.add_as_written(line, "cluster(#{ ", keys, &format!("{seed} }});")),
        None => {
            let keys = map_entries(guessed) + seed.as_str();
            lines.add(1, &format!("cluster(#{{ {} }});", keys.trim_start_matches(", ")));
        }
    }
}

impl Lines<'_> {
    fn add(&mut self, line: usize, statement: &str) {
        for (number, part) in (line.max(1) - 1..).zip(statement.split('\n')) {
            let Some(place) = self.lines.get_mut(number) else { continue };
            if !place.is_empty() {
                place.push(' ');
            }
            place.push_str(part);
        }
    }

    /// Adds what the page has written, if possible in the same column, so that errors point at it.
    fn add_as_written(&mut self, line: usize, before: &str, written: &str, after: &str) {
        let first = written.lines().next().unwrap_or_default();
        let column = self.page.get(line.max(1) - 1).and_then(|text| Some(text[..text.find(first)?].chars().count()));
        let free = self.lines.get(line.max(1) - 1).is_some_and(String::is_empty);
        let blanks = column.filter(|_| free).and_then(|column| column.checked_sub(before.len())).unwrap_or(0);
        self.add(line, &format!("{}{before}{written}{after}", " ".repeat(blanks)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_statement_stands_on_the_line_of_the_page() {
        let page = "# Pods\n\n```console\n$ kubectl get pods\n$ kubectl get nodes\n```\n\n\
            <!-- wavetank: expect: pods().len() == 0 -->\n";
        let source = of(&Page::parse(page).unwrap(), &[("like", "\"kind\"".to_owned())]);
        let lines: Vec<&str> = source.lines().collect();
        assert!(lines[0].starts_with("cluster(#{ like: \"kind\"") && lines[0].ends_with(" __step(0);"), "{source}");
        assert_eq!(lines[3..5], ["__step(1);", "__step(2);"]);
        assert_eq!(lines[7], format!("{}expect(pods().len() == 0, \"pods().len() == 0\");", " ".repeat(16)));
        assert_eq!(lines[7].find("pods()"), page.lines().nth(7).unwrap().find("pods()"));
    }

    #[test]
    fn a_page_may_describe_its_cluster() {
        let of = |text: &str| of(&Page::parse(text).unwrap(), &[("like", "\"kind\"".to_owned())]);
        let source = of("<!-- wavetank:\ncluster: nodes: 5, etcd: 3\nseed: 7\n-->\n```sh\nkubectl get nodes\n```\n");
        assert!(source.contains("cluster(#{ nodes: 5, etcd: 3, seed: 7 });"), "{source}");
        assert!(!of("<!-- wavetank:\nscript: let c = cluster(#{ nodes: 1 });\n-->\n").contains("like"));
    }
}

//! What became of a page's commands and blocks, with the files and lines that its author knows.

use std::collections::BTreeSet;

use page::{Omission, Page, Step, Untyped};
use serde::Serialize;

use super::edits::is_whole;
use super::{Following, Outcome, PageRun};

/// A command in a report.
#[derive(Serialize)]
pub struct Entry<'a> {
    /// Only for a page that is made from several files.
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<&'a str>,
    #[serde(flatten)]
    outcome: Outcome,
}

impl PageRun {
    /// The commands that were reached and those that were not typed, in the order of the page.
    pub fn entries(&self) -> Vec<Entry<'_>> {
        let untyped = self.page.untyped.iter().filter_map(|Untyped { line, command, reason }| {
            let skipped = Some(format!("not typed: {reason}"));
            Some(Outcome { line: *line, command: command.clone()?, skipped, ..Outcome::default() })
        });
        let mut all: Vec<Outcome> = self.outcomes.values().cloned().chain(untyped).collect();
        all.sort_by_key(|outcome| outcome.line);
        let entry = |outcome: Outcome| match self.page.origins.place(outcome.line) {
            Some((file, line)) => Entry { file: Some(file), outcome: Outcome { line, ..outcome } },
            None => Entry { file: None, outcome },
        };
        all.into_iter().map(entry).collect()
    }

    /// The results as a JSON list, in the order of the page.
    pub fn report(&self) -> String {
        serde_json::to_string_pretty(&self.entries()).unwrap_or_default() + "\n"
    }
}

impl Following {
    /// The results. Only now is it known which files were used, and which lines were outputs after all.
    pub fn finish(mut self) -> PageRun {
        let mut page = Page::clone(&self.run.page);
        let outcomes: Vec<&Outcome> = self.run.outcomes.values().collect();
        page.untyped.retain(|untyped| {
            let above = outcomes[..outcomes.partition_point(|outcome| outcome.line < untyped.line)].last();
            let is_printed =
                above.zip(untyped.command.as_ref()).is_some_and(|(above, text)| above.output.contains(text.as_str()));
            untyped.reason != Omission::Output || !is_printed
        });
        // A page may show a file of its project, which a command then reads from there.
        let base = |path: &'_ str| path.rsplit('/').next().unwrap_or(path).to_owned();
        let words = page.commands().flat_map(|command| command.text.split([' ', '\n', '=']));
        let read: BTreeSet<String> = words.filter(|word| word.contains('.')).map(base).collect();
        let is_read = |line: usize, names: &[String]| {
            let included = page.origins.place(line).map(|(file, _)| file);
            names.iter().map(String::as_str).chain(included).any(|name| read.contains(&base(name)))
        };
        page.untyped.extend(page.steps.iter().filter_map(|step| match step {
            Step::File { line, example: None, named: false, names, text, .. }
                if !(self.used.contains(line) || is_whole(text) && is_read(*line, names)) =>
            {
                Some(Untyped { line: *line, command: None, reason: Omission::Unused })
            }
            _ => None,
        }));
        page.untyped.sort_by_key(|untyped| untyped.line);
        self.run.page = page.into();
        self.run
    }
}

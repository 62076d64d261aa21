//! What became of a page's commands and blocks, with the files and lines that its author knows.

use std::collections::BTreeSet;

use page::{Omission, Page, Step, Untyped};
use serde::Serialize;

use super::edits::is_whole;
use super::manifests::applies;
use super::{Following, Outcome, PageRun};

/// A command in a report.
#[derive(Serialize)]
pub struct Entry<'a> {
    /// Only for a page that is made from several files.
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<&'a str>,
    /// For a command that a transcript only shows again, the line in which it was typed.
    #[serde(skip_serializing_if = "Option::is_none")]
    repeats: Option<usize>,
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
        let repeated = self.page.commands().enumerate().filter_map(|(number, command)| {
            let line = command.repeated.clone().next()?;
            Some((Outcome { line, ..self.outcomes.get(&number)?.clone() }, Some(command.line)))
        });

        let own = self.outcomes.values().cloned().chain(untyped).map(|outcome| (outcome, None));
        let mut all: Vec<(Outcome, Option<usize>)> = own.chain(repeated).collect();
        all.sort_by_key(|(outcome, _)| outcome.line);

        let in_file = |line: usize| self.page.origins.place(line).map_or(line, |(_, line)| line);
        let entry = |(outcome, repeats): (Outcome, Option<usize>)| Entry {
            file: self.page.origins.place(outcome.line).map(|(file, _)| file),
            repeats: repeats.map(in_file),
            outcome: Outcome { line: in_file(outcome.line), ..outcome },
        };
        all.into_iter().map(entry).collect()
    }

    /// The blocks that no file has taken although a later command applies files. Each may be an edit that was not made.
    pub fn list_unapplied_blocks(&self) -> Vec<&Untyped> {
        let mut last_apply = 0;
        for outcome in self.outcomes.values() {
            if outcome.exit.is_some() && applies(&outcome.command) {
                last_apply = outcome.line;
            }
        }
        let is_yaml =
            |reason: &Omission| matches!(reason, Omission::Unused | Omission::Excerpt | Omission::OtherVersion(_));
        self.page.untyped.iter().filter(|block| block.line < last_apply && is_yaml(&block.reason)).collect()
    }

    /// The results as a JSON list, in the order of the page.
    pub fn report(&self) -> String {
        serde_json::to_string_pretty(&self.entries()).unwrap_or_default() + "\n"
    }
}

impl Following {
    /// The results. Only now is it known which files were used, and which lines were outputs after all.
    pub fn finish(mut self) -> PageRun {
        self.report_misfits();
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
            Step::File { line, .. } if self.used.contains(line) => None,
            Step::File { line, .. } if let Some(path) = self.other_versions.get(line) => {
                Some(Untyped { line: *line, command: None, reason: Omission::OtherVersion(path.clone()) })
            }
            Step::File { line, example: None, named, names, text, .. }
                if !((*named || is_whole(text)) && is_read(*line, names)) =>
            {
                Some(Untyped { line: *line, command: None, reason: Omission::Unused })
            }
            _ => None,
        }));
        // The code of a program is listed by its language, unless a command has used it as a file.
        page.untyped.retain(|it| !matches!(it.reason, Omission::Language(_)) || !self.used.contains(&it.line));
        page.untyped.sort_by_key(|untyped| untyped.line);
        page.untyped.dedup_by(|next, first| next.line == first.line && next.reason == Omission::Unused);
        self.run.page = page.into();
        self.run
    }
}

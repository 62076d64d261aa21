//! The assumptions that are made for the reader of a page. Each is reported at its command.

use page::{Command, Step};
use simulation::assumptions::{Assumption, LessonAssumption};

use super::paths::UsedFile;
use super::targets::Block;
use super::unplaced::{Obstacle, UnplacedExcerpt};
use super::{Following, nodes};

impl Following {
    /// Notes an assumption for the command that is being typed.
    pub fn assume(&mut self, assumption: LessonAssumption, subject: &str, detail: &str) {
        self.assumptions.push((assumption, subject.to_owned(), detail.to_owned()));
    }

    /// Whether a name or a file was assumed for the current command.
    pub fn has_guessed(&self) -> bool {
        use LessonAssumption::{FileContent, FileEdit, Placeholder, Renamed};
        self.assumptions
            .iter()
            .any(|(assumption, ..)| matches!(assumption, FileContent | FileEdit | Placeholder | Renamed))
    }

    /// Forgets those for a command that is left out after all.
    pub fn forget_assumptions(&mut self) {
        self.assumptions.clear();
    }

    /// Takes the assumptions since the last call, which are about this command.
    pub fn take_assumptions(&mut self, command: &Command) -> Vec<Assumption> {
        let named: Vec<_> = self.nodes.extract_if(.., |(node, _)| nodes::mentions(&command.text, node)).collect();
        named.iter().for_each(|(node, role)| self.assume(LessonAssumption::NodeName, node, role));
        let place = self.place(command.line);
        let made = |(assumption, subject, detail): (LessonAssumption, String, String)| {
            assumption.made(command.line, &place, &subject, &detail)
        };
        std::mem::take(&mut self.assumptions).into_iter().map(made).collect()
    }

    /// A line as its author knows it: `lab.md:12`.
    pub fn place(&self, line: usize) -> String {
        let (file, line) = self.run.page.origins.place(line).unwrap_or((&self.name, line));
        format!("{file}:{line}")
    }

    /// Notes that a file has got what the page shows in a line: an assumption, unless a directive names the file.
    pub(super) fn note_saved(&mut self, file: &UsedFile, line: usize, assumption: LessonAssumption) {
        let is_new = self.saved.insert(file.absolute.clone(), line).is_none();
        if let Some(block) = Block::find(&self.run.page, line) {
            self.targets.assign_block(block, file);
        }
        if let Some(rewrite) = self.rewrites.find_first_below(file, line) {
            self.unplaced.push(UnplacedExcerpt::new(line, file, Obstacle::Rewrite(self.place(rewrite.line))));
        }
        self.used.insert(line);
        let is_named = |step: &Step| matches!(step, Step::File { line: at, named: true, .. } if *at == line);
        if !self.run.page.steps.iter().any(is_named) {
            let block = format!("the block at {}", self.place(line));
            self.assume(if is_new { assumption } else { LessonAssumption::FileEdit }, &file.path, &block);
        }
    }

    /// Notes the words of a command for which others are typed.
    pub(super) fn note_renamed(&mut self, written: &str, typed: &str) {
        let apart = |c: char| !c.is_alphanumeric() && !matches!(c, '-' | '.' | '_');
        for (old, new) in written.split(apart).zip(typed.split(apart)).filter(|(old, new)| old != new) {
            self.assume(LessonAssumption::Renamed, old, new);
        }
    }
}

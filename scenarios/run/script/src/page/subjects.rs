//! Excerpts without a file name that stand between two applies of a file, and may be about something else.

use page::Step;

use super::edits::{is_whole, opened};
use super::excerpts::{Placement, place_excerpt};
use super::paths::{Reach, UsedFile, strip_folder};
use super::targets::{Block, Reading};
use super::unplaced::Obstacle;
use super::versions::has_objects_of;
use super::{Following, Outcome};

impl Following {
    /// What else than `file` an excerpt may be about.
    pub(super) fn find_other_subject(
        &self,
        block: Block<'_>,
        file: &UsedFile,
        reading: &Reading<'_>,
    ) -> Option<Obstacle> {
        if self.may_show_live_object(block) {
            return Some(Obstacle::LiveObject);
        }
        let quoted =
            self.find_quoted_block(block, file, reading).or_else(|| self.find_quoted_file(block, file, reading));
        quoted.map(Obstacle::OtherFile)
    }

    /// Whether the command above an excerpt has printed its fields, or a command beside it is `kubectl edit`.
    fn may_show_live_object(&self, block: Block<'_>) -> bool {
        let above = self.run.outcomes.values().rfind(|outcome| outcome.line < block.line);
        let below = self.run.outcomes.values().find(|outcome| outcome.line > block.line);
        let edits_object = |it: &Outcome| it.facts.has_left_file_unedited && opened(&it.command).is_none();
        above.into_iter().chain(below).any(edits_object) || above.is_some_and(|above| is_quote(block, &above.stdout))
    }

    /// A page may show a new manifest, and then explain it part by part.
    fn find_quoted_block(&self, block: Block<'_>, file: &UsedFile, reading: &Reading<'_>) -> Option<String> {
        let above = self.run.page.steps.iter().rev().skip_while(|step| step.line() >= block.line);
        let mut since_command = above.take_while(|step| !matches!(step, Step::Command(_))).filter_map(Block::of);
        let whole = since_command.find(|other| is_whole(other.text))?;
        let is_other = !has_objects_of(whole.text, &reading.walk.read_file(file)?);
        (is_other && is_quote(block, whole.text)).then(|| format!("the manifest at {}", self.place(whole.line)))
    }

    /// The same for a file that was applied since `file`, unless the apply of `file` stands right below the excerpt.
    fn find_quoted_file(&self, block: Block<'_>, file: &UsedFile, reading: &Reading<'_>) -> Option<String> {
        let next = self.run.page.commands().find(|command| command.line > block.line)?;
        if next.block == reading.command.block {
            return None;
        }
        let since = self.last_applies.get(&file.absolute)?;
        for (path, line) in &self.last_applies {
            if line > since
                && let Some(content) = reading.walk.read_file(&reading.walk.locate_file(path, Reach::Named))
                && is_quote(block, &content)
            {
                return Some(strip_folder(path).to_owned());
            }
        }
        None
    }
}

fn is_quote(block: Block<'_>, manifest: &str) -> bool {
    place_excerpt(manifest, block.text) == Placement::Quoted
}

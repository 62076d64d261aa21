//! Files that a page has the reader change in an editor: below `vi pod.yaml` it shows the file, or the part that
//! changes.

use std::cmp::Reverse;

use page::Step;
use simulation::assumptions::LessonAssumption;
use simulation::session::Session;
use simulation::session::workstation::TerminalId;

use super::Following;
use super::edits::is_whole;
use super::manifests::applies;
use super::paths::{Reach, UsedFile, Walk, is_manifest_path, strip_folder};
use super::targets::Block;
use super::unplaced::{Obstacle, UnplacedExcerpt};
use super::versions::has_objects_of;

const EDITORS: [&str; 8] = ["code", "emacs", "gedit", "nano", "nvim", "subl", "vi", "vim"];

/// An editor whose file no command has read since.
#[derive(Clone)]
pub(super) struct Editor {
    /// The line of its command.
    pub line: usize,
    /// The code block of its command.
    pub block: usize,
    pub file: UsedFile,
}

/// What has become of the block below an editor.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Edited {
    Nothing,
    Saved,
    /// The excerpt in this line still has to go into the manifest, in turn with the other excerpts.
    Excerpt(usize),
}

/// How well an editor suits a whole manifest, the strongest reason first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Suitability {
    has_same_objects: bool,
    block: usize,
    is_new_file: bool,
    line: Reverse<usize>,
}

impl Editor {
    /// The terminal may be in another folder by now.
    fn locate_file(&self, walk: &Walk<'_>) -> UsedFile {
        let file = walk.locate_file(&self.file.typed, Reach::Named);
        if file.absolute == self.file.absolute { file } else { walk.locate_file(&self.file.absolute, Reach::Named) }
    }
}

/// The files that a command line opens in editors.
pub(super) fn list_opened_paths(text: &str) -> Vec<&str> {
    let Some(line) = text.lines().next().and_then(|line| line.split(" #").next()) else { return Vec::new() };
    let mut paths = Vec::new();
    for command in line.split(['&', ';']) {
        let mut words = command.split_whitespace().filter(|word| *word != "sudo");
        if words.next().is_some_and(|program| EDITORS.contains(&program)) {
            paths.extend(words.find(|word| !word.starts_with(['-', '+'])));
            paths.extend(words.filter(|word| is_manifest_path(word)));
        }
    }
    paths
}

impl Following {
    /// If a file is open at a block, the line of the first block below its editor. So editors that follow each other
    /// get the same line.
    pub(super) fn find_start_of_editing(&self, file: &UsedFile, block: Block<'_>) -> Option<usize> {
        let editor = self.editors.get(&file.absolute).filter(|editor| editor.line < block.line)?;
        self.run.page.steps.iter().filter_map(Block::of).map(|below| below.line).find(|line| *line > editor.line)
    }

    /// The files that the reader has opened between the last apply and a block.
    pub(super) fn list_open_files(&self, block: Block<'_>, walk: &Walk<'_>) -> Vec<UsedFile> {
        let last_apply = self.run.outcomes.values().rfind(|it| it.line < block.line && applies(&it.command));
        let lines = last_apply.map_or(0, |outcome| outcome.line)..block.line;
        let editors = self.editors.values().filter(|editor| lines.contains(&editor.line));
        editors.map(|editor| editor.locate_file(walk)).collect()
    }

    /// Decides on a whole manifest without a file name, if editors still wait for their text.
    pub(super) fn choose_editor(&mut self, block: Block<'_>, walk: &Walk<'_>) {
        let mut waiting = Vec::new();
        for editor in self.editors.values().filter(|editor| is_manifest_path(&editor.file.path)) {
            if self.find_block_for(editor).is_some_and(|own| own.line == block.line) {
                let file = editor.locate_file(walk);
                let content = walk.read_file(&file).filter(|content| !content.trim().is_empty());
                let suitability = Suitability {
                    has_same_objects: content.as_ref().is_some_and(|old| has_objects_of(block.text, old)),
                    block: editor.block,
                    is_new_file: content.is_none(),
                    line: Reverse(editor.line),
                };
                waiting.push((suitability, file));
            }
        }
        waiting.sort_by_key(|(suitability, _)| Reverse(*suitability));
        if let [(only, file)] = &waiting[..]
            && (only.has_same_objects || only.is_new_file)
        {
            self.targets.assign_block(block, file);
        }
        let [(best, file), (second, rival), ..] = &waiting[..] else { return };

        self.targets.assign_block(block, file);
        if (second.has_same_objects, second.is_new_file) >= (best.has_same_objects, best.is_new_file) {
            self.unplaced.push(UnplacedExcerpt::new(block.line, file, Obstacle::LessLikelyFile(rival.path.clone())));
        }
    }

    /// The first block below an editor that is not for another file.
    fn find_block_for(&self, editor: &Editor) -> Option<Block<'_>> {
        let file = &editor.file;
        let is_own =
            |name: &String| strip_folder(name) == strip_folder(&file.path) && !self.means_other_file(name, file, true);
        let is_free = |step: &&Step| step.line() >= editor.line && !self.is_for_other_file(step, file);
        let mut blocks = self.run.page.steps.iter().filter(is_free).filter_map(Block::of);
        blocks.find(|block| block.names.is_empty() || block.names.iter().any(is_own))
    }

    /// Writes what the page shows for a file since it was opened in an editor.
    pub(super) fn save_edited(
        &mut self,
        session: &mut Session,
        at: TerminalId,
        file: &UsedFile,
        line: usize,
    ) -> Edited {
        let Some(editor) = self.editors.remove(&file.absolute) else { return Edited::Nothing };
        let Some(block) = self.find_block_for(&editor).filter(|it| it.line < line) else { return Edited::Nothing };
        let shown_at = block.line;
        let text = block.text.to_owned();
        let content = if self.written_at(file) > Some(shown_at) {
            None
        } else if is_whole(&text) {
            self.note_saved(file, shown_at, LessonAssumption::FileEdit);
            Some(text)
        } else if let Some(other_yaml) = session.read_file(at, &file.path).filter(|old| !is_whole(old)) {
            self.edit_manifest(file, &other_yaml, shown_at, &text)
        } else {
            return Edited::Excerpt(shown_at);
        };
        let Some(content) = content else { return Edited::Nothing };
        session.save_file(at, &file.path, content.into_bytes());
        Edited::Saved
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn editors_name_their_files() {
        assert_eq!(list_opened_paths("sudo vi -n pod.yaml # and save"), ["pod.yaml"]);
        assert_eq!(list_opened_paths("cd /tmp && nano pod.yaml; ls"), ["pod.yaml"]);
        assert_eq!(list_opened_paths("vi a.yaml b.yaml; vi c.txt"), ["a.yaml", "b.yaml", "c.txt"]);
        assert!(list_opened_paths("vi; cat pod.yaml").is_empty());
    }
}

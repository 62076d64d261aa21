//! Blocks that show a file which is there already: as it is, as it once was, or as the reader has to change it.

use page::Step;
use serde_json::Value;
use simulation::assumptions::LessonAssumption;
use simulation::session::Session;
use simulation::session::workstation::TerminalId;

use super::Following;
use super::edits::is_whole;
use super::paths::{UsedFile, is_name_of, strip_folder};
use super::targets::Block;

/// A block with the name of a file.
struct Version<'a> {
    line: usize,
    text: &'a str,
    has_directive: bool,
}

impl Following {
    /// Replaces a file that no block has made by the latest block with its name, if the page tells of an edit.
    /// `first_use` is the line of the first command that named the file; `None` if this command applies nothing.
    pub(super) fn save_version(
        &mut self,
        session: &mut Session,
        at: TerminalId,
        file: &UsedFile,
        line: usize,
        first_use: Option<usize>,
    ) -> bool {
        let path = &file.path;
        let page = self.run.page.clone();
        let versions = versions(page.steps.iter().filter(|step| !self.is_for_other_file(step, file)), &file.absolute);
        let (above, below) = versions.split_at(versions.partition_point(|version| version.line < line));
        let Some(latest) = above.last() else { return false };

        let is_overwritten = self.written_at(file).is_some_and(|written| written > latest.line);
        if is_overwritten || self.saved.contains_key(&file.absolute) || self.used.contains(&latest.line) {
            return false;
        }
        let Some(content) = session.read_file(at, path) else { return false };

        // A single block that differs from the project's file may just be an outdated copy.
        let is_edit = first_use.is_some_and(|first_use| {
            let is_changed_later = below.iter().any(|later| is_edit_of(later.text, latest.text));
            is_edit_of(latest.text, &content) && (first_use < latest.line || is_changed_later)
        });
        if !is_edit && !latest.has_directive {
            return false;
        }

        session.save_file(at, path, latest.text.as_bytes().to_vec());
        self.note_saved(file, latest.line, LessonAssumption::FileEdit);
        true
    }

    /// Notes which of the blocks with the name of a file show what the command in a line is about to read.
    pub(super) fn compare_versions(&mut self, session: &Session, at: TerminalId, file: &UsedFile, command_line: usize) {
        let page = self.run.page.clone();
        let is_same_name = |name: &String| strip_folder(name) == strip_folder(&file.path);
        for step in &page.steps {
            let Step::File { line, names, text, example: None, named, .. } = step else { continue };
            if self.used.contains(line) || !names.iter().any(is_same_name) || !is_whole(text) {
                continue;
            }

            let Some(content) = session.read_file(at, &file.path) else { return };
            if !is_part_of(text, &content) {
                self.other_versions.insert(*line, file.path.clone());
            } else if !named {
                // A block with a directive is used only by saving it.
                self.used.insert(*line);
                if *line > command_line {
                    self.versions_ahead.insert(*line, file.absolute.clone());
                } else if !self.saved.contains_key(&file.absolute) {
                    self.quotes.insert((*line, file.absolute.clone()));
                }
            }
        }
    }

    /// Once a file is applied with other content, a block further down with its old text can restore it.
    pub(super) fn release_versions(&mut self, session: &Session, at: TerminalId, file: &UsedFile) {
        for (line, path) in std::mem::take(&mut self.versions_ahead) {
            if path == file.absolute
                && let Some(block) = Block::find(&self.run.page, line)
                && session.read_file(at, &path).is_some_and(|content| !is_part_of(block.text, &content))
            {
                self.used.remove(&line);
            } else {
                self.versions_ahead.insert(line, path);
            }
        }
    }

    /// A block that shows a file as it once was is an edit if the file has changed when the reader gets to the block.
    pub(super) fn recheck_versions(&mut self, session: &mut Session, at: TerminalId, command_line: usize) {
        let ahead = self.versions_ahead.split_off(&command_line);
        for (line, path) in std::mem::replace(&mut self.versions_ahead, ahead) {
            let block = Block::find(&self.run.page, line).expect("the block has been compared");
            let content = session.read_file(at, &path).filter(|content| is_part_of(block.text, content));
            if content.is_some() && !self.saved.contains_key(&path) {
                self.quotes.insert((line, path));
            } else if content.is_some_and(|content| is_part_of(&content, block.text)) {
                // Saving the block only at the next read would undo the commands in between.
                session.save_file(at, &path, block.text.as_bytes().to_vec());
                self.saved.insert(path, line);
            } else if self.saved.contains_key(&path) || !session.has_file(at, &path) || !self.awaits_apply(&path) {
                self.used.remove(&line);
            }
        }
    }

    /// Whether a command has written a file since its last apply. A page then shows the old text for comparison.
    fn awaits_apply(&self, path: &str) -> bool {
        let mut since = self.run.outcomes.values().filter(|it| Some(&it.line) > self.last_applies.get(path));
        !self.editors.contains_key(path) && since.any(|it| it.facts.written.contains_key(path))
    }
}

/// Whether a file has all the objects of a block, with the same fields.
fn is_part_of(block: &str, content: &str) -> bool {
    let objects = kubectl::yaml_documents(content).unwrap_or_default();
    let has_all = kubectl::yaml_documents(block).is_ok_and(|shown| shown.iter().all(|it| objects.contains(it)));
    has_all || content.trim() == block.trim()
}

/// The blocks that name the file with this absolute path, in the order of the page.
fn versions<'a>(steps: impl Iterator<Item = &'a Step>, file: &str) -> Vec<Version<'a>> {
    let is_same_file = |name: &String| is_name_of(name, file);
    let version = |step: &'a Step| {
        let Step::File { line, names, text, example: None, named, .. } = step else { return None };
        let has_directive = *named && names.first().is_some_and(is_same_file);
        let is_mentioned = !named && names.iter().any(is_same_file);
        (has_directive || is_mentioned).then_some(Version { line: *line, text, has_directive })
    };
    steps.filter_map(version).collect()
}

/// Whether a whole manifest has all the objects of an older one, and changes or adds something.
fn is_edit_of(new: &str, old: &str) -> bool {
    has_objects_of(new, old) && kubectl::yaml_documents(new).ok() != kubectl::yaml_documents(old).ok()
}

pub(super) fn has_objects_of(new: &str, old: &str) -> bool {
    let Ok(new_objects) = kubectl::yaml_documents(new) else { return false };
    let Ok(old_objects) = kubectl::yaml_documents(old) else { return false };

    let is_kept = |old: &Value| {
        new_objects.iter().any(|new| new["kind"] == old["kind"] && new["metadata"]["name"] == old["metadata"]["name"])
    };
    is_whole(new) && old_objects.iter().all(is_kept)
}

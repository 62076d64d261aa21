//! Commands that look at a file between its edit and its apply, as `cat web.yaml` does. They must see the edit.

use std::collections::BTreeSet;

use page::{Command, Step};
use simulation::session::Session;
use simulation::session::workstation::TerminalId;

use super::Following;
use super::check::in_copy;
use super::manifests::applies;
use super::paths::{UsedFile, Walk, strip_folder};
use super::targets::{Block, Reading};

impl Following {
    /// The absolute paths of the files with an unused block between their last apply and a line.
    pub(super) fn list_files_to_edit(&self, line: usize) -> Vec<String> {
        let mut blocks = self.run.page.steps.iter().filter_map(Block::of);
        let Some(block) = blocks.rfind(|it| it.line < line && !self.used.contains(&it.line)) else { return Vec::new() };
        let mut paths = Vec::new();
        for (path, first_use) in &self.first_uses {
            if *self.last_applies.get(path).unwrap_or(first_use) < block.line {
                paths.push(path.clone());
            }
        }
        paths
    }

    /// Makes the edits above a command now, in the files that it reads and that the next applies would edit anyway.
    pub(super) fn save_for_preview(&mut self, session: &mut Session, at: TerminalId, text: &str, command: &Command) {
        let mut paths = BTreeSet::from_iter(self.list_files_to_edit(command.line));
        paths.retain(|path| may_look_at(text, path));
        if paths.is_empty() {
            return;
        }
        // A command that changes a file may be the very edit that the block explains.
        let mut copy = session.clone();
        in_copy(&mut copy, at, text);
        paths.retain(|path| copy.read_file(at, path) == session.read_file(at, path));

        let mut walk = Walk::start(session, at);
        walk.list_files(text, &[]);
        for (file, apply) in self.choose_targets_ahead(walk, paths, command.line) {
            self.update_file(session, at, &file, &apply, command.line, true);
        }
    }

    /// Lets the next applies decide on the blocks above a line. Returns their files among `paths`, with their texts.
    fn choose_targets_ahead(
        &mut self,
        mut walk: Walk<'_>,
        mut paths: BTreeSet<String>,
        line: usize,
    ) -> Vec<(UsedFile, String)> {
        let page = self.run.page.clone();
        let mut applied = Vec::new();
        let mut is_below_apply = false;
        for step in page.steps.iter().filter(|step| step.line() > line) {
            let command = match step {
                Step::Command(command) if command.skip.is_none() => command,
                Step::File { .. } if is_below_apply => break,
                _ => continue,
            };
            let mut files = walk.list_files(&command.text, &[]);
            if walk.is_lost || paths.is_empty() {
                break;
            }
            if applies(&command.text) {
                is_below_apply = true;
                self.choose_targets(&Reading { command, files: &files, takes_edits: true, walk: &walk }, line);
                files.retain(|file| paths.remove(&file.absolute));
                applied.extend(files.into_iter().map(|file| (file, command.text.clone())));
            }
        }
        applied
    }
}

/// The author is asked about an excerpt above `kubectl edit -f`, so that command gets no edit.
fn may_look_at(command: &str, path: &str) -> bool {
    let is_reached = [strip_folder(path), "kustomize ", "/*", "*.y"].iter().any(|sign| command.contains(sign));
    is_reached && !command.contains(" edit ")
}

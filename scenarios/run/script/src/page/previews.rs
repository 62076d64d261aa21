//! Commands that look at a file between its edit and its apply, as `cat web.yaml` does. They must see the edit.

use std::collections::{BTreeMap, BTreeSet};

use page::{Command, Step};
use simulation::session::Session;
use simulation::session::workstation::TerminalId;

use super::Following;
use super::check::in_copy;
use super::edits::is_whole;
use super::excerpts::{Placement, place_excerpt};
use super::manifests::applies;
use super::paths::{UsedFile, Walk, strip_folder};
use super::targets::{Block, Reading};
use super::unsimulated::written;
use super::versions::has_objects_of;

/// How the commands begin that print files.
const VIEWERS: [&str; 10] =
    ["cat ", "diff ", "egrep ", "grep ", "head ", "kubectl kustomize", "kustomize build", "less ", "more ", "tail "];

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
        if !only_prints_files(text) {
            return;
        }
        let mut drafts = BTreeMap::new();
        for path in self.list_files_to_edit(command.line) {
            if may_reach(text, &path)
                && let Some(draft) = self.draft_edits(session, at, &path, command.line)
            {
                drafts.insert(path, draft);
            }
        }
        if drafts.is_empty() || expects_old_files(session, at, text, command, &drafts) {
            return;
        }

        let mut walk = Walk::start(session, at);
        walk.list_files(text, &[]);
        for (file, apply) in self.choose_targets_ahead(walk, drafts.into_keys().collect(), command.line) {
            if let Some(old) = session.read_file(at, &file.path) {
                self.before_previews.entry(file.absolute.clone()).or_insert(old);
            }
            self.update_file(session, at, &file, &apply, command.line, true);
        }
    }

    /// A file as it would be with all unused blocks since its last apply; `None` if they change nothing. Those blocks
    /// are then not tried again.
    fn draft_edits(&mut self, session: &Session, at: TerminalId, path: &str, line: usize) -> Option<String> {
        let since = self.misfits_until.get(path).max(self.last_applies.get(path)).copied();
        let content = session.read_file(at, path)?;
        let mut draft: Option<String> = None;
        for block in self.run.page.steps.iter().filter_map(Block::of) {
            if Some(block.line) <= since || block.line > line || self.used.contains(&block.line) {
                continue;
            }
            if !is_whole(block.text) {
                if let Placement::Changed(new) = place_excerpt(draft.as_ref().unwrap_or(&content), block.text) {
                    draft = Some(new);
                }
            } else if has_objects_of(block.text, &content) {
                draft = Some(block.text.to_owned());
            }
        }
        if draft.is_none() {
            self.misfits_until.insert(path.to_owned(), line);
        }
        draft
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
            } else if may_change_files(&command.text) {
                // That command may be the very edit which the block explains.
                paths.retain(|path| !may_reach(&command.text, path));
            }
        }
        applied
    }
}

fn only_prints_files(command: &str) -> bool {
    let mut parts = command.split(['&', ';']).map(str::trim).filter(|part| !part.is_empty());
    written(command).is_empty() && parts.all(|part| VIEWERS.iter().any(|viewer| part.starts_with(viewer)))
}

pub(super) fn may_change_files(command: &str) -> bool {
    let is_plain_kubectl = command.starts_with("kubectl ") && !command.contains(['&', ';', '>', '|']);
    !is_plain_kubectl && !only_prints_files(command)
}

/// Whether a command names a file, or may get there by a pattern, a variable, a folder or a script.
fn may_reach(command: &str, path: &str) -> bool {
    [strip_folder(path), "*", "$", " -r", " -R", "kustomize", ".sh"].iter().any(|sign| command.contains(sign))
}

/// Whether the page shows what a command prints without the edits, as below "first check the current value", or the
/// command succeeds only without them, as `grep 'replicas: 1'` does.
fn expects_old_files(
    session: &Session,
    at: TerminalId,
    text: &str,
    command: &Command,
    drafts: &BTreeMap<String, String>,
) -> bool {
    let mut copy = session.clone();
    let (Some(old), _) = in_copy(&mut copy, at, text) else { return false };
    if let Some(shown) = &command.shown {
        return page::distance(&shown.text, &old.stdout) == 0;
    }
    for (path, draft) in drafts {
        copy.save_file(at, path, draft.as_bytes().to_vec());
    }
    let (new, _) = in_copy(&mut copy, at, text);
    !command.fails && old.code == 0 && new.is_some_and(|new| new.code != 0)
}

//! Commands that look at a file between its edit and its apply, as `cat web.yaml` does. They must see the edit.

use std::collections::{BTreeMap, BTreeSet};

use page::{Command, Page, Step};
use simulation::session::Session;
use simulation::session::workstation::TerminalId;

use super::Following;
use super::check::in_copy;
use super::edits::is_whole;
use super::excerpts::{Placement, place_excerpt};
use super::manifests::applies;
use super::paths::{UsedFile, Walk, read_applies_of_script, strip_folder};
use super::targets::{Block, Reading};
use super::unsimulated::written;
use super::versions::has_objects_of;

/// How the commands begin that print files.
const VIEWERS: [&str; 10] =
    ["cat ", "diff ", "egrep ", "grep ", "head ", "kubectl kustomize", "kustomize build", "less ", "more ", "tail "];

/// A later command that applies files.
struct Apply<'a> {
    command: &'a Command,
    files: Vec<UsedFile>,
    /// Those of its files that the current command may print.
    previewed: Vec<UsedFile>,
    walk: Walk<'a>,
}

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
        let mut paths = BTreeSet::from_iter(self.list_files_to_edit(command.line));
        paths.retain(|path| may_reach(text, path));
        let page = self.run.page.clone();
        let next_applies = list_next_applies(&page, session, at, paths, command.line);
        let mut drafts = BTreeMap::new();
        for file in next_applies.iter().flat_map(|apply| &apply.previewed) {
            if let Some(draft) = self.draft_edits(session, at, &file.absolute, command.line) {
                drafts.insert(file.absolute.clone(), draft);
            }
        }
        if drafts.is_empty() || expects_old_files(session, at, text, command, &drafts) {
            return;
        }

        let mut previewed = Vec::new();
        for apply in next_applies {
            let reading = Reading { command: apply.command, files: &apply.files, takes_edits: true, walk: &apply.walk };
            self.choose_targets(&reading, command.line);
            previewed.extend(apply.previewed.into_iter().map(|file| (file, apply.command.text.clone())));
        }
        previewed.retain(|(file, _)| drafts.contains_key(&file.absolute));
        for (file, apply) in previewed {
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
}

/// The applies below a line, down to the last of the `paths` or to the next edit.
fn list_next_applies<'a>(
    page: &'a Page,
    session: &'a Session,
    at: TerminalId,
    mut paths: BTreeSet<String>,
    line: usize,
) -> Vec<Apply<'a>> {
    let mut walk = Walk::start(session, at);
    let mut found = Vec::new();
    for step in page.steps.iter().filter(|step| step.line() > line) {
        let command = match step {
            Step::Command(command) if command.skip.is_none() => command,
            Step::File { .. } if !found.is_empty() => break,
            _ => continue,
        };
        let script = read_applies_of_script(session, at, &command.text);
        let files = match &script {
            // A script's `cd` does not move the terminal.
            Some(applies) => walk.clone().list_files(applies, &[]),
            None => walk.list_files(&command.text, &[]),
        };
        if walk.is_lost || paths.is_empty() {
            break;
        }
        if script.is_some() || applies(&command.text) {
            let mut previewed = files.clone();
            previewed.retain(|file| !file.is_uncertain && paths.remove(&file.absolute));
            found.push(Apply { command, files, previewed, walk: walk.clone() });
        } else {
            // Such a command may be the very edit which the block explains.
            paths.retain(|path| !may_work_on(&command.text, path));
        }
    }
    found
}

/// Whether a command may open, copy or change a file.
pub(super) fn may_work_on(command: &str, path: &str) -> bool {
    let is_writer = [" -i", " edit ", ".sh"].iter().any(|sign| command.contains(sign)) || !written(command).is_empty();
    may_change_files(command) && (command.contains(strip_folder(path)) || is_writer && may_reach(command, path))
}

fn only_prints_files(command: &str) -> bool {
    let mut parts = command.split(';').flat_map(|part| part.split("&&")).map(str::trim).filter(|part| !part.is_empty());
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
    for (path, draft) in drafts {
        copy.save_file(at, path, draft.as_bytes().to_vec());
    }
    let (Some(new), _) = in_copy(&mut copy, at, text) else { return false };
    let Some(shown) = &command.shown else { return !command.fails && old.code == 0 && new.code != 0 };

    // Both may match, because `cpu: 10m` looks like an age.
    let matches = |output: &str| page::distance(&shown.text, output) == 0;
    shown.text.trim() == old.stdout.trim() || matches(&old.stdout) && !matches(&new.stdout)
}

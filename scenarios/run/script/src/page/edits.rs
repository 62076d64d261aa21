//! The edits that a page shows as excerpts, or as the new text of a file that a command has written. A manifest that
//! `--dry-run` has written may be completed without naming its file.

use std::collections::BTreeMap;

use page::Step;
use simulation::assumptions::LessonAssumption;
use simulation::session::Session;
use simulation::session::workstation::{FileWrite, TerminalId};

use super::excerpts::{Placement, is_ellipsis, place_excerpt};
use super::manifests::applies;
use super::paths::{Reach, UsedFile, Walk, is_name_of, strip_folder};
use super::targets::Block;
use super::trial::Trial;
use super::unplaced::{Obstacle, UnplacedExcerpt};
use super::{Following, Outcome};

/// A file that a command has written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Written {
    /// The line of the command.
    line: usize,
    /// Whether it is a manifest that `--dry-run` printed.
    generated: bool,
    /// Courses with folders have many files of one name, such as `kustomization.yaml`, so a name alone replaces none.
    has_folder: bool,
}

impl Following {
    /// Notes the files that a command has written anew or moved.
    pub fn note_written(&mut self, session: &Session, at: TerminalId, outcome: &Outcome) {
        let walk = Walk::start(session, at);
        for (path, write) in &outcome.facts.written {
            match write {
                FileWrite::Whole => {
                    let has_folder = walk.locate_file(strip_folder(path), Reach::Named).absolute != *path;
                    let generated = outcome.command.contains("--dry-run");
                    self.written.insert(path.clone(), Written { line: outcome.line, generated, has_folder });
                }
                FileWrite::Move(from) => {
                    follow_move(&mut self.saved, from, path);
                    follow_move(&mut self.written, from, path);
                }
                _ => {}
            }
        }
    }

    /// The line of the latest command that has written a file.
    pub(super) fn written_at(&self, file: &UsedFile) -> Option<usize> {
        self.written.get(&file.absolute).map(|written| written.line)
    }

    /// The same for commands and blocks.
    pub(super) fn find_last_write(&self, file: &UsedFile) -> Option<usize> {
        self.saved.get(&file.absolute).copied().max(self.written_at(file))
    }

    /// Whether a name in the page means another file than this one, as `prod/web.yaml` does for
    /// `dev/web.yaml`. A folder that no known file has may be from the author's own layout, so it decides nothing.
    pub(super) fn means_other_file(&self, name: &str, file: &UsedFile, exists: bool) -> bool {
        let path = &file.path;
        if is_name_of(name, &file.absolute) || path.contains('/') && is_name_of(path, name) {
            return false;
        }
        // A page that shows this very path has the reader's layout.
        let shows_path = |step: &Step| matches!(step, Step::File { names, .. } if names.iter().any(|it| it == path));
        if path.contains('/') && self.run.page.steps.iter().any(shows_path) {
            return true;
        }
        if !exists {
            return false;
        }
        let is_of_project = self.project.iter().any(|known| is_name_of(known, &file.absolute));
        self.first_uses.keys().any(|known| is_name_of(name, known))
            || is_of_project && self.project.iter().any(|known| is_name_of(name, known))
    }

    /// Replaces a file that a command has written by what the page shows for it since: a text with its name, or the
    /// complete form of a generated manifest.
    pub(super) fn save_replaced(
        &mut self,
        session: &mut Session,
        at: TerminalId,
        file: &UsedFile,
        line: usize,
    ) -> bool {
        let path = &file.path;
        let Some(written) = self.written.get(&file.absolute).filter(|it| !it.has_folder) else { return false };
        let old = session.read_file(at, path).filter(|_| written.generated);
        let object = old.and_then(|text| subject(&text));
        let since = self.find_last_write(file);
        let shown = self.run.page.steps.iter().rev().find_map(|step| match step {
            Step::File { line: at, names, example: None, text, .. } if since < Some(*at) && *at < line => {
                let named = names.iter().any(|it| is_name_of(it, &file.absolute));
                let whole = || object.is_some() && subject(text) == object;
                ((named || whole()) && !self.is_for_other_file(step, file)).then(|| (*at, text.clone()))
            }
            _ => None,
        });
        let Some((shown_at, text)) = shown else { return false };
        self.check_replacement(session, at, file, shown_at);
        session.save_file(at, path, text.into_bytes());
        self.written.remove(&file.absolute);
        self.note_saved(file, shown_at, LessonAssumption::FileEdit);
        true
    }

    /// Asks about a block that is about to replace a file such as `kustomization.yaml`, and may be only a part of it.
    pub(super) fn check_replacement(&mut self, session: &Session, at: TerminalId, file: &UsedFile, line: usize) {
        let shown = self.run.page.steps.iter().find_map(|step| match step {
            Step::File { line: at, text, named: false, .. } if *at == line && !is_whole(text) => Some(text),
            _ => None,
        });
        if let Some(new) = shown
            && let Some(old) = session.read_file(at, &file.path)
            && let Some(field) = find_lost_field(&old, new)
        {
            self.unplaced.push(UnplacedExcerpt::new(line, file, Obstacle::LostField(field)));
        }
    }

    /// Returns the lines of the excerpts with the name of a manifest, and saves the whole text above them. Does nothing
    /// if the latest block with the name is no excerpt. A file of the project takes only the excerpts below
    /// `first_use`, the line of the first command that has read it; `None` if this command applies nothing.
    pub(super) fn prepare_named_excerpts(
        &mut self,
        session: &mut Session,
        at: TerminalId,
        file: &UsedFile,
        line: usize,
        first_use: Option<usize>,
    ) -> Vec<usize> {
        let page = self.run.page.clone();
        let path = &file.path;
        let exists = session.has_file(at, path);
        let made = self.find_last_write(file);
        let earlier_use = first_use.filter(|first_use| *first_use < line && exists);
        let since = made.or(earlier_use);

        // A project may have files of one name in several folders.
        let is_of_project = made.is_none() && earlier_use.is_some();
        let is_same_file = |name: &String| match is_of_project {
            true => is_name_of(name, &file.absolute),
            false => strip_folder(name) == strip_folder(path) && !self.means_other_file(name, file, exists),
        };
        let mut shown = Vec::new();
        for step in page.steps.iter().filter(|step| since < Some(step.line()) && step.line() < line) {
            let Step::File { line, names, example: None, text, named, .. } = step else { continue };
            if names.iter().any(is_same_file) && !(exists && self.is_for_other_file(step, file)) {
                let is_quote = self.quotes.contains(&(*line, file.absolute.clone()));
                shown.push((*line, text, *named || is_whole(text) && !is_quote));
            }
        }
        let whole = shown.iter().rposition(|(.., is_whole)| *is_whole);
        let excerpts = &shown[whole.map_or(0, |at| at + 1)..];
        let old = match whole {
            // A file of the project is as its author wants it.
            _ if excerpts.is_empty() || since.is_none() && exists => None,
            Some(whole) => Some(shown[whole].1.clone()),
            None => session.read_file(at, path),
        };
        let Some(text) = old.filter(|old| is_whole(old)) else { return Vec::new() };
        if let Some(whole) = whole {
            session.save_file(at, path, text.into_bytes());
            self.note_saved(file, shown[whole].0, LessonAssumption::FileContent);
        }
        excerpts.iter().map(|(line, ..)| *line).collect()
    }

    /// The lines of the free excerpts without a name between the last apply of a file and a line.
    pub(super) fn list_unnamed_excerpts(&self, file: &UsedFile, line: usize) -> Vec<usize> {
        let Some(&last_apply) = self.last_applies.get(&file.absolute) else { return Vec::new() };
        let mut lines = Vec::new();
        for step in self.run.page.steps.iter().filter(|step| (last_apply..line).contains(&step.line())) {
            if let Some(block) = Block::of(step)
                && block.names.is_empty()
                && !is_whole(block.text)
                && !self.is_for_other_file(step, file)
                && !self.used.contains(&block.line)
            {
                lines.push(block.line);
            }
        }
        lines
    }

    /// Puts the excerpts in some lines into a manifest, in the order of the page.
    pub(super) fn save_excerpts(&mut self, session: &mut Session, at: TerminalId, file: &UsedFile, lines: &[usize]) {
        if lines.is_empty() {
            return;
        }
        let Some(unedited) = session.read_file(at, &file.path).filter(|old| is_whole(old)) else { return };
        let page = self.run.page.clone();
        let since = self.find_last_write(file);
        let mut text = unedited.clone();
        for block in page.steps.iter().filter_map(Block::of) {
            if Some(block.line) <= since || !lines.contains(&block.line) {
                continue;
            }
            if self.is_quote_of(block, file, &unedited) {
                self.note_quote(file, block.line);
            } else if let Some(new) = self.edit_manifest(file, &text, block.line, block.text) {
                text = new;
            }
        }
        if text != unedited {
            session.save_file(at, &file.path, text.into_bytes());
        }
    }

    /// Whether an excerpt shows a file as it was before its edits, as below "instead of this" or above `sed -i`. Such
    /// an excerpt undoes none of the edits.
    pub(super) fn is_quote_of(&self, block: Block<'_>, file: &UsedFile, unedited: &str) -> bool {
        let is_part_of = |content: &str| place_excerpt(content, block.text) == Placement::Quoted;
        self.quotes.contains(&(block.line, file.absolute.clone()))
            || is_part_of(unedited)
            || self.before_previews.get(&file.absolute).is_some_and(|content| is_part_of(content))
            || self.rewrites.find_first_below(file, block.line).is_some_and(|it| is_part_of(&it.old_content))
    }

    /// Notes as quotes the excerpts that show what a command such as `sed -i` is about to do. A copy runs the command.
    pub(super) fn note_announcements(
        &mut self,
        session: &Session,
        at: TerminalId,
        file: &UsedFile,
        command: &str,
        lines: &[usize],
    ) {
        let mut copy = session.clone();
        Trial::run(&mut copy, at, command);
        let Some(result) = copy.read_file(at, &file.absolute) else { return };
        if session.read_file(at, &file.absolute).as_ref() == Some(&result) {
            return;
        }
        let page = self.run.page.clone();
        for block in lines.iter().filter_map(|line| Block::find(&page, *line)) {
            if place_excerpt(&result, block.text) == Placement::Quoted {
                self.note_quote(file, block.line);
            }
        }
    }

    fn note_quote(&mut self, file: &UsedFile, line: usize) {
        self.used.insert(line);
        self.quotes.insert((line, file.absolute.clone()));
    }

    /// A manifest with the excerpt in a line of the page; `None` if that changes nothing.
    pub(super) fn edit_manifest(&mut self, file: &UsedFile, old: &str, line: usize, excerpt: &str) -> Option<String> {
        match place_excerpt(old, excerpt) {
            Placement::Changed(new) => {
                self.note_saved(file, line, LessonAssumption::FileEdit);
                return Some(new);
            }
            Placement::Ambiguous if self.used.insert(line) => {
                self.unplaced.push(UnplacedExcerpt::new(line, file, Obstacle::SeveralPlaces));
            }
            Placement::UnknownField => {
                let excerpt = UnplacedExcerpt::new(line, file, Obstacle::UnknownField);
                let current_command = self.run.outcomes.last_key_value().map_or(0, |(last, _)| last + 1);
                self.misfits.push((current_command, excerpt));
            }
            Placement::Quoted => self.note_quote(file, line),
            Placement::Ambiguous | Placement::None => {}
        }
        None
    }

    /// Gives each apply that has changed nothing the excerpts with unknown fields above it. This waits for the end of
    /// the page, because such an excerpt may turn out to be an edit of another file.
    pub(super) fn report_misfits(&mut self) {
        let mut known = self.used.clone();
        for (number, excerpt) in std::mem::take(&mut self.misfits) {
            if let Some(outcome) = self.run.outcomes.get_mut(&number)
                && applies(&outcome.command)
                && outcome.facts.changes.is_empty()
                && known.insert(excerpt.line)
            {
                outcome.unplaced_excerpts.push(excerpt);
            }
        }
    }
}

/// Gives a moved file, or the files of a moved folder, what is known about them under their old paths.
fn follow_move<T: Copy>(known: &mut BTreeMap<String, T>, from: &str, to: &str) {
    let mut moved = Vec::new();
    for (path, value) in known.range(from.to_owned()..) {
        let Some(rest) = path.strip_prefix(from) else { break };
        if rest.is_empty() || rest.starts_with('/') {
            moved.push((format!("{to}{rest}"), *value));
        }
    }
    known.extend(moved);
}

/// An outermost field of some YAML that a newer text lacks.
fn find_lost_field(old: &str, new: &str) -> Option<String> {
    let old = kubectl::yaml_documents(old).ok()?.into_iter().next()?;
    let new = kubectl::yaml_documents(new).ok()?.into_iter().next()?;
    old.as_object()?.keys().find(|field| new.get(field).is_none()).cloned()
}

/// Kind and name of the object in a manifest.
pub(super) fn subject(text: &str) -> Option<(String, String)> {
    let object = kubectl::yaml_documents(text).ok()?.into_iter().next()?;
    object["apiVersion"].as_str()?;
    Some((object["kind"].as_str()?.to_owned(), object["metadata"]["name"].as_str()?.to_owned()))
}

/// Whether a block can be the file that a command reads: kubectl applies no excerpts.
pub(super) fn can_be_read(command: &str, content: &str) -> bool {
    let applies = ["apply -f", "create -f", "replace -f"].iter().any(|verb| command.contains(verb));
    !applies || content.contains("apiVersion") || content.contains("kind")
}

/// Whether a text is a manifest from which nothing is left out. YAML may end with `...`.
pub(super) fn is_whole(text: &str) -> bool {
    let is_cut = |line: &str| is_ellipsis(line) && !line.trim_start().starts_with('#');
    text.contains("apiVersion:")
        && text.contains("kind:")
        && !text.trim_end().trim_end_matches("\n...").lines().any(is_cut)
}

//! Files that a page has the reader change in an editor: below `vi pod.yaml` it shows the file, or the part that
//! changes. A manifest that `--dry-run` has written may be completed without naming an editor.

use std::ops::Range;

use page::Step;
use simulation::assumptions::LessonAssumption;
use simulation::session::Session;
use simulation::session::workstation::TerminalId;

use super::Following;
use super::excerpts::{Placement, is_ellipsis, place_excerpt};
use super::manifests::applies;
use super::paths::{UsedFile, is_name_of, strip_folder};
use super::unplaced::{Obstacle, UnplacedExcerpt};

const EDITORS: [&str; 8] = ["code", "emacs", "gedit", "nano", "nvim", "subl", "vi", "vim"];

/// The file that a command opens in an editor.
pub(super) fn opened(text: &str) -> Option<&str> {
    text.lines().next()?.split(" #").next()?.split(['&', ';']).find_map(|command| {
        let mut words = command.split_whitespace().filter(|word| *word != "sudo");
        let editor = words.next()?;
        let file = words.find(|word| !word.starts_with(['-', '+']))?;
        EDITORS.contains(&editor).then_some(file)
    })
}

/// A file that a command has written.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Written {
    /// The line of the command.
    line: usize,
    /// Whether it is a manifest that `--dry-run` printed.
    generated: bool,
}

/// The file that a command writes.
pub(super) fn written(text: &str, line: usize) -> Option<(String, Written)> {
    let (before, file) = text.lines().next()?.rsplit_once('>')?;
    let file = file.trim().trim_start_matches("./");
    let plain = !before.ends_with('>') && !file.is_empty() && !file.contains([' ', '$', '<', '"', '\'', '/', '&', '|']);
    plain.then(|| (file.to_owned(), Written { line, generated: before.contains("--dry-run") }))
}

impl Following {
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
        let Some(written) = self.written.get(&file.absolute).copied() else { return false };
        let old = session.read_file(at, path).filter(|_| written.generated);
        let object = old.and_then(|text| subject(&text));
        let shown = self.run.page.steps.iter().rev().find_map(|step| match step {
            Step::File { line: at, names, example: None, text, .. } if (written.line..line).contains(at) => {
                let named = names.iter().any(|it| is_name_of(it, &file.absolute));
                let whole = || object.is_some() && subject(text) == object;
                ((named || whole()) && !self.is_for_other_file(step, file)).then(|| (*at, text.clone()))
            }
            _ => None,
        });
        let Some((shown_at, text)) = shown else { return false };
        session.save_file(at, path, text.into_bytes());
        self.written.remove(&file.absolute);
        self.note_saved(file, shown_at, LessonAssumption::FileEdit);
        true
    }

    /// Makes the changes in a manifest that the page shows as excerpts with its name. False if the latest block with
    /// the name is no excerpt. One whose fields have no place in the manifest changes nothing. A file of the project
    /// takes only the excerpts below `first_use`.
    pub(super) fn save_excerpts(
        &mut self,
        session: &mut Session,
        at: TerminalId,
        file: &UsedFile,
        line: usize,
        first_use: Option<usize>,
    ) -> bool {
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
                shown.push((*line, text, *named || is_whole(text)));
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
        let Some(mut text) = old.filter(|old| is_whole(old)) else { return false };
        if let Some(whole) = whole {
            self.note_saved(file, shown[whole].0, LessonAssumption::FileContent);
        }
        let unedited = text.clone();
        for (shown_at, excerpt, _) in excerpts {
            if !self.take_quote(&unedited, *shown_at, excerpt)
                && let Some(new) = self.edit_manifest(file, &text, *shown_at, excerpt)
            {
                text = new;
            }
        }
        session.save_file(at, path, text.into_bytes());
        true
    }

    /// Makes the changes that the page shows without a name in the `lines` between two applies of a file.
    pub(super) fn save_unnamed_excerpts(
        &mut self,
        session: &mut Session,
        at: TerminalId,
        file: &UsedFile,
        lines: Range<usize>,
    ) {
        let page = self.run.page.clone();
        let path = &file.path;
        let mut unedited = None;
        for step in page.steps.iter().filter(|step| lines.contains(&step.line())) {
            let Step::File { line, names, example: None, text, .. } = step else { continue };
            let is_newer = self.find_last_write(file) < Some(*line);
            if names.is_empty()
                && !self.is_for_other_file(step, file)
                && is_newer
                && !is_whole(text)
                && !self.used.contains(line)
                && let Some(old) = session.read_file(at, path).filter(|old| is_whole(old))
                && !self.take_quote(unedited.get_or_insert_with(|| old.clone()), *line, text)
                && let Some(new) = self.edit_manifest(file, &old, *line, text)
            {
                session.save_file(at, path, new.into_bytes());
            }
        }
    }

    /// Whether an excerpt shows a file as it was before its edits, as below "instead of this". It undoes none of them.
    fn take_quote(&mut self, unedited: &str, line: usize, excerpt: &str) -> bool {
        let is_quote = place_excerpt(unedited, excerpt) == Placement::Quoted;
        if is_quote {
            self.used.insert(line);
        }
        is_quote
    }

    /// A manifest with the excerpt in a line of the page; `None` if that changes nothing.
    fn edit_manifest(&mut self, file: &UsedFile, old: &str, line: usize, excerpt: &str) -> Option<String> {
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
            Placement::Quoted => drop(self.used.insert(line)),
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

    /// Writes what the page shows for a file since it was opened in an editor. False if it shows nothing.
    pub(super) fn save_edited(&mut self, session: &mut Session, at: TerminalId, file: &UsedFile, line: usize) -> bool {
        let Some(opened) = self.edited.remove(&file.absolute) else { return false };
        let path = &file.path;
        let shown = self.run.page.steps.iter().find_map(|step| match step {
            Step::File { line: at, names, example: None, text, .. } if (opened..line).contains(at) => {
                let own = names.is_empty() || names.iter().any(|it| strip_folder(it) == strip_folder(path));
                own.then(|| (*at, text.clone()))
            }
            _ => None,
        });
        let Some((shown_at, text)) = shown else { return false };
        let content = if is_whole(&text) {
            self.note_saved(file, shown_at, LessonAssumption::FileEdit);
            Some(text)
        } else {
            session.read_file(at, path).and_then(|old| self.edit_manifest(file, &old, shown_at, &text))
        };
        let Some(content) = content else { return false };
        session.save_file(at, path, content.into_bytes());
        true
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn editors_name_their_file() {
        assert_eq!(opened("sudo vi -n pod.yaml # and save"), Some("pod.yaml"));
        assert_eq!(opened("cd /tmp && nano pod.yaml; ls"), Some("pod.yaml"));
        assert_eq!((opened("vi"), opened("cat pod.yaml")), (None, None));
    }

    #[test]
    fn commands_write_files() {
        let of = |text| written(text, 1).map(|(file, written)| (file, written.generated));
        assert_eq!(of("kubectl run a --dry-run=client -o yaml > pod.yaml"), Some(("pod.yaml".to_owned(), true)));
        assert_eq!(of("cat <<EOF >./a.yaml\nkind: Pod\nEOF"), Some(("a.yaml".to_owned(), false)));
        assert_eq!((of("echo a >> a.txt"), of("echo a 2>&1"), of("ls <name>")), (None, None, None));
    }
}

//! Excerpts without a file name that stand between two applies of a file, and may be about something else.

use std::collections::BTreeSet;

use page::{Command, Step};
use serde_json::Value;
use simulation::session::Session;

use super::editors::list_opened_paths;
use super::edits::is_whole;
use super::excerpts::{Placement, measure_fit, place_excerpt};
use super::manifests::applies;
use super::paths::{Reach, UsedFile, strip_folder};
use super::targets::{Block, Reading};
use super::unplaced::{Obstacle, UnplacedExcerpt};
use super::{Following, Outcome};

/// The file that an excerpt is taken to be for, only because the excerpt fits.
pub(super) struct Guess {
    /// The line of the excerpt.
    line: usize,
    file: UsedFile,
    objects: Vec<Value>,
    /// How many names the file shares with the excerpt.
    shared_names: usize,
    /// The code block that has applied the file, once that has happened.
    applied_in: Option<usize>,
    /// The line down to which the commands have applied no rival.
    checked_to: usize,
}

impl Guess {
    pub fn new(block: Block<'_>, file: &UsedFile, shared_names: usize, reading: &Reading<'_>) -> Self {
        let content = reading.walk.read_file(file).expect("the file has been weighed");
        let objects = kubectl::yaml_documents(&content).expect("the excerpt has a place in the file");
        Guess { line: block.line, file: file.clone(), objects, shared_names, applied_in: None, checked_to: block.line }
    }

    /// Whether an object is not in the file, and the excerpt fits that object at least as well.
    fn has_rival(&self, block: Block<'_>, object: &Value) -> bool {
        let is_same = |own: &Value| {
            let namespaces = [own, object].map(|it| it["metadata"]["namespace"].as_str());
            let is_elsewhere = matches!(namespaces, [Some(one), Some(other)] if one != other);
            own["kind"] == object["kind"] && own["metadata"]["name"] == object["metadata"]["name"] && !is_elsewhere
        };
        !self.objects.iter().any(is_same) && self.fits_as_well(block, object)
    }

    fn fits_as_well(&self, block: Block<'_>, object: &Value) -> bool {
        measure_fit(&object.to_string(), block.text) >= Some(self.shared_names)
    }
}

impl Following {
    /// What else than the guessed file an excerpt may be about.
    pub(super) fn find_other_subject(
        &self,
        block: Block<'_>,
        guess: &Guess,
        reading: &Reading<'_>,
    ) -> Option<Obstacle> {
        if self.may_show_live_object(block) {
            return Some(Obstacle::LiveObject);
        }
        let other = self.find_rival_block(block, guess).or_else(|| self.find_quoted_file(block, &guess.file, reading));
        other.map(Obstacle::OtherFile)
    }

    /// Asks about each excerpt that also fits another object which was applied below it. Only the run shows those
    /// objects, because a command may generate, copy or download their manifests.
    pub fn check_guesses(&mut self, session: &Session, command: &Command, outcome: &Outcome) {
        for mut guess in std::mem::take(&mut self.guesses) {
            if guess.applied_in.is_some_and(|block| block != command.block) {
                continue;
            }
            if self.last_applies.get(&guess.file.absolute) > Some(&guess.line) {
                guess.applied_in = Some(command.block);
            }
            let checked_to = std::mem::replace(&mut guess.checked_to, command.line);
            let earlier = self.run.outcomes.values().filter(|earlier| earlier.line > checked_to);
            match earlier.chain([outcome]).find_map(|outcome| self.find_rival_object(session, &guess, outcome)) {
                Some(rival) => {
                    self.unplaced.push(UnplacedExcerpt::new(guess.line, &guess.file, Obstacle::LessLikelyFile(rival)));
                }
                None => self.guesses.push(guess),
            }
        }
    }

    /// Returns a name such as `deployments/api`.
    fn find_rival_object(&self, session: &Session, guess: &Guess, outcome: &Outcome) -> Option<String> {
        if !applies(&outcome.command) {
            return None;
        }
        let block = Block::find(&self.run.page, guess.line)?;
        // A copy of the file may have the same names, and go to another namespace.
        let has_own_file = self.last_applies.get(&guess.file.absolute) == Some(&outcome.line);
        let is_rival = if has_own_file { Guess::has_rival } else { Guess::fits_as_well };
        let changes = &outcome.facts.changes;
        for resource in BTreeSet::from_iter(changes.iter().map(|change| &change.resource)) {
            let of_resource = changes.iter().filter(|change| change.resource == *resource);
            let changed = BTreeSet::from_iter(of_resource.map(|it| (it.namespace.as_deref(), it.name.as_str())));
            let Ok(objects) = session.objects(resource) else { continue };
            for object in objects {
                let namespace = object["metadata"]["namespace"].as_str();
                let Some(name) = object["metadata"]["name"].as_str() else { continue };
                if changed.contains(&(namespace, name)) && is_rival(guess, block, &object) {
                    return Some(format!("{resource}/{name}"));
                }
            }
        }
        None
    }

    /// Whether the command above an excerpt has printed its fields, or a command beside it is `kubectl edit`.
    fn may_show_live_object(&self, block: Block<'_>) -> bool {
        let above = self.run.outcomes.values().rfind(|outcome| outcome.line < block.line);
        let below = self.run.outcomes.values().find(|outcome| outcome.line > block.line);
        let edits_object = |it: &Outcome| it.facts.has_left_file_unedited && list_opened_paths(&it.command).is_empty();
        above.into_iter().chain(below).any(edits_object) || above.is_some_and(|above| is_quote(block, &above.stdout))
    }

    /// A page may show a new manifest, and then explain or change it part by part.
    fn find_rival_block(&self, block: Block<'_>, guess: &Guess) -> Option<String> {
        let above = self.run.page.steps.iter().rev().skip_while(|step| step.line() >= block.line);
        let since_command = above.take_while(|step| !matches!(step, Step::Command(_))).filter_map(Block::of);
        for whole in since_command.filter(|other| is_whole(other.text)) {
            let Ok(objects) = kubectl::yaml_documents(whole.text) else { continue };
            if objects.iter().any(|object| guess.has_rival(block, object)) {
                return Some(format!("the manifest at {}", self.place(whole.line)));
            }
        }
        None
    }

    /// A file with all of the excerpt that was applied since `file`, unless the apply of `file` stands right below.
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

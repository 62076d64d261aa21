//! One run of a lesson, reduced to what the draft and the corrections need from it.

use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use artifacts::lesson::{Command, Ending, Lesson, Verdict};
use diagnostics::PathText;
use script::Run;
use script::page::causes::{Owner, Prerequisite, Remedy, Seen, Sighting};
use simulation::session::workstation::ImageBuild;

use crate::findings::has_failed;

/// The weights in [`Attempt::count_problems`]. An output that differs, or a command that is left out, counts as 1.
const FAILURE: usize = 2;
const STOPPED: usize = 10_000;

#[derive(Clone, Default)]
pub struct Attempt {
    pub lesson: Lesson,
    /// Failed expectations and set-ups.
    failed_checks: usize,
    /// Each with the place of its command.
    pub(crate) sightings: Vec<(String, Sighting)>,
    pub(crate) builds: Vec<ImageBuild>,
    /// Flags of cluster tools that have had no effect, each with its command: `kind create cluster --config`.
    pub(crate) ignored_flags: Vec<String>,
    pub(crate) prerequisites: Vec<Prerequisite>,
    /// Those that the causes propose. They have not been tried.
    pub(crate) corrections: Vec<Correction>,
}

/// A change of some words in one command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Correction {
    /// The command's number in its lesson.
    pub(crate) command: usize,
    pub(crate) file: PathBuf,
    /// The command's lines in that file.
    pub(crate) lines: RangeInclusive<usize>,
    pub(crate) written: String,
    pub(crate) corrected: String,
}

impl Attempt {
    /// `folder` has the lesson's files. Its places begin with `shown_folder`, as a course may have many `README.md`.
    pub fn of(run: &Run, mut lesson: Lesson, (folder, file): (&Path, &str), shown_folder: &Path) -> Attempt {
        let Some(page) = &run.page else { return Attempt { lesson, ..Attempt::default() } };
        lesson.add_causes(page);
        prefix_places(&mut lesson, shown_folder);

        let mut sightings = Vec::new();
        let mut corrections = Vec::new();
        for ((number, typed), command) in page.page.commands().enumerate().zip(lesson.commands_mut()) {
            let seen = page.outcomes.get(&number).into_iter().flat_map(|outcome| &outcome.sightings);
            sightings.extend(seen.clone().map(|sighting| (command.place.clone(), sighting.clone())));
            command.details.lacks_output |= seen.clone().any(|sighting| sighting.seen == Seen::NoAnswer);

            let cause = command.cause.as_ref().filter(|cause| cause.owner == Owner::Page && has_failed(command));
            if let Some(Remedy::Correct { written, corrected }) = cause.and_then(|cause| cause.remedy.clone())
                && command.details.substitute.is_none()
                && let Some(line) = typed.text.lines().map(str::trim).find(|line| line.contains(&written))
            {
                // The whole line of the command is searched for, because a sentence around it may have the same words.
                let (written, corrected) = (line.to_owned(), line.replacen(&written, &corrected, 1));
                let (file, first) = page.page.origins.place(typed.line).unwrap_or((file, typed.line));
                let file = folder.join(file);
                let lines = first..=first + (typed.end - typed.line);
                corrections.push(Correction { command: number, file, lines, written, corrected });
            }
        }

        let builds = run.session.iter().flat_map(|session| session.list_image_builds()).cloned().collect();
        let failed_checks = run.checks.failed.len();
        let prerequisites = page.list_prerequisites();
        let ignored = run.notices.assumptions.all().iter().filter(|assumption| assumption.id == "ignored-flag");
        let ignored_flags = ignored.map(|assumption| assumption.subject.clone()).collect();
        Attempt { lesson, failed_checks, sightings, builds, ignored_flags, prerequisites, corrections }
    }

    /// A run that has crashed or could not start.
    pub fn stopped(reason: String) -> Attempt {
        Attempt { lesson: Lesson { error: Some(reason), ..Lesson::default() }, ..Attempt::default() }
    }

    /// How far the run is from what the lesson promises its reader; 0 if nothing is known to be wrong.
    pub(crate) fn count_problems(&self) -> usize {
        let of_commands = self.lesson.commands().map(|command| {
            let differences = command.expected.iter().filter(|it| it.verdict == Verdict::Differs).count();
            match command.ending {
                _ if has_failed(command) => FAILURE + differences,
                Ending::LeftOut(_) => 1,
                _ => differences,
            }
        });
        of_commands.sum::<usize>() + FAILURE * self.failed_checks + STOPPED * usize::from(self.lesson.error.is_some())
    }

    /// Whether a command succeeds here that fails in another run of the lesson, as the lesson says that it does.
    pub(crate) fn loses_failure_of(&self, other: &Attempt) -> bool {
        let mut pairs = self.lesson.commands().zip(other.lesson.commands());
        pairs.any(|(own, other)| other.details.has_failed_as_told && own.ending == Ending::Done)
    }

    /// The commands that have failed, or have printed something else than the lesson says.
    pub(crate) fn list_problems(&self) -> impl Iterator<Item = &Command> {
        let differs = |command: &Command| command.expected.iter().any(|it| it.verdict == Verdict::Differs);
        self.lesson.commands().filter(move |command| has_failed(command) || differs(command))
    }
}

fn prefix_places(lesson: &mut Lesson, folder: &Path) {
    let folder: PathBuf = folder.components().filter(|part| part.as_os_str() != ".").collect();
    if folder.as_os_str().is_empty() {
        return;
    }
    let prefix = format!("{}/", folder.to_text());
    for command in lesson.commands_mut() {
        command.place.insert_str(0, &prefix);
        command.expected.iter_mut().for_each(|expected| expected.place.insert_str(0, &prefix));
        for (place, _) in &mut command.details.unplaced_excerpts {
            place.insert_str(0, &prefix);
        }
    }
    lesson.untyped.iter_mut().chain(&mut lesson.unused).for_each(|line| line.insert_str(0, &prefix));
}

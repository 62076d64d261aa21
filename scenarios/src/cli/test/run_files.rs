//! Writes the files of a failed run, and names commands that read them.

use std::cmp::Reverse;

use artifacts::charts::Drawings;
use artifacts::recipe::Recipe;
use artifacts::writer::{self, Audience, Readers};
use artifacts::{Format, Place, RUN, Written};
use diagnostics::PathText;
use figures::chart_request::Source;
use script::{Options, Run, Script};
use simulation::session::Session;
use wavetank_reports::account::Pods;
use wavetank_reports::story::{Log, Question, Story};

use super::console::Console;
use super::outcome::Outcome;
use crate::cli::error::CommandError;
use crate::cli::shell_words::{path_word, word};

/// Ends the name of the folder, so that the files of `wavetank run` stay.
const ENDING: &str = "-test";
/// What `why` and `chart` read. Pictures would take longer than most tests.
const FORMATS: [Format; 3] = [Format::Transcript, Format::Trace, Format::Csv];

/// Adds the folder and the commands to the failure. Files that cannot be written are a warning: a test in a read-only
/// checkout keeps its exit code.
pub(super) fn keep(script: &Script, options: &Options, run: &Run, outcome: &mut Outcome, console: &Console) {
    let failure = outcome.result.as_mut().expect_err("only a failed test keeps its run");
    let place =
        Place::of_script(script, None, ENDING).with_recipe(Recipe::of(script, options, run, None, &run.outline.inputs));

    let written = write(&place, script, run)
        .unwrap_or_else(|error| Written { problems: vec![error.to_string()], ..Written::default() });
    for problem in &written.problems {
        console.warn(&format!("the run of {} is not saved: {problem}", outcome.path.to_text()));
    }
    if !written.problems.is_empty() {
        return;
    }

    let folder = place.choose(&RUN);
    // Beside a trace that the user has edited, the new one has a number.
    let numbered = written.files.iter().find(|file| {
        file.parent() == Some(&folder)
            && file.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"trace-"))
    });
    let run_word = path_word(numbered.unwrap_or(&folder));
    // After a crash, the session may be in the middle of an event.
    let object = panics::contain(|| object_to_ask_about(run.session.as_ref()?, &failure.text)).ok().flatten();

    failure.append(&format!("the transcript and the trace are in {}\n", folder.to_text()));
    if let Some(object) = object {
        failure.append(&format!("  wavetank why {object} --run {run_word}\n"));
    }
    // A run in which no time has passed has no chart.
    if run.session.as_ref().is_some_and(|session| session.now() > 0) {
        failure.append(&format!("  wavetank chart --run {run_word}\n"));
    }
    outcome.run_folder = Some(folder);
}

fn write(place: &Place, script: &Script, run: &Run) -> Result<Written, CommandError> {
    place.check()?;
    let drawings = Drawings::of_script(script, &[])?;
    // Only this folder is hidden from git: users may commit or publish the files of other commands in `out/`.
    let folder = place.choose(&RUN);
    let is_new = !folder.exists();
    let written = artifacts::write(place, &FORMATS, run, script.stem(), &drawings)?;
    if is_new {
        // Without the file, the run is still saved.
        let _ = writer::create(&folder.join(".gitignore"), "*\n", Readers::Usual, &Audience::PUBLIC);
    }
    Ok(written)
}

/// The arguments for a subject about which `why` has an answer: the traffic or workload that the failure names first,
/// or else a workload that lacks pods, or else the one that changed last.
fn object_to_ask_about(session: &Session, failure: &str) -> Option<String> {
    let account = session.account();
    // Of `deployment/web` and `deployment/web-api` at the same place, the text has the longer one.
    let find_mention = |name: &str| failure.find(name).map(|at| (Reverse(at), name.len()));
    let mut workloads = account.workloads;
    workloads.sort_by_cached_key(|workload| {
        let mention = find_mention(&workload.subject.to_string());
        let is_short = workload.pods.last().is_some_and(Pods::is_short);
        Reverse((mention, is_short, workload.pods.changes().last().map(|(at, _)| *at)))
    });

    let mut log = Log::new(Source::setup(session), Source::zero(session));
    Source::each(session, &mut |record| log.take(record)).ok()?;

    let has_answer = |object: &str, namespace: Option<&str>| {
        Story::find(&log, &Question { object, namespace, state: None, nth: None, all: false }).is_ok()
    };

    let streams = account.traffic.iter().map(|traffic| format!("traffic/{}", traffic.name));
    if let Some(stream) = streams.max_by_key(|stream| find_mention(stream))
        && find_mention(&stream) > workloads.first().and_then(|first| find_mention(&first.subject.to_string()))
        && has_answer(&stream, None)
    {
        return Some(word(&stream));
    }

    workloads.iter().map(|workload| &workload.subject).find_map(|subject| {
        let object = format!("{}/{}", subject.kind.to_lowercase(), subject.name);
        if !has_answer(&object, Some(subject.namespace.as_str())) {
            return None;
        }

        if subject.namespace == "default" && has_answer(&object, None) {
            return Some(word(&object));
        }
        Some(format!("{} -n {}", word(&object), word(&subject.namespace)))
    })
}

//! The lines that `wavetank run` prints at the end: expectations, notices, figures, what happened, files.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use diagnostics::PathText;
use page::{Omission, Page, Untyped};
use script::{PageRun, Run};
use serde_json::{Value, json};
use simulation::duration;
use simulation::number::with_commas;

use super::shell_words::word;

/// Most failed expectations and lines of a page that are listed.
const LISTED: usize = 10;
/// The files that give an overview of a run, the best first.
const OVERVIEWS: [&str; 6] =
    ["run.html", "timeline.svg", "diagram.svg", "timeline.png", "diagram.png", "transcript.txt"];

/// Heading and text. The heading is empty if it is the same as in the line before.
type Entry = (&'static str, String);

/// The summary of a run. `question` has the arguments for `why`. `files` are those of its output folder, and
/// `elsewhere` the others that it has written.
pub(super) fn summary(
    run: &Run,
    took: Duration,
    happened: &[String],
    question: Option<&[String]>,
    files: &[PathBuf],
    elsewhere: &[PathBuf],
) -> String {
    let mut lines = notices(run);
    if let Some(session) = &run.session {
        let statistics = session.statistics();
        let seconds = took.as_secs_f64();
        let rate = if seconds > 0.0 { (statistics.events as f64 / seconds) as u64 } else { 0 };
        lines.push(("virtual time", duration::text(statistics.virtual_end)));
        lines.push(("events", with_commas(statistics.events)));
        lines.push(("wall time", format!("{seconds:.3} s, {} events per second", with_commas(rate))));
        lines.push(("fingerprint", format!("{:016x}", statistics.fingerprint)));
    }
    if !happened.is_empty() {
        lines.push(("", String::new()));
    }
    lines.extend(listed("what happened", happened.iter().cloned()));
    lines.extend(question.and_then(|question| write_why(question, files)).map(|command| ("ask", command)));
    let others = elsewhere.iter().map(|path| path.to_text());
    lines.extend(listed("written", name_folder(files).into_iter().chain(others)));
    lines.extend(choose_overview(files).map(|path| ("open", path.to_text())));
    let text = lines.iter().map(|(name, value)| format!("{name:<14}{value}").trim_end().to_owned() + "\n");
    format!("\n{}", text.collect::<String>())
}

/// `None` if the run has written no trace, which `why` needs.
fn write_why(question: &[String], files: &[PathBuf]) -> Option<String> {
    let folder = files.iter().find(|file| file.ends_with(artifacts::TRACE))?.parent()?;
    let arguments = Vec::from_iter(question.iter().map(|argument| word(argument)));
    Some(format!("wavetank why {} --run {}", arguments.join(" "), word(&folder.to_text())))
}

fn name_folder(files: &[PathBuf]) -> Option<String> {
    let folder = files.iter().filter_map(|file| file.parent()).min()?;
    let plural = if files.len() == 1 { "" } else { "s" };
    Some(format!("{} file{plural} in {}", files.len(), folder.to_text()))
}

/// A figure that the script has asked for comes before the default ones.
fn choose_overview(files: &[PathBuf]) -> Option<&PathBuf> {
    let is_picture = |file: &&PathBuf| file.extension().is_some_and(|it| it == "svg" || it == "png" || it == "pdf");
    let own = files.iter().filter(is_picture).find(|file| file.parent() != files[0].parent());
    own.or_else(|| OVERVIEWS.iter().find_map(|name| files.iter().find(|file| file.ends_with(name))))
}

/// The summary for `--json`, with nothing left out. Virtual times are in nanoseconds.
pub(super) fn summary_json(run: &Run, took: Duration, happened: &[String], files: &[PathBuf]) -> Value {
    let statistics = run.session.as_ref().map(|session| session.statistics());
    let statistics = statistics.as_ref();
    let failed = run.checks.failed.iter().map(|one| json!({"message": one.message, "at": one.at, "place": one.place}));
    let errors = run.reports.iter().map(|report| json!({"message": report.message, "place": report.place}));
    json!({
        "expectations": {"held": run.checks.passed, "failed": failed.collect::<Vec<_>>()},
        "errors": errors.collect::<Vec<_>>(),
        "warnings": run.warnings,
        "no_effect": run.steps.without_effect,
        "notices": run.notices,
        "commands": run.page.as_ref().map(PageRun::entries),
        "virtual_time": statistics.map(|all| all.virtual_end),
        "events": statistics.map(|all| all.events),
        "wall_seconds": took.as_secs_f64(),
        "fingerprint": statistics.map(|all| format!("{:016x}", all.fingerprint)),
        "what_happened": happened,
        "written": files.iter().map(|path| path.to_text()).collect::<Vec<_>>(),
    })
}

/// Failed expectations, and everything that makes a passed run worth less than it seems.
fn notices(run: &Run) -> Vec<Entry> {
    let mut lines = Vec::new();
    let held = run.checks.passed;
    let failed = &run.checks.failed;
    if held > 0 || !failed.is_empty() {
        lines.push(("expectations", format!("{held} held, {} failed", failed.len())));
    }
    let shown = failed
        .iter()
        .take(LISTED)
        .map(|check| format!("✗ {} at {}   {}", check.message, duration::text(check.at), check.place));
    lines.extend(shown.map(|line| ("", line)));
    if failed.len() > LISTED {
        lines.push(("", format!("… and {} more", failed.len() - LISTED)));
    }
    if let Some(page) = &run.page {
        lines.extend(commands(page));
    }
    lines.extend(run.notices.lines());
    lines
}

/// How many commands of a page ran, and why others did not.
fn commands(page: &PageRun) -> Vec<Entry> {
    let all = page.page.commands().count();
    let mut reasons: BTreeMap<&str, usize> = BTreeMap::new();
    page.skipped().for_each(|(_, reason)| *reasons.entry(reason).or_default() += 1);
    let left_out: usize = reasons.values().sum();
    let ran = page.outcomes.len() - left_out;
    let mut lines = vec![("commands", format!("{ran} of {all} of the lesson ran"))];
    lines.extend(listed("left out", reasons.into_iter().map(|(reason, count)| format!("{count}: {reason}"))));

    let programs = page.programs_to_record().join(",");
    if !programs.is_empty() {
        lines.push(("", format!("if you trust the lesson, run it once with --record-programs {programs}")));
    }

    lines.extend(listed("not typed", untyped(&page.page)));
    lines
}

/// What the blocks of a page have besides its commands, by reason.
fn untyped(page: &Page) -> impl Iterator<Item = String> {
    let mut groups: BTreeMap<(&Omission, &str), Vec<usize>> = BTreeMap::new();
    for Untyped { line, command, reason } in &page.untyped {
        groups.entry((reason, if command.is_some() { "command" } else { "block" })).or_default().push(*line);
    }
    groups.into_iter().map(|((reason, what), lines)| {
        let place =
            |line: &usize| page.origins.place(*line).map_or(line.to_string(), |(file, line)| format!("{file}:{line}"));
        let more = (lines.len() > LISTED).then(|| "…".to_owned());
        let places: Vec<String> = lines.iter().take(LISTED).map(place).chain(more).collect();
        let plural = if lines.len() == 1 { "" } else { "s" };
        let unit = if page.origins.is_empty() { format!("line{plural} ") } else { String::new() };
        format!("{} {what}{plural}: {reason} ({unit}{})", lines.len(), places.join(", "))
    })
}

/// Several lines under one heading.
fn listed(heading: &'static str, lines: impl Iterator<Item = String>) -> impl Iterator<Item = Entry> {
    lines.enumerate().map(move |(i, line)| (if i == 0 { heading } else { "" }, line))
}

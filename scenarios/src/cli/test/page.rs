//! Compares what a Markdown page shows with what its commands print.

use std::path::Path;

use inputs::files::UserFiles;
use page::{Command, Comparison, Page};
use script::page::{Outcome, Unfinished};
use script::{Options, PageRun, Place, Script};

use super::failure::{Failure, Kind};
use crate::cli::page::BEHIND_GAP;

/// Whether the seed chooses values in the page's exercises. Its outputs are then right for one seed only.
pub(super) fn varies(path: &Path) -> bool {
    let page = Script::read(path).ok().and_then(|script| Page::parse(&script.text).ok());
    page.is_some_and(|page| !page.seeds_for_all_values(1).is_empty())
}

/// The seeds that give the variables of the exercises the values that they did not have in `first`.
pub(super) fn other_seeds(script: &Script, first: &PageRun, options: &Options) -> Vec<u64> {
    let of_project = script::project::of(&UserFiles::real(), script).ok().and_then(|project| project.seed());
    let seed = options.overrides.seed.or(first.page.seed()).or(of_project).unwrap_or(1);
    first.page.seeds_for_all_values(seed)
}

/// The commands whose output differs from what the page shows, and those that fail without the page saying so.
pub(super) fn differences(run: &PageRun, page_name: &str) -> Option<Failure> {
    let comparisons = run.comparisons();
    let behind_gaps = run.list_doubtful_differences();
    let mut text = String::new();
    let mut first_place = None;

    for (number, command) in run.page.commands().enumerate() {
        let mut problems = problems(run, number, command, comparisons.get(&number));
        problems.extend(behind_gaps.contains(&number).then(|| BEHIND_GAP.to_owned()));
        if problems.is_empty() {
            continue;
        }

        let (file, line) = run.page.origins.place(command.line).unwrap_or((page_name, command.line));
        first_place.get_or_insert_with(|| Box::new(Place { file: file.to_owned(), line, column: 0 }));

        let place = name_line(run, command.line);
        text.push_str(&format!("{place}: $ {}\n", command.text.lines().next().unwrap_or_default()));
        text.extend(problems.iter().map(|problem| format!("  {problem}\n")));
    }
    first_place.map(|place| Failure { place: Some(place), ..Failure::new(Kind::Failed, text) })
}

/// `line 3`, or `step1.md:3` in a page of several files.
pub(super) fn name_line(run: &PageRun, line: usize) -> String {
    run.page.origins.place(line).map_or_else(|| format!("line {line}"), |(file, line)| format!("{file}:{line}"))
}

/// What is wrong with one command, as lines.
fn problems(run: &PageRun, number: usize, command: &Command, comparison: Option<&Comparison>) -> Vec<String> {
    let Some(outcome) = run.outcomes.get(&number) else { return Vec::new() };
    let mut lines = Vec::from_iter(outcome.refused_file().map(|why| why.to_string()));
    if is_endless_wait(outcome) {
        lines.push("is still waiting after 15 minutes, which the lesson does not expect".to_owned());
        lines.push("if it is meant to hang, write `<!-- wavetank: fails -->` above it".to_owned());
    }
    if !is_judged(run, number, command, outcome) {
        return lines;
    }

    match (comparison, outcome.exit) {
        (Some(Comparison::Differs { reason, first: (wanted, found) }), _) => {
            for (what, line) in [("the lesson shows", wanted), ("the run printed", found)] {
                lines.push(format!("{what:<18}{}", if line.is_empty() { "nothing there" } else { line }));
            }
            lines.extend(reason.iter().map(ToString::to_string));
        }
        (None, Some(code)) if outcome.has_failed() && !command.fails => {
            let message = outcome.stderr.lines().map(str::trim).find(|line| !line.is_empty());
            if !message.is_some_and(|message| is_shown_below_block(run, number, message)) {
                let why = message.unwrap_or("no message");
                lines.push(format!("fails with exit code {code}, which the lesson does not expect: {why}"));
                lines.push("if it is meant to fail, write `<!-- wavetank: fails -->` above it".to_owned());
            }
        }
        _ => {}
    }
    lines
}

/// Whether a command waits in vain, and not for something that wavetank has left out.
pub(super) fn is_endless_wait(outcome: &Outcome) -> bool {
    outcome.unfinished == Some(Unfinished::Wait) && outcome.skipped.is_none()
}

/// Whether a command's output or exit code can fail the test. A command that the course has replaced can still fail,
/// although its output is not compared.
pub(super) fn is_judged(run: &PageRun, number: usize, command: &Command, outcome: &Outcome) -> bool {
    run.has_whole_output(number, command) || outcome.has_other_output && outcome.skipped.is_none()
}

/// Whether the output that a command shares with later ones of its block has this line.
pub(super) fn is_shown_below_block(run: &PageRun, number: usize, line: &str) -> bool {
    let mut later = run.page.commands().skip(number).enumerate();
    let next_output = later.find_map(|(distance, command)| Some((distance, command.shown.as_ref()?)));
    next_output.is_some_and(|(distance, shown)| distance < shown.commands && shown.text.contains(line))
}

//! What `wavetank run` writes for a Markdown page: the outputs into the page, and a report.

use std::collections::BTreeMap;
use std::path::Path;

use artifacts::writer::{self, Audience};
use artifacts::{Written, files};
use diagnostics::PathText;
use page::{Command, Directive, Page, Place, Step};
use private_text::Mask;
use script::PageRun;
use script::page::{Form, Outcome};
use simulation::web::WebError;

use super::error::CommandError;
use super::{page_sources, write_stderr};

/// The doubt about an output that [`PageRun::list_doubtful_differences`] names.
pub(super) const BEHIND_GAP: &str = "the cause may be an earlier command that did not run";

/// Whether a page has neither commands nor statements of a script.
pub(super) fn has_nothing_to_run(text: &str) -> bool {
    let runs = |step: &Step| {
        matches!(
            step,
            Step::Command(_)
                | Step::Directive { directive: Directive::Script(_) | Directive::Expect(_) | Directive::Verify(_), .. }
        )
    };
    Page::parse(text).is_ok_and(|page| !page.steps.iter().any(runs))
}

/// Writes the report and, with `update`, the page; adds what was written to the files of the run.
pub(super) fn write(
    run: &PageRun,
    mask: &Mask,
    path: &Path,
    report: Option<&Path>,
    update: bool,
    written: &mut Written,
) {
    let mut add = |path: &Path, result: Result<bool, CommandError>| match result {
        Ok(true) => written.files.push(path.to_path_buf()),
        Ok(false) => {}
        Err(problem) => written.problems.push(problem.to_string()),
    };
    if let Some(report) = report {
        let result = writer::write(report, run.report(), &Audience::Others(mask.clone()));
        add(report, result.map(|()| true).map_err(CommandError::from));
    }
    if update {
        add(path, write_outputs(run, path));
    }
}

/// Writes the outputs into the page; false if it has them already.
pub(super) fn write_outputs(run: &PageRun, path: &Path) -> Result<bool, CommandError> {
    let cannot = |why: CommandError| why.with_context(format!("cannot update the lesson {}", path.to_text()));
    check_updatable(path)?;
    for (_, command, why) in in_doubt(run) {
        let own = path.to_text();
        let (file, line) = run.page.origins.place(command.line).unwrap_or((&own, command.line));
        write_stderr(&format!(
            "note: {file}:{line}: {why}, so the output stays; delete the old output to have the new one written"
        ));
    }
    if let Some(outputs) = inline_outputs(run) {
        write_stderr(&format!("note: {}: not written: {outputs}", path.to_text()));
    }
    if !run.page.origins.is_empty() {
        let script = super::mix_ups::read_script(path)?;
        let (page, outputs) = with_outputs(run, &script.text).map_err(cannot)?;
        let edits = page::edits(&page, &outputs, &run.list_generated());
        return page_sources::write(&script.folder, &page.origins, &edits, &renamed(&page, run)).map_err(cannot);
    }
    let bytes = files::bytes(path, files::MAX_FILE).map_err(|error| cannot(error.into()))?;
    let text = String::from_utf8(bytes)
        .map_err(|_| cannot(CommandError::user("it is not text in UTF-8; save it as UTF-8")))?;
    // The file is not decoded, because it keeps its byte-order mark and its line ends.
    let (mark, body) = text.split_at(text.len() - text.trim_start_matches('\u{feff}').len());
    let (page, outputs) = with_outputs(run, body).map_err(cannot)?;
    let new = format!("{mark}{}", page::update(&page, &outputs, &run.list_generated()));
    if new == text {
        return Ok(false);
    }
    writer::update(path, new, &Audience::PUBLIC).map(|()| true).map_err(|error| cannot(error.into()))
}

/// The outputs for which the page has no place, and what to do about it, as a phrase.
pub(super) fn inline_outputs(run: &PageRun) -> Option<String> {
    let has_printed = |number: &usize| run.outcomes.get(number).is_some_and(|it| !it.output.trim().is_empty());
    let inline = run.page.commands().enumerate().filter(|(_, command)| command.inline && command.shown.is_none());
    let commands = match inline.filter(|(number, _)| has_printed(number)).count() {
        0 => return None,
        1 => "1 inline command".to_owned(),
        several => format!("{several} inline commands"),
    };
    Some(format!("the output of {commands}; move a command into a code block, and --update writes its output"))
}

/// Checks that outputs can be written into a page.
pub(super) fn check_updatable(path: &Path) -> Result<(), CommandError> {
    match Form::of(&path.to_string_lossy()) {
        Some(Form::AsciiDoc) => Err(CommandError::user(format!(
            "cannot update the lesson {}: --update writes only Markdown",
            path.to_text()
        ))
        .with_hint("`wavetank run LESSON -o FILE` lists the outputs")),
        _ => Ok(()),
    }
}

/// A page with the names of its run, and the outputs that are to be written into it.
fn with_outputs(run: &PageRun, text: &str) -> Result<(Page, Vec<(usize, String)>), CommandError> {
    let parsed = |text: &str| Page::parse(text).map_err(|_| CommandError::user("it has changed during the run"));
    let page = parsed(text)?;
    if !page.commands().map(|command| &command.text).eq(run.page.commands().map(|command| &command.text)) {
        return Err(CommandError::user("it has changed during the run"));
    }
    let names = renamed(&page, run);
    let with_names = |(number, line)| page::translate(line, names.get(&number).copied().unwrap_or_default());
    let page = parsed(&(1..).zip(text.split_inclusive('\n')).map(with_names).collect::<String>())?;
    let unknown: Vec<usize> = in_doubt(run).map(|(number, ..)| number).collect();
    let ran = run.page.commands().enumerate().filter(|(number, command)| {
        let of_block = command.shown.as_ref().map_or(1, |shown| shown.commands.max(1));
        run.has_whole_output(*number, command) && !unknown.iter().any(|at| (*at..at + of_block).contains(number))
    });
    let outputs = ran.filter_map(|(number, _)| Some((number, run.outcomes.get(&number)?.output.clone())));
    Ok((page, outputs.collect()))
}

/// The commands whose output the page shows and the run may be unable to give. The cause may as well be an error, so
/// they count as commands that ran, and `wavetank test` reports them.
fn in_doubt(run: &PageRun) -> impl Iterator<Item = (usize, &Command, &'static str)> {
    let behind_gaps = run.list_doubtful_differences();
    run.page.commands().enumerate().filter_map(move |(number, command)| {
        if behind_gaps.contains(&number) {
            return Some((number, command, BEHIND_GAP));
        }
        let outcome = run.outcomes.get(&number).filter(|outcome| outcome.skipped.is_none())?;
        let block = run.page.commands().skip(number).take_while(|next| next.block == command.block);
        let (after, shown) = block
            .enumerate()
            .find_map(|(after, next)| Some((after, next.shown.as_ref().filter(|it| it.commands.max(1) > after)?)))?;
        let is_silenced = ["2>", "&>", "curl -s", "curl -fs", "wget -q"].iter().any(|how| command.text.contains(how));
        let is_alone = after == 0 && shown.commands <= 1 && shown.text.trim() != "...";
        let is_blank =
            outcome.output.lines().all(|line| line.trim().is_empty() || line.starts_with("command terminated"));
        let why = match describe_missing_url(outcome).or_else(|| lack(command, &outcome.output)) {
            None if is_silenced && is_alone && is_blank => "it hides its errors and printed nothing",
            why => why.filter(|_| lack(command, &format!("{}\n", shown.text)).is_none())?,
        };
        Some((number, command, why))
    })
}

fn describe_missing_url(outcome: &Outcome) -> Option<&'static str> {
    outcome.facts.url_errors.iter().find_map(|error| match error {
        WebError::Changed(_) | WebError::DamagedChecksums(_) => Some("a saved URL has changed"),
        // The server of a saved host answers 404, which a lesson may show on purpose.
        WebError::NotSaved(_) | WebError::NotInRepository(_) if outcome.exit != Some(0) => Some("there is no network"),
        _ => None,
    })
}

/// What the author had and the run lacks, by an output of a command.
fn lack(command: &Command, output: &str) -> Option<&'static str> {
    let has = |parts: &[&str]| parts.iter().any(|part| output.contains(part));
    let is_outside = command.place == Place::Machine && !command.text.contains("kubectl");
    // A host resolves if the run has any of its files.
    let is_unreachable =
        has(&["ould not resolve host", "unable to resolve host", " port 443 after ", ":443... failed"]);
    if has(&[": command not found", ": not found\n", "executable file not found", "\" for \"kubectl\""]) {
        Some("a program was not found")
    } else if is_outside && is_unreachable {
        Some("there is no network")
    } else {
        None
    }
}

/// The lines of the commands in which names of this run were typed instead of the author's, with these names. The page
/// gets them, as the outputs above will have them too.
fn renamed<'a>(page: &Page, run: &'a PageRun) -> page_sources::Renamed<'a> {
    let mut lines = BTreeMap::new();
    for (number, command) in page.commands().enumerate() {
        if let Some(outcome) = run.outcomes.get(&number).filter(|outcome| !outcome.names.is_empty()) {
            let all = (command.line..=command.end).chain(command.repeated.clone());
            lines.extend(all.map(|line| (line, outcome.names.as_slice())));
        }
    }
    lines
}

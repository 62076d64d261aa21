//! What `wavetank run` writes for a Markdown page: the outputs into the page, and a report.

use std::path::Path;

use artifacts::Written;
use page::{Directive, Page, Step};
use script::PageRun;
use wavetank_reports::write_whole;

/// Whether a page has neither commands nor statements of a script.
pub(super) fn has_nothing_to_run(text: &str) -> bool {
    let runs = |step: &Step| {
        matches!(
            step,
            Step::Command(_) | Step::Directive { directive: Directive::Script(_) | Directive::Expect(_), .. }
        )
    };
    Page::parse(text).is_ok_and(|page| !page.steps.iter().any(runs))
}

/// Writes the report and, with `update`, the page; adds what was written to the files of the run.
pub(super) fn write(run: &PageRun, path: &Path, report: Option<&Path>, update: bool, written: &mut Written) {
    let mut add = |path: &Path, result: Result<bool, String>| match result {
        Ok(true) => written.files.push(path.to_path_buf()),
        Ok(false) => {}
        Err(problem) => written.problems.push(problem),
    };
    if let Some(report) = report {
        add(report, write_whole(report, run.report()).map(|()| true).map_err(|error| error.to_string()));
    }
    if update {
        add(path, write_outputs(run, path));
    }
}

/// Writes the outputs into the page; false if it has them already.
pub(super) fn write_outputs(run: &PageRun, path: &Path) -> Result<bool, String> {
    let cannot = |why: &dyn std::fmt::Display| format!("cannot update the page {}: {why}", path.display());
    let bytes = std::fs::read(path).map_err(|error| cannot(&error))?;
    let text = String::from_utf8(bytes).map_err(|_| cannot(&"it is not text in UTF-8; save it as UTF-8"))?;
    let new = updated(run, &text).map_err(|why| cannot(&why))?;
    if new == text {
        return Ok(false);
    }
    write_whole(path, new).map(|()| true).map_err(|error| cannot(&error))
}

/// The text of a page with the outputs of its run; the error is a phrase.
pub(super) fn updated(run: &PageRun, text: &str) -> Result<String, String> {
    let parsed = |text: &str| Page::parse(text).map_err(|_| "it has changed during the run".to_owned());
    let page = parsed(text)?;
    if !page.commands().map(|command| &command.text).eq(run.page.commands().map(|command| &command.text)) {
        return Err("it has changed during the run".to_owned());
    }
    let page = parsed(&with_names(&page, run))?;
    let ran = run.outcomes.iter().filter(|(_, outcome)| outcome.skipped.is_none());
    let outputs: Vec<(usize, String)> = ran.map(|(number, outcome)| (*number, outcome.output.clone())).collect();
    Ok(page::update(&page, &outputs))
}

/// The page with the names of this run in its commands where they were typed instead of the author's: the outputs above
/// will have them, too.
fn with_names(page: &Page, run: &PageRun) -> String {
    let mut lines: Vec<String> = page.text.split_inclusive('\n').map(str::to_owned).collect();
    for (number, command) in page.commands().enumerate() {
        let Some(outcome) = run.outcomes.get(&number).filter(|outcome| !outcome.names.is_empty()) else { continue };
        if page::translate(&command.text, &outcome.names) == command.text {
            continue;
        }
        for line in command.line..=command.end {
            if let Some(line) = lines.get_mut(line.wrapping_sub(1)) {
                *line = page::translate(line, &outcome.names);
            }
        }
    }
    lines.concat()
}

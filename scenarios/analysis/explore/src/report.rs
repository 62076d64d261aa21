//! The result of an exploration as text and JSON.

use std::path::{Path, PathBuf};

use diagnostics::PathText;
use serde_json::{Value, json};
use simulation::number::counted;

use super::shrink::moment;
use super::{Broken, Search, Smallest, Stopped};

/// An expectation that broke, with its scripts.
#[derive(Clone, Debug)]
pub struct FailureReport {
    pub broken: Broken,
    /// The smallest script found, unless that was not asked for.
    pub smallest: Option<Smallest>,
    /// File with the script of the first failing attempt, if it was written.
    pub found_file: Option<PathBuf>,
    /// File with the smallest script, if it was written.
    pub smallest_file: Option<PathBuf>,
}

/// Maximum number of kinds of errors that are listed.
const MAX_ERRORS: usize = 5;

/// The result for people. `flags` are those that the command needs to repeat a run.
pub fn text(search: &Search, findings: &[FailureReport], flags: &str) -> String {
    let mut out = format!("{}: ", counted(search.attempts, "attempt"));
    out += &match findings.len() {
        0 if search.crashed.is_some() => "the simulator crashed\n".to_owned(),
        0 if search.attempts == 0 => "nothing was tried\n".to_owned(),
        0 => "every expectation held\n".to_owned(),
        1 => "1 expectation broke\n".to_owned(),
        count => format!("{count} expectations broke\n"),
    };
    for stopped in search.stopped.iter().take(MAX_ERRORS) {
        let Stopped { message, place, attempts, first } = stopped;
        out += &format!("{} ended early, first attempt {first}: {message}   {place}\n", counted(*attempts, "attempt"));
    }
    for finding in findings {
        out += &format!("\n{}", one(finding, search.attempts, flags));
    }
    out
}

fn one(finding: &FailureReport, attempts: u64, flags: &str) -> String {
    let FailureReport { broken, smallest, found_file, smallest_file } = finding;
    let Broken { expected, place, failure, first, .. } = broken;
    let run = |file: &Path| format!("wavetank run {}{flags}", file.to_text());
    let mut out = format!("✗ {expected}   {place}\n");
    let often = if broken.attempts == attempts { "all".to_owned() } else { broken.attempts.to_string() };
    out += &format!(
        "  broke in {often} of {}, first in attempt {first} at {}",
        counted(attempts, "attempt"),
        moment(failure.at)
    );
    out += &format!("{}\n", failure.message.strip_prefix(expected.as_str()).unwrap_or_default());
    if let Some(file) = found_file {
        out += &format!("  that attempt  {}\n", run(file));
    }
    let Some(smallest) = smallest else { return out };
    if let Some(file) = smallest_file {
        out += &format!("  smallest      {}\n", run(file));
    }
    let lines = counted(smallest.text.lines().count(), "line");
    out += &format!("\n  shrunk to {lines}, after trying {}:\n\n", counted(smallest.scripts, "script"));
    let indented = smallest.text.lines().map(|line| format!("    {line}").trim_end().to_owned() + "\n");
    out += &indented.collect::<String>();
    out
}

/// The result for programs.
pub fn json(script: &str, search: &Search, findings: &[FailureReport]) -> Value {
    let broken = findings.iter().map(|finding| {
        let FailureReport { broken, smallest, found_file, smallest_file } = finding;
        json!({
            "expected": broken.expected,
            "place": broken.place,
            "attempts": broken.attempts,
            "first": broken.first,
            "at": broken.failure.at,
            "message": broken.failure.message,
            "found": found_file,
            "smallest": smallest.as_ref().map(|smallest| json!({
                "file": smallest_file,
                "at": smallest.failure.at,
                "message": smallest.failure.message,
                "scripts": smallest.scripts,
                "text": smallest.text,
            })),
        })
    });
    let stopped = search.stopped.iter().map(|stopped| {
        let Stopped { message, place, attempts, first } = stopped;
        json!({ "message": message, "place": place, "attempts": attempts, "first": first })
    });
    json!({
        "script": script,
        "attempts": search.attempts,
        "broken": broken.collect::<Vec<_>>(),
        "stopped": stopped.collect::<Vec<_>>(),
    })
}

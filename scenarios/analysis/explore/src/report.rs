//! The result of an exploration as text and JSON.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use diagnostics::PathText;
use serde_json::{Value, json};
use simulation::number::counted;

use super::shrink::moment;
use super::{Broken, Incident, Search, Smallest};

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

/// The written scripts of attempts that had an error or a failed command, by the number of the attempt.
pub type AttemptFiles = BTreeMap<u64, PathBuf>;

/// Maximum number of entries of one list that are shown.
pub const MAX_INCIDENTS: usize = 5;

/// The result for people. `flags` are those that the command needs to repeat a run.
pub fn text(search: &Search, findings: &[FailureReport], files: &AttemptFiles, flags: &str) -> String {
    let mut out = format!("{}: {}\n", counted(search.attempts, "attempt"), summarise(search));
    for finding in findings {
        out += &format!("\n{}", one(finding, search.attempts, flags));
    }

    for incident in search.stopped.iter().take(MAX_INCIDENTS) {
        let command = files.get(&incident.first).map(|file| format!("wavetank run {}{flags}", file.to_text()));
        out += &describe_incident("stopped the script", incident, search.attempts, command);
    }
    for incident in search.failed_commands.iter().take(MAX_INCIDENTS) {
        // `run` passes with a failed command. Without --seed, `test` would take the `seeds` of wavetank.toml.
        let seed = incident.seed.map_or_else(String::new, |seed| format!(" --seed {seed}"));
        let command = files.get(&incident.first).map(|file| format!("wavetank test {}{seed}{flags}", file.to_text()));
        out += &describe_incident("failed", incident, search.attempts, command);
    }
    let without_effect = search.list_steps_without_effect();
    if !without_effect.is_empty() {
        out += &format!("\n{}", script::describe_mistakes("✗ ", &without_effect));
    }

    if search.count_set_aside() > 0 {
        out += "\nset aside, because moving a fault may be the only cause:\n";
        out += &list_set_aside("broke", &search.set_aside);
        out += &list_set_aside("stopped the script", &search.errors_set_aside);
    }
    let gap = if out.lines().count() > 1 { "\n" } else { "" };
    format!("{out}{gap}{}, {} set aside\n", describe_moves(search), counted(search.count_set_aside(), "failure"))
}

/// `command` repeats the first attempt with the incident.
fn describe_incident(what: &str, incident: &Incident, all: u64, command: Option<String>) -> String {
    let Incident { message, place, attempts, first, .. } = incident;
    let all = counted(all, "attempt");
    let repeat = command.map_or_else(String::new, |command| format!("  that attempt  {command}\n"));
    format!("\n✗ {message}   {place}\n  {what} in {attempts} of {all}, first in attempt {first}\n{repeat}")
}

fn summarise(search: &Search) -> String {
    let mut parts = Vec::new();
    if search.crashed.is_some() {
        parts.push("the simulator crashed".to_owned());
    } else if !search.stopped.is_empty() {
        parts.push(format!("{} stopped the script", counted(search.stopped.len(), "error")));
    }
    if !search.broken.is_empty() {
        parts.push(format!("{} broke", counted(search.broken.len(), "expectation")));
    }
    let mistakes = search.failed_commands.len() + search.list_steps_without_effect().len();
    if mistakes > 0 {
        parts.push(format!("the script has {}", counted(mistakes, "mistake")));
    }

    if !parts.is_empty() {
        parts.join(", ")
    } else if search.attempts == 0 {
        "nothing was tried".to_owned()
    } else if search.count_set_aside() > 0 {
        "passed, but some failures were set aside".to_owned()
    } else {
        "every expectation held".to_owned()
    }
}

fn list_set_aside(what: &str, incidents: &[Incident]) -> String {
    let mut out = String::new();
    for Incident { message, place, attempts, .. } in incidents.iter().take(MAX_INCIDENTS) {
        let message = message.lines().next().unwrap_or("");
        out += &format!("  {what} in {}: {message}   {place}\n", counted(*attempts, "attempt"));
    }
    if incidents.len() > MAX_INCIDENTS {
        out += &format!("  and {} more; --json lists all\n", incidents.len() - MAX_INCIDENTS);
    }
    out
}

fn describe_moves(search: &Search) -> String {
    let moved = search.count_moved_faults();
    let faults = counted(search.faults, "fault");
    let faults = if moved == search.faults { faults } else { format!("{moved} of {faults}") };
    match search.attempts_with_moves {
        0 => format!("{faults} moved"),
        attempts => format!("{faults} moved in {}", counted(attempts, "attempt")),
    }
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
    let lines = counted(smallest.texts.script.lines().count(), "line");
    out += &format!("\n  shrunk to {lines}, after trying {}:\n\n", counted(smallest.scripts, "script"));
    let indented = smallest.texts.script.lines().map(|line| format!("    {line}").trim_end().to_owned() + "\n");
    out += &indented.collect::<String>();
    out
}

/// The result for programs.
pub fn json(script: &str, search: &Search, findings: &[FailureReport], files: &AttemptFiles) -> Value {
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
                "text": smallest.texts.script,
            })),
        })
    });
    let describe = |incidents: &[Incident], files: &AttemptFiles| -> Vec<Value> {
        let one = |Incident { message, place, attempts, first, .. }: &Incident| {
            let found = files.get(first);
            json!({ "message": message, "place": place, "attempts": attempts, "first": first, "found": found })
        };
        incidents.iter().map(one).collect()
    };
    json!({
        "script": script,
        "passed": search.has_passed(),
        "attempts": search.attempts,
        "crashed": search.crashed.is_some(),
        "broken": broken.collect::<Vec<_>>(),
        "stopped": describe(&search.stopped, files),
        "failed_commands": describe(&search.failed_commands, files),
        "without_effect": search.list_steps_without_effect(),
        "faults": {
            "found": search.faults,
            "moved": search.count_moved_faults(),
            "attempts": search.attempts_with_moves,
        },
        "set_aside": {
            "failures": search.count_set_aside(),
            "broken": describe(&search.set_aside, &AttemptFiles::new()),
            "stopped": describe(&search.errors_set_aside, &AttemptFiles::new()),
        },
    })
}

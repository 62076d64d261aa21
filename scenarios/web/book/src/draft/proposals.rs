//! The rules that may fix a lesson without hiding a failure.

use artifacts::lesson::{Command, Lesson};
use script::page::causes::{Prerequisite, Remedy};

use super::{Table, quote};
use crate::attempt::Attempt;
use crate::findings::{groups, short};

pub(super) struct Proposal {
    pub table: Table,
    /// The problem that it answers, with its place.
    pub reason: String,
}

/// The rules that the causes of a lesson's failures name.
pub(super) fn list_remedies(lesson: &Lesson) -> Vec<Proposal> {
    let mut proposals = Vec::new();
    for group in groups(lesson) {
        let remedies = group.findings.iter().filter_map(|finding| finding.cause()?.remedy.as_ref());
        let reason = format!("{}: {}", group.place(lesson), short(&group.cause.text));
        let rules = remedies.filter_map(write_rule);
        proposals.extend(rules.map(|keys| Proposal { table: Table::Rule(keys), reason: reason.clone() }));
    }
    proposals
}

/// A set-up for each command that a sentence above a problem names. Most are only examples, so they need a trial.
pub(super) fn list_prerequisites(attempt: &Attempt, path: &str) -> Vec<Proposal> {
    // A manifest or a script may create anything. Any other command has to name what a later command misses.
    let may_help = |Prerequisite { line, command, .. }: &&Prerequisite| {
        let names = Vec::from_iter(command.split_whitespace().skip(2));
        let misses_name = |problem: &Command| {
            let mut statuses = problem.details.facts.list_refusals().map(|refusal| &refusal.status);
            statuses.any(|status| status.is_not_found() && names.contains(&status.details.name.as_str()))
        };
        let asked = simulation::commands::describe_kubectl(command);
        let has_files = asked.iter().any(|it| it.has("filename") || it.has("kustomize"));
        let is_opaque = !command.starts_with("kubectl ") || has_files;
        let mut later = attempt.list_problems().filter(|problem| problem.line > *line);
        later.any(|problem| is_opaque || misses_name(problem))
    };
    let propose = |Prerequisite { command, heading, .. }: &Prerequisite| {
        // A set-up runs in the project's folder, and the reader works in the lesson's.
        let folder = path.rsplit_once('/').and_then(|(folder, _)| shlex::try_quote(folder).ok());
        let setup = folder.map_or_else(|| command.clone(), |folder| format!("cd {folder} && {command}"));
        let heading: String = heading.iter().map(|heading| format!("heading = {}\n", quote(heading))).collect();
        let reason = format!("{path}: a sentence names this command, and later commands need it");
        Proposal { table: Table::Rule(format!("{heading}setup = {}", quote(&setup))), reason }
    };
    attempt.prerequisites.iter().filter(may_help).map(propose).collect()
}

/// `None` if only the author can decide for the remedy, or if it is not about one lesson alone.
pub(super) fn write_rule(remedy: &Remedy) -> Option<String> {
    Some(match remedy {
        Remedy::Last { heading } => format!("heading = {}\nrun = \"last\"", quote(heading)),
        Remedy::Fork { heading, setup } => {
            let setup: String = setup.iter().map(|setup| format!("setup = {}", quote(setup))).collect();
            format!("heading = {}\nrun = \"fork\"\n{setup}", quote(heading))
        }
        Remedy::Background { command } => format!("command = {}\nrun = \"background\"", quote(command)),
        Remedy::Setup { command } => format!("setup = {}", quote(command)),
        Remedy::Wait { command, seconds } => format!("command = {}\nsetup = \"sleep {seconds}\"", quote(command)),
        Remedy::Continue { .. }
        | Remedy::Correct { .. }
        | Remedy::Fails { .. }
        | Remedy::Image { .. }
        | Remedy::Show { .. }
        | Remedy::Value { .. } => return None,
    })
}

//! Which commands of a page depend on something that is not simulated. What they print is not what a reader sees, so it
//! is neither compared with the page nor written into it.

use std::collections::BTreeMap;

use container_data::{Notice, NoticeKind};
use page::{Command, Place};
use simulation::session::workstation::{CommandFacts, FileWrite};

use super::paths::{is_name_of, strip_folder};
use super::{LeftOut, Outcome};

/// Variables, with their `$`, and the paths of files that such commands have filled, with the reasons.
#[derive(Clone, Default)]
pub(crate) struct Unsimulated(BTreeMap<String, LeftOut>);

impl Unsimulated {
    /// Why the output of a command is not a reader's. `own` is the reason if its own programs lack something.
    pub fn reason(&mut self, command: &Command, facts: &CommandFacts, own: Option<LeftOut>) -> Option<LeftOut> {
        let mut files = Vec::from_iter(facts.written.keys().map(String::as_str));
        files.extend(list_redirections_in_container(command));
        // A bare word means a file only if the writer has used it too: `kubectl config` does not name `.kube/config`.
        let bare_names = facts.written.keys().map(|path| strip_folder(path)).filter(|name| !name.contains('.'));
        files.extend(bare_names.filter(|name| words(&command.text).any(|word| word == *name)));

        let is_replaced = |path: &str| {
            files.contains(&path)
                && !facts.written.iter().any(|(own, write)| *write == FileWrite::Edit && is_name_of(path, own))
        };
        let read = list_read(&command.text);
        let is_read = |path: &str| read.iter().any(|word| names_path(word, path));
        let inherited = self.0.iter().find(|(path, _)| is_read(path) && !is_replaced(path));
        let reason = own.or_else(|| inherited.map(|(_, reason)| reason.clone()));

        let mut variables = assigned(&command.text);
        // The exit code is a variable that every command computes.
        variables.push(("?", true));
        let variables = variables.into_iter().map(|(name, is_computed)| (format!("${name}"), is_computed));
        for (name, is_computed) in variables.chain(files.into_iter().map(|file| (file.to_owned(), true))) {
            match reason.clone().filter(|_| is_computed) {
                Some(reason) => self.0.insert(name, reason),
                None => self.0.remove(&name),
            };
        }
        reason
    }
}

/// The reason if a part of a program that a command has called is not simulated. A notice that the page itself shows
/// is what the author expects.
pub(crate) fn find_lack(command: &Command, outcome: &Outcome) -> Option<LeftOut> {
    let shown = command.shown.as_ref().map(|shown| shown.text.as_str());
    let notices = &outcome.facts.notices;
    let counts = |notice: &Notice| match notice.kind {
        _ if shown.is_some_and(|shown| shown.contains(&notice.text)) => false,
        NoticeKind::Feature => true,
        // A page that shows no reply needs no more than some answer.
        NoticeKind::StandIn => shown.is_some(),
        _ => false,
    };
    // The lack has not reached the output, as when a page shows only the status of a reply.
    let is_as_shown = || {
        !notices.iter().any(|notice| outcome.output.contains(&notice.text))
            && shown.is_some_and(|shown| page::distance(shown, &outcome.output) == 0)
    };
    (notices.iter().any(counts) && !is_as_shown()).then_some(LeftOut::NotSimulated(None))
}

fn names_path(word: &str, path: &str) -> bool {
    word == path || word.contains(['.', '/']) && strip_folder(word) == strip_folder(path) && is_name_of(word, path)
}

/// The files and variables that a command may read. Only its first call sees the exit code of the previous command.
fn list_read(text: &str) -> Vec<String> {
    const EXIT_CODE: &str = "$?";
    let files = words(text).filter(|word| *word != EXIT_CODE);
    let mut names = Vec::from_iter(files.map(str::to_owned).chain(variables_read(text)));
    if text.split([';', '&', '|', '\n']).next().is_some_and(|call| call.contains(EXIT_CODE)) {
        names.push(EXIT_CODE.to_owned());
    }
    names
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| c.is_whitespace() || "\"'`=;()<>|&".contains(c));
    words.map(|word| word.trim_start_matches("./")).filter(|word| !word.is_empty())
}

fn is_in_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

pub(super) fn variables_read(text: &str) -> impl Iterator<Item = String> {
    let names =
        text.split('$').skip(1).filter_map(|rest| rest.trim_start_matches('{').split(|c| !is_in_name(c)).next());
    names.map(|name| format!("${name}"))
}

/// The variables that a command sets, and whether it computes the value or chooses it by a condition.
fn assigned(text: &str) -> Vec<(&str, bool)> {
    let assignments = text.split([' ', '\t', '\n', ';']).filter_map(|word| word.split_once('='));
    let named = assignments.filter(|(name, _)| !name.is_empty() && name.chars().all(is_in_name));
    let has_condition = text.contains("||") || matches!(words(text).next(), Some("if" | "case"));
    named.map(|(name, value)| (name, has_condition || value.contains(['$', '`']))).collect()
}

/// The files behind `>` in a command for a container, whose shell keeps no journal.
fn list_redirections_in_container(command: &Command) -> Vec<&str> {
    let inside = match command.place {
        Place::Container => command.text.as_str(),
        // A `>` outside of the quotes of `sh -c '…'` is for the reader's own shell.
        _ if command.text.ends_with(['"', '\'']) => command.text.split_once(" -- ").map_or("", |(_, inside)| inside),
        _ => "",
    };
    let targets = inside.split('>').skip(1).filter(|rest| !rest.starts_with('&'));
    targets.filter_map(|rest| words(rest).next()).filter(|file| !file.starts_with("/dev/")).collect()
}

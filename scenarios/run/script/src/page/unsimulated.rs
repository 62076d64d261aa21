//! Which commands of a page depend on something that is not simulated. What they print is not what a reader sees, so it
//! is neither compared with the page nor written into it.

use std::collections::BTreeMap;

use container_data::{Notice, NoticeKind};
use page::Command;

use super::{LeftOut, Outcome};

/// Variables, with their `$`, and files that such commands have filled, with the reasons.
#[derive(Clone, Default)]
pub(crate) struct Unsimulated(BTreeMap<String, LeftOut>);

impl Unsimulated {
    /// Why the output of a command is not a reader's. `own` is the reason if its own programs lack something.
    pub fn reason(&mut self, command: &Command, own: Option<LeftOut>) -> Option<LeftOut> {
        let files = written(&command.text);
        let reason = own.or_else(|| list_read(&command.text, &files).iter().find_map(|name| self.0.get(name).cloned()));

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

/// The files and variables that a command may read. Only its first call sees the exit code of the previous command.
fn list_read(text: &str, written: &[&str]) -> Vec<String> {
    const EXIT_CODE: &str = "$?";
    let files = words(text).filter(|word| !written.contains(word) && *word != EXIT_CODE);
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

/// The files into which a command writes its output, or copies another file.
pub(super) fn written(text: &str) -> Vec<&str> {
    let end = text.match_indices('\n').map(|(at, _)| at).find(|at| !text[..*at].ends_with('\\'));
    let first = &text[..end.unwrap_or(text.len())];
    let redirected = first.match_indices('>').filter(|(at, _)| !first[..*at].ends_with('2'));
    let rests = redirected.map(|(at, _)| &first[at + 1..]).chain(first.split("tee ").skip(1));
    let files =
        rests.filter(|rest| !rest.starts_with('&')).filter_map(|rest| words(rest).find(|it| !it.starts_with('-')));
    let copy = if matches!(words(first).next(), Some("cp" | "mv")) { words(first).last() } else { None };
    files.chain(copy).filter(|file| !file.starts_with("/dev/")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_and_files_pass_the_reason_on_until_they_are_filled_again() {
        let mut known = Unsimulated::default();
        for (text, missing, depends) in [
            ("export V=$(helm version) W=1", Some("helm"), true),
            ("echo \"v${V}\" 2>&1 | tee -a ./v.txt", None, true),
            ("echo $W $VV", None, false),
            ("cat v.txt >/dev/null", None, true),
            ("cp v.txt w.txt", None, true),
            ("wc -l w.txt", None, true),
            ("if helm version; then H=yes; else H=no; fi", Some("helm"), true),
            ("echo $H", None, true),
            ("echo $?", None, true),
            ("true; echo $?", None, false),
            ("V=1; date > v.txt", None, false),
            ("echo $V; cat v.txt /dev/null", None, false),
        ] {
            let command = Command { text: text.to_owned(), ..Command::default() };
            let reason = known.reason(&command, missing.map(LeftOut::program));
            assert_eq!(reason, depends.then(|| LeftOut::program("helm")), "{text}");
        }
    }
}

//! Whether lines below a command are surely its output. In a script without prompts they may as well be typed: calls of
//! programs that aren't known here, or notes of the author.

use std::collections::BTreeMap;

use crate::compare;

/// What kubectl reports of an object: `pod/web created`.
const DONE: &[&str] = &[
    "annotated",
    "approved",
    "autoscaled",
    "configured",
    "cordoned",
    "created",
    "deleted",
    "drained",
    "edited",
    "evicted",
    "exposed",
    "labeled",
    "met",
    "patched",
    "paused",
    "replaced",
    "restarted",
    "resumed",
    "rolled",
    "scaled",
    "tainted",
    "unchanged",
    "uncordoned",
    "unlabeled",
    "untainted",
    "updated",
];

/// Beginnings of messages that kubectl prints instead of objects.
const MESSAGES: &[&str] = &["Error from server", "No resources found", "Waiting for "];

/// Whether `shown` is surely an output of a command that has `printed` these lines now. Numbers, ages and generated
/// names may differ.
pub(crate) fn is_output(shown: &[&str], printed: &[&str]) -> bool {
    let doubtful = doubtful(shown);
    if doubtful.is_empty() {
        return true;
    }
    let mut left: BTreeMap<String, usize> = BTreeMap::new();
    for line in printed {
        *left.entry(form(line)).or_default() += 1;
    }
    doubtful.into_iter().all(|line| match left.get_mut(&form(line)) {
        Some(count) if *count > 0 => {
            *count -= 1;
            true
        }
        _ => false,
    })
}

/// The lines that have no form in which only programs write. Comments are among them.
pub(crate) fn doubtful<'a>(lines: &[&'a str]) -> Vec<&'a str> {
    let mut above = Above::default();
    lines.iter().copied().filter(|line| !above.confirms(line)).collect()
}

/// The lines from the first one that is neither blank nor a comment.
pub(crate) fn below_comments<'b, 'a>(lines: &'b [&'a str]) -> &'b [&'a str] {
    let comments = lines.iter().take_while(|line| line.is_empty() || is_comment(line)).count();
    &lines[comments..]
}

/// Whether a line is one with which only an output of kubectl begins.
pub(crate) fn is_of_kubectl(line: &str) -> bool {
    is_report(line) && !line.contains(" -") && !line.contains(".sh ")
        || line.starts_with("NAME") && line.contains("  ") && is_heading(line)
        || MESSAGES.iter().any(|message| line.starts_with(message))
}

pub(crate) fn is_comment(line: &str) -> bool {
    line.trim_start().starts_with('#')
}

/// What the lines above say about the next one.
#[derive(Default)]
struct Above {
    /// Number of columns of the table that has begun; 0 outside of tables.
    columns: usize,
    /// Whether there was a field, to which indented lines may belong.
    fields: bool,
}

impl Above {
    /// Whether a line is surely printed.
    fn confirms(&mut self, line: &str) -> bool {
        if line.is_empty() {
            self.columns = 0;
        }
        if !line.contains(char::is_alphanumeric) {
            return true;
        }
        if is_comment(line) {
            return false;
        }
        let columns = line.trim().split("  ").filter(|cell| !cell.is_empty()).count();
        if is_heading(line) && (columns > 1 || line == "NAME") {
            self.columns = columns;
            return true;
        }
        let field = is_field(line.trim());
        self.fields |= field;
        let typed = [" #", " --", " |", "&&", ";", "$"].iter().any(|sign| line.contains(sign));
        field
            || self.fields && line.starts_with("  ")
            || !typed && (self.columns > 1 && columns > 1 || is_report(line))
            || MESSAGES.iter().any(|message| line.starts_with(message))
    }
}

/// `NAME   READY`
fn is_heading(line: &str) -> bool {
    line.contains(|c: char| c.is_ascii_uppercase())
        && line.chars().all(|c| c.is_ascii_uppercase() || c.is_ascii_digit() || "()-_/% \t".contains(c))
}

/// `name: web`, `Start Time: …`, `- web`, `{"kind": …`
fn is_field(line: &str) -> bool {
    let key = line.split_once(": ").or_else(|| line.split_once(":\t")).map(|(key, _)| key);
    let key = key.or_else(|| line.strip_suffix(':')).unwrap_or_default();
    let capital = |word: &str| word.starts_with(|c: char| c.is_ascii_uppercase());
    !key.is_empty() && (!key.contains(' ') || key.split(' ').all(capital))
        || line.starts_with("- ")
        || line.starts_with("{\"")
}

/// `deployment.apps/web created`, `pod "web" deleted from default namespace`
fn is_report(line: &str) -> bool {
    let mut words = line.split(' ');
    let object = words.next().and_then(|word| word.split_once('/')).is_some_and(|(kind, name)| {
        !name.is_empty() && kind.starts_with(|c: char| c.is_ascii_lowercase()) && !name.contains('/')
    });
    let quoted = words.clone().next().is_some_and(|word| word.starts_with('"'));
    (object || quoted) && words.any(|word| DONE.contains(&word))
}

/// A line without what differs from run to run.
fn form(line: &str) -> String {
    let mut form = String::with_capacity(line.len());
    for c in compare::outline(line).split_whitespace().flat_map(|word| word.chars().chain([' '])) {
        let number = c.is_ascii_digit();
        if !number || !form.ends_with('0') {
            form.push(if number { '0' } else { c });
        }
    }
    form
}

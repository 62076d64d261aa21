//! Whether a line without a prompt is typed or printed.

use crate::programs::{ALONE, WORDS, assignment, defines_function, is_known, is_sentence, is_table_row};
use crate::vocabulary::Vocabulary;

/// What a line looks like.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Likeness {
    /// The call of a known program.
    Typed,
    /// A call or a word of an output: the lines around it decide.
    Either,
    Printed,
}

/// Words that begin a command of several parts, with one of the parts that must follow.
const COMPOUND: &[(&str, &str)] =
    &[("case", " in"), ("for", " in "), ("if", " "), ("select", " in "), ("until", " "), ("while", " ")];

/// Whether a line is a command on any page.
pub fn is_known_call(line: &str) -> bool {
    assignment(line).is_some() || judge(line, &Vocabulary::new("")) == Likeness::Typed
}

/// Judges a line without a prompt.
pub(crate) fn judge(line: &str, vocabulary: &Vocabulary<'_>) -> Likeness {
    let line = line.trim();
    if let Some(arguments) = vocabulary.arguments(line) {
        // Objects may have the name as well.
        return if arguments.starts_with("  ") { Likeness::Either } else { Likeness::Typed };
    }
    if defines_function(line) {
        return Likeness::Typed;
    }
    let begins_as_call = line.starts_with(|c: char| c.is_ascii_alphabetic() || matches!(c, '.' | '/' | '_' | '~'));
    if !begins_as_call || !line.contains(char::is_alphanumeric) {
        return Likeness::Printed;
    }
    if let Some((name, value)) = assignment(line) {
        // `env` prints lines of this form. They are typed if the page uses the variable.
        return match calls(value) {
            Some(rest) => judge(rest, vocabulary),
            None if substitutes(value) => Likeness::Typed,
            None if !vocabulary.variables.contains(name) => Likeness::Printed,
            None if value.starts_with(['"', '\'', '`']) || value.starts_with("$(") => Likeness::Typed,
            None => Likeness::Either,
        };
    }
    let (word, rest) = line.split_once([' ', '\t', ';', '|']).unwrap_or((line, ""));
    if let Some((_, part)) = COMPOUND.iter().find(|(name, _)| *name == word) {
        let ends = line.contains(';') || line.ends_with(['\\', '"']) || *part != " ";
        return if ends && line.contains(part) { Likeness::Typed } else { Likeness::Either };
    }
    if word.starts_with("./") || word.starts_with("~/") || word.starts_with("/usr/") || word.starts_with("/bin/") {
        return Likeness::Typed;
    }
    let useful = !rest.trim().is_empty() || ALONE.contains(&word);
    // An object or a resource may have the name of a program, as `jobs` has. kubectl puts three blanks between columns.
    let has_columns = rest.starts_with("  ") && rest.trim().contains("   ");
    if is_known(word) && useful && !is_sentence(line) && !has_columns {
        Likeness::Typed
    } else if WORDS.binary_search(&word).is_ok() && useful && !is_table_row(line) {
        Likeness::Either
    } else {
        Likeness::Printed
    }
}

/// The command behind the value of an assignment: `kubectl version` in `K=v kubectl version`.
fn calls(value: &str) -> Option<&str> {
    if value.starts_with(['"', '\'']) {
        // Logs have quoted values too, and further words behind them.
        let rest = value[1..].split_once(&value[..1])?.1.strip_prefix(' ')?.trim_start();
        return rest.split(' ').next().is_some_and(is_known).then_some(rest);
    }

    let plain = !value.starts_with(['`', '$']);
    let (_, rest) = value.split_once(' ').filter(|_| plain)?;
    let rest = rest.trim_start();
    (!rest.is_empty() && !rest.starts_with(['#', '&', ';'])).then_some(rest)
}

/// Whether a value is the output of a program. `$(NAME)` may also be a reference that Kubernetes has left as it is.
fn substitutes(value: &str) -> bool {
    let inside = value.trim_start_matches(['"', '(']).strip_prefix("$(").unwrap_or_default();
    let program = inside.trim_start().split([' ', ')']).next().unwrap_or_default();
    is_known(program) || WORDS.binary_search(&program).is_ok()
}

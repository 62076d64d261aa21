//! POSIX regular expressions for the crate regex.
//!
//! In basic expressions a backslash makes `+`, `?`, `|`, `(`, `)`, `{` and `}` special instead of plain, a class in
//! brackets has no escapes, and a character that cannot be meant as an operator stands for itself.
//! Left out, with an error: references to groups in a pattern (`\(a\)\1`).
//! Left out, in the limits as "the first alternative that fits": POSIX's choice of the longest one, which changes the
//! extent of a match, not whether there is one.

use regex::bytes::{Regex, RegexBuilder};

/// How an expression is written.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Syntax {
    pub extended: bool,
    pub ignore_case: bool,
    /// `\n` and `\t` are a line break and a tab, also in classes, as in `sed` and `awk`.
    pub escapes: bool,
    /// `^` and `$` match at line breaks, too.
    pub multi_line: bool,
}

/// Compiles an expression; the error is a sentence.
pub(super) fn compile(text: &str, syntax: Syntax) -> Result<Regex, String> {
    let expression = RegexBuilder::new(&translated(text, syntax))
        .case_insensitive(syntax.ignore_case)
        .dot_matches_new_line(true)
        .multi_line(syntax.multi_line)
        .build();
    // The last line says what is wrong; those before show where.
    expression.map_err(|error| {
        let text = error.to_string();
        let why = text.lines().last().unwrap_or_default();
        why.strip_prefix("error: ").unwrap_or(why).to_owned()
    })
}

fn translated(text: &str, syntax: Syntax) -> String {
    let extended = syntax.extended;
    let mut out = String::with_capacity(text.len() + 8);
    let mut rest = text;
    // At the beginning of the expression, a group or a branch.
    let mut begins = true;
    while let Some(c) = rest.chars().next() {
        rest = &rest[c.len_utf8()..];
        let escaped = if c == '\\' { rest.chars().next() } else { None };
        let sign = escaped.unwrap_or(c);
        rest = &rest[escaped.map_or(0, char::len_utf8)..];
        let special = match sign {
            '+' | '?' | '|' | '(' | ')' | '{' | '}' => escaped.is_some() != extended,
            _ => escaped.is_none(),
        };
        let operator = special
            && match sign {
                '*' => !begins,
                '^' => extended || begins,
                '$' => extended || ends(rest),
                '{' => !begins && is_interval(rest),
                _ => true,
            };
        match sign {
            '[' if operator => rest = class(&mut out, rest, syntax.escapes),
            '\\' if escaped.is_none() => out.push('\\'),
            'n' | 't' | 'f' | 'r' | 'v' if escaped.is_some() && syntax.escapes => out.extend(['\\', sign]),
            'w' | 'W' | 's' | 'S' | 'd' | 'D' | 'b' | 'B' | '<' | '>' | '0'..='9' if escaped.is_some() => {
                out.extend(['\\', sign]);
            }
            '`' if escaped.is_some() => out.push_str("\\A"),
            '\'' if escaped.is_some() => out.push_str("\\z"),
            _ if operator => out.push(sign),
            _ => out.push_str(&regex::escape(sign.encode_utf8(&mut [0; 4]))),
        }
        begins = operator && matches!(sign, '(' | '|' | '^');
    }
    out
}

/// Whether a basic expression, a group or a branch of it ends here.
fn ends(rest: &str) -> bool {
    rest.is_empty() || rest.starts_with("\\)") || rest.starts_with("\\|")
}

/// Whether `{` is followed by a number of repetitions.
fn is_interval(rest: &str) -> bool {
    let end = rest.find(|c: char| c != ',' && !c.is_ascii_digit()).unwrap_or(rest.len());
    rest.starts_with(|c: char| c.is_ascii_digit()) && rest[end..].trim_start_matches('\\').starts_with('}')
}

/// Translates what follows `[` up to its end; returns what follows that.
fn class<'a>(out: &mut String, text: &'a str, escapes: bool) -> &'a str {
    out.push('[');
    let mut rest = text;
    if let Some(after) = rest.strip_prefix('^') {
        out.push('^');
        rest = after;
    }
    let mut first = true;
    while let Some(c) = rest.chars().next() {
        if let Some((name, after)) = rest.strip_prefix("[:").and_then(|named| named.split_once(":]")) {
            out.push_str(&format!("[:{name}:]"));
            (rest, first) = (after, false);
            continue;
        }
        rest = &rest[c.len_utf8()..];
        match c {
            ']' if !first => {
                out.push(']');
                break;
            }
            '\\' if escapes && rest.starts_with(['n', 't', 'r', 'f', 'v', '\\', ']', '/', '"']) => {
                let sign = rest.chars().next().unwrap_or('\\');
                rest = &rest[sign.len_utf8()..];
                out.extend(if matches!(sign, '/' | '"') { vec![sign] } else { vec!['\\', sign] });
            }
            // Escapes and the operators of sets are regex's own.
            '[' | ']' | '\\' | '&' | '~' => out.extend(['\\', c]),
            c => out.push(c),
        }
        first = false;
    }
    rest
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(pattern: &str, extended: bool, text: &str) -> Option<String> {
        let pattern = compile(pattern, Syntax { extended, ..Syntax::default() }).expect(pattern);
        pattern.find(text.as_bytes()).map(|found| String::from_utf8_lossy(found.as_bytes()).into_owned())
    }

    #[test]
    fn extended_expressions_find_what_grep_finds() {
        for (pattern, text, expected) in [
            ("{\"revision\":4{1}", "{\"revision\":42,", Some("{\"revision\":4")),
            ("^a.c$", "abc", Some("abc")),
            ("(ab)+c", "xababc", Some("ababc")),
            ("a|bc", "xbc", Some("bc")),
            ("[]\\[&&a]+", "x]\\[&ab", Some("]\\[&a")),
            ("[[:digit:].]+", "a1.2", Some("1.2")),
            ("\\.é\\é", "a.éé", Some(".éé")),
            ("\\<a", "ba a", Some("a")),
        ] {
            assert_eq!(found(pattern, true, text).as_deref(), expected, "{pattern} in {text}");
        }
    }

    #[test]
    fn basic_expressions_mark_their_operators() {
        for (pattern, text, expected) in [
            ("a+\\(b\\|c\\)", "a+c", Some("a+c")),
            ("x\\{2\\}", "xxx", Some("xx")),
            ("*a*", "b*aa", Some("*aa")),
            ("a^b$c", "a^b$c", Some("a^b$c")),
            ("\\(^a$\\)", "a", Some("a")),
            ("{(?|)}", "{(?|)}", Some("{(?|)}")),
        ] {
            assert_eq!(found(pattern, false, text).as_deref(), expected, "{pattern} in {text}");
        }
    }

    #[test]
    fn errors_are_named_in_a_line() {
        let error = |text, extended| compile(text, Syntax { extended, ..Syntax::default() }).expect_err(text);
        assert_eq!(error("(a", true), "unclosed group");
        assert_eq!(error("\\(a\\)\\1", false), "backreferences are not supported");
    }
}

//! Splits a script into tokens, and finds the statements, blocks and lists in them.
//!
//! Only as much of Rhai's syntax is known as a script can be cut by: strings, brackets, commas, statements. Whatever is
//! cut wrongly does not compile, and is then rejected like any other change that does not help.

use std::ops::Range;
use std::sync::Arc;

/// Line and column, in characters, from 1; both are 0 for what was not in the text.
pub(super) type Spot = (usize, usize);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Token {
    pub text: Arc<str>,
    /// Whether white space or a comment comes before it.
    pub spaced: bool,
    /// Place in the text.
    pub spot: Spot,
    /// Offset in the text. [bytes]
    pub at: usize,
}

/// Operators of several characters, longer ones first.
const SIGNS: [&str; 26] = [
    "..=", "<<=", ">>=", "**=", "=>", "==", "!=", "<=", ">=", "&&", "||", "??", "?.", "?[", "::", "..", "+=", "-=",
    "*=", "/=", "%=", "|=", "&=", "^=", "<<", ">>",
];
/// What opens a group.
const OPEN: [&str; 5] = ["(", "[", "?[", "{", "#{"];

impl Token {
    /// A token that is not in the text.
    pub fn new(text: &str, spaced: bool) -> Self {
        Token { text: text.into(), spaced, spot: (0, 0), at: 0 }
    }

    pub fn is(&self, text: &str) -> bool {
        *self.text == *text
    }

    pub fn is_word(&self) -> bool {
        self.text.starts_with(|c: char| c.is_alphabetic() || c == '_')
    }

    pub fn is_number(&self) -> bool {
        self.text.starts_with(|c: char| c.is_ascii_digit())
    }

    /// The content of a string in double quotes or backticks that has no escapes and no values in it.
    pub fn plain_text(&self) -> Option<&str> {
        let quote = self.text.chars().next().filter(|c| matches!(c, '"' | '`'))?;
        let inner = self.text.strip_prefix(quote)?.strip_suffix(quote)?;
        (!inner.contains(['\\', '"', '`', '\n']) && !inner.contains("${")).then_some(inner)
    }

    pub fn opens(&self) -> bool {
        OPEN.contains(&&*self.text)
    }

    pub fn closes(&self) -> bool {
        matches!(&*self.text, ")" | "]" | "}")
    }

    /// End in the text. [bytes]
    pub fn end(&self) -> usize {
        self.at + self.text.len()
    }
}

/// The tokens of a text, without comments.
pub(super) fn tokens(text: &str) -> Vec<Token> {
    let mut found = Vec::new();
    let mut at = 0;
    let mut spaced = false;
    let mut spot = (1, 1);
    while let Some(first) = text[at..].chars().next() {
        let rest = &text[at..];
        let blank = first.is_whitespace() || rest.starts_with("//") || rest.starts_with("/*");
        let length = if blank { blank_length(rest) } else { length(rest) };
        let piece = &rest[..length];
        if !blank {
            found.push(Token { text: piece.into(), spaced, spot, at });
        }
        spaced = blank;
        spot = match piece.rfind('\n') {
            Some(last) => (spot.0 + piece.matches('\n').count(), piece[last + 1..].chars().count() + 1),
            None => (spot.0, spot.1 + piece.chars().count()),
        };
        at += length;
    }
    found
}

/// Length of the white space or the comment at the beginning of a text.
fn blank_length(rest: &str) -> usize {
    if rest.starts_with("//") {
        return rest.find('\n').unwrap_or(rest.len());
    }
    if !rest.starts_with("/*") {
        return rest.find(|c: char| !c.is_whitespace()).unwrap_or(rest.len());
    }
    let mut depth = 0;
    let mut at = 0;
    while at < rest.len() {
        let step = match &rest.as_bytes()[at..] {
            [b'/', b'*', ..] => (1, 2),
            [b'*', b'/', ..] => (-1, 2),
            _ => (0, 1),
        };
        (depth, at) = (depth + step.0, at + step.1);
        if depth == 0 {
            return at;
        }
    }
    rest.len()
}

/// Length of the token at the beginning of a text.
fn length(rest: &str) -> usize {
    let first = rest.chars().next().unwrap_or(' ');
    let while_all = |part: fn(char) -> bool| rest.find(|c: char| !part(c)).unwrap_or(rest.len());
    let hashes = while_all(|c| c == '#');
    match first {
        '"' | '`' => string_length(rest, first),
        '\'' => string_length(rest, '\''),
        '#' if rest[hashes..].starts_with('"') => {
            let end = format!("\"{}", &rest[..hashes]);
            rest[hashes + 1..].find(&end).map_or(rest.len(), |at| hashes + 1 + at + end.len())
        }
        '#' if rest.starts_with("#{") => 2,
        _ if first.is_ascii_digit() => number_length(rest),
        _ if first.is_alphabetic() || first == '_' => while_all(|c| c.is_alphanumeric() || c == '_'),
        _ => SIGNS.iter().find(|sign| rest.starts_with(**sign)).map_or(first.len_utf8(), |sign| sign.len()),
    }
}

fn number_length(rest: &str) -> usize {
    let digits = |from: usize| {
        let part = |c: char| !c.is_alphanumeric() && c != '_';
        rest[from..].find(part).map_or(rest.len(), |at| from + at)
    };
    let whole = digits(0);
    let mut next = rest[whole..].chars();
    // `0..5` and `5.max(3)` have no decimals.
    match (next.next(), next.next()) {
        (Some('.'), Some(digit)) if digit.is_ascii_digit() => digits(whole + 1),
        _ => whole,
    }
}

/// Length of a string with its quotes. Text in backticks may contain `${…}` with any code.
fn string_length(rest: &str, quote: char) -> usize {
    let mut at = 1;
    while let Some(c) = rest[at..].chars().next() {
        match c {
            '\\' if quote != '`' => at += 1 + rest[at + 1..].chars().next().map_or(0, char::len_utf8),
            '$' if quote == '`' && rest[at..].starts_with("${") => at += code_length(&rest[at + 1..]) + 1,
            _ => at += c.len_utf8(),
        }
        if c == quote {
            return at;
        }
    }
    rest.len()
}

/// Length of `{…}` at the beginning of a text.
fn code_length(rest: &str) -> usize {
    let mut depth = 0usize;
    let mut at = 0;
    while at < rest.len() {
        let blank = rest[at..].starts_with(char::is_whitespace);
        let piece = if blank { blank_length(&rest[at..]) } else { length(&rest[at..]) };
        match &rest[at..at + piece] {
            "{" | "#{" => depth += 1,
            "}" => depth -= 1,
            _ => {}
        }
        at += piece;
        if depth == 0 {
            return at;
        }
    }
    rest.len()
}

/// Whether the call of a function begins here: its name, followed by an opening bracket.
pub(super) fn is_call(tokens: &[Token], at: usize) -> bool {
    tokens[at].is_word()
        && tokens.get(at + 1).is_some_and(|next| next.is("("))
        && !at.checked_sub(1).is_some_and(|before| tokens[before].is("fn"))
}

/// The index of the bracket that closes the group opened at `open`; the last token if it is missing.
pub(super) fn partner(tokens: &[Token], open: usize) -> usize {
    let mut depth = 0usize;
    for (index, token) in tokens.iter().enumerate().skip(open) {
        if token.opens() {
            depth += 1;
        } else if token.closes() {
            depth = depth.saturating_sub(1);
            if depth == 0 {
                return index;
            }
        }
    }
    tokens.len().saturating_sub(1)
}

/// The statements in a range, each with its semicolon.
pub(super) fn statements(tokens: &[Token], within: Range<usize>) -> Vec<Range<usize>> {
    const WITH_BLOCK: [&str; 11] =
        ["if", "while", "for", "loop", "fn", "private", "do", "switch", "try", "{", "export"];
    let mut found = Vec::new();
    let mut start = within.start;
    while start < within.end {
        let ends_with_block = WITH_BLOCK.contains(&&*tokens[start].text);
        let mut at = start;
        while at < within.end {
            let token = &tokens[at];
            if token.is(";") {
                break;
            }
            let last = if token.opens() { partner(tokens, at) } else { at };
            at = last + 1;
            let goes_on = tokens[..within.end].get(at).is_some_and(|next| {
                [";", "else", "catch", ".", "?."].iter().any(|word| next.is(word)) || tokens[start].is("do")
            });
            if token.is("{") && ends_with_block && !goes_on {
                at -= 1;
                break;
            }
        }
        let end = (at + 1).min(within.end);
        found.push(start..end);
        start = end;
    }
    found
}

/// The insides of all blocks `{…}`, the whole text first, then from outside to inside.
pub(super) fn blocks(tokens: &[Token]) -> Vec<Range<usize>> {
    let inner = tokens.iter().enumerate().filter(|(_, token)| token.is("{"));
    let inner = inner.map(|(open, _)| open + 1..partner(tokens, open).max(open + 1));
    std::iter::once(0..tokens.len()).chain(inner).collect()
}

/// The items between the commas of a group, without the commas.
pub(super) fn items(tokens: &[Token], open: usize) -> Vec<Range<usize>> {
    let close = partner(tokens, open);
    let mut found = Vec::new();
    let mut start = open + 1;
    let mut at = open + 1;
    let mut in_parameters = false;
    while at < close {
        // `|a, b|` begins a closure, and its comma separates no items.
        in_parameters ^= tokens[at].is("|") && (in_parameters || at == start || tokens[at - 1].is(":"));
        if tokens[at].is(",") && !in_parameters {
            found.push(start..at);
            start = at + 1;
        }
        at = if tokens[at].opens() { partner(tokens, at) + 1 } else { at + 1 };
    }
    if start < close {
        found.push(start..close);
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(text: &str) -> Vec<String> {
        tokens(text).iter().map(|token| token.text.to_string()).collect()
    }

    /// The statements of a text, each as its tokens.
    fn cut(text: &str) -> Vec<String> {
        let all = tokens(text);
        let joined = |range: Range<usize>| all[range].iter().map(|token| &*token.text).collect::<Vec<_>>().join(" ");
        statements(&all, 0..all.len()).into_iter().map(joined).collect()
    }

    #[test]
    fn strings_and_comments_are_single_pieces() {
        let text =
            "let a = `x ${ f(\"}\", #{ b: `${1}` }) } y`; // \"\n/* /* */ \" */ \"q\\\"\" + #\"r\"x\"# 'c' 0..5 1.5";
        let expected = ["let", "a", "=", "`x ${ f(\"}\", #{ b: `${1}` }) } y`", ";", "\"q\\\"\"", "+", "#\"r\"x\"#"];
        assert_eq!(texts(text)[..8], expected);
        assert_eq!(texts(text)[8..], ["'c'", "0", "..", "5", "1.5"]);
    }

    #[test]
    fn tokens_know_their_place() {
        let all = tokens("ä(\n  `b\nc`, d)");
        assert_eq!(
            all.iter().map(|token| token.spot).collect::<Vec<_>>(),
            [(1, 1), (1, 2), (2, 3), (3, 3), (3, 5), (3, 6)]
        );
    }

    #[test]
    fn statements_end_with_their_block_or_semicolon() {
        let text = "let a = if x { 1 } else { 2 }; if a { b; } else { c; } for i in 0..2 { d(|x| { x }); } fn f(a) { a } \
            do { e; } while y; g()";
        let expected = [
            "let a = if x { 1 } else { 2 } ;",
            "if a { b ; } else { c ; }",
            "for i in 0 .. 2 { d ( | x | { x } ) ; }",
            "fn f ( a ) { a }",
            "do { e ; } while y ;",
            "g ( )",
        ];
        assert_eq!(cut(text), expected);
    }

    #[test]
    fn commas_of_parameters_separate_no_items() {
        let all = tokens("f(a, |b, c| b + c, #{ d: |e, f| e, g: 1 })");
        let shown = |open: usize| -> Vec<usize> { items(&all, open).into_iter().map(|item| item.len()).collect() };
        assert_eq!(shown(1), [1, 8, 14]);
        let map = all.iter().position(|token| token.is("#{")).unwrap();
        assert_eq!(shown(map), [8, 3]);
    }

    #[test]
    fn broken_text_does_no_harm() {
        for text in ["f(", "\"", "`${", "}{)", "/*", "#", "if", "'", "a ? b : \\"] {
            let all = tokens(text);
            statements(&all, 0..all.len());
            blocks(&all);
            (0..all.len()).filter(|at| all[*at].opens()).for_each(|at| drop(items(&all, at)));
        }
    }
}

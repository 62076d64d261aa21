//! From a script's text to its commands.

use std::sync::Arc;

use brush_parser::{ParseError, ParserOptions, SourcePosition, SourceSpan, Token, parse_tokens, uncached_tokenize_str};

use super::build::Builder;
use super::depth::{self, MAX_BRANCHES, MAX_COMMANDS};
use super::scan::{self, MAX_EXPANSIONS, Scanned, Trouble};
use super::syntax::Script;
use crate::shell::Dialect;

/// Why a script cannot be run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SyntaxError {
    /// It ends too early; with the message for the case that nothing follows.
    Incomplete(String),
    /// It ends between quotes.
    Quote(char),
    /// A token where it cannot be, with its line.
    Unexpected(String, u32),
    /// Something that this shell does not have.
    Unsupported(String, u32),
}

/// Words that have a meaning at the start of a command.
const RESERVED: &[&str] =
    &["!", "{", "}", "case", "do", "done", "elif", "else", "esac", "fi", "for", "if", "in", "then", "until", "while"];

/// Parses a script that follows `before` lines. `ends`: no more input follows.
pub fn parse(source: &str, dialect: Dialect, before: u32, ends: bool) -> Result<Script, SyntaxError> {
    let scanned = scan::scan(source, dialect, ends).map_err(|trouble| match trouble {
        Trouble::Incomplete(what) => SyntaxError::Incomplete(what.into()),
        Trouble::Quote(quote) => SyntaxError::Quote(quote),
        Trouble::OpenDocument => SyntaxError::Incomplete("unterminated here-document".into()),
        Trouble::TooDeep => {
            SyntaxError::Unsupported(format!("more than {MAX_EXPANSIONS} nested expansions"), before + 1)
        }
    })?;
    commands(&scanned, dialect, before)
}

/// Arranges a scanned script into commands.
pub(super) fn commands(scanned: &Scanned, dialect: Dialect, before: u32) -> Result<Script, SyntaxError> {
    let options = ParserOptions {
        enable_extended_globbing: false,
        sh_mode: dialect == Dialect::Dash,
        tilde_expansion_at_word_start: false,
        ..ParserOptions::default()
    };
    let mut tokens = uncached_tokenize_str(&scanned.text, &options.tokenizer_options())
        .map_err(|error| SyntaxError::Unsupported(error.to_string(), 1))?;
    for token in &mut tokens {
        // Before `>`, a number too large for a file descriptor is a word. The parser panics if the two touch.
        if let Token::Word(word, span) = token
            && word.bytes().all(|byte| byte.is_ascii_digit())
            && word.parse::<i32>().is_err()
        {
            span.end = span.start.clone();
        }
    }
    if depth::is_too_deep(&tokens) {
        let what = format!(
            "more than {MAX_COMMANDS} nested commands or braces, or {MAX_BRANCHES} nested parentheses and `case`"
        );
        return Err(SyntaxError::Unsupported(what, before + 1));
    }
    match parse_tokens(&tokens, &options) {
        Ok(program) => {
            let builder = Builder { scanned, tokens: &tokens, dialect, before, line: before + 1 };
            builder.program(&program).map(Arc::new)
        }
        Err(_) => Err(explain(scanned, &tokens, &options, before)),
    }
}

/// The position of the first token that the parser refuses, if a line break and a parenthesis follow the tokens. At the
/// line break, it is the last token that does not fit: the parser reads it before it looks for a reason to. Behind it,
/// the tokens are the beginning of a command.
fn refused(tokens: &[Token], options: &ParserOptions) -> usize {
    let last = tokens.last().map_or(0, |token| token.location().end.byte_offset);
    let token = |text: &str, byte_offset| {
        let position = Arc::new(SourcePosition { byte_offset, line: 0, column: 0 });
        Token::Operator(text.into(), SourceSpan { start: position.clone(), end: position })
    };
    let all: Vec<Token> = tokens.iter().cloned().chain([token("\n", last + 1), token(")", last + 2)]).collect();
    match parse_tokens(&all, options) {
        Err(ParseError::ParsingNear(near)) => {
            all.iter().position(|token| token.location().start.byte_offset >= near.byte_offset).unwrap_or(all.len())
        }
        _ => all.len(),
    }
}

/// Finds out what is wrong with a script.
fn explain(scanned: &Scanned, tokens: &[Token], options: &ParserOptions, before: u32) -> SyntaxError {
    let at = refused(tokens, options);
    if at > tokens.len() {
        return SyntaxError::Incomplete(expecting(tokens));
    }
    let at = if at > 0 && refused(&tokens[..at], options) <= at { at - 1 } else { at };
    let token = &tokens[at];
    let before = before + scanned.line(token.location().start.byte_offset, token.location().start.line);
    if tokens[..=at].iter().rev().take(2).any(|token| token.to_str() == "select") {
        return SyntaxError::Unsupported("select".into(), before);
    }
    match at.checked_sub(1).map(|at| &tokens[at]) {
        Some(Token::Word(word, span))
            if token.to_str() == "("
                && word.ends_with(['?', '*', '+', '@', '!'])
                && span.end.byte_offset == token.location().start.byte_offset =>
        {
            return SyntaxError::Unsupported(format!("the pattern {word}(…)"), before);
        }
        _ => {}
    }
    let text = if token.to_str() == "\n" { "newline".into() } else { scanned.source(token.to_str()) };
    SyntaxError::Unexpected(text, before)
}

/// The message for a script that ends within a command.
fn expecting(tokens: &[Token]) -> String {
    let mut open: Vec<&str> = Vec::new();
    let mut begins = true;
    for token in tokens {
        let text = token.to_str();
        if let (Token::Word(..), true) = (token, begins) {
            match text {
                "if" | "elif" => open.push("then"),
                "then" | "else" => {
                    open.pop();
                    open.push("fi");
                }
                "while" | "until" | "for" => open.push("do"),
                "do" => {
                    open.pop();
                    open.push("done");
                }
                "case" => open.push("esac"),
                "{" => open.push("}"),
                "fi" | "done" | "esac" | "}" => drop(open.pop()),
                _ => {}
            }
        } else if text == "(" {
            open.push(")");
        } else if text == ")" && open.last() == Some(&")") {
            open.pop();
        }
        begins = matches!(token, Token::Operator(..)) || RESERVED.contains(&text);
    }
    match open.last() {
        Some(wanted) => format!("unexpected end of file (expecting \"{wanted}\")"),
        None => "unexpected end of file".into(),
    }
}

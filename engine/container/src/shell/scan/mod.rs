//! The first pass over a script: quotes, `$…`, backquotes, comments and here-documents.
//!
//! Every quoted or expanded piece becomes one character of a private range, and here-documents become files to read.
//! What is left has only names, operators and line breaks, which `brush-parser` arranges into commands.

mod document;
mod dollar;
mod nesting;

use std::collections::BTreeSet;

use crate::shell::Dialect;
use document::Pending;
use nesting::Nesting;

/// A script with its pieces taken out.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Scanned {
    pub text: String,
    pub pieces: Vec<Piece>,
    /// The pieces as they are written.
    sources: Vec<String>,
    /// Line of the script's source for positions in `text`, from the first position after a piece with line breaks.
    /// [bytes, lines]
    lines: Vec<(usize, i32)>,
}

/// Part of a word.
#[derive(Clone, PartialEq, Debug)]
pub enum Piece {
    /// Text without quotes.
    Plain(String),
    /// Text whose characters stand for themselves.
    Quoted(String),
    /// What is between double quotes.
    Double(Vec<Piece>),
    Parameter(Box<Parameter>),
    /// `$(…)` and backquotes.
    Command(Box<Scanned>),
    /// `$((…))`.
    Arithmetic(Vec<Piece>),
    /// The text of a here-document.
    Here(Vec<Piece>),
    /// A `${…}` that is not understood.
    Bad(String),
}

/// `${…}`.
#[derive(Clone, PartialEq, Debug)]
pub struct Parameter {
    pub name: String,
    /// `[…]` of an array.
    pub subscript: Option<Vec<Piece>>,
    /// `${!name}`: the value is the name of another one.
    pub indirect: bool,
    pub operation: Operation,
}

#[derive(Clone, PartialEq, Debug)]
pub enum Operation {
    Value,
    Length,
    /// `${!array[@]}`.
    Keys,
    /// `${!prefix*}`.
    Names,
    /// `:-`, `=`, `?` and the like, with the character and whether there was a colon.
    Unless {
        kind: char,
        empty: bool,
        word: Vec<Piece>,
    },
    Trim {
        suffix: bool,
        longest: bool,
        pattern: Vec<Piece>,
    },
    /// `anchor` is `#`, `%`, `/` (all) or a space.
    Replace {
        anchor: char,
        pattern: Vec<Piece>,
        with: Vec<Piece>,
    },
    Slice {
        offset: Vec<Piece>,
        length: Option<Vec<Piece>>,
    },
    Case {
        upper: bool,
        all: bool,
    },
    Transform(char),
}

/// Why a script cannot be scanned.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Trouble {
    /// It ends within a piece; the text names what is missing.
    Incomplete(&'static str),
    /// It ends between quotes.
    Quote(char),
    /// A here-document is not closed. It may end with the script.
    OpenDocument,
    TooDeep,
}

/// Maximum number of expansions within each other.
pub const MAX_EXPANSIONS: usize = 64;

/// First of the characters that stand for pieces.
const FIRST: u32 = 0xF_0000;

impl Scanned {
    /// The piece that a character stands for.
    pub fn piece(&self, c: char) -> Option<&Piece> {
        self.pieces.get((c as u32).checked_sub(FIRST)? as usize)
    }

    /// Part of the text as it is written in the source.
    pub fn source(&self, text: &str) -> String {
        let piece = |c: char| self.sources.get((c as u32).wrapping_sub(FIRST) as usize).cloned();
        text.chars().map(|c| piece(c).unwrap_or_else(|| c.into())).collect()
    }

    /// The source line of a position in the text. `line` is its line there.
    pub fn line(&self, position: usize, line: usize) -> u32 {
        let before = self.lines.iter().take_while(|(at, _)| *at <= position);
        (line as u32).saturating_add_signed(before.map(|(_, more)| more).sum())
    }
}

/// Scans a script. `ends`: no more input follows, so that an open here-document is complete.
pub fn scan(source: &str, dialect: Dialect, ends: bool) -> Result<Scanned, Trouble> {
    let mut scanner = Scanner::new(source, dialect, ends);
    scanner.script(false)
}

pub(super) struct Scanner {
    chars: Vec<char>,
    at: usize,
    dialect: Dialect,
    ends: bool,
    /// Expansions that are open.
    depth: usize,
    /// Positions of `$((` that begin a command; trying arithmetic again would double the time with each level.
    commands: BTreeSet<usize>,
}

impl Scanner {
    fn new(source: &str, dialect: Dialect, ends: bool) -> Self {
        Scanner { chars: source.chars().collect(), at: 0, dialect, ends, depth: 0, commands: BTreeSet::new() }
    }

    /// A scanner for a text within this one.
    fn inner(&self, source: &str) -> Self {
        Scanner { depth: self.depth, ..Scanner::new(source, self.dialect, true) }
    }

    fn peek(&self, ahead: usize) -> Option<char> {
        self.chars.get(self.at + ahead).copied()
    }

    fn next(&mut self) -> Option<char> {
        let next = self.peek(0);
        self.at += usize::from(next.is_some());
        next
    }

    fn take(&mut self, wanted: &str) -> bool {
        let found = wanted.chars().enumerate().all(|(n, c)| self.peek(n) == Some(c));
        self.at += if found { wanted.chars().count() } else { 0 };
        found
    }

    /// Scans commands; `nested`: up to the parenthesis that ends `$(…)`.
    fn script(&mut self, nested: bool) -> Result<Scanned, Trouble> {
        let mut scanned = Scanned::default();
        let mut pending: Vec<Pending> = Vec::new();
        let mut nesting = Nesting::new();
        loop {
            let before = scanned.text.len();
            let start = self.at;
            let Some(c) = self.peek(0) else {
                if nested {
                    return Err(Trouble::Incomplete("unexpected end of file (expecting \")\")"));
                }
                break;
            };
            match c {
                '\\' if self.peek(1) == Some('\n') => self.at += 2,
                '#' if scanned.text.chars().next_back().is_none_or(|c| c.is_whitespace() || ";&|()".contains(c)) => {
                    while self.peek(0).is_some_and(|c| c != '\n') {
                        self.at += 1;
                    }
                }
                '\n' => {
                    self.at += 1;
                    scanned.text.push('\n');
                    nesting.end_word();
                    nesting.begins = true;
                    for document in pending.drain(..) {
                        scanned.pieces[document.piece] = self.document(&document)?;
                    }
                }
                ')' => {
                    self.at += 1;
                    if nesting.close() && nested {
                        break;
                    }
                    // The parser would take `esac )` for the pattern of another branch.
                    if scanned.text.trim_end_matches([' ', '\t']).ends_with("esac") {
                        scanned.text.push('\n');
                    }
                    scanned.text.push(')');
                }
                // `for ((;;))`: the parser would take `;;` for the end of a `case`.
                ';' if self.peek(1) == Some(';') && in_arithmetic(&scanned.text) => {
                    self.at += 1;
                    scanned.text.push_str("; ");
                }
                '<' if self.take("<<<") => scanned.text.push_str("<<<"),
                '<' if self.peek(1) == Some('<') => {
                    self.at += 2;
                    let piece = scanned.pieces.len();
                    scanned.text.push('<');
                    scanned.text.extend(stands_for(piece));
                    scanned.pieces.push(Piece::Here(Vec::new()));
                    pending.push(self.delimiter(piece)?);
                    scanned.sources.push(self.chars[start + 1..self.at].iter().collect());
                }
                // `( (a) )` is no arithmetic command, and only bash has one. A line break keeps the parser from it.
                '(' if scanned.text.trim_end().ends_with('(')
                    && !(self.dialect == Dialect::Bash && scanned.text.ends_with('(')) =>
                {
                    self.at += 1;
                    scanned.text.push_str("\n(");
                    nesting.open();
                }
                _ => match self.piece()? {
                    Some(piece) => {
                        scanned.text.extend(stands_for(scanned.pieces.len()));
                        scanned.pieces.push(piece);
                        scanned.sources.push(self.chars[start..self.at].iter().collect());
                        nesting.word.push(' ');
                    }
                    None => {
                        self.at += 1;
                        scanned.text.push(c);
                        match c {
                            ' ' | '\t' => nesting.end_word(),
                            '(' => nesting.open(),
                            ';' | '&' | '|' => {
                                nesting.end_word();
                                nesting.begins = true;
                            }
                            _ => nesting.word.push(c),
                        }
                    }
                },
            }
            let count = |breaks: usize| i32::try_from(breaks).unwrap_or(i32::MAX);
            let breaks = count(self.chars[start..self.at].iter().filter(|c| **c == '\n').count());
            let kept = count(scanned.text[before..].matches('\n').count());
            if breaks != kept {
                scanned.lines.push((scanned.text.len(), breaks - kept));
            }
        }
        if !pending.is_empty() && !self.ends {
            return Err(Trouble::OpenDocument);
        }
        Ok(scanned)
    }

    /// A quoted or expanded piece, if one begins here.
    fn piece(&mut self) -> Result<Option<Piece>, Trouble> {
        let Some(c) = self.peek(0) else { return Ok(None) };
        Ok(Some(match c {
            '\\' => {
                self.at += 1;
                Piece::Quoted(self.next().map_or_else(|| "\\".to_owned(), String::from))
            }
            '\'' => {
                self.at += 1;
                Piece::Quoted(self.until('\'')?)
            }
            '"' => {
                self.at += 1;
                Piece::Double(self.double(Some('"'))?)
            }
            '`' => self.backquotes(false)?,
            '$' => self.dollar(false)?,
            c if c as u32 >= FIRST => {
                self.at += 1;
                Piece::Quoted(c.into())
            }
            _ => return Ok(None),
        }))
    }

    fn until(&mut self, end: char) -> Result<String, Trouble> {
        let mut text = String::new();
        loop {
            match self.next() {
                Some(c) if c == end => return Ok(text),
                Some(c) => text.push(c),
                None => return Err(Trouble::Quote(end)),
            }
        }
    }

    /// Text between double quotes, or of a here-document up to the end of the input.
    fn double(&mut self, end: Option<char>) -> Result<Vec<Piece>, Trouble> {
        let mut pieces = Vec::new();
        let mut text = String::new();
        loop {
            let piece = match self.peek(0) {
                None if end.is_none() => break,
                None => return Err(Trouble::Quote('"')),
                c if c == end => {
                    self.at += 1;
                    break;
                }
                Some('\\') => {
                    self.at += 1;
                    match self.next() {
                        Some('\n') => {}
                        Some(c) if matches!(c, '$' | '`' | '\\') || Some(c) == end => text.push(c),
                        Some(c) => text.extend(['\\', c]),
                        None => text.push('\\'),
                    }
                    continue;
                }
                Some('`') => self.backquotes(end.is_some())?,
                Some('$') => self.dollar(true)?,
                Some(c) => {
                    self.at += 1;
                    text.push(c);
                    continue;
                }
            };
            if !text.is_empty() {
                pieces.push(Piece::Quoted(std::mem::take(&mut text)));
            }
            pieces.push(piece);
        }
        if !text.is_empty() {
            pieces.push(Piece::Quoted(text));
        }
        Ok(pieces)
    }
}

/// Whether a text ends within `((`.
fn in_arithmetic(text: &str) -> bool {
    text.rfind("((").is_some_and(|start| !text[start..].contains([')', '\n']))
}

fn stands_for(piece: usize) -> Option<char> {
    char::from_u32(FIRST + piece as u32)
}

//! Patterns, and JSON as the recordings spell it.

use std::borrow::Cow;
use std::io;

use regex::Regex;
use serde::Serialize;
use serde_json::Value;
use serde_json::ser::{Formatter, Serializer};

/// A regular expression that is compiled once.
macro_rules! pattern {
    ($pattern:expr) => {{
        static PATTERN: std::sync::LazyLock<regex::Regex> =
            std::sync::LazyLock::new(|| regex::Regex::new($pattern).unwrap());
        &*PATTERN
    }};
}
pub(super) use pattern;

/// Patterns with their replacements, which apply in order.
pub struct Rewrites(Vec<(Regex, &'static str)>);

impl Rewrites {
    pub fn new(rows: &[(&str, &'static str)]) -> Self {
        Rewrites(rows.iter().map(|(pattern, words)| (Regex::new(pattern).unwrap(), *words)).collect())
    }

    pub fn apply(&self, text: &str) -> String {
        let mut text = text.to_string();
        for (pattern, words) in &self.0 {
            if let Cow::Owned(changed) = pattern.replace_all(&text, *words) {
                text = changed;
            }
        }
        text
    }
}

/// Sorts each run of adjacent lines whose order is chance.
pub fn sort_runs(text: &str, by_chance: &Regex) -> String {
    let mut lines: Vec<&str> = text.split('\n').collect();
    for run in lines.chunk_by_mut(|one, next| by_chance.is_match(one) && by_chance.is_match(next)) {
        run.sort();
    }
    lines.join("\n")
}

pub fn sort_lines(text: &str) -> String {
    let mut lines: Vec<&str> = text.split_inclusive('\n').collect();
    lines.sort();
    lines.concat()
}

/// One line of ASCII, with sorted keys and a blank after each comma and colon.
pub fn spell_json(value: &Value) -> String {
    let mut bytes = Vec::new();
    value.serialize(&mut Serializer::with_formatter(&mut bytes, Spaced)).unwrap();
    let text = String::from_utf8(bytes).unwrap();
    if text.is_ascii() {
        return text;
    }
    let mut escaped = String::new();
    for unit in text.encode_utf16() {
        match u8::try_from(unit) {
            Ok(byte) if byte.is_ascii() => escaped.push(char::from(byte)),
            _ => escaped += &format!("\\u{unit:04x}"),
        }
    }
    escaped
}

struct Spaced;

impl Formatter for Spaced {
    fn begin_array_value<W: ?Sized + io::Write>(&mut self, out: &mut W, is_first: bool) -> io::Result<()> {
        if is_first { Ok(()) } else { out.write_all(b", ") }
    }

    fn begin_object_key<W: ?Sized + io::Write>(&mut self, out: &mut W, is_first: bool) -> io::Result<()> {
        self.begin_array_value(out, is_first)
    }

    fn begin_object_value<W: ?Sized + io::Write>(&mut self, out: &mut W) -> io::Result<()> {
        out.write_all(b": ")
    }
}

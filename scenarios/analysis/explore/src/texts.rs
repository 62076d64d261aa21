//! The files of a script: the script itself and its modules.

use std::collections::BTreeMap;
use std::ops::Range;

use script::Place;
use script::variation::CallRecord;

use super::tokens::{Token, is_call, partner, tokens};

/// All that an attempt has changed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Texts {
    pub script: String,
    /// Only the modules that differ from their files, by their paths from the script's folder.
    pub modules: BTreeMap<String, String>,
}

impl Texts {
    /// Another script with the same modules.
    pub(super) fn with_script(&self, script: String) -> Texts {
        Texts { script, modules: self.modules.clone() }
    }
}

/// The script or one of its modules.
#[derive(Debug)]
pub(super) struct File {
    pub name: String,
    pub text: String,
    pub tokens: Vec<Token>,
}

/// The definition of a function.
pub(super) struct Helper<'a> {
    pub name: &'a str,
    /// The tokens between its braces.
    pub body: Range<usize>,
}

impl File {
    /// The files that a run has read. The script, which has this name, comes first.
    pub fn list(script: &str, texts: &Texts, calls: &CallRecord) -> Vec<File> {
        let read = |name: &str, text: &str| File { name: name.to_owned(), text: text.to_owned(), tokens: tokens(text) };
        let modules = calls.texts.iter().filter(|(name, _)| *name != script);
        let modules = modules.map(|(name, text)| read(name, texts.modules.get(name).unwrap_or(text)));
        std::iter::once(read(script, &texts.script)).chain(modules).collect()
    }

    /// The token with the name of a function that is called at a place.
    pub fn find_call(&self, place: &Place, function: &str) -> Option<usize> {
        let at = self.tokens.partition_point(|token| token.spot < (place.line, place.column));
        let token = self.tokens.get(at)?;
        (token.spot == (place.line, place.column) && token.is(function)).then_some(at)
    }

    /// The tokens with the names of the functions that are called in a range.
    pub fn calls_in(&self, range: Range<usize>) -> impl Iterator<Item = usize> {
        range.filter(|at| is_call(&self.tokens, *at))
    }

    pub fn calls(&self) -> impl Iterator<Item = usize> {
        self.calls_in(0..self.tokens.len())
    }

    /// When a run first made the call that has its name in this token.
    pub fn first_called(&self, name: usize, calls: &CallRecord) -> Option<u64> {
        let (line, column) = self.tokens[name].spot;
        calls.first_calls.get(&(self.name.clone(), line, column)).copied()
    }

    pub fn helpers(&self) -> impl Iterator<Item = Helper<'_>> {
        let tokens = &self.tokens;
        (1..tokens.len()).filter(move |at| tokens[at - 1].is("fn")).filter_map(move |name| {
            let open = (name..tokens.len()).find(|at| tokens[*at].is("{"))?;
            Some(Helper { name: &tokens[name].text, body: open + 1..partner(tokens, open).max(open + 1) })
        })
    }
}

/// The name of a function, and those of the script's functions that call it, directly or through others.
pub(super) fn list_callers<'a>(files: &'a [File], function: &'a str) -> Vec<&'a str> {
    let mut names = vec![function];
    let mut done = 0;
    while let Some(name) = names.get(done).copied() {
        for file in files {
            for helper in file.helpers() {
                if !names.contains(&helper.name) && file.calls_in(helper.body).any(|at| file.tokens[at].is(name)) {
                    names.push(helper.name);
                }
            }
        }
        done += 1;
    }
    names
}

//! What a script has read of the results of its commands.
//!
//! A result is a plain map. Its `stderr` carries the number of the result in Rhai's tag, so the number follows the
//! result through variables, lists and functions. `fields::rewrite` puts a hook before each read of its fields.

use rhai::{Dynamic, Map};

use crate::evidence::Tag;

/// Below the tags of the errors of commands.
const TAGS: std::ops::Range<Tag> = Tag::MAX / 16..Tag::MAX / 8;

/// The result of one run of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ResultId(usize);

/// How closely the script has looked at a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ResultUse {
    Unread,
    /// Only `stdout`, which does not tell a failure from an empty answer.
    Output,
    Code,
    /// `stderr`, or the whole result.
    Error,
}

#[derive(Default)]
pub(crate) struct Results(Vec<ResultUse>);

impl ResultUse {
    /// What it means to read this field of a result.
    pub fn of_field(name: &str) -> Option<ResultUse> {
        match name {
            "stdout" => Some(ResultUse::Output),
            "code" => Some(ResultUse::Code),
            "stderr" => Some(ResultUse::Error),
            _ => None,
        }
    }
}

impl ResultId {
    pub fn attach(self, result: &mut Dynamic) {
        let mut fields = result.write_lock::<Map>().expect("the result of a command is a map");
        if let Some(tag) = TAGS.clone().nth(self.0) {
            fields.get_mut("stderr").expect("a command has an error output").set_tag(tag);
        }
    }

    /// `None` if the value is not the result of a command.
    pub fn find(value: &Dynamic) -> Option<ResultId> {
        ResultId::find_in(&*value.read_lock::<Map>()?)
    }

    pub fn find_in(fields: &Map) -> Option<ResultId> {
        let tag = fields.get("stderr")?.tag();
        TAGS.contains(&tag).then(|| ResultId(tag.abs_diff(TAGS.start) as usize))
    }
}

impl Results {
    pub fn add(&mut self) -> ResultId {
        // In a browser, tags have 16 bits and may run out. A read that cannot be seen must not fail the script.
        let has_tag = self.0.len() < TAGS.len();
        self.0.push(if has_tag { ResultUse::Unread } else { ResultUse::Error });
        ResultId(self.0.len() - 1)
    }

    pub fn note(&mut self, result: ResultId, usage: ResultUse) {
        if let Some(known) = self.0.get_mut(result.0) {
            *known = usage.max(*known);
        }
    }

    /// `None` stands for a result that the script has dropped.
    pub fn get(&self, result: Option<ResultId>) -> ResultUse {
        result.and_then(|result| self.0.get(result.0)).copied().unwrap_or(ResultUse::Unread)
    }
}

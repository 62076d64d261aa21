//! The errors of failed commands, for the conditions that read their results.
//!
//! `code` and `stdout` of such a result carry the number of its error in Rhai's tag.

use std::sync::Arc;

use rhai::{Dynamic, Map};

use super::{Evidence, Tag};
use crate::notices::failed::INTERRUPTED;

/// Below the tags of conditions.
const TAGS: std::ops::Range<Tag> = Tag::MAX / 8..Tag::MAX / 4;
/// Progress, warnings and help come before the error.
const LAST_LINES: usize = 3;
/// With this line, `kubectl exec` repeats the exit code.
const EXIT_NOTICE: &str = "command terminated with exit code ";

#[derive(Default)]
pub(crate) struct CommandErrors(Vec<Arc<Evidence>>);

impl CommandErrors {
    /// Tags the fields of a function's result, if it is that of a failed command.
    pub fn tag_result(&mut self, result: &mut Dynamic) {
        let Some(mut fields) = result.write_lock::<Map>() else { return };
        let Some(code) = fields.get("code").and_then(|code| code.as_int().ok()) else { return };
        if code == 0 {
            return;
        }
        let [Some(stdout), Some(stderr)] = ["stdout", "stderr"].map(|name| fields.get(name)) else { return };
        let Some(tag) = self.add(code, &stdout.to_string(), &stderr.to_string()) else { return };
        for name in ["code", "stdout"] {
            fields.get_mut(name).expect("it has just been read").set_tag(tag);
        }
    }

    /// Returns the tag of the error. `None` if the command has not failed, or has printed nothing.
    pub fn add(&mut self, code: i64, stdout: &str, stderr: &str) -> Option<Tag> {
        if code == 0 || code == i64::from(INTERRUPTED) {
            return None;
        }
        // Some programs, such as nslookup, print their errors to standard output.
        let lines = [stderr, stdout].into_iter().map(list_last_lines).find(|lines| !lines.is_empty())?;
        let tag = TAGS.clone().nth(self.0.len())?;
        self.0.push(Evidence::CommandError(lines).into());
        Some(tag)
    }

    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// The tag of the latest error, if there are more than `count` by now.
    pub fn find_tag_since(&self, count: usize) -> Option<Tag> {
        if self.0.len() > count { TAGS.clone().nth(self.0.len() - 1) } else { None }
    }

    /// The tag of a failed command's result, or of a value that comes from it.
    pub fn find_tag(value: &Dynamic) -> Option<Tag> {
        let tag = match value.read_lock::<Map>() {
            Some(fields) => fields.get("code")?.tag(),
            None => value.read_lock::<Dynamic>()?.tag(),
        };
        TAGS.contains(&tag).then_some(tag)
    }

    pub fn get(&self, tag: Tag) -> Option<Arc<Evidence>> {
        self.0.get(tag.abs_diff(TAGS.start) as usize).cloned()
    }

    /// The errors of the commands from which the values come.
    pub fn list<'a>(&self, values: impl IntoIterator<Item = &'a Dynamic>) -> Vec<Arc<Evidence>> {
        values.into_iter().filter_map(|value| self.get(Self::find_tag(value)?)).collect()
    }
}

fn list_last_lines(text: &str) -> Vec<String> {
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with(EXIT_NOTICE));
    let mut last = Vec::from_iter(lines.rev().take(LAST_LINES).map(str::to_owned));
    last.reverse();
    last
}

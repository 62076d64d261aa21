//! The error messages of other programs, which only a person at a terminal may see.
//!
//! A program quotes a password whole, in part or encoded, and no filter finds every form. So its message is never a
//! part of a `RenderError`, which may end up in a report or a log. The message waits here instead.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use diagnostics::PathText;

/// Each message, with the last work that has failed with it. Like standard error, this belongs to the process.
static MESSAGES: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());

pub struct WithheldMessage {
    /// `helm for charts/web`
    pub source: String,
    pub text: String,
}

/// The messages since the last call.
pub fn take_withheld_messages() -> Vec<WithheldMessage> {
    let messages = std::mem::take(&mut *MESSAGES.lock().unwrap_or_else(PoisonError::into_inner));
    messages.into_iter().map(|(text, source)| WithheldMessage { source, text }).collect()
}

pub(super) fn withhold_message(source: &str, is_base: bool, text: String) {
    let source = if is_base { format!("{source} in the base") } else { source.to_owned() };
    MESSAGES.lock().unwrap_or_else(PoisonError::into_inner).insert(text, source);
}

/// A path as a word of the command that shows a message.
pub(super) fn quote_path(path: &Path) -> String {
    go::shellescape::quote_unless(&path.to_text(), |c| c.is_alphanumeric() || "/._-+@".contains(c))
}

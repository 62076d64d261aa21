//! Words of the commands that are printed for a user to paste.

use std::path::Path;

use diagnostics::PathText;
use go::shellescape;

/// A text as one word of a shell.
pub(super) fn word(text: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "-_.:+,@%=".contains(c) || std::path::is_separator(c);
    shellescape::quote_unless(text, is_plain)
}

/// A path as one word that is not taken for a flag.
pub(super) fn path_word(path: &Path) -> String {
    let text = path.to_text();
    if text.starts_with('-') { word(&format!("./{text}")) } else { word(&text) }
}

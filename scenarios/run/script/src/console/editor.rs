//! A file that `vi`, `kubectl edit` or another program has opened for the user, and how a saved page repeats the edit.

use serde::{Deserialize, Serialize};
use similar::{DiffOp, TextDiff};

use super::record::Input;

/// Lines around a change that may be needed to find its place. More would include a uid or a time, which differ in
/// another run.
const MAX_CONTEXT: usize = 4;

/// A text for the user to change. The answer is an `Input::Edited`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edit {
    /// The file.
    pub name: String,
    pub text: String,
}

impl Edit {
    /// The input that saves a text; `None` if it has not changed.
    pub fn saved(&self, text: &str) -> Option<Input> {
        let text = self.cleaned(text);
        (text != self.text).then_some(Input::Edited(Some(text)))
    }

    /// What an editor has saved, without what editors on Windows add.
    pub(super) fn cleaned(&self, saved: &str) -> String {
        let plain = |text: &str| text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
        let mut text = plain(saved);
        if text == plain(&self.text) {
            return self.text.clone();
        }

        // As `vi` does, and the field of a browser does not.
        if !text.is_empty() && !text.ends_with('\n') {
            text.push('\n');
        }
        text
    }

    /// A here-document that does the same as a command, if that only opens this file.
    pub(super) fn as_document(&self, command: &str, saved: &str) -> Option<String> {
        let (editor, file) = command.trim().trim_start_matches("sudo ").split_once(' ')?;
        let is_plain = matches!(editor, "nano" | "vi" | "vim") && file == self.name && saved != self.text;
        let mark = (1..).map(|count| "EOF".repeat(count)).find(|mark| saved.lines().all(|line| line != mark))?;
        is_plain.then(|| format!("cat > {file} <<'{mark}'\n{saved}{mark}"))
    }

    /// The statement of a script that makes the same change in the next editor.
    pub(super) fn as_statement(&self, saved: &str) -> String {
        let diff = TextDiff::from_lines(self.text.as_str(), saved);
        let old_lines = Vec::from_iter(diff.iter_old_slices());
        let new_lines = Vec::from_iter(diff.iter_new_slices());
        let pair = |group: &Vec<DiffOp>| -> (String, String) {
            let old = group.iter().map(|op| old_lines[op.old_range()].concat());
            let new = group.iter().map(|op| new_lines[op.new_range()].concat());
            (old.collect(), new.collect())
        };
        let is_exact = |pairs: &Vec<(String, String)>| {
            pairs.iter().fold(self.text.clone(), |text, (old, new)| text.replacen(old, new, 1)) == saved
        };

        let mut attempts = (0..=MAX_CONTEXT).map(|context| diff.grouped_ops(context).iter().map(pair).collect());
        let pairs = attempts.find(is_exact).unwrap_or_else(|| vec![(self.text.clone(), saved.to_owned())]);
        let pairs: Vec<String> =
            pairs.iter().map(|(old, new)| format!("[{}, {}]", literal(old), literal(new))).collect();
        format!("next_edit([{}])", pairs.join(", "))
    }
}

/// A string of Rhai that can be in an HTML comment.
fn literal(text: &str) -> String {
    let escape = |letter: char| match letter {
        '\n' => "\\n".to_owned(),
        '"' | '\\' => format!("\\{letter}"),
        _ if letter.is_control() || matches!(letter, '<' | '>') => format!("\\u{:04x}", u32::from(letter)),
        _ => letter.to_string(),
    };
    format!("\"{}\"", text.chars().map(escape).collect::<String>())
}

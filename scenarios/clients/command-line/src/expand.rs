//! Expansion of words: variables, arithmetic and command substitution, then splitting at white space.

use super::parse::{Piece, Word};
use super::{Machine, Shell, arithmetic};

impl Shell {
    /// Expands a word. Unquoted results of variables and commands are split at white space, so one word may become
    /// several.
    pub(super) fn words(&mut self, word: &Word, machine: &mut dyn Machine) -> Vec<String> {
        let mut words: Vec<String> = Vec::new();
        let mut open: Option<String> = None;
        for piece in &word.0 {
            let (text, whole) = self.piece(piece, machine);
            if whole {
                open.get_or_insert_default().push_str(&text);
                continue;
            }
            if text.starts_with(char::is_whitespace) {
                words.extend(open.take());
            }
            let mut parts = text.split_whitespace().peekable();
            while let Some(part) = parts.next() {
                open.get_or_insert_default().push_str(part);
                if parts.peek().is_some() || text.ends_with(char::is_whitespace) {
                    words.extend(open.take());
                }
            }
        }
        words.extend(open);
        words
    }

    /// Expands a word without splitting it.
    pub(super) fn text(&mut self, word: &Word, machine: &mut dyn Machine) -> String {
        word.0.iter().map(|piece| self.piece(piece, machine).0).collect()
    }

    /// Expands one piece; true: it is not split.
    fn piece(&mut self, piece: &Piece, machine: &mut dyn Machine) -> (String, bool) {
        match piece {
            Piece::Text(text, _) => (text.clone(), true),
            Piece::Variable(name, quoted) => (self.variables.get(name).cloned().unwrap_or_default(), *quoted),
            Piece::Arithmetic(text) => (arithmetic::value(text, &self.variables).to_string(), true),
            Piece::Command(list, quoted) => {
                let output = self.list(list, None, machine);
                self.variables.insert("?".into(), output.code.to_string());
                (output.stdout.trim_end_matches('\n').to_owned(), *quoted)
            }
        }
    }
}

//! Hides known values of Secrets in free text, such as a program's log.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};

use crate::secrets::{SHORTEST, SecretValues, list_spellings};

/// A value is searched for in pieces of this length, so that it is also found when it is cut off. [bytes]
const PIECE: usize = 12;
/// A larger value is searched for in few encodings, to limit the memory. [bytes]
const LARGE: usize = 16 << 10;
/// A shorter value, such as `1`, is hidden only where it is the whole text. [bytes]
const SHORTEST_WORD: usize = 3;
/// The characters around a password in a URL or a configuration file, and the least length of such a part. [bytes]
const SEPARATORS: &[u8] = b" \t\r\n\"':=@,;&";
const SHORTEST_PART: usize = 8;

#[derive(Default)]
pub struct SecretMask {
    pieces: SecretValues,
    /// These occur within other words by chance, so they are hidden only as whole words.
    short: BTreeSet<Vec<u8>>,
}

impl SecretMask {
    /// What replaces a value.
    pub const HIDDEN: &str = "(hidden)";

    pub fn new<'a>(values: impl IntoIterator<Item = &'a Vec<u8>>) -> Self {
        let mut mask = SecretMask::default();
        for value in values {
            mask.add_value(value);
        }
        mask
    }

    pub fn hide(&self, text: &str) -> String {
        let mut is_secret = vec![false; text.len()];
        for (start, piece) in self.pieces.locate(text) {
            is_secret[start..start + piece.len()].fill(true);
        }
        self.mark_short_values(text.as_bytes(), &mut is_secret);

        let mut shown = String::new();
        let mut was_secret = false;
        for (offset, character) in text.char_indices() {
            if !is_secret[offset] {
                shown.push(character);
            } else if !was_secret {
                shown += Self::HIDDEN;
            }
            was_secret = is_secret[offset];
        }
        shown
    }

    fn add_value(&mut self, value: &[u8]) {
        self.add_spelling(value.trim_ascii());
        self.add_spelling(STANDARD.encode(value).as_bytes());
        // Each language escapes line breaks in its own way.
        for line in value.split(|byte| *byte == b'\n') {
            self.add_pieces(line.trim_ascii());
        }
        if value.len() > LARGE {
            return;
        }

        for spelling in list_spellings(value) {
            self.add_pieces(&spelling);
        }
        for spelling in
            [URL_SAFE_NO_PAD.encode(value), escape_for_url(value), escape_as_python(value), print_as_go(value)]
        {
            self.add_pieces(spelling.as_bytes());
        }
        self.add_pieces(value.escape_ascii().to_string().as_bytes());
        for part in value.split(|byte| SEPARATORS.contains(byte)) {
            // A plain word is more likely a key, such as `password`.
            if part.len() >= SHORTEST_PART && !part.iter().all(u8::is_ascii_lowercase) {
                self.add_pieces(part);
                self.add_pieces(STANDARD.encode(part).as_bytes());
            }
        }
    }

    fn add_spelling(&mut self, spelling: &[u8]) {
        if spelling.len() < SHORTEST {
            self.short.insert(spelling.to_vec());
        } else {
            self.add_pieces(spelling);
        }
    }

    fn add_pieces(&mut self, spelling: &[u8]) {
        for piece in spelling.as_chunks::<PIECE>().0 {
            self.pieces.insert(piece);
        }
        self.pieces.insert(&spelling[spelling.len().saturating_sub(PIECE)..]);
    }

    fn mark_short_values(&self, text: &[u8], is_secret: &mut [bool]) {
        if self.short.contains(text) {
            is_secret.fill(true);
        }
        let is_in_word = |offset: usize| text.get(offset).is_some_and(u8::is_ascii_alphanumeric);
        for start in (0..text.len()).filter(|start| *start == 0 || !is_in_word(start - 1)) {
            for end in start + SHORTEST_WORD..start + SHORTEST {
                if !is_in_word(end) && text.get(start..end).is_some_and(|word| self.short.contains(word)) {
                    is_secret[start..end].fill(true);
                }
            }
        }
    }
}

fn escape_for_url(value: &[u8]) -> String {
    let mut escaped = String::new();
    for byte in value {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(byte) {
            escaped.push(char::from(*byte));
        } else {
            escaped += &format!("%{byte:02X}");
        }
    }
    escaped
}

/// Python's JSON has only ASCII.
fn escape_as_python(value: &[u8]) -> String {
    let json = serde_json::Value::from(String::from_utf8_lossy(value)).to_string();
    let mut escaped = String::new();
    for unit in json[1..json.len() - 1].encode_utf16() {
        match u8::try_from(unit) {
            Ok(byte) if byte.is_ascii() => escaped.push(char::from(byte)),
            _ => escaped += &format!("\\u{unit:04x}"),
        }
    }
    escaped
}

/// Go prints the data of a Secret as `[104 117 110]`.
fn print_as_go(value: &[u8]) -> String {
    value.iter().map(u8::to_string).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_hidden_in_each_spelling() {
        let values = ["p@ss wörd", "shop", "1", "first line\nurl: db://app:Tr0ub4dor@db"].map(Vec::from);
        let mask = SecretMask::new(&values);
        for text in
            ["p@ss wörd", "cEBzcyB3w7ZyZA==", "p%40ss%20w%C3%B6rd", r"p@ss w\u00f6rd", "first line", "Tr0ub4dor"]
        {
            assert_eq!(mask.hide(&format!("<{text}>")), "<(hidden)>", "{text}");
        }
        assert_eq!(mask.hide("1 workshop, user=shop [115 104 111 112]"), "1 workshop, user=(hidden) [(hidden)]");
        assert_eq!(mask.hide("1"), "(hidden)");
    }
}

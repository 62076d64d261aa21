//! Quotes texts so that a POSIX shell reads each as one word.

/// The text in single quotes.
pub fn quote(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// The text as it is if all its characters are safe, otherwise in single quotes. An empty text stays empty.
pub fn quote_unless(text: &str, is_safe: impl Fn(char) -> bool) -> String {
    if text.chars().all(is_safe) { text.to_owned() } else { quote(text) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_unsafe_character_quotes_the_whole_text() {
        let quoted = ["ab", "", "a b", "it's"].map(|text| quote_unless(text, char::is_alphabetic));
        assert_eq!(quoted, ["ab", "", "'a b'", r"'it'\''s'"]);
    }
}

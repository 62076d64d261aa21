//! Splits Rust code into words, literals and signs.

/// The tokens of a file, without comments and lifetimes. `::` is one token; each other sign is one by itself.
pub(super) fn tokens(text: &str) -> Vec<&str> {
    let bytes = text.as_bytes();
    let mut tokens = Vec::new();
    let mut at = 0;
    while at < bytes.len() {
        let start = at;
        let next = if at + 1 < bytes.len() { bytes[at + 1] } else { 0 };
        match (bytes[at], next) {
            (b' ' | b'\n' | b'\r' | b'\t', _) => {
                at += 1;
                continue;
            }
            (b'/', b'/') => {
                at = end_of(text, at, "\n");
                continue;
            }
            (b'/', b'*') => {
                at = end_of(text, at, "*/");
                continue;
            }
            (b'"', _) => at = end_of_quotes(bytes, at),
            (b'\'', _) if is_character(&text[at + 1..]) => at = end_of_quotes(bytes, at),
            (b'\'', _) => {
                at = end_of_word(bytes, at + 1);
                continue;
            }
            (b':', b':') => at += 2,
            (first, _) if is_word_byte(first) => {
                at = end_of_word(bytes, at);
                if matches!(first, b'r' | b'b') && matches!(&text[start..at], "r" | "br") {
                    at = end_of_raw_string(text, at).unwrap_or(at);
                }
            }
            _ => at += 1,
        }
        tokens.push(&text[start..at]);
    }
    tokens
}

pub(super) fn is_word_byte(byte: u8) -> bool {
    matches!(byte, b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'_' | 0x80..)
}

/// Whether the code after a `'` is a character, not a lifetime.
fn is_character(rest: &str) -> bool {
    rest.starts_with('\\') || rest.chars().nth(1) == Some('\'')
}

fn end_of(text: &str, start: usize, closing: &str) -> usize {
    text[start..].find(closing).map_or(text.len(), |length| start + length + closing.len())
}

fn end_of_word(bytes: &[u8], mut at: usize) -> usize {
    while at < bytes.len() && is_word_byte(bytes[at]) {
        at += 1;
    }
    at
}

fn end_of_quotes(bytes: &[u8], start: usize) -> usize {
    let mut at = start + 1;
    while bytes[at] != bytes[start] {
        at += if bytes[at] == b'\\' { 2 } else { 1 };
    }
    at + 1
}

/// `start` is just after the `r`.
fn end_of_raw_string(text: &str, start: usize) -> Option<usize> {
    let hashes = text[start..].bytes().take_while(|byte| *byte == b'#').count();
    let quote = start + hashes;
    text[quote..].starts_with('"').then(|| end_of(text, quote + 1, &format!("\"{}", &text[start..quote])))
}

#[test]
fn literals_and_comments_hide_what_they_contain() {
    let code = r###"f::<'a>('"', '\'', "\"}", r#"a"b"#) /* { */ // }"###;
    let expected = ["f", "::", "<", ">", "(", "'\"'", ",", r"'\''", ",", r#""\"}""#, ",", r##"r#"a"b"#"##, ")"];
    assert_eq!(tokens(code), expected);
}

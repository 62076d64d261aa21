//! Backslash escapes of `$'…'`.

/// Replaces the escapes in the text between the quotes.
pub(crate) fn ansi_c(text: &str) -> String {
    let mut out = Vec::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('\\') {
        out.extend_from_slice(before.as_bytes());
        let Some(c) = after.chars().next() else {
            out.push(b'\\');
            return String::from_utf8_lossy(&out).into_owned();
        };
        rest = &after[c.len_utf8()..];
        let simple = "abefnrtvE".find(c).map(|at| b"\x07\x08\x1b\x0c\n\r\t\x0b\x1b"[at]);
        let (radix, maximum, digits) = match c {
            '0'..='7' => (8, 3, after),
            'x' => (16, 2, rest),
            'u' => (16, 4, rest),
            'U' => (16, 8, rest),
            _ => {
                match (simple, c) {
                    (Some(byte), _) => out.push(byte),
                    (None, '\\' | '\'' | '"' | '?') => out.push(c as u8),
                    (None, c) => out.extend(format!("\\{c}").into_bytes()),
                }
                continue;
            }
        };
        let end = digits.chars().take(maximum).take_while(|c| c.is_digit(radix)).count();
        let Ok(value) = u32::from_str_radix(&digits[..end], radix) else {
            out.extend([b'\\', c as u8]);
            continue;
        };
        rest = &digits[end..];
        match c {
            'u' | 'U' => {
                out.extend(char::from_u32(value).unwrap_or(char::REPLACEMENT_CHARACTER).to_string().into_bytes())
            }
            _ => out.push(value as u8),
        }
    }
    out.extend_from_slice(rest.as_bytes());
    String::from_utf8_lossy(&out).into_owned()
}

#[cfg(test)]
mod tests {
    use super::ansi_c;

    #[test]
    fn escapes_become_characters() {
        assert_eq!(ansi_c(r"a\tb\x41\101\u00e9\'\q\"), "a\tbAA\u{e9}'\\q\\");
    }
}

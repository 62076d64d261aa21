//! Numbers, truth values and quoted strings.
//!
//! Models: Go src/strconv/{atoi,atob,quote}.go.

use unicode_properties::{GeneralCategoryGroup, UnicodeGeneralCategory};

/// `ParseInt`. Base 0 takes the base from a prefix: `0x1f`, `0b11`, `0o17`, `017`; then `_` may separate digits.
///
/// # Errors
/// In Go's words, as for all functions here.
pub fn parse_int(text: &str, base: u32, bits: u32) -> Result<i64, String> {
    integer("ParseInt", text, base, bits)
}

/// `ParseUint`.
pub fn parse_uint(text: &str, base: u32, bits: u32) -> Result<u64, String> {
    let syntax = || failed("ParseUint", text, SYNTAX);
    let value = magnitude(text, base).ok_or_else(syntax)?;
    let maximum = u64::MAX >> (64 - bits.clamp(1, 64));
    u64::try_from(value).ok().filter(|value| *value <= maximum).ok_or_else(|| failed("ParseUint", text, RANGE))
}

/// `Atoi`: decimal, 64 bits.
pub fn atoi(text: &str) -> Result<i64, String> {
    integer("Atoi", text, 10, 64)
}

/// `ParseBool`.
pub fn parse_bool(text: &str) -> Result<bool, String> {
    match text {
        "1" | "t" | "T" | "true" | "TRUE" | "True" => Ok(true),
        "0" | "f" | "F" | "false" | "FALSE" | "False" => Ok(false),
        _ => Err(failed("ParseBool", text, SYNTAX)),
    }
}

const SYNTAX: &str = "invalid syntax";
const RANGE: &str = "value out of range";

fn failed(function: &str, text: &str, why: &str) -> String {
    format!("strconv.{function}: parsing {}: {why}", quote(text))
}

fn integer(function: &str, text: &str, base: u32, bits: u32) -> Result<i64, String> {
    let (negative, digits) = match text.strip_prefix('-') {
        Some(digits) => (true, digits),
        None => (false, text.strip_prefix('+').unwrap_or(text)),
    };
    let value = magnitude(digits, base).ok_or_else(|| failed(function, text, SYNTAX))?;
    let value = i128::try_from(value).unwrap_or(i128::MAX);
    let value = if negative { -value } else { value };
    let limit = 1_i128 << (bits.clamp(1, 64) - 1);
    i64::try_from(value)
        .ok()
        .filter(|value| (-limit..limit).contains(&i128::from(*value)))
        .ok_or_else(|| failed(function, text, RANGE))
}

/// The number without its sign, `u128::MAX` if it is larger; `None` if the text is no number.
fn magnitude(text: &str, base: u32) -> Option<u128> {
    let prefixed = |letter: char| text.strip_prefix('0')?.strip_prefix([letter, letter.to_ascii_uppercase()]);
    let (digits, base, separated) = match base {
        0 => {
            let named = [('x', 16), ('o', 8), ('b', 2)];
            let named = named.into_iter().find_map(|(letter, base)| Some((prefixed(letter)?, base)));
            let octal = || text.strip_prefix('0').filter(|digits| !digits.is_empty()).map(|digits| (digits, 8));
            let (digits, base) = named.or_else(octal).unwrap_or((text, 10));
            (digits, base, true)
        }
        base => (text, base, false),
    };
    // A separator stands between digits, or between a prefix and a digit.
    if digits.is_empty() || digits.ends_with('_') || digits.contains("__") || base == 10 && digits.starts_with('_') {
        return None;
    }
    let mut value: u128 = 0;
    for c in digits.chars().filter(|c| !(separated && *c == '_')) {
        value = value.saturating_mul(base.into()).saturating_add(c.to_digit(base)?.into());
    }
    Some(value)
}

/// `Quote`, or `%q` of a string.
pub fn quote(text: &str) -> String {
    quote_bytes(text.as_bytes())
}

/// `Quote` of bytes that may be no UTF-8.
pub fn quote_bytes(bytes: &[u8]) -> String {
    let mut out = String::with_capacity(bytes.len() + 2);
    out.push('"');
    for chunk in bytes.utf8_chunks() {
        chunk.valid().chars().for_each(|c| push_quoted(&mut out, c));
        chunk.invalid().iter().for_each(|byte| out.push_str(&format!("\\x{byte:02x}")));
    }
    out.push('"');
    out
}

fn push_quoted(out: &mut String, c: char) {
    match c {
        '"' => out.push_str("\\\""),
        '\\' => out.push_str("\\\\"),
        ' '..='~' => out.push(c),
        '\x07' => out.push_str("\\a"),
        '\x08' => out.push_str("\\b"),
        '\x0c' => out.push_str("\\f"),
        '\n' => out.push_str("\\n"),
        '\r' => out.push_str("\\r"),
        '\t' => out.push_str("\\t"),
        '\x0b' => out.push_str("\\v"),
        c if c.is_ascii() => out.push_str(&format!("\\x{:02x}", u32::from(c))),
        c if is_print(c) => out.push(c),
        c if u32::from(c) < 0x1_0000 => out.push_str(&format!("\\u{:04x}", u32::from(c))),
        c => out.push_str(&format!("\\U{:08x}", u32::from(c))),
    }
}

/// `IsPrint` beyond ASCII: letters, marks, numbers, punctuation, symbols.
fn is_print(c: char) -> bool {
    !matches!(c.general_category_group(), GeneralCategoryGroup::Separator | GeneralCategoryGroup::Other)
}

/// `Unquote` of the string literal that `text` begins with, and what follows it.
pub fn unquote_prefix(text: &str) -> Option<(String, &str)> {
    if let Some(raw) = text.strip_prefix('`') {
        return raw.split_once('`').map(|(inside, rest)| (inside.to_string(), rest));
    }
    let mut rest = text.strip_prefix('"')?;
    let mut out: Vec<u8> = Vec::new();
    loop {
        let c = rest.chars().next()?;
        rest = &rest[c.len_utf8()..];
        match c {
            '"' => return Some((String::from_utf8_lossy(&out).into_owned(), rest)),
            '\n' => return None,
            '\\' => rest = unescape(&mut out, rest)?,
            c => out.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes()),
        }
    }
}

/// Reads what follows a backslash.
fn unescape<'a>(out: &mut Vec<u8>, text: &'a str) -> Option<&'a str> {
    let c = text.chars().next()?;
    let rest = &text[c.len_utf8()..];
    let digits = |text: &'a str, count: usize, base: u32| {
        let digits = text.get(..count).filter(|digits| digits.chars().all(|c| c.is_digit(base)))?;
        Some((u32::from_str_radix(digits, base).ok()?, &text[count..]))
    };
    let byte = match c {
        'a' => 7,
        'b' => 8,
        'f' => 12,
        'n' => b'\n',
        'r' => b'\r',
        't' => b'\t',
        'v' => 11,
        '\\' | '"' => c as u8,
        'x' => {
            let (value, rest) = digits(rest, 2, 16)?;
            out.push(u8::try_from(value).ok()?);
            return Some(rest);
        }
        '0'..='7' => {
            let (value, rest) = digits(text, 3, 8)?;
            out.push(u8::try_from(value).ok()?);
            return Some(rest);
        }
        'u' | 'U' => {
            let (value, rest) = digits(rest, if c == 'u' { 4 } else { 8 }, 16)?;
            out.extend_from_slice(char::from_u32(value)?.encode_utf8(&mut [0; 4]).as_bytes());
            return Some(rest);
        }
        _ => return None,
    };
    out.push(byte);
    Some(rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn base_zero_takes_the_base_from_the_prefix() {
        for (text, value) in
            [("10", 10), ("010", 8), ("0x3", 3), ("-0X1f", -31), ("0b11", 3), ("0o17", 15), ("0", 0), ("1_000", 1_000)]
        {
            assert_eq!(parse_int(text, 0, 64), Ok(value), "{text}");
        }
        for text in ["", "-", "0x", "08", "1_", "_1", "1__0", "+-1", "1 ", "٣"] {
            let error = format!("strconv.ParseInt: parsing \"{text}\": invalid syntax");
            assert_eq!(parse_int(text, 0, 64), Err(error));
        }
        assert_eq!(atoi("010"), Ok(10));
        assert_eq!(atoi("1_0"), Err("strconv.Atoi: parsing \"1_0\": invalid syntax".into()));
    }

    #[test]
    fn numbers_fit_their_bits() {
        let range = |text: &str| Err(format!("strconv.ParseInt: parsing \"{text}\": value out of range"));
        assert_eq!(parse_int("7fffffffffffffff", 16, 64), Ok(i64::MAX));
        assert_eq!(parse_int("8000000000000000", 16, 64), range("8000000000000000"));
        assert_eq!(
            (parse_int("-2147483648", 0, 32), parse_int("2147483648", 0, 32)),
            (Ok(-1 << 31), range("2147483648"))
        );
        let huge = "9".repeat(60);
        assert_eq!(parse_int(&huge, 10, 64), range(&huge));
        assert_eq!(parse_uint("ffffffffffffffff", 16, 64), Ok(u64::MAX));
        assert!(parse_uint("70000", 10, 16).is_err_and(|why| why.ends_with("value out of range")));
        assert!(parse_uint("-1", 10, 64).is_err_and(|why| why.ends_with("invalid syntax")));
    }

    #[test]
    fn what_cannot_be_printed_is_escaped() {
        assert_eq!(quote("a \"b\"\\\n\u{1}\u{7f}é"), r#""a \"b\"\\\n\x01\x7fé""#);
        assert_eq!(
            quote("e\u{301}\u{a0}\u{200b}\u{e000}\u{10ffff}→😀"),
            "\"e\u{301}\\u00a0\\u200b\\ue000\\U0010ffff→😀\""
        );
        assert_eq!(quote_bytes(b"k8s\x00\xff"), r#""k8s\x00\xff""#);
    }

    #[test]
    fn unquoting_reads_escapes_and_stops_at_the_end() {
        assert_eq!(unquote_prefix(r#""a\x41\t\101\u00e9" rest"#), Some(("aA\tAé".into(), " rest")));
        assert_eq!(unquote_prefix("`raw\\`x"), Some(("raw\\".into(), "x")));
        for text in [r#""open"#, r#""bad\q""#, r#""\x+1""#] {
            assert_eq!(unquote_prefix(text), None);
        }
    }
}

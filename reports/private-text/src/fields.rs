//! Which fields and values may be private at all.

use objects::quantity::Quantity;

/// Whether users may write anything into a field. All others hold names, labels, images, paths and Kubernetes' words.
pub(crate) fn is_free_field(parent: &str, key: &str) -> bool {
    matches!(
        (parent, key),
        (_, "annotations" | "args" | "binaryData" | "command" | "data" | "stringData")
            | ("env" | "httpHeaders", "value")
    )
}

/// Whether a text is empty, a switch, a number, a quantity, a duration or a time.
pub(crate) fn is_measure(text: &str) -> bool {
    matches!(text, "" | "true" | "false")
        || Quantity::parse(text).is_ok()
        || go::time::parse_duration(text).is_ok()
        || objects::calendar::parse_rfc3339(text).is_ok()
}

/// Whether a text has letters and digits in a row as passwords and tokens do, and names of files and machines do not.
pub fn is_like_password(text: &str) -> bool {
    text.split(|c: char| !c.is_ascii_alphanumeric()).any(|word| {
        let has = |test: fn(&u8) -> bool| word.as_bytes().iter().any(test);
        let shortest = if has(u8::is_ascii_uppercase) && has(u8::is_ascii_lowercase) { 8 } else { 16 };
        has(u8::is_ascii_digit) && word.len() >= shortest
    })
}

//! JSON in the words of Go's error messages.

use serde_json::Value;

/// A value as Go's `%#v` writes it; `key` is the type of the keys of maps.
pub fn go_syntax(value: &Value, key: &str) -> String {
    match value {
        Value::Null => "interface {}(nil)".into(),
        Value::Object(map) => {
            let inner: Vec<String> = map.iter().map(|(k, v)| format!("{k:?}:{}", go_syntax(v, key))).collect();
            format!("map[{key}]interface {{}}{{{}}}", inner.join(", "))
        }
        Value::Array(items) => {
            let inner: Vec<String> = items.iter().map(|item| go_syntax(item, key)).collect();
            format!("[]interface {{}}{{{}}}", inner.join(", "))
        }
        other => other.to_string(),
    }
}

/// The end of the character at which a text stops being JSON. [bytes]
pub(crate) fn error_offset(error: &serde_json::Error, text: &str) -> usize {
    text.split_inclusive('\n').take(error.line().saturating_sub(1)).map(str::len).sum::<usize>() + error.column()
}

/// A syntax error in the words of Go's JSON decoder.
pub fn syntax_error(error: &serde_json::Error, text: &str) -> String {
    let at = text.get(..error_offset(error, text)).and_then(|t| t.chars().next_back()).unwrap_or(' ');
    let why = error.to_string();
    let looking = match () {
        _ if error.is_eof() => return "unexpected end of JSON input".into(),
        _ if why.starts_with("recursion limit") => "exceeded max depth",
        _ if why.starts_with("trailing characters") => "after top-level value",
        _ if why.starts_with("trailing comma") && at != ']' || why.starts_with("key must") => {
            "looking for beginning of object key string"
        }
        _ if why.starts_with("expected `,` or `]`") => "after array element",
        _ if why.starts_with("expected `,`") => "after object key:value pair",
        _ if why.starts_with("expected `:`") => "after object key",
        _ => "looking for beginning of value",
    };
    format!("invalid character '{at}' {looking}")
}

//! Accessors for JSON objects by pointer.

use std::io::Read;

use flate2::read::GzDecoder;
use serde_json::Value;

/// [`Value::pointer`], without the two strings that it allocates for each key.
fn find<'a>(object: &'a Value, pointer: &str) -> Option<&'a Value> {
    let mut found = object;
    let mut rest = pointer;
    while let Some(fields) = found.as_object()
        && let Some(keys) = rest.strip_prefix('/')
    {
        let (key, inner) = keys.split_at(keys.bytes().position(|byte| byte == b'/').unwrap_or(keys.len()));
        if key.contains('~') {
            break;
        }
        found = fields.get(key)?;
        rest = inner;
    }
    found.pointer(rest)
}

/// The string at `pointer`, or "".
pub fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
    find(object, pointer).and_then(Value::as_str).unwrap_or("")
}

/// The integer at `pointer`.
pub fn integer(object: &Value, pointer: &str) -> Option<i64> {
    find(object, pointer).and_then(Value::as_i64)
}

/// The integer at `pointer`, or 0.
pub fn number(object: &Value, pointer: &str) -> i64 {
    integer(object, pointer).unwrap_or(0)
}

/// The list at `pointer`, or an empty one.
pub fn list<'a>(object: &'a Value, pointer: &str) -> &'a [Value] {
    find(object, pointer).and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

/// The map at `pointer` as sorted pairs; values that are not strings are omitted.
pub fn pairs<'a>(object: &'a Value, pointer: &str) -> Vec<(&'a str, &'a str)> {
    let map = find(object, pointer).and_then(Value::as_object);
    let mut pairs: Vec<_> = map.into_iter().flatten().filter_map(|(k, v)| Some((k.as_str(), v.as_str()?))).collect();
    pairs.sort_unstable();
    pairs
}

pub fn name(object: &Value) -> &str {
    text(object, "/metadata/name")
}

pub fn namespace(object: &Value) -> &str {
    text(object, "/metadata/namespace")
}

/// Whether the object has a deletionTimestamp.
pub fn is_deleting(object: &Value) -> bool {
    object.pointer("/metadata/deletionTimestamp").is_some_and(|t| !t.is_null())
}

/// The text of a `List` of these objects. It copies none of them: as values, they take many times the memory.
pub fn list_text(objects: &[&Value]) -> String {
    let items = serde_json::to_string(objects).expect("a value is valid JSON");
    format!(r#"{{"apiVersion":"v1","items":{items},"kind":"List"}}"#)
}

/// A scalar as text; other values as JSON.
pub fn scalar(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// A value as Go's `fmt.Sprint` writes it: `map[a:1 b:[x y]]`.
pub fn go_text(value: &Value) -> String {
    match value {
        Value::Null => "<nil>".into(),
        Value::String(text) => text.clone(),
        Value::Array(items) => format!("[{}]", items.iter().map(go_text).collect::<Vec<_>>().join(" ")),
        Value::Object(map) => {
            let mut pairs: Vec<String> = map.iter().map(|(key, value)| format!("{key}:{}", go_text(value))).collect();
            pairs.sort();
            format!("map[{}]", pairs.join(" "))
        }
        other => other.to_string(),
    }
}

/// The boolean at `pointer`.
pub fn boolean(object: &Value, pointer: &str) -> Option<bool> {
    find(object, pointer).and_then(Value::as_bool)
}

/// Whether there is a value other than null at `pointer`.
pub fn present(object: &Value, pointer: &str) -> bool {
    find(object, pointer).is_some_and(|value| !value.is_null())
}

/// The strings of the list at `pointer`.
pub fn strings<'a>(object: &'a Value, pointer: &str) -> Vec<&'a str> {
    list(object, pointer).iter().filter_map(Value::as_str).collect()
}

/// The text of the scalar at `pointer`, or "".
pub fn scalar_at(object: &Value, pointer: &str) -> String {
    find(object, pointer).map(scalar).unwrap_or_default()
}

/// The map at `pointer` as sorted pairs, with values converted to text.
pub fn amounts(object: &Value, pointer: &str) -> Vec<(String, String)> {
    let map = find(object, pointer).and_then(Value::as_object);
    let mut pairs: Vec<_> = map.into_iter().flatten().map(|(key, value)| (key.clone(), scalar(value))).collect();
    pairs.sort();
    pairs
}

/// The JSON in a gzip file of `data/`.
pub(crate) fn unpacked(data: &[u8]) -> Value {
    let mut text = String::new();
    let read = GzDecoder::new(data).read_to_string(&mut text);
    read.ok().and_then(|_| serde_json::from_str(&text).ok()).unwrap_or_default()
}

/// What Go's JSON decoder calls a value.
pub(crate) fn go_kind(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "bool",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    }
}

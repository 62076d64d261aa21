//! The objects of one text, each with the line at which it is written.

use serde_json::Value;

use crate::collection::complete_items;
use crate::stream::Stream;
use crate::value::kind;

/// The maps in a text, each with its first line that is no comment. Lists are taken apart.
///
/// # Errors
/// The line and the cause.
pub fn documents(text: &str) -> Result<Vec<(usize, Value)>, (usize, String)> {
    let lines: Vec<&str> = text.lines().map(str::trim_start).collect();
    let mut stream = Stream::new(text);
    let mut found = Vec::new();
    while let Some(document) = stream.next().map_err(|error| (error.line, error.cause))? {
        let comments = lines.iter().skip(document.line - 1).take_while(|line| line.is_empty() || line.starts_with('#'));
        add(document.value, document.line + comments.count(), &mut found);
    }
    Ok(found)
}

fn add(mut value: Value, line: usize, found: &mut Vec<(usize, Value)>) {
    complete_items(&mut value);
    if value["items"].is_array() && (kind(&value).is_empty() || kind(&value).ends_with("List")) {
        value = value["items"].take();
    }
    match value {
        Value::Array(items) => items.into_iter().for_each(|item| add(item, line, found)),
        Value::Object(_) => found.push((line, value)),
        _ => {}
    }
}

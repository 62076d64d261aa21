//! Fields and messages as parts of sentences.

use references::{Field, Manifest};
use serde_json::Value;

/// Limits on a quoted message, and on the value of a field. [characters]
const MAX_MESSAGE: usize = 300;
const MAX_VALUE: usize = 200;
/// Limit on the items of a list in a sentence.
const MAX_ITEMS: usize = 5;

/// A value as one line of YAML: `{path: /alive, port: 80}`.
pub(crate) fn write_value(field: Field<'_>) -> String {
    cut(&write_whole_value(field), MAX_VALUE)
}

fn write_whole_value(field: Field<'_>) -> String {
    match field.0 {
        Value::Null => "not set".to_owned(),
        Value::String(text) if text.is_empty() => "\"\"".to_owned(),
        Value::String(text) => text.clone(),
        Value::Array(_) => format!("[{}]", Vec::from_iter(field.items().map(write_whole_value)).join(", ")),
        Value::Object(_) => {
            let entries = field.entries().map(|(key, value)| format!("{key}: {}", write_whole_value(value)));
            format!("{{{}}}", Vec::from_iter(entries).join(", "))
        }
        other => other.to_string(),
    }
}

/// `spec.paused is true`
pub(crate) fn state_field(object: Manifest<'_>, path: &str) -> String {
    format!("{path} is {}", write_value(object.get(path)))
}

/// A message on one line. Messages may quote users' programs, so control characters must not reach a terminal.
pub(crate) fn quote(message: &str) -> String {
    cut(message.trim().trim_end_matches('.'), MAX_MESSAGE)
}

/// The container runtime wraps an error in a clause for each of its layers, so the end says the most.
pub(crate) fn quote_end(message: &str) -> String {
    const KEPT: usize = 130;
    let mut end = message;
    while end.len() > KEPT
        && let Some((_, rest)) = end.split_once(": ").filter(|(_, rest)| rest.len() >= KEPT / 2)
    {
        end = rest;
    }
    if end.len() < message.len() { format!("… {}", quote(end)) } else { quote(end) }
}

fn cut(text: &str, limit: usize) -> String {
    let words = text.split(|letter: char| letter.is_whitespace() || letter.is_control());
    let line = Vec::from_iter(words.filter(|word| !word.is_empty())).join(" ");
    match line.char_indices().nth(limit) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}

/// `a, b and c`
pub(crate) fn join_some(items: impl IntoIterator<Item = impl ToString>) -> String {
    let mut items = Vec::from_iter(items.into_iter().map(|item| item.to_string()));
    if items.len() > MAX_ITEMS {
        let more = items.split_off(MAX_ITEMS - 1).len();
        items.push(format!("{more} more"));
    }
    match items.split_last() {
        None => "none".to_owned(),
        Some((only, [])) => only.clone(),
        Some((last, others)) => format!("{} and {last}", others.join(", ")),
    }
}

/// `Ready=False (KubeletNotReady: container runtime is down)`
pub(crate) fn state_condition(condition: Field<'_>) -> String {
    let head = format!("{}={}", condition.get("type").text(), condition.get("status").text());
    let mut details = vec![condition.get("reason").text().to_owned(), quote(condition.get("message").text())];
    details.retain(|detail| !detail.is_empty());
    if details.is_empty() { head } else { format!("{head} ({})", details.join(": ")) }
}

/// Whether one name looks like a misspelling of the other.
pub(crate) fn is_similar(one: &str, other: &str) -> bool {
    let one = one.to_lowercase();
    let other = other.to_lowercase();
    let shorter = one.len().min(other.len());
    strsim::damerau_levenshtein(&one, &other) <= (shorter / 3).min(2)
        || shorter >= 3 && (one.starts_with(&other) || other.starts_with(&one))
}

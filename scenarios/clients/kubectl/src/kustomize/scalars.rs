//! YAML as kustomize reads it, which is not as kubectl does: `yes` is a text, and the spelling of a scalar counts.
//!
//! An annotation `1.10` becomes that text, and a merge drops `field:` but keeps `field: null`. So a scalar that JSON
//! would spell differently stays a text with a mark until [`resolve`].
//! Models: sigs.k8s.io/kustomize v5.8.1 kyaml/kio/byteio_reader.go, kyaml/yaml/rnode.go.
//! Left out, with an error: times without quotes that are not in UTC, or have fractions of a second.

use std::collections::BTreeMap;

use crate::errors::Reason;
use api::size::Allowance;
use api::yaml::{self, Scalar};
use regex::Regex;
use serde_json::Value;

/// Precedes the spelling of a scalar. It is no character of Unicode, so no YAML file has it.
const MARK: char = '\u{FFFF}';
/// Nothing after a key within braces, which kustomize prints as an empty text.
const EMPTY_IN_BRACES: &str = "\u{FFFF}\u{FFFF}";

pub(super) struct Document {
    pub value: Value,
    /// Counted from 1.
    pub line: usize,
    pub quotes: Quotes,
}

/// Which texts of an object are in quotes: a number that a patch puts in their place becomes a text.
#[derive(Clone, Debug, Default)]
pub(super) struct Quotes(BTreeMap<String, Option<bool>>);

impl Quotes {
    /// `None` if it is unknown, or if the text occurs in both ways.
    pub fn of(&self, text: &str) -> Option<bool> {
        self.0.get(text).copied().flatten()
    }

    pub fn add(&mut self, text: &str, is_quoted: Option<bool>) {
        let known = self.0.entry(text.to_owned()).or_insert(is_quoted);
        if *known != is_quoted {
            *known = None;
        }
    }

    pub fn extend(&mut self, other: &Quotes) {
        other.0.iter().for_each(|(text, is_quoted)| self.add(text, *is_quoted));
    }
}

/// The documents that are not empty.
pub(super) fn documents(text: &str) -> Result<Vec<Document>, Reason> {
    let mut copies = Allowance::for_text(text);
    let mut documents = Vec::new();
    for (line, part) in yaml::parts(text) {
        let mut quotes = Quotes::default();
        let mut lacks_feature = false;
        let value = yaml::value_with(part, &mut copies, &mut |scalar| {
            if !scalar.is_key {
                quotes.add(scalar.text, Some(!scalar.is_plain));
            }
            if is_unusual_time(&scalar) {
                lacks_feature = true;
                return Err("this form of a time without quotes is not simulated".to_owned());
            }
            read(&scalar)
        });
        let value = value.map_err(|why| {
            let text = format!("in the document at line {line}: yaml: {}", remove_quoted_yaml(&why));
            if lacks_feature { Reason::NotSimulated(text) } else { Reason::Wrong(text) }
        })?;

        if !is_null(&value) {
            documents.push(Document { value, line, quotes });
        }
    }
    Ok(documents)
}

/// An error of the YAML parser without the anchor, the tagged value or the mapping that it quotes. A password without
/// quotes may be read as any of them.
pub fn remove_quoted_yaml(error: &str) -> String {
    let quoted = Regex::new(r" '[^']{2}.*'| `(?s:.*)`|: (map)?\[(?s:.*)").expect("it is valid");
    quoted.replace(error, "").into_owned()
}

fn is_unusual_time(scalar: &Scalar<'_>) -> bool {
    let text = scalar.text;
    let is_in_utc = text.len() == "2026-01-02T03:04:05Z".len() && text.contains('T') && text.ends_with('Z');
    scalar.is_plain && yaml::is_time(text) && !is_date(text) && !is_in_utc
}

fn read(scalar: &Scalar<'_>) -> Result<Value, String> {
    let text = scalar.text;
    if !scalar.is_plain {
        return Ok(text.into());
    }
    if text.is_empty() && scalar.is_in_flow {
        return Ok(EMPTY_IN_BRACES.into());
    }

    let value = plain(text);
    if scalar.is_key && value != text {
        return Err(format!("the key {text} needs quotes"));
    }
    Ok(if spelling(&value) == text { value } else { format!("{MARK}{text}").into() })
}

fn is_date(text: &str) -> bool {
    text.len() == "2026-01-02".len() && yaml::is_time(text)
}

fn plain(text: &str) -> Value {
    match yaml::resolve(text) {
        Value::Bool(flag) if !text.eq_ignore_ascii_case(&flag.to_string()) => text.into(),
        _ if is_date(text) => format!("{text}T00:00:00Z").into(),
        value => value,
    }
}

fn marked(value: &Value) -> Option<&str> {
    value.as_str().filter(|text| text.starts_with(MARK)).map(|text| text.trim_start_matches(MARK))
}

/// A scalar as it was written; empty for a map or a list.
pub(super) fn spelling(value: &Value) -> String {
    match value {
        Value::String(text) => text.trim_start_matches(MARK).to_owned(),
        Value::Array(_) | Value::Object(_) => String::new(),
        other => other.to_string(),
    }
}

pub(super) fn is_null(value: &Value) -> bool {
    value.is_null() || marked(value).is_some_and(|text| plain(text).is_null())
}

pub(super) fn as_text(value: &Value) -> Option<&str> {
    value.as_str().filter(|text| !text.starts_with(MARK))
}

/// Replaces spellings by their values.
pub(super) fn resolve(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(resolve),
        Value::Object(map) => map.values_mut().for_each(resolve),
        Value::String(text) if text == EMPTY_IN_BRACES => text.clear(),
        _ => {
            if let Some(text) = marked(value) {
                *value = plain(text);
            }
        }
    }
}

/// Turns the values of the map in a field into texts; a field without any is removed.
pub(super) fn to_texts(parent: &mut Value, field: &str) {
    let Some(parent) = parent.as_object_mut() else { return };
    match parent.get_mut(field).and_then(Value::as_object_mut).filter(|map| !map.is_empty()) {
        Some(map) => map.values_mut().for_each(|value| *value = spelling(value).into()),
        None => drop(parent.remove(field)),
    }
}

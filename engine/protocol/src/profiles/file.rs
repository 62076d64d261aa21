//! Reads the TOML text of a profile.

use std::ops::Range;

use serde_json::Value;
use toml::de::{DeTable, DeValue};

use super::keys::{KEYS, find_field};
use super::latency::ValueError;
use super::{NAMES, by_name, intern_name, laptop};
use crate::setup::Profile;

/// The version of the format, which is also that of a file without the key `version`.
const VERSION: u64 = 1;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProfileError {
    /// Counted from 1.
    pub line: usize,
    pub cause: Cause,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Cause {
    #[error("this is not valid TOML: {0}")]
    Syntax(String),
    #[error("the profile is empty")]
    Empty,
    #[error("a profile has no key `{0}`")]
    UnknownKey(String),
    #[error("`base` must be one of {names}, not {0}", names = NAMES.join(", "))]
    Base(String),
    #[error("this wavetank reads profiles with `version = {VERSION}`, not {0}")]
    Version(String),
    #[error("`name` must be one line of text")]
    Name,
    #[error("`kubelet.pull` is the time of a whole pull, so it cannot be used together with `{0}`")]
    BesidePull(String),
    #[error("`{0}` {1}")]
    Value(String, ValueError),
}

struct Entry {
    /// Where the key begins in the text. [bytes]
    offset: usize,
    key: String,
    value: Value,
}

/// Reads a profile. It gets this name unless the text states one.
pub fn read(text: &str, name: &str) -> Result<Profile, ProfileError> {
    read_over(text, name, laptop)
}

pub(super) fn read_over(text: &str, name: &str, default_base: fn() -> Profile) -> Result<Profile, ProfileError> {
    let locate = |offset: usize, cause| ProfileError {
        line: text.bytes().take(offset).filter(|byte| *byte == b'\n').count() + 1,
        cause,
    };
    let top = DeTable::parse(text).map_err(|error| {
        locate(error.span().map_or(0, |span| span.start), Cause::Syntax(error.message().to_owned()))
    })?;
    let entries = list_entries(top.get_ref());
    if entries.is_empty() {
        return Err(locate(0, Cause::Empty));
    }
    // This comes first, because the unknown keys of a newer format would hide the cause.
    if let Some(entry) = entries.iter().find(|entry| entry.key == "version" && entry.value != VERSION) {
        return Err(locate(entry.offset, Cause::Version(entry.value.to_string())));
    }

    let mut profile = match entries.iter().find(|entry| entry.key == "base") {
        Some(Entry { offset, value, .. }) => {
            value.as_str().and_then(by_name).ok_or_else(|| locate(*offset, Cause::Base(value.to_string())))?
        }
        None => default_base(),
    };
    profile.name = intern_name(name);
    let has_pull = entries.iter().any(|entry| entry.key == "kubelet.pull");
    for entry in &entries {
        apply_entry(entry, has_pull, &mut profile).map_err(|cause| locate(entry.offset, cause))?;
    }
    Ok(profile)
}

fn apply_entry(Entry { key, value, .. }: &Entry, has_pull: bool, profile: &mut Profile) -> Result<(), Cause> {
    match key.as_str() {
        "base" | "version" => {}
        "name" => {
            let name = value.as_str().filter(|name| !name.trim().is_empty() && !name.contains(char::is_control));
            profile.name = intern_name(name.ok_or(Cause::Name)?);
        }
        "kubelet.pull_overhead" | "kubelet.bandwidth" if has_pull => return Err(Cause::BesidePull(key.clone())),
        _ => {
            let field = find_field(profile, key).ok_or_else(|| Cause::UnknownKey(key.clone()))?;
            field.set(value).map_err(|error| Cause::Value(key.clone(), error))?;
        }
    }
    Ok(())
}

/// The keys at the top, and those in the known tables.
fn list_entries(top: &DeTable<'_>) -> Vec<Entry> {
    let is_table = |name: &str| KEYS.iter().any(|(key, _)| key.split('.').next() == Some(name));
    let mut entries = Vec::new();
    let mut add = |key, span: Range<usize>, value| entries.push(Entry { offset: span.start, key, value });
    for (name, value) in top {
        match value.get_ref() {
            DeValue::Table(table) if is_table(name.get_ref()) => {
                for (key, value) in table {
                    add(format!("{}.{}", name.get_ref(), key.get_ref()), key.span(), to_json(value.get_ref()));
                }
            }
            value => add(name.get_ref().to_string(), name.span(), to_json(value)),
        }
    }
    entries
}

fn to_json(value: &DeValue<'_>) -> Value {
    match value {
        DeValue::String(text) => text.to_string().into(),
        DeValue::Integer(number) => i64::from_str_radix(number.as_str(), number.radix()).ok().into(),
        DeValue::Float(number) => number.as_str().parse::<f64>().ok().into(),
        DeValue::Boolean(flag) => (*flag).into(),
        DeValue::Datetime(date) => date.to_string().into(),
        DeValue::Array(list) => list.iter().map(|item| to_json(item.get_ref())).collect(),
        DeValue::Table(table) => {
            table.iter().map(|(key, value)| (key.get_ref().to_string(), to_json(value.get_ref()))).collect()
        }
    }
}

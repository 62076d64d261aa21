//! Why a condition is true or false, for the message of a failed expectation.
//!
//! The result of `lost == 0` carries the number of its [`Evidence`] in Rhai's tag, which follows a value through
//! variables and calls. So a message has the comparison that decided, and never one that was merely the latest.
//!
//! * `code` – an expression as text; `missing` – errors that mean "not yet"; `commands` – errors of commands.

pub(crate) mod code;
pub(crate) mod commands;
pub(crate) mod missing;

use std::collections::VecDeque;
use std::sync::Arc;

use rhai::{Array, Dynamic, ImmutableString, Map};
use serde_json::Value;

use self::commands::CommandErrors;
use crate::convert::to_script;
use crate::json_text;
use crate::object::Object;

/// The tag of a Rhai value, which has half the size of a pointer.
#[cfg(target_pointer_width = "64")]
pub(crate) type Tag = i32;
#[cfg(not(target_pointer_width = "64"))]
pub(crate) type Tag = i16;

/// Between the tags of failed commands and the tags of lists. Scripts may set lower ones themselves.
const TAGS: std::ops::Range<Tag> = Tag::MAX / 4..Tag::MAX / 2;
/// Older results lose their evidence, because the operands may be large.
const MAX_KEPT: usize = 64;
/// A longer text is cut in a message. [characters]
const MAX_TEXT: usize = 200;
/// Limit on the items of a list or map, and on the parts of a condition, in a message.
const MAX_ITEMS: usize = 5;
const MAX_DEPTH: usize = 3;

#[derive(Debug)]
pub(crate) enum Evidence {
    /// `users.lost == 0 is false: 37 == 0`
    Comparison { code: ImmutableString, result: bool, operator: ImmutableString, operands: [Dynamic; 2] },
    /// A comparison of a missing field with an empty text, list or map.
    MissingField { code: ImmutableString, result: bool },
    /// `"slow".contains("fast") is false`
    Search { method: &'static str, result: bool, operands: [Dynamic; 2] },
    /// `pod.ready is false`
    Flag { code: ImmutableString, result: bool },
    /// The item that has decided `all` or `some`. If all items have decided together, this is the first of `count`.
    Item { item: Dynamic, result: bool, count: usize, inner: Option<Arc<Evidence>> },
    /// The last lines of a failed command whose result the condition has read.
    CommandError(Vec<String>),
    /// The parts of `&&` or `||`, if no single part has decided. Or one part with the errors of its commands.
    Parts(Vec<Arc<Evidence>>),
}

/// The evidence of the latest results.
#[derive(Default)]
pub(crate) struct RecentEvidence {
    results: VecDeque<(Tag, Arc<Evidence>)>,
    pub errors: CommandErrors,
}

impl RecentEvidence {
    /// The result as a value of the script.
    pub fn attach(&mut self, result: bool, evidence: impl Into<Arc<Evidence>>) -> Dynamic {
        let mut evidence = evidence.into();
        if let Evidence::Comparison { operands, .. } | Evidence::Search { operands, .. } = &*evidence {
            let errors = self.errors.list(operands);
            if !errors.is_empty() {
                evidence = Evidence::join([vec![evidence], errors].concat()).into();
            }
        }

        let next = self.results.back().map(|(last, _)| last + 1);
        let tag = next.filter(|tag| TAGS.contains(tag)).unwrap_or(TAGS.start);
        if self.results.len() == MAX_KEPT {
            self.results.pop_front();
        }
        self.results.push_back((tag, evidence));

        let mut value = Dynamic::from(result);
        value.set_tag(tag);
        value
    }

    pub fn find(&self, value: &Dynamic) -> Option<Arc<Evidence>> {
        self.results.iter().rfind(|(tag, _)| *tag == value.tag()).map(|(_, evidence)| evidence.clone())
    }
}

impl Evidence {
    /// A loop such as `ok = ok && …` must not nest its parts without end.
    pub fn join(parts: Vec<Arc<Evidence>>) -> Evidence {
        let mut flat = Vec::new();
        for part in &parts {
            let inner = if let Evidence::Parts(inner) = &**part { inner } else { std::slice::from_ref(part) };
            for one in inner {
                // Several parts may have read the same command.
                if !flat.iter().any(|known| Arc::ptr_eq(known, one)) {
                    flat.push(one.clone());
                }
            }
        }
        flat.truncate(MAX_ITEMS);
        Evidence::Parts(flat)
    }

    /// How many items are nested.
    fn measure_depth(&self) -> usize {
        match self {
            Evidence::Item { inner: Some(inner), .. } => 1 + inner.measure_depth(),
            Evidence::Parts(parts) => parts.iter().map(|part| part.measure_depth()).max().unwrap_or(0),
            _ => 0,
        }
    }

    pub fn of_item(item: Dynamic, result: bool, count: usize, inner: Option<Arc<Evidence>>) -> Evidence {
        Evidence::Item { item, result, count, inner: inner.filter(|inner| inner.measure_depth() < MAX_DEPTH) }
    }

    pub fn describe(&self) -> String {
        let show = |value| show_value(value, 0);
        match self {
            Evidence::Comparison { code, result, operator, operands: [left, right] } => {
                if let Some(difference) = describe_difference(left, right) {
                    return format!("{code} is {result}: {difference}");
                }
                let values = format!("{} {operator} {}", show(left), show(right));
                if code.as_str() == values {
                    format!("{code} is {result}")
                } else {
                    format!("{code} is {result}: {values}")
                }
            }
            Evidence::MissingField { code, result } => format!("{code} is {result}: the field does not exist"),
            Evidence::Search { method, result, operands: [text, part] } => {
                format!("{}.{method}({}) is {result}", show(text), show(part))
            }
            Evidence::Flag { code, result } => format!("{code} is {result}"),
            Evidence::Item { item, result, count, inner } => {
                let why = inner.as_ref().map_or(format!("the closure is {result}"), |inner| inner.describe());
                let all = if *count > 1 { format!("{result} for all {count} items; ") } else { String::new() };
                format!("{all}for {}, {why}", show(item))
            }
            Evidence::CommandError(lines) => {
                let shown = Vec::from_iter(lines.iter().map(|line| shorten(line)));
                format!("the command failed: {}", shown.join(" … "))
            }
            Evidence::Parts(parts) => Vec::from_iter(parts.iter().map(|part| part.describe())).join("; "),
        }
    }
}

/// A value as a script would write it. An object of the cluster is only named.
fn show_value(value: &Dynamic, depth: usize) -> String {
    if let Some(object) = value.read_lock::<Object>() {
        return format!("{}/{}", object.json()["kind"].as_str().unwrap_or("object").to_lowercase(), object.name());
    }
    if let Some(text) = value.read_lock::<ImmutableString>() {
        return format!("{:?}", shorten(&text));
    }
    if let Some(items) = value.read_lock::<Array>() {
        return format!("[{}]", join_items(items.iter().map(|item| show_value(item, depth + 1)), depth));
    }
    if let Some(map) = value.read_lock::<Map>() {
        let entries = map.iter().map(|(key, item)| format!("{}: {}", key.escape_debug(), show_value(item, depth + 1)));
        return format!("#{{{}}}", join_items(entries, depth));
    }
    if value.is_unit() { "()".to_owned() } else { shorten(&value.to_string()) }
}

/// The first field in which two maps differ, if the maps are too large to be shown whole.
fn describe_difference(left: &Dynamic, right: &Dynamic) -> Option<String> {
    let maps = [left.read_lock::<Map>()?, right.read_lock::<Map>()?];
    if maps.iter().all(|map| map.len() <= MAX_ITEMS) {
        return None;
    }
    let mut path = String::new();
    let whole = [json_text::of(left), json_text::of(right)];
    let mut parts = whole.each_ref();
    while let Some((step, inner)) = find_differing_part(parts) {
        path += &step;
        parts = inner;
    }
    let [left, right] = parts.map(|part| show_value(&to_script(part), 0));
    Some(format!("{} is {left} on the left, and {right} on the right", path.strip_prefix('.')?))
}

/// The step to the part, such as `.spec` or `[0]`, and its two values.
fn find_differing_part([left, right]: [&Value; 2]) -> Option<(String, [&Value; 2])> {
    match (left, right) {
        (Value::Object(one), Value::Object(other)) => {
            let key = one.keys().chain(other.keys()).find(|key| left[key] != right[key])?;
            Some((format!(".{}", key.escape_debug()), [&left[key], &right[key]]))
        }
        (Value::Array(one), Value::Array(other)) => {
            let index = (0..one.len().max(other.len())).find(|index| left[index] != right[index])?;
            Some((format!("[{index}]"), [&left[index], &right[index]]))
        }
        _ => None,
    }
}

fn join_items(items: impl ExactSizeIterator<Item = String>, depth: usize) -> String {
    let count = items.len();
    let mut shown = Vec::from_iter(items.take(if depth < MAX_DEPTH { MAX_ITEMS } else { 0 }));
    if shown.len() < count {
        shown.push(format!("… {} more", count - shown.len()));
    }
    shorten(&shown.join(", "))
}

pub(crate) fn shorten(text: &str) -> String {
    text.char_indices().nth(MAX_TEXT).map_or_else(|| text.to_owned(), |(end, _)| format!("{}…", &text[..end]))
}

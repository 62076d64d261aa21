//! The values that a document of YAML becomes.

use std::fmt::Display;

use serde_json::{Map, Value};

use crate::json::go_syntax;
use crate::{nesting, size};

/// A value like JSON's, which is displayed as JSON. [`Value`] sorts its keys, so `yq` has a type of its own.
pub trait Tree: Clone + Display {
    type Map: Default;

    /// `scalar` is neither a list nor a map.
    fn from_scalar(scalar: Value) -> Self;
    fn from_items(items: Vec<Self>) -> Self;
    fn from_map(map: Self::Map) -> Self;

    /// Returns the value that the key had.
    fn insert(map: &mut Self::Map, key: String, value: Self) -> Option<Self>;
    /// Adds the entries whose keys are missing in `map`.
    fn merge(map: &mut Self::Map, from: &Self::Map);

    fn is_null(&self) -> bool;
    fn as_items(&self) -> Option<&[Self]>;
    fn as_map(&self) -> Option<&Self::Map>;
    /// The text that stands for this value if it is a key.
    fn to_key(&self) -> Result<String, String>;

    /// About its memory. [bytes]
    fn size(&self) -> usize;
    /// The number of maps and lists within each other.
    fn nesting(&self) -> usize;
}

impl Tree for Value {
    type Map = Map<String, Value>;

    fn from_scalar(scalar: Value) -> Self {
        scalar
    }

    fn from_items(items: Vec<Self>) -> Self {
        Value::Array(items)
    }

    fn from_map(map: Self::Map) -> Self {
        Value::Object(map)
    }

    fn insert(map: &mut Self::Map, key: String, value: Self) -> Option<Self> {
        map.insert(key, value)
    }

    fn merge(map: &mut Self::Map, from: &Self::Map) {
        for (key, value) in from {
            map.entry(key).or_insert_with(|| value.clone());
        }
    }

    fn is_null(&self) -> bool {
        matches!(self, Value::Null)
    }

    fn as_items(&self) -> Option<&[Self]> {
        self.as_array().map(Vec::as_slice)
    }

    fn as_map(&self) -> Option<&Self::Map> {
        self.as_object()
    }

    fn to_key(&self) -> Result<String, String> {
        match self {
            Value::String(text) => Ok(text.clone()),
            Value::Null | Value::Bool(_) | Value::Number(_) => Ok(self.to_string()),
            other => Err(format!("invalid map key: {}", go_syntax(other, "interface {}"))),
        }
    }

    fn size(&self) -> usize {
        size::of(self)
    }

    fn nesting(&self) -> usize {
        nesting::depth(self)
    }
}

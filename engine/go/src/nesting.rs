//! How deeply the JSON of an object may be nested: it is processed recursively, and a stack overflow ends the program.

use serde_json::Value;

/// Maximum number of maps and lists within each other. Kubernetes has 10,000; the deepest schemas of custom resources
/// have about 60.
pub const MAX_DEPTH: usize = 200;

/// Number of maps and lists within each other.
pub fn depth(value: &Value) -> usize {
    match value {
        Value::Array(items) => items.iter().map(depth).max().unwrap_or(0) + 1,
        Value::Object(map) => map.values().map(depth).max().unwrap_or(0) + 1,
        _ => 0,
    }
}

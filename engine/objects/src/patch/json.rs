//! JSON patch: a list of operations on paths.
//!
//! As in the library that the API server uses, `replace` also sets a member that does not exist.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/handlers/patch.go (`applyJSPatch`), RFC 6902.

use go::nesting::{MAX_DEPTH, depth};
use serde_json::Value;

use super::REJECTED;

/// Maximum size of what a patch copies, as each `copy` can double the object. [bytes]
/// Kubernetes: JSONPatchMaxCopyBytes.
const MAX_COPIED: usize = 3 << 20;

/// Applies all operations; fails without applying any.
pub(super) fn apply(current: &Value, patch: &Value) -> Result<Value, String> {
    let Value::Array(operations) = patch else {
        let found = kind(patch);
        return Err(format!(
            "error decoding patch: json: cannot unmarshal {found} into Go value of type []handlers.jsonPatchOp"
        ));
    };
    let mut next = current.clone();
    let mut copied = 0;
    for operation in operations {
        step(&mut next, operation, &mut copied).ok_or(REJECTED)?;
    }
    Ok(next)
}

/// Go's name for the type of a JSON value.
pub(super) fn kind(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "bool",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    }
}

fn step(document: &mut Value, operation: &Value, copied: &mut usize) -> Option<()> {
    let path = operation.get("path")?.as_str()?;
    let from = || operation.get("from").and_then(Value::as_str);
    match operation.get("op")?.as_str()? {
        "add" => add(document, path, operation.get("value")?.clone()),
        "remove" => remove(document, path).map(|_| ()),
        "replace" => replace(document, path, operation.get("value")?.clone()),
        "move" => {
            let value = remove(document, from()?)?;
            add(document, path, value)
        }
        "copy" => {
            let value = document.pointer(from()?).cloned()?;
            *copied += value.to_string().len();
            if *copied > MAX_COPIED {
                return None;
            }
            add(document, path, value)
        }
        "test" => {
            let wanted = operation.get("value").unwrap_or(&Value::Null);
            (document.pointer(path).unwrap_or(&Value::Null) == wanted).then_some(())
        }
        _ => None,
    }
}

/// The parent of a path, and the last part of the path, unescaped.
fn parent<'a>(document: &'a mut Value, path: &str) -> Option<(&'a mut Value, String)> {
    let (parent, last) = path.rsplit_once('/')?;
    Some((document.pointer_mut(parent)?, last.replace("~1", "/").replace("~0", "~")))
}

/// `None` if the value would reach too deep at this path.
fn shallow(path: &str, value: Value) -> Option<Value> {
    (path.matches('/').count() + depth(&value) <= MAX_DEPTH).then_some(value)
}

fn add(document: &mut Value, path: &str, value: Value) -> Option<()> {
    let value = shallow(path, value)?;
    if path.is_empty() {
        *document = value;
        return Some(());
    }
    match parent(document, path)? {
        (Value::Object(map), key) => {
            map.insert(key, value);
        }
        (Value::Array(items), key) if key == "-" => items.push(value),
        (Value::Array(items), key) => {
            let at: usize = key.parse().ok().filter(|at| *at <= items.len())?;
            items.insert(at, value);
        }
        _ => return None,
    }
    Some(())
}

fn replace(document: &mut Value, path: &str, value: Value) -> Option<()> {
    let value = shallow(path, value)?;
    match parent(document, path)? {
        (Value::Object(map), key) => {
            map.insert(key, value);
        }
        (Value::Array(items), key) => *items.get_mut(key.parse::<usize>().ok()?)? = value,
        _ => return None,
    }
    Some(())
}

fn remove(document: &mut Value, path: &str) -> Option<Value> {
    match parent(document, path)? {
        (Value::Object(map), key) => map.remove(&key),
        (Value::Array(items), key) => {
            let at: usize = key.parse().ok().filter(|at| *at < items.len())?;
            Some(items.remove(at))
        }
        _ => None,
    }
}

/// The first operation of a JSON patch that does not apply. It is shown as the error of Go's library, which only the
/// patches of admission get.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailedStep {
    /// `add`
    pub operation: String,
    pub path: String,
    has_parent: bool,
}

impl FailedStep {
    /// `None` if all operations apply.
    pub fn of(current: &Value, steps: &[Value]) -> Option<Self> {
        let mut document = current.clone();
        let mut copied = 0;
        let failed = steps.iter().find(|operation| step(&mut document, operation, &mut copied).is_none())?;
        let [operation, path] = ["op", "path"].map(|field| failed[field].as_str().unwrap_or_default().to_owned());
        Some(FailedStep { has_parent: parent(&mut document, &path).is_some(), operation, path })
    }
}

impl std::fmt::Display for FailedStep {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let FailedStep { operation, path, has_parent } = self;
        match operation.as_str() {
            "test" => return write!(f, "testing value {path} failed: test failed"),
            "remove" if *has_parent => {
                let key = path.rsplit('/').next().unwrap_or_default();
                write!(f, "error in remove for path: '{path}': Unable to remove nonexistent key: {key}")
            }
            "add" | "remove" => write!(f, "{operation} operation does not apply: doc is missing path: {path:?}"),
            _ => write!(f, "{operation} operation does not apply: doc is missing path: {path}"),
        }?;
        f.write_str(": missing value")
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn patched(patch: Value) -> Result<Value, String> {
        apply(&json!({"a": {"b/c": 1}, "l": [1, 2]}), &patch)
    }

    #[test]
    fn operations_change_members_and_elements() {
        let patch = json!([
            {"op": "add", "path": "/l/-", "value": 3}, {"op": "add", "path": "/l/0", "value": 0},
            {"op": "replace", "path": "/a/b~1c", "value": 2}, {"op": "replace", "path": "/a/new", "value": 5},
            {"op": "copy", "from": "/l/1", "path": "/x"}, {"op": "move", "from": "/x", "path": "/y"},
            {"op": "test", "path": "/y", "value": 1}, {"op": "remove", "path": "/l/1"}]);
        assert_eq!(patched(patch), Ok(json!({"a": {"b/c": 2, "new": 5}, "l": [0, 2, 3], "y": 1})));
    }

    #[test]
    fn what_cannot_be_done_is_rejected_as_a_whole() {
        for operation in [
            json!({"op": "remove", "path": "/none"}),
            json!({"op": "add", "path": "/no/deep", "value": 1}),
            json!({"op": "replace", "path": "/l/5", "value": 1}),
            json!({"op": "test", "path": "/l/0", "value": 9}),
            json!({"op": "frob", "path": "/a"}),
        ] {
            assert_eq!(patched(json!([operation])), Err(REJECTED.to_string()), "{operation}");
        }
        let error = "error decoding patch: json: cannot unmarshal object into Go value of type []handlers.jsonPatchOp";
        assert_eq!(patched(json!({"op": "add"})), Err(error.to_string()));
    }

    #[test]
    fn copies_cannot_grow_an_object_without_bound() {
        let copies = |count: u32, path: fn(u32) -> String| {
            let patch = (0..count).map(|number| json!({"op": "copy", "from": "", "path": path(number)})).collect();
            apply(&json!({"a": "x".repeat(1_000)}), &patch).is_ok()
        };
        let wide = |number| format!("/{number}");
        let deep = |number: u32| "/a".repeat(1_usize << number);
        assert_eq!((copies(10, wide), copies(60, wide)), (true, false));
        assert_eq!((copies(7, deep), copies(9, deep)), (true, false));
    }
}

//! Finds the table's fields in an object or a patch, in one pass over the fields that it has.

use std::collections::{BTreeMap, BTreeSet};

use container_data::pattern::fits_stars;
use serde_json::{Map, Value};
use wavetank_engine::apiserver::expressions;

use super::table::{Node, Resource, Rule, TABLE};

/// How the name of an expression that cannot be evaluated begins.
pub(super) const EXPRESSION: &str = "the expression `";

/// The variables of expressions in CEL.
const VARIABLES: [&str; 9] =
    ["self", "oldSelf", "object", "oldObject", "request", "params", "namespaceObject", "variables", "authorizer"];

/// The objects around a field, from the inside out.
struct Scope<'a> {
    fields: &'a Map<String, Value>,
    outer: Option<&'a Scope<'a>>,
}

/// The names of the fields without effect.
pub(super) fn fields(resource: &Resource, content: &Value) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    match content {
        Value::Array(operations) => operations.iter().for_each(|it| operation(&resource.root, it, &mut found)),
        _ => visit(&resource.root, "", content, None, &mut found),
    }
    if resource.expressions.is_some() {
        find_expressions(content, &mut found);
    }
    found
}

/// `rest`: the part of the field's name that a `*` stands for.
fn visit(node: &Node, rest: &str, value: &Value, scope: Option<&Scope<'_>>, found: &mut BTreeSet<String>) {
    match value {
        Value::Null => return,
        Value::Array(items) => return items.iter().for_each(|item| visit(node, rest, item, scope, found)),
        Value::Object(fields) if deletes(fields) => return,
        Value::Object(fields) if !node.children.is_empty() || !node.others.is_empty() => {
            let inner = Scope { fields, outer: scope };
            for (name, value) in fields {
                if let Some((child, rest)) = node.get(name) {
                    visit(child, rest, value, Some(&inner), found);
                }
            }
        }
        _ => {}
    }
    check(node, rest, value, scope, found);
}

/// Adds the rows of this very field that apply.
fn check(node: &Node, rest: &str, value: &Value, scope: Option<&Scope<'_>>, found: &mut BTreeSet<String>) {
    for row in node.rows.iter().filter(|row| applies(&TABLE.rules[**row], value, scope)) {
        found.insert(TABLE.rows[*row].name.replace('*', rest));
    }
}

/// Follows the path of an operation of a JSON patch, and visits its value there.
fn operation(root: &Node, operation: &Value, found: &mut BTreeSet<String>) {
    let (Some("add" | "replace"), Some(path)) = (operation["op"].as_str(), operation["path"].as_str()) else { return };
    let value = &operation["value"];
    let mut steps = path.split('/').skip(1).peekable();
    let mut node = root;
    while let Some(step) = steps.next() {
        if step == "-" || step.parse::<usize>().is_ok() {
            continue;
        }
        // A row covers what is below its field.
        check(node, "", value, None, found);
        let unescaped = step.contains('~').then(|| step.replace("~1", "/").replace("~0", "~"));
        let Some((child, rest)) = node.get(unescaped.as_deref().unwrap_or(step)) else { return };
        if steps.peek().is_none() {
            return visit(child, rest, value, None, found);
        }
        node = child;
    }
    visit(node, "", value, None, found);
}

fn applies(rule: &Rule, value: &Value, scope: Option<&Scope<'_>>) -> bool {
    let among = |patterns: &[Value]| patterns.iter().any(|pattern| matches(pattern, value));
    let asked = if rule.only.is_empty() { is_set(value) && !among(&rule.except) } else { among(&rule.only) };
    asked && (rule.when.is_empty() || holds(&rule.when, scope)) && !holds(&rule.unless, scope)
}

/// Whether one of the conditions holds. A path starts at the nearest object that has its first field.
fn holds(conditions: &BTreeMap<String, Value>, scope: Option<&Scope<'_>>) -> bool {
    conditions.iter().any(|(path, pattern)| {
        let (first, rest) = path.split_once('.').unwrap_or((path, ""));
        let start = std::iter::successors(scope, |scope| scope.outer).find_map(|scope| scope.fields.get(first));
        start.is_some_and(|value| has(value, rest, pattern))
    })
}

fn has(value: &Value, path: &str, pattern: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(|item| has(item, path, pattern)),
        _ if path.is_empty() => matches(pattern, value),
        _ => {
            let (first, rest) = path.split_once('.').unwrap_or((path, ""));
            value.get(first).is_some_and(|value| has(value, rest, pattern))
        }
    }
}

fn matches(pattern: &Value, value: &Value) -> bool {
    match (pattern.as_str(), value.as_str()) {
        (Some(pattern), Some(text)) => fits_stars(pattern, text),
        (Some("*"), None) => !value.is_null(),
        _ => pattern == value,
    }
}

/// Whether a value asks for something. Keys that begin with `$` are directives of a strategic merge patch.
fn is_set(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => false,
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => items.iter().any(is_set),
        Value::Object(fields) => fields.iter().any(|(name, value)| !name.starts_with('$') && is_set(value)),
        Value::Bool(true) | Value::Number(_) => true,
    }
}

fn deletes(fields: &Map<String, Value>) -> bool {
    fields.get("$patch").is_some_and(|directive| directive == "delete")
}

/// Adds the expressions that the simulator cannot evaluate.
fn find_expressions(value: &Value, found: &mut BTreeSet<String>) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| find_expressions(item, found)),
        Value::Object(fields) => {
            for (name, value) in fields {
                // An operation of a JSON patch has the field's name at the end of its path.
                let path = fields.get("path").and_then(Value::as_str).filter(|_| name == "value");
                match (path.and_then(|path| path.rsplit('/').next()).unwrap_or(name), value) {
                    ("rule" | "expression" | "messageExpression", Value::String(text)) if !text.trim().is_empty() => {
                        let why = expressions::unsupported(text, &VARIABLES);
                        found.extend(why.map(|why| format!("{EXPRESSION}{}` ({})", text.trim(), why.trim())));
                    }
                    _ => find_expressions(value, found),
                }
            }
        }
        _ => {}
    }
}

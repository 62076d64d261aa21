//! Fills the templates of a description with the fields of a custom resource.
//!
//! `${spec.replicas | 1}` is the first alternative that has a value. A field without a value is left out, and so is a
//! map or list that has lost all its entries. `$if` keeps a map only under a condition; `$merge` adds other maps to it.
//! `$each` repeats a map for the items of a list, and `$number` turns a text into a number.

use serde_json::{Map, Value};

/// The first steps of paths. Any other alternative is a literal.
const ROOTS: [&str; 4] = ["metadata", "spec", "related", "item"];
const DIRECTIVES: [&str; 2] = ["$merge", "$number"];

/// The objects in which paths begin.
#[derive(Clone, Copy)]
pub(crate) struct Fields<'a> {
    pub(crate) object: &'a Value,
    pub(crate) related: &'a Value,
    /// That of the innermost `$each`.
    item: &'a Value,
}

/// What a path leads to.
pub(super) struct Found<'a> {
    pub(super) values: Vec<&'a Value>,
    /// The maps and lists on the way.
    pub(super) parents: Vec<&'a Value>,
    /// Whether the path goes through all items of a list.
    pub(super) is_many: bool,
}

impl<'a> Fields<'a> {
    pub(crate) fn new(object: &'a Value, related: &'a Value) -> Self {
        Fields { object, related, item: &Value::Null }
    }

    pub(crate) fn fill(self, template: &Value) -> Option<Value> {
        match template {
            Value::String(text) => self.fill_text(text),
            Value::Array(items) => {
                let filled = items.iter().filter_map(|item| self.fill(item));
                let filled: Vec<Value> = filled.flat_map(|item| one_or_many(&item).to_vec()).collect();
                (items.is_empty() || !filled.is_empty()).then(|| filled.into())
            }
            Value::Object(entries) => match self.list_items(entries) {
                Some(items) => Some(items.into_iter().filter_map(|item| item.fill_map(entries)).collect()),
                None if self.meets_condition(entries) => self.fill_map(entries),
                None => None,
            },
            Value::Null => None,
            other => Some(other.clone()),
        }
    }

    /// The items for which a map is repeated; `None` if it has no `$each`.
    pub(super) fn list_items(self, template: &Map<String, Value>) -> Option<Vec<Self>> {
        let lists = self.find(template.get("$each")?.as_str()?).values;
        let items = lists.into_iter().flat_map(one_or_many).map(|item| Fields { item, ..self });
        Some(items.filter(|item| item.meets_condition(template)).collect())
    }

    fn meets_condition(self, template: &Map<String, Value>) -> bool {
        template.get("$if").is_none_or(|conditions| self.holds(conditions))
    }

    fn fill_map(self, entries: &Map<String, Value>) -> Option<Value> {
        if let Some(number) = entries.get("$number") {
            return as_text(&self.fill(number)?).parse::<i64>().ok().map(Value::from);
        }
        let merged = entries.get("$merge").into_iter().flat_map(one_or_many).filter_map(|other| self.fill(other));
        let mut filled: Map<_, _> = merged.filter_map(|other| other.as_object().cloned()).flatten().collect();

        let own = entries.iter().filter(|(key, _)| !key.starts_with('$'));
        filled.extend(own.filter_map(|(key, value)| Some((key.clone(), self.fill(value)?))));
        (entries.is_empty() || !filled.is_empty()).then(|| filled.into())
    }

    /// Whether all conditions hold: `PATH`, `!PATH`, `PATH = VALUE` or `PATH != VALUE`. A list equals each item.
    pub(crate) fn holds(self, conditions: &Value) -> bool {
        let equals = |path: &str, wanted: &str| {
            self.value(path).is_some_and(|found| one_or_many(&found).iter().any(|it| as_text(it) == wanted.trim()))
        };
        one_or_many(conditions).iter().filter_map(Value::as_str).all(|condition| {
            match (condition.split_once("!="), condition.split_once('='), condition.strip_prefix('!')) {
                (Some((path, wanted)), ..) => !equals(path, wanted),
                (_, Some((path, wanted)), _) => equals(path, wanted),
                (.., Some(path)) => self.value(path).is_none(),
                _ => self.value(condition).is_some(),
            }
        })
    }

    pub(crate) fn fill_text(self, text: &str) -> Option<Value> {
        let mut filled = String::new();
        let mut rest = text;
        while let Some((before, after)) = rest.split_once("${") {
            let (expression, after) = after.split_once('}')?;
            let value = self.value(expression)?;
            if expression.len() + "${}".len() == text.len() {
                return Some(value);
            }
            filled += before;
            filled += &as_text(&value);
            rest = after;
        }
        Some((filled + rest).into())
    }

    fn value(self, expression: &str) -> Option<Value> {
        expression.split('|').map(str::trim).find_map(|alternative| {
            if !is_path(alternative) {
                return Some(serde_json::from_str(alternative).unwrap_or_else(|_| alternative.into()));
            }
            let found = self.find(alternative);
            let first = *found.values.first()?;
            Some(if found.is_many { found.values.into_iter().cloned().collect() } else { first.clone() })
        })
    }

    /// Follows a path such as `metadata.labels[example.com/team]`, `spec.volumes[0].size` or `spec.volumes.size`.
    pub(super) fn find(self, path: &str) -> Found<'a> {
        let (root, path) = match (path.strip_prefix("related"), path.strip_prefix("item")) {
            (Some(rest), _) => (self.related, rest),
            (_, Some(rest)) => (self.item, rest),
            _ => (self.object, path),
        };
        let mut found = Found { values: vec![root], parents: Vec::new(), is_many: false };
        for part in path.split(']') {
            let (dotted, bracketed) = part.split_once('[').unwrap_or((part, ""));
            for step in dotted.split('.').chain([bracketed]).filter(|step| !step.is_empty()) {
                found.descend(step);
            }
        }
        found.values.retain(|value| !value.is_null() && **value != "");
        found
    }
}

impl Found<'_> {
    fn descend(&mut self, step: &str) {
        for parent in std::mem::take(&mut self.values) {
            self.parents.push(parent);
            match (parent, step.parse::<usize>()) {
                (Value::Array(items), Ok(index)) => self.values.extend(items.get(index)),
                (Value::Array(items), Err(_)) => {
                    self.is_many = true;
                    self.values.extend(items.iter().filter_map(|item| item.get(step)));
                }
                _ => self.values.extend(parent.get(step)),
            }
        }
    }
}

/// The first text of a template that is no valid expression, condition or directive.
pub(super) fn first_error(template: &Value) -> Option<String> {
    match template {
        Value::String(text) => {
            let is_valid = text.split("${").skip(1).all(|rest| rest.contains('}') && is_path(rest.trim_start()));
            (!is_valid).then(|| text.clone())
        }
        Value::Array(items) => items.iter().find_map(first_error),
        Value::Object(entries) => entries.iter().find_map(|(key, value)| match key.as_str() {
            "$if" | "$each" => {
                let is_valid = |it: &Value| it.as_str().is_some_and(|text| is_path(text.trim_start_matches('!')));
                one_or_many(value).iter().find(|it| !is_valid(it)).map(as_text)
            }
            other if other.starts_with('$') && !DIRECTIVES.contains(&other) => Some(key.clone()),
            _ => first_error(value),
        }),
        _ => None,
    }
}

pub(super) fn is_path(text: &str) -> bool {
    text.split(['.', '[', ' ', '}']).next().is_some_and(|root| ROOTS.contains(&root))
}

pub(super) fn one_or_many(value: &Value) -> &[Value] {
    match value {
        Value::Null => &[],
        Value::Array(items) => items,
        one => std::slice::from_ref(one),
    }
}

pub(super) fn as_text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

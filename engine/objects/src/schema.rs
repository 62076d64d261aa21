//! The compiled schema of custom resources: pruning and defaulting.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiextensions-apiserver/pkg/apiserver/schema/{structural,convert}.go,
//! pruning/algorithm.go, defaulting/{algorithm,prune}.go. Left out: embedded resources' metadata is not coerced.

use std::collections::BTreeMap;

use regex::Regex;
use serde_json::{Map, Value};

/// A structural schema.
#[derive(Clone, Debug, Default)]
pub struct Schema {
    /// `object`, `array`, `string`, `integer`, `number`, `boolean`; empty for any.
    pub kind: String,
    /// `int32`, `date-time`, …; empty for none.
    pub format: String,
    pub nullable: bool,
    /// `x-kubernetes-preserve-unknown-fields`
    pub preserve: bool,
    /// `x-kubernetes-int-or-string`
    pub int_or_string: bool,
    /// `x-kubernetes-embedded-resource`: an object with its own apiVersion, kind and metadata.
    pub embedded: bool,
    pub properties: BTreeMap<String, Schema>,
    /// `additionalProperties`
    pub additional: Additional,
    pub items: Option<Box<Schema>>,
    pub required: Vec<String>,
    pub default: Option<Value>,
    /// `enum`; empty for no restriction.
    pub one_of_values: Vec<Value>,
    /// The minimum, and whether it is exclusive.
    pub minimum: Option<(Value, bool)>,
    /// The maximum, and whether it is exclusive.
    pub maximum: Option<(Value, bool)>,
    pub multiple_of: Option<Value>,
    /// `minLength` and `maxLength`. [characters]
    pub length: (Option<u64>, Option<u64>),
    pub pattern: Option<Pattern>,
    /// `minItems` and `maxItems`.
    pub count: (Option<u64>, Option<u64>),
    /// `minProperties` and `maxProperties`.
    pub fields: (Option<u64>, Option<u64>),
    /// `x-kubernetes-list-type`: `set` or `map`, whose items or keys must be unique. Empty for neither.
    pub list_type: String,
    /// `x-kubernetes-list-map-keys`
    pub list_keys: Vec<String>,
    pub all_of: Vec<Schema>,
    pub any_of: Vec<Schema>,
    pub one_of: Vec<Schema>,
    pub not: Option<Box<Schema>>,
    /// `x-kubernetes-validations`
    pub rules: Vec<ValidationRule>,
    /// Whether there are such rules here or anywhere below.
    pub has_rules: bool,
}

/// A rule in CEL.
#[derive(Clone, PartialEq, Debug)]
pub struct ValidationRule {
    pub rule: String,
    /// Empty for none.
    pub message: String,
    /// `messageExpression`; empty for none.
    pub message_expression: String,
    /// `FieldValueForbidden`; empty for none.
    pub reason: String,
    /// `.spec.replicas`; empty for none.
    pub field_path: String,
}

/// Which fields an object may have besides its `properties`.
#[derive(Clone, Debug, Default)]
pub enum Additional {
    /// None: unknown fields are pruned.
    #[default]
    None,
    /// Any field with any value.
    Any,
    /// Any field whose value fits this schema.
    Of(Box<Schema>),
}

/// A regular expression with its source text.
#[derive(Clone, Debug)]
pub struct Pattern {
    pub text: String,
    /// `None` if our engine cannot compile it: then every text matches.
    pub compiled: Option<Regex>,
}

fn rules(value: &Value) -> Vec<ValidationRule> {
    let text = |rule: &Value, field: &str| rule[field].as_str().unwrap_or_default().to_owned();
    let rule = |rule: &Value| ValidationRule {
        rule: text(rule, "rule"),
        message: text(rule, "message"),
        message_expression: text(rule, "messageExpression"),
        reason: text(rule, "reason"),
        field_path: text(rule, "fieldPath"),
    };
    value.as_array().into_iter().flatten().map(rule).collect()
}

impl Schema {
    /// Compiles an `openAPIV3Schema`.
    pub fn of(value: &Value) -> Self {
        let text = |field: &str| value[field].as_str().unwrap_or_default().to_owned();
        let flag = |field: &str| value[field] == true;
        let list =
            |field: &str| -> Vec<Schema> { value[field].as_array().into_iter().flatten().map(Schema::of).collect() };
        let texts = |field: &str| -> Vec<String> {
            value[field].as_array().into_iter().flatten().filter_map(|text| Some(text.as_str()?.to_owned())).collect()
        };
        let number = |field: &str| Some(value[field].clone()).filter(Value::is_number);
        let size = |field: &str| value[field].as_u64();
        let one =
            |field: &str| value.get(field).filter(|inner| inner.is_object()).map(|inner| Box::new(Schema::of(inner)));
        let mut schema = Schema {
            kind: text("type"),
            format: text("format"),
            nullable: flag("nullable"),
            preserve: flag("x-kubernetes-preserve-unknown-fields"),
            int_or_string: flag("x-kubernetes-int-or-string"),
            embedded: flag("x-kubernetes-embedded-resource"),
            properties: value["properties"]
                .as_object()
                .into_iter()
                .flatten()
                .map(|(name, inner)| (name.clone(), Schema::of(inner)))
                .collect(),
            additional: match &value["additionalProperties"] {
                Value::Bool(true) => Additional::Any,
                inner @ Value::Object(_) => Additional::Of(Box::new(Schema::of(inner))),
                _ => Additional::None,
            },
            items: one("items"),
            required: texts("required"),
            default: value.get("default").cloned(),
            one_of_values: value["enum"].as_array().cloned().unwrap_or_default(),
            minimum: number("minimum").map(|least| (least, flag("exclusiveMinimum"))),
            maximum: number("maximum").map(|most| (most, flag("exclusiveMaximum"))),
            multiple_of: number("multipleOf"),
            length: (size("minLength"), size("maxLength")),
            pattern: value["pattern"]
                .as_str()
                .filter(|text| !text.is_empty())
                .map(|text| Pattern { text: text.to_owned(), compiled: Regex::new(text).ok() }),
            count: (size("minItems"), size("maxItems")),
            fields: (size("minProperties"), size("maxProperties")),
            list_type: Some(text("x-kubernetes-list-type")).filter(|kind| kind != "atomic").unwrap_or_default(),
            list_keys: texts("x-kubernetes-list-map-keys"),
            all_of: list("allOf"),
            any_of: list("anyOf"),
            one_of: list("oneOf"),
            not: one("not"),
            rules: rules(&value["x-kubernetes-validations"]),
            has_rules: false,
        };
        let inner = schema.properties.values().chain(schema.items.as_deref());
        let additional = if let Additional::Of(inner) = &schema.additional { Some(&**inner) } else { None };
        schema.has_rules = !schema.rules.is_empty() || inner.chain(additional).any(|inner| inner.has_rules);
        schema
    }

    /// The schema of a field; `None` if the object may not have it.
    pub fn field(&self, name: &str) -> Option<&Schema> {
        self.properties.get(name).or(match &self.additional {
            Additional::Of(schema) => Some(schema),
            _ => None,
        })
    }

    /// Removes fields that the schema does not have; their paths are added to `dropped`.
    pub fn prune(&self, value: &mut Value, path: &str, dropped: &mut Vec<String>) {
        match value {
            Value::Object(map) => self.prune_fields(map, path, dropped),
            Value::Array(items) => {
                for (place, item) in items.iter_mut().enumerate() {
                    let path = format!("{path}[{place}]");
                    match &self.items {
                        Some(schema) => schema.prune(item, &path, dropped),
                        None if self.preserve => {}
                        None => Schema::default().prune(item, &path, dropped),
                    }
                }
            }
            _ => {}
        }
    }

    fn prune_fields(&self, map: &mut Map<String, Value>, path: &str, dropped: &mut Vec<String>) {
        let own = |name: &str| self.embedded && ["apiVersion", "kind", "metadata"].contains(&name);
        let any = self.preserve || matches!(self.additional, Additional::Any);
        let mut names: Vec<String> = map.keys().cloned().collect();
        names.sort();
        for name in names.into_iter().filter(|name| !own(name)) {
            let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
            match self.field(&name) {
                Some(schema) => {
                    if let Some(value) = map.get_mut(&name) {
                        schema.prune(value, &path, dropped);
                    }
                }
                None if any => {}
                None => {
                    map.remove(&name);
                    dropped.push(path);
                }
            }
        }
    }

    /// Applies defaults to missing fields, and to null where it is not allowed.
    pub fn fill(&self, value: &mut Value) {
        match value {
            Value::Object(map) => {
                for (name, schema) in &self.properties {
                    let Some(default) = &schema.default else { continue };
                    if map.get(name).is_none_or(|given| given.is_null() && !schema.nullable) {
                        map.insert(name.clone(), default.clone());
                    }
                }
                for (name, inner) in map.iter_mut() {
                    if let Some(schema) = self.field(name) {
                        schema.fill(inner);
                    }
                }
            }
            Value::Array(items) => {
                if let Some(schema) = &self.items {
                    items.iter_mut().for_each(|item| schema.fill(item));
                }
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn unknown_fields_are_dropped_and_defaults_filled_in() {
        let schema = Schema::of(&json!({"type": "object", "properties": {
            "spec": {"type": "object", "properties": {
                "replicas": {"type": "integer", "default": 1},
                "raw": {"type": "object", "x-kubernetes-preserve-unknown-fields": true},
                "labels": {"type": "object", "additionalProperties": {"type": "string"}},
                "items": {"type": "array", "items": {"type": "object", "properties": {"name": {"type": "string", "default": "x"}}}},
                "maybe": {"type": "string", "nullable": true, "default": "d"}}}}}));
        let mut value = json!({"spec": {"replica": 3, "raw": {"a": {"b": 1}}, "labels": {"x": "y"}, "maybe": null,
                                        "items": [{"nam": "a"}, {"name": "b"}]}, "other": 1});
        let mut dropped = Vec::new();
        schema.prune(&mut value, "", &mut dropped);
        assert_eq!(dropped, ["other", "spec.items[0].nam", "spec.replica"]);
        schema.fill(&mut value);
        assert_eq!(
            value,
            json!({"spec": {"replicas": 1, "raw": {"a": {"b": 1}}, "labels": {"x": "y"}, "maybe": null,
                            "items": [{"name": "x"}, {"name": "b"}]}})
        );
        // A default inside an object applies only if that object exists.
        let mut empty = json!({});
        schema.fill(&mut empty);
        assert_eq!(empty, json!({}));
    }
}

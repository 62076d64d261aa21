//! `x-kubernetes-validations`: rules of a custom resource's schema.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/validation.go. Left
//! out: ratcheting, cost limits.

use cel::Value as Cel;
use kernel::sort::SharedSort;
use serde_json::Value;

use super::field::{ErrorType, FieldError};
use super::print::quote;
use crate::expressions::{self, Failure};
use objects::custom::{Schema, ValidationRule};

/// Checks an object, which replaces `old` in an update. `path` is empty for the object itself.
pub fn check(schema: &Schema, value: &Value, old: Option<&Value>, errors: &mut Vec<FieldError>) {
    if schema.has_rules {
        level(schema, value, old, "", errors);
    }
}

fn level(schema: &Schema, value: &Value, old: Option<&Value>, path: &str, errors: &mut Vec<FieldError>) {
    if !schema.has_rules || value.is_null() {
        return;
    }
    if !schema.rules.is_empty() {
        let this = expressions::value(value, Some(schema));
        let before = old.map(|old| expressions::value(old, Some(schema)));
        for rule in &schema.rules {
            errors.extend(broken(rule, schema, &this, before.as_ref(), path));
        }
    }
    match value {
        Value::Object(fields) => {
            let mut fields: Vec<_> = fields.iter().collect();
            fields.shared_sort_by_key(|(name, _)| *name);
            for (name, inner) in fields {
                let Some(schema) = schema.field(name) else { continue };
                let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
                level(schema, inner, old.and_then(|old| old.get(name)), &path, errors);
            }
        }
        Value::Array(items) => {
            let Some(schema) = &schema.items else { return };
            for (place, item) in items.iter().enumerate() {
                // Only items of maps have a counterpart in the old list; their rules about changes are skipped.
                level(schema, item, None, &format!("{path}[{place}]"), errors);
            }
        }
        _ => {}
    }
}

/// The error of a rule, if it does not hold.
fn broken(rule: &ValidationRule, schema: &Schema, this: &Cel, old: Option<&Cel>, path: &str) -> Option<FieldError> {
    let mut variables = vec![("self", this)];
    match old {
        Some(old) => variables.push(("oldSelf", old)),
        None if rule.rule.contains("oldSelf") => return None,
        None => {}
    }
    let message = || match rule.message.trim() {
        "" => format!("failed rule: {}", rule.rule.trim()),
        message => message.to_owned(),
    };
    let detail = match expressions::evaluate(&rule.rule, &variables) {
        Ok(Cel::Bool(false)) => match expressions::evaluate(&rule.message_expression, &variables) {
            Ok(Cel::String(text)) if !text.trim().is_empty() && !text.contains('\n') => text.trim().to_owned(),
            _ => message(),
        },
        // Unsupported rules are reported when the definition is applied.
        Ok(_) | Err(Failure::Unsupported(_)) => return None,
        Err(Failure::Error(error)) => format!("{error} evaluating rule: {}", message()),
    };
    let kind = match rule.reason.as_str() {
        "FieldValueForbidden" => ErrorType::Forbidden,
        "FieldValueRequired" => ErrorType::Required,
        "FieldValueDuplicate" => ErrorType::Duplicate,
        _ => ErrorType::Invalid,
    };
    let field = format!("{path}{}", rule.field_path);
    let field = field.trim_start_matches('.');
    let field = if field.is_empty() { "<nil>" } else { field };
    Some(FieldError { kind, field: field.to_owned(), value: quote(&schema.kind), detail })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn texts(schema: Value, value: Value, old: Option<Value>) -> Vec<String> {
        let mut errors = Vec::new();
        check(&Schema::of(&schema), &value, old.as_ref(), &mut errors);
        errors.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn broken_rules_are_reported_where_they_stand() {
        let schema = json!({"type": "object", "properties": {"spec": {"type": "object",
            "properties": {"crew": {"type": "integer"}, "name": {"type": "string",
                "x-kubernetes-validations": [{"rule": "self == oldSelf", "message": "name is immutable"}]}},
            "x-kubernetes-validations": [{"rule": "self.crew <= 4", "message": "too many people on board"},
                                         {"rule": "self.crew != 3", "fieldPath": ".crew"}]}}});
        let spec = |crew: i64, name: &str| json!({"spec": {"crew": crew, "name": name}});
        assert_eq!(
            texts(schema.clone(), spec(5, "a"), None),
            ["spec: Invalid value: \"object\": too many people on board"]
        );
        assert_eq!(
            texts(schema.clone(), spec(3, "a"), None),
            ["spec.crew: Invalid value: \"object\": failed rule: self.crew != 3"]
        );
        assert_eq!(
            texts(schema, spec(1, "b"), Some(spec(1, "a"))),
            ["spec.name: Invalid value: \"string\": name is immutable"]
        );
    }
}

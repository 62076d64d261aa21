//! Validates custom resources against their schema.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiextensions-apiserver/pkg/apiserver/validation/validation.go
//! (ValidateCustomResource), pkg/apiserver/schema/listtype/validation.go; k8s.io/kube-openapi
//! pkg/validation/{validate,errors}. Upstream visits fields in the random order of a Go map; here it is that of their
//! names.

use std::collections::BTreeMap;

use go::humanize::counted;
use serde_json::Value;

use super::field::{ErrorType, FieldError};
use super::print::{json, quote};
use crate::expressions::text_formats;
use objects::custom::Schema;

/// The errors of a value that is checked on its own, and stands at `path`.
pub(super) fn errors_below(path: &str, schema: &Schema, value: &Value, old: Option<&Value>) -> Vec<FieldError> {
    let mut errors = Vec::new();
    values(schema, value, old, "", &mut errors);
    errors.into_iter().map(|error| error.below(path)).collect()
}

/// Adds the errors of a value, except for duplicates. Parts that are as in `old` are not checked (ratcheting).
pub(super) fn values(schema: &Schema, value: &Value, old: Option<&Value>, path: &str, errors: &mut Vec<FieldError>) {
    check_type(schema, value, path, errors);
    if !value.is_null() {
        check_logic(schema, value, path, errors);
    }
    match value {
        Value::String(text) => check_text(schema, text, path, errors),
        Value::Number(_) => check_number(schema, value, path, errors),
        Value::Array(items) => check_items(schema, items, old, path, errors),
        _ => {}
    }
    // Null is not among the values even if it is listed.
    let is_listed = || !value.is_null() && schema.one_of_values.iter().any(|allowed| same(allowed, value));
    if !schema.one_of_values.is_empty() && !is_listed() {
        let allowed: Vec<String> = schema.one_of_values.iter().map(|value| quote(&plain(value))).collect();
        let detail = format!("supported values: {}", allowed.join(", "));
        add(errors, ErrorType::NotSupported, path, shown(value), detail);
    }
    if let Value::Object(map) = value {
        check_fields(schema, map, old, path, errors);
    }
}

fn check_type(schema: &Schema, value: &Value, path: &str, errors: &mut Vec<FieldError>) {
    let found = type_of(value);
    let wanted = if schema.int_or_string { "integer,string" } else { schema.kind.as_str() };
    let fits = wanted.split(',').any(|one| one == found || (one, found) == ("number", "integer"));
    if fits || wanted.is_empty() || value.is_null() && schema.nullable {
        return;
    }
    // With a format, upstream compares formats instead of types.
    let (wanted, found) = match value {
        Value::Null | Value::String(_) | Value::Array(_) => (wanted, found),
        _ if !text_formats::is_known(&schema.kind, &schema.format) => (wanted, found),
        Value::Number(_) => (schema.format.as_str(), if found == "integer" { "int64" } else { "float64" }),
        _ => (schema.format.as_str(), ""),
    };
    let detail = format!("{path} in body must be of type {wanted}: {}", quote(found));
    add(errors, ErrorType::TypeInvalid, path, quote(found), detail);
}

fn type_of(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(number)
            if number.is_i64() || number.as_f64().is_some_and(|it| it.fract() == 0.0 && it.abs() < 9e15) =>
        {
            "integer"
        }
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    }
}

fn check_logic(schema: &Schema, value: &Value, path: &str, errors: &mut Vec<FieldError>) {
    let of = |schema: &Schema| {
        let mut found = Vec::new();
        values(schema, value, None, path, &mut found);
        found
    };
    // The errors of the alternative with the fewest, and the number of alternatives that match.
    let closest = |all: &[Schema]| {
        let results: Vec<Vec<FieldError>> = all.iter().map(of).collect();
        let good = results.iter().filter(|found| found.is_empty()).count();
        (good, results.into_iter().min_by_key(Vec::len).unwrap_or_default())
    };
    let said = |text: &str| FieldError::new(ErrorType::Invalid, "", "\"\"", &format!("{} {text}", quote(path)));
    if !schema.any_of.is_empty()
        && let (0, failures) = closest(&schema.any_of)
    {
        errors.push(said("must validate at least one schema (anyOf)"));
        errors.extend(failures);
    }
    if !schema.one_of.is_empty() {
        let (good, failures) = closest(&schema.one_of);
        let found = if good == 0 { "none valid".to_owned() } else { format!("{good} valid alternatives") };
        if good != 1 {
            errors.push(said(&format!("must validate one and only one schema (oneOf). Found {found}")));
            errors.extend(failures);
        }
    }
    let failures: Vec<Vec<FieldError>> = schema.all_of.iter().map(of).filter(|found| !found.is_empty()).collect();
    if !failures.is_empty() {
        let none = if failures.len() == schema.all_of.len() { ". None validated" } else { "" };
        errors.extend(failures.into_iter().flatten());
        errors.push(said(&format!("must validate all the schemas (allOf){none}")));
    }
    if schema.not.as_ref().is_some_and(|not| of(not).is_empty()) {
        errors.push(said("must not validate the schema (not)"));
    }
}

fn check_text(schema: &Schema, text: &str, path: &str, errors: &mut Vec<FieldError>) {
    let length = text.chars().count() as u64;
    let mut say = |kind: ErrorType, rule: String| add(errors, kind, path, quote(text), rule);
    match (schema.length, &schema.pattern) {
        ((_, Some(maximum)), _) if length > maximum => {
            say(ErrorType::TooLong, format!("may not be more than {}", counted(maximum, "byte")));
        }
        ((Some(minimum), _), _) if length < minimum => {
            say(ErrorType::Invalid, format!("{path} in body should be at least {minimum} chars long"));
        }
        (_, Some(pattern)) if pattern.compiled.as_ref().is_some_and(|compiled| !compiled.is_match(text)) => {
            say(ErrorType::Invalid, format!("{path} in body should match '{}'", pattern.text));
        }
        _ => {}
    }
    if text_formats::named(&schema.format).is_some_and(|fits| !fits(text)) {
        say(ErrorType::TypeInvalid, format!("{path} in body must be of type {}: {}", schema.format, quote(text)));
    }
}

fn check_number(schema: &Schema, value: &Value, path: &str, errors: &mut Vec<FieldError>) {
    let Some(number) = value.as_f64() else { return };
    let whole = value.as_i64().or((number.fract() == 0.0 && number.abs() < 9.2e18).then_some(number as i64));
    let (in_range, format) = match (schema.kind.as_str(), schema.format.as_str()) {
        ("integer", "int32") => (whole.is_some_and(|whole| i32::try_from(whole).is_ok()), "with format int32"),
        ("integer", "int64") => (whole.is_some(), "with format int64"),
        ("integer", _) => (whole.is_some(), "(default format)"),
        ("number", "float") => (number.abs() <= f32::MAX.into(), "with format float"),
        _ => (true, ""),
    };
    if !in_range && !schema.int_or_string {
        let detail = format!("Checked value must be of type {} {format} in {path}", schema.kind);
        add(errors, ErrorType::Invalid, "", quote(""), detail);
    }
    let mut invalid = |rule: &str, bound: &Value| {
        let detail = format!("{path} in body should be {rule} {}", shown(bound));
        add(errors, ErrorType::Invalid, path, shown(value), detail);
    };
    if let Some(factor) = &schema.multiple_of
        && let Some(by) = factor.as_f64().filter(|by| *by > 0.0)
        && !is_whole(if by < 1.0 { 1.0 / by * number } else { number / by })
    {
        invalid("a multiple of", factor);
    }
    if let Some((maximum, excluded)) = &schema.maximum {
        match maximum.as_f64() {
            Some(bound) if *excluded && number >= bound => invalid("less than", maximum),
            Some(bound) if number > bound => invalid("less than or equal to", maximum),
            _ => {}
        }
    }
    if let Some((minimum, excluded)) = &schema.minimum {
        match minimum.as_f64() {
            Some(bound) if *excluded && number <= bound => invalid("greater than", minimum),
            Some(bound) if number < bound => invalid("greater than or equal to", minimum),
            _ => {}
        }
    }
}

/// Whether a quotient is a whole number, apart from errors of rounding.
fn is_whole(number: f64) -> bool {
    (number - number.trunc()).abs() <= 2e-9 * number.abs()
}

fn check_count(bounds: (Option<u64>, Option<u64>), count: usize, what: &str, path: &str, errors: &mut Vec<FieldError>) {
    if let Some(minimum) = bounds.0.filter(|minimum| (count as u64) < *minimum) {
        let detail = format!("{path} in body should have at least {minimum} {what}");
        add(errors, ErrorType::Invalid, path, count.to_string(), detail);
    }
    if let Some(maximum) = bounds.1.filter(|maximum| count as u64 > *maximum) {
        add(
            errors,
            ErrorType::TooMany,
            path,
            count.to_string(),
            format!("must have at most {}", counted(maximum, "item")),
        );
    }
}

fn check_items(schema: &Schema, items: &[Value], old: Option<&Value>, path: &str, errors: &mut Vec<FieldError>) {
    if let Some(inner) = &schema.items {
        for (place, (item, old)) in items.iter().zip(schema.counterparts(items, old)).enumerate() {
            if old != Some(item) {
                values(inner, item, old, &format!("{path}[{place}]"), errors);
            }
        }
    }
    check_count(schema.count, items.len(), "items", path, errors);
}

fn check_fields(
    schema: &Schema,
    map: &serde_json::Map<String, Value>,
    old: Option<&Value>,
    path: &str,
    errors: &mut Vec<FieldError>,
) {
    check_count(schema.fields, map.len(), "properties", path, errors);
    let below = |field: &str| if path.is_empty() { field.to_owned() } else { format!("{path}.{field}") };
    for (field, value) in map.iter().collect::<BTreeMap<_, _>>() {
        let old = old.and_then(|old| old.get(field));
        match schema.field(field) {
            Some(inner) if old != Some(value) => values(inner, value, old, &below(field), errors),
            None if schema.closed => {
                let detail = format!("{path}.{field} in body is a forbidden property");
                add(errors, ErrorType::Invalid, path, quote(field), detail);
            }
            _ => {}
        }
    }
    for field in schema.required.iter().filter(|field| !map.contains_key(*field)) {
        add(errors, ErrorType::Required, &below(field), String::new(), String::new());
    }
}

/// The errors for items of sets, and keys of keyed lists, that occur a second time.
pub(super) fn duplicates(schema: &Schema, value: &Value, path: &str) -> Vec<FieldError> {
    let mut errors = Vec::new();
    let nests = |value: &Value| value.is_object() || value.is_array();
    for (field, inner) in value.as_object().into_iter().flatten().filter(|(_, inner)| nests(inner)) {
        if let Some(of) = schema.field(field) {
            errors.extend(duplicates(of, inner, &schema.path_to(path, field)));
        }
    }
    let items = value.as_array().into_iter().flatten().enumerate();
    let mut seen: BTreeMap<String, usize> = BTreeMap::new();
    for (place, item) in items.clone().filter(|_| !schema.list_type.is_empty()) {
        let key = if schema.list_type == "map" { shown(&schema.keys_of(item)) } else { shown(item) };
        let count = seen.entry(key.clone()).or_default();
        *count += 1;
        if *count == 2 {
            add(&mut errors, ErrorType::Duplicate, &format!("{path}[{place}]"), key, String::new());
        }
    }
    for (place, item) in items.filter(|(_, item)| nests(item)) {
        errors.extend(schema.items.iter().flat_map(|of| duplicates(of, item, &format!("{path}[{place}]"))));
    }
    errors
}

fn add(errors: &mut Vec<FieldError>, kind: ErrorType, path: &str, value: String, detail: String) {
    errors.push(FieldError::new(kind, path, &value, &detail));
}

/// Compares values; numbers are equal whatever their notation.
fn same(a: &Value, b: &Value) -> bool {
    match (a, b) {
        (Value::Number(a), Value::Number(b)) => a.as_f64() == b.as_f64(),
        _ => a == b,
    }
}

fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| json(value).0, str::to_owned)
}

/// The value as Go prints it in an error.
pub(super) fn shown(value: &Value) -> String {
    match value {
        Value::String(text) => quote(text),
        Value::Number(number) => match number.as_f64() {
            Some(whole) if whole.fract() == 0.0 && whole.abs() < 1e15 => format!("{}", whole as i64),
            _ => number.to_string(),
        },
        other => json(other).0,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::json;

    use super::*;

    fn texts(schema: Value, value: Value) -> Vec<String> {
        let mut errors = Vec::new();
        let schema = Schema::of(&schema);
        super::values(&schema, &value, None, "spec.x", &mut errors);
        errors.extend(super::duplicates(&schema, &value, "spec.x"));
        errors.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn an_integer_fits_its_format() {
        assert_eq!(
            texts(json!({"type": "integer", "format": "int32"}), json!(1_i64 << 31)),
            ["<nil>: Invalid value: \"\": Checked value must be of type integer with format int32 in spec.x"]
        );
    }

    #[test]
    fn rules_read_as_in_kubernetes() {
        let one = |schema, value| texts(schema, value).join(" | ");
        assert_eq!(
            one(json!({"type": "integer"}), json!("3")),
            "spec.x: Invalid value: \"string\": spec.x in body must be of type integer: \"string\""
        );
        assert_eq!(
            one(json!({"type": "string", "enum": ["a", "b"]}), json!("c")),
            "spec.x: Unsupported value: \"c\": supported values: \"a\", \"b\""
        );
        assert_eq!(
            one(json!({"type": "integer", "minimum": 1}), json!(0)),
            "spec.x: Invalid value: 0: spec.x in body should be greater than or equal to 1"
        );
        assert_eq!(
            one(json!({"type": "integer", "maximum": 10}), json!(11)),
            "spec.x: Invalid value: 11: spec.x in body should be less than or equal to 10"
        );
        assert_eq!(
            one(json!({"type": "string", "pattern": "^a+$"}), json!("b")),
            "spec.x: Invalid value: \"b\": spec.x in body should match '^a+$'"
        );
        assert_eq!(
            one(json!({"type": "string", "maxLength": 2}), json!("abc")),
            "spec.x: Too long: may not be more than 2 bytes"
        );
        assert_eq!(
            one(json!({"type": "object", "required": ["a"], "properties": {"a": {"type": "string"}}}), json!({})),
            "spec.x.a: Required value"
        );
        assert_eq!(
            one(json!({"type": "array", "maxItems": 1, "items": {"type": "string"}}), json!(["a", 1])),
            "spec.x[1]: Invalid value: \"integer\": spec.x[1] in body must be of type string: \"integer\" | spec.x: Too many: 2: \
             must have at most 1 item"
        );
        assert_eq!(
            one(json!({"type": "string"}), Value::Null),
            "spec.x: Invalid value: \"null\": spec.x in body must be of type string: \"null\""
        );
        assert_eq!(one(json!({"type": "string", "nullable": true}), Value::Null), "");
        assert_eq!(one(json!({"x-kubernetes-int-or-string": true}), json!("50%")), "");
        assert_eq!(
            one(json!({"type": "object", "oneOf": [{"required": ["a"]}, {"required": ["b"]}]}), json!({})),
            "<nil>: Invalid value: \"\": \"spec.x\" must validate one and only one schema (oneOf). Found none valid | spec.x.a: Required value"
        );
        let list = json!({"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
                          "items": {"type": "object"}});
        assert_eq!(
            one(list, json!([{"name": "a"}, {"name": "a", "b": 1}])),
            "spec.x[1]: Duplicate value: {\"name\":\"a\"}"
        );
    }

    /// A reference implementation of the rules that returns only whether a value is valid.
    fn allowed(schema: &Value, value: &Value) -> bool {
        let bound = |name: &str| schema[name].as_f64();
        let typed = match schema["type"].as_str().unwrap_or_default() {
            "integer" => value.as_i64().is_some(),
            "string" => value.is_string(),
            "boolean" => value.is_boolean(),
            "array" => value.is_array(),
            _ => value.is_object(),
        };
        let size =
            value.as_str().map(|text| text.chars().count()).or(value.as_array().map(Vec::len)).unwrap_or(0) as f64;
        typed
            && value
                .as_f64()
                .is_none_or(|n| bound("minimum").is_none_or(|b| n >= b) && bound("maximum").is_none_or(|b| n <= b))
            && (!value.is_string()
                || bound("minLength").is_none_or(|b| size >= b) && bound("maxLength").is_none_or(|b| size <= b))
            && (!value.is_array()
                || bound("minItems").is_none_or(|b| size >= b) && bound("maxItems").is_none_or(|b| size <= b))
            && value.as_array().is_none_or(|items| items.iter().all(|item| allowed(&schema["items"], item)))
            && schema["required"]
                .as_array()
                .is_none_or(|names| names.iter().all(|name| value.get(name.as_str().unwrap_or_default()).is_some()))
            && schema["properties"].as_object().is_none_or(|fields| {
                fields.iter().all(|(name, schema)| value.get(name).is_none_or(|value| allowed(schema, value)))
            })
    }

    fn schemas() -> impl Strategy<Value = Value> {
        let leaf = prop_oneof![
            (0..4i64, 0..4i64).prop_map(|(a, b)| json!({"type": "integer", "minimum": a, "maximum": a + b})),
            (0..3u64, 0..3u64).prop_map(|(a, b)| json!({"type": "string", "minLength": a, "maxLength": a + b})),
            Just(json!({"type": "boolean"})),
        ];
        leaf.prop_recursive(3, 12, 3, |inner| {
            prop_oneof![
                (inner.clone(), 0..3u64, 0..3u64).prop_map(
                    |(items, a, b)| json!({"type": "array", "items": items, "minItems": a, "maxItems": a + b})
                ),
                (inner.clone(), inner, any::<bool>()).prop_map(|(a, b, must)| {
                    let required = if must { json!(["a"]) } else { json!([]) };
                    json!({"type": "object", "properties": {"a": a, "b": b}, "required": required})
                }),
            ]
        })
    }

    fn values() -> impl Strategy<Value = Value> {
        let leaf = prop_oneof![
            (-1..8i64).prop_map(Value::from),
            "[ab]{0,5}".prop_map(Value::from),
            any::<bool>().prop_map(Value::from)
        ];
        leaf.prop_recursive(3, 12, 3, |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..4).prop_map(Value::from),
                (prop::option::of(inner.clone()), prop::option::of(inner)).prop_map(|(a, b)| {
                    [("a", a), ("b", b)]
                        .into_iter()
                        .filter_map(|(name, value)| Some((name.to_owned(), value?)))
                        .collect()
                }),
            ]
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn errors_are_found_exactly_where_a_plain_check_says_no(schema in schemas(), value in values()) {
            prop_assert_eq!(texts(schema.clone(), value.clone()).is_empty(), allowed(&schema, &value));
        }
    }
}

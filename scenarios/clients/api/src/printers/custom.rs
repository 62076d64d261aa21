//! Rows of custom resources, with the columns of their CustomResourceDefinition.
//!
//! Models: kubernetes v1.36.2
//! staging/src/k8s.io/apiextensions-apiserver/pkg/registry/customresource/tableconvertor/tableconvertor.go.

use objects::custom::PrinterColumn;
use serde_json::Value;

use super::super::duration;
use super::super::json::{name, scalar};
use super::super::jsonpath::Template;
use super::Column;

pub(super) fn columns(given: &'static [PrinterColumn]) -> Vec<Column> {
    [("Name", false)].into_iter().chain(given.iter().map(|column| (column.name, column.wide))).collect()
}

pub(super) fn row(given: &[PrinterColumn], object: &Value, now: i64) -> Vec<String> {
    [name(object).to_string()].into_iter().chain(given.iter().map(|column| cell(column, object, now))).collect()
}

/// A missing value, or one of another type, gives an empty cell.
fn cell(column: &PrinterColumn, object: &Value, now: i64) -> String {
    let Ok(template) = Template::relaxed(column.path) else { return String::new() };
    let values = template.values(object).unwrap_or_default();
    let Some(first) = values.first() else { return String::new() };
    match (column.kind, first) {
        (_, Value::Null) => String::new(),
        ("string", _) => scalar(first),
        ("integer", Value::Number(number)) => {
            number.as_i64().or(number.as_f64().map(|number| number as i64)).unwrap_or_default().to_string()
        }
        ("number", Value::Number(number)) => number.to_string(),
        ("boolean", Value::Bool(value)) => value.to_string(),
        ("date", Value::String(time)) => match duration::parse_time(time) {
            Some(_) => duration::age(time, now),
            None => "<invalid>".into(),
        },
        _ => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn cells_are_found_by_path_and_type() {
        let column = |kind, path| PrinterColumn { name: "X", kind, path, wide: false };
        let object = json!({"metadata": {"name": "a"}, "spec": {"replicas": 3, "on": true},
            "status": {"conditions": [{"type": "Ready", "status": "True"}]}});
        let cell = |kind, path| cell(&column(kind, path), &object, 0);
        assert_eq!(
            [
                cell("integer", ".spec.replicas"),
                cell("boolean", ".spec.on"),
                cell("string", ".spec.none"),
                cell("string", ".spec.replicas"),
                cell("string", ".status.conditions[?(@.type==\"Ready\")].status"),
            ],
            ["3", "true", "", "3", "True"]
        );
    }
}

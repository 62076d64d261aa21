//! Tables of custom resources, whose columns and cells have the types that their definition gives them.
//!
//! Models: kubernetes v1.36.2
//! staging/src/k8s.io/apiextensions-apiserver/pkg/registry/customresource/tableconvertor/tableconvertor.go.

use serde_json::{Value, json};

/// The version of a custom type among the definitions; `None` for a built-in type.
pub(super) fn version_of<'a>(api_version: &str, plural: &str, definitions: &'a [Value]) -> Option<&'a Value> {
    let (group, name) = api_version.split_once('/')?;
    let mut specs = definitions.iter().map(|definition| &definition["spec"]);
    let spec = specs.find(|spec| spec["group"] == group && spec["names"]["plural"] == plural)?;
    spec["versions"].as_array()?.iter().find(|version| version["name"] == name)
}

/// Gives a table of printed cells the columns of this version.
pub(super) fn typed(mut table: Value, version: &Value) -> Value {
    let age = [json!({"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"})];
    let given = version["additionalPrinterColumns"].as_array().filter(|given| !given.is_empty());
    let given = given.map_or(&age[..], Vec::as_slice);
    for row in table["rows"].as_array_mut().into_iter().flatten() {
        for (cell, column) in row["cells"].as_array_mut().into_iter().flatten().skip(1).zip(given) {
            match (cell.as_str(), column["type"].as_str()) {
                (Some(""), _) => *cell = Value::Null,
                (Some(text), Some("integer" | "number" | "boolean")) => *cell = text.parse().unwrap_or_default(),
                _ => {}
            }
        }
    }
    let name = json!({"name": "Name", "type": "string", "format": "name", "description": "", "priority": 0});
    table["columnDefinitions"] = [name].into_iter().chain(given.iter().map(definition)).collect();
    table
}

fn definition(column: &Value) -> Value {
    let text = |field: &str| column[field].as_str().unwrap_or_default();
    let description = match text("description") {
        "" => format!("Custom resource definition column (in JSONPath format): {}", text("jsonPath")),
        given => given.to_owned(),
    };
    json!({
        "name": text("name"), "type": text("type"), "format": text("format"), "description": description,
        "priority": column["priority"].as_i64().unwrap_or(0),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cells_have_the_type_of_their_column_or_are_null() {
        let columns = ["integer", "string", "boolean"].map(|kind| json!({"name": "A", "type": kind}));
        let table =
            typed(json!({"rows": [{"cells": ["a", "2", "2", ""]}]}), &json!({"additionalPrinterColumns": columns}));
        assert_eq!(table["rows"][0]["cells"], json!(["a", 2, "2", null]));
        assert_eq!(table["columnDefinitions"][1]["type"], "integer");
    }
}

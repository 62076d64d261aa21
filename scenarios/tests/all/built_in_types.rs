//! The types against which admission policies are checked come from the OpenAPI documents that wavetank serves.

use std::collections::BTreeMap;

use flate2::read::GzDecoder;
use serde_json::Value;

const DOCUMENTS: &[u8] = include_bytes!("../../clients/api/data/openapi-v3.json.gz");
const TABLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../engine/manifests/src/expressions/checker/built_in.txt");

#[test]
#[expect(clippy::disallowed_methods, reason = "the table is a source file")]
fn the_table_is_up_to_date() {
    let file: Value = serde_json::from_reader(GzDecoder::new(DOCUMENTS)).unwrap();
    let documents = file["documents"].as_object().unwrap().values().filter_map(Value::as_object);
    let schemas: BTreeMap<_, _> = documents.flatten().map(|(name, schema)| (name.as_str(), schema)).collect();

    let mut table = Table { schemas: &schemas, lines: BTreeMap::new() };
    for (name, schema) in &schemas {
        if short_name(name, schema).contains('/') && !name.ends_with("List") {
            table.named_type(name);
        }
    }

    let text: String = table.lines.iter().map(|(name, fields)| format!("{name} {fields}\n")).collect();
    if std::fs::read_to_string(TABLE).unwrap() != text {
        assert!(std::env::var_os("WAVETANK_UPDATE").is_some(), "{TABLE} is out of date; run tests/update.sh");
        std::fs::write(TABLE, text).unwrap();
    }
}

struct Table<'a> {
    schemas: &'a BTreeMap<&'a str, &'a Value>,
    lines: BTreeMap<String, String>,
}

impl Table<'_> {
    fn named_type(&mut self, name: &str) -> String {
        let schema = self.schemas[name];
        let Some(fields) = schema["properties"].as_object() else { return self.type_of(schema) };

        let short = short_name(name, schema);
        if !self.lines.contains_key(&short) {
            // A type may contain itself.
            self.lines.insert(short.clone(), String::new());
            let fields = fields.iter().map(|(field, of)| format!("{field}:{}", self.type_of(of)));
            let line = fields.collect::<Vec<_>>().join(" ").replace(":string", "");
            self.lines.insert(short.clone(), line);
        }
        short
    }

    fn type_of(&mut self, schema: &Value) -> String {
        let schema = schema.pointer("/allOf/0").unwrap_or(schema);
        if let Some(reference) = schema["$ref"].as_str() {
            return self.named_type(reference.rsplit('/').next().unwrap());
        }
        if let Some(item) = schema.get("items") {
            return format!("[]{}", self.type_of(item));
        }
        if let Some(value) = schema.get("additionalProperties") {
            return format!("{{}}{}", self.type_of(value));
        }

        let format = schema["format"].as_str().filter(|format| ["byte", "date-time", "int-or-string"].contains(format));
        format.or(schema["type"].as_str()).unwrap_or("untyped").to_owned()
    }
}

/// `apps/v1/Deployment` for a kind, `apps.v1.DeploymentSpec` for other types. The core group has no prefix.
fn short_name(name: &str, schema: &Value) -> String {
    if let Some([kind]) = schema["x-kubernetes-group-version-kind"].as_array().map(Vec::as_slice) {
        let parts = ["group", "version", "kind"].map(|part| kind[part].as_str().unwrap());
        return parts.join("/").trim_start_matches('/').to_owned();
    }

    let parts: Vec<&str> = name.split('.').collect();
    parts[parts.len() - 3..].join(".").trim_start_matches("core.v1.").to_owned()
}

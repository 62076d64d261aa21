//! The schemas of built-in kinds, as far as the types of expressions need them.
//!
//! `tests/update.sh` writes `built_in.txt`, in which a line is `TYPE FIELD:TYPE…`. A field without a type is a string,
//! `[]` begins a list and `{}` a map. Quantities are `untyped`, so the checker knows no such fields, as upstream.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/cel/openapi/resolver.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use objects::custom::{Additional, Schema};

static FIELDS: LazyLock<BTreeMap<&str, &str>> =
    LazyLock::new(|| include_str!("built_in.txt").lines().filter_map(|line| line.split_once(' ')).collect());

/// The schema of a kind, if it is built in and served in this version.
pub fn schema(api_version: &str, kind: &str) -> Option<Schema> {
    let (name, _) = FIELDS.get_key_value(format!("{api_version}/{kind}").as_str())?;
    Some(expanded(name, &mut Vec::new()))
}

/// The schema of a custom resource, with the fields that all objects have.
pub fn published(own: &Schema) -> Schema {
    let common = [("apiVersion", "string"), ("kind", "string"), ("metadata", "meta.v1.ObjectMeta")];
    let mut schema = own.clone();
    schema.properties.extend(common.map(|(field, of)| (field.to_owned(), expanded(of, &mut Vec::new()))));
    schema
}

/// `outer`: the types around this one. A type inside itself has no fields.
fn expanded(name: &'static str, outer: &mut Vec<&'static str>) -> Schema {
    let plain = |kind: &str| Schema { kind: kind.to_owned(), ..Schema::default() };

    if let Some(item) = name.strip_prefix("[]") {
        return Schema { items: Some(Box::new(expanded(item, outer))), ..plain("array") };
    }
    if let Some(value) = name.strip_prefix("{}") {
        return Schema { additional: Additional::Of(Box::new(expanded(value, outer))), ..plain("object") };
    }
    let Some(fields) = FIELDS.get(name) else {
        return match name {
            "int-or-string" => Schema { int_or_string: true, ..Schema::default() },
            "byte" | "date-time" => Schema { format: name.to_owned(), ..plain("string") },
            _ => plain(name),
        };
    };
    if outer.contains(&name) {
        return plain("object");
    }

    outer.push(name);
    let fields = fields.split(' ').map(|field| field.split_once(':').unwrap_or((field, "string")));
    let properties = fields.map(|(field, of)| (field.to_owned(), expanded(of, outer))).collect();
    outer.pop();
    Schema { properties, ..plain("object") }
}

#[cfg(test)]
mod tests {
    use objects::Kind;

    use super::*;

    #[test]
    fn every_kind_has_a_schema_with_metadata() {
        for kind in Kind::ALL.into_iter().chain(Kind::EXTENSIONS) {
            let schema = schema(kind.api_version(), kind.name()).unwrap_or_else(|| panic!("{kind:?}"));
            assert!(schema.properties["metadata"].properties.contains_key("labels"), "{kind:?}");
        }
    }
}

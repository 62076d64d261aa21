//! The forms in which a client can have objects: whole, only their metadata, or as a table.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/handlers/response.go (`asTable`,
//! `asPartialObjectMetadata`), pkg/endpoints/handlers/negotiation.

use std::borrow::Cow;

use crate::rows::RowPrinter;
use serde_json::{Map, Value, json};

use super::documents::{Column, Documents, METRICS};
use super::{Kinds, documents::Type};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    Whole,
    Metadata,
    Table {
        /// Whether a row has its object.
        object: Object,
    },
}

/// What a row of a table has besides its cells (`includeObject`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Object {
    None,
    Metadata,
    Whole,
}

/// The version of tables and of metadata. Both have the same fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MetaVersion {
    V1,
    V1Beta1,
}

impl MetaVersion {
    /// Converts what [`Form::show`] has made.
    pub fn convert(self, shown: &mut Value) {
        if self == MetaVersion::V1 || shown["apiVersion"] != "meta.k8s.io/v1" {
            return;
        }

        shown["apiVersion"] = "meta.k8s.io/v1beta1".into();
        for (list, inside) in [("items", ""), ("rows", "/object")] {
            let all = shown.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten();
            all.filter_map(|item| item.pointer_mut(inside)).for_each(|object| self.convert(object));
        }
    }
}

impl Form {
    /// The first form in an `Accept` header that the server has, and the version of `meta.k8s.io` in which it is
    /// wanted.
    pub(super) fn with_version(accept: &str, include: &str) -> (Form, MetaVersion) {
        let object = match include {
            "None" => Object::None,
            "Object" => Object::Whole,
            _ => Object::Metadata,
        };
        for range in super::accept::ranges(accept) {
            let is_text =
                matches!(range.media_type(), "application/json" | "application/yaml" | "*/*" | "application/*");
            let version = match range.parameter("v") {
                None | Some("v1") => Some(MetaVersion::V1),
                Some("v1beta1") if is_text => Some(MetaVersion::V1Beta1),
                Some(_) => None,
            };
            match (range.parameter("as"), version) {
                _ if !is_text && range.media_type() != crate::protobuf::MEDIA_TYPE => {}
                (None, _) => break,
                (Some("Table"), Some(version)) if is_text => return (Form::Table { object }, version),
                (Some("PartialObjectMetadata" | "PartialObjectMetadataList"), Some(version)) => {
                    return (Form::Metadata, version);
                }
                _ => {}
            }
        }
        (Form::Whole, MetaVersion::V1)
    }

    /// An object or a list in this form; `now` is the time from which ages count. [ns since the Unix epoch]
    pub fn show(self, body: Value, of: &Type, documents: &Documents, kinds: &Kinds, now: i64) -> Value {
        let is_status = body["kind"] == "Status" && body["apiVersion"] == "v1";
        let custom = super::custom_table::version_of(&of.api_version, &of.plural, &kinds.definitions);
        let custom = custom.filter(|_| body["apiVersion"] != "autoscaling/v1");
        match self {
            _ if is_status => body,
            Form::Whole if custom.is_some() => of_custom(body, of),
            Form::Whole => plain(body),
            Form::Metadata => match body.get("items").and_then(Value::as_array) {
                None => metadata(&body),
                Some(items) => json!({
                    "kind": "PartialObjectMetadataList", "apiVersion": "meta.k8s.io/v1", "metadata": body["metadata"],
                    "items": items.iter().map(metadata).collect::<Vec<_>>(),
                }),
            },
            Form::Table { object } => {
                let table = table(body, object, of, documents, kinds, now);
                custom.into_iter().fold(table, super::custom_table::typed)
            }
        }
    }
}

/// Items of custom resources keep their kind and version, and their list always has a token, if only an empty one.
fn of_custom(mut body: Value, of: &Type) -> Value {
    if body["kind"] != *of.kind && body["items"].is_array() && body["metadata"]["continue"].is_null() {
        body["metadata"]["continue"] = "".into();
    }
    body
}

/// The items of a list have the list's kind and version.
fn plain(mut body: Value) -> Value {
    for item in body.get_mut("items").and_then(Value::as_array_mut).into_iter().flatten() {
        if let Some(item) = item.as_object_mut() {
            item.remove("kind");
            item.remove("apiVersion");
        }
    }
    body
}

fn metadata(object: &Value) -> Value {
    json!({"kind": "PartialObjectMetadata", "apiVersion": "meta.k8s.io/v1", "metadata": object["metadata"]})
}

fn table(body: Value, include: Object, of: &Type, documents: &Documents, kinds: &Kinds, now: i64) -> Value {
    if of.api_version == format!("{}/{}", METRICS.0, METRICS.1) {
        return usage_table(body, include);
    }
    let printer = RowPrinter::of(&of.api_version, &of.kind, &kinds.printers);
    let is_scale = body["kind"] == "Scale" && body["apiVersion"] == "autoscaling/v1";
    let printer = if is_scale { printer.map(RowPrinter::scale) } else { printer };
    let columns = match documents.columns(of).filter(|_| !is_scale) {
        Some(columns) => columns.to_vec(),
        None => printer.iter().flat_map(RowPrinter::columns).map(Column::of).collect(),
    };
    let (head, items) = match body {
        Value::Object(mut fields) if fields.get("items").is_some_and(Value::is_array) => {
            let items = fields.remove("items").and_then(|items| items.as_array().cloned()).unwrap_or_default();
            (fields.remove("metadata").unwrap_or_default(), items)
        }
        // A single object has the metadata of a list of one.
        object => (json!({"resourceVersion": object["metadata"]["resourceVersion"]}), vec![object]),
    };
    let rows: Vec<Value> = items
        .into_iter()
        .map(|object| {
            let declared = |index: usize, cell: String| match columns.get(index) {
                Some(column) => column.cell(cell),
                None => Value::String(cell),
            };
            let cells = printer.map(|printer| printer.cells_at(&as_stored(&object), now, declared)).unwrap_or_default();
            row(cells, object, include)
        })
        .collect();
    let columns: Vec<Value> = columns.iter().map(Column::definition).collect();
    json!({"kind": "Table", "apiVersion": "meta.k8s.io/v1", "metadata": head, "columnDefinitions": columns, "rows": rows})
}

/// An object in the version that the server stores, which is the one that printers read.
fn as_stored(object: &Value) -> Cow<'_, Value> {
    match (object["apiVersion"].as_str(), object["kind"].as_str()) {
        (Some(version @ "events.k8s.io/v1"), _)
        | (Some(version @ "autoscaling/v1"), Some("HorizontalPodAutoscaler")) => {
            let mut stored = object.clone();
            objects::versions::to_stored(version, &mut stored);
            Cow::Owned(stored)
        }
        _ => Cow::Borrowed(object),
    }
}

fn row(cells: Vec<Value>, object: Value, include: Object) -> Value {
    let mut row = Map::new();
    row.insert("cells".into(), cells.into());
    // Only its metadata tells a client that the initial events of a watch are over.
    let ends_list = object["metadata"]["annotations"]["k8s.io/initial-events-end"] == "true";
    match include {
        Object::None if !ends_list => {}
        Object::None | Object::Metadata => drop(row.insert("object".into(), metadata(&object))),
        Object::Whole => drop(row.insert("object".into(), object)),
    }
    Value::Object(row)
}

/// What pods or nodes use, as the metrics server shows it. – metrics-server pkg/api/table.go
fn usage_table(body: Value, include: Object) -> Value {
    let column = |name: &str, format: &str| json!({"name": name, "type": "string", "format": format, "description": "", "priority": 0});
    let columns =
        [column("Name", "name"), column("cpu", "quantity"), column("memory", "quantity"), column("Window", "duration")];
    let items = match body["items"].as_array() {
        Some(items) => items.clone(),
        None => vec![body],
    };
    let rows = items.into_iter().map(|item| {
        let parts = item["containers"].as_array().cloned().unwrap_or_else(|| vec![item.clone()]);
        // All amounts have the same unit.
        let sum = |resource: &str, unit: &str| {
            let amounts = parts.iter().filter_map(|part| part["usage"][resource].as_str());
            let sum: u64 = amounts.filter_map(|amount| amount.trim_end_matches(unit).parse::<u64>().ok()).sum();
            Value::String(if sum == 0 { "0".to_owned() } else { format!("{sum}{unit}") })
        };
        let cells =
            vec![item["metadata"]["name"].clone(), sum("cpu", "n"), sum("memory", "Ki"), item["window"].clone()];
        row(cells, item, include)
    });
    let rows: Vec<Value> = rows.collect();
    json!({"kind": "Table", "apiVersion": "meta.k8s.io/v1", "metadata": {}, "columnDefinitions": columns, "rows": rows})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_usage_of_a_pod_is_that_of_its_containers() {
        let part = |cpu: &str| json!({"name": "a", "usage": {"cpu": cpu, "memory": "5Ki"}});
        let pod = json!({"metadata": {"name": "web"}, "containers": [part("7n"), part("0")], "window": "15s"});
        let table = usage_table(json!({"items": [pod]}), Object::Metadata);
        assert_eq!(table["rows"][0]["cells"], json!(["web", "7n", "10Ki", "15s"]));
    }

    #[test]
    fn the_first_known_form_counts() {
        let table = Form::Table { object: Object::Metadata };
        let of = |accept: &str| Form::with_version(accept, "").0;
        assert_eq!(of("application/json;as=Table;v=v1;g=meta.k8s.io,application/json"), table);
        assert_eq!(of("application/json;as=Table;v=v2;g=meta.k8s.io, application/json"), Form::Whole);
        assert_eq!(
            of(
                "application/vnd.kubernetes.protobuf;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"
            ),
            Form::Metadata
        );
        assert_eq!((of("*/*"), of("")), (Form::Whole, Form::Whole));
    }
}

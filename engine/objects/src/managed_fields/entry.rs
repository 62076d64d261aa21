//! An entry of `metadata.managedFields` as clients read and send it.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apimachinery/pkg/util/managedfields/internal/managedfields.go.

use std::sync::Arc;

use serde_json::{Value, json};

use super::{Fields, Manager, Managers, Operation, Type, Writer, compare};
use crate::definition::kept;
use crate::{calendar, epoch, versions};
use kernel::Instant;

/// An entry of `managedFields`, with the fields in the version in which its manager wrote.
#[derive(Clone, Debug, PartialEq)]
pub struct Entry {
    pub manager: String,
    pub operation: Operation,
    pub api_version: String,
    /// Empty for the object itself.
    pub subresource: String,
    time: Option<Instant>,
    fields: Fields,
}

impl Entry {
    /// The entries of a list; `None` if one of them is invalid.
    pub fn parse_all(entries: &[Value]) -> Option<Vec<Entry>> {
        entries.iter().map(Entry::parse).collect()
    }

    fn parse(entry: &Value) -> Option<Entry> {
        let text = |field: &str| entry[field].as_str().unwrap_or("");
        let operation = match text("operation") {
            "Apply" => Operation::Apply,
            "Update" => Operation::Update,
            _ => return None,
        };
        if text("apiVersion").is_empty() || text("fieldsType") != "FieldsV1" {
            return None;
        }
        Some(Entry {
            manager: text("manager").to_owned(),
            operation,
            api_version: text("apiVersion").to_owned(),
            subresource: text("subresource").to_owned(),
            time: calendar::parse_rfc3339_nanos(text("time")).ok().map(epoch::instant),
            fields: Fields::parse(&entry["fieldsV1"])?,
        })
    }

    pub fn to_json(&self) -> Value {
        let mut entry = json!({
            "manager": self.manager, "operation": format!("{:?}", self.operation),
            "apiVersion": self.api_version, "fieldsType": "FieldsV1", "fieldsV1": self.fields.to_json(),
        });
        if let Some(time) = self.time {
            entry["time"] = epoch::time(time).into();
        }
        if !self.subresource.is_empty() {
            entry["subresource"] = self.subresource.as_str().into();
        }
        entry
    }

    /// Whether the manager has an annotation of the object.
    pub fn has_annotation(&self, key: &str) -> bool {
        self.fields.contains(&["f:metadata", "f:annotations", &format!("f:{key}")])
    }

    pub fn add_fields_of(&mut self, other: &Entry) {
        self.fields.add(&other.fields);
    }
}

impl Manager {
    pub(super) fn to_entry(&self, object: &Value, of: Type<'_>) -> Entry {
        let writer = &self.writer;
        let mut fields = (*self.fields).clone();
        if self.status {
            fields.add(&compare::compare(&Value::Null, &json!({"status": object["status"]}), of).added);
        }
        Entry {
            manager: writer.name.to_string(),
            operation: writer.operation,
            api_version: writer.api_version.to_owned(),
            subresource: writer.subresource.to_owned(),
            time: self.time,
            fields: convert(fields, writer.api_version, versions::fields_from_stored),
        }
    }
}

impl Managers {
    /// The managers that a client has sent to replace these, which are those of `object`.
    #[must_use]
    pub fn replaced_by(&self, entries: Vec<Entry>, object: &Value, of: Type<'_>) -> Managers {
        // A component's status is stored compactly, but shown as a list of fields. If a client sends such an entry back
        // unchanged, keep the stored form.
        let shown: Vec<Entry> = self.0.iter().map(|manager| manager.to_entry(object, of)).collect();
        let mut managers = Vec::new();
        for entry in entries {
            match shown.iter().position(|own| *own == entry) {
                Some(place) => managers.push(self.0[place].clone()),
                None if entry.fields.is_empty() => {}
                None => managers.push(self.read_entry(entry)),
            }
        }
        Managers(managers).decoded().sorted()
    }

    fn read_entry(&self, entry: Entry) -> Manager {
        // Reuse the texts of the existing managers, because a new text is never freed.
        let share = |text: &str| {
            let known = self.0.iter().flat_map(|manager| [manager.writer.api_version, manager.writer.subresource]);
            known.chain([""]).find(|known| *known == text).unwrap_or_else(|| kept(text))
        };
        let writer = Writer {
            name: crate::text::common(&entry.manager),
            operation: entry.operation,
            subresource: share(&entry.subresource),
            api_version: share(&entry.api_version),
        };
        let fields = convert(entry.fields, writer.api_version, versions::fields_to_stored);
        Manager { writer, time: entry.time, fields: Arc::new(fields), status: false }
    }
}

/// Renames the fields of the built-in kinds that have other names in `api_version` than in the stored version.
fn convert(fields: Fields, api_version: &str, rename: fn(&str, &mut Value)) -> Fields {
    if ![versions::EVENTS, versions::AUTOSCALING].contains(&api_version) {
        return fields;
    }
    let mut tree = fields.to_json();
    rename(api_version, &mut tree);
    Fields::parse(&tree).expect("renamed fields are still fields")
}

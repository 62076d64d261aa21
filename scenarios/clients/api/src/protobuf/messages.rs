//! The messages of the API: numbers, names and types of their fields.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde_json::Value;

const META: &str = "k8s.io.apimachinery.pkg.apis.meta.v1";

static MESSAGES: LazyLock<BTreeMap<String, Message>> = LazyLock::new(|| {
    let table = crate::json::unpacked(include_bytes!("../../data/protobuf.json.gz"));
    let messages = table.as_object().into_iter().flatten();
    messages.map(|(name, fields)| (name.clone(), Message::new(name, fields))).collect()
});

pub struct Message {
    pub fields: Vec<Field>,
    pub shape: Shape,
}

pub struct Field {
    pub number: u64,
    /// As JSON has it.
    pub name: String,
    pub kind: Type,
    pub how: How,
    /// Its position in the Go struct.
    place: u64,
}

pub enum Type {
    Bool,
    Int32,
    Int64,
    Double,
    String,
    Bytes,
    Message(String),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum How {
    One,
    /// Go encodes its zero value, and leaves it out of JSON.
    OmitEmpty,
    Repeated,
    Map,
    /// Its fields stand in the JSON object around it.
    Inline,
}

/// What a message is in JSON. – Kubernetes: the types with a `MarshalJSON`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Shape {
    Object,
    Time,
    MicroTime,
    Quantity,
    IntOrString,
    /// The list that is its only field.
    List,
    /// Any value; its only field has the text.
    Json,
    SchemaOrBool,
    /// A schema, the first field, or a list, the second one.
    SchemaOrList,
}

impl Message {
    fn new(name: &str, fields: &Value) -> Self {
        let fields = fields.as_object().into_iter().flatten().filter_map(|(number, field)| Field::new(number, field));
        let mut fields: Vec<Field> = fields.collect();
        fields.sort_by_key(|field| field.number);
        let shape = match name.rsplit('.').next().unwrap_or_default() {
            "Time" => Shape::Time,
            "MicroTime" => Shape::MicroTime,
            "Quantity" => Shape::Quantity,
            "IntOrString" => Shape::IntOrString,
            "ExtraValue" | "Verbs" => Shape::List,
            "RawExtension" | "FieldsV1" | "JSON" => Shape::Json,
            "JSONSchemaPropsOrBool" => Shape::SchemaOrBool,
            "JSONSchemaPropsOrArray" | "JSONSchemaPropsOrStringArray" => Shape::SchemaOrList,
            _ => Shape::Object,
        };
        Message { fields, shape }
    }

    pub fn named(name: &str) -> Option<&'static Message> {
        MESSAGES.get(name)
    }

    /// The message of a kind. `DeleteOptions` is part of every group.
    pub fn of_kind(api_version: &str, kind: &str) -> Option<&'static Message> {
        let (group, version) = api_version.rsplit_once('/').unwrap_or(("core", api_version));
        let package = match group {
            "apiextensions.k8s.io" => "k8s.io.apiextensions_apiserver.pkg.apis.apiextensions".to_owned(),
            "apiregistration.k8s.io" => "k8s.io.kube_aggregator.pkg.apis.apiregistration".to_owned(),
            _ if group.ends_with(".k8s.io") => format!("k8s.io.api.{}", group.split('.').next()?),
            _ => format!("k8s.io.api.{group}"),
        };
        // A custom kind may have the name of a message that is no kind.
        let shared = kind == "DeleteOptions" || ["core", "meta.k8s.io", ""].contains(&group);
        let message = Self::named(&format!("{package}.{version}.{kind}"));
        let message = message.or_else(|| Self::named(&format!("{META}.{kind}")).filter(|_| shared));
        message.filter(|message| message.shape == Shape::Object)
    }

    pub fn field(&self, number: u64) -> Option<&Field> {
        self.fields.binary_search_by_key(&number, |field| field.number).ok().map(|at| &self.fields[at])
    }

    /// The field with this name in JSON, and its position within each of the inlined structs that lead to it.
    pub fn find_key(&self, key: &str) -> Option<(Vec<u64>, &Field)> {
        for field in &self.fields {
            if field.how != How::Inline && field.name == key {
                return Some((vec![field.place], field));
            }
            if field.how == How::Inline
                && let Some((places, inner)) = field.message()?.find_key(key)
            {
                return Some(([vec![field.place], places].concat(), inner));
            }
        }
        None
    }
}

impl Field {
    /// `None` for a scalar or a map.
    pub fn message(&self) -> Option<&'static Message> {
        match &self.kind {
            Type::Message(name) if self.how != How::Map => Message::named(name),
            _ => None,
        }
    }

    fn new(number: &str, field: &Value) -> Option<Self> {
        let kind = match field[1].as_str()? {
            "bool" => Type::Bool,
            "int32" => Type::Int32,
            "int64" => Type::Int64,
            "double" => Type::Double,
            "string" => Type::String,
            "bytes" => Type::Bytes,
            name => Type::Message(name.to_owned()),
        };
        let how = match field[2].as_str()? {
            "omitempty" => How::OmitEmpty,
            "repeated" => How::Repeated,
            "map" => How::Map,
            "inline" => How::Inline,
            _ => How::One,
        };
        Some(Field {
            number: number.parse().ok()?,
            name: field[0].as_str()?.to_owned(),
            kind,
            how,
            place: field[3].as_u64()?,
        })
    }
}

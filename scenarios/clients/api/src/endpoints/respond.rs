//! Responses: codes, headers, and the encoding that a client accepts.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/handlers/responsewriters/writers.go,
//! endpoints/handlers/negotiation (`isPrettyPrint`, `NewNotAcceptableError`),
//! endpoints/handlers/{create,patch,delete}.go (codes).

use std::sync::Arc;

use crate::{Answer, ApiCall, ApiVerb, CREATED, protobuf};
use serde_json::{Value, json};

use super::documents::Type;
use super::form::{Form, MetaVersion};
use super::{DOCUMENTS, Kinds, accept, deprecation};

/// Kinds whose deletion is answered with the object. – Kubernetes: `ReturnDeletedObject`, as its OpenAPI document
/// shows.
const RETURNED: [&str; 16] = [
    "CSIDriver",
    "CSINode",
    "DeviceClass",
    "PersistentVolume",
    "PersistentVolumeClaim",
    "Pod",
    "PodTemplate",
    "ResourceClaim",
    "ResourceClaimTemplate",
    "ResourceQuota",
    "ResourceSlice",
    "Service",
    "ServiceAccount",
    "StorageClass",
    "VolumeAttachment",
    "VolumeAttributesClass",
];

/// Flow control refuses in plain text, for which clients have their own words.
const BUSY: &str = "Too many requests, please try again later.";

/// The type of plain text.
pub const TEXT: &str = "text/plain; charset=utf-8";

/// The type of a watch whose events are protobuf.
pub(super) const PROTOBUF_EVENTS: &str = "application/vnd.kubernetes.protobuf;stream=watch";

/// A complete response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Response {
    pub code: u16,
    /// Empty for a response without content.
    pub content_type: &'static str,
    /// Those that only some responses have, with names in lower case.
    pub headers: Vec<(&'static str, String)>,
    pub body: Vec<u8>,
}

impl Response {
    pub fn new(code: u16, content_type: &'static str, body: impl Into<Vec<u8>>) -> Self {
        Response { code, content_type, headers: Vec::new(), body: body.into() }
    }

    pub fn encoded(code: u16, body: &Value, encoding: Encoding) -> Self {
        let (content_type, text) = encoding.write(body);
        Response::new(code, content_type, text)
    }

    /// The response for a `Status`.
    pub fn failure(status: &Value) -> Self {
        Response::refusal(status, Encoding::Json)
    }

    /// The same in the encoding that the client wants.
    pub fn refusal(status: &Value, encoding: Encoding) -> Self {
        let code = status["code"].as_u64().and_then(|code| u16::try_from(code).ok());
        let code = code.filter(|code| (100..1000).contains(code)).unwrap_or(500);
        let mut response = match status["message"].as_str() {
            Some(BUSY) => Response::new(code, TEXT, format!("{BUSY}\n")),
            _ => Response::encoded(code, status, encoding),
        };
        if let Some(seconds) = status["details"]["retryAfterSeconds"].as_u64() {
            response.headers.push(("retry-after", seconds.to_string()));
        }
        response
    }

    /// Adds a Warning header.
    pub(super) fn warn(&mut self, warning: &str) {
        let text = warning.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', " ");
        self.headers.push(("warning", format!("299 - \"{text}\"")));
    }
}

/// How a body is written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Encoding {
    #[default]
    Json,
    /// With lines and indentation, for people.
    Pretty,
    Yaml,
    Protobuf,
}

impl Encoding {
    /// The first one that an `Accept` header allows; `None` if there is none. Protobuf is only for clients that read
    /// nothing else, as watches share the JSON of their events.
    pub fn of(accept: &str, pretty: Option<&str>, program: &str) -> Option<Self> {
        let human = ["curl", "Wget", "Mozilla/5.0"].iter().any(|start| program.starts_with(start));
        let asks = |value: &str| go::strconv::parse_bool(value) == Ok(true);
        let json = if pretty.filter(|value| !value.is_empty()).map_or(human, asks) { Self::Pretty } else { Self::Json };
        if accept.trim().is_empty() {
            return Some(json);
        }
        let types: Vec<&str> = accept::ranges(accept).into_iter().map(accept::Range::media_type).collect();
        let text = types.iter().find_map(|media_type| match *media_type {
            "application/yaml" => Some(Self::Yaml),
            "*/*" | "application/*" | "application/json" => Some(json),
            _ => None,
        });
        text.or(types.contains(&protobuf::MEDIA_TYPE).then_some(Self::Protobuf))
    }

    fn write(self, body: &Value) -> (&'static str, Vec<u8>) {
        match self {
            Self::Json => ("application/json", (in_order(body, false) + "\n").into()),
            Self::Pretty => ("application/json", in_order(body, true).into()),
            Self::Yaml => ("application/yaml", crate::yaml_text(body).into()),
            Self::Protobuf => {
                protobuf::from_json(body).map_or_else(|| Self::Json.write(body), |bytes| (protobuf::MEDIA_TYPE, bytes))
            }
        }
    }
}

/// JSON that begins as the server's does: with kind, version and metadata, and a `Status` in its own order.
fn in_order(body: &Value, pretty: bool) -> String {
    const FIRST: [&str; 8] = ["kind", "apiVersion", "metadata", "status", "message", "reason", "details", "code"];
    beginning_with(if body["kind"] == "Status" { &FIRST[..] } else { &FIRST[..3] }, body, pretty)
}

fn beginning_with(first: &[&str], body: &Value, pretty: bool) -> String {
    // Tests of clients compare the text of errors.
    const DETAILS: [&str; 4] = ["name", "group", "kind", "uid"];
    let Some(fields) = body.as_object().filter(|fields| !fields.is_empty()) else { return body.to_string() };
    let rest = fields.iter().filter(|(name, _)| !first.contains(&name.as_str()));
    let all = first.iter().filter_map(|name| fields.get_key_value(*name)).chain(rest);
    let all: Vec<String> = all
        .map(|(name, value)| {
            let value = match pretty {
                _ if name == "details" && first.contains(&"details") => beginning_with(&DETAILS, value, pretty),
                true => format!("{value:#}"),
                false => value.to_string(),
            };
            let name = Value::from(name.as_str());
            if pretty { format!("\n{name}: {value}").replace('\n', "\n  ") } else { format!("{name}:{value}") }
        })
        .collect();
    format!("{{{}{}}}", all.join(","), if pretty { "\n" } else { "" })
}

/// What decides about the response besides the answer.
#[derive(Clone, Debug)]
pub struct Wanted {
    pub call: ApiCall,
    pub form: Form,
    pub encoding: Encoding,
    pub of: Type,
    pub kinds: Arc<Kinds>,
    pub(super) version: MetaVersion,
    /// Whether the client of a watch has got the columns of its table, which only the first event has.
    pub(super) has_columns: bool,
}

impl Wanted {
    pub fn response(&self, mut body: Value, warnings: Vec<String>, at: i64) -> Response {
        let created = body.as_object_mut().and_then(|fields| fields.remove(CREATED)).is_some();
        let cascades = self.call.body.as_ref().is_some_and(|options| options["orphanDependents"] == false);
        let code = match self.call.verb {
            ApiVerb::Create => 201,
            _ if created => 201,
            ApiVerb::Delete if cascades && is_kept(&body) => 202,
            _ => 200,
        };
        let body = match self.call.verb {
            ApiVerb::Delete if self.call.subresource.is_none() => self.deleted(body),
            _ => body,
        };
        let body = self.shown(body, at);
        let mut response = Response::encoded(code, &body, self.encoding);
        for warning in deprecation::warning(&self.call, &self.kinds.definitions).into_iter().chain(warnings) {
            response.warn(&warning);
        }
        response
    }

    fn shown(&self, body: Value, at: i64) -> Value {
        let mut shown = self.form.show(body, &self.of, &DOCUMENTS, &self.kinds, at);
        self.version.convert(&mut shown);
        shown
    }

    /// An object that is gone is mostly answered by a `Status`; one that still ends, by itself.
    fn deleted(&self, object: Value) -> Value {
        let metadata = &object["metadata"];
        let is_built_in = self.call.group.is_empty() || DOCUMENTS.columns(&self.of).is_some();
        let is_returned = is_built_in && RETURNED.contains(&self.of.kind.as_str());
        if is_returned || object["kind"] == "Status" || metadata["deletionTimestamp"].is_string() {
            return object;
        }
        let mut details = json!({"name": metadata["name"], "kind": self.of.plural, "uid": metadata["uid"]});
        if !self.call.group.is_empty() {
            details["group"] = self.call.group.as_str().into();
        }
        json!({"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "details": details})
    }

    /// Whether an event has its object as it is, so that all clients can share its line.
    pub fn is_plain(&self, kind: &str) -> bool {
        self.form == Form::Whole && self.encoding != Encoding::Protobuf && kind != "BOOKMARK"
    }

    /// The media type of a watch.
    pub fn type_of_events(&self) -> &'static str {
        if self.encoding == Encoding::Protobuf { PROTOBUF_EVENTS } else { "application/json" }
    }

    /// A line of a watch; `None` ends it.
    pub fn event(&mut self, answer: Answer) -> Option<Vec<u8>> {
        let Answer::Event { at, kind, object } = answer else { return None };
        let mut object = Arc::unwrap_or_clone(object);
        if kind == "BOOKMARK" {
            object["kind"] = self.of.kind.as_str().into();
            object["apiVersion"] = self.of.api_version.as_str().into();
        }
        let mut object = self.shown(object, at);
        if self.form != Form::Whole
            && let Some(columns) = object.get_mut("columnDefinitions")
            && std::mem::replace(&mut self.has_columns, true)
        {
            *columns = Value::Null;
        }
        match self.encoding {
            Encoding::Protobuf => protobuf::event(&kind, &object),
            _ => Some(event_line(&kind, &object)),
        }
    }
}

/// Whether an object still exists after its deletion.
fn is_kept(object: &Value) -> bool {
    let metadata = &object["metadata"];
    let finalizers = [metadata, &object["spec"]].iter().any(|part| part["finalizers"][0].is_string());
    finalizers || metadata["deletionGracePeriodSeconds"].as_i64().is_some_and(|grace| grace > 0)
}

/// A line of a watch.
pub fn event_line(kind: &str, object: &Value) -> Vec<u8> {
    format!("{}\n", json!({"type": kind, "object": object})).into_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_client_chooses_the_encoding() {
        let of = |accept: &str, program: &str| Encoding::of(accept, None, program);
        assert_eq!(
            of("application/json;as=Table;v=v1;g=meta.k8s.io,application/json", "kubectl"),
            Some(Encoding::Json)
        );
        assert_eq!((of("", "curl/8.5"), of("*/*", "")), (Some(Encoding::Pretty), Some(Encoding::Json)));
        assert_eq!((of("application/yaml", ""), of("text/html", "")), (Some(Encoding::Yaml), None));
        assert_eq!(Encoding::of("*/*", Some("false"), "curl"), Some(Encoding::Json));
    }

    #[test]
    fn protobuf_is_for_clients_that_read_nothing_else() {
        let of = |accept: &str| Encoding::of(accept, None, "");
        assert_eq!(of("application/vnd.kubernetes.protobuf"), Some(Encoding::Protobuf));
        assert_eq!(of("application/vnd.kubernetes.protobuf, */*"), Some(Encoding::Json));
    }

    #[test]
    fn the_details_of_a_status_are_in_the_order_of_go() {
        let status = json!({"kind": "Status", "code": 409, "details": {"group": "apps", "kind": "a", "name": "b"}});
        let text = r#"{"kind":"Status","details":{"name":"b","group":"apps","kind":"a"},"code":409}"#;
        assert_eq!(in_order(&status, false), text);
    }

    #[test]
    fn a_busy_server_says_when_to_come_back() {
        let status = json!({"code": 429, "details": {"retryAfterSeconds": 1}});
        let response = Response::failure(&status);
        assert_eq!((response.code, response.headers), (429, vec![("retry-after", "1".to_owned())]));
    }
}

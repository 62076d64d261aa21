//! The endpoints of the API server: [`route`] turns an HTTP request into a response or into a call, and
//! [`response`] turns the answer to that call into the response.
//!
//! * [`paths`] – responses for paths without objects; [`proxy`] – for programs behind the server.
//! * [`documents`], `aggregated` – discovery and schemas; `published` – those of custom resources; `swagger` – schemas
//!   for older clients.
//! * [`routes`], `options` – checks of paths, methods and options; `deprecation` – warnings about custom resources.
//! * [`form`] – tables and metadata; [`respond`] – codes, headers, encodings; `accept` – which ones a client wants.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/handlers/{get,watch,delete}.go,
//! pkg/server/handler.go.

mod accept;
mod aggregated;
mod custom_table;
mod deprecation;
pub mod documents;
pub mod form;
mod options;
pub mod paths;
pub mod proxy;
mod published;
pub mod respond;
pub mod routes;
mod swagger;

use std::sync::{Arc, LazyLock};

use serde_json::Value;

use self::documents::Documents;
use self::form::Form;
pub use self::respond::Response;
use self::respond::{Encoding, Wanted};
use self::swagger::Swagger;
use crate::asked::status;
use crate::{Answer, ApiCall, ApiVerb, Asked, Discovered, protobuf};

static DOCUMENTS: LazyLock<Documents> = LazyLock::new(Documents::new);

/// What discovery shows of a cluster: above all the types that it has besides the built-in ones.
#[derive(Clone, Debug, Default)]
pub struct Kinds {
    /// The CustomResourceDefinitions.
    pub definitions: Vec<Value>,
    /// For tables.
    pub printers: Vec<Discovered>,
    /// Whether a metrics server serves the usage of pods and nodes.
    pub metrics: bool,
    /// The APIServices of other servers.
    pub services: Vec<Value>,
    /// The address and port that the API server advertises.
    pub address: String,
}

impl Kinds {
    /// Whether the other server for a group and version answers; `None` if there is none.
    fn is_available(&self, group: &str, version: &str) -> Option<bool> {
        let mut all = self.services.iter();
        let service = all.find(|one| one["spec"]["group"] == group && one["spec"]["version"] == version)?;
        let mut conditions = crate::json::list(service, "/status/conditions").iter();
        Some(!conditions.any(|one| one["type"] == "Available" && one["status"] == "False"))
    }

    /// Whether a path is that of another server which does not answer.
    fn is_unavailable(&self, path: &str) -> bool {
        let named = path.strip_prefix("/apis/").and_then(|rest| rest.split_once('/'));
        named.and_then(|(group, version)| self.is_available(group, version)) == Some(false)
    }
}

/// The headers that decide about the response, and not about what the cluster does.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Heading {
    pub accept: String,
    pub if_none_match: String,
}

/// What the server remembers from one request to the next.
#[derive(Clone, Debug, Default)]
pub struct Endpoints {
    swagger: Swagger,
}

/// What becomes of a request.
#[derive(Clone, Debug)]
pub enum Route {
    /// It needs no call.
    Done(Response),
    /// A call, and what its response depends on besides the answer.
    Call(Box<Wanted>),
}

impl Heading {
    /// The response for a `Status`, in the encoding that the client wants.
    pub fn refusal(&self, asked: &Asked, status: &Value) -> Response {
        Response::refusal(status, self.encoding(asked).unwrap_or_default())
    }

    fn encoding(&self, asked: &Asked) -> Option<Encoding> {
        Encoding::of(&self.accept, asked.parameters().get("pretty").map(|value| &**value), &asked.program)
    }
}

/// Checks a request for objects; `call` is what it stands for.
pub fn route(asked: &Asked, call: ApiCall, heading: &Heading, kinds: Arc<Kinds>) -> Route {
    let is_built_in = DOCUMENTS.has_group(&call.group);
    checked(asked, call, heading, kinds).unwrap_or_else(|refused| {
        // What the handler of custom resources does not serve ends at the server's last handler.
        let is_unserved = !is_built_in && refused == routes::no_path();
        Route::Done(match is_unserved {
            true => Response::new(404, respond::TEXT, "404 page not found\n"),
            false => heading.refusal(asked, &refused),
        })
    })
}

/// The error is a `Status`.
fn checked(asked: &Asked, call: ApiCall, heading: &Heading, kinds: Arc<Kinds>) -> Result<Route, Value> {
    let of = routes::find(&call, &DOCUMENTS, &kinds)?;
    let follows = call.subresource.as_deref() == Some("log");
    let include = asked.parameters().get("includeObject").map(ToString::to_string).unwrap_or_default();
    let accept = routes::acceptable(&heading.accept, &call, &DOCUMENTS, &kinds);
    let (form, version) = Form::with_version(accept.as_deref().unwrap_or_default(), &include);
    let encoding = heading.encoding(asked).filter(|encoding| match (encoding, form) {
        _ if accept.is_none() => false,
        (Encoding::Protobuf, Form::Whole) => protobuf::knows(&of.api_version, &of.kind),
        (Encoding::Protobuf, Form::Table { .. }) => false,
        _ => true,
    });
    let refused =
        |known: &str| status(406, "NotAcceptable", &format!("only the following media types are accepted: {known}"));
    let encoding = match encoding.or(follows.then_some(Encoding::Json)) {
        None => return Err(refused(&format!("application/json, application/yaml, {}", protobuf::MEDIA_TYPE))),
        Some(Encoding::Yaml) if call.verb == ApiVerb::Watch => {
            return Err(refused(&format!("application/json;stream=watch, {}", respond::PROTOBUF_EVENTS)));
        }
        Some(encoding) => encoding,
    };
    options::check(asked, &call, form)?;
    options::check_version_of_body(&call, &of)?;
    Ok(Route::Call(Box::new(Wanted { call, form, encoding, of, kinds, version, has_columns: false })))
}

/// The response for the only answer to a call; `None` if the server has not answered.
pub fn response(wanted: &Wanted, mut answer: Answer) -> Option<Response> {
    let warnings = match &mut answer {
        Answer::Err { status: Value::Object(status), .. } => status.remove(crate::WARNINGS).unwrap_or_default(),
        _ => Value::Null,
    };
    let mut response = answered(wanted, answer)?;
    warnings.as_array().into_iter().flatten().filter_map(Value::as_str).for_each(|text| response.warn(text));
    Some(response)
}

fn answered(wanted: &Wanted, answer: Answer) -> Option<Response> {
    Some(match answer {
        Answer::Ok { body, warnings, at } => wanted.response(body, warnings, at),
        // A watch that starts too far in the past opens, and then says so.
        Answer::Err { status, at } if wanted.call.verb == ApiVerb::Watch && status["code"] == 410 => {
            let event = Answer::Event { at, kind: "ERROR".into(), object: status.into() };
            Response::new(200, wanted.type_of_events(), wanted.clone().event(event)?)
        }
        Answer::Err { mut status, .. } => {
            if let Some(page) = wanted.call.page.as_ref().filter(|_| status["code"] == 410) {
                page.expired(&mut status);
            }
            Response::refusal(&status, wanted.encoding)
        }
        _ => return None,
    })
}

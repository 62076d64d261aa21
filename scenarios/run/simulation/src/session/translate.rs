//! Translates between kubectl's requests, which are JSON, and the engine's.

use std::sync::Arc;

use kubectl::{self, ApiCall, ApiVerb};
use serde_json::{Value, json};
use wavetank_engine::client::Agent;
use wavetank_engine::kernel::{Duration, Endpoint};
use wavetank_engine::objects::patch::PatchType;
use wavetank_engine::objects::selector::FieldSelector;
use wavetank_engine::objects::status::Status;
use wavetank_engine::objects::{Key, Kind, Object, Uid, json as api_json, versions};
use wavetank_engine::protocol::request::Page;
use wavetank_engine::protocol::request::{
    Answer, Body, DeleteOptions, FieldValidation, ListOptions, Patch, Propagation, Request, Source, Subresource, Verb,
    WriteOptions,
};
use wavetank_engine::protocol::user::User;
use wavetank_engine::setup::Setup;

use crate::ignored::{self, Ignored};

/// The engine's form of a request; the error is the `Status` that a real API server would return.
pub(super) fn request(
    call: &ApiCall,
    kinds: &[Kind],
    number: u64,
    agent: Agent,
    sequence: u64,
    setup: &Setup,
) -> Result<Request, Value> {
    let kind = kind(call, kinds).ok_or_else(|| not_simulated(call))?;
    let content = |call: &ApiCall| content(call, kind);
    let subresource = match call.subresource.as_deref() {
        None if call.group == "metrics.k8s.io" => Subresource::Metrics,
        None if binds(call) => Subresource::Binding,
        None => Subresource::None,
        Some("status") => Subresource::Status,
        Some("approval") => Subresource::Approval,
        Some("scale") => Subresource::Scale,
        Some("binding") => Subresource::Binding,
        Some("finalize") => Subresource::Finalize,
        Some("token") => Subresource::Token,
        Some("eviction") => Subresource::Eviction,
        Some("log") => Subresource::Log,
        // The built-in kubectl attaches by a command without words.
        Some("exec") if call.body.as_ref().is_some_and(|it| it["command"] == json!([]) && it["streamed"].is_null()) => {
            Subresource::Attach
        }
        Some("exec") => Subresource::Exec,
        Some("attach") => Subresource::Attach,
        Some("portforward") => Subresource::PortForward,
        Some("proxy") => Subresource::Proxy,
        Some("ephemeralcontainers") => Subresource::EphemeralContainers,
        Some("resize") => Subresource::Resize,
        Some(_) => return Err(unknown_path()),
    };
    let (verb, body) = match call.verb {
        // Admission webhooks see the options of a connection, and roles the method of a proxied request.
        ApiVerb::Get if matches!(subresource, Subresource::Exec | Subresource::Attach | Subresource::Proxy) => {
            (Verb::Get, content(call))
        }
        ApiVerb::Get => match call.resource_version.as_deref().and_then(|text| text.parse().ok()) {
            Some(version) => {
                (Verb::Get, Body::List(Box::new(ListOptions { resource_version: Some(version), ..Default::default() })))
            }
            None => (Verb::Get, Body::None),
        },
        ApiVerb::List => (Verb::List, list(call)?),
        ApiVerb::Watch => (Verb::Watch, list(call)?),
        ApiVerb::Create if binds(call) => (Verb::Create, binding(call)?),
        ApiVerb::Create => (Verb::Create, content(call)),
        ApiVerb::Update => (Verb::Update, content(call)),
        ApiVerb::Patch(patch) => {
            let body = Arc::new(stored(call, kind).unwrap_or_default());
            let json = |patch, body| Patch::Json(patch, body);
            let patch = match patch {
                kubectl::PatchType::StrategicMerge => json(PatchType::StrategicMerge, body),
                kubectl::PatchType::Merge => json(PatchType::Merge, body),
                kubectl::PatchType::Json => json(PatchType::Json, body),
                kubectl::PatchType::Apply { force } => Patch::Apply { manifest: body, force },
            };
            (Verb::Patch, Body::Patch(patch))
        }
        ApiVerb::Delete => (Verb::Delete, Body::Delete(delete_options(call.body.as_ref()))),
        ApiVerb::DeleteCollection => (
            Verb::DeleteCollection,
            Body::DeleteCollection(Box::new((delete_options(call.body.as_ref()), options(call)?))),
        ),
    };
    let named = call.name.as_deref().or_else(|| call.body.as_ref()?["metadata"]["name"].as_str()).unwrap_or("");
    let name = if matches!(verb, Verb::List | Verb::Watch | Verb::DeleteCollection) { "" } else { named };
    let namespaced = kind.namespaced() || kind == Kind::LOCAL_ACCESS_REVIEW;
    let namespace = if namespaced { call.namespace.as_deref().unwrap_or("") } else { "" };
    let key = Key::new(namespace, name);
    let field_validation = match call.field_validation.as_deref() {
        Some("Strict") => FieldValidation::Strict,
        Some("Ignore") => FieldValidation::Ignore,
        _ => FieldValidation::Warn,
    };
    // Without a name the server records the program's.
    let manager = verb.mutating().then(|| call.field_manager.as_deref().unwrap_or("kubectl").into());
    let user = call.user.as_deref().map(|user| Arc::new(User::parse(user)));
    let source = call.source.clone().map(|source| match source {
        api::Source::Json(text) => Arc::new(Source::Json(text)),
        api::Source::Yaml { duplicates } => Arc::new(Source::Yaml { duplicates }),
    });
    let version = other_version(call, kind).map(Into::into);
    let options = WriteOptions {
        retries: 0,
        server: find_server(call, setup),
        throttling: None,
        dry_run: call.dry_run,
        field_validation,
        manager,
        user,
        version,
        source,
    };
    Ok(Request { from: Endpoint::Outside, number, agent, sequence, verb, kind, subresource, key, body, options })
}

/// The API server on the node that a call names by its address or its name. Any other host is the whole cluster.
pub(super) fn find_server(call: &ApiCall, setup: &Setup) -> Option<u8> {
    let host = call.server.as_deref()?.split(':').next()?;
    let named = setup.nodes.iter().position(|node| *node.name == *host).map(|node| setup.node_ip(node as u32));
    setup.server_at(named.or_else(|| host.parse().ok())?)
}

/// Whether a call names a node that has no API server, or another port than its server's.
pub(super) fn names_closed_port(call: &ApiCall, setup: &Setup) -> bool {
    let (Some(like), Some(address)) = (setup.like, call.server.as_deref()) else { return false };
    let (host, port) = address.split_once(':').unwrap_or((address, ""));
    let mut nodes = (0..).zip(&setup.nodes);
    let is_node = nodes.any(|(number, node)| *node.name == *host || host.parse() == Ok(setup.node_ip(number)));
    let is_other_port = port.parse::<u16>().is_ok_and(|port| port != like.api_port());
    is_node && (is_other_port || find_server(call, setup).is_none())
}

/// The kind of a request's objects; `kinds` are those beside the built-in ones.
pub(super) fn kind(call: &ApiCall, kinds: &[Kind]) -> Option<Kind> {
    let defined = kinds.iter().find(|kind| kind.plural() == call.resource && kind.group() == call.group);
    defined.copied().or_else(|| Kind::from_plural(&call.resource)).or(binds(call).then_some(Kind::Pod))
}

/// Whether a request assigns a pod to a node, by the pod's subresource or by the older resource `bindings`.
fn binds(call: &ApiCall) -> bool {
    let path = (call.group.as_str(), call.resource.as_str(), call.subresource.as_deref());
    call.verb == ApiVerb::Create && matches!(path, ("", "pods", Some("binding")) | ("", "bindings", None))
}

/// Kubernetes: pkg/registry/core/pod/storage/storage.go, `BindingREST`.
fn binding(call: &ApiCall) -> Result<Body, Value> {
    let binding = call.body.as_ref().unwrap_or(&Value::Null);
    if call.name.as_ref().is_some_and(|name| binding["metadata"]["name"] != *name) {
        return Err(bad_request("name in URL does not match name in Binding object"));
    }
    let text = |field: &str| binding["target"][field].as_str().unwrap_or_default();
    let message = match (text("kind"), text("name")) {
        ("" | "Node", "") => "target.name: Required value".to_owned(),
        ("" | "Node", _) => return Ok(Body::Json(Arc::new(binding.clone()))),
        (kind, _) => format!("target.kind: Unsupported value: {kind:?}: supported values: \"Node\", \"<empty>\""),
    };
    // Upstream does not turn these errors into a Status of their own.
    Err(
        json!({"apiVersion": "v1", "kind": "Status", "metadata": {}, "status": "Failure", "message": message, "code": 500}),
    )
}

fn content(call: &ApiCall, kind: Kind) -> Body {
    stored(call, kind).map_or(Body::None, |body| Body::Json(Arc::new(body)))
}

/// The body of a request in the version that the server stores.
fn stored(call: &ApiCall, kind: Kind) -> Option<Value> {
    let mut body = call.body.clone()?;
    if let Some(version) = other_version(call, kind) {
        versions::to_stored(&version, &mut body);
        // The server finds the schema of a custom resource by it.
        if kind.definition().is_some() && body.is_object() && call.subresource.is_none() {
            body["apiVersion"] = version.into();
        }
    }
    Some(body)
}

/// The apiVersion that a request is for, if it is not the one that the server stores.
pub(super) fn other_version(call: &ApiCall, kind: Kind) -> Option<String> {
    let same = call.version.is_empty()
        || call.raw.is_some()
        || (kind.api_version().rsplit('/').next(), kind.group()) == (Some(&*call.version), &*call.group);
    let prefix = if call.group.is_empty() { String::new() } else { format!("{}/", call.group) };
    (!same).then(|| format!("{prefix}{}", call.version))
}

fn list(call: &ApiCall) -> Result<Body, Value> {
    Ok(Body::List(Box::new(options(call)?)))
}

fn options(call: &ApiCall) -> Result<ListOptions, Value> {
    let labels = call.label_selector.as_deref().filter(|text| !text.is_empty());
    let fields = call.field_selector.as_deref().filter(|text| !text.is_empty());
    let labels = labels.map(|text| text.parse().map_err(|error| bad_request(&format!("{error}")))).transpose()?;
    let version = format!("{}/{}", call.group, call.version);
    let stored = |text: &str| text.parse::<FieldSelector>()?.renamed(&|field| versions::stored_field(&version, field));
    let fields = fields.map(|text| stored(text).map_err(|error| bad_request(&format!("{error}")))).transpose()?;
    let name_only = call.name.as_deref().filter(|_| fields.is_none());
    let fields = match name_only {
        Some(name) => Some(FieldSelector::exactly("metadata.name", name)),
        None => fields,
    };
    let resource_version = call.resource_version.as_deref().and_then(|text| text.parse().ok());
    let bookmarks = call.bookmarks.then(|| Duration::from_nanos(call.timeout.unwrap_or(0)));
    let exact = call.exact_version;
    let from_now = call.from_now;
    let initial_events = call.send_initial_events;
    let page = call.page.as_ref().map(|page| {
        let (namespace, name) = page.last_key();
        Box::new(Page { after: Key::new(namespace, name), limit: page.limit })
    });
    Ok(ListOptions { labels, fields, resource_version, exact, from_now, initial_events, bookmarks, page, unread: None })
}

fn delete_options(body: Option<&Value>) -> DeleteOptions {
    let Some(body) = body else { return DeleteOptions::default() };
    let preconditions = &body["preconditions"];
    DeleteOptions {
        grace: body["gracePeriodSeconds"].as_i64(),
        // What cannot be read matches no object.
        uid: preconditions["uid"].as_str().map(|text| Uid::parse(text).unwrap_or_default()),
        resource_version: preconditions["resourceVersion"].as_str().map(|text| text.parse().unwrap_or_default()),
        propagation: match body["propagationPolicy"].as_str() {
            Some("Orphan") => Some(Propagation::Orphan),
            Some("Background") => Some(Propagation::Background),
            Some("Foreground") => Some(Propagation::Foreground),
            _ => body["orphanDependents"]
                .as_bool()
                .map(|orphans| if orphans { Propagation::Orphan } else { Propagation::Background }),
        },
    }
}

/// The JSON of a refusal. The engine has a uid as a number; its message gets the text that the client has sent.
pub(super) fn refusal(status: &Status, call: &ApiCall) -> Value {
    let mut refusal = status.to_json();
    if let Some(text) = call.body.as_ref().and_then(|options| options["preconditions"]["uid"].as_str()) {
        let [read, sent] = [Uid::parse(text).unwrap_or_default().to_string(), text.to_owned()]
            .map(|it| format!("precondition ({it})"));
        refusal["message"] = status.message.replacen(&read, &sent, 1).into();
    }
    refusal
}

/// The JSON of a successful reply, in the version that was asked for.
pub(super) fn body(answer: &Answer, kind: Option<Kind>, call: &ApiCall) -> Value {
    if binds(call) {
        return json!({"apiVersion": "v1", "kind": "Status", "metadata": {}, "status": "Success", "code": 201});
    }
    if let (true, Answer::Object(object)) = (call.metadata_only, answer) {
        return Value::from_iter([("metadata", api_json::metadata(object.meta()))]);
    }
    let mut body = stored_body(answer, kind, call);
    let other = kind.and_then(|kind| other_version(call, kind)).filter(|_| !matches!(answer, Answer::Json(_)));
    if let Some(version) = other {
        for item in body.get_mut("items").and_then(Value::as_array_mut).into_iter().flatten() {
            versions::from_stored(&version, item);
        }
        match answer {
            Answer::Object(_) => versions::from_stored(&version, &mut body),
            _ => body["apiVersion"] = version.into(),
        }
    }
    body
}

fn stored_body(answer: &Answer, kind: Option<Kind>, call: &ApiCall) -> Value {
    match answer {
        Answer::Object(object) => api_json::with_managed_fields(object),
        Answer::List { resource_version, items } => {
            let (name, version) = kind.map_or(("", "v1"), |kind| (kind.name(), kind.api_version()));
            let page = call.page.clone().unwrap_or_default();
            let (items, metadata) = page.of(items, *resource_version, key_of);
            let mut list = json!({"apiVersion": version, "kind": format!("{name}List"), "metadata": metadata});
            list["items"] = items.iter().map(|item| api_json::with_managed_fields(item)).collect();
            list
        }
        Answer::Watching | Answer::Usage(_) => Value::Object(serde_json::Map::new()),
        Answer::Json(value) => (**value).clone(),
    }
}

fn key_of(object: &Arc<Object>) -> (&str, &str) {
    (&object.meta().namespace, &object.meta().name)
}

/// The bookmark event that ends the initial events of a watch.
pub(super) fn bookmark(resource_version: u64) -> Value {
    json!({"metadata": {
        "resourceVersion": resource_version.to_string(),
        "annotations": {"k8s.io/initial-events-end": "true"},
    }})
}

fn bad_request(message: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Status", "metadata": {}, "status": "Failure",
        "message": message, "reason": "BadRequest", "code": 400,
    })
}

/// An empty list for a kind that the simulator does not serve. No object of it can exist, so the list is correct in
/// namespaces of the user. In system namespaces a real cluster has some (such as the Service `kubernetes`), so there is
/// no answer for those.
pub(super) fn none_of(call: &ApiCall, kinds: &[Kind]) -> Option<Value> {
    let unserved = kind(call, kinds).is_none() && call.verb == ApiVerb::List;
    let namespace = call.namespace.as_deref()?;
    let own = namespace != "default" && !namespace.starts_with("kube-");
    (unserved && own)
        .then(|| json!({"apiVersion": "v1", "kind": "List", "metadata": {"resourceVersion": "0"}, "items": []}))
}

/// The fields in a request's body that have no effect in the simulator.
pub(super) fn ignored(call: &ApiCall) -> Option<Ignored> {
    let writes = matches!(call.verb, ApiVerb::Create | ApiVerb::Update | ApiVerb::Patch(_));
    let of_spec = matches!(call.subresource.as_deref(), None | Some("ephemeralcontainers" | "resize"));
    let body = call.body.as_ref().filter(|_| writes && !call.dry_run && of_spec)?;
    let name = call.name.as_deref().or_else(|| body["metadata"]["name"].as_str()).unwrap_or_default();
    let kind = Kind::EXTENSIONS.into_iter().find(|kind| kind.plural() == call.resource);
    let kind = kind.or_else(|| Kind::from_plural(&call.resource))?.name().to_lowercase();
    ignored::of(&call.resource, &format!("{kind}/{name}"), body)
}

/// The answer for a kind that a real cluster serves and the simulator does not.
fn not_simulated(call: &ApiCall) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Status", "metadata": {}, "status": "Failure", "code": 501,
        "message": format!("wavetank does not simulate {} yet", call.resource),
    })
}

fn unknown_path() -> Value {
    json!({
        "apiVersion": "v1", "kind": "Status", "metadata": {}, "status": "Failure", "reason": "NotFound", "code": 404,
        "message": "the server could not find the requested resource", "details": {},
    })
}

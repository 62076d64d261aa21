//! Conversion of kinds, keys, selectors and requests from a script's values.

use std::sync::Arc;

use rhai::{Dynamic, Map};
use serde_json::{Value, json};
use simulation::kinds::kind_of;
use wavetank_engine::client::connection::Call;
use wavetank_engine::objects::patch::PatchType;
use wavetank_engine::objects::selector::Selector;
use wavetank_engine::objects::{Key, Kind, ObjectReference, Uid};
use wavetank_engine::protocol::request::{Body, DeleteOptions, ListOptions, Patch, Propagation, Subresource, Verb};

use crate::convert::to_json;
use crate::errors::{Fallible, Problem, readable_type};
use crate::object::Object;

/// The kinds that a reconcile can name besides those that every cluster has.
pub struct Kinds {
    /// Those of its caches. They hide a built-in kind of the same name.
    pub cached: Vec<Kind>,
    /// Those that CustomResourceDefinitions had added when the controller was given.
    pub defined: Arc<[Kind]>,
}

/// For a custom kind that the controller does not know.
const DEFINE_FIRST: &str = "a custom kind must be defined before controller(…) is called";

/// A kind by any of its names.
pub fn kind(value: &Dynamic, known: &Kinds) -> Fallible<Kind> {
    let Ok(name) = value.clone().into_immutable_string() else {
        return Err(wrong("kind", "a string such as \"pods\"", value).into());
    };
    kind_of(&name, &known.cached).or_else(|_| kind_of(&name, &known.defined)).map_err(|error| {
        let mut problem = Problem::of(error);
        problem.hint.get_or_insert_with(|| DEFINE_FIRST.to_owned());
        problem.into()
    })
}

/// The kind of an object. Its `apiVersion`, if it has one, decides among kinds of the same name.
fn kind_of_object(json: &Value, known: &Kinds) -> Fallible<Kind> {
    let Some(name) = json["kind"].as_str().filter(|name| !name.is_empty()) else {
        return Err(Problem::new("the object has no `kind`")
            .hint("an object begins with #{ apiVersion: \"v1\", kind: \"ConfigMap\", metadata: … }")
            .into());
    };
    let group = json["apiVersion"].as_str().map(|version| version.split_once('/').map_or("", |(group, _)| group));

    let all = known.cached.iter().chain(&Kind::ALL).chain(&Kind::EXTENSIONS).chain(&*known.defined);
    let found = all.copied().filter(|kind| kind.name() == name).min_by_key(|kind| Some(kind.group()) != group);
    found.ok_or_else(|| Problem::new(format!("there is no kind `{name}`")).hint(DEFINE_FIRST).into())
}

/// The key of an object: `"default/web"`, `"web"` in the namespace of what is reconciled, or the object itself.
pub fn key(value: &Dynamic, kind: Kind, near: &Key) -> Fallible<Key> {
    if let Ok(text) = value.clone().into_immutable_string() {
        let last = text.rsplitn(3, '/').collect::<Vec<_>>();
        return Ok(match (last.as_slice(), kind.namespaced()) {
            ([name, namespace, ..], true) => Key::new(namespace, name),
            ([name, ..], true) if near.namespace.is_empty() => Key::new("default", name),
            ([name, ..], true) => Key::new(&near.namespace, name),
            ([name, ..], false) => Key::new("", name),
            ([], _) => Key::new("", ""),
        });
    }
    let json = content(value)?;
    let text = |field: &str| json["metadata"][field].as_str().unwrap_or_default().to_owned();
    match text("namespace") {
        namespace if kind.namespaced() && !namespace.is_empty() => Ok(Key::new(&namespace, &text("name"))),
        _ => key(&text("name").into(), kind, near),
    }
}

/// The JSON of an object or a map.
pub fn content(value: &Dynamic) -> Fallible<Value> {
    if let Some(object) = value.read_lock::<Object>() {
        return Ok(object.json().clone());
    }
    if !value.is_map() {
        return Err(wrong("object", "an object or a map", value).into());
    }
    to_json(value).map_err(|problem| Problem::new(format!("the object is not plain data: {problem}")).into())
}

/// Labels to select by: `"app=web,tier!=db"`, or a map of labels that must all be there.
pub fn labels(value: &Dynamic) -> Fallible<Selector> {
    let text = match value.read_lock::<Map>() {
        Some(map) => map.iter().map(|(label, value)| format!("{label}={value}")).collect::<Vec<_>>().join(","),
        None => match value.clone().into_immutable_string() {
            Ok(text) => text.to_string(),
            Err(_) => return Err(wrong("labels", "a string such as \"app=web\" or a map", value).into()),
        },
    };
    text.parse().map_err(|error| Problem::new(format!("the selector \"{text}\" cannot be read: {error}")).into())
}

/// Which objects a list is about: a namespace, or a map with `namespace`, `labels` and `fields`.
pub fn which(value: Option<&Dynamic>) -> Fallible<(String, ListOptions)> {
    let Some(value) = value else { return Ok((String::new(), ListOptions::default())) };
    let all = |namespace: String| if namespace == "*" { String::new() } else { namespace };
    if let Ok(namespace) = value.clone().into_immutable_string() {
        return Ok((all(namespace.to_string()), ListOptions::default()));
    }
    let Some(map) = value.read_lock::<Map>() else {
        return Err(wrong("selection", "a namespace or a map such as #{ labels: \"app=web\" }", value).into());
    };
    let mut namespace = String::new();
    let mut options = ListOptions::default();
    for (name, value) in map.iter() {
        match name.as_str() {
            "namespace" if value.is_array() || value.is_map() => {
                return Err(wrong("namespace", "a string", value).into());
            }
            "namespace" => namespace = all(value.to_string()),
            "labels" => options.labels = Some(labels(value)?),
            "fields" => {
                let text = value.to_string();
                let wrong = |error| Problem::new(format!("the field selector \"{text}\" cannot be read: {error}"));
                options.fields = Some(text.parse().map_err(|error| wrong(format!("{error}")))?);
            }
            other => {
                return Err(Problem::new(format!("a list cannot be selected by `{other}`"))
                    .hint("use `namespace`, `labels` or, for api.list(…), `fields`")
                    .into());
            }
        }
    }
    Ok((namespace, options))
}

/// A creation, or an update of an object or of its status.
pub fn write(verb: Verb, subresource: Subresource, object: &Dynamic, near: &Key, known: &Kinds) -> Fallible<Call> {
    let mut json = content(object)?;
    let kind = kind_of_object(&json, known)?;
    if json.get("apiVersion").is_none() {
        json["apiVersion"] = kind.api_version().into();
    }
    if kind.namespaced() && json["metadata"]["namespace"].as_str().is_none_or(str::is_empty) {
        let namespace = if near.namespace.is_empty() { "default" } else { &*near.namespace };
        if let Some(metadata) = json["metadata"].as_object_mut() {
            metadata.insert("namespace".into(), namespace.into());
        }
    }
    let text = |field: &str| json["metadata"][field].as_str().unwrap_or_default().to_owned();
    let namespace = if kind.namespaced() { text("namespace") } else { String::new() };
    let key = Key::new(&namespace, &text("name"));
    Ok(Call { verb, kind, subresource, key, body: Body::Json(Arc::new(json)) })
}

/// A patch; without a type a map is a merge patch, an array a JSON patch.
pub fn patch(kind: Kind, key: Key, patch: &Dynamic, options: Option<&Dynamic>) -> Fallible<Call> {
    let json = to_json(patch).map_err(|problem| Problem::new(format!("the patch is not plain data: {problem}")))?;
    let mut sort = if patch.is_array() { PatchType::Json } else { PatchType::Merge };
    let mut subresource = Subresource::None;
    if let Some(options) = options {
        let Some(options) = options.read_lock::<Map>() else {
            return Err(wrong("options", "a map such as #{ type: \"strategic\" }", options).into());
        };
        for (name, value) in options.iter() {
            match (name.as_str(), value.to_string().as_str()) {
                ("type", "merge") => sort = PatchType::Merge,
                ("type", "strategic") => sort = PatchType::StrategicMerge,
                ("type", "json") => sort = PatchType::Json,
                ("subresource", "status") => subresource = Subresource::Status,
                ("subresource", "scale") => subresource = Subresource::Scale,
                (other, value) => {
                    return Err(Problem::new(format!("a patch has no option `{other}: \"{value}\"`"))
                        .hint(
                            "`type` can be \"merge\", \"strategic\" or \"json\", and `subresource` can be \"status\" \
                             or \"scale\"",
                        )
                        .into());
                }
            }
        }
    }
    Ok(Call::patch(kind, key, Patch::Json(sort, Arc::new(json))).of(subresource))
}

/// How to delete: `grace` in seconds, `propagation`, `uid`, `resource_version`.
pub fn deletion(options: Option<&Dynamic>) -> Fallible<DeleteOptions> {
    let mut out = DeleteOptions::default();
    let Some(options) = options else { return Ok(out) };
    let Some(options) = options.read_lock::<Map>() else {
        return Err(wrong("options", "a map such as #{ grace: 0 }", options).into());
    };
    for (name, value) in options.iter() {
        let text = value.to_string();
        match (name.as_str(), text.as_str()) {
            ("grace", _) => out.grace = Some(value.as_int().map_err(|_| wrong("grace", "whole seconds", value))?),
            ("propagation", "Foreground") => out.propagation = Some(Propagation::Foreground),
            ("propagation", "Background") => out.propagation = Some(Propagation::Background),
            ("propagation", "Orphan") => out.propagation = Some(Propagation::Orphan),
            ("uid" | "resource_version", _) if value.is_unit() => {}
            // A precondition that cannot be read matches no object.
            ("uid", uid) => out.uid = Some(Uid::parse(uid).unwrap_or_default()),
            ("resource_version", version) => out.resource_version = Some(version.parse().unwrap_or_default()),
            (other, value) => {
                return Err(Problem::new(format!("a deletion has no option `{other}: {value}`"))
                    .hint("it takes `grace`, `propagation` (\"Foreground\", \"Background\", \"Orphan\"), `uid` and `resource_version`")
                    .into());
            }
        }
    }
    Ok(out)
}

/// A reference to the object of an event.
pub fn reference(object: &Dynamic, known: &Kinds) -> Fallible<ObjectReference> {
    let json = content(object)?;
    let kind = kind_of_object(&json, known)?;
    let text = |field: &str| json["metadata"][field].as_str().unwrap_or_default();
    Ok(ObjectReference {
        kind,
        namespace: text("namespace").into(),
        name: text("name").into(),
        uid: Uid::parse(text("uid")).unwrap_or_default(),
        resource_version: text("resourceVersion").parse().unwrap_or(0),
        field_path: None,
    })
}

/// An entry of `metadata.ownerReferences` that makes an object the controller of another.
pub fn owner_reference(object: &Dynamic) -> Fallible<Value> {
    let json = content(object)?;
    let metadata = &json["metadata"];
    Ok(json!({
        "apiVersion": json["apiVersion"], "kind": json["kind"], "name": metadata["name"], "uid": metadata["uid"],
        "controller": true, "blockOwnerDeletion": true,
    }))
}

/// The problem of a value of the wrong type.
pub fn wrong(what: &str, wanted: &str, found: &Dynamic) -> Problem {
    Problem::new(format!("the {what} must be {wanted}, not {}", readable_type(found.type_name())))
}

//! `kubectl create configmap`, `serviceaccount` and `token`, and the data flags of ConfigMaps and Secrets.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/create/{create_configmap,create_serviceaccount,
//! create_token}.go, pkg/cmd/util/env_file.go, pkg/util/hash.

use api::json::text;
use api::resources::Resource;
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use super::super::ApiCall;
use super::super::ApiVerb;
use super::super::errors::Failure;
use super::super::flags::{Args, Flag, Takes};
use super::super::replay::{Session, Step, attempt};
use super::{generated, name_argument};

pub(crate) const DATA_FLAGS: &[Flag] = &[
    ("from-literal", ' ', Takes::Array),
    ("from-file", ' ', Takes::List),
    ("from-env-file", ' ', Takes::List),
    ("append-hash", ' ', Takes::Bool),
    ("type", ' ', Takes::Text),
];

/// `kubectl create serviceaccount NAME`
pub(crate) fn service_account(session: &mut Session, args: &Args) -> Step<()> {
    let object = json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name_argument(args)?}});
    generated(session, args, &Resource::SERVICEACCOUNTS, object, "failed to create serviceaccount:")
}

/// `kubectl create configmap NAME`
pub(crate) fn config_map(session: &mut Session, args: &Args) -> Step<()> {
    let name = name_argument(args)?;
    let data = data(session, args)?;
    let mut object = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}});
    for (key, value) in data {
        match str::from_utf8(&value) {
            Ok(text) => object["data"][key] = text.into(),
            Err(_) => object["binaryData"][key] = BASE64_STANDARD.encode(&value).into(),
        }
    }
    append_hash(args, &mut object);
    generated(session, args, &Resource::CONFIGMAPS, object, "failed to create configmap:")
}

/// With `--append-hash`, ends the name of a ConfigMap or Secret with a hash of its content.
pub(super) fn append_hash(args: &Args, object: &mut Value) {
    if !args.bool("append-hash") {
        return;
    }
    let name = api::json::name(object);
    let mut content =
        json!({"kind": text(object, "/kind"), "name": name, "data": object.get("data").unwrap_or(&json!({}))});
    if let Some(binary) = object.get("binaryData") {
        content["binaryData"] = binary.clone();
    }
    if content["kind"] == "Secret" {
        content["type"] = text(object, "/type").into();
    }
    object["metadata"]["name"] = format!("{name}-{}", crate::content_hash::suffix(&content)).into();
}

/// The keys and values given with flags, in their order.
pub(super) fn data(session: &Session, args: &Args) -> Result<Vec<(String, Vec<u8>)>, Failure> {
    if args.has("from-env-file") && (args.has("from-file") || args.has("from-literal")) {
        return Err(Failure::message("from-env-file cannot be combined with from-file or from-literal"));
    }
    let mut data = Vec::new();
    let failed = |path: &str, why: String| Failure::message(format!("error reading {path}: {why}"));
    let read = |path: &str| session.files.bytes(path).map_err(|why| failed(path, why));
    for path in args.list("from-file") {
        if let Some(names) = session.files.list(&path) {
            for name in names {
                let content = read(&format!("{}/{name}", path.trim_end_matches('/')))?;
                add(&mut data, &name, content)?;
            }
            continue;
        }
        let (key, path) = match path.split_once('=') {
            Some((key, path)) => (key.to_string(), path.to_string()),
            None => (path.rsplit('/').next().unwrap_or(&path).to_string(), path.clone()),
        };
        add(&mut data, &key, read(&path)?)?;
    }
    for path in args.list("from-env-file") {
        let text = session.files.read(&path).map_err(|why| failed(&path, why))?;
        for line in text.lines().map(str::trim_start) {
            if !line.is_empty() && !line.starts_with('#') {
                let (key, value) = line.split_once('=').unwrap_or((line, ""));
                add(&mut data, key, value.into())?;
            }
        }
    }
    for literal in args.list("from-literal") {
        let Some((key, value)) = literal.split_once('=').filter(|(key, _)| !key.is_empty()) else {
            return Err(Failure::message(format!("invalid literal source {literal}, expected key=value")));
        };
        add(&mut data, key, value.into())?;
    }
    Ok(data)
}

fn add(data: &mut Vec<(String, Vec<u8>)>, key: &str, value: Vec<u8>) -> Result<(), Failure> {
    if data.iter().any(|(known, _)| known == key) {
        return Err(Failure::message(format!(
            "cannot add key \"{key}\", another key by that name already exists in Data"
        )));
    }
    data.push((key.into(), value));
    Ok(())
}

pub(crate) const TOKEN_FLAGS: &[Flag] = &[
    ("audience", ' ', Takes::Array),
    ("duration", ' ', Takes::Duration),
    ("bound-object-kind", ' ', Takes::Text),
    ("bound-object-name", ' ', Takes::Text),
    ("bound-object-uid", ' ', Takes::Text),
];

/// `kubectl create token SERVICEACCOUNT`
pub(crate) fn token(session: &mut Session, args: &Args) -> Step<()> {
    let name = name_argument(args)?.to_string();
    let mut spec = json!({});
    if args.has("audience") {
        spec["audiences"] = json!(args.list("audience"));
    }
    if let Some(duration) = args.duration("duration").filter(|d| *d > 0) {
        spec["expirationSeconds"] = (duration / 1_000_000_000).into();
    }
    let [kind, bound, uid] = ["bound-object-kind", "bound-object-name", "bound-object-uid"].map(|flag| args.text(flag));
    let wrong = match (kind, bound, uid) {
        ("", "", "") => None,
        ("", "", _) => Some("--bound-object-uid can only be set if --bound-object-kind is provided"),
        ("", ..) => Some("--bound-object-name can only be set if --bound-object-kind is provided"),
        ("Node" | "Pod" | "Secret", "", _) => {
            Some("--bound-object-name is required if --bound-object-kind is provided")
        }
        ("Node" | "Pod" | "Secret", ..) => {
            spec["boundObjectRef"] = json!({"apiVersion": "v1", "kind": kind, "name": bound, "uid": uid});
            None
        }
        _ => Some("supported --bound-object-kind values are Node, Pod, Secret"),
    };
    if let Some(wrong) = wrong {
        return Err(Failure::message(wrong).into());
    }
    let namespace = session.globals.namespace().to_string();
    let call = ApiCall {
        name: Some(name),
        subresource: Some("token".into()),
        body: Some(json!({"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "metadata": {},
            "spec": spec})),
        ..Resource::SERVICEACCOUNTS.call(ApiVerb::Create, Some(&namespace))
    };
    let answer = attempt(session.call(call))?.map_err(|failure| failure.wrap("failed to create token"))?;
    match text(answer, "/status/token") {
        "" => Err(Failure::message("failed to create token: no token in server response").into()),
        token => {
            session.print_line(token);
            Ok(())
        }
    }
}

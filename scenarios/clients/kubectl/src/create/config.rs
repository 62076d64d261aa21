//! `kubectl create configmap`, `serviceaccount` and `token`, and the data flags of ConfigMaps and Secrets.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/create/{create_configmap,create_serviceaccount,
//! create_token}.go, pkg/cmd/util/env_file.go, pkg/util/hash.

use api::json::text;
use api::resources::Resource;
use base64::prelude::{BASE64_STANDARD, Engine};
use go::strconv::quote;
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
];

/// `kubectl create serviceaccount NAME`
pub(crate) fn service_account(session: &mut Session, args: &Args) -> Step<()> {
    let object = json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name_argument(args)?}});
    generated(session, args, &Resource::SERVICEACCOUNTS, object, "failed to create serviceaccount:")
}

/// `kubectl create configmap NAME`
pub(crate) fn config_map(session: &mut Session, args: &Args) -> Step<()> {
    let name = name_argument(args)?;
    let data = data(session, args, Holder::ConfigMap(name))?;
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

/// The object that gets the data, which errors name.
#[derive(Clone, Copy)]
pub(super) enum Holder<'a> {
    ConfigMap(&'a str),
    Secret,
}

/// The keys and values given with flags, in their order.
pub(super) fn data(session: &Session, args: &Args, holder: Holder) -> Result<Vec<(String, Vec<u8>)>, Failure> {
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
                add(&mut data, holder, &name, content)?;
            }
            continue;
        }
        let (key, path) = match path.split_once('=') {
            Some((_, path)) if path.contains('=') => {
                return Err(Failure::message("key names or file paths cannot contain '='"));
            }
            Some(("", path)) => return Err(Failure::message(format!("key name for file path {path} missing"))),
            Some((key, "")) => return Err(Failure::message(format!("file path for key name {key} missing"))),
            Some((_, path)) if session.files.list(path).is_some() => {
                return Err(Failure::message("cannot give a key name for a directory path"));
            }
            Some((key, path)) => (key.to_string(), path.to_string()),
            None => (path.rsplit('/').next().unwrap_or(&path).to_string(), path.clone()),
        };
        add(&mut data, holder, &key, read(&path)?)?;
    }
    for path in args.list("from-env-file") {
        let text = session.files.read(&path).map_err(|why| failed(&path, why))?;
        for line in text.lines().map(str::trim_start) {
            if !line.is_empty() && !line.starts_with('#') {
                let (key, value) = line.split_once('=').unwrap_or((line, ""));
                check_variable_name(key)?;
                add(&mut data, holder, key, value.into())?;
            }
        }
    }
    for literal in args.list("from-literal") {
        let Some((key, value)) = literal.split_once('=').filter(|(key, _)| !key.is_empty()) else {
            return Err(Failure::message(format!("invalid literal source {literal}, expected key=value")));
        };
        add(&mut data, holder, key, value.into())?;
    }
    Ok(data)
}

/// The strict rule, which kubectl keeps although the API server accepts more.
pub(crate) fn check_variable_name(name: &str) -> Result<(), Failure> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
    if name.chars().all(is_allowed) && name.starts_with(|c: char| !c.is_ascii_digit()) {
        return Ok(());
    }
    Err(Failure::message(format!(
        "{} is not a valid key name: a valid environment variable name must consist of alphabetic characters, digits, \
         '_', '-', or '.', and must not start with a digit (e.g. 'my.env-name',  or 'MY_ENV.NAME',  or 'MyEnvName1', \
         regex used for validation is '[-._a-zA-Z][-._a-zA-Z0-9]*')",
        quote(name)
    )))
}

fn add(data: &mut Vec<(String, Vec<u8>)>, holder: Holder, key: &str, value: Vec<u8>) -> Result<(), Failure> {
    let errors = manifests::names::config_key(key);
    if !errors.is_empty() {
        let key = quote(key);
        return Err(Failure::Message(match holder {
            Holder::ConfigMap(_) => format!("{key} is not a valid key name for a ConfigMap: {}", errors.join(",")),
            Holder::Secret => format!("{key} is not valid key name for a Secret {}", errors.join(";")),
        }));
    }
    if let Some((_, known)) = data.iter().find(|(known, _)| known == key) {
        let why = "another key by that name already exists";
        let field = if str::from_utf8(known).is_ok() { "Data" } else { "BinaryData" };
        return Err(Failure::Message(match holder {
            Holder::ConfigMap(name) => format!("cannot add key \"{key}\", {why} in {field} for ConfigMap \"{name}\""),
            Holder::Secret => format!("cannot add key {key}, {why}"),
        }));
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

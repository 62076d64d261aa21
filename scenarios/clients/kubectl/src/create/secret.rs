//! `kubectl create secret generic`, `docker-registry` and `tls`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/create/create_secret{,_docker,_tls}.go.
//! Left out, in the limits as "`create secret tls` compares": the refusal of PEM blocks that cannot be read.

use api::resources::Resource;
use base64::prelude::{BASE64_STANDARD, Engine};
use certificates::{Certificate, PrivateKey};
use serde_json::{Value, json};

use super::super::errors::Failure;
use super::super::flags::{Args, Flag, Takes};
use super::super::replay::{Session, Step};
use super::config::{self, Holder};
use super::{generated, name_argument};

fn secret(session: &mut Session, args: &Args, kind: &str, data: Vec<(String, Vec<u8>)>) -> Step<()> {
    let mut object = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name_argument(args)?}});
    for (key, value) in data {
        object["data"][key] = BASE64_STANDARD.encode(value).into();
    }
    if !kind.is_empty() {
        object["type"] = kind.into();
    }
    config::append_hash(args, &mut object);
    generated(session, args, &Resource::SECRETS, object, "failed to create secret")
}

pub(crate) const GENERIC_FLAGS: &[Flag] = &[("type", ' ', Takes::Text)];

/// `kubectl create secret generic NAME`
pub(crate) fn generic(session: &mut Session, args: &Args) -> Step<()> {
    name_argument(args)?;
    let data = config::data(session, args, Holder::Secret)?;
    secret(session, args, args.text("type"), data)
}

pub(crate) const DOCKER_FLAGS: &[Flag] = &[
    ("docker-username", ' ', Takes::Text),
    ("docker-password", ' ', Takes::Text),
    ("docker-email", ' ', Takes::Text),
    ("docker-server", ' ', Takes::Text),
    ("from-file", ' ', Takes::List),
    ("append-hash", ' ', Takes::Bool),
];

/// `kubectl create secret docker-registry NAME`
pub(crate) fn docker_registry(session: &mut Session, args: &Args) -> Step<()> {
    const KEY: &str = ".dockerconfigjson";
    name_argument(args)?;
    let kind = "kubernetes.io/dockerconfigjson";
    if args.has("from-file") {
        let mut data = config::data(session, args, Holder::Secret)?;
        if let [(key, _)] = data.as_mut_slice() {
            *key = KEY.into();
        }
        return secret(session, args, kind, data);
    }
    let server = args.text_or("docker-server", "https://index.docker.io/v1/");
    let user = args.text("docker-username");
    let password = args.text("docker-password");
    if user.is_empty() || password.is_empty() || server.is_empty() {
        return Err(Failure::message(
            "either --from-file or the combination of --docker-username, --docker-password and --docker-server is \
             required",
        )
        .into());
    }
    let quoted = |text: &str| Value::String(text.into()).to_string();
    let mut entry = format!("\"username\":{},\"password\":{}", quoted(user), quoted(password));
    if let Some(email) = args.given("docker-email") {
        entry.push_str(&format!(",\"email\":{}", quoted(&email)));
    }
    let auth = BASE64_STANDARD.encode(format!("{user}:{password}").as_bytes());
    let content = format!("{{\"auths\":{{{}:{{{entry},\"auth\":\"{auth}\"}}}}}}", quoted(server));
    secret(session, args, kind, vec![(KEY.into(), content.into())])
}

pub(crate) const TLS_FLAGS: &[Flag] =
    &[("cert", ' ', Takes::Text), ("key", ' ', Takes::Text), ("append-hash", ' ', Takes::Bool)];

/// `kubectl create secret tls NAME --cert=… --key=…`
pub(crate) fn tls(session: &mut Session, args: &Args) -> Step<()> {
    name_argument(args)?;
    if args.text("key").is_empty() || args.text("cert").is_empty() {
        return Err(Failure::message("key and cert must be specified").into());
    }
    let read = |flag: &str| {
        let path = args.text(flag);
        let content = session.files.read_unchanged(path);
        content.map_err(|why| Failure::message(format!("Cannot read file {path}, open {path}: {why}")))
    };
    let certificate = read("cert")?;
    let key = read("key")?;
    for (input, text) in [("certificate", &certificate), ("key", &key)] {
        if !text.contains("-----BEGIN ") {
            return Err(Failure::message(format!("tls: failed to find any PEM data in {input} input")).into());
        }
    }
    if let Some(certificate) = Certificate::from_pem(&certificate)
        && PrivateKey::from_pem(&key).is_some_and(|key| key.public() != certificate.public_key())
    {
        return Err(Failure::message("tls: private key does not match public key").into());
    }

    let data = vec![("tls.crt".into(), certificate.into()), ("tls.key".into(), key.into())];
    secret(session, args, "kubernetes.io/tls", data)
}

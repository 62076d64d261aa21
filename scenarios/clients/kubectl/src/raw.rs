//! `--raw`: a request to a path of the API server, whose answer is printed as it is.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/rawhttp/raw.go.

use serde_json::Value;

use super::errors::Failure;
use super::flags::Args;
use super::replay::{Session, Step};
use super::{ApiCall, ApiVerb};

/// `kubectl get --raw PATH`
pub(crate) fn get(session: &mut Session, path: &str) -> Step<()> {
    request(session, ApiVerb::Get, path, None)
}

/// `--raw` of create, replace and delete: POST, PUT and DELETE with the content of a file.
pub(crate) fn send(session: &mut Session, args: &Args, verb: ApiVerb) -> Step<()> {
    let content = match args.list("filename").as_slice() {
        [] if verb == ApiVerb::Delete => String::new(),
        [path] if path == "-" => session.process().stdin.clone().unwrap_or_default(),
        [path] => {
            let read = session.files.read(path);
            read.map_err(|why| Failure::message(format!("open {path}: {why}")))?
        }
        _ => return Err(Failure::message("--raw can only use a single local file or stdin").into()),
    };
    request(session, verb, args.text("raw"), Some(content.into()))
}

fn request(session: &mut Session, verb: ApiVerb, path: &str, body: Option<Value>) -> Step<()> {
    if !path.starts_with('/') {
        let text = format!("--raw must be a valid URL path: parse \"{path}\": invalid URI for request");
        return Err(Failure::message(text).into());
    }
    let answer = session.call(ApiCall { verb, raw: Some(path.into()), body, ..ApiCall::default() })?;
    session.print(answer.as_str().unwrap_or_default());
    Ok(())
}

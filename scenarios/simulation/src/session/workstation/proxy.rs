//! Replies to HTTP requests that kubectl has sent to the API server, through `kubectl proxy` or directly.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/proxy/proxy_server.go (responder),
//! staging/src/k8s.io/apimachinery/pkg/apis/meta/v1/types.go (StatusReason).

use std::net::Ipv4Addr;

use serde_json::{Value, json};
use wavetank_engine::container::{HttpReply, HttpRequest, NetError, Reply};
use wavetank_engine::objects::Kind;

use crate::session::Session;

impl Session {
    /// The address and the request that `/api/v1/namespaces/NAMESPACE/pods/NAME:PORT/proxy/PATH` leads to, also for
    /// Services. It does not pass the API server, so no roles are checked.
    pub(super) fn behind_proxy(&self, http: &HttpRequest) -> Option<(Ipv4Addr, HttpRequest)> {
        let parts: Vec<&str> = http.path.strip_prefix("/api/v1/namespaces/")?.splitn(5, '/').collect();
        let [namespace, resource, target, "proxy", rest @ ..] = parts.as_slice() else { return None };
        let (kind, address, ports, number) = match *resource {
            "pods" => (Kind::Pod, "/status/podIP", "/spec/containers/0/ports", "containerPort"),
            "services" => (Kind::Service, "/spec/clusterIP", "/spec/ports", "port"),
            _ => return None,
        };
        let (tls, target) = match target.splitn(3, ':').collect::<Vec<_>>()[..] {
            [scheme, name, port] => (scheme == "https", (name, port)),
            [name, port] => (false, (name, port)),
            _ => (false, (*target, "")),
        };
        let is_meant = |it: &Value| it["metadata"]["name"] == target.0 && it["metadata"]["namespace"] == *namespace;
        let object = self.listed(kind).into_iter().find(is_meant)?;
        let mut ports = object.pointer(ports).and_then(Value::as_array).into_iter().flatten();
        let named = ports.find(|port| target.1.is_empty() || port["name"] == target.1);
        let port = target.1.parse().ok().or_else(|| u16::try_from(named?[number].as_u64()?).ok()).unwrap_or(80);
        let host = object.pointer(address)?.as_str()?.to_owned();
        let path = format!("/{}", rest.concat());
        Some((host.parse().ok()?, HttpRequest { host, port, path, tls, ..http.clone() }))
    }
}

/// The reply for what kubectl has printed. Without an answer from the API server, `kubectl proxy` replies with the
/// error; a direct connection is refused.
pub(super) fn reply(code: i32, stdout: String, stderr: &str, proxied: bool) -> Reply {
    let error = stderr.trim();
    let (status, body) = match (code, failure(error)) {
        (0, _) => (200, indented(stdout)),
        (_, Some(failure)) => failure,
        (_, None) if proxied => (500, format!("{error}\n")),
        (_, None) => return Reply::Failed(NetError::Refused),
    };
    let kind = if body.starts_with('{') { "application/json" } else { "text/plain; charset=utf-8" };
    let headers = vec![("Content-Type".to_owned(), kind.to_owned())];
    Reply::Http(HttpReply { status, headers, body: body.into_bytes(), address: "127.0.0.1".to_owned() })
}

/// The HTTP status and the Status object for an error of the API server.
fn failure(error: &str) -> Option<(u16, String)> {
    let error = error.strip_prefix("Error from server")?;
    let (reason, message) = match error.strip_prefix(" (").and_then(|error| error.split_once("): ")) {
        Some(parts) => parts,
        None => ("InternalError", error.strip_prefix(": ")?),
    };
    let status = match reason {
        "BadRequest" => 400,
        "Unauthorized" => 401,
        "NotFound" => 404,
        "MethodNotAllowed" => 405,
        "AlreadyExists" | "Conflict" => 409,
        "Expired" | "Gone" => 410,
        "Invalid" => 422,
        "TooManyRequests" => 429,
        "InternalError" => 500,
        "ServiceUnavailable" => 503,
        "Timeout" => 504,
        _ => 403,
    };
    let body = json!({
        "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure", "message": message, "reason": reason,
        "code": status,
    });
    Some((status, serde_json::to_string_pretty(&body).unwrap_or_default() + "\n"))
}

/// JSON as the API server writes it for curl and browsers.
fn indented(text: String) -> String {
    let value: Option<Value> = serde_json::from_str(&text).ok();
    value.and_then(|value| serde_json::to_string_pretty(&value).ok()).unwrap_or(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_keep_their_status_and_reason() {
        let reply = |error: &str, proxied| match reply(1, String::new(), error, proxied) {
            Reply::Http(reply) => (reply.status, String::from_utf8(reply.body).expect("text")),
            other => (0, format!("{other:?}")),
        };
        let (status, body) = reply("Error from server (AlreadyExists): namespaces \"a\" already exists\n", false);
        let body: Value = serde_json::from_str(&body).expect("JSON");
        assert_eq!((status, &body["code"], &body["reason"]), (409, &json!(409), &json!("AlreadyExists")));
        assert_eq!(body["message"], "namespaces \"a\" already exists");

        let down = "The connection to the server 127.0.0.1:6443 was refused - did you specify the right host or port?";
        assert_eq!(reply(down, true), (500, format!("{down}\n")));
        assert_eq!(reply(down, false), (0, "Failed(Refused)".to_owned()));
    }
}

//! Replies to HTTP requests that kubectl has sent to the API server, through `kubectl proxy` or directly.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/proxy/proxy_server.go (responder),
//! staging/src/k8s.io/apimachinery/pkg/apis/meta/v1/types.go (StatusReason).

use serde_json::{Value, json};
use wavetank_engine::container::{HttpReply, NetError, Reply};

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

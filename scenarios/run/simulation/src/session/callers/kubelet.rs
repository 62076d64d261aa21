//! The HTTPS port of a kubelet. As kubeadm configures it, it refuses anonymous clients, and asks the API server whether
//! the others may use a subresource of its node.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/server/{server,auth}.go.
//! Left out, with an error: all paths but `/healthz` and `/pods`.
//! Left out, in the limits as "does not cache": the kubelet's reviews as requests, and their cache.

use api::identity;
use serde_json::{Value, json};
use wavetank_engine::World;
use wavetank_engine::container::{HttpReply, HttpRequest};
use wavetank_engine::objects::{Kind, json as api_json};
use wavetank_engine::protocol::user::User;

use super::super::dial;

pub(super) const PORT: u16 = 10_250;

/// The reply to a client that has connected by itself, with the credentials of this user.
pub(super) fn reply(world: &World, node: u32, request: &HttpRequest, user: &str) -> HttpReply {
    if !request.tls {
        return plain(400, "Client sent an HTTP request to an HTTPS server.\n");
    }
    if let Some(refusal) = refusal(world, node, request, &User::parse(user)) {
        return refusal;
    }

    let page = page(world, &world.setup().nodes[node as usize].name, &request.path);
    page.unwrap_or_else(|status| plain(501, &format!("{}\n", status["message"].as_str().unwrap_or_default())))
}

fn refusal(world: &World, node: u32, request: &HttpRequest, user: &User) -> Option<HttpReply> {
    if user.name == identity::ANONYMOUS {
        return Some(plain(401, "Unauthorized"));
    }

    let verb = match request.method.as_str() {
        "GET" => "get",
        "POST" => "create",
        "PUT" => "update",
        "PATCH" => "patch",
        "DELETE" => "delete",
        _ => "",
    };
    let asked = format!("user={}, verb={verb}, resource=nodes", user.name);
    let parts = subresources(&request.path);
    for part in parts {
        match world.review_for_kubelet(node, user, verb, part) {
            Some(Ok(true)) => return None,
            Some(Ok(false)) => {}
            // Unlike a token, a certificate is checked without the API server.
            None if user.claims.is_none() && !user.name.is_empty() => {
                return Some(plain(500, &format!("Authorization error ({asked}, subresource={part})")));
            }
            Some(Err(_)) | None => return Some(plain(401, "Unauthorized")),
        }
    }
    Some(plain(403, &format!("Forbidden ({asked}, subresource(s)=[{}])\n", parts.join(" "))))
}

/// The subresources of a node of which each opens a path.
fn subresources(target: &str) -> &'static [&'static str] {
    match first_step(target) {
        "pods" | "runningpods" => &["pods", "proxy"],
        "healthz" => &["healthz", "proxy"],
        "configz" => &["configz", "proxy"],
        "flagz" => &["configz"],
        "checkpoint" => &["checkpoint"],
        "logs" => &["log"],
        "metrics" => &["metrics"],
        "stats" => &["stats"],
        "statusz" => &["statusz"],
        _ => &["proxy"],
    }
}

/// What an authorized client gets. The error is a `Status`, for a path that is not simulated.
pub(super) fn page(world: &World, node: &str, target: &str) -> Result<HttpReply, Value> {
    match first_step(target) {
        "healthz" => Ok(plain(200, "ok")),
        "pods" => {
            let mut pods = world.objects(Kind::Pod);
            pods.retain(|pod| pod.as_pod().is_some_and(|pod| pod.node.as_deref() == Some(node)));
            let items: Vec<Value> = pods.iter().map(|pod| api_json::to_json(pod)).collect();
            let list = json!({"kind": "PodList", "apiVersion": "v1", "metadata": {}, "items": items});
            Ok(typed(200, "application/json", &list.to_string()))
        }
        "attach" | "checkpoint" | "configz" | "containerLogs" | "debug" | "exec" | "flagz" | "logs" | "metrics"
        | "portForward" | "run" | "runningpods" | "stats" | "statusz" => {
            Err(dial::status("", &format!("wavetank does not simulate /{} of a kubelet", path(target)), 501))
        }
        _ => Ok(plain(404, "404 page not found\n")),
    }
}

fn path(target: &str) -> &str {
    target.split('?').next().unwrap_or_default().trim_matches('/')
}

fn first_step(target: &str) -> &str {
    path(target).split('/').next().unwrap_or_default()
}

fn plain(status: u16, body: &str) -> HttpReply {
    typed(status, "text/plain; charset=utf-8", body)
}

fn typed(status: u16, content_type: &str, body: &str) -> HttpReply {
    let headers = vec![("Content-Type".to_owned(), content_type.to_owned())];
    HttpReply { status, headers, body: body.into(), address: String::new() }
}

//! The ingress controller of ingress-nginx: sends requests to the Services that Ingresses name.
//!
//! Which Service that is, the cluster says, see [`Request::Ingress`]. Models: kubernetes/ingress-nginx
//! internal/ingress/controller, rootfs/etc/nginx/template/nginx.tmpl.
//! Left out, with the assumption `field`: annotations, which also turn on caches; TLS certificates.

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Map, Value, json};

use super::in_cluster::{ApiError, InCluster};
use super::server::{Answer, Server, Serving, Start, date, path, typed};
use crate::tools::date::stamp;
use crate::tools::replay::{Replay, Replayed, Stop};
use crate::{HttpReply, HttpRequest, Program, Reply, Request, Signal, System};
use kernel::Duration;

/// Ports for requests, for the admission webhook, and for probes.
const PORTS: [u16; 4] = [80, 443, 8443, 10_254];
/// Longest time for a reply. – nginx: proxy_read_timeout 60 s
const PROXY_READ_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) fn program() -> Box<dyn Program> {
    Serving::<Controller>::program()
}

#[derive(Clone, Debug)]
struct Controller;

impl Server for Controller {
    fn start(_: &mut System<'_>) -> Result<(Self, Start), i32> {
        Ok((Controller, Start { ports: PORTS.to_vec(), after: Duration::from_millis(500), ..Start::default() }))
    }

    fn speaks_tls(&self, port: u16) -> Option<bool> {
        // The answer for the HTTPS ports is left open, because they also accept clients that name no scheme.
        matches!(port, 80 | 10_254).then_some(false)
    }

    fn reply(&mut self, system: &mut System<'_>, request: &HttpRequest) -> Answer {
        match (request.port, path(request)) {
            (10_254, "/healthz") => Answer::Reply(typed(200, "text/plain; charset=utf-8", "ok")),
            (10_254 | 8443, _) => Answer::Reply(page(system, 404)),
            _ => Answer::Ask(Request::Ingress(request.clone()), PROXY_READ_TIMEOUT),
        }
    }

    fn forwarded(&mut self, system: &mut System<'_>, _: &HttpRequest, reply: Reply) -> HttpReply {
        match reply {
            Reply::Http(reply) => reply,
            // No Ingress fits.
            Reply::Failed(crate::NetError::NotFound) => page(system, 404),
            Reply::Failed(crate::NetError::TimedOut) => page(system, 504),
            Reply::Failed(crate::NetError::NotTls) => page(system, 502),
            _ => page(system, 503),
        }
    }

    fn signal(&mut self, _: &mut System<'_>, _: Signal) -> Option<i32> {
        Some(0)
    }
}

/// `kube-webhook-certgen create`: stores a certificate for the admission webhook in a Secret, unless that exists.
/// `patch` names it in the webhook's configuration, which has no effect here.
pub(super) fn certificate_generator() -> Box<dyn Program> {
    Replayed::program(generate_certificate)
}

fn generate_certificate(replay: &mut Replay<'_, '_>) -> Result<i32, Stop> {
    let args = replay.system.argv();
    let (Some("create"), Some(name)) = (args.get(1).map(String::as_str), flag(&args, "secret-name")) else {
        return Ok(0);
    };
    let own = match InCluster::of(replay.system) {
        Ok(own) => own,
        Err(error) => return Ok(end(replay, "error building kubernetes config", Some(&error))),
    };
    let namespace = flag(&args, "namespace").unwrap_or_else(|| "default".to_owned());
    let secrets = format!("/api/v1/namespaces/{namespace}/secrets");
    match own.ask(replay, &format!("{secrets}/{name}"), None)? {
        Ok(_) => return Ok(end(replay, "secret already exists", None)),
        Err(ApiError::Refused(404, _)) => {}
        Err(error) => return Ok(end(replay, "error getting secret", Some(&error))),
    }
    let key = |part: &str| flag(&args, &format!("{part}-name")).unwrap_or_else(|| part.to_owned());
    let data: Map<String, Value> =
        ["ca", "cert", "key"].into_iter().map(|part| (key(part), BASE64_STANDARD.encode("simulated").into())).collect();
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": data});
    Ok(match own.ask(replay, &secrets, Some(&secret))? {
        Ok(_) => end(replay, "creating new secret", None),
        Err(error) => end(replay, "failed creating secret", Some(&error)),
    })
}

/// The value of `--name=value` or `--name value`.
fn flag(args: &[String], name: &str) -> Option<String> {
    args.iter().enumerate().find_map(|(at, arg)| match arg.strip_prefix("--")?.strip_prefix(name)? {
        "" => args.get(at + 1).cloned(),
        rest => rest.strip_prefix('=').map(str::to_owned),
    })
}

/// Logs the last line of the generator, and returns its exit code.
fn end(replay: &mut Replay<'_, '_>, message: &str, error: Option<&ApiError>) -> i32 {
    let mut line = json!({"level": "info", "msg": message, "time": stamp(replay.clock(), "%Y-%m-%dT%H:%M:%SZ")});
    if let Some(error) = error {
        (line["level"], line["err"]) = ("fatal".into(), error.to_string().into());
    }
    replay.print_error(format!("{line}\n"));
    i32::from(error.is_some())
}

/// Whether the controller has replied in place of a pod that did not.
pub(crate) fn is_own_failure(reply: &HttpReply) -> bool {
    let own = undated_page(reply.status);
    // A reply to HEAD has no body.
    matches!(reply.status, 503 | 504)
        && (reply.body.is_empty() || reply.body == own.body)
        && own.headers.iter().all(|header| reply.headers.contains(header))
}

/// A page of nginx for a status.
fn page(system: &System<'_>, status: u16) -> HttpReply {
    let mut reply = undated_page(status);
    reply.headers.insert(0, date(system));
    reply
}

fn undated_page(status: u16) -> HttpReply {
    let reason = match status {
        404 => "Not Found",
        504 => "Gateway Time-out",
        _ => "Service Temporarily Unavailable",
    };
    let body = format!(
        "<html>\r\n<head><title>{status} {reason}</title></head>\r\n<body>\r\n<center><h1>{status} {reason}</h1></center>\r\n\
         <hr><center>nginx</center>\r\n</body>\r\n</html>\r\n"
    );
    typed(status, "text/html", body)
}

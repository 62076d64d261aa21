//! The ingress controller of ingress-nginx: sends requests to the Services that Ingresses name.
//!
//! Which Service that is, the cluster says, see [`Request::Ingress`]. Models: kubernetes/ingress-nginx
//! internal/ingress/controller, rootfs/etc/nginx/template/nginx.tmpl. Left out: annotations, TLS certificates, caches.

use super::server::{Answer, Server, Serving, Start, date, path, typed};
use crate::{HttpReply, HttpRequest, Program, Reply, Request, Signal, System};
use kernel::Duration;

/// Ports for requests, for the admission webhook, and for probes.
const PORTS: [u16; 4] = [80, 443, 8443, 10_254];
/// Longest time for a reply. – nginx: proxy_read_timeout 60 s
const PATIENCE: Duration = Duration::from_secs(60);

pub(super) fn program() -> Box<dyn Program> {
    Serving::<Controller>::program()
}

#[derive(Clone, Debug)]
struct Controller;

impl Server for Controller {
    fn start(_: &mut System<'_>) -> Result<(Self, Start), i32> {
        Ok((Controller, Start { ports: PORTS.to_vec(), after: Duration::from_millis(500), ..Start::default() }))
    }

    fn reply(&mut self, system: &mut System<'_>, request: &HttpRequest) -> Answer {
        match (request.port, path(request)) {
            (10_254, "/healthz") => Answer::Reply(typed(200, "text/plain; charset=utf-8", "ok")),
            (10_254 | 8443, _) => Answer::Reply(page(system, 404)),
            _ => Answer::Ask(Request::Ingress(request.clone()), PATIENCE),
        }
    }

    fn forwarded(&mut self, system: &mut System<'_>, _: &HttpRequest, reply: Reply) -> HttpReply {
        match reply {
            Reply::Http(reply) => reply,
            // No Ingress fits.
            Reply::Failed(crate::NetError::NotFound) => page(system, 404),
            Reply::Failed(crate::NetError::TimedOut) => page(system, 504),
            _ => page(system, 503),
        }
    }

    fn signal(&mut self, _: &mut System<'_>, _: Signal) -> Option<i32> {
        Some(0)
    }
}

/// `kube-webhook-certgen create`: stores a certificate for the admission webhook in a Secret. `patch` names it in the
/// webhook's configuration, which has no effect here.
pub(super) fn generate_certificate(system: &mut System<'_>) -> Result<i32, i32> {
    let args = system.argv();
    let value = |name: &str| args.iter().find_map(|arg| arg.strip_prefix(name)).map(str::to_owned);
    let (Some("create"), Some(secret)) = (args.get(1).map(String::as_str), value("--secret-name=")) else {
        return Ok(0);
    };
    let namespace = value("--namespace=").unwrap_or_else(|| "default".to_owned());
    let literals = ["ca", "cert", "key"].map(|name| format!("--from-literal={name}=simulated"));
    let words = ["/kubectl", "create", "secret", "generic", &secret, "-n", &namespace].map(str::to_owned);
    let env = system.vars().clone();
    match system.exec(&[&words[..], &literals].concat(), env) {
        Ok(()) => Ok(0),
        Err(error) => Err(system.fail(error)),
    }
}

/// A page of nginx for a status.
fn page(system: &System<'_>, status: u16) -> HttpReply {
    let reason = match status {
        404 => "Not Found",
        504 => "Gateway Time-out",
        _ => "Service Temporarily Unavailable",
    };
    let body = format!(
        "<html>\r\n<head><title>{status} {reason}</title></head>\r\n<body>\r\n<center><h1>{status} {reason}</h1></center>\r\n\
         <hr><center>nginx</center>\r\n</body>\r\n</html>\r\n"
    );
    let mut reply = typed(status, "text/html", body);
    reply.headers.insert(0, date(system));
    reply
}

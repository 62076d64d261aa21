//! Requests that connect a client to a pod: commands, connections to ports, requests to programs.
//!
//! Models: kubernetes v1.36.2 pkg/registry/core/pod/rest/subresources.go,
//! staging/src/k8s.io/apimachinery/pkg/util/httpstream/{httpstream,spdy/upgrade}.go,
//! staging/src/k8s.io/apimachinery/pkg/util/proxy/upgradeaware.go. Left out: links in HTML that `proxy` changes,
//! WebSockets to programs in pods.

use std::sync::Arc;

use api::asked::{EXEC_PROTOCOLS, status};
use api::{Answer, Asked};
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::header::{CONNECTION, HeaderName, HeaderValue, LOCATION, SEC_WEBSOCKET_PROTOCOL, UPGRADE};
use hyper::{Request, Response, StatusCode};
use hyper_tungstenite::is_upgrade_request;

use super::Service;
use super::forward::{self, Pod};
use crate::exec::Command;
use crate::feed::Content;
use crate::gone::Gone;
use crate::http_text;
use crate::respond::failure;
use crate::wire::Wire;

/// The protocol to which older clients change the connection.
const SPDY: &str = "SPDY/3.1";
const SPDY_PROTOCOL: HeaderName = HeaderName::from_static("x-stream-protocol-version");

/// Parts of an output, of at most 64 kB, that a slow client may be behind before it loses the connection.
const BEHIND: usize = 1_000;

type Answered = Result<Response<Content>, Gone>;

/// Whether a client wants to change the protocol of the connection.
pub(super) fn is_upgrade<B>(request: &Request<B>) -> bool {
    is_upgrade_request(request) || request.headers().get(UPGRADE).is_some_and(|to| to == SPDY)
}

/// The first known protocol among those that a client offers.
fn chosen<B>(request: &Request<B>, header: &HeaderName, known: &[&'static str]) -> Option<&'static str> {
    let offered = request.headers().get_all(header).iter().filter_map(|value| value.to_str().ok());
    let offered: Vec<&str> = offered.flat_map(|value| value.split(',')).map(str::trim).collect();
    known.iter().copied().find(|protocol| offered.contains(protocol))
}

impl Service {
    /// Answers a request to change the protocol of the connection.
    pub(super) async fn stream(self: Arc<Self>, request: &mut Request<Incoming>, mut asked: Asked) -> Answered {
        let refused = |code: u16, message: &str| Ok(failure(&status(code, "", message)));
        let ports = match asked.path().rsplit('/').next() {
            Some("exec" | "attach") => false,
            Some("portforward") => true,
            _ => return refused(501, "wavetank serve changes the protocol only for exec, attach and portforward"),
        };
        let spdy = !is_upgrade_request(request);
        let (header, known) = match (ports, spdy) {
            (true, true) => (SPDY_PROTOCOL, &[forward::SPDY][..]),
            (true, false) => (SEC_WEBSOCKET_PROTOCOL, &forward::PROTOCOLS[..]),
            (false, true) => (SPDY_PROTOCOL, &EXEC_PROTOCOLS[..]),
            (false, false) => (SEC_WEBSOCKET_PROTOCOL, &EXEC_PROTOCOLS[..]),
        };
        let Some(protocol) = chosen(request, &header, known) else {
            return refused(400, &format!("the client offers none of the protocols {}", known.join(", ")));
        };
        if !ports {
            asked.content_type = protocol.to_owned();
        }
        let call = match asked.call() {
            Ok(Some(call)) => call,
            Ok(None) => return refused(404, "the server could not find the requested resource"),
            Err(status) => return Ok(failure(&status)),
        };
        let (id, mut answers) = self.ask_within(asked.clone(), call, BEHIND)?;
        let first = match answers.recv().await {
            Some(Answer::Ok { body, .. }) => body,
            Some(Answer::Err { status, .. }) => return Ok(failure(&status)),
            _ => return Err(Gone),
        };
        let (mut answer, wire) = if spdy {
            let mut answer = Response::new(Full::default());
            *answer.status_mut() = StatusCode::SWITCHING_PROTOCOLS;
            answer.headers_mut().insert(CONNECTION, HeaderValue::from_static("Upgrade"));
            answer.headers_mut().insert(UPGRADE, HeaderValue::from_static(SPDY));
            (answer, Upgraded::Spdy(hyper::upgrade::on(request)))
        } else {
            match hyper_tungstenite::upgrade(request, None) {
                Ok((answer, socket)) => (answer, Upgraded::WebSocket(socket)),
                Err(error) => return refused(400, &format!("this is no request for a WebSocket: {error}")),
            }
        };
        answer.headers_mut().insert(header, HeaderValue::from_static(protocol));
        if ports {
            let uid = first["uid"].as_str().unwrap_or_default().to_owned();
            tokio::spawn(forwarded(wire, protocol, Pod { service: self, asked, uid }));
        } else {
            // The streams that a client opens: those for the outputs, and the result.
            let streams =
                ["stdin", "stdout", "stderr", "tty"].into_iter().filter(|name| asked.is_set(name)).count() + 1;
            let (terminal, has_input) = (asked.is_set("tty"), asked.is_set("stdin"));
            let simulation = self.simulation.clone();
            let command = Command { id, first, answers, simulation, terminal, has_input };
            tokio::spawn(async move {
                match wire {
                    Upgraded::Spdy(connection) => {
                        command.over_spdy(Wire::of_upgraded(connection).await?, streams).await
                    }
                    Upgraded::WebSocket(socket) => command.over_websocket(Wire::of_websocket(socket).await?).await,
                }
                Some(())
            });
        }
        Ok(answer.map(Content::Whole))
    }

    /// Passes a request on to a program behind a pod or a Service.
    pub(super) async fn proxy(&self, request: Request<Incoming>, mut asked: Asked) -> Answered {
        let path = asked.proxied().unwrap_or_default().to_owned();
        if !path.starts_with('/') {
            // Relative links of a page need the slash.
            let mut response = Response::new(Content::Whole(Full::default()));
            *response.status_mut() = StatusCode::MOVED_PERMANENTLY;
            if let Ok(place) = HeaderValue::from_str(&format!("{}/{path}", asked.path())) {
                response.headers_mut().insert(LOCATION, place);
            }
            return Ok(response);
        }
        let method = request.method().clone();
        match http_text::write(request, &path).await {
            Ok(text) => (asked.content_type, asked.body) = text,
            Err(why) => return Ok(failure(&status(413, "RequestEntityTooLarge", &why))),
        }
        let call = match asked.call() {
            Ok(call) => call.ok_or(Gone)?,
            Err(status) => return Ok(failure(&status)),
        };
        let (_, mut answers) = self.ask(asked, call)?;
        match answers.recv().await {
            Some(Answer::Ok { body, .. }) => Ok(http_text::response(&body, &method).map(Content::Whole)),
            Some(Answer::Err { status, .. }) => Ok(failure(&status)),
            _ => Err(Gone),
        }
    }
}

/// A connection whose protocol changes with the response.
enum Upgraded {
    WebSocket(hyper_tungstenite::HyperWebsocket),
    Spdy(hyper::upgrade::OnUpgrade),
}

async fn forwarded(wire: Upgraded, protocol: &str, pod: Pod) -> Option<()> {
    match wire {
        Upgraded::Spdy(connection) => forward::over_spdy(Wire::of_upgraded(connection).await?, pod).await,
        Upgraded::WebSocket(socket) => {
            let wire = Wire::of_websocket(socket).await?;
            if protocol == forward::PROTOCOLS[0] {
                forward::over_spdy(wire, pod).await;
            } else {
                let parameters = pod.asked.parameters();
                let ports = parameters.get("ports").map_or("", |ports| &**ports);
                let ports = ports.split(',').filter_map(|port| port.parse().ok()).take(MOST_PORTS).collect();
                drop(parameters);
                forward::over_websocket(wire, ports, pod).await;
            }
        }
    }
    Some(())
}

/// Each has two numbers of a byte.
const MOST_PORTS: usize = 127;

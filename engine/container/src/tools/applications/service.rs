//! Runs the servers that the table describes.

use std::collections::VecDeque;

use super::server::{Answer, Server, Serving, Start, client, date, header, path, sent, typed};
use super::{description, grpc};
use crate::tools::date::stamp;
use crate::tools::{glob, network::own_address};
use crate::{HttpReply, HttpRequest, Program, Signal, System};
use container_data::images::{Needs, Service};
use kernel::{Duration, Instant};

/// Reports that no variable is set; the error is the exit code.
pub(super) fn check(needs: &Needs, system: &mut System<'_>) -> Result<(), i32> {
    if needs.any.iter().any(|name| system.env(name).is_some_and(|value| !value.is_empty())) {
        return Ok(());
    }
    let message = filled(system, &needs.message, None, 0, 0);
    system.complain(message);
    Err(1)
}

pub(super) fn program() -> Box<dyn Program> {
    Serving::<Running>::program()
}

#[derive(Clone, Debug)]
struct Running {
    service: Service,
    /// Time of its end after a signal, and the exit code.
    ending: Option<(Instant, i32)>,
}

impl Server for Running {
    fn start(system: &mut System<'_>) -> Result<(Self, Start), i32> {
        let service: Service = description(system);
        if let Some(needs) = &service.needs {
            check(needs, system)?;
        }
        let mut lines = VecDeque::new();
        for line in &service.log {
            if line.after <= 0.0 {
                let text = filled(system, &line.text, None, 0, 0);
                if line.errors { system.complain(text) } else { system.print(text) }
            } else {
                lines.push_back((Duration::from_millis_f64(line.after * 1e3), line.errors, line.text.clone()));
            }
        }
        if let Some(code) = service.ends {
            return Err(code);
        }
        let mut ports = service.ports.clone();
        let named = system.env(&service.port).and_then(|port| port.parse().ok());
        if let (Some(first), Some(port)) = (ports.first_mut(), named) {
            *first = port;
        }
        let after = Duration::from_millis_f64(service.ready * 1e3);
        Ok((Running { service, ending: None }, Start { ports, after, lines, ..Start::default() }))
    }

    fn reply(&mut self, system: &mut System<'_>, request: &HttpRequest) -> Answer {
        let asked = path(request);
        let page = self.service.pages.iter().find(|page| page.path.is_empty() || glob(&page.path, asked));
        let mut reply = match page {
            Some(page) => {
                let text = filled(system, &page.text, Some(request), 0, 0);
                let kind = if page.kind.is_empty() { "text/plain; charset=utf-8" } else { &page.kind };
                let mut reply = typed(if page.status == 0 { 200 } else { page.status }, kind, text);
                for (name, value) in page.headers.iter().filter_map(|header| header.split_once(':')) {
                    reply.headers.push((name.to_owned(), filled(system, value.trim(), Some(request), 0, 0)));
                }
                reply
            }
            None => typed(404, "text/plain; charset=utf-8", "404 page not found\n"),
        };
        reply.headers.push(date(system));
        if !self.service.access.is_empty() {
            let line = filled(system, &self.service.access, Some(request), reply.status, reply.body.len());
            system.print(line + "\n");
        }
        Answer::Reply(reply)
    }

    fn health(&mut self, _: &mut System<'_>, _: &str) -> Option<HttpReply> {
        self.service.health.then(|| grpc::status("SERVING"))
    }

    fn signal(&mut self, system: &mut System<'_>, _: Signal) -> Option<i32> {
        let code = self.service.exit?;
        let text = filled(system, &self.service.farewell, None, 0, 0);
        system.print(text);
        if self.service.stops <= 0.0 {
            return Some(code);
        }
        let end = system.now() + Duration::from_millis_f64(self.service.stops * 1e3);
        self.ending.get_or_insert((end, code));
        None
    }

    fn ending(&self) -> Option<(Instant, i32)> {
        self.ending
    }
}

/// An identifier of the container's run.
fn uuid(seed: u64) -> String {
    let hex = format!("{:016x}{:016x}", kernel::hash_words(&[seed, 1]), kernel::hash_words(&[seed, 2]));
    [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-")
}

/// Fills in what stands in braces. Other braces stay.
pub(super) fn filled(
    system: &mut System<'_>,
    text: &str,
    request: Option<&HttpRequest>,
    status: u16,
    size: usize,
) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('{') {
        out.push_str(before);
        let name = after.split('}').next().unwrap_or("");
        let value = match (name, request) {
            ("hostname", _) => Some(system.hostname().to_owned()),
            ("address", _) => Some(own_address(system)),
            ("uuid", _) => Some(uuid(system.container.setup.seed)),
            ("status", Some(_)) => Some(status.to_string()),
            ("size", Some(_)) => Some(size.to_string()),
            ("method", Some(request)) => Some(request.method.clone()),
            ("path", Some(request)) => Some(request.path.clone()),
            ("client", Some(request)) => Some(client(request).to_owned()),
            ("agent", Some(request)) => Some(header(request, "User-Agent").unwrap_or("-").to_owned()),
            ("headers", Some(request)) => {
                Some(sent(request).map(|(name, value)| format!("{name}: {value}\n")).collect())
            }
            _ => match name.split_once(':') {
                Some(("env", name)) => Some(system.env(name).unwrap_or_default().to_owned()),
                Some(("time", format)) => {
                    let milliseconds = system.clock().rem_euclid(1_000_000_000) / 1_000_000;
                    let format = format.replace("%L", &format!("{milliseconds:03}"));
                    Some(stamp(system.clock().div_euclid(1_000_000_000), format))
                }
                _ => None,
            },
        };
        match value {
            Some(value) => {
                out.push_str(&value);
                rest = &after[name.len() + 1..];
            }
            None => {
                out.push('{');
                rest = after;
            }
        }
    }
    out + rest
}

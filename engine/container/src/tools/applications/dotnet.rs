//! .NET: the programs of a course that public lab pages use. Others wait as [`super::interpreters`] do.
//!
//! Models: sixeyed/kiamol ch03/docker-images/numbers (Numbers.Api, Numbers.Web), ch05/docker-images/pi (Pi.Web), with
//! shortened pages.

use super::interpreters::Interpreter;
use super::pi::digits;
use super::server::{Answer, Server, Serving, Start, parameter, path, typed};
use crate::{HttpReply, HttpRequest, Program, Reply, Request, Signal, System};
use kernel::Duration;

/// Time after which a call of another server is given up.
const CALL: Duration = Duration::from_secs(100);

pub(super) fn program() -> Box<dyn Program> {
    Serving::<App>::program()
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Kind {
    Pi,
    Numbers,
    NumbersPage,
}

#[derive(Clone, Debug)]
struct App {
    kind: Kind,
    healthy: bool,
    calls: u64,
}

fn html(text: String) -> HttpReply {
    typed(200, "text/html; charset=utf-8", text)
}

fn numbers_page(content: &str) -> HttpReply {
    html(format!("<h1>KIAMOL Random Number Generator</h1>\n{content}\n"))
}

impl Server for App {
    fn start(system: &mut System<'_>) -> Result<(Self, Start), i32> {
        let args = system.argv();
        let option = |name: &str| args.iter().position(|arg| arg == name).and_then(|at| args.get(at + 1));
        let kind = match args.get(1).map_or("", |file| file.rsplit('/').next().unwrap_or(file)) {
            "Pi.Web.dll" if option("-m").is_some_and(|mode| mode == "console") => {
                let count = option("-dp").and_then(|count| count.parse().ok()).unwrap_or(6).min(20_000);
                system.work((count * count / 200) as u32);
                system.print(digits(count) + "\n");
                return Err(0);
            }
            "Pi.Web.dll" => Kind::Pi,
            "Numbers.Api.dll" => Kind::Numbers,
            "Numbers.Web.dll" => Kind::NumbersPage,
            _ => {
                if let Some(process) = system.process() {
                    process.replacement = Some(Box::new(Interpreter));
                }
                return Err(0);
            }
        };
        Ok((App { kind, healthy: true, calls: 0 }, Start { ports: vec![80], after: START, ..Start::default() }))
    }

    fn listens(&mut self, system: &mut System<'_>) {
        let folder = system.cwd().to_owned();
        let lines = [
            "Now listening on: http://[::]:80".to_owned(),
            "Application started. Press Ctrl+C to shut down.".to_owned(),
            "Hosting environment: Production".to_owned(),
            format!("Content root path: {folder}"),
        ];
        lines.iter().for_each(|line| system.print(format!("info: Microsoft.Hosting.Lifetime[0]\n      {line}\n")));
    }

    fn reply(&mut self, system: &mut System<'_>, request: &HttpRequest) -> Answer {
        let json = |status, text: &str| Answer::Reply(typed(status, "application/json; charset=utf-8", text));
        match (self.kind, path(request)) {
            (Kind::Pi, "/" | "/pi" | "/Pi") => {
                let count = parameter(request, "dp").and_then(|count| count.parse().ok()).unwrap_or(6).min(20_000);
                system.work((count * count / 200) as u32);
                let (host, value) = (system.hostname().to_owned(), digits(count));
                let time = count * count / 200_000;
                let facts = [format!("To: {count} d.p."), format!("in: {time} ms."), format!("from: {host}")];
                let facts: String = facts.iter().map(|fact| format!("<h3>{fact}</h3>\n")).collect();
                Answer::Reply(html(format!("{facts}<p class=\"text-break\">{value}</p>\n")))
            }
            (Kind::Numbers, "/health" | "/healthz") if self.healthy => json(200, "Ok"),
            (Kind::Numbers, "/reset") => {
                self.healthy = true;
                json(200, "Ok")
            }
            (Kind::Numbers, "/rng" | "/sixeyed/kiamol/master/ch03/numbers/rng") if self.healthy => {
                self.calls += 1;
                let limit = system.env("FailAfterCallCount").and_then(|count| count.parse().ok()).unwrap_or(0);
                self.healthy = limit == 0 || self.calls < limit;
                json(200, &(system.random() % 100).to_string())
            }
            (Kind::Numbers, "/health" | "/healthz" | "/rng" | "/sixeyed/kiamol/master/ch03/numbers/rng") => {
                json(500, "{\"message\":\"Unhealthy\"}")
            }
            (Kind::NumbersPage, "/") if request.method == "POST" => {
                let url = system.env("RngApi__Url").unwrap_or("http://numbers-api/rng").to_owned();
                let (host, path) = url.trim_start_matches("http://").split_once('/').unwrap_or((&url, ""));
                let (host, port) = host.split_once(':').unwrap_or((host, "80"));
                let (host, port, path) = (host.to_owned(), port.parse().unwrap_or(80), format!("/{path}"));
                let headers = vec![("Host".to_owned(), host.clone())];
                let call = HttpRequest { method: "GET".into(), host, port, path, headers, ..HttpRequest::default() };
                Answer::Ask(Request::Http(call), CALL)
            }
            (Kind::NumbersPage, "/") => Answer::Reply(numbers_page(
                "<form method=\"post\">\n    <p>Get a random number</p>\n    <input type=\"submit\" value=\"Go!\"/>\n</form>",
            )),
            _ => Answer::Reply(HttpReply { status: 404, ..HttpReply::default() }),
        }
    }

    fn forwarded(&mut self, _: &mut System<'_>, _: &HttpRequest, reply: Reply) -> HttpReply {
        match reply {
            Reply::Http(reply) if reply.status == 200 => {
                numbers_page(&format!("<p>Here it is: {}</p>", String::from_utf8_lossy(&reply.body)))
            }
            _ => numbers_page("<p>RNG service unavailable!</p>"),
        }
    }

    fn signal(&mut self, system: &mut System<'_>, _: Signal) -> Option<i32> {
        system.print("info: Microsoft.Hosting.Lifetime[0]\n      Application is shutting down...\n");
        Some(0)
    }
}

/// Time until such a server listens.
const START: Duration = Duration::from_millis(600);

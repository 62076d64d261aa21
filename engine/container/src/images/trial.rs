//! What the server of an image answers if it is started as the image says. It is asked in a container that belongs to
//! no pod, so that the many pods whose probes succeed need no simulated programs.

use std::collections::BTreeMap;
use std::sync::{Mutex, OnceLock, PoisonError};

use super::grpc::{self, Health};
use crate::files::Files;
use crate::{Container, HttpReply, HttpRequest, NetError, Reply, Setup, Start};
use container_data::images::{BuiltIn, Image, Images, Outline, Tries};
use kernel::{Duration, Instant};

/// Longest time that a server may take to listen.
const LIMIT: Duration = Duration::from_secs(60);

/// A probe's question to a server.
#[derive(Clone, Copy, Debug)]
pub struct Question<'a> {
    pub port: u16,
    pub asks: Asks<'a>,
    /// Time since the start of the container.
    pub after: Duration,
}

/// What a probe sends.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Asks<'a> {
    /// Nothing: the port only has to be open.
    Open,
    /// A GET request for a path.
    Path(&'a str),
    /// gRPC's health check for a service.
    Health(&'a str),
}

/// A server that listens.
#[derive(Debug)]
struct Trial {
    container: Container,
    since: Duration,
    /// Whether it answered with success, by port and path: the pods of a workload all ask the same.
    answers: Mutex<BTreeMap<(u16, String), bool>>,
}

impl Tries<Question<'_>> for Images {
    fn tries(entry: BuiltIn, question: Question<'_>) -> bool {
        /// The trials of the table's entries, each made when it is first needed.
        static TRIALS: OnceLock<Vec<OnceLock<Option<Trial>>>> = OnceLock::new();
        let trials = TRIALS.get_or_init(|| Images::built_in().map(|_| OnceLock::new()).collect());
        let of = || Trial::of(entry.image, entry.outline);
        let trial = trials.get(entry.number).and_then(|trial| trial.get_or_init(of).as_ref());
        trial.is_some_and(|trial| trial.since <= question.after && trial.answers(question))
    }
}

impl Trial {
    fn of(image: &Image, outline: &Outline) -> Option<Trial> {
        let image = image.clone().of_version("latest");
        let tree = image.tree();
        let mut env = image.environment();
        if let Some(name) = outline.needs.as_ref().and_then(|needs| needs.any.first()) {
            env.set(name, "any");
        }
        let user = image.user(&tree, &image.user);
        let setup = Setup { hostname: "localhost".to_owned(), flavor: image.flavor(), epoch: 0, seed: 0 };
        let mut container = Container::new(setup, Files::new(tree));
        let start = Start { argv: image.argv(&[], &[]), env, user, cwd: image.folder.clone(), ..Start::default() };
        container.start(start, Instant::START).ok()?;
        let mut now = Instant::START;
        loop {
            let requests = container.run(now);
            if !container.ports.is_empty() {
                return Some(Trial { container, since: now.since(Instant::START), answers: Mutex::default() });
            }
            if requests.is_empty() {
                now = container.wake_at().filter(|at| *at <= Instant::START + LIMIT)?.max(now);
            }
            // There are no other hosts.
            requests.into_iter().for_each(|(id, _)| container.answer(id, Reply::Failed(NetError::NotFound)));
        }
    }

    fn answers(&self, question: Question<'_>) -> bool {
        let (port, path) = match question.asks {
            Asks::Open => return self.container.listens(question.port),
            Asks::Health(service) => {
                let reply = self.reply(grpc::check("localhost", question.port, service));
                return reply.and_then(|reply| grpc::health(&reply)) == Some(Health::Status("SERVING".to_owned()));
            }
            Asks::Path(path) => (question.port, path.to_owned()),
        };
        let get = |path: String| {
            let host = "localhost".into();
            let reply = self.reply(HttpRequest { method: "GET".into(), host, port, path, ..Default::default() });
            reply.is_some_and(|reply| (200..300).contains(&reply.status))
        };
        let mut answers = self.answers.lock().unwrap_or_else(PoisonError::into_inner);
        *answers.entry((port, path.clone())).or_insert_with(|| get(path))
    }

    fn reply(&self, request: HttpRequest) -> Option<HttpReply> {
        let mut container = self.container.clone();
        let id = container.serve(request.port, request)?;
        container.run(container.now);
        container.take_responses().into_iter().find(|(it, _)| *it == id).and_then(|(_, reply)| reply)
    }
}

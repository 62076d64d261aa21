//! The real programs of a page while they are recorded. Each has a server of its own, the same as under `serve`.
//!
//! * `child` – the process and its streams; `scratch` – its copy of the learner's files.
//! * `masks` – what is not recorded of the machine.
//!
//! Left out, in the limits as "Recorded programs": calls of a webhook that the program serves.

mod child;
mod masks;
mod scratch;

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;
use std::{env, io};

use api::Answer;
use https::access::Access;
use https::{Kinds, Message, Server};
use inputs::real_programs::{Action, Bytes, Event, Launch, Launcher, Process, Request};
use tokio::sync::mpsc::Sender;

use self::child::Child;
use self::masks::Masks;
use self::scratch::{Scratch, Workspace};
use crate::pace::{Pace, Speed};
use crate::streams::END;

/// The user's variables that a program needs to find its parts. All others may hold credentials.
const INHERITED: [&str; 7] =
    ["GOROOT", "JAVA_HOME", "LD_LIBRARY_PATH", "NODE_PATH", "PYTHONPATH", "PYTHONUSERBASE", "SYSTEMROOT"];
/// Python would hold its output back in a pipe, and leave caches among the page's files.
const FIXED: [(&str, &str); 4] =
    [("LANG", "C.UTF-8"), ("PYTHONDONTWRITEBYTECODE", "1"), ("PYTHONUNBUFFERED", "1"), ("TZ", "UTC")];
/// The beginnings of variables that a page may not set: they load other code, or lead to another cluster.
const REFUSED: [&str; 5] = ["DYLD_", "HELM_KUBEAPISERVER", "KUBERNETES_MASTER", "KUBERNETES_SERVICE_", "LD_"];
/// Maximum of what one run prints, writes and sends. [bytes]
const MAX_BYTES: usize = 16 << 20;
/// Time between two looks at its files while it is silent. [ms]
const SCAN: u64 = 100;
/// Maximum real time for which the cluster waits while a program loads, and the time between two looks at it.
const MAX_LOADING: Duration = Duration::from_secs(60);
const LOOK: Duration = Duration::from_millis(5);

/// Starts the programs that the user has named.
pub struct Programs {
    paths: BTreeMap<String, PathBuf>,
    workspace: Workspace,
    /// Gets each command line before it starts.
    announce: fn(&str),
}

/// The fields are dropped in this order, so the program ends before its server and its files.
struct Running {
    child: Child,
    _server: Server,
    scratch: Scratch,
    masks: Masks,
    messages: Receiver<Message>,
    /// Where the answers of open requests go.
    open: BTreeMap<u32, Sender<Answer>>,
    pace: Pace,
    /// What is left of [`MAX_LOADING`]; nothing after its first request.
    loading: Duration,
    next_scan: u64,
    bytes: usize,
}

impl Programs {
    pub fn new(paths: BTreeMap<String, PathBuf>, announce: fn(&str)) -> io::Result<Self> {
        Ok(Programs { paths, workspace: Workspace::new()?, announce })
    }

    /// Whether the file system shows which files a program reads.
    pub fn sees_reads(&self) -> bool {
        self.workspace.sees_reads
    }

    fn command(&self, launch: &Launch<'_>, scratch: &Scratch) -> io::Result<Command> {
        let mut command = Command::new(&self.paths[&launch.command.program]);
        command.args(launch.command.arguments.iter().map(|argument| scratch.argument(argument)));
        command.current_dir(scratch.path(launch.folder)).env_clear().envs(FIXED);

        // `pip install --user` puts packages below the real home folder.
        command.envs(env::home_dir().map(|home| ("PYTHONUSERBASE", home.join(".local"))));
        command.envs(INHERITED.iter().filter_map(|name| Some((name, env::var_os(name)?))));

        for (name, value) in &launch.command.variables {
            if !REFUSED.iter().any(|start| name.starts_with(start)) {
                command.env(name, scratch.argument(value));
            }
        }

        // A relative folder would be one of the page.
        let path = env::var_os("PATH").unwrap_or_default();
        let path = env::join_paths(env::split_paths(&path).filter(|folder| folder.is_absolute()));
        command.env("PATH", path.map_err(io::Error::other)?).envs(self.workspace.variables()).envs(scratch.variables());
        Ok(command)
    }
}

impl Launcher for Programs {
    fn launch(&self, launch: Launch<'_>) -> io::Result<Box<dyn Process>> {
        (self.announce)(&launch.command.line());

        let any_port = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        let access = Access::new(any_port.ip()).map_err(io::Error::other)?;
        let (simulation, messages) = mpsc::channel();
        let server = Server::start(any_port, any_port, &access, simulation).map_err(io::Error::other)?;

        let kubeconfig = in_namespace(&access.kubeconfig(server.address), &launch.command.namespace);
        let scratch = self.workspace.scratch(&launch, &api::yaml_text(&kubeconfig))?;
        let masks = Masks::new(&scratch.root, server.address, &kubeconfig);
        let child = Child::start(self.command(&launch, &scratch)?, launch.command.has_input)?;

        let pace = Pace::new(Speed::Times(1.0), 0);
        let open = BTreeMap::new();
        Ok(Box::new(Running {
            child,
            _server: server,
            scratch,
            masks,
            messages,
            open,
            pace,
            loading: MAX_LOADING,
            next_scan: 0,
            bytes: 0,
        }))
    }
}

fn in_namespace(kubeconfig: &str, namespace: &str) -> serde_json::Value {
    let mut config = api::yaml_document(kubeconfig).expect("the server's kubeconfig is YAML");
    for context in config["contexts"].as_array_mut().into_iter().flatten().filter(|_| !namespace.is_empty()) {
        context["context"]["namespace"] = namespace.into();
    }
    config
}

impl Process for Running {
    fn poll(&mut self, ms: u64, kinds: &mut dyn FnMut() -> Option<Arc<Kinds>>) -> io::Result<Vec<Event>> {
        let now = ms * 1_000_000;
        let first = self.wait_while_loading(now);
        let mut actions = Vec::from_iter(first.and_then(|message| self.receive(message, kinds)));
        while let Ok(message) = self.messages.recv_timeout(self.pace.until(now)) {
            actions.extend(self.receive(message, kinds));
        }

        let exit = self.child.exit_code()?;
        for (stream, data) in self.child.take_output(exit.is_some()) {
            actions.push(stream(Bytes(data)));
        }
        actions.extend(exit.map(Action::Exit));

        // Files come first: what reads the output may look for them next.
        let mut events = Vec::new();
        if ms >= self.next_scan || actions.iter().any(|action| matches!(action, Action::Stdout(_) | Action::Exit(_))) {
            self.next_scan = ms + SCAN;
            events = self.scratch.changes()?;
        }
        events.extend(actions.into_iter().map(Event::Did));
        for event in &mut events {
            if let Event::Did(action) = event {
                self.masks.apply(action);
            }
        }

        self.bytes += events.iter().map(size).sum::<usize>();
        if self.bytes > MAX_BYTES { Err(too_large()) } else { Ok(events) }
    }

    fn answer(&mut self, id: u32, answer: Option<Answer>) {
        let is_sent = answer.zip(self.open.get(&id)).is_some_and(|(answer, client)| client.try_send(answer).is_ok());
        if !is_sent {
            self.open.remove(&id);
        }
    }

    fn input(&mut self, data: Option<Vec<u8>>) {
        self.child.input(data);
    }
}

impl Running {
    /// Python takes seconds to import its client. On a slow machine the page would be over before the first request.
    fn wait_while_loading(&mut self, now: u64) -> Option<Message> {
        while !self.loading.is_zero() && self.child.is_busy() {
            let message = self.messages.recv_timeout(LOOK).ok();
            self.loading = self.loading.saturating_sub(LOOK);
            self.pace.moved(now);
            if message.is_some() {
                return message;
            }
        }
        None
    }

    fn receive(&mut self, message: Message, kinds: &mut dyn FnMut() -> Option<Arc<Kinds>>) -> Option<Action> {
        self.loading = Duration::ZERO;

        let short = |id: u64| u32::try_from(id).expect("the limit on its bytes ends a program long before");
        match message {
            Message::Call { id, asked, answers, .. } => {
                self.open.insert(short(id), answers);
                Some(Action::Request(Request::new(short(id), *asked)))
            }
            Message::Closed(id) => {
                self.open.remove(&short(id));
                Some(Action::HangUp { id: short(id) })
            }
            Message::Input { id, stream, data } => {
                Some(Action::Send { id: short(id), data: (stream != END).then_some(Bytes(data)) })
            }
            Message::Kinds(client) => {
                // A client that has gone needs no answer.
                let _ = client.send(kinds()?);
                None
            }
            Message::Crashed(crash) => panic!("the server of a real program: {crash}"),
            // These are for the operator of `serve`. Dropping one refuses it.
            Message::Control { .. } | Message::Etcd { .. } | Message::Show { .. } => None,
        }
    }
}

fn size(event: &Event) -> usize {
    match event {
        Event::Did(Action::Request(request)) => request.target.len() + request.body.len(),
        Event::Did(Action::Stdout(data) | Action::Stderr(data)) => data.0.len(),
        Event::Did(Action::Write { content: data, .. } | Action::Send { data: Some(data), .. }) => data.0.len(),
        _ => 0,
    }
}

fn too_large() -> io::Error {
    io::Error::other(format!("it prints, writes and sends more than {} MiB, which is the maximum", MAX_BYTES >> 20))
}

//! kubectl, etcdctl and etcdutl as programs: of the learner's machine, and of containers.

use std::collections::BTreeMap;
use std::sync::Arc;

use etcdctl::Tool;
use kubectl::{Files, SavedFile};
use wavetank_engine::container::files::{FileKind, Files as Tree};
use wavetank_engine::container::{NetError, Reader, Reply, Request};
use wavetank_engine::inside::{CommandId, Place};
use wavetank_engine::kernel::{Duration, Instant};
use wavetank_engine::objects::Kind;
use wavetank_engine::process::Process;
use wavetank_engine::shortcut::Shortcut;

use super::super::process::{Asked, Program};
use super::super::saved::SavedFiles;
use super::super::{ProcessId, Session, Stream};
use super::tools::{self, Done, Rest};
use super::web::Web;
use super::{NODE_SHELL, TerminalId, plugins};
use crate::files::decode;

/// The token of a pod's account, and the pod's namespace.
const ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// Who gets the output of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::session) enum Caller {
    /// A request of the machine's programs.
    Program(u64),
    /// A request of a program in a container.
    Container(Place, u64),
}

/// A client that a program has started.
#[derive(Clone)]
pub(in crate::session) struct Client {
    caller: Caller,
    /// The command in a container that gets its input.
    command: Option<CommandId>,
    /// The node and the directory in which it was called.
    node: u32,
    cwd: String,
    /// What another program still does after it.
    rest: Option<Rest>,
    /// When its command in a container gets what was typed last.
    typed: Option<Instant>,
}

/// Time between the lines of a log that belong to two commands. Lines are distinguished by their times.
const APART: Duration = Duration::from_millis(1);

/// The files that a client reads: those of the machine or container it runs on, and saved web pages.
struct Seen {
    files: Tree,
    web: Web,
}

impl Session {
    /// Carries out what a program of the machine or of a container asks for.
    pub(in crate::session) fn carry_out_request(&mut self, caller: Caller, request: Request) {
        match request {
            Request::Program { argv, stdin, env, cwd } => {
                if !self.start_client(caller, &argv, stdin, env, &cwd) {
                    let name = argv.first().cloned().unwrap_or_default();
                    self.note_missing(caller, name.rsplit('/').next().unwrap_or(&name));
                    self.reply_to(caller, Reply::Failed(NetError::NotFound));
                }
            }
            Request::Input { program, data } => {
                let caller = match caller {
                    Caller::Container(place, _) => Caller::Container(place, program),
                    _ => Caller::Program(program),
                };
                self.pass_input(caller, data);
            }
            request => {
                if let Caller::Program(id) = caller {
                    self.use_network(id, request);
                }
            }
        }
    }

    fn note_missing(&mut self, caller: Caller, name: &str) {
        if let (Caller::Program(id), Some(station)) = (caller, &mut self.workstation) {
            let shell = station.machine.awaits_reply(id);
            let own = station.terminals.iter().find(|terminal| Some(terminal.shell) == shell);
            let latest = || station.terminals.iter().rev().find_map(|terminal| terminal.command);
            let command = own.and_then(|terminal| terminal.command.or(terminal.last)).or_else(latest);
            station.missing.push((command, name.to_owned()));
            self.world.report_shortcut(Shortcut::MissingProgram.taken(super::TERMINAL.to_owned()).subject(name));
        }
    }

    /// Starts a client; false if there is no such program.
    fn start_client(
        &mut self,
        caller: Caller,
        argv: &[String],
        stdin: Option<Vec<u8>>,
        env: Vec<(String, String)>,
        cwd: &str,
    ) -> bool {
        let Some((name, args)) = argv.split_first() else { return false };
        if matches!(caller, Caller::Program(_))
            && let Some(done) = tools::call(self, name.rsplit('/').next().unwrap_or(name), args, cwd)
        {
            return self.finish_tool(caller, done, stdin, env, cwd);
        }
        let stdin = stdin.map(|bytes| decode(bytes.clone()).unwrap_or_else(|_| String::from_utf8_lossy(&bytes).into()));
        let files = match caller {
            Caller::Container(place, _) => self.world.files_at(&place).map(|files| files.seen_from(cwd)),
            _ => self.files_of(self.current_node(), cwd),
        };
        let name = name.rsplit('/').next().unwrap_or(name);
        let for_plugin = files.as_ref().filter(|_| matches!(name, "kubectl" | "k"));
        if let Some(reply) = for_plugin.and_then(|files| plugins::call(files, &env, args)) {
            self.reply_to(caller, reply);
            return true;
        }
        let process = match name {
            "kubectl" | "k" => {
                let mut words = from_environment(&env, args);
                let pod = files.as_ref().filter(|_| matches!(caller, Caller::Container(..))).map(account);
                words.extend(args.iter().cloned());
                // It reads the files of its machine.
                let process = self.start_kubectl_with(words, stdin, SavedFiles::default());
                let none = || Web::new(self.files().clone(), Vec::new());
                let web = self.workstation.as_ref().map_or_else(none, |station| station.web.clone());
                if let Some(Program::Kubectl(kubectl)) = self.processes.get_mut(&process).map(|it| &mut it.program) {
                    kubectl.machine = files.map(|files| Arc::new(Seen { files, web }) as Arc<dyn Files + Send + Sync>);
                    kubectl.live = true;
                    pod.into_iter().for_each(|pod| kubectl.put_in_pod(pod));
                }
                process
            }
            "etcdctl" => {
                if lacks_certificate(args, &env) {
                    self.note_without_tls("etcdctl");
                }
                self.start_etcdctl(Tool::Etcdctl, args.to_vec(), stdin, env)
            }
            "etcdutl" => self.start_etcdctl(Tool::Etcdutl, args.to_vec(), stdin, env),
            _ => return false,
        };
        let (node, cwd) = (self.current_node(), cwd.to_owned());
        self.clients.insert(process, Client { caller, command: None, node, cwd, rest: None, typed: None });
        true
    }

    /// Replies to the caller of a program for clusters, or goes on as it says.
    fn finish_tool(
        &mut self,
        caller: Caller,
        done: Done,
        stdin: Option<Vec<u8>>,
        env: Vec<(String, String)>,
        cwd: &str,
    ) -> bool {
        let reply = match done {
            Done::Ended { stdout, stderr, code } => {
                Reply::Program { stdout: stdout.into_bytes(), stderr: stderr.into_bytes(), code }
            }
            Done::Wrote { stdout, stderr, files } => {
                files
                    .into_iter()
                    .for_each(|(path, text)| self.save_in((self.current_node(), cwd), &path, text.into_bytes()));
                Reply::Program { stdout: stdout.into_bytes(), stderr: stderr.into_bytes(), code: 0 }
            }
            Done::Kubectl(words) => {
                let argv: Vec<String> = ["kubectl".to_owned()].into_iter().chain(words).collect();
                return self.start_client(caller, &argv, stdin, env, cwd);
            }
            Done::After(rest) => {
                self.continue_with(caller, rest);
                return true;
            }
            Done::Started(rest) => {
                if let Some(station) = &mut self.workstation {
                    station.starting.push((caller, rest));
                }
                self.continue_starts();
                return true;
            }
            Done::Follows(stdout, units) => {
                if let Caller::Program(request) = caller {
                    self.follow_journal(self.current_node(), (request, units));
                }
                Reply::Printed { stdout: stdout.into_bytes(), stderr: Vec::new() }
            }
            Done::Shell(node, command) => {
                let argv = match command {
                    Some(command) => vec!["bash".to_owned(), "-c".to_owned(), command],
                    None => NODE_SHELL.map(str::to_owned).to_vec(),
                };
                Reply::Becomes { argv, env: vec![("HOSTNAME".to_owned(), self.node_name(node))] }
            }
            Done::Missing(name) => {
                self.note_missing(caller, &name);
                let stderr = format!("{name}: this is not simulated\n").into_bytes();
                Reply::Program { stdout: Vec::new(), stderr, code: 127 }
            }
        };
        self.reply_to(caller, reply);
        true
    }

    /// Makes the next call of kubectl for another program, or prints what that says at its end.
    fn continue_with(&mut self, caller: Caller, mut rest: Rest) {
        let Some((words, stdin)) = rest.calls.pop_front() else {
            let reply = Reply::Program { stdout: rest.stdout.into_bytes(), stderr: Vec::new(), code: 0 };
            return self.reply_to(caller, reply);
        };
        let process = self.start_kubectl_with(words, stdin, SavedFiles::default());
        self.clients.insert(
            process,
            Client { caller, command: None, node: 0, cwd: String::new(), rest: Some(rest), typed: None },
        );
    }

    /// Continues the programs that have switched the cluster on, once its API server answers.
    pub(super) fn continue_starts(&mut self) {
        let waits = self.workstation.as_ref().is_some_and(|station| !station.starting.is_empty());
        if !waits || !self.api_answers() {
            return;
        }
        let started = self.workstation.as_mut().map(|station| std::mem::take(&mut station.starting));
        for (caller, rest) in started.unwrap_or_default() {
            self.continue_with(caller, rest);
        }
    }

    /// Whether an API server runs and has read the stored objects, or there is none.
    fn api_answers(&self) -> bool {
        let mut servers = (0..).zip(self.world.apiservers());
        self.world.setup().only_etcd
            || servers.any(|(number, server)| {
                self.world.is_running(Process::ApiServer(number)) && server.cache().known(Kind::Node)
            })
    }

    /// The node and the directory of a client that was called on the learner's machine.
    pub(super) fn place_of_client(&self, process: ProcessId) -> Option<(u32, String)> {
        let client = self.clients.get(&process).filter(|client| matches!(client.caller, Caller::Program(_)))?;
        Some((client.node, client.cwd.clone()))
    }

    /// Writes the files of a client where it was called.
    pub(in crate::session) fn save_for_client(&mut self, process: ProcessId, files: &[SavedFile]) {
        let Some((node, cwd)) = self.place_of_client(process) else { return };
        for file in files {
            if let Some(content) = &file.content {
                self.save_in((node, &cwd), &file.path, content.to_vec());
            }
        }
    }

    /// Passes on what a client has printed.
    pub(in crate::session) fn pass_output(&mut self, process: ProcessId, printed: Vec<(Stream, String)>) {
        let Some(client) = self.clients.get(&process) else { return };
        let caller = client.caller;
        if printed.is_empty() || client.rest.is_some() {
            return;
        }
        let (mut stdout, mut stderr) = (Vec::new(), Vec::new());
        for (stream, text) in printed {
            match stream {
                Stream::Stdout => stdout.extend(text.into_bytes()),
                Stream::Stderr => stderr.extend(text.into_bytes()),
            }
        }
        self.reply_to(caller, Reply::Printed { stdout, stderr });
    }

    /// A client has ended.
    pub(in crate::session) fn client_ended(&mut self, process: ProcessId) {
        let Some(client) = self.clients.remove(&process) else { return };
        let Some(exit) = self.processes.get(&process).and_then(|running| running.exit.clone()) else { return };
        self.show_kubeconfigs(&client.cwd);
        if let Some(rest) = client.rest {
            if exit.code == 0 {
                return self.continue_with(client.caller, rest);
            }
            let reply = Reply::Program { stdout: Vec::new(), stderr: exit.stderr.into_bytes(), code: exit.code };
            return self.reply_to(client.caller, reply);
        }
        self.reply_to(client.caller, Reply::Program { stdout: Vec::new(), stderr: Vec::new(), code: exit.code });
    }

    /// Replies to a request of the machine's programs.
    pub(in crate::session) fn reply_to_machine(&mut self, id: u64, reply: Reply) {
        self.reply_to(Caller::Program(id), reply);
    }

    pub(super) fn reply_to(&mut self, caller: Caller, reply: Reply) {
        match caller {
            Caller::Container(place, id) => self.world.answer_program(place, id, reply),
            Caller::Program(id) => {
                if let Some(station) = &mut self.workstation {
                    station.machine.answer(id, reply);
                    station.ready = true;
                }
            }
        }
    }

    /// Gives a command in a container the input of the client that has started it.
    pub(in crate::session) fn connect_input(&mut self, process: ProcessId, command: CommandId) {
        let Some(client) = self.clients.get_mut(&process) else { return };
        client.command = Some(command);
        let caller = client.caller;
        self.reply_to(caller, Reply::Listens);
    }

    fn pass_input(&mut self, caller: Caller, data: Option<Vec<u8>>) {
        let client = self.clients.iter().find(|(_, client)| client.caller == caller);
        let Some((process, command)) = client.and_then(|(process, client)| Some((*process, client.command.clone()?)))
        else {
            return;
        };
        let now = self.world.now();
        let follows = matches!(self.processes.get(&process).map(|it| &it.program),
            Some(Program::Kubectl(kubectl)) if kubectl.follows_log());
        let soon = match follows {
            true => {
                self.world.pass_input_at(command, data, now + APART);
                if let (Some(client), Some(station)) = (self.clients.get_mut(&process), &mut self.workstation) {
                    (client.typed, station.look) = (Some(now + APART), Some(now + APART + APART));
                }
                now + APART + APART
            }
            false => {
                self.world.pass_input(command, data);
                now + APART
            }
        };
        self.pass_news(process);
        if let Some(running) = self.processes.get_mut(&process)
            && let Program::Kubectl(kubectl) = &mut running.program
        {
            kubectl.look_again(self.world.now());
            self.carry_out(process, Asked { timer: Some(soon), ..Asked::default() });
        }
    }

    /// Passes on what the command of a client has printed in its container.
    pub(in crate::session) fn pass_news(&mut self, process: ProcessId) {
        if !self.clients.contains_key(&process) {
            return;
        }
        let Some(Program::Kubectl(kubectl)) = self.processes.get_mut(&process).map(|it| &mut it.program) else {
            return;
        };
        let printed = kubectl.news(&self.world);
        self.pass_output(process, printed);
    }

    /// The client that has a terminal, with its command in a container.
    pub(super) fn remote(&self, at: TerminalId) -> Option<(ProcessId, &CommandId)> {
        let station = self.workstation.as_ref()?;
        let shell = station.terminals.get(at.0)?.shell;
        self.clients.iter().rev().find_map(|(process, client)| {
            let Caller::Program(id) = client.caller else { return None };
            (station.machine.awaits_reply(id) == Some(shell)).then_some((*process, client.command.as_ref()?))
        })
    }

    /// What reads the terminal in a container.
    pub(super) fn remote_reader(&self, at: TerminalId) -> Option<Reader> {
        let (process, command) = self.remote(at)?;
        let typed = self.clients.get(&process)?.typed;
        if typed.is_some_and(|typed| self.world.now() <= typed) {
            return None;
        }
        self.world.open_command(command)?.2
    }

    /// Whether all that commands in containers have printed has reached the terminal.
    pub(super) fn all_shown(&self, at: TerminalId) -> bool {
        let Some((process, _)) = self.remote(at) else { return true };
        match self.processes.get(&process).map(|running| &running.program) {
            Some(Program::Kubectl(kubectl)) => !kubectl.has_news(&self.world),
            _ => true,
        }
    }

    /// Stops clients whose programs have ended, after Ctrl-C or because nothing reads their output.
    pub(super) fn end_abandoned_clients(&mut self) {
        let Some(station) = &self.workstation else { return };
        let abandoned = |client: &Client| match client.caller {
            Caller::Program(id) => station.machine.awaits_reply(id).is_none(),
            Caller::Container(..) => false,
        };
        let ended = self.clients.iter().filter(|(_, client)| abandoned(client));
        let ended: Vec<ProcessId> = ended.map(|(process, _)| *process).collect();
        for process in ended {
            self.clients.remove(&process);
            self.kill(process);
        }
    }

    /// Writes the kubeconfig files to the machine. `cwd`: the directory of the client that may have changed them.
    fn show_kubeconfigs(&mut self, cwd: &str) {
        let Some(station) = &mut self.workstation else { return };
        station.kubeconfigs.update(&self.kubeconfigs, &mut station.machine, cwd);
    }

    /// Starts the clients that programs in containers have called.
    pub(in crate::session) fn serve_containers(&mut self) {
        for (place, id, request) in self.world.take_client_requests() {
            self.carry_out_request(Caller::Container(place, id), request);
        }
    }
}

/// What kubectl takes from environment variables, as arguments.
fn from_environment(env: &[(String, String)], args: &[String]) -> Vec<String> {
    let known: BTreeMap<&str, &str> = env.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    let mut words = Vec::new();
    if args.iter().any(|arg| arg == "edit" || arg == "--edit") {
        let editors = ["KUBE_EDITOR", "EDITOR"].into_iter();
        words.extend(editors.filter_map(|name| Some(format!("{name}={}", known.get(name)?))));
    }
    let given = args.iter().any(|arg| arg.starts_with("--kubeconfig"));
    if let Some(path) = known.get("KUBECONFIG").filter(|path| !path.is_empty() && !given) {
        words.push(format!("--kubeconfig={path}"));
    }
    words
}

/// Whether etcdctl connects to a member, and has no certificate to show.
fn lacks_certificate(args: &[String], env: &[(String, String)]) -> bool {
    const OFFLINE: [&str; 5] = ["--help", "-h", "completion", "help", "version"];
    let is_fine = |arg: &String| arg.starts_with("--cert") || OFFLINE.contains(&arg.as_str());
    !args.is_empty() && !args.iter().any(is_fine) && !env.iter().any(|(name, _)| name == "ETCDCTL_CERT")
}

/// What kubectl in a pod takes from its account.
///
/// Models: kubernetes v1.36.2 staging/src/k8s.io/client-go/rest/config.go (InClusterConfig).
fn account(files: &Tree) -> kubectl::InPod {
    let read = |name: &str| files.read(&format!("{ACCOUNT}/{name}")).ok();
    let text = |name: &str| read(name).map(|bytes| String::from_utf8_lossy(&bytes).trim().to_owned());
    kubectl::InPod { token: text("token"), namespace: text("namespace") }
}

impl Files for Seen {
    fn read(&self, path: &str) -> Result<String, String> {
        let bytes = self.files.read(path).map_err(|error| in_words(&error))?;
        decode(bytes.clone()).or_else(|_| Ok(String::from_utf8_lossy(&bytes).into_owned()))
    }

    fn read_unchanged(&self, path: &str) -> Result<String, String> {
        let bytes = self.files.read(path).map_err(|error| in_words(&error))?;
        String::from_utf8(bytes).map_err(|_| "it is not text in UTF-8".to_owned())
    }

    fn bytes(&self, path: &str) -> Result<Vec<u8>, String> {
        self.files.read(path).map_err(|error| in_words(&error))
    }

    fn list(&self, path: &str) -> Option<Vec<String>> {
        self.entries(path, FileKind::File)
    }

    fn folders(&self, path: &str) -> Vec<String> {
        self.entries(path, FileKind::Directory).unwrap_or_default()
    }

    fn fetch(&self, url: &str) -> Option<Result<String, String>> {
        Some(self.web.text(url))
    }
}

impl Seen {
    fn entries(&self, path: &str, kind: FileKind) -> Option<Vec<String>> {
        let names = self.files.list(path).ok()?.into_iter().map(|name| name.to_string());
        let is = |name: &String| self.files.stat(&format!("{path}/{name}")).is_ok_and(|stat| stat.kind == kind);
        Some(names.filter(is).collect())
    }
}

fn in_words(error: &wavetank_engine::container::Errno) -> String {
    match error {
        wavetank_engine::container::Errno::NotFound => kubectl::MISSING.to_owned(),
        error => error.to_string().to_lowercase(),
    }
}

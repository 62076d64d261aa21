//! The learner's machine beside the cluster: terminals with bash, files, and the clients of the cluster.
//!
//! Its programs are those of `engine/container`. It starts no real program, opens no socket, and changes no real file.
//!
//! * `machine` – the machine's programs and files; `project` – the files that it has from the folder of a page.
//! * `clients` – kubectl and etcdctl as programs of the machine, and of containers; `plugins` – those of kubectl.
//! * `kubeconfigs` – kubectl's configuration as files.
//! * `tools` – programs for clusters and nodes, such as minikube and crictl.
//! * `network` – HTTP to local ports, to the cluster, and to saved web pages (`web`); `downloads` – programs
//!   that guides download.
//! * `screen` – the rounds of `watch`.
//! * `node` – nodes as machines, with their own files and services; `node_files` – the folders of volumes.

mod clients;
mod downloads;
mod kubeconfigs;
mod machine;
mod network;
mod node;
mod node_files;
mod node_ports;
mod plugins;
pub mod project;
mod screen;
mod tools;
mod web;

use std::collections::BTreeMap;

use kubectl::SavedFile;
use wavetank_engine::container::{Container, Output as Written, Pid, ProcessInfo, Prompt, Reader};
use wavetank_engine::kernel::Instant;
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::shortcut::Shortcut;

pub(super) use self::clients::{Caller, Client};
use self::kubeconfigs::KubeconfigFiles;
pub use self::machine::{Desk, is_program};
use self::node::Nodes;
use self::screen::Screen;
use self::tools::Rest;
use self::web::Web;
pub use self::web::{URLS, saved_as, saved_pages};
use super::process::{Program, Running};
use super::{Output, ProcessId, Session, Stream};

/// The keys that interrupt a program and that end its input.
const CONTROL_C: u8 = 3;
/// What assumptions name in the place of a pod.
const TERMINAL: &str = "the terminal";
const CONTROL_D: u8 = 4;

#[derive(Clone)]
pub(super) struct Workstation {
    machine: Container,
    /// The folder in which terminals start.
    folder: String,
    /// The terminals, the first one first.
    terminals: Vec<Terminal>,
    /// The numbers of requests to the cluster's network, with those of the machine's programs.
    requests: BTreeMap<u64, u64>,
    web: Web,
    /// Whether programs have got something to continue with.
    ready: bool,
    /// When a terminal has to be read again.
    look: Option<Instant>,
    /// Programs that were called and are not there, with the terminal's command.
    missing: Vec<(Option<ProcessId>, String)>,
    /// The node of the program whose request is being carried out.
    node: u32,
    /// That of programs which `ssh` has not started.
    default_node: u32,
    /// Whether a program has reported the installation of the cluster.
    initialised: bool,
    /// The name that `kind create cluster` was given.
    cluster: String,
    /// Programs that wait until the API server answers.
    starting: Vec<(Caller, Rest)>,
    nodes: Nodes,
    /// The latest client that has reached etcd without TLS.
    without_tls: Option<&'static str>,
    kubeconfigs: KubeconfigFiles,
}

/// The shell that is opened on a node.
const NODE_SHELL: [&str; 2] = ["bash", "-l"];

#[derive(Clone)]
struct Terminal {
    shell: Pid,
    /// The command that was typed last, until it is done.
    command: Option<ProcessId>,
    /// The command before, to which belongs what its programs print in the background.
    last: Option<ProcessId>,
    /// Whether the command was typed at the machine's own shell.
    own: bool,
    /// The prompt before the command, which the log of an attached container has on the line of the first output.
    prompted: String,
    /// The last line that it has not finished.
    rest: Vec<u8>,
    errors: bool,
    /// What `watch` has printed last.
    screen: Screen,
}

/// Number of a terminal, from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TerminalId(pub usize);

/// What a terminal waits for besides a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Awaited {
    /// A program reads what is typed.
    Input,
    /// The command is not complete.
    RestOfCommand,
}

impl Terminal {
    fn new(shell: Pid) -> Self {
        Terminal {
            shell,
            command: None,
            last: None,
            own: true,
            prompted: String::new(),
            rest: Vec::new(),
            errors: false,
            screen: Screen::default(),
        }
    }
}

impl Session {
    /// Sets up the machine, unless there is one.
    pub fn open_workstation(&mut self, desk: impl FnOnce() -> Desk) {
        if self.workstation.is_some() {
            return;
        }
        let (mut machine, folder, web) = machine::set_up(desk(), self);
        let kubeconfigs = KubeconfigFiles::install(&self.kubeconfigs, &mut machine);
        self.workstation = Some(Box::new(Workstation {
            machine,
            folder,
            terminals: Vec::new(),
            requests: BTreeMap::new(),
            web,
            ready: false,
            look: None,
            missing: Vec::new(),
            node: 0,
            default_node: 0,
            initialised: false,
            cluster: "kind".to_owned(),
            starting: Vec::new(),
            nodes: Nodes::default(),
            without_tls: None,
            kubeconfigs,
        }));
        self.open_node(0);
        self.open_terminal(None);
    }

    /// Opens a terminal; its shell knows what that of `like` knows.
    pub fn open_terminal(&mut self, like: Option<TerminalId>) -> Option<TerminalId> {
        let now = self.world.now();
        let station = self.workstation.as_mut()?;
        let like = like.and_then(|like| station.terminals.get(like.0)).map(|terminal| terminal.shell);
        let shell = match like.and_then(|shell| station.machine.another_terminal(shell)) {
            Some(shell) => shell,
            None => station.machine.start(machine::shell(&station.folder), now).ok()?,
        };
        station.terminals.push(Terminal::new(shell));
        self.run_workstation();
        Some(TerminalId(self.workstation.as_ref()?.terminals.len() - 1))
    }

    /// Types a command at a terminal. It is done when a shell asks for the next one: its exit is then in
    /// [`Session::poll`].
    pub fn type_command(&mut self, at: TerminalId, text: &str) -> ProcessId {
        let process = ProcessId(self.processes.len() as u32 + 1);
        let agent = wavetank_engine::client::Agent::Script;
        self.processes.insert(process, Running::new(Program::Typed(at), agent, RecordId(0)));
        let own = !self.is_remote(at);
        let prompted = self.prompt(at).filter(|_| !own).map(|prompt| prompt.text).unwrap_or_default();
        if let Some(station) = &mut self.workstation
            && let Some(terminal) = station.terminals.get_mut(at.0)
        {
            (terminal.command, terminal.last, terminal.own) = (Some(process), Some(process), own);
            terminal.prompted = prompted;
            terminal.screen = Screen::default();
            station.machine.input(terminal.shell, text.as_bytes());
            station.machine.input(terminal.shell, b"\n");
        }
        self.run_workstation();
        process
    }

    /// The shell that asks for a command at a terminal: the machine's, or one in a container.
    pub fn prompt(&self, at: TerminalId) -> Option<Prompt> {
        let station = self.workstation.as_ref()?;
        match station.machine.reader(station.terminals.get(at.0)?.shell)? {
            Reader::Shell(prompt) => Some(prompt),
            Reader::Program(_) => match self.remote_reader(at)? {
                Reader::Shell(prompt) => Some(prompt),
                Reader::Program(_) => None,
            },
        }
    }

    /// Whether a program in a container has the terminal.
    pub fn is_remote(&self, at: TerminalId) -> bool {
        self.remote(at).is_some()
    }

    /// Whether the shell at a terminal was opened on a node.
    pub fn is_on_node(&self, at: TerminalId) -> bool {
        self.running_at(at).iter().any(|words| *words == NODE_SHELL)
    }

    /// The node on which the shell at a terminal was opened.
    pub fn node_at(&self, at: TerminalId) -> Option<u32> {
        self.node_called(self.shell_at(at)?.hostname.as_ref()?)
    }

    /// The shell that reads at a terminal, or would without a program in a container: the last one on a node.
    fn shell_at(&self, at: TerminalId) -> Option<&ProcessInfo> {
        let station = self.workstation.as_ref()?;
        let first = station.terminals.get(at.0)?.shell;
        let is_shell = |info: &&ProcessInfo| info.pid == first || info.session == first && *info.args == NODE_SHELL;
        station.machine.processes().filter(is_shell).last()
    }

    /// Notes the node of the program that has made a request.
    fn note_caller(&mut self, request: u64) {
        let host = self.workstation.as_ref().and_then(|station| station.machine.caller(request)?.hostname.clone());
        let node = host.and_then(|host| self.node_called(&host));
        if let Some(station) = &mut self.workstation {
            station.node = node.unwrap_or(station.default_node);
        }
    }

    /// Takes the last line of a terminal although it has no end, such as a question before an answer.
    pub fn take_unfinished_line(&mut self, at: TerminalId) -> String {
        let terminal = self.workstation.as_mut().and_then(|station| station.terminals.get_mut(at.0));
        String::from_utf8_lossy(&terminal.map(|it| std::mem::take(&mut it.rest)).unwrap_or_default()).into_owned()
    }

    /// Whether `exit` has ended the shell of a terminal.
    pub fn is_closed(&self, at: TerminalId) -> bool {
        let Some(station) = &self.workstation else { return false };
        station.terminals.get(at.0).is_some_and(|terminal| station.machine.exited(terminal.shell).is_some())
    }

    /// What waits for input at a terminal that is no command.
    pub fn awaited(&self, at: TerminalId) -> Option<Awaited> {
        let station = self.workstation.as_ref()?;
        let shell = station.terminals.get(at.0)?.shell;
        // A program in a container that kubectl feeds from a pipe does not wait for the terminal.
        let local = station.machine.reader(shell)?;
        let reader = if self.is_remote(at) { self.remote_reader(at)? } else { local };
        match reader {
            Reader::Shell(_) => None,
            Reader::Program(reader) if reader == shell && !self.is_remote(at) => Some(Awaited::RestOfCommand),
            Reader::Program(_) => Some(Awaited::Input),
        }
    }

    /// Gives up a command that is not complete, as quotes or loops in it are not closed.
    pub fn give_up_command(&mut self, command: ProcessId) {
        let Some(Program::Typed(at)) = self.processes.get(&command).map(|running| &running.program) else { return };
        let at = *at;
        if let Some(terminal) = self.workstation.as_mut().and_then(|station| station.terminals.get_mut(at.0)) {
            terminal.command = None;
        }
        self.interrupt_terminal(at);
        self.print_typed(command, true, b"bash: syntax error: unexpected end of file\n");
        if let Some(running) = self.processes.get_mut(&command) {
            running.finish(2);
        }
    }

    /// The words of the programs that run at a terminal, without its shell.
    pub fn running_at(&self, at: TerminalId) -> Vec<Vec<String>> {
        let Some(station) = &self.workstation else { return Vec::new() };
        let Some(terminal) = station.terminals.get(at.0) else { return Vec::new() };
        let own = station.machine.processes().filter(|it| it.session == terminal.shell && it.pid != terminal.shell);
        own.map(|info| info.args.to_vec()).collect()
    }

    /// Types input for a program at a terminal.
    pub fn type_input(&mut self, at: TerminalId, text: &str) {
        if let Some(station) = &mut self.workstation
            && let Some(terminal) = station.terminals.get(at.0)
        {
            station.machine.input(terminal.shell, text.as_bytes());
        }
        self.run_workstation();
    }

    /// Presses Ctrl-C at a terminal.
    pub fn interrupt_terminal(&mut self, at: TerminalId) {
        self.press(at, CONTROL_C);
    }

    /// Presses Ctrl-D at a terminal: the program that reads there finds the end of its input.
    pub fn end_input(&mut self, at: TerminalId) {
        self.press(at, CONTROL_D);
    }

    fn press(&mut self, at: TerminalId, key: u8) {
        if let Some(station) = &mut self.workstation
            && let Some(terminal) = station.terminals.get(at.0)
        {
            station.machine.input(terminal.shell, &[key]);
        }
        self.run_workstation();
    }

    /// Takes the names of programs that a command has called and that are not there.
    pub fn take_missing(&mut self, command: ProcessId) -> Vec<String> {
        let Some(station) = &mut self.workstation else { return Vec::new() };
        let all = std::mem::take(&mut station.missing);
        let (own, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|(by, _)| *by == Some(command));
        station.missing = others;
        own.into_iter().map(|(_, name)| name).collect()
    }

    /// Takes the latest client that an installer's etcd would have refused for lack of TLS.
    pub fn take_without_tls(&mut self) -> Option<&'static str> {
        self.workstation.as_mut()?.without_tls.take()
    }

    fn note_without_tls(&mut self, client: &'static str) {
        if let Some(station) = self.workstation.as_mut().filter(|_| self.world.setup().like.is_some()) {
            station.without_tls = Some(client);
        }
    }

    /// The files below the home directory that commands have written. Those in the folder in which terminals start have
    /// paths relative to it.
    pub(super) fn written_files(&self) -> Vec<SavedFile> {
        self.workstation.as_ref().map(|station| machine::written(&station.machine, &station.folder)).unwrap_or_default()
    }

    /// When the machine's programs continue.
    pub(super) fn workstation_at(&self) -> Option<Instant> {
        let station = self.workstation.as_ref()?;
        let now = self.world.now();
        let next = station.machine.wake_at().into_iter().chain(station.look).chain(station.nodes.next_at()).min();
        if station.ready { Some(now) } else { next.map(|at| at.max(now)) }
    }

    /// Lets the machine's programs run until all of them wait, and carries out what they ask for.
    pub(super) fn run_workstation(&mut self) {
        let now = self.world.now();
        loop {
            let Some(station) = &mut self.workstation else { return };
            station.ready = false;
            station.look = station.look.filter(|at| *at > now);
            let requests = station.machine.run(now);
            for overrun in station.machine.take_overruns().iter().filter(|overrun| overrun.exceeded.is_budget()) {
                self.world.report_shortcut(Shortcut::Budget.taken(TERMINAL.to_owned()).subject(overrun.to_string()));
            }
            let none = requests.is_empty();
            self.follow_node_files();
            for (id, request) in requests {
                self.note_caller(id);
                self.carry_out_request(Caller::Program(id), request);
            }
            if none && !self.workstation.as_ref().is_some_and(|station| station.ready) {
                break;
            }
        }
        self.end_abandoned_clients();
        self.read_terminals();
    }

    /// Passes on what the terminals show, and ends the commands after which a shell asks for the next.
    pub(super) fn read_terminals(&mut self) {
        let count = self.workstation.as_ref().map_or(0, |station| station.terminals.len());
        for at in (0..count).map(TerminalId) {
            self.read_terminal(at);
        }
    }

    fn read_terminal(&mut self, at: TerminalId) {
        let Some(terminal) = self.workstation.as_mut().and_then(|station| station.terminals.get_mut(at.0)) else {
            return;
        };
        let (shell, command, last) = (terminal.shell, terminal.command, terminal.last);
        let written = self.workstation.as_mut().map(|it| it.machine.take_output(shell)).unwrap_or_default();
        let Some(by) = command.or(last) else { return };
        for output in written {
            self.show(at, by, output);
        }
        let Some(command) = command else { return };
        // A terminal that `exit` has closed shows no exit code.
        let is_closed = self.workstation.as_ref().is_some_and(|station| station.machine.exited(shell).is_some());
        let closed = || is_closed.then(|| Prompt { text: String::new(), status: 0 });
        if let Some(prompt) = self.prompt(at).filter(|_| self.all_shown(at)).or_else(closed) {
            self.finish_typed(at, command, &prompt);
        }
    }

    /// Ends a command after which `prompt` appears at the terminal. The first one of a program that the command has
    /// opened in a container is part of its output.
    fn finish_typed(&mut self, at: TerminalId, command: ProcessId, prompt: &Prompt) {
        let opened = self.is_remote(at);
        let Some(terminal) = self.workstation.as_mut().and_then(|station| station.terminals.get_mut(at.0)) else {
            return;
        };
        terminal.command = None;
        let opened = opened && terminal.own;
        let (mut rest, errors) = (std::mem::take(&mut terminal.rest), terminal.errors);
        if !opened && rest.ends_with(prompt.text.as_bytes()) {
            rest.truncate(rest.len() - prompt.text.len());
        }
        self.print_typed(command, errors, &rest);
        if let Some(running) = self.processes.get_mut(&command) {
            running.finish(prompt.status);
        }
        self.pass_folders();
    }

    /// Takes a program in a container that reads what is typed for one that asks for its next command, as database
    /// clients do.
    pub fn accept_program(&mut self, command: ProcessId) {
        let Some(Program::Typed(at)) = self.processes.get(&command).map(|running| &running.program) else { return };
        let at = *at;
        let terminal = self.workstation.as_ref().and_then(|station| station.terminals.get(at.0));
        let text = terminal.map(|terminal| String::from_utf8_lossy(&terminal.rest).into_owned()).unwrap_or_default();
        self.finish_typed(at, command, &Prompt { text, status: 0 });
    }

    /// Prints whole lines; the last one waits for its end, as a prompt may stand there.
    fn show(&mut self, at: TerminalId, command: ProcessId, output: Written) {
        let Some(terminal) = self.workstation.as_mut().and_then(|station| station.terminals.get_mut(at.0)) else {
            return;
        };
        let (before, errors) = (std::mem::take(&mut terminal.rest), terminal.errors);
        let mut data = terminal.screen.without_repetitions(output.data);
        let prompted = std::mem::take(&mut terminal.prompted);
        if !prompted.is_empty() && data.starts_with(prompted.as_bytes()) {
            data.drain(..prompted.len());
        }
        if errors == output.errors {
            data.splice(..0, before);
        } else {
            self.print_typed(command, errors, &before);
        }
        let end = data.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
        let rest = data.split_off(end);
        self.print_typed(command, output.errors, &data);
        if let Some(terminal) = self.workstation.as_mut().and_then(|station| station.terminals.get_mut(at.0)) {
            (terminal.rest, terminal.errors) = (rest, output.errors);
        }
    }

    fn print_typed(&mut self, command: ProcessId, errors: bool, data: &[u8]) {
        if data.is_empty() {
            return;
        }
        let stream = if errors { Stream::Stderr } else { Stream::Stdout };
        let text = String::from_utf8_lossy(data).into_owned();
        if let Some(running) = self.processes.get_mut(&command) {
            running.note_output(stream, &text);
        }
        let at = self.now();
        self.output.push(Output { at, process: command, stream, text });
    }

    /// Ends a command that was typed and that the script gives up.
    pub(super) fn interrupt_typed(&mut self, command: ProcessId) {
        let Some(Program::Typed(at)) = self.processes.get(&command).map(|running| &running.program) else { return };
        let at = *at;
        if let Some(terminal) = self.workstation.as_mut().and_then(|station| station.terminals.get_mut(at.0)) {
            // What the shell prints from now on is about its next prompt.
            (terminal.command, terminal.last) = (None, None);
            terminal.rest.clear();
        }
        self.interrupt_terminal(at);
        if let Some(running) = self.processes.get_mut(&command) {
            running.interrupt();
        }
    }
}

//! The learner's machine beside the cluster: terminals with bash, files, and the clients of the cluster.
//!
//! Its programs are those of `engine/container`. It starts no real program, opens no socket, and changes no real file.
//!
//! Only two files know `Session`: `api` has its public methods, and `driver` lends its fields to the other parts and
//! starts the clients that they ask for.
//!
//! * `hosts` – the machine and the nodes, as tools and systemd change them.
//! * `terminal` – what runs and reads at a terminal; `typed` – commands from their input to their exit.
//! * `machine` – the machine's programs and files; `project` – the files that it has from the folder of a page.
//! * `clients` – kubectl and etcdctl as programs of the machine, and of containers; `plugins` – those of kubectl.
//! * `editors` – who changes the file that an editor has opened.
//! * `program_files` – what a real program gets from the machine.
//! * `kubeconfigs` – kubectl's configuration as files.
//! * `tools` – programs for clusters and nodes, such as minikube and crictl.
//! * `network` – HTTP to local ports, to the cluster, and to saved web pages.
//! * `load` – where the requests of `hey` and `ab` go.
//! * `screen` – the rounds of `watch`.
//! * `node` – nodes as machines, with their own files and services; `node_files` – the folders of volumes.

mod api;
mod clients;
mod driver;
mod editors;
mod hosts;
mod kubeconfigs;
mod load;
mod machine;
mod network;
mod node;
mod node_files;
mod node_ports;
mod plugins;
mod program_files;
pub mod project;
mod screen;
mod terminal;
mod tools;
mod typed;

use std::collections::BTreeMap;
use std::sync::Arc;

use inputs::files::UserFiles;
use kubectl::{Kubeconfigs, SavedFile};
use wavetank_engine::World;
use wavetank_engine::container::files::{Files, Node};
use wavetank_engine::container::{Container, Reply};
use wavetank_engine::kernel::Instant;
use wavetank_engine::setup::Setup;

pub(super) use self::clients::Client;
pub(super) use self::driver::Invocation;
use self::kubeconfigs::KubeconfigFiles;
pub use self::machine::{Desk, is_program};
use self::node::Nodes;
pub(super) use self::program_files::ProgramFiles;
use self::tools::Rest;
#[doc(hidden)]
pub use self::tools::local_images::ImageBuild;
use self::typed::Terminal;
use super::ProcessId;
use crate::web::Web;
pub use crate::web::{URLS, saved_as, saved_pages};

/// What assumptions name in the place of a pod.
const TERMINAL: &str = "the terminal";

/// The state of the machine and of the nodes' files and services.
#[derive(Clone)]
pub(super) struct Workstation {
    machine: Container,
    /// The folder in which terminals start.
    folder: String,
    /// The folder of the user's disk of which that is a copy.
    source: Option<std::path::PathBuf>,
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
    /// The cluster that `kind`, `k3d` or `minikube` has created last.
    created: Option<String>,
    /// The name that `kind create cluster` was given.
    cluster: String,
    /// The requests of programs that wait until the API server answers.
    starting: Vec<(u64, Rest)>,
    nodes: Nodes,
    /// The latest client that has reached etcd without TLS.
    without_tls: Option<&'static str>,
    kubeconfigs: KubeconfigFiles,
    editors: editors::Editors,
    images: tools::local_images::LocalImages,
}

/// The shell that is opened on a node.
const NODE_SHELL: [&str; 2] = ["bash", "-l"];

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

impl Workstation {
    fn new(desk: Desk, world: &World, files: &UserFiles, kubeconfigs: &Arc<Kubeconfigs>) -> Self {
        let source = desk.project.source.clone();
        let (mut machine, folder) = machine::set_up(desk.project, world, files);
        let web = Web::new(files.clone(), desk.web);
        let kubeconfigs = KubeconfigFiles::install(kubeconfigs, &mut machine);

        Workstation {
            machine,
            images: Default::default(),
            folder,
            source,
            terminals: Vec::new(),
            requests: BTreeMap::new(),
            web,
            ready: false,
            look: None,
            missing: Vec::new(),
            node: 0,
            default_node: 0,
            initialised: false,
            created: None,
            cluster: "kind".to_owned(),
            starting: Vec::new(),
            nodes: Nodes::default(),
            without_tls: None,
            editors: editors::Editors::default(),
            kubeconfigs,
        }
    }

    /// When the machine's programs continue.
    pub(super) fn next_at(&self, now: Instant) -> Option<Instant> {
        let next = self.machine.wake_at().into_iter().chain(self.look).chain(self.nodes.next_at()).min();
        if self.ready { Some(now) } else { next.map(|at| at.max(now)) }
    }

    /// Replies to a request of the machine's programs.
    fn answer(&mut self, request: u64, reply: Reply) {
        self.machine.answer(request, reply);
        self.ready = true;
    }

    /// The files below the home directory that commands have written. Those in the folder in which terminals start have
    /// paths relative to it.
    pub(super) fn written_files(&self) -> Vec<SavedFile> {
        machine::written(&self.machine, &self.folder)
    }

    /// The files as a node sees them.
    fn files_of(&self, setup: &Setup, node: u32, cwd: &str) -> Files {
        self.machine.files().seen_from(cwd).on_machine(&hosts::node_name(setup, node))
    }

    /// Makes an absolute path lead to a folder of the project.
    fn link_project_folder(&mut self, folder: &str, path: &str) {
        let target = format!("{}/{folder}", self.folder);
        let link = Node::link(target.trim_end_matches('/'));
        self.machine.files_mut().root_mut().put(path.trim_end_matches('/'), link);
    }

    fn open_terminal(&mut self, like: Option<TerminalId>, now: Instant) -> Option<TerminalId> {
        let like = like.and_then(|like| self.terminals.get(like.0)).map(|terminal| terminal.shell);
        let shell = match like.and_then(|shell| self.machine.another_terminal(shell)) {
            Some(shell) => shell,
            None => self.machine.start(machine::shell(&self.folder), now).ok()?,
        };

        self.terminals.push(Terminal::new(shell));
        Some(TerminalId(self.terminals.len() - 1))
    }

    fn type_input(&mut self, at: TerminalId, text: &str) {
        if let Some(terminal) = self.terminals.get(at.0) {
            self.machine.input(terminal.shell, text.as_bytes());
        }
    }

    fn take_missing(&mut self, command: ProcessId) -> Vec<String> {
        self.missing.extract_if(.., |(by, _)| *by == Some(command)).map(|(_, name)| name).collect()
    }
}

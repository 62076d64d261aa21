//! Programs of the learner's machine for clusters and their nodes: `crictl`, `docker exec`, `journalctl`, `k3d`,
//! `kind`, `kubeadm`, `kustomize`, `minikube`, `scp`, `ssh`, `systemctl`.
//!
//! They answer from the state of the simulated cluster. It is there from the start, so a program that creates a cluster
//! reports this one.

mod crictl;
mod flags;
mod journalctl;
mod k3d;
mod kind;
mod kubeadm;
mod kustomize;
mod minikube;
mod remote;
mod systemctl;
mod table;

use std::collections::VecDeque;

use serde_json::Value;
use wavetank_engine::objects::{Kind, json};

use super::super::Session;
use super::node::Unit;

/// What becomes of a call.
pub(super) enum Done {
    /// It has printed this.
    Ended { stdout: String, stderr: String, code: i32 },
    /// It goes on as kubectl with these arguments.
    Kubectl(Vec<String>),
    /// As `Ended` with code 0, and it has written files: paths and texts.
    Wrote { stdout: String, stderr: String, files: Vec<(String, String)> },
    /// kubectl is called for it first.
    After(Rest),
    /// As `After`, once the API server answers.
    Started(Rest),
    /// It goes on as a shell on a node, which carries out a command or reads the terminal.
    Shell(u32, Option<String>),
    /// It has printed this, and goes on with the journal of these units.
    Follows(String, Vec<Unit>),
    /// This part of the program is not simulated: its name, such as `kubeadm reset`.
    Missing(String),
}

/// What a program still does after a call of kubectl, whose output is left out.
#[derive(Clone, Debug, Default)]
pub(in crate::session) struct Rest {
    /// Further calls: arguments, and standard input.
    pub calls: VecDeque<(Vec<String>, Option<String>)>,
    /// What is printed at the end, if no call fails.
    pub stdout: String,
}

impl Done {
    fn printed(stdout: impl Into<String>) -> Done {
        Done::Ended { stdout: stdout.into(), stderr: String::new(), code: 0 }
    }

    /// As [`Done::printed`], to standard error.
    fn reported(stderr: impl Into<String>) -> Done {
        Done::Ended { stdout: String::new(), stderr: stderr.into(), code: 0 }
    }

    fn failed(stderr: impl Into<String>, code: i32) -> Done {
        Done::Ended { stdout: String::new(), stderr: stderr.into(), code }
    }
}

/// Options with their values, and operands.
#[derive(Debug, Default)]
struct Line {
    options: Vec<(String, String)>,
    operands: Vec<String>,
    /// What follows `--`.
    rest: Vec<String>,
}

impl Line {
    /// `valued`: names of options whose value is the next word. An option after the first `plain` operands belongs to
    /// another program.
    fn of(args: &[String], valued: &[&str], plain: usize) -> Line {
        let mut line = Line::default();
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            let name = arg.trim_start_matches('-');
            if arg == "--" && line.operands.len() <= plain {
                // Right behind the plain operands begins the other program's command.
                let rest = if line.operands.len() < plain { &mut line.rest } else { &mut line.operands };
                rest.extend(args.cloned());
                break;
            }
            if name.is_empty() || name == arg || line.operands.len() >= plain {
                line.operands.push(arg.clone());
            } else if let Some((name, value)) = name.split_once('=') {
                line.options.push((name.to_owned(), value.to_owned()));
            } else {
                let value =
                    if valued.contains(&name) { args.next().cloned().unwrap_or_default() } else { String::new() };
                line.options.push((name.to_owned(), value));
            }
        }
        line
    }

    fn value(&self, names: &[&str]) -> Option<&str> {
        self.options.iter().rev().find(|(name, _)| names.contains(&name.as_str())).map(|(_, value)| value.as_str())
    }

    fn has(&self, names: &[&str]) -> bool {
        self.value(names).is_some()
    }

    fn operand(&self, at: usize) -> &str {
        self.operands.get(at).map_or("", String::as_str)
    }
}

/// Carries out a call; `None` if the program is none of these.
pub(super) fn call(session: &mut Session, name: &str, args: &[String], cwd: &str) -> Option<Done> {
    Some(match name {
        "crictl" => crictl::run(session, args),
        "docker" => remote::docker(session, args)?,
        "journalctl" => journalctl::run(session, args),
        "kubelet" if args == ["--version"] => Done::printed(format!("Kubernetes {}\n", kubeadm::VERSION)),
        "k3d" => k3d::run(session, args),
        "kustomize" => kustomize::run(&session.workstation.as_ref()?.machine.files().seen_from(cwd), args),
        "kind" => kind::run(session, args),
        "kubeadm" => kubeadm::run(session, args),
        "minikube" => minikube::run(session, args),
        "scp" => remote::scp(session, args, cwd),
        "service" => systemctl::run(session, &args.iter().rev().cloned().collect::<Vec<_>>()),
        "ssh" => remote::ssh(session, args),
        "systemctl" => systemctl::run(session, args),
        _ => return None,
    })
}

/// A name, or an empty text.
fn text<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

impl Session {
    /// The node on which commands about nodes are typed.
    pub(super) fn current_node(&self) -> u32 {
        self.workstation.as_ref().map_or(0, |station| station.node)
    }

    pub(super) fn current_node_name(&self) -> String {
        self.node_name(self.current_node())
    }

    pub(super) fn node_name(&self, number: u32) -> String {
        self.world.setup().nodes.get(number as usize).map(|node| node.name.to_string()).unwrap_or_default()
    }

    /// The node with a name, an address, or the name of its machine.
    pub(super) fn node_called(&self, name: &str) -> Option<u32> {
        let setup = self.world.setup();
        let is = |number: u32, node: &str| node == name || setup.node_ip(number).to_string() == name;
        (0..).zip(&setup.nodes).find(|(number, node)| is(*number, &node.name)).map(|(number, _)| number)
    }

    pub(super) fn listed(&self, kind: Kind) -> Vec<Value> {
        self.world.objects(kind).iter().map(|object| json::to_json(object)).collect()
    }

    /// Whether all nodes are without power.
    fn is_off(&self) -> bool {
        self.world.powerless().count() == self.world.setup().nodes.len()
    }

    /// Switches all nodes off, or on again.
    fn power(&mut self, on: bool) {
        if on != self.is_off() {
            return;
        }
        let names: Vec<String> = self.world.setup().nodes.iter().map(|node| format!("node/{}", node.name)).collect();
        for name in names {
            let done = if on { self.restart(&name) } else { self.crash(&name, false) };
            drop(done);
        }
    }

    /// `containerd` and its version, as nodes report them.
    fn runtime(&self) -> (String, String) {
        let nodes = self.listed(Kind::Node);
        let version = nodes.first().map_or("", |node| text(node, "/status/nodeInfo/containerRuntimeVersion"));
        let (name, version) = version.split_once("://").unwrap_or(("containerd", "2.0.0"));
        (name.to_owned(), version.to_owned())
    }
}

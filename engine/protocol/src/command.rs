//! A command line as a value. The parsers of kubectl and etcdctl make it, so that nothing else has to know their verbs
//! and flags.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

/// What a command line asks for, wherever its flags stand and however they are spelt.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Command {
    /// `kubectl`, without a folder, and also for its alias `k`.
    pub program: String,
    /// `rollout` of `kubectl rollout status`. Empty if the line has none, or the program is not known.
    pub verb: String,
    /// `status`, or `secret generic` of `kubectl create secret generic`; not abbreviated.
    pub subcommand: String,
    /// The value of kubectl's global flag `--namespace`.
    pub namespace: Option<String>,
    /// The other words that are neither flags nor their values.
    pub operands: Vec<String>,
    /// The words after `--`, such as the program that `kubectl exec` runs.
    pub after_dash: Vec<String>,
    /// The values of the flags by their long names, without the dashes. A switch has `true` or `false`.
    pub flags: BTreeMap<&'static str, Vec<String>>,
    pub effect: Effect,
    /// Whether it runs until it is stopped, as `kubectl get --watch` does.
    pub is_endless: bool,
    /// Whether it has a flag that the program does not know. The value of that flag may be among the operands.
    pub has_unknown_flag: bool,
    /// Whether it stands for one request of a real client. `program` then names the client, and `verb` the method.
    pub is_call: bool,
}

/// Adds nothing to the fingerprint of a trace, which has the line. A better description then changes no fingerprint.
impl Hash for Command {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// What a command is meant to do to the cluster. It may still fail.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Effect {
    /// It needs no cluster: `kubectl config`, `--help`, `--local`.
    Local,
    /// Also a dry run of a change.
    Reads,
    /// It ends when a state has come: `kubectl wait`, `kubectl rollout status`.
    Waits,
    /// It works in a container, where it may do anything: `kubectl exec`, `attach`, `cp`, `debug`.
    Enters,
    /// It passes connections on: `kubectl port-forward`, `kubectl proxy`.
    Forwards,
    /// It makes objects that must not exist yet: `kubectl create`, `run`, `expose`.
    Creates,
    /// It brings about a state that may be there already: `kubectl apply`, `kubectl uncordon`.
    Ensures,
    /// It changes or deletes what exists: `kubectl scale`, `kubectl delete`, `etcdctl put`.
    Changes,
    /// `kubectl drain`
    Drains,
    /// Another program, or a verb that does not exist.
    #[default]
    Unknown,
}

impl Effect {
    /// Whether it is meant to write to the API server or to etcd.
    pub fn writes(self) -> bool {
        matches!(self, Effect::Creates | Effect::Ensures | Effect::Changes | Effect::Drains)
    }
}

impl Command {
    /// A program of which nothing is known but its words.
    pub fn unknown(program: &str, arguments: &[String]) -> Command {
        Command { program: program.to_owned(), operands: arguments.to_vec(), ..Command::default() }
    }

    pub fn is_kubectl(&self) -> bool {
        self.program == "kubectl"
    }

    /// The verb with its subcommand: `set image`.
    pub fn name(&self) -> String {
        format!("{} {}", self.verb, self.subcommand).trim_end().to_owned()
    }

    /// The last value of a flag.
    pub fn flag(&self, name: &str) -> Option<&str> {
        self.flags.get(name)?.last().map(String::as_str)
    }

    /// Whether a flag is given and not switched off, as with `--watch=false`.
    pub fn has(&self, name: &str) -> bool {
        self.flag(name).is_some_and(|value| value != "false")
    }
}

//! What is assumed for a lesson, in the place of its reader.

use super::{Assumption, filled, quoted};

/// A decision that a lesson leaves to its reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LessonAssumption {
    NodeName,
    FileContent,
    FileEdit,
    Placeholder,
    Renamed,
    Retyped,
    Retry,
    EtcdTls,
    Applied,
    Meanwhile,
    Policies,
    NodeShell,
    PodShell,
    Interrupt,
}

/// In `what` and `assumed`, `{subject}` and `{detail}` stand for the parts of the assumption.
pub(super) struct Row {
    pub id: &'static str,
    /// For the manual: when the assumption is made, and what is assumed then.
    pub when: &'static str,
    pub then: &'static str,
    what: &'static str,
    assumed: &'static str,
    pub setting: Option<&'static str>,
}

/// In the order of [`LessonAssumption`].
pub(super) const ROWS: [Row; LessonAssumption::Interrupt as usize + 1] = [
    Row {
        id: "node-name",
        when: "A lesson names a node, but does not describe its cluster.",
        then: "The cluster has a node with that name.",
        what: "the lesson does not say what the node {subject} is",
        assumed: "it is assumed to be {detail}",
        setting: Some("the directive `nodes` or `cluster`"),
    },
    Row {
        id: "file-content",
        when: "A command in a lesson names a file that does not exist at that path.",
        then: "The file's content is a code block above the command, or the file is in another folder.",
        what: "{subject} is not where the command looks for it",
        assumed: "it is assumed to be {detail}",
        setting: Some("the directive `file`"),
    },
    Row {
        id: "file-edit",
        when: "A lesson shows a file, or part of a file, a second time.",
        then: "The reader has edited the file to match.",
        what: "{subject} is changed by hand",
        assumed: "it is assumed to be changed as in {detail}",
        setting: Some("the directive `file`"),
    },
    Row {
        id: "placeholder",
        when: "A command contains a placeholder, or the shell expands a variable that was never set.",
        then: "The reader fills in the name that fits.",
        what: "the reader has to fill in `{subject}`",
        assumed: "it is assumed to be {detail}",
        setting: Some("a variable, and the directive `capture`"),
    },
    Row {
        id: "renamed",
        when: "A command contains a name, address or port from the author's own cluster.",
        then: "The command means the corresponding name, address or port in this run.",
        what: "{subject} comes from the author's cluster",
        assumed: "it is assumed to mean {detail}",
        setting: None,
    },
    Row {
        id: "retyped",
        when: "A command contains no-break spaces, colour codes, typographic quotes or dashes, highlighting marks, or \
            an indented `EOF`.",
        then: "The reader types the command without them.",
        what: "a shell would misread {subject} of the command",
        assumed: "the reader is assumed to correct that",
        setting: None,
    },
    Row {
        id: "retry",
        when: "A command comes too early: `kubectl top` has no metrics yet, the webhook of a new add-on does not \
            answer yet, a shell in a container is not open, or a local port is still being forwarded.",
        then: "The reader tries again, or stops the earlier command.",
        what: "{subject}",
        assumed: "the reader is assumed to {detail}",
        setting: None,
    },
    Row {
        id: "etcd-tls",
        when: "A lesson connects without a client certificate to the etcd of a cluster with `like`.",
        then: "etcd answers, although a real one would refuse.",
        what: "a real etcd refuses {subject}, which has no client certificate",
        assumed: "it is assumed to answer",
        setting: Some("`--cacert`, `--cert` and `--key`, or port 2381 for metrics"),
    },
    Row {
        id: "applied",
        when: "A command names an object that appears only in a manifest above it, and no command applies that \
            manifest.",
        then: "The reader has applied the manifest.",
        what: "no command has applied the manifest of {subject}",
        assumed: "the reader is assumed to apply {detail}",
        setting: Some("a command that applies it"),
    },
    Row {
        id: "meanwhile",
        when: "A lesson shows `Terminating` directly after `kubectl delete`.",
        then: "The reader runs the next command without waiting for the deletion to finish.",
        what: "{subject} ends only when the object is gone",
        assumed: "the reader is assumed to continue without waiting, as with `--wait=false`",
        setting: Some("`--wait=false`"),
    },
    Row {
        id: "policies",
        when: "A lesson for kubeadm or minikube contains a NetworkPolicy.",
        then: "The cluster's network plugin enforces policies.",
        what: "the lesson does not say whether its network plugin enforces {subject}",
        assumed: "the plugin is assumed to enforce them, because the lesson uses them",
        setting: Some("`network: #{ policies: false }` of `cluster`"),
    },
    Row {
        id: "node-shell",
        when: "A lesson opens a shell on a node, continues with kubectl, and then has a command that must run on a \
            node.",
        then: "The command runs on the same node. If it names a component of the control plane, it runs on the control \
            plane.",
        what: "the lesson has not left the shell of {subject} with `exit`",
        assumed: "the command is assumed to be for {detail}",
        setting: Some("`exit`, or `ssh NODE` before the command"),
    },
    Row {
        id: "pod-shell",
        when: "A lesson opens a shell in a container, and goes on below a heading without a later `exit`.",
        then: "The reader has left the shell at the heading.",
        what: "the lesson has not left {subject} with `exit`",
        assumed: "the command is assumed to be for the reader's machine",
        setting: Some("`exit` after the last command for the container"),
    },
    Row {
        id: "ctrl-c",
        when: "A command keeps running, and the lesson does not say when the reader stops it.",
        then: "The reader presses Ctrl-C at the moment that the assumption names.",
        what: "the lesson does not say when {subject} is stopped",
        assumed: "the reader is assumed to press Ctrl-C {detail}",
        setting: Some("`timeout`, or the directive `terminal`"),
    },
];

/// How the subject of an assumption begins, before the line.
const LINE: &str = "line ";

impl LessonAssumption {
    /// The assumption for the command in a `line` of a lesson's text, which is at `place` for its author: `lab.md:12`.
    pub fn made(self, line: usize, place: &str, subject: &str, detail: &str) -> Assumption {
        let row = &ROWS[self as usize];
        let values = [("subject", subject), ("detail", detail)];
        Assumption {
            id: row.id.to_owned(),
            subject: format!("{LINE}{line}: {}", quoted(subject)),
            object: quoted(place),
            what: format!("{}: {}", quoted(place), filled(row.what, &values)),
            assumed: filled(row.assumed, &values),
            setting: row.setting.map(str::to_owned),
            ignored: None,
        }
    }
}

impl Assumption {
    /// For a [`LessonAssumption`], the line of its command in the text of the lesson.
    pub fn line(&self) -> Option<usize> {
        let subject = self.subject.strip_prefix(LINE).filter(|_| ROWS.iter().any(|row| row.id == self.id))?;
        subject.split(':').next()?.parse().ok()
    }
}

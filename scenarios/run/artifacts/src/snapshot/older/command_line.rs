//! How versions 1 to 4 have read a command line. They did not ask kubectl's parser, and their files have steps and
//! outputs that follow from these rules. So the lists here never change.

use crate::snapshot::command_line::{Effect, Meaning};

/// Flags that may come before the verb, with a value in the next word.
const GLOBAL_FLAGS: [&str; 9] = [
    "-n",
    "--namespace",
    "--context",
    "--kubeconfig",
    "--as",
    "--as-group",
    "--user",
    "--request-timeout",
    "--endpoints",
];

pub(super) fn read_meaning(line: &str) -> Meaning {
    let effect = effect(line);
    Meaning {
        effect,
        verb: verb(line).to_owned(),
        confirms: effect != Effect::Reads,
        follows: follows(line),
        has_format: has_format(line),
        sets_image: line.contains("set image"),
    }
}

fn effect(line: &str) -> Effect {
    let is_compound = ["&&", ";", "| kubectl", "xargs"].iter().any(|sign| line.contains(sign));
    match operands(line).as_slice() {
        ["kubectl", "drain", ..] => Effect::Drains,
        _ if is_compound => Effect::Changes,
        ["kubectl", "cordon" | "uncordon", ..] => Effect::Cordons,
        ["kubectl", "wait", ..] | ["kubectl", "rollout", "status", ..] | ["sleep", ..] => Effect::Waits,
        ["kubectl", "get" | "describe" | "logs" | "events" | "top" | "explain" | "diff" | "version", ..]
        | ["kubectl", "api-resources" | "api-versions" | "cluster-info" | "config" | "kustomize", ..]
        | ["kubectl", "rollout", "history", ..]
        | ["kubectl", "auth", "can-i" | "whoami", ..]
        | ["etcdctl", "get" | "watch" | "endpoint", ..]
        | ["etcdctl", _, "list", ..]
        | ["curl" | "ls", ..] => Effect::Reads,
        _ => Effect::Changes,
    }
}

/// The verb of a kubectl; empty for other programs.
fn verb(line: &str) -> &str {
    let operands = operands(line);
    let verb = operands.iter().rposition(|word| *word == "kubectl").and_then(|place| operands.get(place + 1));
    verb.copied().unwrap_or_default()
}

/// Whether a command prints changes continuously.
pub(super) fn follows(command: &str) -> bool {
    let mut words = command.lines().next().unwrap_or_default().split_whitespace();
    match words.next() {
        Some("kubectl") => words.any(|word| word == "-w" || word.starts_with("--watch")),
        _ => words.any(|word| word == "watch" || word == "keep-alive"),
    }
}

/// Whether it asks for an output format other than the usual table.
fn has_format(line: &str) -> bool {
    let mut words = line.split('|').next().unwrap_or_default().split_whitespace();
    !words.clone().any(|word| word.ends_with("wide"))
        && words.any(|word| ["-o", "--output", "--raw", "--template"].iter().any(|flag| word.starts_with(flag)))
}

/// The words of the first line that are no flags.
fn operands(line: &str) -> Vec<&str> {
    let mut words = line.lines().next().unwrap_or_default().split_whitespace();
    let mut operands = Vec::new();
    while let Some(word) = words.next() {
        if GLOBAL_FLAGS.contains(&word) {
            words.next();
        } else if !word.starts_with('-') {
            operands.push(word);
        }
    }
    operands
}

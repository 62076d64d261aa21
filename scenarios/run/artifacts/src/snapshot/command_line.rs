//! What a command line does, as far as a snapshot has to know it.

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

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    Reads,
    Waits,
    /// `cordon`, `uncordon`.
    Cordons,
    Drains,
    /// Also whatever is not known.
    Changes,
}

pub(super) fn effect(line: &str) -> Effect {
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
pub(super) fn verb(line: &str) -> &str {
    let operands = operands(line);
    let verb = operands.iter().rposition(|word| *word == "kubectl").and_then(|place| operands.get(place + 1));
    verb.copied().unwrap_or_default()
}

/// Whether a word is like `deployment/web`.
pub(super) fn is_workload(word: &str) -> bool {
    matches!(word.split_once('/'), Some(("deployment" | "statefulset" | "daemonset" | "cronjob", _)))
}

/// The only workload that it names, and its namespace.
pub(super) fn find_workload(line: &str) -> Option<(&str, &str)> {
    let words = line.split([' ', '=']);
    let [workload] = Vec::from_iter(words.clone().filter(|word| is_workload(word)))[..] else { return None };
    let namespace = words.skip_while(|word| !matches!(*word, "-n" | "--namespace")).nth(1);
    Some((workload, namespace.unwrap_or("default")))
}

/// Whether it sends manifests, whose order must not matter.
pub(super) fn applies(line: &str) -> bool {
    matches!(verb(line), "apply" | "create" | "replace" | "delete")
}

/// Whether it passes on the user's data, which may look like a message of kubectl.
pub(super) fn prints_any_text(line: &str) -> bool {
    matches!(verb(line), "logs" | "exec" | "get")
}

/// Whether its output has the counters of etcd, or metrics.
pub(super) fn prints_counters(line: &str) -> bool {
    ["etcdctl", "etcdutl", "/metrics", ":2379"].iter().any(|word| line.contains(word))
}

/// Whether it shows the ids of etcd's leases or members.
pub(super) fn prints_etcd_ids(line: &str) -> bool {
    line.contains("etcdctl") && line.split(' ').any(|word| matches!(word, "lease" | "member" | "endpoint" | "alarm"))
}

pub(super) fn prints_curl_times(line: &str) -> bool {
    line.contains("curl") && line.contains("%{time_")
}

/// Whether it only draws a random value, in the terminal or in a container.
pub(super) fn prints_only_random(line: &str) -> bool {
    let program = line.split_once(" -- ").map_or(line, |(_, program)| program);
    !line.contains([';', '&', '|', '\n']) && ["uuidgen", "openssl rand "].iter().any(|name| program.starts_with(name))
}

/// Whether it asks for an output format other than the usual table.
pub(super) fn has_format(line: &str) -> bool {
    let mut words = line.split('|').next().unwrap_or_default().split_whitespace();
    !words.clone().any(|word| word.ends_with("wide"))
        && words.any(|word| ["-o", "--output", "--raw", "--template"].iter().any(|flag| word.starts_with(flag)))
}

/// The line without the number of a job in the background.
pub(super) fn without_job(line: &str) -> String {
    let job = line.split_once(" &   [").and_then(|(command, rest)| Some((command, rest.split_once(']')?.1)));
    job.map_or_else(|| line.to_owned(), |(command, rest)| format!("{command} &{rest}"))
}

/// The line without a manifest in a here-document. It counts by its outcome, like one in a file.
pub(super) fn without_manifest(line: &str) -> &str {
    let Some((first, rest)) = line.split_once('\n') else { return line };
    if first.contains("<<") && (applies(first) || rest.contains("apiVersion")) { first } else { line }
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

//! What a command line does, as far as a snapshot has to know it.

use simulation::commands::{self, Command, Effect as Asked};

/// What decides where a command's step begins, and which lines of its output are kept.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Meaning {
    pub effect: Effect,
    /// The verb of the last kubectl; empty for other programs.
    pub verb: String,
    /// Whether it may print lines such as `service/web created`.
    pub confirms: bool,
    /// Whether it prints changes continuously.
    pub follows: bool,
    /// Whether it asks for an output format other than the usual table.
    pub has_format: bool,
    /// Whether it is `kubectl set image`.
    pub sets_image: bool,
}

/// Of the commands in one line, the greatest effect counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Effect {
    #[default]
    Reads,
    Waits,
    /// `cordon`, `uncordon`.
    Cordons,
    /// Also whatever is not known.
    Changes,
    Drains,
}

impl Meaning {
    pub fn of(line: &str) -> Meaning {
        let all = commands::describe_all(line);
        let known = Vec::from_iter(all.iter().filter(|command| !command.verb.is_empty()));
        let kubectl = known.iter().rfind(|command| command.is_kubectl());
        let first_word = line.split_whitespace().next().unwrap_or(line);
        let effect = known.iter().map(|it| read_effect(it)).fold(read_outer_effect(line, first_word), Effect::max);

        let watches = |it: &&Command| it.has("watch") || it.has("watch-only") || it.is_endless && !it.is_kubectl();
        let has_format = |it: &&Command| {
            it.flag("output").is_some_and(|format| format != "wide") || it.has("raw") || it.has("template")
        };
        Meaning {
            effect,
            verb: kubectl.map_or_else(String::new, |command| command.verb.clone()),
            confirms: effect != Effect::Reads || known.iter().any(|command| command.has("dry-run")),
            follows: first_word == "watch" || known.iter().any(watches),
            has_format: kubectl.is_some_and(has_format),
            sets_image: known.iter().any(|command| command.name() == "set image"),
        }
    }

    /// Whether it sends manifests, whose order must not matter.
    pub fn applies(&self) -> bool {
        matches!(self.verb.as_str(), "apply" | "create" | "replace" | "delete")
    }

    /// Whether it passes on the user's data, which may look like a message of kubectl.
    pub fn prints_any_text(&self) -> bool {
        matches!(self.verb.as_str(), "logs" | "exec" | "get")
    }

    pub fn prints_table(&self) -> bool {
        matches!(self.verb.as_str(), "get" | "events") && !self.has_format
    }
}

fn read_effect(command: &Command) -> Effect {
    match command.effect {
        Asked::Local | Asked::Reads => Effect::Reads,
        Asked::Waits => Effect::Waits,
        Asked::Drains => Effect::Drains,
        _ if matches!(command.verb.as_str(), "cordon" | "uncordon") => Effect::Cordons,
        _ => Effect::Changes,
    }
}

/// What a line does besides its runs of kubectl and etcdctl. The later stages of a pipe are taken for filters.
fn read_outer_effect(line: &str, first_word: &str) -> Effect {
    match first_word {
        _ if line.contains("&&") || line.contains(';') => Effect::Changes,
        "sleep" => Effect::Waits,
        "curl" | "ls" => Effect::Reads,
        program if commands::describe(program, &[]).effect == Asked::Local => Effect::Reads,
        _ => Effect::Changes,
    }
}

/// Whether a word is like `deployment/web`.
pub(super) fn is_workload(word: &str) -> bool {
    matches!(word.split_once('/'), Some(("deployment" | "statefulset" | "daemonset" | "cronjob", _)))
}

/// The only workload that it names, and its namespace.
pub(super) fn find_workload(line: &str) -> Option<(String, String)> {
    let mut found = Vec::new();
    for command in commands::describe_kubectl(line) {
        let namespace = command.namespace.as_deref().unwrap_or("default");
        // A flag may name one too, as in `--from=cronjob/report`.
        let words = command.operands.iter().chain(command.flags.values().flatten());
        found.extend(words.filter(|word| is_workload(word)).map(|word| (word.clone(), namespace.to_owned())));
    }
    if found.len() == 1 { found.pop() } else { None }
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

/// The line without the number of a job in the background.
pub(super) fn without_job(line: &str) -> String {
    let job = line.split_once(" &   [").and_then(|(command, rest)| Some((command, rest.split_once(']')?.1)));
    job.map_or_else(|| line.to_owned(), |(command, rest)| format!("{command} &{rest}"))
}

/// The line without a manifest in a here-document. It counts by its outcome, like one in a file.
pub(super) fn without_manifest(line: &str) -> &str {
    let Some((first, rest)) = line.split_once('\n') else { return line };
    if first.contains("<<") && (Meaning::of(first).applies() || rest.contains("apiVersion")) { first } else { line }
}

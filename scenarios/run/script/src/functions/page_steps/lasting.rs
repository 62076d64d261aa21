//! Which commands keep running until they are stopped.

use simulation::commands::{self, Command, Effect, UNEXPANDED};
use wavetank_engine::container::shell::{Call, Survey, is_shell};

use crate::page::TIMED_OUT;

/// Most commands within each other: `sudo`, `kubectl exec`, `sh -c` …
const DEEPEST: usize = 8;

/// Programs that run their arguments.
const BEFORE: [&str; 7] = ["busybox", "env", "nice", "nohup", "stdbuf", "sudo", "time"];

/// When a program keeps running.
enum When {
    Always,
    /// With one of these words, or letters among its options.
    With(&'static [&'static str], &'static str),
    Without(&'static [&'static str], &'static str),
}

#[rustfmt::skip]
const PROGRAMS: [(&[&str], When); 13] = [
    (&["htop", "redis-server", "socat", "watch"], When::Always),
    (&["top"], When::Without(&[], "n")),
    (&["ping", "ping6", "tcpdump"], When::Without(&["--count"], "cw")),
    (&["stress", "stress-ng"], When::Without(&["--timeout"], "t")),
    (&["tail"], When::With(&["--follow"], "fF")),
    (&["journalctl", "crictl"], When::With(&["--follow"], "f")),
    (&["nc", "ncat", "netcat"], When::With(&["--listen"], "l")),
    (&["httpd"], When::With(&[], "f")),
    (&["nginx"], When::With(&["daemon off;"], "")),
    (&["python", "python3"], When::With(&["http.server", "SimpleHTTPServer"], "")),
    (&["sleep"], When::With(&["infinity", "inf"], "")),
    (&["redis-cli"], When::With(&["monitor", "MONITOR", "subscribe", "SUBSCRIBE", "psubscribe", "--stat"], "")),
    (&["minikube"], When::With(&["tunnel", "dashboard", "mount"], "")),
];

/// Whether a command line has a loop without an end, or a program that keeps running.
pub(crate) fn line_lasts(text: &str) -> bool {
    script_lasts(&["bash", "-c", text], 0)
}

/// Whether a program keeps running, or one that it starts in a container.
pub(crate) fn program_lasts(words: &[String]) -> bool {
    lasts(words, 0)
}

/// Whether a loop or a watch has a condition for its end, as `while true; do … && break; done` and
/// `kubectl logs -f web | grep -q ready` have.
pub(super) fn has_end_condition(text: &str) -> bool {
    let survey = Survey::of(&["bash", "-c", text]);
    let mut words = text.split(|c: char| c.is_whitespace() || ";&|()'\"".contains(c));
    let leaves_loop = words.any(|word| word == "do") && words.any(|word| matches!(word, "break" | "exit"));
    let mut after_watch = survey.calls.iter().map(list_words).skip_while(|words| !lasts(words, 0));
    line_lasts(text) && (leaves_loop || after_watch.any(|words| stops_reading(&words)))
}

/// Whether a program ends before its input does.
fn stops_reading(words: &[String]) -> bool {
    let is_limit = |word: &String| match word.strip_prefix("--") {
        Some(option) => matches!(option.split('=').next(), Some("max-count" | "quiet" | "silent")),
        None => word.starts_with('-') && word.contains(['m', 'q']),
    };
    match name(words) {
        "grep" => words.iter().any(is_limit),
        "head" => true,
        "sed" => words.iter().any(|word| word.ends_with("/q") || word.ends_with("/ q")),
        _ => false,
    }
}

/// Whether the `grep` of `kubectl logs -f web | grep -m1 ready` has ended, given the programs that still run. As in a
/// real shell, kubectl then stays until it prints again, and the reader presses Ctrl-C.
pub(super) fn has_stopped_reading(text: &str, running: &[Vec<String>]) -> bool {
    let survey = Survey::of(&["bash", "-c", text]);
    // What follows `&&` or `;` does not run after Ctrl-C.
    let last_calls = if text.contains("&&") || text.contains(';') { 1 } else { usize::MAX };
    survey.calls.iter().rev().take(last_calls).any(|call| stops_reading(&list_words(call)))
        && running.iter().any(|words| program_lasts(words))
        && !running.iter().any(|words| stops_reading(words))
}

/// Whether a command line is one like `timeout 30s kubectl get pods -w`, which the reader lets run to its end.
pub(super) fn has_time_limit(text: &str) -> bool {
    text.split_whitespace().next() == Some("timeout") && local_ports(text).is_empty()
}

/// Whether an exit code only says that `timeout` has stopped a program which never ends by itself, such as a watch.
pub(super) fn is_planned_timeout(text: &str, code: i32) -> bool {
    if code != TIMED_OUT || has_and_after_timeout(text) {
        return false;
    }
    // A call after the last `timeout` has either returned this exit code itself, or has been skipped by `set -e`.
    let mut ends_with_timeout = false;
    for call in &Survey::of(&["bash", "-c", text]).calls {
        let words = list_words(call);
        let limited = find_limited_program(&words);
        ends_with_timeout = limited.is_some();
        let Some(limited) = limited else { continue };

        // A script may be meant to leave its loop before the time is over.
        if is_shell(name(limited)) || !lasts(limited, 0) {
            return false;
        }
    }
    ends_with_timeout
}

/// Whether a command line goes on with `&&` after a `timeout`, whose exit code then skips the rest.
fn has_and_after_timeout(text: &str) -> bool {
    let Some((before, _)) = text.rsplit_once("&&") else { return false };
    let mut words = before.split(|c: char| c.is_whitespace() || "&;|(/'\"".contains(c));
    words.any(|word| word == "timeout")
}

/// A program and its arguments.
fn list_words(call: &Call) -> Vec<String> {
    let arguments = call.args.iter().map(|word| word.as_deref().unwrap_or(UNEXPANDED));
    [call.program.as_str()].into_iter().chain(arguments).map(str::to_owned).collect()
}

/// `kubectl get pods -w` of `timeout -s INT 20 kubectl get pods -w`.
fn find_limited_program(words: &[String]) -> Option<&[String]> {
    if name(words) != "timeout" {
        return None;
    }
    let is_own =
        |word: &&String| word.starts_with(|c: char| "-$".contains(c) || c.is_ascii_digit() || c.is_ascii_uppercase());
    let arguments = &words[1..];
    Some(&arguments[arguments.iter().take_while(is_own).count()..])
}

/// What a command has the reader do while the cluster works.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Attention {
    /// It shows changes until it is stopped.
    Watches,
    /// It ends when the cluster has done something.
    Waits,
}

/// `None` for other commands, and for a job in the background.
pub(super) fn read_attention(text: &str) -> Option<Attention> {
    let survey = Survey::of(&["bash", "-c", text]);
    let mut found = None;
    for call in survey.calls.iter().filter(|call| !call.is_in_background) {
        let words = list_words(call);
        let words = find_limited_program(&words).unwrap_or(&words);
        let command = describe(words);
        match name(words) {
            "watch" => return Some(Attention::Watches),
            "tail" | "journalctl" if lasts(words, 0) => return Some(Attention::Watches),
            _ if command.is_kubectl() && command.effect == Effect::Reads && command.is_endless => {
                return Some(Attention::Watches);
            }
            _ if command.effect == Effect::Waits => found = Some(Attention::Waits),
            _ => {}
        }
    }
    found
}

/// Whether a command line ends as soon as some state has come.
pub(super) fn is_wait(text: &str) -> bool {
    read_attention(text) == Some(Attention::Waits) || text.starts_with("until ")
}

/// Whether a program is `kubectl run` or `attach`, which ends with its container.
pub(super) fn follows_container(words: &[String]) -> bool {
    matches!(describe(words).verb.as_str(), "run" | "attach")
}

/// The local ports of `kubectl port-forward` and `kubectl proxy` in a command line, if they are no variables.
pub(super) fn local_ports(text: &str) -> Vec<u16> {
    const PROXY_PORT: u16 = 8001;
    let mut ports = Vec::new();
    for command in commands::describe_kubectl(text).iter().filter(|command| command.effect == Effect::Forwards) {
        if command.verb == "proxy" {
            ports.push(command.flag("port").and_then(|port| port.parse().ok()).unwrap_or(PROXY_PORT));
        } else {
            ports.extend(command.operands.iter().filter_map(|word| word.split(':').next()?.parse::<u16>().ok()));
        }
    }
    ports
}

fn name(words: &[String]) -> &str {
    words.first().map_or("", |name| name.rsplit('/').next().unwrap_or(name))
}

fn describe(words: &[String]) -> Command {
    words.split_first().map_or_else(Command::default, |(program, arguments)| commands::describe(program, arguments))
}

/// `argv`: a shell with its arguments.
fn script_lasts(argv: &[impl AsRef<str>], depth: usize) -> bool {
    let survey = Survey::of(argv);
    let mut awaited = survey.calls.iter().filter(|call| !call.is_in_background).map(list_words);
    survey.has_endless_loop
        || argv.iter().any(|word| word.as_ref().contains("for ((;;))"))
        || awaited.any(|words| lasts(&words, depth))
}

fn lasts(words: &[String], depth: usize) -> bool {
    let is_before = |word: &&String| BEFORE.contains(&word.as_str()) || word.starts_with('-') || word.contains('=');
    let words = &words[words.iter().take_while(is_before).count()..];
    let Some(arguments) = words.get(1..).filter(|_| depth < DEEPEST) else { return false };
    let has = |all: &[&str], letters: &str| {
        arguments.iter().any(|word| {
            let options = word.strip_prefix('-').filter(|options| !options.starts_with('-')).unwrap_or_default();
            all.contains(&word.as_str()) || options.contains(|c: char| letters.contains(c))
        })
    };
    match name(words) {
        name if is_shell(name) => script_lasts(words, depth + 1),
        "kubectl" | "k" | "etcdctl" => {
            let command = describe(words);
            command.is_endless || command.effect == Effect::Enters && lasts(&command.after_dash, depth + 1)
        }
        name => PROGRAMS.iter().find(|(names, _)| names.contains(&name)).is_some_and(|(_, when)| match when {
            When::Always => true,
            When::With(all, letters) => has(all, letters),
            When::Without(all, letters) => !has(all, letters),
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_that_keep_running_are_found_behind_others() {
        for text in [
            "kubectl exec -n shop web -- tail -n1 -f /log | grep x",
            "kubectl exec web -- sh -c 'cd /; while true; do date; done'",
            "sudo ETCDCTL_API=3 etcdctl --cert=a watch /",
            "date && nc -lk -p 80 2>&1",
            "ping web # until -c",
            "kubectl --context a -n $NS --request-timeout 1m get pods -Aw",
        ] {
            assert!(line_lasts(text), "{text}");
        }
        for text in [
            "kubectl exec web -- ping -c 2 db",
            "kubectl exec web -- grep -w get -f x",
            "kubectl get -f web.yaml",
            "timeout 5 tail -f x",
            "tail -f x | cat & sleep 1",
            "echo 'watch it'",
            "cat > a.sh <<E\nwatch ls\nE",
        ] {
            assert!(!line_lasts(text), "{text}");
        }
    }

    #[test]
    fn a_timeout_is_planned_only_if_it_skips_no_command() {
        for (text, is_planned) in [
            ("kubectl wait pod/web --for=create --timeout 5s && WATCH", true),
            ("WATCH; WATCH > pods.txt", true),
            ("WATCH && kubectl create configmap a", false),
            ("WATCH && cd next", false),
            ("(WATCH) && WATCH", false),
            ("bash -ec 'WATCH; kubectl create configmap a'", false),
            ("WATCH; kubectl exec web -- timeout 1 nc db 5432", false),
        ] {
            let text = text.replace("WATCH", "timeout 5 kubectl get pods -w");
            assert_eq!(is_planned_timeout(&text, TIMED_OUT), is_planned, "{text}");
        }
    }
}

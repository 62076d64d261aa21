//! Hands a command line to the parser of its program, which says what it is meant to do.

use std::sync::{Arc, LazyLock};

use etcdctl::Tool;
pub use protocol::command::{Command, Effect};
use protocol::trace::What;
use regex::Regex;
use wavetank_engine::container::TypedWord;
use wavetank_engine::container::shell::Survey;

/// Stands for a word that the shell has yet to expand, such as `$POD`.
pub const UNEXPANDED: &str = "$";

/// `<pod name>`, as lessons have it. The shell would take it for two redirections.
static PLACEHOLDER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(^|[^<])<[A-Za-z](?:[A-Za-z0-9 ._-]*[A-Za-z0-9])?>").expect("a valid pattern"));

/// Describes a program and its arguments, of which some may be [`UNEXPANDED`].
pub fn describe(program: &str, arguments: &[String]) -> Command {
    let command = ask_parser(program, arguments);
    if command.effect != Effect::Unknown || !arguments.iter().any(|word| word == UNEXPANDED) {
        return command;
    }

    // In `kubectl --context=$NAME get pods`, what stands in the place of the verb is a flag.
    let mut rest: Vec<String> = Vec::new();
    for word in arguments {
        if word != UNEXPANDED || rest.last().is_some_and(|last| last.starts_with('-') && !last.contains('=')) {
            rest.push(word.clone());
        }
    }
    Some(ask_parser(program, &rest)).filter(|other| other.effect != Effect::Unknown).unwrap_or(command)
}

fn ask_parser(program: &str, arguments: &[String]) -> Command {
    match program.rsplit('/').next().unwrap_or(program) {
        "kubectl" | "k" => kubectl::describe_command(arguments),
        "etcdctl" => etcdctl::describe_command(Tool::Etcdctl, arguments),
        "etcdutl" => etcdctl::describe_command(Tool::Etcdutl, arguments),
        other => Command::unknown(other, arguments),
    }
}

/// The arguments of a command for its record. The shell may have put a password into one, so it is written as it was
/// typed, unless it only says what is done to which object.
pub(crate) fn write_as_typed(command: &Command, arguments: &[String], typed: &[TypedWord]) -> Vec<String> {
    let mut shown = Vec::new();
    for argument in arguments {
        let word = typed.iter().rfind(|word| word.expanded == *argument);
        let Some(word) = word.filter(|_| !is_plain_argument(argument, command)) else {
            shown.push(argument.clone());
            continue;
        };
        let source =
            Vec::from_iter(word.typed.replace(['"', '\''], "").split_whitespace().map(str::to_owned)).join(" ");
        shown.push(match argument.split_once('=') {
            // A flag from `$FLAGS` has to stay one, because a stored run parses the line again.
            Some((flag, _)) if is_flag_name(flag) && !source.starts_with('-') => format!("{flag}=…"),
            _ => source,
        });
    }
    shown
}

/// Whether an argument is the verb, a flag's name, a small number, or the kind, name or namespace of an object.
fn is_plain_argument(argument: &str, command: &Command) -> bool {
    let value = argument.split_once('=').filter(|(flag, _)| is_flag_name(flag)).map_or(argument, |(_, value)| value);
    let is_verb = command.name().split(' ').any(|word| word == argument);
    if is_verb || is_flag_name(argument) || value.parse::<u16>().is_ok() || value.parse::<bool>().is_ok() {
        return true;
    }

    let names = match (command.effect, command.verb.as_str()) {
        _ if !command.is_kubectl() || command.has_unknown_flag => 0,
        (Effect::Local | Effect::Unknown, _) => 0,
        // What follows the name may be the arguments of a container.
        (_, "create" | "exec" | "run") => 1,
        _ => command.operands.len(),
    };
    let is_name = command.operands.iter().take(names).any(|operand| operand == value);
    let is_mode =
        [command.namespace.as_deref(), command.flag("dry-run"), command.flag("output")].contains(&Some(value));
    (is_name || is_mode) && value.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || "-./:,".contains(c))
}

/// `--force`, `-o`, `-it`
fn is_flag_name(word: &str) -> bool {
    let has_dashes = word.starts_with("--") || word.starts_with('-') && word.len() <= 3;
    has_dashes && word.chars().all(|c| c.is_ascii_alphabetic() || c == '-')
}

/// The content of a command's record, from its line alone. The line has no quotes, so an argument with blanks is read
/// as several.
pub fn read_record(line: &str) -> What {
    let mut command = describe_words(line);
    // A request of a real client, such as `operator: update pods web`. Only those that write are recorded.
    if command.program.ends_with(':') && !command.operands.is_empty() {
        command.verb = command.operands.remove(0);
        command.effect = Effect::Changes;
        command.is_call = true;
    }
    What::Command { line: line.into(), command: Arc::new(command) }
}

fn describe_words(line: &str) -> Command {
    let words = Vec::from_iter(line.split_whitespace().map(str::to_owned));
    words.split_first().map_or_else(Command::default, |(program, arguments)| describe(program, arguments))
}

/// Describes each program that a line of the shell may run, also in pipes, loops and substitutions, and behind others
/// such as `sudo` or `xargs`. Commands that are built into the shell, such as `echo`, are left out.
pub fn describe_all(line: &str) -> Vec<Command> {
    let mut commands = Vec::new();
    let script = PLACEHOLDER.replace_all(line, "${1}$${placeholder}");
    for call in &Survey::of(&["bash", "-c", &*script]).calls {
        let arguments = Vec::from_iter(call.args.iter().map(|word| word.as_deref().unwrap_or(UNEXPANDED).to_owned()));
        add_call(&mut commands, &call.program, &arguments);
    }

    // The shell refuses some lines that a script may pass to kubectl, and the first line of a longer command.
    if commands.is_empty() {
        let words = Vec::from_iter(line.lines().next().unwrap_or(line).split_whitespace().map(str::to_owned));
        let code = words.split(|word| word.starts_with('#')).next().unwrap_or(&words);
        let calls = code.split(|word| matches!(word.as_str(), "|" | "||" | "&" | "&&" | ";" | ">" | ">>"));
        for (program, arguments) in calls.filter_map(<[String]>::split_first) {
            commands.extend(Some(describe(program, arguments)).filter(|command| !command.verb.is_empty()));
        }
    }
    commands
}

/// The runs of kubectl among [`describe_all`].
pub fn describe_kubectl(line: &str) -> Vec<Command> {
    describe_all(line).into_iter().filter(Command::is_kubectl).collect()
}

/// Whether a line of the shell runs kubectl with this verb.
pub fn has_verb(line: &str, verb: &str) -> bool {
    describe_kubectl(line).iter().any(|command| command.verb == verb)
}

fn add_call(commands: &mut Vec<Command>, program: &str, arguments: &[String]) {
    let command = describe(program, arguments);
    let may_run_another = command.effect == Effect::Unknown && command.verb.is_empty();
    commands.push(command);
    if may_run_another {
        let mut inner = arguments.iter().enumerate().map(|(at, word)| {
            let rest = &arguments[at + 1..];
            // `minikube kubectl -- get pods`
            describe(word, if rest.first().is_some_and(|first| first == "--") { &rest[1..] } else { rest })
        });
        // In `apt install kubectl kubeadm`, no verb follows.
        commands.extend(inner.find(|inner| !inner.verb.is_empty() && inner.effect != Effect::Unknown));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_are_found_wherever_they_stand() {
        for (line, names) in [
            ("k -n shop delete pod $(kubectl get pods -o name) && etcdctl member list", "get, delete, member list"),
            ("sudo timeout 5 kubectl --context a logs -f web | grep ready", "logs"),
            ("minikube kubectl -- rollout status deploy/web", "rollout status"),
            ("cat <<EOF | kubectl apply -f -", "apply"),
            ("kubectl -n <your namespace> drain <node>", "drain"),
            ("etcdctl --endpoints=$ALL --cert $CERT --key=$KEY watch /", "watch"),
            ("apt install kubectl kubeadm; echo kubectl get pods", ""),
        ] {
            let known = describe_all(line).into_iter().map(|command| command.name()).filter(|name| !name.is_empty());
            assert_eq!(Vec::from_iter(known).join(", "), names, "{line}");
        }
    }
}

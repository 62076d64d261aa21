//! `docker`, for clusters whose nodes are containers: `exec`, `stop`, `start`, `pause` and `unpause` of a node.
//!
//! Models: docker/cli cli/command/container/{stop,start}.go; moby daemon/{pause,unpause,start}.go.
//! Left out, with the assumption `missing-program`: containers that are no nodes, and the other commands.
//! Left out, in the limits as "`docker stop` cuts the power": the shutdown of a node within `--timeout`.

use wavetank_engine::faults::Fault;

use super::{Done, Line, Power, Switch, local_images, remote};
use crate::session::workstation::hosts::Hosts;

const DAEMON: &str = "Error response from daemon: ";

/// The state of a node's container.
#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Running,
    Stopped,
    Paused,
}

/// `None` for a command that is not simulated.
pub(super) fn run(hosts: &mut Hosts<'_>, args: &[String], cwd: &str) -> Option<Done> {
    let skipped = usize::from(args.first()? == "container");
    let (verb, rest) = args[skipped..].split_first()?;
    match verb.as_str() {
        "exec" => exec(hosts, rest),
        "start" => switch_nodes(hosts, rest, Switch::On),
        "stop" => switch_nodes(hosts, rest, Switch::Off),
        "pause" => switch_nodes(hosts, rest, Switch::Pause),
        "unpause" => switch_nodes(hosts, rest, Switch::Unpause),
        _ => local_images::run_docker(hosts, args, cwd),
    }
}

/// `docker exec [-it] NODE COMMAND`
fn exec(hosts: &mut Hosts<'_>, args: &[String]) -> Option<Done> {
    let line = Line::of(args, &["e", "env", "u", "user", "w", "workdir"], 1);
    let node = hosts.node_called(line.operand(0))?;
    const KNOWN: &str = "detach detach-keys env env-file interactive privileged tty user workdir";
    let own = args.iter().take_while(|arg| *arg != line.operand(0)).filter_map(|arg| arg.strip_prefix("--"));
    let mut names = own.map(|arg| arg.split('=').next().unwrap_or(arg));
    if let Some(name) = names.find(|name| !KNOWN.split(' ').any(|known| known == *name)) {
        let usage = "Usage:  docker exec [OPTIONS] CONTAINER COMMAND [ARG...]";
        let help = "Run 'docker exec --help' for more information";
        return Some(Done::failed(format!("unknown flag: --{name}\n\n{usage}\n\n{help}\n"), 125));
    }
    let name = line.operand(0);
    let refusal = match find_state(hosts, node) {
        State::Running => None,
        State::Stopped => Some(format!("container {name} is not running")),
        State::Paused => Some(format!("Container {name} is paused, unpause the container before exec")),
    };
    if let Some(refusal) = refusal {
        return Some(Done::failed(format!("{DAEMON}{refusal}\n"), 1));
    }

    let words = &line.operands[1..];
    let shell = matches!(words, [word] if word.rsplit('/').next().is_some_and(|name| matches!(name, "bash" | "sh")));
    // Unlike ssh, docker passes the words as they are.
    let quoted: Vec<String> = words.iter().map(|word| format!("'{}'", word.replace('\'', "'\\''"))).collect();
    Some(remote::enter(hosts, node, if shell { &[] } else { &quoted }))
}

/// `docker stop NODE…` and the like. Each node is printed, or has an error of its own.
fn switch_nodes(hosts: &Hosts<'_>, args: &[String], switch: Switch) -> Option<Done> {
    let known: &[&str] = if switch == Switch::Off { &["s", "signal", "t", "time", "timeout"] } else { &[] };
    let line = Line::of(args, known, usize::MAX);
    let has_other_option = line.options.iter().any(|(name, _)| !known.contains(&name.as_str()));
    if has_other_option || line.operands.iter().all(|name| hosts.node_called(name).is_none()) {
        return None;
    }

    let mut stdout = String::new();
    let mut stderr = String::new();
    let mut nodes = Vec::new();
    let mut failed = Vec::new();
    for name in &line.operands {
        let node = hosts.node_called(name).filter(|_| !hosts.is_deleted());
        let state = node.map(|node| find_state(hosts, node));
        if let Some(refusal) = explain_refusal(name, state, switch) {
            stderr += &format!("{DAEMON}{refusal}\n");
            failed.push(name.as_str());
            continue;
        }
        stdout += &format!("{name}\n");
        let is_so = matches!((switch, state), (Switch::On, Some(State::Running)) | (Switch::Off, Some(State::Stopped)));
        nodes.extend(node.filter(|_| !is_so).map(|node| format!("node/{}", hosts.node_name(node))));
    }
    if switch == Switch::On && !failed.is_empty() {
        stderr += &format!("failed to start containers: {}\n", failed.join(", "));
    }
    Some(Power { nodes, switch }.then(Done::Ended { stdout, stderr, code: i32::from(!failed.is_empty()) }))
}

/// `state` is `None` if there is no such container.
fn explain_refusal(name: &str, state: Option<State>, switch: Switch) -> Option<String> {
    match (switch, state) {
        (_, None) => Some(format!("No such container: {name}")),
        (Switch::On, Some(State::Paused)) => Some("cannot start a paused container, try unpause instead".to_owned()),
        (Switch::Pause, Some(State::Stopped)) => Some(format!("container {name} is not running")),
        (Switch::Pause, Some(State::Paused)) => Some(format!("container {name} is already paused")),
        (Switch::Unpause, Some(State::Running | State::Stopped)) => Some(format!("Container {name} is not paused")),
        _ => None,
    }
}

fn find_state(hosts: &Hosts<'_>, node: u32) -> State {
    let name = &hosts.world.setup().nodes[node as usize].name;
    let has = |fits: &dyn Fn(&Fault) -> bool| hosts.world.faults_in_force().any(|(.., parts)| parts.iter().any(fits));
    let is_going_off = hosts.world.going_off().any(|other| other == node);
    if !is_going_off && has(&|part| matches!(part, Fault::NoPower(it) | Fault::ShutDown(it) if *it == node)) {
        State::Stopped
    } else if has(&|part| part.find_frozen_node() == Some(name)) {
        State::Paused
    } else {
        State::Running
    }
}

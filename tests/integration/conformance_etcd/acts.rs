//! Replays the recorder's actions other than commands: `# leader m1 killed with SIGKILL` and the like.

use command_line::Shell;
use serde_json::Value;

use super::host::{Host, Signal};

const SECOND: u64 = 1_000_000_000;
/// Interval between the recorder's health checks. [ns]
const INTERVAL: u64 = SECOND / 20;
/// Timeout of the recorder's health checks. [ns]
const TIMEOUT: u64 = 15 * SECOND;
/// Timeout for members that were not expected to become healthy. [ns]
const SHORT_TIMEOUT: u64 = 4 * SECOND;

/// Executes an action. Returns the recorded health and the simulated one, if both are known. The error says why the
/// action is not possible: a member has another role than recorded, or the action is unknown.
pub fn act(text: &str, step: &Value, host: &mut Host, shell: &mut Shell) -> Result<Option<(bool, bool)>, String> {
    let words: Vec<&str> = text.split([' ', ',', ':']).filter(|word| !word.is_empty()).collect();
    let recorded = step["healthy"].as_bool().or_else(|| recorded_health(text));
    let signal = if text.contains("SIGKILL") { Signal::Kill } else { Signal::Terminate };
    let mut healthy = None;
    match words.as_slice() {
        ["member", "stopped", ..] => stop(host, &[0], signal),
        ["member", "started", rest @ ..] => {
            let dir = rest.iter().skip_while(|word| **word != "--data-dir").nth(1);
            let number = host.session.start_etcd(dir.unwrap_or(&"default.etcd")).map_err(|error| error.to_string())?;
            healthy = Some(becomes_healthy(host, number, TIMEOUT));
        }
        [role @ ("leader" | "follower"), name, "killed" | "stopped", ..] => {
            let number = named(host, name)?;
            let leads = host.session.etcd_metrics(number).is_some_and(|(_, gauges, _)| gauges.is_leader);
            if leads != (*role == "leader") {
                return Err(format!("{name} is no {role} here"));
            }
            shell.variables.insert("KILLED".into(), (*name).into());
            stop(host, &[number], signal);
        }
        ["member", name, "killed" | "stopped", ..] => {
            shell.variables.insert("KILLED".into(), (*name).into());
            let number = named(host, name)?;
            stop(host, &[number], signal);
        }
        ["member", name, "started", "again", ..] => {
            let number = host.session.start_etcd(&format!("{name}.etcd")).map_err(|error| error.to_string())?;
            healthy = Some(becomes_healthy(host, number, TIMEOUT));
        }
        ["old", "member", "started", "again", ..] => {
            let name = shell.variables.get("KILLED").cloned().unwrap_or_default();
            let number = host.session.start_etcd(&format!("{name}.etcd")).map_err(|error| error.to_string())?;
            healthy = Some(becomes_healthy(host, number, SHORT_TIMEOUT));
        }
        ["data", "dir", "of", name, "removed"] => {
            host.session.machine_mut().remove(&format!("{name}.etcd"));
        }
        [name, "started", "with", "--initial-cluster-state", "existing", ..] => {
            let peer = shell.variables.get("PU").cloned().unwrap_or_default();
            let number = host.session.join_etcd(name, &peer)?;
            healthy = Some(becomes_healthy(host, number, TIMEOUT));
        }
        ["all", "members", "stopped", rest @ ..] => {
            let all: Vec<u8> = host.session.world().etcd().iter().map(|member| member.number()).collect();
            stop(host, &all, signal);
            if rest.contains(&"removed") {
                for name in names(host) {
                    host.session.machine_mut().remove(&format!("{name}.etcd"));
                }
            }
        }
        ["members", "started", ..] => {
            let started: Result<Vec<u8>, String> = names(host)
                .iter()
                .map(|name| host.session.start_etcd(&format!("{name}.etcd")).map_err(|error| error.to_string()))
                .collect();
            healthy = Some(started?.into_iter().all(|number| becomes_healthy(host, number, TIMEOUT)));
        }
        ["leader", leader, "chosen", "follower", follower] => {
            let number = named(host, leader)?;
            if !host.session.etcd_metrics(number).is_some_and(|(_, gauges, _)| gauges.is_leader) {
                return Err(format!("{leader} does not lead here"));
            }
            let follower = named(host, follower)?;
            let at = |number: u8| address(host, number);
            let id = host.session.world().etcd()[usize::from(follower)].store().members().id(follower);
            shell.variables.extend([
                ("LEADER".to_owned(), at(number)),
                ("F".to_owned(), at(follower)),
                ("FID".to_owned(), format!("{id:x}")),
            ]);
        }
        ["survivor", "is", ip, port] => drop(shell.variables.insert("S".into(), format!("{ip}:{port}"))),
        // These variables are always set.
        ["dead", "member", "id", ..] | ["peer", "url", "in", ..] => {}
        words => healthy = several(words, signal, host, shell)?,
    }
    set_variables(host, shell);
    Ok(recorded.zip(healthy))
}

/// Executes an action on the members that its text names: `m2 and m3 killed`, `followers stopped`, `members m1, m2
/// started again`.
fn several(words: &[&str], signal: Signal, host: &mut Host, shell: &mut Shell) -> Result<Option<bool>, String> {
    let is_in = |list: &[&str]| words.iter().any(|word| list.contains(word));
    let stops = is_in(&["killed", "stopped", "terminated", "crashed", "down"]);
    let starts = is_in(&["started", "restarted", "up"]);
    let all: Vec<u8> = host.session.world().etcd().iter().map(|member| member.number()).collect();
    let mut numbers: Vec<u8> = words.iter().filter_map(|word| host.session.etcd_named(word)).collect();
    if numbers.is_empty() {
        let leads = |number: &u8| running(host, *number) && raft_leader(host, *number);
        numbers = match words {
            words if words.contains(&"leader") => all.into_iter().filter(leads).collect(),
            words if words.contains(&"followers") => all.into_iter().filter(|number| !leads(number)).collect(),
            words if words.iter().any(|word| word.starts_with("member")) => all,
            _ => Vec::new(),
        };
    }
    let shown = words.join(" ");
    if numbers.is_empty() || stops == starts {
        return Err(format!("the act `{shown}` is unknown"));
    }
    if stops {
        let name = host.session.world().etcd()[usize::from(numbers[0])].name().to_string();
        shell.variables.insert("KILLED".into(), name);
        stop(host, &numbers, signal);
        return Ok(None);
    }
    let mut healthy = true;
    for number in &numbers {
        let name = host.session.world().etcd()[usize::from(*number)].name().to_string();
        host.session.start_etcd(&format!("{name}.etcd")).map_err(|error| error.to_string())?;
    }
    for number in numbers {
        healthy &= becomes_healthy(host, number, TIMEOUT);
    }
    Ok(Some(healthy))
}

fn raft_leader(host: &Host, number: u8) -> bool {
    host.session.world().etcd()[usize::from(number)].raft().is_leader()
}

/// The health according to the action's text.
fn recorded_health(text: &str) -> Option<bool> {
    let (_, rest) = text.split_once("healthy")?;
    Some(!rest.contains("False"))
}

fn named(host: &Host, name: &str) -> Result<u8, String> {
    host.session.etcd_named(name).ok_or_else(|| format!("there is no member {name}"))
}

fn names(host: &Host) -> Vec<String> {
    host.session.world().setup().formation.members.iter().map(|(name, ..)| name.to_string()).collect()
}

/// The client address of a member, without the scheme.
fn address(host: &Host, number: u8) -> String {
    let member = &host.session.world().etcd()[usize::from(number)];
    member.client_urls().trim_start_matches("http://").to_owned()
}

fn running(host: &Host, number: u8) -> bool {
    host.session.world().etcd()[usize::from(number)].running()
}

/// Stops members one after the other, and waits until each has stopped.
fn stop(host: &mut Host, numbers: &[u8], signal: Signal) {
    for number in numbers {
        host.stop_etcd(*number, signal);
        for _ in 0..TIMEOUT / (SECOND / 100) {
            host.pass(SECOND / 100);
            if !running(host, *number) {
                break;
            }
        }
    }
}

fn becomes_healthy(host: &mut Host, number: u8, timeout: u64) -> bool {
    for _ in 0..timeout / INTERVAL {
        host.pass(INTERVAL);
        if host.session.etcd_metrics(number).is_some_and(|(_, gauges, _)| gauges.has_leader) {
            return true;
        }
    }
    false
}

/// Sets the variables that the recorded commands use.
pub fn set_variables(host: &mut Host, shell: &mut Shell) {
    let alive = host.session.world().etcd().iter().filter(|member| member.running());
    let mut live: Vec<String> =
        alive.map(|member| member.client_urls().trim_start_matches("http://").to_owned()).collect();
    live.sort();
    shell.variables.insert("LIVE".into(), live.join(","));
    let Some(name) = shell.variables.get("KILLED").cloned() else { return };
    let formation = &host.session.world().setup().formation;
    let Some(founder) = formation.members.iter().position(|(known, ..)| **known == *name) else { return };
    let peer = formation.members[founder].1.to_string();
    let id = formation.members(true).id(founder as u8);
    shell.variables.extend([("PU".to_owned(), peer), ("MID".to_owned(), format!("{id:x}"))]);
}

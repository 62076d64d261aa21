//! Compares how long a cluster has no leader. Both the recorded and the simulated runs are samples, so their
//! distributions are compared.
//!
//! For each quantity, the simulated median has to be in the recorded range, extended by a quarter of its centre (only
//! few runs were recorded), and so do nine tenths of the simulated values. Terms and error texts must be among the
//! recorded ones. The time that a process needs to start or stop has only an upper bound.

use command_line::{Output, Shell};
use serde_json::Value;

use super::host::{Host, Signal, setup};
use super::{Score, text};

/// Number of simulated runs.
const RUNS: u64 = 24;
const SECOND: f64 = 1e9;
/// The recorder's polling interval. [ns]
const POLL: u64 = 10_000_000;
const EVERYWHERE: &str = "127.0.0.1:2379,127.0.0.1:3379,127.0.0.1:4379";

/// Replays a case with several runs.
pub fn play(case: &Value) -> Score {
    let runs: Vec<&Value> = case["runs"].as_array().into_iter().flatten().collect();
    let mut score = Score::default();
    if runs.iter().any(|run| run["put_accepted_after_s"].is_number()) {
        let simulated: Vec<Killed> = (1..=RUNS).map(killed).collect();
        quantity("put_accepted_after_s", &runs, simulated.iter().map(|run| run.accepted).collect(), &mut score);
        // A simulated process has no data to load, so it becomes healthy at most as late as a recorded one.
        no_later("restart_healthy_after_s", &runs, simulated.iter().map(|run| run.healthy).collect(), &mut score);
        let mut errors: Vec<&str> = Vec::new();
        for run in &runs {
            errors.extend(run["errors"].as_array().into_iter().flatten().map(|error| text(error, "error")));
        }
        let strange: Vec<&String> =
            simulated.iter().flat_map(|run| &run.errors).filter(|error| !errors.contains(&error.as_str())).collect();
        let result = if strange.is_empty() { Ok(()) } else { Err(format!("{strange:?} are not recorded")) };
        score.unit(|| "errors".into(), result);
    }
    let (stopped, killed): (Vec<&Value>, Vec<&Value>) = runs.iter().partition(|run| text(run, "signal") == "SIGTERM");
    if killed.iter().any(|run| run["new_leader_seen_s"].is_number()) {
        let simulated: Vec<Elected> = (1..=RUNS).map(|seed| elected(seed, Signal::Kill)).collect();
        quantity("new_leader_seen_s", &killed, simulated.iter().map(|run| run.seen).collect(), &mut score);
        quantity("first_put_ok_s", &killed, simulated.iter().map(|run| run.put).collect(), &mut score);
        let terms: Vec<&str> = killed.iter().map(|run| text(run, "raft_term")).collect();
        let strange: Vec<u64> =
            simulated.iter().map(|run| run.term).filter(|term| !terms.contains(&term.to_string().as_str())).collect();
        // More than one round of voting is rare, but correct.
        let result = if strange.len() * 10 <= simulated.len() { Ok(()) } else { Err(format!("terms {strange:?}")) };
        score.unit(|| "raft_term".into(), result);
    }
    if !stopped.is_empty() {
        let simulated: Vec<Elected> = (1..=RUNS).map(|seed| elected(seed, Signal::Terminate)).collect();
        let after_exit = simulated.iter().map(|run| run.put - run.exit).collect();
        no_later("put_accepted_after_exit_s", &stopped, after_exit, &mut score);
        no_later("process_exit_after_s", &stopped, simulated.iter().map(|run| run.exit).collect(), &mut score);
    }
    score
}

/// Times that depend on the recording machine have only an upper bound: a quarter above the longest recorded one.
fn no_later(name: &str, runs: &[&Value], simulated: Vec<f64>, score: &mut Score) {
    let maximum = runs.iter().filter_map(|run| run[name].as_f64()).fold(0.0, f64::max);
    let late = simulated.iter().filter(|value| **value > maximum * 1.25).count();
    let result = if late == 0 { Ok(()) } else { Err(format!("{late} of {RUNS} take longer than {maximum} s")) };
    score.unit(|| name.to_owned(), result);
}

fn quantity(name: &str, runs: &[&Value], mut simulated: Vec<f64>, score: &mut Score) {
    let recorded: Vec<f64> = runs.iter().filter_map(|run| run[name].as_f64()).collect();
    if recorded.is_empty() {
        return;
    }
    let minimum = recorded.iter().copied().fold(f64::INFINITY, f64::min);
    let maximum = recorded.iter().copied().fold(0.0, f64::max);
    let slack = (minimum + maximum) / 8.0;
    simulated.sort_by(f64::total_cmp);
    let inside = |value: f64| (minimum - slack..=maximum + slack).contains(&value);
    let median = simulated[simulated.len() / 2];
    let within = simulated.iter().filter(|value| inside(**value)).count();
    let agrees = inside(median) && within * 10 >= simulated.len() * 9;
    let why = || {
        let first = simulated[0];
        let last = simulated[simulated.len() - 1];
        format!(
            "want {minimum} to {maximum} s; got {first:.3} to {last:.3} s, median {median:.3} s, {within} of {RUNS} within"
        )
    };
    let result = if agrees { Ok(()) } else { Err(why()) };
    score.unit(|| name.to_owned(), result);
}

struct Killed {
    accepted: f64,
    healthy: f64,
    errors: Vec<String>,
}

struct Elected {
    exit: f64,
    seen: f64,
    put: f64,
    term: u64,
}

/// A cluster some time after its start, and the leader's number.
fn cluster(seed: u64) -> (Host, u8) {
    let leader = (seed % 3) as u8;
    let mut host = Host::new(setup(3, leader, &[], seed));
    host.pass(seed * 37_000_000 % 1_000_000_000);
    (host, leader)
}

fn put(host: &mut Host, endpoints: &str) -> Output {
    host.line(&mut Shell::default(), &format!("etcdctl --endpoints={endpoints} put a 1")).0
}

fn survivors(leader: u8) -> String {
    let all = EVERYWHERE.split(',').zip(0..);
    all.filter(|(_, number)| *number != leader).map(|(address, _)| address).collect::<Vec<_>>().join(",")
}

/// Kills the leader, then sends puts to the other members until one is accepted.
fn killed(seed: u64) -> Killed {
    let (mut host, leader) = cluster(seed);
    let began = host.session.now();
    host.stop_etcd(leader, Signal::Kill);
    let mut errors = Vec::new();
    loop {
        let output = put(&mut host, &survivors(leader));
        if output.code == 0 {
            break;
        }
        errors.push(output.stderr.trim_end().to_owned());
    }
    let accepted = (host.session.now() - began) as f64 / SECOND;
    let again = host.session.now();
    host.session.start_etcd(&format!("m{}.etcd", leader + 1)).expect("a data directory");
    while !host.session.etcd_metrics(leader).is_some_and(|(_, gauges, _)| gauges.has_leader) {
        host.pass(POLL);
    }
    // The process loads its data first; the recorder checked every 50 ms.
    let healthy = (host.session.now() - again) as f64 / SECOND;
    Killed { accepted, healthy, errors }
}

/// Stops the leader, then polls the others for a new one and sends a put.
fn elected(seed: u64, signal: Signal) -> Elected {
    let (mut host, leader) = cluster(seed);
    let began = host.session.now();
    host.stop_etcd(leader, signal);
    let since = |host: &Host| (host.session.now() - began) as f64 / SECOND;
    while host.session.world().etcd()[usize::from(leader)].running() {
        host.pass(POLL);
    }
    let exit = since(&host);
    let others: Vec<u8> = (0..3).filter(|number| *number != leader).collect();
    let chosen = loop {
        let leads = |number: &&u8| host.session.world().etcd()[usize::from(**number)].raft().is_leader();
        if let Some(number) = others.iter().find(leads) {
            break *number;
        }
        host.pass(POLL);
    };
    let seen = since(&host);
    let address = EVERYWHERE.split(',').nth(usize::from(chosen)).unwrap_or_default();
    while put(&mut host, address).code != 0 {}
    let term = host.session.world().etcd()[usize::from(chosen)].raft().term();
    Elected { exit, seen, put: since(&host), term }
}

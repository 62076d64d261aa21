//! Plays a scenario, and takes from its trace what the recorder has measured on the real machines.

use std::collections::{BTreeMap, BTreeSet};

use script::{Options, Script, Unwatched};
use serde::Deserialize;
use serde_json::json;

use super::recording::{Kind, Measures, Recording};

/// An election of etcd may fail a health check, or remove an address, for this long. [s]
const BRIEF: f64 = 5.0;
/// A liveness probe needs longer to give up on an API server, and SIGTERM less. [s]
const PROBE_TIME: f64 = 45.0;

/// The fields of a line of the trace that are needed here.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Line {
    t: i64,
    by: String,
    what: String,
    line: String,
    text: String,
    object: String,
    code: Option<i32>,
    term: u64,
    bound: bool,
}

struct Meter<'a> {
    recording: &'a Recording,
    measures: Measures,
    /// The start and the line of each running command.
    commands: BTreeMap<String, (f64, String)>,
    /// The addresses of the servers, in the order of their machines.
    servers: Vec<String>,
    campaigns: BTreeSet<u64>,
    pods: BTreeSet<String>,
    /// For each health check and address, in which seconds it was seen to be bad or good.
    samples: BTreeMap<(Kind, String), BTreeMap<u32, bool>>,
}

pub fn play(recording: &Recording, seed: u64) -> Measures {
    let Recording { leaders, start, end, length, scales, fault, .. } = recording;
    // The pause moves the fault against the periods of checks and renewals.
    let pause = format!("{}ms", 30_000 + 2_300 * seed);
    let plan =
        json!({"leaders": leaders, "start": start, "end": end, "length": length, "scales": scales, "pause": pause});
    let text =
        format!("let plan = parse_json(`{plan}`);\nfn strike() {{ {fault} }}\n{}", include_str!("scenario.rhai"));

    let mut options = Options::default();
    options.overrides.seed = Some(seed);
    let script = Script { name: "scenario.rhai".into(), folder: ".".into(), text };
    let run = script::run(&script, &options, Box::new(Unwatched));
    let reports = Vec::from_iter(run.reports.iter().map(|report| report.render(false)));
    assert_eq!(run.exit_code(), 0, "{}, seed {seed}: {reports:#?}", recording.name);

    let mut trace = Vec::new();
    run.session.as_ref().unwrap().trace_jsonl(&mut trace).unwrap();
    let lines = str::from_utf8(&trace).unwrap().lines().skip(1);
    let mut lines = lines.map(|line| serde_json::from_str::<Line>(line).unwrap_or_else(|why| panic!("{why}: {line}")));
    let zero = lines.find(|line| line.what == "mark" && line.text == "begin").unwrap().t;

    let mut meter = Meter::new(recording);
    for line in lines {
        meter.take((line.t - zero) as f64 / 1e9, line);
    }
    meter.finish()
}

impl<'a> Meter<'a> {
    fn new(recording: &'a Recording) -> Self {
        let initial =
            [(Kind::FailedRequests, 0), (Kind::DisturbedRequests, 0), (Kind::LastDisturbedRequest, recording.start)];
        Meter {
            recording,
            measures: initial.map(|(kind, value)| ((kind, String::new()), f64::from(value))).into(),
            commands: BTreeMap::new(),
            servers: Vec::new(),
            campaigns: BTreeSet::new(),
            pods: BTreeSet::new(),
            samples: BTreeMap::new(),
        }
    }

    fn take(&mut self, now: f64, line: Line) {
        let component = line.by.rsplit_once('-').map_or("", |(component, _)| component);
        match line.what.as_str() {
            "command" => self.begin_command(now, line),
            "exited" => self.end_command(now, &line),
            "mark" => {
                let (state, machine) = line.text.split_once(' ').unwrap();
                self.add_sample(Kind::AddressRemoved, machine.to_owned(), now, state == "missing");
            }
            "etcd-campaigned" => drop(self.campaigns.insert(line.term)),
            "etcd-leader" if self.campaigns.contains(&line.term) => self.note(Kind::Election, "etcd", now),
            "leading" if self.recording.leaders.contains_key(component) => self.note(Kind::Takeover, component, now),
            "ended" if component == "kube-apiserver" && now > f64::from(self.recording.start) + PROBE_TIME => {
                self.note(Kind::ExitAfterProbe, &line.by, now);
            }
            "ended" if component == "kube-apiserver" || self.recording.leaders.contains_key(component) => {
                self.note(Kind::Exit, &line.by, now);
            }
            "committed" => self.see_write(now, &line),
            _ => {}
        }
    }

    fn note(&mut self, kind: Kind, subject: &str, now: f64) {
        if now <= f64::from(self.recording.length) {
            self.measures.entry((kind, subject.to_owned())).or_insert(now);
        }
    }

    fn add_sample(&mut self, kind: Kind, subject: String, at: f64, is_bad: bool) {
        self.samples.entry((kind, subject)).or_default().insert(at.round() as u32, is_bad);
    }

    fn see_write(&mut self, now: f64, line: &Line) {
        let Some(pod) = line.object.strip_prefix("Pod/default/") else { return };
        let (set, _) = pod.rsplit_once('-').unwrap();
        if self.pods.insert(pod.to_owned()) {
            let is_first = !self.measures.contains_key(&(Kind::PodCreated, set.to_owned()));
            self.note(Kind::PodCreated, if is_first { set } else { "surplus" }, now);
        }
        if line.bound {
            self.note(Kind::PodBound, set, now);
        }
    }

    fn begin_command(&mut self, now: f64, line: Line) {
        if let Some(server) = find_flag(&line.line, "--server=")
            && self.servers.len() < 3
        {
            self.servers.push(server.to_owned());
        }
        self.commands.insert(line.by, (now, line.line));
    }

    fn end_command(&mut self, now: f64, line: &Line) {
        let Some((began, command)) = self.commands.remove(&line.by) else { return };
        let has_failed = line.code != Some(0);
        if let Some((path, server)) = find_flag(&command, "--raw=/").zip(find_flag(&command, "--server=")) {
            let machine = self.servers.iter().position(|known| known == server).unwrap();
            if self.recording.unreachable != Some(machine) {
                self.add_sample(Kind::UnhealthyFrom, format!("{path}-{machine}"), began, has_failed);
            }
        } else if command.contains("configmap") && (has_failed || now - began > 1.0) {
            let mut change = |kind, how: &dyn Fn(f64) -> f64| {
                self.measures.entry((kind, String::new())).and_modify(|value| *value = how(*value));
            };
            change(Kind::FailedRequests, &|count| count + f64::from(has_failed));
            change(Kind::DisturbedRequests, &|count| count + 1.0);
            change(Kind::LastDisturbedRequest, &|last| last.max(began));
        }
    }

    fn finish(mut self) -> Measures {
        for ((kind, subject), samples) in &self.samples {
            let Some((from, until)) = find_bad_time(samples, self.recording.length) else { continue };
            let end = if *kind == Kind::UnhealthyFrom { Kind::UnhealthyUntil } else { Kind::AddressBack };
            self.measures.insert((*kind, subject.clone()), from.into());
            self.measures.insert((end, subject.clone()), until.into());
        }
        self.measures
    }
}

fn find_flag<'a>(command: &'a str, prefix: &str) -> Option<&'a str> {
    command.split(' ').find_map(|word| word.strip_prefix(prefix))
}

/// From the start of the first bad period to the end of the last, without the brief ones.
fn find_bad_time(samples: &BTreeMap<u32, bool>, length: u32) -> Option<(u32, u32)> {
    let mut since = None;
    let mut whole: Option<(u32, u32)> = None;
    for (second, is_bad) in samples.iter().chain([(&length, &false)]) {
        if *is_bad {
            since.get_or_insert(*second);
        } else if let Some(from) = since.take().filter(|from| f64::from(second - from) > BRIEF) {
            whole = Some((whole.map_or(from, |(first, _)| first), *second));
        }
    }
    whole
}

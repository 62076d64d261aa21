//! Each number in a subtitle, and in the sentences with which a run ends, is the fact that it names.

use std::collections::BTreeMap;

use regex::{Captures, Regex};
use serde_json::Value;
use wavetank_engine::kernel::Seed;
use wavetank_reports::account::{Account, LossCause};

use crate::figure_numbers::list_marks;
use crate::folder::Folder;

const SECOND: f64 = 1e9;

/// The sentences that have numbers, with the name of a fact in place of each number, and all nouns in the singular.
const SENTENCES: [&str; 13] = [
    "fault “.*”: still active",
    "deployment/web: short of ready pod for SHORT .FEWEST of DESIRED at the lowest.",
    "deployment/web: still short of ready pod .READY of DESIRED(; [A-Za-z ,]+)?.",
    "deployment/web: RESTARTS restart .exit code KILLED.",
    "deployment/web: MISSING evicted pod",
    "kube-controller-manager: without a leader for LEADING",
    "deployment/web: CREATED new pod, (the slowest )?ready after SLOWEST",
    "deployment/web: CREATED new pod, (the slowest )?ready after SLOWEST; DELETED deleted pod",
    "deployment/web: DELETED deleted pod",
    "traffic/web: LOST request lost .[a-z][^;]*",
    "traffic/web: LOST request lost .NOT_LISTENING: the pod's[^;]*; NO_ENDPOINTS: the proxy[^;]*",
    "traffic/web: LOST request lost .NOT_LISTENING: .*; ERRORS: the program answers with status 503; NO_ENDPOINTS: .*",
    "traffic/web: LOST request lost .RESET: reset; NOT_LISTENING: the pod's[^;]*",
];

/// Actions that the random runs do not have.
const RARE_ACTIONS: [&str; 5] = [
    r#"partition("worker-1", "kube-apiserver"); run_for("1m");"#,
    r#"crash("node/worker-1"); run_for("6m");"#,
    r#"during("8s", || crash("kube-controller-manager")); kubectl("scale deployment web --replicas=5");"#,
    r#"traffic("service/web", #{ rps: 20 }); during("3s", || fail_requests("deployment/web", 1.0, 503));"#,
    r#"traffic("service/web", #{ rps: 20 }); during("3s", || fail_requests("deployment/web", 1.0, 503));
    run_for("9s"); kubectl("scale deployment web --replicas=0");"#,
];

/// What is known of a run with one action, which comes at `start`.
struct Facts {
    account: Account,
    trace: Vec<Value>,
    start: u64,
}

fn say_time(length: u64) -> String {
    let seconds = length as f64 / SECOND;
    match seconds {
        ..0.95 => format!("{:.0} ms", seconds * 1_000.0),
        ..9.95 => format!("{seconds:.1} s"),
        ..99.5 => format!("{seconds:.0} s"),
        _ => format!("{} min {} s", seconds.round() as u64 / 60, seconds.round() as u64 % 60).replace(" 0 s", ""),
    }
}

impl Facts {
    fn look_up(&self, name: &str) -> String {
        let Facts { account, start, .. } = self;
        let web = account.workload("deployment/web").unwrap();
        let (_, pods) = *web.pods.changes().last().unwrap();
        let desired = pods.desired.unwrap();
        let fewest = web.fewest_available(*start..account.end).unwrap();
        match name {
            "READY" => pods.available.to_string(),
            "FEWEST" => fewest.to_string(),
            "MISSING" => (desired - fewest).to_string(),
            "DESIRED" => desired.to_string(),
            "RESTARTS" => web.restarts_in(account.whole()).to_string(),
            "LEADING" => say_time(self.list_instants(|it| it["what"] == "leading")[0] - start),
            "CREATED" => self.list_starts().len().to_string(),
            "DELETED" => self.find_first_instants(|it| it["deleting"] == true).len().to_string(),
            "WATCHED" => say_time(account.end - start),
            "SHORT" => {
                let mut turns = Vec::from_iter(web.pods.changes().iter().map(|(at, pods)| (*at, pods.is_short())));
                turns.dedup_by_key(|turn| turn.1);
                let shortages = turns.windows(2).filter(|pair| pair[0].1 && pair[0].0 >= *start);
                say_time(shortages.map(|pair| pair[1].0 - pair[0].0).max().unwrap())
            }
            "KILLED" => web.restarts.keys().next().unwrap().exit_code.unwrap().to_string(),
            "LOST" => self.count_lost(|_| true),
            "ERRORS" => self.count_lost(|cause| cause == Some(LossCause::ServerError(503))),
            "NO_ENDPOINTS" => self.count_lost(|cause| cause == Some(LossCause::NoEndpoints)),
            "NOT_LISTENING" => self.count_lost(|cause| cause == Some(LossCause::NotListening)),
            "RESET" => self.count_lost(|cause| cause.is_none()),
            other => panic!("there is no fact {other}"),
        }
    }

    fn count_lost(&self, is_meant: fn(Option<LossCause>) -> bool) -> String {
        let lost = self.account.traffic[0].lost.iter().filter(|(why, _)| is_meant(why.cause));
        go::humanize::with_commas(lost.map(|(_, batches)| batches.count(self.account.whole()).at_most).sum())
    }

    /// For each pod, its first record of some sort from the action on.
    fn find_first_instants(&self, is_meant: impl Fn(&Value) -> bool) -> BTreeMap<&str, u64> {
        let mut instants = BTreeMap::new();
        for record in self.trace.iter().filter(|record| is_meant(record) && record["t"].as_u64() >= Some(self.start)) {
            instants.entry(record["object"].as_str().unwrap()).or_insert(record["t"].as_u64().unwrap());
        }
        instants
    }

    /// How long each new pod took to become ready.
    fn list_starts(&self) -> Vec<u64> {
        let ready = self.find_first_instants(|it| it["ready"] == true && it["deleting"] == false);
        let created = self.find_first_instants(|it| it["change"] == "created" && it["ready"] == false);
        created.iter().map(|(pod, at)| ready[pod] - at).collect()
    }

    /// Of the records from the action on.
    fn list_instants(&self, is_meant: impl Fn(&Value) -> bool) -> Vec<u64> {
        let instants = self.trace.iter().filter(|record| is_meant(record)).filter_map(|record| record["t"].as_u64());
        instants.filter(|at| *at >= self.start).collect()
    }

    /// Returns how many numbers the sentence has. A sentence with a number must be one of `SENTENCES`.
    fn check_sentence(&self, sentence: &str) -> usize {
        let singular = Regex::new(r"\b(pod|restart|request)s\b").unwrap().replace_all(sentence, "$1");
        let fact = Regex::new(r"\b[A-Z_]{4,}\b").unwrap();
        for pattern in SENTENCES {
            let named = fact.replace_all(pattern, |name: &Captures<'_>| {
                format!(r"(?<{}>[\d.,]*\d(?: ms| s| min(?: \d+ s)?)?)", &name[0])
            });
            let Some(numbers) = Regex::new(&format!("^{named}$")).unwrap().captures(&singular) else { continue };
            for name in fact.find_iter(pattern) {
                // An API server records a write a moment after etcd, which can change the last digit.
                if name.as_str() == "SLOWEST" {
                    let slowest = self.list_starts().into_iter().max().unwrap();
                    let near = [slowest - 1_000_000, slowest, slowest + 1_000_000].map(say_time);
                    assert!(near.contains(&numbers["SLOWEST"].to_owned()), "SLOWEST in {sentence:?}");
                    continue;
                }
                assert_eq!(numbers[name.as_str()], self.look_up(name.as_str()), "{} in {sentence:?}", name.as_str());
            }
            return fact.find_iter(pattern).count();
        }
        assert!(!sentence.replace("worker-1", "").contains(char::is_numeric), "no facts are named for {sentence:?}");
        0
    }
}

/// Runs a Deployment and an action. Returns the facts, the closing sentences and the subtitle of the chart.
fn play(name: &str, seed: u64, replicas: u64, preparation: &str, action: &str) -> (Facts, Vec<String>) {
    let folder = Folder::new(&format!("title-{name}-{seed}"));
    let script = format!(
        r#"cluster(#{{ nodes: 3, seed: {seed} }});
        kubectl("create deployment web --image=nginx:1.26 --replicas={replicas}");
        kubectl("expose deployment web --port=80"); run_for("20s"); {preparation} mark("go"); {action}"#
    );
    // A random scale may keep the number, and a random node may be empty.
    let script = String::from_iter(script.lines().map(|line| format!("{line} // may have no effect\n")));
    folder.write("x.rhai", &script);
    let run = folder.run("run -q x.rhai --format trace,csv --out run").ends(0);
    let (_, ending) = run.stdout.split_once("what happened").unwrap();
    let instant = Regex::new(r", (at|from|since) [\d.]+s(\. .*)?$").unwrap();
    let mut whole_run = Vec::from_iter(
        ending.lines().map_while(|line| Some(instant.replace(line.trim().strip_suffix('.')?, "").into_owned())),
    );
    // These count the pods of the set-up too, which the subtitle leaves out.
    whole_run.retain(|sentence| !sentence.contains(" new pod"));
    let mut sentences = whole_run;
    folder.write("figure.toml", "subtitle = true");
    for line in folder.run("chart --run run --figure figure.toml --describe").ends(0).stdout.lines() {
        if let Some(("subtitle", text)) = line.split_once(" = ") {
            sentences.extend(text.trim_matches('"').split(" · ").map(str::to_owned));
        }
    }

    let file: Value = serde_json::from_str(&folder.read("run/account.json")).unwrap();
    let trace = folder.read("run/trace.jsonl");
    let facts = Facts {
        account: serde_json::from_value(file["account"].clone()).unwrap(),
        trace: trace.lines().map(|line| serde_json::from_str(line).unwrap()).collect(),
        start: list_marks(&trace)[0],
    };
    (facts, sentences)
}

#[test]
fn the_numbers_of_random_runs_are_the_facts_that_they_name() {
    let mut checked = 0;
    for seed in 1..=25 {
        let mut rng = Seed(seed).rng(1, 2, 3, 4);
        let replicas = 2 + rng.below(4);
        let traffic = if seed % 2 == 0 { r#"traffic("service/web", #{ rps: 50 }); run_for("5s");"# } else { "" };
        let action = match seed % 5 {
            0 => format!(r#"kubectl("scale deployment web --replicas={}");"#, 1 + rng.below(7)),
            1 => r#"kubectl("set image deployment/web nginx=nginx:1.27");"#.to_owned(),
            2 => "kubectl(`delete pod ${pods()[0].name} --wait=false`);".to_owned(),
            3 => "kill_container(pods()[0].name);".to_owned(),
            _ => r#"crash("node/worker-1");"#.to_owned(),
        };
        let action = format!(r#"{action} run_for("{}s");"#, 30 + rng.below(50));
        let (facts, sentences) = play("random", seed, replicas, traffic, &action);
        checked += sentences.iter().map(|sentence| facts.check_sentence(sentence)).sum::<usize>();
    }
    assert!(checked > 80, "{checked}");
}

#[test]
fn the_numbers_of_faults_are_the_facts_that_they_name() {
    for (seed, action) in (1..).zip(RARE_ACTIONS) {
        let (facts, sentences) = play("rare", seed, 3, "", &format!(r#"{action} run_for("40s");"#));
        assert!(sentences.iter().map(|sentence| facts.check_sentence(sentence)).sum::<usize>() > 0, "{sentences:?}");
    }
}

#[test]
#[should_panic(expected = "SLOWEST in")]
fn the_time_between_two_other_instants_is_noticed() {
    let (facts, _) = play("wrong", 1, 2, "", r#"kubectl("scale deployment web --replicas=3"); run_for("9s");"#);
    facts.check_sentence(&format!("deployment/web: 1 new pod, ready after {}", facts.look_up("WATCHED")));
}

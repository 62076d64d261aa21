//! Instructions of a few small workloads, which are the same on a busy machine: a loss of speed shows where times are
//! too noisy.
//!
//! `cargo bench --profile dev --bench instructions` compares them with `instructions.json`, and fails if one needs
//! more. `-- check` at the end chooses the workloads with that word in their name, and `-- --store` writes their counts
//! to the file. Valgrind counts, on Linux.

use std::collections::BTreeMap;
use std::process::{Command, ExitCode};

use rayon::prelude::*;
use script::{Options, Script, Unwatched};
use serde::{Deserialize, Serialize};
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::kernel::{Duration, Instant};
use wavetank_engine::trace::TraceLevel;
use wavetank_engine::{Setup, World, profiles};
use wavetank_tests::workload::deployment;

const STORED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/benches/instructions.json");
/// A workload may need this share more than stored. [%]
const TOLERANCE: u64 = 3;

/// Name, nodes, pods, and the seconds that follow the start of the cluster.
const WORKLOADS: [(&str, usize, usize, u64); 3] = [
    ("start of 300 pods on 50 nodes", 50, 300, 30),
    ("a quiet hour of 50 nodes", 50, 0, 3_600),
    ("500 nodes join", 500, 0, 1),
];

/// Name and script of the workloads that need commands.
const SCRIPTS: [(&str, &str); 3] = [
    ("production with 10 nodes", include_str!("../../scripts/bench/production.rhai")),
    (
        "start of 500 pods behind a Service",
        r#"cluster(#{ nodes: 10, trace: "fingerprint" });
        kubectl("create service clusterip web --tcp=80");
        kubectl("create deployment web --image=nginx:1.25 --replicas=500");
        run_for("1m");"#,
    ),
    (
        "a quiet hour of 50 nodes and 3 etcd members",
        r#"cluster(#{ nodes: 50, etcd: 3, trace: "fingerprint" }); run_for("1h");"#,
    ),
];

/// Name here, and name in `wavetank bench`.
const COMMANDS: [(&str, &str); 2] =
    [("check of 18 Deployments", "services-18"), ("check --base of 3 Deployments", "change-3")];

#[derive(Serialize, Deserialize)]
struct Stored {
    /// Another compiler or processor has other instructions.
    compiler: String,
    counts: BTreeMap<String, u64>,
}

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    if args.iter().any(|arg| arg == "--alone") {
        return wavetank::cli::main();
    }
    if let [flag, place] = &args[..]
        && flag == "--workload"
    {
        let place: usize = place.parse().expect("the number of a workload");
        match place.checked_sub(WORKLOADS.len()) {
            Some(script) => run_script(SCRIPTS[script]),
            None => run(place),
        }
        return ExitCode::SUCCESS;
    }
    if !cfg!(debug_assertions) {
        println!("instructions are compared with --profile dev, which tests have built already");
        return ExitCode::SUCCESS;
    }
    match count_and_compare(&args) {
        Ok(()) => ExitCode::SUCCESS,
        Err(problem) => {
            eprintln!("{problem}");
            ExitCode::FAILURE
        }
    }
}

fn count_and_compare(args: &[String]) -> Result<(), String> {
    let text = include_str!("instructions.json");
    let mut stored: Stored = serde_json::from_str(text).expect("the file has the form that is written here");
    let stores = args.iter().any(|arg| arg == "--store");
    let compiler = describe_compiler();
    if stored.compiler != compiler {
        if !stores {
            println!("NOT COMPARED: the stored counts are of {}; `-- --store` renews them", stored.compiler);
            return Ok(());
        }
        stored = Stored { compiler, counts: BTreeMap::new() };
    }

    let word = args.iter().find(|arg| !arg.starts_with("--")).map_or("", String::as_str);
    let chosen = Vec::from_iter(list_workloads().into_iter().filter(|(name, _)| name.contains(word)));
    if chosen.is_empty() {
        return Err(format!("no workload has `{word}` in its name"));
    }
    let counts: Vec<u64> = chosen.par_iter().map(|(_, line)| count(line)).collect::<Result<_, _>>()?;

    let mut worse = Vec::new();
    for ((name, _), count) in chosen.into_iter().zip(counts) {
        let before = stored.counts.insert(name.to_owned(), count);
        let growth =
            before.map_or("new".to_owned(), |it| format!("{:+.1} %", (count as f64 / it as f64 - 1.0) * 100.0));
        println!("{name}: {} million, {growth}", count / 1_000_000);
        if before.is_none_or(|before| count > before + before * TOLERANCE / 100) {
            worse.push(name);
        }
    }
    if stores {
        let text = serde_json::to_string_pretty(&stored).expect("names and numbers");
        std::fs::write(STORED, text + "\n").expect("the folder of the benchmark can be written");
    } else if !worse.is_empty() {
        return Err(format!("more instructions than stored: {}; `-- --store` accepts that", worse.join(", ")));
    }
    Ok(())
}

/// Each name with the arguments that make this program run that workload.
fn list_workloads() -> Vec<(&'static str, String)> {
    let names = WORKLOADS.iter().map(|(name, ..)| *name).chain(SCRIPTS.iter().map(|(name, _)| *name));
    let own = names.enumerate().map(|(place, name)| (name, format!("--workload {place}")));
    own.chain(COMMANDS.map(|(name, benchmark)| (name, format!("bench --alone {benchmark}")))).collect()
}

fn describe_compiler() -> String {
    let version = Command::new("rustc").arg("--version").output().expect("cargo has found rustc").stdout;
    format!("{} for {}", String::from_utf8_lossy(&version).trim(), std::env::consts::ARCH)
}

fn run(place: usize) {
    let (_, nodes, pods, seconds) = WORKLOADS[place];
    let mut setup = Setup::new(1, nodes, 1, profiles::production());
    setup.trace = TraceLevel::FingerprintOnly;
    let mut world = World::new(setup.shared());
    world.run_until(Instant::START + Duration::from_secs(14));
    if pods > 0 {
        world.send(deployment(pods), RecordId(0), Duration::ZERO);
    }
    world.run_until(world.now() + Duration::from_secs(seconds));
}

fn run_script((name, text): (&str, &str)) {
    let script = Script { name: name.into(), folder: Default::default(), text: text.into() };
    let until = Duration::from_secs(7_200).as_nanos();
    let settings = Vec::from_iter(text.contains("setting(").then(|| ("nodes".to_owned(), "10".to_owned())));
    let run = script::run(&script, &Options { until, settings, ..Options::default() }, Box::new(Unwatched));
    assert!(run.reports.is_empty(), "{name} has failed");
}

/// The instructions of a workload in a process of its own.
fn count(arguments: &str) -> Result<u64, String> {
    let program = std::env::current_exe().map_err(|error| error.to_string())?;
    let mut valgrind = Command::new("valgrind");
    valgrind.args(["--tool=cachegrind", "--cache-sim=no", "--cachegrind-out-file=/dev/null"]).arg(program);
    // A thread that looks for work runs another number of instructions each time.
    let output = valgrind.args(arguments.split(' ')).env("RAYON_NUM_THREADS", "1").output();
    let output = output.map_err(|error| format!("valgrind, which counts the instructions, does not start: {error}"))?;
    let text = String::from_utf8_lossy(&output.stderr);
    if !output.status.success() {
        return Err(text.into_owned());
    }
    let line = text.lines().find_map(|line| line.split_once("I refs:").or(line.split_once("I   refs:")));
    let number = line.map(|(_, number)| number.replace(',', "")).and_then(|number| number.trim().parse().ok());
    number.ok_or_else(|| format!("valgrind has counted nothing:\n{text}"))
}

//! Instructions of a few small workloads, which are the same on a busy machine: a loss of speed shows where times are
//! too noisy.
//!
//! `cargo bench --profile dev --bench instructions` compares them with `instructions.json`, and fails if one needs
//! more; `-- --store` at the end writes that file. Valgrind counts, on Linux. Another compiler or profile makes other
//! instructions.

use std::collections::BTreeMap;
use std::process::{Command, ExitCode};

use wavetank::script::{Options, Script, Unwatched};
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

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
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
    let mut counts = BTreeMap::new();
    let names = WORKLOADS.iter().map(|(name, ..)| name).chain(SCRIPTS.iter().map(|(name, _)| name));
    for (place, name) in names.enumerate() {
        match count(place) {
            Ok(count) => drop(counts.insert((*name).to_owned(), count)),
            Err(problem) => {
                eprintln!("{problem}");
                return ExitCode::FAILURE;
            }
        }
    }
    if args.iter().any(|arg| arg == "--store") {
        let text = serde_json::to_string_pretty(&counts).expect("numbers");
        std::fs::write(STORED, text + "\n").expect("the folder of the benchmark can be written");
        return ExitCode::SUCCESS;
    }
    let stored: BTreeMap<String, u64> =
        serde_json::from_str(include_str!("instructions.json")).expect("the file has the form that is written here");
    let mut worse = false;
    for (name, count) in &counts {
        let before = stored.get(name).copied().unwrap_or(*count);
        worse |= *count > before + before * TOLERANCE / 100;
        println!("{name}: {} million, {:+.1} %", count / 1_000_000, (*count as f64 / before as f64 - 1.0) * 100.0);
    }
    if worse { ExitCode::FAILURE } else { ExitCode::SUCCESS }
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
    let run = wavetank::script::run(&script, &Options { until, settings, ..Options::default() }, Box::new(Unwatched));
    assert!(run.reports.is_empty(), "{name} has failed");
}

/// The instructions of a workload in a process of its own.
fn count(place: usize) -> Result<u64, String> {
    let program = std::env::current_exe().map_err(|error| error.to_string())?;
    let mut valgrind = Command::new("valgrind");
    valgrind.args(["--tool=cachegrind", "--cache-sim=no", "--cachegrind-out-file=/dev/null"]).arg(program);
    let output = valgrind.args(["--workload", &place.to_string()]).output();
    let output = output.map_err(|error| format!("valgrind, which counts the instructions, does not start: {error}"))?;
    let text = String::from_utf8_lossy(&output.stderr);
    if !output.status.success() {
        return Err(text.into_owned());
    }
    let line = text.lines().find_map(|line| line.split_once("I refs:").or(line.split_once("I   refs:")));
    let number = line.map(|(_, number)| number.replace(',', "")).and_then(|number| number.trim().parse().ok());
    number.ok_or_else(|| format!("valgrind has counted nothing:\n{text}"))
}

//! `wavetank swarm`: runs many random clusters and checks invariants in each.

use std::path::{Path, PathBuf};

use artifacts::{Output, Place, Source, TRACE, check_folder};
use clap::{Args, ValueEnum};
use indicatif::ProgressBar;
use rayon::prelude::*;
use simulation::duration;
use simulation::session::Nanos;
use swarm::report::{failure, replay};
use swarm::{Choice, Options, Outcome, Plan, Summary, run, run_kept, shrink};

use super::terminal::{self, progress};
use super::threads::{jobs, pool};
use super::wording::counted;
use super::{ERROR, FAILED, FINE, print, write_stderr};

/// Run random clusters with random workloads and faults, and check invariants
#[derive(Debug, Args)]
#[command(after_help = "\
Each seed determines a cluster, its workloads, operations and faults; each kind is on or off. Nodes, zones, links, disks, \
registries, webhooks and containers fail, among others. When the time given by --for is over, all faults are repaired, and the run \
continues until the cluster is idle.

Checked during the run: no pod runs twice, rollouts keep maxSurge and maxUnavailable, evictions respect disruption budgets, no node is \
overcommitted, no acknowledged write is lost, the etcd members agree, no cache is ahead of etcd, quotas hold. Checked at the end: every \
workload has reached its desired state, user requests are answered, and nothing changes any more. A table counts operations and faults; \
a kind that never occurred has not been tested.

For a seed that fails, the command that repeats it is printed. --only and --without take the kinds of the table; `crash-2` is the second \
crash of a seed. Leaving one out does not change the others.

Examples:
  wavetank swarm --seeds 1..200
  wavetank swarm --seed 4711 --out out/4711       repeat it; write its plan and trace
  wavetank swarm --seed 4711 --shrink             remove steps that the failure does not need
  wavetank swarm --seeds 1..50 --for 10m --only deployment,drain,budget,power")]
pub(super) struct SwarmArgs {
    /// Seeds to run, such as 1..200 (both included)
    #[arg(long, value_name = "A..B", value_parser = seeds, default_value = "1..20")]
    seeds: (u64, u64),
    /// Run a single seed
    #[arg(long, value_name = "N", conflicts_with = "seeds")]
    seed: Option<u64>,
    /// Number of seeds to run in parallel [default: number of cores]
    #[arg(long, value_name = "N", value_parser = jobs)]
    jobs: Option<usize>,
    /// Virtual time with operations and faults
    #[arg(long = "for", value_name = "TIME", default_value = "3m", value_parser = length)]
    length: Nanos,
    /// Use only these kinds of workloads, operations and faults, and all of them
    #[arg(long, value_name = "KINDS", value_delimiter = ',')]
    only: Vec<String>,
    /// Leave out these kinds, or single steps such as crash-2
    #[arg(long, value_name = "KINDS", value_delimiter = ',')]
    without: Vec<String>,
    /// For each seed that fails, remove steps that the failure does not need
    #[arg(long)]
    shrink: bool,
    /// Also check that lease renewals in one step leave the same history as with each step simulated
    #[arg(long)]
    compare_renewals: bool,
    /// Format of the report
    #[arg(long, value_enum, default_value = "text")]
    report: Report,
    /// Print a line for each seed
    #[arg(long, short)]
    verbose: bool,
    /// Write plan and trace of each seed that fails to this folder; with --seed, also if it passes
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Report {
    /// Tables
    Text,
    /// JSON
    Json,
}

/// The files written for a seed.
const SWARM: Source = Source { manifest: "wavetank-swarm.json", files: &["plan.txt", TRACE] };
/// Seeds per thread between two reports.
const BATCH: u64 = 8;

fn seeds(text: &str) -> Result<(u64, u64), String> {
    let wrong = || format!("{text:?} is no range like 1..200");
    let (first, last) = text.split_once("..").ok_or_else(wrong)?;
    let number = |text: &str| text.trim().parse::<u64>().map_err(|_| wrong());
    let (first, last) = (number(first)?, number(last.trim_start_matches('='))?);
    if last < first { Err(format!("the range {text} has no seed")) } else { Ok((first, last)) }
}

fn length(text: &str) -> Result<Nanos, String> {
    match duration::parse(text)? {
        0 => Err("a swarm needs some time; write it like \"3m\"".into()),
        length => Ok(length),
    }
}

/// Runs the command; returns the exit code.
pub(super) fn swarm(args: &SwarmArgs) -> u8 {
    let choice = Choice { only: args.only.clone(), without: args.without.clone() };
    let options = Options { length: args.length, choice, renewals: args.compare_renewals };
    if let Some(name) = options.choice.unknown() {
        let known: Vec<&str> = swarm::plan::kinds().map(|kind| kind.name).collect();
        let hint = simulation::hints::did_you_mean(name, known.iter().copied()).unwrap_or_default();
        write_stderr(&format!("error: there is no kind `{name}`; there are {}\n{hint}", known.join(", ")));
        return ERROR;
    }
    if let Some(Err(problem)) = args.out.as_deref().map(check_folder) {
        write_stderr(&format!("error: {problem}"));
        return ERROR;
    }
    let pool = match pool(args.jobs) {
        Ok(pool) => pool,
        Err(error) => {
            write_stderr(&format!("error: {error}"));
            return ERROR;
        }
    };
    quiet_panics();
    pool.install(|| several(args, &options))
}

/// Panics are reported with their seed, not when they happen.
fn quiet_panics() {
    std::panic::set_hook(Box::new(|_| {}));
}

fn several(args: &SwarmArgs, options: &Options) -> u8 {
    let (first, last) = args.seed.map_or(args.seeds, |seed| (seed, seed));
    let bar = ProgressBar::new((last - first).saturating_add(1));
    let bar = progress(bar, "{bar:30} {pos}/{len} seeds, {msg} {eta}");
    let mut summary = Summary::default();
    let mut from = first;
    let mut files = FINE;
    loop {
        // Reported in the order of the seeds, batch by batch, so that an interrupted run has shown its failures.
        let until = from.saturating_add(BATCH * rayon::current_num_threads() as u64 - 1).min(last);
        let outcomes: Vec<Outcome> = (from..=until)
            .into_par_iter()
            .map(|seed| {
                let outcome = run(seed, options);
                bar.inc(1);
                outcome
            })
            .collect();
        for outcome in &outcomes {
            summary.add(outcome);
            files = files.max(bar.suspend(|| report(outcome, args, options, &mut summary)));
        }
        bar.set_message(format!("{} failed", summary.failures.len()));
        if until == last {
            break;
        }
        from = until + 1;
    }
    bar.finish_and_clear();
    match args.report {
        Report::Text => print(&summary.text()),
        Report::Json => print(&format!("{:#}\n", summary.json(options))),
    }
    files.max(if summary.failures.is_empty() { FINE } else { FAILED })
}

/// Reports a seed and writes its files if requested; returns the exit code for the files.
fn report(outcome: &Outcome, args: &SwarmArgs, options: &Options, summary: &mut Summary) -> u8 {
    let text = args.report == Report::Text;
    if let Some(failed) = &outcome.failure {
        if text {
            print(&failure(outcome.seed, failed, options));
        }
    } else if args.verbose && text {
        print(&format!(
            "ok   seed {}: {} events, recovered after {}, fingerprint {:016x}\n",
            outcome.seed,
            outcome.events,
            duration::text(outcome.recovery),
            outcome.fingerprint
        ));
    }
    if outcome.failure.is_some() && args.shrink {
        let small = shrink::shrink(outcome, options, |_| true);
        if text {
            print(&format!(
                "     after {}: {}\n     {}\n",
                counted(small.runs, "run"),
                small.steps.join(", "),
                replay(outcome.seed, &small.options)
            ));
        }
        summary.smallest.insert(outcome.seed, small);
    }
    match args.out.as_ref().filter(|_| outcome.failure.is_some() || args.seed.is_some()) {
        Some(folder) => keep(outcome.seed, options, folder),
        None => FINE,
    }
}

/// Writes plan and trace of a seed; returns the exit code.
fn keep(seed: u64, options: &Options, folder: &Path) -> u8 {
    let plan = Plan::draw(seed, options.length, &options.choice);
    let mut text = format!("{}\ncluster {}\n", replay(seed, options), plan.cluster);
    for step in &plan.steps {
        text += &format!("[{:>9.3}s] {:<18} {:?}\n", step.at as f64 / 1e9, step.name(), step.action);
    }
    let mut output = match Output::open(&Place::folder(folder.join(format!("seed-{seed}"))), SWARM) {
        Ok(output) => output,
        Err(problem) => {
            write_stderr(&format!("error: {problem}"));
            return ERROR;
        }
    };
    output.add("plan.txt", |out| out.write_all(text.as_bytes()));
    if let (_, Some(session)) = run_kept(seed, options) {
        output.add(TRACE, |out| session.trace_jsonl(out));
    }
    terminal::report(&output.finish())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_has_a_seed() {
        assert_eq!((seeds("3..7"), seeds("3..=3")), (Ok((3, 7)), Ok((3, 3))));
        assert!(seeds("7..3").is_err() && seeds("7").is_err() && seeds("a..b").is_err());
        assert_eq!(length("3m"), Ok(swarm::LENGTH));
    }
}

//! `wavetank swarm`: runs many random clusters and checks invariants in each.

use std::path::{Path, PathBuf};

use artifacts::writer::Audience;
use artifacts::{Output, Place, Source, TRACE, check_folder};
use clap::Args;
use diagnostics::Hint;
use indicatif::ProgressBar;
use rayon::prelude::*;
use simulation::duration;
use simulation::session::Nanos;
use swarm::report::{describe_failure, write_command};
use swarm::run::{self, run_kept};
use swarm::shrink::shrink;
use swarm::{Choice, GivenProfile, Options, Outcome, Summary};
use sweep::seeds::SeedList;

use super::error::{CommandError, CommandResult};
use super::run::read_profile;
use super::shell_words::word;
use super::terminal::{self, progress};
use super::threads::{jobs, pool};
use super::{FAILED, FINE, print, print_json};
use simulation::number::counted;

/// The arguments of `wavetank swarm`.
#[derive(Debug, Args)]
#[command(after_help = "\
This command looks for bugs in wavetank, and reads none of your files. To test your own manifests, use `wavetank \
check`.

From each seed, wavetank generates a cluster with workloads, operations such as drains, and faults. The same seed \
always gives the same run. The faults hit nodes, zones, network links, disks, registries, webhooks and containers, \
among others. After --virtual-time, all faults are repaired, and the run continues until the cluster is idle.

During the run, wavetank checks these invariants:
  no pod runs twice
  rollouts respect maxSurge and maxUnavailable, and evictions respect disruption budgets
  no node is overcommitted, or gives out more CPU than it has
  no acknowledged write is lost, the etcd members agree, and no cache is ahead of etcd
  quotas are respected, and addresses are unique
  no packet passes a policy that forbids it

At the end, wavetank checks that every workload has reached its desired state, that user requests are answered, and \
that nothing changes any more. A table then counts the operations and faults of each kind. A kind that never occurred \
has not been tested.

For each seed that fails, wavetank prints the command that repeats it. --only and --without accept the names in the \
table, and `crash-2` means the second crash of a seed. Leaving out one step does not change the other steps.

Examples:
  wavetank swarm --seeds 1..200
  wavetank swarm --seed 4711 --out out/4711  repeat one seed, and write its steps and trace
  wavetank swarm --seed 4711 --shrink        remove the steps that its failure does not need
  wavetank swarm --seeds 1..50 --virtual-time 10m --only deployment,drain,budget,power")]
pub(super) struct SwarmArgs {
    /// Seeds to run, such as 1..200 or 1,3-5,7
    #[arg(long, value_name = "SEEDS", value_parser = SeedList::from_option, default_value = "1..20")]
    seeds: SeedList,
    /// Run a single seed
    #[arg(long, value_name = "N", conflicts_with = "seeds")]
    seed: Option<u64>,
    /// Number of seeds to run in parallel [default: number of cores]
    #[arg(long, value_name = "N", value_parser = jobs)]
    jobs: Option<usize>,
    /// How long operations and faults continue, in virtual (simulated) time
    #[arg(long = "virtual-time", value_name = "TIME", default_value = "3m", value_parser = length)]
    length: Nanos,
    /// Use only these workloads, operations and faults, such as deployment,drain,power [default: a random choice]
    #[arg(long, value_name = "KINDS", value_delimiter = ',')]
    only: Vec<String>,
    /// Leave out these kinds of workloads, operations and faults, or single steps such as crash-2
    #[arg(long, value_name = "KINDS", value_delimiter = ',')]
    without: Vec<String>,
    /// Latency profile to use instead of a random one: laptop, production, slow-disk, or a file
    #[arg(long, value_name = "NAME|FILE")]
    profile: Option<String>,
    /// For each seed that fails, remove steps that the failure does not need
    #[arg(long)]
    shrink: bool,
    /// Run each seed with and without the simulator's speed optimisations, and fail if the results differ
    #[arg(long)]
    compare_fast_paths: bool,
    /// Print the report as JSON
    #[arg(long)]
    json: bool,
    /// Print a line for each seed
    #[arg(long, short)]
    verbose: bool,
    /// Write the steps and the trace (event log) of each failing seed to this folder. With --seed, they are also
    /// written if the seed passes
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

/// The files written for a seed.
const SWARM: Source = Source {
    manifest: "wavetank-swarm.json",
    files: &["plan.txt", TRACE, ORDINARY[0], ORDINARY[1], OUTCOMES_ONLY[0], OUTCOMES_ONLY[1]],
};
/// Those of the two runs whose accounts differ.
const ORDINARY: [&str; 2] = ["ordinary-account.json", "ordinary-trace.jsonl"];
const OUTCOMES_ONLY: [&str; 2] = ["outcomes-only-account.json", "outcomes-only-trace.jsonl"];
/// Seeds per thread between two reports.
const BATCH: usize = 8;

fn length(text: &str) -> Result<Nanos, String> {
    match duration::parse(text)? {
        0 => Err("the time must be greater than 0; write it like \"3m\"".into()),
        length => Ok(length),
    }
}

/// Runs the command.
pub(super) fn swarm(args: &SwarmArgs) -> CommandResult {
    let choice = Choice { only: args.only.clone(), without: args.without.clone() };
    let mut options = Options { length: args.length, choice, renewals: args.compare_fast_paths, profile: None };
    if let Some(name) = options.choice.unknown() {
        let known: Vec<&str> = swarm::plan::kinds().map(|kind| kind.name).collect();
        let hint = simulation::hints::did_you_mean(name, known.iter().copied()).map(Hint::without_label);
        let message = format!("there is no kind `{name}`; there are {}", known.join(", "));
        return Err(CommandError::user(message).with_hints(hint));
    }
    args.out.as_deref().map_or(Ok(()), check_folder)?;

    if let (Some(argument), Some(value)) = (&args.profile, read_profile(args.profile.as_deref())?) {
        options.profile = Some(GivenProfile { argument: word(argument), value });
    }
    Ok(pool(args.jobs)?.install(|| several(args, &options)))
}

fn several(args: &SwarmArgs, options: &Options) -> u8 {
    let seeds = args.seed.map_or_else(|| args.seeds.clone(), |seed| (seed..=seed).into());
    let bar = ProgressBar::new(seeds.count());
    let bar = progress(bar, "{bar:30} {pos}/{len} seeds, {msg} {eta}");
    let mut summary = Summary::default();
    let mut rest = seeds.iter();
    let mut files = FINE;
    loop {
        // Reported in the order of the seeds, batch by batch, so that an interrupted run has shown its failures.
        let batch: Vec<u64> = rest.by_ref().take(BATCH * rayon::current_num_threads()).collect();
        if batch.is_empty() {
            break;
        }
        let outcomes: Vec<Outcome> = batch
            .into_par_iter()
            .map(|seed| {
                let outcome = run::run(seed, options);
                bar.inc(1);
                outcome
            })
            .collect();
        for outcome in &outcomes {
            summary.add(outcome);
            files = files.max(bar.suspend(|| report(outcome, args, options, &mut summary)));
        }
        bar.set_message(format!("{} failed", summary.failures.len()));
    }
    bar.finish_and_clear();
    if args.json {
        print_json(&summary.json(options));
    } else {
        print(&summary.text());
    }
    files.max(if summary.failures.is_empty() { FINE } else { FAILED })
}

/// Reports a seed and writes its files if requested; returns the exit code for the files.
fn report(outcome: &Outcome, args: &SwarmArgs, options: &Options, summary: &mut Summary) -> u8 {
    let text = !args.json;
    if let Some(failed) = &outcome.failure {
        if text {
            print(&describe_failure(outcome.seed, failed, options));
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
        let small = shrink(outcome, options, |_| true);
        if text {
            print(&format!(
                "     after {}: {}\n     {}\n",
                counted(small.runs, "run"),
                small.steps.join(", "),
                write_command(outcome.seed, &small.options)
            ));
        }
        summary.smallest.insert(outcome.seed, small);
    }
    match args.out.as_ref().filter(|_| outcome.failure.is_some() || args.seed.is_some()) {
        Some(folder) => keep(outcome, options, folder).unwrap_or_else(|error| error.report()),
        None => FINE,
    }
}

/// Writes plan and trace of a seed; returns the exit code.
fn keep(outcome: &Outcome, options: &Options, folder: &Path) -> CommandResult {
    let seed = outcome.seed;
    let plan = options.draw_plan(seed);
    let mut text = format!("{}\ncluster {}\n", write_command(seed, options), plan.cluster);
    for step in &plan.steps {
        text += &format!("[{:>9.3}s] {:<18} {:?}\n", step.at as f64 / 1e9, step.name(), step.action);
    }
    let mut output = Output::open(&Place::folder(folder.join(format!("seed-{seed}"))), SWARM, Audience::PUBLIC)?;
    output.add("plan.txt", |out| out.write_all(text.as_bytes()));
    let alone = Options { renewals: false, ..options.clone() };
    if let (_, Some(session)) = run_kept(seed, &alone) {
        output.add(TRACE, |out| session.trace_jsonl(out));
    }

    let compared = outcome.failure.as_ref().and_then(|failure| run::compared_runs(&plan, failure));
    let names = [ORDINARY, OUTCOMES_ONLY];
    for ((account, session), [account_file, trace_file]) in compared.into_iter().flatten().zip(names) {
        output.add(account_file, |out| writeln!(out, "{account:#}"));
        output.add(trace_file, |out| session.trace_jsonl(out));
    }
    Ok(terminal::report(&output.finish()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_length_is_that_of_the_library() {
        assert_eq!(length("3m"), Ok(swarm::LENGTH));
    }
}

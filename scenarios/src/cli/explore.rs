//! `wavetank explore`: searches for the conditions under which an expectation of a script breaks.

mod controller;
mod diagram;
mod scripts;

use std::path::PathBuf;
use std::time::Duration;

use artifacts::Place;
use clap::Args;
use diagnostics::{Diagnostic, PathText};
use explore::report::{self, AttemptFiles, FailureReport};
use explore::{self, Search, search, shrink};
use indicatif::ProgressBar;
use script::limits::Limits;
use script::{DEFAULT_HORIZON, Options, PAGE_HORIZON, Script};
use simulation::duration;
use simulation::session::Nanos;

use self::controller::FaultArgs;
use super::allow_read::AllowRead;
use super::controllers::ControllerArgs;
use super::error::{CommandError, CommandResult};
use super::run::read_profile;
use super::run::{clock, horizon, seed};
use super::shell_words::word;
use super::terminal::progress;
use super::threads::{jobs, pool};
use super::{CRASHED, FAILED, FINE, assignment, print, print_json, signals};
use simulation::number::counted;

/// The arguments of `wavetank explore`.
#[derive(Debug, Args)]
#[command(after_help = "\
wavetank runs the script many times, with other seeds, other orders of simultaneous events, the script's faults at \
other times, and delayed watches. An attempt in which no fault was moved must pass as a test would. In the others, \
the script's rules (always, never, eventually, within) must hold. So must an expect after the last fault, unless it \
only needs more time or describes the effect of a fault. Other failures are set aside, and the last line counts them. \
For each broken expectation, wavetank then shrinks the script: it removes the statements, loops, faults, nodes and \
time that the failure does not need.

Each attempt is itself a script. The first failing script is written to found.rhai and the smallest to smallest.rhai, \
and `wavetank run` repeats them. The same command gives the same result on any number of cores, unless --wall-time \
stops the search.

With --controller, wavetank tests a real controller, and the script or lesson provides its workload. The workload \
runs once without a fault, and then once for each fault at each request and step. A run that ends with different \
objects is a failure. The controller uses the real clock, so the same command gives the same verdict but not \
identical output.

Examples:
  wavetank explore my-lab.rhai
  wavetank explore my-lab.rhai --runs 5000
  wavetank explore workload.md --setup crd.yaml --controller \"python3 operator.py\"
  wavetank explore my-lab.rhai --wall-time 10m --json

Exit codes:
  0  every expectation held in every attempt, apart from the failures that were set aside
  1  an expectation failed, an attempt without a moved fault did not pass as a test, or a fault
     changed the controller's result
  2  the command or the script has an error, a file could not be written, or the controller
     exited or never became quiet
  3  the simulator crashed in an attempt, which is written to crashed.rhai")]
pub(super) struct ExploreArgs {
    /// The script to explore. With --controller, this can also be a lesson with kubectl commands
    #[arg(value_name = "SCRIPT")]
    script: PathBuf,
    /// Number of attempts [default: 200; with --wall-time, as many as fit into that time]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..), conflicts_with = "controller")]
    runs: Option<u64>,
    /// Real time to spend on searching and shrinking, such as 10m
    #[arg(long = "wall-time", value_name = "TIME", value_parser = time, conflicts_with = "controller")]
    limit_time: Option<Duration>,
    /// Number of attempts to run in parallel [default: number of cores; at least 32 for a controller]
    #[arg(long, value_name = "N", value_parser = jobs)]
    jobs: Option<usize>,
    /// Seed of the search; a different seed gives different attempts
    #[arg(long, value_name = "N", value_parser = seed, allow_negative_numbers = true, default_value = "0")]
    seed: u64,
    /// Do not shrink a failing script to the smallest one that still fails
    #[arg(long)]
    no_shrink: bool,
    /// Set a parameter that the script declares with `setting(…)`, or the flag of a component; may be repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = assignment)]
    set: Vec<(String, String)>,
    /// Latency profile to use instead of the script's: laptop, production, slow-disk, or a file
    #[arg(long, value_name = "NAME|FILE")]
    profile: Option<String>,
    /// Stop each attempt after this much virtual (simulated) time [default: 1h]
    #[arg(long, value_name = "TIME", value_parser = horizon)]
    until: Option<Nanos>,
    /// Raise a resource limit of scripts, such as operations=1000000000; may be repeated
    #[arg(long, value_name = "NAME=NUMBER")]
    limit: Vec<String>,
    /// Print the report as JSON
    #[arg(long)]
    json: bool,
    /// Output folder [default: out/<name of the script>-explored]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    allowed: AllowRead,
    #[command(flatten, next_help_heading = "Real controllers")]
    controllers: ControllerArgs,
    #[command(flatten)]
    faults: FaultArgs,
}

/// Attempts if neither their number nor a time is given.
const RUNS: u64 = 200;
/// Maximum number of expectations for which the smallest script is looked for.
const MAX_FINDINGS: usize = 5;

fn time(text: &str) -> Result<Duration, Diagnostic> {
    match duration::parse(text)? {
        0 => Err(Diagnostic::new("the time must be greater than 0; write it like \"5m\"")),
        time => Ok(Duration::from_nanos(time)),
    }
}

/// Runs the command.
pub(super) fn explore(args: &ExploreArgs) -> CommandResult {
    let permit = args.controllers.permit()?;
    let (script, options, place) = prepare(args, permit.is_some())?;
    match permit {
        Some(permit) => controller::explore(args, (&script, &options, &place), &permit),
        None => pool(args.jobs)?.install(|| explored(args, &script, &options, &place)),
    }
}

fn prepare(args: &ExploreArgs, has_controller: bool) -> Result<(Script, Options, Place), CommandError> {
    args.allowed.apply()?;
    let script = super::mix_ups::read_script(&args.script)?;
    if args.faults.is_given() && !has_controller {
        return Err(CommandError::user(
            "--fault, --ignore, --quiet-time, --retry-time and --settle-time need --controller",
        ));
    }
    if script.is_page() && !has_controller {
        let message = format!(
            "cannot explore the lesson {}: `explore` needs a Rhai script with expectations",
            args.script.to_text()
        );
        return Err(CommandError::user(message)
            .with_hint("write a script with `wavetank new NAME`, or name a real controller with --controller"));
    }
    let place = Place::of_script(&script, args.out.as_deref(), "-explored");
    place.check()?;
    let mut limits = Limits::default();
    for assignment in &args.limit {
        limits.set(assignment).map_err(|problem| format!("--limit {assignment}: {problem}"))?;
    }
    let until = args.until.unwrap_or(if has_controller { PAGE_HORIZON } else { DEFAULT_HORIZON });
    let mut options = Options { until, limits, interrupt: signals::catch()?, ..Options::default() };
    options.settings.clone_from(&args.set);
    options.overrides.profile = read_profile(args.profile.as_deref())?;
    Ok((script, options, place))
}

fn explored(args: &ExploreArgs, script: &Script, options: &Options, place: &Place) -> CommandResult {
    let elapsed = clock();
    let runs = args.runs.unwrap_or(if args.limit_time.is_some() { u64::MAX } else { RUNS });
    let bar = progress(ProgressBar::new(runs), "{bar:30} {msg}");
    let left = |of: Duration| of.saturating_sub(elapsed());
    let prepared = explore::prepare(script, options)?;
    let found = search(&prepared, runs, args.seed, |so_far| {
        let Some(limit) = args.limit_time else {
            bar.set_position(so_far.attempts);
            let rest = elapsed().mul_f64((runs - so_far.attempts) as f64 / so_far.attempts as f64);
            bar.set_message(message(so_far, rest));
            return true;
        };
        // Half of the time is kept for shrinking.
        let limit = if so_far.broken.is_empty() || args.no_shrink { limit } else { limit / 2 };
        let by_time = elapsed().as_secs_f64() / limit.as_secs_f64();
        bar.set_length(1_000);
        bar.set_position((1_000.0 * by_time.max(so_far.attempts as f64 / runs as f64)) as u64);
        bar.set_message(message(so_far, left(limit)));
        !left(limit).is_zero()
    });
    let mut findings = Vec::new();
    for broken in &found.broken {
        let mut going_on = |scripts: u32, lines: usize| {
            let rest = args.limit_time.map(left);
            let time = rest.map(|rest| format!(", at most {} left", seconds(rest))).unwrap_or_default();
            bar.set_message(format!(
                "shrinking: {} after {}{time}",
                counted(lines, "line"),
                counted(scripts, "script")
            ));
            bar.tick();
            rest.is_none_or(|rest| !rest.is_zero())
        };
        let wanted = !args.no_shrink && findings.len() < MAX_FINDINGS;
        let smallest = if wanted { shrink(&prepared, broken, &mut going_on) } else { None };
        findings.push(FailureReport { broken: broken.clone(), smallest, found_file: None, smallest_file: None });
    }
    bar.finish_and_clear();
    let mut attempts = AttemptFiles::new();
    let files = scripts::write(&found, &mut findings, &mut attempts, script, place, prepared.mask())?;
    if args.json {
        print_json(&report::json(&script.name, &found, &findings, &attempts));
    } else {
        let flags = format!("{}{}", flags(args), write_settings(prepared.private_settings()));
        print(&report::text(&found, &findings, &attempts, &flags));
    }
    let code = match (&found.crashed, found.has_passed()) {
        (Some(_), _) => CRASHED,
        (None, true) => FINE,
        (None, false) => FAILED,
    };
    Ok(files.max(options.interrupt.signal().map_or(code, signals::exit_code)))
}

fn message(search: &Search, left: Duration) -> String {
    format!("{}, {} broken, {} left", counted(search.attempts, "attempt"), search.broken.len(), seconds(left))
}

fn seconds(time: Duration) -> String {
    duration::text(time.as_secs() * 1_000_000_000)
}

/// The flags without which a script found by this command would end early.
fn flags(args: &ExploreArgs) -> String {
    let until = args.until.map(|until| format!(" --until {}", duration::text(until)));
    let limits = args.limit.iter().map(|limit| format!(" --limit {limit}"));
    until.into_iter().chain(limits).collect()
}

fn write_settings(settings: &[(String, String)]) -> String {
    settings.iter().map(|(name, value)| format!(" --set {}", word(&format!("{name}={value}")))).collect()
}

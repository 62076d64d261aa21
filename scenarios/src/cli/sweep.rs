//! `wavetank sweep`: runs a script with many seeds and settings, and reports what they have in common.

mod private_settings;
mod profiles;
mod trials;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use ::inputs::files::UserFiles;
use artifacts::writer::Audience;
use artifacts::{Output, Place, files};
use clap::Args;
use diagnostics::PathText;
use indicatif::ProgressBar;
use script::{Options, Parsed, Script};
use serde_json::json;
use simulation::duration;
use sweep::grid::{Grid, PROFILE, SCHEDULER, Setting};
use sweep::header::{FORMAT, Header, SchedulerFile};
use sweep::inputs;
use sweep::jobs::{ClusterArgs, Handed, Sweep};
use sweep::plan::{Shard, tasks};
use sweep::record::{Ending, Record};
use sweep::report::{Report, SWEEP, text};
use sweep::results::{self, FOLDER, Results};
use sweep::run::Task;
use sweep::seeds::Seeds;
use sweep::work::{Stopped, Work};
use wavetank_engine::protocol::scheduler::config::SchedulerConfiguration;
use wavetank_reports::Theme;

use self::profiles::Profiles;
use super::compare::{self, CompareArgs};
use super::error::{CommandError, CommandResult};
use super::read_scheduler_file;
use super::run::{CommonArgs, clock};
use super::strict::Strict;
use super::terminal::{self, coloured, progress};
use super::threads::{jobs, pool};
use super::{ERROR, FINE, print, print_json, signals, write_stderr};
use simulation::number::counted;

/// The arguments of `wavetank sweep`.
#[derive(Debug, Args)]
#[command(after_help = "\
wavetank runs each combination of the settings with each seed, on all cores. The report gives medians and confidence \
intervals for the metrics that the script records with measure(\"name\", value), and for the standard metrics.

Each finished run is stored immediately. If a sweep is interrupted, the same command resumes it. If you add seeds or \
values, only the new runs are made. wavetank refuses to mix results of different versions of the script.

In --set and --vary, a comma separates values, and `\\,` is a comma within a value. `--set profile=…` is the same as \
--profile, unless the script has a setting named profile.

With --shard, several machines share the work. Each machine runs its part, in a shared folder or in its own. \
`wavetank merge` then makes the report.

With --compare, wavetank makes a quick comparison instead of statistics, by default with only the script's own seed. \
You can vary the scheduler and one setting. The table shows these standard metrics: used nodes, spread of the pods \
over nodes and zones, utilisation of the used nodes, stranded resources (free, but too little on any single node for \
the largest pod), how long pods were pending (p50, p95, p99), time without pods, restarts and lost requests. With \
several seeds, the table shows averages, and percentiles over all runs together. runs.svg and runs.png show the first \
seed of the first four configurations on one time axis. For a run with jobs, the table and comparison.svg also show \
allocation and waits over time. A comparison cannot be resumed, and a failed expectation does not change its exit code.
A mistake of the script does.

Examples:
  wavetank sweep my-lab.rhai --seeds 1..200
  wavetank sweep my-lab.rhai --set replicas=1,10,100 --profile laptop,production
  wavetank sweep my-lab.rhai --set kube-controller-manager.kube-api-qps=20,50,200
  wavetank sweep my-lab.rhai --compare --set replicas=2,6
  wavetank sweep my-lab.rhai --compare --scheduler spread.yaml --scheduler pack.yaml --seeds 1..5
  wavetank sweep my-lab.rhai --seeds 1..10000 --shard 2/8 --out results

Exit codes:
  0  all runs have finished, and all expectations held
  1  in some run an expectation failed, or a command that the script does not check;
     or a step of the script had no effect in any run
  2  the command or the script has an error, or results could not be written
  3  the simulator crashed in some run; the other runs are not affected
  4  runs are missing after --wait")]
pub(super) struct SweepArgs {
    /// The script to run
    #[arg(value_name = "SCRIPT")]
    script: PathBuf,
    /// One or more values to try for a parameter that the script declares with `setting(…)`, or for the flag of a
    /// component (see `wavetank reference settings`); repeat --set for other parameters
    #[arg(long, value_name = "NAME=A,B,…", value_parser = Setting::parse)]
    set: Vec<Setting>,
    /// The same as --set
    #[arg(long, value_name = "NAME=A,B,…", value_parser = Setting::parse)]
    vary: Vec<Setting>,
    /// One or more latency profiles to use instead of the script's: laptop, production, slow-disk, or files
    #[arg(long, value_name = "A,B,…", value_parser = profiles)]
    profile: Option<Setting>,
    /// KubeSchedulerConfiguration file to try instead of the script's; repeat --scheduler for each file
    #[arg(long, value_name = "FILE")]
    scheduler: Vec<PathBuf>,
    /// Seeds for each combination, such as 1..200 or 1,3-5,7 [default: 1..100; with --compare, the script's seed]
    #[arg(long, value_name = "SEEDS", value_parser = Seeds::from_option, conflicts_with = "seed")]
    seeds: Option<Seeds>,
    /// Instead of statistics, show a few configurations side by side in one table, and draw their runs on one time axis
    #[arg(long, conflicts_with_all = OF_STATISTICS)]
    compare: bool,
    /// With --compare: TOML file that describes the chart of the runs, as for `wavetank chart`
    #[arg(long, value_name = "FILE", requires = "compare", conflicts_with_all = OF_STATISTICS)]
    figure: Option<PathBuf>,
    /// Run only this part of the sweep: 2/8 is the second of eight
    #[arg(long, value_name = "I/N", value_parser = Shard::parse)]
    shard: Option<Shard>,
    /// Number of runs to make in parallel [default: number of cores]
    #[arg(long, value_name = "N", value_parser = jobs)]
    jobs: Option<usize>,
    /// Resume where an earlier sweep stopped; this is the default
    #[arg(long)]
    resume: bool,
    /// Repeat runs that crashed, were stopped by an error, or had a failed expectation
    #[arg(long)]
    retry_failed: bool,
    /// Delete earlier results in the folder and start again
    #[arg(long, conflicts_with_all = ["resume", "retry_failed", "shard", "dry_run"])]
    restart: bool,
    /// Output folder [default: out/<name of the script>-sweep; with --compare, out/<name of the script>-compared]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Print the report as JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    charts: ChartOptions,
    #[command(flatten)]
    common: CommonArgs,
    #[command(flatten)]
    cluster: ClusterArgs,
}

/// How the charts of a sweep look.
#[derive(Debug, Args)]
pub(super) struct ChartOptions {
    /// Draw charts with light text on a dark background
    #[arg(long)]
    dark: bool,
    /// TrueType or OpenType font for characters that are not in the built-in font; may be repeated
    #[arg(long, value_name = "FILE")]
    font: Vec<PathBuf>,
}

impl ChartOptions {
    pub(super) fn theme(&self, folder: &Path) -> Result<Theme, CommandError> {
        let theme = artifacts::charts::theme(folder, &self.font)?;
        Ok(if self.dark { theme.darkened() } else { theme }.with_width(WIDTH))
    }
}

/// The options that have no meaning with `--compare`.
const OF_STATISTICS: [&str; 7] = ["shard", "jobs", "resume", "retry_failed", "restart", "dark", "on"];
/// Default seeds. With 100 of them, the interval in which the 95th percentile lies has two ends.
const SEEDS: &str = "1..100";
/// Width of the charts. Narrower than those of a run: they stand in reports and on pages. [px]
const WIDTH: u32 = 1_100;
/// Limit on configurations; more are taken for a typing error.
const MAX_CONFIGURATIONS: usize = 100_000;
/// Limit on runs, for each of which a sweep needs some memory.
const MAX_RUNS: usize = 10_000_000;
/// Time between two lines of progress where no bar can be shown.
const REPORTED: Duration = Duration::from_secs(30);

/// Everything a sweep needs, checked before it starts.
struct Prepared {
    script: Script,
    options: Options,
    schedulers: BTreeMap<String, SchedulerConfiguration>,
    profiles: Profiles,
    /// With the private values, which that of the header lacks.
    grid: Grid,
    header: Header,
    seeds: Seeds,
    place: Place,
    folder: PathBuf,
    theme: Theme,
}

fn profiles(text: &str) -> Result<Setting, String> {
    Setting::parse(&format!("{PROFILE}={text}"))
}

fn prepare(args: &SweepArgs) -> Result<Prepared, CommandError> {
    let script = super::mix_ups::read_script(&args.script)?;
    let place = Place::of_script(&script, args.out.as_deref(), "-sweep");
    place.check()?;
    let theme = args.charts.theme(&script.folder)?;
    let mut options = args.common.options(script.is_page())?;
    options.interrupt = signals::catch()?;
    options.parsed = Parsed::of(&script);
    let has_profile = options.parsed.as_ref().is_some_and(|parsed| parsed.has_setting(PROFILE));
    let as_settings = args.set.iter().chain(&args.vary).filter(|setting| setting.name == PROFILE && !has_profile);
    let profiles = Profiles::read(as_settings.chain(&args.profile))?;
    let mut arguments = args.common.repeated();
    // The column `profile` of the results belongs to a setting of that name, so the latency profile cannot vary then.
    if let Some(setting) = args.profile.as_ref().filter(|_| has_profile) {
        let [name] = setting.values.as_slice() else {
            return Err(CommandError::user(
                "--profile takes one name here, because the script has a setting named profile",
            ));
        };
        options.overrides.profile = profiles.get(name);
        arguments.extend(["--profile".to_owned(), name.clone()]);
    }
    let mut grid: Vec<Setting> = Vec::new();
    for setting in args.set.iter().chain(&args.vary).chain(args.profile.iter().filter(|_| !has_profile)) {
        if grid.iter().any(|other| other.name == setting.name) {
            let name = &setting.name;
            return Err(CommandError::user(format!(
                "{name} is given twice; write all values together: --set {name}=A,B,C"
            )));
        }
        grid.push(setting.clone());
    }
    let mut schedulers = BTreeMap::new();
    let mut files = BTreeMap::new();
    for path in &args.scheduler {
        let mut name = path.file_stem().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        if schedulers.contains_key(&name) {
            name = path.to_text();
        }
        let sha256 = inputs::digest_of(files::read(path).unwrap_or_default().as_bytes());
        files.insert(name.clone(), SchedulerFile { path: path.to_text(), sha256 });
        if schedulers.insert(name.clone(), read_scheduler_file(path)?).is_some() {
            return Err(CommandError::user(format!("--scheduler {name} is given twice")));
        }
    }
    if !schedulers.is_empty() {
        if grid.iter().any(|setting| setting.name == SCHEDULER) {
            return Err(CommandError::user("--scheduler cannot be combined with a setting named scheduler"));
        }
        let values = schedulers.keys().cloned().collect();
        grid.push(Setting { name: SCHEDULER.to_owned(), values });
    }
    options.varied.extend(grid.iter().filter(|it| it.values.len() > 1).map(|setting| setting.name.clone()));
    let grid = Grid(grid);
    if grid.count() > MAX_CONFIGURATIONS {
        return Err(CommandError::user(format!(
            "{} combinations of settings are more than the limit of {MAX_CONFIGURATIONS}",
            grid.count()
        )));
    }
    let seeds = match (&args.seeds, args.common.seed()) {
        (Some(seeds), _) => seeds.clone(),
        (None, Some(seed)) => seed.into(),
        (None, None) => Seeds::parse(SEEDS)?,
    };
    let runs = grid.count().saturating_mul(seeds.as_slice().len());
    if runs > MAX_RUNS {
        return Err(CommandError::user(format!(
            "{runs} runs are more than the limit of {MAX_RUNS}; use fewer seeds or values"
        )));
    }
    let header = Header {
        sweep: FORMAT,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        script: args.script.to_text(),
        sha256: profiles.digest_with(&script),
        arguments,
        schedulers: files,
        profile_is_latency: grid.names().any(|name| name == PROFILE) && !has_profile,
        grid: grid.clone(),
        seeds: seeds.to_string(),
        shard: args.shard.map(|shard| shard.to_string()),
    };
    check_values(&header, options.parsed.as_ref())?;
    let folder = place.choose(&SWEEP);
    Ok(Prepared { script, options, schedulers, profiles, grid, header, seeds, place, folder, theme })
}

/// Finds wrong names and values before they have cost a run for each seed.
fn check_values(header: &Header, script: Option<&Parsed>) -> Result<(), CommandError> {
    for Setting { name, values } in &header.grid.0 {
        values.iter().try_for_each(|value| match name.as_str() {
            SCHEDULER if !header.schedulers.is_empty() => Ok(()),
            PROFILE if header.profile_is_latency => Ok(()),
            _ => script.map_or(Ok(()), |script| script.check_setting(name, value)),
        })?;
    }
    Ok(())
}

impl Prepared {
    /// The options of a run.
    fn options(&self, task: &Task) -> Options {
        let mut options = self.options.clone();
        options.overrides.seed = Some(task.seed);
        for (name, value) in self.grid.names().zip(self.grid.values(task.configuration)) {
            match (name, self.schedulers.get(value)) {
                (SCHEDULER, Some(scheduler)) => options.overrides.scheduler = Some(scheduler.clone()),
                (PROFILE, _) if self.header.profile_is_latency => options.overrides.profile = self.profiles.get(value),
                _ => options.settings.push((name.to_owned(), value.to_owned())),
            }
        }
        options
    }
}

/// Runs the command.
pub(super) fn sweep(args: SweepArgs) -> CommandResult {
    if args.compare { compare::compare(&to_compare(args)?) } else { swept(&args) }
}

fn to_compare(args: SweepArgs) -> Result<CompareArgs, CommandError> {
    let (varied, fixed): (Vec<_>, Vec<_>) = args.set.into_iter().partition(|setting| setting.values.len() > 1);
    let mut varied = varied.into_iter().chain(args.vary).map(|Setting { name, values }| (name, values));
    let mut profiles = args.profile.into_iter().flat_map(|setting| setting.values);
    let vary = varied.next();
    let profile = profiles.next();
    if varied.next().is_some() || profiles.next().is_some() {
        return Err(CommandError::user("--compare can vary only the scheduler and one setting of the script")
            .with_hint("leave out --compare to vary several settings, or the profile"));
    }

    Ok(CompareArgs {
        script: args.script,
        scheduler: args.scheduler,
        vary,
        seeds: args.seeds,
        set: fixed.into_iter().map(|setting| (setting.name, setting.values.concat())).collect(),
        profile,
        figure: args.figure,
        json: args.json,
        out: args.out,
        font: args.charts.font,
        common: args.common,
    })
}

fn swept(args: &SweepArgs) -> CommandResult {
    args.cluster.check()?;
    if args.json && args.cluster.returns_early() {
        return Err(CommandError::user("--json prints the report, so with --on it needs --wait"));
    }
    let mut prepared = prepare(args)?;
    let pool = pool(args.jobs)?;
    let private = pool.install(|| private_settings::hide(&mut prepared));
    if let Some(signal) = prepared.options.interrupt.signal() {
        return Ok(signals::exit_code(signal));
    }
    if let Some(name) = private.filter(|_| args.cluster.are_used()) {
        return Err(private_settings::refuse_jobs(&name));
    }

    let folders = [prepared.folder.clone()];
    if args.restart {
        results::delete(&prepared.folder)?;
    }
    if args.out.is_none() && args.shard.is_none() && !prepared.folder.join(SWEEP.manifest).exists() {
        // Takes the folder before another script does.
        Output::open(&prepared.place, SWEEP, Audience::PUBLIC)?.finish();
    }
    let results = Results::read(&folders)?;
    let all = tasks(&prepared.header.grid, &prepared.seeds, args.shard);
    pool.install(|| trials::check_results(&mut prepared, &results, &all))?;

    let mut open = Vec::new();
    let found = results.finder(&prepared.header.grid);
    for task in &all {
        match found(task.configuration, task.seed) {
            None => open.push(*task),
            Some(found) if args.retry_failed && found.exit_code != FINE => {
                open.push(Task { attempt: found.attempt + 1, ..*task });
            }
            Some(_) => {}
        }
    }
    if open.len() < all.len() {
        let finished = all.len() - open.len();
        let verb = if finished == 1 { "is" } else { "are" };
        write_stderr(&format!("{finished} of {} {verb} finished already", counted(all.len(), "run")));
    }
    let is_new = results.is_empty();
    drop(found);
    drop(results);
    // Before other machines run a new sweep, one run is made here: most errors show in it.
    let handed = if args.cluster.are_used() {
        open.split_off(args.cluster.runs_here(is_new).min(open.len()))
    } else {
        Vec::new()
    };
    let stopped = pool.install(|| work(&prepared, &open, is_new));
    match stopped {
        Err(Stopped::Unwritable(problem)) => return Err(problem.into()),
        Err(Stopped::Mistake(reports)) => return Err(CommandError::of_script(&reports, coloured(&std::io::stderr()))),
        Ok(()) => {}
    }
    if let Some(signal) = prepared.options.interrupt.signal() {
        write_stderr(&format!(
            "interrupted: all finished runs are kept. The same command resumes from here; `wavetank merge {}` reports on \
             them now",
            prepared.folder.to_text()
        ));
        return Ok(signals::exit_code(signal));
    }
    if !handed.is_empty() {
        match hand_over(args, &prepared, &handed, &pool)? {
            Handed::Over => return Ok(FINE),
            Handed::Interrupted => return Ok(prepared.options.interrupt.signal().map_or(ERROR, signals::exit_code)),
            Handed::Back => {}
        }
    }
    let results = Results::read(&folders)?;
    results.warnings.iter().for_each(|warning| write_stderr(&format!("warning: {warning}")));
    match args.shard {
        Some(shard) => Ok(shard_done(&prepared, shard, &all, &results, args.json)),
        None => {
            let report = Report::new(&[&prepared.header], &results)?;
            finish(&report, &prepared.place, &prepared.theme, args.json, args.common.strict)
        }
    }
}

/// Submits the sweep to Slurm or Kubernetes.
fn hand_over(
    args: &SweepArgs,
    prepared: &Prepared,
    runs: &[Task],
    pool: &rayon::ThreadPool,
) -> Result<Handed, CommandError> {
    if args.cluster.copies_inputs() {
        pool.install(|| trials::read_inputs(prepared, runs));
    }

    let trial = |script: &Script| {
        let task = *runs.first()?;
        let interrupt = &prepared.options.interrupt;
        let run = || sweep::run::run(&UserFiles::real(), script, || prepared.options(&task), interrupt, task);
        Some(pool.install(run)?.0)
    };
    let handed = args.cluster.submit(&Sweep {
        script: &prepared.script,
        files: [&args.script].into_iter().chain(&args.scheduler).cloned().chain(prepared.profiles.paths()).collect(),
        trial: &trial,
        folder: &prepared.folder,
        version: prepared.header.version_of_runs(),
        runs: runs.len(),
        jobs: args.jobs,
        options: SweepArgs::augment_args(clap::Command::new("sweep")),
        interrupt: &prepared.options.interrupt,
        print: if args.json { write_stderr } else { print },
        print_progress: write_stderr,
    })?;
    Ok(handed)
}

/// Works through the open runs and shows the progress.
fn work(prepared: &Prepared, open: &[Task], is_new: bool) -> Result<(), Stopped> {
    let script = &prepared.script;
    let header = &prepared.header;
    let folder = prepared.folder.as_path();
    let interrupt = prepared.options.interrupt.clone();
    let work = Work { script, header, folder, tasks: open, is_new, interrupt };
    let bar = progress(ProgressBar::new(open.len() as u64), "{bar:30} {pos}/{len} runs{msg}, {eta} left");
    let finished = AtomicU64::new(0);
    let wrong = AtomicU64::new(0);
    let reported = AtomicU64::new(1);
    let elapsed = clock();
    let done = work.run(
        |task| prepared.options(task),
        |record: &Record| {
            let finished = finished.fetch_add(1, Ordering::Relaxed) + 1;
            if record.end != Ending::Held {
                let wrong = wrong.fetch_add(1, Ordering::Relaxed) + 1;
                bar.set_message(format!(", {wrong} went wrong"));
            }
            bar.inc(1);
            let took = elapsed();
            let due = reported.load(Ordering::Relaxed);
            if bar.is_hidden() && took >= REPORTED * due as u32 {
                reported.store(due + 1, Ordering::Relaxed);
                let left = took.as_secs_f64() / finished as f64 * (open.len() as u64 - finished) as f64;
                let left = duration::text(left.ceil() as u64 * 1_000_000_000);
                let wrong = wrong.load(Ordering::Relaxed);
                write_stderr(&format!("{finished} of {} runs, {wrong} went wrong, about {left} left", open.len()));
            }
        },
    );
    bar.finish_and_clear();
    done
}

/// Says how the runs of a shard went.
fn shard_done(prepared: &Prepared, shard: Shard, tasks: &[Task], results: &Results, json: bool) -> u8 {
    let found = results.finder(&prepared.header.grid);
    let endings = tasks.iter().filter_map(|task| found(task.configuration, task.seed));
    let wrong: Vec<u8> = endings.map(|found| found.exit_code).collect();
    let worst = wrong.iter().copied().max().unwrap_or_default();
    let wrong = wrong.iter().filter(|ending| **ending != FINE).count();
    if json {
        let folder = prepared.folder.to_text();
        print_json(&json!({"shard": shard.to_string(), "runs": tasks.len(), "went_wrong": wrong, "folder": folder}));
        return worst;
    }
    print(&format!(
        "shard {shard}: {} in {}, {wrong} went wrong\n`wavetank merge {}` makes the report of all shards\n",
        counted(tasks.len(), "run"),
        prepared.folder.join(FOLDER).to_text(),
        prepared.folder.to_text()
    ));
    worst
}

/// Prints and writes the report; returns the exit code.
pub(super) fn finish(report: &Report, place: &Place, theme: &Theme, json: bool, strict: Strict) -> CommandResult {
    print(&if json { String::from_utf8_lossy(&report.json()?).into_owned() } else { text(report) });
    let (written, warnings) = report.write(place, theme)?;
    warnings.iter().for_each(|warning| write_stderr(&format!("warning: {warning}")));
    if !json {
        let files: String = written.files.iter().map(|path| format!("written  {}\n", path.to_text())).collect();
        print(&format!("\n{files}"));
    }
    Ok(strict.exit_code(terminal::report(&written).max(report.exit_code()), !report.table.assumed.is_empty()))
}

//! `wavetank explore --controller`: tries each fault on a real controller.

use std::collections::BTreeMap;
use std::io::IsTerminal;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use artifacts::writer::Audience;
use artifacts::{Output, Place, Source};
use clap::Args;
use explore::controller::{
    Admission, Baseline, BaselineError, FaultGroup, Subject, Tried, Verdict, group_findings, report,
};
use indicatif::ProgressBar;
use inputs::real_controllers::{ControllerFault, Permit, Times};
use private_text::Mask;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};
use regex::Regex;
use script::{Options, Script};
use simulation::duration;

use super::diagram::draw_diagram;
use super::{ExploreArgs, flags, time, write_settings};
use crate::cli::controllers::read_date;
use crate::cli::error::{CommandError, CommandResult};
use crate::cli::shell_words::{path_word, word};
use crate::cli::terminal::{self, progress};
use crate::cli::threads::pool;
use crate::cli::{CRASHED, ERROR, FAILED, FINE, print, print_json, signals, write_stderr};

const FILES: Source = Source { manifest: "wavetank-explore.json", files: &[JSON, JUNIT] };
const JSON: &str = "findings.json";
const JUNIT: &str = "junit.xml";
/// Even a run that works mostly waits for the controller.
const JOBS_PER_CORE: usize = 3;
/// The default number of runs, including those that only wait. Each needs the memory of a controller.
const JOBS: usize = 32;
/// [ms]
const QUIET: u64 = 300;
const RETRY: u64 = 5_000;
const SETTLE: u64 = 30_000;

#[derive(Debug, Args)]
pub(super) struct FaultArgs {
    /// Try only this fault, such as "crash: create secrets/login #1" or "down: step 2"; may be repeated
    #[arg(long, value_name = "FAULT")]
    fault: Vec<ControllerFault>,
    /// Leave an object or a field out of the comparison, such as 'configmaps/*/log' or status.attempts; may be repeated
    #[arg(long, value_name = "PATTERN")]
    ignore: Vec<String>,
    /// How long the controller must be quiet before a step is treated as finished [default: 300ms]
    #[arg(long, value_name = "TIME", value_parser = time)]
    quiet_time: Option<Duration>,
    /// How long the controller may take to retry after a fault [default: 5s]
    #[arg(long, value_name = "TIME", value_parser = time)]
    retry_time: Option<Duration>,
    /// Maximum time to wait for the controller to become quiet [default: 30s]
    #[arg(long, value_name = "TIME", value_parser = time)]
    settle_time: Option<Duration>,
}

impl FaultArgs {
    fn list_times(&self) -> [(&'static str, Option<Duration>); 3] {
        [("--quiet-time", self.quiet_time), ("--retry-time", self.retry_time), ("--settle-time", self.settle_time)]
    }

    pub(super) fn is_given(&self) -> bool {
        !self.fault.is_empty() || !self.ignore.is_empty() || self.list_times().iter().any(|(_, time)| time.is_some())
    }

    fn times(&self) -> Times {
        let nanos = |time: Option<Duration>, usual| time.unwrap_or(Duration::from_millis(usual)).as_nanos() as u64;
        let quiet = nanos(self.quiet_time, QUIET);
        let retry = nanos(self.retry_time, RETRY);
        Times { quiet, retry, settle: nanos(self.settle_time, SETTLE) }
    }
}

/// A pattern is an object, a field of any object, or both; a field includes those below it.
fn compile_pattern(pattern: &str) -> Result<Regex, CommandError> {
    let pattern = regex::escape(pattern.trim()).replace(r"\*", "[^ ]*");
    Regex::new(&format!(r"(^| ){pattern}($|[.\[])")).map_err(|error| CommandError::user(format!("--ignore: {error}")))
}

pub(super) fn explore(
    args: &ExploreArgs,
    (workload, options, place): (&Script, &Options, &Place),
    permit: &Permit,
) -> CommandResult {
    let ignored = args.faults.ignore.iter().map(|it| compile_pattern(it)).collect::<Result<Vec<_>, _>>()?;
    let times = args.faults.times();
    let max_working = std::thread::available_parallelism().map_or(1, usize::from) * JOBS_PER_CORE;
    let admission = Admission::new(max_working);
    let subject =
        Subject { workload, options, permit, times, admission, seed: args.seed, ignored: &ignored, read_date };
    let pool = pool(args.jobs.or(Some(max_working.max(JOBS))))?;
    signals::catch_hang_up(&options.interrupt)?;

    let bar = progress(ProgressBar::new(Baseline::RUNS), "{bar:30} {pos}/{len} {msg}");
    bar.set_message("runs without a fault");
    let explored = pool.install(|| {
        let baseline = Baseline::measure(&subject, || bar.inc(1))?;
        let faults = if args.faults.fault.is_empty() { baseline.list_faults() } else { args.faults.fault.clone() };
        let tried = try_with_progress(&subject, &baseline, faults, &bar);
        Ok((baseline, tried))
    });
    bar.finish_and_clear();
    let interrupted = options.interrupt.signal().map(signals::exit_code);
    let (baseline, tried) = match explored {
        Ok(explored) => explored,
        Err(error) => return interrupted.map_or_else(|| Err(explain(&error)), Ok),
    };

    let mask = Mask::union(tried.iter().map(|it| &it.mask).chain([&baseline.mask]));
    let audience = Audience::Others(mask);
    let mut findings = group_findings(&baseline, &tried, |fault| write_command(args, permit, fault, &audience));
    let written = write_files((&baseline, &tried), &mut findings, workload, place, audience)?;
    if args.json {
        print_json(&report::json(&workload.name, &baseline, &tried, &findings));
    } else {
        for case in findings.iter_mut().flat_map(|finding| &mut finding.cases) {
            case.command = write_command(args, permit, case.fault, &Audience::Author);
        }
        print(&report::text(&baseline, &tried, &findings, times));
    }

    let has = |test: fn(&Verdict) -> bool| tried.iter().any(|it| test(&it.verdict));
    let code = if has(|it| matches!(it, Verdict::Crashed(_))) {
        CRASHED
    } else if !findings.is_empty() {
        FAILED
    } else if has(|it| matches!(it, Verdict::Setback(..))) || !has(|it| it.explain().is_none()) {
        ERROR
    } else {
        FINE
    };
    Ok(written.max(interrupted.unwrap_or(code)))
}

/// A log of CI has no bar, so it gets a line for each tenth of the faults.
fn try_with_progress(
    subject: &Subject<'_>,
    baseline: &Baseline,
    faults: Vec<ControllerFault>,
    bar: &ProgressBar,
) -> Vec<Tried> {
    let all = faults.len();
    let done = AtomicUsize::new(0);
    let harmful = AtomicUsize::new(0);
    bar.set_length(all as u64);
    bar.set_position(0);
    bar.set_message("faults");
    subject.try_faults(baseline, faults, |tried| {
        let is_harmful = usize::from(matches!(tried.verdict, Verdict::Finding(..)));
        let harmful = harmful.fetch_add(is_harmful, Ordering::Relaxed) + is_harmful;
        let done = done.fetch_add(1, Ordering::Relaxed) + 1;
        bar.inc(1);
        bar.set_message(format!("faults, {harmful} harmful"));
        if !std::io::stderr().is_terminal() && done.is_multiple_of(all.div_ceil(10).max(10)) {
            write_stderr(&format!("{done} of {all} faults, {harmful} harmful"));
        }
    })
}

fn explain(error: &BaselineError) -> CommandError {
    match (error, report::explain_baseline(error)) {
        (_, Some((message, lines, advice))) => {
            let lines = lines.iter().map(|line| format!("\n  {line}"));
            CommandError::user([message].into_iter().chain(lines).collect::<String>()).with_hint(advice)
        }
        (BaselineError::Script(reports), None) => {
            CommandError::of_script_with_heading("no fault was tried, because the workload has stopped", reports)
        }
        (_, None) => CommandError::user("no fault was tried"),
    }
}

/// Others get only the program of `--controller`, because its arguments may have a password.
fn write_command(args: &ExploreArgs, permit: &Permit, fault: &ControllerFault, audience: &Audience) -> String {
    let mut settings = args.set.clone();
    let mut shortened = None;
    if let Audience::Others(mask) = audience {
        settings.iter_mut().for_each(|(_, value)| *value = mask.hide(value));
        let given = permit.given.as_ref().filter(|given| given.words.len() > 1);
        shortened = given.map(|given| format!("{} …", given.words[0]));
    }
    let mut words =
        vec![format!("wavetank explore {}{}{}", path_word(&args.script), flags(args), write_settings(&settings))];
    words.extend(args.controllers.list_flags(shortened.as_ref()));
    words.extend(args.profile.iter().map(|profile| format!("--profile {}", word(profile))));
    words.extend((args.seed != 0).then(|| format!("--seed {}", args.seed)));
    words.extend(args.jobs.map(|jobs| format!("--jobs {jobs}")));
    words.extend(args.allowed.folders().iter().map(|folder| format!("--allow-read {}", path_word(folder))));
    words.extend(args.allowed.programs().iter().map(|program| format!("--allow-run {program}")));
    words.extend(args.faults.ignore.iter().map(|pattern| format!("--ignore {}", word(pattern))));
    let times = args.faults.list_times().into_iter();
    words.extend(times.filter_map(|(flag, time)| Some(format!("{flag} {}", duration::text(time?.as_nanos() as u64)))));
    words.push(format!("--fault {}", word(&fault.to_string())));
    words.join(" ")
}

/// Returns the exit code.
fn write_files(
    (baseline, tried): (&Baseline, &[Tried]),
    findings: &mut [FaultGroup<'_>],
    workload: &Script,
    place: &Place,
    audience: Audience,
) -> CommandResult {
    let folder = place.choose(&FILES);
    let mut output = Output::open(place, FILES, audience)?;
    for (number, finding) in (1..).zip(findings.iter_mut()) {
        let mut add = |ending: &str, content: &[u8]| {
            let name = format!("finding-{number}.{ending}");
            output.add(&name, |out| out.write_all(content));
            folder.join(name)
        };
        finding.diagram = draw_diagram(&finding.cases[0]).map(|svg| add("svg", &svg));
        let printed = Some(&finding.cases[0].ran.record.output).filter(|printed| !printed.is_empty());
        finding.output = printed.map(|printed| add("log", printed.as_bytes()));
    }

    let json = report::json(&workload.name, baseline, tried, findings);
    output.add(JSON, |out| writeln!(out, "{json:#}"));
    output.add(JUNIT, |out| {
        make_junit(&workload.name, baseline, tried, findings).serialize(out).map_err(std::io::Error::other)
    });
    Ok(terminal::report(&output.finish()))
}

/// A test case for each fault, and for each step that was not compared.
fn make_junit(workload: &str, baseline: &Baseline, tried: &[Tried], findings: &[FaultGroup<'_>]) -> Report {
    let mut failures = BTreeMap::new();
    for finding in findings {
        failures.insert(finding.cases[0].fault, (finding.cases[0].title(), finding.text()));
        for case in &finding.cases[1..] {
            let alone = FaultGroup { cases: vec![case.clone()], diagram: None, output: None };
            failures.insert(case.fault, (case.title(), alone.text()));
        }
    }

    let mut suite = TestSuite::new("wavetank explore");
    for Tried { fault, verdict, .. } in tried {
        let mut status = match verdict {
            Verdict::Harmless | Verdict::Recovered => TestCaseStatus::success(),
            Verdict::Finding(..) => TestCaseStatus::non_success(NonSuccessKind::Failure),
            Verdict::Setback(..) | Verdict::Crashed(_) => TestCaseStatus::non_success(NonSuccessKind::Error),
            Verdict::NotReached | Verdict::Impossible(_) | Verdict::Interrupted => TestCaseStatus::skipped(),
        };
        if let Some(reason) = verdict.explain() {
            status.set_message(reason);
        } else if let Some((title, text)) = failures.get(fault) {
            status.set_message(title.as_str()).set_description(text.as_str());
        }
        let mut case = TestCase::new(fault.to_string(), status);
        case.set_classname(workload);
        suite.add_test_case(case);
    }
    for skipped in &baseline.not_compared {
        let mut status = TestCaseStatus::skipped();
        status.set_message(skipped.reason.as_str());
        let mut case = TestCase::new(format!("comparison after step {}", skipped.step), status);
        case.set_classname(workload);
        suite.add_test_case(case);
    }
    let mut report = Report::new("wavetank");
    report.add_test_suite(suite);
    report
}

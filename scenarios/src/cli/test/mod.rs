//! `wavetank test`: runs scripts and compares the results with their snapshots, and pages with the outputs they show.

mod find;
mod junit;
mod page;

use std::path::{Path, PathBuf};
use std::time::Duration;

use artifacts::snapshot::{Difference, Snapshot, difference, file};
use artifacts::writer;
use clap::{Args, ValueEnum};
use find::find;
use script::page::is_page;
use script::{Options, Run, Script, Unwatched};
use serde_json::{Value, json};
use simulation::assumptions::Assumptions;
use simulation::files::UserFiles;

use super::run::{CommonArgs, clock};
use super::terminal::coloured;
use super::{ASSUMED, CRASHED, ERROR, FAILED, FINE, assignment, print, print_json, signals, strict, write_stderr};

/// Compare scripts with their snapshots, and Markdown pages with the outputs they show
#[derive(Debug, Args)]
#[command(after_help = "\
The snapshot of NAME.rhai is NAME.snapshot in the same folder. It holds the commands with exit codes and outputs, and the states \
that objects went through, without times and generated names. Snapshots of older versions (NAME.transcript.txt and NAME.trace) are read \
as well; --update replaces them. Folders named `lib` contain modules and are skipped.

A Markdown page is compared with itself: what it shows below a command has to be what the run prints, apart from generated names, \
ages and addresses. Lines `...` stand for any lines. --update writes the outputs into the page. In folders, pages with a comment \
`<!-- wavetank: … -->` are tested.

Examples:
  wavetank test scripts/                     every script below the folder
  wavetank test scripts/ --update            write new snapshots; review them as a diff
  wavetank test lab.md                       the outputs that a page shows
  wavetank test scripts/ --report junit -o report.xml
  wavetank test scripts/ --shuffle-ties 1    the order of simultaneous events must not matter

Exit codes:
  0  all scripts match their snapshots
  1  an expectation failed, a snapshot differs or is missing, or a snapshot has no script
  2  the command or a script has an error
  3  the simulator crashed in a script; the others are not affected
  5  with --strict: a script relied on something that is not simulated")]
pub(super) struct TestArgs {
    /// Scripts and Markdown pages, or folders with them
    #[arg(value_name = "DIR", required = true)]
    paths: Vec<PathBuf>,
    /// Write new snapshots, and outputs into pages, instead of comparing
    #[arg(long)]
    update: bool,
    /// Value for a setting, which every script must have; may be repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = assignment)]
    set: Vec<(String, String)>,
    /// Latency profile, instead of the scripts': laptop, production or slow-disk
    #[arg(long, value_name = "NAME")]
    profile: Option<String>,
    /// Write a report for CI in this format
    #[arg(long, value_name = "FORMAT")]
    report: Option<ReportFormat>,
    /// File for the report [default: standard output; all other output then goes to standard error]
    #[arg(long = "output", short = 'o', alias = "out", value_name = "FILE", requires = "report")]
    out: Option<PathBuf>,
    /// Print the results as JSON; all other output then goes to standard error
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    common: CommonArgs,
}

/// Formats that CI systems read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ReportFormat {
    /// JUnit XML, a test case for each script
    Junit,
}

/// Result of a script.
#[derive(Debug)]
struct Outcome {
    path: PathBuf,
    took: Duration,
    result: Result<Verdict, Failure>,
    assumptions: Assumptions,
}

/// How a script passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    Passed,
    /// Passed, compared with a snapshot of an older version.
    PassedOld,
    Updated,
}

/// Why a script failed.
#[derive(Debug, PartialEq, Eq)]
enum Failure {
    /// The script, its snapshot's file or the command has an error.
    Error(String),
    /// The simulator crashed.
    Crashed(String),
    /// Expectations failed.
    Expectation(String),
    /// The result differs from the snapshot, or there is no snapshot.
    Differs(Box<Difference>),
    /// With `--strict`: it would have passed, but has made assumptions.
    Assumed,
}

const STRICT: &str = "the run relied on something that is not simulated, and --strict is given";

impl Failure {
    fn text(&self, coloured: bool) -> String {
        match self {
            Failure::Error(text) | Failure::Crashed(text) | Failure::Expectation(text) => text.clone(),
            Failure::Assumed => format!("{STRICT}\n"),
            Failure::Differs(difference) => {
                difference.text(coloured) + "if the new result is right, keep it with --update\n"
            }
        }
    }
}

/// Runs the command; returns the exit code.
pub(super) fn test(args: &TestArgs) -> u8 {
    let report_is_printed = args.report.is_some() && args.out.is_none();
    if args.json && report_is_printed {
        write_stderr("error: --json and --report cannot both be printed; name a file for the report with -o");
        return ERROR;
    }
    let prepared = writable(args.out.as_deref())
        .and_then(|()| Ok((options(args, false)?, options(args, true)?, find(&args.paths)?, signals::catch()?)));
    let (mut of_scripts, mut of_pages, found, interrupt) = match prepared {
        Ok(prepared) => prepared,
        Err(problem) => {
            write_stderr(&format!("error: {problem}"));
            return ERROR;
        }
    };
    record_inputs(&found);
    (of_scripts.interrupt, of_pages.interrupt) = (interrupt.clone(), interrupt.clone());
    // A report on standard output must not be mixed with other text.
    let alone = report_is_printed || args.json;
    let say = |text: &str| if alone { write_stderr(text) } else { print(text) };
    // Errors are rendered once, and their colours must not get into the JSON.
    let coloured = !args.json && if alone { coloured(&std::io::stderr()) } else { coloured(&std::io::stdout()) };
    let total = clock();
    let mut outcomes = Vec::new();
    for path in found.scripts.iter().take_while(|_| interrupt.signal().is_none()) {
        let elapsed = clock();
        let options = if is_page(&path.to_string_lossy()) { &of_pages } else { &of_scripts };
        let mut assumptions = Assumptions::default();
        let result = panics::contain(|| check(path, options, args.update, coloured, &mut assumptions));
        let result = result.unwrap_or_else(|crash| Err(Failure::Crashed(crash.report() + "\n")));
        let is_refused = args.common.strict.strict && !assumptions.is_empty();
        let result = result.and_then(|verdict| if is_refused { Err(Failure::Assumed) } else { Ok(verdict) });
        let outcome = Outcome { path: path.clone(), took: elapsed(), result, assumptions };
        say(&line(&outcome, coloured));
        outcomes.push(outcome);
    }
    let orphan = |path| (path, Failure::Expectation("this snapshot has no script; remove it\n".into()));
    let refused = found.refused.into_iter().map(|(path, why)| (path, Failure::Error(format!("{why}\n"))));
    for (path, failure) in refused.chain(found.orphans.into_iter().map(orphan)) {
        let outcome = Outcome { path, took: Duration::ZERO, result: Err(failure), assumptions: Assumptions::default() };
        say(&line(&outcome, coloured));
        outcomes.push(outcome);
    }
    say(&summary(&outcomes));
    if args.json {
        print_json(&summary_json(&outcomes));
    }
    match args.report.map(|ReportFormat::Junit| report(&outcomes, total(), args.out.as_deref())) {
        Some(Err(problem)) => {
            write_stderr(&format!("error: {problem}"));
            ERROR
        }
        _ => interrupt.signal().map_or(exit_code(&outcomes), signals::exit_code),
    }
}

fn options(args: &TestArgs, page: bool) -> Result<Options, String> {
    let mut options = args.common.options(page)?;
    options.settings.clone_from(&args.set);
    options.overrides.profile.clone_from(&args.profile);
    options.overrides.record_states = true;
    Ok(options)
}

/// Checks before the scripts run that the report can be written.
fn writable(out: Option<&Path>) -> Result<(), String> {
    let Some(out) = out else { return Ok(()) };
    let folder = out.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    match (out.is_dir(), folder.is_dir()) {
        (true, _) => Err(format!("cannot write the report to {}: it is a folder", out.display())),
        (false, false) => Err(format!("cannot write the report to {}: its folder does not exist", out.display())),
        (false, true) => Ok(()),
    }
}

/// Ctrl-C may end the tests before they have read all scripts and snapshots, and the report is still written.
fn record_inputs(found: &find::Found) {
    let files = UserFiles::real();
    for script in &found.scripts {
        files.record_argument(script);
        files.record_argument(&artifacts::snapshot::file(script));
    }
}

fn report(outcomes: &[Outcome], took: Duration, out: Option<&Path>) -> Result<(), String> {
    let text = junit::report(outcomes, took)?;
    match out {
        Some(path) => Ok(writer::write(path, text)?),
        None => {
            print(&text);
            Ok(())
        }
    }
}

fn exit_code(outcomes: &[Outcome]) -> u8 {
    let failures = outcomes.iter().filter_map(|outcome| outcome.result.as_ref().err());
    let code = |failure: &Failure| match failure {
        Failure::Crashed(_) => CRASHED,
        Failure::Error(_) => ERROR,
        Failure::Expectation(_) | Failure::Differs(_) => FAILED,
        Failure::Assumed => ASSUMED,
    };
    // Failures and errors come first.
    failures.map(code).max_by_key(|code| (*code != ASSUMED, *code)).unwrap_or(FINE)
}

/// The line of a script, with the reason of a failure below it.
fn line(outcome: &Outcome, coloured: bool) -> String {
    let (word, code) = match outcome.result {
        Ok(Verdict::Passed | Verdict::PassedOld) => ("ok  ", "32"),
        Ok(Verdict::Updated) => ("kept", "33"),
        Err(_) => ("FAIL", "1;31"),
    };
    let word = if coloured { format!("\x1b[{code}m{word}\x1b[0m") } else { word.to_owned() };
    let problem = outcome.result.as_ref().err().map(|failure| failure.text(coloured)).unwrap_or_default();
    let problem = problem + strict::lines("assumed: ", &outcome.assumptions).as_str();
    format!("{word} {} ({:.2} s)\n{}", outcome.path.display(), outcome.took.as_secs_f64(), indented(&problem))
}

fn summary(outcomes: &[Outcome]) -> String {
    let failed = outcomes.iter().filter(|outcome| outcome.result.is_err()).count();
    let old = outcomes.iter().filter(|outcome| matches!(outcome.result, Ok(Verdict::PassedOld))).count();
    let hint = match old {
        0 => String::new(),
        1 => "1 snapshot has an older form; --update rewrites it in the new one\n".to_owned(),
        _ => format!("{old} snapshots have an older form; --update rewrites them in the new one\n"),
    };
    format!("\n{hint}{} passed, {failed} failed\n", outcomes.len() - failed)
}

fn summary_json(outcomes: &[Outcome]) -> Value {
    let one = |outcome: &Outcome| {
        let result = match outcome.result {
            Ok(Verdict::Passed | Verdict::PassedOld) => "passed",
            Ok(Verdict::Updated) => "updated",
            Err(Failure::Expectation(_) | Failure::Differs(_) | Failure::Assumed) => "failed",
            Err(Failure::Error(_) | Failure::Crashed(_)) => "error",
        };
        json!({
            "path": outcome.path.display().to_string(), "result": result, "wall_seconds": outcome.took.as_secs_f64(),
            "message": outcome.result.as_ref().err().map(|failure| failure.text(false)),
            "assumptions": outcome.assumptions,
        })
    };
    let failed = outcomes.iter().filter(|outcome| outcome.result.is_err()).count();
    json!({"passed": outcomes.len() - failed, "failed": failed, "results": outcomes.iter().map(one).collect::<Vec<_>>()})
}

/// Runs a script and compares the result with its snapshot. `assumptions` gets those of the run.
fn check(
    path: &Path,
    options: &Options,
    update: bool,
    coloured: bool,
    assumptions: &mut Assumptions,
) -> Result<Verdict, Failure> {
    let script = Script::read(path).map_err(Failure::Error)?;
    if script.is_page() {
        return page::check(&script, path, options, update, coloured, assumptions);
    }
    let mut run = script::run(&script, options, Box::new(Unwatched));
    assumptions.clone_from(&run.notices.assumptions);
    healthy(&run, options, coloured)?;
    // The cluster runs on for the snapshot, which is incomplete after a signal.
    run.session.iter_mut().for_each(|session| session.set_interrupt(options.interrupt.clone()));
    let now = Snapshot::of(&mut run, options);
    healthy(&run, options, coloured)?;
    let stored = match Snapshot::read(path, &run) {
        Ok(stored) => stored,
        // An unreadable snapshot, for example after a merge conflict, is replaced.
        Err(_) if update => None,
        Err(problem) => return Err(Failure::Error(format!("{problem}\n"))),
    };
    if update {
        return match stored.is_some_and(|stored| stored.text == now.text()) {
            true => Ok(Verdict::Passed),
            false => now.write(path).map(|()| Verdict::Updated).map_err(|problem| Failure::Error(problem + "\n")),
        };
    }
    let Some(stored) = stored else {
        let name = file(path).file_name().unwrap_or_default().to_string_lossy().into_owned();
        let facts = vec![format!("there is no snapshot {name} yet")];
        return Err(Failure::Differs(Box::new(Difference { facts, ..Difference::default() })));
    };
    match difference(&stored.snapshot, &now) {
        Some(difference) => Err(Failure::Differs(Box::new(difference))),
        None if stored.version < artifacts::snapshot::VERSION => Ok(Verdict::PassedOld),
        None => Ok(Verdict::Passed),
    }
}

/// Checks that the script ran to its end and met every expectation; only then is its snapshot written.
fn healthy(run: &Run, options: &Options, coloured: bool) -> Result<(), Failure> {
    if let Some(crash) = run.crash() {
        return Err(Failure::Crashed(crash.render(coloured)));
    }
    if options.interrupt.signal().is_some() {
        return Err(Failure::Error("the run was interrupted\n".into()));
    }
    if !run.reports.is_empty() {
        return Err(Failure::Error(run.reports.iter().map(|report| report.render(coloured)).collect()));
    }
    if run.checks.failed.is_empty() {
        return Ok(());
    }
    let lines = run.checks.failed.iter().map(|check| {
        let seconds = check.at / 1_000_000;
        format!("✗ {} at {}.{:03}s   {}\n", check.message, seconds / 1_000, seconds % 1_000, check.place)
    });
    Err(Failure::Expectation(lines.collect()))
}

fn indented(text: &str) -> String {
    text.lines().map(|line| format!("     {line}").trim_end().to_owned() + "\n").collect()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// Temporary folder, removed when dropped.
    pub(super) struct Folder(pub PathBuf);

    impl Folder {
        pub fn new(name: &str) -> Self {
            let folder = std::env::temp_dir().join(format!("wavetank-{name}-{}", std::process::id()));
            let _ = fs::remove_dir_all(&folder);
            fs::create_dir_all(folder.join("deep/lib")).unwrap();
            Folder(folder)
        }

        pub fn write(&self, name: &str, text: &str) -> PathBuf {
            let path = self.0.join(name);
            fs::write(&path, text).unwrap();
            path
        }
    }

    impl Drop for Folder {
        fn drop(&mut self) {
            let _ = fs::remove_dir_all(&self.0);
        }
    }

    fn recorded() -> Options {
        let mut options = Options::default();
        options.overrides.record_states = true;
        options
    }

    fn shown(result: Result<Verdict, Failure>) -> String {
        result.unwrap_err().text(false)
    }

    #[test]
    fn a_kept_snapshot_passes_whatever_is_said_and_a_change_shows() {
        let folder = Folder::new("kept");
        let text = |mark: &str, image: &str| {
            format!(
                "cluster(#{{ nodes: 1 }});\nmark(\"{mark}\");\nkubectl(\"run a --image={image}\");\nrun_for(\"9s\");\n"
            )
        };
        let script = folder.write("a.rhai", &text("one", "nginx:1.25"));
        let check = |update| check(&script, &recorded(), update, false, &mut Assumptions::default());
        assert!(shown(check(false)).contains("there is no snapshot a.snapshot yet"));
        assert_eq!(check(true), Ok(Verdict::Updated));
        assert_eq!(check(false), Ok(Verdict::Passed));
        assert_eq!(check(true), Ok(Verdict::Passed));
        folder.write("a.rhai", &text("two", "nginx:1.25"));
        assert_eq!(check(false), Ok(Verdict::Passed), "a mark is no outcome");
        folder.write("a.rhai", &text("two", "nginx:does-not-exist"));
        let shown = shown(check(false));
        assert!(
            shown.contains("pod a had a container that failed and did not run and did not become ready, unlike before"),
            "{shown}"
        );
    }

    #[test]
    fn a_failing_run_is_never_kept() {
        let folder = Folder::new("failing");
        let script = folder.write("a.rhai", "cluster();\nexpect(1 > 2, \"one is more than two\");\n");
        let result = check(&script, &recorded(), true, false, &mut Assumptions::default());
        assert_eq!(result, Err(Failure::Expectation("✗ one is more than two at 0.000s   a.rhai:2:1\n".into())));
        assert!(!file(&script).exists());
    }

    #[test]
    fn an_error_counts_more_than_a_difference() {
        let outcome = |result| Outcome {
            path: "a.rhai".into(),
            took: Duration::ZERO,
            result,
            assumptions: Assumptions::default(),
        };
        let failed = || outcome(Err(Failure::Expectation(String::new())));
        assert_eq!(exit_code(&[outcome(Ok(Verdict::Passed))]), FINE);
        assert_eq!(exit_code(&[failed(), outcome(Ok(Verdict::Passed))]), FAILED);
        assert_eq!(exit_code(&[outcome(Err(Failure::Error(String::new()))), failed()]), ERROR);
        assert_eq!(exit_code(&[outcome(Err(Failure::Assumed)), failed()]), FAILED);
    }

    #[test]
    fn a_crash_is_an_error_of_its_script_in_the_report() {
        let script = Script { name: "a.rhai".into(), folder: ".".into(), text: "print(\"boom\");".into() };
        let run = script::run(&script, &recorded(), Box::new(crate::cli::run::tests::Fragile));
        let outcome = |result| Outcome {
            path: "a.rhai".into(),
            took: Duration::ZERO,
            result,
            assumptions: Assumptions::default(),
        };
        let outcomes =
            [outcome(healthy(&run, &recorded(), false).map(|()| Verdict::Passed)), outcome(Ok(Verdict::Passed))];
        assert_eq!(exit_code(&outcomes), CRASHED);
        let xml = junit::report(&outcomes, Duration::ZERO).unwrap();
        assert!(xml.contains("<error message=\"error: internal error in wavetank: the watcher broke"), "{xml}");
    }
}

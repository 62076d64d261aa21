//! The flags of `wavetank test`.

use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use diagnostics::PathText;
use regex::Regex;
use script::Options;
use simulation::duration::{self, Nanos};
use sweep::plan::Shard;
use sweep::seeds::SeedList;

use crate::cli::error::CommandError;
use crate::cli::run::{CommonArgs, read_profile};
use crate::cli::shell_words::{path_word, word};
use crate::cli::{asking, assignment, threads};

/// The arguments of `wavetank test`.
#[derive(Debug, Args)]
#[command(after_help = "\
A script is compared with its snapshot. The snapshot of NAME.rhai is NAME.snapshot in the same folder. It contains \
the commands with their outputs, and what happened to workloads and requests, without times and generated names. \
wavetank also reads snapshots of older versions, and --update rewrites them in the current format. Folders named \
`lib` contain modules and are skipped.

A lesson needs no snapshot. The output that it shows below a command must match what the command prints, apart from \
generated names, ages and addresses. A line `...` matches any number of lines. In a folder, a file is a lesson if \
it calls kubectl or etcdctl, shows an output, has a comment `<!-- wavetank: … -->`, or is listed in `chapters`.

The run of a failed test is written to out/NAME-test, where `wavetank why` and `wavetank chart` can read it. The \
table [test] in wavetank.toml can set paths, timeout, seeds and strict.

Examples:
  wavetank test tests/                   test every script and lesson in the folder and its subfolders
  wavetank test tests/ --update          write new snapshots, which you can review with git diff
  wavetank test lesson.md                check the outputs that a lesson shows
  wavetank test tests/ --review          accept or reject each changed snapshot
  wavetank test tests/ --filter drain    run only the tests with `drain` in their path
  wavetank test tests/ --seeds 1..20     find flaky tests
  wavetank test tests/ --report junit -o report.xml
  wavetank test tests/ --shard 2/4 --timeout 1m --report github
  wavetank test tests/ --shuffle-ties 1  check that the order of simultaneous events is irrelevant

Exit codes:
  0  all tests passed
  1  an expectation failed, a snapshot differs or is missing, or a snapshot has no script;
     or a script has a mistake, such as a fault that struck nothing
  2  the command or a script has an error, a test timed out, or no test was selected
  3  the simulator crashed in a test; the other tests are not affected
  5  with --strict: a test relied on something that is not simulated")]
pub(in crate::cli) struct TestArgs {
    /// Scripts and lessons, or folders that contain them [default: `paths` below [test] in wavetank.toml]
    #[arg(value_name = "DIR")]
    pub(super) paths: Vec<PathBuf>,
    /// Accept the current results: write new snapshots, and write the outputs into lessons
    #[arg(long, short)]
    pub(super) update: bool,
    /// Ask whether to accept each new or changed snapshot. The answers are read from standard input, one a line
    #[arg(long, conflicts_with = "update")]
    pub(super) review: bool,
    /// What to do with obsolete snapshots, whose script no longer exists
    #[arg(long, value_name = "ACTION", default_value = "reject")]
    pub(super) unreferenced: Unreferenced,
    /// Run only the tests whose path contains a match of this regular expression; may be repeated
    #[arg(long, value_name = "REGEX")]
    pub(super) filter: Vec<Regex>,
    /// Run only this part of the tests: 2/8 is the second of eight
    #[arg(long, value_name = "I/N", value_parser = Shard::parse)]
    pub(super) shard: Option<Shard>,
    /// Stop after the first test that fails
    #[arg(long)]
    pub(super) fail_fast: bool,
    /// Number of tests to run in parallel [default: number of cores]
    #[arg(long, short, value_name = "N", value_parser = threads::jobs)]
    pub(super) jobs: Option<usize>,
    /// Time limit for each test in real time, such as 30s; 0 means no limit [default: no limit]
    #[arg(long, value_name = "TIME", value_parser = duration::parse)]
    pub(super) timeout: Option<Nanos>,
    /// Find flaky tests by running each test with these seeds, such as 1..20 or 1,3-5,7; a single number N means 1..N
    #[arg(long, value_name = "SEEDS", value_parser = asking::seeds_or_count)]
    #[arg(conflicts_with_all = ["seed", "update", "review"])]
    pub(super) seeds: Option<SeedList>,
    /// Set a parameter that every tested script declares with `setting(…)`; may be repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = assignment)]
    set: Vec<(String, String)>,
    /// Latency profile to use instead of each script's own: laptop, production, slow-disk, or a file
    #[arg(long, value_name = "NAME|FILE")]
    profile: Option<String>,
    /// Write a report for CI in this format; may be repeated
    #[arg(long, value_name = "FORMAT", value_delimiter = ',')]
    pub(super) report: Vec<ReportFormat>,
    /// File for the JUnit report [default: standard output; all other output then goes to standard error]
    #[arg(long = "output", short = 'o', value_name = "FILE", requires = "report")]
    pub(super) out: Option<PathBuf>,
    /// Print the results as JSON; all other output then goes to standard error
    #[arg(long)]
    pub(super) json: bool,
    #[command(flatten)]
    pub(super) common: CommonArgs,
}

/// Formats that CI systems read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum ReportFormat {
    /// JUnit XML, a test case for each script
    Junit,
    /// Annotations for GitHub Actions, printed with the results
    Github,
}

/// The names are those of cargo-insta.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Unreferenced {
    /// Count each obsolete snapshot as a failed test
    Reject,
    /// Print a warning
    Warn,
    /// Delete the obsolete snapshots
    Delete,
}

impl TestArgs {
    /// Checks before the tests run that the report can be written.
    pub(super) fn check_report(&self) -> Result<(), CommandError> {
        if self.json && self.prints_junit() {
            return Err(CommandError::user(
                "--json and --report cannot both be printed; name a file for the report with -o",
            ));
        }

        let Some(out) = &self.out else { return Ok(()) };
        if !self.report.contains(&ReportFormat::Junit) {
            return Err(CommandError::user(
                "-o names the file of --report junit; GitHub reads annotations from what is printed",
            ));
        }
        if out.is_dir() {
            return Err(CommandError::user(format!("cannot write the report to {}: it is a folder", out.to_text())));
        }
        if !folder_of(out).is_dir() {
            return Err(CommandError::user(format!(
                "cannot write the report to {}: its folder does not exist",
                out.to_text()
            )));
        }
        Ok(())
    }

    pub(super) fn prints_junit(&self) -> bool {
        self.report.contains(&ReportFormat::Junit) && self.out.is_none()
    }

    pub(super) fn options(&self, is_page: bool) -> Result<Options, CommandError> {
        let mut options = self.common.options(is_page)?;
        options.settings.clone_from(&self.set);
        options.overrides.profile = read_profile(self.profile.as_deref())?;
        options.overrides.record_states = !is_page;
        Ok(options)
    }

    /// The command line that runs one test again with one seed.
    pub(super) fn command_to_repeat(&self, test: &Path, seed: u64) -> String {
        let timeout = self.timeout.map(|timeout| format!("--timeout={}", duration::text(timeout)));
        self.add_flags(format!("wavetank test {} --seed {seed}", path_word(test)), timeout)
    }

    /// The command line that opens a shell where a script fails.
    pub(super) fn command_to_inspect(&self, test: &Path, seed: u64) -> String {
        let is_chosen = self.common.seed().is_some() || self.seeds.is_some();
        let seed = is_chosen.then(|| format!("--seed={seed}"));
        self.add_flags(format!("wavetank shell {} --at-failure", path_word(test)), seed)
    }

    fn add_flags(&self, command: String, further: Option<String>) -> String {
        let mut flags = self.common.repeated();
        flags.extend(self.set.iter().map(|(name, value)| format!("--set={name}={value}")));
        flags.extend(self.profile.iter().map(|name| format!("--profile={name}")));
        flags.extend(further);
        flags.extend(self.common.allowed.folders().iter().map(|folder| format!("--allow-read={}", folder.to_text())));
        flags.extend(self.common.allowed.programs().iter().map(|program| format!("--allow-run={program}")));

        let mut words = vec![command];
        words.extend(flags.iter().map(|flag| word(flag)));
        words.join(" ")
    }
}

pub(super) fn folder_of(file: &Path) -> &Path {
    file.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

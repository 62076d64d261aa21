//! `wavetank sweep --on ENGINE`: hands a sweep to Slurm or Kubernetes, which run its parts on many machines.
//!
//! A part is `wavetank sweep … --shard I/N`. It stores each run at once and leaves out stored ones, so the engine may
//! stop a part and start it again at any moment. The files written here are complete: users may change them and submit
//! them themselves.

mod kubernetes;
mod packed;
mod programs;
mod slurm;
mod words;

use std::path::{Path, PathBuf};

use artifacts::writer::{Audience, Batch};
use clap::{Args, ValueEnum};
use diagnostics::{Diagnostic, PathText};
use script::{Interrupt, Script};
use simulation::duration;

use crate::record::Record;

/// Options for a sweep on many machines.
#[derive(Debug, Args)]
#[command(next_help_heading = "On many machines")]
pub struct ClusterArgs {
    /// Submit the sweep to Slurm or Kubernetes instead of running it here
    #[arg(long, value_name = "ENGINE", value_enum, conflicts_with = "shard")]
    on: Option<Engine>,
    /// Number of parts; each works through many runs [default: one for 25 runs, at most 100]
    #[arg(long, value_name = "N", requires = "on", value_parser = count)]
    tasks: Option<usize>,
    /// Number of parts that may run at the same time [default: as many as there is room for]
    #[arg(long, value_name = "N", requires = "on", value_parser = count)]
    parallelism: Option<usize>,
    /// Time limit of a part, such as 2h
    #[arg(long, value_name = "TIME", requires = "on", value_parser = seconds)]
    time_limit: Option<u64>,
    /// Memory of a part, such as 2G
    #[arg(long, value_name = "SIZE", requires = "on", value_parser = mebibytes)]
    memory: Option<u64>,
    /// Write the batch scripts or manifests, but do not submit them
    #[arg(long, requires = "on")]
    dry_run: bool,
    /// Wait until all parts have finished, and make the report here
    #[arg(long, requires = "on", conflicts_with = "dry_run")]
    wait: bool,
    /// Slurm: an option of sbatch, such as --partition=long, as in a line with #SBATCH; may be repeated
    #[arg(long, value_name = "OPTION", requires = "on", allow_hyphen_values = true, value_parser = slurm::option)]
    sbatch: Vec<String>,
    /// Kubernetes: container image with wavetank and a shell
    #[arg(long, value_name = "IMAGE", requires = "on")]
    image: Option<String>,
    /// Kubernetes: PersistentVolumeClaim for the results, to which all nodes can write
    #[arg(long, value_name = "CLAIM", requires = "on")]
    volume: Option<String>,
    /// Kubernetes: namespace [default: that of the current context]
    #[arg(long, value_name = "NAME", requires = "on")]
    namespace: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Engine {
    /// A job array, and a job that makes the report
    Slurm,
    /// An Indexed Job
    Kubernetes,
}

/// A sweep as the command line describes it.
pub struct Sweep<'a> {
    pub script: &'a Script,
    /// The files that the command line names, the script first.
    pub files: Vec<PathBuf>,
    /// Makes the first run of the sweep with a script, and stores nothing. `None` if it is interrupted.
    pub trial: &'a dyn Fn(&Script) -> Option<Record>,
    /// Folder of the results.
    pub folder: &'a Path,
    /// Different if the same seeds and settings would give other results, such as after a change of the script.
    pub version: String,
    /// Number of runs.
    pub runs: usize,
    /// Number of runs at the same time in a part.
    pub jobs: Option<usize>,
    /// The options that `wavetank sweep` has.
    pub options: clap::Command,
    pub interrupt: &'a Interrupt,
    /// Shows a result: a file that was written, a command to type.
    pub print: fn(&str),
    /// Shows progress while the parts are awaited.
    pub print_progress: fn(&str),
}

/// How a submission has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Handed {
    /// The engine has the sweep, or the user has the files to submit.
    Over,
    /// A signal has ended the wait; the parts go on.
    Interrupted,
    /// All parts have ended, and their results are in the folder.
    Back,
}

/// What both engines need to know.
#[derive(Clone, Debug, Default)]
struct Job {
    /// A DNS label.
    name: String,
    /// Absolute; the relative paths below begin here.
    directory: String,
    /// Arguments of `wavetank sweep` that all parts have in common, without --out and --jobs.
    sweep: Vec<String>,
    /// Arguments of `wavetank merge` besides the folder.
    merge: Vec<String>,
    /// Folder of the results.
    folder: String,
    tasks: usize,
    parallelism: Option<usize>,
    /// Cores of a part, and its runs at the same time.
    cores: usize,
    /// [s]
    time_limit: Option<u64>,
    /// [MiB]
    memory: Option<u64>,
}

/// Default number of runs in a part, unless that makes too many parts.
const RUNS: usize = 25;
/// Default limit on the number of parts.
const TASKS: usize = 100;
/// Options of `sweep` that the parts do not get: each has its own value for the first two, the next is carried out
/// before they start, and the others are about the report.
const NOT_FOR_PARTS: [&str; 7] = ["out", "jobs", "restart", "dark", "font", "json", "strict"];
const FOR_REPORT: [&str; 2] = ["dark", "font"];

impl ClusterArgs {
    pub fn are_used(&self) -> bool {
        self.on.is_some()
    }

    /// Whether the other machines get copies of the script's files.
    pub fn copies_inputs(&self) -> bool {
        self.on == Some(Engine::Kubernetes)
    }

    /// Whether the command exits before the runs are made.
    pub fn returns_early(&self) -> bool {
        self.on.is_some() && !self.wait
    }

    /// Number of runs to make on this machine first.
    pub fn runs_here(&self, is_new: bool) -> usize {
        usize::from(is_new && !self.dry_run)
    }

    /// Writes the files for the engine and submits them.
    pub fn submit(&self, sweep: &Sweep<'_>) -> Result<Handed, Diagnostic> {
        let typed = words::typed()?;
        let job = self.job(sweep, &typed)?;
        match self.on {
            Some(Engine::Kubernetes) => kubernetes::submit(self, &job, sweep),
            _ => slurm::submit(self, &job, sweep),
        }
    }

    /// Whether the options fit the engine. The error is a sentence.
    pub fn check(&self) -> Result<(), String> {
        let given = [
            ("--sbatch", Engine::Slurm, !self.sbatch.is_empty()),
            ("--image", Engine::Kubernetes, self.image.is_some()),
            ("--volume", Engine::Kubernetes, self.volume.is_some()),
            ("--namespace", Engine::Kubernetes, self.namespace.is_some()),
        ];
        match given.iter().find(|(_, engine, given)| *given && self.on != Some(*engine)) {
            Some((name, Engine::Slurm, _)) => Err(format!("{name} is an option for --on slurm")),
            Some((name, Engine::Kubernetes, _)) => Err(format!("{name} is an option for --on kubernetes")),
            None if self.on == Some(Engine::Kubernetes) => kubernetes::Cluster::of(self).map(drop),
            None => Ok(()),
        }
    }

    fn job(&self, sweep: &Sweep<'_>, typed: &[String]) -> Result<Job, String> {
        let own = ClusterArgs::augment_args(clap::Command::new("own"));
        let is_own = |name: &str| own.get_arguments().any(|argument| argument.get_long() == Some(name));
        let directory = std::env::current_dir();
        let directory = directory.map_err(|error| format!("cannot find the working directory: {error}"))?;
        Ok(Job {
            name: label(sweep.folder),
            directory: utf8(&directory)?,
            sweep: words::choose(typed, &sweep.options, |name| {
                name.is_none_or(|name| !is_own(name) && !NOT_FOR_PARTS.contains(&name))
            }),
            merge: words::choose(typed, &sweep.options, |name| name.is_some_and(|name| FOR_REPORT.contains(&name))),
            folder: utf8(sweep.folder)?,
            tasks: self.tasks.unwrap_or(sweep.runs.div_ceil(RUNS).min(TASKS)).min(sweep.runs).max(1),
            parallelism: self.parallelism,
            cores: sweep.jobs.unwrap_or(1).max(1),
            time_limit: self.time_limit,
            memory: self.memory,
        })
    }
}

/// Writes files into a subfolder of the sweep, and reports them.
fn write(sweep: &Sweep<'_>, folder: &str, files: [(&str, String); 2]) -> Result<(), Diagnostic> {
    // A masked job would not work, so private settings and files were refused before.
    let mut batch = Batch::new(sweep.folder, Audience::PUBLIC);
    let mut lines = String::new();
    for (name, text) in files {
        let path = batch.add(&format!("{folder}/{name}"), text).map_err(|error| error.diagnostic())?;
        lines += &format!("written    {}\n", path.to_text());
    }

    batch.finish().map_err(|error| error.diagnostic())?;
    (sweep.print)(&lines);
    Ok(())
}

/// After a signal during the wait for the parts. `command` stops them.
fn stopped(sweep: &Sweep<'_>, command: &str) -> Handed {
    (sweep.print_progress)(&format!("interrupted: the parts keep running; `{command}` stops them"));
    Handed::Interrupted
}

/// Batch scripts and manifests are text.
fn utf8(path: &Path) -> Result<String, String> {
    let text = path.to_str().map(str::to_owned);
    text.ok_or_else(|| format!("{} is not UTF-8; a batch script cannot name it", path.to_text()))
}

/// The name of a folder as a DNS label, with room for what Kubernetes appends.
fn label(folder: &Path) -> String {
    const LONGEST: usize = 50;
    let name = folder.file_name().map(|name| name.to_string_lossy().to_lowercase()).unwrap_or_default();
    let name: String = name.chars().map(|it| if it.is_ascii_alphanumeric() { it } else { '-' }).take(LONGEST).collect();
    let name = name.trim_matches('-');
    if name.is_empty() { "sweep".to_owned() } else { name.to_owned() }
}

fn count(text: &str) -> Result<usize, String> {
    text.parse().ok().filter(|count| *count > 0).ok_or_else(|| "a whole number from 1 is needed".to_owned())
}

fn seconds(text: &str) -> Result<u64, String> {
    match duration::parse(text)?.div_ceil(1_000_000_000) {
        0 => Err("the time must be greater than 0; write it like \"2h\"".to_owned()),
        seconds => Ok(seconds),
    }
}

/// A size in MiB, as Slurm and Kubernetes write it: `2G` and `2Gi` are the same.
fn mebibytes(text: &str) -> Result<u64, String> {
    let wrong = || format!("{text:?} is not a size; write it like 500M or 2G");
    let end = text.find(|letter: char| !letter.is_ascii_digit()).ok_or_else(wrong)?;
    let number: u64 = text[..end].parse().map_err(|_| wrong())?;
    let unit = match text[end..].to_ascii_uppercase().trim_end_matches('B').trim_end_matches('I') {
        "M" => 1,
        "G" => 1 << 10,
        "T" => 1 << 20,
        _ => return Err(wrong()),
    };
    number.checked_mul(unit).filter(|size| *size > 0).ok_or_else(wrong)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_jobs_are_dns_labels() {
        let long = format!("out/{}.x", "a".repeat(90));
        let names = ["out/lab-sweep", "out/My Lab_2", "..", "out/ä", &long].map(|folder| label(Path::new(folder)));
        assert_eq!(names, ["lab-sweep", "my-lab-2", "sweep", "sweep", &"a".repeat(50)]);
    }

    #[test]
    fn sizes_have_units() {
        assert_eq!(["500M", "2G", "2Gi", "1TB"].map(mebibytes), [Ok(500), Ok(2048), Ok(2048), Ok(1 << 20)]);
        for text in ["2", "G", "0G", "2X", "", "99999999999999T"] {
            assert!(mebibytes(text).unwrap_err().contains("500M or 2G"), "{text}");
        }
    }
}

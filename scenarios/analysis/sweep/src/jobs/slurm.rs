//! A sweep on Slurm: a job array runs the parts, and a second job makes the report when they have ended.
//!
//! Slurm starts a part again if its node is lost (`--requeue`). The results are in a folder that all nodes share.

use std::fmt::Write;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use super::programs::{Waited, printed, refused, start, wait};
use super::words::{quoted, shell};
use super::{ClusterArgs, Handed, Job, Sweep, stopped, write};
use diagnostics::{Diagnostic, PathText};
use simulation::number::counted;

/// Folder for scripts and log files, within that of the results.
const FOLDER: &str = "slurm";
const SWEEP: &str = "sweep.sh";
const MERGE: &str = "merge.sh";
const MERGE_LOG: &str = "merge.log";

/// Reads an option of sbatch; the dashes may be left out.
pub(super) fn option(text: &str) -> Result<String, String> {
    match text {
        "" => Err("an option is needed, such as --partition=long".to_owned()),
        _ if text.contains('\n') => Err("an option of sbatch must be on one line".to_owned()),
        _ if text.starts_with('-') => Ok(text.to_owned()),
        _ => Ok(format!("--{text}")),
    }
}

/// The batch script of a part.
fn sweep_script(job: &Job, program: &str, options: &[String]) -> String {
    let at_once = job.parallelism.map(|count| format!("%{count}")).unwrap_or_default();
    let own = [
        format!("--array=1-{}{at_once}", job.tasks),
        format!("--cpus-per-task={}", job.cores),
        "--requeue".to_owned(),
        "--open-mode=append".to_owned(),
        "--output=%A_%a.log".to_owned(),
    ];
    format!(
        "{}
# A part that is started again goes on where it stopped.
cd {} || exit 2
exec {} sweep {} \\
  --out {} --jobs \"${{SLURM_CPUS_PER_TASK:-1}}\" --shard \"$SLURM_ARRAY_TASK_ID/{}\"
",
        head(job, &job.name, &own, options),
        quoted(&job.directory),
        quoted(program),
        shell(&job.sweep),
        quoted(&job.folder),
        job.tasks
    )
}

/// The batch script that makes the report.
fn merge_script(job: &Job, program: &str, options: &[String]) -> String {
    let own = [format!("--output={MERGE_LOG}")];
    let mut words = vec![program.to_owned(), "merge".to_owned(), job.folder.clone()];
    words.extend(job.merge.iter().cloned());
    format!(
        "{}\ncd {} || exit 2\nexec {}\n",
        head(job, &format!("{}-merge", job.name), &own, options),
        quoted(&job.directory),
        shell(&words)
    )
}

/// The first lines of a batch script. Later options override earlier ones, so those of the user come last.
fn head(job: &Job, name: &str, own: &[String], options: &[String]) -> String {
    let time = job.time_limit.map(|limit| format!("--time={}:{:02}:{:02}", limit / 3600, limit / 60 % 60, limit % 60));
    let memory = job.memory.map(|size| format!("--mem={size}M"));
    let name = format!("--job-name={name}");
    let lines = [&name].into_iter().chain(own).chain(&time).chain(&memory).chain(options);
    lines.fold("#!/bin/sh\n".to_owned(), |text, option| format!("{text}#SBATCH {option}\n"))
}

/// Writes the batch scripts and submits them.
pub(super) fn submit(args: &ClusterArgs, job: &Job, sweep: &Sweep<'_>) -> Result<Handed, Diagnostic> {
    let program = std::env::current_exe().map_err(|error| format!("cannot find the path of wavetank: {error}"))?;
    let program = super::utf8(&program)?;
    let folder = Path::new(&job.folder).join(FOLDER);
    let whole = Path::new(&job.directory).join(&folder);
    if whole.to_string_lossy().contains('%') {
        let help = "choose a folder without % with --out";
        return Err(Diagnostic::new(format!(
            "Slurm treats the % in {} as a pattern, and writes no log files there; {help}",
            whole.to_text()
        )));
    }
    let parts = sweep_script(job, &program, &args.sbatch);
    write(sweep, FOLDER, [(SWEEP, parts), (MERGE, merge_script(job, &program, &args.sbatch))])?;
    let is_remote = args.sbatch.iter().any(|option| option.starts_with("--cluster") || option.starts_with("-M"));
    let only_id = if is_remote { " | cut -d';' -f1" } else { "" };
    let by_hand = format!(
        "cd {} && sbatch --dependency=afterany:$(sbatch --parsable {SWEEP}{only_id}) {MERGE}",
        quoted(&folder.to_text())
    );
    if args.dry_run {
        (sweep.print)(&format!("submit     {by_hand}\n"));
        return Ok(Handed::Over);
    }
    let if_missing = format!("submit the sweep on a machine that has it, such as the login node:\n  {by_hand}");
    if args.wait {
        return submit_and_wait(job, &folder, &if_missing, sweep);
    }
    let array = printed(&mut sbatch(&folder, &[], SWEEP), &if_missing)?;
    let array = Submitted::of(&array);
    // Of several clusters, Slurm has chosen one; a job can only wait for those of its own.
    let after = format!("--dependency=afterany:{}", array.id);
    let options: Vec<&str> = array.cluster.iter().chain([&after]).map(String::as_str).collect();
    let merge = printed(&mut sbatch(&folder, &options, MERGE), &if_missing);
    let merge = merge.map_err(|problem| {
        problem
            .with_context(format!("job {} was submitted, but not the one for the report", array.id))
            .with_hint(format!("`wavetank merge {}` makes it", quoted(&job.folder)))
    })?;
    (sweep.print)(&submitted(job, &array, Some(Submitted::of(&merge).id), &folder));
    Ok(Handed::Over)
}

/// Submits the parts and waits until all have ended.
fn submit_and_wait(job: &Job, folder: &Path, if_missing: &str, sweep: &Sweep<'_>) -> Result<Handed, Diagnostic> {
    let mut command = sbatch(folder, &["--wait"], SWEEP);
    let mut child = start(command.stdout(Stdio::piped()), if_missing)?;
    let mut array = String::new();
    if let Some(printed) = child.stdout.take() {
        // Without a number sbatch has ended, and has said why.
        let _ = BufReader::new(printed).read_line(&mut array);
    }
    let array = Submitted::of(&array);
    if array.id.is_empty() {
        let status = child.wait().map_err(Diagnostic::new)?;
        return Err(refused(&command, status, &[]));
    }
    (sweep.print_progress)(&submitted(job, &array, None, folder));
    Ok(match wait(child, sweep.interrupt)? {
        // The status is that of some part, whose results say more.
        Waited::Ended(_) => Handed::Back,
        Waited::Interrupted => stopped(sweep, &format!("{} {}", array.command("scancel"), array.id)),
    })
}

/// Log files go to the folder in which a script is submitted.
fn sbatch(folder: &Path, options: &[&str], script: &str) -> Command {
    let mut command = Command::new("sbatch");
    command.arg("--parsable").args(options).arg(script).current_dir(folder);
    command
}

/// A job that Slurm has taken.
struct Submitted<'a> {
    id: &'a str,
    /// The option that names its cluster. Without it, the number is that of another job on the local one.
    cluster: Option<String>,
}

impl<'a> Submitted<'a> {
    /// `sbatch --parsable` prints `ID` or `ID;CLUSTER`.
    fn of(printed: &'a str) -> Self {
        let (id, cluster) = printed.trim().split_once(';').unwrap_or((printed.trim(), ""));
        Submitted { id, cluster: (!cluster.is_empty()).then(|| format!("--clusters={cluster}")) }
    }

    /// A program of Slurm, for the cluster of this job.
    fn command(&self, program: &str) -> String {
        self.cluster.as_ref().map_or_else(|| program.to_owned(), |cluster| format!("{program} {}", quoted(cluster)))
    }
}

/// What to type next. `merge` is the job that makes the report.
fn submitted(job: &Job, array: &Submitted<'_>, merge: Option<&str>, folder: &Path) -> String {
    let jobs: Vec<&str> = [array.id].into_iter().chain(merge).collect();
    let then = merge.map(|merge| format!("; then job {merge} makes the report")).unwrap_or_default();
    let mut text = format!("submitted  job {} with {}{then}\n", array.id, counted(job.tasks, "part"));
    let mut line = |name: &str, value: String| {
        let _ = writeln!(text, "{name:<11}{value}");
    };
    line("watch", format!("{} --jobs={}", array.command("squeue"), jobs.join(",")));
    line("stop", format!("{} {}", array.command("scancel"), jobs.join(" ")));
    line("log files", folder.join("*.log").to_text());
    if merge.is_some() {
        line("report", folder.join(MERGE_LOG).to_text());
    }
    text
}

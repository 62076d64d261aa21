//! `wavetank merge`: makes one report of the parts of a sweep.

use std::path::{Path, PathBuf};

use artifacts::{Place, check_folder};
use clap::Args;
use diagnostics::PathText;
use script::Script;
use sweep::header::Header;
use sweep::report::Report;
use sweep::results::{FOLDER, Results};

use super::error::{CommandError, CommandResult};
use super::strict::Strict;
use super::sweep::{ChartOptions, finish};
use super::write_stderr;

/// The arguments of `wavetank merge`.
#[derive(Debug, Args)]
#[command(after_help = "\
The parts (shards) may be in one folder that the machines shared, or in several folders. The merged files are byte \
for byte the same as if one machine had made all runs. If runs are missing, wavetank prints their seeds as a list \
that you can pass to --seeds.

Examples:
  wavetank merge results  after `wavetank sweep … --shard I/N --out results`
  wavetank merge part-1 part-2 part-3 --out all

Exit codes:
  0  all runs have finished, and all expectations held
  1  in some run an expectation failed, or a command that the script does not check;
     or a step of the script had no effect in any run
  2  the command or the script has an error, or output could not be written
  3  the simulator crashed in some run
  4  runs are missing
  5  with --strict: a run relied on something that is not simulated")]
pub(super) struct MergeArgs {
    /// Output folders of `wavetank sweep`
    #[arg(value_name = "DIR", required = true)]
    folders: Vec<PathBuf>,
    /// Output folder [default: DIR; with several folders, out/<name of the script>-sweep]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Print the report as JSON, as in sweep.json
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    charts: ChartOptions,
    #[command(flatten)]
    strict: Strict,
}

/// Runs the command.
pub(super) fn merge(args: &MergeArgs) -> CommandResult {
    let theme = args.charts.theme(".".as_ref())?;
    let folders: Vec<PathBuf> = args.folders.iter().map(|folder| of_sweep(folder)).collect();
    let results = Results::read(&folders)?;
    for folder in &folders {
        if !results.sources.iter().any(|source| source.path.starts_with(folder)) {
            let place = folder.join(FOLDER);
            return Err(CommandError::user(format!("there are no results of a sweep in {}", place.to_text())));
        }
    }
    let headers: Vec<&Header> = results.sources.iter().map(|source| &source.header).collect();
    let first = headers.first().copied().ok_or_else(|| CommandError::user("there are no results"))?;
    for source in &results.sources {
        first.check_same_runs(&source.header).map_err(|why| {
            let path = source.path.to_text();
            let first = results.sources[0].path.to_text();
            format!("the results in {path} {why}: they cannot be merged with those in {first}")
        })?;
    }
    results.warnings.iter().for_each(|warning| write_stderr(&format!("warning: {warning}")));
    let out = args.out.as_deref().or(match folders.as_slice() {
        [only] => Some(only.as_path()),
        _ => None,
    });
    out.map_or(Ok(()), check_folder)?;
    finish(
        &Report::new(&headers, &results)?,
        &Place::of_script(&script(first), out, "-sweep"),
        &theme,
        args.json,
        args.strict,
    )
}

/// The folder of a sweep, also if the one with its results files is named.
fn of_sweep(folder: &Path) -> PathBuf {
    let is_inner = folder.ends_with(FOLDER) && folder.is_dir() && !folder.join(FOLDER).exists();
    let parent = folder.parent().filter(|parent| is_inner && !parent.as_os_str().is_empty());
    parent.unwrap_or(folder).to_owned()
}

/// The script as the files name it. It need not exist on this machine.
fn script(header: &Header) -> Script {
    let path = Path::new(&header.script);
    let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    Script { name, folder: path.parent().unwrap_or(Path::new("")).to_path_buf(), text: String::new() }
}

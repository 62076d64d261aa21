//! `--watch` of `run`, `chart` and `book`.

use std::ffi::OsString;
use std::io::IsTerminal;
use std::path::{Path, PathBuf};

use artifacts::stored::Stored;
use artifacts::writer::exit_without_unfinished_files;
use clap::Args;
use diagnostics::PathText;
use host_files::accesses::{self, Access};
use inputs::files::InputRecord;
use watch::{Change, Changes, Display, Page, Pass, guard, journal};

use super::error::{CommandError, CommandResult};
use super::terminal::print_verbatim;
use super::{ERROR, signals, write_stderr};

#[derive(Debug, Args)]
#[group(skip)]
pub(super) struct Watch {
    /// Run again whenever a file that was read is saved, and show the result on a page that reloads by itself
    #[arg(long)]
    watch: bool,
    /// For a process that --watch has started: the file for its journal
    #[arg(long, value_name = "FILE", hide = true)]
    watch_journal: Option<PathBuf>,
}

impl Watch {
    /// Runs a command once, or watches it if the flag is given.
    pub(super) fn run(&self, display: Display, command: impl FnOnce() -> CommandResult) -> CommandResult {
        match &self.watch_journal {
            Some(file) => run_pass(file, command),
            None if self.watch => repeat_passes(display),
            None => command(),
        }
    }
}

fn run_pass(file: &Path, command: impl FnOnce() -> CommandResult) -> CommandResult {
    journal::start();
    guard::start(file, signals::interrupt_self, exit_without_unfinished_files).map_err(CommandError::user)?;
    let result = panics::contain(command).unwrap_or_else(|crash| Err(crash.into()));
    // These include the files that are streamed, and those that helm or kustomize has read.
    report_inputs();
    journal::save(file).map_err(|error| CommandError::user(format!("cannot write {}: {error}", file.to_text())))?;
    result
}

fn report_inputs() {
    for input in InputRecord::command_inputs().values() {
        accesses::report(Access::Read, &input.real);
    }
}

fn repeat_passes(display: Display) -> CommandResult {
    let interrupt = signals::catch()?;
    let words = Vec::from_iter(std::env::args_os().skip(1));
    let typed = Vec::from_iter(words.iter().map(|word| word.to_string_lossy()));
    let page = Page::start(format!("wavetank {}", typed.join(" ")), display).map_err(CommandError::user)?;
    let first_line = format!("open {}", page.link());
    write_stderr(&first_line);
    if !std::io::stdout().is_terminal() {
        print_verbatim(&format!("{first_line}\n"));
    }

    let mut changes = Changes::new(first_line);
    loop {
        let should_stop = || interrupt.signal().is_some();
        let pass = Pass::run(|file| add_journal(&words, file), should_stop).map_err(CommandError::user)?;
        if let Some(path) = pass.find_saved_input()
            && !should_stop()
        {
            changes.follow(&pass);
            write_stderr(&format!("\n{} has changed", shorten_path(path).to_text()));
            continue;
        }
        page.show_result(&pass);
        print_verbatim(&pass.stdout);
        if !pass.stderr.is_empty() {
            write_stderr(&pass.stderr);
        }
        if let Some(signal) = interrupt.signal() {
            return Ok(signals::exit_code(signal));
        }

        changes.follow(&pass);
        if changes.is_empty() {
            write_stderr("error: the command has read no file, so there is nothing to watch");
            return Ok(ERROR);
        }
        write_stderr(&format!("waiting for a file to be saved; Ctrl-C ends the watch; the page is {}", page.link()));
        let Change::Saved(path) = changes.wait(should_stop).map_err(CommandError::user)? else {
            return Ok(signals::exit_code(interrupt.signal().expect("only a signal stops the wait")));
        };
        page.show_running();
        write_stderr(&format!("\n{} has changed", shorten_path(&path).to_text()));
    }
}

/// The flag goes directly behind the name of the command, because the words may end with `--` and a path.
fn add_journal(words: &[OsString], file: &Path) -> Vec<OsString> {
    let mut words = words.to_vec();
    words.splice(1..1, ["--watch-journal".into(), file.into()]);
    words
}

fn shorten_path(path: &Path) -> &Path {
    let below = std::env::current_dir().ok().and_then(|here| path.strip_prefix(here).ok());
    below.filter(|below| !below.as_os_str().is_empty()).unwrap_or(path)
}

/// Under `--watch`, follows the files of a stored run, and says if its script has been saved since. `chart` does not
/// run the script again, because only the author knows the flags of that run.
pub(super) fn follow_stored_run(run: &Stored) {
    if !accesses::is_observed() {
        return;
    }
    report_inputs();

    let find_time = |path: &Path| path.metadata().and_then(|about| about.modified()).ok();
    if let Some(script) = run.script().and_then(|script| script.canonicalize().ok())
        && find_time(&script) > find_time(run.trace())
    {
        let script = shorten_path(&script).to_text();
        write_stderr(&format!(
            "note: {script} was saved after this run; `wavetank run {script} --watch` in another terminal runs it again"
        ));
    }
}

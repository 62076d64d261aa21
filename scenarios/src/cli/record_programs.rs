//! `--record-programs`: runs a page once with real programs, and stores what they did beside it.
//!
//! The run that the user sees comes after that and is a replay, so it has the same bytes as every later one.

mod private_inputs;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use artifacts::writer::{self, Audience};
use clap::Args;
use diagnostics::PathText;
use host_files::program::on_path;
use inputs::files::UserFiles;
use inputs::real_programs::{Command, ENDING, FormatError, MAX_RECORDING, Recorder, Recording};
use real_time::Programs;
use script::{Options, Script, Unwatched};
use wavetank_engine::container::shell::is_shell;

use super::error::CommandError;
use super::write_stderr;

#[derive(Debug, Args)]
pub(super) struct RecordPrograms {
    /// Run these real programs, such as helm,python3, against the simulated cluster when the lesson calls them. Their
    /// requests and output are saved next to the lesson as a recording, which later runs replay. The programs run with
    /// your permissions, so use this only for lessons that you trust
    #[arg(long, value_name = "A,B,…", value_delimiter = ',', value_parser = program)]
    record_programs: Vec<(String, PathBuf)>,
}

fn program(name: &str) -> Result<(String, PathBuf), &'static str> {
    if !Command::is_program_name(name) {
        return Err("write the name of a program, and put its folder on the PATH");
    }
    if is_shell(name) {
        return Err("the shell is simulated and cannot be recorded; name the programs that the shell calls");
    }
    Ok((name.to_owned(), on_path(name).ok_or("it is not on the PATH")?))
}

impl RecordPrograms {
    /// Does nothing if no program is named. An error or a signal leaves the earlier recording as it is.
    pub(super) fn record(&self, script: &Script, options: &Options) -> Result<(), CommandError> {
        if self.record_programs.is_empty() {
            return Ok(());
        }

        let path = script.folder.join(format!("{}{ENDING}", script.name));
        let path = path.strip_prefix(".").unwrap_or(&path);
        let recorder = Arc::new(self.recorder(earlier(path)?)?);
        let ran = run_all_variants(&UserFiles::real().unrecorded().with_recorder(recorder.clone()), script, options);
        if options.interrupt.signal().is_some() {
            return Ok(());
        }

        let recording = recorder
            .finish()
            .map_err(|failure| CommandError::user(format!("cannot record `{}`: {}", failure.0.line(), failure.1)))?;
        ran?;
        if recording.runs.is_empty() {
            write_stderr(&format!("note: {} calls none of the programs, so it has no recording", script.name));
            return Ok(writer::remove(path)?);
        }

        for silent in recording.runs.iter().filter(|run| run.steps.is_empty()) {
            let line = silent.command.line();
            write_stderr(&format!("warning: `{line}` was stopped before it did anything; give it time with `sleep`"));
        }

        let text = recording.text();
        if text.len() as u64 > MAX_RECORDING {
            return Err(CommandError::user(format!(
                "the recording would have more than {} MiB, which is the maximum",
                MAX_RECORDING >> 20
            )));
        }
        // A masked recording would not fit its lesson, so one with private text is refused.
        private_inputs::check(&recording, script, options)?;
        writer::update(path, text, &Audience::PUBLIC)?;
        write_stderr(&format!("recorded      {}", path.to_text()));
        Ok(())
    }

    fn recorder(&self, earlier: Recording) -> Result<Recorder, CommandError> {
        let paths: BTreeMap<String, PathBuf> = self.record_programs.iter().cloned().collect();
        let names = paths.keys().cloned().collect();
        let announce = |line: &str| write_stderr(&format!("recording     {}", line.replace(char::is_control, " ")));

        let programs = Programs::new(paths, announce)
            .map_err(|error| CommandError::user(format!("cannot make a temporary folder for the programs: {error}")))?;
        if !programs.sees_reads() {
            write_stderr(
                "warning: the temporary folder has no access times, so a replay checks only the files that a command \
                 names; set TMPDIR to another file system",
            );
        }
        Ok(Recorder::new(names, Box::new(programs), earlier))
    }
}

/// The recording that is there. A damaged one is replaced, but no other file.
fn earlier(path: &Path) -> Result<Recording, CommandError> {
    let files = UserFiles::real().unrecorded();
    if !files.has(path) {
        return Ok(Recording::default());
    }

    let text = files.read_up_to(path, MAX_RECORDING).map_err(FormatError::Unreadable);
    match text.and_then(|text| Recording::parse(&text)) {
        Err(FormatError::Damaged(_) | FormatError::Incomplete | FormatError::Version(_)) => Ok(Recording::default()),
        read => read.map_err(|error| CommandError::user(format!("cannot replace {}: {error}", path.to_text()))),
    }
}

/// Runs the page, and again with the other values of its exercises, as `wavetank test` will.
fn run_all_variants(files: &UserFiles, script: &Script, options: &Options) -> Result<(), CommandError> {
    let run_with = |seed: Option<u64>| {
        let mut options = options.clone();
        options.overrides.seed = seed;
        let run = script::run_with(files, script, &options, Box::new(Unwatched));
        if let Some(first) = run.reports.get(..1) {
            return Err(CommandError::of_script_with_heading(
                "nothing was recorded, because the run has stopped",
                first,
            ));
        }

        let seed = run.session.map(|session| session.world().setup().seed.0);
        Ok(run.page.zip(seed).map(|(run, seed)| run.page.seeds_for_all_values(seed)).unwrap_or_default())
    };

    let other_seeds = run_with(options.overrides.seed)?;
    other_seeds.into_iter().try_for_each(|seed| run_with(Some(seed)).map(drop))
}

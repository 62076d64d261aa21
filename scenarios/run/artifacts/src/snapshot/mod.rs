//! Snapshots: the results of a run in a stable form, to detect changes in a script's behaviour, also between versions
//! of the simulator.
//!
//! A snapshot contains the commands with their exit codes and outputs, and the states that objects went through. It
//! leaves out what may change although the cluster did the same: times, record numbers, generated names, and all
//! comments on the run (notes, marks, expectations, `print`). Parts of an output that depend on time or random numbers
//! are masked: see `output`. For what counts as a state of an object, see [`simulation::history`].
//!
//! * `text` – the file format, designed for readable diffs.
//! * `compare` – describes the differences between two snapshots.
//! * `version_1` – reads files of the first version.

mod compare;
mod output;
mod sentences;
mod text;
mod version_1;

use std::path::{Path, PathBuf};

pub use compare::{Difference, difference};
use script::{Options, Run};
use simulation::history::mask;
pub use simulation::history::{History, ObjectHistories, Recorder, SETTLING, Subject};
use simulation::session::Session;

use crate::files;

/// Version of the format, in the first line of the file.
pub const VERSION: u32 = 2;

/// The stored results of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Snapshot {
    pub made: Made,
    /// The commands in the order of their start.
    pub commands: Vec<Command>,
    /// The states of the objects; `None` if unknown.
    pub objects: Option<ObjectHistories>,
}

/// How a snapshot was made. It helps to explain a difference and is not compared itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Made {
    /// `None` if the script created no cluster, or if it is unknown.
    pub seed: Option<u64>,
    /// The latency profile; `None` as for the seed.
    pub profile: Option<String>,
    /// The settings given with `--set`, as `NAME=VALUE`, sorted; `None` if unknown.
    pub settings: Option<Vec<String>>,
}

/// A command and its results.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Command {
    /// The command line with generated names masked; a here-document follows on further lines.
    pub line: String,
    pub exit: Exit,
    /// The lines of its output that are kept.
    pub output: Vec<String>,
}

/// How a command ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Exit {
    Code(i32),
    /// It was still running at the end of the script.
    Running,
    /// Not recorded in the snapshot.
    #[default]
    Unknown,
}

impl Snapshot {
    /// The snapshot of a run that was made with
    /// [`Overrides::record_states`](simulation::session::Overrides::record_states). Runs the cluster for a while after
    /// the script, so that pending work finishes.
    pub fn of(run: &mut Run, options: &Options) -> Snapshot {
        run.session.iter_mut().for_each(Session::settle);
        let setup = run.session.as_ref().map(|session| session.world().setup());
        let mut settings: Vec<String> = Vec::new();
        for (name, value) in &options.settings {
            settings.retain(|setting| setting.split('=').next() != Some(name.as_str()));
            settings.push(format!("{name}={value}").replace(['\n', '\r'], " "));
        }
        settings.sort();
        let made = Made {
            seed: setup.map(|setup| setup.seed.0),
            profile: setup.map(|setup| setup.profile.name.to_owned()),
            settings: Some(settings),
        };
        let commands = run.commands.iter().map(|typed| {
            let output: Vec<&str> = typed.output.lines().collect();
            let exit = typed.code.map_or(Exit::Running, Exit::Code);
            Command::of(&typed.line, exit, &output)
        });
        let recorder = run.session.as_ref().map(|session| session.recorder());
        let objects = match recorder {
            Some(recorder) => recorder.map(Recorder::histories),
            None => Some(ObjectHistories::new()),
        };
        Snapshot { made, commands: commands.collect(), objects }
    }

    /// Reads the stored snapshot of a script in any version; `None` if there is none. `run` is the run it will be
    /// compared with.
    pub fn read(script: &Path, run: &Run) -> Result<Option<Stored>, String> {
        let path = file(script);
        if let Some(text) = read(&path)? {
            let snapshot = text::read(&text).map_err(|problem| format!("{}: {problem}", path.display()))?;
            return Ok(Some(Stored { snapshot, version: VERSION, text }));
        }
        let old = version_1::Files::read(script);
        Ok(old.map(|old| Stored { snapshot: old.reduce(run), version: 1, text: String::new() }))
    }

    /// Writes this snapshot beside the script, and removes files of the first version.
    pub fn write(&self, script: &Path) -> Result<(), String> {
        let path = file(script);
        if read(&path)?.is_some_and(|text| !text::is_snapshot(&text)) {
            return Err(format!("{} is no snapshot of wavetank; it stays as it is", path.display()));
        }
        // git may have checked it out with the line ends of Windows.
        let old = files::bytes(&path, u64::from(u32::MAX)).unwrap_or_default();
        let is_windows = old.split(|byte| *byte == b'\n').next().is_some_and(|line| line.ends_with(b"\r"));
        let text = if is_windows { self.text().replace('\n', "\r\n") } else { self.text() };
        crate::writer::update(&path, text)?;
        version_1::remove(script)
    }

    /// The content of its file.
    pub fn text(&self) -> String {
        text::write(self)
    }
}

impl Command {
    fn of(line: &str, exit: Exit, output: &[&str]) -> Command {
        // In the background: the job number is not part of the command.
        let job = line
            .split_once(" &   [")
            .and_then(|(command, rest)| Some(format!("{command} &{}", rest.split_once(']')?.1)));
        let line = job.as_deref().unwrap_or(line);
        let typed: Vec<String> = line.lines().map(|line| mask::typed(line.trim_end())).collect();
        Command { line: typed.join("\n"), exit, output: output::kept(line, output) }
    }
}

#[derive(Clone, Debug)]
pub struct Stored {
    pub snapshot: Snapshot,
    pub version: u32,
    /// The content of its file; empty for the first version.
    pub text: String,
}

/// The path of a script's snapshot.
pub fn file(script: &Path) -> PathBuf {
    script.with_extension("snapshot")
}

/// The script that a snapshot belongs to; `None` if `path` is not a snapshot.
pub fn script_of(path: &Path) -> Option<PathBuf> {
    let name = path.file_name()?.to_str()?;
    match name.strip_suffix(".snapshot") {
        Some(stem) => text::is_snapshot(&read(path).ok()??).then(|| path.with_file_name(format!("{stem}.rhai"))),
        None => version_1::script_of(path),
    }
}

/// Reads a text file in any common encoding; `None` if it does not exist. The error is shown to the user.
fn read(path: &Path) -> Result<Option<String>, String> {
    let (folder, name) = (path.parent().unwrap_or(Path::new("")), path.file_name().unwrap_or_default());
    match path.symlink_metadata().is_ok() {
        true => files::read_in(folder, &name.to_string_lossy())
            .map(Some)
            .map_err(|problem| format!("cannot read {}: {problem}", path.display())),
        false => Ok(None),
    }
}

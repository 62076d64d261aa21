//! Snapshots: the results of a run in a stable form, to detect changes in a script's behaviour, also between versions
//! of the simulator.
//!
//! A snapshot has the steps of a script, each with its commands and its outcome. It leaves out what may change although
//! the cluster did the same: exact times, generated values, placement. `docs/reference/snapshots.md` states the rules.
//!
//! * `of_run` – divides a run into steps; `outcome` – reads each from the account; `output`, `masks` – what commands
//!   print.
//! * `text` – the file format; `compare`, `report` – the differences between two snapshots; `added` – the part of
//!   them that comes from a new workload.
//! * `rewording`, `patterns` – match the masks of a stored snapshot with the values of a run.
//! * `version_1`, `version_2`, `version_3` – older files, and the rules by which they are compared; `old_findings` –
//!   the same for the findings of trials.

mod added;
mod braces;
mod causes;
mod columns;
mod command_line;
mod compare;
mod masks;
mod of_run;
mod old_findings;
mod outcome;
mod output;
mod patterns;
mod report;
mod rewording;
mod step;
mod text;
mod times;
mod version_1;
mod version_2;
mod version_3;

use std::path::{Path, PathBuf};

use diagnostics::PathText;
use script::{Options, Run};
pub use simulation::history::{History, ObjectHistories, Recorder, SETTLING, Subject};

pub use self::causes::causes;
pub use self::compare::excused;
pub use self::outcome::{outcome_text, write_canonical_outcome};
pub use self::report::Difference;
use self::step::Step;
use self::text::{HEAD, ReadError};
use crate::files;

/// Version of the format, in the first line of the file.
pub const VERSION: u32 = 4;

/// The stored results of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Snapshot {
    pub made: Made,
    /// The commands in the order of their start.
    pub commands: Vec<Command>,
    /// The states of the objects, which older versions compare; `None` if unknown.
    pub objects: Option<ObjectHistories>,
    /// `None` for a file of an older version.
    pub steps: Option<Vec<Step>>,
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
        if let Some(session) = &mut run.session {
            session.settle();
            run.outline.record_generated(session.world());
        }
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
        Snapshot { made, commands: commands.collect(), objects, steps: Some(of_run::steps(run, options)) }
    }

    /// Reads the stored snapshot of a script in any version; `None` if there is none. `run` is the run it will be
    /// compared with.
    pub fn read(script: &Path, run: &Run) -> Result<Option<Stored>, String> {
        let path = file(script);
        if let Some(text) = read(&path)? {
            let (snapshot, version) = parse(&text).map_err(|problem| format!("{}: {problem}", path.to_text()))?;
            return Ok(Some(Stored { snapshot, version, text }));
        }
        let old = version_1::Files::read(script);
        Ok(old.map(|old| Stored { snapshot: old.reduce(run), version: 1, text: String::new() }))
    }

    /// Adds the outputs that the script reads and that `stored` has, so that they go on being compared.
    pub fn keep_outputs_of(&mut self, stored: &Snapshot) {
        let Some(steps) = &mut self.steps else { return };
        match &stored.steps {
            Some(before) => rewording::keep_outputs(before, steps),
            None => rewording::keep_outputs_of_commands(&stored.commands, &self.commands, steps),
        }
    }

    /// Writes this snapshot beside the script, and removes files of the first version.
    pub fn write(&self, script: &Path) -> Result<(), String> {
        let path = file(script);
        if read(&path)?.is_some_and(|text| !text.starts_with(HEAD)) {
            return Err(format!("{} is no snapshot of wavetank; it stays as it is", path.to_text()));
        }
        // git may have checked it out with the line ends of Windows.
        let old = files::bytes(&path, u64::from(u32::MAX)).unwrap_or_default();
        let is_windows = old.split(|byte| *byte == b'\n').next().is_some_and(|line| line.ends_with(b"\r"));
        let text = if is_windows { self.text().replace('\n', "\r\n") } else { self.text() };
        crate::writer::update(&path, text).map_err(|error| error.to_string())?;
        version_1::remove(script)
    }

    /// The content of its file.
    pub fn text(&self) -> String {
        match &self.steps {
            Some(steps) => text::write(&self.made, steps),
            None => version_2::text::write(self),
        }
    }
}

/// Compares two snapshots by the rules of the older one; `None` if nothing differs that matters.
pub fn difference(before: &Snapshot, now: &Snapshot) -> Option<Difference> {
    let mut difference = match (&before.steps, &now.steps) {
        (Some(before), Some(now)) => {
            let compare =
                |now: &Vec<Step>| compare::steps(before, &added::leave_out(before, &rewording::reword(before, now)));
            let older_form = now.last().and_then(|last| last.with_all_attempts.as_ref());
            let both = [now].into_iter().chain(older_form).map(compare);
            both.min_by_key(|it| (it.facts.len(), it.lines.len())).expect("there is at least one form")
        }
        _ => version_2::compare::snapshots(before, now),
    };
    difference.made = report::made(&before.made, &now.made);
    (!difference.facts.is_empty()).then_some(difference)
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
        Some(stem) => read(path).ok()??.starts_with(HEAD).then(|| path.with_file_name(format!("{stem}.rhai"))),
        None => version_1::script_of(path),
    }
}

/// The content of a file, and its version.
fn parse(text: &str) -> Result<(Snapshot, u32), ReadError> {
    match text.lines().next().and_then(|line| line.trim_end().strip_prefix(HEAD)).ok_or(ReadError::NoSnapshot)? {
        "2" => Ok((version_2::text::read(text).map_err(ReadError::Version2)?, 2)),
        number @ ("3" | "4") => {
            let version = if number == "3" { 3 } else { VERSION };
            let (made, steps) = text::read(text, version)?;
            let commands = steps.iter().flat_map(Step::commands).cloned().collect();
            Ok((Snapshot { made, commands, objects: None, steps: Some(steps) }, version))
        }
        other => Err(ReadError::UnknownVersion(other.to_owned())),
    }
}

/// Reads a text file in any common encoding; `None` if it does not exist. The error is shown to the user.
fn read(path: &Path) -> Result<Option<String>, String> {
    let folder = path.parent().unwrap_or(Path::new(""));
    let name = path.file_name().unwrap_or_default();
    match path.symlink_metadata().is_ok() {
        true => files::read_in(folder, &name.to_string_lossy())
            .map(Some)
            .map_err(|problem| format!("cannot read {}: {problem}", path.to_text())),
        false => Ok(None),
    }
}

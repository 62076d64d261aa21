//! What it takes to repeat a run. The manifest of the run's folder has it.
//!
//! A recipe has no permission, such as `--allow-run`: the command that repeats the run must get those again.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use inputs::files::UserFiles;
use script::{Limits, Options, Run, Script};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use simulation::session::{Nanos, Overrides};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Recipe {
    pub fingerprint: String,
    pub events: u64,
    pub seed: u64,
    /// The digest of the script's text.
    sha256: String,
    until: Nanos,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    inputs: Vec<Input>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    settings: Vec<(String, String)>,
    /// The limits that are not the default, as `--limit` takes them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    limits: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    offline: Vec<PathBuf>,
    #[serde(skip_serializing_if = "Option::is_none")]
    scheduler: Option<PathBuf>,
    #[serde(skip_serializing_if = "Option::is_none")]
    profile: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    date: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    shuffle_ties: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Input {
    path: PathBuf,
    sha256: String,
}

/// Why a stored run cannot be repeated.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unrepeatable {
    #[error("{0} is gone")]
    Gone(String),
    #[error("{0} has changed since the run")]
    Changed(String),
    #[error("{0}")]
    Unreadable(String),
}

impl Recipe {
    /// `scheduler` is the file of `--scheduler`, and `inputs` are the files that the run has read. `None` if the script
    /// has made no cluster, or the simulator has crashed.
    pub fn of(
        script: &Script,
        options: &Options,
        run: &Run,
        scheduler: Option<&Path>,
        inputs: &[PathBuf],
    ) -> Option<Recipe> {
        let session = run.session.as_ref().filter(|_| run.crash().is_none())?;
        let own = script.folder.join(&script.name).canonicalize().ok();
        let others = inputs.iter().filter(|path| Some(*path) != own.as_ref());
        let statistics = session.statistics();
        Some(Recipe {
            fingerprint: format!("{:016x}", statistics.fingerprint),
            events: statistics.events,
            seed: session.world().setup().seed.0,
            sha256: digest_text(&script.text),
            until: options.until,
            inputs: others
                .filter_map(|path| Some(Input { sha256: digest_file(path)?.without_returns, path: path.clone() }))
                .collect(),
            settings: options.settings.clone(),
            limits: options.limits.list_assignments(),
            offline: options.offline.clone(),
            scheduler: scheduler.map(Path::to_owned),
            profile: options.overrides.profile.clone(),
            date: options.overrides.date.clone(),
            shuffle_ties: options.overrides.shuffle_ties,
        })
    }

    /// The manifest has them relative to the run's folder, so that a project can be moved.
    pub(crate) fn list_paths(&mut self) -> impl Iterator<Item = &mut PathBuf> {
        self.inputs.iter_mut().map(|input| &mut input.path).chain(&mut self.offline).chain(&mut self.scheduler)
    }

    /// The script and its options, if the script and all its inputs are unchanged.
    pub fn open(&self, folder: &Path, script: &Path) -> Result<(Script, Options), Unrepeatable> {
        let name = |path: &Path| path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned();
        let path = script.canonicalize().map_err(|_| Unrepeatable::Gone(name(script)))?;
        let script = Script::read(&path).map_err(Unrepeatable::Unreadable)?;
        if digest_text(&script.text) != self.sha256 {
            return Err(Unrepeatable::Changed(script.name));
        }
        for Input { path, sha256 } in &self.inputs {
            let digests = digest_file(&folder.join(path)).ok_or_else(|| Unrepeatable::Gone(name(path)))?;
            if digests.without_returns != *sha256 && digests.exact != *sha256 {
                return Err(Unrepeatable::Changed(name(path)));
            }
        }

        let mut limits = Limits::default();
        for assignment in &self.limits {
            limits.set(assignment).map_err(Unrepeatable::Unreadable)?;
        }
        let read_scheduler =
            |path: &PathBuf| simulation::scheduler_file::from_file(&UserFiles::real(), &folder.join(path));
        let overrides = Overrides {
            seed: Some(self.seed),
            profile: self.profile.clone(),
            scheduler: self.scheduler.as_ref().map(read_scheduler).transpose().map_err(Unrepeatable::Unreadable)?,
            date: self.date.clone(),
            shuffle_ties: self.shuffle_ties,
            ..Overrides::default()
        };
        let offline = self.offline.iter().map(|path| folder.join(path)).collect();
        let settings = self.settings.clone();
        Ok((script, Options { overrides, until: self.until, settings, limits, offline, ..Options::default() }))
    }
}

fn digest_text(text: &str) -> String {
    hex::encode(Sha256::digest(text))
}

struct Digests {
    /// The digest without carriage returns, which is the same in a checkout with CRLF. If line ends matter to the run,
    /// the run's fingerprint shows that.
    without_returns: String,
    /// The digest of the exact bytes, which older runs have stored.
    exact: String,
}

/// `None` for anything but a file that can be read. A pipe or a device may never end.
fn digest_file(path: &Path) -> Option<Digests> {
    if !path.is_file() {
        return None;
    }
    let mut file = File::open(path).ok()?;
    let mut without_returns = Sha256::new();
    let mut exact = Sha256::new();
    let mut buffer = [0; 8192];
    while let length @ 1.. = io::Read::read(&mut file, &mut buffer).ok()? {
        exact.update(&buffer[..length]);
        for part in buffer[..length].split(|byte| *byte == b'\r') {
            without_returns.update(part);
        }
    }
    let without_returns = hex::encode(without_returns.finalize());
    Some(Digests { without_returns, exact: hex::encode(exact.finalize()) })
}

//! The record of the files that were really read, and as what.
//!
//! Copies of a script's files are made from it, and the writer asks it what must not be replaced. No run reads it, so
//! it changes none.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use serde::{Deserialize, Serialize};

/// Files by the path under which a copy must have them: absolute, with the symlinks that the script has named. That of
/// a saved web page is relative, `_urls/HOST/PATH`, wherever it was found.
pub type Inputs = BTreeMap<PathBuf, Input>;

/// A file that was read.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Input {
    /// Where it is, without symlinks.
    pub real: PathBuf,
    pub roles: BTreeSet<Role>,
}

/// As what a file was read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// By the command itself: the script, a font, a stored run. It is not copied.
    Argument,
    /// By a script or its commands: a manifest, a module, a load file.
    File,
    /// The same, but the values of its Secrets were removed, because a cluster has stored them.
    StoredSecrets,
    /// For the objects of a saved cluster.
    SavedCluster,
    /// By the kustomization that a saved cluster is built from.
    Kustomization,
    /// In place of a URL.
    WebPage,
    /// The second path of a file that was read by its URL. A copy has no repository, so it needs the file in `_urls`.
    Published,
}

/// A growing list of inputs. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct InputRecord(Arc<Mutex<Inputs>>);

static OF_COMMAND: OnceLock<InputRecord> = OnceLock::new();

impl InputRecord {
    /// From now on, records all that this process reads from the machine's disk. A program that uses the library has no
    /// such record: it may well read a run, and then write it again.
    pub fn start_command() -> &'static InputRecord {
        OF_COMMAND.get_or_init(InputRecord::default)
    }

    pub(super) fn of_command() -> Option<&'static InputRecord> {
        OF_COMMAND.get()
    }

    /// What the command has read so far.
    pub fn command_inputs() -> Inputs {
        InputRecord::of_command().map(InputRecord::inputs).unwrap_or_default()
    }

    pub fn inputs(&self) -> Inputs {
        self.lock().clone()
    }

    pub(super) fn add(&self, path: &Path, real: &Path, role: Role) {
        let new = || Input { real: real.to_owned(), roles: BTreeSet::new() };
        self.lock().entry(without_dots(path)).or_insert_with(new).roles.insert(role);
    }

    fn lock(&self) -> MutexGuard<'_, Inputs> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// An absolute path without `.` and `..`.
pub fn without_dots(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for part in path.components() {
        match part {
            Component::ParentDir => drop(plain.pop()),
            Component::CurDir => {}
            other => plain.push(other),
        }
    }
    plain
}

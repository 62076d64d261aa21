//! The files that a command reads, so that no output replaces one of them.

use std::collections::BTreeMap;
use std::fmt;
use std::fs;
use std::path::{Path, PathBuf};

use diagnostics::PathText;
use inputs::files::InputRecord;

/// An output option names a file that the command reads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Overwrites {
    pub output: PathBuf,
    pub input: PathBuf,
}

impl fmt::Display for Overwrites {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let output = self.output.to_text();
        let input = self.input.to_text();
        write!(f, "writing {output} would overwrite the input {input}; choose another file")
    }
}

impl std::error::Error for Overwrites {}

/// Files that must not be replaced.
pub(super) struct Protected(BTreeMap<Identity, PathBuf>);

impl Protected {
    pub fn of<P: AsRef<Path>>(paths: impl IntoIterator<Item = P>) -> Self {
        Protected(
            paths.into_iter().filter_map(|path| Some((identity(path.as_ref())?, path.as_ref().to_owned()))).collect(),
        )
    }

    /// All that the command has read so far.
    pub fn of_command() -> Self {
        let here = fs::canonicalize(".").unwrap_or_default();
        let inputs = InputRecord::command_inputs();
        Protected::of(inputs.values().map(|input| input.real.strip_prefix(&here).unwrap_or(&input.real)))
    }

    pub fn check(&self, output: &Path) -> Result<(), Overwrites> {
        let input = identity(&through_missing_folders(output)).and_then(|file| self.0.get(&file));
        input.map_or(Ok(()), |input| Err(Overwrites { output: output.to_owned(), input: input.clone() }))
    }
}

/// Writing creates missing folders, after which `new/../a` is `a`.
fn through_missing_folders(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for part in path.iter() {
        if part == ".." && plain.file_name().is_some() && !plain.exists() {
            plain.pop();
        } else {
            plain.push(part);
        }
    }
    plain
}

/// What is the same for all links to a regular file, also hard ones.
#[cfg(unix)]
type Identity = (u64, u64);
#[cfg(not(unix))]
type Identity = PathBuf;

#[cfg(unix)]
fn identity(path: &Path) -> Option<Identity> {
    use std::os::unix::fs::MetadataExt;
    fs::metadata(path).ok().filter(fs::Metadata::is_file).map(|file| (file.dev(), file.ino()))
}

#[cfg(not(unix))]
fn identity(path: &Path) -> Option<Identity> {
    fs::canonicalize(path).ok().filter(|path| path.is_file())
}

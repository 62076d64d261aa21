//! The files that a command reads, so that no output replaces one of them.

use std::fmt;
use std::fs;
use std::path::{Path, PathBuf};

/// An output option names a file that the command reads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Overwrites {
    pub output: PathBuf,
    pub input: PathBuf,
}

impl fmt::Display for Overwrites {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (output, input) = (self.output.display(), self.input.display());
        write!(f, "writing {output} would overwrite the input {input}; choose another file")
    }
}

impl std::error::Error for Overwrites {}

impl From<Overwrites> for String {
    fn from(error: Overwrites) -> Self {
        error.to_string()
    }
}

/// Checks that `output` is none of the `inputs`, under any name.
///
/// # Errors
/// It is one.
pub fn keep_inputs<P: AsRef<Path>>(output: &Path, inputs: impl IntoIterator<Item = P>) -> Result<(), Overwrites> {
    let Some(written) = identity(&through_missing_folders(output)) else { return Ok(()) };
    match inputs.into_iter().find(|input| identity(input.as_ref()).as_ref() == Some(&written)) {
        Some(input) => Err(Overwrites { output: output.to_path_buf(), input: input.as_ref().to_path_buf() }),
        None => Ok(()),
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
fn identity(path: &Path) -> Option<(u64, u64)> {
    use std::os::unix::fs::MetadataExt;
    fs::metadata(path).ok().filter(fs::Metadata::is_file).map(|file| (file.dev(), file.ino()))
}

#[cfg(not(unix))]
fn identity(path: &Path) -> Option<PathBuf> {
    fs::canonicalize(path).ok().filter(|path| path.is_file())
}

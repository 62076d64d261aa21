//! The entries of a folder in which `test` and `book` look for scripts and pages.

use std::path::{Path, PathBuf};

use diagnostics::PathText;
use host_files::Entry;
use inputs::files::{Folder, Refusal};

use super::error::CommandError;

type Found = (PathBuf, Result<Entry, Refusal>);

/// The paths in a folder at or below the one that the user has named, sorted, with what they are. Links are followed as
/// for a script in the named one.
pub(super) fn entries(named: &Folder, below: &Path) -> Result<Vec<Found>, CommandError> {
    let path = named.path.join(below);
    let listed = named.list(below).map_err(|why| format!("cannot read the folder {}: {why}", path.to_text()))?;
    let listed = listed.into_iter().filter(|it| it.entry != Err(Refusal::Circle));
    // Editors lock files by hidden links to nothing.
    let listed = listed.filter(|it| it.entry.is_ok() || !it.name.as_encoded_bytes().starts_with(b"."));
    Ok(listed.map(|it| (path.join(it.name), it.entry)).collect())
}

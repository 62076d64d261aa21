//! `wavetank import --metrics`: fits a latency profile to saved metrics.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::{Path, PathBuf};

use artifacts::writer::{self, Audience, Readers};
use diagnostics::{Hint, PathText};
use inputs::files::{UserFiles, decode};
use profile_fit::{Metrics, fit_profile};
use serde_json::json;
use simulation::saved_cluster::is_standard_input;

use super::ImportArgs;
use crate::cli::error::{CommandError, CommandResult};
use crate::cli::{FINE, print, print_json};

/// Maximum size of one file. [bytes]
const MAX_BYTES: u64 = 1 << 30;

pub(super) fn import_metrics(args: &ImportArgs) -> CommandResult {
    let files = UserFiles::real();
    let mut metrics = Metrics::default();
    for path in list_files(&files, &args.files)? {
        let (name, bytes) = if is_standard_input(&path) {
            (Path::new("standard input"), files.standard_input(MAX_BYTES))
        } else {
            (path.as_path(), files.bytes(&path, MAX_BYTES))
        };
        let text = bytes.and_then(decode).map_err(|why| describe_unreadable(name, why))?;
        metrics.add_file(name, &text)?;
    }

    let fit = fit_profile(&metrics)?;
    if let Some(path) = &args.output {
        writer::create(path, &fit.profile, Readers::Usual, &Audience::Author)?;
    }
    match &args.output {
        _ if args.json => print_json(&json!(fit.comparison)),
        Some(path) => print(&format!("{}written  {}\n", fit.comparison, path.to_text())),
        None => print(&format!("{}Add `-o profile.toml` to write the profile.\n", fit.comparison)),
    }
    Ok(FINE)
}

/// A hint if the files that were given as a cluster have metrics.
pub(super) fn suggest_option(named: &[PathBuf]) -> Option<Hint> {
    let files = UserFiles::real();
    let first = list_files(&files, named).ok()?.into_iter().find(|path| files.has_file(path))?;
    let has_metrics = files.read(&first).ok()?.starts_with("# HELP ");
    has_metrics.then(|| Hint::new("add --metrics to fit a latency profile to saved metrics"))
}

/// The named files, and the visible files in the named folders. A file that is named twice counts once.
fn list_files(files: &UserFiles, named: &[PathBuf]) -> Result<Vec<PathBuf>, CommandError> {
    let mut found = BTreeMap::new();
    for path in named {
        let paths = if files.has_folder(path) { list_folder(files, path)? } else { vec![path.clone()] };
        found.extend(paths.into_iter().map(|path| (files.resolved(&path), path)));
    }
    Ok(found.into_values().collect())
}

fn list_folder(files: &UserFiles, folder: &Path) -> Result<Vec<PathBuf>, CommandError> {
    let names = files.disk().list(folder).map_err(|why| describe_unreadable(folder, why))?;
    let visible = names.iter().filter(|name| !name.as_encoded_bytes().starts_with(b"."));
    let paths = Vec::from_iter(visible.map(|name| folder.join(name)).filter(|path| files.has_file(path)));
    if paths.is_empty() { Err(describe_unreadable(folder, "the folder has no files")) } else { Ok(paths) }
}

fn describe_unreadable(path: &Path, why: impl Display) -> CommandError {
    CommandError::user(format!("cannot read {}: {why}", path.to_text()))
}

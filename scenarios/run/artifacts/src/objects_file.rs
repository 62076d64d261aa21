//! `objects.jsonl`: the versions of the objects of a run.

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use trace_file::jsonl::Header;
use wavetank_reports::history::{History, HistoryError};

use crate::format::OBJECTS;
use crate::manifest::Manifest;

#[derive(Debug, thiserror::Error)]
pub(crate) enum ObjectsError {
    #[error("{0}")]
    Unreadable(String),
    #[error(transparent)]
    Damaged(#[from] HistoryError),
    #[error("it belongs to a different run than the trace in the same folder")]
    OtherRun,
}

/// The fields of the trace's header in which runs differ.
fn identify_run(trace: &Header) -> Value {
    json!({ "seed": trace.seed, "end": trace.end, "last": trace.last })
}

pub(crate) fn write(history: &History, trace: &Header, out: &mut dyn Write) -> io::Result<()> {
    history.write_lines(identify_run(trace), out)
}

/// The file in the folder of a run. Beside a user's own `objects.jsonl`, a run writes `objects-2.jsonl`.
pub(crate) fn find(folder: &Path) -> Option<PathBuf> {
    let name = match Manifest::read(folder, crate::RUN.manifest) {
        Some(manifest) => manifest.files.into_iter().rfind(|entry| entry.name.starts_with("objects"))?.name,
        None => OBJECTS.to_owned(),
    };
    Some(PathBuf::from(name)).filter(|name| folder.join(name).symlink_metadata().is_ok())
}

pub(crate) fn read(folder: &Path, name: &Path, trace: &Header) -> Result<History, ObjectsError> {
    let text = crate::files::read_in(folder, &name.to_string_lossy()).map_err(ObjectsError::Unreadable)?;
    let (header, history) = History::read_lines(&text)?;
    if header.run == identify_run(trace) { Ok(history) } else { Err(ObjectsError::OtherRun) }
}

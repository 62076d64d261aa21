//! Snapshots whose script no longer exists. Only the disk decides that, never which tests have run.

use std::path::PathBuf;

use artifacts::{snapshot, writer};
use diagnostics::PathText;

use super::args::Unreferenced;
use super::console::Console;
use super::failure::{Failure, Kind};

pub(super) struct Obsolete {
    pub path: PathBuf,
    /// Where its script would be.
    pub script: PathBuf,
    /// Whether it cannot be another file of the user's, so that it may be deleted.
    is_certain: bool,
}

impl Obsolete {
    pub fn all(orphans: &[PathBuf]) -> Vec<Obsolete> {
        let obsolete = |path: &PathBuf| {
            let script = snapshot::script_of(path)?;
            Some(Obsolete { path: path.clone(), is_certain: snapshot::is_certainly_snapshot(path, &script), script })
        };
        orphans.iter().filter_map(obsolete).collect()
    }

    pub fn handle(&self, action: Unreferenced, console: &Console) -> Result<(), Failure> {
        let path = self.path.to_text();
        match action {
            Unreferenced::Warn => console.warn(&format!("the snapshot {path} has no script")),
            Unreferenced::Delete if self.is_certain => {
                writer::remove(&self.path).map_err(Failure::error)?;
                console.say(&format!("removed {path}, which has no script\n"));
            }
            Unreferenced::Reject | Unreferenced::Delete => {
                let how = if self.is_certain { "with --unreferenced delete" } else { "yourself, or rename it" };
                return Err(Failure::new(Kind::Failed, format!("this snapshot has no script; remove it {how}")));
            }
        }
        Ok(())
    }
}

//! Ends the process of a pass once its result is useless: an input is saved, or the watch is over.
//!
//! This runs in the pass itself, because only that knows what it has read so far, and because the watching process may
//! be killed.

#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "real files change in real time")]

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use std::{fs, io, thread};

use crate::STOP_CHECK;
use crate::journal::{self, Input};

/// The time that an interrupted command has to stop its programs and to finish its files.
const GRACE: Duration = Duration::from_secs(3);
/// As after SIGTERM.
const TERMINATED: i32 = 143;

#[derive(Default)]
struct Saves {
    /// When each file was modified, as of its last comparison.
    compared: BTreeMap<PathBuf, Option<SystemTime>>,
    changed: BTreeSet<PathBuf>,
}

/// Starts a thread that calls `interrupt` when the time has come, and `exit` if that does not end the process.
///
/// # Errors
/// The thread does not start.
pub fn start(journal_file: &Path, interrupt: fn(), exit: fn(i32) -> !) -> io::Result<()> {
    let file = journal_file.to_owned();
    let parent = find_parent();
    let guard = move || {
        wait_until_useless(&file, parent);
        interrupt();
        thread::sleep(GRACE);
        exit(TERMINATED);
    };
    thread::Builder::new().spawn(guard).map(drop)
}

fn wait_until_useless(file: &Path, parent: Option<u32>) {
    let mut saves = Saves::default();
    while file.exists() {
        thread::sleep(STOP_CHECK);
        if find_parent() != parent {
            // The watching process is gone, so no other process would remove the journal, or read an error.
            let _ = fs::remove_file(file);
            return;
        }
        if let Some(input) = saves.find_saved() {
            journal::record_save(&input);
            // The interruption may end the process at once. Without a journal, the watch waits for the next save.
            let _ = journal::save(file);
            return;
        }
    }
}

fn find_parent() -> Option<u32> {
    #[cfg(unix)]
    return Some(std::os::unix::process::parent_id());
    #[cfg(not(unix))]
    None
}

impl Saves {
    /// A change counts only at the next call, because the pass reports its own files after it has written them.
    fn find_saved(&mut self) -> Option<Input> {
        for input in journal::list_read_files() {
            if self.changed.contains(input.path()) {
                return Some(input);
            }
            let modified = input.path().metadata().and_then(|about| about.modified()).ok();
            if self.compared.insert(input.path().to_owned(), modified) != Some(modified) && input.has_changed() {
                self.changed.insert(input.path().to_owned());
            }
        }
        None
    }
}

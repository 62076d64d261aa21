//! Waits until an input of the latest pass differs from what that pass has read.
//!
//! Many editors save by renaming a new file over the old one, so the folders are watched and not the files. An event
//! only says when to compare: the fingerprints decide.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use notify::{ErrorKind, Event, RecommendedWatcher, RecursiveMode, Watcher};

use crate::journal::{Aspect, Input};
use crate::{Pass, STOP_CHECK, WatchError};

/// A save can have several steps. The inputs are compared once no event has come for this long.
const QUIET: Duration = Duration::from_millis(25);
/// A file that is written all the time must not delay the comparison for ever.
const MAX_QUIET_WAITS: usize = 20;

/// The inputs of the latest pass.
#[derive(Debug)]
pub struct Changes {
    inputs: Vec<Input>,
    own_line: String,
}

/// What has ended a wait.
#[derive(Debug)]
pub enum Change {
    /// This file or folder differs.
    Saved(PathBuf),
    Stopped,
}

/// The paths at which an event may concern an input, without symlinks.
#[derive(Default)]
struct Places {
    /// Each input with the folders above it.
    paths: BTreeSet<PathBuf>,
    /// The folders whose names were read.
    listed: BTreeSet<PathBuf>,
    /// The folders to watch.
    folders: BTreeSet<PathBuf>,
}

impl Changes {
    /// `own_line` is a line that only this watch prints. A lesson's terminal reads every file of its folder, so a log
    /// of the watch is an input too. Each pass would change that log, and so start the next pass.
    pub fn new(own_line: String) -> Changes {
        Changes { inputs: Vec::new(), own_line }
    }

    /// Watches what a pass has read. A pass that was killed has no journal, so the earlier inputs stay.
    pub fn follow(&mut self, pass: &Pass) {
        let Some(journal) = &pass.journal else {
            for input in &mut self.inputs {
                input.refresh();
            }
            return;
        };

        // Do not watch the folders above the working directory. The search for wavetank.toml or a repository looks into
        // each of them, but they change all the time.
        let here = std::env::current_dir().ok();
        let is_above = |folder: &Path| here.as_ref().is_some_and(|here| here != folder && here.starts_with(folder));
        self.inputs.clone_from(&journal.inputs);
        self.inputs.retain(|input| input.aspect != Aspect::Existence || !input.path().parent().is_none_or(is_above));
    }

    pub fn is_empty(&self) -> bool {
        self.inputs.is_empty()
    }

    /// # Errors
    /// The system cannot watch a folder, for example because of its limit on watches.
    pub fn wait(&self, should_stop: impl Fn() -> bool) -> Result<Change, WatchError> {
        loop {
            // A folder may have been created or replaced, so the watches are set up again after each event.
            let (sender, events) = channel();
            let _watcher = start_watcher(Places::of(&self.inputs), sender)?;
            if let Some(input) = self.inputs.iter().find(|input| input.has_changed() && !input.has_line(&self.own_line))
            {
                return Ok(Change::Saved(input.path().to_owned()));
            }

            while events.recv_timeout(STOP_CHECK).is_err() {
                if should_stop() {
                    return Ok(Change::Stopped);
                }
            }
            wait_until_quiet(&events);
            if should_stop() {
                return Ok(Change::Stopped);
            }
        }
    }
}

impl Places {
    fn of(inputs: &[Input]) -> Places {
        let mut places = Places::default();
        for input in inputs {
            let path = input.path();
            // A symlink may be replaced, and so may the file that it points to.
            places.add_path(path);
            if let Ok(real) = path.canonicalize() {
                places.add_path(&real);
                if input.aspect == Aspect::Names {
                    places.folders.insert(real.clone());
                    places.listed.insert(real);
                }
            }
        }
        places
    }

    /// Of a path in a folder that does not exist yet, the first missing part is watched.
    fn add_path(&mut self, path: &Path) {
        for part in path.ancestors() {
            if let Some(name) = part.file_name()
                && let Some(folder) = part.parent().and_then(|folder| folder.canonicalize().ok())
                && folder.is_dir()
            {
                self.paths.extend(folder.join(name).ancestors().map(Path::to_owned));
                self.folders.insert(folder);
                return;
            }
        }
    }

    fn is_concerned(&self, event: &Event) -> bool {
        let is_listed = |path: &Path| path.parent().is_some_and(|folder| self.listed.contains(folder));
        // Comparing the inputs reads them, which is an event too.
        event.need_rescan()
            || !event.kind.is_access() && event.paths.iter().any(|path| self.paths.contains(path) || is_listed(path))
    }
}

fn start_watcher(mut places: Places, sender: Sender<()>) -> Result<RecommendedWatcher, WatchError> {
    let folders = std::mem::take(&mut places.folders);
    let mut watcher = notify::recommended_watcher(move |event: notify::Result<Event>| {
        // After an error, events may be missing.
        if event.is_err() || event.is_ok_and(|event| places.is_concerned(&event)) {
            // The receiver is gone once the wait has ended.
            let _ = sender.send(());
        }
    })?;

    for folder in folders {
        match watcher.watch(&folder, RecursiveMode::NonRecursive) {
            // The comparison that follows notices a folder that has just been deleted.
            Err(error) if matches!(error.kind, ErrorKind::PathNotFound) || !folder.exists() => {}
            result => result?,
        }
    }
    Ok(watcher)
}

fn wait_until_quiet(events: &Receiver<()>) {
    for _ in 0..MAX_QUIET_WAITS {
        if events.recv_timeout(QUIET).is_err() {
            return;
        }
        while events.try_recv().is_ok() {}
    }
}

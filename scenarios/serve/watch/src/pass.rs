//! One run of the watched command, in a process of its own.

use std::ffi::OsString;
use std::io;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc::{RecvTimeoutError, channel};

use crate::journal::{self, Journal};
use crate::{STOP_CHECK, WatchError};

/// A pass that has ended.
#[derive(Debug)]
pub struct Pass {
    /// `None` if a signal has killed the process.
    pub exit_code: Option<i32>,
    pub stdout: String,
    pub stderr: String,
    /// `None` if the process has not come to its end.
    pub(crate) journal: Option<Journal>,
}

impl Pass {
    /// Runs this program. `list_arguments` gets the file into which the process has to save its journal.
    /// The process ends early if `should_stop` says so, or if one of its inputs is saved.
    ///
    /// # Errors
    /// The process does not start.
    pub fn run(
        list_arguments: impl Fn(&Path) -> Vec<OsString>,
        should_stop: impl Fn() -> bool,
    ) -> Result<Pass, WatchError> {
        let run = || -> io::Result<Pass> {
            let file = tempfile::NamedTempFile::new()?.into_temp_path();
            let mut command = Command::new(std::env::current_exe()?);
            command.args(list_arguments(&file)).stdin(Stdio::null());
            let (sender, outputs) = channel();
            std::thread::Builder::new().spawn(move || sender.send(command.output()))?;

            let output = loop {
                match outputs.recv_timeout(STOP_CHECK) {
                    Ok(output) => break output?,
                    // Removing the file tells the process to end. An earlier turn of this loop may have removed it
                    // already.
                    Err(RecvTimeoutError::Timeout) if should_stop() => drop(std::fs::remove_file(&file)),
                    Err(RecvTimeoutError::Timeout) => {}
                    Err(error) => return Err(io::Error::other(error)),
                }
            };
            Ok(Pass {
                exit_code: output.status.code(),
                stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
                stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
                journal: journal::load(&file),
            })
        };
        run().map_err(WatchError::Start)
    }

    /// The input that was saved during the pass, which has therefore ended early.
    pub fn find_saved_input(&self) -> Option<&Path> {
        self.journal.as_ref()?.saved.as_ref().map(Path::new)
    }
}

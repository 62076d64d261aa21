//! The command that runs with a cluster of its own.

use std::ffi::{OsStr, OsString};
use std::process::{Child, Command};

use script::Interrupt;

use super::credentials::Credentials;
use crate::cli::error::CommandError;
use crate::cli::{ERROR, FINE, signals};

pub(super) struct Running {
    child: Child,
    /// Whether it has been asked to end.
    terminated: bool,
}

impl Running {
    pub(super) fn start(
        program: &OsStr,
        arguments: &[OsString],
        credentials: &Credentials,
    ) -> Result<Self, CommandError> {
        let mut command = Command::new(program);
        command.args(arguments).envs(credentials.kubeconfig()).envs(credentials.etcdctl());
        let child = command.spawn().map_err(|error| format!("cannot run {}: {error}", program.to_string_lossy()))?;
        Ok(Running { child, terminated: false })
    }

    /// Its exit code if it has ended; never 0 after SIGTERM, which is passed on. The cluster goes on meanwhile, so
    /// that the command can clean up.
    pub(super) fn ended(&mut self, interrupt: &Interrupt) -> Option<u8> {
        // Ctrl-C reaches the command from the terminal.
        let signal = interrupt.signal().filter(|signal| *signal != signal_hook::consts::SIGINT as usize);
        let Some(status) = self.child.try_wait().ok()? else {
            if signal.is_some() && !std::mem::replace(&mut self.terminated, true) {
                self.terminate();
            }
            return None;
        };
        #[cfg(unix)]
        if let Some(signal) = std::os::unix::process::ExitStatusExt::signal(&status) {
            return Some(signals::exit_code(usize::try_from(signal).unwrap_or(0)));
        }
        match status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(ERROR) {
            FINE => Some(signal.map_or(FINE, signals::exit_code)),
            code => Some(code),
        }
    }

    /// A command that has just ended needs no signal, so errors do not matter.
    fn terminate(&mut self) {
        #[cfg(unix)]
        let _ =
            rustix::process::kill_process(rustix::process::Pid::from_child(&self.child), rustix::process::Signal::TERM);
        #[cfg(not(unix))]
        let _ = self.child.kill();
    }
}

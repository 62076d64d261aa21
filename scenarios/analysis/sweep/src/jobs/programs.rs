//! Runs `sbatch` and `kubectl`, with messages that say what to do if that fails.

use std::io::ErrorKind;
use std::process::{Child, Command, ExitStatus, Output};
use std::time::Duration;

use diagnostics::Diagnostic;
use script::Interrupt;

/// Time between two looks at a program that is waited for.
const PAUSE: Duration = Duration::from_millis(100);

/// What a program has printed that was started and ended.
pub(super) fn run(command: &mut Command, if_missing: &str) -> Result<Output, Diagnostic> {
    command.output().map_err(|error| not_started(command, &error, if_missing))
}

/// The standard output of a program that ended well.
pub(super) fn printed(command: &mut Command, if_missing: &str) -> Result<String, Diagnostic> {
    let output = run(command, if_missing)?;
    match output.status.success() {
        true => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        false => Err(refused(command, output.status, &output.stderr)),
    }
}

/// Starts a program that ends when all parts have ended.
pub(super) fn start(command: &mut Command, if_missing: &str) -> Result<Child, Diagnostic> {
    command.spawn().map_err(|error| not_started(command, &error, if_missing))
}

/// How the wait for a program has ended.
pub(super) enum Waited {
    Ended(ExitStatus),
    /// By Ctrl-C or SIGTERM.
    Interrupted,
}

/// Waits for the end of a program, or for a signal, which ends the program.
pub(super) fn wait(mut child: Child, interrupt: &Interrupt) -> Result<Waited, Diagnostic> {
    loop {
        if interrupt.signal().is_some() {
            // It may have got the signal as well, and have ended.
            let _ = child.kill();
            let _ = child.wait();
            return Ok(Waited::Interrupted);
        }
        if let Some(status) = child.try_wait().map_err(Diagnostic::new)? {
            return Ok(Waited::Ended(status));
        }
        pause();
    }
}

#[expect(clippy::disallowed_methods, reason = "waits for a program outside, not for the simulation")]
fn pause() {
    std::thread::sleep(PAUSE);
}

fn not_started(command: &Command, error: &std::io::Error, if_missing: &str) -> Diagnostic {
    let program = command.get_program().display();
    match error.kind() {
        ErrorKind::NotFound => Diagnostic::new(format!("the program {program} was not found")).with_hint(if_missing),
        _ => Diagnostic::new(format!("cannot start {program}: {error}")),
    }
}

/// The error about a program that has failed.
pub(super) fn refused(command: &Command, status: ExitStatus, errors: &[u8]) -> Diagnostic {
    let program = command.get_program().display();
    let errors = String::from_utf8_lossy(errors);
    Diagnostic::new(match errors.trim() {
        "" => format!("{program} has failed ({status})"),
        errors => format!("{program} has failed: {errors}"),
    })
}

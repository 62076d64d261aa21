//! Ctrl-C and SIGTERM: the first ends the run early, and its files are still written; the second ends the program at
//! once.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use host_files::signals::leave_to_command;
use script::Interrupt;
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;

use super::error::CommandError;

/// Offset of the exit code of a program that was ended by a signal, as in shells.
const SIGNALLED: u8 = 128;

static IS_INTERRUPTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// Installs the handlers of both signals.
pub(super) fn catch() -> Result<Interrupt, CommandError> {
    let interrupt = Interrupt::default();
    let second = Arc::new(AtomicBool::new(false));
    let register = |signal| {
        // Actions run in the order of their registration: the first signal sets the flag that makes the second final.
        leave_to_command(signal);
        flag::register_conditional_shutdown(signal, i32::from(SIGNALLED) + signal, second.clone())?;
        flag::register(signal, second.clone())?;
        flag::register(signal, IS_INTERRUPTED.clone())?;
        flag::register_usize(signal, interrupt.cell(), signal as usize)
    };
    for signal in [SIGINT, SIGTERM] {
        register(signal).map_err(|error| format!("cannot catch signals: {error}"))?;
    }
    Ok(interrupt)
}

/// Ends the command as SIGTERM does, unless a signal is ending it already.
pub(super) fn interrupt_self() {
    if !IS_INTERRUPTED.load(Ordering::SeqCst) {
        // This fails only for a signal that the system does not know.
        let _ = signal_hook::low_level::raise(SIGTERM);
    }
}

/// For an interactive terminal: Ctrl-C stops what runs, however often it is pressed, and never the program.
pub(super) fn catch_each_interrupt() -> std::io::Result<Interrupt> {
    let interrupt = Interrupt::default();
    leave_to_command(SIGINT);
    flag::register_usize(SIGINT, interrupt.cell(), SIGINT as usize)?;
    Ok(interrupt)
}

/// For an interactive terminal: Ctrl-Z sets the flag, and does not stop the program.
pub(super) fn catch_suspension() -> std::io::Result<Arc<AtomicBool>> {
    let is_pressed = Arc::new(AtomicBool::new(false));
    #[cfg(unix)]
    flag::register(signal_hook::consts::SIGTSTP, is_pressed.clone())?;
    Ok(is_pressed)
}

/// Lets a terminal that is closed end the run, too. Without a terminal, as under `nohup`, nothing changes.
#[cfg_attr(not(unix), expect(unused_variables, reason = "Windows has no such signal"))]
pub(super) fn catch_hang_up(interrupt: &Interrupt) -> Result<(), CommandError> {
    #[cfg(unix)]
    if std::io::IsTerminal::is_terminal(&std::io::stderr()) {
        let signal = signal_hook::consts::SIGHUP;
        let registered = flag::register_usize(signal, interrupt.cell(), signal as usize);
        registered.map_err(|error| format!("cannot catch signals: {error}"))?;
    }
    Ok(())
}

/// The exit code of a run that a signal ended early: 130 after Ctrl-C, 143 after SIGTERM.
pub(super) fn exit_code(signal: usize) -> u8 {
    SIGNALLED.saturating_add(u8::try_from(signal).unwrap_or(0))
}

/// The exit code of an interrupted pass of `--watch`. Its files would be out of date, so it must write none.
pub(super) fn find_abandoned_pass_code(interrupt: &Interrupt) -> Option<u8> {
    let signal = interrupt.signal()?;
    host_files::accesses::is_observed().then_some(exit_code(signal))
}

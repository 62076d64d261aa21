//! Puts Ctrl-C and SIGTERM off while a real program runs, until that program is stopped and its files are removed.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};

/// The number of the last signal, or 0.
static RECEIVED: LazyLock<Arc<AtomicUsize>> = LazyLock::new(Arc::default);
static STATE: Mutex<State> = Mutex::new(State { deferrals: 0, caught: BTreeSet::new(), ends_process: None });

struct State {
    deferrals: usize,
    /// The signals that the command handles itself.
    caught: BTreeSet<i32>,
    /// For each signal, whether it ends the process at once. `None` until the first program starts.
    ends_process: Option<Vec<(i32, Arc<AtomicBool>)>>,
}

/// A signal that arrives while this value exists ends the process only when the last such value is dropped.
pub struct Deferral(());

/// Notes that the command has its own handler for a signal, which therefore must not end the process.
pub fn leave_to_command(signal: i32) {
    let mut state = lock_state();
    state.caught.insert(signal);
    state.update_handlers();
}

impl Deferral {
    pub fn begin() -> Deferral {
        let mut state = lock_state();
        state.ends_process.get_or_insert_with(install_handlers);
        if state.deferrals == 0 {
            RECEIVED.store(0, Ordering::SeqCst);
        }
        state.deferrals += 1;
        state.update_handlers();
        Deferral(())
    }

    pub fn has_signal(&self) -> bool {
        RECEIVED.load(Ordering::SeqCst) != 0
    }
}

impl Drop for Deferral {
    fn drop(&mut self) {
        let mut state = lock_state();
        state.deferrals -= 1;
        state.update_handlers();

        #[cfg(unix)]
        if let Ok(signal @ 1..) = i32::try_from(RECEIVED.load(Ordering::SeqCst))
            && state.is_fatal(signal)
        {
            // This fails only for a signal that the library does not know.
            let _ = signal_hook::low_level::emulate_default_handler(signal);
        }
    }
}

impl State {
    fn is_fatal(&self, signal: i32) -> bool {
        self.deferrals == 0 && !self.caught.contains(&signal)
    }

    fn update_handlers(&self) {
        for (signal, ends_process) in self.ends_process.iter().flatten() {
            ends_process.store(self.is_fatal(*signal), Ordering::SeqCst);
        }
    }
}

fn lock_state() -> MutexGuard<'static, State> {
    STATE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A handler cannot be taken back, so each one has a switch that restores the usual effect of its signal.
#[cfg(unix)]
fn install_handlers() -> Vec<(i32, Arc<AtomicBool>)> {
    use signal_hook::consts::{SIGINT, SIGTERM};
    use signal_hook::flag;

    let install = |signal: i32| {
        let ends_process = Arc::new(AtomicBool::new(false));
        flag::register_conditional_default(signal, ends_process.clone()).ok()?;
        flag::register_usize(signal, RECEIVED.clone(), signal as usize).ok()?;
        Some((signal, ends_process))
    };
    [SIGINT, SIGTERM].into_iter().filter_map(install).collect()
}

/// On Windows, Ctrl-C reaches all programs of the console.
#[cfg(not(unix))]
fn install_handlers() -> Vec<(i32, Arc<AtomicBool>)> {
    Vec::new()
}

//! The request to end a run early, as Ctrl-C and SIGTERM make it.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// A request to end a run early. Clones share it, so one can be kept while another runs with the script.
#[derive(Clone, Debug, Default)]
pub struct Interrupt(Arc<AtomicUsize>);

impl Interrupt {
    /// The number of the signal that has requested the end; `None` if there was none.
    #[inline(always)]
    pub fn signal(&self) -> Option<usize> {
        Some(self.0.load(Ordering::Relaxed)).filter(|signal| *signal != 0)
    }

    /// The cell that a signal handler sets to the signal's number.
    pub fn cell(&self) -> Arc<AtomicUsize> {
        self.0.clone()
    }

    /// The signal, after which the run may go on.
    pub fn take(&self) -> Option<usize> {
        Some(self.0.swap(0, Ordering::Relaxed)).filter(|signal| *signal != 0)
    }
}

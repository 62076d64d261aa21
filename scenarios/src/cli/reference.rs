//! `wavetank reference`: every function a script can call.

use super::{FINE, print};

/// Runs the command; returns the exit code.
pub(super) fn reference() -> u8 {
    print(&script::reference::markdown());
    FINE
}

//! Tells an observer which paths of the machine this process uses, so that `--watch` knows what to wait for.

use std::path::Path;
use std::sync::OnceLock;

/// How a path is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// The process asks whether something is at the path.
    Lookup,
    Listing,
    Read,
    Write,
}

static OBSERVER: OnceLock<fn(Access, &Path)> = OnceLock::new();

/// Sets the observer of this process. A second observer is ignored.
pub fn observe(observer: fn(Access, &Path)) {
    OBSERVER.get_or_init(|| observer);
}

pub fn is_observed() -> bool {
    OBSERVER.get().is_some()
}

/// Call this before reading, so that the observer never sees a newer state than the reader does.
pub fn report(access: Access, path: &Path) {
    if let Some(observer) = OBSERVER.get() {
        observer(access, path);
    }
}

//! How a seed fails.

use simulation::session::Nanos;

/// A violated invariant, and when it was detected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    pub invariant: String,
    /// [ns since the script's time zero]
    pub at: Nanos,
    /// ID of the last trace record at that time.
    pub record: u64,
    pub object: String,
    /// Description of the violation.
    pub text: String,
}

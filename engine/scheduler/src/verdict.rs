//! What plugins say about a node: a filter rejects it, a score plugin rates it.

use super::profile::Plugin;
use super::reasons::Reasons;

/// Why a node is not feasible.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Rejection {
    /// The filter that rejected it.
    pub plugin: Plugin,
    /// Whether removing pods can't help: UnschedulableAndUnresolvable.
    pub unresolvable: bool,
    pub reasons: Reasons,
}

/// The highest normalized score. Kubernetes: MaxNodeScore.
pub const MAX_SCORE: i64 = 100;

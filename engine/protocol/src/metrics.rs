//! Events of the metrics server, and the usage that its clients read.

use std::sync::Arc;

use kernel::{Duration, Instant};
use objects::selector::Selector;
use objects::{Name, Object};

/// An event of the metrics server, or of the counters it reads.
#[derive(Clone, Debug)]
pub enum MetricsEvent {
    Scrape,
    /// Containers of a pod were started or ended, or the pod's readiness changed.
    Changed(Box<PodChange>),
    /// An API server forwards a request.
    Query {
        server: u8,
        id: u64,
        /// Namespace and label selector of the pods.
        which: Box<(Name, Option<Selector>)>,
        /// Of all nodes instead.
        nodes: bool,
    },
    /// The same for the autoscaler controller. It asks for all its pods every 15 s, so the answer is no JSON.
    Usage {
        server: u8,
        id: u64,
        which: Box<(Name, Option<Selector>)>,
    },
}

/// The container runtime's state of a pod.
#[derive(Clone, Debug)]
pub struct PodChange {
    pub node: u32,
    pub object: Arc<Object>,
    /// Start of the youngest running container; `None` if none runs.
    pub started: Option<Instant>,
    pub ready: bool,
}

/// A pod's usage as a client reads it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PodUsage {
    pub name: String,
    /// End of the window, truncated to seconds.
    pub at: Instant,
    /// Length of the window.
    pub window: Duration,
    /// Container, CPU [1/1000 CPU, rounded up], memory [1/1000 byte].
    pub containers: Vec<(String, i64, i64)>,
}

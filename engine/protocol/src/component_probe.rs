//! The probe of a container that runs a component of the control plane.

use std::sync::Arc;

use crate::kubelet::ProbeKind;
use crate::process::Process;
use kernel::Duration;

#[derive(Clone, Debug)]
pub struct ComponentProbe {
    pub process: Process,
    pub which: ProbeKind,
    /// Whether the probe's port differs from the port on which the component listens according to its flags.
    pub misses_port: bool,
    /// `None` unless the probe uses HTTP.
    pub request: Option<ProbeGet>,
    pub timeout: Duration,
    /// Whether etcd has already kept the request waiting for a leader.
    pub has_waited: bool,
}

#[derive(Clone, Debug)]
pub struct ProbeGet {
    pub is_tls: bool,
    /// With its query.
    pub path: Arc<str>,
}

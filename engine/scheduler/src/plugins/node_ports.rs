//! NodePorts: host ports can be used once per node.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/plugins/nodeports/node_ports.go.

use super::Candidate;
use crate::profile::Plugin;
use crate::reasons::{Reason, Reasons};
use crate::verdict::Rejection;
use objects::pod_terms::{HostPort, PodTerms};

/// The host ports of the pod.
pub struct NodePorts<'a>(&'a [HostPort]);

impl<'a> NodePorts<'a> {
    /// `None` if the pod has no host ports.
    pub fn pre_filter(pod: &'a PodTerms) -> Option<Self> {
        (!pod.host_ports.is_empty()).then_some(NodePorts(&pod.host_ports))
    }

    pub fn filter(&self, candidate: Candidate<'_>) -> Result<(), Rejection> {
        let taken = candidate.node.ports();
        if self.0.iter().any(|port| taken.iter().any(|other| port.conflicts(other))) {
            let reasons = Reasons::one(Reason::Ports);
            return Err(Rejection { plugin: Plugin::NodePorts, unresolvable: false, reasons });
        }
        Ok(())
    }
}

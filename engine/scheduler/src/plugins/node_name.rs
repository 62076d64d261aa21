//! NodeName: a pod with `spec.nodeName` fits only on that node.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/plugins/nodename/node_name.go.

use super::{Candidate, unresolvable_unless};
use crate::profile::Plugin;
use crate::reasons::Reason;
use crate::verdict::Rejection;
use objects::pod_terms::PodTerms;

/// `spec.nodeName`.
pub struct NodeName<'a>(&'a str);

impl<'a> NodeName<'a> {
    /// `None` if the pod has no node name.
    pub fn pre_filter(pod: &'a PodTerms) -> Option<Self> {
        pod.node_name.as_deref().map(NodeName)
    }

    pub fn filter(&self, candidate: Candidate<'_>) -> Result<(), Rejection> {
        unresolvable_unless(**candidate.node.name() == *self.0, Plugin::NodeName, Reason::OtherNode)
    }
}

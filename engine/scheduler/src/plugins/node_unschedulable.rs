//! NodeUnschedulable: cordoned nodes accept only pods that tolerate the cordon.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/plugins/nodeunschedulable/node_unschedulable.go.

use super::{Candidate, unresolvable_unless};
use crate::profile::Plugin;
use crate::reasons::Reason;
use crate::verdict::Rejection;
use objects::pod_terms::tolerations::{UNSCHEDULABLE, tolerated};
use objects::pod_terms::{Effect, PodTerms, Taint};

/// Applies to pods that don't tolerate the taint of cordoned nodes.
pub struct NodeUnschedulable;

impl NodeUnschedulable {
    /// `None` if the pod tolerates the taint.
    pub fn pre_filter(pod: &PodTerms) -> Option<Self> {
        let cordon = Taint { key: UNSCHEDULABLE.into(), value: "".into(), effect: Effect::NoSchedule };
        (!tolerated(&cordon, &pod.tolerations)).then_some(NodeUnschedulable)
    }

    pub fn filter(&self, candidate: Candidate<'_>) -> Result<(), Rejection> {
        unresolvable_unless(!candidate.terms.unschedulable, Plugin::NodeUnschedulable, Reason::Unschedulable)
    }
}

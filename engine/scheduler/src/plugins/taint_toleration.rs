//! TaintToleration: rejects nodes with taints that the pod doesn't tolerate; PreferNoSchedule lowers the score.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/plugins/tainttoleration/taint_toleration.go.

use super::{Candidate, unresolvable_unless};
use crate::profile::Plugin;
use crate::reasons::Reason;
use crate::verdict::Rejection;
use objects::pod_terms::tolerations::tolerated;
use objects::pod_terms::{PodTerms, Taint, Toleration};

pub struct TaintToleration<'a>(&'a [Toleration]);

impl<'a> TaintToleration<'a> {
    pub fn of(pod: &'a PodTerms) -> Self {
        TaintToleration(&pod.tolerations)
    }

    /// Whether the pod tolerates all NoSchedule and NoExecute taints.
    pub fn filter(&self, candidate: Candidate<'_>) -> Result<(), Rejection> {
        let fits = !self.untolerated(candidate).any(|taint| taint.effect.forbids());
        unresolvable_unless(fits, Plugin::TaintToleration, Reason::UntoleratedTaint)
    }

    /// Number of PreferNoSchedule taints that the pod doesn't tolerate.
    pub fn score(&self, candidate: Candidate<'_>) -> i64 {
        self.untolerated(candidate).filter(|taint| !taint.effect.forbids()).count() as i64
    }

    fn untolerated<'c>(&self, candidate: Candidate<'c>) -> impl Iterator<Item = &'c Taint> {
        candidate.terms.taints.iter().filter(|taint| !tolerated(taint, self.0))
    }
}

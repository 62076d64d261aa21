//! Karpenter first takes the preferences of a pod for requirements, and starts a node rather than break one.
//!
//! Models: karpenter v1.14.1 pkg/controllers/provisioning/scheduling/{preferences,topology}.go.
//! Left out, in the limits as "drops all preferences at once": dropping them one by one.

use std::sync::Arc;

use k8s_openapi::api::core::v1::{NodeSelectorTerm, PodAffinityTerm, WeightedPodAffinityTerm};
use objects::PodSpec;
use scheduler::cache::pod_info::PodInfo;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Preferences {
    Respected,
    Ignored,
}

/// The same pod with requirements in place of its preferences; `None` if it has none.
pub(super) fn harden(pod: &PodInfo) -> Option<Arc<PodInfo>> {
    let terms = pod.terms();
    if terms.affinity.is_none() && terms.preferred_nodes.is_empty() && terms.spread.iter().all(|it| it.hard) {
        return None;
    }

    let mut spec = pod.spec.api.clone();
    for constraint in spec.topology_spread_constraints.iter_mut().flatten() {
        "DoNotSchedule".clone_into(&mut constraint.when_unsatisfiable);
    }
    if let Some(affinity) = &mut spec.affinity {
        if let Some(own) = &mut affinity.pod_affinity {
            let preferred = own.preferred_during_scheduling_ignored_during_execution.take();
            require(preferred, &mut own.required_during_scheduling_ignored_during_execution);
        }
        if let Some(own) = &mut affinity.pod_anti_affinity {
            let preferred = own.preferred_during_scheduling_ignored_during_execution.take();
            require(preferred, &mut own.required_during_scheduling_ignored_during_execution);
        }
        if let Some(own) = &mut affinity.node_affinity
            && let Some(preferred) = own.preferred_during_scheduling_ignored_during_execution.take()
            && let Some(heaviest) = preferred.into_iter().rev().max_by_key(|term| term.weight)
        {
            let required = own.required_during_scheduling_ignored_during_execution.get_or_insert_default();
            let terms = &mut required.node_selector_terms;
            terms.extend(terms.is_empty().then(NodeSelectorTerm::default));
            for term in terms {
                let more = heaviest.preference.match_expressions.iter().flatten().cloned();
                term.match_expressions.get_or_insert_default().extend(more);
            }
        }
    }
    (spec != pod.spec.api).then(|| Arc::new(PodInfo { spec: PodSpec::new(spec), ..pod.clone() }))
}

fn require(preferred: Option<Vec<WeightedPodAffinityTerm>>, required: &mut Option<Vec<PodAffinityTerm>>) {
    for term in preferred.into_iter().flatten() {
        required.get_or_insert_default().push(term.pod_affinity_term);
    }
}

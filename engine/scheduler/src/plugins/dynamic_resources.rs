//! DynamicResources: a pod needs a node that reaches the devices of its allocated claims, and has devices for the rest.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/plugins/dynamicresources/dynamicresources.go.
//! Left out, with the assumption `field`: the wait for binding conditions.

use std::sync::Arc;

use k8s_openapi::api::core::v1::ContainerExtendedResourceRequest;
use k8s_openapi::api::resource::v1::AllocationResult;
use objects::Text;
use objects::devices::{self, DeviceClaim};

use super::{Candidate, unresolvable_unless};
use crate::cache::pod_info::PodInfo;
use crate::devices::allocator::{Failure, allocate};
use crate::devices::extended::Demand;
use crate::devices::obstacles::describe_obstacle;
use crate::devices::{Devices, Place, Wish, reaches};
use crate::profile::Plugin;
use crate::reasons::Reason;
use crate::verdict::Rejection;

/// Kubernetes: FirstAvailableDeviceRequestMaxSize.
const MAX_ALTERNATIVES: i64 = 8;

/// Applies to pods with resource claims, or with extended resources that a class serves.
pub struct DynamicResources {
    devices: Arc<Devices>,
    pod: Box<PodInfo>,
    /// The pod's claims that already exist.
    claims: Vec<DeviceClaim>,
}

/// What one claim of a pod needs before the pod is bound.
#[derive(Clone, Debug)]
pub(crate) struct ClaimPlan {
    /// The claim has no name if the scheduler still has to create it.
    pub claim: DeviceClaim,
    /// `None` if the claim has its devices already.
    pub allocation: Option<AllocationResult>,
    /// For the claim of extended resources, the containers that use its requests.
    pub mappings: Vec<ContainerExtendedResourceRequest>,
}

fn locate<'a>(candidate: Candidate<'a>) -> Place<'a> {
    Place { name: candidate.node.name(), labels: &candidate.terms.labels }
}

fn is_out_of_reach(claim: &DeviceClaim, candidate: Candidate<'_>) -> bool {
    let selector = devices::find_allocation(claim).and_then(|allocation| allocation.node_selector.as_ref());
    selector.is_some_and(|selector| !reaches(selector, locate(candidate)))
}

fn list_unallocated(plans: &[ClaimPlan]) -> Vec<&DeviceClaim> {
    plans.iter().map(|plan| &plan.claim).filter(|claim| devices::find_allocation(claim).is_none()).collect()
}

/// Why no node can take a pod with this claim.
fn check_claim(claim: &DeviceClaim, pod: &PodInfo, known: &Devices) -> Result<(), Text> {
    if devices::find_allocation(claim).is_some() {
        let has_room = devices::can_be_reserved(claim) || devices::is_reserved_for(claim, pod.uid);
        return if has_room { Ok(()) } else { Err("resourceclaim in use".into()) };
    }
    if known.is_pending(claim.meta.uid) {
        return Err(format!("resource claim {} is in the process of being allocated", claim.meta.key()).into());
    }
    match devices::list_requests(claim).iter().flat_map(Wish::list).find(|wish| !known.has_class(wish.class_name)) {
        Some(wish) => Err(format!("request {}: device class {} does not exist", wish.name, wish.class_name).into()),
        None => Ok(()),
    }
}

impl DynamicResources {
    /// `None` if the pod needs no devices.
    pub(crate) fn pre_filter(pod: &PodInfo, devices: &Arc<Devices>) -> Result<Option<Self>, Text> {
        if !devices.are_needed_by(pod) {
            return Ok(None);
        }
        let mut claims = devices.list_claims(pod).map_err(|unready| Text::from(unready.to_string()))?;
        claims.extend(devices.find_extended_claim(pod.uid));
        for claim in &claims {
            check_claim(claim, pod, devices)?;
        }
        let claims = claims.into_iter().cloned().collect();
        Ok(Some(DynamicResources { devices: devices.clone(), pod: Box::new(pod.clone()), claims }))
    }

    /// The claims that the pod has on a node, still without new allocations.
    fn list_plans(&self, candidate: Candidate<'_>) -> Vec<ClaimPlan> {
        let demand = Demand::of(&self.pod, &candidate.terms.allocatable, &self.devices);
        let exists = self.devices.find_extended_claim(self.pod.uid).is_some();
        let extended = if exists { None } else { demand.make_claim(&self.pod) };
        let has_extended = exists || extended.is_some();

        let claims = self.claims.iter().cloned().chain(extended);
        let mut plans = Vec::from_iter(claims.map(|claim| ClaimPlan { claim, allocation: None, mappings: Vec::new() }));
        if has_extended && let Some(last) = plans.last_mut() {
            last.mappings = demand.mappings;
        }
        plans
    }

    /// Allocates the claims that have no devices yet.
    pub(crate) fn plan(&self, candidate: Candidate<'_>) -> Result<Vec<ClaimPlan>, Failure> {
        let mut plans = self.list_plans(candidate);
        let unallocated = list_unallocated(&plans);
        if unallocated.is_empty() {
            return Ok(plans);
        }
        let allocations = allocate(locate(candidate), &unallocated, &self.devices)?;
        let waiting = plans.iter_mut().filter(|plan| devices::find_allocation(&plan.claim).is_none());
        for (plan, allocation) in waiting.zip(allocations) {
            plan.allocation = Some(allocation);
        }
        Ok(plans)
    }

    pub(crate) fn filter(&self, candidate: Candidate<'_>) -> Result<(), Rejection> {
        self.filter_once(candidate, &mut None)
    }

    /// Searches for devices only if `known` has no result yet, and stores the result in `known`.
    pub(crate) fn filter_once(
        &self,
        candidate: Candidate<'_>,
        known: &mut Option<Result<(), Reason>>,
    ) -> Result<(), Rejection> {
        let result = *known.get_or_insert_with(|| self.search(candidate));
        result.or_else(|reason| unresolvable_unless(false, Plugin::DynamicResources, reason))
    }

    fn search(&self, candidate: Candidate<'_>) -> Result<(), Reason> {
        Err(match self.plan(candidate) {
            Err(Failure::NoDevices) => Reason::Devices,
            Err(Failure::InvalidPool) => Reason::InvalidPools,
            Err(Failure::TimedOut) => Reason::DeviceTimeout,
            Err(Failure::Error(_)) => Reason::DeviceError,
            Ok(_) if self.claims.iter().any(|claim| is_out_of_reach(claim, candidate)) => Reason::ClaimElsewhere,
            Ok(_) => return Ok(()),
        })
    }

    /// What the scheduler's own message does not say about a rejected node.
    pub(crate) fn explain(&self, candidate: Candidate<'_>) -> Option<String> {
        let plans = self.list_plans(candidate);
        let unallocated = list_unallocated(&plans);
        if allocate(locate(candidate), &unallocated, &self.devices).is_err() {
            return describe_obstacle(locate(candidate), &unallocated, &self.devices);
        }
        let claim = self.claims.iter().find(|claim| is_out_of_reach(claim, candidate))?;
        let first = devices::list_results(devices::find_allocation(claim)?).first()?;
        Some(format!("claim {} already has {} of the pool {}", claim.meta.name, first.device, first.pool))
    }

    /// A claim that keeps the pod from a node, and that no other pod uses. Kubernetes: PostFilter.
    pub(crate) fn find_stranded_claim(&self, candidate: Candidate<'_>) -> Option<&DeviceClaim> {
        let is_unused = |claim: &DeviceClaim| {
            devices::list_consumers(claim).len() == usize::from(devices::is_reserved_for(claim, self.pod.uid))
        };
        self.claims.iter().find(|claim| is_out_of_reach(claim, candidate) && is_unused(claim))
    }

    pub(crate) fn has_alternatives(&self) -> bool {
        self.claims.iter().flat_map(devices::list_requests).any(|request| request.first_available.is_some())
    }

    /// The earlier the alternatives that a node can serve, the higher. Kubernetes: computeScore.
    pub(crate) fn score(&self, candidate: Candidate<'_>) -> i64 {
        let Ok(plans) = self.plan(candidate) else { return 0 };
        let mut score = 0;
        for plan in plans {
            let allocation = plan.allocation.as_ref().or(devices::find_allocation(&plan.claim));
            let results = allocation.map_or(&[][..], devices::list_results);
            for request in devices::list_requests(&plan.claim).iter().filter(|request| request.exactly.is_none()) {
                let is_served = |wish: &Wish<'_>| results.iter().any(|result| result.request == wish.name);
                score +=
                    Wish::list(request).iter().position(is_served).map_or(0, |place| MAX_ALTERNATIVES - place as i64);
            }
        }
        score
    }
}

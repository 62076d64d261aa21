//! What a pod asks of devices, without the names of its claims. Pods with equal needs find devices on the same nodes.

use std::sync::Arc;

use k8s_openapi::api::core::v1::Container;
use k8s_openapi::api::resource::v1::ResourceClaim;
use objects::PodSpec;
use objects::devices::find_allocation;

use super::Devices;
use crate::pod_info::PodInfo;

/// Empty for a pod without devices.
#[derive(Clone, Debug, Default)]
pub(crate) struct Need {
    claims: Vec<Arc<ResourceClaim>>,
    /// The claim for extended resources has a request for each container, so the pod's sums do not say enough.
    extended: Option<Arc<PodSpec>>,
}

impl Need {
    /// `None` if the result depends on more than the requests: a claim is not ready, has its devices, or is about to
    /// get them.
    pub fn of(pod: &PodInfo, devices: &Devices) -> Option<Need> {
        let mut need = Need::default();
        if !devices.are_needed_by(pod) {
            return Some(need);
        }
        for claim in devices.list_claims(pod).ok()? {
            if find_allocation(claim).is_some() || devices.is_pending(claim.meta.uid) {
                return None;
            }
            need.claims.push(claim.api.clone());
        }
        if !pod.terms().requests.effective.scalars.is_empty() {
            need.extended = Some(pod.spec.clone());
        }
        let is_plain = need.claims.is_empty() == pod.device_claims.is_none();
        (is_plain && devices.find_extended_claim(pod.uid).is_none()).then_some(need)
    }

    pub fn is_empty(&self) -> bool {
        self.claims.is_empty() && self.extended.is_none()
    }
}

impl PartialEq for Need {
    fn eq(&self, other: &Need) -> bool {
        let has_same_containers = match (&self.extended, &other.extended) {
            (Some(one), Some(other)) => {
                let init = [one, other].map(|spec| spec.api.init_containers.as_deref().unwrap_or(&[]));
                ask_alike(init[0], init[1]) && ask_alike(&one.api.containers, &other.api.containers)
            }
            (one, other) => one.is_none() && other.is_none(),
        };
        has_same_containers && self.claims.iter().map(|it| &it.spec).eq(other.claims.iter().map(|it| &it.spec))
    }
}

fn ask_alike(ones: &[Container], others: &[Container]) -> bool {
    let others = others.iter().map(|it| (&it.resources, &it.restart_policy));
    ones.iter().map(|it| (&it.resources, &it.restart_policy)).eq(others)
}

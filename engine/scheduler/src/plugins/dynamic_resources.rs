//! DynamicResources: a pod with resource claims needs a node with the claimed devices. No driver offers any.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/plugins/dynamicresources/dynamicresources.go.
//! Left out, with the assumption `field`: ResourceSlices and the allocation of their devices; missing claims and device
//! classes, which upstream reports before it looks at nodes.

use super::unresolvable_unless;
use crate::cache::pod_info::PodInfo;
use crate::profile::Plugin;
use crate::reasons::Reason;
use crate::verdict::Rejection;

/// Applies to pods with resource claims.
pub struct DynamicResources;

impl DynamicResources {
    /// `None` if the pod has no resource claims.
    pub fn pre_filter(pod: &PodInfo) -> Option<Self> {
        let claims = pod.spec.api.resource_claims.as_ref();
        claims.is_some_and(|claims| !claims.is_empty()).then_some(DynamicResources)
    }

    /// No node has the devices.
    pub fn filter(&self) -> Result<(), Rejection> {
        unresolvable_unless(false, Plugin::DynamicResources, Reason::Devices)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use objects::PodSpec;
    use serde_json::json;

    #[test]
    fn only_pods_with_resource_claims_lack_devices() {
        let pod = |spec| {
            let spec = PodSpec::new(serde_json::from_value(spec).expect("a spec"));
            PodInfo::plain("ns", "p", 1, Default::default(), spec)
        };
        assert!(DynamicResources::pre_filter(&pod(json!({"containers": []}))).is_none());
        let claims = json!([{"name": "gpu", "resourceClaimName": "mine"}]);
        let plugin = DynamicResources::pre_filter(&pod(json!({"containers": [], "resourceClaims": claims})));
        assert!(plugin.is_some_and(|plugin| plugin.filter().is_err_and(|why| why.unresolvable)));
    }
}

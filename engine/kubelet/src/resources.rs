//! The CPU and memory of a container, as the runtime is asked for them.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kuberuntime/kuberuntime_manager.go (containerResourcesFromRequirements).

use k8s_openapi::api::core::v1 as api;
use objects::effective;
use objects::quantity::Quantity;

/// CPU in millicores and memory in bytes; 0 for none.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Amounts {
    pub(crate) cpu_request: i64,
    pub(crate) cpu_limit: i64,
    pub(crate) memory_request: i64,
    pub(crate) memory_limit: i64,
}

impl Amounts {
    pub(crate) fn of(pod: &api::PodSpec, container: &api::Container) -> Amounts {
        let request = |name| effective::request(container, name);
        let limit = |name| effective::limit(pod, container, name);
        Amounts {
            cpu_request: request("cpu").or_else(|| limit("cpu")).map_or(0, Quantity::milli),
            cpu_limit: limit("cpu").map_or(0, Quantity::milli),
            memory_request: request("memory").map_or(0, Quantity::value),
            memory_limit: limit("memory").map_or(0, Quantity::value),
        }
    }
}

//! The subresource `resize` of pods: only requests, limits and resize policies change.
//!
//! Models: kubernetes v1.36.2 pkg/registry/core/pod/strategy.go (podResizeStrategy), plugin/pkg/admission/podresize,
//! and LimitRanger's part.

use std::sync::Arc;

use k8s_openapi::api::core::v1 as api;
use objects::pod::sizes::Sizes;
use objects::pod_terms::Resources;
use objects::{Key, Kind, Object, Pod, PodSpec, PodStatus};
use protocol::request::ListOptions;
use protocol::status::Status;

use crate::admission::{self, limit_ranger};
use crate::cache::WatchCache;

/// Drops all other changes. Containers that were added, removed or renamed stay, for validation to refuse them.
pub(super) fn prepare(cache: &WatchCache, new: &mut api::Pod, old: &api::Pod) {
    admission::set_limits(&ranges(cache, old.metadata.namespace.as_deref().unwrap_or_default()), new);
    let wanted = new.spec.take().unwrap_or_default();
    *new = old.clone();
    let spec = new.spec.get_or_insert_default();
    spec.resources = wanted.resources;
    resize(&mut spec.containers, wanted.containers);
    let mut init = spec.init_containers.take().unwrap_or_default();
    resize(&mut init, wanted.init_containers.unwrap_or_default());
    spec.init_containers = Some(init).filter(|init| !init.is_empty());
}

fn resize(containers: &mut Vec<api::Container>, wanted: Vec<api::Container>) {
    if !containers.iter().map(|it| &it.name).eq(wanted.iter().map(|it| &it.name)) {
        *containers = wanted;
        return;
    }
    for (container, wanted) in containers.iter_mut().zip(wanted) {
        (container.resources, container.resize_policy) = (wanted.resources, wanted.resize_policy);
    }
}

fn ranges(cache: &WatchCache, namespace: &str) -> Vec<Arc<Object>> {
    cache.list(Kind::LimitRange, &namespace.into(), &ListOptions::default())
}

/// Checks a valid resize against the limit ranges and the node. The status keeps what the containers have.
pub(super) fn admit(cache: &WatchCache, new: &mut Pod, old: &Pod) -> Result<(), Status> {
    let refused = |why: &str| Err(Status::forbidden(Kind::Pod, &old.meta.name, why));
    for range in ranges(cache, &old.meta.namespace) {
        let Object::LimitRange(range) = &*range else { continue };
        let broken = limit_ranger::check_pod(&new.spec.api, &range.api);
        if !broken.is_empty() {
            return refused(&limit_ranger::together(&broken));
        }
    }
    if let Some(name) = old.node.as_ref().filter(|_| new.spec != old.spec) {
        let Some(node) = cache.get(Kind::Node, &Key::new("", name)).and_then(|node| node.as_node()) else {
            return refused(&format!("node \"{name}\" not found"));
        };
        if let Some(system) = node.meta.labels.get("kubernetes.io/os").filter(|system| &***system != "linux") {
            let why = format!("pod resize is only supported on linux nodes, node {name:?} is {system:?}");
            return Err(refused_by_node(old, "UnsupportedPlatform", &why));
        }

        let has = Resources::of(node.status.allocatable.iter().map(|(name, amount)| (&**name, &**amount)));
        let wants = &new.spec.terms.requests.effective;
        let short = [("cpu", wants.cpu, has.cpu), ("memory", wants.memory, has.memory)].into_iter();
        let short = short.filter(|(_, wants, has)| wants > has);
        let short: Vec<_> =
            short.map(|(name, wants, has)| format!("{name}, requested: {wants}, allocatable: {has}")).collect();
        if !short.is_empty() {
            let why = format!("node didn't have enough allocatable resources: {}", short.join("; "));
            return Err(refused_by_node(old, "NodeCapacity", &why));
        }
    }
    keep_sizes(&mut new.status, &old.spec, &new.spec);
    Ok(())
}

/// The cause tells a client, such as a vertical autoscaler, that the pod has to move.
fn refused_by_node(pod: &Pod, cause: &str, why: &str) -> Status {
    let mut status = Status::forbidden(Kind::Pod, &pod.meta.name, why);
    Arc::make_mut(status.details.get_or_insert_default())["causes"] = serde_json::json!([{"reason": cause}]);
    status
}

/// Lets a status that was made for the spec `was` say the same beside the spec `now`.
pub(super) fn keep_sizes(status: &mut PodStatus, was: &Arc<PodSpec>, now: &PodSpec) {
    if status.sizes.is_none() && !was.has_size_of(now) && !status.containers.is_empty() {
        status.sizes = Some(Arc::new(Sizes::of(was)));
    }
}

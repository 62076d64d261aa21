//! The JSON from which rows of tables are printed. Most objects of a large run are pods, and most of a pod's JSON is in
//! no column of its table: it is left out, because making it would take most of the time.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::core::v1 as api;
use serde_json::Value;
use wavetank_engine::objects::pod::{ContainerStatus, PodSpec, PodStatus};
use wavetank_engine::objects::{Object, ObjectMeta, Pod, Text, json};

/// Conditions that the table of pods depends on, besides those of readiness gates.
const CONDITIONS: [&str; 3] = ["PodScheduled", "Initialized", "Ready"];
/// Limit on the remembered specs.
const SPECS: usize = 1_000;

/// Makes the JSON of objects for their tables.
#[derive(Clone, Debug, Default)]
pub(super) struct Printed {
    /// Reduced specs by the address of the whole one, which is kept so that no other gets its address.
    specs: BTreeMap<usize, [Arc<PodSpec>; 2]>,
}

impl Printed {
    pub fn json(&mut self, object: &Object) -> Value {
        let Some(pod) = object.as_pod() else { return json::to_json(object) };
        let gates = pod.spec.api.readiness_gates.as_ref();
        let shown = |kind: &str| CONDITIONS.contains(&kind) || gates.is_some_and(|gates| !gates.is_empty());
        let status = &pod.status;
        let reduced = Pod {
            meta: ObjectMeta {
                created: pod.meta.created,
                deletion: pod.meta.deletion,
                ..ObjectMeta::named(&pod.meta.namespace, &pod.meta.name)
            },
            spec: self.spec(&pod.spec),
            node: pod.node.clone(),
            token: None,
            status: PodStatus {
                phase: status.phase,
                conditions: status.conditions.iter().filter(|one| shown(&one.kind)).cloned().collect(),
                reason: status.reason.clone(),
                pod_ip: status.pod_ip,
                init_containers: containers(&status.init_containers),
                containers: containers(&status.containers),
                nominated: status.nominated.clone(),
                ..PodStatus::default()
            },
        };
        json::to_json(&Object::Pod(reduced))
    }

    /// A spec with the names of the containers only.
    fn spec(&mut self, spec: &Arc<PodSpec>) -> Arc<PodSpec> {
        if self.specs.len() >= SPECS {
            self.specs.clear();
        }
        let reduced = || {
            let container = |one: &api::Container| api::Container {
                name: one.name.clone(),
                restart_policy: one.restart_policy.clone(),
                ..api::Container::default()
            };
            let api = api::PodSpec {
                containers: spec.api.containers.iter().map(container).collect(),
                init_containers: spec.api.init_containers.as_ref().map(|all| all.iter().map(container).collect()),
                readiness_gates: spec.api.readiness_gates.clone(),
                ..api::PodSpec::default()
            };
            [spec.clone(), PodSpec::new(api)]
        };
        self.specs.entry(Arc::as_ptr(spec) as usize).or_insert_with(reduced)[1].clone()
    }
}

fn containers(statuses: &[ContainerStatus]) -> Arc<[ContainerStatus]> {
    let reduced = |one: &ContainerStatus| ContainerStatus {
        image_id: Text::default(),
        container_id: None,
        user: None,
        ..one.clone()
    };
    statuses.iter().map(reduced).collect()
}

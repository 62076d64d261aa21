//! Conversion of statuses that clients have written or saved. A missing time becomes the start of the cluster.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/api/{core,apps}/v1/types.go.

use std::sync::Arc;

use k8s_openapi::api::apps::v1 as apps;
use k8s_openapi::api::core::v1 as core;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;

use super::{moment_of, quantities};
use crate::node::{NodeImage, NodeStatus};
use crate::workload::{DeploymentStatus, ReplicaSetStatus};
use crate::{Condition, ConditionStatus, ContainerState, ContainerStatus, Name, Phase, PodStatus, Text};
use kernel::{Instant, hash_bytes};

fn text(text: &Option<String>) -> Text {
    text.clone().unwrap_or_default().into()
}

/// A condition of any kind: type, status, time of the last transition, reason and message.
fn condition(
    kind: &str,
    status: &str,
    transition: &Option<Time>,
    reason: &Option<String>,
    message: &Option<String>,
) -> Condition {
    Condition::new(kind.to_owned(), ConditionStatus::parse(status), moment_of(transition).unwrap_or(Instant::START))
        .because(text(reason), text(message))
}

pub fn pod(from: &core::PodStatus) -> PodStatus {
    let address = |text: &Option<String>| text.as_deref().and_then(|text| text.parse().ok());
    let containers =
        |list: &Option<Vec<core::ContainerStatus>>| list.iter().flatten().map(container_status).collect::<Vec<_>>();
    let ephemeral = containers(&from.ephemeral_container_statuses);
    PodStatus {
        phase: match from.phase.as_deref() {
            Some("Running") => Phase::Running,
            Some("Succeeded") => Phase::Succeeded,
            Some("Failed") => Phase::Failed,
            Some("Unknown") => Phase::Unknown,
            _ => Phase::Pending,
        },
        conditions: from
            .conditions
            .iter()
            .flatten()
            .map(|one| {
                let found = condition(&one.type_, &one.status, &one.last_transition_time, &one.reason, &one.message);
                Condition { observed_generation: one.observed_generation.unwrap_or(0), ..found }
            })
            .collect(),
        reason: text(&from.reason),
        message: text(&from.message),
        host_ip: address(&from.host_ip),
        pod_ip: address(&from.pod_ip),
        start_time: moment_of(&from.start_time),
        init_containers: containers(&from.init_container_statuses).into(),
        containers: containers(&from.container_statuses).into(),
        ephemeral_containers: (!ephemeral.is_empty()).then(|| ephemeral.into()),
        observed_generation: from.observed_generation.unwrap_or(0),
        nominated: from.nominated_node_name.as_deref().filter(|name| !name.is_empty()).map(Name::from),
        sizes: None,
    }
}

/// Container ids are numbers here; one of another cluster gets a number of its own.
fn container_id(text: &Option<String>) -> Option<u64> {
    text.as_deref().filter(|text| !text.is_empty()).map(|text| hash_bytes(text.as_bytes()))
}

fn container_status(from: &core::ContainerStatus) -> ContainerStatus {
    let state = |state: &Option<core::ContainerState>| -> Option<ContainerState> {
        let state = state.as_ref()?;
        if let Some(running) = &state.running {
            return Some(ContainerState::Running { started: moment_of(&running.started_at).unwrap_or(Instant::START) });
        }
        if let Some(ended) = &state.terminated {
            let finished = moment_of(&ended.finished_at).unwrap_or(Instant::START);
            return Some(ContainerState::Terminated {
                exit_code: ended.exit_code,
                reason: text(&ended.reason),
                message: text(&ended.message),
                started: moment_of(&ended.started_at).unwrap_or(finished),
                finished,
                container_id: container_id(&ended.container_id).unwrap_or_default(),
            });
        }
        let waiting = state.waiting.as_ref()?;
        Some(ContainerState::Waiting { reason: text(&waiting.reason), message: text(&waiting.message) })
    };
    let waiting = || ContainerState::Waiting { reason: "ContainerCreating".into(), message: Text::default() };
    ContainerStatus {
        name: from.name.as_str().into(),
        image: from.image.as_str().into(),
        image_id: from.image_id.clone().into(),
        container_id: container_id(&from.container_id),
        state: state(&from.state).unwrap_or_else(waiting),
        last: state(&from.last_state),
        ready: from.ready,
        started: from.started.unwrap_or(false),
        restarts: from.restart_count,
        user: from.user.as_ref().and_then(|user| user.linux.clone()).map(Arc::new),
    }
}

pub fn node(from: &core::NodeStatus) -> NodeStatus {
    let internal = from.addresses.iter().flatten().find(|address| address.type_ == "InternalIP");
    let condition = |one: &core::NodeCondition| {
        let found = condition(&one.type_, &one.status, &one.last_transition_time, &one.reason, &one.message);
        Condition { update: moment_of(&one.last_heartbeat_time).unwrap_or(found.transition), ..found }
    };
    let image = |image: &core::ContainerImage| NodeImage {
        names: image.names.iter().flatten().map(|name| Name::from(name.as_str())).collect(),
        size: image.size_bytes.and_then(|size| u64::try_from(size).ok()).unwrap_or(0),
    };
    NodeStatus {
        capacity: quantities(&from.capacity),
        allocatable: quantities(&from.allocatable),
        conditions: from.conditions.iter().flatten().map(condition).collect(),
        internal_ip: internal.and_then(|address| address.address.parse().ok()),
        images: from.images.iter().flatten().map(image).collect(),
        about: None,
    }
}

pub fn deployment(from: &apps::DeploymentStatus) -> DeploymentStatus {
    let number = |number: Option<i32>| number.unwrap_or(0);
    let condition = |one: &apps::DeploymentCondition| {
        let found = condition(&one.type_, &one.status, &one.last_transition_time, &one.reason, &one.message);
        Condition { update: moment_of(&one.last_update_time).unwrap_or(found.transition), ..found }
    };
    DeploymentStatus {
        observed_generation: from.observed_generation.unwrap_or(0),
        replicas: number(from.replicas),
        updated: number(from.updated_replicas),
        ready: number(from.ready_replicas),
        available: number(from.available_replicas),
        unavailable: number(from.unavailable_replicas),
        terminating: from.terminating_replicas,
        conditions: from.conditions.iter().flatten().map(condition).collect(),
        collision_count: from.collision_count,
    }
}

pub fn replica_set(from: &apps::ReplicaSetStatus) -> ReplicaSetStatus {
    let number = |number: Option<i32>| number.unwrap_or(0);
    let condition = |one: &apps::ReplicaSetCondition| {
        condition(&one.type_, &one.status, &one.last_transition_time, &one.reason, &one.message)
    };
    ReplicaSetStatus {
        observed_generation: from.observed_generation.unwrap_or(0),
        replicas: from.replicas,
        fully_labeled: number(from.fully_labeled_replicas),
        ready: number(from.ready_replicas),
        available: number(from.available_replicas),
        terminating: from.terminating_replicas,
        conditions: from.conditions.iter().flatten().map(condition).collect(),
    }
}

/// Whether the namespace is terminating, and its conditions.
pub fn namespace(from: &core::NamespaceStatus) -> (bool, Arc<[Condition]>) {
    let condition = |one: &core::NamespaceCondition| {
        condition(&one.type_, &one.status, &one.last_transition_time, &one.reason, &one.message)
    };
    (from.phase.as_deref() == Some("Terminating"), from.conditions.iter().flatten().map(condition).collect())
}

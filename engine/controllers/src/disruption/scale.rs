//! The number of pods that the controllers of a budget's pods want.
//!
//! Models: kubernetes v1.36.2 pkg/controller/disruption/disruption.go (getExpectedScale and its finders). Built-in
//! kinds are read from the caches, custom ones through the scale client.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ReplicationController;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;

use crate::caches::Caches;
use crate::scale::{Target, Workload};
use objects::selector::Selector;
use objects::{Key, Kind, Name, OwnerReference, Pod, Text, Uid};
use protocol::assumption::object_name;
use protocol::client::routine::{Effect, Routine, Step};
use protocol::request::Subresource;
use protocol::setup::Setup;
use protocol::status::Status;

/// The controllers of a budget's pods.
#[derive(Clone, Debug, Default)]
pub(super) struct Owners {
    all: Vec<Owner>,
    /// Whether a pod has no controller.
    pub(super) unmanaged: bool,
}

#[derive(Clone, Debug)]
struct Owner {
    reference: OwnerReference,
    /// Its first pod.
    pod: Name,
    target: Target,
    cached: Option<Size>,
}

/// The workload that decides the number of pods, such as the Deployment of a ReplicaSet, and its replicas.
type Size = (Uid, i32);

/// Why the number of pods is not known.
pub(super) enum ScaleError {
    UnknownKind(OwnerReference),
    /// The name of a resource without a scale.
    NoScale(String),
    /// The name of a pod whose controller does not exist.
    NoController(Name),
    Request(Text),
}

impl Owners {
    pub(super) fn of(pods: &[&Pod], caches: &Caches, setup: &Setup) -> Self {
        let mut owners = Owners::default();
        let mut known = BTreeSet::new();
        for pod in pods {
            match pod.meta.controller() {
                None => owners.unmanaged = true,
                Some(owner) if known.insert(owner.uid) => owners.all.push(Owner::of(pod, owner, caches, setup)),
                Some(_) => {}
            }
        }
        owners
    }

    /// The sum of their scales.
    pub(super) fn expected(&self, budget: &Key, routine: &mut Routine<'_>) -> Step<Result<i32, ScaleError>> {
        let mut sizes = BTreeMap::new();
        for owner in &self.all {
            match owner.size(budget, routine)? {
                Ok((uid, replicas)) => sizes.insert(uid, replicas),
                Err(error) => return Ok(Err(error)),
            };
        }
        Ok(Ok(sizes.into_values().fold(0, i32::saturating_add)))
    }
}

impl Owner {
    fn of(pod: &Pod, reference: &OwnerReference, caches: &Caches, setup: &Setup) -> Self {
        let key = Key { namespace: pod.meta.namespace.clone(), name: reference.name.clone() };
        Owner {
            reference: reference.clone(),
            pod: pod.meta.name.clone(),
            target: Target::find(&reference.api_version, &reference.kind, key, caches, setup),
            cached: cached(reference, &pod.meta.namespace, caches),
        }
    }

    fn size(&self, budget: &Key, routine: &mut Routine<'_>) -> Step<Result<Size, ScaleError>> {
        if let Some(size) = self.cached {
            return Ok(Ok(size));
        }

        Ok(match &self.target {
            Target::Served(workload) if workload.is_custom() => self.read(workload, routine)?,
            Target::Served(workload) if Subresource::Scale.of(workload.kind) => {
                Err(ScaleError::NoController(self.pod.clone()))
            }
            Target::Served(workload) => Err(ScaleError::NoScale(workload.kind.qualified())),
            Target::Unsaved(unsaved) => {
                let assumption = || unsaved.assumed_by(object_name(Kind::PodDisruptionBudget, budget));
                routine.ask(|| Effect::Assume(Box::new(assumption())));

                let size = unsaved.replicas.map(|replicas| (self.reference.uid, replicas));
                size.ok_or_else(|| ScaleError::NoScale(unsaved.name.clone()))
            }
            Target::UnknownKind => Err(ScaleError::UnknownKind(self.reference.clone())),
        })
    }

    fn read(&self, workload: &Workload, routine: &mut Routine<'_>) -> Step<Result<Size, ScaleError>> {
        let uid = self.reference.uid;
        Ok(match workload.scale(routine)? {
            Ok(scale) if scale.uid() == Some(uid) => Ok((uid, scale.replicas)),
            Err(status) if status == Status::no_such_path() => Err(ScaleError::NoScale(workload.kind.qualified())),
            Err(status) if !status.is_not_found() => Err(ScaleError::Request(status.message)),
            _ => Err(ScaleError::NoController(self.pod.clone())),
        })
    }
}

/// The size of a built-in controller.
fn cached(owner: &OwnerReference, namespace: &Name, caches: &Caches) -> Option<Size> {
    if let Some(set) = caches.owning_replica_set(namespace, owner) {
        let deployment = set.meta.controller().and_then(|above| caches.owning_deployment(namespace, above));
        return Some(deployment.map_or((set.meta.uid, set.spec.replicas), |it| (it.meta.uid, it.spec.replicas)));
    }

    let replicas = match caches.owning::<StatefulSet>(namespace, owner) {
        Some(set) => set.api.spec.as_ref().and_then(|spec| spec.replicas).unwrap_or(1),
        None => caches.owning::<ReplicationController>(namespace, owner)?.compiled.replicas,
    };
    Some((owner.uid, replicas))
}

impl fmt::Display for ScaleError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ScaleError::UnknownKind(owner) => {
                write!(f, "no matches for kind \"{}\" in version \"{}\"", owner.kind, owner.api_version)
            }
            ScaleError::NoScale(resource) => write!(f, "{resource} does not implement the scale subresource"),
            ScaleError::NoController(pod) => write!(f, "found no controllers for pod \"{pod}\""),
            ScaleError::Request(message) => f.write_str(message),
        }
    }
}

/// A label selector in the format of Go's `%v`.
pub(crate) fn go_selector(selector: Option<&LabelSelector>, compiled: &Selector) -> String {
    let Some(selector) = selector else { return "nil".to_owned() };
    if selector.match_expressions.as_ref().is_some_and(|all| !all.is_empty()) {
        return compiled.to_string();
    }
    let labels = selector.match_labels.iter().flatten();
    let labels: Vec<String> = labels.map(|(key, value)| format!("{key}: {value},")).collect();
    format!(
        "&LabelSelector{{MatchLabels:map[string]string{{{}}},MatchExpressions:[]LabelSelectorRequirement{{}},}}",
        labels.join("")
    )
}

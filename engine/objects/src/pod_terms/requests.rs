//! The [effective](crate::effective) requests of a pod as the scheduler's integers, and its QoS class.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/types.go (calculateResource), pkg/apis/core/v1/helper/qos/qos.go
//! (ComputePodQOS).

use std::sync::Arc;

use k8s_openapi::api::core::v1 as api;

pub use crate::effective::is_sidecar;
use crate::effective::{Amounts, Side, add, peak};
use crate::meta::Name;
use crate::quantity::{Format, Quantity};

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Resources {
    /// [millicores]
    pub cpu: i64,
    /// [bytes]
    pub memory: i64,
    /// [bytes]
    pub ephemeral: i64,
    /// Extended resources and huge pages, ordered by name, without zeros. [units of the resource]
    pub scalars: Arc<[(Name, i64)]>,
}

/// CPU and memory as counted for scoring.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct CpuMemory {
    /// [millicores]
    pub cpu: i64,
    /// [bytes]
    pub memory: i64,
}

/// Quality of service class: the order of eviction under memory pressure.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum QosClass {
    /// Every container has equal requests and limits of CPU and memory.
    Guaranteed,
    /// Some container has a request or a limit.
    Burstable,
    /// No container has a request or a limit.
    BestEffort,
}

/// The three sums that the scheduler uses.
#[derive(Clone, PartialEq, Debug)]
pub struct PodRequests {
    /// Compared with the free resources of a node.
    pub effective: Resources,
    /// As `effective`, with a default for each container without a request. Summed up over a node's pods.
    pub nonzero: CpuMemory,
    /// As `nonzero`, without pod-level requests. LeastAllocated adds this for the incoming pod.
    pub scored: CpuMemory,
}

/// What counts for a container without a request; Kubernetes: DefaultMilliCPURequest and DefaultMemoryRequest.
const DEFAULTS: [(&str, Quantity); 2] =
    [("cpu", Quantity::from_milli(100)), ("memory", Quantity::from_value(200 << 20, Format::BinarySi))];

impl Resources {
    /// The amounts of a list of names and quantities. Unknown resources and invalid quantities are skipped.
    pub fn of<'a>(list: impl IntoIterator<Item = (&'a str, &'a str)>) -> Resources {
        let parsed = list.into_iter().filter_map(|(name, quantity)| Some((name, Quantity::parse(quantity).ok()?)));
        Resources::rounded(&parsed.collect())
    }

    pub fn scalar(&self, name: &str) -> i64 {
        self.scalars.iter().find(|(other, _)| **other == *name).map_or(0, |(_, amount)| *amount)
    }

    fn rounded(amounts: &Amounts<'_>) -> Resources {
        let value = |name: &str| quantity(amounts, name).value();
        let scalars = amounts.keys().filter(|name| is_scalar(name)).map(|name| (Name::from(*name), value(name)));
        Resources {
            cpu: quantity(amounts, "cpu").milli(),
            memory: value("memory"),
            ephemeral: value("ephemeral-storage"),
            scalars: scalars.filter(|(_, amount)| *amount != 0).collect(),
        }
    }
}

impl CpuMemory {
    fn rounded(amounts: &Amounts<'_>) -> CpuMemory {
        CpuMemory { cpu: quantity(amounts, "cpu").milli(), memory: quantity(amounts, "memory").value() }
    }
}

impl PodRequests {
    pub fn of(spec: &api::PodSpec) -> PodRequests {
        let plain = Side::Requests.of_pod(spec);
        let pod_level = Side::Requests.at_pod_level(spec);

        // With pod-level requests, defaults apply only to resources that those do not name.
        let missing: Vec<_> =
            DEFAULTS.into_iter().filter(|(name, _)| pod_level.is_empty() || !plain.contains_key(name)).collect();
        let mut nonzero = with_defaults(spec, &missing);
        nonzero.extend(pod_level);

        PodRequests {
            effective: Resources::rounded(&plain),
            nonzero: CpuMemory::rounded(&Side::Requests.with_overhead(nonzero, spec)),
            scored: CpuMemory::rounded(&Side::Requests.with_overhead(with_defaults(spec, &DEFAULTS), spec)),
        }
    }
}

impl QosClass {
    pub fn of(spec: &api::PodSpec) -> QosClass {
        let mut sums = QosSums { guaranteed: true, ..QosSums::default() };
        // As upstream, even an empty `spec.resources` hides those of the containers.
        if spec.resources.is_some() {
            sums.add(Side::Requests.at_pod_level(spec), Side::Limits.at_pod_level(spec));
        } else {
            for container in spec.containers.iter().chain(spec.init_containers.iter().flatten()) {
                sums.add(Side::Requests.of_container(container), Side::Limits.of_container(container));
            }
        }
        sums.class()
    }

    pub fn name(self) -> &'static str {
        match self {
            QosClass::Guaranteed => "Guaranteed",
            QosClass::Burstable => "Burstable",
            QosClass::BestEffort => "BestEffort",
        }
    }
}

/// Whether the scheduler counts a resource by name.
pub fn is_scalar(name: &str) -> bool {
    name.contains('/') || name.starts_with("hugepages-") || name.starts_with("attachable-volumes-")
}

/// The requests of all containers, with defaults for those without their own.
fn with_defaults<'a>(spec: &'a api::PodSpec, defaults: &[(&'a str, Quantity)]) -> Amounts<'a> {
    peak(spec, |container| {
        let mut own = Side::Requests.of_container(container);
        for (name, amount) in defaults {
            own.entry(name).or_insert(*amount);
        }
        own
    })
}

fn quantity(amounts: &Amounts<'_>, name: &str) -> Quantity {
    amounts.get(name).copied().unwrap_or_default()
}

#[derive(Default)]
struct QosSums<'a> {
    requests: Amounts<'a>,
    limits: Amounts<'a>,
    guaranteed: bool,
}

impl<'a> QosSums<'a> {
    fn add(&mut self, mut requests: Amounts<'a>, mut limits: Amounts<'a>) {
        for amounts in [&mut requests, &mut limits] {
            amounts.retain(|name, amount| matches!(*name, "cpu" | "memory") && *amount > Quantity::ZERO);
        }
        self.guaranteed &= limits.len() == 2;
        add(&mut self.requests, &requests);
        add(&mut self.limits, &limits);
    }

    fn class(&self) -> QosClass {
        if self.requests.is_empty() && self.limits.is_empty() {
            QosClass::BestEffort
        } else if self.guaranteed && self.requests == self.limits {
            QosClass::Guaranteed
        } else {
            QosClass::Burstable
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn spec(value: Value) -> api::PodSpec {
        serde_json::from_value(value).expect("a pod spec")
    }

    fn container(requests: Value) -> Value {
        json!({"name": "c", "resources": {"requests": requests}})
    }

    const MIB: i64 = 1 << 20;

    #[test]
    fn sidecars_run_beside_what_comes_after_them() {
        let mut sidecar = container(json!({"cpu": "100m"}));
        sidecar["restartPolicy"] = json!("Always");
        let pod = spec(json!({
            "initContainers": [container(json!({"cpu": "650m"})), sidecar, container(json!({"cpu": "600m"}))],
            "containers": [container(json!({"cpu": "200m"})), container(json!({"cpu": "300m"}))],
            "overhead": {"cpu": "7m"},
        }));
        assert_eq!(PodRequests::of(&pod).effective.cpu, 707);
    }

    #[test]
    fn containers_without_a_request_count_a_little_in_scoring_only() {
        let pod = spec(json!({"containers": [container(json!({"cpu": "0"})), container(json!({"memory": "1Gi"}))]}));
        let requests = PodRequests::of(&pod);
        assert_eq!((requests.effective.cpu, requests.effective.memory), (0, 1024 * MIB));
        assert_eq!(requests.nonzero, CpuMemory { cpu: 100, memory: 1224 * MIB });
    }

    #[test]
    fn requests_of_the_pod_replace_those_of_its_containers_but_not_in_the_score() {
        let pod = spec(json!({
            "containers": [container(json!({"cpu": "100m", "example.com/gpu": "2"})), container(json!({}))],
            "resources": {"requests": {"cpu": "1"}},
        }));
        let requests = PodRequests::of(&pod);
        assert_eq!((requests.effective.cpu, requests.effective.scalar("example.com/gpu")), (1_000, 2));
        assert_eq!(requests.nonzero, CpuMemory { cpu: 1_000, memory: 400 * MIB });
        assert_eq!(requests.scored, CpuMemory { cpu: 200, memory: 400 * MIB });
    }

    #[test]
    fn fractions_are_summed_before_they_are_rounded() {
        let half = container(json!({"cpu": "500u", "memory": "500m"}));
        let requests = PodRequests::of(&spec(json!({"containers": [half, half]})));
        assert_eq!((requests.effective.cpu, requests.effective.memory), (1, 1));
    }

    #[test]
    fn the_class_depends_on_requests_and_limits_of_every_container() {
        let class = |containers: Value| QosClass::of(&spec(json!({"containers": containers})));
        let full = json!({"cpu": "1", "memory": "1Gi"});
        let with = |requests: &Value, limits: &Value| {
            let resources = json!({"requests": requests, "limits": limits});
            json!({"name": "c", "resources": resources})
        };
        let none = json!({});
        assert_eq!(class(json!([with(&full, &full)])), QosClass::Guaranteed);
        assert_eq!(class(json!([with(&full, &full), with(&none, &none)])), QosClass::Burstable);
        assert_eq!(class(json!([with(&json!({"cpu": "1"}), &full)])), QosClass::Burstable);
        assert_eq!(class(json!([with(&none, &none)])), QosClass::BestEffort);
        assert_eq!(class(json!([with(&json!({"cpu": "0"}), &none)])), QosClass::BestEffort);
        let whole = json!({"containers": [with(&none, &none)], "resources": {"requests": full, "limits": full}});
        assert_eq!(QosClass::of(&spec(whole)), QosClass::Guaranteed);
    }
}

//! Evaluates one metric of the spec: the number of replicas it proposes, or why it has none.
//!
//! Models: kubernetes v1.36.2 pkg/controller/podautoscaler/horizontal.go (computeReplicasForMetric and
//! computeStatusFor…), pkg/controller/podautoscaler/metrics/client.go.

use std::sync::Arc;

use k8s_openapi::api::autoscaling::v2::{
    ContainerResourceMetricStatus, MetricSpec, MetricStatus, MetricTarget, MetricValueStatus, ResourceMetricStatus,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity as ApiQuantity;

use super::replicas::{Pod, PodMetric, PodMetrics, Question, Tolerances, request};
use super::sync::Sync;
use crate::scale::Scale;
use kernel::Instant;
use objects::event::EventType;
use objects::quantity::Quantity;
use objects::selector::Selector;
use protocol::client::connection::Call;
use protocol::client::routine::{Routine, Step};
use protocol::metrics::PodUsage;
use protocol::request::Answer;

/// The proposal of a metric.
#[derive(Clone, Debug)]
pub(super) struct Proposal {
    pub(super) replicas: i32,
    /// The metric's name in events.
    pub(super) name: String,
    pub(super) status: MetricStatus,
    /// The measured value, as text.
    pub(super) measured: String,
    /// End of the oldest measurement window.
    pub(super) sampled: Option<Instant>,
}

/// Why a metric has no proposal: the error, and the reason and message of the condition.
#[derive(Clone, Debug)]
pub(super) struct Failure {
    pub(super) error: String,
    pub(super) condition: (&'static str, String),
}

/// The metric to query: reason of the failure event, resource, container if it is limited to one.
struct Source<'s> {
    reason: &'static str,
    resource: &'s str,
    container: Option<&'s str>,
    target: &'s MetricTarget,
}

impl Sync<'_> {
    /// Evaluates a metric. `custom` is its value, if an adapter has one.
    pub(super) fn metric(
        &mut self,
        spec: &MetricSpec,
        custom: Option<i64>,
        scale: &Scale,
        selector: &Selector,
        routine: &mut Routine<'_>,
    ) -> Step<Result<Proposal, Failure>> {
        let current = scale.replicas;
        if let Some(resource) = spec.resource.as_ref().filter(|_| spec.type_ == "Resource") {
            let name = &*resource.name;
            let target = &resource.target;
            let source = Source { reason: "FailedGetResourceMetric", resource: name, container: None, target };
            return Ok(self.resource(&source, current, selector, routine)?.map_err(|error| {
                self.failure(
                    source.reason,
                    error,
                    |error| format!("failed to get {name} resource metric value: {error}"),
                    routine,
                )
            }));
        }
        if let Some(resource) = spec.container_resource.as_ref().filter(|_| spec.type_ == "ContainerResource") {
            let name = &*resource.name;
            let target = &resource.target;
            let container = Some(&*resource.container);
            let source = Source { reason: "FailedGetContainerResourceMetric", resource: name, container, target };
            return Ok(self.resource(&source, current, selector, routine)?.map_err(|error| {
                self.failure(
                    source.reason,
                    error,
                    |error| format!("failed to get {name} container metric value: {error}"),
                    routine,
                )
            }));
        }
        Ok(match (&*spec.type_, &spec.pods, &spec.object, &spec.external) {
            ("Pods", Some(pods), _, _) => self.pods_metric(pods, custom, current, routine),
            ("Object", _, Some(object), _) => self.object_metric(object, custom, scale, routine),
            ("External", _, _, Some(external)) => self.external_metric(external, custom, scale, routine),
            (kind, ..) => {
                let error = format!("unknown metric source type \"{kind}\"");
                Err(self.failure("InvalidMetricSourceType", error, str::to_owned, routine))
            }
        })
    }

    /// Records the failure as an event, and returns it with the text for the condition.
    pub(super) fn failure(
        &self,
        reason: &'static str,
        error: String,
        wrap: impl Fn(&str) -> String,
        routine: &mut Routine<'_>,
    ) -> Failure {
        routine.event(&self.inputs.about, EventType::Warning, reason, || error.clone());
        let message = format!("the HPA was unable to compute the replica count: {error}");
        Failure { error: wrap(&error), condition: (reason, message) }
    }

    fn resource(
        &mut self,
        source: &Source<'_>,
        current: i32,
        selector: &Selector,
        routine: &mut Routine<'_>,
    ) -> Step<Result<Proposal, String>> {
        let Source { resource, target, .. } = source;
        let (average, what) = match (target.average_value.as_ref(), target.average_utilization) {
            (Some(_), _) => (true, "usage"),
            (None, Some(_)) => (false, "utilization"),
            (None, None) => {
                let neither = "neither an average utilization target nor an average value (usage) target was set";
                return Ok(Err(format!("invalid resource metric source: {neither}")));
            }
        };
        let namespace = &self.inputs.hpa.meta.namespace;
        let usages = match routine.call(|| Call::pod_metrics(namespace, selector.clone()))? {
            Ok(Answer::Usage(pods)) => Ok(pods),
            Ok(_) => Ok([].into()),
            Err(status) => {
                self.would_repeat &= status.code == 404;
                Err(format!("unable to fetch metrics from resource metrics API: {}", status.message))
            }
        };
        let usages = usages.and_then(|usages| match usages.is_empty() {
            true => Err("no metrics returned from resource metrics API".to_owned()),
            false => Ok(usages),
        });
        let now = routine.now();
        let proposal = usages
            .as_deref()
            .map_err(String::clone)
            .and_then(|usages| metrics(usages, source, namespace))
            .map_err(|error| format!("unable to get metrics for resource {resource}: {error}"))
            .and_then(|metrics| {
                let pods: Vec<Pod<'_>> = self.pods(resource, source.container).collect();
                let tolerances = self.tolerances();
                let question = Question { now, resource, current, pods: &pods, metrics: &metrics, tolerances };
                let sampled = metrics.values().map(|metric| metric.at).min();
                let of = format!("{} of {} pods measured", metrics.len(), pods.len());
                if average {
                    let goal = target.average_value.as_ref().and_then(|goal| Quantity::parse(&goal.0).ok());
                    let found = question.average_value(goal.map_or(0, Quantity::milli), &self.inputs.flags)?;
                    let goal = goal.map_or_else(String::new, Quantity::canonical);
                    let measured = format!("{resource} {} of {goal}, {of}", milli(found.average));
                    let value =
                        MetricValueStatus { average_value: Some(quantity(found.average)), ..Default::default() };
                    let name = format!("{resource} resource");
                    let status = source.status(value);
                    return Ok(Proposal { replicas: found.replicas, name, status, measured, sampled });
                }
                let goal = target.average_utilization.unwrap_or_default();
                let found = question.resource_utilization(goal, &self.inputs.flags)?;
                let measured = format!("{resource} {}% of {goal}%, {of}", found.percent);
                let value = MetricValueStatus {
                    average_utilization: Some(found.percent),
                    average_value: Some(quantity(found.average)),
                    ..Default::default()
                };
                let name = format!("{resource} resource utilization (percentage of request)");
                Ok(Proposal { replicas: found.replicas, name, status: source.status(value), measured, sampled })
            });
        Ok(proposal.map_err(|error| format!("failed to get {resource} {what}: {error}")))
    }

    /// The pods as input of the calculation.
    pub(super) fn pods<'s>(&'s self, resource: &'s str, container: Option<&'s str>) -> impl Iterator<Item = Pod<'s>> {
        // The pods of a template share their spec.
        let mut last: Option<(&Arc<_>, _)> = None;
        self.selected().map(move |pod| {
            let known = last.filter(|(spec, _)| Arc::ptr_eq(spec, &pod.spec)).map(|(_, request)| request);
            let request = known.unwrap_or_else(|| request(&pod.spec.api, resource, container));
            last = Some((&pod.spec, request));
            Pod { name: &pod.name, stage: pod.stage, started: pod.started, ready: pod.ready, request }
        })
    }

    pub(super) fn tolerances(&self) -> Tolerances {
        let behavior = self.inputs.hpa.api.spec.behavior.as_ref();
        let read = |quantity: &ApiQuantity| Some(Quantity::parse(&quantity.0).ok()?.milli() as f64 / 1_000.0);
        let of = |rules: Option<&k8s_openapi::api::autoscaling::v2::HPAScalingRules>, default: f64| {
            rules.and_then(|rules| rules.tolerance.as_ref()).and_then(read).unwrap_or(default)
        };
        Tolerances {
            scale_down: of(behavior.and_then(|behavior| behavior.scale_down.as_ref()), self.inputs.flags.tolerance),
            scale_up: of(behavior.and_then(|behavior| behavior.scale_up.as_ref()), self.inputs.flags.tolerance),
        }
    }
}

impl Source<'_> {
    fn status(&self, current: MetricValueStatus) -> MetricStatus {
        let name = self.resource.to_owned();
        match self.container {
            None => MetricStatus {
                type_: "Resource".to_owned(),
                resource: Some(ResourceMetricStatus { name, current }),
                ..Default::default()
            },
            Some(container) => MetricStatus {
                type_: "ContainerResource".to_owned(),
                container_resource: Some(ContainerResourceMetricStatus {
                    container: container.to_owned(),
                    name,
                    current,
                }),
                ..Default::default()
            },
        }
    }
}

/// Usage by pod: the sum over its containers, or that of one container.
fn metrics<'u>(usages: &'u [PodUsage], source: &Source<'_>, namespace: &str) -> Result<PodMetrics<'u>, String> {
    let mut metrics = Vec::with_capacity(usages.len());
    for usage in usages {
        let amount = |(_, cpu, memory): &(String, i64, i64)| if source.resource == "cpu" { *cpu } else { *memory };
        let value = match source.container {
            None if !matches!(source.resource, "cpu" | "memory") => continue,
            None => usage.containers.iter().map(amount).fold(0, i64::saturating_add),
            Some(wanted) => {
                let found = usage.containers.iter().find(|(name, ..)| name == wanted);
                let missing =
                    || format!("container {wanted} not present in metrics for pod {namespace}/{}", usage.name);
                let found = found.ok_or_else(missing)?;
                if !matches!(source.resource, "cpu" | "memory") {
                    continue;
                }
                amount(found)
            }
        };
        metrics.push((usage.name.as_str(), PodMetric { value, at: usage.at, window: usage.window }));
    }
    Ok(metrics.into_iter().collect())
}

/// The format of Go's `NewMilliQuantity` in `DecimalSI`.
pub(super) fn quantity(milli: i64) -> ApiQuantity {
    ApiQuantity(self::milli(milli))
}

pub(super) fn milli(milli: i64) -> String {
    Quantity::from_milli(milli).canonical()
}

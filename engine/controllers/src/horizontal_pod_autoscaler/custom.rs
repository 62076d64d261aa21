//! Evaluates the metrics that come from an adapter: Pods, Object and External.
//!
//! A metric without a value fails as in a cluster without an adapter.
//!
//! Models: kubernetes v1.36.2 pkg/controller/podautoscaler/horizontal.go (computeStatusForPodsMetric,
//! computeStatusForObjectMetric, computeStatusForExternalMetric), replica_calculator.go.

use k8s_openapi::api::autoscaling::v2::{
    ExternalMetricSource, ExternalMetricStatus, MetricIdentifier, MetricStatus, MetricValueStatus, ObjectMetricSource,
    ObjectMetricStatus, PodsMetricSource, PodsMetricStatus,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity as ApiQuantity;

use super::metrics::{Failure, Proposal, milli, quantity};
use super::replicas::{Pod, PodMetric, PodMetrics, Question, Stage, Total};
use super::sync::Sync;
use super::targets::Member;
use crate::disruption::scale::go_selector;
use crate::scale::Scale;
use kernel::Duration;
use objects::quantity::Quantity;
use objects::selector::Selector;
use protocol::client::routine::Routine;

const CUSTOM: &str = "custom.metrics.k8s.io";
const EXTERNAL: &str = "external.metrics.k8s.io";
const UNAVAILABLE: &str = "the server is currently unable to handle the request";

/// The target of an Object or External metric. [1/1000 of its unit]
#[derive(Clone, Copy)]
enum Goal {
    Value(i64),
    Average(i64),
}

/// The proposed number of replicas, the value for the status, and the same as text.
type Found = (i32, MetricValueStatus, String);

impl Sync<'_> {
    /// Whether the adapter for a group has an APIService that is not available.
    fn is_unavailable(&self, group: &str) -> bool {
        self.inputs.unavailable.iter().any(|api| api.split('/').next() == Some(group))
    }

    /// The value of a custom metric, or why there is none.
    fn custom_value(&self, value: Option<i64>) -> Result<i64, String> {
        let error = match value {
            _ if self.is_unavailable(CUSTOM) => UNAVAILABLE,
            Some(value) => return Ok(value),
            None => "no custom metrics API (custom.metrics.k8s.io) registered",
        };
        Err(format!("unable to fetch metrics from custom metrics API: {error}"))
    }

    /// `total` is shared by the ready pods; the others have no value.
    pub(super) fn pods_metric(
        &self,
        source: &PodsMetricSource,
        total: Option<i64>,
        current: i32,
        routine: &mut Routine<'_>,
    ) -> Result<Proposal, Failure> {
        let name = &source.metric.name;
        let now = routine.now();
        let goal = amount(&source.target.average_value).unwrap_or(0);
        let calculate = || {
            let total = self.custom_value(total).map_err(|error| format!("unable to get metric {name}: {error}"))?;
            let ready: Vec<&str> =
                self.ready_pods().filter(|pod| pod.stage != Stage::Leaving).map(|pod| &*pod.name).collect();
            if ready.is_empty() {
                return Err(format!("unable to get metric {name}: no metrics returned from custom metrics API"));
            }
            let share = PodMetric { value: total / ready.len() as i64, at: now, window: Duration::ZERO };
            let metrics: PodMetrics<'_> = ready.into_iter().map(|pod| (pod, share)).collect();
            let pods: Vec<Pod<'_>> = self.pods("", None).collect();
            let tolerances = self.tolerances();
            Question { now, resource: "", current, pods: &pods, metrics: &metrics, tolerances }
                .average_value(goal, &self.inputs.flags)
        };
        let wrap = |error: &str| format!("failed to get pods metric value: {error}");
        let found = calculate().map_err(|error| self.failure("FailedGetPodsMetric", error, wrap, routine))?;
        let current = MetricValueStatus { average_value: Some(quantity(found.average)), ..Default::default() };
        let pods = Some(PodsMetricStatus { current, metric: source.metric.clone() });
        Ok(Proposal {
            replicas: found.replicas,
            name: format!("pods metric {name}"),
            status: MetricStatus { type_: "Pods".to_owned(), pods, ..Default::default() },
            measured: format!("{name} {} of {} per pod", milli(found.average), milli(goal)),
            sampled: None,
        })
    }

    pub(super) fn object_metric(
        &self,
        source: &ObjectMetricSource,
        value: Option<i64>,
        scale: &Scale,
        routine: &mut Routine<'_>,
    ) -> Result<Proposal, Failure> {
        let ObjectMetricSource { described_object: about, metric, target } = source;
        let name = &metric.name;
        let namespace = &self.inputs.hpa.meta.namespace;
        let goal = match &*target.type_ {
            "Value" => amount(&target.value).map(Goal::Value),
            "AverageValue" => amount(&target.average_value).map(Goal::Average),
            _ => None,
        };
        let unread =
            |error| format!("unable to get metric {name}: {} on {namespace} {}/{error}", about.kind, about.name);
        let is_average = matches!(goal, Some(Goal::Average(_)));
        let wrap = |error: &str| match is_average {
            true => format!("failed to get object metric value: failed to get {name} object metric: {error}"),
            false => format!("failed to get object metric value: {error}"),
        };
        let (replicas, current, measured) = goal
            .ok_or_else(|| no_goal("object"))
            .and_then(|goal| self.total(name, self.custom_value(value).map_err(unread)?, goal, scale))
            .map_err(|error| self.failure("FailedGetObjectMetric", error, wrap, routine))?;
        let object = Some(ObjectMetricStatus { current, described_object: about.clone(), metric: metric.clone() });
        // Upstream calls an Object metric with an average as its target external.
        let name = if is_average { external_name(metric) } else { format!("{} metric {name}", about.kind) };
        let status = MetricStatus { type_: "Object".to_owned(), object, ..Default::default() };
        Ok(Proposal { replicas, name, status, measured, sampled: None })
    }

    pub(super) fn external_metric(
        &self,
        source: &ExternalMetricSource,
        value: Option<i64>,
        scale: &Scale,
        routine: &mut Routine<'_>,
    ) -> Result<Proposal, Failure> {
        let ExternalMetricSource { metric, target } = source;
        let name = &metric.name;
        let namespace = &self.inputs.hpa.meta.namespace;
        let goal = amount(&target.average_value).map(Goal::Average).or_else(|| amount(&target.value).map(Goal::Value));
        let (value, error) = match self.is_unavailable(EXTERNAL) {
            true => (None, UNAVAILABLE),
            false => (value, "the server could not find the requested resource"),
        };
        let unread = || {
            format!(
                "unable to get external metric {namespace}/{name}/{}: unable to fetch metrics from external metrics API: \
                 {error} (get {name}.{EXTERNAL})",
                selector_text(metric)
            )
        };
        let wrap = |error: &str| {
            let inner = match goal {
                Some(Goal::Average(_)) => format!("failed to get {name} external metric: "),
                Some(Goal::Value(_)) => format!("failed to get external metric {name}: "),
                None => String::new(),
            };
            format!("failed to get {name} external metric value: {inner}{error}")
        };
        let (replicas, current, measured) = goal
            .ok_or_else(|| no_goal("external"))
            .and_then(|goal| self.total(name, value.ok_or_else(unread)?, goal, scale))
            .map_err(|error| self.failure("FailedGetExternalMetric", error, wrap, routine))?;
        let external = Some(ExternalMetricStatus { current, metric: metric.clone() });
        let status = MetricStatus { type_: "External".to_owned(), external, ..Default::default() };
        Ok(Proposal { replicas, name: external_name(metric), status, measured, sampled: None })
    }

    fn total(&self, name: &str, value: i64, goal: Goal, scale: &Scale) -> Result<Found, String> {
        let total = Total { value, tolerances: self.tolerances() };
        match goal {
            Goal::Value(goal) => {
                let ready = self.selected().next().map(|_| self.ready_pods().count());
                let current = MetricValueStatus { value: Some(quantity(value)), ..Default::default() };
                let measured = format!("{name} {} of {}", milli(value), milli(goal));
                Ok((total.for_value(goal, scale.replicas, ready)?, current, measured))
            }
            Goal::Average(goal) => {
                let found = total.for_average(goal, scale.existing());
                let current = MetricValueStatus { average_value: Some(quantity(found.average)), ..Default::default() };
                Ok((found.replicas, current, format!("{name} {} of {} per pod", milli(found.average), milli(goal))))
            }
        }
    }

    fn ready_pods(&self) -> impl Iterator<Item = &Member> {
        self.selected().filter(|pod| pod.is_running_and_ready)
    }
}

fn amount(quantity: &Option<ApiQuantity>) -> Option<i64> {
    Some(Quantity::parse(&quantity.as_ref()?.0).ok()?.milli())
}

fn no_goal(source: &str) -> String {
    format!("invalid {source} metric source: neither a value target nor an average value target was set")
}

fn external_name(metric: &MetricIdentifier) -> String {
    format!("external metric {}({})", metric.name, selector_text(metric))
}

fn selector_text(metric: &MetricIdentifier) -> String {
    let labels = metric.selector.as_ref();
    go_selector(labels, &Selector::from_api(labels).unwrap_or(Selector::nothing()))
}

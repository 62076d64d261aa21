//! Computes the number of replicas from the measured usage.
//!
//! Pods are grouped into those that count, unready ones (their usage is not representative yet), those without
//! measurements, and those that are terminating. The ratio of usage to target scales the number of pods that count. If
//! pods were left out, conservative values are assumed for them and the ratio is computed again.
//!
//! Models: kubernetes v1.36.2 pkg/controller/podautoscaler/replica_calculator.go,
//! pkg/controller/podautoscaler/metrics/utilization.go.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::PodSpec;
use kernel::{Duration, Instant};
use objects::effective::{self, Side, is_sidecar};
use protocol::flags::AutoscalerFlags;

/// The error is the message of the autoscaler's condition.
type Computed<T> = Result<T, String>;

/// A pod as input of the calculation.
#[derive(Clone, PartialEq, Debug)]
pub struct Pod<'a> {
    pub name: &'a str,
    pub stage: Stage,
    /// `status.startTime`.
    pub started: Option<Instant>,
    /// The Ready condition: whether it is False, and its last transition.
    pub ready: Option<Ready>,
    /// The request for the resource [1/1000 of its unit], or the name of a container without one. The name is empty if
    /// the pod has `spec.resources`, and nothing requests the resource.
    pub request: Result<i64, &'a str>,
}

/// The value for [`Pod::request`], of the whole pod or `only` of one container.
pub(super) fn request<'a>(spec: &'a PodSpec, resource: &str, only: Option<&str>) -> Result<i64, &'a str> {
    if only.is_none() && !Side::Requests.at_pod_level(spec).is_empty() {
        return Side::Requests.of_pod(spec).get(resource).map(|request| request.milli()).ok_or("");
    }

    let sidecars = spec.init_containers.iter().flatten().filter(|container| is_sidecar(container));
    let mut measured = spec.containers.iter().chain(sidecars).filter(|it| only.is_none_or(|only| it.name == only));
    measured.try_fold(0, |sum: i64, container| {
        let request = effective::request(container, resource).ok_or(container.name.as_str())?;
        Ok(sum.saturating_add(request.milli()))
    })
}

/// The phase of a pod as far as scaling depends on it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stage {
    /// Failed or being deleted: not counted.
    Leaving,
    Pending,
    /// All others.
    Running,
}

/// The Ready condition of a pod.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Ready {
    /// Whether its status is False. Unknown doesn't count as False.
    pub is_false: bool,
    /// Last transition.
    pub since: Instant,
}

/// A measurement of a pod.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PodMetric {
    /// Usage, averaged over the window. [1/1000 of the resource's unit]
    pub value: i64,
    /// End of the window.
    pub at: Instant,
    /// Length of the window.
    pub window: Duration,
}

/// Measurements by pod name.
pub type PodMetrics<'a> = BTreeMap<&'a str, PodMetric>;

/// Deviations of the ratio of usage to target from 1 that don't cause scaling.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Tolerances {
    /// Tolerated deviation below 1.
    pub scale_down: f64,
    /// Tolerated deviation above 1.
    pub scale_up: f64,
}

impl Tolerances {
    fn are_kept(self, ratio: f64) -> bool {
        1.0 - self.scale_down <= ratio && ratio <= 1.0 + self.scale_up
    }
}

/// An Object or External metric: one value for all pods.
#[derive(Clone, Copy, Debug)]
pub(super) struct Total {
    /// [1/1000 of the metric's unit]
    pub(super) value: i64,
    pub(super) tolerances: Tolerances,
}

impl Total {
    /// The number of replicas for a target of the type Value. `ready`: the number of ready pods; `None` without pods.
    pub(super) fn for_value(self, target: i64, current: i32, ready: Option<usize>) -> Result<i32, String> {
        let ratio = self.value as f64 / target as f64;
        if self.tolerances.are_kept(ratio) {
            return Ok(current);
        }
        let ready = ready.ok_or_else(|| format!("unable to calculate ready pods: {NO_PODS}"))?;
        Ok((ratio * ready as f64).ceil() as i32)
    }

    /// The result for a target of the type AverageValue. `existing`: `status.replicas` of the target.
    pub(super) fn for_average(self, target: i64, existing: i32) -> AverageValue {
        let value = self.value as f64;
        let target = target as f64;
        let pods = f64::from(existing);
        let is_kept = self.tolerances.are_kept(value / (target * pods));
        let replicas = if is_kept { existing } else { (value / target).ceil() as i32 };
        // Without pods upstream converts an infinity, whose result depends on the processor.
        AverageValue { replicas, average: (value / pods.max(1.0)).ceil() as i64 }
    }
}

/// Inputs of a calculation.
#[derive(Clone, Copy, Debug)]
pub struct Question<'a> {
    pub now: Instant,
    /// `cpu` or `memory`; empty for a custom metric.
    pub resource: &'a str,
    /// `spec.replicas` of the target.
    pub current: i32,
    /// All pods that the target's selector matches.
    pub pods: &'a [Pod<'a>],
    pub metrics: &'a PodMetrics<'a>,
    pub tolerances: Tolerances,
}

/// The result for a target in percent of the request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Utilization {
    /// Recommended number of replicas.
    pub replicas: i32,
    /// Average utilization of the requests. [%]
    pub percent: i32,
    /// Average usage per pod. [1/1000 of the resource's unit]
    pub average: i64,
}

/// The result for a target per pod.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct AverageValue {
    /// Recommended number of replicas.
    pub replicas: i32,
    /// Average usage per pod. [1/1000 of the resource's unit]
    pub average: i64,
}

impl<'a> Question<'a> {
    /// The number of replicas with which the pods use `target` percent of their requests.
    ///
    /// # Errors
    /// With upstream's message, if there are no pods, requests or measurements.
    pub fn resource_utilization(&self, target: i32, flags: &AutoscalerFlags) -> Computed<Utilization> {
        self.pods_exist()?;
        if let Some(amounts) = self.amounts_if_all_count(flags) {
            let (ratio, percent, average) = utilization(&amounts, target)?;
            return Ok(Utilization { replicas: self.scaled(ratio, amounts.len()), percent, average });
        }

        let groups = self.group(flags);
        let mut metrics = self.counted(&groups);
        let requests = self.requests()?;
        if metrics.is_empty() {
            return Err(NO_METRICS.to_owned());
        }
        let (ratio, percent, average) = utilization(&amounts(&metrics, &requests), target)?;
        let outcome = |replicas| Ok(Utilization { replicas, percent, average });
        let rebalance = !groups.unready.is_empty() && ratio > 1.0;
        if !rebalance && groups.missing.is_empty() {
            return outcome(self.scaled(ratio, groups.ready));
        }
        let request = |name: &str| requests.get(name).copied().unwrap_or(0);
        for name in &groups.missing {
            // A target above 100 % is assumed as the usage, which makes scaling down conservative.
            let cautious = i64::from(target.max(100));
            if ratio < 1.0 {
                metrics.insert(name, request(name).saturating_mul(cautious) / 100);
            } else if ratio > 1.0 {
                metrics.insert(name, 0);
            }
        }
        if rebalance {
            metrics.extend(groups.unready.iter().map(|name| (*name, 0)));
        }
        let (again, _, _) = utilization(&amounts(&metrics, &requests), target)?;
        outcome(self.rescaled(ratio, again, metrics.len()))
    }

    /// The number of replicas with which a pod uses `target` on average. [1/1000 of the resource's unit]
    ///
    /// # Errors
    /// With upstream's message, if there are no pods or measurements.
    pub fn average_value(&self, target: i64, flags: &AutoscalerFlags) -> Computed<AverageValue> {
        self.pods_exist()?;
        let groups = self.group(flags);
        let mut metrics = self.counted(&groups);
        if metrics.is_empty() {
            return Err(NO_METRICS.to_owned());
        }
        let (ratio, average) = usage(&metrics, target);
        let outcome = |replicas| Ok(AverageValue { replicas, average });
        let rebalance = !groups.unready.is_empty() && ratio > 1.0;
        if !rebalance && groups.missing.is_empty() {
            return outcome(self.scaled(ratio, groups.ready));
        }
        let fill = if ratio < 1.0 { target } else { 0 };
        metrics.extend(groups.missing.iter().map(|name| (*name, fill)));
        if rebalance {
            metrics.extend(groups.unready.iter().map(|name| (*name, 0)));
        }
        let (again, _) = usage(&metrics, target);
        outcome(self.rescaled(ratio, again, metrics.len()))
    }

    /// Usage and request of each pod, if pods and measurements pair off in order and no pod is left out. That is the
    /// usual case, and needs no maps.
    fn amounts_if_all_count(&self, flags: &AutoscalerFlags) -> Option<Vec<(i64, i64)>> {
        let is_cpu = self.resource == "cpu";
        let mut amounts = Vec::with_capacity(self.pods.len());
        for (pod, (name, metric)) in self.pods.iter().zip(self.metrics) {
            if pod.name != *name || pod.stage != Stage::Running || is_cpu && self.too_early(pod, *metric, flags) {
                return None;
            }
            amounts.push((metric.value, pod.request.ok()?));
        }
        (self.pods.len() == self.metrics.len()).then_some(amounts)
    }

    fn pods_exist(&self) -> Result<(), String> {
        match self.pods {
            [] => Err(NO_PODS.to_owned()),
            _ => Ok(()),
        }
    }

    fn group(&self, flags: &AutoscalerFlags) -> Groups<'a> {
        let mut groups = Groups::default();
        for pod in self.pods {
            match (pod.stage, self.metrics.get(pod.name)) {
                (Stage::Leaving, _) => groups.leaving.push(pod.name),
                (Stage::Pending, _) => groups.unready.push(pod.name),
                (Stage::Running, None) => groups.missing.push(pod.name),
                (Stage::Running, Some(metric)) => match self.resource == "cpu" && self.too_early(pod, *metric, flags) {
                    true => groups.unready.push(pod.name),
                    false => groups.ready += 1,
                },
            }
        }
        groups
    }

    /// Whether the pod's CPU usage may be that of its start.
    fn too_early(&self, pod: &Pod<'_>, metric: PodMetric, flags: &AutoscalerFlags) -> bool {
        let (Some(ready), Some(started)) = (pod.ready, pod.started) else { return true };
        if started + flags.cpu_initialization > self.now {
            ready.is_false || metric.at < ready.since + metric.window
        } else {
            ready.is_false && started + flags.initial_readiness_delay > ready.since
        }
    }

    /// Usage by name of the pods that count, including pods that the lister doesn't know.
    fn counted(&self, groups: &Groups<'a>) -> BTreeMap<&'a str, i64> {
        let mut metrics: BTreeMap<&str, i64> =
            self.metrics.iter().map(|(name, metric)| (*name, metric.value)).collect();
        for name in groups.leaving.iter().chain(&groups.unready) {
            metrics.remove(name);
        }
        metrics
    }

    fn requests(&self) -> Result<BTreeMap<&'a str, i64>, String> {
        let request = |pod: &Pod<'a>| match pod.request {
            Ok(request) => Ok((pod.name, request)),
            Err("") => Err(format!("missing pod-level request for {} in Pod {}", self.resource, pod.name)),
            Err(container) => {
                Err(format!("missing request for {} in container {container} of Pod {}", self.resource, pod.name))
            }
        };
        self.pods.iter().map(request).collect()
    }

    fn scaled(&self, ratio: f64, ready: usize) -> i32 {
        if self.tolerances.are_kept(ratio) { self.current } else { (ratio * ready as f64).ceil() as i32 }
    }

    /// The number of replicas after the left-out pods were included. Never changes the direction of the first result.
    fn rescaled(&self, first: f64, again: f64, counted: usize) -> i32 {
        let turned = first < 1.0 && again > 1.0 || first > 1.0 && again < 1.0;
        if self.tolerances.are_kept(again) || turned {
            return self.current;
        }
        let replicas = (again * counted as f64).ceil() as i32;
        let against = again < 1.0 && replicas > self.current || again > 1.0 && replicas < self.current;
        if against { self.current } else { replicas }
    }
}

const NO_PODS: &str = "no pods returned by selector while calculating replica count";
const NO_METRICS: &str = "did not receive metrics for targeted pods (pods might be unready)";

#[derive(Default)]
struct Groups<'a> {
    ready: usize,
    unready: Vec<&'a str>,
    missing: Vec<&'a str>,
    leaving: Vec<&'a str>,
}

/// Usage and request of each measured pod. Measurements of pods that the lister doesn't know are ignored.
fn amounts(metrics: &BTreeMap<&str, i64>, requests: &BTreeMap<&str, i64>) -> Vec<(i64, i64)> {
    metrics.iter().filter_map(|(name, value)| Some((*value, *requests.get(name)?))).collect()
}

/// Ratio to the target, utilization in percent, average usage.
fn utilization(amounts: &[(i64, i64)], target: i32) -> Result<(f64, i32, i64), String> {
    let mut used = 0_i64;
    let mut requested = 0_i64;
    let mut count = 0;
    for (value, request) in amounts {
        used = used.saturating_add(*value);
        requested = requested.saturating_add(*request);
        count += 1;
    }
    if requested == 0 {
        return Err("no metrics returned matched known pods".to_owned());
    }
    let percent = (used.saturating_mul(100) / requested) as i32;
    Ok((f64::from(percent) / f64::from(target), percent, used / count))
}

/// Ratio to the target, average usage.
fn usage(metrics: &BTreeMap<&str, i64>, target: i64) -> (f64, i64) {
    let total = metrics.values().fold(0_i64, |sum, value| sum.saturating_add(*value));
    let average = total / metrics.len().max(1) as i64;
    (average as f64 / target as f64, average)
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Instant = Instant::from_nanos(10_000_000_000_000);

    fn pod(name: &str) -> Pod<'_> {
        let since = Instant::from_nanos(1_000_000_000);
        Pod {
            name,
            stage: Stage::Running,
            started: Some(since),
            ready: Some(Ready { is_false: false, since }),
            request: Ok(1000),
        }
    }

    fn metric(value: i64) -> PodMetric {
        PodMetric { value, at: NOW, window: Duration::from_secs(30) }
    }

    fn ask(pods: &[Pod<'_>], metrics: &PodMetrics<'_>, target: i32) -> Result<Utilization, String> {
        let current = pods.len() as i32;
        let tolerance = AutoscalerFlags::default().tolerance;
        let tolerances = Tolerances { scale_down: tolerance, scale_up: tolerance };
        let question = Question { now: NOW, resource: "cpu", current, pods, metrics, tolerances };
        question.resource_utilization(target, &AutoscalerFlags::default())
    }

    #[test]
    fn twice_the_target_doubles_and_a_little_more_than_it_changes_nothing() {
        let pods = [pod("a"), pod("b")];
        let metrics = PodMetrics::from([("a", metric(900)), ("b", metric(1100))]);
        let outcome = ask(&pods, &metrics, 50).expect("an outcome");
        assert_eq!(outcome, Utilization { replicas: 4, percent: 100, average: 1000 });
        assert_eq!(ask(&pods, &metrics, 91).map(|outcome| outcome.replicas), Ok(2), "109 % are within the tolerance");
    }

    #[test]
    fn pods_that_have_just_started_hold_a_scale_up_back() {
        let mut young = pod("b");
        young.started = Some(Instant::from_nanos(9_990_000_000_000));
        young.ready = Some(Ready { is_false: false, since: Instant::from_nanos(9_995_000_000_000) });
        let pods = [pod("a"), young];
        let metrics = PodMetrics::from([("a", metric(1000)), ("b", metric(1000))]);
        // Pod a alone is at 200 %. If b counts as 0, the average is 100 %.
        assert_eq!(ask(&pods, &metrics, 50).map(|outcome| outcome.replicas), Ok(2));
    }

    #[test]
    fn a_missing_measurement_counts_as_all_that_is_requested_on_the_way_down() {
        let pods = [pod("a"), pod("b")];
        let metrics = PodMetrics::from([("a", metric(100))]);
        // 10 % and 100 % give 55 % on average, which is above the target of 50 %.
        assert_eq!(ask(&pods, &metrics, 50).map(|outcome| (outcome.replicas, outcome.percent)), Ok((2, 10)));
    }

    #[test]
    fn what_cannot_be_calculated_is_an_error() {
        let mut bare = pod("a");
        bare.request = Err("main");
        let metrics = PodMetrics::from([("a", metric(100))]);
        let result = ask(&[bare], &metrics, 50);
        assert_eq!(result, Err("missing request for cpu in container main of Pod a".to_owned()));
        assert_eq!(ask(&[pod("a")], &PodMetrics::new(), 50), Err(NO_METRICS.to_owned()));
        let result = ask(&[], &metrics, 50);
        assert_eq!(result, Err("no pods returned by selector while calculating replica count".to_owned()));
    }
}

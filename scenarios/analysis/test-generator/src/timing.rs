//! How long programs take to start and how long the tests wait, from probes and grace periods.
//!
//! All times are in seconds.

use api::json::integer;
use serde_json::Value;

use crate::application::{Application, Workload};

/// Long enough that a pod without a readiness probe loses requests.
const MIN_START: i64 = 5;
const MAX_START: i64 = 60;
/// A bad release must fit into the hour of a run, with the time to settle before and after it.
const MAX_WAIT: i64 = 720;
/// For pulls, scheduling and the differences between seeds and profiles.
const MARGIN: i64 = 60;

struct Probe {
    delay: i64,
    period: i64,
    failures: i64,
}

impl Probe {
    fn of(container: &Value, field: &str) -> Option<Probe> {
        let probe = container.get(field).filter(|probe| probe.is_object())?;
        Some(Probe {
            delay: bounded(probe, "/initialDelaySeconds", 0),
            period: bounded(probe, "/periodSeconds", 10),
            failures: bounded(probe, "/failureThreshold", 3),
        })
    }

    /// The earliest time at which it gives up.
    fn patience(&self) -> i64 {
        self.delay + self.period * (self.failures - 1)
    }
}

/// A start time that gives the probes' delays a purpose, and that none of these containers is killed for.
pub(crate) fn start(containers: &[&Value]) -> i64 {
    let suggested = containers.iter().filter_map(|container| match Probe::of(container, "startupProbe") {
        Some(startup) => Some(startup.patience() / 2),
        None => Probe::of(container, "livenessProbe").map(|liveness| liveness.delay * 3 / 4),
    });
    let killing = containers.iter().filter_map(|it| Probe::of(it, "startupProbe").or(Probe::of(it, "livenessProbe")));

    let wanted = suggested.fold(MIN_START, i64::max).min(MAX_START);
    killing.map(|probe| probe.patience() * 3 / 4).fold(wanted, i64::min)
}

/// The time after which every container with a failing liveness probe has been restarted.
fn liveness(application: &Application<'_>) -> i64 {
    let restart = |workload: &Workload<'_>| {
        let probes = workload.containers().filter_map(|container| Probe::of(container, "livenessProbe"));
        probes.map(|probe| probe.patience() + probe.period + grace(workload)).max().unwrap_or(0)
    };
    wait_for(application.workloads.iter().map(restart))
}

/// How long a bad release lasts. It does not end near a progress deadline, which would pass with some seeds only.
pub(crate) fn bad_release(application: &Application<'_>) -> i64 {
    let deadline = |deployment| bounded(deployment, "/spec/progressDeadlineSeconds", 600);
    let mut deadlines: Vec<i64> = application.of_kind("Deployment").map(deadline).collect();
    deadlines.sort_unstable();

    let clear_of = |time: i64, deadline: i64| if (time - deadline).abs() < MARGIN { deadline + MARGIN } else { time };
    deadlines.into_iter().fold(liveness(application), clear_of)
}

fn wait_for(times: impl Iterator<Item = i64>) -> i64 {
    (times.max().unwrap_or(0) + MARGIN).min(MAX_WAIT)
}

fn grace(workload: &Workload<'_>) -> i64 {
    bounded(workload.pod, "/spec/terminationGracePeriodSeconds", 30)
}

fn bounded(object: &Value, pointer: &str, default: i64) -> i64 {
    integer(object, pointer).filter(|number| *number > 0).unwrap_or(default).min(MAX_WAIT)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_image_starts_before_its_most_impatient_container_is_killed() {
        let slow = json!({"startupProbe": {"failureThreshold": 30}, "livenessProbe": {}});
        let impatient = json!({"livenessProbe": {"periodSeconds": 2}});

        assert_eq!([start(&[&json!({})]), start(&[&slow]), start(&[&slow, &impatient])], [MIN_START, MAX_START, 3]);
    }
}

//! What the programs are assumed to use: little enough for today's limits, and too much for a slip of a digit.

use api::json::scalar_at;
use wavetank_engine::objects::quantity::Quantity;

use crate::application::{Application, Workload, requested};

/// Of a pod without requests. [MiB]
const DEFAULT_MEMORY: i64 = 32;
/// Requests a second to each port, as in `templates/app.rhai.in`.
const RATE: i64 = 20;
/// The maximum CPU for the requests to one port, and to all ports together. [millicores]
const MAX_OF_PORT: i64 = 60;
const MAX_OF_ALL: i64 = 2000;

/// Half of what it requests. [MiB]
pub(crate) fn memory_of_pod(workload: &Workload<'_>) -> i64 {
    let bytes = requested(workload.pod, workload.containers(), "memory").value();
    if bytes > 0 { (bytes >> 20) / 2 } else { DEFAULT_MEMORY }
}

/// The CPU time at which no container needs more than a third of its limit. [µs]
pub(crate) fn cpu_of_request(application: &Application<'_>) -> i64 {
    let ports = application.service_ports();
    let allowed = application.workloads.iter().filter_map(|workload| {
        let limits = workload.containers().map(|container| scalar_at(container, "/resources/limits/cpu"));
        let limit = limits.filter_map(|limit| Quantity::parse(&limit).ok()).min()?;
        let own_ports = ports.iter().filter(|(service, _)| workload.is_behind(service)).count();
        limit.milli().checked_div(3 * own_ports as i64)
    });

    let millicores = allowed.fold(MAX_OF_ALL / ports.len().max(1) as i64, i64::min);
    millicores.clamp(1, MAX_OF_PORT) * 1000 / RATE
}

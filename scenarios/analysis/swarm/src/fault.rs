//! A temporary fault, and how it begins and ends.

use std::collections::BTreeMap;

use diagnostics::Diagnostic;
use serde_json::Value;
use simulation::session::{DiskSpeed, Nanos, Session};
use wavetank_engine::faults::{DropWhen, FaultId};
use wavetank_engine::kernel::{Duration, Trouble};
use wavetank_engine::kubelet::{Amount, Signal};
use wavetank_engine::registry;
use wavetank_engine::trace::fault::FaultKind;
use wavetank_engine::world::CERTIFICATE_LIFETIME;

const SECOND: Nanos = 1_000_000_000;

/// A temporary fault.
#[derive(Clone, Debug, PartialEq)]
pub enum Fault {
    /// A process is killed with SIGKILL and not restarted.
    Crash(String),
    /// A process is stopped with SIGTERM and not restarted.
    Terminate(String),
    /// A process hangs.
    Hang(String),
    Power(String),
    Zone(String),
    /// A node shuts down gracefully and stays off.
    ShutDown(String),
    /// Network links are cut.
    Cut {
        from: String,
        to: String,
        /// Whether the opposite direction is cut as well.
        both: bool,
    },
    /// A network link is lossy or slow.
    Link {
        from: String,
        to: String,
        /// Packet loss. [percent]
        loss: u64,
        /// Additional latency. [ms]
        delay: u64,
    },
    Disk {
        member: String,
        /// Median duration of an fsync. [ms]
        fsync: u64,
    },
    Cpu {
        server: String,
        /// How many times as long all work takes.
        factor: u64,
    },
    /// The API servers are too small, and the pods of a Deployment are their clients.
    Overload {
        /// As the argument of `api_server(…)`.
        size: Value,
        target: String,
        /// As an argument of `api_clients(…)`.
        asked: Value,
    },
    /// The certificates of the control plane have expired.
    Certificates,
    FullDisk(String),
    /// Images cannot be pulled.
    Registry {
        /// Whether connections time out instead of being refused.
        silent: bool,
    },
    /// A node is under memory pressure.
    Pressure(String),
    /// A node has no pod network.
    PodNetwork(String),
    /// A clock is wrong.
    Clock {
        /// The affected process.
        process: String,
        /// Offset. [s]
        by: i64,
    },
    /// Watch events reach a client late.
    WatchDelay {
        client: String,
        /// Delay. [ms]
        by: u64,
    },
    /// Watches of a client are interrupted repeatedly.
    WatchDrop {
        client: String,
        /// Interval. [s]
        every: u64,
        /// Whether the watches end with 410.
        expired: bool,
    },
    /// The server of an admission webhook is down or slow.
    Webhook {
        name: &'static str,
        /// Response time; `None` means that the server is down. [ms]
        slow: Option<u64>,
    },
}

impl Fault {
    /// Whether it slows all processes of a machine. Each event then takes time, also those that a fast path leaves out.
    pub(super) fn slows_machine(&self) -> bool {
        matches!(self, Fault::Cpu { server, .. } if server.starts_with("node/"))
    }

    /// Starts the fault. The error says that this is not possible now: a stopped process, for example, cannot be
    /// killed.
    pub fn begin(&self, session: &mut Session) -> Result<String, Diagnostic> {
        match self {
            Fault::Crash(process) => session.crash(process, false),
            Fault::Terminate(process) => session.crash(process, true),
            Fault::Hang(process) => session.hang(process),
            Fault::Power(node) => session.crash(&format!("node/{node}"), false),
            Fault::Zone(zone) => session.crash(&format!("zone/{zone}"), false),
            Fault::ShutDown(node) => session.shut_down(&format!("node/{node}")),
            Fault::Cut { from, to, both } => session.cut(&[from], &[to], *both),
            Fault::Link { from, to, loss, delay } => {
                let trouble = Trouble { loss: *loss as f64 / 100.0, delay: Duration::from_millis(*delay) };
                session.trouble(&[from], &[to], trouble, &format!("{loss} % loss, +{delay}ms"))
            }
            Fault::Disk { member, fsync } => {
                session.disk(member, DiskSpeed { fsync: Some(Duration::from_millis(*fsync)), bandwidth: None })
            }
            Fault::Cpu { server, factor } => session.slow_cpu(server, *factor as f64),
            Fault::Overload { size, target, asked } => {
                // Without the Deployment the servers are small all the same.
                let _ = session.start_api_clients(target, asked);
                session.resize_api_servers(size)
            }
            Fault::Certificates => {
                session.world_mut().expire_certificates(Duration::ZERO);
                Ok("the certificates have expired".to_owned())
            }
            Fault::FullDisk(member) => session.full_disk(member),
            Fault::Registry { silent } => {
                let trouble = if *silent { registry::Trouble::Silent } else { registry::Trouble::Refuses };
                Ok(session.registry_fault(None, trouble))
            }
            Fault::Pressure(node) => {
                let left = BTreeMap::from([(Signal::Memory, Amount::Of(50 << 20))]);
                session.node_pressure(node, &left)
            }
            Fault::PodNetwork(node) => session.pod_network_down(node),
            Fault::Clock { process, by } => session.clock_skew(process, by * SECOND as i64),
            Fault::WatchDelay { client, by } => session.watch_delay(client, Duration::from_millis(*by)),
            Fault::WatchDrop { client, every, expired } => {
                session.watch_drop(client, DropWhen::Every(Duration::from_secs(*every)), *expired)
            }
            Fault::Webhook { name, slow: Some(ms) } => session.webhook_slow(name, ms * 1_000_000),
            Fault::Webhook { name, slow: None } => session.webhook_down(name),
        }
    }

    /// Ends the fault. The error says that it was not active.
    pub fn end(&self, session: &mut Session) -> Result<String, Diagnostic> {
        match self {
            Fault::Crash(process) | Fault::Terminate(process) => session.restart(process),
            Fault::Hang(process) => session.resume(process),
            Fault::Power(node) | Fault::ShutDown(node) => session.restart(&format!("node/{node}")),
            Fault::Zone(zone) => session.restart(&format!("zone/{zone}")),
            Fault::Cut { from, to, .. } | Fault::Link { from, to, .. } => {
                over(session, &[FaultKind::Partition, FaultKind::BadLink], &[from, to])
            }
            Fault::Disk { member, .. } => session.disk(member, DiskSpeed::default()),
            Fault::Cpu { server, .. } => session.slow_cpu(server, 1.0),
            Fault::Overload { .. } => {
                session.world_mut().stop_api_clients(0);
                session.world_mut().resize_api_servers(Default::default());
                Ok("the API servers have their usual size".to_owned())
            }
            Fault::Certificates => {
                session.world_mut().expire_certificates(CERTIFICATE_LIFETIME);
                Ok("the certificates are new".to_owned())
            }
            Fault::FullDisk(member) => {
                let space = over(session, &[FaultKind::FullDisk], &[member]);
                let _ = session.restart(member);
                space
            }
            Fault::Registry { .. } => Ok(session.registry_up(None)),
            Fault::Pressure(node) => session.node_pressure(node, &BTreeMap::new()),
            Fault::PodNetwork(node) => {
                session.world_mut().fault_ended(&format!("no pod network on {node}"));
                Ok(format!("{node} has its pod network again"))
            }
            Fault::Clock { process, .. } => session.clock_skew(process, 0),
            Fault::WatchDelay { client, .. } => session.watch_delay(client, Duration::ZERO),
            Fault::WatchDrop { client, .. } => over(session, &[FaultKind::WatchDelay, FaultKind::WatchDrop], &[client]),
            Fault::Webhook { name, .. } => session.webhook_up(name),
        }
    }
}

/// Ends all faults of these kinds that were begun for these names.
fn over(session: &mut Session, kinds: &[FaultKind], names: &[&str]) -> Result<String, Diagnostic> {
    let mut ids: Vec<FaultId> = Vec::new();
    for struck in session.world().fault_log().iter().filter(|struck| struck.ended.is_none()) {
        if struck.note.names == names && kinds.iter().any(|kind| struck.note.targets.contains_key(kind)) {
            ids.push(struck.id);
        }
    }
    Ok(session.end_faults(&ids).join("; "))
}

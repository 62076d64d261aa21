//! The faults of a swarm run, in a table. To add one, add a row, a variant, and its code in `begin` and `end`.

use std::collections::BTreeMap;

use serde_json::json;
use simulation::session::{DiskSpeed, Nanos, Session};
use wavetank_engine::faults::{DropWhen, FaultId};
use wavetank_engine::kernel::{Duration, Trouble};
use wavetank_engine::kubelet::{Amount, Signal};
use wavetank_engine::registry;

use super::cluster::Shape;
use super::draw::Draw;
use super::operations;
use super::plan::{Action, Group, Kind};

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
    FullDisk(String),
    /// Images cannot be pulled.
    Registry {
        /// Whether connections time out instead of being refused.
        silent: bool,
    },
    /// A node is under memory pressure.
    Pressure(String),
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
    /// Starts the fault. The error says that this is not possible now: a stopped process, for example, cannot be
    /// killed.
    pub fn begin(&self, session: &mut Session) -> Result<String, String> {
        match self {
            Fault::Crash(process) => session.crash(process, false),
            Fault::Terminate(process) => session.crash(process, true),
            Fault::Hang(process) => session.hang(process),
            Fault::Power(node) => session.crash(&format!("node/{node}"), false),
            Fault::Zone(zone) => session.crash(&format!("zone/{zone}"), false),
            Fault::ShutDown(node) => session.shut_down(node),
            Fault::Cut { from, to, both } => session.cut(&[from], &[to], *both),
            Fault::Link { from, to, loss, delay } => {
                let trouble = Trouble { loss: *loss as f64 / 100.0, delay: Duration::from_millis(*delay) };
                session.trouble(&[from], &[to], trouble, &format!("{loss} % loss, +{delay}ms"))
            }
            Fault::Disk { member, fsync } => {
                session.disk(member, DiskSpeed { fsync: Some(Duration::from_millis(*fsync)), bandwidth: None })
            }
            Fault::Cpu { server, factor } => session.slow_cpu(server, *factor as f64),
            Fault::FullDisk(member) => session.full_disk(member),
            Fault::Registry { silent } => {
                let trouble = if *silent { registry::Trouble::Silent } else { registry::Trouble::Refuses };
                Ok(session.registry_fault(None, trouble))
            }
            Fault::Pressure(node) => {
                let left = BTreeMap::from([(Signal::Memory, Amount::Of(50 << 20))]);
                session.node_pressure(node, &left)
            }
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
    pub fn end(&self, session: &mut Session) -> Result<String, String> {
        match self {
            Fault::Crash(process) | Fault::Terminate(process) => session.restart(process),
            Fault::Hang(process) => session.resume(process),
            Fault::Power(node) | Fault::ShutDown(node) => session.restart(&format!("node/{node}")),
            Fault::Zone(zone) => session.restart(&format!("zone/{zone}")),
            Fault::Cut { from, to, .. } | Fault::Link { from, to, .. } => {
                let (a, b) = (session.endpoint(from)?, session.endpoint(to)?);
                let world = session.world_mut();
                for (a, b) in [(a, b), (b, a)] {
                    world.trouble_link(a, b, Trouble::default());
                    world.mend_link(a, b);
                }
                let arrows = [
                    format!("{from} cut off from {to}"),
                    format!("{from} cannot send to {to}"),
                    format!(" between {from} and {to}"),
                ];
                let over: Vec<String> = world.faults().map(str::to_owned).collect();
                let over = over.into_iter().filter(|name| arrows.iter().any(|end| name.ends_with(end)));
                over.for_each(|name| world.fault_ended(&name));
                Ok(format!("healed: {from}, {to}"))
            }
            Fault::Disk { member, .. } => session.disk(member, DiskSpeed::default()),
            Fault::Cpu { server, .. } => session.slow_cpu(server, 1.0),
            Fault::FullDisk(member) => {
                let space = over(session, &format!("full disk of {member}"));
                let _ = session.restart(member);
                space
            }
            Fault::Registry { .. } => Ok(session.registry_up(None)),
            Fault::Pressure(node) => session.node_pressure(node, &BTreeMap::new()),
            Fault::Clock { process, .. } => session.clock_skew(process, 0),
            Fault::WatchDelay { client, .. } => session.watch_delay(client, Duration::ZERO),
            Fault::WatchDrop { client, .. } => over(session, &format!("watches of {client} ")),
            Fault::Webhook { name, .. } => session.webhook_up(name),
        }
    }
}

/// Ends all faults whose names have this prefix.
fn over(session: &mut Session, name: &str) -> Result<String, String> {
    let faults = session.world().faults_in_force();
    let ids: Vec<FaultId> = faults.filter(|(_, other, _)| other.starts_with(name)).map(|(id, ..)| id).collect();
    Ok(session.end_faults(&ids).join("; "))
}

const SECOND: Nanos = 1_000_000_000;
/// Probes that can fail.
const PROBES: [&str; 3] = ["all", "readiness", "liveness"];

const fn fault(
    name: &'static str,
    likely: u64,
    most: u64,
    draw: fn(&mut Draw, &Shape, u64) -> Vec<(Nanos, Action)>,
) -> Kind {
    Kind { name, group: Group::Fault, likely, most, draw }
}

/// The kinds of faults.
pub(super) const KINDS: &[Kind] = &[
    fault("crash", 40, 3, |draw, shape, _| lasting(draw, 60, |draw| Fault::Crash(draw.name(&shape.everything())))),
    fault("terminate", 30, 2, |draw, shape, _| {
        lasting(draw, 40, |draw| Fault::Terminate(draw.name(&shape.control_plane())))
    }),
    fault("hang", 30, 2, |draw, shape, _| lasting(draw, 60, |draw| Fault::Hang(draw.name(&shape.everything())))),
    fault("power", 35, 2, |draw, shape, _| {
        // Sometimes long enough for evictions, which start after five minutes.
        let longest = if draw.chance(30) { 420 } else { 60 };
        lasting(draw, longest, |draw| Fault::Power(draw.name(&shape.nodes)))
    }),
    fault("zone", 15, 1, |draw, shape, _| lasting(draw, 120, |draw| Fault::Zone(draw.name(&shape.zones)))),
    fault("shutdown", 20, 1, |draw, shape, _| lasting(draw, 120, |draw| Fault::ShutDown(draw.name(&shape.nodes)))),
    fault("partition", 30, 2, |draw, shape, _| lasting(draw, 60, |draw| cut(draw, shape, true))),
    fault("one-way", 25, 2, |draw, shape, _| lasting(draw, 60, |draw| cut(draw, shape, false))),
    fault("loss", 30, 3, |draw, shape, _| {
        lasting(draw, 90, |draw| {
            let (from, to) = ends(draw, shape);
            Fault::Link { from, to, loss: draw.number(1, 40), delay: 0 }
        })
    }),
    fault("slow-link", 30, 3, |draw, shape, _| {
        lasting(draw, 90, |draw| {
            let (from, to) = ends(draw, shape);
            Fault::Link { from, to, loss: 0, delay: draw.number(5, 2_000) }
        })
    }),
    fault("slow-disk", 30, 2, |draw, shape, _| {
        lasting(draw, 90, |draw| Fault::Disk { member: draw.name(&shape.etcd), fsync: draw.number(20, 800) })
    }),
    fault("slow-cpu", 25, 2, |draw, shape, _| {
        lasting(draw, 90, |draw| Fault::Cpu { server: draw.name(&shape.api_servers), factor: draw.number(2, 200) })
    }),
    fault("full-disk", 15, 1, |draw, shape, _| lasting(draw, 60, |draw| Fault::FullDisk(draw.name(&shape.etcd)))),
    fault("registry", 20, 1, |draw, _, _| lasting(draw, 90, |draw| Fault::Registry { silent: draw.chance(50) })),
    fault("pressure", 20, 1, |draw, shape, _| lasting(draw, 60, |draw| Fault::Pressure(draw.name(&shape.nodes)))),
    fault("clock", 20, 2, |draw, shape, _| {
        lasting(draw, 90, |draw| Fault::Clock { process: client(draw, shape), by: draw.number(0, 60) as i64 - 30 })
    }),
    fault("late-watch", 25, 2, |draw, shape, _| {
        lasting(draw, 90, |draw| Fault::WatchDelay { client: client(draw, shape), by: draw.number(50, 20_000) })
    }),
    fault("broken-watch", 25, 2, |draw, shape, _| {
        lasting(draw, 90, |draw| Fault::WatchDrop {
            client: client(draw, shape),
            every: draw.number(1, 20),
            expired: draw.chance(50),
        })
    }),
    fault("unhealthy", 35, 3, |draw, _, _| {
        let answers = format!("{}, {}s: ok", draw.one(&["500", "refused", "timeout", "slow 2s"]), draw.number(2, 60));
        let probe = PROBES[draw.number(0, 2) as usize];
        vec![(0, Action::Health { target: operations::deployment(draw), probe, answers })]
    }),
    fault("webhook", 25, 1, |draw, _, _| {
        let name = if draw.chance(50) { "marks" } else { "refuses" };
        let how = json!({
            "kind": if name == "marks" { "mutating" } else { "validating" },
            "failure_policy": draw.one(&["Fail", "Fail", "Ignore"]), "timeout": format!("{}s", draw.number(1, 10)),
        });
        let trouble = Fault::Webhook { name, slow: draw.chance(50).then(|| draw.number(200, 15_000)) };
        let begins = draw.number(2_000, 40_000) * 1_000_000;
        let lasts = draw.number(1_000, 60_000) * 1_000_000;
        vec![
            (0, Action::Webhook { name, how }),
            (begins, Action::Begin(trouble.clone())),
            (begins + lasts, Action::End(trouble)),
        ]
    }),
];

/// A fault and its end.
fn lasting(draw: &mut Draw, longest: u64, make: impl FnOnce(&mut Draw) -> Fault) -> Vec<(Nanos, Action)> {
    let ms = draw.number(200, longest * 1_000);
    let fault = make(draw);
    vec![(0, Action::Begin(fault.clone())), (ms * SECOND / 1_000, Action::End(fault))]
}

fn cut(draw: &mut Draw, shape: &Shape, both: bool) -> Fault {
    let (from, to) = ends(draw, shape);
    Fault::Cut { from, to, both }
}

/// The ends of a link that is in use: between etcd members, or between an API server and a client.
fn ends(draw: &mut Draw, shape: &Shape) -> (String, String) {
    if shape.etcd.len() > 1 && draw.chance(40) {
        let first = draw.number(0, shape.etcd.len() as u64 - 1) as usize;
        let second = (first + draw.number(1, shape.etcd.len() as u64 - 1) as usize) % shape.etcd.len();
        return (shape.etcd[first].clone(), shape.etcd[second].clone());
    }
    let server = draw.name(&shape.api_servers);
    let other = match draw.number(0, 2) {
        0 => draw.name(&shape.etcd),
        1 => draw.name(&shape.deciders),
        _ => draw.name(&shape.nodes),
    };
    if draw.chance(50) { (server, other) } else { (other, server) }
}

/// A random client of the API server.
fn client(draw: &mut Draw, shape: &Shape) -> String {
    if draw.chance(60) { draw.name(&shape.deciders) } else { draw.name(&shape.nodes) }
}

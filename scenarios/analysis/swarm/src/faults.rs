//! The faults of a swarm run, in a table. To add one, add a row here and a variant of [`Fault`].

use serde_json::{Value, json};
use simulation::session::Nanos;

use super::admission::REFUSED;
use super::cluster::Shape;
use super::draw::Draw;
pub use super::fault::Fault;
use super::operations;
use super::step::{Action, Group, Kind, applied, typed};

const SECOND: Nanos = 1_000_000_000;
/// The name of the fault that makes the API servers too small.
pub(super) const OVERLOAD: &str = "overload";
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
    fault("machine", 35, 2, |draw, shape, _| lasting(draw, 60, |draw| strike_machine(draw, shape))),
    fault("slow-disk", 30, 2, |draw, shape, _| {
        lasting(draw, 90, |draw| Fault::Disk { member: draw.name(&shape.etcd), fsync: draw.number(20, 800) })
    }),
    fault("slow-cpu", 25, 2, |draw, shape, _| {
        lasting(draw, 90, |draw| Fault::Cpu { server: draw.name(&shape.api_servers), factor: draw.number(2, 200) })
    }),
    fault(OVERLOAD, 25, 1, |draw, _, _| {
        let role = "create clusterrolebinding clients --clusterrole=view --serviceaccount=default:default";
        let mut actions = lasting(draw, 60, |draw| {
            let size = json!({
                "cpu": format!("{}m", draw.number(10, 200)), "seats": draw.number(1, 30),
                "memory": if draw.chance(25) { "247Mi" } else { "1Gi" }, "start": format!("{}s", draw.number(0, 3)),
            });
            let asked =
                if draw.chance(50) { json!({"watch": "pods"}) } else { json!({"list": "pods", "every": "200ms"}) };
            Fault::Overload { size, target: operations::deployment(draw), asked }
        });
        actions.insert(0, (0, typed(role.to_owned())));
        if draw.chance(50) {
            actions.splice(0..0, narrow_level().iter().map(|object| (0, applied(object))));
        }
        actions
    }),
    fault("certificates", 10, 1, |draw, _, _| lasting(draw, 60, |_| Fault::Certificates)),
    fault("full-disk", 15, 1, |draw, shape, _| lasting(draw, 60, |draw| Fault::FullDisk(draw.name(&shape.etcd)))),
    fault("registry", 20, 1, |draw, _, _| lasting(draw, 90, |draw| Fault::Registry { silent: draw.chance(50) })),
    fault("pressure", 20, 1, |draw, shape, _| lasting(draw, 60, |draw| Fault::Pressure(draw.name(&shape.nodes)))),
    fault("pod-network", 20, 2, |draw, shape, _| lasting(draw, 60, |draw| Fault::PodNetwork(draw.name(&shape.nodes)))),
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
            (SECOND, typed(format!("run refused --image=nginx:{REFUSED} --dry-run=server"))),
            (begins, Action::Begin(trouble.clone())),
            (begins + lasts, Action::End(trouble)),
        ]
    }),
];

/// A priority level without a queue for the kubelets' requests about pods, and its FlowSchema.
fn narrow_level() -> [Value; 2] {
    let object = |kind: &str, spec: Value| {
        let metadata = json!({"name": "narrow"});
        json!({"apiVersion": "flowcontrol.apiserver.k8s.io/v1", "kind": kind, "metadata": metadata, "spec": spec})
    };
    let limited =
        json!({"nominalConcurrencyShares": 1, "borrowingLimitPercent": 0, "limitResponse": {"type": "Reject"}});
    let rule = json!({
        "subjects": [{"kind": "Group", "group": {"name": "system:nodes"}}],
        "resourceRules": [{"verbs": ["*"], "apiGroups": [""], "resources": ["pods", "pods/status"], "namespaces": ["*"]}],
    });
    let schema = json!({"matchingPrecedence": 300, "priorityLevelConfiguration": {"name": "narrow"}, "rules": [rule]});
    [object("PriorityLevelConfiguration", json!({"type": "Limited", "limited": limited})), object("FlowSchema", schema)]
}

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

/// A fault of all processes of one machine, or of its links to another machine or to the clients.
fn strike_machine(draw: &mut Draw, shape: &Shape) -> Fault {
    let mut places = shape.machines();
    // The machines of the control plane are the last ones.
    let first = if draw.chance(70) { places.len().saturating_sub(shape.etcd.len()) } else { 0 };
    let from = places.remove(draw.number(first as u64, places.len() as u64 - 1) as usize);
    places.push("outside".to_owned());
    let to = draw.name(&places);
    match draw.number(0, 5) {
        0 => Fault::Crash(from),
        1 => Fault::Hang(from),
        2 => Fault::Cpu { server: from, factor: draw.number(2, 50) },
        3 => Fault::Clock { process: from, by: draw.number(0, 60) as i64 - 30 },
        4 => Fault::Link { from, to, loss: draw.number(1, 40), delay: 0 },
        _ => Fault::Cut { from, to, both: draw.chance(60) },
    }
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
    if draw.chance(60) { draw.name(&shape.deciders) } else { draw.name(&shape.kubelets()) }
}

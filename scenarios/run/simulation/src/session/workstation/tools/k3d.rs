//! `k3d`: the simulated cluster under the name that it is given.
//!
//! Models: k3d v5.8 cmd/cluster, cmd/node, with the main lines of their logs.
//! Left out, in the limits as "k3d does not run k3s": k3s itself, as its output says.
//! Left out, with the assumption `missing-program`: new nodes, registries.
//! Left out, with the assumption `second-cluster`: several clusters. A deleted one is without power, and the next has
//! its objects.

use super::flags::K3D;
use super::{Done, Power, Rest};
use crate::session::workstation::hosts::Hosts;

pub(super) fn run(hosts: &mut Hosts<'_>, args: &[String]) -> Done {
    let line = match K3D.read(args) {
        Ok(line) => line,
        Err(done) => return done,
    };
    let name = Some(line.operand(2)).filter(|name| !name.is_empty()).unwrap_or("k3s-default");
    let log = |text: String| format!("INFO[0000] {text}\n");
    match (line.operand(0), line.operand(1)) {
        ("version", _) => Done::printed("k3d version v5.8.3\nk3s version v1.31.5-k3s1 (default)\n"),
        ("cluster", "create") => {
            hosts.note_ignored(
                "k3d cluster create",
                &line,
                &["config", "k3s-node-label", "port", "registry-create", "registry-use", "volume"],
            );
            hosts.note_created(name);
            let context = ["config", "use-context", &format!("k3d-{name}")].map(str::to_owned).to_vec();
            let assumed = "wavetank: the nodes and add-ons are those of the simulated cluster, not those of k3s\n";
            let stdout = log(format!("Cluster '{name}' created successfully!")) + assumed;
            hosts.power(true).then(Done::Started(Rest { calls: [(context, None)].into(), stdout }))
        }
        ("cluster", "start") => {
            let stdout = log(format!("Started cluster '{name}'"));
            hosts.power(true).then(Done::Started(Rest { stdout, ..Rest::default() }))
        }
        ("cluster", verb @ ("stop" | "delete")) => {
            let stdout = log(match verb {
                "stop" => format!("Stopped cluster '{name}'"),
                _ => format!("Successfully deleted cluster {name}!"),
            });
            hosts.power(false).then(Done::printed(stdout))
        }
        ("node", verb @ ("start" | "stop")) if hosts.node_called(name).is_some() => {
            Power { nodes: vec![format!("node/{name}")], on: verb == "start" }.then(Done::printed(""))
        }
        (noun, verb) => Done::Missing(format!("k3d {noun} {verb}").trim_end().to_owned()),
    }
}

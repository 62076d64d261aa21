//! `k3d`: the simulated cluster under the name that it is given.
//!
//! Models: k3d v5.8 cmd/cluster, cmd/node, with the main lines of their logs.
//! Left out, in the limits as "k3d does not run k3s": k3s itself, as its output says.
//! Left out, with the assumption `missing-program`: new nodes, registries.
//! Left out, with the assumption `second-cluster`: several clusters at a time.

use container::{Notice, NoticeKind};

use super::flags::K3D;
use super::{Done, Line, Power, Rest};
use crate::session::workstation::clusters::{ClusterTool, WantedNodes};
use crate::session::workstation::hosts::Hosts;

const TOOL: ClusterTool = ClusterTool::K3d;
const NO_K3S: &str = "wavetank: the nodes and add-ons are those of the simulated cluster, not those of k3s\n";

pub(super) fn run(hosts: &mut Hosts<'_>, args: &[String]) -> Done {
    let line = match K3D.read(args) {
        Ok(line) => line,
        Err(done) => return done,
    };
    let name = Some(line.operand(2)).filter(|name| !name.is_empty()).unwrap_or(TOOL.usual_name());
    let command = (line.operand(0), line.operand(1));
    if matches!(command, ("cluster", "start" | "stop")) && !line.has(&["all"]) && !hosts.is_deleted() {
        hosts.note_other_cluster(TOOL, name);
    }

    match command {
        ("version", _) => Done::printed("k3d version v5.8.3\nk3s version v1.31.5-k3s1 (default)\n"),
        ("cluster", "create") => create(hosts, name, &line),
        ("cluster", "start" | "stop") if hosts.is_deleted() => {
            Done::failed("FATA[0000] No nodes found for given cluster\n", 1)
        }
        ("cluster", "start") => {
            let stdout = log(format!("Started cluster '{name}'"));
            hosts.power(true).then(Done::Started(Rest { stdout, ..Rest::default() }))
        }
        ("cluster", "stop") => hosts.power(false).then(Done::printed(log(format!("Stopped cluster '{name}'")))),
        ("cluster", "delete") if line.has(&["all", "config"]) => delete(hosts, None),
        ("cluster", "delete") => delete(hosts, Some(name)),
        ("node", verb @ ("start" | "stop")) if hosts.node_called(name).is_some() => {
            Power { nodes: vec![format!("node/{name}")], on: verb == "start" }.then(Done::printed(""))
        }
        (noun, verb) => Done::Missing(format!("k3d {noun} {verb}").trim_end().to_owned()),
    }
}

fn log(text: String) -> String {
    format!("INFO[0000] {text}\n")
}

fn create(hosts: &mut Hosts<'_>, name: &str, line: &Line) -> Done {
    let ignored = ["config", "k3s-node-label", "port", "registry-create", "registry-use", "volume"];
    hosts.note_ignored("k3d cluster create", line, &ignored);
    hosts.note_other_version("k3d cluster create", line, "image");
    let nodes = list_nodes(name, line);
    let named = if line.has(&["agents", "servers"]) { nodes.as_ref() } else { None };
    let creation = hosts.plan_creation(TOOL, name, named, nodes.as_ref());
    if !creation.has_wanted_nodes {
        hosts.note_ignored("k3d cluster create", line, &["agents", "servers"]);
    }

    hosts.facts_of_caller().note_notice(Notice::new(NoticeKind::Remark, NO_K3S));
    let context = ["config", "use-context", &TOOL.name_cluster(name).name_context()].map(str::to_owned).to_vec();
    let stdout = log(format!("Cluster '{name}' created successfully!")) + NO_K3S;
    hosts.create_cluster(creation.plan, Box::new(|_| Done::Started(Rest { calls: [(context, None)].into(), stdout })))
}

fn delete(hosts: &Hosts<'_>, name: Option<&str>) -> Done {
    let Some(cluster) = hosts.find_cluster(TOOL, name) else {
        return Done::printed(log("No clusters found".to_owned()));
    };
    let report = log(format!("Successfully deleted cluster {}!", cluster.name));
    Done::Deletes(cluster, Box::new(Done::printed(report)))
}

/// `None` if a flag has no number.
fn list_nodes(name: &str, line: &Line) -> Option<WantedNodes> {
    let agents: u8 = line.value(&["agents"]).unwrap_or("0").parse().ok()?;
    Some(WantedNodes {
        like: "kind",
        control_plane: format!("k3d-{name}-server-0"),
        control_planes: line.value(&["servers"]).unwrap_or("1").parse::<u8>().ok()?.into(),
        is_tainted: false,
        workers: (0..agents).map(|number| format!("k3d-{name}-agent-{number}")).collect(),
    })
}

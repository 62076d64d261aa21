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
const NO_CLUSTERS: &str = "INFO[0000] No clusters found\n";
const NO_K3S: &str = "wavetank: the nodes and add-ons are those of the simulated cluster, not those of k3s\n";

pub(super) fn run(hosts: &mut Hosts<'_>, args: &[String]) -> Done {
    let line = match K3D.read(args) {
        Ok(line) => line,
        Err(done) => return done,
    };
    let name = list_names(&line)[0];
    match (line.operand(0), line.operand(1)) {
        ("version", _) => Done::printed("k3d version v5.8.3\nk3s version v1.31.5-k3s1 (default)\n"),
        ("cluster", "create") => create(hosts, name, &line),
        ("cluster", verb @ ("start" | "stop")) => switch_cluster(hosts, &line, verb == "start"),
        ("cluster", "delete") => delete(hosts, &line),
        ("node", "start" | "stop") if hosts.is_deleted() => {
            let cause = format!("Didn't find container for node '{name}'");
            Done::failed(format!("FATA[0000] failed to get container for node '{name}': {cause}\n"), 1)
        }
        ("node", verb @ ("start" | "stop")) if hosts.node_called(name).is_some() => {
            Power::new(vec![format!("node/{name}")], verb == "start").then(Done::printed(""))
        }
        (noun, verb) => Done::Missing(format!("k3d {noun} {verb}").trim_end().to_owned()),
    }
}

/// The names behind the verb, or else the usual name of a cluster.
fn list_names(line: &Line) -> Vec<&str> {
    let names = Vec::from_iter(line.operands.iter().skip(2).map(String::as_str).filter(|name| !name.is_empty()));
    if names.is_empty() { vec![TOOL.usual_name()] } else { names }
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

fn switch_cluster(hosts: &mut Hosts<'_>, line: &Line, on: bool) -> Done {
    let own = hosts.find_cluster(TOOL, None);
    let names = if line.has(&["all"]) {
        let Some(cluster) = &own else { return Done::printed(NO_CLUSTERS) };
        vec![cluster.name.as_str()]
    } else {
        list_names(line)
    };
    if hosts.is_deleted() {
        return Done::failed("FATA[0000] No nodes found for given cluster\n", 1);
    }

    let verb = if on { "Started" } else { "Stopped" };
    let mut stdout = String::new();
    for name in names {
        hosts.note_other_cluster(TOOL, name);
        stdout.push_str(&log(format!("{verb} cluster '{name}'")));
    }
    let done = if on { Done::Started(Rest { stdout, ..Rest::default() }) } else { Done::printed(stdout) };
    hosts.power(on).then(done)
}

fn delete(hosts: &Hosts<'_>, line: &Line) -> Done {
    // The configuration is not read, so it may name any cluster.
    let is_configured = line.has(&["config"]) && line.operand(2).is_empty();
    let meant = if line.has(&["all"]) || is_configured {
        hosts.find_cluster(TOOL, None)
    } else {
        list_names(line).into_iter().find_map(|name| hosts.find_cluster(TOOL, Some(name)))
    };
    let Some(cluster) = meant else { return Done::printed(NO_CLUSTERS) };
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

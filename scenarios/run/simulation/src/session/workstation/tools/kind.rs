//! `kind`: the simulated cluster under the name that it is given.
//!
//! Models: kind v0.32 pkg/cluster/internal/create, pkg/cmd/kind.
//! Left out, with the assumption `ignored-flag`: configuration files.
//! Left out, with the assumption `second-cluster`: several clusters. A deleted one is without power, and the next has
//! its objects.
//! Left out, in the limits as "`kind export logs` writes": logs of nodes other than those of containers.

use k8s_openapi::jiff::Timestamp;
use wavetank_engine::kernel::Instant;
use wavetank_engine::objects::{Kind, json};

use super::flags::KIND;
use super::{Done, Rest, local_images, text};
use crate::session::workstation::hosts::Hosts;

const VERSION: &str = "v0.32.0";
const KUBERNETES: &str = "v1.36.2";
const IMAGE: &str = "kindest/node:v1.36.2";

pub(super) fn run(hosts: &mut Hosts<'_>, args: &[String]) -> Done {
    let line = match KIND.read(args) {
        Ok(line) => line,
        Err(done) => return done,
    };
    let name = line.value(&["name"]).unwrap_or("kind");
    let nodes: Vec<String> = hosts.world.setup().nodes.iter().map(|node| node.name.to_string()).collect();
    match (line.operand(0), line.operand(1)) {
        ("create", "cluster") => {
            hosts.note_ignored("kind create cluster", &line, &["config"]);
            hosts.note_created(name);
            name.clone_into(&mut hosts.station.cluster);
            hosts.station.images.needs_loading = true;
            hosts.power(true).then(create(name, nodes.len()))
        }
        ("delete", "cluster" | "clusters") => {
            let stderr = format!("Deleting cluster {name:?} ...\nDeleted nodes: [\"{}\"]\n", nodes.join("\" \""));
            hosts.power(false).then(Done::reported(stderr))
        }
        ("get", "clusters") if hosts.is_off() => Done::reported("No kind clusters found.\n"),
        ("get", "clusters") => Done::printed(format!("{}\n", hosts.station.cluster)),
        ("get", "nodes") if hosts.is_off() => Done::reported(format!("No kind nodes found for cluster {name:?}.\n")),
        ("get", "nodes") => Done::printed(nodes.join("\n") + "\n"),
        ("get", "kubeconfig") => Done::Kubectl(["config", "view", "--raw", "--minify"].map(str::to_owned).to_vec()),
        ("export", "kubeconfig") => Done::After(use_context(name, format!("Set kubectl context to \"kind-{name}\"\n"))),
        ("export", "logs") if hosts.is_off() => Done::failed(format!("ERROR: unknown cluster {name:?}\n"), 1),
        ("export", "logs") => export_logs(hosts, name, line.operand(2)),
        ("load", "docker-image") => local_images::load_into_kind(hosts, &line),
        ("load", "image-archive") => Done::reported(String::new()),
        ("version", _) => Done::printed(version() + "\n"),
        (verb, what) => Done::Missing(format!("kind {verb} {what}").trim_end().to_owned()),
    }
}

fn version() -> String {
    format!("kind {VERSION} go1.25.0 linux/amd64")
}

/// Writes the logs of all containers to a folder, as containerd keeps them on the nodes.
fn export_logs(hosts: &Hosts<'_>, cluster: &str, folder: &str) -> Done {
    let folder = match folder {
        "" => format!("/tmp/{}", hosts.world.setup().rng("kind", "folder", "", hosts.world.handled()).below(1 << 32)),
        folder => folder.to_owned(),
    };
    let mut files = vec![(format!("{folder}/kind-version.txt"), version())];
    let nodes = hosts.world.setup().nodes.iter();
    files.extend(nodes.map(|node| (format!("{folder}/{}/kubernetes-version.txt", node.name), KUBERNETES.to_owned())));
    let now = hosts.world.now();
    for pod in hosts.world.objects(Kind::Pod) {
        let shown = json::to_json(&pod);
        let node = text(&shown, "/spec/nodeName");
        let Some(kubelet) = hosts.node_called(node).and_then(|node| hosts.world.kubelets().get(node as usize)) else {
            continue;
        };
        let (meta, uid) = (pod.meta(), kubelet.uid_of(&pod));
        let lists = ["initContainerStatuses", "containerStatuses"];
        for status in lists.iter().flat_map(|list| shown["status"][list].as_array().into_iter().flatten()) {
            let (name, restarts) = (text(status, "/name"), status["restartCount"].as_u64().unwrap_or(0));
            for (previous, run) in [(false, Some(restarts)), (true, restarts.checked_sub(1))] {
                let (Some(run), Ok(lines)) = (run, kubelet.logs(uid, name, previous, now)) else { continue };
                let line = |(at, line): (Instant, String)| format!("{} stdout F {line}\n", timestamp(at));
                let path =
                    format!("{folder}/{node}/pods/{}_{}_{}/{name}/{run}.log", meta.namespace, meta.name, meta.uid);
                files.push((path, lines.into_iter().map(line).collect()));
            }
        }
    }
    Done::Wrote {
        stdout: format!("{folder}\n"),
        stderr: format!("Exporting logs for cluster {cluster:?} to:\n"),
        files,
    }
}

fn timestamp(at: Instant) -> String {
    let at = i128::from(json::EPOCH_NS) + i128::from(at.as_nanos());
    Timestamp::from_nanosecond(at).map_or_else(|_| String::new(), |at| format!("{at:.9}"))
}

fn create(name: &str, nodes: usize) -> Done {
    let mut steps = vec![
        format!("Ensuring node image ({IMAGE}) 🖼"),
        format!("Preparing nodes {}", "📦 ".repeat(nodes)),
        "Writing configuration 📜".to_owned(),
        "Starting control-plane 🕹️".to_owned(),
        "Installing CNI 🔌".to_owned(),
        "Installing StorageClass 💾".to_owned(),
    ];
    if nodes > 1 {
        steps.push("Joining worker nodes 🚜".to_owned());
    }
    let steps: String = steps.iter().map(|step| format!(" ✓ {step}\n")).collect();
    Done::Started(use_context(
        name,
        format!(
            "Creating cluster {name:?} ...\n{steps}Set kubectl context to \"kind-{name}\"\nYou can now use your cluster with:\n\n\
             kubectl cluster-info --context kind-{name}\n\nHave a nice day! 👋\n"
        ),
    ))
}

fn use_context(name: &str, stdout: String) -> Rest {
    let words = ["config", "use-context", &format!("kind-{name}")].map(str::to_owned).to_vec();
    Rest { calls: [(words, None)].into(), stdout }
}

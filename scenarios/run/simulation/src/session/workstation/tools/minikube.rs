//! `minikube`: the simulated cluster as its only profile.
//!
//! Models: minikube v1.38 cmd/minikube/cmd/{start,status,service,ip,stop,delete}.go, cmd/minikube/cmd/config/enable.go,
//! pkg/minikube/{service,style,node}.
//! Left out, with the assumption `missing-program`: add-ons other than `ingress` and `metrics-server`, further nodes,
//! mounts, tunnels.
//! Left out, with the assumption `second-cluster`: several profiles at a time.

mod add_ons;
mod needs;
mod service;

use kubectl::GoTemplate;
use serde_json::{Value, json};

use super::flags::MINIKUBE;
use super::table::boxed;
use super::{ContextChange, Done, Line, NewContext, Rest, local_images, remote};
use crate::session::workstation::Invocation;
use crate::session::workstation::clusters::{ClusterTool, Clusters, WantedNodes};
use crate::session::workstation::hosts::Hosts;

const TOOL: ClusterTool = ClusterTool::Minikube;
const VERSION: &str = "v1.38.1";
const KUBERNETES: &str = "v1.36.2";
const NO_PROFILE: &str = "\n🤹  Exiting due to MK_USAGE_NO_PROFILE: No minikube profile was found.\n💡  Suggestion: \n\n    \
    You can create one using 'minikube start'.\n\n";

// The exit codes of pkg/minikube/reason/exitcodes.go.
const USAGE_ERROR: i32 = 14;
const GUEST_NOT_RUNNING: i32 = 83;
const GUEST_NOT_FOUND: i32 = 85;

pub(super) fn run(hosts: &mut Hosts<'_>, args: &[String], invocation: &Invocation) -> Done {
    let line = match args.first().is_some_and(|verb| verb == "kubectl") {
        true => Line::of(args, &[], 1),
        false => match MINIKUBE.read(args) {
            Ok(line) => line,
            Err(done) => return done,
        },
    };
    let default_profile = hosts.station.clusters.minikube_profile.as_deref().unwrap_or(TOOL.usual_name());
    let named = line.value(&["profile"]).or(invocation.read_variable("MINIKUBE_PROFILE"));
    let profile = named.unwrap_or(default_profile).to_owned();
    if let Some(refusal) = needs::check_cluster(hosts, &line, &profile) {
        return refusal;
    }
    let node = find_node(hosts, &line);

    match (line.operand(0), line.operand(1)) {
        (verb @ ("addons" | "profile" | "service" | "status" | "version"), _)
            if line.value(&["output"]).is_some_and(|format| matches!(format, "json" | "yaml")) =>
        {
            Done::Missing(format!("minikube {verb} -o {}", line.value(&["output"]).unwrap_or_default()))
        }
        ("start", _) => start(hosts, &profile, &line),
        ("status", _) => match line.value(&["format"]) {
            Some(format) => formatted_status(hosts, &profile, format, node),
            None => status(hosts, &profile),
        },
        ("ip", _) => Done::printed(format!("{}\n", hosts.world.setup().node_ip(node))),
        ("kubectl", _) => Done::Kubectl([&line.operands[1..], &line.rest].concat()),
        ("ssh", _) => remote::enter(hosts, node, &[&line.operands[1..], &line.rest].concat()),
        ("service", "list") => service::list(hosts, &line),
        ("service", name) => service::open(hosts, name, &line),
        ("addons", verb) => add_ons::run(hosts, verb, &line, &profile),
        ("image", "load") => local_images::load_into_minikube(hosts, &line),
        ("node", "list") => {
            let nodes = (0..).zip(&hosts.world.setup().nodes);
            Done::printed(
                nodes
                    .map(|(n, node)| format!("{}\t{}\n", node.name, hosts.world.setup().node_ip(n)))
                    .collect::<String>(),
            )
        }
        ("profile", "list") => match hosts.find_cluster(TOOL, Some(&profile)).or(hosts.find_cluster(TOOL, None)) {
            Some(cluster) => Done::printed(profiles(hosts, &cluster.name)),
            None => Done::failed(NO_PROFILE, USAGE_ERROR),
        },
        ("profile", "") => Done::printed(format!("{profile}\n")),
        ("profile", "default") => select_profile(hosts, TOOL.usual_name()),
        ("profile", name) => select_profile(hosts, name),
        ("update-context", _) => select_context(
            &profile,
            format!("🙄  No changes required for the \"{profile}\" context\n💗  Current context is \"{profile}\"\n"),
        ),
        ("version", _) if line.has(&["short"]) => Done::printed(format!("{VERSION}\n")),
        ("version", _) => Done::printed(format!("minikube version: {VERSION}\n")),
        ("stop", _) if line.has(&["all"]) && hosts.find_cluster(TOOL, None).is_none() => {
            Done::printed("🛑  0 node stopped.\n")
        }
        ("stop", _) => stop(hosts, &profile, &line),
        ("delete", _) => delete(hosts, &profile, &line),
        (verb, what) => Done::Missing(format!("minikube {verb} {what}").trim_end().to_owned()),
    }
}

/// The node that `--node` names, as `minikube-m02` or as `m02`, or else the control plane.
fn find_node(hosts: &mut Hosts<'_>, line: &Line) -> u32 {
    let Some(name) = line.value(&["node"]) else { return 0 };
    let first = hosts.node_name(0);
    let node = hosts.node_called(name).or_else(|| hosts.node_called(&format!("{first}-{name}")));
    if node.is_none() {
        hosts.assume(&format!("the node {name}"), &format!("be {first}"));
    }
    node.unwrap_or(0)
}

/// Models: minikube cmd/minikube/cmd/config/profile.go, which reports a missing profile with the exit code 0.
fn select_profile(hosts: &mut Hosts<'_>, name: &str) -> Done {
    if hosts.is_deleted() {
        return Done::reported(format!(
            "❌  profile \"{name}\" not found\n\
             💡  if you want to create a profile you can by this command: minikube start -p {name}\n"
        ));
    }
    hosts.note_other_cluster(TOOL, name);
    hosts.station.clusters.minikube_profile = Some(name.to_owned());
    select_context(name, format!("✅  minikube profile was successfully set to {name}\n"))
}

fn select_context(profile: &str, stdout: String) -> Done {
    Done::Configures(ContextChange::Select(profile.to_owned()), Box::new(Done::printed(stdout)))
}

/// The first start reports the creation of the cluster, later ones find it.
fn start(hosts: &mut Hosts<'_>, profile: &str, line: &Line) -> Done {
    hosts.note_ignored(
        "minikube start",
        line,
        &["addons", "extra-config", "feature-gates", "ha", "mount", "mount-string"],
    );
    hosts.note_other_version("minikube start", line, "kubernetes-version");

    let count = line.value(&["nodes"]).and_then(|count| count.parse::<u8>().ok());
    let is_first = !std::mem::replace(&mut hosts.station.initialised, true);
    let new = is_first || hosts.find_cluster(TOOL, Some(profile)).is_none();
    let context = plan_context(&mut hosts.station.clusters, profile, line, new);
    // minikube does not change the nodes of a cluster that exists.
    let nodes = count.map(|count| list_nodes(profile, count));
    let plain = list_nodes(profile, 1);
    let creation = new.then(|| hosts.plan_creation(TOOL, profile, nodes.as_ref(), Some(&plain)));
    let has_count = count.map(usize::from) == Some(hosts.world.setup().nodes.len());
    if !has_count && !creation.as_ref().is_some_and(|creation| creation.has_wanted_nodes) {
        hosts.note_ignored("minikube start", line, &["nodes"]);
    }

    let plan = creation.and_then(|creation| creation.plan);
    hosts.create_cluster(plan, Box::new(move |hosts| report_start(hosts, context, new)))
}

fn plan_context(clusters: &mut Clusters, profile: &str, line: &Line, is_new: bool) -> NewContext {
    if is_new || line.has(&["namespace"]) {
        clusters.minikube_namespace = line.value(&["namespace"]).map(str::to_owned);
    }
    NewContext {
        name: profile.to_owned(),
        namespace: clusters.minikube_namespace.as_deref().unwrap_or("default").to_owned(),
        // A set-up may have chosen a namespace or a user for the lesson.
        becomes_current: !line.has(&["keep-context"]) && !clusters.has_prepared_cluster(),
    }
}

/// Models: minikube cmd/minikube/cmd/stop.go (stopProfile).
fn stop(hosts: &mut Hosts<'_>, profile: &str, line: &Line) -> Done {
    let count = hosts.world.setup().nodes.len();
    let nodes = if count == 1 { "node" } else { "nodes" };
    // The control plane is the last one.
    let names = (0..count as u32).rev().map(|node| hosts.node_name(node));
    let stopping: String = names
        .map(|name| format!("✋  Stopping node \"{name}\"  ...\n🛑  Powering off \"{name}\" via SSH ...\n"))
        .collect();

    let mut done = Done::printed(format!("{stopping}🛑  {count} {nodes} stopped.\n"));
    if !line.has(&["keep-context-active"])
        && let Some(cluster) = hosts.find_cluster(TOOL, if line.has(&["all"]) { None } else { Some(profile) })
    {
        done = Done::Configures(ContextChange::Remove(cluster.name), Box::new(done));
    }
    hosts.power(false).then(done)
}

fn delete(hosts: &mut Hosts<'_>, profile: &str, line: &Line) -> Done {
    let meant = hosts.find_cluster(TOOL, if line.has(&["all"]) { None } else { Some(profile) });
    let profile = meant.as_ref().map_or(profile, |cluster| &cluster.name).to_owned();
    let removed = format!("💀  Removed all traces of the \"{profile}\" cluster.\n");
    let Some(cluster) = meant else {
        return Done::printed(format!("🙄  \"{profile}\" profile does not exist, trying anyways.\n{removed}"));
    };

    let names: Vec<String> = (0..hosts.world.setup().nodes.len() as u32).map(|node| hosts.node_name(node)).collect();
    let containers: String = names.iter().map(|name| format!("🔥  Deleting container \"{name}\" ...\n")).collect();
    let folders: String =
        names.iter().map(|name| format!("🔥  Removing /root/.minikube/machines/{name} ...\n")).collect();
    hosts.station.initialised = false;
    hosts.station.clusters.minikube_profile = None;
    let report = format!("🔥  Deleting \"{profile}\" in docker ...\n{containers}{folders}{removed}");
    Done::Deletes(cluster, Box::new(Done::printed(report)))
}

fn list_nodes(profile: &str, count: u8) -> WantedNodes {
    let workers = (2..=count).map(|number| format!("{profile}-m{number:02}")).collect();
    WantedNodes { like: "minikube", control_plane: profile.to_owned(), control_planes: 1, is_tainted: false, workers }
}

fn report_start(hosts: &Hosts<'_>, context: NewContext, new: bool) -> Done {
    let profile = &context.name;
    let namespace = &context.namespace;
    let (runtime, version) = hosts.runtime();
    let (selected, made) = match new {
        true => (
            "Automatically selected the docker driver",
            "🔥  Creating docker container (CPUs=2, Memory=8000MB) ...".to_owned(),
        ),
        false => (
            "Using the docker driver based on existing profile",
            format!("🏃  Updating the running docker \"{profile}\" container ..."),
        ),
    };
    let image = "gcr.io/k8s-minikube/storage-provisioner:v5";
    let stdout = format!(
        "😄  minikube {VERSION} on Debian 13 (amd64)\n✨  {selected}\n\
         👍  Starting \"{profile}\" primary control-plane node in \"{profile}\" cluster\n🚜  Pulling base image v0.0.50 ...\n\
         {made}\n📦  Preparing Kubernetes {KUBERNETES} on {runtime} {version} ...\n🔎  Verifying Kubernetes components...\n    ▪ Using \
         image {image}\n🌟  Enabled addons: storage-provisioner, default-storageclass\n🏄  Done! kubectl is now configured to use \
         \"{profile}\" cluster and \"{namespace}\" namespace by default\n"
    );
    Done::Configures(ContextChange::Write(context), Box::new(Done::Started(Rest { stdout, ..Rest::default() })))
}

fn status(hosts: &Hosts<'_>, profile: &str) -> Done {
    let setup = hosts.world.setup();
    let state = |running: bool| if running { "Running" } else { "Stopped" };
    let on = !hosts.is_off();
    let mut text = String::new();
    for node in 0..setup.nodes.len() as u32 {
        let name = hosts.node_name(node);
        let name = if node == 0 { profile } else { &name };
        let kind = if node < setup.control_planes().max(1) { "Control Plane" } else { "Worker" };
        text.push_str(&format!("{name}\ntype: {kind}\nhost: {0}\nkubelet: {0}\n", state(on)));
        if kind == "Control Plane" {
            text.push_str(&format!(
                "apiserver: {}\nkubeconfig: {}\n",
                state(on),
                if on { "Configured" } else { "Stopped" }
            ));
        }
        text.push('\n');
    }
    Done::Ended { stdout: text, stderr: String::new(), code: if on { 0 } else { 7 } }
}

/// `--format`: a template for the status of one node.
fn formatted_status(hosts: &Hosts<'_>, profile: &str, format: &str, node: u32) -> Done {
    let on = !hosts.is_off();
    let state = if on { "Running" } else { "Stopped" };
    let worker = node >= hosts.world.setup().control_planes().max(1);
    let name = if node == 0 { profile.to_owned() } else { hosts.node_name(node) };
    let (server, config) = match worker {
        true => ("Irrelevant", "Irrelevant"),
        false => (state, if on { "Configured" } else { "Stopped" }),
    };
    let status = json!({
        "Name": name, "Host": state, "Kubelet": state, "APIServer": server, "Kubeconfig": config, "Worker": worker,
        "TimeToStop": "", "DockerEnv": "", "PodManEnv": "",
    });
    match template(format, &status) {
        Ok(stdout) => Done::Ended { stdout, stderr: String::new(), code: if on { 0 } else { 7 } },
        Err(why) => Done::failed(format!("\n❌  Exiting due to MK_STATUS_TEXT: status text failure: {why}\n\n"), 10),
    }
}

/// What a Go template prints for a value.
fn template(text: &str, value: &Value) -> Result<String, String> {
    GoTemplate::parse(text)?.print(value)
}

fn profiles(hosts: &Hosts<'_>, profile: &str) -> String {
    let setup = hosts.world.setup();
    let (runtime, _) = hosts.runtime();
    let status = if hosts.is_off() { "Stopped" } else { "OK" };
    let headings =
        ["Profile", "Driver", "Runtime", "IP", "Version", "Status", "Nodes", "Active Profile", "Active Kubecontext"];
    let address = setup.node_ip(0).to_string();
    let count = setup.nodes.len().to_string();
    let row = [profile, "docker", &runtime, &address, KUBERNETES, status, &count, "*", "*"].map(str::to_owned).to_vec();
    boxed(&headings, &[row])
}

//! The nodes that a page names.

use page::{Directive, Page, Place, Step};
use simulation::commands::{Command, Effect, UNEXPANDED, describe_kubectl};
use wavetank_engine::distribution::STATIC_PODS;

/// Maximum number of nodes that a page names.
const MAX_NODES: usize = 20;
/// The nodes of the playgrounds for Kubernetes' exams. Their courses use the names anywhere, and rely on both.
const PLAYGROUND: [&str; 2] = ["controlplane", "node01"];

/// The names of a cluster's nodes.
#[derive(Default)]
pub(super) struct Nodes {
    pub control_plane: Option<String>,
    pub workers: Vec<String>,
    /// Whether there are no others.
    pub are_all: bool,
    /// Whether the page has said so.
    pub are_known: bool,
}

impl Nodes {
    pub fn of(page: &Page) -> Nodes {
        let described = page.steps.iter().find_map(|step| match step {
            Step::Directive { directive: Directive::Nodes(names), .. } => names.split_first(),
            _ => None,
        });
        if let Some((first, workers)) = described {
            return Nodes {
                control_plane: Some(first.clone()),
                workers: workers.to_vec(),
                are_all: true,
                are_known: true,
            };
        }
        let mut names: Vec<String> = Vec::new();
        for command in page.commands().filter(|command| command.place == Place::Machine) {
            for name in command.text.lines().flat_map(named_nodes) {
                // A mistyped name in `kubectl debug node/NAME` would start a pod on a node that should not exist.
                let exists = !command.text.contains(" debug ") || is_shown(page, &name);
                if exists && !names.contains(&name) && names.len() < MAX_NODES {
                    names.push(name);
                }
            }
        }
        let (planes, mut workers): (Vec<String>, Vec<String>) =
            names.into_iter().partition(|name| controls(page, name));
        let [plane, worker] = PLAYGROUND;
        let in_playground = page.commands().any(|it| mentions(&it.text, plane) || it.prompt.contains(plane));
        let control_plane =
            planes.into_iter().next().or_else(|| page.commands().find_map(|it| of_static_pod(&it.text)));
        let control_plane = control_plane.or_else(|| in_playground.then(|| plane.to_owned()));
        workers.retain(|name| Some(name) != control_plane.as_ref());
        let are_all = control_plane.as_deref() == Some(plane);
        if are_all && workers.is_empty() {
            workers.push(worker.to_owned());
        }
        Nodes { control_plane, workers, are_all, are_known: false }
    }

    /// Those that are assumed, each with what it is taken for.
    pub fn assumed(self) -> Vec<(String, &'static str)> {
        let plane = self.control_plane.map(|name| (name, "the control plane"));
        let all = plane.into_iter().chain(self.workers.into_iter().map(|name| (name, "a worker")));
        all.filter(|(name, _)| !self.are_known && name != "minikube").collect()
    }
}

/// Whether a command has the name of a node, also at the end of a pod's.
pub(super) fn mentions(command: &str, node: &str) -> bool {
    let mut words = command.split(|c: char| !c.is_ascii_alphanumeric() && !matches!(c, '-' | '.'));
    words.any(|word| word.strip_suffix(node).is_some_and(|before| before.is_empty() || before.ends_with('-')))
}

/// The node in the name of a pod of the control plane that a command names: `logs kube-apiserver-k8s-master`.
fn of_static_pod(command: &str) -> Option<String> {
    let words: Vec<&str> = command.lines().next()?.split_whitespace().collect();
    let is_of_pods = words.iter().any(|word| matches!(*word, "exec" | "logs" | "pod" | "pods" | "po"));
    let words = words.iter().filter(|_| is_of_pods && command.contains("kube-system"));
    let mut nodes =
        words.flat_map(|word| STATIC_PODS.iter().filter_map(|pod| word.strip_prefix(pod)?.strip_prefix('-')));
    nodes.find(|node| is_name(node) && node.starts_with(char::is_alphabetic)).map(str::to_owned)
}

/// Whether an output of the page has a name.
fn is_shown(page: &Page, name: &str) -> bool {
    page.commands().filter_map(|command| command.shown.as_ref()).any(|shown| shown.text.contains(name))
}

/// Whether a node is part of the control plane: by an output of the page, or else by its name.
fn controls(page: &Page, node: &str) -> bool {
    let has_role = |word: &str| ["control-plane", "controlplane", "master"].iter().any(|role| word.contains(role));
    let shown = page.commands().filter_map(|command| command.shown.as_ref());
    let is_listed = shown.flat_map(|shown| shown.text.lines()).any(|line| {
        let mut words = line.split_whitespace();
        words.next() == Some(node) && words.any(has_role)
    });
    is_listed || has_role(node) || node == "minikube"
}

/// The nodes that a command names.
fn named_nodes(line: &str) -> Vec<String> {
    let mut words = line.split_whitespace();
    match words.next() {
        Some("kubectl" | "k") => {}
        Some("ssh") => {
            let host = words.next().filter(|host| is_name(host) && !host.contains('.'));
            return host.map(str::to_owned).into_iter().collect();
        }
        Some("curl" | "wget") => {
            // Other hosts without a domain are Services.
            let hosts =
                words.filter_map(|word| word.trim_start_matches("http://").split_once(':')).map(|(host, _)| host);
            let is_node = |host: &&str| {
                let stem = host.trim_end_matches(|c: char| c.is_ascii_digit());
                stem.len() < host.len() && matches!(stem.trim_end_matches('-'), "node" | "worker")
            };
            return hosts.filter(is_node).map(str::to_owned).collect();
        }
        _ => return Vec::new(),
    }
    let commands = describe_kubectl(line);
    commands.iter().flat_map(list_node_operands).filter(|name| is_name(name)).map(str::to_owned).collect()
}

fn list_node_operands(command: &Command) -> Vec<&str> {
    let operands = Vec::from_iter(command.operands.iter().map(String::as_str).take_while(|word| *word != UNEXPANDED));
    if matches!(command.name().as_str(), "cordon" | "drain" | "uncordon" | "top node") {
        return operands;
    }
    // A page may delete a node that only its own cluster has had.
    let takes_kind = !matches!(command.effect, Effect::Creates | Effect::Enters) && command.verb != "delete";
    match operands[..] {
        ["node" | "nodes" | "no", ..] if takes_kind => operands[1..].to_vec(),
        _ => {
            operands.into_iter().filter_map(|word| word.strip_prefix("node/").or(word.strip_prefix("nodes/"))).collect()
        }
    }
}

/// Whether a word can be a node's name, and is none of the names that the cluster has anyway.
fn is_name(word: &str) -> bool {
    let letter = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    word.starts_with(letter)
        && word.ends_with(letter)
        && word.chars().all(|c| letter(c) || matches!(c, '-' | '.'))
        && !word.starts_with("kind-")
}

#[cfg(test)]
mod tests {
    use super::*;

    const SUBSTITUTED: &str = "kubectl label node $(kubectl get nodes -o name) public=true";

    #[test]
    fn commands_name_nodes() {
        assert_eq!(named_nodes("kubectl label nodes node01 disktype=ssd"), ["node01"]);
        assert_eq!(named_nodes("kubectl -n kube-system drain worker-9 --ignore-daemonsets"), ["worker-9"]);
        assert_eq!(named_nodes("kubectl --context lab drain --grace-period 5 worker-9"), ["worker-9"]);
        assert_eq!(named_nodes("kubectl get node/a.b -o wide"), ["a.b"]);
        for other in
            ["kubectl get nodes", "kubectl describe pod web", "kubectl cordon $NODE", "echo node/x", SUBSTITUTED]
        {
            assert!(named_nodes(other).is_empty(), "{other}");
        }
        assert_eq!(named_nodes("kubectl label node a ssd=1 # fast ones"), ["a"]);
    }
}

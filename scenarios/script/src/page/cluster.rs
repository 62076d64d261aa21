//! The cluster of a page that describes none: like that of the installer which the page calls, else like kind's;
//! with the nodes that its commands name, and what they need besides.

use page::{Page, Place};

/// Number of workers, unless the page names more.
const WORKERS: usize = 2;
/// Maximum number of nodes that a page names.
const MAX_NODES: usize = 20;
/// Verbs that `node NAME` follows, and those that take only nodes.
const OF_OBJECTS: [&str; 7] = ["annotate", "describe", "edit", "get", "label", "taint", "top"];
const OF_NODES: [&str; 3] = ["cordon", "drain", "uncordon"];
/// Flags with a value as a word of its own.
const WITH_VALUE: [&str; 9] = ["-n", "-l", "-o", "-L", "-f", "--namespace", "--selector", "--output", "--timeout"];

/// The keys of `cluster(#{ … })`.
pub(super) fn like_the_learners(page: &Page) -> String {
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
    names.retain(|name| !controls(page, name));
    let like = installer(page);
    let workers = if like == "minikube" { 0 } else { WORKERS };
    let named = names.iter().map(|name| format!("#{{ name: {name:?} }}"));
    let others = std::iter::repeat_n("#{}".to_owned(), workers.saturating_sub(names.len()));
    let nodes = named.chain(others).collect::<Vec<_>>().join(", ");
    let has = |words: &[&str]| page.commands().any(|command| words.iter().any(|word| command.text.contains(word)));
    let installs = page.commands().any(|it| {
        ["apply", "create", "addons enable"].iter().any(|verb| it.text.contains(verb))
            && it.text.contains("metrics-server")
    });
    let metrics = match has(&["kubectl top ", "autoscale", "metrics-server"]) {
        true if installs => ", metrics_server: #{ installed: false }",
        true => ", metrics_server: true",
        false => "",
    };
    let balancers = if shows_balancer(page) { ", load_balancers: true" } else { "" };
    format!("like: {like:?}, nodes: [{nodes}]{metrics}{balancers}")
}

/// The installer that the page calls.
fn installer(page: &Page) -> &'static str {
    let calls = |program: &str| {
        let first = |line: &str| line.trim().trim_start_matches("sudo ").split(' ').next() == Some(program);
        page.commands().any(|command| command.text.lines().any(first))
    };
    ["minikube", "kubeadm"].into_iter().find(|program| calls(program)).unwrap_or("kind")
}

/// Whether an output of the page has a name.
fn is_shown(page: &Page, name: &str) -> bool {
    page.commands().filter_map(|command| command.shown.as_ref()).any(|shown| shown.text.contains(name))
}

/// Whether an output of the page has a node as part of the control plane.
fn controls(page: &Page, node: &str) -> bool {
    let shown = page.commands().filter_map(|command| command.shown.as_ref());
    shown.flat_map(|shown| shown.text.lines()).any(|line| {
        let mut words = line.split_whitespace();
        words.next() == Some(node) && words.any(|word| word.contains("control-plane") || word.contains("master"))
    })
}

/// Whether an output of the page has the external address of a load balancer.
fn shows_balancer(page: &Page) -> bool {
    let shown = page.commands().filter_map(|command| command.shown.as_ref());
    shown.flat_map(|shown| shown.text.lines()).any(|line| {
        let words: Vec<&str> = line.split_whitespace().collect();
        let at = words.iter().position(|word| *word == "LoadBalancer");
        line.contains("LoadBalancer Ingress:")
            || at
                .and_then(|at| words.get(at + 2))
                .is_some_and(|address| address.contains('.') && !address.contains('/'))
    })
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
        _ => return Vec::new(),
    }
    let mut plain = Vec::new();
    while let Some(word) = words.next() {
        if WITH_VALUE.contains(&word) {
            words.next();
        } else if matches!(word, "|" | "--" | "&&" | ";") || word.contains(['$', '`']) {
            // Another command begins.
            break;
        } else if !word.starts_with('-') {
            plain.push(word);
        }
    }
    let names: Vec<&str> = match plain.as_slice() {
        [verb, names @ ..] if OF_NODES.contains(verb) => names.to_vec(),
        [verb, "node" | "nodes" | "no", names @ ..] if OF_OBJECTS.contains(verb) => names.to_vec(),
        [_, names @ ..] => {
            names.iter().filter_map(|word| word.strip_prefix("node/").or(word.strip_prefix("nodes/"))).collect()
        }
        [] => Vec::new(),
    };
    names.into_iter().filter(|name| is_name(name)).map(str::to_owned).collect()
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
    fn the_cluster_has_the_nodes_that_the_page_names() {
        assert_eq!(named_nodes("kubectl label nodes node01 disktype=ssd"), ["node01"]);
        assert_eq!(named_nodes("kubectl -n kube-system drain worker-9 --ignore-daemonsets"), ["worker-9"]);
        assert_eq!(named_nodes("kubectl get node/a.b -o wide"), ["a.b"]);
        for other in
            ["kubectl get nodes", "kubectl describe pod web", "kubectl cordon $NODE", "echo node/x", SUBSTITUTED]
        {
            assert!(named_nodes(other).is_empty(), "{other}");
        }
        let page = Page::parse("```sh\nkubectl debug node/typo --image=busybox\n```\n").unwrap();
        assert_eq!(like_the_learners(&page), "like: \"kind\", nodes: [#{}, #{}]");
        let page = Page::parse("```sh\nkubectl cordon node01\n```\n").unwrap();
        assert_eq!(like_the_learners(&page), "like: \"kind\", nodes: [#{ name: \"node01\" }, #{}]");
    }
}

//! The cluster of a page that describes none: like that of the installer which the page calls, else like kind's;
//! with the nodes that its commands name, and what they need besides.

use page::{Directive, Page, Step};
use simulation::commands::has_verb;
use simulation::project::ProjectFile;

use super::nodes::Nodes;

/// Number of workers, unless the page names more.
const WORKERS: usize = 2;
const NOT_YET_INSTALLED: &str = "#{ installed: false }";

/// A key of `cluster(#{ … })`, with its value as in a script.
pub(super) type Key = (&'static str, String);

/// The keys that the project's file leaves open, and the nodes if the page declares them: those are no guess.
pub(super) fn in_project(page: &Page, project: &ProjectFile) -> Vec<Key> {
    let declares_nodes = Nodes::of(page).are_known;
    let is_declared = |(key, _): &Key| match *key {
        "nodes" | "control_plane" => declares_nodes,
        "like" => declares_nodes && !project.cluster().contains_key("like"),
        _ => false,
    };
    let (declared, guessed): (Vec<Key>, Vec<Key>) = like_the_readers(page).into_iter().partition(is_declared);
    [declared, project.left_open(guessed)].concat()
}

/// What a page that describes its cluster needs besides: the metrics server works only in a cluster that expects one.
pub(super) fn beside_directive(page: &Page, project: &ProjectFile) -> Vec<Key> {
    let decides = |keys: &str| ["metrics_server", "only", "from"].iter().any(|key| keys.contains(key));
    let is_decided = page.directives().any(|(_, it)| matches!(it, Directive::Cluster(keys) if decides(keys)));
    let is_needed = !is_decided && installs_metrics_server(page);
    project.left_open(Vec::from_iter(is_needed.then(|| ("metrics_server", NOT_YET_INSTALLED.to_owned()))))
}

fn like_the_readers(page: &Page) -> Vec<Key> {
    let named = Nodes::of(page);
    let like = installer(page, &named);
    let usual = if like == "minikube" || named.are_all { 0 } else { WORKERS };
    // The control plane is one of the nodes.
    let workers = if named.are_known { usual } else { usual.max(required_nodes(page).saturating_sub(1)) };
    let others = std::iter::repeat_n("#{}".to_owned(), workers.saturating_sub(named.workers.len()));
    let nodes = named.workers.iter().map(|name| format!("#{{ name: {name:?} }}")).chain(others);
    let nodes = nodes.collect::<Vec<_>>().join(", ");
    // A single node has to run the pods as well.
    let untainted = if named.are_known && named.workers.is_empty() { ", tainted: false" } else { "" };
    let plane = named.control_plane.map(|name| ("control_plane", format!("#{{ name: {name:?}{untainted} }}")));
    let has = |words: &[&str]| page.commands().any(|command| words.iter().any(|word| command.text.contains(word)));
    let installs = installs_metrics_server(page);

    let mut keys = vec![("like", format!("{like:?}")), ("nodes", format!("[{nodes}]"))];
    keys.extend(plane);
    if page.commands().any(|command| has_verb(&command.text, "top")) || has(&["autoscale", "metrics-server"]) {
        keys.push(("metrics_server", if installs { NOT_YET_INSTALLED } else { "true" }.to_owned()));
    }
    if shows_balancer(page) {
        keys.push(("load_balancers", "true".to_owned()));
    }
    keys
}

fn installs_metrics_server(page: &Page) -> bool {
    page.commands().filter(|command| command.skip.is_none()).any(|command| {
        ["apply", "create", "addons enable"].iter().any(|verb| command.text.contains(verb))
            && command.text.contains("metrics-server")
    })
}

/// The installer that the page calls, or whose nodes it names.
fn installer(page: &Page, nodes: &Nodes) -> &'static str {
    let calls = |program: &str| {
        let first = |line: &str| line.trim().trim_start_matches("sudo ").split(' ').next() == Some(program);
        page.commands().any(|command| command.text.lines().any(first))
    };
    // Playgrounds provision volumes, which kubeadm alone does not.
    let claims = page.steps.iter().any(|step| match step {
        Step::Command(page::Command { text, .. }) | Step::File { text, .. } => {
            text.contains("PersistentVolumeClaim") || text.contains("volumeClaimTemplates")
        }
        _ => false,
    });
    let by_names = match nodes.control_plane.as_deref() {
        Some("minikube") => "minikube",
        _ if nodes.are_all && !claims => "kubeadm",
        None if nodes.workers.is_empty() && is_of_minikube(page) => "minikube",
        _ => "kind",
    };
    ["minikube", "kubeadm"].into_iter().find(|program| calls(program)).unwrap_or(by_names)
}

/// Whether the page lists only Kubernetes' own namespaces, as minikube has them, and needs no second node.
fn is_of_minikube(page: &Page) -> bool {
    let lists = |shown: &page::Shown| {
        let has = |name: &str| shown.text.lines().any(|line| line.starts_with(name) && line.contains("Active"));
        has("kube-node-lease") && !has("local-path-storage")
    };
    page.commands().filter_map(|command| command.shown.as_ref()).any(lists)
        && !page.commands().any(|command| command.text.contains("node") || command.text.starts_with("kind "))
}

/// The number in "a cluster with at least four nodes"; 0 if the page has no such words.
fn required_nodes(page: &Page) -> usize {
    const NUMBERS: [&str; 7] = ["zero", "one", "two", "three", "four", "five", "six"];
    let required = page.text.split("cluster with at least ").skip(1).filter_map(|rest| {
        let mut words = rest.split_whitespace();
        let number = words.next()?;
        let number =
            NUMBERS.iter().position(|it| *it == number).or(number.parse().ok().filter(|n| *n < NUMBERS.len()))?;
        match words.next()?.trim_end_matches([',', '.']) {
            "nodes" => Some(number),
            "worker" | "workers" => Some(number + 1),
            _ => None,
        }
    });
    required.max().unwrap_or(0)
}

/// Whether the page has or names a NetworkPolicy.
pub(crate) fn is_about_policies(page: &Page) -> bool {
    ["NetworkPolicy", "networkpolicy", "netpol"].iter().any(|word| page.text.contains(word))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cluster_has_the_nodes_that_the_page_names() {
        let of = |command: &str| {
            crate::project::map_entries(&like_the_readers(&Page::parse(&format!("```sh\n{command}\n```\n")).unwrap()))
        };
        assert_eq!(of("kubectl debug node/typo --image=busybox"), "like: \"kind\", nodes: [#{}, #{}]");
        assert_eq!(of("kubectl cordon node01"), "like: \"kind\", nodes: [#{ name: \"node01\" }, #{}]");
        let playground =
            "like: \"kubeadm\", nodes: [#{ name: \"node01\" }], control_plane: #{ name: \"controlplane\" }";
        assert_eq!(of("kubectl -n kube-system logs etcd-controlplane"), playground);
    }
}

//! The configuration of `kind create cluster --config`.
//!
//! Models: kind v0.32 pkg/apis/config/v1alpha4/types.go, pkg/cluster/internal/providers/common/namer.go.
//! Left out, with the assumption `program-feature`: all but the name, and the roles and labels of nodes.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::session::workstation::clusters::WantedNodes;

/// The keys that say what the file is.
const HEADER: [&str; 2] = ["apiVersion", "kind"];

#[derive(Default, Deserialize)]
pub(super) struct Config {
    pub name: Option<String>,
    #[serde(default)]
    nodes: Vec<Node>,
    #[serde(flatten)]
    others: BTreeMap<String, IgnoredAny>,
}

#[derive(Deserialize)]
struct Node {
    #[serde(default)]
    role: Role,
    #[serde(default)]
    labels: BTreeMap<String, serde_json::Value>,
    #[serde(flatten)]
    others: BTreeMap<String, IgnoredAny>,
}

#[derive(Clone, Copy, Default, PartialEq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Role {
    #[default]
    ControlPlane,
    Worker,
}

impl Config {
    /// `None` if the text is no such configuration.
    pub fn read(text: &str) -> Option<Config> {
        let config: Config = serde_json::from_value(go::yaml::configuration(text).ok()?).ok()?;
        (config.nodes.is_empty() || config.count(Role::ControlPlane) > 0).then_some(config)
    }

    pub fn list_nodes(&self, cluster: &str) -> WantedNodes {
        let workers = Vec::from_iter((0..self.count(Role::Worker)).map(|n| name_node(cluster, Role::Worker, n)));
        WantedNodes {
            like: "kind",
            control_plane: name_node(cluster, Role::ControlPlane, 0),
            control_planes: self.count(Role::ControlPlane).max(1),
            is_tainted: self.nodes.len() > 1,
            workers,
        }
    }

    /// The arguments of kubectl that give the nodes their labels.
    pub fn list_label_commands(&self, cluster: &str) -> Vec<Vec<String>> {
        let mut commands = Vec::new();
        for (place, node) in self.nodes.iter().enumerate().filter(|(_, node)| !node.labels.is_empty()) {
            let number = self.nodes[..place].iter().filter(|other| other.role == node.role).count();
            let mut words = ["label", "--overwrite", "node"].map(str::to_owned).to_vec();
            words.push(name_node(cluster, node.role, number));
            for (key, value) in &node.labels {
                words.push(format!("{key}={}", value.as_str().map_or_else(|| value.to_string(), str::to_owned)));
            }
            commands.push(words);
        }
        commands
    }

    pub fn list_ignored_keys(&self) -> BTreeSet<&str> {
        let keys = self.others.keys().chain(self.nodes.iter().flat_map(|node| node.others.keys()));
        keys.map(String::as_str).filter(|key| !HEADER.contains(key)).collect()
    }

    fn count(&self, role: Role) -> usize {
        self.nodes.iter().filter(|node| node.role == role).count()
    }
}

/// `demo-worker`, `demo-worker2`. `number` counts the nodes of a role from 0.
fn name_node(cluster: &str, role: Role, number: usize) -> String {
    let role = match role {
        Role::ControlPlane => "control-plane",
        Role::Worker => "worker",
    };
    match number {
        0 => format!("{cluster}-{role}"),
        _ => format!("{cluster}-{role}{}", number + 1),
    }
}

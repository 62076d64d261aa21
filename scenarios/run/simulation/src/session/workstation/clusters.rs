//! Which cluster `kind`, `k3d` and `minikube` have created, and whether their next command needs a new one.
//!
//! A session has one cluster at a time, and that exists before the first command. `session::replacement` exchanges it.

use std::sync::Arc;

use serde_json::{Map, Value, json};
use wavetank_engine::assumption::AssumptionKind;

use super::facts::ClusterChange;
use super::hosts::Hosts;
use crate::session::{Overrides, Session};

/// Most nodes that a command can ask for. A lesson with more describes its cluster itself.
const MAX_NODES: usize = 50;

#[derive(Clone, Default)]
pub struct Clusters {
    /// The present cluster, if a tool has created or reported it.
    pub(in crate::session) created: Option<LocalCluster>,
    /// The profile that `minikube profile NAME` has made the default.
    pub(super) minikube_profile: Option<String>,
    /// What `minikube start --namespace` has chosen. The profile keeps that for its later starts.
    pub(super) minikube_namespace: Option<String>,
    /// Whether the reader's commands have changed an object in it.
    pub(super) is_used: bool,
    /// Whether a set-up, which the reader does not see, has run in it.
    is_prepared: bool,
    /// The session as it was when its cluster was deleted, until another one is created.
    pub(in crate::session) deleted: Option<Box<Session>>,
    /// The same for the clusters before the present one.
    pub(in crate::session) earlier: Vec<Session>,
    /// What the first cluster was made from, if its nodes are only a guess.
    guessed: Option<Arc<(Value, Overrides)>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ClusterTool {
    Kind,
    K3d,
    Minikube,
}

impl ClusterTool {
    /// The name of a cluster for which the command gives none.
    pub const fn usual_name(self) -> &'static str {
        match self {
            ClusterTool::Kind => "kind",
            ClusterTool::K3d => "k3s-default",
            ClusterTool::Minikube => "minikube",
        }
    }

    pub fn name_cluster(self, name: &str) -> LocalCluster {
        LocalCluster { tool: self, name: name.to_owned() }
    }
}

/// A cluster as a tool knows it. No tool sees the clusters of another.
#[derive(Clone, PartialEq, Eq)]
pub(in crate::session) struct LocalCluster {
    tool: ClusterTool,
    pub name: String,
}

impl LocalCluster {
    pub fn name_context(&self) -> String {
        match self.tool {
            ClusterTool::Kind => format!("kind-{}", self.name),
            ClusterTool::K3d => format!("k3d-{}", self.name),
            ClusterTool::Minikube => self.name.clone(),
        }
    }
}

/// The nodes that a tool's flags or configuration name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct WantedNodes {
    /// The installer that the cluster resembles.
    pub like: &'static str,
    /// The name of the first node of the control plane.
    pub control_plane: String,
    pub control_planes: usize,
    pub is_tainted: bool,
    pub workers: Vec<String>,
}

/// What a new cluster is made from.
pub(in crate::session) enum Plan {
    /// The settings and nodes of the present one.
    Same,
    Described(Value, Box<Overrides>),
}

/// Whether a command that creates a cluster reports the present one, or gets a new one.
pub(super) struct Creation {
    pub plan: Option<Plan>,
    /// Whether the cluster will have the nodes that the command has named.
    pub has_wanted_nodes: bool,
}

impl Clusters {
    /// Lets a command that creates a cluster choose its nodes. The first cluster was made from `spec`.
    pub fn leave_nodes_open(&mut self, spec: Value, overrides: Overrides) {
        self.guessed = Some(Arc::new((spec, overrides)));
    }

    /// A set-up runs before the lesson creates its cluster, and is meant for that cluster.
    pub fn note_set_up(&mut self) {
        self.is_prepared = true;
    }

    /// Whether the next command that creates a cluster gets the one that a set-up has prepared.
    pub(super) fn has_prepared_cluster(&self) -> bool {
        self.is_prepared && self.created.is_none() && self.deleted.is_none()
    }

    /// The clusters that another one has replaced, the first one first.
    pub fn list_earlier(&self) -> &[Session] {
        &self.earlier
    }

    /// The cluster as it was before its deletion, while there is no other.
    pub fn deleted(&self) -> Option<&Session> {
        self.deleted.as_deref()
    }

    /// For a command that names no nodes.
    fn repeat_first(&self) -> Plan {
        match self.guessed.as_deref() {
            Some((spec, overrides)) => Plan::Described(spec.clone(), Box::new(overrides.clone())),
            None => Plan::Same,
        }
    }

    fn describe(&self, nodes: &WantedNodes) -> Option<Plan> {
        let (spec, overrides) = self.guessed.as_deref()?;
        let can_be_simulated =
            [1, 3, 5, 7].contains(&nodes.control_planes) && nodes.control_planes + nodes.workers.len() <= MAX_NODES;
        if !can_be_simulated {
            return None;
        }

        let mut spec: Map<String, Value> = spec.as_object()?.clone();
        spec.insert("like".to_owned(), nodes.like.into());
        spec.insert("nodes".to_owned(), nodes.workers.iter().map(|name| json!({ "name": name })).collect());
        spec.insert("control_plane".to_owned(), json!({ "name": nodes.control_plane, "tainted": nodes.is_tainted }));
        if nodes.control_planes > 1 {
            spec.insert("etcd".to_owned(), nodes.control_planes.into());
        }
        Some(Plan::Described(spec.into(), Box::new(overrides.clone())))
    }
}

impl Hosts<'_> {
    pub(super) fn is_deleted(&self) -> bool {
        self.station.clusters.deleted.is_some()
    }

    /// The present cluster, if the tool knows it by this name, or by any name for `None`. A cluster that no command has
    /// created is known to each tool by any name.
    pub(super) fn find_cluster(&self, tool: ClusterTool, name: Option<&str>) -> Option<LocalCluster> {
        if self.is_deleted() {
            return None;
        }
        match &self.station.clusters.created {
            Some(own) if own.tool == tool && name.is_none_or(|name| name == own.name) => Some(own.clone()),
            Some(_) => None,
            None => Some(tool.name_cluster(name.unwrap_or(tool.usual_name()))),
        }
    }

    /// Reports that a command acts on the present cluster although it names another. The name may be a mistake, or the
    /// reader may have that cluster too.
    pub(super) fn note_other_cluster(&mut self, tool: ClusterTool, name: &str) {
        self.note_other_context(&tool.name_cluster(name).name_context());
    }

    /// The same for a call of kubectl, as with `--context kind-kind` after `kind create cluster --name dev`.
    pub(in crate::session) fn note_other_context(&mut self, context: &str) {
        if let Some(own) = &self.station.clusters.created
            && own.name_context() != context
        {
            let assumed = format!("be {}, the last cluster that was created", own.name_context());
            self.assume(&format!("the cluster {context}"), &assumed);
        }
    }

    /// Decides what a command gets that creates a cluster. If the command names no `nodes`, a new cluster gets the
    /// `plain` ones, or else those of the first cluster.
    pub(super) fn plan_creation(
        &mut self,
        tool: ClusterTool,
        name: &str,
        nodes: Option<&WantedNodes>,
        plain: Option<&WantedNodes>,
    ) -> Creation {
        let has_nodes = nodes.is_some_and(|nodes| self.has_nodes(nodes));
        let is_deleted = self.is_deleted();
        let clusters = &mut self.station.clusters;
        let is_prepared = clusters.has_prepared_cluster();
        let previous = clusters.created.replace(tool.name_cluster(name));
        if is_prepared {
            return Creation { plan: None, has_wanted_nodes: has_nodes };
        }

        // The cluster that no command has created is the reader's usual one, once the reader has worked in it.
        let previous = previous.or_else(|| clusters.is_used.then(|| tool.name_cluster(tool.usual_name())));
        let is_another = previous.is_some() && previous != clusters.created;
        let described = nodes.and_then(|nodes| clusters.describe(nodes));
        let has_wanted_nodes = has_nodes || described.is_some();
        let is_new = is_deleted || is_another || described.is_some() && !has_nodes;
        let described = if nodes.is_some() { described } else { plain.and_then(|plain| clusters.describe(plain)) };
        let plan = is_new.then(|| described.unwrap_or_else(|| clusters.repeat_first()));

        if !is_deleted && let Some(previous) = previous {
            let assumed = if plan.is_some() { "take the place of the first" } else { "be the first, with its objects" };
            let second = AssumptionKind::SecondCluster.about(format!("cluster {name}"));
            self.world.report_assumption(second.subject(format!("{}, then {name}", previous.name)).detail(assumed));
        }
        Creation { plan, has_wanted_nodes }
    }

    fn has_nodes(&self, wanted: &WantedNodes) -> bool {
        let setup = self.world.setup();
        let planes = setup.control_planes() as usize;
        planes == wanted.control_planes
            && self.node_name(0) == wanted.control_plane
            && setup.nodes.iter().skip(planes).map(|node| &*node.name).eq(wanted.workers.iter().map(String::as_str))
    }

    pub(super) fn note_cluster_change(&mut self, change: ClusterChange) {
        self.station.clusters.is_used = false;
        self.facts_of_caller().note_cluster(change);
    }
}

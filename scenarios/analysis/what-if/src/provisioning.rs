//! What adds nodes for waiting pods: Karpenter, or the cluster autoscaler, which also stands in for Fargate.

use std::collections::{BTreeMap, BTreeSet};

use import::Saved;
use serde_json::{Value, json};
use simulation::clouds;
use simulation::spec::karpenter::{list_node_pools, list_subnet_zones};
use verdict::coverage::Unjudged;
use verdict::text::names;
use wavetank_engine::autoscaler::karpenter::{InstanceType, NodePool};
use wavetank_engine::objects::labels::ZONE;
use wavetank_engine::objects::selector::Operator;

use crate::nodes::{Node, Nodes};

/// Number of nodes that the stand-in may add.
const STAND_IN_ADDS: usize = 1_000;

/// What adds nodes for waiting pods.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Autoscaler {
    /// Karpenter and Fargate, if the files show them; else nothing.
    #[default]
    AsSaved,
    Off,
    Groups(Vec<Group>),
}

/// Nodes whose number the cluster autoscaler changes; without `pool`, all workers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    pub pool: Option<String>,
    pub min: u64,
    pub max: u64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Provisioning {
    wanted: Autoscaler,
    /// The project's values of `autoscaler` and `karpenter`; `null` if it has none.
    of_project: [Value; 2],
    /// Those of the files.
    pub pools: Vec<NodePool>,
    /// The NodePools that cannot be read. An answer may depend on any of them.
    pub unread: Vec<Unjudged>,
    /// The NodePools whose node class shows which zones exist.
    with_subnets: BTreeSet<String>,
    pub has_karpenter: bool,
    pub assumed: Vec<String>,
}

impl Provisioning {
    /// `spec` has the project's keys for `cluster`.
    pub fn new(wanted: Autoscaler, spec: &Value, saved: &Saved) -> Self {
        let of_project = ["autoscaler", "karpenter"].map(|key| spec[key].clone());
        let pools = list_node_pools(saved).filter_map(|manifest| NodePool::read(manifest).ok()).collect();
        let unread = list_node_pools(saved).filter_map(describe_unread).collect();
        let subnets = list_subnet_zones(saved).into_iter().filter(|(_, zones)| !zones.is_empty());
        let with_subnets = subnets.map(|(pool, _)| pool.to_owned()).collect();
        Provisioning { wanted, of_project, pools, unread, with_subnets, ..Provisioning::default() }
    }

    /// Sets `autoscaler` and `karpenter` in `spec`, for a cluster with these nodes.
    pub fn choose(&mut self, nodes: &Nodes, spec: &mut Value) {
        let of_nodes = nodes.0.iter().filter_map(|node| clouds::karpenter_pool(&node.labels));
        let of_nodes = BTreeSet::from_iter(of_nodes.map(|(_, pool)| &**pool));
        let has_fargate = nodes.0.iter().any(|node| clouds::fargate(&node.labels).is_some());
        let [own_autoscaler, own_karpenter] = &self.of_project;

        let is_as_saved = self.wanted == Autoscaler::AsSaved && own_autoscaler.is_null();
        let mut autoscaler = match &self.wanted {
            Autoscaler::Groups(groups) => {
                json!({"groups": Vec::from_iter(groups.iter().zip(1..).map(|(group, number)| group.spec(number, nodes)))})
            }
            Autoscaler::AsSaved if is_as_saved && has_fargate => stand_in(nodes),
            Autoscaler::AsSaved if *own_autoscaler == true => json!({}),
            Autoscaler::AsSaved => own_autoscaler.clone(),
            Autoscaler::Off => {
                if own_autoscaler.is_null() {
                    Value::Null
                } else {
                    false.into()
                }
            }
        };
        let is_shown = !of_nodes.is_empty() || !self.pools.is_empty() || !self.unread.is_empty();
        self.has_karpenter = match own_karpenter {
            Value::Null => is_shown && is_as_saved,
            own => *own != false && self.wanted == Autoscaler::AsSaved,
        };

        let instead = match autoscaler.is_object() {
            true => format!(
                "is approximated by the cluster autoscaler: it adds nodes like the saved ones after {}",
                describe_boot(&autoscaler)
            ),
            false => "adds no nodes".to_owned(),
        };
        self.assumed = match self.has_karpenter {
            true => self.describe_karpenter(&of_nodes).into_iter().chain(self.describe_zones(nodes)).collect(),
            false if of_nodes.is_empty() => Vec::new(),
            false => vec![format!("Karpenter (pools {}) {instead}", names(&of_nodes))],
        };
        self.assumed.extend(has_fargate.then(|| format!("Fargate {instead}")));

        // Unlike the cluster autoscaler, neither of them halts when many nodes are not ready.
        if let Some(keys) = autoscaler.as_object_mut().filter(|_| has_fargate || !of_nodes.is_empty()) {
            keys.entry("max_total_unready_percentage").or_insert(100.into());
        }
        if !autoscaler.is_null() {
            spec["autoscaler"] = autoscaler;
        }
        if self.has_karpenter {
            // Its real prices and types differ, so it would move pods that no question is about.
            let mut keys = own_karpenter.as_object().cloned().unwrap_or_else(serde_json::Map::new);
            keys.entry("consolidation").or_insert(false.into());
            spec["karpenter"] = keys.into();
        } else if !own_karpenter.is_null() {
            spec["karpenter"] = false.into();
        }
    }

    /// As if [`Autoscaler::Off`] had been wanted from the start. Returns whether anything added nodes.
    pub fn turn_off(&mut self, nodes: &Nodes, spec: &mut Value) -> bool {
        let was_on = self.has_karpenter || spec["autoscaler"].is_object();
        let keys = spec.as_object_mut().expect("a cluster is described by a map");
        keys.remove("autoscaler");
        keys.remove("karpenter");

        self.wanted = Autoscaler::Off;
        self.choose(nodes, spec);
        was_on
    }

    /// The line about the zones that pools name besides those of the nodes.
    fn describe_zones(&self, nodes: &Nodes) -> Option<String> {
        let known = BTreeSet::from_iter(nodes.0.iter().filter_map(|node| Some(&**clouds::zone(&node.labels)?.1)));
        let pools = self.pools.iter().filter(|pool| !self.with_subnets.contains(&*pool.name));
        let mut unknown = BTreeSet::new();
        for rule in pools.flat_map(|pool| &pool.requirements) {
            let zones = BTreeSet::from_iter(rule.values().iter().map(|zone| &**zone));
            if **rule.key() == *ZONE && rule.operator() == Operator::In && !zones.is_disjoint(&known) {
                unknown.extend(&zones - &known);
            }
        }
        (!unknown.is_empty()).then(|| {
            format!(
                "Karpenter can start nodes in {}, where none is yet; add `kubectl get ec2nodeclasses -o yaml`",
                names(unknown)
            )
        })
    }

    fn describe_karpenter(&self, of_nodes: &BTreeSet<&str>) -> Vec<String> {
        let read = BTreeSet::from_iter(self.pools.iter().map(|pool| &*pool.name));
        let all = Some(names(of_nodes | &read)).filter(|all| !all.is_empty()).map(|all| format!(" (pools {all})"));
        let boot = describe_boot(&self.of_project[1]);
        let mut lines = vec![format!(
            "Karpenter{} starts the cheapest instance type that wavetank knows, and the node joins after {boot}; \
             `--autoscaler off` turns Karpenter off",
            all.unwrap_or_default()
        )];
        let types = InstanceType::list_bundled();
        let unknown = self.pools.iter().filter(|pool| pool.is_on_aws).flat_map(|pool| pool.list_unknown_labels(&types));
        let unknown = names(BTreeSet::from_iter(unknown));
        if !unknown.is_empty() {
            lines.push(format!(
                "the built-in instance types lack {unknown}, so a NodePool that requires such a label does not get them"
            ));
        }
        let unread = BTreeSet::from_iter(self.unread.iter().map(|one| one.who.name.as_str()));
        let missing = names(&(of_nodes - &read) - &unread);
        if !missing.is_empty() && self.of_project[1]["pools"].is_null() {
            lines.push(format!(
                "without the NodePool of {missing}, new nodes have the types and zones of the saved ones, and no limit; \
                 add `kubectl get nodepools -o yaml`"
            ));
        }
        lines
    }
}

/// `settings` is the value of `karpenter` or of `autoscaler`.
fn describe_boot(settings: &Value) -> &str {
    let of_group = || settings.pointer("/groups/0/boot");
    settings.get("boot").or_else(of_group).and_then(Value::as_str).unwrap_or("1m")
}

/// `None` if the manifest is no NodePool, or can be read.
pub(crate) fn describe_unread(manifest: &Value) -> Option<Unjudged> {
    let error = NodePool::is_manifest(manifest).then(|| NodePool::read(manifest))?.err()?;
    let help = "correct it, or leave Karpenter out with `--autoscaler off`";
    let mut inert = import::derive::Inert::new(manifest, &error.to_string(), help);
    inert.has_pods = false;
    Some(Unjudged::from(&inert))
}

/// A group for each zone, as the nodes of a group must be alike.
fn stand_in(nodes: &Nodes) -> Value {
    let mut parts = BTreeMap::<String, &Node>::new();
    for node in &nodes.0 {
        let Some(pool) = clouds::fargate(&node.labels) else { continue };
        let labels = [pool].into_iter().chain(clouds::zone(&node.labels));
        let selector: Vec<String> = labels.map(|(label, value)| format!("{label}={value}")).collect();
        parts.insert(selector.join(","), node);
    }

    let max = nodes.0.len() + STAND_IN_ADDS;
    // A machine has the size of its only pod, up to this.
    // Source: docs.aws.amazon.com/eks/latest/userguide/fargate-pod-configuration.html
    let node = json!({"cpu": "16", "memory": "120Gi", "pods": 1});
    let group = |(selector, number): (String, usize)| json!({"name": format!("fargate-{number}"), "pool": selector, "min": 0, "max": max, "node": node});
    let groups: Vec<Value> = parts.into_keys().zip(1..).map(group).collect();
    json!({"groups": groups, "max_nodes_total": max, "scale_down_enabled": false})
}

impl Group {
    fn spec(&self, number: usize, nodes: &Nodes) -> Value {
        let mut group = json!({"min": self.min, "max": self.max});
        if let Some(pool) = &self.pool {
            let mut of_clouds = nodes.0.iter().filter_map(|node| clouds::pool(&node.labels));
            let of_cloud = of_clouds.find(|(_, name)| ***name == *pool.strip_prefix("pool/").unwrap_or(pool));
            group["pool"] = of_cloud.map_or(pool.clone(), |(label, name)| format!("{label}={name}")).into();
            group["name"] = format!("group-{number}").into();
        }
        group
    }
}

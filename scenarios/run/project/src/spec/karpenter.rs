//! Parses `karpenter`, and takes from the cluster what its settings lack: NodePools, instance types and zones.

use std::collections::{BTreeMap, BTreeSet};

use diagnostics::Diagnostic;
use import::Saved;
use references::Manifest;
use serde_json::{Map, Value};
use wavetank_engine::autoscaler::karpenter::{CAPACITY_TYPE, InstanceType, Mark, NodePool, PoolError, Settings};
use wavetank_engine::kernel::Duration;
use wavetank_engine::kubelet;
use wavetank_engine::objects::labels::{HOSTNAME, REGION, REGION_BETA, ZONE};
use wavetank_engine::objects::selector::{Operator, Requirement};
use wavetank_engine::objects::{Labels, Name};
use wavetank_engine::setup::{NodeSpec, Setup};

use super::keys::{INSTANCE_TYPE, KARPENTER};
use super::{flag, items, known, label, like, read_node, text, time};
use crate::clouds::{self, SPOT_ENDING};

/// Taints that tell of a node's state, not of its pool.
const STATES: [&str; 2] = ["node.kubernetes.io/", "karpenter.sh/"];

#[derive(Debug, thiserror::Error)]
pub(super) enum KarpenterError {
    #[error("`karpenter` must be true, false, or a map like #{{ consolidation: false }}, not {0}")]
    NoMap(Value),
    #[error("a NodePool in `pools` must be a map or YAML text: {0}")]
    NoManifest(String),
    #[error("a NodePool in `pools` cannot be used: {0}")]
    Pool(#[from] PoolError),
    #[error("a type in `types` must be a map with a `name`, and a new type also needs `cpu` and `memory`; got {0}")]
    Type(Value),
    #[error("`price` must be a number of dollars such as 0.21, not {0}")]
    Price(Value),
    /// From the readers that all keys share.
    #[error("{0}")]
    Key(String),
    /// From those of them that give hints.
    #[error("{0}")]
    Map(Diagnostic),
}

impl KarpenterError {
    pub(super) fn diagnostic(&self) -> Diagnostic {
        match self {
            KarpenterError::Map(why) => why.clone(),
            _ => Diagnostic::new(self),
        }
    }
}

use KarpenterError::Key;

/// The manifests of the NodePools in the files of a cluster.
pub fn list_node_pools(saved: &Saved) -> impl Iterator<Item = &Value> {
    list_objects(saved).map(|it| it.0).filter(|it| NodePool::is_manifest(it))
}

fn list_objects(saved: &Saved) -> impl Iterator<Item = Manifest<'_>> {
    saved.objects.iter().chain(&saved.manifests).chain(&saved.undefined).map(Manifest)
}

/// By the name of a NodePool: the zones in which its saved node class has found subnets.
pub fn list_subnet_zones(saved: &Saved) -> BTreeMap<&str, Vec<&str>> {
    let classes = list_objects(saved).filter(|it| it.kind() == "EC2NodeClass");
    let classes = BTreeMap::from_iter(classes.map(|it| (it.name(), it.get("status").find_all("subnets.zone"))));
    let mut all = BTreeMap::new();
    for pool in list_node_pools(saved).map(Manifest) {
        if let Some(zones) = classes.get(pool.get("spec.template.spec.nodeClassRef.name").text()) {
            all.insert(pool.name(), zones.iter().map(|zone| zone.text()).collect());
        }
    }
    all
}

/// Adds Karpenter to a setup that has its nodes already.
pub(super) fn join(value: Option<&Value>, saved: Option<&Saved>, setup: &mut Setup) -> Result<(), KarpenterError> {
    let empty = Map::new();
    let map = match value {
        None | Some(Value::Bool(false)) => return Ok(()),
        Some(Value::Bool(true)) => &empty,
        Some(Value::Object(map)) => map,
        Some(other) => return Err(KarpenterError::NoMap(other.clone())),
    };
    known("`karpenter`", map, KARPENTER).map_err(KarpenterError::Map)?;

    // In place of a saved NodePool that cannot be read, one is assumed. Questions call that not judged.
    let of_files = saved.into_iter().flat_map(list_node_pools).filter_map(|manifest| NodePool::read(manifest).ok());
    let mut pools = BTreeMap::from_iter(of_files.chain(read_pools(map)?).map(|pool| (pool.name.clone(), pool)));

    let nodes = Vec::from_iter(setup.nodes.iter().map(|spec| (spec, kubelet::own_labels(spec))));
    let mut members = BTreeMap::<&Name, Vec<_>>::new();
    for node in &nodes {
        clouds::karpenter_pool(&node.1).into_iter().for_each(|(_, pool)| members.entry(pool).or_default().push(node));
    }
    let mut types = BTreeMap::from_iter(InstanceType::list_bundled().into_iter().map(|kind| (kind.name.clone(), kind)));
    let examples = BTreeMap::from_iter(members.values().flatten().map(|node| (name_type(node), *node)));
    for (name, (spec, labels)) in examples {
        let kind = describe_type(&name, spec, labels, types.get(&name), setup);
        types.insert(name, kind);
    }
    for described in items(map, "types", KARPENTER[1].example).map_err(Key)? {
        let kind = read_type(described, &types)?;
        types.insert(kind.name.clone(), kind);
    }

    let zone_keys = BTreeSet::from_iter(nodes.iter().flat_map(|(_, labels)| list_zone_keys(labels)));
    for (name, nodes) in &members {
        pools.entry((*name).clone()).or_insert_with(|| assume_pool(name, nodes, &zone_keys));
    }
    if pools.is_empty() {
        pools.insert("default".into(), make_default_pool());
    }

    for kind in types.values() {
        if !setup.prices.contains_key(&kind.name) {
            setup.prices.insert(kind.name.clone(), kind.price);
            setup.prices.entry(format!("{}{SPOT_ENDING}", kind.name).into()).or_insert(kind.estimate_spot_price());
        }
    }
    setup.ordered_devices.extend(types.values().filter_map(|kind| kind.machine.devices.clone()));
    let find_label = |key: &str| nodes.iter().find_map(|(_, labels)| Some((key.into(), labels.get(key)?.clone())));
    let mut settings = Settings::new(pools.into_values().collect(), types.into_values().collect(), setup);
    settings.zones = nodes.iter().filter_map(|(_, labels)| Some(clouds::zone(labels)?.1.clone())).collect();
    if let Some(saved) = saved {
        read_real_zones(saved, &mut settings);
    }
    settings.zone_keys = zone_keys;
    settings.labels = [REGION, REGION_BETA].into_iter().filter_map(find_label).collect();
    if map.contains_key("consolidation") {
        settings.consolidates = flag(map, "consolidation").map_err(Key)?;
    }
    if let Some(boot) = map.get("boot") {
        settings.boot = Duration::from_nanos(time("boot", boot).map_err(Key)?);
    }
    setup.custom.push(settings.into_process());
    Ok(())
}

fn read_real_zones(saved: &Saved, settings: &mut Settings) {
    settings.has_real_zones = !saved.objects.is_empty();
    let subnets = list_subnet_zones(saved);
    for pool in &mut settings.pools {
        let Some(zones) = subnets.get(&*pool.name) else { continue };
        pool.requirements.extend(require(ZONE, zones.iter().copied()));
        settings.zones.extend(zones.iter().map(|zone| Name::from(*zone)));
    }
}

fn read_pools(map: &Map<String, Value>) -> Result<Vec<NodePool>, KarpenterError> {
    let mut pools = Vec::new();
    for item in items(map, "pools", KARPENTER[0].example).map_err(Key)? {
        let manifests: Vec<Value> = match item {
            Value::String(text) => {
                let documents = import::documents(text).map_err(|(_, why)| KarpenterError::NoManifest(why))?;
                documents.into_iter().map(|(_, manifest)| manifest).collect()
            }
            other => vec![other.clone()],
        };
        if !manifests.iter().any(Value::is_object) {
            return Err(KarpenterError::NoManifest(format!(
                "{item} is neither; to read NodePools from a file, put the file in `from`"
            )));
        }
        for manifest in manifests {
            pools.push(NodePool::read(&manifest)?);
        }
    }
    Ok(pools)
}

/// The type may be one of `known_types`, of which it changes only what it names.
fn read_type(value: &Value, known_types: &BTreeMap<Name, InstanceType>) -> Result<InstanceType, KarpenterError> {
    let wrong = || KarpenterError::Type(value.clone());
    let mut map = value.as_object().ok_or_else(wrong)?.clone();
    known("a type in `types`", &map, INSTANCE_TYPE).map_err(KarpenterError::Map)?;
    let name = text(&map, "name").map_err(Key)?.ok_or_else(wrong)?.to_owned();
    let to_price = |price: Value| {
        let dollars = price.as_f64().filter(|dollars| (0.0..=1e6).contains(dollars));
        dollars.map(|dollars| (dollars * 1e6).round() as u64).ok_or(KarpenterError::Price(price))
    };
    let price = map.remove("price").map(to_price).transpose()?;
    map.remove("name");

    let old = known_types.get(&*name);
    let machine = match old {
        Some(old) => old.machine.clone(),
        None if map.contains_key("cpu") && map.contains_key("memory") => {
            let mut labels = Vec::from_iter(select_type_labels(&kubelet::own_labels(&NodeSpec::plain(0))));
            labels.push(label(clouds::INSTANCE_TYPE, &name.clone().into()).map_err(Key)?);
            NodeSpec { labels, ..NodeSpec::plain(0) }
        }
        None => return Err(wrong()),
    };
    let machine = read_node(machine, &Value::Object(map)).map_err(KarpenterError::Map)?;
    Ok(InstanceType::new(&name, machine, price.or(old.map(|old| old.price))))
}

fn name_type((spec, labels): &(&NodeSpec, Labels)) -> Name {
    labels.get(clouds::INSTANCE_TYPE).cloned().unwrap_or_else(|| format!("{}cpu-{}", spec.cpu, spec.memory).into())
}

fn select_type_labels(labels: &Labels) -> impl Iterator<Item = (Name, Name)> {
    labels.clone().into_iter().filter(|(key, _)| InstanceType::is_own_label(key))
}

/// A node shows the size of its type. The table, if it has the type, knows its price and further labels.
fn describe_type(
    name: &str,
    spec: &NodeSpec,
    labels: &Labels,
    row: Option<&InstanceType>,
    setup: &Setup,
) -> InstanceType {
    let mut machine = like::another(spec, "new".into(), setup);
    let of_table = row.into_iter().flat_map(|row| row.machine.labels.iter().cloned());
    machine.labels = Labels::from_iter(select_type_labels(labels).chain(of_table)).into_iter().collect();
    if machine.allocatable.is_empty() {
        machine.allocatable = kubelet::node_of(&machine, setup).status.allocatable.to_vec();
    }
    InstanceType::new(name, machine, row.map(|row| row.price))
}

fn list_zone_keys(labels: &Labels) -> impl Iterator<Item = Name> {
    let zone = clouds::zone(labels).map(|(_, zone)| zone);
    labels.iter().filter(move |(key, value)| key.ends_with("/zone") && Some(*value) == zone).map(|(key, _)| key.clone())
}

fn require<'a>(key: &str, values: impl IntoIterator<Item = &'a str>) -> Option<Requirement> {
    Requirement::new(key, Operator::In, BTreeSet::from_iter(values)).ok()
}

/// A pool that allows what its nodes have: their types, zones and kinds of capacity.
fn assume_pool(name: &str, nodes: &[&(&NodeSpec, Labels)], zone_keys: &BTreeSet<Name>) -> NodePool {
    let (first, labels) = nodes[0];
    let is_chosen = |key: &Name| {
        InstanceType::is_own_label(key)
            || zone_keys.contains(key)
            || [HOSTNAME, CAPACITY_TYPE, Mark::LABEL].contains(&&**key)
    };
    let is_common = |(key, value): &(Name, Name)| nodes.iter().all(|(_, other)| other.get(key) == Some(value));
    let zones = nodes.iter().filter_map(|(_, labels)| Some(&**clouds::zone(labels)?.1));
    let capacity = nodes.iter().map(|(_, labels)| labels.get(CAPACITY_TYPE).map_or("on-demand", |value| value));

    let mut pool = NodePool::named(name);
    pool.labels = labels.clone().into_iter().filter(|label| !is_chosen(&label.0) && is_common(label)).collect();
    pool.taints =
        first.taints.iter().filter(|(key, ..)| !STATES.iter().any(|it| key.starts_with(it))).cloned().collect();
    pool.requirements = require(ZONE, zones).into_iter().chain(require(CAPACITY_TYPE, capacity)).collect();
    pool.only_types = Some(nodes.iter().map(|node| name_type(node)).collect());
    pool
}

/// For a script that names no pool.
fn make_default_pool() -> NodePool {
    let mut pool = NodePool::named("default");
    pool.requirements
        .extend(require(CAPACITY_TYPE, ["on-demand"]).into_iter().chain(require("kubernetes.io/arch", ["amd64"])));
    pool
}

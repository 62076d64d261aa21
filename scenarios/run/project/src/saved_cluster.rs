//! Builds the setup of a cluster from one that was saved: `cluster(#{ from: "dump.json" })`.
//!
//! Its control plane is simulated; the nodes, their pods and all other objects are those of the saved cluster, at the
//! time at which it was saved. `import` reads the files.

mod drift;
mod metrics;
mod scales;
mod stand_ins;
mod unknowns;

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::settings::{KUBELET, MAX_PODS};
use import::Saved;
pub use import::derive::{Inert, Prepared};
pub(crate) use inputs::render::sources::read_in;
pub use inputs::render::sources::{is_standard_input, read_named, unbuilt_in_script};
use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
use objects::volume_limits;
use protocol::machines::NodeDevices;
use serde_json::{Value, json};
use wavetank_engine::apiserver::saved::{address_objects, from_saved};
use wavetank_engine::container::images::Observed;
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::kernel::{Duration, Instant, hash_words};
use wavetank_engine::kubelet::any_tag;
use wavetank_engine::metrics_server::demand::{Curve, Demand};
use wavetank_engine::metrics_server::{RESOLUTION, Target};
use wavetank_engine::objects::custom::Defined;
use wavetank_engine::objects::quantity::Quantity;
use wavetank_engine::objects::{ContainerState, Key, Kind, Object, Resource, json as api_json};
use wavetank_engine::setup::{NodeSpec, ServiceNetwork, Setup};

pub use self::drift::drift;
pub use self::metrics::custom_metrics;
pub use self::stand_ins::yielding_budgets;
pub(crate) use self::stand_ins::{add as add_stand_ins, add_schedulers};
pub use self::unknowns::{describe_missing_budgets, left_out_kinds, may_lack_budgets, unknowns, unknowns_with, unread};

/// Time from the start of the processes to that of the script, in which the controllers read the objects.
pub const SETTLING: Duration = Duration::from_secs(60);

/// Leases that processes take again when they start.
const OWN_LEASES: [&str; 2] = ["kube-node-lease", "kube-system"];

/// Parts of the keys of taints that controllers set and remove.
const STATE_TAINTS: [&str; 3] = ["node.kubernetes.io/", "node.cloudprovider.kubernetes.io/", "ClusterAutoscaler"];

/// What happens to pods that were on nodes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Placement {
    /// They stay where they are.
    #[default]
    Keep,
    /// The scheduler places them anew, except for those of DaemonSets and of the nodes themselves.
    New,
}

/// Gives a setup the nodes and objects of a saved cluster, and its calendar.
///
/// # Errors
/// Objects that cannot be understood, and clusters without nodes.
pub fn take_over(setup: &mut Setup, saved: &Saved, placement: Placement) -> Result<(), String> {
    let mut objects = stored(saved, placement)?;
    add_volumes_in_use(&mut objects);
    if let Some(maximum) = setup.flags.given.get(&(KUBELET.name, MAX_PODS)) {
        limit_pods(&mut objects, maximum);
    }
    let mut programs: Vec<_> = observed(&objects).collect();
    // The last one counts: a server that runs in one pod is taken to run in all, and a task to end as it once did.
    programs.shared_sort_by_key(|(is_task, (.., did))| match did {
        Observed::Runs if !is_task => 3,
        Observed::Ended(_, 0) if *is_task => 2,
        Observed::Runs => 1,
        Observed::Ended(..) => 0,
    });
    let programs = || programs.iter().map(|(_, program)| *program);
    // Another tag may be the remedy for a failure, so it repeats only what worked.
    let worked = programs().filter(|(.., did)| matches!(did, Observed::Runs | Observed::Ended(_, 0)));
    let of_any_tag = worked.map(|(image, command, args, did)| (any_tag(image), command, args, did));
    setup.kubelet.images.observe(of_any_tag.chain(programs()));
    let addresses = address_objects(&objects);
    objects.extend(addresses);
    setup.nodes = objects.iter().filter_map(|object| object.as_node()).map(node_spec).collect();
    if setup.nodes.is_empty() {
        return Err("the saved cluster has no nodes; `wavetank import --help` shows how to save them".to_owned());
    }
    add_volume_limits(&mut setup.nodes, &objects);
    add_devices(&mut setup.nodes, &objects);
    if let Some(range) = saved.service_cidr {
        setup.services = ServiceNetwork { first: range.first, prefix: range.prefix };
    }
    if let Some(time) = saved.time {
        setup.calendar = api_json::instant(time).whole_second().signed_nanos() - SETTLING.as_nanos() as i64;
    }
    let uids: Vec<u64> = objects.iter().map(|object| object.meta().uid.0 as u64).collect();
    setup.salt = hash_words(&uids);
    if !demands(&objects).is_empty() {
        setup.metrics_server.get_or_insert(RESOLUTION);
    }
    setup.unsaved_scales = Arc::new(scales::unsaved(&objects));
    setup.objects = objects.into();
    setup.takes_over = SETTLING;
    Ok(())
}

fn limit_pods(objects: &mut [Arc<Object>], maximum: &str) {
    for object in objects.iter_mut().filter(|object| object.kind() == Kind::Node) {
        let Object::Node(node) = Arc::make_mut(object) else { continue };
        for resources in [&mut node.status.capacity, &mut node.status.allocatable] {
            if let Some((_, amount)) = Arc::make_mut(resources).iter_mut().find(|(name, _)| &**name == "pods") {
                *amount = maximum.into();
            }
        }
    }
}

/// A node may fail before its kubelet has sent a first status.
fn add_volumes_in_use(objects: &mut [Arc<Object>]) {
    let by_node = kubelet::VolumesInUse::of_saved_nodes(objects);
    for object in objects.iter_mut().filter(|object| object.kind() == Kind::Node) {
        if let Some(volumes) = by_node.get(&object.meta().name)
            && let Object::Node(node) = Arc::make_mut(object)
        {
            node.status.set_volumes_in_use(volumes.list_names());
        }
    }
}

/// The objects of a saved cluster as its API server has them.
fn stored(saved: &Saved, placement: Placement) -> Result<Vec<Arc<Object>>, String> {
    let kinds = kinds(&saved.objects);
    let mut objects = Vec::with_capacity(saved.objects.len());
    for value in &saved.objects {
        let Some(kind) = kind_of(value, &kinds) else { continue };
        if kind == Kind::Lease && OWN_LEASES.contains(&value["metadata"]["namespace"].as_str().unwrap_or_default()) {
            continue;
        }
        let anew = (placement == Placement::New && kind == Kind::Pod).then(|| unplaced(value)).flatten();
        let object = from_saved(kind, anew.as_ref().unwrap_or(value)).map_err(|why| {
            let text = |field: &str| value["metadata"][field].as_str().unwrap_or_default();
            let name = format!("{}/{}", text("namespace"), text("name"));
            format!("{} {}: {why}", kind.name(), name.trim_start_matches('/'))
        })?;
        objects.push(Arc::new(object));
    }
    Ok(objects)
}

/// The load of the workloads that autoscalers measure, as these saw it last. Ready pods share it.
pub fn demands(objects: &[Arc<Object>]) -> Vec<(Target, Demand)> {
    let scalers = objects.iter().filter_map(|object| object.as_resource::<HorizontalPodAutoscaler>());
    let custom = scales::custom_resources(objects);
    let demand = |scaler: &Resource<HorizontalPodAutoscaler>| {
        let spec = &scaler.api.spec;
        let status = scaler.api.status.as_ref()?;
        let pods = u64::try_from(status.current_replicas?).ok()?;
        let measured = status.current_metrics.iter().flatten().filter_map(|metric| metric.resource.as_ref());
        let mut demand = Demand::default();
        for metric in measured {
            let each = metric.current.average_value.as_ref().and_then(|value| Quantity::parse(&value.0).ok());
            let Some(each) = each else { continue };
            match metric.name.as_str() {
                "cpu" => demand.cpu = Curve::constant(each.milli().max(0) as u64 * pods * 1_000_000),
                "memory" => demand.memory = Curve::constant(each.value().max(0) as u64 * pods),
                _ => {}
            }
        }
        let target = &spec.scale_target_ref;
        let key = Key::new(&scaler.meta.namespace, &target.name);
        let mut built_in = [Kind::Deployment, Kind::StatefulSet, Kind::ReplicaSet].into_iter();
        let kind = custom.get(&(target.kind.as_str().into(), key.clone())).copied();
        let kind = kind.or_else(|| built_in.find(|it| it.name() == target.kind))?;
        Some(((kind, key), demand)).filter(|(_, demand)| *demand != Demand::default())
    };
    scalers.filter_map(demand).collect()
}

/// Custom kinds by group and name.
fn kinds(objects: &[Value]) -> BTreeMap<(String, String), Kind> {
    let crds = objects.iter().filter(|object| object["kind"] == Kind::CRD.name());
    let defined = crds.filter_map(|crd| Some(Defined::of(crd.as_object()?).kind));
    defined.map(|kind| ((kind.group().to_owned(), kind.name().to_owned()), kind)).collect()
}

fn kind_of(object: &Value, custom: &BTreeMap<(String, String), Kind>) -> Option<Kind> {
    let version = object["apiVersion"].as_str()?;
    let name = object["kind"].as_str()?;
    import::built_in(version, name).or_else(|| {
        let group = version.split_once('/').map_or("", |(group, _)| group);
        custom.get(&(group.to_owned(), name.to_owned())).copied()
    })
}

/// A pod as before its scheduling; `None` for those that belong to a node.
fn unplaced(pod: &Value) -> Option<Value> {
    let owners = pod["metadata"]["ownerReferences"].as_array().into_iter().flatten();
    let over = ["Succeeded", "Failed"].iter().any(|phase| pod["status"]["phase"] == *phase);
    if over || owners.into_iter().any(|owner| owner["kind"] == "DaemonSet" || owner["kind"] == "Node") {
        return None;
    }
    let mut pod = pod.clone();
    if let Some(spec) = pod["spec"].as_object_mut() {
        spec.remove("nodeName");
    }
    pod["status"] = json!({"phase": "Pending"});
    Some(pod)
}

/// Image, command and arguments of a container, and what it did.
type Program<'a> = (&'a str, &'a [String], &'a [String], Observed);

/// What the programs of all containers were doing, for when they start again, and whether they belong to a Job.
fn observed(objects: &[Arc<Object>]) -> impl Iterator<Item = (bool, Program<'_>)> {
    fn words(words: &Option<Vec<String>>) -> &[String] {
        words.as_deref().unwrap_or_default()
    }
    let ended = |state: &ContainerState| match state {
        ContainerState::Terminated { exit_code, started, finished, .. } => {
            Some(Observed::Ended(finished.since(*started), *exit_code))
        }
        _ => None,
    };
    let pods = objects.iter().filter_map(|object| object.as_pod());
    pods.flat_map(move |pod| {
        let spec = &pod.spec.api;
        let statuses = || pod.status.init_containers.iter().chain(pod.status.containers.iter());
        spec.init_containers.iter().flatten().chain(&spec.containers).filter_map(move |container| {
            let status = statuses().find(|status| *status.name == *container.name)?;
            let did = match &status.state {
                ContainerState::Running { .. } => Observed::Runs,
                ContainerState::Waiting { .. } => status.last.as_ref().and_then(ended)?,
                state => ended(state)?,
            };
            let is_task = pod.meta.controller().is_some_and(|owner| &*owner.kind == "Job");
            let image = container.image.as_deref().unwrap_or_default();
            Some((is_task, (image, words(&container.command), words(&container.args), did)))
        })
    })
}

/// The machine of a saved node.
fn node_spec(node: &wavetank_engine::objects::Node) -> NodeSpec {
    let plain = NodeSpec::plain(0);
    let mut spec = NodeSpec { name: node.meta.name.clone(), ..plain };
    for (name, amount) in node.status.capacity.iter() {
        match &**name {
            "cpu" => spec.cpu = amount.clone(),
            "memory" => spec.memory = amount.clone(),
            "ephemeral-storage" => spec.ephemeral_storage = amount.clone(),
            "pods" => {
                let count = Quantity::parse(amount).ok().and_then(|count| count.value().try_into().ok());
                spec.pods = count.unwrap_or(spec.pods);
            }
            other if other.starts_with("hugepages-") => {}
            _ => spec.extended.push((name.clone(), amount.clone())),
        }
    }
    spec.labels = node.meta.labels.iter().map(|(key, value)| (key.clone(), value.clone())).collect();
    // New nodes of its pool have them too, unlike the taints for a node's state.
    let lasting = node.taints.iter().filter(|taint| !STATE_TAINTS.iter().any(|state| taint.key.contains(state)));
    spec.taints = lasting.map(|taint| (taint.key.clone(), taint.value.clone(), (&*taint.effect).into())).collect();
    spec.allocatable = node.status.allocatable.to_vec();
    spec.address = node.status.internal_ip;
    spec.pod_network = node.pod_cidr.split_once('/').and_then(|(first, _)| first.parse().ok());
    let images = node.status.images.iter().flat_map(|image| image.names.iter().map(|name| (name.clone(), image.size)));
    spec.images = images.collect();
    spec
}

/// Gives machines the limits of their CSINodes, which new nodes of their pools then have too.
fn add_volume_limits(nodes: &mut [NodeSpec], all: &[Arc<Object>]) {
    let csi_nodes = all.iter().filter(|object| object.kind() == Kind::CSI_NODE);
    let mut limits: BTreeMap<_, _> = csi_nodes.map(|it| (it.meta().name.clone(), volume_limits::of(it))).collect();
    for node in nodes {
        node.volume_limits = limits.remove(&node.name).unwrap_or_default();
    }
}

/// Gives machines the devices of their ResourceSlices, which new nodes of their pools then have too.
fn add_devices(nodes: &mut [NodeSpec], all: &[Arc<Object>]) {
    let mut slices: BTreeMap<&str, Vec<&Arc<Object>>> = BTreeMap::new();
    for slice in all.iter().filter(|object| object.kind() == Kind::RESOURCE_SLICE) {
        if let Some(node) = objects::devices::find_node_of_slice(slice) {
            slices.entry(node).or_default().push(slice);
        }
    }
    for node in nodes {
        node.devices = NodeDevices::of_slices(&node.name, slices.remove(&*node.name).into_iter().flatten());
    }
}

/// The start of the script in a cluster that was saved.
pub fn zero() -> Instant {
    Instant::START + SETTLING
}

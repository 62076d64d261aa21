//! What must hold at the end, after all faults and operations.
//!
//! Eventually, within 25 minutes of the last command: every node is Ready and has no taints for failures, no object is
//! still being deleted, no object has a deleted owner, every workload has reached its desired state, EndpointSlices
//! contain exactly the ready pods, etcd's members are equal, and nothing changes any more.
//!
//! A workload may legitimately fall short: a pod that the scheduler reports as unschedulable, an exhausted quota
//! (reported by the ReplicaSet), containers that are configured to crash.
//!
//! Cases in which upstream itself stays stuck until another event are accepted as well:
//! - a controller first observes a pod it created when the pod is already being deleted, and keeps expecting it (addPod
//!   in pkg/controller/{replicaset,daemon,job}); the same happens if the pod was deleted before it was observed
//!   ([`super::invariants::unseen`]);
//! - the slices of a Service could not be written fifteen times in a row, so the Service is dropped (handleErr in
//!   pkg/controller/endpointslice);
//! - the only active ReplicaSet of a Deployment was last scaled for another number of replicas than the Deployment has,
//!   so the Deployment is taken for one that is being scaled, whatever its template contains (isScalingEvent and scale
//!   in pkg/controller/deployment); likewise if it has several under the strategy Recreate, which scales none of them.
//!   A second one comes from a controller manager that has hung, and acts on its old cache before it loses its lease.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::api::apps::v1::{DaemonSet, StatefulSet};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Service};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use wavetank_engine::World;
use wavetank_engine::objects::workload::Strategy;
use wavetank_engine::objects::{Key, Kind, Object, ObjectMeta, Pod, ReplicaSet, Resource, Uid, json};

use super::containers;
use super::invariants::sometimes::Sometimes;
use super::invariants::unseen::Unseen;
use super::invariants::{Broken, Watcher};

/// The first violation that is found.
pub fn wrong(world: &World, watcher: &Watcher) -> Option<Broken> {
    let pods = world.objects(Kind::Pod);
    let given_up = watcher.given_up();
    let unseen = watcher.unseen();
    let all = All { world, given_up, unseen, pods: pods.iter().filter_map(|object| object.as_pod()).collect() };
    let checks: [fn(&All<'_>) -> Option<Broken>; 11] =
        [members, servers, nodes, disks, deleting, owners, deployments, sets, daemons, jobs, endpoints];
    checks.iter().find_map(|check| check(&all))
}

/// Counts events that are only visible at the end.
pub(super) fn sometimes(world: &World, counts: &mut Sometimes) {
    if world.etcd().iter().any(|member| member.store().compact_revision() > 0) {
        counts.count("history compacted");
    }
}

struct All<'a> {
    world: &'a World,
    /// Services that the EndpointSlice controller does not retry any more.
    given_up: &'a BTreeSet<Key>,
    unseen: &'a Unseen,
    pods: Vec<&'a Pod>,
}

impl All<'_> {
    fn of(&self, owner: Uid) -> impl Iterator<Item = &Pod> {
        let owned = move |pod: &&&Pod| pod.meta.controller().is_some_and(|by| by.uid == owner);
        self.pods.iter().filter(owned).copied()
    }

    /// Whether a controller waits for pods it has created and will never observe.
    fn waits(&self, kind: Kind, of: &ObjectMeta) -> bool {
        self.world.controller_managers().iter().filter(|manager| manager.leading()).any(|manager| {
            let expected = manager.expected_pods(kind, &of.key());
            expected.is_some_and(|(count, since)| self.unseen.count(of.uid, since) >= count)
        })
    }

    /// Whether the scheduler reports one of these pods as unschedulable.
    fn excused<'p>(pods: impl Iterator<Item = &'p Pod>) -> bool {
        pods.into_iter().any(|pod| {
            let refused = pod.condition("PodScheduled").is_some_and(|at| !at.holds() && at.reason == *"Unschedulable");
            refused && pod.node.is_none()
        })
    }
}

fn eventually(invariant: &'static str, object: impl ToString, text: impl ToString) -> Option<Broken> {
    Some(Broken { invariant, object: object.to_string(), text: text.to_string() })
}

fn members(all: &All<'_>) -> Option<Broken> {
    let revisions: Vec<u64> = all.world.etcd().iter().map(|member| member.store().revision()).collect();
    let minimum = revisions.iter().min()?;
    let most = revisions.iter().max()?;
    // Recent writes, such as leases, may not have reached every member yet.
    if most - minimum > 3 {
        return eventually("etcd's members catch up", "", format!("their revisions are {revisions:?}"));
    }
    None
}

fn servers(all: &All<'_>) -> Option<Broken> {
    let setup = all.world.setup();
    let slice = all.world.object(Kind::EndpointSlice, &Key::new("default", "kubernetes"));
    let endpoints = slice.as_ref().and_then(|slice| slice.as_resource::<EndpointSlice>()?.api.endpoints.as_ref());
    let listed = BTreeSet::from_iter(endpoints.into_iter().flatten().flat_map(|it| it.addresses.iter().cloned()));
    let wanted = BTreeSet::from_iter((0..setup.api_servers).map(|server| setup.address_of_server(server).to_string()));
    if setup.has_address_leases() && listed != wanted {
        return eventually("API servers are in their Service", "kubernetes", format!("it lists {listed:?}"));
    }
    None
}

fn nodes(all: &All<'_>) -> Option<Broken> {
    let nodes = all.world.objects(Kind::Node);
    // Karpenter removes its own nodes again.
    let ordered = BTreeSet::from_iter(all.world.ordered_machines().iter().map(|(name, _)| name));
    let expected = all.world.setup().nodes.iter().filter(|node| !ordered.contains(&node.name)).count();
    let present = nodes.iter().filter(|node| !ordered.contains(&node.meta().name)).count();
    if present != expected {
        return eventually("nodes come back", "", format!("{present} of {expected} nodes are there"));
    }
    for node in nodes.iter().map(|node| &node.meta().name).filter(|name| ordered.contains(name)) {
        let is_daemon = |pod: &Pod| pod.meta.controller().is_some_and(|by| &*by.kind == "DaemonSet");
        let is_used = all.pods.iter().any(|pod| pod.node.as_ref() == Some(node) && pod.active() && !is_daemon(pod));
        if !is_used {
            return eventually("Karpenter removes empty nodes", node, "it is still there");
        }
    }
    for node in nodes.iter().filter_map(|object| object.as_node()) {
        let failure_taint = node.taints.iter().find(|taint| taint.key.starts_with("node.kubernetes.io/"));
        if let Some(taint) = failure_taint {
            return eventually("nodes come back", &node.meta.name, format!("it has the taint {}", taint.key));
        }
        if !node.ready() || node.unschedulable {
            return eventually("nodes come back", &node.meta.name, "it is not ready, or still cordoned");
        }
    }
    None
}

fn disks(all: &All<'_>) -> Option<Broken> {
    for volume in all.world.objects(Kind::PersistentVolume).iter().map(|volume| json::to_json(volume)) {
        let spec = &volume["spec"];
        let terms = &volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"];
        let rule = &terms[0]["matchExpressions"][0];
        let (Some(key), Some(claim)) = (rule["key"].as_str(), spec["claimRef"]["name"].as_str()) else { continue };
        let mounts = |pod: &&&Pod| pod.active() && pod.spec.terms.claims.iter().any(|name| **name == *claim);
        for pod in all.pods.iter().filter(mounts).filter(|_| volume["status"]["phase"] == "Bound") {
            let node = pod.node.as_ref().and_then(|node| all.world.object(Kind::Node, &Key::new("", node)));
            if node.is_some_and(|node| node.meta().labels.get(key).is_none_or(|place| rule["values"][0] != **place)) {
                return eventually("disks stay in their zone", pod.meta.key(), "its node cannot reach its volume");
            }
        }
    }
    None
}

fn deleting(all: &All<'_>) -> Option<Broken> {
    for kind in Kind::ALL {
        if let Some(object) = all.world.objects(kind).iter().find(|object| object.meta().deleting()) {
            let finalizers = &object.meta().finalizers;
            let text = format!("it is still being deleted; finalizers: {finalizers:?}");
            return eventually("what is deleted goes", format!("{kind:?} {}", object.key()), text);
        }
    }
    None
}

fn owners(all: &All<'_>) -> Option<Broken> {
    let kinds = [Kind::Deployment, Kind::ReplicaSet, Kind::StatefulSet, Kind::DaemonSet, Kind::Job, Kind::CronJob];
    let objects = kinds.iter().flat_map(|kind| all.world.objects(*kind));
    let objects: Vec<Arc<Object>> = objects.collect();
    let known: BTreeSet<Uid> = objects.iter().map(|object| object.meta().uid).collect();
    let metas = objects.iter().map(|object| object.meta()).chain(all.pods.iter().map(|pod| &pod.meta));
    for meta in metas {
        let missing = meta.owners.iter().find(|owner| &*owner.kind != "Node" && !known.contains(&owner.uid));
        if let Some(owner) = missing {
            let text = format!("its owner {} {} is gone", owner.kind, owner.name);
            return eventually("nobody outlives its owner", meta.key(), text);
        }
    }
    None
}

/// Whether a container of a pod is configured to crash.
fn crashes(pod: &Pod) -> bool {
    containers::crashes(|key| pod.meta.annotation(key).map(|text| text.to_string()))
}

/// Annotation with the Deployment's number of replicas when the ReplicaSet was last scaled.
const DESIRED: &str = "deployment.kubernetes.io/desired-replicas";

fn deployments(all: &All<'_>) -> Option<Broken> {
    let sets = all.world.objects(Kind::ReplicaSet);
    let classes = all.world.objects(Kind::PriorityClass);
    let namespaces = all.world.objects(Kind::Namespace);
    for object in all.world.objects(Kind::Deployment) {
        let deployment = object.as_deployment()?;
        // An etcd member that hung may apply a create after the namespace was deleted; upstream leaves such an object
        // orphaned as well.
        if !namespaces.iter().any(|known| known.meta().name == deployment.meta.namespace) {
            continue;
        }
        let wanted = deployment.spec.replicas;
        let status = &deployment.status;
        if status.observed_generation != deployment.meta.generation {
            return eventually(
                "deployments reach what is wanted",
                object.key(),
                "its controller has not observed its latest generation",
            );
        }
        let own = sets.iter().filter_map(|set| set.as_replica_set());
        let own = own.filter(|set| set.meta.controller().is_some_and(|by| by.uid == deployment.meta.uid));
        let own: Vec<_> = own.collect();
        let pods = || own.iter().flat_map(|set| all.of(set.meta.uid));
        let refused =
            own.iter().any(|set| set.status.conditions.iter().any(|at| at.kind == *"ReplicaFailure" && at.holds()));
        // Pods may be rejected by a quota, or by admission if their PriorityClass could not be created.
        let class = json::to_json(&object)["spec"]["template"]["spec"]["priorityClassName"].as_str().map(str::to_owned);
        let classless = class.is_some_and(|class| !classes.iter().any(|known| *known.meta().name == *class));
        let active: Vec<_> = own.iter().filter(|set| set.spec.replicas > 0).collect();
        let desired = |set: &ReplicaSet| set.meta.annotation(DESIRED).and_then(|text| text.parse::<i32>().ok());
        let is_scaled_by_none = match &active[..] {
            [only] => only.spec.replicas == wanted,
            _ => deployment.spec.strategy == Strategy::Recreate,
        };
        let scales = is_scaled_by_none && active.iter().any(|set| desired(set).is_some_and(|n| n != wanted));
        let waits = own.iter().any(|set| all.waits(Kind::ReplicaSet, &set.meta));
        let refused = refused && (&*deployment.meta.namespace == "team" || classless);
        let numbers = [status.replicas, status.updated, status.ready, status.available];
        let reached = numbers == [wanted; 4] && pods().filter(|pod| pod.active()).count() as i32 == wanted;
        if !reached && !refused && !waits && !scales && !All::excused(pods()) && !pods().any(crashes) {
            let text = format!("{wanted} are wanted; replicas, updated, ready, available are {numbers:?}");
            return eventually("deployments reach what is wanted", object.key(), text);
        }
    }
    None
}

fn sets(all: &All<'_>) -> Option<Broken> {
    for object in all.world.objects(Kind::StatefulSet) {
        let set = object.as_resource::<StatefulSet>()?;
        let wanted = set.api.spec.as_ref().and_then(|spec| spec.replicas).unwrap_or(1);
        let pods = || all.of(set.meta.uid);
        let Some(status) = &set.api.status else {
            return eventually(
                "stateful sets reach what is wanted",
                object.key(),
                "its controller has not observed its latest generation",
            );
        };
        let numbers = [status.replicas, status.ready_replicas.unwrap_or(0), status.updated_replicas.unwrap_or(0)];
        let same = status.current_revision == status.update_revision;
        if (numbers != [wanted; 3] || !same) && !All::excused(pods()) {
            let text = format!("{wanted} are wanted; replicas, ready, updated are {numbers:?}");
            return eventually("stateful sets reach what is wanted", object.key(), text);
        }
    }
    for object in all.world.objects(Kind::PersistentVolumeClaim) {
        let claim = object.as_resource::<PersistentVolumeClaim>()?;
        let used = all.pods.iter().find(|pod| pod.spec.terms.claims.contains(&claim.meta.name));
        let bound = claim.api.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("Bound");
        if !bound && used.is_some_and(|pod| !All::excused(std::iter::once(*pod))) {
            return eventually("claims are bound", object.key(), "it is not");
        }
    }
    None
}

fn daemons(all: &All<'_>) -> Option<Broken> {
    for object in all.world.objects(Kind::DaemonSet) {
        let set = object.as_resource::<DaemonSet>()?;
        let Some(status) = &set.api.status else {
            return eventually(
                "daemon sets reach what is wanted",
                object.key(),
                "its controller has not observed its latest generation",
            );
        };
        let wanted = status.desired_number_scheduled;
        let numbers =
            [status.current_number_scheduled, status.number_ready, status.updated_number_scheduled.unwrap_or(0)];
        if all.waits(Kind::DaemonSet, object.meta()) {
            continue;
        }
        if (numbers != [wanted; 3] || status.number_misscheduled > 0) && !All::excused(all.of(set.meta.uid)) {
            let text = format!("{wanted} are wanted; scheduled, ready, updated are {numbers:?}");
            return eventually("daemon sets reach what is wanted", object.key(), text);
        }
    }
    None
}

fn jobs(all: &All<'_>) -> Option<Broken> {
    for object in all.world.objects(Kind::Job) {
        let job = object.as_resource::<Job>()?;
        let status = job.api.status.clone().unwrap_or_default();
        let over = status
            .conditions
            .iter()
            .flatten()
            .any(|at| at.status == "True" && ["Complete", "Failed"].contains(&&*at.type_));
        if !over && !all.waits(Kind::Job, object.meta()) && !All::excused(all.of(job.meta.uid)) {
            let text = format!("{:?} pods are active, {:?} succeeded", status.active, status.succeeded);
            return eventually("jobs end", object.key(), text);
        }
    }
    None
}

/// The number of ready endpoints of a Service.
pub(super) fn ready_endpoints(world: &World, service: &Key) -> usize {
    let slices = world.objects(Kind::EndpointSlice);
    let of = slices.iter().filter_map(|object| object.as_resource::<EndpointSlice>()).filter(|slice| {
        let name = slice.meta.labels.get("kubernetes.io/service-name");
        slice.meta.namespace == service.namespace && name.is_some_and(|name| *name == service.name)
    });
    let serves = |slice: &Resource<EndpointSlice>| {
        let all = slice.api.endpoints.iter().flatten();
        all.filter(|one| one.conditions.as_ref().is_none_or(|at| at.ready != Some(false))).count()
    };
    of.map(serves).sum()
}

fn endpoints(all: &All<'_>) -> Option<Broken> {
    let mut ready: BTreeMap<(String, String), BTreeSet<String>> = BTreeMap::new();
    for object in all.world.objects(Kind::EndpointSlice) {
        let slice = object.as_resource::<EndpointSlice>()?;
        let Some(service) = slice.meta.labels.get("kubernetes.io/service-name") else { continue };
        let names = ready.entry((slice.meta.namespace.to_string(), service.to_string())).or_default();
        for endpoint in slice.api.endpoints.iter().flatten() {
            let serves = endpoint.conditions.as_ref().is_none_or(|at| at.ready != Some(false));
            names.extend(endpoint.target_ref.as_ref().filter(|_| serves).and_then(|target| target.name.clone()));
        }
    }
    for object in all.world.objects(Kind::Service) {
        let service = object.as_resource::<Service>()?;
        if service.api.spec.as_ref().is_none_or(|spec| spec.selector.is_none()) {
            continue;
        }
        let selected = all
            .pods
            .iter()
            .filter(|pod| pod.meta.namespace == service.meta.namespace && service.compiled.0.matches(&pod.meta.labels));
        let wanted: BTreeSet<String> =
            selected.filter(|pod| pod.ready() && !pod.meta.deleting()).map(|pod| pod.meta.name.to_string()).collect();
        let key = (service.meta.namespace.to_string(), service.meta.name.to_string());
        let has = ready.remove(&key).unwrap_or_default();
        if has != wanted && !all.given_up.contains(&object.key()) {
            let text = format!("the ready pods are {wanted:?}, but its EndpointSlices list {has:?}");
            return eventually("endpoints are the ready pods", object.key(), text);
        }
    }
    None
}

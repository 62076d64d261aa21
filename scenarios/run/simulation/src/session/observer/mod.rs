//! Writes the [`Account`] during a run, because at the end the cluster no longer shows why a pod was missing.
//!
//! Between two events, the observer reads what was written to etcd, as a watch would. It needs no trace, and changes
//! nothing in the cluster.

mod details;
mod drains;
mod events;
mod faults;
mod nodes;
pub mod obstacles;
mod pods;
mod secrets;
mod services;
pub(super) mod traffic;
mod versions;
mod workloads;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};

use serde_json::Value;
use wavetank_engine::World;
use wavetank_engine::kernel::Instant;
use wavetank_engine::kernel::maps::Lookup;
use wavetank_engine::objects::{Key, Kind, Labels, Name, Object, Uid};
use wavetank_reports::account::{Account, Condition, CustomResource, FailedCommand, Subject};

pub(crate) use self::pods::ObservedPod;
pub use self::traffic::name_cause;
use self::workloads::Owner;
use super::request_inputs::Planner;
use super::{CommandReport, Exit, Nanos, Session};
use crate::allocation::{DEVICE_KINDS, Meter};

/// The kinds to observe, in the order of listing: owners before their pods, and pods before their EndpointSlices.
const KINDS: [Kind; 11] = [
    Kind::Deployment,
    Kind::ReplicaSet,
    Kind::StatefulSet,
    Kind::DaemonSet,
    Kind::Job,
    Kind::Node,
    Kind::Pod,
    Kind::Service,
    Kind::EndpointSlice,
    Kind::Lease,
    Kind::VOLUME_ATTACHMENT,
];
static PREFIXES: LazyLock<Vec<(Kind, String)>> =
    LazyLock::new(|| KINDS.into_iter().chain(DEVICE_KINDS).map(|kind| (kind, kind.key_prefix())).collect());

/// How much of a failed command's standard error is kept.
const ERROR_LINES: usize = 5;
/// How many refused requests of a failed command are kept. The limit is low because a message may quote a whole object.
const REFUSALS: usize = 20;

#[derive(Clone, Debug, Default)]
pub struct Observer {
    /// The account so far, without the parts that [`Session::account`] adds.
    pub account: Account,
    pub(super) meter: Meter,
    zero: Instant,
    /// The last revision that was read.
    revision: u64,
    /// The number of beginnings and ends of faults that were seen.
    fault_changes: usize,
    /// Counts the changes of pods, to order changes at the same instant. It is 0 for the pods that exist at the start.
    pub serial: u64,
    /// The owners of pods, in the same order as the account's workloads.
    pub owners: Lookup<Subject, Owner>,
    /// For each ReplicaSet, the index of the workload that its pods count towards.
    sets: Lookup<Key, usize>,
    pods: Lookup<Key, ObservedPod>,
    /// The labels of the pods that are gone, by namespace.
    pub(super) labels_of_deleted: Arc<BTreeMap<Name, BTreeSet<Labels>>>,
    /// An index of the pods by node. It is built when it is first needed.
    by_node: Option<BTreeMap<Name, BTreeSet<Key>>>,
    /// The pods that have waited for a node and are not yet available, each with its workload. They may preempt others.
    unplaced: Lookup<Uid, usize>,
    powerless: BTreeSet<Name>,
    /// The nodes that Karpenter is removing or has removed, as shown by its disruption taint.
    given_up: BTreeSet<Name>,
    /// How many entries of the fault log were read. `shutdowns` has the log index and node of each ongoing shutdown.
    faults_read: usize,
    shutdowns: Vec<(usize, u32)>,
    /// For each fault that targets pods, the workloads that it has hit.
    struck_workloads: BTreeMap<wavetank_engine::faults::FaultId, BTreeSet<Subject>>,
    /// Nodes that will lose their power when their kubelet has ended.
    shutting_down: Vec<u32>,
    /// The endpoints of each Service, in the same order as the account's Services.
    services: Lookup<Key, services::Endpoints>,
    slices: Lookup<Key, Arc<Object>>,
    /// The etcd keys of the account's custom resources, in the same order as the account.
    custom_resources: Lookup<String, ()>,
    recorded: Arc<details::Recorded>,
    /// The versions of the objects over time. Forks share the history until one of them changes it.
    history: Option<Arc<wavetank_reports::history::History>>,
    /// The values that Secrets have had.
    pub(super) secrets: Arc<private_text::Origins>,
    /// The drains that were observed, by node.
    pub drains: BTreeMap<String, drains::WatchedDrain>,
}

impl Session {
    /// What has happened since the script's start.
    pub fn account(&self) -> Account {
        let mut account = self.observer.account.clone();
        account.end = self.now();
        account.faults = self.faults();
        let setup = self.world.setup();
        if setup.like.is_some() && setup.api_servers > 1 {
            account.server_nodes = (0..setup.api_servers).map(|n| setup.control_plane_host(n).to_string()).collect();
        }
        account.replaced_members = super::machine::list_replaced_members(&self.world);
        let prices = &self.world.setup().prices;
        account.allocation = self.observer.meter.summarize(account.end, prices, self.batch.count_jobs_to_arrive());

        let flows = self.flows();
        account.traffic = flows.iter().map(|flow| traffic::of(flow, self.zero)).collect();
        account.details = self.details(&flows);
        let lookups = self.world.listed_lookups().iter().filter(|lookup| lookup.at >= self.zero);
        account.lookup_types = lookups.map(|lookup| lookup.record_type.clone()).collect();

        account.etcd_is_full = self.sampler.etcd_is_full.clone();
        super::sampler::note_alarm(&mut account.etcd_is_full, &self.world, account.end);

        let etcd = account.leaders.entry(Account::ETCD.to_owned()).or_default();
        for period in self.sampler.finished(&self.world).1 {
            etcd.set(period.from, period.leader.map(|member| format!("etcd-{member}")));
        }
        account
    }

    /// Brings the account up to date, and then the inputs for simulated requests that depend on the changed objects.
    #[inline(always)]
    pub(super) fn observe(&mut self) {
        if self.observer.is_behind(&self.world) {
            self.following.look(&mut self.observer, &self.world);
            Planner::of(self).read_writes();
        }
    }
}

impl Observer {
    pub fn new(world: &World, zero: Instant) -> Self {
        let mut observer = Observer { zero, ..Observer::default() };
        observer.account.end = world.now().since(zero).as_nanos();
        observer.list_all(world);

        observer.serial = 1;
        observer.account.workloads.iter_mut().for_each(|workload| workload.pods.keep_last());
        observer.account.services.iter_mut().for_each(|service| service.ready_endpoints.keep_last());
        observer
    }

    #[inline(always)]
    pub fn is_behind(&self, world: &World) -> bool {
        world.revision() != self.revision || self.may_power_differ(world)
    }

    /// The instant at which the observer last read the writes to etcd.
    pub fn now(&self) -> Nanos {
        self.account.end
    }

    pub fn read_writes(&mut self, world: &World) {
        self.account.end = world.now().since(self.zero).as_nanos();
        self.keep_versions(world);
        let revision = world.revision();
        if revision < self.revision {
            // etcd was restored from a backup.
            return self.list_all(world);
        }

        world.each_change(self.revision, &mut |path, object| match object {
            Some(object) => self.written(world, object),
            None => self.path_deleted(world, path),
        });
        self.revision = revision;
    }

    pub fn command_failed(&mut self, at: Nanos, line: &str, exit: &Exit, report: Option<&CommandReport>) {
        let lines: Vec<&str> = exit.stderr.lines().collect();
        let mut failed = FailedCommand::default();
        failed.ended = at;
        failed.line = line.to_owned();
        failed.exit_code = exit.code;
        failed.error = Some(lines[lines.len().saturating_sub(ERROR_LINES)..].join("\n"));
        failed.refusals.extend(report.into_iter().flat_map(|report| &report.refusals).take(REFUSALS).cloned());
        self.account.failed_commands.push(failed);
    }

    fn list_all(&mut self, world: &World) {
        self.revision = world.revision();
        for (kind, key) in self.known_objects() {
            if world.object(kind, &key).is_none() {
                self.deleted(world, kind, &key);
            }
        }

        let custom: Vec<Kind> = world.discovery().iter().map(|served| served.kind).collect();
        let kinds = DEVICE_KINDS.into_iter().chain(KINDS).chain([Kind::Secret]).chain(custom);
        for object in kinds.flat_map(|kind| world.objects(kind)) {
            self.written(world, &object);
        }
    }

    fn known_objects(&self) -> Vec<(Kind, Key)> {
        let mut all = Vec::new();
        all.extend(self.owners.iter().filter_map(|(subject, owner)| Some((owner.kind?, subject.key()))));
        all.extend(self.pods.keys().map(|key| (Kind::Pod, key.clone())));
        all.extend(self.services.keys().map(|key| (Kind::Service, key.clone())));
        all.extend(self.slices.keys().map(|key| (Kind::EndpointSlice, key.clone())));
        all.extend(self.account.nodes.keys().map(|name| (Kind::Node, Key::new("", name))));
        all.extend(self.meter.list_objects());
        all
    }

    fn written(&mut self, world: &World, object: &Arc<Object>) {
        match &**object {
            Object::Lease(lease) => self.lease_written(&lease.meta, &lease.holder),
            Object::Pod(_) => self.pod_written(world, object),
            Object::Event(event) => self.event_written(world, event),
            Object::Node(node) => self.node_written(node),
            Object::ReplicaSet(_) => self.set_written(world, object),
            Object::Job(job) => self.job_written(object, job),
            Object::Deployment(_) | Object::StatefulSet(_) | Object::DaemonSet(_) => {
                self.workload_written(object);
            }
            Object::ResourceClaim(_) | Object::ResourceClaimTemplate(_) | Object::Custom(_)
                if DEVICE_KINDS.contains(&object.kind()) =>
            {
                self.meter.set_device_object(self.account.end, object.kind(), &object.key(), Some(object));
            }
            Object::Service(service) => self.service_written(service),
            Object::Secret(_) => self.secret_written(object),
            Object::EndpointSlice(_) => self.slice_changed(object.key(), Some(object)),
            Object::Custom(custom) if custom.kind == Kind::VOLUME_ATTACHMENT => {
                let content = &custom.content;
                self.attachment_written(world, &object.meta().name, content.get("spec"), content.get("status"));
            }
            Object::Custom(custom) if matches!(custom.kind, Kind::Custom(kind) if !kind.built_in) => {
                self.custom_resource_written(object, custom.content.get("status"));
            }
            _ => {}
        }
    }

    fn path_deleted(&mut self, world: &World, path: &str) {
        let known = PREFIXES.iter().find_map(|(kind, prefix)| Some((*kind, path.strip_prefix(prefix)?)));
        if let Some((kind, name)) = known {
            let (namespace, name) = name.split_once('/').unwrap_or(("", name));
            self.deleted(world, kind, &Key::new(namespace, name));
        } else if let Some(index) = self.custom_resources.get_index_of(path) {
            self.account.custom_resources[index].conditions.set(self.account.end, BTreeMap::new());
        }
    }

    fn deleted(&mut self, world: &World, kind: Kind, key: &Key) {
        match kind {
            Kind::Pod => self.pod_deleted(key),
            Kind::Node => self.node_deleted(world, &key.name),
            Kind::Service => self.service_deleted(key),
            Kind::EndpointSlice => self.slice_changed(key.clone(), None),
            Kind::Lease => self.lease_deleted(key),
            _ if kind == Kind::VOLUME_ATTACHMENT => self.attachment_deleted(&key.name),
            _ if DEVICE_KINDS.contains(&kind) => self.meter.set_device_object(self.account.end, kind, key, None),
            _ => self.workload_deleted(kind, key),
        }
    }

    fn custom_resource_written(&mut self, object: &Object, status: Option<&Value>) {
        let listed = status.and_then(|status| status["conditions"].as_array()).into_iter().flatten();
        let conditions: BTreeMap<String, Condition> = listed.filter_map(condition).collect();
        let path = format!("{}{}", object.kind().key_prefix(), object.key());
        if conditions.is_empty() && !self.custom_resources.contains_key(&path) {
            return;
        }

        let (index, known) = self.custom_resources.insert_full(path, ());
        if known.is_none() {
            let mut resource = CustomResource::default();
            resource.subject = Subject::new(object.kind().name(), &object.key());
            self.account.custom_resources.push(resource);
        }
        self.account.custom_resources[index].conditions.set(self.account.end, conditions);
    }
}

fn condition(value: &Value) -> Option<(String, Condition)> {
    let text = |field: &str| value[field].as_str().map(str::to_owned);
    let mut condition = Condition::default();
    condition.status = text("status")?;
    condition.reason = text("reason").unwrap_or_default();
    condition.message = text("message").unwrap_or_default();
    Some((text("type")?, condition))
}

//! The details that figures draw: single pods and their endpoints, the rules of nodes, volumes, a script's measures.

use std::collections::BTreeMap;
use std::sync::Arc;

use addons::traffic::versions::version_of;
use k8s_openapi::api::core::v1::PersistentVolume;
use k8s_openapi::api::discovery::v1::Endpoint;
use serde_json::Value;
use wavetank_engine::World;
use wavetank_engine::kernel::maps::Lookup;
use wavetank_engine::objects::{Key, Kind, Object, Pod};
use wavetank_engine::traffic::Flow;
use wavetank_reports::account::Steps;
use wavetank_reports::account::details::{self, Attachment, Container, Details, EndpointState, Measure, Role};

use super::{Nanos, Observer, Session};
use crate::session::traffic_windows::by_version;

/// Limit on the pods, and on the attachments, that have details.
const MAX_OBJECTS: usize = 1_000;
/// Of those that exist at the start, only so many have them. Further pods get theirs when they change.
const MAX_PRESENT: usize = 100;

/// Forks share it until they change it.
#[derive(Clone, Debug, Default)]
pub(super) struct Recorded {
    details: Details,
    /// The places of the pods. A deleted one keeps its place until another has its name, as its endpoint goes later.
    pods: Lookup<Key, usize>,
    /// The places of the attachments that exist.
    attachments: Lookup<String, usize>,
    /// When an endpoint of these pods changed, and the lowest revision that this write may have.
    endpoint_writes: Vec<(Nanos, u64)>,
}

impl Session {
    /// Adds a value of `measure` to the account.
    pub fn record_measure(&mut self, name: &str, unit: &str, value: f64) {
        let at = self.now();
        let measures = &mut Arc::make_mut(&mut self.observer.recorded).details.measures;
        let place = measures.iter().position(|known| known.name == name).unwrap_or_else(|| {
            measures.push(Measure { name: name.to_owned(), unit: unit.to_owned(), values: Vec::new() });
            measures.len() - 1
        });

        let values = &mut measures[place].values;
        values.pop_if(|last| last.0 == at);
        values.push((at, value.to_string()));
    }

    pub(super) fn details(&self, flows: &[Flow]) -> Details {
        let orders = self.world.ordered_machines().iter();
        let requests = |flow: &Flow| Some((flow.spec.name.to_string(), by_version(flow, self.zero, self.now())?));
        let lookups = self.world.listed_lookups().iter().filter(|lookup| lookup.at >= self.zero);
        let lookups = lookups.map(|lookup| details::Lookup {
            at: lookup.at.since(self.zero).as_nanos(),
            namespace: lookup.pod.namespace.to_string(),
            pod: lookup.pod.name.to_string(),
            answers: lookup.answers.clone(),
            unanswered: lookup.unanswered.clone(),
        });
        Details {
            title: self.title.clone(),
            has_own_title: self.has_own_title,
            rules: self.rules(),
            ordered_nodes: orders.map(|(name, at)| (name.to_string(), at.since(self.zero).as_nanos())).collect(),
            lease_durations: self.lease_durations(),
            requests: flows.iter().filter_map(requests).collect(),
            lookups: lookups.collect(),
            ..self.observer.recorded.details.clone()
        }
    }

    fn lease_durations(&self) -> BTreeMap<String, Nanos> {
        let keys = self.observer.account.leaders.keys().map(|name| Key::new("kube-system", name));
        let durations = keys.filter_map(|key| match &*self.world.object(Kind::Lease, &key)? {
            Object::Lease(lease) => {
                Some((key.to_string(), u64::try_from(lease.duration_seconds).ok()? * 1_000_000_000))
            }
            _ => None,
        });
        durations.collect()
    }

    fn rules(&self) -> BTreeMap<String, Steps<Option<Nanos>>> {
        let writes = &self.observer.recorded.endpoint_writes;
        let mut rules: BTreeMap<String, Steps<Option<Nanos>>> = BTreeMap::new();
        if writes.is_empty() {
            return rules;
        }

        let (syncs, incomplete_from) = self.world.rule_syncs();
        for (at, node, revision) in syncs {
            let at = at.since(self.zero).as_nanos();
            let earlier = &writes[..writes.partition_point(|write| write.0 <= at)];
            let seen = earlier.iter().rfind(|write| write.1 <= *revision).map_or(0, |write| write.0);
            rules.entry(self.world.setup().nodes[*node as usize].name.to_string()).or_default().set(at, Some(seen));
        }
        if let Some(at) = incomplete_from {
            rules.values_mut().for_each(|node| node.set(at.since(self.zero).as_nanos(), None));
        }
        rules
    }
}

impl Observer {
    fn has_room(&self, used: usize) -> bool {
        used < if self.serial == 0 { MAX_PRESENT } else { MAX_OBJECTS }
    }

    pub(super) fn record_pod(&mut self, key: &Key, pod: &Pod, is_new: bool) {
        let is_resident = self.serial == 0 && key.namespace.starts_with("kube-");
        if !self.has_room(self.recorded.details.pods.len()) || is_resident {
            return;
        }
        if !is_new && self.recorded.pods.contains_key(key) {
            return;
        }

        let spec = &pod.spec.api;
        let inits = spec.init_containers.iter().flatten().map(|init| {
            let role = if objects::effective::is_sidecar(init) { Role::Sidecar } else { Role::Init };
            Container { name: init.name.clone(), role }
        });
        let mains = spec.containers.iter().map(|main| Container { name: main.name.clone(), role: Role::Main });

        let recorded = Arc::make_mut(&mut self.recorded);
        recorded.pods.insert(key.clone(), recorded.details.pods.len());
        recorded.details.pods.push(details::Pod {
            namespace: key.namespace.to_string(),
            name: key.name.to_string(),
            since: if is_new { self.account.end } else { 0 },
            version: version_of(pod).to_string(),
            containers: inits.chain(mains).collect(),
            memory_limit: objects::effective::ceiling(spec, "memory").map(|limit| limit.value().unsigned_abs()),
            endpoints: BTreeMap::new(),
        });
    }

    /// Notes the endpoints that a write has added to a slice, or else taken from it. One that changes is both.
    pub(super) fn record_endpoints(&mut self, service: &Key, all: &[Arc<Endpoint>], has_rules: bool, is_added: bool) {
        let at = self.now();
        for endpoint in all {
            let Some(name) = endpoint.target_ref.as_ref().and_then(|pod| pod.name.as_deref()) else { continue };
            let key = Key { namespace: service.namespace.clone(), name: name.into() };
            let Some(&place) = self.recorded.pods.get(&key) else { continue };

            let recorded = Arc::make_mut(&mut self.recorded);
            let pod = &mut recorded.details.pods[place];
            let known = pod.endpoints.entry(service.name.to_string()).or_default();
            known.has_rules = has_rules;
            if !is_added && known.state.last().is_none() {
                known.state.set(pod.since, state(endpoint));
            }
            known.state.set(at, if is_added { state(endpoint) } else { EndpointState::Gone });

            if recorded.endpoint_writes.last().is_none_or(|last| last.0 < at) {
                recorded.endpoint_writes.push((at, self.revision + 1));
            }
        }
    }

    pub(super) fn attachment_written(
        &mut self,
        world: &World,
        name: &str,
        spec: Option<&Value>,
        status: Option<&Value>,
    ) {
        let at = self.now();
        if let Some(spec) = spec
            && !self.recorded.attachments.contains_key(name)
            && self.has_room(self.recorded.details.attachments.len())
        {
            let volume = spec["source"]["persistentVolumeName"].as_str().unwrap_or(name);
            let recorded = Arc::make_mut(&mut self.recorded);
            recorded.attachments.insert(name.to_owned(), recorded.details.attachments.len());
            recorded.details.attachments.push(Attachment {
                volume: claim_of(world, volume).unwrap_or_else(|| volume.to_owned()),
                node: spec["nodeName"].as_str().unwrap_or_default().to_owned(),
                created: at,
                ..Attachment::default()
            });
        }

        let is_attached = status.is_some_and(|status| status["attached"] == true);
        if let Some(&place) = self.recorded.attachments.get(name).filter(|_| is_attached) {
            Arc::make_mut(&mut self.recorded).details.attachments[place].attached.get_or_insert(at);
        }
    }

    pub(super) fn attachment_deleted(&mut self, name: &str) {
        let recorded = Arc::make_mut(&mut self.recorded);
        if let Some(place) = recorded.attachments.swap_remove(name) {
            recorded.details.attachments[place].deleted = Some(self.account.end);
        }
    }
}

fn state(endpoint: &Endpoint) -> EndpointState {
    match &endpoint.conditions {
        None => EndpointState::Ready,
        Some(is) if is.ready != Some(false) => EndpointState::Ready,
        Some(is) if is.terminating != Some(true) => EndpointState::NotReady,
        Some(is) if is.serving == Some(true) => EndpointState::Serving,
        Some(_) => EndpointState::Terminating,
    }
}

fn claim_of(world: &World, volume: &str) -> Option<String> {
    let object = world.object(Kind::PersistentVolume, &Key::new("", volume))?;
    object.as_resource::<PersistentVolume>()?.api.spec.as_ref()?.claim_ref.as_ref()?.name.clone()
}

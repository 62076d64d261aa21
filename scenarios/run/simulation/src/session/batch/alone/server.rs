//! Stores pods and claims, and answers the scheduler's requests at once. Nothing else writes, so nothing conflicts.

use std::sync::Arc;

use objects::status::Status;
use scheduler::SchedulerEvent;
use wavetank_engine::World;
use wavetank_engine::kernel::Duration;
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::kernel::random::{hash_bytes, hash_words};
use wavetank_engine::objects::meta::Deletion;
use wavetank_engine::objects::{Key, Kind, Object, Pod, Uid};
use wavetank_engine::protocol::request::{Answer, Body, Delivery, Patch, Reply, Request, Verb, WatchEvent, WatchKind};

use super::super::objects::GRACE_PERIOD;
use super::{Due, SchedulerAlone};
use crate::allocation::Meter;

impl SchedulerAlone {
    pub(super) fn answer_request(&mut self, request: Request, world: &World, meter: &mut Meter) {
        let result = match (request.kind, request.body) {
            _ if request.verb == Verb::Watch => return self.open_watch(request.kind, request.number, world),
            (Kind::Event, _) => Ok(Answer::Watching),
            (Kind::Pod, body) => self.change_pod(&request.key, body, meter),
            (Kind::ResourceClaim, Body::Object(claim)) => self.write_claim(Arc::unwrap_or_clone(claim), meter),
            (kind, _) => unreachable!("the pods of a file need no {:?} of a {}", request.verb, kind.name()),
        };
        let reply = Reply { number: request.number, result, warnings: Vec::new(), created: false };
        self.deliver(Delivery::Reply(Box::new(reply)));
    }

    fn deliver(&mut self, delivery: Delivery) {
        self.plan(Duration::ZERO, Due::Scheduler(SchedulerEvent::Delivery(delivery)));
    }

    fn make_event(&self, kind: WatchKind, object: Option<Arc<Object>>) -> WatchEvent {
        WatchEvent { kind, object, resource_version: self.version, cause: RecordId(0) }
    }

    fn open_watch(&mut self, kind: Kind, number: u64, world: &World) {
        let objects = match kind {
            Kind::Pod => self.list_pods(),
            Kind::ResourceClaim => self.claims.values().cloned().collect(),
            _ => world.objects(kind),
        };
        let mut events = Vec::from_iter(objects.into_iter().map(|it| self.make_event(WatchKind::Added, Some(it))));
        events.push(self.make_event(WatchKind::Bookmark, None));
        self.watches.insert(kind, number);
        self.deliver(Delivery::Watch { number, events });
    }

    fn announce(&mut self, change: WatchKind, object: Arc<Object>) {
        if let Some(&number) = self.watches.get(&object.kind()) {
            self.deliver(Delivery::Watch { number, events: vec![self.make_event(change, Some(object))] });
        }
    }

    /// A number that no object has had.
    pub(super) fn take_version(&mut self) -> u64 {
        self.version += 1;
        self.version
    }

    pub(super) fn store_pod(&mut self, mut pod: Pod, meter: &mut Meter) -> Arc<Object> {
        pod.meta.resource_version = self.take_version();
        let object = Arc::new(Object::Pod(pod));
        let old = self.pods.insert(object.key(), object.clone());
        meter.change_pod(self.now(), old.as_deref().and_then(Object::as_pod), object.as_pod());
        self.announce(if old.is_some() { WatchKind::Modified } else { WatchKind::Added }, object.clone());
        object
    }

    /// Releases and deletes the pod's claims as well.
    pub(super) fn remove_pod(&mut self, key: &Key, meter: &mut Meter) -> Option<Arc<Object>> {
        let pod = self.pods.swap_remove(key)?;
        self.take_version();
        self.announce(WatchKind::Deleted, pod.clone());

        for key in self.claims_of_pods.swap_remove(&pod.meta().uid).into_iter().flatten() {
            let claim = self.claims[&key].as_resource().expect("only claims are stored as claims");
            // Only a change of a claim wakes the pods that wait for its devices.
            let released = self.store_claim(Object::ResourceClaim(objects::devices::deallocate(claim)), meter);
            self.claims.swap_remove(&key);
            meter.set_device_object(self.now(), Kind::ResourceClaim, &key, None);
            self.announce(WatchKind::Deleted, released);
        }
        Some(pod)
    }

    pub(super) fn store_claim(&mut self, mut claim: Object, meter: &mut Meter) -> Arc<Object> {
        claim.meta_mut().resource_version = self.take_version();
        let object = Arc::new(claim);
        let key = object.key();
        meter.set_device_object(self.now(), Kind::ResourceClaim, &key, Some(&object));
        let old = self.claims.insert(key, object.clone());
        self.announce(if old.is_some() { WatchKind::Modified } else { WatchKind::Added }, object.clone());
        object
    }

    /// A claim without a name is a new one for the extended resources of its owner.
    fn write_claim(&mut self, mut claim: Object, meter: &mut Meter) -> Result<Answer, Status> {
        let meta = claim.meta_mut();
        if meta.name.is_empty() {
            let pod = meta.controller().expect("the claim for extended resources belongs to a pod").clone();
            if !self.pods.contains_key(&Key { namespace: meta.namespace.clone(), name: pod.name.clone() }) {
                // The garbage collector would delete such a claim.
                return Err(Status::not_found(Kind::Pod, &pod.name));
            }
            meta.uid = Uid(self.take_version().into());
            meta.name = format!("{}-extended-resources-{}", pod.name, self.version).into();
            self.claims_of_pods.entry(pod.uid).or_default().push(meta.key());
        } else if !self.claims.contains_key(&meta.key()) {
            return Err(Status::not_found(Kind::ResourceClaim, &meta.name));
        }
        Ok(Answer::Object(self.store_claim(claim, meter)))
    }

    fn change_pod(&mut self, key: &Key, body: Body, meter: &mut Meter) -> Result<Answer, Status> {
        let stored = self.pods.get(key).ok_or_else(|| Status::not_found(Kind::Pod, &key.name))?;
        let mut pod = stored.as_pod().expect("only pods are stored as pods").clone();
        match body {
            Body::Binding { node } => {
                let names = [hash_bytes(key.name.as_bytes()), hash_bytes(node.as_bytes())];
                self.fingerprint = hash_words(&[self.fingerprint, self.now(), names[0], names[1]]);
                pod.node = Some(node);
                pod.status.start_time = Some(self.now.whole_second());
                self.start_pod(&pod);
            }
            Body::Patch(Patch::PodCondition { condition, nominated, .. }) => {
                if let Some(condition) = condition {
                    pod.status.conditions.retain(|old| old.kind != condition.kind);
                    pod.status.conditions.push(*condition);
                }
                if let Some(nominated) = nominated {
                    pod.status.nominated = nominated;
                }
            }
            Body::Delete(_) if !pod.meta.deleting() => {
                let grace = Duration::from_secs(GRACE_PERIOD.unsigned_abs());
                pod.meta.deletion = Some(Deletion { at: self.now + grace, grace: GRACE_PERIOD });
                self.plan(grace, Due::Kill(key.clone()));
            }
            // The other requests repeat a deletion, or write what only a kubelet reads.
            _ => return Ok(Answer::Object(stored.clone())),
        }
        Ok(Answer::Object(self.store_pod(pod, meter)))
    }
}

//! Measures a run over time: the allocated share of each resource, the hours of its nodes, and the waits of its Jobs.
//!
//! The observer passes each change of an object to a [`Meter`], and so does the driver of a scheduler that runs alone.
//! It needs no trace, and its memory follows the objects that exist.

mod devices;
mod integral;
mod jobs;
mod nodes;
mod resources;

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::resource::v1::ResourceClaimSpec;
use wavetank_engine::kernel::maps::Lookup;
use wavetank_engine::objects::{Key, Kind, Name, Node, Object, Phase, Pod, PodSpec, Uid};
use wavetank_reports::account::allocation::Allocation;

pub(crate) use self::devices::DEVICE_KINDS;
use self::devices::{DeviceBook, Wishes};
use self::jobs::JobBook;
pub(crate) use self::jobs::{ARRIVAL, FILE_LABEL, GROUP, JobFacts, LINE};
use self::nodes::{Nodes, visit_amounts};
use self::resources::Ledger;
use crate::duration::Nanos;

#[derive(Clone, Debug, Default)]
pub(crate) struct Meter {
    ledger: Ledger,
    nodes: Nodes,
    /// `None` in a cluster without devices. Forks share the book until they change it.
    devices: Option<Arc<DeviceBook>>,
    /// The places of the classes that each pod without a node waits for.
    awaited_classes: Lookup<Uid, Vec<usize>>,
    jobs: JobBook,
}

/// What a pod means for the resources that it requests.
#[derive(Clone, Copy, PartialEq)]
enum Standing<'a> {
    Waits,
    Holds(&'a Name),
    Over,
}

fn find_standing(pod: &Pod) -> Standing<'_> {
    match &pod.node {
        _ if pod.status.phase.terminal() => Standing::Over,
        Some(node) => Standing::Holds(node),
        None if pod.meta.deleting() => Standing::Over,
        None => Standing::Waits,
    }
}

fn is_of_job(pod: &Pod) -> bool {
    pod.meta.controller().is_some_and(|owner| &*owner.kind == "Job")
}

fn find_job(pod: &Pod) -> Option<(Key, Uid)> {
    let owner = pod.meta.controller().filter(|owner| &*owner.kind == "Job")?;
    Some((Key { namespace: pod.meta.namespace.clone(), name: owner.name.clone() }, owner.uid))
}

impl Meter {
    /// `None` removes the node.
    pub fn set_node(&mut self, at: Nanos, name: &Name, node: Option<&Node>) {
        self.nodes.set_node(at, name, node, &mut self.ledger);
    }

    /// Takes an object of one of the [`DEVICE_KINDS`]. `None` removes it.
    pub fn set_device_object(&mut self, at: Nanos, kind: Kind, key: &Key, object: Option<&Arc<Object>>) {
        Arc::make_mut(self.devices.get_or_insert_default()).set_object(at, kind, key, object, &mut self.ledger);
    }

    pub fn set_claim_template(&mut self, key: &Key, spec: &ResourceClaimSpec) {
        Arc::make_mut(self.devices.get_or_insert_default()).set_template(key, Some(spec));
    }

    /// The objects that the meter follows, besides pods and nodes.
    pub fn list_objects(&self) -> Vec<(Kind, Key)> {
        let jobs = self.jobs.open.iter().filter(|(_, job)| !job.facts.is_held());
        let jobs = jobs.map(|(key, _)| (Kind::Job, key.clone()));
        jobs.chain(self.devices.iter().flat_map(|book| book.list_objects())).collect()
    }

    /// Takes two versions of a pod; `None` before it was created, or after it was deleted.
    #[inline]
    pub fn change_pod(&mut self, at: Nanos, old: Option<&Pod>, new: Option<&Pod>) {
        if let (Some(old), Some(new)) = (old, new) {
            // The claim of a waiting pod may have appeared since.
            let is_same = find_standing(old) == find_standing(new)
                && Arc::ptr_eq(&old.spec, &new.spec)
                && Arc::ptr_eq(&old.meta.owners, &new.meta.owners)
                && old.status.sizes.is_none()
                && new.status.sizes.is_none()
                && (new.node.is_some() || new.spec.api.resource_claims.is_none());
            if is_same {
                return;
            }
        }

        let has_succeeded = new.is_some_and(|pod| pod.status.phase == Phase::Succeeded);
        let holds_node = |pod: &Pod| matches!(find_standing(pod), Standing::Holds(_));
        if !has_succeeded && !new.is_some_and(holds_node) && old.is_some_and(|pod| holds_node(pod) && is_of_job(pod)) {
            self.jobs.count_early_stop();
        }
        for (pod, sign) in [(old, -1), (new, 1)] {
            if let Some(pod) = pod {
                self.count_pod(at, pod, sign, has_succeeded);
            }
        }
    }

    fn count_pod(&mut self, at: Nanos, pod: &Pod, sign: i64, has_succeeded: bool) {
        match find_standing(pod) {
            Standing::Over => {}
            Standing::Holds(node) => {
                self.nodes.add_requests(at, node, &pod.counted_spec().terms.requests.effective, sign, &mut self.ledger);
                if let Some(job) = find_job(pod) {
                    self.jobs.count_pod(at, &job, sign, has_succeeded);
                }
            }
            Standing::Waits => {
                let requests = &pod.spec.terms.requests.effective;
                visit_amounts(requests, &mut self.ledger, |ledger, place, _| ledger.add_waiting(at, place, sign));
                if self.devices.is_some() {
                    self.count_awaited_classes(at, pod, sign);
                }
            }
        }
    }

    fn count_awaited_classes(&mut self, at: Nanos, pod: &Pod, sign: i64) {
        for place in self.awaited_classes.swap_remove(&pod.meta.uid).into_iter().flatten() {
            self.ledger.add_waiting(at, place, -1);
        }
        if sign > 0 {
            let wishes = self.list_wishes(&pod.meta.namespace, &pod.spec);
            let places = Vec::from_iter(wishes.iter().map(|(class, _)| self.ledger.find_place(class)));
            for place in &places {
                self.ledger.add_waiting(at, *place, 1);
            }
            self.awaited_classes.insert(pod.meta.uid, places);
        }
    }

    fn list_wishes(&self, namespace: &Name, spec: &PodSpec) -> Wishes {
        self.devices.as_ref().map_or_else(Wishes::new, |book| book.list_wishes_of_pod(namespace, spec))
    }

    /// Adds or updates a Job that has not ended. The Job's wait is counted only if `is_new` is true in the first call
    /// for it.
    pub fn set_job(&mut self, at: Nanos, key: &Key, facts: JobFacts, is_new: bool) {
        let wishes = self.list_wishes(&key.namespace, &facts.spec);
        let mut needs = Vec::new();
        if facts.is_suspended {
            visit_amounts(&facts.spec.terms.requests.effective, &mut self.ledger, |_, place, _| needs.push(place));
            needs.extend(wishes.iter().map(|(class, _)| self.ledger.find_place(class)));
        }

        if self.jobs.open.contains_key(key) {
            self.jobs.change_job(key, &facts);
        } else {
            let size = is_new.then(|| facts.measure_size(wishes.into_iter().next()));
            self.jobs.add_job(at, key.clone(), facts, size);
        }
        for place in &needs {
            self.ledger.add_waiting(at, *place, 1);
        }
        for place in std::mem::replace(&mut self.jobs.open[key].needs, needs) {
            self.ledger.add_waiting(at, place, -1);
        }
    }

    /// Takes a Job that has finished or was deleted. Only the first call for a Job counts.
    pub fn end_job(&mut self, at: Nanos, key: &Key, has_succeeded: bool) {
        for place in self.jobs.end_job(at, key, has_succeeded).into_iter().flat_map(|job| job.needs) {
            self.ledger.add_waiting(at, place, -1);
        }
    }

    /// The number of Jobs with this value of [`FILE_LABEL`] that have not ended.
    pub fn count_open_jobs(&self, file: &str) -> u64 {
        self.jobs.count_open(file)
    }

    /// The Jobs with this value of [`FILE_LABEL`] that wait for nodes, or have another trouble.
    pub fn list_stuck_jobs(&self, file: &Name, has_trouble: &dyn Fn(&Key) -> bool) -> Vec<(&Key, &JobFacts)> {
        self.jobs.list_stuck(file, has_trouble)
    }

    /// The pods of all files' Jobs that have not ended, and are neither suspended nor held.
    pub fn count_pods_of_files(&self) -> u64 {
        self.jobs.pods_of_files
    }

    /// The Jobs that were once held, and have ended since the caller has last emptied the list.
    #[inline]
    pub fn ended_jobs(&mut self) -> &mut Vec<Key> {
        &mut self.jobs.ended
    }

    /// Since when no Job has had a pod on a node; `None` if one has.
    pub fn find_idle_start(&self) -> Option<Nanos> {
        self.jobs.find_idle_start()
    }

    pub fn summarize(&self, end: Nanos, prices: &BTreeMap<Name, u64>, jobs_to_arrive: u64) -> Allocation {
        let jobs = self.jobs.summarize(end, jobs_to_arrive);
        let mut allocation =
            Allocation { resources: self.ledger.list_shares(end, jobs.is_some()), jobs, ..Allocation::default() };
        self.nodes.write_cost(end, prices, &mut allocation);
        allocation
    }
}

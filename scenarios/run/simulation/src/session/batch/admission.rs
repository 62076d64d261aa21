//! Holds the jobs of a file back until a policy of the script admits them.
//!
//! The policy is called twice for each job, so its cost must not grow with the queue. It gets the lists by reference,
//! and they keep the sums that it would otherwise compute in a loop.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use inputs::samples::jobs::JobRow;
use serde_json::{Map, Value};
use wavetank_engine::kernel::maps::Lookup;
use wavetank_engine::objects::Key;
use wavetank_engine::scripted::ScriptError;

use crate::duration::Nanos;

/// Decides which waiting jobs start.
pub trait Policy: Send + Sync {
    /// Returns jobs of `waiting`, each at most once. `memory` is a map that the next call gets again.
    ///
    /// # Errors
    /// If the script's closure fails, or returns anything else.
    fn choose_jobs(
        &self,
        waiting: &Arc<JobList>,
        admitted: &Arc<JobList>,
        now: Nanos,
        memory: &mut Value,
    ) -> Result<Vec<Arc<QueuedJob>>, ScriptError>;
}

/// A job that has arrived and not ended.
#[derive(Clone)]
pub struct QueuedJob {
    pub row: JobRow,
    pub key: Key,
    pub arrival: Nanos,
    /// The time of its admission plus its duration; `None` while it waits.
    pub end: Option<Nanos>,
    pub totals: Totals,
}

/// The requests of all pods of one or more jobs, for each resource of the file.
#[derive(Clone)]
pub struct Totals {
    pub resources: Arc<[String]>,
    amounts: Vec<i128>,
}

/// Waiting jobs by priority and arrival, or admitted jobs by their end.
#[derive(Clone)]
pub struct JobList {
    pub jobs: VecDeque<Arc<QueuedJob>>,
    pub totals: Totals,
    /// The same jobs by group. It is empty in the list of one group.
    groups: BTreeMap<String, Arc<JobList>>,
}

#[derive(Clone)]
pub(super) struct Admission {
    policy: Arc<dyn Policy>,
    memory: Value,
    waiting: Arc<JobList>,
    admitted: Arc<JobList>,
    admitted_by_key: Lookup<Key, Arc<QueuedJob>>,
    /// The admitted jobs that the cluster has not got yet.
    pub to_start: VecDeque<Arc<QueuedJob>>,
    /// Set if a job has ended since the policy was last called: the time of that end.
    pub changed_at: Option<Nanos>,
}

/// What each pod of a job requests, under the names of the columns.
pub(super) fn list_requests(row: &JobRow) -> Vec<(&str, u64)> {
    let mut requests = vec![("pods", 1), ("cpu", row.cpu), ("memory", row.memory)];
    requests.extend(row.extended.iter().map(|(name, amount)| (name.as_str(), *amount)));
    if let Some(devices) = row.devices {
        requests.push(("devices", devices.count));
        requests.extend(devices.memory.map(|each| ("device_memory", each.saturating_mul(devices.count))));
    }
    requests
}

impl Totals {
    fn new(resources: Arc<[String]>) -> Self {
        Totals { amounts: vec![0; resources.len()], resources }
    }

    /// `None` if no job of the file requests the resource.
    pub fn find_amount(&self, resource: &str) -> Option<i128> {
        Some(self.amounts[self.resources.iter().position(|name| name == resource)?])
    }

    fn add(&mut self, other: &Totals, sign: i128) {
        for (sum, amount) in self.amounts.iter_mut().zip(&other.amounts) {
            *sum += sign * amount;
        }
    }
}

impl QueuedJob {
    fn rank(&self) -> (Option<Nanos>, i64, usize) {
        (self.end, -i64::from(self.row.priority), self.row.number)
    }
}

impl JobList {
    fn new(resources: &Arc<[String]>) -> Arc<Self> {
        Arc::new(JobList { jobs: VecDeque::new(), totals: Totals::new(resources.clone()), groups: BTreeMap::new() })
    }

    /// The groups that have a job in the list, in alphabetical order.
    pub fn list_groups(&self) -> Vec<&str> {
        if self.groups.is_empty() {
            return Vec::from_iter(self.jobs.front().map(|job| job.row.group.as_str()));
        }
        self.groups.keys().map(String::as_str).collect()
    }

    pub fn select_group(self: &Arc<Self>, group: &str) -> Arc<Self> {
        match self.groups.get(group) {
            Some(list) => list.clone(),
            None if self.jobs.front().is_some_and(|job| job.row.group == group) => self.clone(),
            None => JobList::new(&self.totals.resources),
        }
    }

    fn add_job(&mut self, job: &Arc<QueuedJob>) {
        self.insert(job);
        let group = self.groups.entry(job.row.group.clone()).or_insert_with(|| JobList::new(&job.totals.resources));
        Arc::make_mut(group).insert(job);
    }

    fn remove_job(&mut self, job: &QueuedJob) {
        self.remove(job);
        let group = self.groups.get_mut(&job.row.group).expect("each job is in its group's list");
        Arc::make_mut(group).remove(job);
        if group.jobs.is_empty() {
            self.groups.remove(&job.row.group);
        }
    }

    fn insert(&mut self, job: &Arc<QueuedJob>) {
        self.jobs.insert(self.jobs.partition_point(|other| other.rank() < job.rank()), job.clone());
        self.totals.add(&job.totals, 1);
    }

    fn remove(&mut self, job: &QueuedJob) {
        let place = self.jobs.binary_search_by_key(&job.rank(), |other| other.rank());
        self.jobs.remove(place.expect("the job is in the list"));
        self.totals.add(&job.totals, -1);
    }
}

impl Admission {
    pub fn new(policy: Arc<dyn Policy>, resources: BTreeSet<String>) -> Self {
        let resources = Arc::from_iter(resources);
        Admission {
            policy,
            memory: Value::Object(Map::new()),
            waiting: JobList::new(&resources),
            admitted: JobList::new(&resources),
            admitted_by_key: Lookup::default(),
            to_start: VecDeque::new(),
            changed_at: None,
        }
    }

    pub fn hold_job(&mut self, row: JobRow, key: Key, arrival: Nanos) {
        let resources = self.waiting.totals.resources.clone();
        let requests = list_requests(&row);
        let find_each = |resource: &str| requests.iter().find(|(name, _)| *name == resource).map_or(0, |it| it.1);
        let amounts = resources.iter().map(|name| i128::from(find_each(name)) * i128::from(row.pods)).collect();

        let job = QueuedJob { row, key, arrival, end: None, totals: Totals { resources, amounts } };
        Arc::make_mut(&mut self.waiting).add_job(&Arc::new(job));
    }

    /// Does nothing for a Job of another file.
    pub fn end_job(&mut self, key: &Key, now: Nanos) {
        if let Some(job) = self.admitted_by_key.swap_remove(key) {
            Arc::make_mut(&mut self.admitted).remove_job(&job);
            self.changed_at = Some(now);
        }
    }

    pub fn is_admitted(&self, key: &Key) -> bool {
        self.admitted_by_key.contains_key(key)
    }

    pub fn call_policy(&mut self, now: Nanos) -> Result<(), ScriptError> {
        self.changed_at = None;
        for job in self.policy.choose_jobs(&self.waiting, &self.admitted, now, &mut self.memory)? {
            Arc::make_mut(&mut self.waiting).remove_job(&job);
            let end = Some(now.saturating_add(job.row.duration));
            let job = Arc::new(QueuedJob { end, ..Arc::unwrap_or_clone(job) });
            Arc::make_mut(&mut self.admitted).add_job(&job);
            self.admitted_by_key.insert(job.key.clone(), job.clone());
            self.to_start.push_back(job);
        }
        Ok(())
    }
}

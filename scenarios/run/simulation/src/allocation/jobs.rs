//! Follows each Job from its arrival to its end, and keeps of the finished ones only sums.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::batch::v1::Job;
use wavetank_engine::kernel::maps::Lookup;
use wavetank_engine::objects::{Key, Name, PodSpec, Resource, Uid};
use wavetank_reports::account::allocation::{Curve, JobSize, Jobs, Waits};

use super::integral::Integral;
use super::resources::compute_share;
use crate::duration::Nanos;

/// The label of the Jobs that `submit_jobs` creates, and of their pods. Its value stands for the file.
pub(crate) const FILE_LABEL: &str = "wavetank.dev/jobs";
/// The annotation with the group of a Job. Without it, the namespace is the group.
pub(crate) const GROUP: &str = "wavetank.dev/group";
/// The annotation with the time at which a Job was due, which may be before its creation. [ns since the script's start]
pub(crate) const ARRIVAL: &str = "wavetank.dev/arrival";
/// The annotation with the line of a Job's row in its file.
pub(crate) const LINE: &str = "wavetank.dev/line";

/// Further groups are counted together, so that a column of ids does not fill the memory.
const MAX_GROUPS: usize = 1_000;
const FURTHER_GROUPS: &str = "(further groups)";

/// What the measures need of a Job that has not ended.
#[derive(Clone, Debug)]
pub(crate) struct JobFacts {
    /// The default for a job that a policy holds back, which has no object yet.
    pub uid: Uid,
    pub arrival: Option<Nanos>,
    /// The number of pods that run at the same time.
    pub pods: u32,
    pub spec: Arc<PodSpec>,
    pub group: Name,
    /// The value of [`FILE_LABEL`].
    pub file: Option<Name>,
    pub line: Option<usize>,
    pub is_suspended: bool,
}

#[derive(Clone, Debug)]
pub(super) struct OpenJob {
    pub facts: JobFacts,
    /// `None` once the Job's wait is counted, and for a Job from before the script.
    waiting: Option<(Nanos, JobSize)>,
    is_counted: bool,
    was_held: bool,
    /// The number of the Job's pods that have a node, or have succeeded.
    placed: i64,
    /// The indices of the resources that the Job waits for while it is suspended.
    pub needs: Vec<usize>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct JobBook {
    pub open: Lookup<Key, OpenJob>,
    /// The totals, without the Jobs in `open`.
    sums: Jobs,
    by_size: BTreeMap<JobSize, Waits>,
    waiting: u32,
    queue: Integral,
    open_by_file: BTreeMap<Name, u64>,
    /// The pods of Jobs that have a node and have not ended, and the last change of this number.
    running: i64,
    running_changed: Nanos,
    /// The pods that the open Jobs of files ask for, unless they are suspended or held.
    pub pods_of_files: u64,
    /// The Jobs that a policy has admitted, and of whose end it does not know yet.
    pub ended: Vec<Key>,
}

impl JobFacts {
    pub fn read(job: &Resource<Job>) -> Self {
        let spec = job.api.spec.as_ref();
        let parallelism = spec.and_then(|spec| spec.parallelism).unwrap_or(1);
        let pods = spec.and_then(|spec| spec.completions).map_or(parallelism, |all| all.min(parallelism));
        JobFacts {
            uid: job.meta.uid,
            arrival: job.meta.annotation(ARRIVAL).and_then(|text| text.parse().ok()),
            pods: pods.max(1).unsigned_abs(),
            spec: job.compiled.template.admitted.clone(),
            group: job.meta.annotation(GROUP).map_or_else(|| job.meta.namespace.clone(), Name::from),
            file: job.meta.labels.get(FILE_LABEL).cloned(),
            line: job.meta.annotation(LINE).and_then(|text| text.parse().ok()),
            is_suspended: spec.is_some_and(|spec| spec.suspend == Some(true)),
        }
    }

    pub(super) fn is_held(&self) -> bool {
        self.uid == Uid::default() && self.file.is_some()
    }

    fn count_pods_of_file(&self) -> u64 {
        if self.file.is_some() && !self.is_suspended { self.pods.into() } else { 0 }
    }

    /// `devices` is the first class that a pod's claims ask for, with the number of devices.
    pub(super) fn measure_size(&self, devices: Option<(Name, u64)>) -> JobSize {
        let requests = &self.spec.terms.requests.effective;
        let pods = u64::from(self.pods);
        let extended = requests.scalars.iter().find(|(name, _)| name.contains('/'));
        let (resource, amount) = match extended.map(|(name, amount)| (name.clone(), amount.unsigned_abs())).or(devices)
        {
            Some((name, each)) => (Some(name.to_string()), each.saturating_mul(pods)),
            None => (None, requests.cpu.unsigned_abs().saturating_mul(pods).div_ceil(1_000)),
        };
        let at_most = if amount == 0 { 0 } else { amount.checked_next_power_of_two().unwrap_or(1 << 63) };
        JobSize { resource, at_most }
    }
}

impl JobBook {
    /// A Job without a size existed before the script, so its wait is not known.
    pub fn add_job(&mut self, at: Nanos, key: Key, facts: JobFacts, size: Option<JobSize>) {
        let waiting = size.map(|size| (facts.arrival.unwrap_or(at).min(at), size));
        let is_counted = waiting.is_some();
        if is_counted {
            self.sums.created += 1;
            self.waiting += 1;
            self.queue.set(at, self.waiting.into());
        }
        if let Some(file) = &facts.file {
            *self.open_by_file.entry(file.clone()).or_default() += 1;
        }

        self.pods_of_files += facts.count_pods_of_file();
        let job = OpenJob { was_held: facts.is_held(), facts, waiting, is_counted, placed: 0, needs: Vec::new() };
        assert!(self.open.insert(key, job).is_none(), "a Job is added once");
    }

    /// Takes a later version of an open Job.
    pub fn change_job(&mut self, key: &Key, new: &JobFacts) {
        let facts = &mut self.open[key].facts;
        self.pods_of_files -= facts.count_pods_of_file();
        if facts.is_held() {
            facts.uid = new.uid;
        }
        facts.pods = new.pods;
        facts.is_suspended = new.is_suspended;
        self.pods_of_files += facts.count_pods_of_file();
    }

    /// Follows a pod of a Job that gets a node, or with the sign -1 ends or leaves its node.
    pub fn count_pod(&mut self, at: Nanos, (job, uid): &(Key, Uid), sign: i64, has_succeeded: bool) {
        self.running += sign;
        self.running_changed = at;
        let Some(open) = self.open.get_mut(job) else { return };
        // The pods of a Job that was replaced under its name outlive it.
        if open.facts.uid != *uid || open.waiting.is_none() || has_succeeded {
            return;
        }

        open.placed += sign;
        if open.placed >= i64::from(open.facts.pods) {
            let group = open.facts.group.clone();
            let waiting = open.waiting.take();
            self.end_wait(at, waiting, &group, true);
        }
    }

    /// Counts a pod of a Job that leaves its node without having succeeded.
    pub fn count_early_stop(&mut self) {
        self.sums.pods_stopped_early += 1;
    }

    pub fn end_job(&mut self, at: Nanos, key: &Key, has_succeeded: bool) -> Option<OpenJob> {
        let mut job = self.open.swap_remove(key)?;
        if let Some(count) = job.facts.file.as_ref().and_then(|file| self.open_by_file.get_mut(file)) {
            *count -= 1;
        }
        self.pods_of_files -= job.facts.count_pods_of_file();
        if job.was_held {
            self.ended.push(key.clone());
        }
        if job.is_counted {
            // An indexed Job, or one without `completions`, may succeed before all its pods have had a node.
            self.sums.not_started += u64::from(job.waiting.is_some() && !has_succeeded);
            self.sums.failed += u64::from(!has_succeeded);
            self.sums.last_end = Some(at);
            self.end_wait(at, job.waiting.take(), &job.facts.group, has_succeeded);
        }
        Some(job)
    }

    /// The Jobs of a file that wait for nodes or have a trouble. While no Job has a pod on a node, the Jobs that have
    /// started earlier count as stuck too.
    pub fn list_stuck(&self, file: &Name, has_trouble: &dyn Fn(&Key) -> bool) -> Vec<(&Key, &JobFacts)> {
        let of_file = self.open.iter().filter(|(_, job)| job.facts.file.as_ref() == Some(file));
        let stuck = of_file.filter(|(key, job)| job.waiting.is_some() || self.running == 0 || has_trouble(key));
        stuck.map(|(key, job)| (key, &job.facts)).collect()
    }

    pub fn count_open(&self, file: &str) -> u64 {
        self.open_by_file.get(file).copied().unwrap_or(0)
    }

    /// Since when no Job has had a pod on a node; `None` if one has.
    pub fn find_idle_start(&self) -> Option<Nanos> {
        (self.running == 0).then_some(self.running_changed)
    }

    /// `None` if no Job was created, and none is still to arrive.
    pub fn summarize(&self, end: Nanos, still_to_arrive: u64) -> Option<Jobs> {
        if self.sums.created + still_to_arrive == 0 {
            return None;
        }

        let mut jobs = Jobs { unfinished: still_to_arrive, ..self.sums.clone() };
        let mut by_size = self.by_size.clone();
        for job in self.open.values().filter(|job| job.is_counted) {
            jobs.unfinished += 1;
            if let Some((arrival, size)) = &job.waiting {
                jobs.not_started += 1;
                for waits in find_waits(&mut jobs, &mut by_size, size.clone(), &job.facts.group) {
                    waits.add(end - arrival, false);
                }
            }
        }
        if jobs.unfinished > 0 {
            jobs.last_end = None;
        }

        let (period, sums) = self.queue.list_sums(end);
        let length = |place: usize| period.min(end - place as u64 * period) as f64;
        let means = sums.iter().enumerate().map(|(place, sum)| compute_share(*sum, length(place)));
        Some(Jobs {
            queue: Curve { period, means: means.collect() },
            waits_by_size: by_size.into_iter().collect(),
            ..jobs
        })
    }

    fn end_wait(&mut self, at: Nanos, waiting: Option<(Nanos, JobSize)>, group: &str, has_started: bool) {
        let Some((arrival, size)) = waiting else { return };
        self.waiting -= 1;
        self.queue.set(at, self.waiting.into());
        for waits in find_waits(&mut self.sums, &mut self.by_size, size, group) {
            waits.add(at - arrival, has_started);
        }
    }
}

/// The waits of all Jobs, of those of a size, and of those of a group.
fn find_waits<'a>(
    jobs: &'a mut Jobs,
    by_size: &'a mut BTreeMap<JobSize, Waits>,
    size: JobSize,
    group: &str,
) -> [&'a mut Waits; 3] {
    let groups = &mut jobs.waits_by_group;
    let group = if groups.len() < MAX_GROUPS || groups.contains_key(group) { group } else { FURTHER_GROUPS };
    [&mut jobs.waits, by_size.entry(size).or_default(), groups.entry(group.to_owned()).or_default()]
}

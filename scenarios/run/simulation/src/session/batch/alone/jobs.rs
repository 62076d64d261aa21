//! Creates the pods of a job, lets them run for its duration, and replaces those that are preempted.

use std::sync::Arc;

use inputs::samples::jobs::JobRow;
use k8s_openapi::api::resource::v1::{ResourceClaim, ResourceClaimSpec};
use wavetank_engine::kernel::Duration;
use wavetank_engine::objects::{
    Key, Labels, Object, ObjectMeta, OwnerReference, Phase, Pod, PodSpec, PodStatus, Resource, Uid,
};

use super::super::objects::Maker;
use super::{Due, SchedulerAlone};
use crate::allocation::Meter;

/// The Job controller's back-off after the first failed pod, which doubles up to the second value. Kubernetes:
/// DefaultJobPodFailureBackOff, MaxJobPodFailureBackOff.
const FIRST_BACKOFF: Duration = Duration::from_secs(10);
const LONGEST_BACKOFF: Duration = Duration::from_secs(600);

#[derive(Clone)]
pub(super) struct RunningJob {
    spec: Arc<PodSpec>,
    labels: Arc<Labels>,
    owners: Arc<[OwnerReference]>,
    duration: Duration,
    /// `left` is the number of pods that still have to succeed, and `missing` is how many of them do not exist.
    left: u32,
    missing: u32,
    /// The number of pods that were created so far. It numbers their names.
    created: u32,
    /// The number of failures since the last success.
    failures: u32,
    /// The number of back-offs that are under way. Only the last one creates pods.
    backoffs: u32,
}

fn find_job(pod: &ObjectMeta) -> Key {
    Key { namespace: pod.namespace.clone(), name: pod.owners[0].name.clone() }
}

impl SchedulerAlone {
    pub fn add_claim_template(&mut self, key: Key, spec: ResourceClaimSpec) {
        self.templates.insert(key, spec);
    }

    pub fn add_job(&mut self, maker: &Maker, row: &JobRow, meter: &mut Meter) {
        let key = maker.name_job(row);
        let (labels, spec) = maker.make_admitted_pod(row);
        let uid = Uid(self.take_version().into());
        meter.set_job(self.now(), &key, maker.describe_job(row, spec.clone(), Some(uid)), true);

        let owner = OwnerReference {
            api_version: "batch/v1".into(),
            kind: "Job".into(),
            name: key.name.clone(),
            uid,
            controller: true,
            block_owner_deletion: true,
        };
        let job = RunningJob {
            spec,
            labels: Arc::new(labels),
            owners: Arc::new([owner]),
            duration: Duration::from_nanos(row.duration),
            left: row.pods,
            missing: row.pods,
            created: 0,
            failures: 0,
            backoffs: 0,
        };
        self.jobs.insert(key.clone(), job);
        self.create_pods(&key, meter);
    }

    pub(super) fn start_pod(&mut self, pod: &Pod) {
        self.plan(self.jobs[&find_job(&pod.meta)].duration, Due::Success(pod.meta.key()));
    }

    /// Ends a pod as succeeded or failed. Does nothing if the pod is already gone, for example after a preemption.
    pub(super) fn end_pod(&mut self, key: &Key, has_succeeded: bool, meter: &mut Meter) {
        let Some(object) = self.remove_pod(key, meter) else { return };
        let pod = object.as_pod().expect("only pods are stored as pods");
        let phase = if has_succeeded { Phase::Succeeded } else { Phase::Failed };
        let ended = Pod { status: PodStatus { phase, ..PodStatus::default() }, ..pod.clone() };
        meter.change_pod(self.now(), Some(pod), Some(&ended));

        let key = find_job(&pod.meta);
        let job = &mut self.jobs[&key];
        if has_succeeded {
            job.left -= 1;
            job.failures = 0;
            if job.left == 0 {
                self.jobs.swap_remove(&key);
                meter.end_job(self.now(), &key, true);
            }
        } else {
            let backoff = FIRST_BACKOFF.times(1 << job.failures.min(16)).min(LONGEST_BACKOFF);
            job.missing += 1;
            job.failures += 1;
            job.backoffs += 1;
            self.plan(backoff, Due::Replacement(key));
        }
    }

    pub(super) fn replace_pods(&mut self, key: &Key, meter: &mut Meter) {
        let job = &mut self.jobs[key];
        job.backoffs -= 1;
        if job.backoffs == 0 {
            self.create_pods(key, meter);
        }
    }

    fn create_pods(&mut self, key: &Key, meter: &mut Meter) {
        for _ in 0..std::mem::take(&mut self.jobs[key].missing) {
            let uid = Uid(self.take_version().into());
            let job = &mut self.jobs[key];
            job.created += 1;
            let meta = ObjectMeta {
                uid,
                created: self.now,
                labels: job.labels.clone(),
                owners: job.owners.clone(),
                ..ObjectMeta::named(&key.namespace, &format!("{}-{}", key.name, job.created))
            };

            let mut pod = Pod { meta, spec: job.spec.clone(), node: None, token: None, status: PodStatus::default() };
            if pod.spec.api.resource_claims.is_some() {
                self.create_claim(&mut pod, meter);
            }
            self.store_pod(pod, meter);
        }
    }

    /// Gives a pod a claim of its own name, in place of its template.
    fn create_claim(&mut self, pod: &mut Pod, meter: &mut Meter) {
        let mut spec = pod.spec.api.clone();
        let entry = spec.resource_claims.iter_mut().flatten().next().expect("the pod has a claim");
        let template = entry.resource_claim_template_name.take().expect("a file's claims come from templates");
        entry.resource_claim_name = Some(pod.meta.name.to_string());
        pod.spec = PodSpec::new(spec);

        let spec = self.templates[&Key::new(&pod.meta.namespace, &template)].clone();
        let mut claim = Resource::new(ResourceClaim { spec, ..ResourceClaim::default() }, &|_| {});
        claim.meta = ObjectMeta { uid: Uid(self.take_version().into()), ..ObjectMeta::of(pod.meta.key()) };
        self.claims_of_pods.insert(pod.meta.uid, vec![pod.meta.key()]);
        self.store_claim(Object::ResourceClaim(claim), meter);
    }
}

//! Defaults of Jobs and CronJobs, and the generated selector of a Job.
//!
//! Models: kubernetes v1.36.2 pkg/apis/batch/v1/defaults.go, pkg/registry/batch/job/strategy.go (generateSelector).

use std::collections::BTreeMap;

use k8s_openapi::api::batch::v1::{CronJob, Job, JobSpec};

use super::pod_spec;

/// Labels that identify a Job's pods, each in an older form as well.
const OWNER_LABELS: [&str; 2] = ["controller-uid", "batch.kubernetes.io/controller-uid"];
const NAME_LABELS: [&str; 2] = ["job-name", "batch.kubernetes.io/job-name"];
/// Default number of failed pods before the Job fails.
const BACKOFF_LIMIT: i32 = 6;

pub(super) fn job(job: &mut Job) {
    let spec = job.spec.get_or_insert_default();
    if spec.completions.is_none() && spec.parallelism.is_none() {
        spec.completions = Some(1);
    }
    spec.parallelism.get_or_insert(1);
    let per_index = spec.backoff_limit_per_index.is_some();
    spec.backoff_limit.get_or_insert(if per_index { i32::MAX } else { BACKOFF_LIMIT });
    pod_spec::text(&mut spec.completion_mode, "NonIndexed");
    spec.suspend.get_or_insert(false);
    spec.manual_selector.get_or_insert(false);
    failure_policy(spec);
    let replacement = if spec.pod_failure_policy.is_some() { "Failed" } else { "TerminatingOrFailed" };
    pod_spec::text(&mut spec.pod_replacement_policy, replacement);
    pod_spec::template(&mut spec.template);
    labels_of_template(job);
    job.status.get_or_insert_default();
}

fn failure_policy(spec: &mut JobSpec) {
    for rule in spec.pod_failure_policy.iter_mut().flat_map(|policy| &mut policy.rules) {
        for pattern in rule.on_pod_conditions.iter_mut().flatten() {
            pod_spec::text(&mut pattern.status, "True");
        }
    }
}

/// Defaults of a CronJob; those of its Jobs are set when they are created.
pub(super) fn cron_job(job: &mut CronJob) {
    let spec = &mut job.spec;
    pod_spec::text(&mut spec.concurrency_policy, "Allow");
    spec.suspend.get_or_insert(false);
    spec.successful_jobs_history_limit.get_or_insert(3);
    spec.failed_jobs_history_limit.get_or_insert(1);
    spec.job_template.metadata.get_or_insert_default();
    let of_job = spec.job_template.spec.get_or_insert_default();
    failure_policy(of_job);
    pod_spec::template(&mut of_job.template);
    job.status.get_or_insert_default();
}

/// Adds the labels of a new Job's pods, and the selector for them, unless the client sets the selector.
pub(super) fn generate_selector(job: &mut Job) {
    let name = job.metadata.name.clone().unwrap_or_default();
    let uid = job.metadata.uid.clone().unwrap_or_default();
    let spec = job.spec.get_or_insert_default();
    if spec.manual_selector == Some(true) {
        return;
    }
    let labels = spec.template.metadata.get_or_insert_default().labels.get_or_insert_default();
    for (keys, value) in [(NAME_LABELS, &name), (OWNER_LABELS, &uid)] {
        for key in keys {
            // A value that the user set is kept: validation rejects it.
            labels.entry(key.to_owned()).or_insert_with(|| value.clone());
        }
    }
    let selector = spec.selector.get_or_insert_default().match_labels.get_or_insert_default();
    selector.entry(OWNER_LABELS[1].to_owned()).or_insert(uid);
}

/// A Job without labels gets those of its pod template, whenever it is decoded.
pub(super) fn labels_of_template(job: &mut Job) {
    let Some(labels) = job.spec.as_ref().and_then(|spec| spec.template.metadata.as_ref()?.labels.clone()) else {
        return;
    };
    if job.metadata.labels.as_ref().is_none_or(BTreeMap::is_empty) && !labels.is_empty() {
        job.metadata.labels = Some(labels);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_selects_its_pods_by_its_uid() {
        let mut one = Job::default();
        one.metadata.uid = Some("u".to_owned());
        one.metadata.name = Some("x".to_owned());
        job(&mut one);
        generate_selector(&mut one);
        labels_of_template(&mut one);
        let spec = one.spec.expect("a spec");
        let selector = spec.selector.and_then(|selector| selector.match_labels).expect("labels");
        assert_eq!(selector, [("batch.kubernetes.io/controller-uid".to_owned(), "u".to_owned())].into());
        assert_eq!(one.metadata.labels.map(|labels| labels.len()), Some(4));
        assert_eq!((spec.completions, spec.backoff_limit), (Some(1), Some(6)));
    }
}

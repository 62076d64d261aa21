//! Says why the jobs of a file have not started.

use diagnostics::Place;
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::objects::{Key, Kind, Object};

use super::{JobFiles, list_pods};

/// A job that lacks a node for some of its pods.
pub struct StuckJob {
    /// The file and the line of its row.
    pub place: Place,
    pub key: Key,
    pub reason: String,
}

impl JobFiles<'_> {
    /// The first jobs that have not started. Those that the policy holds come last: they often wait for the others.
    pub fn list_stuck_jobs(&mut self, file: usize, maximum: usize) -> Vec<StuckJob> {
        let submission = &self.session.batch.submissions[file];
        let maker = submission.maker.clone();
        let mut jobs = Vec::new();
        for (key, facts) in self.session.observer.meter.list_stuck_jobs(&maker.name) {
            let is_held = submission.admission.as_ref().is_some_and(|admission| !admission.is_admitted(key));
            jobs.extend(facts.line.map(|line| (is_held, line, facts.is_suspended, key.clone())));
        }
        jobs.shared_sort_by_key(|(is_held, line, ..)| (*is_held, *line));

        let mut stuck = Vec::new();
        for (is_held, line, is_suspended, key) in jobs.into_iter().take(maximum) {
            let reason = if is_held {
                "`admit` has not returned it".to_owned()
            } else if is_suspended && self.session.world.object(Kind::Job, &key).is_some() {
                "the Job is suspended".to_owned()
            } else {
                self.find_reason(&key).unwrap_or_else(|| "the scheduler has not tried a pod of it".to_owned())
            };
            stuck.push(StuckJob { place: Place::line_in_words(&maker.spec.file, line), key, reason });
        }
        stuck
    }

    /// Why the scheduler has refused a pod of a Job, or else why the API server has, as for a ResourceQuota.
    fn find_reason(&mut self, job: &Key) -> Option<String> {
        for object in list_pods(self.session) {
            let pod = object.as_pod().expect("only pods are listed");
            let is_of_job = pod.meta.controller().is_some_and(|owner| owner.name == job.name);
            if is_of_job && pod.meta.namespace == job.namespace && pod.node.is_none() {
                return Some(pod.condition("PodScheduled")?.message.to_string());
            }
        }

        for object in self.session.world.objects(Kind::Event).iter().rev() {
            if let Object::Event(event) = &**object
                && event.regarding.name == job.name
                && &*event.reason == "FailedCreate"
            {
                return Some(event.message.to_string());
            }
        }
        None
    }
}

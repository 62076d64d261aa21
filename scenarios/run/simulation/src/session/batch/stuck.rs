//! Says why the jobs of a file have not started.

use std::collections::BTreeMap;

use diagnostics::Place;
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::objects::pod::ContainerState;
use wavetank_engine::objects::{Key, Kind, Object, Pod};

use super::{JobFiles, list_pods};

/// A job that lacks a node for some of its pods, or whose pods do not run as its row says.
pub struct StuckJob {
    /// The file and the line of its row.
    pub place: Place,
    pub key: Key,
    pub reason: String,
}

/// Why a pod that has a node does not end after its duration, as with a template that names a missing Secret.
fn describe_trouble(pod: &Pod) -> Option<String> {
    for container in pod.status.init_containers.iter().chain(&*pod.status.containers) {
        if let ContainerState::Waiting { reason, message } = &container.state
            && !message.is_empty()
        {
            return Some(format!("its container `{}` waits with {reason}: {message}", container.name));
        }
    }

    let own = pod.status.containers.iter().find(|it| *it.name == *pod.spec.api.containers[0].name)?;
    let running = pod.status.containers.iter().find(|it| matches!(it.state, ContainerState::Running { .. }))?;
    let has_ended = matches!(own.state, ContainerState::Terminated { .. });
    has_ended.then(|| format!("its container `{}` still runs after the job's duration", running.name))
}

impl JobFiles<'_> {
    /// The first jobs that have not started. Those that the policy holds come last: they often wait for the others.
    pub fn list_stuck_jobs(&mut self, file: usize, maximum: usize) -> Vec<StuckJob> {
        let mut troubles = BTreeMap::new();
        for object in list_pods(self.session) {
            let pod = object.as_pod().expect("only pods are listed");
            if let Some((owner, trouble)) = pod.meta.controller().zip(describe_trouble(pod)) {
                troubles.insert(Key::new(&pod.meta.namespace, &owner.name), trouble);
            }
        }

        let submission = &self.session.batch.submissions[file];
        let maker = submission.maker.clone();
        let mut jobs = Vec::new();
        for (key, facts) in self.session.observer.meter.list_stuck_jobs(&maker.name, &|key| troubles.contains_key(key))
        {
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
            } else if let Some(trouble) = troubles.remove(&key) {
                trouble
            } else {
                self.find_reason(&key).unwrap_or_else(|| "it has no pod".to_owned())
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
                let untried = || format!("`{}` has not tried to schedule its pod", pod.spec.terms.scheduler);
                return Some(pod.condition("PodScheduled").map_or_else(untried, |it| it.message.to_string()));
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

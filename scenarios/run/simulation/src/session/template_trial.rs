//! Starts pods from a template that the cluster would use only later, to see whether they get ready. This is done in
//! a copy, so that the gap between an old pod and its successor is not blamed on the change.

use std::collections::BTreeSet;

use serde_json::json;
use wavetank_engine::objects::pod::Phase;
use wavetank_engine::objects::{Key, Kind, Pod, json};
use wavetank_reports::account::Subject;

use super::follower::baseline::crashes;
use super::rollouts::{PATIENCE, patience};
use super::{Nanos, Session};

/// Time between two looks.
const LOOK: Nanos = 5_000_000_000;
/// New pods are watched so long, since one that crashes may be ready at first.
const WATCH: Nanos = 12 * LOOK;
const JOB: &str = "wavetank-trial";

/// How a workload comes to new pods.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TemplateTrial {
    /// Its pods are deleted one by one.
    Replace,
    /// The same, without its `partition`.
    LiftPartition,
    ScaleToOne,
    /// Of a CronJob.
    StartJob,
}

pub enum Failure {
    /// What kubectl has printed.
    Refused(String),
    /// The owner of the pods.
    NotReady(Subject),
    Interrupted,
}

impl TemplateTrial {
    pub fn run(self, copy: &mut Session, who: &Subject) -> Result<(), Failure> {
        let object = format!("{}/{}", who.kind.to_lowercase(), who.name);
        let job = Subject::new("Job", &Key::new(&who.namespace, JOB));
        let owner = if self == TemplateTrial::StartJob { &job } else { who };
        let mut run = Run { copy, owner };
        let had = run.working();

        match self {
            TemplateTrial::Replace => run.replace_pods()?,
            TemplateTrial::LiftPartition => {
                let patch = r#"{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}"#;
                run.kubectl(&["patch", &object, "-p", patch], None)?;
                run.replace_pods()?;
            }
            TemplateTrial::ScaleToOne => run.kubectl(&["scale", &object, "--replicas=1"], None)?,
            TemplateTrial::StartJob => run.start_job(who)?,
        }

        run.wait_for(had)?;
        run.copy.run_until(run.copy.now() + WATCH);
        run.wait_for(had)
    }
}

struct Run<'a> {
    copy: &'a mut Session,
    owner: &'a Subject,
}

impl Run<'_> {
    fn replace_pods(&mut self) -> Result<(), Failure> {
        // First those that are not ready, since a StatefulSet waits for them.
        let active = self.pods().filter(|pod| pod.active());
        let old = BTreeSet::from_iter(active.map(|pod| (pod.ready(), pod.meta.name.to_string())));
        let had = self.working();

        for (was_ready, name) in old {
            self.kubectl(&["delete", "pod", &name, "--wait=false", "--ignore-not-found"], None)?;
            if was_ready {
                self.wait_for(had)?;
            }
        }
        Ok(())
    }

    /// Unlike that of `kubectl create job --from`, the Job has no owner that could replace it or clean it up.
    fn start_job(&mut self, cron_job: &Subject) -> Result<(), Failure> {
        let object = self.copy.world.object(Kind::CronJob, &cron_job.key()).expect("a tried CronJob exists");
        let mut job = json::to_json(&object)["spec"]["jobTemplate"].take();
        job["apiVersion"] = json!("batch/v1");
        job["kind"] = json!("Job");
        job["metadata"]["name"] = json!(JOB);
        job["spec"]["suspend"] = json!(false);
        job["spec"]["ttlSecondsAfterFinished"] = json!(null);
        self.kubectl(&["create", "-f", "-"], Some(job.to_string()))
    }

    fn kubectl(&mut self, words: &[&str], input: Option<String>) -> Result<(), Failure> {
        let exit = self.copy.run_kubectl(&self.owner.namespace, words, input).ok_or(Failure::Interrupted)?;
        if exit.code == 0 { Ok(()) } else { Err(Failure::Refused(exit.stderr.trim().to_owned())) }
    }

    fn wait_for(&mut self, pods: i64) -> Result<(), Failure> {
        let object = self.copy.observer.owners.get(self.owner).and_then(|owner| owner.object.as_deref());
        let limit = self.copy.now() + object.map_or(PATIENCE, patience);

        while self.copy.now() < limit {
            self.copy.run_until(self.copy.now() + LOOK);
            if self.copy.is_interrupted() {
                return Err(Failure::Interrupted);
            }
            if self.has_working(pods) {
                return Ok(());
            }
        }
        Err(Failure::NotReady(self.owner.clone()))
    }

    /// Whether a pod works, and as many as it `had` unless an autoscaler wants fewer by now.
    fn has_working(&self, had: i64) -> bool {
        let desired = self.copy.observer.owners.get(self.owner).and_then(|owner| owner.pods.desired);
        let has_completed = self.copy.account_of(self.owner).is_some_and(|account| !account.completed.is_empty());
        self.owner.kind == "Job" && has_completed || self.working() >= had.min(desired.unwrap_or(had)).max(1)
    }

    fn working(&self) -> i64 {
        let has_failed = self.owner.kind == "Job" && self.pods().any(|pod| pod.status.phase == Phase::Failed);
        let works = |pod: &&Pod| pod.active() && pod.ready() && !crashes(pod, &self.copy.world) && !has_failed;
        self.pods().filter(works).count() as i64
    }

    fn pods(&self) -> impl Iterator<Item = &Pod> {
        self.copy.pods_of_workload(self.owner)
    }
}

//! The CronJob controller: creates Jobs on a schedule.
//!
//! Models: kubernetes v1.36.2 pkg/controller/cronjob/{cronjob_controllerv2,utils}.go.

use std::sync::Arc;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use k8s_openapi::api::batch::v1::{CronJob, CronJobSpec, Job};
use k8s_openapi::api::core::v1::ObjectReference as ApiReference;
use kernel::sort::SharedSort;
use protocol::trace::Origin;
use serde_json::json;

use super::caches::Caches;
use super::contract::{Controller, View, Wake};
use super::job;
use super::ownership::controller_reference;
use kernel::Duration;
use objects::event::EventType;
use objects::schedule::{Schedule, zone};
use objects::{Key, Kind, Object, ObjectReference, Resource, moment};
use protocol::client::Agent;
use protocol::client::connection::Call;
use protocol::client::informer::Change;
use protocol::client::routine::{Effect, Interrupt, Routine, Step};
use protocol::request::{Body, DeleteOptions, Propagation, Verb};

/// Delay after the scheduled time until the key is reconciled; Kubernetes: nextScheduleDelta.
const DELTA: Duration = Duration::from_millis(100);
/// Number of missed schedules above which a warning is recorded.
const MANY: i64 = 100;
/// The annotation with the scheduled time of a Job.
const SCHEDULED: &str = "batch.kubernetes.io/cronjob-scheduled-timestamp";

#[derive(Clone, Copy, Debug)]
pub struct CronJobController;

/// The inputs of a sync.
#[derive(Clone, Debug)]
pub struct Inputs {
    cron: Arc<Resource<CronJob>>,
    about: ObjectReference,
    jobs: Vec<Arc<Object>>,
    resync: Duration,
}

impl Controller for CronJobController {
    const AGENT: Agent = Agent::CronJobController;
    const KIND: Kind = Kind::CronJob;
    const INFORMERS: &'static [Kind] = &[Kind::CronJob, Kind::Job];
    const WORKERS: usize = 5;
    const MAX_RETRIES: Option<u32> = None;
    type Inputs = Inputs;
    type Outcome = ();

    fn concerns(&mut self, kind: Kind, change: &Change, caches: &Caches, wake: &mut Wake<'_>) {
        match (kind, &**change.object()) {
            (Kind::CronJob, object) => {
                if change.new.is_none() {
                    wake.forget(&object.key());
                }
                wake.key(object.key());
            }
            (Kind::Job, Object::Job(job)) => {
                let owner =
                    job.meta.controller().and_then(|owner| caches.owning::<CronJob>(&job.meta.namespace, owner));
                if let Some(cron) = owner {
                    wake.key(cron.meta.key());
                }
            }
            _ => {}
        }
    }

    fn inputs(&mut self, key: &Key, caches: &Caches, view: View<'_>) -> Option<Inputs> {
        let cron = caches.resource::<CronJob>(key)?;
        let jobs = caches.store(Kind::Job).controlled_by(cron.meta.uid).cloned().collect();
        let about = caches.store(Kind::CronJob).get(key)?.reference();
        Some(Inputs { cron: Arc::new(cron.clone()), about, jobs, resync: view.setup.flags.manager.resync })
    }

    fn reconcile(&self, inputs: &Inputs, routine: &mut Routine<'_>) -> Step<()> {
        let mut sync = Sync { inputs, cron: inputs.cron.clone(), changed: false };
        sync.remove_old(routine)?;
        let result = sync.update_active(routine).and_then(|()| sync.run(routine));
        if result.as_ref().is_err_and(|interrupt| *interrupt == Interrupt::Waiting) {
            return result.map(|_| ());
        }
        sync.write(routine)?;
        if let Some(wait) = result? {
            routine.ask(|| Effect::Repeat(Origin::Schedule, wait));
        }
        Ok(())
    }
}

struct Sync<'a> {
    inputs: &'a Inputs,
    /// The CronJob with the status to write.
    cron: Arc<Resource<CronJob>>,
    changed: bool,
}

impl Sync<'_> {
    fn spec(&self) -> &CronJobSpec {
        &self.inputs.cron.api.spec
    }

    fn jobs(&self) -> impl Iterator<Item = &Resource<Job>> {
        self.inputs.jobs.iter().filter_map(|object| object.as_resource::<Job>())
    }

    fn record_event(&self, kind: EventType, reason: &'static str, message: String, routine: &mut Routine<'_>) {
        routine.event(&self.inputs.about, kind, reason, || message);
    }

    fn active(&self) -> Vec<ApiReference> {
        self.cron.api.status.as_ref().and_then(|status| status.active.clone()).unwrap_or_default()
    }

    fn set_active(&mut self, active: Vec<ApiReference>) {
        self.report(|status| status.active = (!active.is_empty()).then_some(active));
    }

    fn report(&mut self, change: impl FnOnce(&mut k8s_openapi::api::batch::v1::CronJobStatus)) {
        self.changed = true;
        self.cron = Arc::new(self.cron.with_status(|api| change(api.status.get_or_insert_default())));
    }

    fn is_active(&self, job: &Resource<Job>) -> bool {
        let mut active = self.cron.api.status.iter().flat_map(|status| status.active.iter().flatten());
        let uid = job.meta.uid.to_string();
        active.any(|reference| reference.uid.as_deref() == Some(&*uid))
    }

    /// Warns of running Jobs that are not in the list of active ones, such as those of `kubectl create job --from`.
    fn report_unexpected(&mut self, routine: &mut Routine<'_>) -> Step<()> {
        for job in self.inputs.jobs.iter().filter_map(|object| object.as_resource::<Job>()) {
            if job::end(job).is_some() || self.is_active(job) {
                continue;
            }

            // The cache may lack the last status.
            let answer = routine.call(|| Call::get(Kind::CronJob, self.cron.meta.key()))??;
            let live = answer.object().and_then(|object| object.as_resource::<CronJob>());
            let live = Arc::new(live.expect("the reply has the CronJob").clone());
            let cached = std::mem::replace(&mut self.cron, live);
            if !self.is_active(job) {
                self.cron = cached;
                let message = format!("Saw a job that the controller did not create or forgot: {}", job.meta.name);
                self.record_event(EventType::Warning, "UnexpectedJob", message, routine);
            }
        }
        Ok(())
    }

    /// Removes finished and missing Jobs from the list of active ones.
    fn update_active(&mut self, routine: &mut Routine<'_>) -> Step<()> {
        self.report_unexpected(routine)?;

        let mut active = self.active();
        let before = active.len();
        let mut last = None;
        for job in self.inputs.jobs.iter().filter_map(|object| object.as_resource::<Job>()) {
            let Some(end) = job::end(job) else { continue };
            let uid = job.meta.uid.to_string();
            let listed = active.iter().position(|reference| reference.uid.as_deref() == Some(&*uid));
            if let Some(place) = listed {
                active.remove(place);
                let message = format!("Saw completed job: {}, condition: {}", job.meta.name, end.type_);
                self.record_event(EventType::Normal, "SawCompletedJob", message, routine);
            }
            if end.type_ == "Complete" {
                last = last.max(job.api.status.as_ref().and_then(|status| status.completion_time.clone()));
            }
        }
        // A Job that is listed as active but not cached may have been deleted.
        let known: Vec<String> = self.jobs().map(|job| job.meta.uid.to_string()).collect();
        let lost: Vec<ApiReference> = active
            .iter()
            .filter(|reference| !known.iter().any(|uid| reference.uid.as_deref() == Some(uid)))
            .cloned()
            .collect();
        for reference in lost {
            let name = reference.name.clone().unwrap_or_default();
            let key = || Key { namespace: self.inputs.cron.meta.namespace.clone(), name: name.as_str().into() };
            let Err(status) = routine.call(|| Call::get(Kind::Job, key()))? else { continue };
            if !status.is_not_found() {
                return Err(status.into());
            }

            self.record_event(EventType::Normal, "MissingJob", format!("Active job went missing: {name}"), routine);
            active.retain(|other| other.uid != reference.uid);
        }
        if active.len() != before {
            self.set_active(active);
        }
        let known = self.cron.api.status.as_ref().and_then(|status| status.last_successful_time.clone());
        if last.is_some() && last > known {
            self.report(|status| status.last_successful_time = last);
        }
        Ok(())
    }

    /// Deletes finished Jobs beyond the history limits.
    fn remove_old(&mut self, routine: &mut Routine<'_>) -> Step<()> {
        let limits = [
            ("Complete", self.spec().successful_jobs_history_limit),
            ("Failed", self.spec().failed_jobs_history_limit),
        ];
        for (kind, limit) in limits {
            let Some(limit) = limit else { continue };
            let mut ended: Vec<&Resource<Job>> =
                self.inputs.jobs.iter().filter_map(|object| object.as_resource::<Job>()).collect();
            ended.retain(|job| job::end(job).is_some_and(|end| end.type_ == kind));
            let start = |job: &Resource<Job>| job.api.status.as_ref().and_then(|status| status.start_time.clone());
            ended.shared_sort_by_key(|job| (start(job).is_none(), start(job), job.meta.name.clone()));
            let surplus = ended.len().saturating_sub(usize::try_from(limit).unwrap_or(0));
            for job in ended.into_iter().take(surplus) {
                // An old Job that cannot be deleted must not hold up the next one.
                self.delete(&job.meta.name.clone(), routine)?;
            }
        }
        Ok(())
    }

    /// Deletes a Job, and returns whether that succeeded.
    fn delete(&mut self, name: &str, routine: &mut Routine<'_>) -> Step<bool> {
        let options = DeleteOptions { propagation: Some(Propagation::Background), ..DeleteOptions::default() };
        let key = || Key { namespace: self.inputs.cron.meta.namespace.clone(), name: name.into() };
        match routine.call(|| Call::delete(Kind::Job, key(), options))? {
            Ok(_) => {
                let mut active = self.active();
                let before = active.len();
                active.retain(|reference| reference.name.as_deref() != Some(name));
                if active.len() != before {
                    self.set_active(active);
                }
                self.record_event(EventType::Normal, "SuccessfulDelete", format!("Deleted job {name}"), routine);
                Ok(true)
            }
            Err(status) => {
                self.record_event(
                    EventType::Warning,
                    "FailedDelete",
                    format!("Deleted job: {}", status.message),
                    routine,
                );
                Ok(false)
            }
        }
    }

    /// Creates a Job if one is due. Returns the time until the next one.
    fn run(&mut self, routine: &mut Routine<'_>) -> Step<Option<Duration>> {
        let cron = self.cron.clone();
        let spec = &cron.api.spec;
        if cron.meta.deleting() {
            return Ok(None);
        }
        let zone = match spec.time_zone.as_deref() {
            None => TimeZone::UTC,
            Some(name) => match zone(name) {
                Some(zone) => zone,
                None => {
                    let message = format!("invalid timeZone: \"{name}\": unknown time zone {name}");
                    self.record_event(EventType::Warning, "UnknownTimeZone", message, routine);
                    return Ok(None);
                }
            },
        };
        if spec.suspend == Some(true) {
            return Ok(None);
        }
        let text = &spec.schedule;
        let schedule = match Schedule::parse(text) {
            Ok(schedule) => schedule,
            Err(error) => {
                let message = format!("unparseable schedule: \"{text}\" : {error}");
                self.record_event(EventType::Warning, "UnparseableSchedule", message, routine);
                return Ok(None);
            }
        };
        let now = moment::from_api(moment::micro_time(routine.started()).0);
        let past = Past::of(&cron, &schedule, &zone, now);
        if past.missed > MANY && past.latest.is_some() {
            let advice = "Set or decrease .spec.startingDeadlineSeconds or check clock skew";
            let message = format!("too many missed start times. {advice}");
            self.record_event(EventType::Warning, "TooManyMissedTimes", message, routine);
        }
        let wait = schedule.next(now, &zone).map(|next| between(now, next) + DELTA);
        let Some(due) = past.latest else { return Ok(wait) };
        if let Some(deadline) = spec.starting_deadline_seconds
            && between(due, now) > Duration::from_secs(u64::try_from(deadline).unwrap_or(0))
        {
            let time = due.to_zoned_datetime(TimeZone::UTC).strftime("%a, %d %b %Y %H:%M:%S %z").to_string();
            let message = format!("Missed scheduled time to start a job: {time}");
            self.record_event(EventType::Warning, "MissSchedule", message, routine);
            return Ok(wait);
        }
        let name = format!("{}-{}", cron.meta.name, due.as_second().div_euclid(60));
        let same_time = |time: &k8s_openapi::apimachinery::pkg::apis::meta::v1::Time| time.0 == moment::to_api(due);
        let listed = self.active().iter().any(|reference| reference.name.as_deref() == Some(&*name));
        if listed || cron.api.status.as_ref().and_then(|s| s.last_schedule_time.as_ref()).is_some_and(same_time) {
            return Ok(wait);
        }
        let active = self.active();
        match spec.concurrency_policy.as_deref() {
            Some("Forbid") if !active.is_empty() => {
                let why = "prior execution is running and concurrency policy is Forbid";
                let message = format!("Not starting job because {why}");
                self.record_event(EventType::Normal, "JobAlreadyActive", message, routine);
                return Ok(wait);
            }
            Some("Replace") => {
                for reference in active {
                    let job = Key::new(&cron.meta.namespace, &reference.name.unwrap_or_default());
                    if let Err(status) = routine.call(|| Call::get(Kind::Job, job.clone()))? {
                        let message = format!("Get job: {}", status.message);
                        self.record_event(EventType::Warning, "FailedGet", message, routine);
                        return Err(status.into());
                    }
                    if !self.delete(&job.name, routine)? {
                        return Err(Interrupt::Failed(format!("could not replace job {job}").into()));
                    }
                }
            }
            _ => {}
        }
        Ok(if self.start(&name, due, &zone, routine)? { wait } else { Some(self.inputs.resync) })
    }

    /// Creates a Job and lists it as active. Returns false if a Job of someone else has its name.
    fn start(&mut self, name: &str, due: Timestamp, zone: &TimeZone, routine: &mut Routine<'_>) -> Step<bool> {
        let outcome = routine.call(|| self.creation(name, due, zone))?;
        let answer = match outcome {
            Ok(answer) => {
                self.record_event(EventType::Normal, "SuccessfulCreate", format!("Created job {name}"), routine);
                answer
            }
            Err(status) if status.is_namespace_terminating() => return Err(Interrupt::from(status)),
            Err(status) if &*status.reason == "AlreadyExists" => {
                let key = || Key { namespace: self.inputs.cron.meta.namespace.clone(), name: name.into() };
                routine.call(|| Call::get(Kind::Job, key()))??
            }
            Err(status) => {
                let message = format!("Error creating job: {}", status.message);
                self.record_event(EventType::Warning, "FailedCreate", message, routine);
                return Err(Interrupt::from(status));
            }
        };

        let meta = answer.object().expect("the reply has the Job").meta();
        if meta.controller().is_none_or(|owner| owner.uid != self.cron.meta.uid) {
            return Ok(false);
        }

        let mut active = self.active();
        active.push(ApiReference {
            api_version: Some(Kind::Job.api_version().to_owned()),
            kind: Some(Kind::Job.name().to_owned()),
            name: Some(meta.name.to_string()),
            namespace: Some(meta.namespace.to_string()),
            uid: Some(meta.uid.to_string()),
            resource_version: Some(meta.resource_version.to_string()),
            field_path: None,
        });
        self.set_active(active);
        let time = k8s_openapi::apimachinery::pkg::apis::meta::v1::Time(moment::to_api(due));
        self.report(|status| status.last_schedule_time = Some(time));
        Ok(true)
    }

    /// The request that creates a Job. It is sent as JSON so that the API server sets the defaults.
    fn creation(&self, name: &str, due: Timestamp, zone: &TimeZone) -> Call {
        let cron = &self.inputs.cron;
        let template = &self.spec().job_template;
        let meta = template.metadata.clone().unwrap_or_default();
        let owner = controller_reference(Kind::CronJob, &cron.meta);
        let mut annotations = meta.annotations.unwrap_or_default();
        let scheduled = due.to_zoned_datetime(zone.clone()).strftime("%Y-%m-%dT%H:%M:%S%:z").to_string();
        annotations.insert(SCHEDULED.to_owned(), scheduled.replace("+00:00", "Z"));
        let value = json!({
            "apiVersion": "batch/v1", "kind": "Job",
            "metadata": {
                "name": name, "namespace": &*cron.meta.namespace,
                "labels": meta.labels, "annotations": annotations,
                "ownerReferences": [{
                    "apiVersion": &*owner.api_version, "kind": &*owner.kind, "name": &*owner.name, "uid": owner.uid.to_string(),
                    "controller": true, "blockOwnerDeletion": true,
                }],
            },
            "spec": template.spec,
        });
        Call {
            verb: Verb::Create,
            kind: Kind::Job,
            subresource: Default::default(),
            key: Key { namespace: cron.meta.namespace.clone(), name: name.into() },
            body: Body::Json(Arc::new(value)),
        }
    }

    fn write(&self, routine: &mut Routine<'_>) -> Step<()> {
        if !self.changed || self.cron.api.status == self.inputs.cron.api.status {
            return Ok(());
        }
        let written = routine.call(|| Call::update_status(Object::CronJob((*self.cron).clone())))??;
        if let Some(version) = written.object().map(|object| object.meta().resource_version) {
            routine.ask(|| Effect::Wrote(Kind::CronJob, version));
        }
        Ok(())
    }
}

/// Scheduled times since the last Job.
struct Past {
    latest: Option<Timestamp>,
    missed: i64,
}

impl Past {
    /// Kubernetes: mostRecentScheduleTime. For long gaps it assumes that the interval between scheduled times is
    /// constant.
    fn of(cron: &Resource<CronJob>, schedule: &Schedule, zone: &TimeZone, now: Timestamp) -> Past {
        let spec = &cron.api.spec;
        let last = cron.api.status.as_ref().and_then(|status| status.last_schedule_time.as_ref()).map(|time| time.0);
        let mut earliest = moment::from_api(last.unwrap_or(moment::time(cron.meta.created).0));
        if let Some(deadline) = spec.starting_deadline_seconds {
            let from = Timestamp::from_second(now.as_second().saturating_sub(deadline)).unwrap_or(earliest);
            earliest = earliest.max(from);
        }
        let next = |after| schedule.next(after, zone);
        let Some(first) = next(earliest).filter(|first| *first <= now) else { return Past { latest: None, missed: 0 } };
        let Some(second) = next(first).filter(|second| *second <= now) else {
            return Past { latest: Some(first), missed: 1 };
        };
        let between = (second.as_second() - first.as_second()).max(1);
        let passed = now.as_second() - first.as_second();
        let missed = passed / between + 1;
        // If the schedule pauses, there may be no time so close to now. Then nothing is due, whatever was missed
        // before.
        let near = Timestamp::from_second(first.as_second() + (missed - 2) * between).unwrap_or(first);
        let close = std::iter::successors(next(near), |time| next(*time));
        Past { latest: close.take_while(|time| *time <= now).last(), missed }
    }
}

fn between(from: Timestamp, to: Timestamp) -> Duration {
    let nanos = to.as_nanosecond() - from.as_nanosecond();
    Duration::from_nanos(u64::try_from(nanos).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::Instant;

    #[test]
    fn the_latest_of_many_missed_times_is_found() {
        let mut cron = CronJob::default();
        cron.spec.schedule = "*/5 * * * *".to_owned();
        let mut cron = Resource::new(cron, &|_| {});
        cron.meta.created = Instant::START;
        let schedule = Schedule::parse(&cron.api.spec.schedule).expect("a schedule");
        let at = |text: &str| text.parse::<Timestamp>().expect("a time");
        let past = |now: &str| Past::of(&cron, &schedule, &TimeZone::UTC, at(now));
        let found = past("2026-01-01T00:04:59Z");
        assert_eq!((found.latest, found.missed), (None, 0));
        let found = past("2026-01-01T00:05:00.1Z");
        assert_eq!((found.latest, found.missed), (Some(at("2026-01-01T00:05:00Z")), 1));
        let found = past("2026-01-02T00:01:00Z");
        assert_eq!((found.latest, found.missed), (Some(at("2026-01-02T00:00:00Z")), 288));
        // Three times at the start of each hour: in the middle of it nothing is due.
        let schedule = Schedule::parse("0-2 * * * *").expect("a schedule");
        let past = |now: &str| Past::of(&cron, &schedule, &TimeZone::UTC, at(now)).latest;
        assert_eq!(past("2026-01-01T00:30:20Z"), None);
        assert_eq!(past("2026-01-01T01:00:20Z"), Some(at("2026-01-01T01:00:00Z")));
    }
}

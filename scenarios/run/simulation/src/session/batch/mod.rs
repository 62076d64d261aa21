//! Submits the jobs of CSV files while time passes.
//!
//! `submission` has the state of one file, `admission` holds its jobs back, and `objects` turns its rows into Jobs,
//! with the user's `template`. With `only: "scheduler"` the rows go to `alone` instead of the API server. `stuck`
//! explains the jobs that never start.

pub mod admission;
mod alone;
mod objects;
mod stuck;
mod submission;
mod template;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use diagnostics::{Diagnostic, Place};
use inputs::files::Folder;
use inputs::samples::jobs::{DeviceRequest, JobsFile, JobsSummary};
use wavetank_engine::World;
use wavetank_engine::assumption::AssumptionKind;
use wavetank_engine::custom::{MessageKind, ScriptMessage};
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::kernel::{Duration, Instant};
use wavetank_engine::objects::{Key, Kind, Object};
use wavetank_engine::protocol::request::Delivery;
use wavetank_engine::scripted::ScriptError;

use self::admission::{Admission, Policy};
use self::alone::SchedulerAlone;
pub(super) use self::alone::run_alone;
use self::objects::Maker;
use self::submission::Submission;
use self::template::Template;
use super::{Nanos, Session};
use crate::spec::jobs::JobsSpec;

/// What messages call a table that is given as a string.
const TABLE_IN_SCRIPT: &str = "the table";

/// The part of a session that `submit_jobs` needs.
#[derive(Clone, Default)]
pub(super) struct Batch {
    submissions: Vec<Submission>,
    /// Set if the scheduler runs alone. The world then stands still at the script's start, and this value has the
    /// clock.
    pub alone: Option<Box<SchedulerAlone>>,
    /// The errors of policies.
    messages: Vec<ScriptMessage>,
}

/// What the rows of a file need besides their Jobs.
#[derive(Default)]
struct Needs {
    claim_templates: BTreeSet<(DeviceRequest, Key)>,
    /// The resources that a policy can count.
    resources: BTreeSet<String>,
}

/// How far the jobs of a file are.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    pub last_arrival: Nanos,
    pub to_arrive: u64,
    /// The number of jobs that have arrived and not ended.
    pub open: u64,
    /// Since when no Job of the cluster has had a pod on a node; `None` if one has.
    pub idle_since: Option<Nanos>,
}

/// The files of jobs of a session.
pub struct JobFiles<'a> {
    session: &'a mut Session,
}

impl Batch {
    pub fn new(world: &World, zero: Instant) -> Self {
        let alone = world.setup().only_scheduler.then(|| Box::new(SchedulerAlone::new(world, zero)));
        Batch { submissions: Vec::new(), alone, messages: Vec::new() }
    }

    pub fn count_jobs_to_arrive(&self) -> u64 {
        self.submissions.iter().map(|submission| submission.to_arrive).sum()
    }

    /// When a file next has something to do, and its number. The time may have passed.
    #[inline]
    pub fn find_next_step(&self) -> Option<(Nanos, usize)> {
        self.submissions.iter().enumerate().filter_map(|(number, it)| Some((it.find_next_step()?, number))).min()
    }

    /// The next instant of a scheduler that runs alone.
    pub fn find_next_instant(&mut self) -> Option<Nanos> {
        let arrival = self.find_next_step().map(|(at, _)| at);
        let alone = self.alone.as_mut()?;
        arrival.into_iter().chain(alone.find_next_event()).min().map(|at| at.max(alone.now()))
    }

    pub fn take_script_messages(&mut self) -> Vec<ScriptMessage> {
        self.messages.extend(self.alone.iter_mut().flat_map(|alone| alone.take_script_messages()));
        std::mem::take(&mut self.messages)
    }
}

/// All pods, also if the scheduler runs alone.
pub(crate) fn list_pods(session: &Session) -> Vec<Arc<Object>> {
    session.batch.alone.as_ref().map_or_else(|| session.world.objects(Kind::Pod), |alone| alone.list_pods())
}

/// Returns whether the delivery was for a file.
pub(super) fn handle_delivery(session: &mut Session, delivery: &Delivery) -> bool {
    let Delivery::Reply(reply) = delivery else { return false };
    let now = session.now();
    let meter = &session.observer.meter;
    session.batch.submissions.iter_mut().any(|submission| submission.handle_reply(reply, now, meter))
}

/// Tells the policies which of their jobs have ended.
#[inline]
pub(super) fn take_ended_jobs(session: &mut Session) {
    while let Some(key) = session.observer.meter.ended_jobs().pop() {
        let now = session.now();
        for admission in session.batch.submissions.iter_mut().filter_map(|it| it.admission.as_mut()) {
            admission.end_job(&key, now);
        }
    }
}

/// Takes the step of a file that is due: it calls the policy, or starts one job.
pub(super) fn step_file(session: &mut Session, file: usize) {
    let now = session.now();
    let submission = &mut session.batch.submissions[file];
    let meter = &mut session.observer.meter;
    if submission.find_next_decision().is_some_and(|at| at <= now) {
        if let Err(error) = submission.decide(now, meter) {
            // A retry would get the same arguments, so every error ends the script.
            let what = MessageKind::Failed("".into(), ScriptError { bug: true, ..error });
            let by = format!("`admit` of {}", submission.maker.spec.file).into();
            session.batch.messages.push(ScriptMessage { at: session.zero + Duration::from_nanos(now), by, what });
        }
    } else if let Some(alone) = &mut session.batch.alone {
        let (row, _) = submission.take_row();
        submission.count_start(row.line, meter.count_pods_of_files() + u64::from(row.pods));
        if submission.error.is_none() {
            alone.add_job(&submission.maker, &row, meter);
        }
    } else {
        let request = submission.take_request(session.next_request);
        session.next_request += 1;
        session.world.send(request, RecordId(0), Duration::ZERO);
    }
}

/// Handles the next step of a file, or the next event of a scheduler that runs alone; false if there is none.
pub(super) fn step_alone(session: &mut Session) -> bool {
    let step = session.batch.find_next_step();
    let alone = session.batch.alone.as_mut().expect("the scheduler runs alone");
    let event = alone.find_next_event();
    let Some((at, file)) = step.filter(|(at, _)| event.is_none_or(|event| *at < event)) else {
        let has_event = alone.handle_next_event(&session.world, &mut session.observer.meter);
        take_ended_jobs(session);
        return has_event;
    };

    alone.advance_to(at);
    step_file(session, file);
    true
}

/// A name with a line break is the table itself, and is replaced by a name for messages.
fn open_table(folder: &Folder, spec: &mut JobsSpec) -> Result<(JobsFile, JobsSummary), Diagnostic> {
    if !spec.file.contains('\n') {
        return JobsFile::open(folder, &spec.file, &spec.choice);
    }
    let text = std::mem::replace(&mut spec.file, TABLE_IN_SCRIPT.to_owned());
    let path = folder.files.resolved(&folder.path.join(".")).join(TABLE_IN_SCRIPT);
    let files = folder.files.unrecorded().with_texts(BTreeMap::from([(path, text)]));
    JobsFile::open(&files.folder(&folder.path), &spec.file, &spec.choice)
}

/// Reads all rows, and validates the template with each group.
fn find_needs(maker: &Maker, mut file: JobsFile) -> Result<Needs, Diagnostic> {
    let mut needs = Needs::default();
    let mut groups = BTreeSet::new();
    while let Some(row) = file.read_job()? {
        if maker.template.is_some() && groups.insert(row.group.clone()) {
            let place = Place::line_in_words(&maker.spec.file, row.line);
            let validated = template::validate_job(&maker.make_job(&row, 0));
            validated.map_err(|error| error.with_context("the template gives an invalid Job").at(place))?;
        }
        if let Some(request) = row.devices {
            let key = Key::new(&maker.name_job(&row).namespace, &maker.name_claim_template(request));
            needs.claim_templates.insert((request, key));
        }
        needs.resources.extend(admission::list_requests(&row).into_iter().map(|(name, _)| name.to_owned()));
    }
    Ok(needs)
}

impl<'a> JobFiles<'a> {
    pub fn of(session: &'a mut Session) -> Self {
        JobFiles { session }
    }

    /// Checks a file, and lets its jobs arrive from now on. Returns its number, its name, and what it has.
    ///
    /// # Errors
    /// If the file is not valid, or its jobs could never be submitted in this cluster.
    pub fn submit(
        &mut self,
        mut spec: JobsSpec,
        policy: Option<Arc<dyn Policy>>,
    ) -> Result<(usize, String, JobsSummary), Diagnostic> {
        let setup = self.session.world.setup();
        if setup.only_etcd || setup.bare {
            return Err(Diagnostic::new("`submit_jobs` needs a scheduler, and `only` leaves that out"));
        }
        if setup.only_scheduler && spec.is_suspended {
            let message = "`suspend` needs a controller, and `only: \"scheduler\"` leaves the controllers out";
            return Err(Diagnostic::new(message).with_hint("remove `only`"));
        }

        let folder = &self.session.folder;
        let template = spec.template.as_ref().map(|it| Template::read(it, folder, setup.only_scheduler)).transpose()?;
        let (file, summary) = open_table(folder, &mut spec)?;
        self.report_assumptions(&spec.file, &summary);

        let number = self.session.batch.submissions.len();
        let name = if number == 0 { "jobs".into() } else { format!("jobs{}", number + 1).into() };
        let maker = Maker { name, spec, template };
        let is_plain = policy.is_none() && maker.template.is_none() && summary.device_requests.is_empty();
        let needs = if is_plain { Needs::default() } else { find_needs(&maker, file.clone())? };
        let mut submission = Submission::new(maker, file, &summary, number, self.session.now())?;
        self.prepare_objects(&mut submission, &summary, &needs);
        submission.admission = policy.map(|policy| Admission::new(policy, needs.resources));

        let file = submission.maker.spec.file.clone();
        self.session.batch.submissions.push(submission);
        Ok((number, file, summary))
    }

    fn report_assumptions(&mut self, file: &str, summary: &JobsSummary) {
        let world = &mut self.session.world;
        // A misspelled heading would otherwise give jobs without that request.
        for heading in &summary.unused_columns {
            world.report_assumption(AssumptionKind::UnreadColumn.about(file.to_owned()).subject(heading));
        }
        for (heading, unit) in &summary.assumed_units {
            world.report_assumption(AssumptionKind::ColumnUnit.about(file.to_owned()).subject(heading).detail(*unit));
        }
        if summary.lacks_start {
            world.report_assumption(AssumptionKind::JobStart.about(file.to_owned()));
        }
    }

    fn prepare_objects(&mut self, file: &mut Submission, summary: &JobsSummary, needs: &Needs) {
        for (request, key) in &needs.claim_templates {
            let spec = serde_json::from_value(file.maker.make_claim_spec(*request)).expect("a claim's spec is valid");
            // Give the meter the template now, because a job may be held before the API server has the template.
            self.session.observer.meter.set_claim_template(key, &spec);
            if let Some(alone) = &mut self.session.batch.alone {
                alone.add_claim_template(key.clone(), spec);
            }
        }
        if self.session.batch.alone.is_none() {
            file.prepare_cluster(&summary.priorities, &needs.claim_templates);
        }
    }

    /// `None` if the file was submitted to another copy of the cluster.
    pub fn read_progress(&self, file: usize) -> Option<Progress> {
        let submission = self.session.batch.submissions.get(file)?;
        let meter = &self.session.observer.meter;
        Some(Progress {
            last_arrival: submission.last_arrival,
            to_arrive: submission.to_arrive,
            open: meter.count_open_jobs(&submission.maker.name),
            idle_since: meter.find_idle_start(),
        })
    }

    /// Why a file has stopped: it has changed, or the API server has refused one of its objects.
    pub fn find_error(&self) -> Option<&Diagnostic> {
        self.session.batch.submissions.iter().find_map(|submission| submission.error.as_ref())
    }
}

//! One file of jobs while its rows arrive, and the client that creates them through the API server.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use diagnostics::{Diagnostic, Place};
use go::humanize::with_commas;
use inputs::samples::jobs::{DeviceRequest, JobRow, JobsFile, JobsSummary};
use serde_json::Value;
use wavetank_engine::client::Agent;
use wavetank_engine::kernel::Endpoint;
use wavetank_engine::objects::{Key, Kind};
use wavetank_engine::protocol::request::{Body, Reply, Request, Subresource, Verb, WriteOptions};
use wavetank_engine::scripted::ScriptError;

use super::admission::Admission;
use super::objects::Maker;
use crate::allocation::Meter;
use crate::duration::Nanos;

/// A burst of arrivals is sent in portions, which the API server does not reject.
const MAX_IN_FLIGHT: usize = 20;
/// The wait before a request is repeated that the API server could not take.
const RETRY_AFTER: Nanos = 1_000_000_000;
/// The clients of files are numbered above those of `load`, and below those of `api_clients`.
const FIRST_CLIENT: u32 = 1 << 20;
/// The most pods of the jobs that have started and not ended. With the scheduler alone they need about 1 GB.
const MAX_PODS: u64 = 500_000;

#[derive(Clone)]
pub(super) struct Submission {
    pub maker: Arc<Maker>,
    file: JobsFile,
    /// The time of the call, from which the arrivals count.
    began: Nanos,
    pub last_arrival: Nanos,
    /// The row that arrives next.
    next: Option<JobRow>,
    /// The number of rows that the meter does not know yet: those that are neither held nor have a Job.
    pub to_arrive: u64,
    pub admission: Option<Admission>,
    /// What is to be sent before the next row, each not before its time.
    unsent: VecDeque<(Nanos, Creation)>,
    in_flight: BTreeMap<u64, Creation>,
    /// The number of PriorityClasses and templates that do not exist yet. Jobs wait for them.
    unprepared: usize,
    agent: Agent,
    sent: u64,
    /// Why the submission has stopped.
    pub error: Option<Diagnostic>,
    has_policy_failed: bool,
}

#[derive(Clone)]
struct Creation {
    kind: Kind,
    key: Key,
    manifest: Arc<Value>,
    /// For a Job, the line of its row.
    line: Option<usize>,
    /// Whether an earlier attempt may have created the object.
    is_repeated: bool,
}

impl Submission {
    pub fn new(
        maker: Maker,
        mut file: JobsFile,
        summary: &JobsSummary,
        number: usize,
        now: Nanos,
    ) -> Result<Self, Diagnostic> {
        Ok(Submission {
            maker: Arc::new(maker),
            next: file.read_job()?,
            file,
            began: now,
            last_arrival: now + summary.last_arrival,
            to_arrive: summary.jobs,
            admission: None,
            unsent: VecDeque::new(),
            in_flight: BTreeMap::new(),
            unprepared: 0,
            agent: Agent::Load(FIRST_CLIENT + number as u32),
            sent: 0,
            error: None,
            has_policy_failed: false,
        })
    }

    /// Plans the creation of the objects that the Jobs refer to.
    pub fn prepare_cluster(&mut self, priorities: &BTreeSet<i32>, claims: &BTreeSet<(DeviceRequest, Key)>) {
        let classes = priorities.iter().map(|it| (Kind::PriorityClass, "", self.maker.make_priority_class(*it)));
        let templates = claims
            .iter()
            .map(|(it, key)| (Kind::ResourceClaimTemplate, &*key.namespace, self.maker.make_claim_template(*it)));
        for (kind, namespace, manifest) in classes.chain(templates) {
            let key = Key::new(namespace, manifest["metadata"]["name"].as_str().expect("each manifest has a name"));
            let creation = Creation { kind, key, manifest: Arc::new(manifest), line: None, is_repeated: false };
            self.unsent.push_back((self.began, creation));
        }
        self.unprepared = self.unsent.len();
    }

    /// When the submission next has something to do. `None` if it is done, or waits for replies or for the end of a
    /// job.
    pub fn find_next_step(&self) -> Option<Nanos> {
        if self.error.is_some() || self.has_policy_failed {
            return None;
        }
        self.find_next_request().into_iter().chain(self.find_next_decision()).min()
    }

    fn find_next_arrival(&self) -> Option<Nanos> {
        self.next.as_ref().map(|row| self.began + row.arrival)
    }

    fn find_next_request(&self) -> Option<Nanos> {
        match (self.unsent.front(), &self.admission) {
            _ if self.in_flight.len() >= MAX_IN_FLIGHT => None,
            (Some((at, _)), _) => Some(*at),
            _ if self.unprepared > 0 => None,
            (None, Some(admission)) => admission.to_start.front().map(|job| job.arrival),
            (None, None) => self.find_next_arrival(),
        }
    }

    /// When the policy is called next.
    pub fn find_next_decision(&self) -> Option<Nanos> {
        self.admission.as_ref()?.changed_at.into_iter().chain(self.find_next_arrival()).min()
    }

    /// Holds all rows that have arrived, and calls the policy once. After an error the file takes no further step.
    pub fn decide(&mut self, now: Nanos, meter: &mut Meter) -> Result<(), ScriptError> {
        let mut admission = self.admission.take().expect("only a file with a policy has decisions");
        while self.find_next_arrival().is_some_and(|at| at <= now) {
            let (row, arrival) = self.read_row();
            let key = self.maker.name_job(&row);
            let (_, spec) = self.maker.make_admitted_pod(&row);
            meter.set_job(now, &key, self.maker.describe_job(&row, spec, None), true);
            self.to_arrive -= 1;
            admission.hold_job(row, key, arrival);
        }

        let result = self.admission.insert(admission).call_policy(now);
        self.has_policy_failed = result.is_err();
        result
    }

    /// The row that is due to start, with the time of its arrival.
    pub fn take_row(&mut self) -> (JobRow, Nanos) {
        let Some(admission) = &mut self.admission else { return self.read_row() };
        let job = admission.to_start.pop_front().expect("a job is admitted");
        (job.row.clone(), job.arrival)
    }

    fn read_row(&mut self) -> (JobRow, Nanos) {
        let row = self.next.take().expect("a row is due");
        match self.file.read_job() {
            Ok(next) => self.next = next,
            Err(error) => self.error = Some(error),
        }
        let arrival = self.began + row.arrival;
        (row, arrival)
    }

    /// The request that is due, with this number.
    pub fn take_request(&mut self, number: u64) -> Request {
        let creation = self.unsent.pop_front().map(|(_, creation)| creation).unwrap_or_else(|| {
            let (row, arrival) = self.take_row();
            let manifest = Arc::new(self.maker.make_job(&row, arrival));
            Creation {
                kind: Kind::Job,
                key: self.maker.name_job(&row),
                manifest,
                line: Some(row.line),
                is_repeated: false,
            }
        });

        self.sent += 1;
        let request = Request {
            from: Endpoint::Outside,
            number,
            agent: self.agent,
            sequence: self.sent,
            verb: Verb::Create,
            kind: creation.kind,
            subresource: Subresource::None,
            key: creation.key.clone(),
            body: Body::Json(creation.manifest.clone()),
            options: WriteOptions::default(),
        };
        self.in_flight.insert(number, creation);
        request
    }

    /// Returns whether the reply was for this file.
    pub fn handle_reply(&mut self, reply: &Reply, now: Nanos, meter: &Meter) -> bool {
        let Some(creation) = self.in_flight.remove(&reply.number) else { return false };
        let is_own_twin = |reason: &str| creation.is_repeated && reason == "AlreadyExists";
        match reply.result.as_ref().err().filter(|status| !is_own_twin(&status.reason)) {
            None => match creation.line {
                Some(line) => self.count_start(line, meter.count_pods_of_files()),
                None => self.unprepared -= 1,
            },
            Some(status) if matches!(status.code, 0 | 429 | 500..) => {
                self.unsent.push_back((now + RETRY_AFTER, Creation { is_repeated: true, ..creation }));
            }
            Some(status) => {
                let file = &self.maker.spec.file;
                let place = creation.line.map_or_else(|| Place::file(file), |line| Place::line_in_words(file, line));
                let message = format!("the API server has refused a {}: {}", creation.kind.name(), status.message);
                self.error.get_or_insert(Diagnostic::new(message).at(place));
            }
        }
        true
    }

    /// Notes that the job of a line starts. `pods` is the number of pods that the jobs of all files have with this job.
    pub fn count_start(&mut self, line: usize, pods: u64) {
        if self.admission.is_none() {
            self.to_arrive -= 1;
        }
        if pods > MAX_PODS {
            let message = format!("the jobs have more than {} pods at once", with_commas(MAX_PODS));
            let error = Diagnostic::new(message).with_hint("check the column `pods`, or hold jobs back with `admit`");
            self.error.get_or_insert(error.at(Place::line_in_words(&self.maker.spec.file, line)));
        }
    }
}

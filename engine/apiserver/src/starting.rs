//! The start of a process, which takes CPU time. It opens its port early and serves late, so clients that connect
//! meanwhile wait, and are all served at once. Their health checks fail, because the post-start hooks begin only then.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/server/options/serving.go (`ApplyTo` listens),
//! server/genericapiserver.go (`NonBlockingRunWithContext` serves).
//! Left out, in the limits as "opens its port at once": the first tenth of a second, in which connections are refused;
//! the clients' timeout for the TLS handshake; `/readyz` failing after the first requests.

use std::sync::Arc;

use super::cores::{Job, JobId};
use super::work::Task;
use super::{ApiServer, health};
use kernel::out::RecordId;
use kernel::{Endpoint, Instant};
use protocol::event::Effects;
use protocol::kubelet::Outcome;
use protocol::request::Request;
use protocol::setup::Setup;
use protocol::status::Status;

/// It exists until the process serves.
#[derive(Clone, Debug)]
pub(super) struct Starting {
    /// Until then connections are refused.
    listens_from: Instant,
    /// Whether the work of the start is done.
    is_done: bool,
    pub job: JobId,
    early: Vec<(Early, RecordId)>,
}

/// What has arrived before the process serves.
#[derive(Clone, Debug)]
pub(super) enum Early {
    Request(Box<Request>),
    Health { number: u64, path: Arc<str> },
}

impl Early {
    /// Its client, and its number there.
    fn sender(&self) -> (Endpoint, u64) {
        match self {
            Early::Request(request) => (request.from, request.number),
            Early::Health { number, .. } => (Endpoint::Outside, *number),
        }
    }
}

impl ApiServer {
    /// Begins the work of a start. The first process of a run has started before the run.
    pub(super) fn begin_start(&mut self, setup: &Setup, out: &mut Effects) {
        if self.life == 0 || self.unlimited {
            return;
        }
        let listens_from = out.now() + setup.api_server.start;
        let job = Job { threads: 1, memory: 0, task: Task::Start };
        let job = self.start_job(setup.profile.api.work.start, job, setup, out);
        self.starting = Some(Box::new(Starting { listens_from, is_done: false, job, early: Vec::new() }));
    }

    /// The work of the start is done.
    pub(super) fn end_start(&mut self, setup: &Setup, out: &mut Effects) {
        let Some(starting) = &mut self.starting else { return };
        starting.is_done = true;
        for (early, cause) in std::mem::take(&mut starting.early) {
            out.because(cause);
            match early {
                Early::Health { number, path } => self.health(health::Asker::EarlyClient(number), path, setup, out),
                request => self.while_starting(request, setup, out),
            }
        }
        self.starting.take_if(|starting| starting.listens_from <= out.now());
    }

    /// Refuses what a client sends, keeps it for later, or serves it if the start is over.
    pub(super) fn while_starting(&mut self, early: Early, setup: &Setup, out: &mut Effects) {
        let (client, number) = early.sender();
        match (&mut self.starting, early) {
            (Some(starting), _) if out.now() < starting.listens_from => {
                health::answer(client, number, Err(Status::refused()), out);
            }
            (Some(starting), early) if !starting.is_done => starting.early.push((early, out.cause())),
            (_, early) => {
                self.starting = None;
                match early {
                    Early::Request(request) => self.receive(request, setup, out),
                    Early::Health { number, path } => self.health(health::Asker::Client(number), path, setup, out),
                }
            }
        }
    }

    pub(super) fn has_opened_port(&self, now: Instant) -> bool {
        self.starting.as_ref().is_none_or(|starting| starting.listens_from <= now)
    }

    /// The result of every probe while the process starts, or after it has closed its port; otherwise `None`.
    pub(super) fn refuse_probe(&self, now: Instant) -> Option<Outcome> {
        if !self.listens(now) {
            return Some(Outcome::Refused);
        }
        self.starting.as_ref().is_some_and(|starting| !starting.is_done).then_some(Outcome::Status(500))
    }

    /// The clients and the numbers of the requests that wait for the end of the start.
    pub(super) fn early_requests(&self) -> impl Iterator<Item = (Endpoint, u64)> {
        self.starting.iter().flat_map(|starting| &starting.early).map(|(early, _)| early.sender())
    }

    /// Drops those of them whose connections are closed.
    pub(super) fn drop_early(&mut self, is_closed: impl Fn(Endpoint, u64) -> bool) {
        let Some(starting) = &mut self.starting else { return };
        starting.early.retain(|(early, _)| {
            let (client, number) = early.sender();
            !is_closed(client, number)
        });
    }
}

//! The records that a diagram needs, from a second pass over the trace.

use std::collections::BTreeMap;

use kernel::Instant;
use objects::Kind;
use protocol::client::Agent;
use protocol::setup::Setup;
use protocol::trace::{Record, What};

use crate::choosing::drawing::Period;
use crate::choosing::drawing::figure::fields::ObjectName;
use crate::choosing::drawing::figure::{Description, Diagram, FigureError, Run};
use crate::choosing::from_trace::Reported;

/// Limit on the records that are kept. The time range ends with the last of them.
const MAX_RECORDS: usize = 200_000;

pub struct Excerpt<'a> {
    pub(super) setup: &'a Setup,
    pub(super) diagram: Diagram,
    zero: Instant,
    pub(super) period: Period,
    /// Whether the limit has ended the period.
    pub(super) is_cut: bool,
    pub(super) prefers_refusals: bool,
    /// Leases and Events are written all the time, so they are kept only if the description names them.
    skipped: Vec<Kind>,
    reported: Reported,
    pub(super) records: Vec<Record>,
    /// For each of the latest records of etcd, the request that it follows from.
    origins: BTreeMap<u64, u64>,
    /// For each request that has stored something, the revision.
    pub(super) revisions: BTreeMap<u64, u64>,
}

impl<'a> Excerpt<'a> {
    /// Without `from`, messages are shown from the first mark on.
    ///
    /// # Errors
    /// If the run lacks the events of `from` or `to`.
    pub fn new(
        (setup, zero): (&'a Setup, Instant),
        run: &Run<'_>,
        description: &Description,
        diagram: Diagram,
    ) -> Result<Excerpt<'a>, FigureError> {
        let facts = &run.lessons.facts;
        let range =
            Description { from: description.from.clone(), to: description.to.clone(), ..Description::default() };
        let (from, to) = run.range(&range)?;
        let to = to.unwrap_or(facts.end);
        let first_mark = facts.marks.first().map(|mark| mark.at).filter(|at| *at < to.min(facts.account.end));
        let is_whole = diagram == Diagram::Scheduling && description.objects.is_some();
        let from = from.or(first_mark.filter(|_| !is_whole)).unwrap_or(0);

        let names = || description.objects.iter().flatten().map(|text| ObjectName::parse(text));
        let skipped =
            [Kind::Lease, Kind::Event].into_iter().filter(|kind| !names().any(|it| it.is_of_kind(kind.name())));
        Ok(Excerpt {
            setup,
            diagram,
            zero,
            period: (from, to),
            is_cut: false,
            prefers_refusals: false,
            skipped: skipped.collect(),
            reported: Reported::new(setup),
            records: Vec::new(),
            origins: BTreeMap::new(),
            revisions: BTreeMap::new(),
        })
    }

    /// A diagram of stages then shows the refused requests, if there are any, in place of the first ones.
    pub fn prefer_refusals(&mut self) {
        self.prefers_refusals = true;
    }

    /// Whether the diagram needs any record.
    pub fn needs_records(&self) -> bool {
        !matches!(self.diagram, Diagram::Cluster | Diagram::Owners | Diagram::References)
    }

    /// Handles the next record. Replies are also kept after the period, since their requests may be in it.
    pub fn take(&mut self, record: &Record) {
        const MAX_ORIGINS: usize = 10_000;
        let at = self.find_instant(record);
        let what = &record.note.what;
        let is_skipped = record.note.object.as_ref().is_some_and(|(kind, _)| self.skipped.contains(kind));
        if is_skipped || self.is_cut || record.at < self.zero {
            return;
        }

        let origin = self.origins.get(&record.cause.0).copied().unwrap_or(record.cause.0);
        match what {
            What::Etcd(_) => self.origins.extend([(record.id.0, origin)]),
            What::Committed { revision, .. } if self.find(origin).is_some() => {
                self.revisions.extend([(origin, *revision)])
            }
            _ => {}
        }
        if self.origins.len() > MAX_ORIGINS {
            self.origins.pop_first();
        }

        let is_wanted = match what {
            _ if self.diagram == Diagram::Scheduling => {
                matches!(what, What::Schedule(_)) && super::contains(self.period, at)
            }
            What::Etcd(_) => false,
            What::Reply { .. } | What::Webhook(_) => self.find(record.cause.0).is_some(),
            // What began earlier gives its name and its cause to what happens in the period.
            What::Command { .. } | What::Exited { .. } | What::Started | What::FaultBegan { .. } => at <= self.period.1,
            _ => super::contains(self.period, at),
        };
        if is_wanted && self.reported.is_new(record) {
            self.records.push(record.clone());
            self.is_cut = self.records.len() == MAX_RECORDS;
            self.period.1 = if self.is_cut { at } else { self.period.1 };
        }
    }

    /// Since the script's start. [ns]
    pub(super) fn find_instant(&self, record: &Record) -> u64 {
        record.at.as_nanos().saturating_sub(self.zero.as_nanos())
    }

    pub(super) fn find(&self, id: u64) -> Option<&Record> {
        self.records.binary_search_by_key(&id, |record| record.id.0).ok().map(|place| &self.records[place])
    }

    pub(super) fn find_cause_before_waits(&self, record: &Record) -> Option<&Record> {
        let mut cause = self.find(record.cause.0)?;
        while matches!(cause.note.what, What::Wait(_)) {
            cause = self.find(cause.cause.0)?;
        }
        Some(cause)
    }

    /// The requests, each with its calls of webhooks and its reply.
    pub(super) fn list_exchanges(&self) -> BTreeMap<u64, Exchange<'_>> {
        let mut exchanges = BTreeMap::new();
        for record in &self.records {
            match (&record.note.what, exchanges.get_mut(&record.cause.0)) {
                (What::Request { .. }, _) => {
                    exchanges.insert(record.id.0, Exchange { request: record, calls: Vec::new(), reply: None });
                }
                (What::Webhook(_), Some(exchange)) => exchange.calls.push(record),
                (What::Reply { .. }, Some(exchange)) => exchange.reply = Some(record),
                _ => {}
            }
        }
        exchanges
    }
}

pub(super) struct Exchange<'a> {
    pub request: &'a Record,
    pub calls: Vec<&'a Record>,
    pub reply: Option<&'a Record>,
}

impl<'a> Exchange<'a> {
    /// A generated name is only in the reply.
    pub fn object(&self) -> Option<&'a (Kind, objects::Key)> {
        self.reply.unwrap_or(self.request).note.object.as_ref()
    }

    /// Whether it comes from the user: from a command, or from a controller that the user has written.
    pub fn is_typed(&self) -> bool {
        matches!(
            self.request.note.what,
            What::Request { from: Agent::Kubectl(_) | Agent::Script | Agent::Custom(_), .. }
        )
    }

    /// Whether a webhook has changed what the client has sent.
    pub fn is_mutated(&self) -> bool {
        self.calls.iter().any(|it| matches!(&it.note.what, What::Webhook(call) if &*call.outcome == "changed"))
    }

    /// The HTTP status, and the reason of an error.
    pub fn status(&self) -> Option<(u16, &'a str)> {
        let What::Reply { code, reason, .. } = &self.reply?.note.what else { return None };
        Some((*code, reason))
    }
}

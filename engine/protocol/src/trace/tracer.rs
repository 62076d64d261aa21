//! The trace: collects records and computes the fingerprint.

use std::hash::{Hash, Hasher};

use super::fingerprint::Fingerprint;
use super::note::{Note, What};
use super::origin::Origin;
use crate::agent::Agent;
use etcd::EtcdNote;
use kernel::Instant;
use kernel::out::RecordId;
use objects::{Key, Kind};

pub use crate::setup::TraceLevel;

/// A record of the trace.
#[derive(Clone, Debug)]
pub struct Record {
    /// Ids count up from 1.
    pub id: RecordId,
    pub at: Instant,
    /// The id of the record that caused it; 0: none.
    pub cause: RecordId,
    pub note: Note,
    /// Why the record has no cause.
    pub origin: Option<Origin>,
    /// A second record that explains this one, usually by having held it up; 0: none.
    pub behind: RecordId,
}

impl Record {
    /// `cause` may stand for an origin.
    pub fn new(id: RecordId, at: Instant, cause: RecordId, note: Note) -> Self {
        let origin = Origin::of_cause(cause);
        let cause = if origin.is_some() { RecordId(0) } else { cause };
        Record { id, at, cause, note, origin, behind: RecordId(0) }
    }
}

#[derive(Clone, Debug)]
pub struct Trace {
    level: TraceLevel,
    records: Vec<Record>,
    landmarks: Vec<Record>,
    /// The id of the first record kept.
    first: u64,
    next: u64,
    /// Number of records that only explain other records.
    explanations: u64,
    fingerprint: Fingerprint,
}

impl Trace {
    pub fn new(level: TraceLevel) -> Self {
        Trace {
            level,
            records: Vec::new(),
            landmarks: Vec::new(),
            first: 1,
            next: 1,
            explanations: 0,
            fingerprint: Fingerprint::default(),
        }
    }

    pub fn next_id(&self) -> RecordId {
        RecordId(self.next)
    }

    /// Adds a record; returns its id.
    #[inline]
    pub fn record(&mut self, at: Instant, cause: RecordId, note: Note) -> RecordId {
        let id = self.count(at, note.by, note.object.as_ref().map(|(kind, key)| (*kind, key)), &note.what);
        if is_landmark(&note.what) {
            self.landmarks.push(Record::new(id, at, cause, note.clone()));
        }
        if self.level == TraceLevel::Full {
            self.records.push(Record::new(id, at, cause, note));
        }
        id
    }

    /// The same for a note about an object, whose key is copied only if the record is kept.
    #[inline]
    pub fn record_about(
        &mut self,
        at: Instant,
        cause: RecordId,
        by: Agent,
        object: (Kind, &Key),
        what: What,
    ) -> RecordId {
        if is_landmark(&what) {
            return self.record(at, cause, Note::about(by, object.0, object.1.clone(), what));
        }
        let id = self.count(at, by, Some(object), &what);
        if self.level == TraceLevel::Full {
            self.records.push(Record::new(id, at, cause, Note::about(by, object.0, object.1.clone(), what)));
        }
        id
    }

    /// Sets [`Record::behind`] of the latest record.
    pub fn put_last_behind(&mut self, behind: RecordId) {
        if let Some(last) = self.records.last_mut() {
            last.behind = behind;
        }
    }

    /// Number of records in the fingerprint. Unlike the ids, it does not depend on the level.
    pub fn count_steps(&self) -> u64 {
        self.next - 1 - self.explanations
    }

    /// Gives a record its id, and adds it to the fingerprint.
    ///
    /// The fingerprint leaves out causes, waits and inputs, so that only a run with a full trace has to find them all.
    fn count(&mut self, at: Instant, by: Agent, object: Option<(Kind, &Key)>, what: &What) -> RecordId {
        let id = RecordId(self.next);
        self.next += 1;
        if matches!(what, What::Wait(_) | What::Input { .. }) {
            self.explanations += 1;
            return id;
        }

        let hash = &mut self.fingerprint;
        at.as_nanos().hash(hash);
        by.hash(hash);
        if let Some((kind, key)) = object {
            hash.write_u8(kind.index() as u8);
            if let Some(definition) = kind.definition() {
                definition.hash(hash);
            }
            key.namespace.hash(hash);
            key.name.hash(hash);
        }
        what.hash(hash);
        id
    }

    /// The records kept.
    #[inline]
    pub fn records(&self) -> &[Record] {
        &self.records
    }

    /// The records from this id on, as far as they are kept.
    pub fn since(&self, id: RecordId) -> &[Record] {
        let place = id.0.saturating_sub(self.first).min(self.records.len() as u64) as usize;
        self.records.get(place..).unwrap_or_default()
    }

    /// Removes the oldest `count` records and returns them. The ids of the others do not change.
    pub fn drain(&mut self, count: usize) -> impl Iterator<Item = Record> + '_ {
        let count = count.min(self.records.len());
        self.first += count as u64;
        self.records.drain(..count)
    }

    /// Marks and commands of the script, faults, starts and ends of processes: kept on every level, for charts.
    pub fn landmarks(&self) -> &[Record] {
        &self.landmarks
    }

    /// The record with this id, if it is kept.
    pub fn get(&self, id: RecordId) -> Option<&Record> {
        self.records.get(id.0.checked_sub(self.first)? as usize)
    }

    /// Removes all records; ids and fingerprint continue.
    pub fn forget(&mut self) {
        self.records.clear();
        self.landmarks.clear();
        self.first = self.next;
    }

    /// The chain of causes of a record, starting with the record itself.
    pub fn causes(&self, id: RecordId) -> Vec<&Record> {
        let mut chain = Vec::new();
        let mut next = self.get(id);
        while let Some(record) = next {
            chain.push(record);
            next = self.get(record.cause);
        }
        chain
    }

    pub fn fingerprint(&self) -> u64 {
        self.fingerprint.finish()
    }
}

#[inline]
fn is_landmark(what: &What) -> bool {
    matches!(
        what,
        What::Mark { .. }
            | What::Command { .. }
            | What::FaultBegan { .. }
            | What::FaultEnded { .. }
            | What::Started
            | What::Ended { .. }
            | What::Etcd(EtcdNote::Started | EtcdNote::Stopped)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn landmarks_are_kept_where_nothing_else_is() {
        let mut trace = Trace::new(TraceLevel::FingerprintOnly);
        let mut note = |what| {
            trace.record(Instant::START, RecordId(0), Note::new(Agent::Script, what));
        };
        note(What::Mark { text: "now".into() });
        note(What::Reconcile);
        note(What::FaultBegan { fault: std::sync::Arc::new("cut".into()) });
        note(What::Command { line: "kubectl get pods".into(), command: Default::default() });
        assert_eq!((trace.records().len(), trace.landmarks().len()), (0, 3));
        assert_eq!(trace.landmarks()[1].id, RecordId(3));
    }

    #[test]
    fn records_are_found_by_id_after_older_ones_were_handed_over() {
        let mut trace = Trace::new(TraceLevel::Full);
        for _ in 0..5 {
            trace.record(Instant::START, RecordId(0), Note::new(Agent::Script, What::Reconcile));
        }
        let ids = |records: &[Record]| records.iter().map(|record| record.id.0).collect::<Vec<_>>();
        assert_eq!(trace.drain(3).map(|record| record.id.0).collect::<Vec<_>>(), [1, 2, 3]);
        assert_eq!((ids(trace.records()), ids(trace.since(RecordId(2)))), (vec![4, 5], vec![4, 5]));
        assert_eq!((ids(trace.since(RecordId(5))), ids(trace.since(RecordId(9)))), (vec![5], vec![]));
        assert_eq!(trace.get(RecordId(4)).map(|record| record.id), Some(RecordId(4)));
        assert!(trace.get(RecordId(3)).is_none());
    }
}

//! A new spec of a workload is the cause of its reconciles, until one of them succeeds.
//!
//! A work queue keeps the first cause of a key, and any event can overtake the retry of a failed reconcile. Without
//! this module, a write of the status that happens to come first would be the cause of a whole rollout.

use std::collections::BTreeMap;
use std::sync::Arc;

use kernel::out::RecordId;
use objects::{Key, Kind, Object};
use protocol::client::Agent;
use protocol::request::{WatchEvent, WatchKind};
use protocol::trace::{Awaited, Note, What};

#[derive(Clone, Debug, Default)]
pub(super) struct SpecChanges {
    /// The versions that a controller manager has seen last.
    seen: BTreeMap<(Kind, Key), Arc<Object>>,
    pending: BTreeMap<(Kind, Key), Pending>,
}

#[derive(Clone, Copy, Debug)]
struct Pending {
    /// The write, or the last reconcile that has read the new spec.
    cause: RecordId,
    is_read: bool,
    /// The back-off after that reconcile.
    retry: Option<RecordId>,
}

impl SpecChanges {
    /// An event arrives at a controller manager.
    pub fn see(&mut self, event: &WatchEvent) {
        let Some(new) = event.object.as_ref().filter(|object| find_controller(object.kind()).is_some()) else { return };
        let workload = (new.kind(), new.key());
        if event.kind == WatchKind::Deleted {
            self.seen.remove(&workload);
            self.pending.remove(&workload);
        } else if self.seen.insert(workload.clone(), new.clone()).is_some_and(|old| has_new_spec(&old, new)) {
            self.pending.insert(workload, Pending { cause: event.cause, is_read: false, retry: None });
        }
    }

    pub fn remember(&mut self, record: RecordId, note: &Note) {
        let Some(workload) = find_workload(note) else { return };
        let Some(pending) = self.pending.get_mut(workload) else { return };
        match &note.what {
            What::Reconcile => *pending = Pending { cause: record, is_read: true, retry: None },
            What::Wait(wait) if pending.is_read && wait.awaited == Awaited::Retry => pending.retry = Some(record),
            What::Reconciled { error } if pending.is_read && error.is_empty() => {
                self.pending.remove(workload);
            }
            _ => {}
        }
    }

    /// The cause of a reconcile that the record `queued` has asked for, if there is a new spec to carry out.
    pub fn find_cause(&self, reconcile: &Note, queued: RecordId) -> Option<RecordId> {
        let pending = self.pending.get(find_workload(reconcile)?)?;
        Some(if pending.retry == Some(queued) { queued } else { pending.cause })
    }
}

fn has_new_spec(old: &Object, new: &Object) -> bool {
    // The generation of a Deployment also grows with its annotations.
    old.meta().generation != new.meta().generation
        && old.as_deployment().zip(new.as_deployment()).is_none_or(|(old, new)| old.spec != new.spec)
}

/// The workload of a note by that workload's controller.
fn find_workload(note: &Note) -> Option<&(Kind, Key)> {
    note.object.as_ref().filter(|(kind, _)| find_controller(*kind) == Some(note.by))
}

fn find_controller(kind: Kind) -> Option<Agent> {
    match kind {
        Kind::Deployment => Some(Agent::DeploymentController),
        Kind::ReplicaSet => Some(Agent::ReplicaSetController),
        Kind::StatefulSet => Some(Agent::StatefulSetController),
        Kind::DaemonSet => Some(Agent::DaemonSetController),
        Kind::Job => Some(Agent::JobController),
        _ => None,
    }
}

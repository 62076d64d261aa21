//! The chain of causes that leads to a record.
//!
//! A few records have no cause, because a component acts by its clock: the node controller notices that a kubelet has
//! stopped reporting. There the chain continues at what the component reacts to, and the link is marked as inferred.

use objects::Kind;
use protocol::client::Agent;
use protocol::trace::note::{Change, PodStep};

use super::log::{Act, Entry, Log, Place};

/// A record of a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Link {
    pub place: Place,
    /// Whether the trace does not name the cause, and the record before this one is the likely one.
    pub inferred: bool,
}

/// The chain that ends with a record, the first cause first. It begins at the latest after a record for which `stop`
/// holds; that record is its first.
pub(super) fn chain(log: &Log<'_>, end: Place, stop: impl Fn(Place) -> bool) -> Vec<Link> {
    let mut links = Vec::new();
    let mut next = Some(end);
    while let Some(place) = next {
        let entry = log.entry(place);
        let cause = entry.cause.map(|cause| cause as Place);
        let likely = if cause.is_none() { likely_cause(log, place, entry) } else { None };
        links.push(Link { place, inferred: likely.is_some() });
        next = if stop(place) { None } else { cause.or(likely) };
    }
    links.reverse();
    links
}

/// What a record without a cause reacts to; always an earlier record.
fn likely_cause(log: &Log<'_>, place: Place, entry: &Entry) -> Option<Place> {
    match &entry.act {
        // A kubelet that has started finds the pod as it was last written.
        Act::Pod { step: PodStep::Seen | PodStep::Killing, .. } => last_write(log, place, entry),
        Act::Reconcile if entry.by == Agent::NodeController => fault_of_node(log, place, entry),
        Act::Request { from: Agent::Kubelet(_), .. } => start_of(log, place, log.actor(entry)),
        Act::Started | Act::Ended | Act::Leading => fault_before(log, place),
        _ => None,
    }
}

fn last_write(log: &Log<'_>, place: Place, entry: &Entry) -> Option<Place> {
    let commits = &log.object(entry)?.commits;
    let before = commits.partition_point(|commit| (*commit as Place) < place);
    commits[..before].last().map(|commit| *commit as Place)
}

/// The last fault that names the node, or the end of its kubelet.
fn fault_of_node(log: &Log<'_>, place: Place, entry: &Entry) -> Option<Place> {
    let node = &log.object(entry).filter(|object| object.kind == Kind::Node)?.key.name;
    let number = log.setup.nodes.iter().position(|spec| *spec.name == **node);
    landmark(log, place, |landmark| match &landmark.act {
        Act::FaultBegan(fault) => names(fault, node),
        Act::Ended => number.is_some_and(|number| landmark.by == Agent::Kubelet(number as u32)),
        _ => false,
    })
}

/// Whether a text contains a name as a word: `node/worker-1 loses power` does not name `worker-10`.
fn names(text: &str, name: &str) -> bool {
    text.split(|letter: char| letter.is_whitespace() || "/,:|".contains(letter)).any(|word| word == name)
}

fn start_of(log: &Log<'_>, place: Place, agent: Agent) -> Option<Place> {
    landmark(log, place, |landmark| matches!(landmark.act, Act::Started) && landmark.by == agent)
}

fn fault_before(log: &Log<'_>, place: Place) -> Option<Place> {
    landmark(log, place, |landmark| matches!(landmark.act, Act::FaultBegan(_) | Act::FaultEnded(_)))
}

/// The last landmark before a record for which `fits` holds.
fn landmark(log: &Log<'_>, place: Place, fits: impl Fn(&Entry) -> bool) -> Option<Place> {
    let before = log.landmarks.partition_point(|landmark| *landmark < place);
    log.landmarks[..before].iter().rev().copied().find(|landmark| fits(log.entry(*landmark)))
}

/// Whether a write shows that a pod became ready.
pub(super) fn is_ready(change: &Change) -> bool {
    matches!(change, Change::Pod { state, .. } if state.ready && !state.deleting)
}

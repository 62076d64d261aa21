//! The bars of the pods: their state according to the API server, refined by the steps of their kubelet.
//!
//! A bar begins with the pod's first write among the records and ends with its deletion. If a long run has many pods,
//! the bars of deleted ones are merged into one for each node and owner.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kernel::Instant;
use objects::suffix::ALPHABET;
use objects::{Key, Kind, Phase};
use protocol::client::Agent;
use protocol::trace::note::{self, Change, PodStep};
use protocol::trace::{Record, What};

use super::drawing::Window;
use super::merging;
use super::workloads::Workloads;
use crate::timeline::{Band, PodBar, PodState, Segment};

pub(crate) struct Pods {
    window: Window,
    /// By order of creation.
    tracked: BTreeMap<usize, TrackedPod>,
    /// Existing pods, with their number in [`Self::tracked`].
    existing: BTreeMap<Key, usize>,
    created: usize,
    workloads: Workloads,
    /// Merged bars of deleted pods, by node and owner.
    merged: BTreeMap<(Option<String>, Option<String>), PodBar>,
}

/// Limit on single bars of deleted pods.
const DELETED: usize = 10_000;
/// Limit on the segments of a merged bar.
const SEGMENTS: usize = 2_000;

struct TrackedPod {
    key: Key,
    bar: PodBar,
    known: note::PodState,
    /// Whether the kubelet has started to work on the pod.
    begun: bool,
    pulls: BTreeSet<Arc<str>>,
    /// The current state and its start; `None` after the deletion.
    state: Option<(Instant, PodState)>,
}

impl Pods {
    pub fn new(window: Window) -> Self {
        Pods {
            window,
            tracked: BTreeMap::new(),
            existing: BTreeMap::new(),
            created: 0,
            workloads: Workloads::default(),
            merged: BTreeMap::new(),
        }
    }

    /// Adds a pod that runs when the script starts. It counts as ready until it is written.
    pub fn start_with(&mut self, key: &Key, node: &str) {
        let state = note::PodState { phase: Phase::Running, bound: true, ready: true, deleting: false, failing: false };
        self.tracked(key, state, false).bar.node = Some(node.to_owned());
        self.update(key, self.window.zero);
    }

    /// Whether the pod is known to exist.
    pub fn has(&self, key: &Key) -> bool {
        self.existing.contains_key(key)
    }

    /// Counts a pod as ready whose report of that is under way.
    pub fn ready(&mut self, key: &Key, at: Instant) {
        if let Some(tracked) = self.existing.get(key).and_then(|number| self.tracked.get_mut(number)) {
            tracked.known = note::PodState { phase: Phase::Running, ready: true, failing: false, ..tracked.known };
        }
        self.update(key, at);
    }

    pub fn take(&mut self, record: &Record) {
        let Some((kind, key)) = &record.note.object else { return };
        if *kind != Kind::Pod {
            if matches!(record.note.what, What::Committed { .. }) {
                self.workloads.written(*kind, key);
            }
            return;
        }
        match (&record.note.what, record.note.by) {
            (What::Committed { change: Change::Deleted, .. }, _) => {
                if let Some(tracked) = self.existing.remove(key).and_then(|number| self.tracked.get_mut(&number)) {
                    tracked.enter(None, record.at, &self.window);
                    self.merge_deleted();
                }
            }
            (What::Committed { change: Change::Pod { created, state, node, .. }, .. }, _) => {
                let tracked = self.tracked(key, *state, *created);
                tracked.known = *state;
                if !node.is_empty() {
                    tracked.bar.node = Some(node.to_string());
                }
                self.update(key, record.at);
            }
            (What::Pod { step, detail }, Agent::Kubelet(_)) => {
                let Some(tracked) = self.existing.get(key).and_then(|number| self.tracked.get_mut(number)) else {
                    return;
                };
                tracked.step(*step, detail);
                self.update(key, record.at);
            }
            _ => {}
        }
    }

    fn tracked(&mut self, key: &Key, known: note::PodState, created: bool) -> &mut TrackedPod {
        let number = *self.existing.entry(key.clone()).or_insert_with(|| {
            self.created += 1;
            self.created
        });
        let workloads = &mut self.workloads;
        self.tracked.entry(number).or_insert_with(|| {
            let name = key.name.to_string();
            let workload = if created { workloads.pod_created(key) } else { None };
            let known_owner = workloads.of_pod(key).and_then(|place| workloads.get(place));
            let owner = known_owner.map(|(_, key)| key.name.to_string()).or_else(|| owner(&name));
            let bar = PodBar { owner, name, node: None, segments: Vec::new(), count: 1, workload };
            TrackedPod { key: key.clone(), bar, known, begun: false, pulls: BTreeSet::new(), state: None }
        })
    }

    /// Merges the bars of deleted pods if there are too many.
    fn merge_deleted(&mut self) {
        if self.tracked.len() <= self.existing.len() + DELETED {
            return;
        }
        let existing: BTreeSet<usize> = self.existing.values().copied().collect();
        let all = std::mem::take(&mut self.tracked).into_iter();
        let (kept, deleted): (BTreeMap<_, _>, BTreeMap<_, _>) = all.partition(|(number, _)| existing.contains(number));
        self.tracked = kept;
        for bar in deleted.into_values().map(|tracked| tracked.bar).filter(|bar| !bar.segments.is_empty()) {
            let Some(same) = self.merged.get_mut(&(bar.node.clone(), bar.owner.clone())) else {
                self.merged.insert((bar.node.clone(), bar.owner.clone()), bar);
                continue;
            };
            same.count += bar.count;
            same.segments.extend(bar.segments);
            if same.segments.len() > SEGMENTS {
                merging::merge_intervals(&mut same.segments, SEGMENTS / 2);
            }
        }
    }

    fn update(&mut self, key: &Key, at: Instant) {
        if let Some(tracked) = self.existing.get(key).and_then(|number| self.tracked.get_mut(number)) {
            tracked.enter(Some(tracked.present()), at, &self.window);
        }
    }

    /// The bars in the order in which the pods were created.
    pub fn finish(self) -> Vec<PodBar> {
        let (merged, single) = self.finish_with_keys();
        merged.into_iter().chain(single.into_iter().map(|(_, bar)| bar)).collect()
    }

    /// The merged bars, and those of single pods.
    pub fn finish_with_keys(mut self) -> (Vec<PodBar>, Vec<(Key, PodBar)>) {
        for tracked in self.tracked.values_mut() {
            tracked.enter(None, self.window.end, &self.window);
        }
        let tracked = self.tracked.into_values().filter(|tracked| !tracked.bar.segments.is_empty());
        (self.merged.into_values().collect(), tracked.map(|tracked| (tracked.key, tracked.bar)).collect())
    }
}

impl TrackedPod {
    /// Summarises what is known of the pod as one state.
    fn present(&self) -> PodState {
        state_of(self.known, !self.pulls.is_empty(), self.begun)
    }

    fn step(&mut self, step: PodStep, detail: &Arc<str>) {
        match step {
            // Receiving a pod does not mean working on it.
            PodStep::Seen => {}
            PodStep::PullStarted => {
                self.begun = true;
                self.pulls.insert(detail.clone());
            }
            PodStep::Pulled | PodStep::PullFailed => {
                if !self.pulls.remove(detail) {
                    self.pulls.clear();
                }
            }
            PodStep::Terminated => self.pulls.clear(),
            _ => self.begun = true,
        }
    }

    /// Changes the state; `None` ends the bar.
    fn enter(&mut self, state: Option<PodState>, at: Instant, window: &Window) {
        match (self.state, state) {
            (Some((_, old)), Some(new)) if old == new => return,
            (Some((since, old)), _) => {
                if let Some((start, end)) = window.clip(since, at).filter(|(start, end)| start < end) {
                    self.bar.segments.push(Segment { start, end, state: old });
                }
            }
            (None, _) => {}
        }
        self.state = state.map(|state| (at, state));
    }
}

/// Shows a running pod as failed from the instant at which its node loses power, whatever the API server says of it.
pub(super) fn lose_power(pod: &mut PodBar, band: &Band) {
    let runs = |segment: &Segment| matches!(segment.state, PodState::Ready | PodState::RunningNotReady);
    let Some(first) = pod.segments.iter().position(|one| runs(one) && (one.start..one.end).contains(&band.start))
    else {
        return;
    };
    let hit =
        pod.segments[first..].iter().take_while(|segment| runs(segment) && segment.start < band.end).count().max(1);
    let (before, after) = (pod.segments[first].clone(), pod.segments[first + hit - 1].clone());
    let down = Segment { start: band.start, end: after.end.min(band.end), state: PodState::Failed };
    let parts = [Segment { end: band.start, ..before }, down, Segment { start: band.end, ..after }];
    pod.segments.splice(first..first + hit, parts.into_iter().filter(|part| part.start < part.end));
}

/// The state of a pod, from what the API server knows and from whether its kubelet has begun, or pulls an image.
pub(crate) fn state_of(known: note::PodState, pulling: bool, begun: bool) -> PodState {
    match known {
        note::PodState { deleting: true, .. } => PodState::Terminating,
        note::PodState { phase: Phase::Succeeded, .. } => PodState::Succeeded,
        note::PodState { phase: Phase::Failed, .. } => PodState::Failed,
        note::PodState { bound: false, .. } => PodState::Pending,
        note::PodState { phase: Phase::Pending, .. } if pulling => PodState::PullingImage,
        note::PodState { failing: true, .. } => PodState::BackOff,
        note::PodState { phase: Phase::Pending, .. } if begun => PodState::ContainerCreating,
        note::PodState { phase: Phase::Pending, .. } => PodState::Scheduled,
        note::PodState { ready: true, .. } => PodState::Ready,
        _ => PodState::RunningNotReady,
    }
}

/// The owner of a pod whose workload is not in the trace, according to its name: `web` for `web-6c9d8f7b54-x2k9q`.
/// `None` if the name does not look like that of a Deployment's pod.
pub(crate) fn owner(pod: &str) -> Option<String> {
    let mut parts = pod.rsplitn(3, '-');
    let (suffix, hash, owner) = (parts.next()?, parts.next()?, parts.next()?);
    let generated = |part: &str| part.bytes().all(|byte| ALPHABET.contains(&byte));
    let fits = suffix.len() == 5 && (1..=10).contains(&hash.len()) && generated(suffix) && generated(hash);
    fits.then(|| owner.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_owner_is_known_by_the_name_alone() {
        assert_eq!(owner("web-6c9d8f7b54-x2k9q").as_deref(), Some("web"));
        assert_eq!(owner("my-web-6c9d8f7b54-x2k9q").as_deref(), Some("my-web"));
        for name in ["web", "web-x2k9q", "my-test-pod", "web-6c9d8f7b54-0", "web-hash01-x2k9q", "", "--"] {
            assert_eq!(owner(name), None, "{name}");
        }
    }
}

//! The number of pods to create or delete, their deletion order, and the numbers in a ReplicaSet's status.
//!
//! Scaling down first removes the least useful pods: those without a node, not running, or not ready. Then the deletion
//! cost, the number of related pods on the node, and the age decide. Ages are compared by their order of magnitude
//! (powers of two of nanoseconds), so among pods of similar age the uid decides, which is random.
//!
//! Models: kubernetes v1.36.2 pkg/controller/controller_utils.go (ActivePodsWithRanks),
//! pkg/controller/replicaset/{replica_set,replica_set_utils}.go (slowStartBatch, getPodsToDelete, calculateStatus) and
//! pkg/apis/core/helper (deletion cost).

use std::cmp::Ordering;
use std::collections::BTreeMap;

use kernel::{Duration, Instant};

/// Maximum number of pods to create or delete per sync; Kubernetes: BurstReplicas.
pub const BURST_REPLICAS: usize = 500;
/// Size of the first batch of creations; Kubernetes: SlowStartInitialBatchSize.
pub const SLOW_START_INITIAL_BATCH: usize = 1;
/// The annotation with the deletion cost of a pod.
pub const DELETION_COST: &str = "controller.kubernetes.io/pod-deletion-cost";

/// Phases of active pods, in the order in which they are deleted.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum RankedPhase {
    Pending,
    /// The kubelet has stopped reporting.
    Unknown,
    Running,
}

/// The fields of a pod that decide when it is deleted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Candidate<'a> {
    /// The node. `None` before the pod is bound.
    pub node: Option<&'a str>,
    pub phase: RankedPhase,
    /// When the pod became ready, in whole seconds as the API server stores it. `None` if it isn't ready.
    pub ready_since: Option<Instant>,
    /// The result of [`deletion_cost`].
    pub deletion_cost: i32,
    /// Number of active pods of the owner's ReplicaSets on its node; see [`crowding`].
    pub crowding: usize,
    /// Highest restart count of any container, and of any sidecar.
    pub restarts: (i32, i32),
    /// Creation time in whole seconds, as the API server stores it.
    pub created: Instant,
    /// The uid as a number, whose order is that of the texts.
    pub uid: u128,
}

/// The value of the annotation [`DELETION_COST`], 0 if it is absent or invalid. Signs and leading zeros that the API
/// server rejects (`+1`, `01`) are invalid.
pub fn deletion_cost(annotation: Option<&str>) -> i32 {
    let well_formed = |text: &&str| {
        let digits = text.strip_prefix('-').unwrap_or(text);
        *text == "0" || digits.starts_with(|first: char| ('1'..='9').contains(&first))
    };
    annotation.filter(well_formed).and_then(|text| text.parse().ok()).unwrap_or(0)
}

/// Counts active pods by node, for [`Candidate::crowding`]: those of this ReplicaSet and of all others with the same
/// owner.
pub fn crowding<'a>(nodes: impl IntoIterator<Item = Option<&'a str>>) -> BTreeMap<Option<&'a str>, usize> {
    let mut count = BTreeMap::new();
    for node in nodes {
        *count.entry(node).or_default() += 1;
    }
    count
}

/// The positions of the `count` pods to delete, in deletion order. Kubernetes: getPodsToDelete.
pub fn pods_to_delete(pods: &[Candidate<'_>], count: usize, now: Instant) -> Vec<usize> {
    let mut order: Vec<usize> = (0..pods.len()).collect();
    if count < pods.len() {
        sort(&mut order, |a, b| pods[a].goes_before(&pods[b], now));
        order.truncate(count);
    }
    order
}

impl Candidate<'_> {
    /// Whether this pod is deleted before `other`. This is no strict order: comparing restarts for pods that became
    /// ready in the same second, and uids for others, can result in a cycle.
    fn goes_before(&self, other: &Self, now: Instant) -> bool {
        let of_ready = match (self.ready_since, other.ready_since) {
            (Some(since), Some(other_since)) => younger_first(since, other_since, now, self.uid, other.uid),
            _ => Ordering::Equal,
        };
        let order = (self.node.is_some().cmp(&other.node.is_some()))
            .then(self.phase.cmp(&other.phase))
            .then(self.ready_since.is_some().cmp(&other.ready_since.is_some()))
            .then(self.deletion_cost.cmp(&other.deletion_cost))
            .then(other.crowding.cmp(&self.crowding))
            .then(of_ready)
            .then(other.restarts.cmp(&self.restarts));
        order.then_with(|| younger_first(self.created, other.created, now, self.uid, other.uid)) == Ordering::Less
    }
}

/// Compares ages by order of magnitude, and uids if it is the same. Identical times are equal.
fn younger_first(since: Instant, other_since: Instant, now: Instant, uid: u128, other_uid: u128) -> Ordering {
    if since == other_since {
        return Ordering::Equal;
    }
    magnitude(now.since(since)).cmp(&magnitude(now.since(other_since))).then(uid.cmp(&other_uid))
}

/// The order of magnitude of an age, as a power of two of nanoseconds. `None`, which sorts first, for 0.
fn magnitude(age: Duration) -> Option<u32> {
    age.as_nanos().checked_ilog2()
}

/// A merge sort. The standard library's sort may panic if the comparison is no strict order, which can happen here.
fn sort(items: &mut Vec<usize>, before: impl Fn(usize, usize) -> bool) {
    let mut width = 1;
    while width < items.len() {
        let mut merged = Vec::with_capacity(items.len());
        for pair in items.chunks(2 * width) {
            let (mut left, mut right) = pair.split_at(width.min(pair.len()));
            while let ([a, left_rest @ ..], [b, right_rest @ ..]) = (left, right) {
                if before(*b, *a) {
                    merged.push(*b);
                    right = right_rest;
                } else {
                    merged.push(*a);
                    left = left_rest;
                }
            }
            merged.extend_from_slice(left);
            merged.extend_from_slice(right);
        }
        *items = merged;
        width *= 2;
    }
}

/// The required change of the number of pods.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Adjustment {
    None,
    /// Create this many pods, in slow-start batches.
    Create(usize),
    /// Delete this many pods, concurrently.
    Delete(usize),
}

/// The change for `active` pods if `replicas` are desired, at most [`BURST_REPLICAS`].
pub fn adjustment(active: usize, replicas: i32) -> Adjustment {
    let wanted = usize::try_from(replicas).unwrap_or(0);
    match active.cmp(&wanted) {
        Ordering::Equal => Adjustment::None,
        Ordering::Less => Adjustment::Create((wanted - active).min(BURST_REPLICAS)),
        Ordering::Greater => Adjustment::Delete((active - wanted).min(BURST_REPLICAS)),
    }
}

/// Slow start: creations are sent in batches. Each batch follows the replies to the previous one and is twice as large,
/// and a batch with an error is the last. If all creations fail, for example because of a quota, only one request is
/// wasted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SlowStart {
    remaining: usize,
    batch: usize,
}

impl SlowStart {
    /// Creates `count` pods, starting with a batch of `initial`.
    pub fn new(count: usize, initial: usize) -> Self {
        SlowStart { remaining: count, batch: initial }
    }

    /// The size of the next batch. `None` when all are sent. Must not be called after a batch with an error; the
    /// remaining pods are then not created, and the expectations must be reduced by them.
    pub fn next_batch(&mut self) -> Option<usize> {
        let size = self.batch.min(self.remaining);
        self.remaining -= size;
        self.batch = size.saturating_mul(2);
        (size > 0).then_some(size)
    }
}

/// The fields of a pod that the status depends on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CountedPod {
    /// Whether it has all labels of the template.
    pub fully_labeled: bool,
    /// When it became ready, in whole seconds. `None` if it isn't ready.
    pub ready_since: Option<Instant>,
}

/// The numbers in a ReplicaSet's status.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct StatusNumbers {
    /// Active pods.
    pub replicas: i32,
    /// Active pods with all labels of the template.
    pub fully_labeled: i32,
    /// Active pods that are ready.
    pub ready: i32,
    /// Active pods that have been ready for `minReadySeconds`.
    pub available: i32,
    /// Pods that are being deleted, which no other number includes.
    pub terminating: i32,
}

/// Counts the active pods. The caller counts the `terminating` ones. Kubernetes: calculateStatus.
pub fn count(
    active: impl IntoIterator<Item = CountedPod>,
    terminating: i32,
    min_ready: Duration,
    now: Instant,
) -> StatusNumbers {
    let mut numbers = StatusNumbers { terminating, ..StatusNumbers::default() };
    for pod in active {
        numbers.replicas += 1;
        numbers.fully_labeled += i32::from(pod.fully_labeled);
        numbers.ready += i32::from(pod.ready_since.is_some());
        numbers.available += i32::from(available(pod.ready_since, min_ready, now));
    }
    numbers
}

/// Whether a pod that became ready at that time has been ready for `min_ready`. Kubernetes: IsPodAvailable.
pub fn available(ready_since: Option<Instant>, min_ready: Duration, now: Instant) -> bool {
    ready_since.is_some_and(|since| min_ready == Duration::ZERO || since + min_ready <= now)
}

/// The change of the condition ReplicaFailure.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FailureCondition {
    Keep,
    /// Set it to True with this reason and the error as the message. An existing condition is kept, even if the error
    /// differs.
    Set(&'static str),
    Remove,
}

/// The change of ReplicaFailure after a sync with `active` pods where `replicas` are desired.
pub fn failure_condition(failed: bool, present: bool, active: usize, replicas: i32) -> FailureCondition {
    match (failed, present) {
        (true, false) => FailureCondition::Set(match adjustment(active, replicas) {
            Adjustment::Create(_) => "FailedCreate",
            Adjustment::Delete(_) => "FailedDelete",
            Adjustment::None => "",
        }),
        (false, true) => FailureCondition::Remove,
        _ => FailureCondition::Keep,
    }
}

#[cfg(test)]
mod tests {
    //! Tests of the individual ranking rules; the recorded results are in the conformance tests.
    use super::*;

    fn at(seconds: u64) -> Instant {
        Instant::START + Duration::from_secs(seconds)
    }

    const NOW: u64 = 100_000;

    fn pod() -> Candidate<'static> {
        Candidate {
            node: Some("n1"),
            phase: RankedPhase::Running,
            ready_since: Some(at(20)),
            deletion_cost: 0,
            crowding: 1,
            restarts: (0, 0),
            created: at(10),
            uid: 5,
        }
    }

    #[test]
    fn each_rule_decides_when_those_before_it_do_not() {
        let rules = [
            Candidate { node: None, ready_since: None, deletion_cost: 9, ..pod() },
            Candidate { phase: RankedPhase::Pending, ready_since: None, deletion_cost: 9, ..pod() },
            Candidate { phase: RankedPhase::Unknown, ready_since: None, deletion_cost: 9, ..pod() },
            Candidate { ready_since: None, deletion_cost: 9, ..pod() },
            Candidate { deletion_cost: -1, crowding: 0, ..pod() },
            Candidate { crowding: 2, uid: 9, ..pod() },
            Candidate { ready_since: Some(at(90_000)), created: at(5), uid: 9, ..pod() },
            Candidate { ready_since: Some(at(30)), restarts: (0, 0), uid: 4, ..pod() },
            Candidate { restarts: (1, 0), uid: 9, ..pod() },
            Candidate { restarts: (0, 1), uid: 9, ..pod() },
            Candidate { created: at(90_000), uid: 9, ..pod() },
            Candidate { created: at(5), uid: 4, ..pod() },
        ];
        for sooner in rules {
            assert_eq!(pods_to_delete(&[pod(), sooner], 1, at(NOW)), [1], "{sooner:?}");
            assert_eq!(pods_to_delete(&[sooner, pod()], 1, at(NOW)), [0], "{sooner:?}");
        }
    }

    #[test]
    fn deleting_all_keeps_the_order_given() {
        assert_eq!(pods_to_delete(&[pod(), Candidate { node: None, ..pod() }], 2, at(NOW)), [0, 1]);
        assert!(pods_to_delete(&[], 3, at(NOW)).is_empty());
    }

    #[test]
    fn a_circle_in_the_ranking_does_no_harm() {
        let a = Candidate { restarts: (1, 0), uid: 9, ..pod() };
        let b = Candidate { uid: 1, ..pod() };
        let c = Candidate { ready_since: Some(at(30)), uid: 5, ..pod() };
        let circle: Vec<Candidate<'_>> = std::iter::repeat_n([a, b, c], 100).flatten().collect();
        let mut order = pods_to_delete(&circle, 299, at(NOW));
        order.sort_unstable();
        order.dedup();
        assert_eq!(order.len(), 299);
    }

    #[test]
    fn costs_that_are_malformed_count_as_nothing() {
        let costs = ["100", "-100", "0", "+1", "01", "-0", "x", "", "2147483648"];
        assert_eq!(costs.map(|cost| deletion_cost(Some(cost))), [100, -100, 0, 0, 0, 0, 0, 0, 0]);
    }

    #[test]
    fn batches_double_until_all_are_sent() {
        let mut slow = SlowStart::new(10, SLOW_START_INITIAL_BATCH);
        let batches: Vec<usize> = std::iter::from_fn(|| slow.next_batch()).collect();
        assert_eq!((batches, slow.remaining), (vec![1, 2, 4, 3], 0));
        assert_eq!(adjustment(0, 5_000), Adjustment::Create(500));
        assert_eq!(adjustment(7, -1), Adjustment::Delete(7));
    }

    #[test]
    fn a_pod_is_available_once_it_was_ready_for_as_long_as_asked() {
        assert!(available(Some(at(10)), Duration::ZERO, at(10)));
        assert!(!available(Some(at(10)), Duration::from_secs(5), at(14)));
        assert!(available(Some(at(10)), Duration::from_secs(5), at(15)));
        let pods = [Some(at(10)), Some(at(14)), None];
        let pods = pods.map(|ready_since| CountedPod { fully_labeled: true, ready_since });
        let numbers = count(pods, 2, Duration::from_secs(5), at(16));
        assert_eq!((numbers.replicas, numbers.ready, numbers.available, numbers.terminating), (3, 2, 1, 2));
    }

    #[test]
    fn the_first_failure_is_kept_until_a_sync_succeeds() {
        assert_eq!(failure_condition(true, false, 1, 3), FailureCondition::Set("FailedCreate"));
        assert_eq!(failure_condition(true, false, 5, 3), FailureCondition::Set("FailedDelete"));
        assert_eq!(failure_condition(true, true, 5, 3), FailureCondition::Keep);
        assert_eq!(failure_condition(false, true, 3, 3), FailureCondition::Remove);
        assert_eq!(failure_condition(false, false, 3, 3), FailureCondition::Keep);
    }
}

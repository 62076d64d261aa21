//! Revisions of a Deployment: numbering, annotations of its ReplicaSets, and clean-up of old ReplicaSets.
//!
//! Models: kubernetes v1.36.2 pkg/controller/deployment/util/deployment_util.go (MaxRevision, LastRevision,
//! SetNewReplicaSetAnnotations, ReplicaSetsByRevision) and pkg/controller/deployment/sync.go (cleanupDeployment,
//! generateReplicaSetName).

use std::collections::BTreeMap;
use std::sync::Arc;

use kernel::Instant;
use kernel::sort::SharedSort;

pub type Annotations = BTreeMap<Arc<str>, Arc<str>>;

/// The revision of a ReplicaSet or a Deployment.
pub const REVISION: &str = "deployment.kubernetes.io/revision";
/// Earlier revisions of a ReplicaSet that was rolled back to, separated by commas.
pub const REVISION_HISTORY: &str = "deployment.kubernetes.io/revision-history";
/// `spec.replicas` of the Deployment when the ReplicaSet was last scaled.
pub const DESIRED_REPLICAS: &str = "deployment.kubernetes.io/desired-replicas";
/// `spec.replicas` plus surge at that time.
pub const MAX_REPLICAS: &str = "deployment.kubernetes.io/max-replicas";

/// Annotations of a Deployment that are not copied to its ReplicaSets. Kubernetes: annotationsToSkip.
const NOT_COPIED: [&str; 6] = [
    "kubectl.kubernetes.io/last-applied-configuration",
    REVISION,
    REVISION_HISTORY,
    DESIRED_REPLICAS,
    MAX_REPLICAS,
    "deprecated.deployment.rollback.to",
];
/// Maximum length of the revision history. [bytes] Kubernetes: maxRevHistoryLengthInChars.
const MAX_HISTORY: usize = 2000;
/// Maximum length of a ReplicaSet's name. [bytes] Kubernetes: DNS1123SubdomainMaxLength.
const MAX_NAME: usize = 253;

/// The revision in a set of annotations: 0 if absent, `None` if invalid.
pub fn revision(annotations: &Annotations) -> Option<i64> {
    annotations.get(REVISION).map_or(Some(0), |text| text.parse().ok())
}

/// The highest revision; invalid ones are ignored. A new ReplicaSet gets the next one.
pub fn max_revision<'a>(sets: impl IntoIterator<Item = &'a Annotations>) -> i64 {
    sets.into_iter().filter_map(revision).fold(0, i64::max)
}

/// The name of a ReplicaSet. The Deployment's name is truncated if necessary.
pub fn replica_set_name(deployment: &str, hash: &str) -> String {
    let room = MAX_NAME.saturating_sub(hash.len() + 1);
    format!("{}-{hash}", &deployment[..deployment.floor_char_boundary(room)])
}

/// Updates the annotations of the new ReplicaSet: copies those of the Deployment, sets the revision `next`, and adds
/// its previous revision to its history. Returns whether anything changed. Kubernetes: SetNewReplicaSetAnnotations.
///
/// A new set also needs [`set_replicas_annotations`].
pub fn set_new_annotations(deployment: &Annotations, set: &mut Annotations, next: i64) -> bool {
    let mut changed = false;
    for (key, value) in deployment {
        if !NOT_COPIED.contains(&&**key) && set.get(key) != Some(value) {
            set.insert(key.clone(), value.clone());
            changed = true;
        }
    }
    let before = set.get(REVISION).cloned();
    let number = match before.as_deref() {
        None | Some("") => 0,
        Some(text) => match text.parse::<i64>() {
            Ok(number) => number,
            // Upstream returns here without reporting the annotations that it has already copied.
            Err(_) => return false,
        },
    };
    if number >= next {
        return changed;
    }
    set.insert(REVISION.into(), next.to_string().into());
    if let Some(before) = before {
        remember(set, &before);
    }
    true
}

/// Sets the annotations with the Deployment's size, without and with surge. Returns whether anything changed.
pub fn set_replicas_annotations(set: &mut Annotations, desired: i32, max: i32) -> bool {
    let mut changed = false;
    for (key, number) in [(DESIRED_REPLICAS, desired), (MAX_REPLICAS, max)] {
        let text = number.to_string();
        if set.get(key).map(|value| &**value) != Some(&*text) {
            set.insert(key.into(), text.into());
            changed = true;
        }
    }
    changed
}

/// Appends a revision to the history. Removes the oldest ones if it gets too long.
fn remember(set: &mut Annotations, revision: &str) {
    let history = set.get(REVISION_HISTORY).cloned().unwrap_or_default();
    let mut kept = &*history;
    if kept.is_empty() || kept.starts_with(',') {
        set.insert(REVISION_HISTORY.into(), revision.into());
        return;
    }
    while kept.len() + 1 + revision.len() > MAX_HISTORY {
        match kept.split_once(',') {
            Some((_, newer)) => kept = newer,
            None if revision.len() <= MAX_HISTORY => {
                set.insert(REVISION_HISTORY.into(), revision.into());
                return;
            }
            None => return,
        }
    }
    set.insert(REVISION_HISTORY.into(), format!("{kept},{revision}").into());
}

/// The fields of an old ReplicaSet that decide whether it is deleted.
#[derive(Clone, Debug)]
pub struct OldReplicaSet<'a> {
    /// The name, which decides between sets created in the same second.
    pub name: &'a str,
    /// Creation time in whole seconds, as the API server stores it.
    pub created: Instant,
    /// The result of [`revision`].
    pub revision: Option<i64>,
    /// Whether spec and status have no pods and the status is that of the current generation.
    pub empty: bool,
    /// Whether it is already being deleted, in which case it doesn't count.
    pub deleting: bool,
}

/// The positions of the old ReplicaSets to delete so that `limit` remain: those with the lowest revisions. Sets with
/// pods are kept, and no others are deleted instead. Kubernetes: cleanupDeployment.
pub fn surplus(old: &[OldReplicaSet<'_>], limit: i32) -> Vec<usize> {
    let mut kept: Vec<usize> = (0..old.len()).filter(|place| !old[*place].deleting).collect();
    let surplus = i64::try_from(kept.len()).unwrap_or(i64::MAX) - i64::from(limit);
    let surplus = usize::try_from(surplus).unwrap_or(0);
    // Upstream compares invalid revisions by age, which is no consistent order; here they sort first.
    kept.shared_sort_by_key(|place| (old[*place].revision, old[*place].created, old[*place].name));
    kept.truncate(surplus);
    kept.retain(|place| old[*place].empty);
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    fn annotations(pairs: &[(&str, &str)]) -> Annotations {
        pairs.iter().map(|(key, value)| (Arc::from(*key), Arc::from(*value))).collect()
    }

    #[test]
    fn revisions_that_are_no_numbers_are_passed_over() {
        let sets = ["3", "x", "5", "4"].map(|text| annotations(&[(REVISION, text)]));
        assert_eq!(max_revision(&sets), 5);
        assert_eq!(max_revision(&[annotations(&[])]), 0);
    }

    #[test]
    fn a_new_set_takes_the_annotations_of_its_deployment_but_not_the_bookkeeping() {
        let deployment = annotations(&[("team", "a"), (REVISION, "9"), (NOT_COPIED[0], "{}")]);
        let mut set = Annotations::new();
        assert!(set_new_annotations(&deployment, &mut set, 1));
        assert_eq!(set, annotations(&[("team", "a"), (REVISION, "1")]));
        assert!(!set_new_annotations(&deployment, &mut set, 1));
        assert!(set_replicas_annotations(&mut set, 10, 13) && !set_replicas_annotations(&mut set, 10, 13));
    }

    #[test]
    fn rolling_back_renumbers_the_set_and_keeps_its_history() {
        let mut set = annotations(&[(REVISION, "1")]);
        assert!(set_new_annotations(&Annotations::new(), &mut set, 3));
        assert!(set_new_annotations(&Annotations::new(), &mut set, 5));
        assert_eq!(set, annotations(&[(REVISION, "5"), (REVISION_HISTORY, "1,3")]));
        // The set already has the highest revision, because newer ones were deleted.
        assert!(!set_new_annotations(&Annotations::new(), &mut set, 2));
    }

    #[test]
    fn a_long_history_loses_its_oldest_entries() {
        let history = vec!["100"; 500].join(",");
        let mut set = annotations(&[(REVISION, "999"), (REVISION_HISTORY, &history)]);
        set_new_annotations(&Annotations::new(), &mut set, 1000);
        let kept = set.get(REVISION_HISTORY).expect("a history");
        assert!(kept.len() == 1999 && kept.ends_with(",100,999"), "{kept}");
    }

    #[test]
    fn a_set_with_a_broken_revision_is_left_alone() {
        let mut set = annotations(&[(REVISION, "one")]);
        assert!(!set_new_annotations(&annotations(&[("team", "a")]), &mut set, 3));
        assert_eq!(set.get(REVISION).map(|text| &**text), Some("one"));
    }

    #[test]
    fn cleanup_takes_the_lowest_revisions_and_spares_those_with_pods() {
        let set = |revision, empty, deleting| OldReplicaSet {
            name: "a",
            created: Instant::START,
            revision: Some(revision),
            empty,
            deleting,
        };
        let old = [set(4, true, false), set(1, true, true), set(2, false, false), set(3, true, false)];
        assert_eq!(surplus(&old, 1), [3]);
        assert_eq!(surplus(&old, 0), [3, 0]);
        assert!(surplus(&old, 3).is_empty() && surplus(&old, 10).is_empty());
    }

    #[test]
    fn names_are_cut_in_front_of_the_hash() {
        assert_eq!(replica_set_name("web", "7cd5cff77d"), "web-7cd5cff77d");
        assert_eq!(replica_set_name(&"x".repeat(253), "7cd5cff77d"), format!("{}-7cd5cff77d", "x".repeat(242)));
    }
}

//! The objects that several releases of a change have, and the order in which those releases are run.
//!
//! Releases that do not depend on each other may run in any order. For an object that moves, the worse one is assumed.

use std::collections::{BTreeMap, BTreeSet};

use wavetank_reports::account::Subject;

use crate::tools::Difference;

/// The kinds whose deletion loses data.
const WITH_DATA: [&str; 2] = ["PersistentVolumeClaim", "Namespace"];

/// The indices of the releases that have one object.
#[derive(Clone, Default)]
pub(crate) struct Holders {
    /// The releases that have the object before the change. Any of them may have written it last.
    pub owners: BTreeSet<usize>,
    /// The owners that no longer have the object after the change.
    pub givers: BTreeSet<usize>,
    /// The releases that have the object only after the change.
    pub takers: BTreeSet<usize>,
}

pub(crate) fn list_holders(releases: &[Difference<'_>]) -> BTreeMap<Subject, Holders> {
    let mut all = BTreeMap::<Subject, Holders>::new();
    for (index, release) in releases.iter().enumerate() {
        for who in &release.held {
            all.entry(who.clone()).or_default().owners.insert(index);
        }
        for who in &release.lost {
            all.entry(who.clone()).or_default().givers.insert(index);
        }
        for who in &release.gained {
            all.entry(who.clone()).or_default().takers.insert(index);
        }
    }
    all
}

impl Holders {
    /// An owner that still has the object after the change.
    pub fn find_keeper(&self) -> Option<usize> {
        self.owners.difference(&self.givers).next().copied()
    }
}

/// Orders the releases that exchange objects. For each release, `pruned` has the objects that it prunes, and `awaited`
/// the releases that run before it. Appends to `awaited`, and returns a warning for each order that is assumed.
pub(crate) fn order_releases(
    holders: &BTreeMap<Subject, Holders>,
    differences: &[Difference<'_>],
    pruned: &[BTreeSet<Subject>],
    awaited: &mut [Vec<usize>],
) -> Vec<String> {
    // If two releases exchange objects, only one of them can be first.
    let (with_data, others): (Vec<_>, Vec<_>) = holders.iter().partition(|(who, _)| WITH_DATA.contains(&&*who.kind));

    let mut warnings = Vec::new();
    for (who, holders) in with_data.into_iter().chain(others) {
        for &giver in holders.givers.iter().filter(|giver| pruned[**giver].contains(who)) {
            for &taker in &holders.takers {
                let [old, new] = [giver, taker].map(|index| &differences[index]);
                let [first, second] = if is_worse_with_taker_first(old, new) { [taker, giver] } else { [giver, taker] };
                if put_before(first, second, awaited) {
                    warnings.push(describe_order(old, new, first == giver));
                }
            }
        }

        // Of two releases that create one object, the second finds it in the cluster.
        for (&first, &second) in holders.takers.iter().zip(holders.takers.iter().skip(1)) {
            if differences[second].refuse_takeover(&differences[first]).is_some() {
                put_before(first, second, awaited);
            }
        }
    }
    warnings
}

/// Whether the result is worse if the taker runs first: it may refuse the object, or the giver may delete it for good.
/// If the giver runs first, the object is only deleted and created again.
fn is_worse_with_taker_first(giver: &Difference<'_>, taker: &Difference<'_>) -> bool {
    let stays_deleted = giver.prunes_taken_objects() && !taker.tool.restores_deleted_objects();
    giver.settings.name != taker.settings.name && (taker.refuse_takeover(giver).is_some() || stays_deleted)
}

fn describe_order(giver: &Difference<'_>, taker: &Difference<'_>, is_giver_first: bool) -> String {
    let old = &giver.settings.name;
    let new = &taker.settings.name;
    if old == new {
        return format!("{old} is deleted with its objects, and then created again");
    }
    let new = if new.is_empty() { "plain manifests" } else { new };
    let order = if is_giver_first { "the old release" } else { "the new release" };
    format!("objects move from {old} to {new} in no fixed order; the worse one is assumed, with {order} first")
}

/// Returns false if the two have an order already.
fn put_before(first: usize, second: usize, awaited: &mut [Vec<usize>]) -> bool {
    let is_open = !waits_for(first, second, awaited) && !waits_for(second, first, awaited);
    if is_open {
        awaited[second].push(first);
    }
    is_open
}

fn waits_for(later: usize, earlier: usize, awaited: &[Vec<usize>]) -> bool {
    let mut open = vec![later];
    let mut reached = BTreeSet::new();
    while let Some(index) = open.pop() {
        if reached.insert(index) {
            open.extend(&awaited[index]);
        }
    }
    reached.contains(&earlier)
}

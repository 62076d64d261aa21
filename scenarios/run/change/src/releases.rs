//! Groups the objects of a change by release, and decides which tool deploys each.
//!
//! This needs all manifests of both sides, whereas `check` may later apply only a part of them.

use std::collections::{BTreeMap, BTreeSet};

use inputs::render::{Consent, Deployer, Release};
use wavetank_reports::account::{Reason, Subject};

use crate::hooks::is_hook;
use crate::manifest::{is_definition, subject};
use crate::side::Side;
use crate::tools::{infer_deployer, needs_argo};
use crate::value::ReleaseObjects;

/// A release may deploy itself, so a chain of parents or dependencies is followed only so far.
const MAX_DEPTH: usize = 16;

type Members<'a> = BTreeMap<&'a str, BTreeSet<&'a Subject>>;

/// Each release gets its own objects of both sides, and the settings that it has after the change. One that is
/// uninstalled and installed again is listed twice: first as removed, and then as new.
pub(crate) fn group_by_release(base: &Side, new: &Side) -> Vec<ReleaseObjects> {
    let grouping = Grouping::of(base, new);
    let none = BTreeSet::new();

    let mut releases = Vec::new();
    for name in BTreeSet::from_iter(base.releases.keys().chain(new.releases.keys())) {
        let mut before = grouping.old_members.get(name.as_str()).unwrap_or(&none);
        let after = grouping.new_members.get(name.as_str()).unwrap_or(&none);
        let later = new.find_release(name);

        if let Some(earlier) = base.find_release(name)
            && (later.is_none() || grouping.is_replaced(name, MAX_DEPTH))
        {
            let mut earlier = earlier.clone();
            // Nothing waits for its dependencies when it is deleted.
            earlier.depends_on.clear();
            earlier.leaves_orphans &= later.is_none();
            releases.push(ReleaseObjects { is_removed: true, ..grouping.describe(earlier, before, &none) });
            before = &none;
        }
        releases.extend(later.map(|later| grouping.describe(later.clone(), before, after)));
    }
    releases.retain(|listed| !listed.objects.is_empty() || !listed.release.depends_on.is_empty());

    let manifests = base.objects.iter().chain(&new.objects);
    let jobs_for_argo = BTreeSet::from_iter(manifests.clone().filter(|it| needs_argo(it)).map(subject));
    for ReleaseObjects { release, objects, .. } in &mut releases {
        if release.deployer == Deployer::Helm && objects.iter().any(|who| jobs_for_argo.contains(who)) {
            release.deployer = Deployer::ArgoCd;
        }
    }

    let listed = BTreeSet::from_iter(releases.iter().flat_map(|release| &release.objects));
    if let Some(deployer) = infer_deployer(manifests.filter(|it| !listed.contains(&subject(it)))) {
        let mut unnamed = ReleaseObjects::default();
        unnamed.release.deployer = deployer;
        releases.push(unnamed);
    }
    releases
}

/// The line about the objects that move from plain manifests into a chart; `None` if there are none.
pub(crate) fn describe_adoptions(base: &Side, new: &Side) -> Option<String> {
    let is_helm = |name: &String| {
        new.find_release(name).is_some_and(|release| release.deployer == Deployer::Helm && !release.may_be_subchart)
    };
    let owned = base.objects.iter().filter(|old| !is_hook(old) && !is_definition(old)).map(subject);
    let plain = owned.filter(|who| !base.owners.contains_key(who));
    let adopted = Reason::names(plain.filter(|who| new.owners.get(who).is_some_and(|names| names.iter().any(is_helm))));
    (!adopted.is_empty()).then(|| {
        format!(
            "Helm takes over {adopted}; it refuses that unless someone has added the release's labels and annotations"
        )
    })
}

struct Grouping<'a> {
    base: &'a Side,
    new: &'a Side,
    old_members: Members<'a>,
    new_members: Members<'a>,
    /// All objects after the change.
    remaining: BTreeSet<Subject>,
    /// Hooks and definitions, which releases may share although their tool allows only one owner.
    ownerless: BTreeSet<Subject>,
}

impl<'a> Grouping<'a> {
    fn of(base: &'a Side, new: &'a Side) -> Self {
        let ownerless = base.objects.iter().filter(|it| is_hook(it) || is_definition(it));
        Grouping {
            base,
            new,
            old_members: list_members(base),
            new_members: list_members(new),
            remaining: new.objects.iter().map(subject).chain(new.owners.keys().cloned()).collect(),
            ownerless: ownerless.map(subject).collect(),
        }
    }

    fn describe(&self, release: Release, before: &BTreeSet<&Subject>, after: &BTreeSet<&Subject>) -> ReleaseObjects {
        let name = release.name.as_str();
        let mut listed = ReleaseObjects::default();
        for &who in before.union(after) {
            if !before.contains(who) && self.list_old_owners(who).any(|owner| !self.hands_over_by_hand(owner)) {
                listed.gained.insert(who.clone());
            } else if !after.contains(who) && self.remaining.contains(who) {
                // A suspended release prunes nothing now. When it is resumed, the object already has the marks of its
                // new owner.
                let is_left_alone = self.hands_over_by_hand(name) || release.is_suspended;
                // If the files no longer show the release, its objects may still be deployed by a tool that wavetank
                // does not know.
                let is_unknown = !self.new.owners.contains_key(who) && !self.new.releases.contains_key(name);
                if is_left_alone || is_unknown {
                    continue;
                }
                listed.lost.insert(who.clone());
            }
            listed.objects.push(who.clone());
        }

        for who in before.iter().filter(|who| !self.ownerless.contains(who)) {
            listed.sharers.extend(self.list_old_owners(who).filter(|owner| *owner != name).map(str::to_owned));
        }
        listed.is_emptied = after.is_empty() && !self.new.parents.contains(name);
        ReleaseObjects { release, ..listed }
    }

    fn list_old_owners(&self, who: &Subject) -> impl Iterator<Item = &'a str> + use<'a> {
        self.base.owners.get(who).into_iter().flatten().map(String::as_str)
    }

    /// Nothing uninstalls a release whose chart is renamed or gets another tool. A person decides what becomes of it.
    fn hands_over_by_hand(&self, name: &str) -> bool {
        let old = self.base.find_release(name);
        match self.new.find_release(name) {
            Some(later) => later.may_be_subchart,
            None => old.is_none_or(|old| old.deployer == Deployer::Helm || old.is_deleted_by_hand),
        }
    }

    /// Whether a release of both sides is deleted with its objects. Several clusters may have one of this name each.
    fn is_replaced(&self, name: &str, depth: usize) -> bool {
        let Some((old, new)) = self.base.releases.get(name).zip(self.new.releases.get(name)) else { return false };
        let replaces = |old: &Release, new: &Release| old.is_uninstalled_for(new) || self.is_pruned(old, new, depth);
        old.iter().all(|old| new.iter().all(|new| replaces(old, new)))
    }

    /// Whether the parent deletes the object that describes a release, although it or another parent creates it again.
    fn is_pruned(&self, old: &Release, new: &Release, depth: usize) -> bool {
        let Some((giver, taker)) = old.parent.as_deref().zip(new.parent.as_deref()) else { return false };
        if old.leaves_orphans || depth == 0 || self.hands_over_by_hand(giver) {
            return false;
        }
        if !self.new.releases.contains_key(giver) {
            return self.deletes_its_objects(giver, depth - 1);
        }
        self.is_replaced(giver, depth - 1) && self.deletes_its_objects(giver, 0)
            || giver != taker && self.may_prune_first(giver, taker)
    }

    /// Whether a release of the base takes its objects with it. It goes only if its parent prunes it.
    fn deletes_its_objects(&self, name: &str, depth: usize) -> bool {
        let Some(old) = self.base.find_release(name) else { return false };
        let removed_parent = old.parent.as_deref().filter(|it| depth > 0 && !self.new.releases.contains_key(*it));
        !old.leaves_orphans
            && old.delete_option == Consent::Given
            && removed_parent.is_none_or(|parent| self.deletes_its_objects(parent, depth - 1))
    }

    /// Whether a release that stays may prune an object before `taker` has got it.
    fn may_prune_first(&self, giver: &str, taker: &str) -> bool {
        let mut open = vec![giver];
        let mut awaited = BTreeSet::new();
        while let Some(name) = open.pop() {
            let dependencies = self.new.find_release(name).into_iter().flat_map(|release| &release.depends_on);
            open.extend(dependencies.map(String::as_str).filter(|dependency| awaited.insert(*dependency)));
        }
        !awaited.contains(taker)
            && self.new.find_release(giver).is_some_and(|later| !later.skips_pruning && !later.is_suspended)
    }
}

fn list_members(side: &Side) -> Members<'_> {
    let mut members = Members::new();
    for (who, owners) in &side.owners {
        for owner in owners {
            members.entry(owner).or_default().insert(who);
        }
    }
    members
}

//! Which units share a cluster. Two that define one object differently, as overlays do, are different environments.

use std::collections::{BTreeMap, BTreeSet};

use api::json::namespace;
use api::resources::Resource;
use serde_json::Value;

use super::definitions::add_custom_resources;
use super::error::RenderError;
use super::failures;
use super::instructions::list_uninterpreted;
use super::linked_units::list_linked;
use super::neighbours::{Environment, Unchanged};
use super::path_words::{Choice, PathWords};
use super::rendered::{Object, Rendered, Unrendered, or};
use super::shared_objects::{align_refused_copies, describe_kept_copies, list_sharing, merge_copies};
use super::tree::{Tree, digest};

/// Maximum number of environments of one command.
const MAX_ENVIRONMENTS: usize = 10;

/// What is deployed as a whole.
#[derive(Default)]
pub(super) struct Unit {
    /// Its path, as it is shown.
    pub name: String,
    /// Its path within what the user has named, which a base has too.
    pub key: String,
    pub rendered: Rendered,
}

/// An environment, or a unit, before and after a change.
#[derive(Clone, Debug, Default)]
pub struct Compared {
    pub name: String,
    pub before: Rendered,
    pub after: Rendered,
}

pub(super) type Definitions<'a> = BTreeMap<[&'a str; 4], &'a Value>;

/// Without the kinds that many units bring along.
pub(super) fn definitions(rendered: &Rendered) -> Definitions<'_> {
    let counts = |it: &&Object| !it.is_unread && !matches!(it.kind(), "Namespace" | "CustomResourceDefinition");
    rendered.objects.iter().filter(counts).map(|object| (object.identity(), &object.value)).collect()
}

/// Makes a unit of each file or Application where these contradict each other: they are meant for different clusters.
/// All `sides` of a change are split alike, or else a part would be compared with the whole.
pub(super) fn split_contradictory<const N: usize>(sides: [Vec<Unit>; N]) -> [Vec<Unit>; N] {
    let contradictory = sides.iter().flatten().filter(|unit| unit.is_contradictory());
    let names = BTreeSet::from_iter(contradictory.map(|unit| unit.name.clone()));
    let split = |unit: Unit| if names.contains(&unit.name) { unit.split() } else { vec![unit] };
    sides.map(|units| units.into_iter().flat_map(split).collect())
}

impl Unit {
    fn is_contradictory(&self) -> bool {
        let last = definitions(&self.rendered);
        self.rendered.objects.iter().any(|it| last.get(&it.identity()).is_some_and(|last| **last != it.value))
    }

    fn split(mut self) -> Vec<Unit> {
        let mut groups: BTreeMap<String, Vec<Object>> = BTreeMap::new();
        for object in self.rendered.objects.extract_if(.., |object| !object.group.is_empty()) {
            groups.entry(object.group.clone()).or_default().push(object);
        }
        let unit = |(name, objects): (String, _)| {
            let key = format!("{} {}", self.key, name.rsplit('/').next().unwrap_or_default());
            Unit { name, key, rendered: Rendered { notes: self.rendered.notes.clone(), ..Rendered::of(objects) } }
        };
        let mut units: Vec<Unit> = groups.into_iter().map(unit).collect();
        units.push(self);
        units
    }
}

pub(super) fn all(units: Vec<Unit>) -> Vec<(String, Rendered)> {
    let environments = pack(&paired(Vec::new(), units), None, MAX_ENVIRONMENTS);
    environments.into_iter().map(|it| (it.name, it.after)).collect()
}

pub(super) fn first(units: Vec<Unit>) -> Rendered {
    pack(&paired(Vec::new(), units), None, 1).swap_remove(0).after
}

/// The environments that a change touches, with the unchanged units that it concerns. Without a change, the first.
/// `is_whole_cluster` tells that nothing but the units describes the cluster.
pub(super) fn changed(tree: &mut Tree, before: Vec<Unit>, after: Vec<Unit>, is_whole_cluster: bool) -> Vec<Compared> {
    let [before, mut after] = split_contradictory([before, after]);
    add_custom_resources(tree, &Vec::from_iter(before.iter().map(|unit| &unit.rendered)), None, &mut after);
    let mut units = paired(before, after);
    failures::compare(&mut units);
    align_refused_copies(&mut units);
    let (mut same, mut changed): (Vec<_>, Vec<_>) = units.into_iter().partition(|it| it.before.equals(&it.after));
    // An object of Flux or Argo CD may have become invalid, and still deploy the same.
    let custom = Vec::from_iter(same.iter_mut().flat_map(|unit| unit.after.custom.drain(..)));
    let mut others = Vec::new();
    if !changed.is_empty() {
        let linked = &list_linked(&changed, &same) | &list_sharing(&changed, &same);
        let is_near = is_near(&Vec::from_iter(&changed));
        for (place, unit) in std::mem::take(&mut same).into_iter().enumerate() {
            if linked.contains(&place) || is_near(&unit) {
                same.push(unit);
            } else if !unit.after.is_empty() {
                others.push(unit);
            }
        }
    }
    // A budget or a quota on its own matters in each environment that it fits.
    if changed.iter().any(|unit| objects(unit).next().is_some() && !objects(unit).any(Object::has_pods)) {
        changed.append(&mut same);
    }

    // A finding must not be among the environments that are left over.
    changed.sort_by_key(|unit| !unit.after.unrendered.iter().any(Unrendered::is_rejected));
    let unchanged = Unchanged { near: &same, others: is_whole_cluster.then_some(&others), tree };
    let mut environments = pack(&changed, Some(&unchanged), MAX_ENVIRONMENTS);
    environments.iter_mut().for_each(mark_changes);
    let mut first = environments.remove(0);
    first.after.custom.extend(custom);
    environments.retain(|it| !it.before.equals(&it.after));
    environments.insert(0, first);
    environments
}

pub(super) fn objects(unit: &Compared) -> impl Iterator<Item = &Object> {
    unit.before.objects.iter().chain(&unit.after.objects)
}

fn namespaces(unit: &Compared) -> BTreeSet<String> {
    let is_namespaced = |it: &&Object| {
        Resource::of_manifest(api::json::text(&it.value, "/apiVersion"), it.kind()).is_none_or(|it| it.namespaced)
    };
    objects(unit).filter(is_namespaced).map(|object| or(namespace(&object.value), "default").to_owned()).collect()
}

/// Whether a unit may matter to these: it shares a namespace with one, or either has objects for the whole cluster.
fn is_near(units: &[&Compared]) -> impl Fn(&Compared) -> bool + use<> {
    let touched: BTreeSet<String> = units.iter().copied().flat_map(namespaces).collect();
    let is_global = units.iter().copied().any(has_only_global_objects);
    move |unit| is_global || has_only_global_objects(unit) || !namespaces(unit).is_disjoint(&touched)
}

fn has_only_global_objects(unit: &Compared) -> bool {
    objects(unit).next().is_some() && namespaces(unit).is_empty()
}

/// Each unit with its earlier version: the one at its path, or else the one with most of its objects, as after a move.
fn paired(mut before: Vec<Unit>, after: Vec<Unit>) -> Vec<Compared> {
    let mut earlier: Vec<Option<Unit>> = after.iter().map(|_| None).collect();
    let likenesses: [fn(&Unit, &Unit) -> usize; 4] = [
        |a, b| usize::from(a.name == b.name),
        |a, b| if a.key == b.key { overlap(a, b) } else { 0 },
        overlap,
        |a, b| usize::from(a.key == b.key && (is_unbuilt(a) || is_unbuilt(b))),
    ];
    for likeness in likenesses {
        for (unit, earlier) in after.iter().zip(&mut earlier).filter(|(_, earlier)| earlier.is_none()) {
            let scores = before.iter().map(|old| likeness(old, unit)).enumerate().rev();
            let best = scores.filter(|(_, score)| *score > 0).max_by_key(|(_, score)| *score);
            *earlier = best.map(|(at, _)| before.remove(at));
        }
    }

    let kept =
        after.into_iter().zip(earlier).map(|(new, old)| (new.name, old.unwrap_or_default().rendered, new.rendered));
    let deleted = before.into_iter().map(|old| (old.name, old.rendered, Rendered::default()));
    kept.chain(deleted).map(|(name, before, after)| Compared { name, before, after }).collect()
}

fn is_unbuilt(unit: &Unit) -> bool {
    unit.rendered.objects.is_empty() && !unit.rendered.unrendered.is_empty()
}

/// An object that both have counts once, and twice if it is equal.
fn overlap(old: &Unit, new: &Unit) -> usize {
    let known = definitions(&old.rendered);
    new.rendered.objects.iter().filter_map(|it| Some(1 + usize::from(**known.get(&it.identity())? == it.value))).sum()
}

/// Environments until each of `wanted` is in one; at least one. Each gets the further units that fit and matter.
fn pack(wanted: &[Compared], unchanged: Option<&Unchanged<'_>>, maximum: usize) -> Vec<Compared> {
    let all = Vec::from_iter(wanted.iter().chain(unchanged.into_iter().flat_map(Unchanged::list_units)));
    let words = if unchanged.is_some() { PathWords::of_contradictions(&all) } else { PathWords::default() };
    let mut groups = group_units(wanted, &words, maximum);
    // With too many environments, it is better to try each changed unit once than some with all their neighbours.
    if !groups.left_over.is_empty() {
        groups = group_units(wanted, &PathWords::default(), maximum);
    }
    let mut placed: Vec<&Compared> = Vec::new();
    let mut environments = Vec::new();
    let mut placements = Vec::new();
    let mut tried = BTreeSet::new();
    let mut clusters = groups.clusters.into_iter();
    while let Some(mut cluster) = clusters.next() {
        let new = cluster.units.clone();
        let later = clusters.as_slice().iter().flat_map(|cluster| &cluster.units);
        let waiting = Vec::from_iter(later.chain(&groups.left_over));
        let environment = Environment::of(&new, &words);
        let is_near = is_near(&new);
        let (near, far): (Vec<&Compared>, Vec<&Compared>) = placed.iter().partition(|unit| is_near(unit));
        for unit in near.into_iter().filter(|unit| environment.admits(unit)) {
            cluster.add(unit);
        }
        placements.extend(unchanged.map(|unchanged| environment.add_unchanged(&mut cluster, unchanged, far, &all)));
        tried.extend(cluster.units.iter().map(|unit| unit.name.as_str()));

        // It is named after a unit that sets it apart.
        let has_rival = |unit: &&&Compared| {
            let mut alone = Members::default();
            alone.add(unit) && waiting.iter().any(|other| !alone.fits(other))
        };
        let name = new.iter().find(has_rival).or(cluster.units.first()).map(|unit| unit.name.clone());
        let mut joined = cluster.joined(name.unwrap_or_default());
        joined.after.notes.extend(describe_kept_copies(&cluster.units));
        environments.push(joined);
        placed.extend(new);
    }
    for (placement, environment) in placements.into_iter().zip(&mut environments) {
        placement.add_notes(environment, &tried);
    }

    let why = RenderError::Unsupported(
        "it defines the same objects as another environment; pass only its path to check it".to_owned(),
    );
    let left_over = groups
        .left_over
        .iter()
        .map(|it| Unrendered::new(format!("Environment {}", it.name), (&it.name).into(), &why, digest([&it.name])));
    environments[0].after.unrendered.extend(left_over);
    environments
}

struct Groups<'a> {
    /// At least one.
    clusters: Vec<Members<'a>>,
    left_over: Vec<&'a Compared>,
}

/// Puts the units that fit each other into one cluster. But `db/dev` and `db/prod` may be equal and still have
/// different neighbours, so `words` can keep them apart.
fn group_units<'a>(units: &'a [Compared], words: &PathWords<'_>, maximum: usize) -> Groups<'a> {
    let mut groups = Groups { clusters: Vec::new(), left_over: units.iter().collect() };
    while groups.clusters.is_empty() || !groups.left_over.is_empty() && groups.clusters.len() < maximum {
        let mut cluster = Members::default();
        let mut choice = Choice::new(words, &[]);
        for unit in std::mem::take(&mut groups.left_over) {
            if choice.admits(unit) && cluster.add(unit) {
                choice.extend(unit);
            } else {
                groups.left_over.push(unit);
            }
        }
        groups.clusters.push(cluster);
    }
    groups
}

#[derive(Default)]
pub(super) struct Members<'a> {
    pub units: Vec<&'a Compared>,
    before: Definitions<'a>,
    after: Definitions<'a>,
}

impl<'a> Members<'a> {
    pub fn fits(&self, unit: &Compared) -> bool {
        [(&self.before, &unit.before), (&self.after, &unit.after)].into_iter().all(|(known, side)| {
            definitions(side).iter().all(|(identity, value)| known.get(identity).is_none_or(|known| known == value))
        })
    }

    /// False if it contradicts a member.
    pub fn add(&mut self, unit: &'a Compared) -> bool {
        let fits = self.fits(unit);
        if fits {
            self.before.extend(definitions(&unit.before));
            self.after.extend(definitions(&unit.after));
            self.units.push(unit);
        }
        fits
    }

    fn joined(&self, name: String) -> Compared {
        let mut all = Compared { name, ..Compared::default() };
        for unit in &self.units {
            all.before.append(unit.before.clone());
            all.after.append(unit.after.clone());
        }

        merge_copies(&mut all.before.objects);
        merge_copies(&mut all.after.objects);
        all
    }
}

/// Finds out which of the things that are not rendered belong to the change.
fn mark_changes(Compared { before, after, .. }: &mut Compared) {
    for missing in &mut after.unrendered {
        missing.is_changed = missing.is_rejected() || !before.unrendered.iter().any(|old| old.input == missing.input);
    }
    for new in &after.unused {
        let mut old = before.unused.iter().filter(|old| old.what == new.what).peekable();
        if old.peek().is_some() && old.all(|old| old.input != new.input) {
            after.unrendered.push(new.clone());
        }
    }

    let uninterpreted = list_uninterpreted(before, after);
    after.unrendered.extend(uninterpreted);

    let known = definitions(before);
    let has_new_workloads = after.objects.iter().any(|it| it.has_pods() && !known.contains_key(&it.identity()));
    for old in &mut before.unrendered {
        old.is_changed = false;
        if after.unrendered.iter().any(|new| new.input == old.input || new.what == old.what && new.may_have_pods) {
            continue;
        }
        // The base may have had these workloads, and then their weak points must not pass as those of new ones.
        // A base that the real tool rejects has deployed none.
        if has_new_workloads && old.may_have_pods && !old.cause.is_of_files() {
            let why = format!("for the base, {}", old.why);
            after.unrendered.push(Unrendered { why, is_changed: true, may_have_pods: false, ..old.clone() });
        } else {
            after.note(format!("before the change, {old}"));
        }
    }
}

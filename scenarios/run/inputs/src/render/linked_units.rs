//! The unchanged units that a change concerns through a reference, although they are in other namespaces.

use std::collections::{BTreeMap, BTreeSet};

use references::{Manifest, ObjectId};

use super::environments::Compared;
use super::rendered::Rendered;

/// The places in `same` of the units that define what a changed object names, or that name a changed object. An object
/// that several units define may belong to another cluster, and links nothing.
pub(super) fn list_linked(changed: &[Compared], same: &[Compared]) -> BTreeSet<usize> {
    let mut providers = BTreeMap::<ObjectId<'_>, BTreeSet<usize>>::new();
    for (place, unit) in same.iter().chain(changed).enumerate() {
        for id in list_manifests(&unit.before).chain(list_manifests(&unit.after)).flat_map(list_ids) {
            providers.entry(id).or_default().insert(place);
        }
    }
    providers.retain(|_, units| units.len() == 1);

    let mut linked = BTreeSet::new();
    let mut edited = BTreeSet::new();
    for manifest in changed.iter().flat_map(list_edited) {
        edited.extend(list_ids(manifest).filter(|id| providers.contains_key(id)));
        for need in manifest.list_needs() {
            linked.extend(providers.get(&need.target).into_iter().flatten());
        }
    }
    for (place, unit) in same.iter().enumerate() {
        if list_manifests(&unit.after).flat_map(Manifest::list_needs).any(|need| edited.contains(&need.target)) {
            linked.insert(place);
        }
    }
    linked.retain(|place| *place < same.len());
    linked
}

fn list_manifests(side: &Rendered) -> impl Iterator<Item = Manifest<'_>> {
    side.objects.iter().map(|object| Manifest(&object.value))
}

/// A manifest does not show whether its custom kind has a namespace.
fn list_ids(manifest: Manifest<'_>) -> impl Iterator<Item = ObjectId<'_>> {
    let id = manifest.id();
    [id].into_iter().chain(manifest.is_custom().then_some(ObjectId { namespace: "", ..id }))
}

/// Both versions of each object that differs.
fn list_edited(unit: &Compared) -> Vec<Manifest<'_>> {
    let mut edited = Vec::new();
    for (own, other) in [(&unit.before, &unit.after), (&unit.after, &unit.before)] {
        let others = BTreeMap::from_iter(list_manifests(other).map(|manifest| (manifest.id(), manifest.0)));
        edited.extend(list_manifests(own).filter(|manifest| others.get(&manifest.id()) != Some(&manifest.0)));
    }
    edited
}

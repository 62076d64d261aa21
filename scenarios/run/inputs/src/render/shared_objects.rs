//! The objects that several releases have. A cluster gets each once, and the package `change` decides from whom.

use std::collections::{BTreeMap, BTreeSet};

use import::derive::listed;
use references::Manifest;

use super::environments::{Compared, definitions};
use super::release::Deployer;
use super::rendered::{Object, Rendered};

/// Keeps the last object of each name, which notes the releases of the others.
pub(super) fn merge_copies(objects: &mut Vec<Object>) {
    let mut places = BTreeMap::<_, usize>::new();
    for object in std::mem::take(objects).into_iter().rev() {
        let place = *places.entry(object.identity().map(str::to_owned)).or_insert(objects.len());
        let Some(kept) = objects.get_mut(place) else {
            objects.push(object);
            continue;
        };
        for release in object.origin.list_releases() {
            if kept.origin.list_releases().all(|known| known != release) {
                kept.origin.other_releases.push(release.clone());
            }
        }
    }
    objects.reverse();
}

/// If a change gives a chart an object that another chart has with other content, the charts must not count as two
/// environments. So give the new copy the content of the owner's. Helm refuses the copy whatever its content is.
pub(super) fn align_refused_copies(units: &mut [Compared]) {
    let earlier = Vec::from_iter(units.iter().map(|unit| list_names(&unit.before)));
    let mut owners = BTreeMap::new();
    for (place, unit) in units.iter().enumerate() {
        for object in list_owned(&unit.after).filter(|object| earlier[place].contains(&object.identity())) {
            owners.insert(object.identity(), (place, object));
        }
    }

    let mut copies = Vec::new();
    for (place, unit) in units.iter().enumerate().filter(|(place, _)| !earlier[*place].is_empty()) {
        for (index, object) in unit.after.objects.iter().enumerate().filter(|(_, object)| is_owned_by_helm(object)) {
            if let Some((other, owner)) = owners.get(&object.identity())
                && owner.origin.release.name != object.origin.release.name
                && earlier[place].is_disjoint(&earlier[*other])
            {
                copies.push((place, index, owner.value.clone()));
            }
        }
    }

    // A new chart may well be meant for another cluster.
    let mut doubts = Vec::new();
    for (place, unit) in units.iter().enumerate().filter(|(place, _)| earlier[*place].is_empty()) {
        let find_clash = |object: &Object| {
            let (_, owner) = owners.get(&object.identity())?;
            let is_other = owner.origin.release.name != object.origin.release.name && owner.value != object.value;
            is_other.then(|| describe_clash(object, owner))
        };
        doubts.extend(list_owned(&unit.after).find_map(find_clash).map(|note| (place, note)));
    }

    for (place, index, value) in copies {
        units[place].after.objects[index].value = value;
    }
    for (place, note) in doubts {
        units[place].after.notes.push(note);
    }
}

fn describe_clash(object: &Object, owner: &Object) -> String {
    format!(
        "{} is assumed to be installed apart from {}, which has {} too; in the same place, Helm would refuse it",
        object.origin.release.name,
        owner.origin.release.name,
        object.title()
    )
}

/// Says that a removed object stays because another unit has it too. That unit may be meant for another cluster. For
/// the objects of a release, its tool decides.
pub(super) fn describe_kept_copies(units: &[&Compared]) -> Option<String> {
    let mut removed = BTreeSet::new();
    for unit in units {
        let kept = definitions(&unit.after);
        removed.extend(definitions(&unit.before).into_keys().filter(|identity| !kept.contains_key(identity)));
    }
    if removed.is_empty() {
        return None;
    }

    let mut copies = Vec::new();
    for unit in units {
        let earlier = definitions(&unit.before);
        for object in unit.after.objects.iter().filter(|object| object.origin.release.name.is_empty()) {
            if removed.contains(&object.identity()) && earlier.contains_key(&object.identity()) {
                copies.push(format!("{} in {}", object.title(), unit.name));
            }
        }
    }
    Some(format!(
        "what the change removes is assumed to stay, because another folder has it too: {}; if that is for another \
         cluster, pass only the folders of this one",
        listed(copies)?
    ))
}

/// The places in `same` of the charts that own an object which a changed chart has too, as a ClusterRole may be.
pub(super) fn list_sharing(changed: &[Compared], same: &[Compared]) -> BTreeSet<usize> {
    let wanted = BTreeSet::from_iter(changed.iter().flat_map(|unit| list_names(&unit.after)));
    let shares = |place: &usize| list_owned(&same[*place].after).any(|object| wanted.contains(&object.identity()));
    (0..same.len()).filter(shares).collect()
}

fn list_names(side: &Rendered) -> BTreeSet<[&str; 4]> {
    list_owned(side).map(Object::identity).collect()
}

fn list_owned(side: &Rendered) -> impl Iterator<Item = &Object> {
    side.objects.iter().filter(|object| is_owned_by_helm(object))
}

/// Helm marks neither hooks nor the definitions in `crds/` as its own.
fn is_owned_by_helm(object: &Object) -> bool {
    let release = &object.origin.release;
    let is_marked =
        object.kind() != "CustomResourceDefinition" && !Manifest(&object.value).annotation("helm.sh/hook").is_set();
    release.deployer == Deployer::Helm && !release.name.is_empty() && !release.may_be_subchart && is_marked
}

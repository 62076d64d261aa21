//! The place of a new volume: the zone or the node that it never leaves.
//!
//! Models: kubernetes-csi/external-provisioner pkg/controller/topology.go (GenerateAccessibilityRequirements,
//! getPVCNameHashAndIndexOffset).

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::VolumeNodeAffinity;
use k8s_openapi::api::storage::v1::StorageClass;
use serde_json::json;

use crate::caches::Caches;
use objects::Key;
use objects::drivers::{Reach, find_reach, list_place_labels};
use objects::labels::Labels;
use objects::volume::{Claim, SELECTED_NODE};
use protocol::setup::Setup;

/// `None` if every node reaches the volume, or the nodes have no label for their places.
pub(super) fn choose_place(
    claim: &Claim,
    class: &StorageClass,
    setup: &Setup,
    caches: &Caches,
) -> Option<VolumeNodeAffinity> {
    let reach = find_reach(class, &setup.storage_drivers).filter(|reach| *reach != Reach::Anywhere)?;
    let selected = claim.meta.annotation(SELECTED_NODE).and_then(|name| caches.nodes().get(&Key::new("", name)));
    let allowed = caches.nodes().iter().map(|node| &*node.meta().labels).filter(|labels| is_allowed(class, labels));
    let allowed = Vec::from_iter(allowed);

    let example = selected.map(|node| &*node.meta().labels).or(allowed.first().copied())?;
    let key = list_place_labels(&class.provisioner, reach).into_iter().find(|key| example.contains_key(*key))?;
    let places = Vec::from_iter(BTreeSet::from_iter(allowed.iter().chain([&example]).filter_map(|it| it.get(key))));
    let first = match selected {
        Some(_) => places.iter().position(|place| Some(*place) == example.get(key))?,
        None => (draw_by_name(&claim.meta.name, setup.seed.0) % places.len() as u64) as usize,
    };

    let count = if reach == Reach::TwoZones { places.len().min(2) } else { 1 };
    let values = Vec::from_iter(places.iter().cycle().skip(first).take(count).map(|place| &***place));
    let here = json!({"key": key, "operator": "In", "values": values});
    serde_json::from_value(json!({"required": {"nodeSelectorTerms": [{"matchExpressions": [here]}]}})).ok()
}

fn is_allowed(class: &StorageClass, labels: &Labels) -> bool {
    let terms = class.allowed_topologies.as_deref().unwrap_or(&[]);
    terms.is_empty()
        || terms.iter().any(|term| {
            let mut rules = term.match_label_expressions.iter().flatten();
            rules.all(|rule| labels.get(&*rule.key).is_some_and(|own| rule.values.iter().any(|value| **value == **own)))
        })
}

/// The claims of a StatefulSet go to the zones in turn, and all claims of one pod to the same: `data-db-2` counts as
/// the hash of `db`, plus 2. Real zones have other names, so each seed has its own hash.
fn draw_by_name(name: &str, seed: u64) -> u64 {
    let numbered = name.rsplit_once('-').and_then(|(rest, ordinal)| Some((rest, ordinal.parse::<u32>().ok()?)));
    let (text, ordinal) =
        numbered.map_or((name, 0), |(rest, ordinal)| (rest.rsplit('-').next().unwrap_or(rest), ordinal));
    u64::from(kernel::hash_words(&[seed, kernel::hash_bytes(text.as_bytes())]) as u32) + u64::from(ordinal)
}

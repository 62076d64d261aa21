//! Follows the classes, slices and claims of a cluster, to tell how many cards of each class exist and are in use.

use std::collections::BTreeSet;
use std::sync::Arc;

use k8s_openapi::api::resource::v1::{ResourceClaim, ResourceClaimSpec, ResourceClaimTemplate};
use scheduler::devices::{CardsByClass, Devices};
use wavetank_engine::kernel::maps::Lookup;
use wavetank_engine::objects::{Key, Kind, Name, Object, PodSpec};

use super::resources::Ledger;
use crate::duration::Nanos;

/// The kinds that [`DeviceBook::set_object`] takes, each before the kinds that refer to it.
pub(crate) const DEVICE_KINDS: [Kind; 4] =
    [Kind::DEVICE_CLASS, Kind::RESOURCE_SLICE, Kind::ResourceClaimTemplate, Kind::ResourceClaim];

/// Classes, each with the number of devices that a request asks for.
pub(super) type Wishes = Vec<(Name, u64)>;

#[derive(Clone, Debug, Default)]
pub(super) struct DeviceBook {
    /// The scheduler's view of devices, filled only with classes and slices.
    devices: Devices,
    classes_and_slices: BTreeSet<(Kind, Key)>,
    templates: Lookup<Key, Wishes>,
    claims: Lookup<Key, Claim>,
}

#[derive(Clone, Debug)]
struct Claim {
    object: Arc<Object>,
    taken: CardsByClass,
}

/// A request with alternatives asks for the first of them.
fn list_wishes(spec: &ResourceClaimSpec) -> Wishes {
    let mut wishes = Wishes::new();
    for request in spec.devices.iter().flat_map(|devices| devices.requests.iter().flatten()) {
        let exact = request.exactly.iter().map(|it| (&it.device_class_name, it.count));
        let alternatives = request.first_available.iter().flatten().map(|it| (&it.device_class_name, it.count));
        let first = exact.chain(alternatives).next();
        wishes.extend(first.map(|(class, count)| (class.as_str().into(), count.unwrap_or(1).unsigned_abs())));
    }
    wishes
}

fn add_cards(at: Nanos, cards: &CardsByClass, (offered, taken): (i128, i128), ledger: &mut Ledger) {
    for (class, amount) in cards {
        let place = ledger.find_place(class);
        ledger.add_amounts(at, place, offered * i128::from(*amount), taken * i128::from(*amount));
    }
}

impl DeviceBook {
    pub fn list_objects(&self) -> Vec<(Kind, Key)> {
        let mut all = Vec::from_iter(self.classes_and_slices.iter().cloned());
        all.extend(self.templates.keys().map(|key| (Kind::ResourceClaimTemplate, key.clone())));
        all.extend(self.claims.keys().map(|key| (Kind::ResourceClaim, key.clone())));
        all
    }

    /// `None` removes the object.
    pub fn set_object(&mut self, at: Nanos, kind: Kind, key: &Key, object: Option<&Arc<Object>>, ledger: &mut Ledger) {
        match kind {
            Kind::ResourceClaim => return self.set_claim(at, key, object, ledger),
            Kind::ResourceClaimTemplate => {
                let template = object.and_then(|object| object.as_resource::<ResourceClaimTemplate>());
                return self.set_template(key, template.map(|template| &template.api.spec.spec));
            }
            Kind::DEVICE_CLASS => self.set_class(at, &key.name, object, ledger),
            _ => add_cards(at, &self.devices.replace_slice(&key.name, object.map(Arc::as_ref)), (1, 0), ledger),
        }

        if object.is_some() {
            self.classes_and_slices.insert((kind, key.clone()));
        } else {
            self.classes_and_slices.remove(&(kind, key.clone()));
        }
    }

    pub fn set_template(&mut self, key: &Key, spec: Option<&ResourceClaimSpec>) {
        match spec {
            Some(spec) => self.templates.insert(key.clone(), list_wishes(spec)),
            None => self.templates.swap_remove(key),
        };
    }

    /// What a pod asks for through its claims, and through extended resources that a class serves.
    pub fn list_wishes_of_pod(&self, namespace: &Name, spec: &PodSpec) -> Wishes {
        let to_key = |name: &String| Key { namespace: namespace.clone(), name: name.as_str().into() };
        let mut wishes = Wishes::new();
        for entry in spec.api.resource_claims.iter().flatten() {
            let template =
                entry.resource_claim_template_name.as_ref().and_then(|name| self.templates.get(&to_key(name)));
            wishes.extend(template.into_iter().flatten().cloned());
            let claim = entry.resource_claim_name.as_ref().and_then(|name| self.claims.get(&to_key(name)));
            if let Some(claim) = claim.and_then(|claim| claim.object.as_resource::<ResourceClaim>()) {
                wishes.extend(list_wishes(&claim.api.spec));
            }
        }
        for (resource, amount) in spec.terms.requests.effective.scalars.iter() {
            wishes
                .extend(self.devices.find_serving_class(resource).map(|class| (class.clone(), amount.unsigned_abs())));
        }
        wishes
    }

    fn set_class(&mut self, at: Nanos, name: &Name, object: Option<&Arc<Object>>, ledger: &mut Ledger) {
        add_cards(at, &self.devices.count_cards(), (-1, 0), ledger);
        self.devices.set_class(name, object.map(Arc::as_ref));
        add_cards(at, &self.devices.count_cards(), (1, 0), ledger);

        for claim in Vec::from_iter(self.claims.values().map(|claim| claim.object.clone())) {
            self.set_claim(at, &claim.key(), Some(&claim), ledger);
        }
    }

    fn set_claim(&mut self, at: Nanos, key: &Key, object: Option<&Arc<Object>>, ledger: &mut Ledger) {
        if let Some(old) = self.claims.swap_remove(key) {
            add_cards(at, &old.taken, (0, -1), ledger);
        }

        let Some(object) = object else { return };
        let allocation = object.as_resource::<ResourceClaim>().and_then(objects::devices::find_allocation);
        let taken = allocation.map_or_else(CardsByClass::new, |allocation| self.devices.weigh_allocation(allocation));
        add_cards(at, &taken, (0, 1), ledger);
        self.claims.insert(key.clone(), Claim { object: object.clone(), taken });
    }
}

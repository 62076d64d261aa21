//! The constraints of a claim: its devices have the same value of an attribute, or different values.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/dynamic-resource-allocation/structured/internal/incubating
//! (allocator_incubating.go: matchAttributeConstraint; constraint.go).

use k8s_openapi::api::resource::v1 as api;
use objects::devices::DeviceClaim;

use super::pools::Device;
use super::wishes::Wish;

#[derive(Clone)]
pub(super) struct Constraint<'a> {
    pub attribute: &'a str,
    pub is_distinct: bool,
    /// Empty for all requests.
    requests: &'a [String],
    /// The values so far, each with the name of its request. As upstream, `distinctAttribute` keeps only the last value
    /// of a request.
    seen: Vec<(&'a str, &'a api::DeviceAttribute)>,
}

impl<'a> Constraint<'a> {
    pub fn list(claim: &'a DeviceClaim) -> Vec<Self> {
        let all = claim.api.spec.devices.iter().flat_map(|devices| devices.constraints.iter().flatten());
        let read = |constraint: &'a api::DeviceConstraint| Constraint {
            attribute: constraint.match_attribute.as_deref().or(constraint.distinct_attribute.as_deref()).unwrap_or(""),
            is_distinct: constraint.match_attribute.is_none(),
            requests: constraint.requests.as_deref().unwrap_or(&[]),
            seen: Vec::new(),
        };
        all.map(read).collect()
    }

    fn applies(&self, wish: &Wish<'_>, device: &Device) -> bool {
        let is_named = |name: &String| name == wish.request || *name == wish.name;
        device.assumed_class.is_none() && (self.requests.is_empty() || self.requests.iter().any(is_named))
    }

    fn find_value(&self, device: &'a Device) -> Option<&'a api::DeviceAttribute> {
        let attributes = device.api.attributes.as_ref()?;
        let without_domain = || attributes.get(self.attribute.strip_prefix(&*device.id.driver)?.strip_prefix('/')?);
        attributes.get(self.attribute).or_else(without_domain)
    }

    /// Returns whether the device meets the constraint, and was added.
    pub fn add(&mut self, wish: &Wish<'a>, device: &'a Device) -> bool {
        if !self.applies(wish, device) {
            return true;
        }
        let Some(value) = self.find_value(device) else { return false };
        if self.seen.iter().any(|(_, other)| (*other == value) == self.is_distinct) {
            return false;
        }
        if self.is_distinct {
            self.seen.retain(|(request, _)| *request != wish.request);
        }
        self.seen.push((wish.request, value));
        true
    }

    /// Takes back the last `add`.
    pub fn remove(&mut self, wish: &Wish<'_>, device: &Device) {
        if self.applies(wish, device) && self.seen.last().is_some_and(|(request, _)| *request == wish.request) {
            self.seen.pop();
        }
    }
}

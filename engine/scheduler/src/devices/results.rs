//! Turns the devices that a search has chosen into the `allocation` of a claim.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/dynamic-resource-allocation/structured/internal/incubating
//! (allocator_incubating.go: Allocate, createNodeSelector).

use k8s_openapi::api::core::v1::{NodeSelector, NodeSelectorRequirement, NodeSelectorTerm};
use k8s_openapi::api::resource::v1 as api;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use kernel::hash_words;
use objects::Uid;
use objects::devices::DeviceClaim;

use super::allocator::{Alternative, Offer, Pick, Problem};

/// The allocation of the claim at this place.
pub(super) fn write_allocation(
    problem: &Problem<'_>,
    picks: &[Pick<'_>],
    claim: usize,
    node: &str,
) -> api::AllocationResult {
    let picks = Vec::from_iter(picks.iter().filter(|pick| problem.alternatives[pick.alternative].claim == claim));
    let claim = problem.claims[claim];
    let mut results = Vec::new();
    for (number, pick) in picks.iter().enumerate() {
        let wish = &problem.alternatives[pick.alternative].wish;
        let device = problem.offers[pick.offer].device;
        let consumed = pick.consumed.iter().map(|(name, amount)| ((*name).to_owned(), Quantity(amount.canonical())));
        results.push(api::DeviceRequestAllocationResult {
            request: wish.name.clone(),
            driver: device.id.driver.to_string(),
            pool: device.id.pool.to_string(),
            device: device.id.device.to_string(),
            admin_access: wish.is_admin.then_some(true),
            tolerations: wish.tolerations.cloned(),
            share_id: device.is_shareable().then(|| make_share_id(claim, number)),
            consumed_capacity: (!pick.consumed.is_empty()).then(|| consumed.collect()),
            binding_conditions: device.api.binding_conditions.clone(),
            binding_failure_conditions: device.api.binding_failure_conditions.clone(),
        });
    }

    let mut chosen = Vec::from_iter(picks.iter().map(|pick| pick.alternative));
    chosen.dedup();
    let config = list_configuration(claim, &Vec::from_iter(chosen.iter().map(|it| &problem.alternatives[*it])));
    let devices =
        api::DeviceAllocationResult { config: Some(config).filter(|it| !it.is_empty()), results: Some(results) };
    let node_selector = select_nodes(picks.iter().map(|pick| problem.offers[pick.offer]), node);
    api::AllocationResult { allocation_timestamp: None, devices: Some(devices), node_selector }
}

/// Upstream draws the ID at random. Here it is a hash, so that runs repeat.
fn make_share_id(claim: &DeviceClaim, number: usize) -> String {
    let half = |part: u64| {
        u128::from(hash_words(&[claim.meta.uid.0 as u64, claim.meta.resource_version, number as u64, part]))
    };
    Uid::random(half(0) << 64 | half(1)).to_string()
}

/// The configuration of each class, once, followed by the configuration of the claim.
fn list_configuration(claim: &DeviceClaim, chosen: &[&Alternative<'_>]) -> Vec<api::DeviceAllocationConfiguration> {
    let mut all = Vec::new();
    for (place, alternative) in chosen.iter().enumerate() {
        let has_class = |other: &&&Alternative<'_>| other.class.name == alternative.class.name;
        if chosen[..place].iter().any(|earlier| has_class(&earlier)) {
            continue;
        }
        for config in alternative.class.spec.config.iter().flatten() {
            let requests = Some(chosen.iter().filter(has_class).map(|it| it.wish.name.clone()).collect());
            let source = "FromClass".to_owned();
            all.push(api::DeviceAllocationConfiguration { source, requests, opaque: config.opaque.clone() });
        }
    }

    for config in claim.api.spec.devices.iter().flat_map(|devices| devices.config.iter().flatten()) {
        let names = config.requests.as_deref().unwrap_or(&[]);
        let is_named =
            |it: &&&Alternative<'_>| names.iter().any(|name| name == it.wish.request || *name == it.wish.name);
        // Upstream repeats a configuration for each request that the configuration names.
        let times = if names.is_empty() { 1 } else { chosen.iter().filter(is_named).count() };
        let entry = api::DeviceAllocationConfiguration {
            source: "FromClaim".to_owned(),
            requests: config.requests.clone(),
            opaque: config.opaque.clone(),
        };
        all.extend(std::iter::repeat_n(entry, times));
    }
    all
}

/// The nodes that reach all these devices; `None` if every node does.
fn select_nodes<'a>(offers: impl Iterator<Item = Offer<'a>>, node: &str) -> Option<NodeSelector> {
    let mut common = NodeSelectorTerm::default();
    for Offer { slice, device, .. } in offers {
        let (name, selector) = slice.locate(device);
        if name.is_some() || device.api.binds_to_node == Some(true) {
            let key = "metadata.name".to_owned();
            let is_node =
                NodeSelectorRequirement { key, operator: "In".to_owned(), values: Some(vec![node.to_owned()]) };
            common = NodeSelectorTerm { match_fields: Some(vec![is_node]), match_expressions: None };
            break;
        }
        for term in selector.iter().flat_map(|selector| &selector.node_selector_terms) {
            add_requirements(&mut common.match_fields, term.match_fields.as_deref());
            add_requirements(&mut common.match_expressions, term.match_expressions.as_deref());
        }
    }
    (common != NodeSelectorTerm::default()).then(|| NodeSelector { node_selector_terms: vec![common] })
}

fn add_requirements(all: &mut Option<Vec<NodeSelectorRequirement>>, more: Option<&[NodeSelectorRequirement]>) {
    for requirement in more.into_iter().flatten() {
        let all = all.get_or_insert_default();
        if !all.contains(requirement) {
            all.push(requirement.clone());
        }
    }
}

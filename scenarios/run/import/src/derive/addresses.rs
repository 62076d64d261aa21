//! Services that ask for the same cluster IP. A derived cluster has another range of addresses, and so ignores fixed
//! ones: its API server cannot refuse the second Service.

use std::collections::{BTreeMap, BTreeSet};

use references::{Manifest, ObjectName};
use serde_json::Value;

#[derive(Clone, Debug)]
pub struct TakenAddress {
    pub service: ObjectName,
    pub address: String,
    pub holder: ObjectName,
}

/// The Services of a change that newly ask for an address which another Service keeps. All manifests are as written.
pub(super) fn list_taken_addresses(installed: &[Value], base: &[Value], change: &[Value]) -> Vec<TakenAddress> {
    let removable = BTreeSet::from_iter(base.iter().map(|old| Manifest(old).id()));
    let kept = BTreeSet::from_iter(change.iter().map(|new| Manifest(new).id()));
    let mut holders = BTreeMap::new();
    let mut earlier = BTreeSet::new();
    for (address, service) in list_fixed_addresses(installed) {
        earlier.insert((address, service.id()));
        if kept.contains(&service.id()) || !removable.contains(&service.id()) {
            holders.entry(address).or_insert(service.id());
        }
    }

    let mut taken = Vec::new();
    for (address, service) in list_fixed_addresses(change) {
        let holder = *holders.entry(address).or_insert(service.id());
        if holder != service.id() && !earlier.contains(&(address, service.id())) {
            let address = address.to_owned();
            taken.push(TakenAddress { service: service.id().to_name(), address, holder: holder.to_name() });
        }
    }
    taken
}

fn list_fixed_addresses(manifests: &[Value]) -> Vec<(&str, Manifest<'_>)> {
    let mut all = Vec::new();
    for service in manifests.iter().map(Manifest).filter(|it| it.kind() == "Service" && !it.is_custom()) {
        let first_listed = service.get("spec.clusterIPs").items().next().map_or("", |address| address.text());
        let address = service.get("spec.clusterIP").text_or(first_listed);
        // `None` is no address, and neither is a variable that was not filled in.
        if address.parse::<std::net::IpAddr>().is_ok() {
            all.push((address, service));
        }
    }
    all
}

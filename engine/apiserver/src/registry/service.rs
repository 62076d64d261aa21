//! Services: allocates cluster IPs and node ports.
//!
//! Models: kubernetes v1.36.2 pkg/registry/core/service/storage/{alloc,storage}.go, service/ipallocator/ipallocator.go,
//! service/portallocator/{allocator.go}, pkg/registry/core/service/strategy.go (patchAllocatedValues). A random free
//! address is taken from the upper, dynamic band of the range; the lower band is for addresses that clients choose,
//! until the upper one is full.
//! Left out, with the assumption `field`: IPv6.
//! Left out, in the limits as "the bitmap of node ports": that key in etcd; the used ports are those of the existing
//! Services.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;

use k8s_openapi::api::core::v1::{Service, ServiceSpec};
use k8s_openapi::api::networking::v1::{IPAddress, IPAddressSpec, ParentReference};
use serde_json::json;

use super::{Context, internal, manifest};
use crate::cache::WatchCache;
use kernel::Rng;
use manifests::validation::{self, ErrorType, FieldError};
use objects::{Key, Kind, Labels, Object, ObjectMeta, Resource};
use protocol::request::{ListOptions, Verb};
use protocol::setup::ServiceNetwork;
use protocol::status::Status;

/// Largest size of the lower band, for addresses that clients choose; Kubernetes: calculateRangeOffset.
const STATIC_ADDRESSES: u32 = 256;

/// Allocates the missing addresses and ports of a Service that will be stored.
pub(super) fn allocate(
    context: &mut Context<'_>,
    service: &mut Resource<Service>,
    old: Option<&ServiceSpec>,
) -> Result<(), Status> {
    let name = service.meta.name.clone();
    let key = service.meta.key();
    let mut spec = service.api.spec.clone().unwrap_or_default();
    let type_ = spec.type_.get_or_insert_with(|| "ClusterIP".to_owned()).clone();
    if type_ == "ExternalName" {
        (spec.cluster_ip, spec.cluster_ips, spec.ip_families, spec.ip_family_policy) = (None, None, None, None);
    } else {
        families(&name, &mut spec, old)?;
        address(context, &key, &mut spec)?;
    }
    if matches!(type_.as_str(), "NodePort" | "LoadBalancer") {
        node_ports(context, &key, &mut spec)?;
    }
    if service.api.spec.as_ref() != Some(&spec) {
        Arc::make_mut(&mut service.api).spec = Some(spec);
    }
    Ok(())
}

/// Sets and checks the IP families. Kubernetes: initIPFamilyFields.
fn families(name: &str, spec: &mut ServiceSpec, old: Option<&ServiceSpec>) -> Result<(), Status> {
    let keeps_families = old.is_some_and(|old| old.ip_families == spec.ip_families);
    let prefers_both = |spec: &ServiceSpec| spec.ip_family_policy.as_deref() == Some("PreferDualStack");
    let is_same = |old: &ServiceSpec| old.type_ == spec.type_ && old.cluster_ips == spec.cluster_ips;
    if keeps_families && prefers_both(spec) && old.is_some_and(|old| prefers_both(old) && is_same(old)) {
        return Ok(());
    }

    let selects = spec.selector.as_ref().is_some_and(|labels| !labels.is_empty());
    let anywhere = spec.cluster_ip.as_deref() == Some("None") && !selects;
    let default = if anywhere { "RequireDualStack" } else { "SingleStack" };
    let inherited = old.and_then(|old| old.ip_family_policy.as_deref()).unwrap_or(default);
    let is_single = spec.ip_family_policy.get_or_insert_with(|| inherited.to_owned()) == "SingleStack";
    if is_single && keeps_families {
        spec.ip_families.get_or_insert_default().truncate(1);
    }
    manifest::refuse(Kind::Service, name, &check_policy(spec, old))?;
    if !anywhere {
        manifest::refuse(Kind::Service, name, &check_configured(spec))?;
    }

    let families = spec.ip_families.get_or_insert_default();
    if families.is_empty() {
        families.push("IPv4".to_owned());
    }
    if anywhere && !is_single && families.len() == 1 {
        families.push(if families[0] == "IPv4" { "IPv6" } else { "IPv4" }.to_owned());
    }
    Ok(())
}

/// Whether the addresses and families fit the policy.
fn check_policy(spec: &ServiceSpec, old: Option<&ServiceSpec>) -> Vec<FieldError> {
    let count = |list: &Option<Vec<String>>| list.as_ref().map_or(0, Vec::len);
    let families = count(&spec.ip_families);
    let mut errors = Vec::new();
    if spec.ip_family_policy.as_deref() == Some("SingleStack") {
        for (number, what) in [(count(&spec.cluster_ips), "cluster IPs"), (families, "IP families")] {
            if number == 2 {
                let detail =
                    format!("must be 'RequireDualStack' or 'PreferDualStack' when multiple {what} are specified");
                errors.push(policy_error(spec, &detail));
            }
        }
    } else if families > 0 && old.is_some_and(|old| families < count(&old.ip_families)) {
        errors.push(policy_error(spec, "must be 'SingleStack' to release the secondary IP family"));
    }

    for (place, address) in spec.cluster_ips.iter().flatten().enumerate().skip(families) {
        if address.contains(':') {
            let all = json!(spec.cluster_ips).to_string();
            errors.push(field_error(
                &format!("spec.clusterIPs[{place}]"),
                all,
                "IPv6 is not configured on this cluster",
            ));
        }
    }
    errors
}

/// Whether a cluster with only IPv4 can give a Service what it asks for.
fn check_configured(spec: &ServiceSpec) -> Vec<FieldError> {
    let mut errors = Vec::new();
    if spec.ip_family_policy.as_deref() == Some("RequireDualStack") {
        errors.push(policy_error(spec, "this cluster is not configured for dual-stack services"));
    }
    if let Some(place) = spec.ip_families.iter().flatten().position(|family| family == "IPv6") {
        let field = format!("spec.ipFamilies[{place}]");
        errors.push(field_error(&field, "\"IPv6\"".to_owned(), "not configured on this cluster"));
    }
    errors
}

fn policy_error(spec: &ServiceSpec, detail: &str) -> FieldError {
    field_error("spec.ipFamilyPolicy", json!(spec.ip_family_policy).to_string(), detail)
}

fn address(context: &mut Context<'_>, service: &Key, spec: &mut ServiceSpec) -> Result<(), Status> {
    let given = spec.cluster_ips.as_ref().and_then(|all| all.first().cloned());
    let given = spec.cluster_ip.clone().or(given).filter(|ip| !ip.is_empty());
    // A dry run has allocators of its own: they hand out the network's address, and check less.
    let dry_run = context.request.options.dry_run;
    let network = context.setup.services;
    let address = match given {
        None if dry_run => network.first.to_string(),
        Some(none) if none == "None" => none,
        Some(text) => {
            let taken = |detail: &str| {
                let detail = format!("failed to allocate IP {text}: {detail}");
                Err(invalid(&service.name, "spec.clusterIPs", format!("[\"{text}\"]"), &detail))
            };
            let ip: Option<Ipv4Addr> = text.parse().ok();
            let first = u32::from(context.setup.services.first);
            let size = context.setup.services.size();
            let inside = |ip: Ipv4Addr| (first + 1..first + size - 1).contains(&u32::from(ip));
            if !ip.is_some_and(inside) && dry_run {
                let range = format!("{}/{}", network.first, 32 - size.ilog2());
                return taken(&format!(
                    "the provided IP ({text}) is not in the valid range. The range of valid IPs is {range}"
                ));
            }
            if !ip.is_some_and(inside) {
                return taken("the provided network does not match the current range");
            }
            match holder(context.cache, &text) {
                // A Service that is created cannot have it yet.
                Some(other) if !dry_run && (other != *service || context.request.verb == Verb::Create) => {
                    return taken("provided IP is already allocated");
                }
                _ => text,
            }
        }
        None => match draw(context.cache, context.setup.services, &mut context.rng) {
            Some(ip) => ip.to_string(),
            None => {
                let why = "failed to allocate a serviceIP: range is full";
                return Err(Status::internal(format!("failed to allocate a serviceIP: {why}")));
            }
        },
    };
    spec.cluster_ips = Some(vec![address.clone()]);
    spec.cluster_ip = Some(address);
    Ok(())
}

/// The Service with a cluster IP.
fn holder(cache: &WatchCache, ip: &str) -> Option<Key> {
    let object = cache.get(Kind::IPAddress, &Key::new("", ip))?;
    let parent = object.as_resource::<IPAddress>()?.api.spec.parent_ref.clone();
    Some(Key::new(&parent.namespace.unwrap_or_default(), &parent.name))
}

fn draw(cache: &WatchCache, network: ServiceNetwork, rng: &mut Rng) -> Option<Ipv4Addr> {
    let first = u32::from(network.first);
    let size = network.size();
    let chosen = (size / 16).clamp(16, STATIC_ADDRESSES);
    let bands = [(first + chosen, first + size - 1), (first + 1, first + chosen)];
    let bands = bands.into_iter().filter(|(first, end)| first < end);
    bands.into_iter().find_map(|(first, end)| {
        let start = rng.below(u64::from(end - first)) as u32;
        let all = (0..end - first).map(|n| Ipv4Addr::from(first + (start + n) % (end - first)));
        all.into_iter().find(|ip| cache.get(Kind::IPAddress, &Key::new("", &ip.to_string())).is_none())
    })
}

/// Kubernetes: initNodePorts and allocHealthCheckNodePort. A number belongs to one Service, whatever its protocol.
fn node_ports(context: &mut Context<'_>, service: &Key, spec: &mut ServiceSpec) -> Result<(), Status> {
    let is_balanced = spec.type_.as_deref() == Some("LoadBalancer");
    let local = is_balanced && spec.external_traffic_policy.as_deref() == Some("Local");
    let draws_ports = !is_balanced || spec.allocate_load_balancer_node_ports.unwrap_or(true);
    let range = context.setup.flags.api_server.node_ports;
    let checked_range = (!context.request.options.dry_run).then_some(range);
    let lacks = |port: Option<i32>| port.is_none_or(|port| port == 0);
    let mut used = BTreeSet::new();
    for other in context.cache.list(Kind::Service, &"".into(), &ListOptions::default()) {
        if other.key() == *service {
            continue;
        }
        let Some(spec) = other.as_resource::<Service>().and_then(|other| other.api.spec.as_ref()) else { continue };
        used.extend(spec.ports.iter().flatten().filter_map(|port| port.node_port).chain(spec.health_check_node_port));
    }

    for (place, port) in spec.ports.iter().flatten().enumerate() {
        let Some(number) = port.node_port.filter(|number| *number != 0) else { continue };
        if let Some(detail) = refuse_port(number, checked_range, &used) {
            return Err(invalid(&service.name, &format!("spec.ports[{place}].nodePort"), number.to_string(), &detail));
        }
    }
    used.extend(spec.ports.iter().flatten().filter_map(|port| port.node_port));
    if local && let Some(number @ 1..) = spec.health_check_node_port {
        if let Some(detail) = refuse_port(number, checked_range, &used) {
            return Err(internal(format!("failed to allocate requested HealthCheck NodePort {number}: {detail}")));
        }
        used.insert(number);
    }

    let mut given: Vec<(i32, String, i32)> = Vec::new();
    let full = || Status::internal("failed to allocate a nodePort: range is full");
    for port in spec.ports.iter_mut().flatten().filter(|port| draws_ports && lacks(port.node_port)) {
        // TCP and UDP of one port can share a node port.
        let protocol = port.protocol.clone().unwrap_or_default();
        let shared = given.iter().find(|(number, other, _)| *number == port.port && *other != protocol);
        let number = match shared {
            Some((_, _, number)) => *number,
            None => draw_port(range, &used, &mut context.rng).ok_or_else(full)?,
        };
        used.insert(number);
        given.push((port.port, protocol, number));
        port.node_port = Some(number);
    }
    if local && lacks(spec.health_check_node_port) {
        spec.health_check_node_port = Some(draw_port(range, &used, &mut context.rng).ok_or_else(full)?);
    }
    Ok(())
}

/// Why the allocator refuses a port, if it does. A dry run has no `range`.
fn refuse_port(number: i32, range: Option<[i32; 2]>, used: &BTreeSet<i32>) -> Option<String> {
    if let Some([first, last]) = range
        && !(first..=last).contains(&number)
    {
        return Some(format!("provided port is not in the valid range. The range of valid ports is {first}-{last}"));
    }
    used.contains(&number).then(|| "provided port is already allocated".to_owned())
}

fn draw_port([first, last]: [i32; 2], used: &BTreeSet<i32>, rng: &mut Rng) -> Option<i32> {
    // The lower band is kept for the ports that clients choose. Kubernetes: calculateRangeOffset.
    let size = last + 1 - first;
    let chosen = if size <= 16 { 0 } else { (size / 32).clamp(16, 128) };
    let bands = [(first + chosen, last + 1), (first, first + chosen)];
    bands.into_iter().filter(|(first, end)| first < end).find_map(|(first, end)| {
        let start = rng.below((end - first) as u64) as i32;
        (0..end - first).map(|n| first + (start + n) % (end - first)).find(|port| !used.contains(port))
    })
}

/// Copies allocated values that an update leaves out. Kubernetes: patchAllocatedValues.
pub(super) fn keep_allocated(new: &mut Service, old: &Service) {
    let (Some(new), Some(old)) = (&mut new.spec, &old.spec) else { return };
    let has_address = |spec: &ServiceSpec| spec.type_.as_deref() != Some("ExternalName");
    if has_address(new) && has_address(old) {
        if new.cluster_ip.as_ref().is_none_or(String::is_empty) {
            new.cluster_ip = old.cluster_ip.clone();
        }
        if new.cluster_ips.as_ref().is_none_or(Vec::is_empty) && new.cluster_ip == old.cluster_ip {
            new.cluster_ips = old.cluster_ips.clone();
        }
        if new.ip_families.as_ref().is_none_or(Vec::is_empty) {
            new.ip_families = old.ip_families.clone();
        }
        if new.ip_family_policy.is_none() {
            new.ip_family_policy = old.ip_family_policy.clone();
        }
    }
    let has_ports = |spec: &ServiceSpec| matches!(spec.type_.as_deref(), Some("NodePort" | "LoadBalancer"));
    if has_ports(new) && has_ports(old) {
        let before: Vec<_> = old.ports.iter().flatten().cloned().collect();
        let used: Vec<i32> = new.ports.iter().flatten().filter_map(|port| port.node_port).collect();
        for port in new.ports.iter_mut().flatten().filter(|port| port.node_port.is_none_or(|number| number == 0)) {
            let same =
                |old: &&k8s_openapi::api::core::v1::ServicePort| old.port == port.port && old.protocol == port.protocol;
            port.node_port =
                before.iter().find(same).and_then(|old| old.node_port).filter(|number| !used.contains(number));
        }
        if new.health_check_node_port.is_none_or(|port| port == 0) {
            new.health_check_node_port = old.health_check_node_port;
        }
    }
}

/// The keys of a Service's IPAddress objects.
pub(crate) fn addresses(object: &Object) -> Vec<Key> {
    let Some(spec) = object.as_resource::<Service>().and_then(|service| service.api.spec.as_ref()) else {
        return Vec::new();
    };
    let addresses = spec.cluster_ips.iter().flatten().filter(|ip| *ip != "None" && !ip.is_empty());
    addresses.map(|ip| Key::new("", ip)).collect()
}

/// The IPAddress object that assigns the address `key` to `service`.
pub(crate) fn address_object(key: &Key, service: &ObjectMeta, like: &ObjectMeta) -> Object {
    let labels = [
        ("ipaddress.kubernetes.io/ip-family".into(), "IPv4".into()),
        ("ipaddress.kubernetes.io/managed-by".into(), "ipallocator.k8s.io".into()),
    ];
    let parent = ParentReference {
        group: Some(String::new()),
        resource: "services".to_owned(),
        namespace: Some(service.namespace.to_string()),
        name: service.name.to_string(),
    };
    let api = IPAddress { spec: IPAddressSpec { parent_ref: parent }, ..IPAddress::default() };
    let meta = ObjectMeta {
        uid: like.uid,
        created: like.created,
        labels: Arc::new(Labels::from(labels)),
        ..ObjectMeta::named("", &key.name)
    };
    Object::IPAddress(Resource { meta, api: Arc::new(api), compiled: Arc::new(()) })
}

fn invalid(name: &str, field: &str, value: String, detail: &str) -> Status {
    Status::from_json(&validation::invalid_status(Kind::Service, name, &[field_error(field, value, detail)]))
}

fn field_error(field: &str, value: String, detail: &str) -> FieldError {
    FieldError { kind: ErrorType::Invalid, field: field.to_owned(), value, detail: detail.to_owned() }
}

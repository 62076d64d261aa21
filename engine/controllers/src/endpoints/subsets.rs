//! The subsets of an Endpoints object: addresses grouped by their ports, at most 1,000 addresses.
//!
//! Models: kubernetes v1.36.2 pkg/api/v1/endpoints/util.go (RepackSubsets),
//! pkg/controller/endpoint/endpoints_controller.go (truncateEndpoints). Differs: subsets and ports are ordered by
//! content; upstream orders them by a hash.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::core::v1::{EndpointAddress, EndpointPort, Service};

use super::pods;
use objects::address_lists::{Addresses, Subset};
use objects::{Name, Pod, Resource, Uid};

/// Maximum number of addresses; Kubernetes: maxCapacity.
const CAPACITY: usize = 1000;

/// Name, port, protocol, application protocol.
type Port = (Option<String>, i32, String, Option<String>);

/// The address of a pod, with its ports.
#[derive(Clone, PartialEq, Debug)]
struct Address {
    ports: Vec<Port>,
    uid: Uid,
    ready: bool,
    address: Arc<EndpointAddress>,
}

impl Address {
    /// The address of a Service's pod. `None` if the pod is in no subset.
    fn of(pod: &Pod, service: &Resource<Service>) -> Option<Address> {
        let spec = service.api.spec.as_ref()?;
        let unready = spec.publish_not_ready_addresses.unwrap_or(false);
        let ports = spec.ports.as_deref().unwrap_or_default();
        let portless = ports.is_empty() && spec.cluster_ip.as_deref() == Some("None");
        let ip = pod.status.pod_ip.filter(|_| pods::belongs(pod, unready))?;
        let mut offered: Vec<Port> = ports
            .iter()
            .filter_map(|port| {
                let number = pods::port_number(pod, port)?;
                let name = port.name.clone().filter(|name| !name.is_empty());
                Some((name, number, pods::protocol(port).to_owned(), port.app_protocol.clone()))
            })
            .collect();
        offered.sort();
        if offered.is_empty() && !portless {
            return None;
        }
        let address = EndpointAddress {
            ip: ip.to_string(),
            hostname: pods::hostname(pod, service),
            node_name: pod.node.as_ref().map(ToString::to_string),
            target_ref: Some(pods::reference(pod)),
        };
        Some(Address { ports: offered, uid: pod.meta.uid, ready: unready || pod.ready(), address: Arc::new(address) })
    }
}

/// The addresses of a Service's pods.
#[derive(Clone, Debug, Default)]
pub struct Subsets {
    by_pod: BTreeMap<Name, Address>,
    /// The addresses that are not ready, and those that are.
    by_ports: BTreeMap<Vec<Port>, [Sorted; 2]>,
}

/// IPs are compared as strings, as upstream does.
type Sorted = BTreeMap<(String, Uid), Arc<EndpointAddress>>;

impl Subsets {
    /// Follows a change of the pod with this name; `None` if it is gone.
    pub fn follow(&mut self, name: &Name, pod: Option<&Pod>, service: &Resource<Service>) {
        self.set(name, pod.and_then(|pod| Address::of(pod, service)));
    }

    fn set(&mut self, name: &Name, new: Option<Address>) {
        if self.by_pod.get(name) == new.as_ref() {
            return;
        }
        if let Some(old) = self.by_pod.remove(name)
            && let Some(both) = self.by_ports.get_mut(&old.ports)
        {
            both[usize::from(old.ready)].remove(&(old.address.ip.clone(), old.uid));
            if both.iter().all(Sorted::is_empty) {
                self.by_ports.remove(&old.ports);
            }
        }
        let Some(new) = new else { return };
        let both = self.by_ports.entry(new.ports.clone()).or_default();
        both[usize::from(new.ready)].insert((new.address.ip.clone(), new.uid), new.address.clone());
        self.by_pod.insert(name.clone(), new);
    }

    /// The subsets, and whether addresses are left out. All subsets lose them proportionally, unready ones first.
    pub fn listed(&self) -> (Vec<Subset>, bool) {
        let repacked = self.repack();
        let by_ports = repacked.as_ref().unwrap_or(&self.by_ports);
        let [unready, ready] = [0, 1].map(|side| by_ports.values().map(|both| both[side].len()).sum::<usize>());
        let is_truncated = ready + unready > CAPACITY;
        let cuts_ready = ready > CAPACITY;
        let (room, total) = if cuts_ready { (CAPACITY, ready) } else { (CAPACITY - ready, unready) };
        let mut left = room;
        let mut subsets = Vec::new();
        for (ports, both) in by_ports {
            let mut counts = [if cuts_ready { 0 } else { both[0].len() }, both[1].len()];
            if is_truncated {
                let count = &mut counts[usize::from(cuts_ready)];
                *count = (*count * room).div_ceil(total).min(left);
                left -= *count;
            }
            if counts != [0, 0] {
                let first = |side: usize| Addresses(both[side].values().take(counts[side]).cloned().collect());
                subsets.push(Subset { ports: ports.iter().map(port).collect(), ready: first(1), not_ready: first(0) });
            }
        }
        (subsets, is_truncated)
    }

    /// Groups the ports that have the same addresses. `None` if they are grouped so already, because pods with
    /// different ports have none in common.
    fn repack(&self) -> Option<BTreeMap<Vec<Port>, [Sorted; 2]>> {
        if self.by_ports.len() < 2 {
            return None;
        }

        let mut groups_by_port: BTreeMap<&Port, Vec<&Vec<Port>>> = BTreeMap::new();
        for group in self.by_ports.keys() {
            for port in group {
                groups_by_port.entry(port).or_default().push(group);
            }
        }
        if groups_by_port.values().all(|groups| groups.len() == 1) {
            return None;
        }

        let mut ports_by_groups: BTreeMap<Vec<&Vec<Port>>, Vec<Port>> = BTreeMap::new();
        for (port, groups) in groups_by_port {
            ports_by_groups.entry(groups).or_default().push(port.clone());
        }
        let mut repacked = BTreeMap::new();
        for (groups, ports) in ports_by_groups {
            let merge = |side: usize| groups.iter().flat_map(|group| self.by_ports[*group][side].clone()).collect();
            repacked.insert(ports, [merge(0), merge(1)]);
        }
        Some(repacked)
    }
}

fn port((name, port, protocol, app): &Port) -> EndpointPort {
    EndpointPort { name: name.clone(), port: *port, protocol: Some(protocol.clone()), app_protocol: app.clone() }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Numbers of ready and unready addresses in each subset, and whether any are left out. Each row of `pods` has a
    /// port, and these two numbers.
    fn listed(pods: &[(i32, usize, usize)]) -> (Vec<(usize, usize)>, bool) {
        let mut all = Subsets::default();
        for (port, ready, unready) in pods {
            for n in 0..ready + unready {
                let ip = format!("10.{port}.{}.{}", n / 250, n % 250);
                let address = Arc::new(EndpointAddress { ip: ip.clone(), ..Default::default() });
                let ports = vec![(None, *port, "TCP".to_owned(), None)];
                all.set(&ip.into(), Some(Address { ports, uid: Uid(1), ready: n < *ready, address }));
            }
        }
        let (subsets, is_truncated) = all.listed();
        (subsets.iter().map(|subset| (subset.ready.0.len(), subset.not_ready.0.len())).collect(), is_truncated)
    }

    #[test]
    fn a_thousand_addresses_stay() {
        assert_eq!(listed(&[(80, 1000, 0)]), (vec![(1000, 0)], false));
        assert_eq!(listed(&[(80, 900, 300)]), (vec![(900, 100)], true));
        assert_eq!(listed(&[(80, 1500, 3)]), (vec![(1000, 0)], true));
        assert_eq!(listed(&[(80, 1500, 0), (81, 0, 7), (82, 500, 0)]), (vec![(750, 0), (250, 0)], true));
        assert_eq!(listed(&[(80, 1000, 0), (81, 500, 0)]), (vec![(667, 0), (333, 0)], true));
    }

    #[test]
    fn a_port_lists_all_pods_that_have_it() {
        let mut all = Subsets::default();
        for (ip, numbers) in [("10.0.0.1", &[80, 90, 91][..]), ("10.0.0.2", &[90, 91])] {
            let address = Arc::new(EndpointAddress { ip: ip.to_owned(), ..Default::default() });
            let ports = numbers.iter().map(|number| (None, *number, "TCP".to_owned(), None)).collect();
            all.set(&ip.into(), Some(Address { ports, uid: Uid(1), ready: true, address }));
        }
        let show = |subset: &Subset| (subset.ports.iter().map(|it| it.port).collect(), subset.ready.0.len());
        let subsets: Vec<(Vec<i32>, usize)> = all.listed().0.iter().map(show).collect();
        assert_eq!(subsets, [(vec![80], 1), (vec![90, 91], 2)]);
    }
}

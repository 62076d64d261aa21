//! Finds the Services whose ready pods do not listen on a `targetPort`, even if no client has sent a request.

use std::collections::{BTreeMap, BTreeSet};

use diagnosis::evidence::ClosedPort;
use k8s_openapi::api::core::v1::Service;
use k8s_openapi::api::discovery::v1::{Endpoint, EndpointConditions, EndpointPort, EndpointSlice};
use wavetank_engine::World;
use wavetank_engine::objects::labels::SERVICE_NAME;
use wavetank_engine::objects::{Key, Kind, Object, Uid};
use wavetank_engine::world::evidence::PortCheck;

use super::{MAX_ENTRIES, name_object};

struct Search<'a> {
    world: &'a World,
    check: PortCheck<'a>,
    /// The number of each node, by its name.
    nodes: BTreeMap<&'a str, u32>,
    /// The owners and ports that one pod has shown to be open. The other pods of an owner run the same programs.
    open: BTreeSet<(Uid, u16)>,
    /// By Service and position in `spec.ports`.
    closed: BTreeMap<(Key, usize), ClosedPort>,
}

pub(super) fn list_closed_ports(world: &World) -> Vec<ClosedPort> {
    let nodes = world.setup().nodes.iter().map(|node| &*node.name).zip(0..).collect();
    let mut search =
        Search { world, check: PortCheck::of(world), nodes, open: BTreeSet::new(), closed: BTreeMap::new() };
    for slice in world.objects(Kind::EndpointSlice) {
        search.check_slice(&slice);
    }
    search.closed.into_values().take(MAX_ENTRIES).collect()
}

impl Search<'_> {
    fn check_slice(&mut self, slice: &Object) {
        let Some(lists) = slice.as_resource::<EndpointSlice>().map(|slice| slice.api.lists()) else { return };
        let Some(name) = slice.meta().labels.get(SERVICE_NAME) else { return };
        let Some(service) = self.world.object(Kind::Service, &Key::new(&slice.meta().namespace, name)) else { return };

        for port in lists.ports.iter().flatten() {
            let Some((index, number)) = find_port(&service, port) else { continue };
            let key = (service.key(), index);
            for endpoint in &lists.endpoints.0 {
                if self.closed.contains_key(&key) {
                    break;
                }
                if let Some(closed) = self.check_endpoint(endpoint, &key, number) {
                    self.closed.insert(key.clone(), closed);
                }
            }
        }
    }

    fn check_endpoint(
        &mut self,
        endpoint: &Endpoint,
        (service, index): &(Key, usize),
        port: u16,
    ) -> Option<ClosedPort> {
        let name = endpoint.target_ref.as_ref()?.name.as_deref()?;
        let object = self.world.object(Kind::Pod, &Key::new(&service.namespace, name))?;
        let pod = object.as_pod()?;
        let node = *self.nodes.get(pod.node.as_deref()?)?;
        let uid = self.world.kubelets().get(node as usize)?.uid_of(&object);
        let owner = pod.meta.controller().map_or(uid, |owner| owner.uid);
        let is_ready = endpoint.conditions.as_ref().is_some_and(is_serving);
        if !is_ready || !self.world.pod_listens(node, uid) || self.open.contains(&(owner, port)) {
            return None;
        }

        let Some(closed) = self.check.find_closed_port(node, uid, port) else {
            self.open.insert((owner, port));
            return None;
        };
        Some(ClosedPort {
            service: name_object(Kind::Service, service),
            index: *index,
            port,
            pod: name_object(Kind::Pod, &object.key()),
            open: Vec::from_iter(closed.open),
            is_assumed: closed.is_assumed,
        })
    }
}

/// With `publishNotReadyAddresses`, `ready` is true for every pod.
fn is_serving(conditions: &EndpointConditions) -> bool {
    conditions.serving.or(conditions.ready) != Some(false) && conditions.terminating != Some(true)
}

/// The position of a slice's TCP port in `spec.ports`, and its number in the pods.
fn find_port(service: &Object, port: &EndpointPort) -> Option<(usize, u16)> {
    let spec = service.as_resource::<Service>()?.api.spec.as_ref()?;
    // Skip a headless Service, because its clients choose the port themselves.
    if spec.cluster_ip.as_deref() == Some("None") || port.protocol.as_deref().unwrap_or("TCP") != "TCP" {
        return None;
    }
    let name = port.name.as_deref().unwrap_or("");
    let index = spec.ports.iter().flatten().position(|own| own.name.as_deref().unwrap_or("") == name)?;
    Some((index, u16::try_from(port.port?).ok()?))
}

//! What has lost the first request of a burst.
//!
//! The traffic generator knows the container or machine that a request has not found. The world adds whether the rules
//! should have led there at all, and which fault was on the way.

use std::net::Ipv4Addr;
use std::sync::Arc;

use super::obstacles::{find_obstacle_on_paths, pick_oldest};
use super::{Causes, Explainer, Explanation, keep_only};
use crate::pod_faults::{Peers, PodEffect, PodFault, PodSet};
use crate::world::active_faults::Target;
use addons::proxy::route::{self, Door, Place, Route};
use addons::proxy::{ProxyEvent, Tables};
use addons::traffic::results::LossCause;
use addons::traffic::{FlowSpec, LostRequest, Obstacle};
use kernel::Endpoint;
use kernel::out::RecordId;
use objects::labels::SERVICE_NAME;
use objects::{Key, Kind, Object};
use protocol::client::{Agent, Store};
use protocol::event::Event;
use protocol::process::Process;
use protocol::request::{Delivery, Verb};
use protocol::trace::{Awaited, Note, What};

#[derive(Clone, Debug, Default)]
pub(super) struct ProxyHistory {
    /// The last back-off of the proxy's watch of EndpointSlices, until the watch is open again.
    back_off: Option<RecordId>,
    /// The object that has changed last, and the one whose change is the cause of the last sync.
    changed: Option<Arc<Object>>,
    synced_for: Option<Arc<Object>>,
}

impl Causes {
    pub(super) fn watch_proxy(&mut self, event: &Event) {
        let Event::Proxy(node, event) = event else { return };
        let history = self.proxies.entry(*node).or_default();
        match event {
            ProxyEvent::Delivery(Delivery::Watch { events, .. }) => {
                history.changed = events.last().and_then(|event| event.object.clone());
            }
            ProxyEvent::Sync => history.synced_for = history.changed.clone(),
            _ => {}
        }
    }

    pub(super) fn remember_proxy(&mut self, id: RecordId, note: &Note) {
        let Some((Kind::EndpointSlice, _)) = note.object else { return };
        let (node, back_off) = match (&note.what, note.by) {
            (What::Wait(wait), Agent::KubeProxy(node)) if wait.awaited == Awaited::Watch => (node, Some(id)),
            (What::Reply { to: Agent::KubeProxy(node), verb: Verb::Watch, code: 200, .. }, _) => (*node, None),
            _ => return,
        };
        self.proxies.entry(node).or_default().back_off = back_off;
    }
}

impl Explainer<'_> {
    /// `named` is the cause that the traffic generator has found.
    pub(super) fn explain_loss(&self, flow: u32, named: RecordId) -> Explanation {
        let flow = self.traffic.and_then(|traffic| traffic.flows().get(flow as usize));
        let Some((flow, lost)) = flow.and_then(|flow| Some((flow, flow.first_lost()?))) else {
            return Explanation::default();
        };
        let obstacle = self.find_obstacle_of_proxy(lost.from);
        // A proxy's rules always lag a little, so the first loss may have happened even without this delay.
        let delay = self.faults.find_record(&Target::Watches(Endpoint::Proxy(lost.from)));
        if obstacle.or(delay).is_some() && self.has_followed_old_rules(&flow.spec, lost) {
            return match (obstacle, lost.address) {
                (Some(_), _) => Explanation { cause: obstacle, behind: Some(named) },
                (None, Some(_)) => Explanation::held_up_by(delay),
                (None, None) => Explanation { cause: Some(lost.stream), behind: delay },
            };
        }

        Explanation::caused_by(match lost.cause {
            Some(LossCause::NoEndpoints) => self.find_loss_of_endpoints(&flow.spec.service, lost),
            Some(LossCause::Path(Obstacle::Policy)) => self.find_only_policy(),
            Some(LossCause::Path(Obstacle::Dns)) => {
                self.find_loss_of_dns().or_else(|| self.find_fault_on_the_way(lost))
            }
            _ => self.find_fault_on_the_way(lost),
        })
    }

    /// Whether rules that are up to date would have sent the request to another pod.
    fn has_followed_old_rules(&self, spec: &FlowSpec, lost: &LostRequest) -> bool {
        let has_met_nobody = match lost.cause {
            Some(LossCause::NoEndpoints) => true,
            Some(LossCause::NotListening | LossCause::NodeDown | LossCause::ClosedPort(_)) => lost.address.is_some(),
            _ => false,
        };
        if !has_met_nobody || !lost.follows_rules {
            return false;
        }

        let door = Door { port: spec.port.as_deref(), outside: spec.outside };
        let right = self.list_stored_endpoints(&spec.service, door, lost.from);
        right.is_some_and(|right| lost.address.is_none_or(|address| !right.contains(&address)))
    }

    fn find_obstacle_of_proxy(&self, node: u32) -> Option<RecordId> {
        let proxy = Endpoint::Proxy(node);
        let silence = find_obstacle_on_paths(self.server_of(proxy), self.apiservers.len(), |server| {
            self.find_obstacle_to(proxy, Process::ApiServer(server))
        });
        let back_off = self.causes.proxies.get(&node).and_then(|history| history.back_off);
        pick_oldest([self.find_halt(Process::Proxy(node)), silence]).or(back_off)
    }

    /// The endpoints that the rules of a node would have if they were up to date; `None` if they would have none.
    fn list_stored_endpoints(&self, service: &Key, door: Door<'_>, node: u32) -> Option<Arc<[Ipv4Addr]>> {
        let mut tables = Tables { services: Store::default(), slices: Store::default(), version: (0, 0) };
        tables.services.insert(self.store().object(Kind::Service, service)?);
        for slice in self.list_slices(service) {
            tables.slices.insert(slice);
        }

        let place = Place { node: &self.setup.nodes.get(node as usize)?.name, zone: "" };
        match route::resolve(&tables, service, door, place).route {
            Route::To(addresses) => Some(addresses),
            Route::Reject | Route::Drop => None,
        }
    }

    fn list_slices(&self, service: &Key) -> Vec<Arc<Object>> {
        let mut slices = self.store().objects_in(Kind::EndpointSlice, &service.namespace);
        slices.retain(|slice| belongs_to(slice, service));
        slices
    }

    /// The cause of a loss for lack of endpoints. `None` if the node's last sync was for this Service, because the
    /// rules then have the right cause already.
    fn find_loss_of_endpoints(&self, service: &Key, lost: &LostRequest) -> Option<RecordId> {
        let synced_for = self.causes.proxies.get(&lost.from).and_then(|history| history.synced_for.as_ref());
        if lost.follows_rules && synced_for.is_some_and(|object| belongs_to(object, service)) {
            return None;
        }
        self.find_write_without_endpoints(service).or(Some(lost.stream))
    }

    fn find_loss_of_dns(&self) -> Option<RecordId> {
        self.find_write_without_endpoints(&Key::new("kube-system", "kube-dns"))
    }

    /// The last write of a Service's EndpointSlices, if that has left the Service without endpoints.
    fn find_write_without_endpoints(&self, service: &Key) -> Option<RecordId> {
        if self.list_stored_endpoints(service, Door { port: None, outside: false }, 0).is_some() {
            return None;
        }
        let revision = self.list_slices(service).iter().map(|slice| slice.meta().resource_version).max()?;
        self.causes.deliveries.find_write(revision)
    }

    /// Several NetworkPolicies deny a packet only together.
    fn find_only_policy(&self) -> Option<RecordId> {
        match &self.store().objects(Kind::NetworkPolicy)[..] {
            [policy] => self.causes.deliveries.find_write(policy.meta().resource_version),
            _ => None,
        }
    }

    /// The fault between the client and the pod that loses requests in this way, if there is only one.
    fn find_fault_on_the_way(&self, lost: &LostRequest) -> Option<RecordId> {
        let mut targets = Vec::new();
        if let Some((node, _)) = lost.pod {
            let client = Endpoint::Kubelet(lost.from);
            let server = Endpoint::Kubelet(node);
            match (lost.cause?, self.find_cut(client, server)) {
                (LossCause::Path(Obstacle::Link), Some(cut)) => return Some(cut),
                (LossCause::Path(Obstacle::Link), None) => {
                    targets = vec![Target::Link(client, server), Target::Link(server, client)]
                }
                (LossCause::Path(Obstacle::PodNetwork), _) => {
                    targets = vec![Target::PodNetwork(lost.from), Target::PodNetwork(node)]
                }
                _ => {}
            }
        }

        let of_nodes = targets.iter().filter_map(|target| self.faults.find_record(target));
        let faults = &self.packets.path().pod_faults;
        let of_pods = faults.active.iter().filter(|(id, fault)| faults.met.contains(id) && self.can_lose(fault, lost));
        let cuts = of_pods.clone().filter(|(_, fault)| matches!(fault.effect, PodEffect::Cut(_)));
        let cut = keep_only(cuts.filter_map(|(id, _)| self.faults.record_of(*id)));
        cut.or_else(|| keep_only(of_nodes.chain(of_pods.filter_map(|(id, _)| self.faults.record_of(*id)))))
    }

    fn can_lose(&self, fault: &PodFault, lost: &LostRequest) -> bool {
        let pod = lost.pod.as_ref().and_then(|(_, key)| self.store().object(Kind::Pod, key));
        let has_server = |pods: &PodSet| pod.as_ref().is_some_and(|pod| pods.has(pod.meta(), self.store()));
        match (&fault.effect, lost.cause) {
            (PodEffect::Errors { status, .. }, Some(LossCause::ServerError(got))) => {
                *status == got && has_server(&fault.pods)
            }
            (PodEffect::Cut(peers) | PodEffect::Link(peers, _), Some(LossCause::Path(Obstacle::Link))) => match peers {
                Peers::Anyone | Peers::Nodes(_) => has_server(&fault.pods),
                Peers::Pods(others) => has_server(&fault.pods) || has_server(others),
            },
            (PodEffect::Hang, Some(LossCause::Path(Obstacle::Hang))) => has_server(&fault.pods),
            (PodEffect::NoDns, Some(LossCause::Path(Obstacle::Dns))) => true,
            _ => false,
        }
    }
}

/// Whether an object is this Service, or one of its EndpointSlices.
fn belongs_to(object: &Object, service: &Key) -> bool {
    let meta = object.meta();
    let name = if object.kind() == Kind::Service { Some(&meta.name) } else { meta.labels.get(SERVICE_NAME) };
    meta.namespace == service.namespace && name == Some(&service.name)
}

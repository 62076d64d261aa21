//! The service controller of a cloud: gives Services of type `LoadBalancer` an external address.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/cloud-provider/controllers/service/controller.go
//! (syncLoadBalancerIfNeeded).
//! Left out, in the limits as "gets its address at once, and has no finalizer": the time that a cloud needs, the
//! finalizer.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;

use k8s_openapi::api::core::v1::Service;
use serde_json::json;

use super::caches::Caches;
use super::contract::{Controller, View, Wake};
use objects::event::EventType;
use objects::patch::PatchType;
use objects::{Key, Kind, Object, Resource};
use protocol::client::Agent;
use protocol::client::connection::Call;
use protocol::client::informer::Change;
use protocol::client::routine::{Routine, Step};
use protocol::request::{Patch, Subresource};

/// The first external address; others follow.
const FIRST: Ipv4Addr = Ipv4Addr::new(172, 18, 200, 1);

#[derive(Clone, Copy, Debug)]
pub struct ServiceController;

#[derive(Clone, Debug)]
pub struct Inputs {
    service: Arc<Object>,
    address: Ipv4Addr,
}

fn of(object: &Object) -> Option<&Resource<Service>> {
    object.as_resource::<Service>()
}

/// The external addresses of a Service.
fn addresses(service: &Resource<Service>) -> impl Iterator<Item = &str> {
    let balancer = service.api.status.as_ref().and_then(|status| status.load_balancer.as_ref());
    balancer.into_iter().flat_map(|it| it.ingress.iter().flatten()).filter_map(|it| it.ip.as_deref())
}

/// Whether a Service waits for an address. Other controllers handle those with a class.
fn waits(service: &Resource<Service>) -> bool {
    let Some(spec) = &service.api.spec else { return false };
    spec.type_.as_deref() == Some("LoadBalancer")
        && spec.load_balancer_class.is_none()
        && !service.meta.deleting()
        && addresses(service).next().is_none()
}

impl Controller for ServiceController {
    const AGENT: Agent = Agent::ServiceController;
    const KIND: Kind = Kind::Service;
    const INFORMERS: &'static [Kind] = &[Kind::Service];
    const WORKERS: usize = 1;
    const MAX_RETRIES: Option<u32> = None;
    const RECORDS_IDLE: bool = false;
    type Inputs = Inputs;
    type Outcome = ();

    fn concerns(&mut self, _: Kind, change: &Change, _: &Caches, wake: &mut Wake<'_>) {
        if change.new.as_ref().is_some_and(|object| of(object).is_some_and(waits)) {
            wake.key(change.object().key());
        }
    }

    fn inputs(&mut self, key: &Key, caches: &Caches, view: View<'_>) -> Option<Inputs> {
        let store = caches.store(Kind::Service);
        let service = store.get(key).filter(|_| view.setup.load_balancers)?.clone();
        let spec = of(&service).filter(|service| waits(service))?.api.spec.as_ref()?;
        let wanted = spec.load_balancer_ip.as_deref().and_then(|address| address.parse().ok());
        let used: BTreeSet<Ipv4Addr> = store
            .iter()
            .filter_map(|object| of(object))
            .flat_map(addresses)
            .filter_map(|address| address.parse().ok())
            .collect();
        let free = || (0..).map(|n| Ipv4Addr::from(u32::from(FIRST) + n)).find(|address| !used.contains(address));
        Some(Inputs { address: wanted.or_else(free)?, service })
    }

    fn reconcile(&self, inputs: &Inputs, routine: &mut Routine<'_>) -> Step<()> {
        let about = inputs.service.reference();
        routine.event(&about, EventType::Normal, "EnsuringLoadBalancer", || "Ensuring load balancer".to_owned());
        let status = json!({"status": {"loadBalancer": {"ingress": [
            {"ip": inputs.address.to_string(), "ipMode": "VIP"},
        ]}}});
        let patch = || Patch::Json(PatchType::Merge, Arc::new(status.clone()));
        let call = || Call::patch(Kind::Service, inputs.service.key(), patch()).of(Subresource::Status);
        match routine.call(call)? {
            Err(status) if status.is_not_found() => return Ok(()),
            reply => drop(reply?),
        }
        routine.event(&about, EventType::Normal, "EnsuredLoadBalancer", || "Ensured load balancer".to_owned());
        Ok(())
    }
}

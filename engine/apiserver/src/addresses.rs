//! IPAddress objects of Services: created before a Service is stored, deleted when it is gone.
//!
//! Models: kubernetes v1.36.2 pkg/registry/core/service/ipallocator/ipallocator.go (createIPAddress, release),
//! storage.go (beginCreate and its rollback). The real API server sends these writes to itself; here they are
//! transactions of the same request.

use std::sync::Arc;

use super::etcd_client::Own;
use super::in_flight::Held;
use super::registry;
use super::{ApiServer, Pending, storage};
use objects::{Key, Kind, Object, ObjectMeta, Uid};
use protocol::event::Effects;
use protocol::setup::Setup;

impl ApiServer {
    /// Writes a Service once its addresses are allocated.
    pub(super) fn write_service(
        &mut self,
        id: u64,
        current: Option<&Object>,
        (key, version, object): (Key, Option<u64>, Option<Arc<Object>>),
        setup: &Setup,
        out: &mut Effects,
    ) {
        let Some(flight) = self.in_flight.get_mut(&id) else { return };
        let before = current.map(registry::addresses).unwrap_or_default();
        let after = object.as_deref().map(registry::addresses).unwrap_or_default();
        let wanted = after.iter().filter(|address| !before.contains(address)).cloned().collect();
        let freed = before.into_iter().filter(|address| !after.contains(address)).collect();
        let addresses = flight.addresses.get_or_insert_default();
        (addresses.wanted, addresses.freed) = (wanted, freed);
        let Some(then) = flight.pending.take() else { return };
        self.take_address(id, Held { key, version, object, then: Box::new(then) }, setup, out);
    }

    /// Allocates the next address, or writes the Service.
    fn take_address(&mut self, id: u64, held: Held, setup: &Setup, out: &mut Effects) {
        let Some(flight) = self.in_flight.get_mut(&id) else { return };
        let next = flight.addresses.as_mut().and_then(|addresses| addresses.wanted.pop());
        let (Some(address), Some(service)) = (next, held.object.as_deref().map(Object::meta)) else {
            flight.pending = Some(*held.then);
            let Held { key, version, object, .. } = held;
            return self.storage.write(flight.ask(id), Kind::Service, &key, version, object, None, out);
        };
        let mut rng = setup.rng("kube-apiserver", "address", &address.name, out.now().as_nanos());
        let like = ObjectMeta {
            uid: Uid::random(u128::from(rng.bits()) << 64 | u128::from(rng.bits())),
            created: out.wall().whole_second(),
            ..ObjectMeta::named("", "")
        };
        let object = Arc::new(registry::address_object(&address, service, &like));
        flight.pending = Some(Pending::Address(address.clone(), Box::new(held)));
        self.storage.write(flight.ask(id), Kind::IPAddress, &address, None, Some(object), None, out);
    }

    /// Handles the response of etcd: the address is allocated, or in use.
    pub(super) fn took_address(
        &mut self,
        id: u64,
        (address, held): (Key, Held),
        found: storage::Found,
        setup: &Setup,
        out: &mut Effects,
    ) {
        let Some(flight) = self.in_flight.get_mut(&id) else { return };
        match found {
            storage::Found::Written(revision) => {
                flight.addresses.get_or_insert_default().taken.push((address, revision));
                self.take_address(id, held, setup, out);
            }
            // The cache does not have this address yet; the request tries another one, or fails.
            storage::Found::Object(_) => {
                let _ = held;
                self.checked(id, setup, out);
            }
        }
    }

    /// Ends a request about a Service: releases the addresses it freed, or those it allocated if it failed.
    pub(super) fn settle_addresses(&mut self, id: u64, good: bool, out: &mut Effects) {
        let Some(flight) = self.in_flight.get_mut(&id) else { return };
        let Some(addresses) = flight.addresses.take() else { return };
        let freed = addresses.freed.into_iter().filter_map(|key| {
            let version = self.cache.get(Kind::IPAddress, &key)?.meta().resource_version;
            Some((key, version))
        });
        let released: Vec<(Key, u64)> = if good { freed.collect() } else { addresses.taken };
        for (key, version) in released {
            // The response is ignored.
            self.storage.releases = self.storage.releases.wrapping_add(1);
            let ask = self.storage.client.own(Own::Release, self.storage.releases);
            self.storage.write(ask, Kind::IPAddress, &key, Some(version), None, None, out);
        }
    }
}

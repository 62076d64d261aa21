//! The leases of the API servers' addresses rest while nothing is wrong.
//!
//! A server whose next round would only renew its lease has no timer, and etcd does not let the lease expire.
//! [`World::disturb`] wakes both before a fault takes effect, in the state that the skipped rounds would have left.

use super::World;
use super::etcd_link::EtcdEffects;
use apiserver::ApiServerEvent;
use kernel::{Duration, Endpoint, Instant};
use protocol::event::{EtcdValue, Event, Queued};
use protocol::process::Process;
use protocol::trace::Origin;

/// How long the leases stay awake after a client has worked on etcd itself.
const AWAKE: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct AddressLeases {
    awake_until: Instant,
}

/// The timer of a server's round has fired. Returns whether the server does not need to handle it.
pub(super) fn skip_round(world: &mut World, server: u8) -> bool {
    if world.apiservers[usize::from(server)].has_resting_address() {
        wake(world);
        return true;
    }
    if world.now < world.address_leases.awake_until || !are_all_healthy(world) {
        return false;
    }

    let Some(lease) = world.apiservers[usize::from(server)].rest_address(world.now, &world.setup) else { return false };
    world.etcd.iter_mut().for_each(|member| member.rest_lease(lease));
    true
}

/// Lets the leases expire again, and sets the timers of their next rounds.
pub(super) fn wake(world: &mut World) {
    let cause = Origin::Housekeeping.as_cause();
    for server in 0..world.apiservers.len() as u8 {
        let Some(lease) = world.apiservers[usize::from(server)].wake_address(world.now) else { continue };

        let members = world.etcd.len() as u8;
        for member in 0..members {
            world.pass(Endpoint::Etcd(member), cause, |world, out| {
                let mut effects = EtcdEffects { member, members, calm: false, out };
                world.etcd[usize::from(member)].wake_lease(lease.id, lease.expiry, &mut effects);
            });
        }

        let owner = Endpoint::ApiServer(server);
        let event = Event::ApiServer(server, ApiServerEvent::Advertise);
        let incarnation = world.processes.incarnation(owner);
        world.push(lease.next_round, owner, Queued { event, cause, incarnation });
    }
}

/// A client is about to send a request to etcd, and may see or change the keys. A watch may last for ever.
pub(super) fn show_to_client(world: &mut World, request: &etcd::Request<EtcdValue>) {
    let until = if matches!(request, etcd::Request::Watch(_)) { Instant::NEVER } else { world.now + AWAKE };
    world.address_leases.awake_until = until.max(world.address_leases.awake_until);
    wake(world);
}

/// A server is surely healthy only if all members of etcd and their links are.
fn are_all_healthy(world: &World) -> bool {
    let mut servers = (0..world.apiservers.len() as u8).map(Process::ApiServer);
    servers.all(|server| world.is_running(server) && world.is_surely_healthy(server))
}

//! Operations on etcd members from outside the cluster: requests, metrics, disks, adding and replacing members.

use std::sync::Arc;

use super::rest::Part;
use super::{World, address_leases};
use etcd::{self, EtcdEvent, Member, Response};
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant};
use protocol::event::{EtcdValue, Event, Queued};
use protocol::process::Process;

/// A response of an etcd member to a client outside the cluster.
#[derive(Clone, Debug)]
pub struct EtcdMail {
    /// Time of its arrival.
    pub at: Instant,
    /// The number of the request; a watch has many responses with one number.
    pub number: u64,
    /// Also connection errors: [`etcd::EtcdError::ConnectionRefused`], [`etcd::EtcdError::ConnectionLost`].
    pub response: Response<EtcdValue>,
    /// The record that caused it.
    pub cause: RecordId,
}

/// No etcd member can have this number.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("the member of that number runs, or there is none before it")]
pub struct InvalidPlace;

impl World {
    /// Schedules an event of an etcd member for now: a kill, a start, a request.
    pub fn etcd_event(&mut self, member: u8, event: EtcdEvent<EtcdValue>) {
        self.disturb(Part::ControlPlane);
        self.push(self.now, Endpoint::Outside, Queued::to_any(Event::Etcd(member, event), self.cause));
    }

    /// The text of `/metrics` of an etcd member, and its values; `None` while its process does not run.
    pub fn etcd_metrics(&mut self, member: u8) -> Option<(String, etcd::Gauges, etcd::Metrics)> {
        self.end_rest();
        let now = self.now;
        let setup = self.setup.clone();
        let member = self.etcd.get_mut(usize::from(member)).filter(|member| member.running())?;
        member.look(now, setup.seed, &setup.profile.etcd);
        let network = &self.network;
        let from = Endpoint::Etcd(member.number());
        let delay = |from, to| network.trouble_of(from, to).unwrap_or_default().delay;
        member.observe_round_trips(now, |other| {
            let to = Endpoint::Etcd(other);
            setup.profile.link_peers.median().times(2) + delay(from, to) + delay(to, from)
        });
        let settings = &setup.profile.etcd;
        Some((member.metrics_text(settings), member.gauges(settings), member.metrics().clone()))
    }

    /// The disk of an etcd member, to change its speed.
    pub fn etcd_disk(&mut self, member: u8) -> Option<&mut etcd::disk::Disk> {
        self.disturb(Part::ControlPlane);
        self.etcd.get_mut(usize::from(member)).map(Member::disk_mut)
    }

    /// Creates an etcd member that was added to the cluster, not yet started. Its number, from the response to the
    /// addition, must be the next one. With the address of a node's member, it takes over that member's pod.
    pub fn add_etcd_member(&mut self, name: &str, client_urls: &str) -> u8 {
        let number = self.etcd.len() as u8;
        self.etcd.push(Member::joining(number, name, client_urls, self.setup.seed, &self.setup.profile.etcd));

        let mut founders = (0..).zip(&self.setup.formation.members);
        if let Some((node, _)) = founders.find(|(_, (.., urls))| **urls == *client_urls)
            && put_member_on(self, node, number)
        {
            self.bring_component_up(Process::Etcd(number));
        }
        number
    }

    /// Replaces the data directory of an etcd member, by that of a restored snapshot ([`Member::restored`]). Returns
    /// the previous member, if there was one; fails if its process runs, or if numbers would be skipped.
    pub fn replace_etcd_member(
        &mut self,
        mut with: Member<EtcdValue>,
    ) -> Result<Option<Member<EtcdValue>>, InvalidPlace> {
        let number = usize::from(with.number());
        let next = self.etcd.len();
        match self.etcd.get_mut(number) {
            Some(place) if !place.running() => {
                with.come_after(place);
                self.proxies.forget_history();
                self.causes.forget_history();
                let before = std::mem::replace(place, with);
                put_member_on(self, number as u32, number as u8);
                Ok(Some(before))
            }
            None if number == next => {
                self.etcd.push(with);
                Ok(None)
            }
            _ => Err(InvalidPlace),
        }
    }

    /// The data directory of a stopped etcd member.
    pub fn etcd_stopped(&mut self, member: u8) -> Option<&mut Member<EtcdValue>> {
        self.etcd.get_mut(usize::from(member)).filter(|member| !member.running())
    }

    /// Sends a request from outside the cluster to an etcd member; `number` must be unique and identifies the
    /// responses.
    pub fn ask_etcd(&mut self, member: u8, number: u64, request: etcd::Request<EtcdValue>, cause: RecordId) {
        let cause = self.or_present(cause);
        self.end_rest();
        address_leases::show_to_client(self, &request);
        let event = EtcdEvent::Request { from: Endpoint::Outside, id: number, request: Box::new(request) };
        let queued = Queued::to_any(Event::Etcd(member, event), cause);
        self.transmit(Endpoint::Outside, Endpoint::Etcd(member), Duration::ZERO, queued);
    }

    /// Takes the next response of etcd to a client outside the cluster.
    pub fn receive_from_etcd(&mut self) -> Option<EtcdMail> {
        self.operators.pop_front()
    }
}

/// Makes a member the process of a node's etcd pod, and so the member of that node's API server. False if the node has
/// no such pod, or has that member already.
fn put_member_on(world: &mut World, node: u32, member: u8) -> bool {
    let Some(before) = world.setup.member_on(node).filter(|before| *before != member) else { return false };
    // A member that has not learned of its removal still holds the ports.
    world.kill(Process::Etcd(before));
    Arc::make_mut(&mut world.setup).replaced_members.insert(node, member);
    world.kubelets[node as usize].replace_component(Process::Etcd(before), Process::Etcd(member));
    true
}

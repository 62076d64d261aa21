//! What is at rest costs nothing, in a run for [outcomes only](protocol::setup::Setup::outcomes_only).
//!
//! A heartbeat that is due, and would succeed like the one before, leaves the queue. Its readers count on it.
//! Whatever could make one fail, or could read one, calls [`World::disturb`] first: the skipped beats are counted,
//! the last one is stored, and the timer is set for the next.
//!
//! `nodes`, `elections` and `progress` have the timers. `conditions` says when they may rest, and `requests` which
//! requests end that.

mod conditions;
mod elections;
mod nodes;
mod progress;
mod requests;

use std::collections::BTreeMap;
use std::sync::Arc;

use self::elections::RestingElection;
use self::nodes::RestingNode;
use self::progress::RestingProgress;
use super::balancer::Router;
use super::{World, address_leases};
use controllers::custom::CustomEvent;
use controllers::{ControllerManager, ControllerManagerEvent};
use etcd::event::{EtcdEvent, ProcessEvent};
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant};
use kubelet::KubeletEvent;
use objects::{Key, Lease, Name, Object};
use protocol::client::Connection;
use protocol::client::connection::Call;
use protocol::event::{Event, Queued};
use protocol::process::Process;
use protocol::setup::Setup;
use scheduler::SchedulerEvent;

/// How long a part stays awake after a disturbance: longer than a request or a broken connection lasts.
const AWAKE: Duration = Duration::from_secs(60);

#[derive(Clone, Debug, Default)]
pub(super) struct Rest {
    nodes: BTreeMap<u32, RestingNode>,
    /// The numbers of the nodes. New ones are added when one is looked up.
    node_numbers: Arc<BTreeMap<Name, u32>>,
    /// By the key of their Lease.
    elections: BTreeMap<Key, RestingElection>,
    progress: RestingProgress,
    /// The parts that were disturbed, and when to look whether that is over.
    awake: BTreeMap<Part, Instant>,
    /// The node whose checks of its status bring those of the network along, and so do not rest.
    checks_network: Option<u32>,
    /// Since when an API server has had no room for another request.
    busy_since: Option<Instant>,
    /// The usual time from a write to its reply.
    round_trip: Duration,
    /// Whether a client works on etcd itself, where every write counts.
    is_over: bool,
    are_events_read: bool,
    are_events_missing: bool,
    /// Whether the last skipped renewal of some Lease could not be stored.
    are_leases_old: bool,
}

/// What is disturbed as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    /// etcd, the API servers and the controller managers, on which all heartbeats depend.
    ControlPlane,
    /// Any other process, with its links.
    Client(Endpoint),
    /// The Node object of a kubelet.
    Node(u32),
}

impl Part {
    pub fn of(endpoint: Endpoint) -> Part {
        match endpoint {
            Endpoint::Etcd(_) | Endpoint::ApiServer(_) | Endpoint::ControllerManager(_) => Part::ControlPlane,
            client => Part::Client(client),
        }
    }

    /// What is disturbed if a client's watches are late or break. Its other events wait behind the reports of nodes, if
    /// it watches those.
    pub fn of_watches(client: Endpoint) -> Part {
        match client {
            Endpoint::Scheduler(_) | Endpoint::Custom(_) => Part::ControlPlane,
            other => Part::of(other),
        }
    }

    /// `None`: no heartbeat takes this link.
    fn of_link(from: Endpoint, to: Endpoint) -> Option<Part> {
        match (from, to) {
            (Endpoint::ApiServer(_), client) => Some(Part::of_watches(client)),
            (client, Endpoint::ApiServer(_)) => Some(Part::of(client)),
            (Endpoint::Etcd(_), Endpoint::Etcd(_)) => Some(Part::ControlPlane),
            _ => None,
        }
    }
}

impl Rest {
    pub fn new(setup: &Setup) -> Self {
        let awake = [(Part::ControlPlane, Instant::START)].into();
        Rest { awake, round_trip: conditions::round_trip(setup), ..Rest::default() }
    }
}

impl World {
    /// Lets the timer of this event rest, if it may. Returns whether it does: the event is then not handled.
    #[inline]
    pub(super) fn comes_to_rest(&mut self, event: &Event, cause: RecordId) -> bool {
        match *event {
            Event::Kubelet(node, KubeletEvent::RenewLease) => self.rest_lease(node, cause),
            Event::Kubelet(node, KubeletEvent::StatusCheck) => self.rest_status(node, cause),
            Event::Scheduler(number, SchedulerEvent::Elect) => self.rest_election(Process::Scheduler(number), cause),
            Event::Custom(number, CustomEvent::Elect) => self.rest_election(Process::Custom(number), cause),
            Event::ControllerManager(number, ControllerManagerEvent::Elect) => {
                self.rest_election(Process::ControllerManager(number), cause)
            }
            Event::ControllerManager(number, ControllerManagerEvent::Requeue { which, .. }) => {
                self.allow_sleep(number, which);
                false
            }
            Event::Etcd(_, EtcdEvent::Process { event: ProcessEvent::ProgressTick, .. }) => {
                self.rest_progress(event, cause)
            }
            _ => false,
        }
    }

    /// Something is about to happen to a part: wakes what depends on it, and keeps that awake for a while.
    pub(super) fn disturb(&mut self, part: Part) {
        if !matches!(part, Part::Node(_) | Part::Client(Endpoint::Kubelet(_))) {
            self.request_component_check();
        }
        if part == Part::ControlPlane {
            address_leases::wake(self);
        }
        if matches!(part, Part::ControlPlane | Part::Client(Endpoint::Outside)) {
            Router::of(self).wake_checks();
        }
        if !self.setup.outcomes_only {
            return;
        }

        self.rest.awake.insert(part, self.now + AWAKE);
        self.disturb_metrics(part);
        match part {
            Part::ControlPlane => {
                self.wake_nodes();
                self.wake_elections();
                self.wake_progress();
                self.tell_managers(ControllerManager::wake_rechecks);
            }
            Part::Client(Endpoint::Kubelet(node)) => self.wake_node(node),
            Part::Client(Endpoint::Scheduler(_) | Endpoint::Custom(_)) => self.wake_elections(),
            Part::Client(_) => {}
            Part::Node(node) => self.wake_status(node),
        }
    }

    pub(super) fn disturb_process(&mut self, process: Process) {
        self.disturb(Part::of(process.endpoint()));
    }

    pub(super) fn disturb_link(&mut self, from: Endpoint, to: Endpoint) {
        if let Some(part) = Part::of_link(from, to) {
            self.disturb(part);
        }
    }

    /// Counts all beats up to now, which have the random numbers of the present seed. They go on resting.
    pub(super) fn count_skipped_beats(&mut self) {
        self.count_skipped_renewals();
        self.count_skipped_attempts();
    }

    /// Stores the renewal that a process has skipped at `at`, and returns the new Lease. No component depends on that,
    /// so it is left out if it would take more than one step.
    fn store_skipped_renewal(&mut self, holder: Process, lease: &Object, at: Instant) -> Option<Arc<Object>> {
        let from = holder.endpoint();
        let call = Call::update(Object::Lease(Lease { renewed: self.setup.wall(at), ..lease_of(lease).clone() }));
        // The holder's own connection has counted this request already.
        let (request, _) = Connection::new(from, 0, 0).request(holder.agent(), call, self.now);

        let stored = self.renew_afterwards(from, request);
        self.rest.are_leases_old |= stored.is_none();
        stored
    }

    fn set_timer(&mut self, at: Instant, event: Event, cause: RecordId) {
        let owner = event.receiver();
        let incarnation = self.processes.incarnation(owner);
        self.push(at, owner, Queued { event, cause, incarnation });
    }
}

fn lease_of(object: &Object) -> &Lease {
    let Object::Lease(lease) = object else { unreachable!("{} is no Lease", object.key()) };
    lease
}

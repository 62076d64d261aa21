//! How the components of the control plane answer the probes of their kubelets.
//!
//! The answer follows from the component's state, whatever has caused that state. The API server runs its own checks.
//! Kubelets send probes only while a component may fail them, so a healthy control plane costs no events.
//!
//! Models: kubernetes v1.36.2 plugin/pkg/auth/authorizer/rbac/bootstrappolicy (system:public-info-viewer),
//! staging/src/k8s.io/apiserver/pkg/server/options/authorization.go (AlwaysAllowPaths); etcd v3.6
//! server/etcdserver/api/etcdhttp/health.go.

use std::collections::{BTreeMap, BTreeSet};

use apiserver::{ApiServer, ApiServerEvent};
use etcd::Member;
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant, Network};
use protocol::component_probe::{ComponentProbe, ProbeGet};
use protocol::event::{EtcdValue, Event, Queued};
use protocol::inside::InsideEvent;
use protocol::kubelet::{Outcome, Override, ProbeKind};
use protocol::process::Process;
use protocol::setup::Setup;

use super::World;
use super::active_faults::Target;
use super::component_logs::ComponentLogs;
use super::cpu_shortage::CpuShortages;
use super::faults::Faults;
use super::hanging::{Hanging, some_member_hangs};
use crate::faults::Fault;
use crate::packet_path::Health;

/// The paths that a client without credentials may read.
const OPEN_PATHS: [&str; 3] = ["/healthz", "/livez", "/readyz"];
/// Kubernetes: dialTimeout in storagebackend/factory/etcd3.go.
const DIAL_TIMEOUT: Duration = Duration::from_secs(20);
const WITHOUT_ETCD: &str =
    "E instance.go:233] Error creating leases: error creating storage factory: context deadline exceeded";

#[derive(Clone, Debug, Default)]
pub(super) struct ComponentProbes {
    /// Whether [`InsideEvent::CheckComponents`] is in the queue.
    is_check_due: bool,
    /// The components whose first container has started.
    started: BTreeSet<Process>,
    /// For each API server that has started while none of its members of etcd ran: when it gives up connecting.
    dial_deadlines: BTreeMap<u8, Instant>,
    /// The components whose container runs without a connection to the rest of the cluster.
    pub(super) unconnected: BTreeSet<Process>,
}

impl World {
    /// Something has happened to the control plane. Its effect shows once the present event is over.
    pub(super) fn request_component_check(&mut self) {
        if self.setup.like.is_some() && !std::mem::replace(&mut self.component_probes.is_check_due, true) {
            self.push_inside(Duration::ZERO, InsideEvent::CheckComponents, self.cause);
        }
    }

    /// Lets kubelets send the probes of the components that may fail them.
    pub(super) fn check_components(&mut self) {
        self.component_probes.is_check_due = false;
        let members = (0..self.etcd.len() as u8).map(Process::Etcd);
        for process in Vec::from_iter(members.chain(Process::control_plane(&self.setup))) {
            if self.is_running(process) && !self.is_surely_healthy(process) {
                self.override_component(process, Override::Doubted);
            }
        }
        self.end_servers_without_etcd();
    }

    fn end_servers_without_etcd(&mut self) {
        let mut deadlines = std::mem::take(&mut self.component_probes.dial_deadlines);
        deadlines.retain(|number, _| !runs_member_of(self, *number));
        for (number, deadline) in deadlines {
            let server = Process::ApiServer(number);
            if self.now < deadline {
                self.component_probes.dial_deadlines.insert(number, deadline);
            } else if self.is_running(server) {
                ComponentLogs::of(self).log_lines(server, &[WITHOUT_ETCD.to_owned()]);
                let cause = ComponentHealth::of(self).find_fault_of_etcd().unwrap_or(self.cause);
                self.because(cause, |world| world.override_component(server, Override::Exits(255)));
            }
        }
    }

    /// Whether a running component passes every health check.
    pub(super) fn is_surely_healthy(&self, process: Process) -> bool {
        ComponentHealth::of(self).is_surely_healthy(process)
    }

    /// A container of a component has started. Any but the first may have other flags or probes.
    pub(super) fn doubt_restarted_container(&mut self, process: Process) {
        if matches!(process, Process::Proxy(_)) {
            return;
        }
        if !self.component_probes.started.insert(process) || self.start_problems.contains_key(&process) {
            self.override_component(process, Override::Doubted);
            if let Process::ApiServer(number) = process
                && !runs_member_of(self, number)
            {
                self.component_probes.dial_deadlines.insert(number, self.now + DIAL_TIMEOUT);
                self.push_inside(DIAL_TIMEOUT, InsideEvent::CheckComponents, self.cause);
            }
        }
    }

    pub(super) fn receive_probe(&mut self, probe: ComponentProbe, cause: RecordId) {
        let ComponentProbe { process, which, .. } = probe;
        let is_unconnected = self.component_probes.unconnected.contains(&process);
        if probe.misses_port || !self.is_running(process) && !is_unconnected {
            return self.answer_probe(process, which, Outcome::Refused, cause);
        }
        if self.is_hanging(process) {
            // Send the timeout just before the kubelet's own timer fires, so that the hang is recorded as its cause.
            let cause = self.faults.find_record(&Target::Hangs(process)).unwrap_or(cause);
            let answer = InsideEvent::Probed { process, which, outcome: Outcome::Timeout };
            return self.push_inside(probe.timeout - Duration::from_nanos(1), answer, cause);
        }

        let Some(ProbeGet { is_tls, path }) = probe.request.clone() else {
            return self.answer_probe(process, which, Outcome::Ok, cause);
        };
        let plain_path = path.split('?').next().unwrap_or(&path);
        let outcome = match process {
            Process::Etcd(_) if is_tls => Outcome::NotTls,
            Process::Etcd(_) if is_unconnected => Outcome::Ok,
            Process::Etcd(member) => match self.check_etcd_health(member, &path) {
                // A linearizable read waits for a leader.
                503 if !probe.has_waited && !ComponentHealth::of(self).has_etcd_leader(member) => {
                    let again = InsideEvent::Probe(ComponentProbe { has_waited: true, ..probe });
                    return self.push_inside(self.setup.profile.etcd.request_timeout, again, cause);
                }
                status => Outcome::Status(status),
            },
            _ if !is_tls => Outcome::Status(400),
            _ if !OPEN_PATHS.contains(&plain_path) => Outcome::Status(403),
            Process::ControllerManager(_) if plain_path != "/healthz" => Outcome::Status(404),
            Process::ApiServer(number) if !is_unconnected && !self.is_surely_healthy(process) => {
                let event = Event::ApiServer(number, ApiServerEvent::Probe { which, path });
                return self.push(self.now, Endpoint::Outside, Queued::to_any(event, cause));
            }
            _ => Outcome::Ok,
        };
        self.answer_probe(process, which, outcome, cause);
    }

    pub(super) fn answer_probe(&mut self, process: Process, which: ProbeKind, outcome: Outcome, cause: RecordId) {
        if outcome == Outcome::Timeout && !self.is_hanging(process) {
            // The process has stopped hanging before the timeout, so the probe succeeds after all.
            return self
                .override_component(process, Override::Answers { which, outcome: Outcome::Ok, is_healthy: false });
        }
        let is_success = matches!(outcome, Outcome::Ok | Outcome::Status(200));
        let is_healthy = is_success && self.is_surely_healthy(process);
        let needs_etcd =
            matches!(outcome, Outcome::Status(500 | 503)) && !ComponentHealth::of(self).is_etcd_unhindered();
        let cause = if needs_etcd { ComponentHealth::of(self).find_fault_of_etcd().unwrap_or(cause) } else { cause };
        self.because(cause, |world| {
            world.override_component(process, Override::Answers { which, outcome, is_healthy })
        });
    }

    /// The status with which a running member of etcd answers at a path of its health checks.
    pub fn check_etcd_health(&self, member: u8, path: &str) -> u16 {
        let (path, query) = path.split_once('?').unwrap_or((path, ""));
        let has = |option: &str| query.split('&').any(|given| given == option);
        let has_leader = ComponentHealth::of(self).has_etcd_leader(member);
        let is_healthy = match path {
            "/livez" => true,
            "/readyz" => has_leader || has("exclude=linearizable_read"),
            "/health" => {
                let mut alarms = self.etcd[usize::from(member)].store().members().alarms().iter();
                let is_excluded = alarms.all(|it| it.kind == etcd::AlarmKind::NoSpace && has("exclude=NOSPACE"));
                is_excluded && (has_leader || has("serializable=true"))
            }
            _ => return 404,
        };
        if is_healthy { 200 } else { 503 }
    }

    fn push_inside(&mut self, wait: Duration, event: InsideEvent, cause: RecordId) {
        self.push(self.now + wait, Endpoint::Outside, Queued::to_any(Event::Inside(Box::new(event)), cause));
    }
}

/// Whether one of the members of etcd runs that the manifest of an API server names.
fn runs_member_of(world: &World, server: u8) -> bool {
    let members = world.find_next_setup(Process::ApiServer(server)).members_of_server(server);
    members.into_iter().any(|member| world.is_running(Process::Etcd(member)))
}

/// Judges whether the components of the control plane would pass their probes.
struct ComponentHealth<'a> {
    now: Instant,
    setup: &'a Setup,
    health: &'a dyn Health,
    etcd: &'a [Member<EtcdValue>],
    apiservers: &'a [ApiServer],
    network: &'a Network,
    faults: &'a Faults,
    hanging: &'a Hanging,
    starved: &'a CpuShortages,
}

impl<'a> ComponentHealth<'a> {
    #[inline]
    pub fn of(world: &'a World) -> Self {
        ComponentHealth {
            now: world.now,
            setup: &world.setup,
            health: world,
            etcd: &world.etcd,
            apiservers: &world.apiservers,
            network: &world.network,
            faults: &world.faults,
            hanging: &world.hanging,
            starved: &world.starved,
        }
    }

    fn is_surely_healthy(&self, process: Process) -> bool {
        let is_well = match process {
            Process::ApiServer(number) => {
                self.apiservers[usize::from(number)].is_up(self.now) && self.is_etcd_unhindered()
            }
            Process::Etcd(_) => self.is_etcd_unhindered(),
            _ => true,
        };
        is_well && !self.health.is_hanging(process)
    }

    fn is_etcd_unhindered(&self) -> bool {
        let is_of_etcd = |endpoint: &Endpoint| matches!(endpoint, Endpoint::Etcd(_));
        self.etcd.iter().all(|it| it.is_unhindered(&self.setup.profile.etcd, self.now) && it.raft().leader().is_some())
            && !some_member_hangs(self.hanging)
            && !self.starved.keys().any(|process| is_of_etcd(&process.endpoint()))
            && !self.network.unhealthy().iter().any(|(from, to)| is_of_etcd(from) || is_of_etcd(to))
    }

    /// The record of the newest active fault that strikes a member of etcd or its machine.
    fn find_fault_of_etcd(&self) -> Option<RecordId> {
        let strikes_etcd = |part: &Fault| match part {
            Fault::NoPower(node) | Fault::ShutDown(node) => *node < self.setup.etcd_members.into(),
            Fault::Clock { .. } => false,
            other => other.strikes().iter().any(|endpoint| matches!(endpoint, Some(Endpoint::Etcd(_)))),
        };
        let (id, ..) = self.faults.in_force().filter(|(_, _, parts)| parts.iter().any(strikes_etcd)).last()?;
        self.faults.record_of(id)
    }

    fn has_etcd_leader(&self, member: u8) -> bool {
        self.etcd[usize::from(member)].raft().leader().is_some()
    }
}

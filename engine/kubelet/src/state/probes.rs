//! The probes of a container, and the results that its program gives them.

use k8s_openapi::api::core::v1 as api;

use super::Prober;
use kernel::Instant;
use kernel::out::RecordId;
use protocol::kubelet::schedule::Schedule;
use protocol::kubelet::{Outcome, ProbeKind};

/// The probes of a container that has any.
#[derive(Clone, Debug)]
pub(crate) struct Probes {
    pub(crate) of: [Option<Prober>; 3],
    pub(crate) health: Health,
}

impl Probes {
    pub(crate) fn of(container: &api::Container) -> Option<Box<Self>> {
        let of = ProbeKind::ALL.map(|which| which.of(container).map(Prober::new));
        of.iter().any(Option::is_some).then(|| Box::new(Probes { of, health: Health::default() }))
    }

    pub(crate) fn has(&self, which: ProbeKind) -> bool {
        self.of.get(which as usize).is_some_and(Option::is_some)
    }

    pub(crate) fn get(&mut self, which: ProbeKind) -> Option<&mut Prober> {
        self.of.get_mut(which as usize)?.as_mut()
    }

    /// The result of a probe for the container's present run, once its threshold is reached.
    pub(crate) fn result(&self, which: ProbeKind) -> Option<bool> {
        self.of.get(which as usize)?.as_ref()?.result
    }

    pub(crate) fn each(&mut self) -> impl Iterator<Item = &mut Prober> {
        self.of.iter_mut().flatten()
    }

    /// Whether there is a startup probe that has not succeeded yet.
    pub(crate) fn holds_back(&self) -> bool {
        self.of.first().is_some_and(|startup| startup.as_ref().is_some_and(|startup| startup.result != Some(true)))
    }
}

/// The probe results of a container.
#[derive(Clone, Debug, Default)]
pub(crate) struct Health {
    /// For each kind of probe: whether it is a command that does not wait for the program to listen.
    pub(crate) ignores_ports: [bool; 3],
    pub(crate) overrides: Vec<HealthOverride>,
    /// The results for each kind of probe from annotations.
    pub(crate) annotated: [Option<Schedule<Outcome>>; 3],
    /// Those that are predicted from the program.
    pub(crate) predicted: [Option<Schedule<Outcome>>; 3],
    /// Those of probes that fail behind the requests in its queue.
    pub(crate) queued: [Option<Outcome>; 3],
    pub(crate) unready: bool,
    /// Whether the program is unready because one of its volumes is full.
    pub(crate) lacks_space: bool,
    /// For each kind of probe: whether it is sent to the component of the control plane that the container runs.
    pub(crate) is_doubted: [bool; 3],
    /// Whether the container has been started before.
    pub(crate) begun: bool,
}

/// An override set by a script.
#[derive(Clone, Debug)]
pub(crate) struct HealthOverride {
    /// The probe; `None`: all.
    pub(crate) which: Option<ProbeKind>,
    pub(crate) since: Instant,
    pub(crate) schedule: Schedule<Outcome>,
    pub(crate) until_restart: bool,
    pub(crate) cause: RecordId,
}

//! Collects the assumptions that a run makes, and finds those that only the whole cluster shows. Nothing here changes a
//! run. `load` has those of traffic and metrics, `clients` those of `api_clients`.

pub(super) mod clients;
mod load;

use std::collections::{BTreeMap, BTreeSet};

use super::World;
use super::certificates::Certificates;
use crate::faults::Fault;
use crate::store::Store;
use addons::metrics_server::MetricsServer;
use apiserver::ApiServer;
use kernel::Instant;
use kubelet::Kubelet;
use objects::{Key, Kind, Node};
use protocol::assumption::{AssumptionKind, AssumptionReport, object_name};
use protocol::image_registry::{Registries, Trouble};
use protocol::process::Process;
use protocol::setup::Setup;

/// Maximum number of subjects of an assumption that are kept.
const MAX_SUBJECTS: usize = 1_000;
/// Ranges for nodes, each a /24, in the /16 that installers give to pods.
const RANGES: usize = 256;

#[derive(Clone, Debug, Default)]
pub(super) struct Assumptions {
    subjects: BTreeMap<AssumptionKind, BTreeSet<String>>,
    /// Those that have not been taken out yet.
    new: Vec<AssumptionReport>,
}

impl Assumptions {
    pub(super) fn has_new(&self) -> bool {
        !self.new.is_empty()
    }

    /// See [`World::report_assumption`].
    pub(super) fn report(&mut self, mut report: AssumptionReport, store: Store<'_>) {
        // A program cannot see its node's labels, so check here whether the node has another architecture than x86.
        if report.shortcut == AssumptionKind::Architecture {
            let node = store.object(Kind::Node, &Key::new("", &report.subject));
            match node.as_ref().and_then(|node| node.as_node()).map(Node::architecture) {
                None | Some(Node::X86) => return,
                Some(other) => report.detail = other.to_owned(),
            }
        }
        let subjects = self.subjects.entry(report.shortcut).or_default();
        let is_new = subjects.len() < MAX_SUBJECTS && !subjects.contains(&report.subject);
        if is_new && !crate::bootstrap::is_own_image(&report.image) {
            subjects.insert(report.subject.clone());
            self.new.push(report);
        }
    }
}

impl World {
    /// Notes an assumption, unless it is known for its subject, or concerns a program that comes with the cluster.
    pub fn report_assumption(&mut self, report: AssumptionReport) {
        self.assumptions.report(report, Store::of(&self.etcd));
    }

    /// Takes the assumptions that are new since the last call.
    #[inline]
    pub fn take_assumptions(&mut self) -> Vec<AssumptionReport> {
        let is_assumed = self.setup.like.is_some() && self.setup.network.node_ranges.is_none();
        if let Some(node) = self.setup.nodes.get(RANGES).filter(|_| is_assumed) {
            self.report_assumption(
                AssumptionKind::NodeRanges.about(object_name(Kind::Node, &Key::new("", &node.name))),
            );
        }
        std::mem::take(&mut self.assumptions.new)
    }

    /// Forgets the assumptions so far, such as those of the cluster's start. They count again from now on.
    pub fn forget_assumptions(&mut self) {
        self.assumptions = Assumptions::default();
    }
}

/// Checks whether the run relies on an assumption, and reports it.
pub(super) struct Checks<'a> {
    now: Instant,
    setup: &'a Setup,
    store: Store<'a>,
    apiservers: &'a [ApiServer],
    kubelets: &'a [Kubelet],
    metrics_server: Option<&'a MetricsServer>,
    custom_kinds: &'a [Kind],
    registries: &'a Registries,
    certificates: &'a Certificates,
    assumptions: &'a mut Assumptions,
}

impl<'a> Checks<'a> {
    #[inline]
    pub fn of(world: &'a mut World) -> Self {
        Checks {
            now: world.now,
            setup: &world.setup,
            store: Store::of(&world.etcd),
            apiservers: &world.apiservers,
            kubelets: &world.kubelets,
            metrics_server: world.metrics_server.as_deref(),
            custom_kinds: &world.extensions.kinds,
            registries: &world.registries,
            certificates: &world.certificates,
            assumptions: &mut world.assumptions,
        }
    }

    fn report_assumption(&mut self, report: AssumptionReport) {
        self.assumptions.report(report, self.store);
    }

    /// A fault begins. The end of a pull is decided at its start, so one that runs is spared.
    pub(super) fn check_running_pulls(&mut self, fault: &Fault) {
        if let Fault::Registry { scope, trouble: Trouble::Silent | Trouble::Refuses | Trouble::Slow(_) } = fault
            && let Some(image) = self.registries.running_pull(scope, self.now)
        {
            self.report_assumption(AssumptionKind::RunningPull.about(String::new()).detail(&**image));
        }
    }

    /// The clock of a process is ahead by so much. [ns]
    pub(super) fn check_certificates(&mut self, process: Process, ahead: i64) {
        if let Some(detail) = self.certificates.unsimulated_error(process, self.now.moved(ahead)) {
            self.report_assumption(AssumptionKind::Certificates.about(process.name(self.setup)).detail(detail));
        }
    }
}

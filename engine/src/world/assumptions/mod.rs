//! Collects the assumptions that a run makes, and finds those that only the whole cluster shows. Nothing here changes a
//! run. `load` has those of traffic and metrics, `clients` those of `api_clients`.

pub(super) mod clients;
mod load;

use std::collections::{BTreeMap, BTreeSet};

use super::World;
use crate::faults::Fault;
use objects::{Key, Kind, Node};
use protocol::assumption::{AssumptionKind, AssumptionReport, object_name};
use protocol::image_registry::Trouble;
use protocol::process::Process;

/// Maximum number of subjects of an assumption that are kept.
const MAX_SUBJECTS: usize = 1_000;
/// Ranges for nodes, each a /24, in the /16 that installers give to pods.
const RANGES: usize = 256;

#[derive(Clone, Debug, Default)]
pub(super) struct Assumptions {
    subjects: BTreeMap<AssumptionKind, BTreeSet<String>>,
    /// Those that have not been taken out yet.
    new: Vec<AssumptionReport>,
    /// Number of commands in pods that have called a program that is not simulated, and the last of these programs.
    missing: (u64, String),
}

impl Assumptions {
    pub(super) fn has_new(&self) -> bool {
        !self.new.is_empty()
    }
}

impl World {
    /// Notes an assumption, unless it is known for its subject, or concerns a program that comes with the cluster.
    pub fn report_assumption(&mut self, mut report: AssumptionReport) {
        // A program cannot see its node's labels, so check here whether the node has another architecture than x86.
        if report.shortcut == AssumptionKind::Architecture {
            let node = self.object(Kind::Node, &Key::new("", &report.subject));
            match node.as_ref().and_then(|node| node.as_node()).map(Node::architecture) {
                None | Some(Node::X86) => return,
                Some(other) => report.detail = other.to_owned(),
            }
        }
        if report.shortcut == AssumptionKind::MissingProgram && !report.image.is_empty() {
            self.assumptions.missing = (self.assumptions.missing.0 + 1, report.subject.clone());
        }
        let subjects = self.assumptions.subjects.entry(report.shortcut).or_default();
        let is_new = subjects.len() < MAX_SUBJECTS && !subjects.contains(&report.subject);
        if is_new && !crate::bootstrap::is_own_image(&report.image) {
            subjects.insert(report.subject.clone());
            self.assumptions.new.push(report);
        }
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

    /// How often commands in pods have called a program that is not simulated, and the last of these programs.
    pub fn missing_programs(&self) -> (u64, &str) {
        (self.assumptions.missing.0, &self.assumptions.missing.1)
    }

    /// Forgets the assumptions so far, such as those of the cluster's start. They count again from now on.
    pub fn forget_assumptions(&mut self) {
        self.assumptions = Assumptions::default();
    }

    #[deprecated(note = "use `report_assumption`")]
    pub fn report_shortcut(&mut self, report: AssumptionReport) {
        self.report_assumption(report);
    }

    #[deprecated(note = "use `take_assumptions`")]
    pub fn take_shortcuts(&mut self) -> Vec<AssumptionReport> {
        self.take_assumptions()
    }

    #[deprecated(note = "use `forget_assumptions`")]
    pub fn forget_shortcuts(&mut self) {
        self.forget_assumptions();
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
            self.report_assumption(AssumptionKind::Certificates.about(process.name(&self.setup)).detail(detail));
        }
    }
}

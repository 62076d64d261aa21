//! Collects the shortcuts that a run takes, and finds those that only the whole cluster shows. Nothing here changes a
//! run. `load` has those of traffic and metrics.

mod load;

use std::collections::{BTreeMap, BTreeSet};

use super::World;
use objects::{Key, Kind};
use protocol::process::Process;
use protocol::shortcut::{Shortcut, Taken, object_name};

/// Maximum number of subjects of a shortcut that are kept.
const MAX_SUBJECTS: usize = 1_000;
/// Ranges for nodes, each a /24, in the /16 that installers give to pods.
const RANGES: usize = 256;

#[derive(Clone, Debug, Default)]
pub(super) struct Shortcuts {
    subjects: BTreeMap<Shortcut, BTreeSet<String>>,
    /// Those that have not been taken out yet.
    new: Vec<Taken>,
    /// Number of commands in pods that have called a program that is not simulated, and the last of these programs.
    missing: (u64, String),
}

impl Shortcuts {
    pub(super) fn has_new(&self) -> bool {
        !self.new.is_empty()
    }
}

impl World {
    /// Notes a shortcut, unless it is known for its subject, or concerns a program that comes with the cluster.
    pub fn report_shortcut(&mut self, taken: Taken) {
        if taken.shortcut == Shortcut::MissingProgram && !taken.image.is_empty() {
            self.shortcuts.missing = (self.shortcuts.missing.0 + 1, taken.subject.clone());
        }
        let subjects = self.shortcuts.subjects.entry(taken.shortcut).or_default();
        let is_new = subjects.len() < MAX_SUBJECTS && !subjects.contains(&taken.subject);
        if is_new && !crate::bootstrap::is_own_image(&taken.image) {
            subjects.insert(taken.subject.clone());
            self.shortcuts.new.push(taken);
        }
    }

    /// Takes the shortcuts that are new since the last call.
    #[inline]
    pub fn take_shortcuts(&mut self) -> Vec<Taken> {
        let is_assumed = self.setup.like.is_some() && self.setup.network.node_ranges.is_none();
        if let Some(node) = self.setup.nodes.get(RANGES).filter(|_| is_assumed) {
            self.report_shortcut(Shortcut::NodeRanges.taken(object_name(Kind::Node, &Key::new("", &node.name))));
        }
        std::mem::take(&mut self.shortcuts.new)
    }

    /// How often commands in pods have called a program that is not simulated, and the last of these programs.
    pub fn missing_programs(&self) -> (u64, &str) {
        (self.shortcuts.missing.0, &self.shortcuts.missing.1)
    }

    /// Forgets the shortcuts so far, such as those of the cluster's start. They count again from now on.
    pub fn forget_shortcuts(&mut self) {
        self.shortcuts = Shortcuts::default();
    }

    /// The clock of a process is ahead by so much. [ns]
    pub(super) fn check_certificates(&mut self, process: Process, ahead: i64) {
        if let Some(detail) = self.certificates.unsimulated_error(process, self.now.moved(ahead)) {
            self.report_shortcut(Shortcut::Certificates.taken(process.name(&self.setup)).detail(detail));
        }
    }
}

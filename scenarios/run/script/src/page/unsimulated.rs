//! Which commands of a page depend on something that is not simulated. What they print is not what a reader sees, so it
//! is neither compared with the page nor written into it.

use std::collections::BTreeMap;

use container_data::{Notice, NoticeKind};
use page::Command;
use simulation::session::workstation::{CommandFacts, Store, Stored};

use super::gaps::{Gap, reads_unobserved};
use super::{LeftOut, Outcome};

/// What such commands have left behind.
#[derive(Clone, Default)]
pub(crate) struct Unsimulated {
    /// The files and variables that they have filled, with the reasons.
    filled: BTreeMap<Store, LeftOut>,
    /// The cluster if they would have changed it, and the files and variables that were filled from it since.
    gaps: BTreeMap<Store, Gap>,
}

impl Unsimulated {
    /// Why the output of a command is not a reader's. `own` is the reason if its own programs lack something.
    pub fn reason(&mut self, facts: &CommandFacts, own: Option<LeftOut>) -> Option<LeftOut> {
        pass_on(&mut self.filled, facts, own)
    }

    /// The gap of the cluster from which the output of a command comes.
    pub fn find_gap(&mut self, command: &Command, outcome: &Outcome) -> Option<Gap> {
        if outcome.facts.cluster.is_some() {
            self.gaps.remove(&Store::CLUSTER);
        }
        let own = self.gaps.get(&Store::CLUSTER).filter(|_| reads_unobserved(command, outcome)).cloned();
        pass_on(&mut self.gaps, &outcome.facts, own)
    }

    /// Notes that the cluster has a gap, if a command would have changed it for a reader.
    pub fn note_gap(&mut self, text: &str, outcome: &Outcome) {
        if let Some(gap) = Gap::left_by(text, outcome)
            && !matches!(self.gaps.get(&Store::CLUSTER), Some(Gap::Certain(_)))
        {
            self.gaps.insert(Store::CLUSTER, gap);
        }
    }
}

/// Gives what a command has written its own mark, or else the mark of what it has read. Returns that mark.
fn pass_on<T: Clone>(marks: &mut BTreeMap<Store, T>, facts: &CommandFacts, own: Option<T>) -> Option<T> {
    let mark = own.or_else(|| facts.flow.inputs.iter().find_map(|store| marks.get(store)).cloned());

    let written = facts.flow.outputs.iter().map(|(store, stored)| (store.clone(), *stored));
    for (store, stored) in written.chain(Store::list_exit_codes().map(|store| (store, Stored::Computed))) {
        match (stored, &mark) {
            (Stored::Appended, None) => {}
            (Stored::Constant, _) | (_, None) => drop(marks.remove(&store)),
            (_, Some(mark)) => drop(marks.insert(store, mark.clone())),
        }
    }
    mark
}

/// The reason if a part of a program that a command has called is not simulated. A notice that the page itself shows
/// is what the author expects.
pub(crate) fn find_lack(command: &Command, outcome: &Outcome) -> Option<LeftOut> {
    let shown = command.shown.as_ref().map(|shown| shown.text.as_str());
    let notices = &outcome.facts.notices;
    let counts = |notice: &Notice| match notice.kind {
        _ if shown.is_some_and(|shown| shown.contains(&notice.text)) => false,
        NoticeKind::Feature => true,
        // A page that shows no reply needs no more than some answer.
        NoticeKind::StandIn => shown.is_some(),
        _ => false,
    };
    // The lack has not reached the output, as when a page shows only the status of a reply.
    let is_as_shown = || {
        !notices.iter().any(|notice| outcome.output.contains(&notice.text))
            && shown.is_some_and(|shown| page::distance(shown, &outcome.output) == 0)
    };
    (notices.iter().any(counts) && !is_as_shown()).then_some(LeftOut::NotSimulated(None))
}

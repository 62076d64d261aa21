//! Ending exactly what one call has started, whatever has been started or repaired since.
//!
//! Unlike a scope of `faults`, this only watches: a call has the same effect whether or not it is ever ended. Within a
//! scope, each part belongs to a fault of the engine, so the scope ends it and the reports list it.

use std::collections::BTreeMap;

use wavetank_engine::faults::FaultId;
use wavetank_engine::objects::Name;

use super::Session;
use super::api_server::Resizes;
use super::pod_faults::Undo;
use super::programs::ProbeSetting;
use super::real_controllers::Supervisor;

/// What some calls have started. It is valid for their session, and for copies that are made afterwards.
#[derive(Clone, Debug, Default)]
pub struct Started(Vec<Part>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Fault(FaultId),
    /// An index of [`Endings::probes`].
    Probes(usize),
    /// The number of the removal of a static pod's manifest.
    Removal(u64),
    /// The number of a change of the API servers' size.
    Resize(u64),
    /// The number of an expiry of the control plane's certificates.
    Expiry(u64),
    /// The number of a fault that is aimed at a write of a real controller.
    Write(u64),
}

/// What can be ended although the engine does not count it as a fault.
#[derive(Clone, Debug, Default)]
pub(super) struct Endings {
    /// The parts so far, during [`Session::starting`].
    watched: Option<Started>,
    /// All calls of `health`, the oldest first.
    pub probes: Vec<ProbeSetting>,
    /// The manifests that are moved away, by node and file, with the number of the removal.
    pub removed: BTreeMap<(u32, Name), u64>,
    pub resizes: Resizes,
    /// The number of the latest expiry of certificates, until that expiry is ended.
    pub expiry: Option<u64>,
    last_number: u64,
    /// What is taken back when a fault ends.
    pub undo: Vec<(FaultId, Undo)>,
}

impl Started {
    /// Adds the faults of a scope.
    pub fn extend(&mut self, faults: &[FaultId]) {
        self.0.extend(faults.iter().copied().map(Part::Fault));
    }
}

impl Endings {
    pub fn started(&mut self, part: Part) {
        if let Some(Started(parts)) = &mut self.watched {
            parts.push(part);
        }
    }
}

impl Session {
    /// Starts a part of this kind, and returns its number. Within a scope it is also a fault with this label.
    pub(super) fn start_part(&mut self, kind: fn(u64) -> Part, label: &str) -> u64 {
        self.endings.last_number += 1;
        let number = self.endings.last_number;
        self.endings.started(kind(number));
        if self.scoped() {
            let fault = self.begin_fault(label, Vec::new());
            self.endings.undo.push((fault, Undo::Part(kind(number))));
        }
        number
    }

    /// Ends the fault that stands for a part in its scope, because the part has been taken back in another way.
    pub(super) fn end_fault_of(&mut self, part: Part) {
        let is_of_part = |(_, undo): &(FaultId, Undo)| matches!(undo, Undo::Part(other) if *other == part);
        if let Some(place) = self.endings.undo.iter().position(is_of_part) {
            let (fault, _) = self.endings.undo.remove(place);
            self.end_faults(&[fault]);
        }
    }

    /// Takes a part back, and returns a line for the transcript; `None` if it is over already.
    pub(super) fn end_part(&mut self, part: Part) -> Option<String> {
        self.end_fault_of(part);
        match part {
            Part::Fault(id) => self.end_faults(&[id]).first().map(|name| self.end_text(name)),
            Part::Probes(number) => self.end_health(number),
            Part::Removal(number) => self.end_removal(number),
            Part::Resize(number) => self.end_resize(number),
            Part::Expiry(number) => self.end_expiry(number),
            Part::Write(number) => Supervisor::of(self).end_write_fault(number),
        }
    }

    /// Calls `act`, and returns its result with what it has started.
    pub fn starting<T>(&mut self, act: impl FnOnce(&mut Session) -> T) -> (T, Started) {
        self.endings.watched = Some(Started::default());
        let result = act(self);
        (result, self.endings.watched.take().unwrap_or_default())
    }

    /// Ends the parts that are still active, and returns lines for the transcript.
    pub fn end_started(&mut self, Started(parts): &Started) -> Vec<String> {
        let mut faults = Vec::new();
        let mut lines = Vec::new();
        for part in parts {
            match *part {
                // The engine settles a target once for all faults that end together.
                Part::Fault(id) => faults.push(id),
                other => lines.extend(self.end_part(other)),
            }
        }
        let names = self.end_faults(&faults);
        lines.extend(names.iter().map(|name| self.end_text(name)));
        lines
    }
}

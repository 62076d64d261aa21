//! Ending exactly what one call has started, whatever has been started or repaired since.
//!
//! Unlike a scope of `faults`, this only watches: a call has the same effect whether or not it is ever ended.

use std::collections::BTreeMap;

use wavetank_engine::faults::FaultId;
use wavetank_engine::objects::Name;

use super::Session;
use super::api_server::Resizes;
use super::programs::ProbeSetting;
use super::real_controllers::Supervisor;

/// What some calls have started. It is valid for their session, and for copies that are made afterwards.
#[derive(Clone, Debug, Default)]
pub struct Started(Vec<Part>);

#[derive(Clone, Copy, Debug)]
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
    pub undo: Vec<(FaultId, super::pod_faults::Undo)>,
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

    /// Starts a part of this kind, and returns its number.
    pub fn start_numbered(&mut self, kind: fn(u64) -> Part) -> u64 {
        self.last_number += 1;
        self.started(kind(self.last_number));
        self.last_number
    }

    /// A manifest was moved away.
    pub fn add_removal(&mut self, node: u32, file: Name) {
        let number = self.start_numbered(Part::Removal);
        self.removed.insert((node, file), number);
    }
}

impl Session {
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
                Part::Fault(id) => faults.push(id),
                Part::Probes(number) => lines.extend(self.end_health(number)),
                Part::Removal(number) => lines.extend(self.end_removal(number)),
                Part::Resize(number) => lines.extend(self.end_resize(number)),
                Part::Expiry(number) => lines.extend(self.end_expiry(number)),
                Part::Write(number) => lines.extend(Supervisor::of(self).end_write_fault(number)),
            }
        }
        let names = self.end_faults(&faults);
        lines.extend(names.iter().map(|name| self.end_text(name)));
        lines
    }
}

//! Lost requests of the traffic generator: the periods in which a stream lost some, with their reasons.

use std::collections::BTreeMap;
use std::sync::Arc;

use kernel::Instant;
use protocol::trace::note::TrafficStep;
use protocol::trace::{Record, What};
use protocol::traffic::Loss;

use super::drawing::Window;

/// A period in which a stream of requests lost some.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LossPeriod {
    /// Since the script's start. [ns]
    pub start: u64,
    /// [ns]
    pub end: u64,
    /// Number of lost requests, by reason; empty while the period goes on.
    pub lost: Vec<(&'static str, u64)>,
}

/// Collects the losses of each stream, by its name.
pub struct Losses {
    window: Window,
    flows: BTreeMap<Arc<str>, Vec<LossPeriod>>,
}

impl Losses {
    pub fn new(zero: Instant, end: Instant) -> Self {
        Losses { window: Window { zero, end }, flows: BTreeMap::new() }
    }

    /// Handles the next record.
    pub fn take(&mut self, record: &Record) {
        let What::Traffic(passing) = &record.note.what else { return };
        let Some(at) = self.window.at(record.at) else { return };
        let periods = self.flows.entry(passing.flow.clone()).or_default();
        match passing.step {
            TrafficStep::Begins => {}
            TrafficStep::Loses => {
                let end = self.window.end.since(self.window.zero).as_nanos();
                periods.push(LossPeriod { start: at, end, lost: Vec::new() });
            }
            TrafficStep::Lost => {
                if let Some(last) = periods.last_mut() {
                    last.end = last.start + passing.lasted.as_nanos();
                    let reasons = Loss::ALL.into_iter().zip(passing.lost).filter(|(_, count)| *count > 0);
                    last.lost = reasons.map(|(why, count)| (why.as_str(), count)).collect();
                }
            }
        }
    }

    /// The streams by name; one without losses has no periods.
    pub fn finish(self) -> Vec<(String, Vec<LossPeriod>)> {
        self.flows.into_iter().map(|(name, periods)| (name.to_string(), periods)).collect()
    }
}

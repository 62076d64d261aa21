//! What the runs of a sweep have assumed, each once, whatever the order in which their results were stored.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use simulation::assumptions::{Assumption, Assumptions};

/// The number of a run's configuration, and its seed.
type RunKey = (usize, u64);

#[derive(Default)]
pub struct Assumed {
    /// By id and subject.
    all: BTreeMap<(String, String), Entry>,
}

struct Entry {
    /// The first run that made it, and its place among that run's.
    first: (RunKey, usize),
    /// In the words of that run.
    assumption: Assumption,
    runs: usize,
}

impl Assumed {
    pub(crate) fn add(&mut self, run: RunKey, assumptions: Vec<Assumption>) {
        for (place, assumption) in assumptions.into_iter().enumerate() {
            let first = (run, place);
            let new = || Entry { first, assumption: assumption.clone(), runs: 0 };
            let entry = self.all.entry(key(&assumption)).or_insert_with(new);
            entry.runs += 1;
            if first < entry.first {
                (entry.first, entry.assumption) = (first, assumption);
            }
        }
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// In the order of the runs.
    pub fn assumptions(&self) -> Assumptions {
        let mut ordered = BTreeMap::new();
        ordered.extend(self.all.values().map(|entry| (entry.first, &entry.assumption)));
        ordered.into_values().cloned().collect()
    }

    /// Number of runs that have made an assumption.
    pub fn runs(&self, assumption: &Assumption) -> usize {
        self.all.get(&key(assumption)).map_or(0, |entry| entry.runs)
    }

    /// The assumptions, each with its number of `runs`.
    pub(crate) fn json(&self) -> Vec<Value> {
        let one = |assumption: &Assumption| {
            let mut value = json!(assumption);
            value["runs"] = self.runs(assumption).into();
            value
        };
        self.assumptions().all().iter().map(one).collect()
    }
}

fn key(assumption: &Assumption) -> (String, String) {
    (assumption.id.clone(), assumption.subject.clone())
}

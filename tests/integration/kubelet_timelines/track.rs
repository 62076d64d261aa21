//! What a user sees of one pod, Service, Job or node over time.

use std::collections::BTreeMap;
use std::fmt;

use serde::Deserialize;

/// The tracks of one run, by names such as `pod/app` or `service`.
pub type Tracks = BTreeMap<String, Track>;

/// Each change of state, with its second since the scenario's start.
#[derive(Clone, Default, Deserialize)]
pub struct Track(pub Vec<(f64, String)>);

impl Track {
    /// Adds the state, unless the track is in this state already.
    pub fn observe(&mut self, second: f64, state: String) {
        if self.states().last() != Some(&state) {
            self.0.push((second, state));
        }
    }

    pub fn states(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(_, state)| state.as_str())
    }

    pub fn shows(&self, state: &str) -> bool {
        self.states().any(|shown| shown == state)
    }
}

impl<const N: usize> From<[(f64, &str); N]> for Track {
    fn from(changes: [(f64, &str); N]) -> Self {
        Track(changes.map(|(second, state)| (second, state.to_owned())).into())
    }
}

impl fmt::Display for Track {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let changes: Vec<String> = self.0.iter().map(|(second, state)| format!("{second:.1}s {state}")).collect();
        if changes.is_empty() { out.write_str("nothing") } else { out.write_str(&changes.join(", ")) }
    }
}

//! Quantities over virtual time in many runs: how often each value occurs at each instant.
//!
//! Values are counted and lines are not kept, so the memory for a quantity such as the number of ready pods does not
//! grow with the number of runs, and quantiles are exact and independent of the order of the runs. A run that has ended
//! keeps its last values: otherwise the end of a chart would show only the slowest runs.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use simulation::session::Nanos;

use super::lines::{Line, step};
use super::statistics::rank;

/// All quantities of a configuration.
#[derive(Clone, Debug, Default)]
pub struct Bands {
    /// Distance between two instants; 0 before the first run. [ns]
    step: Nanos,
    /// Number of the last instant.
    last: usize,
    quantities: BTreeMap<String, Quantity>,
}

#[derive(Clone, Debug, Default)]
struct Quantity {
    unit: String,
    /// The values at each instant with the number of runs that have them.
    instants: Vec<BTreeMap<Sorted, u64>>,
}

/// A finite number with a total order.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Sorted(f64);

/// Quantiles at an instant.
#[derive(Clone, Debug, PartialEq)]
pub struct Quantiles {
    /// [ns]
    pub at: Nanos,
    /// Number of runs that have a value.
    pub runs: u64,
    /// In the order of the request.
    pub values: Vec<f64>,
}

impl Eq for Sorted {}

impl PartialOrd for Sorted {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Sorted {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.total_cmp(&other.0)
    }
}

impl Bands {
    /// Adds a run of this length with its lines.
    pub fn add(&mut self, lines: &[Line], end: Nanos) {
        let own = step(end);
        self.widen(own.max(self.step), end);
        let factor = self.step / own;
        for line in lines {
            let last = self.last;
            let quantity = self
                .quantities
                .entry(line.name.clone())
                .or_insert_with(|| Quantity { unit: line.unit.clone(), instants: vec![BTreeMap::new(); last + 1] });
            // Runs may give it different units, and their order must not decide.
            if line.unit < quantity.unit {
                quantity.unit.clone_from(&line.unit);
            }
            let changes: Vec<(usize, f64)> =
                line.changes().map(|(instant, value)| (instant.div_ceil(factor) as usize, value)).collect();
            for (place, (from, value)) in changes.iter().enumerate() {
                let until = changes.get(place + 1).map_or(last + 1, |next| next.0);
                for counts in quantity.instants.iter_mut().take(until.min(last + 1)).skip(*from) {
                    *counts.entry(Sorted(*value)).or_default() += 1;
                }
            }
        }
    }

    /// Changes to a grid of this distance that reaches to `end`.
    fn widen(&mut self, step: Nanos, end: Nanos) {
        let factor = step.checked_div(self.step).unwrap_or(1) as usize;
        let before = self.last;
        self.last = before.div_ceil(factor).max(end.div_ceil(step) as usize);
        self.step = step;
        if (factor, self.last) == (1, before) {
            return;
        }
        for quantity in self.quantities.values_mut() {
            let at = |instant: usize| quantity.instants[(instant * factor).min(before)].clone();
            quantity.instants = (0..=self.last).map(at).collect();
        }
    }

    /// Names and units of the quantities.
    pub fn names(&self) -> impl Iterator<Item = (&str, &str)> {
        self.quantities.iter().map(|(name, quantity)| (name.as_str(), quantity.unit.as_str()))
    }

    /// Quantiles of a quantity by nearest rank at each instant at which a run has a value. `parts` are thousandths in
    /// ascending order.
    pub fn quantiles(&self, name: &str, parts: &[u64]) -> Vec<Quantiles> {
        let instants = self.quantities.get(name).map(|quantity| quantity.instants.as_slice()).unwrap_or_default();
        let numbered = (0..).zip(instants).filter(|(_, values)| !values.is_empty());
        numbered.map(|(instant, values)| at(instant * self.step, values, parts)).collect()
    }
}

fn at(at: Nanos, counts: &BTreeMap<Sorted, u64>, parts: &[u64]) -> Quantiles {
    let runs = counts.values().sum();
    let mut values = Vec::new();
    let mut below = 0;
    for (value, count) in counts {
        below += count;
        while parts.get(values.len()).is_some_and(|part| rank(runs, *part) <= below) {
            values.push(value.0);
        }
    }
    Quantiles { at, runs, values }
}

#[cfg(test)]
mod tests {
    use super::*;

    const S: Nanos = 1_000_000_000;

    fn line(changes: &str) -> Vec<Line> {
        vec![Line { name: "x".into(), unit: String::new(), changes: changes.into() }]
    }

    #[test]
    fn the_order_of_runs_of_any_length_does_not_matter() {
        // Grids of 10 ms, 50 ms and 500 ms.
        let runs = [(line("0 0 100 1 301 2"), 3 * S + 1), (line("0 5"), S), (line("2 7 120 8"), 60 * S), (line(""), S)];
        let all = |order: [usize; 4]| {
            let mut bands = Bands::default();
            order.iter().for_each(|run| bands.add(&runs[*run].0, runs[*run].1));
            bands.quantiles("x", &[0, 500, 1_000])
        };
        let expected = all([0, 1, 2, 3]);
        assert_eq!(expected, all([3, 2, 1, 0]));
        assert_eq!(expected, all([1, 2, 0, 3]));
        let at = |seconds: u64| expected.iter().find(|one| one.at == seconds * S).map(|one| (one.runs, &*one.values));
        assert_eq!(at(0), Some((2, &[0.0, 0.0, 5.0][..])));
        assert_eq!(at(1), Some((3, &[1.0, 5.0, 7.0][..])));
        assert_eq!(at(60), Some((3, &[2.0, 5.0, 8.0][..])));
        assert_eq!(expected.len(), 121);
    }
}

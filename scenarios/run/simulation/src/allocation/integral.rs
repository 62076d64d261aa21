//! The integral of a value over time, in a fixed amount of memory.

use crate::duration::Nanos;

/// When a run gets longer than this many periods, their length doubles.
const MAX_PERIODS: u64 = 256;
const FIRST_PERIOD: Nanos = 1_000_000_000;

#[derive(Clone, Debug)]
pub(super) struct Integral {
    value: f64,
    /// The instant up to which `sums` are computed.
    since: Nanos,
    period: Nanos,
    /// For each period from the start; those at the end may be missing. [value × ns]
    sums: Vec<f64>,
}

impl Default for Integral {
    fn default() -> Self {
        Integral { value: 0.0, since: 0, period: FIRST_PERIOD, sums: Vec::new() }
    }
}

impl Integral {
    #[inline]
    pub fn set(&mut self, at: Nanos, value: f64) {
        if value != self.value {
            self.advance(at);
            self.value = value;
        }
    }

    /// The length of a period, and the integral of each period up to `end`. That length depends only on `end`.
    pub fn list_sums(&self, end: Nanos) -> (Nanos, Vec<f64>) {
        let mut finished = self.clone();
        finished.advance(end);
        finished.sums.resize(end.div_ceil(finished.period) as usize, 0.0);
        (finished.period, finished.sums)
    }

    /// [value × ns]
    pub fn compute_total(&self, end: Nanos) -> f64 {
        self.sums.iter().sum::<f64>() + self.value * (end - self.since) as f64
    }

    fn advance(&mut self, to: Nanos) {
        assert!(to >= self.since, "time goes back from {} to {to}", self.since);
        while to > self.period.saturating_mul(MAX_PERIODS) {
            self.sums = self.sums.chunks(2).map(|pair| pair.iter().sum()).collect();
            self.period *= 2;
        }

        while self.value != 0.0 && self.since < to {
            let place = (self.since / self.period) as usize;
            let end = to.min(self.period.saturating_mul(place as u64 + 1));
            if self.sums.len() <= place {
                self.sums.resize(place + 1, 0.0);
            }
            self.sums[place] += self.value * (end - self.since) as f64;
            self.since = end;
        }
        self.since = to;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn periods_double_and_keep_the_total() {
        let second = FIRST_PERIOD;
        let mut integral = Integral::default();
        integral.set(10 * second, 2.0);
        integral.set(700 * second, 0.0);

        let (period, sums) = integral.list_sums(1_001 * second);
        assert_eq!((period, sums.len()), (4 * second, 251));
        assert_eq!(sums[..4], [0.0, 0.0, 4e9, 8e9]);
        assert_eq!(sums.iter().sum::<f64>(), 1_380e9);
        assert_eq!(integral.compute_total(1_001 * second), 1_380e9);
    }
}

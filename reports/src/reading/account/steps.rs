//! A value over time.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::Nanos;

/// Each value holds from its instant until the next. Before the first it is unknown, or its object did not exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Steps<T>(Vec<(Nanos, T)>);

impl<T> Default for Steps<T> {
    fn default() -> Self {
        Steps(Vec::new())
    }
}

impl<T> Steps<T> {
    /// Of several values at one instant the last stays. So does the very first: it is the state before the script.
    pub fn set(&mut self, at: Nanos, value: T)
    where
        T: PartialEq,
    {
        debug_assert!(self.0.last().is_none_or(|last| last.0 <= at), "time does not go back");
        if self.0.len() > 1 {
            self.0.pop_if(|last| last.0 == at);
        }
        if self.last() != Some(&value) {
            self.0.push((at, value));
        }
    }

    /// Like `set`, but keeps an earlier value of the same instant.
    pub fn append(&mut self, at: Nanos, value: T) {
        debug_assert!(self.0.last().is_none_or(|last| last.0 <= at), "time does not go back");
        self.0.push((at, value));
    }

    /// Makes the last value the only one.
    pub fn keep_last(&mut self) {
        self.0.drain(..self.0.len().saturating_sub(1));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn changes(&self) -> &[(Nanos, T)] {
        &self.0
    }

    /// The changes within a period.
    pub fn changes_in(&self, period: Range<Nanos>) -> &[(Nanos, T)] {
        let rest = &self.0[self.0.partition_point(|step| step.0 < period.start)..];
        &rest[..rest.partition_point(|step| step.0 < period.end)]
    }

    pub fn last(&self) -> Option<&T> {
        self.0.last().map(|step| &step.1)
    }

    /// The value after all changes of an instant.
    pub fn at(&self, at: Nanos) -> Option<&T> {
        self.0[..self.0.partition_point(|step| step.0 <= at)].last().map(|step| &step.1)
    }

    /// The values that hold in a period, each with its part of that period.
    pub fn during(&self, period: Range<Nanos>) -> impl Iterator<Item = (Range<Nanos>, &T)> {
        let first = self.0.partition_point(|step| step.0 <= period.start).saturating_sub(1);
        let steps = self.0[first..].iter().take_while(move |step| step.0 < period.end);
        let ends = steps.clone().skip(1).map(|step| step.0).chain([period.end]);

        let parts = steps.zip(ends).map(move |((from, value), to)| (period.start.max(*from)..to, value));
        parts.filter(|(part, _)| !part.is_empty())
    }

    /// How long something held in a period; `None` if the value is not known in any part of it.
    pub fn time_with(&self, period: Range<Nanos>, holds: impl Fn(&T) -> bool) -> Option<Nanos> {
        let times = self.during(period).map(|(part, value)| if holds(value) { part.end - part.start } else { 0 });
        times.reduce(|sum, time| sum + time)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_period_has_only_what_is_known_of_it() {
        let mut steps = Steps::default();
        for (at, value) in [(10, 3), (20, 0), (20, 3), (30, 1), (40, 3)] {
            steps.set(at, value);
        }

        assert_eq!(steps.during(0..40).collect::<Vec<_>>(), [(10..30, &3), (30..40, &1)]);
        assert_eq!(steps.time_with(35..99, |value| *value < 3), Some(5));
        assert_eq!(steps.time_with(0..10, |_| true), None);
        assert_eq!((steps.at(9), steps.at(30)), (None, Some(&1)));
    }
}

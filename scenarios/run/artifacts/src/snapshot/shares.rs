//! The rounded share of lost requests, such as `≈35%`, and the tolerance with which it is compared.

use std::cmp::Ordering;

use super::times::ABOUT;

/// Two shares differ if one is at least `FACTOR` times as large as the other and also `MARGIN` points larger, or if it
/// is `WIDE_MARGIN` points larger. So one pod more on a node that is cut off makes no difference.
const FACTOR: u64 = 3;
const MARGIN: u64 = 5;
const WIDE_MARGIN: u64 = 40;
/// With few requests, they must also be so many standard deviations apart.
const DEVIATIONS: u64 = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Share {
    pub percent: u64,
    /// The number of requests from which it was measured. It is not stored.
    pub requests: u64,
}

impl Share {
    /// `lost` is at least 1, and at most `requests`.
    pub fn new(lost: u64, requests: u64) -> Self {
        let unit = if lost * 20 < requests { 1 } else { 5 };
        let percent = (lost * 200 + unit * requests) / (2 * unit * requests) * unit;
        Share { percent: percent.max(1), requests }
    }

    pub fn parse(text: &str) -> Option<Self> {
        let percent = text.strip_prefix(ABOUT)?.strip_suffix('%')?.parse().ok()?;
        (1..=100).contains(&percent).then_some(Share { percent, requests: 0 })
    }

    pub fn write(self) -> String {
        format!("{ABOUT}{}%", self.percent)
    }

    /// The share for one of so many pods.
    pub fn divide(self, pods: u64) -> Self {
        Share { percent: self.percent.div_ceil(pods), ..self }
    }

    /// `Equal` if the two are within the tolerance. Each was measured from at least so many requests.
    pub fn compare(self, other: Share, requests: u64) -> Ordering {
        let smaller = self.percent.min(other.percent);
        let distance = self.percent.abs_diff(other.percent);
        let is_large = distance >= ((FACTOR - 1) * smaller).clamp(MARGIN, WIDE_MARGIN);

        // The variance of the distance is 2 * p * (100 - p) / requests, where p is the mean of the two.
        let sum = self.percent + other.percent;
        let is_certain = requests.saturating_mul(2 * distance.pow(2)) >= DEVIATIONS.pow(2) * sum * (200 - sum);
        if is_large && is_certain { self.percent.cmp(&other.percent) } else { Ordering::Equal }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_is_rounded_but_never_to_nothing() {
        let written = [1, 24, 49, 74, 333, 950, 980].map(|lost| Share::new(lost, 1_000).write());
        assert_eq!(written, ["≈1%", "≈2%", "≈5%", "≈5%", "≈35%", "≈95%", "≈100%"]);
    }

    #[test]
    fn shares_differ_if_they_are_far_apart_and_chance_cannot_explain_it() {
        let differ = |one, other, requests| Share::new(one, 100).compare(Share::new(other, 100), requests).is_ne();
        for (one, other) in [(5, 95), (5, 15), (1, 10), (50, 90)] {
            assert!(differ(one, other, 3_000) && differ(other, one, 3_000), "{one} and {other}");
        }
        for (one, other) in [(1, 4), (5, 10), (25, 50), (35, 65), (100, 100)] {
            assert!(!differ(one, other, 3_000), "{one} and {other}");
        }
        assert!(!differ(20, 70, 12) && differ(5, 95, 12));
    }
}

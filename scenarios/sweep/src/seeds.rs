//! Sets of seeds as the command line takes them and as reports name them: `1..200`, `1,3-5,7`.

use std::collections::BTreeSet;

/// Limit on the seeds of a sweep; more is taken for a typing error.
const MOST: u64 = 10_000_000;

/// Different seeds in ascending order, at least one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seeds(Vec<u64>);

impl Seeds {
    /// Reads numbers and ranges, separated by commas. Both ends of a range belong to it. The error is a sentence.
    pub fn parse(text: &str) -> Result<Seeds, String> {
        let wrong = || format!("{text:?} names no seeds; write them like 1..200 or 1,3-5,7");
        let number = |text: &str| text.trim().parse::<u64>().map_err(|_| wrong());
        let mut seeds = BTreeSet::new();
        for part in text.split(',') {
            let (first, last) = match part.split_once("..").or_else(|| part.split_once('-')) {
                Some((first, last)) => (number(first)?, number(last.trim_start_matches('='))?),
                None => (number(part)?, number(part)?),
            };
            if last < first {
                return Err(format!("the range {} has no seed", part.trim()));
            }
            if last - first >= MOST || seeds.len() as u64 + (last - first) >= MOST {
                return Err(format!("{} are more than {MOST} seeds", text.trim()));
            }
            seeds.extend(first..=last);
        }
        Ok(Seeds(seeds.into_iter().collect()))
    }

    pub fn as_slice(&self) -> &[u64] {
        &self.0
    }
}

impl From<u64> for Seeds {
    fn from(seed: u64) -> Self {
        Seeds(vec![seed])
    }
}

impl std::fmt::Display for Seeds {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str(&text(&self.0))
    }
}

/// Ascending seeds as text that [`Seeds::parse`] reads: `1,3-5,7`.
pub fn text(ascending: &[u64]) -> String {
    let mut ranges: Vec<(u64, u64)> = Vec::new();
    for &seed in ascending {
        match ranges.last_mut().filter(|range| range.1.checked_add(1) == Some(seed)) {
            Some(range) => range.1 = seed,
            None => ranges.push((seed, seed)),
        }
    }
    let part = |(first, last): (u64, u64)| match last - first {
        0 => first.to_string(),
        1 => format!("{first},{last}"),
        _ => format!("{first}-{last}"),
    };
    ranges.into_iter().map(part).collect::<Vec<_>>().join(",")
}

/// The same with a noun: `seed 3`, `seeds 3-5`.
pub(crate) fn named(ascending: &[u64]) -> String {
    format!("{} {}", if ascending.len() == 1 { "seed" } else { "seeds" }, text(ascending))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_report_names_can_be_typed_again() {
        for (typed, named) in [
            ("1..5", "1-5"),
            ("1..=3,9", "1-3,9"),
            ("7, 2", "2,7"),
            ("1,3-5,7", "1,3-5,7"),
            ("4,5", "4,5"),
            ("3,3,3", "3"),
            ("18446744073709551615", "18446744073709551615"),
        ] {
            let seeds = Seeds::parse(typed).unwrap();
            assert_eq!(seeds.to_string(), named, "{typed}");
            assert_eq!(Seeds::parse(named), Ok(seeds));
        }
    }

    #[test]
    fn mistakes_say_what_to_write() {
        assert!(Seeds::parse("5..1").unwrap_err().contains("has no seed"));
        assert!(Seeds::parse("0..18446744073709551615").unwrap_err().contains("more than"));
        for text in ["", "a", "1,,2", "-3", "1..", "1-2-3"] {
            assert!(Seeds::parse(text).unwrap_err().contains("1,3-5,7"), "{text}");
        }
    }
}

//! Sets of seeds as the command line takes them and as reports name them: `1..200`, `1,3-5,7`.

use std::fmt;
use std::ops::RangeInclusive;
use std::str::FromStr;

use wavetank_engine::kernel::sort::SharedSort;

/// Limit on the seeds of a sweep; more is taken for a typing error.
const MAX_SEEDS: u64 = 10_000_000;

/// Numbers and ranges as they were typed, at least one. Both ends of a range belong to it. Every command reads
/// `--seeds` with this; a range takes no memory, so each can have its own limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeedList {
    text: String,
    ranges: Vec<RangeInclusive<u64>>,
}

/// Why a text is refused as seeds. Each variant has the text, or the part of it that is wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SeedsError {
    Unreadable(String),
    EmptyRange(String),
    TooMany {
        text: String,
        max: u64,
    },
    /// A number alone, where it could be a seed as well as a count.
    Ambiguous(u64),
}

impl fmt::Display for SeedsError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SeedsError::Unreadable(text) => write!(out, "{text:?} names no seeds; write them like 1..200 or 1,3-5,7"),
            SeedsError::EmptyRange(range) => write!(out, "the range {range} has no seed"),
            SeedsError::TooMany { text, max } => write!(out, "{text} are more than {max} seeds"),
            SeedsError::Ambiguous(0) => write!(out, "a number alone is ambiguous; write --seed 0 for that seed"),
            SeedsError::Ambiguous(number) => {
                write!(out, "a number alone is ambiguous; write --seeds 1..{number} or --seed {number}")
            }
        }
    }
}

impl std::error::Error for SeedsError {}

impl FromStr for SeedList {
    type Err = SeedsError;

    fn from_str(text: &str) -> Result<SeedList, SeedsError> {
        let number = |part: &str| part.trim().parse::<u64>().map_err(|_| SeedsError::Unreadable(text.to_owned()));
        let range = |part: &str| {
            let (first, last) = match part.split_once("..").or_else(|| part.split_once('-')) {
                Some((first, last)) => (number(first)?, number(last.trim_start_matches('='))?),
                None => (number(part)?, number(part)?),
            };
            if last < first { Err(SeedsError::EmptyRange(part.trim().to_owned())) } else { Ok(first..=last) }
        };
        Ok(SeedList { text: text.trim().to_owned(), ranges: text.split(',').map(range).collect::<Result<_, _>>()? })
    }
}

impl From<RangeInclusive<u64>> for SeedList {
    fn from(range: RangeInclusive<u64>) -> Self {
        SeedList { text: format!("{}..{}", range.start(), range.end()), ranges: vec![range] }
    }
}

impl SeedList {
    /// Reads the value of `--seeds`, as distinct seeds. It refuses a number alone, which could be a seed or a count,
    /// except for 1, where both are the same.
    pub fn from_option(text: &str) -> Result<SeedList, SeedsError> {
        match text.trim().parse::<u64>() {
            Ok(number) if number != 1 => Err(SeedsError::Ambiguous(number)),
            _ => text.parse().map(SeedList::distinct),
        }
    }

    /// The seeds in the order of the list.
    pub fn iter(&self) -> impl Iterator<Item = u64> + '_ {
        self.ranges.iter().cloned().flatten()
    }

    /// The number of seeds, or `u64::MAX` if it is higher.
    pub fn count(&self) -> u64 {
        self.ranges.iter().fold(0, |sum: u64, range| sum.saturating_add(range.end() - range.start()).saturating_add(1))
    }

    /// The same seeds in ascending order, each once.
    fn distinct(mut self) -> SeedList {
        self.ranges.shared_sort_by_key(|range| *range.start());
        self.ranges.dedup_by(|next, kept| {
            let overlaps = next.start() <= kept.end();
            if overlaps {
                *kept = *kept.start()..=*kept.end().max(next.end());
            }
            overlaps
        });
        self
    }

    /// Refuses more than `max` seeds.
    pub fn at_most(self, max: u64) -> Result<SeedList, SeedsError> {
        if self.count() > max { Err(SeedsError::TooMany { text: self.text, max }) } else { Ok(self) }
    }
}

/// Different seeds in ascending order, at least one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seeds(Vec<u64>);

impl Seeds {
    /// Reads a [`SeedList`]. The error is a sentence.
    pub fn parse(text: &str) -> Result<Seeds, String> {
        let list = text.parse::<SeedList>().and_then(|list| list.distinct().at_most(MAX_SEEDS));
        list.map(|list| Seeds(list.iter().collect())).map_err(|error| error.to_string())
    }

    /// As [`SeedList::from_option`].
    pub fn from_option(text: &str) -> Result<Seeds, SeedsError> {
        Ok(Seeds(SeedList::from_option(text)?.at_most(MAX_SEEDS)?.iter().collect()))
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

impl fmt::Display for Seeds {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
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
    fn a_list_keeps_its_order_until_it_is_made_distinct() {
        let list: SeedList = "7,2..4,3,4-5".parse().unwrap();
        assert_eq!((list.iter().collect::<Vec<_>>(), list.count()), (vec![7, 2, 3, 4, 3, 4, 5], 7));
        assert_eq!(list.distinct().iter().collect::<Vec<_>>(), [2, 3, 4, 5, 7]);
        assert_eq!(SeedList::from(0..=u64::MAX).count(), u64::MAX);
    }

    #[test]
    fn an_option_refuses_a_number_that_could_be_a_count() {
        let read = ["5", " 0", "1", "5..5"].map(Seeds::from_option);
        assert_eq!(read, [Err(SeedsError::Ambiguous(5)), Err(SeedsError::Ambiguous(0)), Ok(1.into()), Ok(5.into())]);
    }

    #[test]
    fn errors_say_what_to_write() {
        assert!(Seeds::parse("5..1").unwrap_err().contains("has no seed"));
        assert!(Seeds::parse("0..18446744073709551615").unwrap_err().contains("more than"));
        for text in ["", "a", "1,,2", "-3", "1..", "1-2-3"] {
            assert!(Seeds::parse(text).unwrap_err().contains("1,3-5,7"), "{text}");
        }
    }
}

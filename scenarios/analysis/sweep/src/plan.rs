//! Which runs a sweep consists of, and which of them belong to a shard.

use std::collections::{BTreeMap, BTreeSet};

use super::grid::{Grid, Settings};
use super::header::Header;
use super::run::Task;
use super::seeds::Seeds;

/// A part of a sweep: the second of eight is `2/8`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shard {
    /// From 1.
    number: usize,
    count: usize,
}

/// The configurations of one or several sweeps of the same script.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Plan {
    /// Names of the settings.
    pub settings: Vec<String>,
    /// In the order of the reports.
    pub configurations: Vec<Planned>,
}

/// A configuration with its seeds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Planned {
    pub settings: Settings,
    pub seeds: BTreeSet<u64>,
}

impl Shard {
    /// Reads `I/N`, counted from 1. The error is a sentence.
    pub fn parse(text: &str) -> Result<Shard, String> {
        let numbers =
            text.split_once('/').and_then(|(number, count)| Some((number.parse().ok()?, count.parse().ok()?)));
        match numbers {
            Some((number, count)) if (1..=count).contains(&number) => Ok(Shard { number, count }),
            Some((0, _)) => Err("shards are counted from 1: the first of eight is 1/8".to_owned()),
            _ => Err(format!("{text:?} is not a shard; the second of eight is 2/8")),
        }
    }

    /// Whether the run at this position of the sweep belongs to the shard. Of `count` neighbours each shard has one;
    /// which one changes from group to group, so that no shard gets all runs of an expensive configuration.
    pub fn has(&self, position: usize) -> bool {
        let shift = (mixed((position / self.count) as u64) % self.count as u64) as usize;
        (position % self.count + shift) % self.count == self.number - 1
    }
}

/// The output function of SplitMix64: neighbours get numbers that have nothing in common.
fn mixed(number: u64) -> u64 {
    let mut bits = number.wrapping_add(1).wrapping_mul(0x9E37_79B9_7F4A_7C15);
    bits = (bits ^ (bits >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    bits = (bits ^ (bits >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    bits ^ (bits >> 31)
}

impl std::fmt::Display for Shard {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "{}/{}", self.number, self.count)
    }
}

/// All runs of a sweep, or of a shard. Seed by seed, so that an unfinished sweep has about as many runs of each
/// configuration.
pub fn tasks(grid: &Grid, seeds: &Seeds, shard: Option<Shard>) -> Vec<Task> {
    let each = seeds
        .as_slice()
        .iter()
        .flat_map(|seed| (0..grid.count()).map(|configuration| Task { configuration, seed: *seed, attempt: 0 }));
    let mine = each.enumerate().filter(|(position, _)| shard.is_none_or(|shard| shard.has(*position)));
    mine.map(|(_, task)| task).collect()
}

impl Plan {
    /// The union of what these headers plan. It does not depend on their order.
    pub fn of<'a>(headers: impl IntoIterator<Item = &'a Header>) -> Result<Plan, String> {
        let mut grids: BTreeMap<&Grid, BTreeSet<&str>> = BTreeMap::new();
        for header in headers {
            grids.entry(&header.grid).or_default().insert(&header.seeds);
        }
        let mut plan = Plan::default();
        let mut places: BTreeMap<Settings, usize> = BTreeMap::new();
        for (grid, texts) in grids {
            for name in grid.names() {
                if !plan.settings.iter().any(|known| known == name) {
                    plan.settings.push(name.to_owned());
                }
            }
            let mut seeds = BTreeSet::new();
            for text in texts {
                seeds.extend(Seeds::parse(text)?.as_slice());
            }
            for number in 0..grid.count() {
                let settings = grid.settings(number);
                let place = *places.entry(settings.clone()).or_insert(plan.configurations.len());
                match plan.configurations.get_mut(place) {
                    Some(planned) => planned.seeds.extend(&seeds),
                    None => plan.configurations.push(Planned { settings, seeds: seeds.clone() }),
                }
            }
        }
        Ok(plan)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::grid::Setting;

    #[test]
    fn shards_are_equal_parts_and_none_has_all_runs_of_a_configuration() {
        let grid = Grid(vec![Setting::parse("a=1,2,3,4").unwrap()]);
        let seeds = Seeds::parse("1..100").unwrap();
        let whole = tasks(&grid, &seeds, None);
        for count in [1, 2, 3, 4, 8] {
            let mut joined = Vec::new();
            for number in 1..=count {
                let part = tasks(&grid, &seeds, Some(Shard { number, count }));
                assert!(part.len().abs_diff(400 / count) <= 1);
                for configuration in 0..4 {
                    let runs = part.iter().filter(|task| task.configuration == configuration).count();
                    assert!((70 / count..=130 / count + 4).contains(&runs), "{number}/{count}: {runs}");
                }
                joined.extend(part);
            }
            joined.sort_by_key(|task| (task.seed, task.configuration));
            assert_eq!(joined, whole);
        }
    }

    #[test]
    fn shards_are_counted_from_1() {
        assert_eq!(Shard::parse("2/8").unwrap().to_string(), "2/8");
        assert!(Shard::parse("0/8").unwrap_err().contains("counted from 1"));
        for text in ["9/8", "1", "a/b", "1/0", "-1/2"] {
            assert!(Shard::parse(text).unwrap_err().contains("2/8"), "{text}");
        }
    }
}

//! Chooses the sizes that are tried, by bisection.

use std::collections::{BTreeMap, BTreeSet};

use rayon::prelude::*;
use serde::Serialize;
use simulation::assumptions::Assumptions;
use verdict::seeds::Verdicts;
use verdict::text::{describe_drain_flag, describe_missing_volumes};
use what_if::cluster::{Cluster, Fork};

use super::experiment::{Depth, Experiment};
use super::harm::Harms;
use super::pool::Pool;
use crate::survey::CheckError;

pub(super) struct Search<'a> {
    pool: &'a Pool,
    /// One for each seed.
    experiments: Vec<Experiment<'a>>,
    /// What the latest step at each size has shown.
    harms: BTreeMap<usize, Harms>,
    pub steps: Vec<Step>,
}

/// A size that was tried.
#[derive(Serialize)]
pub(super) struct Step {
    pub nodes: usize,
    pub failures: Depth,
    pub passes: bool,
}

impl<'a> Search<'a> {
    pub fn begin(cluster: &'a Cluster, pool: &'a Pool, forks: &[Fork]) -> Result<Self, CheckError> {
        assert!(!forks.is_empty(), "a question has at least one seed");
        let experiments: Vec<_> = forks.par_iter().map(|fork| Experiment::begin(cluster, fork)).collect();
        let experiments = experiments.into_iter().collect::<Result<_, _>>()?;
        Ok(Search { pool, experiments, harms: BTreeMap::new(), steps: Vec::new() })
    }

    /// The verdict on the cluster that is left alone.
    pub fn judge_today(&self) -> Verdicts {
        Verdicts::of(&Vec::from_iter(self.experiments.iter().map(|one| (one.seed(), one.idle.clone()))))
    }

    /// What the drains of all tried sizes have shown about data on the nodes.
    pub fn describe_local_data(&self) -> Vec<String> {
        let drained = BTreeSet::from_iter(self.experiments.iter().flat_map(|one| &one.notes.drained_with_empty_dir));
        let stores = BTreeSet::from_iter(self.experiments.iter().flat_map(|one| &one.notes.stores_without_volume));
        describe_missing_volumes(stores).into_iter().chain(describe_drain_flag(drained)).collect()
    }

    /// What the simulated questions take for granted.
    pub fn list_assumed(&self) -> Result<Vec<String>, CheckError> {
        self.experiments[0].list_assumed(self.pool)
    }

    pub fn has_zones(&self) -> bool {
        self.experiments[0].has_zones()
    }

    /// A size that passes all failures with all seeds, and whose next smaller size was seen to fail.
    pub fn find_fewest(&mut self) -> Result<usize, CheckError> {
        let likely = self.bisect(0, Depth::Sample)?;
        if likely == self.pool.size() || self.try_size(likely, Depth::All)? {
            return Ok(likely);
        }
        self.bisect(likely + 1, Depth::All)
    }

    /// `None` if the size was not tried.
    pub fn take_harms(&mut self, size: usize) -> Option<Harms> {
        self.harms.remove(&size)
    }

    /// The assumptions of all runs so far.
    pub fn list_assumptions(&self) -> Assumptions {
        self.experiments.iter().flat_map(|one| one.notes.assumptions.all()).cloned().collect()
    }

    pub fn list_warnings(&self) -> BTreeSet<String> {
        self.experiments.iter().flat_map(|one| &one.notes.warnings).cloned().collect()
    }

    /// Finds the smallest size from `low` on that passes. The size below `low`, if any, has failed. Today's size passes
    /// by definition, because the other sizes are compared with it.
    fn bisect(&mut self, mut low: usize, depth: Depth) -> Result<usize, CheckError> {
        let mut high = self.pool.size();
        while low < high {
            let middle = low.midpoint(high);
            if self.try_size(middle, depth)? {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        Ok(high)
    }

    /// Whether the size passes.
    fn try_size(&mut self, size: usize, depth: Depth) -> Result<bool, CheckError> {
        let seeds = if depth == Depth::All { self.experiments.len() } else { 1 };
        let experiments = self.experiments[..seeds].par_iter_mut();
        let of_seeds: Vec<_> = experiments.map(|one| one.try_size(self.pool, size, depth)).collect();

        let mut harms = Harms::default();
        for of_seed in of_seeds {
            harms.add(of_seed?);
        }
        let passes = harms.ruling_out.is_empty();
        self.harms.insert(size, harms);
        self.steps.push(Step { nodes: size, failures: depth, passes });
        Ok(passes)
    }
}

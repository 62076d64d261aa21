//! The verdicts of several seeds as one.

use std::collections::BTreeMap;
use std::mem::discriminant;

use serde::Serialize;
use wavetank_engine::kernel::sort::SharedSort;

use super::{Finding, Level, Reason, Subject, Verdict};
use crate::outcome::range::Range;

/// All that any seed has shown.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Verdicts {
    /// The worst of all seeds.
    pub level: Level,
    /// The seeds that had each verdict.
    pub seeds: BTreeMap<Level, Vec<u64>>,
    /// The most harmful first.
    pub findings: Vec<Recurring>,
    /// Workloads that lacked pods before the change, with the first seed.
    pub short_before: Vec<Subject>,
    /// Why, for those of them whose pods say so.
    pub short_reasons: Vec<(Subject, Reason)>,
    /// Number of workloads before the change.
    pub workloads: usize,
}

/// The findings of all seeds that have the same workload and the same kind of effect.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Recurring {
    /// The most harmful of them.
    #[serde(flatten)]
    pub worst: Finding,
    /// The seed that has it.
    pub seed: u64,
    /// Number of seeds that have one of them.
    pub runs: usize,
    /// Their shortest and longest time. [s]
    pub range: Range,
}

impl Verdicts {
    /// Combines the verdicts of runs, each with its seed.
    pub fn of(runs: &[(u64, Verdict)]) -> Self {
        let mut seeds: BTreeMap<Level, Vec<u64>> = BTreeMap::new();
        let mut found: BTreeMap<&Subject, Vec<Recurring>> = BTreeMap::new();
        for (seed, verdict) in runs {
            seeds.entry(verdict.level).or_default().push(*seed);
            for finding in &verdict.findings {
                let (known, seconds) = (found.entry(&finding.who).or_default(), finding.seconds);
                let is_alike = |one: &&mut Recurring| discriminant(&one.worst.effect) == discriminant(&finding.effect);
                let Some(alike) = known.iter_mut().find(is_alike) else {
                    known.push(Recurring {
                        worst: finding.clone(),
                        seed: *seed,
                        runs: 1,
                        range: Range(seconds, seconds),
                    });
                    continue;
                };
                alike.runs += 1;
                alike.range = Range(alike.range.0.min(seconds), alike.range.1.max(seconds));
                if finding.by_harm(&alike.worst).is_lt() {
                    (alike.worst, alike.seed) = (finding.clone(), *seed);
                }
            }
        }
        let mut findings: Vec<Recurring> = found.into_values().flatten().collect();
        findings.shared_sort_by(|a, b| a.worst.by_harm(&b.worst));
        let short_before = runs.first().map(|(_, verdict)| verdict.short_before.clone()).unwrap_or_default();
        let workloads = runs.first().map_or(0, |(_, verdict)| verdict.workloads);
        let short_reasons = runs.first().map(|(_, first)| first.short_reasons.clone()).unwrap_or_default();
        Verdicts {
            level: seeds.keys().copied().max().unwrap_or_default(),
            seeds,
            findings,
            short_before,
            short_reasons,
            workloads,
        }
    }

    /// Number of seeds.
    pub fn runs(&self) -> usize {
        self.seeds.values().map(Vec::len).sum()
    }
}

//! What the results of a sweep say: the spread of each figure, the settings that matter, and whether more seeds would
//! help.

pub mod best;
pub mod effects;
pub mod precision;

use best::Best;
use effects::Effects;
use script::Figure;
use serde::Serialize;
use wavetank_engine::kernel::sort::SharedSort;

use super::record::Ending;
use super::statistics::{Between, Intervals, quantile, share_between};
use super::table::{Column, Configuration, Table};

/// Everything about a figure.
#[derive(Clone, Debug, Serialize)]
pub struct Summary {
    pub name: String,
    pub unit: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub higher_is_better: Option<bool>,
    /// Whether the report for people has it.
    pub is_shown: bool,
    /// For each configuration; `None` if none of its runs has the figure.
    pub spreads: Vec<Option<Spread>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub effects: Option<Effects>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub best: Option<Best>,
    /// The worst run: the number of its configuration, its seed, and its value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub worst: Option<(usize, u64, f64)>,
}

/// The values of a figure in the runs of a configuration.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Spread {
    Numbers(Numbers),
    /// Of a figure that is true or false.
    Share(Share),
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Numbers {
    pub runs: usize,
    pub min: f64,
    pub p5: f64,
    pub median: f64,
    pub p95: f64,
    pub max: f64,
    pub median_between: Between,
    pub p95_between: Between,
}

/// The share of runs in which a figure is true.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Share {
    pub runs: usize,
    pub share: f64,
    pub between: Between,
}

/// Summarises all figures.
pub fn summaries(table: &Table) -> Vec<Summary> {
    let mut intervals = Intervals::default();
    let has_own = table.columns.iter().any(|column| !column.standard);
    let one = |(place, column): (usize, &Column)| {
        let spreads: Vec<_> = table.configurations.iter().map(|one| spread(one, place, &mut intervals)).collect();
        let is_telling = column.higher_is_better.is_some() || column.name == "virtual_time";
        Summary {
            name: column.name.clone(),
            unit: column.unit.clone(),
            higher_is_better: column.higher_is_better,
            is_shown: if has_own { !column.standard } else { is_telling },
            effects: effects::of(table, place),
            best: best::of(table, place, column),
            worst: worst(table, place, column),
            spreads,
        }
    };
    table.columns.iter().enumerate().map(one).collect()
}

/// The share of runs in which all expectations held, as a figure. `None` if they held in all.
pub fn held(table: &Table) -> Option<Summary> {
    let spread =
        |one: &Configuration| share(one.runs.iter().filter(|run| run.end == Ending::Held).count(), one.runs.len());
    table.runs().any(|(_, run)| matches!(run.end, Ending::Mistaken(_) | Ending::Failed(_))).then(|| Summary {
        name: "runs without a failure".to_owned(),
        unit: String::new(),
        higher_is_better: Some(true),
        is_shown: true,
        spreads: table.configurations.iter().map(spread).collect(),
        effects: None,
        best: None,
        worst: None,
    })
}

fn share(count: usize, runs: usize) -> Option<Spread> {
    let between = share_between(count as u64, runs as u64);
    (runs > 0).then(|| Spread::Share(Share { runs, share: count as f64 / runs as f64, between }))
}

impl Summary {
    /// Whether the figure is true or false.
    pub fn is_share(&self) -> bool {
        self.spreads.iter().flatten().all(|spread| matches!(spread, Spread::Share(_)))
    }
}

fn spread(configuration: &Configuration, column: usize, intervals: &mut Intervals) -> Option<Spread> {
    let figures: Vec<Figure> = configuration.runs.iter().filter_map(|run| run.values[column]).collect();
    let runs = figures.len();
    if figures.iter().all(|figure| matches!(figure, Figure::Flag(_))) {
        return share(figures.iter().filter(|figure| **figure == Figure::Flag(true)).count(), runs);
    }
    let mut values: Vec<f64> = figures.into_iter().map(Figure::number).collect();
    values.shared_sort_by(f64::total_cmp);
    Some(Spread::Numbers(Numbers {
        runs,
        min: *values.first()?,
        p5: quantile(&values, 50)?,
        median: quantile(&values, 500)?,
        p95: quantile(&values, 950)?,
        max: *values.last()?,
        median_between: intervals.between(&values, 500),
        p95_between: intervals.between(&values, 950),
    }))
}

/// The first of the runs with the worst value. There is none if all are equal.
fn worst(table: &Table, column: usize, about: &Column) -> Option<(usize, u64, f64)> {
    let higher_is_better = about.higher_is_better?;
    let runs = table.configurations.iter().enumerate();
    let runs = runs.flat_map(|(number, one)| one.runs.iter().map(move |run| (number, run)));
    let values = runs.filter_map(|(number, run)| Some((number, run.seed, run.values[column]?.number())));
    let is_worse = |one: f64, other: f64| if higher_is_better { one < other } else { one > other };
    let mut worst: Option<(usize, u64, f64)> = None;
    let mut differs = false;
    for run in values {
        differs |= worst.is_some_and(|worst| worst.2 != run.2);
        if worst.is_none_or(|worst| is_worse(run.2, worst.2)) {
            worst = Some(run);
        }
    }
    worst.filter(|_| differs)
}

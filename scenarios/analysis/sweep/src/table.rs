//! The results of a sweep in memory: a row for each run, a column for each figure.
//!
//! Rows and columns have an order that depends on the results only, not on the order in which they were stored.

use std::collections::BTreeMap;

use script::{Figure, Mistake, Mistakes};
use wavetank_engine::kernel::sort::SharedSort;

use super::assumed::Assumed;
use super::bands::Bands;
use super::grid::{SCHEDULER, Settings};
use super::plan::Plan;
use super::record::{Ending, Record, RunFigure};
use super::results::Results;

pub struct Table {
    /// Names of the settings.
    pub settings: Vec<String>,
    pub configurations: Vec<Configuration>,
    /// The figures; the script's own come first.
    pub columns: Vec<Column>,
    pub assumed: Assumed,
    /// The steps that have had no effect in any run.
    pub without_effect: Vec<Mistake>,
}

pub struct Configuration {
    pub settings: Settings,
    /// By seed.
    pub runs: Vec<Row>,
    /// Planned seeds without a result, in ascending order.
    pub missing: Vec<u64>,
    pub bands: Bands,
}

/// A run.
pub struct Row {
    pub seed: u64,
    pub end: Ending,
    /// A value for each column.
    pub values: Vec<Option<Figure>>,
}

/// What is known of a figure.
#[derive(Clone, Debug, PartialEq)]
pub struct Column {
    pub name: String,
    pub unit: String,
    pub higher_is_better: Option<bool>,
    pub standard: bool,
}

/// The names of figures, each stored once.
#[derive(Default)]
struct Names {
    numbers: BTreeMap<String, usize>,
    columns: Vec<Column>,
}

impl Names {
    fn number(&mut self, figure: &RunFigure) -> usize {
        let RunFigure { name, unit, higher_is_better, standard, .. } = figure;
        let column = || Column {
            name: name.clone(),
            unit: unit.clone(),
            higher_is_better: *higher_is_better,
            standard: *standard,
        };
        let Some(number) = self.numbers.get(name).copied() else {
            self.numbers.insert(name.clone(), self.columns.len());
            self.columns.push(column());
            return self.columns.len() - 1;
        };
        // Runs may describe a figure differently, and their order must not decide.
        let known = &mut self.columns[number];
        if (standard, unit, higher_is_better) < (&known.standard, &known.unit, &known.higher_is_better) {
            *known = column();
        }
        number
    }
}

/// A run before the columns are known.
type Loose = (Ending, Vec<(usize, Figure)>);

impl Table {
    /// The results of the planned runs.
    pub fn read(plan: &Plan, results: &Results) -> Result<Table, String> {
        let places: BTreeMap<&Settings, usize> =
            (0..).zip(&plan.configurations).map(|(n, one)| (&one.settings, n)).collect();
        let mut names = Names::default();
        let mut runs: Vec<BTreeMap<u64, Loose>> = plan.configurations.iter().map(|_| BTreeMap::new()).collect();
        let mut bands: Vec<Bands> = plan.configurations.iter().map(|_| Bands::default()).collect();
        let mut assumed = Assumed::default();
        let mut mistakes = Mistakes::default();
        results.each(|settings, record| {
            let Some(place) = places.get(settings).copied() else { return };
            if !plan.configurations[place].seeds.contains(&record.seed) {
                return;
            }
            bands[place].add(&record.lines, record.at);
            let Record { seed, end, figures, assumptions, steps, .. } = record;
            mistakes.add_run(&steps);
            assumed.add((place, seed), assumptions);
            let figures = figures.iter().map(|figure| (names.number(figure), figure.value)).collect();
            runs[place].insert(seed, (end, figures));
        })?;
        let order = order(&runs, &names.columns);
        let row = |(seed, (end, figures)): (u64, Loose)| {
            let value = |number: &usize| figures.iter().find(|(other, _)| other == number).map(|(_, value)| *value);
            Row { seed, end, values: order.iter().map(value).collect() }
        };
        let configurations = plan.configurations.iter().zip(runs).zip(bands).map(|((planned, runs), bands)| {
            let missing = planned.seeds.iter().filter(|seed| !runs.contains_key(seed)).copied().collect();
            Configuration {
                settings: planned.settings.clone(),
                missing,
                runs: runs.into_iter().map(row).collect(),
                bands,
            }
        });
        Ok(Table {
            settings: plan.settings.clone(),
            configurations: configurations.collect(),
            columns: order.iter().map(|number| names.columns[*number].clone()).collect(),
            assumed,
            without_effect: mistakes.list(),
        })
    }

    pub fn runs(&self) -> impl Iterator<Item = (&Configuration, &Row)> {
        self.configurations.iter().flat_map(|one| one.runs.iter().map(move |run| (one, run)))
    }

    /// A configuration for people: the settings that are not the same everywhere.
    pub fn label(&self, configuration: &Configuration) -> String {
        self.label_parts(configuration).join(" ")
    }

    /// The same, setting by setting.
    pub fn label_parts(&self, configuration: &Configuration) -> Vec<String> {
        let varies = |name: &&String| {
            let first = self.configurations.first().and_then(|one| one.settings.get(*name));
            self.configurations.iter().any(|one| one.settings.get(*name) != first)
        };
        let part = |name: &String| {
            let value = configuration.settings.get(name)?;
            Some(if name == SCHEDULER { value.clone() } else { format!("{}={value}", self.shorten_name(name)) })
        };
        self.settings.iter().filter(varies).filter_map(part).collect()
    }

    /// A flag loses the name of its component, which a chart has no room for, unless another setting ends alike.
    fn shorten_name<'a>(&self, name: &'a str) -> &'a str {
        let Some((_, flag)) = name.split_once('.') else { return name };
        let is_unique = self.settings.iter().all(|other| other == name || !other.ends_with(flag));
        if is_unique && simulation::settings::is_name(name) { flag } else { name }
    }
}

/// The columns in the order in which the runs have them, those of the script first.
fn order(runs: &[BTreeMap<u64, Loose>], columns: &[Column]) -> Vec<usize> {
    let mut order: Vec<usize> = Vec::new();
    let mut seen = vec![false; columns.len()];
    for (number, _) in runs.iter().flat_map(BTreeMap::values).flat_map(|(_, figures)| figures) {
        if !std::mem::replace(&mut seen[*number], true) {
            order.push(*number);
        }
    }
    order.shared_sort_by_key(|number| columns[*number].standard);
    order
}

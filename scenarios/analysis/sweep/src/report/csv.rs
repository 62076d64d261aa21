//! Tables for other programs: a line for each run, for each figure of a configuration, and for each instant.
//!
//! What is not there is empty.

use script::Figure;
use wavetank_reports::csv::Csv;

use super::Report;
use crate::analysis::Spread;
use crate::table::{Configuration, Table};

fn with_header<'a>(names: impl IntoIterator<Item = &'a str>) -> Csv {
    let mut rows = Csv::with_line_feeds();
    rows.row(super::distinct(names));
    rows
}

fn settings(table: &Table, configuration: &Configuration) -> Vec<String> {
    table.settings.iter().map(|name| configuration.settings.get(name).cloned().unwrap_or_default()).collect()
}

/// `runs.csv`: settings, seed, ending, messages, figures.
pub fn runs(table: &Table) -> String {
    let figures = table.columns.iter().map(|column| column.name.as_str());
    let names = table.settings.iter().map(String::as_str).chain(["seed", "ending", "messages"]);
    let mut rows = with_header(names.chain(figures));
    for (configuration, run) in table.runs() {
        let about = [run.seed.to_string(), run.end.word().to_owned(), run.end.messages().join("; ")];
        let figures = run.values.iter().map(|value| match value {
            None => String::new(),
            Some(Figure::Flag(flag)) => flag.to_string(),
            Some(Figure::Number(number)) => number.to_string(),
        });
        rows.row(settings(table, configuration).into_iter().chain(about).chain(figures));
    }
    rows.finish()
}

/// `figures.csv`: the spread of each figure in each configuration. Of yes and no, `median` is the share of yes.
pub fn figures(report: &Report) -> String {
    const COLUMNS: [&str; 12] = [
        "figure",
        "unit",
        "runs",
        "min",
        "p5",
        "median",
        "p95",
        "max",
        "median_low",
        "median_high",
        "p95_low",
        "p95_high",
    ];
    let table = &report.table;
    let mut rows = with_header(table.settings.iter().map(String::as_str).chain(COLUMNS));
    for summary in &report.summaries {
        for (configuration, spread) in table.configurations.iter().zip(&summary.spreads) {
            let values = match spread {
                None => vec![Some(0.0)],
                Some(Spread::Share(one)) => {
                    let share = Some(one.share);
                    let between = one.between;
                    vec![Some(one.runs as f64), None, None, share, None, None, between.0, between.1]
                }
                Some(Spread::Numbers(one)) => {
                    let values = [one.runs as f64, one.min, one.p5, one.median, one.p95, one.max].map(Some);
                    let between = [one.median_between, one.p95_between].into_iter().flat_map(|it| [it.0, it.1]);
                    values.into_iter().chain(between).collect()
                }
            };
            let values = (0..COLUMNS.len() - 2).map(|place| values.get(place).copied().flatten());
            let values = values.map(|value| value.map_or(String::new(), |value| value.to_string()));
            let about = [summary.name.clone(), summary.unit.clone()];
            rows.row(settings(table, configuration).into_iter().chain(about).chain(values));
        }
    }
    rows.finish()
}

/// `bands.csv`: quantiles of quantities over virtual time.
pub fn bands(table: &Table) -> String {
    const COLUMNS: [&str; 7] = ["quantity", "unit", "seconds", "runs", "p5", "median", "p95"];
    let mut rows = with_header(table.settings.iter().map(String::as_str).chain(COLUMNS));
    for configuration in &table.configurations {
        for (name, unit) in configuration.bands.names() {
            for one in configuration.bands.quantiles(name, &super::PARTS) {
                let about = [name.to_owned(), unit.to_owned(), (one.at as f64 / 1e9).to_string(), one.runs.to_string()];
                let values = one.values.iter().map(f64::to_string);
                rows.row(settings(table, configuration).into_iter().chain(about).chain(values));
            }
        }
    }
    rows.finish()
}

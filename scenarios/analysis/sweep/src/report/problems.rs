//! What went wrong and the worst runs, with the commands that repeat them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::Report;
use super::text::value;
use crate::analysis::Summary;
use crate::record::Ending;
use crate::{replay, seeds};
use simulation::number::counted;

/// Limit on the messages that are listed.
const MESSAGES: usize = 20;
/// Limit on the configurations that are listed for each.
const PLACES: usize = 8;

/// Numbers of configurations with the seeds of their runs.
type Places = BTreeMap<usize, Vec<u64>>;

/// Ordered with the worst first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Problem<'a> {
    exit_code: Reverse<u8>,
    heading: &'static str,
    message: &'a str,
    is_mistake: bool,
}

/// Each message once, the worst first, with the seeds and a command that repeats the first run.
pub fn problems(report: &Report) -> String {
    let mut found: BTreeMap<Problem<'_>, Places> = BTreeMap::new();
    for (number, configuration) in report.table.configurations.iter().enumerate() {
        for run in &configuration.runs {
            for message in run.end.messages() {
                let problem = Problem {
                    exit_code: Reverse(run.end.exit_code()),
                    heading: run.end.describe(),
                    message,
                    is_mistake: matches!(run.end, Ending::Mistaken(_)),
                };
                found.entry(problem).or_default().entry(number).or_default().push(run.seed);
            }
        }
    }
    let mut out = String::new();
    for (Problem { heading, message, is_mistake, .. }, places) in found.iter().take(MESSAGES) {
        out += &format!("{heading}: {message}\n");
        for (number, seeds) in places.iter().take(PLACES) {
            let label = report.table.label(&report.table.configurations[*number]);
            let label = if label.is_empty() { label } else { format!("{label}, ") };
            // An expectation may fail several times in a run.
            let mut seeds = seeds.clone();
            seeds.dedup();
            out += &format!("  {label}{}\n", seeds::named(&seeds));
        }
        if places.len() > PLACES {
            out += &format!("  … and {}\n", counted(places.len() - PLACES, "more configuration"));
        }
        if let Some((number, seeds)) = places.first_key_value() {
            let settings = &report.table.configurations[*number].settings;
            let command = if *is_mistake { replay::test_command } else { replay::command };
            out += &format!("  {}\n", command(&report.header, settings, seeds[0]));
        }
    }
    if found.len() > MESSAGES {
        out += &format!("… and {} more in runs.csv\n", found.len() - MESSAGES);
    }
    out
}

/// The worst run for each figure that is a number.
pub fn worst(report: &Report) -> String {
    let line = |summary: &Summary| {
        let (configuration, seed, worst) = summary.worst.filter(|_| !summary.is_share())?;
        let command = replay::command(&report.header, &report.table.configurations[configuration].settings, seed);
        Some(format!("worst {}, {}:\n  {command}\n", summary.name, value(summary, worst)))
    };
    report.summaries.iter().filter(|summary| summary.is_shown).filter_map(line).collect()
}

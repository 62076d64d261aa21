//! The result in words and tables, as the terminal shows it.

use wavetank_reports::table::cut;
use wavetank_reports::{Align, Table as Grid};

use super::Report;
use super::number::{number, percent, range};
use super::problems::{problems, worst};
use crate::analysis::best::Best;
use crate::analysis::effects::{Effect, Effects};
use crate::analysis::{Spread, Summary};
use crate::record::Ending;
use crate::seeds;
use crate::table::Configuration;
use simulation::number::counted;

/// Limit on the rows of a table; `figures.csv` has all.
const ROWS: usize = 40;
/// Limit on the characters of a configuration's name in a table.
const NAME: usize = 60;
/// Limit on the configurations that are named as the best ones.
const BEST: usize = 4;
/// Settings that explain less are not named.
const SMALLEST: f64 = 0.01;

/// What the terminal shows, and `sweep.txt`.
pub fn text(report: &Report) -> String {
    let parts = [
        heading(report),
        missing(report),
        figures(report),
        precision(report) + left_out(report),
        assumed(report),
        problems(report),
        script::describe_mistakes("no effect in any run: ", &report.table.without_effect),
        worst(report),
    ];
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("\n")
}

fn heading(report: &Report) -> String {
    let table = &report.table;
    let script = &report.header.script;
    let runs = counted(table.runs().count(), "run");
    let mut out = match table.configurations.len() {
        1 => format!("{script}: {runs}"),
        configurations => format!("{script}: {runs} of {configurations} configurations"),
    };
    let mut counts =
        [("with a failed expectation", 0), ("with a failed command", 0), ("stopped by an error", 0), ("crashed", 0)];
    for (_, run) in table.runs() {
        match run.end {
            Ending::Held => {}
            Ending::Failed(_) => counts[0].1 += 1,
            Ending::Mistaken(_) => counts[1].1 += 1,
            Ending::Stopped(_) => counts[2].1 += 1,
            Ending::Crashed(_) => counts[3].1 += 1,
        }
    }
    for (what, count) in counts {
        if count > 0 {
            out += &format!(", {count} {what}");
        }
    }
    out + "\n"
}

fn missing(report: &Report) -> String {
    let line = |configuration: &Configuration| {
        let seeds = seeds::named(&configuration.missing);
        match report.table.label(configuration) {
            label if label.is_empty() => format!("missing: {seeds}\n"),
            label => format!("missing: {label}, {seeds}\n"),
        }
    };
    report.table.configurations.iter().filter(|one| !one.missing.is_empty()).map(line).collect()
}

/// What the runs relied on that is not simulated.
fn assumed(report: &Report) -> String {
    let assumed = &report.table.assumed;
    let all = counted(report.table.runs().count(), "run");
    let assumptions = assumed.assumptions();
    let shown = assumptions.shown().map(|one| format!("assumed in {} of {all}: {}", assumed.runs(one), one.text()));
    shown.chain(assumptions.counted()).map(|line| format!("{line}\n")).collect()
}

/// A table for each figure, and below it the settings that matter.
fn figures(report: &Report) -> String {
    let shown = report.summaries.iter().filter(|summary| summary.is_shown);
    shown.map(|summary| figure(report, summary)).collect::<Vec<_>>().join("\n")
}

fn figure(report: &Report, summary: &Summary) -> String {
    let columns: &[&str] = match summary.is_share() {
        true => &["runs", "share", "between"],
        false => &["runs", "p5", "median", "p95", "max", "median between", "p95 between"],
    };
    let columns = columns.iter().map(|name| ((*name).to_owned(), Align::Right));
    let mut rows = Grid::new([(title(summary), Align::Left)].into_iter().chain(columns)).with_rule();
    for (configuration, spread) in report.table.configurations.iter().zip(&summary.spreads).take(ROWS) {
        let name = match report.table.label(configuration) {
            label if label.is_empty() => "all runs".to_owned(),
            label => short(&label),
        };
        let cells = match spread {
            None => vec!["0".to_owned()],
            Some(Spread::Share(share)) => {
                let scaled = |share: Option<f64>| share.map(|share| share * 100.0);
                let between = range(scaled(share.between.0), scaled(share.between.1), " %");
                vec![share.runs.to_string(), percent(share.share), between]
            }
            Some(Spread::Numbers(one)) => {
                let values = [one.p5, one.median, one.p95, one.max].map(number);
                let between = [one.median_between, one.p95_between].map(|between| range(between.0, between.1, ""));
                [one.runs.to_string()].into_iter().chain(values).chain(between).collect()
            }
        };
        rows.row([name].into_iter().chain(cells));
    }
    let mut out = rows.to_string();
    if report.table.configurations.len() > ROWS {
        out += &format!("… and {} more in figures.csv\n", report.table.configurations.len() - ROWS);
    }
    out += &summary.best.as_ref().map(|best| best_of(report, best)).unwrap_or_default();
    // With few seeds, pairs may show a difference that the settings alone do not.
    let is_settled = |effects: &&Effects| summary.best.is_none() || !effects.settings.is_empty();
    if let Some(effects) = summary.effects.as_ref().filter(is_settled) {
        out += &most_important(summary, effects);
    }
    out
}

/// The name of a configuration without its middle if it is too long: neighbours differ in their last settings.
fn short(label: &str) -> String {
    let length = label.chars().count();
    if length <= NAME {
        return cut(label, NAME);
    }
    let end: String = label.chars().skip(length - NAME / 2).collect();
    [cut(label, NAME / 2), cut(&end, NAME)].concat()
}

/// `downtime [s]`
pub fn title(summary: &Summary) -> String {
    match summary.unit.as_str() {
        "" => summary.name.clone(),
        unit => format!("{} [{unit}]", summary.name),
    }
}

/// A value of a figure with its unit.
pub fn value(summary: &Summary, value: f64) -> String {
    match summary.unit.as_str() {
        _ if summary.is_share() => percent(value),
        "" => number(value),
        unit => format!("{} {unit}", number(value)),
    }
}

/// The best configurations.
fn best_of(report: &Report, best: &Best) -> String {
    let label = |number: &usize| short(&report.table.label(&report.table.configurations[*number]));
    let names: Vec<String> = best.configurations.iter().take(BEST).map(label).collect();
    let more = match best.configurations.len().saturating_sub(BEST) {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    match names.as_slice() {
        [only] => format!("Best: {only}.\n"),
        _ => format!("Best: {}{more}; the differences between these may be due to chance.\n", names.join(", ")),
    }
}

/// Which setting matters most.
fn most_important(summary: &Summary, effects: &Effects) -> String {
    let named: Vec<&Effect> = effects.settings.iter().filter(|effect| effect.share >= SMALLEST).collect();
    let Some((first, others)) = named.split_first() else {
        return format!("No setting makes a difference to {} beyond chance.\n", summary.name);
    };
    let setting = &first.setting;
    let share = percent(first.share);
    let mut out = format!("{setting} matters most for {}: it explains {share} of the differences", summary.name);
    for other in others {
        out += &format!(", {} {}", other.setting, percent(other.share));
    }
    let by_median = |a: &&(String, f64), b: &&(String, f64)| a.1.total_cmp(&b.1);
    let ends = first.medians.iter().min_by(by_median).zip(first.medians.iter().max_by(by_median));
    if let Some(((low, minimum), (high, maximum))) = ends.filter(|((_, minimum), (_, maximum))| minimum < maximum) {
        let what = if summary.is_share() { "Shares" } else { "Medians" };
        let minimum = value(summary, *minimum);
        let maximum = value(summary, *maximum);
        out += &format!(".\n{what}: {minimum} with {setting}={low}, {maximum} with {setting}={high}");
    }
    out + ".\n"
}

/// A line about runs without figures: they may be the worst ones.
fn left_out(report: &Report) -> &'static str {
    let ended_early = |end: &Ending| matches!(end, Ending::Stopped(_) | Ending::Crashed(_));
    match report.loosest.is_some() && report.table.runs().any(|(_, run)| ended_early(&run.end)) {
        true => {
            "Runs that were stopped or crashed are not included in the metrics; with them, the results might be \
             worse.\n"
        }
        false => "",
    }
}

/// Whether more seeds would change the answer.
fn precision(report: &Report) -> String {
    let Some(loosest) = &report.loosest else { return String::new() };
    if loosest.is_enough {
        return "The seeds are enough: more of them would hardly change these results.\n\
                Medians are known to within 5 %, 95th percentiles to 10 %, and shares to 5 percentage points.\n"
            .to_owned();
    }
    let label = report.table.configurations.get(loosest.configuration).map(|one| report.table.label(one));
    let of = label.filter(|label| !label.is_empty()).map_or(String::new(), |label| format!(" with {label}"));
    let known = match (loosest.between.0, loosest.between.1) {
        (Some(low), Some(high)) if loosest.statistic == "share" => {
            format!("is only known to be between {} and {}", percent(low), percent(high))
        }
        (Some(low), Some(high)) => format!("is only known to be between {} and {}", number(low), number(high)),
        _ => "cannot be estimated from so few runs".to_owned(),
    };
    format!(
        "More seeds would help: the {} of {}{of} {known}.\n\
         About {} seeds should be enough; only the new seeds will be run.\n",
        loosest.statistic, loosest.figure, loosest.seeds
    )
}

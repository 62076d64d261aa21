//! The alternative text of a chart of time series.

use super::amounts::Amounts;
use super::model::{Band, Chart, HeatRow, Line, Panel};
use crate::duration::short;
use crate::layout::chart::phrases::list;
use crate::painting::font::one_line;

/// Describes marks, faults, and the range of each line.
pub(super) fn describe(chart: &Chart) -> String {
    let mut text = format!("Simulated time from {} to {}.", short(chart.start), short(chart.end));
    text += &list("Marks", chart.marks.iter().map(|mark| format!("{} at {}", one_line(&mark.label), short(mark.at))));
    text += &list("Faults", chart.bands.iter().map(fault));
    for panel in &chart.panels {
        text += &list(&one_line(&panel.title), parts(panel));
    }
    text
}

/// `etcd-0 down from 3s to 5s`, or `at 3s` for a fault that was over at once.
fn fault(band: &Band) -> String {
    let name = one_line(&band.label);
    let start = short(band.start);
    let end = short(band.end);
    if start == end { format!("{name} at {start}") } else { format!("{name} from {start} to {end}") }
}

fn parts(panel: &Panel) -> impl Iterator<Item = String> {
    let amounts = Amounts::fit(panel.lines.iter().flat_map(Line::values), panel.unit);
    let line = |line: &Line| {
        let minimum = line.values().min()?;
        let maximum = line.values().max()?;
        let name = one_line(&line.label());
        let range = if minimum == maximum {
            amounts.label(maximum)
        } else {
            format!("{} to {}", amounts.label(minimum), amounts.label(maximum))
        };
        Some(format!("{name} {range}").trim_start().to_owned())
    };
    let row = |row: &HeatRow| {
        let maximum = row.cells.iter().map(|cell| cell.value).max().unwrap_or(0);
        format!("{} up to {}", one_line(&row.name), amounts.label(maximum))
    };
    let mut parts: Vec<String> = panel.lines.iter().filter_map(line).collect();
    parts.extend(panel.periods.iter().flatten().map(|period| one_line(&period.label)));
    parts.extend(panel.heat.iter().map(row));
    parts.into_iter()
}

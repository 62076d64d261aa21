//! The values of a chart as CSV (RFC 4180), one per row.
//!
//! Columns: `seconds` (simulated, since the script's time zero), `quantity`, `subject` (a member, reads or writes;
//! empty if there is only one), `statistic`, `value`, `unit`. Durations are in seconds, sizes in bytes. The quantities
//! `mark` and `fault` have their names as subjects; the value of a fault is its duration. Texts are escaped by
//! [`crate::csv`].

use super::model::{Chart, Panel, Unit};
use crate::csv::Csv;
use crate::duration::{SECOND, decimal};

/// The content of a CSV file.
pub fn csv(chart: &Chart) -> String {
    let mut out = Rows(Csv::with_crlf());
    out.0.row(["seconds", "quantity", "subject", "statistic", "value", "unit"]);
    for panel in &chart.panels {
        out.panel(panel);
    }
    for band in &chart.bands {
        let lasted = seconds(band.end.saturating_sub(band.start));
        out.row(band.start, ["fault", &band.label, "", &lasted, "seconds"]);
    }
    for mark in &chart.marks {
        out.row(mark.at, ["mark", &mark.label, "", "", ""]);
    }
    out.0.finish()
}

/// Further rows of that file: the texts of what the script has expected, as subjects of the quantity `expectation`.
pub fn expectation_rows(texts: &[String]) -> String {
    let mut out = Rows(Csv::with_crlf());
    texts.iter().for_each(|text| out.row(0, ["expectation", text, "", "", ""]));
    out.0.finish()
}

struct Rows(Csv);

impl Rows {
    fn panel(&mut self, panel: &Panel) {
        let name = panel.name.as_str();
        let unit = unit_name(panel.unit);
        for period in panel.periods.iter().flatten() {
            let value = period.value.map_or_else(String::new, |value| value.to_string());
            self.row(period.start, [name, &period.subject, "term", &value, ""]);
        }
        for line in &panel.lines {
            for point in &line.points {
                if let Some(value) = point.value {
                    self.row(point.at, [name, &line.subject, &line.statistic, &number(value, panel.unit), unit]);
                }
            }
        }
        for limit in &panel.limits {
            self.row(0, [name, "", &limit.label, &number(limit.value, panel.unit), unit]);
        }
    }

    fn row(&mut self, at: u64, fields: [&str; 5]) {
        self.0.row([seconds(at).as_str()].into_iter().chain(fields));
    }
}

fn unit_name(unit: Unit) -> &'static str {
    match unit {
        Unit::Count => "count",
        Unit::Bytes => "bytes",
        Unit::Duration => "seconds",
        Unit::PerSecond => "per second",
        Unit::Percent => "percent",
        Unit::Thousandths => "number",
    }
}

fn number(value: u64, unit: Unit) -> String {
    match unit {
        Unit::Count | Unit::Bytes | Unit::Percent => value.to_string(),
        Unit::Duration => seconds(value),
        Unit::PerSecond | Unit::Thousandths => super::amounts::thousandths(value),
    }
}

/// Nanoseconds as seconds, without trailing zeros.
fn seconds(nanoseconds: u64) -> String {
    let text = decimal(nanoseconds, SECOND, 9);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

#[cfg(test)]
mod tests {
    use super::super::model::{Band, Line, Mark, Period, Point};
    use super::*;

    #[test]
    fn a_value_a_row_in_base_units_and_quoted_where_needed() {
        let line = Line {
            subject: "etcd-0".into(),
            statistic: "p99".into(),
            points: vec![
                Point { at: SECOND / 2, value: Some(1_250_000) },
                Point { at: SECOND, value: None },
                Point { at: 10 * SECOND, value: Some(0) },
            ],
            ..Line::default()
        };
        let period = Period {
            start: 0,
            end: SECOND,
            label: String::new(),
            short: String::new(),
            hue: Default::default(),
            subject: "etcd-2".into(),
            value: Some(3),
        };
        let panels = vec![
            Panel { name: "leader".into(), periods: Some(vec![period]), ..Panel::default() },
            Panel { name: "fsync".into(), unit: Unit::Duration, lines: vec![line], ..Panel::default() },
        ];
        let marks = ["scale, then \"wait\"", "=1+1"].map(|label| Mark { at: 2 * SECOND, label: label.into() }).to_vec();
        let bands = vec![Band { label: "slow disk".into(), start: SECOND, end: 3 * SECOND }];
        let text = csv(&Chart { panels, marks, bands, ..Chart::default() });
        let rows = [
            "seconds,quantity,subject,statistic,value,unit",
            "0,leader,etcd-2,term,3,",
            "0.5,fsync,etcd-0,p99,0.00125,seconds",
            "10,fsync,etcd-0,p99,0,seconds",
            "1,fault,slow disk,,2,seconds",
            "2,mark,\"scale, then \"\"wait\"\"\",,,",
            "2,mark,'=1+1,,,",
            "",
        ];
        assert_eq!(text, rows.join("\r\n"));
    }
}

//! The files of a finished sweep.
//!
//! Everything in them follows from the results, so they are the same, byte for byte, however the runs were made.

mod charts;
mod csv;
pub mod number;
mod parquet;
mod problems;
mod text;

use artifacts::writer::Audience;
use artifacts::{Output, Place, Source, Written};
use serde_json::json;
use wavetank_reports::canvas::{self, Scene};
use wavetank_reports::font::MissingGlyphs;
use wavetank_reports::{Theme, series, spread};

use crate::analysis::precision::{Loosest, loosest};
use crate::analysis::{Summary, held, summaries};
use crate::header::Header;
use crate::plan::Plan;
use crate::results::Results;
use crate::seeds;
use crate::table::Table;

/// The exit code of a sweep in which runs are missing.
const INCOMPLETE: u8 = 4;

pub use text::text;

/// The files written. The results files are not among them: they are never replaced.
pub const SWEEP: Source = Source {
    manifest: "wavetank-sweep.json",
    files: &[
        "sweep.txt",
        "sweep.json",
        "runs.csv",
        "runs.parquet",
        "figures.csv",
        "bands.csv",
        "figures.svg",
        "figures.png",
        "bands.svg",
        "bands.png",
    ],
};
/// The quantiles of quantities over time. [thousandths]
const PARTS: [u64; 3] = [50, 500, 950];
/// Pixels of a PNG per unit of the SVG.
const SCALE: f64 = 2.0;

/// Names of columns, all different: a setting or a figure may have the name of another column.
fn distinct<'a>(names: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    let mut seen = std::collections::BTreeSet::new();
    let free = |name: &str| {
        let mut name = name.to_owned();
        while !seen.insert(name.clone()) {
            name.push('_');
        }
        name
    };
    names.into_iter().map(free).collect()
}

/// The results of a sweep with what is needed to explain them.
pub struct Report {
    pub header: Header,
    pub table: Table,
    pub summaries: Vec<Summary>,
    pub loosest: Option<Loosest>,
}

impl Report {
    /// The report on the planned runs. `headers` are those of the sweep; the first one names the script.
    pub fn new(headers: &[&Header], results: &Results) -> Result<Report, String> {
        let plan = Plan::of(headers.iter().copied())?;
        let mut header = headers.first().copied().cloned().ok_or("there is no sweep")?;
        headers.iter().for_each(|other| header.schedulers.extend(other.schedulers.clone()));
        let table = Table::read(&plan, results)?;
        let summaries = summaries(&table);
        let loosest = loosest(summaries.iter().chain(&held(&table)));
        Ok(Report { header, loosest, summaries, table })
    }

    /// The exit code: that of the worst run, at least 1 for a step without effect, or a higher one if runs are missing.
    pub fn exit_code(&self) -> u8 {
        if self.table.configurations.iter().any(|one| !one.missing.is_empty()) {
            return INCOMPLETE;
        }
        let worst = self.table.runs().map(|(_, run)| run.end.exit_code()).max().unwrap_or(0);
        worst.max(u8::from(!self.table.without_effect.is_empty()))
    }

    /// Writes all files, and returns warnings about letters that the bitmaps lack. The error, a sentence, means that
    /// none were written.
    pub fn write(&self, place: &Place, theme: &Theme) -> Result<(Written, Vec<String>), String> {
        // The results were masked before they were stored.
        let mut output = Output::open(place, SWEEP, Audience::PUBLIC)?;
        let mut add = |name: &str, content: Result<Vec<u8>, String>| match content {
            Ok(bytes) => output.add(name, |out| out.write_all(&bytes)),
            Err(problem) => output.lacks(name, &problem),
        };
        add("sweep.txt", Ok(text(self).into_bytes()));
        add("sweep.json", self.json());
        add("runs.csv", Ok(csv::runs(&self.table).into_bytes()));
        add("runs.parquet", parquet::runs(&self.table).map_err(|error| error.to_string()));
        add("figures.csv", Ok(csv::figures(self).into_bytes()));
        add("bands.csv", Ok(csv::bands(&self.table).into_bytes()));
        let mut missing_glyphs = MissingGlyphs::default();
        let mut draw = |name: &str, scene: Scene| {
            scene.find_missing_glyphs(&mut missing_glyphs);
            let svg = canvas::svg(&scene).map(String::into_bytes).map_err(|error| error.to_string());
            add(&format!("{name}.svg"), svg);
            add(&format!("{name}.png"), canvas::png(&scene, SCALE).map_err(|error| error.to_string()));
        };
        if let Some(chart) = charts::figures(self) {
            draw("figures", spread::scene(&chart, theme));
        }
        if let Some(chart) = charts::bands(self) {
            draw("bands", series::scene(&chart, theme).map_err(|error| error.to_string())?);
        }
        Ok((output.finish(), missing_glyphs.sentences()))
    }

    /// The content of `sweep.json`: everything but the single runs.
    pub fn json(&self) -> Result<Vec<u8>, String> {
        let configurations = self.table.configurations.iter().map(|one| {
            let count = |code: u8| one.runs.iter().filter(|run| run.end.exit_code() == code).count();
            json!({
                "settings": one.settings, "runs": one.runs.len(), "held": count(0), "failed": count(1),
                "stopped": count(2), "crashed": count(3), "missing_seeds": seeds::text(&one.missing),
            })
        });
        let all = json!({
            "script": self.header.script, "version": self.header.version, "sha256": self.header.sha256,
            "arguments": self.header.arguments, "configurations": configurations.collect::<Vec<_>>(),
            "figures": self.summaries, "least_certain": self.loosest, "assumptions": self.table.assumed.json(),
            "no_effect": self.table.without_effect,
        });
        serde_json::to_vec_pretty(&all)
            .map(|mut text| {
                text.push(b'\n');
                text
            })
            .map_err(|error| error.to_string())
    }
}

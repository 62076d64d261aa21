//! What the results file keeps of a run: one JSON object on one line.

use script::{Figure, Measured, Steps};
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use simulation::assumptions::Assumption;
use simulation::session::Nanos;

use super::inputs::Versions;
use super::lines::Line;

/// The result of one seed of one configuration.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// Number of the configuration in the grid of the file.
    pub configuration: usize,
    pub seed: u64,
    /// How often the run was repeated. Of several results, the last attempt counts.
    #[serde(default, skip_serializing_if = "is_first")]
    pub attempt: u32,
    /// The files that it has read, unless an earlier line of its results file has the same ones.
    #[serde(default, skip_serializing_if = "Versions::is_empty")]
    pub inputs: Versions,
    pub end: Ending,
    /// Virtual time at the end. [ns]
    pub at: Nanos,
    /// The script's own, then the standard ones.
    pub figures: Vec<RunFigure>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<Line>,
    /// What the run relied on that is not simulated: those that its summary shows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub assumptions: Vec<Assumption>,
    /// Only all runs together tell whether a step is without effect.
    #[serde(default)]
    pub steps: Steps,
}

/// How a run ended, from the best to the worst.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Ending {
    /// All expectations held.
    Held,
    /// All expectations held, but these commands failed, and the script did not check them.
    Mistaken(Vec<String>),
    /// These expectations did not hold.
    Failed(Vec<String>),
    /// An error in the script stopped it.
    Stopped(String),
    /// The simulator panicked.
    Crashed(String),
}

/// A figure of a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunFigure {
    pub name: String,
    #[serde(serialize_with = "write", deserialize_with = "read")]
    pub value: Figure,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub unit: String,
    /// Which runs are the better ones; `None` if the figure says nothing about that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub higher_is_better: Option<bool>,
    /// Whether every run has it, and not only those of this script.
    #[serde(default, skip_serializing_if = "is_false")]
    pub standard: bool,
}

impl Ending {
    /// The word in tables.
    pub fn word(&self) -> &'static str {
        match self {
            Ending::Held => "held",
            Ending::Mistaken(_) | Ending::Failed(_) => "failed",
            Ending::Stopped(_) => "stopped",
            Ending::Crashed(_) => "crashed",
        }
    }

    /// The program's exit code for a run that ended like this, as `wavetank --help` lists them.
    pub fn exit_code(&self) -> u8 {
        match self {
            Ending::Held => 0,
            Ending::Mistaken(_) | Ending::Failed(_) => 1,
            Ending::Stopped(_) => 2,
            Ending::Crashed(_) => 3,
        }
    }

    /// The heading of its messages.
    pub fn describe(&self) -> &'static str {
        match self {
            Ending::Held => "all expectations held",
            Ending::Mistaken(_) => "failed command",
            Ending::Failed(_) => "failed expectation",
            Ending::Stopped(_) => "stopped by an error",
            Ending::Crashed(_) => "the simulator crashed",
        }
    }

    /// What went wrong, a sentence each.
    pub fn messages(&self) -> &[String] {
        match self {
            Ending::Held => &[],
            Ending::Mistaken(messages) | Ending::Failed(messages) => messages,
            Ending::Stopped(message) | Ending::Crashed(message) => std::slice::from_ref(message),
        }
    }
}

impl From<&Measured> for RunFigure {
    fn from(measured: &Measured) -> Self {
        RunFigure {
            name: measured.name.clone(),
            value: measured.value,
            unit: measured.unit.clone(),
            higher_is_better: Some(measured.higher_is_better),
            standard: false,
        }
    }
}

fn is_first(attempt: &u32) -> bool {
    *attempt == 0
}

fn is_false(flag: &bool) -> bool {
    !flag
}

/// Numbers are written as text: JSON parsers may round the last digit.
fn write<S: Serializer>(value: &Figure, out: S) -> Result<S::Ok, S::Error> {
    match value {
        Figure::Flag(flag) => out.serialize_bool(*flag),
        Figure::Number(number) => out.collect_str(number),
    }
}

fn read<'de, D: Deserializer<'de>>(from: D) -> Result<Figure, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Stored {
        Flag(bool),
        Number(String),
    }
    match Stored::deserialize(from)? {
        Stored::Flag(flag) => Ok(Figure::Flag(flag)),
        Stored::Number(text) => match text.parse::<f64>() {
            Ok(number) if number.is_finite() => Ok(Figure::Number(number)),
            _ => Err(D::Error::custom(format!("{text:?} is no number"))),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_is_one_line_and_exact() {
        for value in [0.1 + 0.2, 1e300, 5e-324, -1.0 / 3.0] {
            let figure = RunFigure {
                name: "a\nb".into(),
                value: Figure::Number(value),
                unit: "s".into(),
                higher_is_better: Some(false),
                standard: false,
            };
            let record = Record {
                inputs: Versions::new(),
                configuration: 1,
                seed: u64::MAX,
                attempt: 0,
                end: Ending::Failed(vec!["all\npods".into()]),
                at: 7,
                figures: vec![figure],
                lines: Vec::new(),
                assumptions: Vec::new(),
                steps: Steps::default(),
            };
            let text = serde_json::to_string(&record).unwrap();
            assert!(!text.contains('\n'));
            assert_eq!(serde_json::from_str::<Record>(&text).unwrap(), record);
        }
    }
}

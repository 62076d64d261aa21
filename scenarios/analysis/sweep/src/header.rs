//! The first line of a results file: which runs it may contain, and everything that their results depend on.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::grid::Grid;

/// Version of the format of results files.
pub const FORMAT: u32 = 1;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    /// [`FORMAT`]
    pub sweep: u32,
    /// Version of the program.
    pub version: String,
    /// The script as it was named on the command line.
    pub script: String,
    /// Digest of the script and of the values that `grid` hides. In older results, whose runs do not list their inputs,
    /// it covers those too.
    pub sha256: String,
    /// Further arguments that change runs, such as `--until 10m`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub arguments: Vec<String>,
    /// The scheduler configurations by the name in the grid.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub schedulers: BTreeMap<String, SchedulerFile>,
    /// Whether the setting `profile` is the latency profile; otherwise the script has a setting of that name.
    #[serde(default, skip_serializing_if = "is_false")]
    pub profile_is_latency: bool,
    pub grid: Grid,
    /// The seeds of each configuration, `1-200`.
    pub seeds: String,
    /// The part of the sweep, `2/8`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shard: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SchedulerFile {
    /// As it was named on the command line.
    pub path: String,
    pub sha256: String,
}

impl Header {
    /// Eight digits that differ if [`Header::check_same_runs`] would refuse one of two headers.
    pub fn version_of_runs(&self) -> String {
        let schedulers = self.schedulers.iter().map(|(name, file)| (name, &file.sha256));
        let schedulers: Vec<_> = schedulers.collect();
        let all = serde_json::json!([self.version, self.sha256, schedulers, self.arguments]).to_string();
        super::inputs::digest_of(all.as_bytes())[..8].to_owned()
    }

    /// Whether a run has the same result in both. The error says what differs.
    pub fn check_same_runs(&self, other: &Header) -> Result<(), String> {
        let scheduler = self.schedulers.iter().find(|(name, file)| {
            let file = (&file.sha256, other.schedulers.get(*name));
            file.1.is_some_and(|other| other.sha256 != *file.0)
        });
        let arguments = |header: &Header| match header.arguments.is_empty() {
            true => "no further arguments".to_owned(),
            false => format!("`{}`", header.arguments.join(" ")),
        };
        if self.version != other.version {
            Err(format!("were made by wavetank {}, and this is {}", other.version, self.version))
        } else if self.sha256 != other.sha256 {
            Err(format!(
                "come from another script, or from {} before it or a file that it reads was changed, or from other \
                 values of a hidden setting",
                other.script
            ))
        } else if let Some((name, _)) = scheduler {
            Err(format!("come from the scheduler configuration {name} before it was changed"))
        } else if self.arguments != other.arguments {
            Err(format!("were made with {}, not with {}", arguments(other), arguments(self)))
        } else {
            Ok(())
        }
    }
}

fn is_false(flag: &bool) -> bool {
    !flag
}

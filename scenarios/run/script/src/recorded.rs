//! The line by which a recording of `wavetank serve` is known. It has the options of the command line that a run needs,
//! because they are not in the script's text.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// Options of the recorded run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Setting {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seed: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub profile: Option<String>,
    /// What the calendar shows when the cluster is switched on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub date: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub set: Vec<(String, String)>,
    /// The keys that the cluster had from `wavetank.toml`.
    #[serde(skip_serializing_if = "Map::is_empty")]
    pub project: Map<String, Value>,
}

/// Begins the first line of a recording.
pub const HEAD: &str = "// Recorded by wavetank serve, with ";

/// The same in a page, with the end of the line.
pub const PAGE_HEAD: &str = "<!-- Recorded by wavetank serve, with ";
pub const PAGE_HEAD_END: &str = " -->";

/// The options in a recording; `None` for other scripts and pages.
pub fn options(text: &str) -> Option<Setting> {
    let in_script = text.lines().next().and_then(|line| line.strip_prefix(HEAD));
    let in_page = || text.lines().find_map(|line| line.strip_prefix(PAGE_HEAD)?.strip_suffix(PAGE_HEAD_END));
    serde_json::from_str(in_script.or_else(in_page)?).ok()
}

//! Reads an error of `helm template`: where it is, and whether helm would have it in the real cluster too.
//!
//! helm has one exit code for all errors, so only its message tells them apart.

use std::path::Path;
use std::sync::LazyLock;

use diagnostics::Place;
use regex::Regex;

use super::tree::{Bundle, Tree, join};

/// helm's words for errors that no further value can mend.
const OF_FILES: [&str; 5] = ["parse error", "cannot load", "validation: chart", "no template \"", "dditional propert"];
/// How helm begins to quote an expression that reads a value.
const OF_VALUES: [&str; 2] = ["at <.Values.", "at <$.Values."];
/// Templates get other answers to these from a real cluster.
const ASKS_CLUSTER: [&str; 2] = ["lookup ", ".Capabilities."];

/// `web/charts/db/templates/a.yaml:3`
static TEMPLATE: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"[\w.-]+/(?<path>(?:charts/[\w.-]+/)*(?<name>templates/[\w./-]+))(?::(?<line>\d+))?";
    Regex::new(pattern).expect("it is valid")
});

pub(super) struct HelmFailure<'a> {
    pub message: &'a str,
    /// The files that helm was given.
    pub files: &'a Bundle,
}

impl HelmFailure<'_> {
    pub fn depends_on_values(&self) -> bool {
        !OF_FILES.iter().any(|words| self.message.contains(words))
    }

    /// Whether the chart may only miss an object, a kind or a version that the real cluster has.
    pub fn depends_on_cluster(&self) -> bool {
        if self.message.contains("requires kubeVersion") {
            return true;
        }
        // A value that the chart lacks is missing in every cluster.
        if self.message.contains("nil pointer") && OF_VALUES.iter().any(|words| self.message.contains(words)) {
            return false;
        }
        let mut templates = TEMPLATE.captures_iter(self.message);
        self.depends_on_values() && templates.any(|found| self.may_ask_cluster(&found["name"], read_line(&found)))
    }

    /// For `fail` in a helper, helm names only the line that includes the helper.
    fn may_ask_cluster(&self, template: &str, line: usize) -> bool {
        let asks = |content: &Vec<u8>| ASKS_CLUSTER.iter().any(|word| String::from_utf8_lossy(content).contains(word));
        let includes = |content: &[u8]| {
            let text = String::from_utf8_lossy(content);
            text.lines().nth(line - 1).is_some_and(|line| line.contains("include ") || line.contains("template "))
        };
        let mut named = self.files.iter().filter(|(path, _)| path.ends_with(template));
        named.any(|(_, content)| asks(content) || includes(content) && self.files.values().any(asks))
    }

    /// The innermost template of the user that the message names, with a line if possible. For invalid YAML, helm only
    /// knows the line in its output.
    pub fn locate(&self, tree: &Tree, chart: &Path) -> Option<Place> {
        let named = TEMPLATE.captures_iter(self.message).map(|found| (join(chart, &found["path"]), read_line(&found)));
        let (file, line) = named.filter(|(file, _)| tree.files.has_file(file)).max_by_key(|(_, line)| *line > 1)?;
        Some(Place::line(tree.shown(&file), line))
    }
}

fn read_line(found: &regex::Captures<'_>) -> usize {
    found.name("line").and_then(|line| line.as_str().parse().ok()).unwrap_or(1).max(1)
}

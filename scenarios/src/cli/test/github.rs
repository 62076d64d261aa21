//! The results as workflow commands of GitHub Actions, which it shows at the lines of a pull request.
//!
//! The escapes are those that its runner undoes: actions/runner, src/Runner.Common/ActionCommand.cs.

use std::path::{Path, PathBuf};

use diagnostics::PathText;
use script::Place;

use super::args::folder_of;
use super::failure::Kind;
use super::outcome::Outcome;
use crate::cli::strict;

/// An error for a failure, and a warning for the failed commands of a lesson.
pub(super) fn annotations(outcome: &Outcome) -> String {
    let mut lines = String::new();
    if let Some(failure) = outcome.failure() {
        let mut message = failure.text.clone();
        if failure.kind == Kind::Assumed {
            message.push_str(&outcome.mask.hide(&strict::lines("assumed: ", &outcome.assumptions)));
        }
        lines.push_str(&annotation("error", &outcome.path, failure.place.as_deref(), &message));
    }
    let failed = outcome.failed_command_lines().concat();
    if let Some(first) = outcome.failed_commands.first().filter(|_| !failed.is_empty()) {
        lines.push_str(&annotation("warning", &outcome.path, Some(&first.place), &failed));
    }
    lines
}

/// Ordinary output, in which the runner must find no command. It looks for `::` after the indentation of a line, and
/// for `##[` anywhere.
pub(super) fn without_commands(text: &str) -> String {
    let escaped = |line: &str| {
        if line.trim_start().starts_with("::") { line.replacen("::", "\\::", 1) } else { line.to_owned() }
    };
    text.replace("##[", "##\\[").split_inclusive(['\n', '\r']).map(escaped).collect()
}

fn annotation(level: &str, test: &Path, place: Option<&Place>, message: &str) -> String {
    let place = place.map(|place| (folder_of(test).join(&place.file), place.line.max(1)));
    let (file, line) = place.filter(|(file, _)| file.is_file()).unwrap_or((test.to_owned(), 1));

    let file = escaped_property(&in_repository(&file).to_text());
    let title = escaped_property(&format!("wavetank test {}", test.to_text()));
    format!("::{level} file={file},line={line},title={title}::{}\n", escaped_message(message.trim_end()))
}

/// GitHub needs the path from the root of the repository, and a step may have another working directory.
fn in_repository(file: &Path) -> PathBuf {
    let real = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let roots = std::env::var_os("GITHUB_WORKSPACE").map(PathBuf::from).into_iter().chain([PathBuf::from(".")]);
    let file = real(file);
    roots.map(|root| real(&root)).find_map(|root| file.strip_prefix(root).ok()).unwrap_or(&file).to_owned()
}

fn escaped_message(text: &str) -> String {
    text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

fn escaped_property(text: &str) -> String {
    escaped_message(text).replace(':', "%3A").replace(',', "%2C")
}

//! The text tools, such as `grep` and `sort`: those of simulated containers, over a text.

use super::Output;

/// Names of the tools.
pub const NAMES: &[&str] =
    &["base64", "cat", "cut", "echo", "grep", "head", "printf", "seq", "sort", "tail", "test", "tr", "uniq", "wc"];

/// Other names under which they are called in commands, not in pipes.
const ALIASES: &[&str] = &["[", "egrep", "false", "fgrep", "true"];

/// Runs a tool as a later stage of a pipe; `None` if there is no such tool.
pub fn filter(words: &[String], stdin: &str) -> Option<Output> {
    let name = words.first()?.as_str();
    if name == ":" {
        return Some(Output::default());
    }
    if !NAMES.contains(&name) && !ALIASES.contains(&name) {
        return None;
    }
    let output = container::filter(words, stdin, &[])?;
    Some(Output { stdout: output.stdout, stderr: output.stderr, code: output.code })
}

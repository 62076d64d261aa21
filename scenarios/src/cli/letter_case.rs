//! Gives typed paths the letter case that they have on the disk.
//!
//! On Windows and macOS, `wavetank test WEB.rhai --update` finds `web.rhai`. It must not write `WEB.snapshot`, which a
//! test on Linux would miss.

use std::ffi::{OsStr, OsString};
use std::path::{Component, Path, PathBuf};

use clap::builder::{PathBufValueParser, TypedValueParser, ValueParser};
use clap::{Arg, Command};
use diagnostics::PathText;

/// Whether the system's disks usually ignore the case.
const IGNORES_CASE: bool = cfg!(any(windows, target_os = "macos"));

/// Replaces the parser of each `PathBuf` of all commands.
pub(super) fn correct_paths(command: Command) -> Command {
    if !IGNORES_CASE {
        return command;
    }
    command.mut_args(correct_argument).mut_subcommands(correct_paths)
}

/// Corrects the letter case of a path that is kept as text, as in the question of `what-if`.
pub(super) fn correct_text(typed: &str) -> String {
    if IGNORES_CASE { correct_path(Path::new(typed)).to_text() } else { typed.to_owned() }
}

fn correct_argument(argument: Arg) -> Arg {
    if argument.get_value_parser().type_id() != ValueParser::path_buf().type_id() {
        return argument;
    }
    argument.value_parser(PathBufValueParser::new().map(|typed| correct_path(&typed)))
}

fn correct_path(typed: &Path) -> PathBuf {
    let mut path = PathBuf::new();
    for part in typed.components() {
        let stored = match part {
            Component::Normal(name) => find_stored_name(&path, name),
            _ => None,
        };
        path.push(stored.as_deref().unwrap_or(part.as_os_str()));
    }
    if typed.to_string_lossy().ends_with(std::path::is_separator) {
        path.push("");
    }
    path
}

/// The entry of a folder that the system opens for `typed`, if that has another spelling.
fn find_stored_name(folder: &Path, typed: &OsStr) -> Option<OsString> {
    folder.join(typed).symlink_metadata().ok()?;
    let entries = Path::new(".").join(folder).read_dir().ok()?;
    let names = Vec::from_iter(entries.flatten().map(|entry| entry.file_name()));
    if names.iter().any(|name| name == typed) {
        return None;
    }
    names.into_iter().find(|name| name.to_string_lossy().to_lowercase() == typed.to_string_lossy().to_lowercase())
}

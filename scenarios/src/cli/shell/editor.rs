//! The user's own editor, on a temporary copy of a simulated file.

use std::path::Path;
use std::process::Command;

use crate::cli::error::CommandError;

/// The text as the user leaves it. The ending of `name` tells the editor its language.
pub(super) fn edited(name: &str, text: &str) -> Result<String, CommandError> {
    let folder = tempfile::tempdir().map_err(unusable_file)?;
    let ending = Path::new(name).extension().filter(|it| it.as_encoded_bytes().iter().all(u8::is_ascii_alphanumeric));
    let file = folder.path().join("wavetank").with_extension(ending.unwrap_or("yaml".as_ref()));
    std::fs::write(&file, text).map_err(unusable_file)?;
    let named = ["VISUAL", "EDITOR"].into_iter().filter_map(|name| std::env::var_os(name)?.into_string().ok());
    let editor = named.into_iter().find(|it| !it.trim().is_empty()).unwrap_or_else(|| "vi".to_owned());
    let mut words = editor.split_whitespace();
    let status = Command::new(words.next().unwrap_or_default()).args(words).arg(&file).status();
    let status = status.map_err(|error| {
        CommandError::user(format!("cannot start the editor `{editor}`: {error}"))
            .with_hint("name yours in the variable EDITOR")
    })?;
    if !status.success() {
        return Err(CommandError::user(format!("the editor has ended with {status}; nothing is changed")));
    }
    artifacts::files::read(&file).map_err(unusable_file)
}

fn unusable_file(error: impl std::fmt::Display) -> CommandError {
    CommandError::user(format!("cannot use a temporary file: {error}"))
}

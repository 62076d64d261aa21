//! The user's own editor, on a temporary copy of a simulated file.

use std::path::Path;
use std::process::{Command, ExitStatus};

#[derive(Debug, thiserror::Error)]
pub(super) enum EditorError {
    #[error("cannot use a temporary file: {0}")]
    File(#[from] std::io::Error),
    #[error("cannot start the editor `{0}`: {1}\nhelp: name yours in the variable EDITOR")]
    Start(String, std::io::Error),
    #[error("the editor has ended with {0}; nothing is changed")]
    Failed(ExitStatus),
}

/// The text as the user leaves it. The ending of `name` tells the editor its language.
pub(super) fn edited(name: &str, text: &str) -> Result<String, EditorError> {
    let folder = tempfile::tempdir()?;
    let ending = Path::new(name).extension().filter(|it| it.as_encoded_bytes().iter().all(u8::is_ascii_alphanumeric));
    let file = folder.path().join("wavetank").with_extension(ending.unwrap_or("yaml".as_ref()));
    std::fs::write(&file, text)?;
    let named = ["VISUAL", "EDITOR"].into_iter().filter_map(|name| std::env::var_os(name)?.into_string().ok());
    let editor = named.into_iter().find(|it| !it.trim().is_empty()).unwrap_or_else(|| "vi".to_owned());
    let mut words = editor.split_whitespace();
    let status = Command::new(words.next().unwrap_or_default()).args(words).arg(&file).status();
    match status.map_err(|error| EditorError::Start(editor.clone(), error))? {
        status if status.success() => Ok(artifacts::files::read(&file).map_err(std::io::Error::other)?),
        status => Err(EditorError::Failed(status)),
    }
}

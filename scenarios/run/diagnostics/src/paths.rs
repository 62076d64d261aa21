//! Paths in messages and in written files, which must not depend on the system.

use std::path::Path;

/// Replaces `Path::display`.
pub trait PathText {
    /// The path with `/` between its parts, which Windows accepts too.
    fn to_text(&self) -> String;
}

impl PathText for Path {
    fn to_text(&self) -> String {
        let text = self.to_string_lossy();
        if cfg!(windows) { convert_windows_path(&text) } else { text.into_owned() }
    }
}

/// `canonicalize` puts `\\?\` before a path, and such a path could not have a `/`.
fn convert_windows_path(path: &str) -> String {
    let text = path.replace('\\', "/");
    match text.strip_prefix("//?/UNC/") {
        Some(share) => format!("//{share}"),
        None => text.strip_prefix("//?/").unwrap_or(&text).to_owned(),
    }
}

//! Adds exceptions to the project's file. They are appended as text, so that comments and layout stay.

use std::path::{Path, PathBuf};

use inputs::files::{PROJECT_FILE, decode};

use super::document::Document;
use super::{Cause, MAX_BYTES, ProjectError, ProjectFile};
use crate::policy::Exception;

impl ProjectFile {
    /// The path of the file, and its text with these exceptions too.
    pub fn with_exceptions(&self, exceptions: &[Exception]) -> Result<(PathBuf, String), ProjectError> {
        let unreadable = |why: String| self.error(None, Cause::Unreadable(why));
        let (path, bytes) = if self.root.files.has(&self.path()) {
            (
                self.path(),
                self.root.file(Path::new(PROJECT_FILE), MAX_BYTES).map_err(|why| unreadable(why.to_string()))?,
            )
        } else {
            (self.new_path(), Vec::new())
        };
        let line_break = if bytes.contains(&b'\r') { "\r\n" } else { "\n" };

        let mut text = decode(bytes).map_err(unreadable)?;
        for exception in exceptions {
            while !text.is_empty() && !text.ends_with("\n\n") {
                text.push('\n');
            }
            text.push_str(&exception.toml());
        }

        let text = text.replace('\n', line_break);
        if text.len() as u64 > MAX_BYTES {
            return Err(self.error(None, Cause::TooManyExceptions(exceptions.len())));
        }
        Document::parse(&text).map_err(|_| self.error(self.document.line("accept"), Cause::InlineExceptions))?;
        Ok((path, text))
    }

    /// A first file goes to the working directory, if the same command would find it there.
    fn new_path(&self) -> PathBuf {
        let files = &self.root.files;
        let here = files.resolved(Path::new("."));
        let folder = files.resolved(&Path::new(".").join(&self.root.path));
        let is_found = folder.starts_with(&here) && files.why_no_project(&here, &folder).is_none();
        if is_found { PROJECT_FILE.into() } else { self.path() }
    }
}

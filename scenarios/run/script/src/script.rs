//! The text of a script or a Markdown page, and how it is read.

use std::path::{Path, PathBuf};

use diagnostics::{Diagnostic, Hint, PathText};
use inputs::files::UserFiles;

use crate::forms::{Form, INDEX, is_scenario};
use crate::imports;

/// The text of a script, and where it comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Script {
    /// The file's name, as reports show it.
    pub name: String,
    /// Its folder, from which imports and manifests are read.
    pub folder: PathBuf,
    /// Its text. That of a page is Markdown, whatever its files are written in: see [`page::Origins`].
    pub text: String,
}

impl Script {
    /// [`Script::load`] with the files of the machine.
    pub fn read(path: &Path) -> Result<Script, String> {
        Script::load(&UserFiles::real(), path).map_err(|error| error.to_string())
    }

    /// Reads a script, a page, or the folder of a scenario.
    pub fn load(files: &UserFiles, path: &Path) -> Result<Script, Diagnostic> {
        let index = path.join(INDEX);
        let path = if files.has_folder(path) && is_scenario(files, path) { &index } else { path };
        let text = imports::read_text(files, path).map_err(|problem| {
            let file = path.with_extension("rhai");
            let hint = match files.has_folder(path) {
                true => Some(format!("`wavetank test {}` runs every script of a folder", path.to_text())),
                false => {
                    (!files.has(path) && files.has_file(&file)).then(|| format!("did you mean {}?", file.to_text()))
                }
            };
            Diagnostic::new(format!("cannot read the script {}: {problem}", path.to_text()))
                .with_hints(hint.map(Hint::new))
        })?;
        let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let text = match Form::of(&name) {
            None => text,
            Some(form) => form
                .markdown(files, folder, &name, text)
                .map_err(|why| format!("cannot read the lesson {}: {why}", path.to_text()))?,
        };
        Ok(Script { name, folder: folder.to_path_buf(), text })
    }

    /// The name without its ending; for a scenario, that of its folder.
    pub fn stem(&self) -> &str {
        if let Some(folder) = self.folder.file_name().and_then(|name| name.to_str()).filter(|_| self.name == INDEX) {
            return folder;
        }
        match self.name.rsplit_once('.') {
            Some((stem, ending)) if ending == "rhai" || self.is_page() => stem,
            _ => &self.name,
        }
    }

    /// Whether it is a page.
    pub fn is_page(&self) -> bool {
        is_page(&self.name)
    }
}

/// Whether a file name is that of a page: Markdown, MDX, AsciiDoc, or the index of a scenario.
pub fn is_page(name: &str) -> bool {
    Form::of(name).is_some()
}

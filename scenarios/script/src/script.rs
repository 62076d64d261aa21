//! The text of a script or a Markdown page, and how it is read.

use std::path::{Path, PathBuf};

use simulation::files::UserFiles;

use crate::imports;

/// The text of a script, and where it comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Script {
    /// The file's name, as reports show it.
    pub name: String,
    /// Its folder, from which imports and manifests are read.
    pub folder: PathBuf,
    /// Its text.
    pub text: String,
}

impl Script {
    /// [`Script::read_with`] the files of the machine.
    pub fn read(path: &Path) -> Result<Script, String> {
        Script::read_with(&UserFiles::real(), path)
    }

    /// Reads a script file; the error is a sentence for the user, perhaps with a second one that says what to do.
    pub fn read_with(files: &UserFiles, path: &Path) -> Result<Script, String> {
        let text = imports::read_text(files, path).map_err(|problem| {
            let file = path.with_extension("rhai");
            let help = match files.has_folder(path) {
                true => format!("\nhelp: `wavetank test {}` runs every script of a folder", path.display()),
                false if !files.has(path) && files.has_file(&file) => {
                    format!("\nhelp: did you mean {}?", file.display())
                }
                false => String::new(),
            };
            format!("cannot read the script {}: {problem}{help}", path.display())
        })?;
        let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        Ok(Script { name, folder: folder.to_path_buf(), text })
    }

    /// The name without its ending.
    pub fn stem(&self) -> &str {
        match self.name.rsplit_once('.') {
            Some((stem, ending)) if ending == "rhai" || self.is_page() => stem,
            _ => &self.name,
        }
    }

    /// Whether it is a Markdown page.
    pub fn is_page(&self) -> bool {
        is_page(&self.name)
    }
}

/// Whether a file name is that of a Markdown page.
pub fn is_page(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    name.ends_with(".md") || name.ends_with(".markdown")
}

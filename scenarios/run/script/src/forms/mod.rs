//! Reads the files of lessons that are more than one Markdown file. The crate `page` converts them.
//!
//! * `scenario` – the index of a Killercoda scenario; `site` – parameters of Hugo and attributes of Antora.

mod scenario;
mod site;

use std::fmt;
use std::path::Path;

use inputs::files::{Folder, UserFiles, decode};
use page::{Site, TooLarge};

pub(crate) use self::scenario::INDEX;

/// What a lesson is written in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// Also MDX, and with shortcodes.
    Markdown,
    AsciiDoc,
    /// The `index.json` of Killercoda or Katacoda.
    Scenario,
}

/// Why a lesson cannot be read.
#[derive(Debug)]
pub(crate) enum Unreadable {
    TooLarge(TooLarge),
    /// A line of the index, and what is wrong there.
    Index(usize, String),
}

impl fmt::Display for Unreadable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Unreadable::TooLarge(error) => error.fmt(f),
            Unreadable::Index(line, why) => write!(f, "{INDEX}:{line}: {why}"),
        }
    }
}

impl Form {
    /// That of a file, by its name or path; `None` if it is no lesson.
    pub fn of(name: &str) -> Option<Form> {
        let name = name.rsplit(['/', '\\']).next().unwrap_or(name).to_ascii_lowercase();
        match name.rsplit_once('.')?.1 {
            "md" | "markdown" | "mdx" => Some(Form::Markdown),
            "adoc" | "asciidoc" => Some(Form::AsciiDoc),
            _ => (name == INDEX).then_some(Form::Scenario),
        }
    }

    /// The Markdown of the lesson in the file `name`, which has this text.
    pub(crate) fn markdown(
        self,
        files: &UserFiles,
        folder: &Path,
        name: &str,
        text: String,
    ) -> Result<String, Unreadable> {
        if self == Form::Markdown && !page::needs_site(&text) {
            return Ok(text);
        }
        let folder = files.of_script(folder, true).folder(folder);
        let read = |path: &str| read(&folder, path);
        let converted = match self {
            Form::Markdown => {
                page::from_hugo(name, &text, &Site { values: site::parameters(&read, &text), read: &read })
            }
            Form::AsciiDoc => page::from_asciidoc(name, &text, &Site { values: site::attributes(&read), read: &read }),
            Form::Scenario => page::from_scenario(&scenario::read(&folder, &text)?),
        };
        converted.map_err(Unreadable::TooLarge)
    }
}

/// Reads a text by its path from a page's folder, as far as the page reaches. The error is a phrase.
pub(crate) fn read(folder: &Folder, path: &str) -> Result<String, String> {
    decode(folder.picture(path).map_err(|why| why.to_string())?)
}

/// Whether a folder is a scenario of Killercoda or Katacoda. Other programs write an `index.json` as well.
pub fn is_scenario(files: &UserFiles, folder: &Path) -> bool {
    files.folder(folder).read(INDEX).is_ok_and(|text| text.contains("\"details\""))
}

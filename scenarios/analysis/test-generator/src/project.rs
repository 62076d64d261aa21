//! The project that gets the tests, and its `wavetank.toml`.

use std::path::{Path, PathBuf};

use artifacts::writer::{self, Readers};
use inputs::files::{Folder, PROJECT_FILE, UserFiles, decode_lossy, without_dots};
use serde_json::{Map, Value};
use simulation::project::ProjectFile;
use simulation::spec;
use wavetank_engine::container::images::Images;

use crate::error::Error;

const NEW_FILE: &str = include_str!("../templates/wavetank.toml.in");

pub(crate) struct Project {
    /// It reads what the tests may read. Its path is absolute.
    pub root: Folder,
    /// The absolute path of the folder for the tests.
    pub tests: PathBuf,
    /// What the file says about the cluster.
    pub cluster: Map<String, Value>,
    /// The known images, and those that the file describes.
    pub images: Images,
    /// The file, if it exists.
    content: Option<Vec<u8>>,
}

impl Project {
    /// The project that `tests` will be in, or else a new one in the working directory.
    pub fn around(files: &UserFiles, tests: &Path) -> Result<Project, Error> {
        let here = files.resolved(Path::new("."));
        let named = without_dots(&here.join(tests));
        let existing = named.ancestors().find(|folder| files.has_folder(folder)).unwrap_or(&here);
        let tests = files.resolved(existing).join(named.strip_prefix(existing).unwrap_or(&named));

        let root = files.project_root(existing).unwrap_or_else(|| here.clone());
        if !tests.starts_with(&root) {
            return Err(Error::Outside { path: named, root });
        }
        if let Some(why) = files.why_no_project(&root, &tests) {
            return Err(Error::IgnoredProject { root, why });
        }

        let cluster = ProjectFile::find(files, &root)?.cluster().clone();
        let root = files.of_script(&root, false).folder(root);
        let images = cluster.get("images").map(|images| spec::images::from_script(images, &root));
        let images = images.transpose().map_err(|why| Error::unreadable(PROJECT_FILE, why))?.unwrap_or_default();
        let content = root.bytes(PROJECT_FILE).ok();
        Ok(Project { root, tests, cluster, images, content })
    }

    pub fn sets_any(&self, keys: &[&str]) -> bool {
        keys.iter().any(|key| self.cluster.contains_key(*key))
    }

    /// Whether tables `[images."NAME"]` can be appended: not to UTF-16, nor if `images` is a file or an inline table.
    pub fn takes_images(&self) -> bool {
        let content = self.content.as_deref().unwrap_or_default();
        let has_tables = decode_lossy(content).lines().any(|line| line.trim_start().starts_with("[images"));
        str::from_utf8(content).is_ok() && (has_tables || !self.sets_any(&["images"]))
    }

    /// Creates the file, or appends the tables of images to it. Returns its path if it has changed.
    pub fn write(&self, images: &str) -> Result<Option<PathBuf>, Error> {
        let here = self.root.files.resolved(Path::new("."));
        let path = PathBuf::from(writer::relative(&here, &self.root.path.join(PROJECT_FILE)));

        match &self.content {
            None => writer::create(&path, format!("{NEW_FILE}{images}"), Readers::Usual)?,
            Some(_) if images.is_empty() || !self.takes_images() => return Ok(None),
            Some(old) => {
                let line_end = if old.contains(&b'\r') { "\r\n" } else { "\n" };
                writer::update(&path, [old.as_slice(), images.replace('\n', line_end).as_bytes()].concat())?;
            }
        }
        Ok(Some(path))
    }
}

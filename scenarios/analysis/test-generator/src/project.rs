//! The project that gets the tests, and its `wavetank.toml`.

use std::path::{Path, PathBuf};

use artifacts::writer::{self, Audience, Readers};
use inputs::files::{Folder, InputRecord, PROJECT_FILE, UserFiles, decode_lossy, without_dots};
use inputs::render;
use private_text::Origins;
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
    /// What was read through `root`.
    read: InputRecord,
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
        let (recorded, read) = files.of_script(&root, false).with_own_record();
        let root = recorded.folder(root);
        let images = cluster.get("images").map(|images| spec::images::from_script(images, &root));
        let images = images.transpose().map_err(|why| Error::unreadable(PROJECT_FILE, why))?.unwrap_or_default();
        let content = root.bytes(PROJECT_FILE).ok();
        Ok(Project { root, tests, cluster, images, content, read })
    }

    /// Describes the files that were read so far.
    pub fn describe_origins(&self) -> Origins {
        let files = self.root.files.unrecorded();
        let inputs = self.read.inputs();
        let mut origins = Origins::new();
        files.describe_origins(&inputs, &self.root.path, &mut origins);

        // The tests need the manifests, so new ones are committed with them. A saved cluster is no manifest.
        for (path, status) in files.classify_inputs(&inputs, &self.root.path) {
            let real = &inputs[path].real;
            if !status.may_be_ignored() && !render::is_saved_cluster(&files, real) {
                origins.add_published(&files.read(real).unwrap_or_default());
            }
        }
        origins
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
            None => writer::create(&path, format!("{NEW_FILE}{images}"), Readers::Usual, &Audience::PUBLIC)?,
            Some(_) if images.is_empty() || !self.takes_images() => return Ok(None),
            Some(old) => {
                let line_end = if old.contains(&b'\r') { "\r\n" } else { "\n" };
                let content = [old.as_slice(), images.replace('\n', line_end).as_bytes()].concat();
                writer::update(&path, content, &Audience::Author)?;
            }
        }
        Ok(Some(path))
    }
}

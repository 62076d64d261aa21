//! The files that commands have written: `kubectl cp POD:FILE .`
//!
//! Later commands read them as if they were in the script's folder. The disk gets them at the end of the run, in the
//! run's own folder.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use host_files::Entry;
use inputs::files::{self, Folder, Listed, Refusal};
use kubectl::{Files, SavedFile};

/// Files by their path, relative to the script's folder or absolute; folders have no content.
#[derive(Clone, Default)]
pub struct SavedFiles(Arc<BTreeMap<String, Option<Arc<[u8]>>>>);

impl SavedFiles {
    pub(super) fn add(&mut self, files: &[SavedFile]) {
        Arc::make_mut(&mut self.0).extend(files.iter().map(|file| (file.path.clone(), file.content.clone())));
    }

    /// The files with their paths below a folder: an absolute path begins there.
    pub fn files(&self) -> impl Iterator<Item = (&str, &[u8])> {
        self.0.iter().filter_map(|(path, content)| Some((path.trim_start_matches('/'), content.as_deref()?)))
    }

    /// The names in a folder with what they are: true for a folder. `None` if it has none.
    fn entries(&self, folder: &str) -> Option<BTreeMap<String, bool>> {
        let within = match folder {
            "." => String::new(),
            "/" => "/".to_owned(),
            folder => format!("{folder}/"),
        };
        let mut entries = BTreeMap::new();
        for (path, content) in self.0.iter() {
            let Some(below) = path.strip_prefix(&within).filter(|below| !below.starts_with('/')) else { continue };
            match below.split_once('/') {
                Some((name, _)) => entries.insert(name.to_owned(), true),
                None => entries.insert(below.to_owned(), content.is_none()),
            };
        }
        let is_folder = !entries.is_empty() || matches!(self.0.get(folder), Some(None));
        is_folder.then_some(entries)
    }
}

/// The files that a command reads: those in the script's folder, and the saved ones. Others outside of the folder are
/// not read.
#[derive(Clone)]
pub(super) struct LocalFiles {
    pub folder: Arc<Folder>,
    pub saved: SavedFiles,
}

impl LocalFiles {
    fn saved(&self, path: &str) -> Option<&[u8]> {
        // Almost always there are none.
        if self.saved.0.is_empty() {
            return None;
        }
        self.saved.0.get(&kubectl::clean_path(path))?.as_deref()
    }

    /// The names of the folders, or of the files, in a folder, sorted.
    fn names(&self, path: &str, folders: bool) -> Option<Vec<String>> {
        let on_disk = self.folder.list(Path::new(path)).ok();
        // What cannot be read is listed, so that reading it gives the reason. Editors lock files by links to nothing.
        let wanted = |listed: &Listed| match &listed.entry {
            Ok(entry) => (*entry == Entry::Folder) == folders,
            Err(Refusal::Circle) => false,
            Err(_) if listed.name.as_encoded_bytes().starts_with(b".") => false,
            Err(_) => self.folder.files.has_folder(&self.folder.path.join(path).join(&listed.name)) == folders,
        };
        let saved = (!self.saved.0.is_empty()).then(|| self.saved.entries(&kubectl::clean_path(path))).flatten();
        if on_disk.is_none() && saved.is_none() {
            return None;
        }
        let on_disk = on_disk.into_iter().flatten().filter(wanted);
        let mut names: BTreeSet<String> = on_disk.filter_map(|it| it.name.into_string().ok()).collect();
        let paths: Vec<_> = names.iter().map(|name| Path::new(path).join(name)).collect();
        let outputs = files::outputs::listed(&self.folder, paths.iter().map(AsRef::as_ref));
        names.retain(|name| !outputs.contains(&Path::new(path).join(name)));

        let saved = saved.into_iter().flatten().filter(|(_, is_folder)| *is_folder == folders);
        names.extend(saved.map(|(name, _)| name));
        Some(names.into_iter().collect())
    }
}

impl Files for LocalFiles {
    fn read(&self, path: &str) -> Result<String, String> {
        match self.saved(path) {
            Some(content) => files::decode(content),
            None => self.folder.read_manifest(path),
        }
    }

    fn read_unchanged(&self, path: &str) -> Result<String, String> {
        String::from_utf8(self.bytes(path)?).map_err(|error| files::not_text(error.as_bytes()))
    }

    fn bytes(&self, path: &str) -> Result<Vec<u8>, String> {
        match self.saved(path) {
            Some(content) => Ok(content.to_vec()),
            None => self.folder.bytes(path),
        }
    }

    fn list(&self, path: &str) -> Option<Vec<String>> {
        self.names(path, false)
    }

    fn folders(&self, path: &str) -> Vec<String> {
        self.names(path, true).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_files_are_read_like_those_of_the_folder() {
        let mut saved = SavedFiles::default();
        let file =
            |path: &str, content: &str| SavedFile { path: path.into(), content: Some(content.as_bytes().into()) };
        saved.add(&[file("site/a.html", "a"), file("/tmp/b", "b"), SavedFile { path: "empty".into(), content: None }]);
        let local = LocalFiles { folder: Arc::new(files::UserFiles::real().folder("no-such-folder")), saved };
        assert_eq!((local.read("./site/a.html"), local.bytes("/tmp/b")), (Ok("a".into()), Ok(b"b".to_vec())));
        assert_eq!((local.list("site"), local.list("empty")), (Some(vec!["a.html".into()]), Some(Vec::new())));
        assert_eq!((local.folders("."), local.list("none")), (vec!["empty".into(), "site".into()], None));
        let below: Vec<&str> = local.saved.files().map(|(path, _)| path).collect();
        assert_eq!(below, ["tmp/b", "site/a.html"]);
    }
}

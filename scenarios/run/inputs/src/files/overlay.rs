//! The user's files with other contents for some of them, to try a change without writing it.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use host_files::program::{Call, ProgramError};
use host_files::{Disk, Entry, GitStatus, Links, TemporaryFile};

use super::UserFiles;

struct Overlay {
    below: Arc<dyn Disk>,
    /// By absolute paths without links.
    texts: BTreeMap<PathBuf, String>,
}

impl UserFiles {
    /// The same files, but with these texts. Each path is absolute, has no links, and is in a folder that exists.
    pub fn with_texts(&self, texts: BTreeMap<PathBuf, String>) -> UserFiles {
        UserFiles { disk: Arc::new(Overlay { below: self.disk.clone(), texts }), ..self.clone() }
    }
}

impl Overlay {
    fn find_text(&self, path: &Path) -> Option<(&PathBuf, &String)> {
        let name = path.file_name()?;
        // Most paths are ruled out without a look at the disk.
        self.texts.keys().find(|known| known.ends_with(name))?;
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        self.texts.get_key_value(&self.below.resolve(folder).ok()?.join(name))
    }
}

impl Disk for Overlay {
    fn read(&self, path: &Path, maximum: u64) -> io::Result<Vec<u8>> {
        let Some((_, text)) = self.find_text(path) else { return self.below.read(path, maximum) };
        Ok(text.bytes().take(maximum.try_into().unwrap_or(usize::MAX)).collect())
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<OsString>> {
        let mut names = self.below.list(folder)?;
        let folder = self.below.resolve(folder)?;
        let own = self.texts.keys().filter(|path| path.parent() == Some(&folder)).filter_map(|path| path.file_name());
        let new: Vec<OsString> = own.map(OsString::from).filter(|name| !names.contains(name)).collect();
        names.extend(new);
        Ok(names)
    }

    fn entry(&self, path: &Path, links: Links) -> Option<Entry> {
        let own = self.find_text(path).map(|(_, text)| Entry::File { bytes: text.len() as u64, executable: false });
        own.or_else(|| self.below.entry(path, links))
    }

    fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        self.find_text(path).map_or_else(|| self.below.resolve(path), |(path, _)| Ok(path.clone()))
    }

    fn temporary_file(&self) -> io::Result<Box<dyn TemporaryFile>> {
        self.below.temporary_file()
    }

    fn temporary_folder(&self) -> PathBuf {
        self.below.temporary_folder()
    }

    fn home(&self) -> Option<PathBuf> {
        self.below.home()
    }

    fn is_shared(&self, folder: &Path) -> bool {
        self.below.is_shared(folder)
    }

    fn allowed(&self) -> Vec<PathBuf> {
        self.below.allowed()
    }

    fn classify(&self, paths: &[PathBuf]) -> Vec<GitStatus> {
        self.below.classify(paths)
    }

    fn run(&self, call: &Call<'_>) -> Result<Vec<u8>, ProgramError> {
        self.below.run(call)
    }
}

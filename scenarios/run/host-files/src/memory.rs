//! Files that a program holds itself.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io::{self, Cursor, ErrorKind};
use std::path::{Component, Path, PathBuf};

use super::{Disk, Entry, Links, TemporaryFile};

/// A disk without links, whose working directory is its root. A folder exists if a file is below it.
#[derive(Clone, Debug, Default)]
pub struct MemoryDisk(BTreeMap<PathBuf, (Vec<u8>, bool)>);

impl MemoryDisk {
    pub fn add(&mut self, path: &Path, content: Vec<u8>, executable: bool) {
        self.0.insert(absolute(path), (content, executable));
    }

    /// The rest of each path that begins with this one.
    fn below(&self, path: &Path) -> impl Iterator<Item = &Path> {
        let path = absolute(path);
        self.0.range(path.clone()..).map_while(move |(file, _)| file.strip_prefix(&path).ok())
    }
}

fn absolute(path: &Path) -> PathBuf {
    path.components().fold(PathBuf::from("/"), |mut whole, part| {
        match part {
            Component::Normal(name) => whole.push(name),
            Component::ParentDir => drop(whole.pop()),
            _ => {}
        }
        whole
    })
}

impl Disk for MemoryDisk {
    fn read(&self, path: &Path, maximum: u64) -> io::Result<Vec<u8>> {
        let (content, _) = self.0.get(&absolute(path)).ok_or(ErrorKind::NotFound)?;
        Ok(content[..maximum.min(content.len() as u64) as usize].to_vec())
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<OsString>> {
        if self.0.contains_key(&absolute(folder)) {
            return Err(ErrorKind::NotADirectory.into());
        }
        let names: BTreeSet<_> = self.below(folder).filter_map(|rest| rest.iter().next()).collect();
        Ok(names.into_iter().map(OsString::from).collect())
    }

    fn entry(&self, path: &Path, _links: Links) -> Option<Entry> {
        match self.0.get(&absolute(path)) {
            Some((content, executable)) => Some(Entry::File { bytes: content.len() as u64, executable: *executable }),
            None => self.below(path).next().map(|_| Entry::Folder),
        }
    }

    fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        Ok(self.entry(path, Links::Follow).map(|_| absolute(path)).ok_or(ErrorKind::NotFound)?)
    }

    fn temporary_file(&self) -> io::Result<Box<dyn TemporaryFile>> {
        Ok(Box::new(Cursor::new(Vec::new())))
    }

    fn temporary_folder(&self) -> PathBuf {
        "memory".into()
    }
}

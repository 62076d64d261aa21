//! Files that belong together and are added to any folder: slides with their charts, the frames of an animation.
//!
//! They refer to each other by name, so none can get a number: if one is in the way, nothing is written. A hidden
//! manifest in the folder tells the next batch which files it may replace.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use host_files::accesses::{self, Access};

use super::inputs::Protected;
use super::replace::fill_whole;
use super::staging::{Staging, unused};
use super::{Audience, WriteError};
use crate::manifest::{Digesting, Entry, Manifest};
use crate::{files, unlisted};

const MANIFEST: &str = ".wavetank-files.json";

/// Files under names of wavetank's choice, which are all written or none.
pub struct Batch {
    folder: PathBuf,
    audience: Audience,
    /// Opened with the first file: the folder of `/dev/stdout` is not to be touched.
    staging: Option<Staging>,
    staged: BTreeMap<String, Entry>,
    is_unedited: fn(&[u8]) -> bool,
}

/// What is at the place of a new file.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Present {
    /// Nothing, or an unedited file of wavetank.
    Replaceable,
    /// An input with the new content. It stays the user's.
    SameInput,
    /// It seems to be of a version without this manifest. It may have been edited, so it is kept as `NAME.old`.
    Older,
}

impl Batch {
    pub fn new(folder: &Path, audience: Audience) -> Batch {
        Batch { folder: folder.to_owned(), audience, staging: None, staged: BTreeMap::new(), is_unedited: |_| false }
    }

    /// A batch in the folder of a file.
    pub fn beside(path: &Path, audience: Audience) -> Batch {
        Batch::new(path.parent().unwrap_or(Path::new("")), audience)
    }

    /// For files whose content shows that they are as wavetank wrote them, also without the manifest.
    pub fn recognising(self, is_unedited: fn(&[u8]) -> bool) -> Batch {
        Batch { is_unedited, ..self }
    }

    /// Adds a file, and returns the path that it will have. `name` may begin with folders.
    pub fn add(&mut self, name: &str, content: impl AsRef<[u8]>) -> Result<PathBuf, WriteError> {
        self.fill(name, |out| out.write_all(content.as_ref()))
    }

    /// The same for a file that `fill` writes.
    pub fn fill(
        &mut self,
        name: &str,
        fill: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> Result<PathBuf, WriteError> {
        let path = self.folder.join(name);
        let staging = match &mut self.staging {
            Some(staging) => staging,
            none => none.insert(Staging::open(&Path::new(".").join(&self.folder)).map_err(WriteError::at(&path))?),
        };

        // A symlink must not lead out of the folder.
        files::path_in(&self.folder, name).map_err(io::Error::other).map_err(WriteError::at(&path))?;
        let entry = staging.add(name, &self.audience, fill).map_err(WriteError::at(&path))?;
        self.staged.insert(name.to_owned(), entry);
        Ok(path)
    }

    /// Moves the files into place.
    pub fn finish(self) -> Result<(), WriteError> {
        self.finish_after(|| Ok(None))
    }

    /// The same, together with a file of the folder that the user has named.
    pub fn finish_with(
        self,
        path: &Path,
        fill: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> Result<(), WriteError> {
        super::check(path)?;
        let audience = self.audience.clone();
        self.finish_after(|| {
            fill_whole(path, |out| audience.fill(out, fill)).map_err(WriteError::at(path))?;
            accesses::report(Access::Write, path);
            Ok(path.file_name().and_then(|name| name.to_str()).filter(|_| path.is_file()))
        })
    }

    fn finish_after<'a>(
        self,
        write_named: impl FnOnce() -> Result<Option<&'a str>, WriteError>,
    ) -> Result<(), WriteError> {
        let Some(staging) = &self.staging else { return write_named().map(drop) };
        let manifest = self.folder.join(MANIFEST);
        let list = |files| staging.list(MANIFEST, &Manifest::of(files)).map_err(WriteError::at(&manifest));
        let mut listed = match Manifest::read(&self.folder, MANIFEST) {
            None if manifest.symlink_metadata().is_ok() => return Err(WriteError::Foreign(manifest.clone())),
            found => found.unwrap_or_default().files,
        };

        let inputs = Protected::of_command();
        let mut moves = Vec::new();
        for entry in self.staged.values() {
            moves.push((entry, self.present(entry, &listed, &inputs)?));
        }
        moves.retain(|(_, present)| *present != Present::SameInput);

        // Both versions are listed while the files are moved, so that a crash makes neither look edited.
        let mut new: Vec<Entry> = moves.iter().map(|(entry, _)| (*entry).clone()).collect();
        new.extend(write_named()?.and_then(|name| Entry::of(&self.folder, name).ok()));
        list([&listed[..], &new].concat())?;
        for (entry, present) in moves {
            let path = self.folder.join(&entry.name);
            replace(&staging.path.join(&entry.name), &path, present).map_err(WriteError::at(&path))?;
            accesses::report(Access::Write, &path);
        }

        listed.retain(|old| new.iter().all(|entry| entry.name != old.name) && self.folder.join(&old.name).exists());
        list([listed, new].concat())
    }

    fn present(&self, new: &Entry, listed: &[Entry], inputs: &Protected) -> Result<Present, WriteError> {
        let path = self.folder.join(&new.name);
        let old = match Entry::of(&self.folder, &new.name) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Present::Replaceable),
            old => old.map_err(WriteError::at(&path))?,
        };
        if let Err(overwrites) = inputs.check(&path) {
            return if old == *new { Ok(Present::SameInput) } else { Err(overwrites.into()) };
        }

        let is_unlisted = listed.iter().all(|entry| entry.name != new.name);
        let is_unedited = |content: Vec<u8>| {
            is_unlisted && (self.is_unedited)(&content) || listed.contains(&with_unix_line_ends(&new.name, &content))
        };
        if old == *new
            || listed.contains(&old)
            || old.bytes <= files::MAX_FILE && fs::read(&path).is_ok_and(is_unedited)
        {
            Ok(Present::Replaceable)
        } else if is_unlisted && unlisted::is_addition(&self.folder, &new.name) {
            Ok(Present::Older)
        } else {
            Err(WriteError::Foreign(path))
        }
    }
}

/// git may have checked a file out with the line ends of Windows, which is no edit.
fn with_unix_line_ends(name: &str, content: &[u8]) -> Entry {
    let mut digest = Digesting::new(io::sink());
    digest.write_all(String::from_utf8_lossy(content).replace("\r\n", "\n").as_bytes()).expect("a sink takes all");
    digest.entry(name)
}

/// A symlink stays one, and the file keeps its permissions.
fn replace(staged: &Path, path: &Path, present: Present) -> io::Result<()> {
    let target = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    if let Ok(old) = target.metadata() {
        // Some file systems have no permissions.
        let _ = fs::set_permissions(staged, old.permissions());
    }
    if present == Present::Older {
        fs::rename(&target, unused(&target, "old"))?;
    }

    target.parent().map_or(Ok(()), fs::create_dir_all)?;
    fs::rename(staged, target)
}

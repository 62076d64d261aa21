//! The manifest: a list of the files that a command has written into a folder. It lies beside the files
//! (`wavetank-run.json` for `wavetank run`) and distinguishes them from the user's own.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::recipe::Recipe;

/// A command that writes files.
#[derive(Clone, Copy, Debug)]
pub struct Source {
    /// File name of its manifest.
    pub manifest: &'static str,
    /// Names of its files, to recognise those of versions without a manifest.
    pub files: &'static [&'static str],
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Manifest {
    pub version: String,
    /// The script, relative to the folder, with `/` between the parts; `None` for files that come from no script.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub script: Option<String>,
    /// The other files that a run has read, in the same form.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub inputs: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recipe: Option<Recipe>,
    pub files: Vec<Entry>,
}

/// A file, as it was written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Entry {
    pub name: String,
    pub bytes: u64,
    pub sha256: String,
}

impl Manifest {
    pub fn of(files: Vec<Entry>) -> Manifest {
        Manifest { version: env!("CARGO_PKG_VERSION").to_owned(), files, ..Manifest::default() }
    }

    /// Reads a manifest; `None` if it is missing or unreadable.
    pub fn read(folder: &Path, name: &str) -> Option<Manifest> {
        let mut manifest: Manifest = serde_json::from_slice(&fs::read(folder.join(name)).ok()?).ok()?;
        // Never touch anything outside of the folder, whatever the manifest contains.
        manifest.files.retain(|entry| entry.name.split('/').all(is_name));
        Some(manifest)
    }
}

/// Whether this is the name of a file, and neither a path nor `..`.
fn is_name(part: &str) -> bool {
    Path::new(part).file_name().is_some_and(|name| name == part)
}

/// The folders of a file, the innermost first: of `a/b/c` they are `a/b` and `a`.
pub(super) fn folders(name: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(name.rsplit_once('/'), |(folder, _)| folder.rsplit_once('/')).map(|(folder, _)| folder)
}

impl Entry {
    /// Describes an existing file.
    pub fn of(folder: &Path, name: &str) -> io::Result<Entry> {
        let mut digest = Digesting::new(io::sink());
        io::copy(&mut File::open(folder.join(name))?, &mut digest)?;
        Ok(digest.entry(name))
    }

    /// Whether the file still exists with the same content, and not behind a link.
    pub fn is_unchanged(&self, folder: &Path) -> bool {
        let is_folder = |name: &str| fs::symlink_metadata(folder.join(name)).is_ok_and(|entry| entry.is_dir());
        if !folders(&self.name).all(is_folder) {
            return false;
        }
        let path = folder.join(&self.name);
        let same_size = |file: &fs::Metadata| file.is_file() && file.len() == self.bytes;
        fs::symlink_metadata(path).is_ok_and(|file| same_size(&file))
            && Entry::of(folder, &self.name).is_ok_and(|now| now == *self)
    }
}

/// A writer that also computes length and digest.
pub(super) struct Digesting<W> {
    inner: W,
    bytes: u64,
    hash: Sha256,
}

impl<W: Write> Digesting<W> {
    pub fn new(inner: W) -> Self {
        Digesting { inner, bytes: 0, hash: Sha256::new() }
    }

    /// Describes the written bytes as a file of that name.
    pub fn entry(self, name: &str) -> Entry {
        Entry { name: name.to_owned(), bytes: self.bytes, sha256: hex::encode(self.hash.finalize()) }
    }
}

impl<W: Write> Write for Digesting<W> {
    fn write(&mut self, buffer: &[u8]) -> io::Result<usize> {
        let written = self.inner.write(buffer)?;
        self.bytes += written as u64;
        self.hash.update(&buffer[..written]);
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}

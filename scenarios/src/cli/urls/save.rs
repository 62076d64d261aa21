//! Saves a URL into `_urls`: the whole file, then its checksum.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use artifacts::writer::{self, Audience, WriteError, relative};
use diagnostics::PathText;
use go::humanize::counted_with_commas;
use inputs::files::UserFiles;
use page::UrlUse;
use simulation::web::{CHECKSUMS, Checksums, INDEX, WebError, saved_as, sha256};

use super::download::{Client, DownloadError};
use super::named::Named;
use super::state::{State, Status};

/// No download begins after one command has saved so much. [bytes]
const MAX_TOTAL: usize = 512 << 20;

pub(super) struct Saver {
    client: Client,
    files: UserFiles,
    accepts_changes: bool,
    /// The paths below `_urls` that some URL needs as a folder.
    folders: BTreeSet<PathBuf>,
    /// The files of this command, with their URLs.
    written: BTreeMap<PathBuf, String>,
    total_bytes: usize,
}

#[derive(Debug, thiserror::Error)]
enum SaveError {
    #[error("only an http or https URL whose path is a valid file name can be saved in _urls")]
    NoPlace,
    #[error("{} is a link, and downloads are not written through links", .0.to_text())]
    Link(PathBuf),
    #[error("the limit of {} MiB for one command is reached; run it again", MAX_TOTAL >> 20)]
    TooMuch,
    #[error("the server sends a web page, not a manifest")]
    Html,
    #[error("{0} has other content but would be saved in the same file, because file names omit port and query")]
    SameFile(String),
    #[error("the download differs from its checksum in {CHECKSUMS}; --update accepts it")]
    Differs,
    #[error(transparent)]
    Download(#[from] DownloadError),
    #[error(transparent)]
    Checksums(#[from] WebError),
    #[error(transparent)]
    Write(#[from] WriteError),
}

impl Saver {
    pub fn new(client: Client, accepts_changes: bool, all: &[Named]) -> Self {
        let places: Vec<PathBuf> = all.iter().filter_map(|named| saved_as(&named.url)).collect();
        let folders = places.iter().flat_map(|place| place.ancestors().skip(1)).map(Path::to_owned).collect();
        let files = UserFiles::real().unrecorded();
        Saver { client, files, accepts_changes, folders, written: BTreeMap::new(), total_bytes: 0 }
    }

    pub fn fetch(&mut self, named: &Named, state: &mut State) {
        (state.status, state.detail) = match self.save(named, &state.folder) {
            Ok(detail) => (Status::Fetched, detail),
            Err(why) => (Status::Failed, why.to_string()),
        };
    }

    /// Returns what was written, as a phrase.
    fn save(&mut self, named: &Named, folder: &Path) -> Result<String, SaveError> {
        let file = self.file_of(&named.url, folder).ok_or(SaveError::NoPlace)?;
        let path = folder.join(&file);
        let checksums_path = folder.join(CHECKSUMS);
        let touched = path.ancestors().take_while(|above| above.starts_with(folder));
        if let Some(link) = touched.chain([checksums_path.as_path()]).find(|path| path.is_symlink()) {
            return Err(SaveError::Link(link.to_owned()));
        }
        if self.total_bytes >= MAX_TOTAL {
            return Err(SaveError::TooMuch);
        }

        let content = self.client.get(&named.url)?;
        if named.used == Some(UrlUse::Manifest) && content.trim_ascii_start().starts_with(b"<") {
            return Err(SaveError::Html);
        }

        let mut checksums = Checksums::read(&self.files.folder(folder))?;
        let checksum = sha256(&content);
        let differs = checksums.get(&file).is_some_and(|old| old != checksum);
        if differs && let Some(other) = self.written.get(&path) {
            return Err(SaveError::SameFile(other.clone()));
        }
        if differs && !self.accepts_changes {
            return Err(SaveError::Differs);
        }

        writer::write(&path, &content, &Audience::Author)?;
        checksums.set(&file, checksum);
        writer::update(&checksums_path, checksums.to_string(), &Audience::Author)?;
        self.total_bytes += content.len();
        self.written.insert(path.clone(), named.url.clone());

        let shown = relative(&self.files.resolved(Path::new(".")), &path);
        let news = if differs { ", with new content" } else { "" };
        Ok(format!("{} in {shown}{news}", counted_with_commas(content.len(), "byte")))
    }

    /// The path below `_urls`.
    fn file_of(&self, url: &str, folder: &Path) -> Option<String> {
        let place = saved_as(url).filter(|_| url.starts_with("http://") || url.starts_with("https://"))?;
        let name = place.to_str()?;

        // Git would take the files of a folder `.git` for its settings.
        let is_of_git = name.split('/').any(|part| part.eq_ignore_ascii_case(".git"));
        if is_of_git || name.contains(|c: char| c.is_control() || c == '\\') {
            return None;
        }

        let is_folder = name.ends_with('/') || self.folders.contains(&place) || folder.join(&place).is_dir();
        Some(if is_folder { format!("{}/{INDEX}", name.trim_end_matches('/')) } else { name.to_owned() })
    }
}

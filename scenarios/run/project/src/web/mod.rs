//! What a URL has in a run, which never uses the network. The first of these counts:
//!
//! * `saved` – the file `HOST/PATH` in a folder `_urls`, if it fits the `checksums` there.
//! * `repository` – a file of the course's own repository.
//! * `add_ons` – the manifest of a built-in add-on; `downloads` – a program that the terminal simulates.

mod add_ons;
mod checksums;
mod downloads;
mod repository;
mod saved;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use inputs::files::{Refusal, UserFiles, decode};
use wavetank_engine::assumption::{AssumptionKind, AssumptionReport};
use wavetank_engine::setup::Setup;

pub use self::add_ons::AddOn;
pub use self::checksums::{CHECKSUMS, Checksums, sha256};
pub use self::downloads::knows as has_downloads;
pub use self::repository::Repository;
pub(crate) use self::repository::is_repository;
pub use self::saved::{INDEX, URLS, saved_as, saved_pages};

/// Largest file that is read. [bytes]
pub const MAX_BYTES: u64 = 64 << 20;

#[derive(Clone, Debug)]
pub struct Web {
    files: UserFiles,
    folders: Arc<[PathBuf]>,
    repository: Option<Arc<Repository>>,
}

pub enum Found {
    /// A file below `folder`. One that the user has put there has no checksum.
    Saved {
        content: Vec<u8>,
        folder: PathBuf,
        has_checksum: bool,
    },
    InRepository {
        content: Vec<u8>,
        file: String,
    },
    AddOn(&'static AddOn),
    Program(Vec<u8>),
}

/// Why a URL has no content. Files are named by their paths below `_urls`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WebError {
    #[error("there is no network; save the file as {URLS}/{0} beside the lesson, or run `wavetank urls --fetch`")]
    NotSaved(String),
    #[error("there is no network, and the course's own repository has no file {0}")]
    NotInRepository(String),
    #[error(
        "{URLS}/{0} differs from its checksum (delete it and run `wavetank urls --fetch`, or keep it and delete its \
         line in {CHECKSUMS})"
    )]
    Changed(String),
    #[error("line {0} of {URLS}/{CHECKSUMS} is not a checksum and a file name")]
    DamagedChecksums(usize),
    #[error("{0}: {1}")]
    Refused(String, Refusal),
}

impl Web {
    /// `folders` have saved files; the first one counts.
    pub fn new(files: UserFiles, folders: Vec<PathBuf>) -> Self {
        Web { files, folders: folders.into(), repository: None }
    }

    pub fn set_repository(&mut self, repository: Repository) {
        self.repository = Some(Arc::new(repository));
    }

    pub fn find(&self, url: &str) -> Result<Found, WebError> {
        let place = saved::place(url).ok_or_else(|| WebError::NotSaved("HOST/PATH".to_owned()))?;
        for folder in self.folders.iter() {
            if let Some(found) = saved::read(&self.files.folder(folder), &place)? {
                return Ok(found);
            }
        }

        let missing = match self.repository.as_ref().and_then(|repository| repository.read(&place)) {
            Some(Err(missing @ WebError::NotInRepository(_))) => missing,
            Some(found) => return found,
            None => WebError::NotSaved(place.clone()),
        };

        let program = || place.split_once('/').and_then(|(host, path)| downloads::content(host, path));
        AddOn::at(&place).map(Found::AddOn).or_else(|| program().map(Found::Program)).ok_or(missing)
    }

    /// The text at a URL; the error is a phrase.
    pub fn text(&self, url: &str, setup: &Setup) -> Result<String, String> {
        decode(self.find(url).map_err(|why| why.to_string())?.content(setup))
    }

    /// Whether the name of a host resolves.
    pub fn knows(&self, host: &str) -> bool {
        self.has_saved(host)
            || has_downloads(host)
            || AddOn::has_host(host)
            || self.repository.as_ref().is_some_and(|repository| repository.has_host(host))
    }

    pub fn has_saved(&self, host: &str) -> bool {
        let is_saved = |place: &Path| self.folders.iter().any(|folder| self.files.has_folder(&folder.join(place)));
        saved_as(&format!("//{host}")).is_some_and(|place| is_saved(&place))
    }
}

impl Found {
    pub fn content(self, setup: &Setup) -> Vec<u8> {
        match self {
            Found::Saved { content, .. } | Found::InRepository { content, .. } | Found::Program(content) => content,
            Found::AddOn(add_on) => add_on.manifest(setup).into_bytes(),
        }
    }
}

/// What a run reports about a URL, even if the command that reads it is silent.
pub fn assumption(url: &str, found: &Result<Found, WebError>) -> Option<AssumptionReport> {
    let place = saved::place(url)?;
    match found {
        Ok(Found::AddOn(add_on)) => Some(AssumptionKind::AddOnUrl.about(place).detail(&add_on.name)),
        Err(WebError::Changed(_) | WebError::DamagedChecksums(_)) => Some(AssumptionKind::ChangedUrl.about(place)),
        _ => None,
    }
}

//! The machine's files, with a git repository as it was at a commit. Nothing is checked out.
//!
//! What git does not have is the same at every commit: ignored files, submodules, and fetched charts.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::ops::Bound::{Included, Unbounded};
use std::path::{Component, Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use diagnostics::Diagnostic;

use crate::program::{Call, Program, ProgramError, TIME_LIMIT};
use crate::{Disk, Entry, Links, RealDisk, TemporaryFile};

/// The folder into which users fetch charts and other repositories.
pub const FETCHED: &str = ".wavetank";
/// With a file, so many of the next ones are read, unless they are large: each call of git takes milliseconds.
const READ_AHEAD: usize = 400;
/// [bytes]
const LARGE: u64 = 128 << 10;
const MAX_LINKS: usize = 40;

pub struct Revision {
    pub commit: String,
    /// The working tree, without links.
    pub root: PathBuf,
    /// Files and folders that are read from the working tree.
    pub unversioned: BTreeSet<PathBuf>,
    blobs: BTreeMap<PathBuf, Blob>,
    folders: BTreeMap<PathBuf, BTreeSet<OsString>>,
    contents: Mutex<BTreeMap<String, Vec<u8>>>,
}

struct Blob {
    id: String,
    /// `None` if a partial clone lacks it.
    size: Option<u64>,
    is_link: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.diagnostic())]
#[non_exhaustive]
pub enum RevisionError {
    NoRepository {
        name: String,
        why: String,
    },
    Unknown(String),
    Partial(String),
    #[error(transparent)]
    Git(#[from] ProgramError),
}

impl RevisionError {
    #[doc(hidden)]
    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            RevisionError::NoRepository { name, why } => {
                Diagnostic::new(format!("{name}: no such file or directory, and it is not a git revision: {why}"))
            }
            RevisionError::Unknown(name) => {
                Diagnostic::new(format!("{name}: no such file or directory, and git knows no such revision"))
                    .with_hint("a clone in CI often has one commit only; fetch the base branch with its history")
            }
            RevisionError::Partial(name) => {
                Diagnostic::new(format!("the clone lacks files of {name}")).with_hint("clone without --filter")
            }
            RevisionError::Git(error) => error.diagnostic(),
        }
    }
}

impl Revision {
    /// The repository around `folder`, at the commit where `HEAD` left the revision `name`. What others have merged
    /// there since is no part of the change.
    pub fn open(folder: &Path, name: &str) -> Result<Revision, RevisionError> {
        let root = line(folder, &["rev-parse", "--show-toplevel"]).map_err(|error| match error {
            ProgramError::Failed(_, why) => RevisionError::NoRepository { name: name.to_owned(), why },
            other => other.into(),
        })?;
        let root = Path::new(&root).canonicalize().unwrap_or_else(|_| root.into());

        let find =
            |name: &str| line(&root, &["rev-parse", "--verify", "--end-of-options", &format!("{name}^{{commit}}")]);
        let tip = find(name).or_else(|_| find(&format!("origin/{name}")));
        let tip = tip.map_err(|_| RevisionError::Unknown(name.to_owned()))?;
        // A shallow clone has no common commit.
        let commit = line(&root, &["merge-base", &tip, "HEAD"]).unwrap_or(tip);

        let mut revision = Revision {
            commit,
            unversioned: BTreeSet::from([root.join(".git")]),
            root,
            blobs: BTreeMap::new(),
            folders: BTreeMap::new(),
            contents: Mutex::default(),
        };
        revision.read_tree()?;
        if revision.blobs.values().any(|blob| blob.size.is_none()) {
            return Err(RevisionError::Partial(name.to_owned()));
        }
        revision.find_unversioned()?;
        revision.index_folders();
        Ok(revision)
    }

    fn read_tree(&mut self) -> Result<(), ProgramError> {
        for row in line(&self.root, &["ls-tree", "-r", "-l", "-z", &self.commit])?.split('\0') {
            let Some((about, path)) = row.split_once('\t') else { continue };
            if let [mode, "blob", id, size] = about.split_whitespace().collect::<Vec<_>>()[..] {
                let blob = Blob { id: id.to_owned(), size: size.parse().ok(), is_link: mode == "120000" };
                self.blobs.insert(self.root.join(path), blob);
            } else {
                self.unversioned.insert(self.root.join(path));
            }
        }
        Ok(())
    }

    fn find_unversioned(&mut self) -> Result<(), ProgramError> {
        let others = ["ls-files", "-z", "--others", "--exclude-standard"];
        for which in [&["--ignored", "--directory"][..], &["--", "*.tgz", &format!("*{FETCHED}/*")]] {
            for name in line(&self.root, &[&others, which].concat())?.split_terminator('\0') {
                let path = self.root.join(name.trim_end_matches('/'));
                if !self.blobs_from(&path).next().is_some_and(|(first, _)| first.starts_with(&path)) {
                    self.unversioned.insert(path);
                }
            }
        }
        Ok(())
    }

    fn index_folders(&mut self) {
        for path in self.blobs.keys().chain(&self.unversioned) {
            for part in path.ancestors().take_while(|part| *part != self.root) {
                let Some((folder, name)) = part.parent().zip(part.file_name()) else { break };
                if !self.folders.entry(folder.to_owned()).or_default().insert(name.to_owned()) {
                    break;
                }
            }
        }
    }

    fn blobs_from(&self, path: &Path) -> impl Iterator<Item = (&PathBuf, &Blob)> {
        self.blobs.range::<Path, _>((Included(path), Unbounded))
    }

    fn is_real(&self, path: &Path) -> bool {
        !path.starts_with(&self.root) || path.ancestors().any(|part| self.unversioned.contains(part))
    }

    fn content(&self, path: &Path) -> io::Result<Vec<u8>> {
        let blob = self.blobs.get(path).ok_or(ErrorKind::IsADirectory)?;
        let mut contents = self.contents.lock().unwrap_or_else(PoisonError::into_inner);
        if !contents.contains_key(&blob.id) {
            let next = self.blobs_from(path).skip(1).take(READ_AHEAD).map(|(_, next)| next);
            let next = next.filter(|next| next.size < Some(LARGE) && !contents.contains_key(&next.id));
            let wanted: Vec<&Blob> = next.chain([blob]).collect();
            let ids: String = wanted.iter().map(|blob| format!("{}\n", blob.id)).collect();

            // With an empty format, each content stands between two line ends.
            let output = git(&self.root, &["cat-file", "--batch="], ids.as_bytes()).map_err(io::Error::other)?;
            let mut rest = &output[..];
            for blob in wanted {
                let size = blob.size.expect("a partial clone is refused") as usize;
                let (framed, after) = rest.split_at_checked(size + 2).ok_or(ErrorKind::UnexpectedEof)?;
                contents.insert(blob.id.clone(), framed[1..=size].to_vec());
                rest = after;
            }
        }
        Ok(contents[&blob.id].clone())
    }

    fn follow(&self, path: &Path, links: &mut usize) -> io::Result<PathBuf> {
        let mut real = PathBuf::new();
        for part in std::path::absolute(path)?.components() {
            let next = real.join(part);
            real = match (part, self.blobs.get(&next)) {
                (Component::Prefix(_), _) => next,
                (Component::ParentDir, _) => real.parent().unwrap_or(&real).to_owned(),
                (_, Some(blob)) if blob.is_link => {
                    *links = links.checked_sub(1).ok_or_else(|| io::Error::other("too many links"))?;
                    self.follow(&real.join(&*String::from_utf8_lossy(&self.content(&next)?)), links)?
                }
                (_, blob) if blob.is_some() || self.folders.contains_key(&next) => next,
                _ if self.is_real(&next) => next.canonicalize()?,
                _ => return Err(ErrorKind::NotFound.into()),
            };
        }
        Ok(real)
    }
}

impl Disk for Revision {
    fn read(&self, path: &Path, maximum: u64) -> io::Result<Vec<u8>> {
        let path = self.resolve(path)?;
        if self.is_real(&path) {
            return RealDisk.read(&path, maximum);
        }
        let mut content = self.content(&path)?;

        // git may convert line ends when it checks a file out, which is no change.
        if let Some(Entry::File { bytes, .. }) = RealDisk.entry(&path, Links::Keep)
            && bytes > content.len() as u64
            && let Ok(present) = RealDisk.read(&path, maximum)
            && present.iter().filter(|byte| **byte != b'\r').eq(&content)
        {
            return Ok(present);
        }
        content.truncate(usize::try_from(maximum).unwrap_or(usize::MAX));
        Ok(content)
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<OsString>> {
        let folder = self.resolve(folder)?;
        if self.is_real(&folder) {
            return RealDisk.list(&folder);
        }
        Ok(self.folders.get(&folder).ok_or(ErrorKind::NotADirectory)?.iter().cloned().collect())
    }

    fn entry(&self, path: &Path, links: Links) -> Option<Entry> {
        let path = std::path::absolute(path).ok()?;
        let path = match path.parent().zip(path.file_name()).filter(|_| links == Links::Keep) {
            Some((folder, name)) => self.resolve(folder).ok()?.join(name),
            None => self.resolve(&path).ok()?,
        };
        match self.blobs.get(&path) {
            Some(blob) if blob.is_link => Some(Entry::Other),
            Some(blob) => Some(Entry::File { bytes: blob.size?, executable: false }),
            None if self.is_real(&path) => RealDisk.entry(&path, links),
            None => self.folders.contains_key(&path).then_some(Entry::Folder),
        }
    }

    fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        if self.blobs.get(path).is_some_and(|blob| !blob.is_link) || self.folders.contains_key(path) {
            return Ok(path.components().collect());
        }
        let mut links = MAX_LINKS;
        self.follow(path, &mut links)
    }

    fn temporary_file(&self) -> io::Result<Box<dyn TemporaryFile>> {
        RealDisk.temporary_file()
    }

    fn temporary_folder(&self) -> PathBuf {
        RealDisk.temporary_folder()
    }

    fn home(&self) -> Option<PathBuf> {
        RealDisk.home()
    }

    fn is_shared(&self, folder: &Path) -> bool {
        RealDisk.is_shared(folder)
    }

    fn allowed(&self) -> Vec<PathBuf> {
        RealDisk.allowed()
    }

    fn run(&self, call: &Call<'_>) -> Result<Vec<u8>, ProgramError> {
        RealDisk.run(call)
    }
}

fn git(folder: &Path, arguments: &[&str], input: &[u8]) -> Result<Vec<u8>, ProgramError> {
    let mut command = Program::Git.command()?;
    // A hook gets these, relative to another folder, or for an index that is not the working tree's.
    command.env_remove("GIT_DIR").env_remove("GIT_WORK_TREE").env_remove("GIT_INDEX_FILE");
    Program::Git.output(command.arg("-C").arg(folder).args(arguments), input, TIME_LIMIT)
}

fn line(folder: &Path, arguments: &[&str]) -> Result<String, ProgramError> {
    Ok(String::from_utf8_lossy(&git(folder, arguments, &[])?).trim_end_matches('\n').to_owned())
}

//! The machine's files, with a git repository as it was at a commit. Nothing is checked out.
//!
//! A file that git calls unchanged is read from the working tree, where git's filters have already decrypted it. So is
//! what git does not have: ignored files and fetched charts. A submodule is read at the commit that the base names.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::ops::Bound::{Included, Unbounded};
use std::path::{Component, Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use diagnostics::{Diagnostic, PathText};

use crate::git::{line, list, run_git};
use crate::program::{Call, ProgramError, brief};
use crate::{Disk, Entry, Links, RealDisk, TemporaryFile};

/// The folder into which `wavetank fetch` downloads charts and other repositories.
pub const FETCHED: &str = ".wavetank";
/// With a file, so many of the next ones are read, unless they are large: each call of git takes milliseconds.
const READ_AHEAD: usize = 400;
/// [bytes]
const LARGE: u64 = 128 << 10;
const MAX_LINKS: usize = 40;
/// The modes that git gives to entries other than plain files.
const EXECUTABLE: &str = "100755";
const LINK: &str = "120000";
const SUBMODULE: &str = "160000";

pub struct Revision {
    pub commit: String,
    /// The working tree, without links.
    pub root: PathBuf,
    /// Files and folders that are read from the working tree.
    pub unversioned: BTreeSet<PathBuf>,
    /// The files that differ from the working tree. A folder is a submodule whose two versions cannot be compared.
    pub changed: BTreeSet<PathBuf>,
    blobs: BTreeMap<PathBuf, Blob>,
    folders: BTreeMap<PathBuf, BTreeSet<OsString>>,
    contents: Mutex<BTreeMap<PathBuf, Vec<u8>>>,
}

struct Blob {
    id: String,
    /// The working tree of the repository or submodule that has it.
    repository: Arc<Path>,
    is_link: bool,
    is_executable: bool,
    content: Content,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Content {
    Unchanged,
    /// With its size. [bytes]
    Stored(u64),
    /// The same, but git converts it when it checks it out.
    Filtered(u64),
    /// A partial clone lacks it.
    Missing,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.diagnostic())]
pub enum RevisionError {
    NoRepository {
        name: String,
        why: String,
    },
    Unknown(String),
    #[error(transparent)]
    Git(#[from] ProgramError),
}

impl RevisionError {
    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            RevisionError::NoRepository { name, why } => {
                Diagnostic::new(format!("{name}: no such file or directory, and it is not a git revision: {why}"))
            }
            RevisionError::Unknown(name) => {
                Diagnostic::new(format!("{name}: no such file or directory, and git knows no such revision"))
                    .with_hint("a clone in CI often has only one commit; fetch the base branch with its history")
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
            ProgramError::Failed(_, why) => RevisionError::NoRepository { name: name.to_owned(), why: brief(&why) },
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
            commit: commit.clone(),
            root: root.clone(),
            unversioned: BTreeSet::new(),
            changed: BTreeSet::new(),
            blobs: BTreeMap::new(),
            folders: BTreeMap::new(),
            contents: Mutex::default(),
        };
        revision.add_repository(&root.into(), &commit)?;
        revision.index_folders();
        Ok(revision)
    }

    fn add_repository(&mut self, root: &Arc<Path>, commit: &str) -> Result<(), ProgramError> {
        let mut submodules = BTreeMap::new();
        for row in list(root, &["ls-tree", "-r", "-z", commit])? {
            let Some((about, name)) = row.split_once('\t') else { continue };
            let [mode, _, id] = Vec::from_iter(about.split(' '))[..] else { continue };
            if mode == SUBMODULE {
                submodules.insert(root.join(name), Some(id.to_owned()));
                continue;
            }
            let id = id.to_owned();
            let repository = root.clone();
            let content = Content::Unchanged;
            let blob = Blob { id, repository, is_link: mode == LINK, is_executable: mode == EXECUTABLE, content };
            self.blobs.insert(root.join(name), blob);
        }
        self.find_unversioned(root)?;

        let changed = self.find_changed(root, commit)?;
        // A new submodule has no commit at the base.
        for path in changed.iter().filter(|path| path.join(".git").exists()) {
            submodules.entry(path.clone()).or_default();
        }
        self.describe_changed(root, commit, &changed)?;
        self.changed.extend(changed);

        // The files that a sparse checkout leaves out are on neither side.
        for name in list(root, &["ls-files", "-z", "-t"])?.iter().filter_map(|row| row.strip_prefix("S ")) {
            if !root.join(name).exists() {
                self.blobs.remove(&root.join(name));
            }
        }
        submodules.into_iter().try_for_each(|(path, commit)| self.add_submodule(path, commit))
    }

    fn add_submodule(&mut self, path: PathBuf, commit: Option<String>) -> Result<(), ProgramError> {
        let find_tree = || match &commit {
            Some(commit) => line(&path, &["rev-parse", "--verify", &format!("{commit}^{{tree}}")]),
            None => line(&path, &["hash-object", "-t", "tree", "--stdin"]),
        };
        if !path.is_symlink()
            && path.join(".git").exists()
            && let Ok(tree) = find_tree()
        {
            self.changed.remove(&path);
            return self.add_repository(&path.into(), &tree);
        }
        self.unversioned.insert(path);
        Ok(())
    }

    fn find_unversioned(&mut self, root: &Path) -> Result<(), ProgramError> {
        self.unversioned.insert(root.join(".git"));
        let others = ["ls-files", "-z", "--others", "--exclude-standard"];
        for which in [&["--ignored", "--directory"][..], &["--", "*.tgz", &format!("*{FETCHED}/*")]] {
            for name in list(root, &[&others, which].concat())? {
                let path = root.join(name.trim_end_matches('/'));
                if !self.blobs_from(&path).next().is_some_and(|(first, _)| first.starts_with(&path)) {
                    self.unversioned.insert(path);
                }
            }
        }
        Ok(())
    }

    /// `git diff` would be shorter, but it rewrites the index, and needs the files that a partial clone lacks.
    fn find_changed(&self, root: &Path, commit: &str) -> Result<BTreeSet<PathBuf>, ProgramError> {
        let touched = list(root, &["diff-index", "--name-only", "-z", "--ignore-submodules=dirty", commit, "--"])?;
        let new = list(root, &["ls-files", "-z", "--others", "--exclude-standard"])?;
        let mut changed = BTreeSet::from_iter(touched.iter().chain(&new).map(|it| root.join(it.trim_end_matches('/'))));
        changed.retain(|path| !self.is_real(path));

        // git also lists a file that only has a new time.
        let may_be_same = |name: &&String| {
            let path = root.join(name);
            let is_file = path.symlink_metadata().is_ok_and(|about| about.is_file());
            is_file && self.blobs.get(&path).is_some_and(|blob| !blob.is_link) && !name.contains(['\n', '"'])
        };
        let doubtful = Vec::from_iter(touched.iter().filter(may_be_same));
        let ids = ask_for_each(root, &["hash-object", "--stdin-paths"], &doubtful)?;
        for (path, id) in doubtful.into_iter().map(|name| root.join(name)).zip(ids) {
            if self.blobs[&path].id == id {
                changed.remove(&path);
            }
        }
        Ok(changed)
    }

    fn describe_changed(&mut self, root: &Path, commit: &str, changed: &BTreeSet<PathBuf>) -> Result<(), ProgramError> {
        let paths = Vec::from_iter(changed.iter().filter(|path| self.blobs.contains_key(*path)));
        let ids = Vec::from_iter(paths.iter().map(|path| &self.blobs[*path].id));
        let sizes = read_sizes(root, commit, &ids)?;

        let names: String = paths.iter().map(|path| format!("{}\0", path.to_text())).collect();
        let asked = ["check-attr", "-z", "--stdin", "filter", "working-tree-encoding"];
        let attributes = String::from_utf8_lossy(&run_git(root, &asked, names.as_bytes())?).into_owned();
        let rows = Vec::from_iter(attributes.split_terminator('\0'));
        let is_set = |row: &&[&str; 3]| !["unspecified", "unset"].contains(&row[2]);
        let filtered = BTreeSet::from_iter(rows.as_chunks().0.iter().filter(is_set).map(|row| Path::new(row[0])));

        for path in paths {
            let blob = self.blobs.get_mut(path).expect("only such paths were asked for");
            blob.content = match sizes.get(&blob.id).copied() {
                Some(size) if filtered.contains(&**path) && !blob.is_link => Content::Filtered(size),
                Some(size) => Content::Stored(size),
                None => Content::Missing,
            };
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

    /// The content of a changed file.
    fn content(&self, path: &Path) -> io::Result<Vec<u8>> {
        let blob = self.blobs.get(path).ok_or(ErrorKind::IsADirectory)?;
        let mut contents = self.contents.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = contents.get(path) {
            return Ok(known.clone());
        }

        match blob.content {
            Content::Unchanged => return RealDisk.read(path, u64::MAX),
            Content::Missing => {
                let commit = &self.commit;
                return Err(io::Error::other(format!(
                    "it is missing from this partial clone; run `git diff {commit}` to download it"
                )));
            }
            Content::Filtered(_) => {
                let name = path.strip_prefix(&blob.repository).expect("a file is in its repository").to_text();
                let arguments = ["cat-file", "--filters", &format!("--path={name}"), &blob.id];
                contents.insert(path.to_owned(), run_git(&blob.repository, &arguments, &[]).map_err(io::Error::other)?);
            }
            Content::Stored(_) => self.read_ahead(path, blob, &mut contents)?,
        }
        Ok(contents[path].clone())
    }

    fn read_ahead(&self, path: &Path, first: &Blob, contents: &mut BTreeMap<PathBuf, Vec<u8>>) -> io::Result<()> {
        let later = self.changed.range::<Path, _>((Included(path), Unbounded)).take(READ_AHEAD);
        let describe = |next: &'_ PathBuf| {
            let blob = self.blobs.get(next).filter(|blob| blob.repository == first.repository)?;
            let Content::Stored(size) = blob.content else { return None };
            (next == path || size < LARGE && !contents.contains_key(next)).then(|| (next.clone(), &blob.id, size))
        };
        let wanted = Vec::from_iter(later.filter_map(describe));
        let ids: String = wanted.iter().map(|(_, id, _)| format!("{id}\n")).collect();

        // With an empty format, each content stands between two line ends.
        let output = run_git(&first.repository, &["cat-file", "--batch="], ids.as_bytes()).map_err(io::Error::other)?;
        let mut rest = &output[..];
        for (path, _, size) in wanted {
            let (framed, after) = rest.split_at_checked(size as usize + 2).ok_or(ErrorKind::UnexpectedEof)?;
            contents.insert(path, framed[1..=size as usize].to_vec());
            rest = after;
        }
        Ok(())
    }

    fn is_unchanged(&self, path: &Path) -> bool {
        self.blobs.get(path).is_some_and(|blob| blob.content == Content::Unchanged) || self.is_real(path)
    }

    /// Whether the parent of a path shows at once that there is no such file. Most searches for a kustomization end so.
    fn is_missing(&self, path: &Path) -> bool {
        let Some((parent, name)) = path.parent().zip(path.file_name()) else { return false };
        match self.folders.get(parent) {
            Some(names) => !names.contains(name) && !self.is_real(parent),
            None => self.blobs.get(parent).is_some_and(|blob| !blob.is_link) && !self.is_real(path),
        }
    }

    fn read_link(&self, path: &Path) -> io::Result<PathBuf> {
        if self.is_unchanged(path) && path.is_symlink() {
            return path.read_link();
        }
        Ok(String::from_utf8_lossy(&self.content(path)?).into_owned().into())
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
                    self.follow(&real.join(self.read_link(&next)?), links)?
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
        if self.is_unchanged(&path) {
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
            Some(Blob { content, is_executable, .. }) => match *content {
                Content::Unchanged => RealDisk.entry(&path, links),
                Content::Missing => Some(Entry::File { bytes: 0, executable: *is_executable }),
                Content::Stored(bytes) | Content::Filtered(bytes) => {
                    Some(Entry::File { bytes, executable: *is_executable })
                }
            },
            None if self.is_real(&path) => RealDisk.entry(&path, links),
            None => self.folders.contains_key(&path).then_some(Entry::Folder),
        }
    }

    fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        if self.blobs.get(path).is_some_and(|blob| !blob.is_link) || self.folders.contains_key(path) {
            return Ok(path.components().collect());
        }
        if self.is_missing(path) {
            return Err(ErrorKind::NotFound.into());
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

/// The sizes of a commit's blobs in bytes, by their IDs. The blobs that a partial clone lacks are left out.
fn read_sizes(root: &Path, commit: &str, ids: &[&String]) -> Result<BTreeMap<String, u64>, ProgramError> {
    let question = ["cat-file", "--batch-check=%(objectname) %(objectsize)"];
    let rows = match ask_for_each(root, &question, ids) {
        // git 2.39 exits at the first blob that it may not download, where later versions print "missing".
        Err(ProgramError::Failed(..)) => {
            let objects = line(root, &["rev-list", "--objects", "--missing=print", &format!("{commit}^{{tree}}")])?;
            let missing = BTreeSet::from_iter(objects.lines().filter_map(|row| row.strip_prefix('?')));
            let present = Vec::from_iter(ids.iter().copied().filter(|id| !missing.contains(id.as_str())));
            ask_for_each(root, &question, &present)?
        }
        rows => rows?,
    };

    let mut sizes = BTreeMap::new();
    for row in rows {
        if let Some((id, size)) = row.split_once(' ')
            && let Ok(size) = size.parse()
        {
            sizes.insert(id.to_owned(), size);
        }
    }
    Ok(sizes)
}

/// The output of a command that prints a line for each line of its input.
fn ask_for_each(folder: &Path, arguments: &[&str], lines: &[&String]) -> Result<Vec<String>, ProgramError> {
    let input: String = lines.iter().map(|line| format!("{line}\n")).collect();
    Ok(String::from_utf8_lossy(&run_git(folder, arguments, input.as_bytes())?).lines().map(str::to_owned).collect())
}

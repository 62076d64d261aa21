//! The one way in which scripts and pages read files.
//!
//! [`Folder::locate`] has the rule: a path is followed through any links, and read if it ends inside the script's
//! folder, its project, the page's repository, or what the user has allowed.

use std::collections::{BTreeSet, VecDeque};
use std::ffi::OsString;
use std::io::ErrorKind;
use std::path::{Component, Path, PathBuf};
use std::sync::{Arc, OnceLock};

use diagnostics::PathText;
use host_files::{Entry, Links};
use import::text::{decode, decode_marked};
use import::{Dump, SecretValues};

use super::secrets::{check_text, without_stored_secrets};
use super::{MAX_FILE, Refusal, Role, UserFiles};

/// Maximum number of links to folders that a walk passes in a row. A few of them can make very many paths.
const MAX_LINKS: usize = 3;
/// Maximum number of folders of a walk.
const MAX_FOLDERS: usize = 50_000;
/// The link through which a kubelet shows the files of a ConfigMap.
const OF_KUBELET: &str = "..data";

/// The folder of a script: what the script names is within it.
#[derive(Clone, Debug)]
pub struct Folder {
    pub files: UserFiles,
    pub path: PathBuf,
}

/// A name in a folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listed {
    pub name: OsString,
    /// A file or a folder; for a link, its target.
    pub entry: Result<Entry, Refusal>,
}

/// The files from which the running cluster was read. Both lists are made when a command first needs them.
pub(super) struct SavedCluster {
    folder: Folder,
    names: Vec<PathBuf>,
    /// Without links.
    files: OnceLock<BTreeSet<PathBuf>>,
    values: OnceLock<SecretValues>,
}

impl Folder {
    /// Reads a text file. The error is a phrase.
    pub fn read(&self, path: &str) -> Result<String, String> {
        decode(self.bytes(path)?)
    }

    /// Reads a manifest. Like kubectl it takes bytes that are not UTF-8 for unknown characters.
    pub fn read_manifest(&self, path: &str) -> Result<String, String> {
        decode_marked(self.bytes(path)?)
    }

    /// Reads a file as it is. The error is a phrase.
    pub fn bytes(&self, path: &str) -> Result<Vec<u8>, String> {
        self.file(Path::new(path), MAX_FILE).map_err(|why| why.to_string())
    }

    /// Reads a file of at most `limit` bytes. One of a saved cluster comes without the values of its Secrets.
    pub fn file(&self, path: &Path, limit: u64) -> Result<Vec<u8>, Refusal> {
        let (real, _) = self.locate(path)?;
        self.without_secrets(path, &real, limit)
    }

    /// Reads at most `length` bytes of a file from the byte `start` on. Returns them with the size of the file.
    /// The values of Secrets are not removed, so the caller must refuse [a saved cluster](Folder::is_saved_cluster).
    pub(crate) fn read_part(&self, path: &Path, start: u64, length: u64) -> Result<(Vec<u8>, u64), Refusal> {
        let (real, entry) = self.locate(path)?;
        let Entry::File { bytes, .. } = entry else { return Err(Refusal::Folder) };
        self.record(path, &real, Role::File);
        Ok((self.files.disk().read_part(&real, start, length)?, bytes))
    }

    pub(crate) fn is_saved_cluster(&self, path: &Path) -> bool {
        let Some(saved) = &self.files.saved_cluster else { return false };
        self.locate(path).is_ok_and(|(real, _)| saved.files().contains(&real))
    }

    fn without_secrets(&self, path: &Path, real: &Path, limit: u64) -> Result<Vec<u8>, Refusal> {
        let name = path.to_text();
        let content = self.files.content(real, limit)?;
        // What is recorded may be copied for a sweep.
        check_text(&name, &content)?;
        self.record(path, real, Role::File);

        if let Some(saved) = self.files.saved_cluster.as_ref().filter(|saved| saved.files().contains(real)) {
            self.record(path, real, Role::SavedCluster);
            let dump = Dump::read(&name, &content).map_err(Refusal::Damaged)?;
            return Ok(dump.without(saved.values()).map_err(Refusal::Damaged)?.unwrap_or(content));
        }

        let Some(cleaned) = without_stored_secrets(&name, &content)? else { return Ok(content) };
        self.record(path, real, Role::StoredSecrets);
        Ok(cleaned)
    }

    /// Reads a file for `import`, which removes the values of Secrets itself.
    pub(crate) fn with_secrets(&self, path: &Path, role: Role) -> Result<Vec<u8>, Refusal> {
        let (real, _) = self.locate(path)?;
        let content = self.files.content(&real, import::MAX_BYTES)?;
        self.record(path, &real, role);
        Ok(content)
    }

    /// Reads a saved web page, which is public, as it is. Copies have it in the folder `within`.
    pub fn web_page(&self, path: &Path, within: &str, limit: u64) -> Result<Vec<u8>, Refusal> {
        let (real, _) = self.locate(path)?;
        let content = self.files.content(&real, limit)?;
        self.files.record(&Path::new(within).join(path), &real, Role::WebPage);
        Ok(content)
    }

    /// Reads a file of the repository that a command names by its URL. Copies also have it at the path `copy`.
    pub fn file_for_url(&self, path: &Path, copy: &Path, limit: u64) -> Result<Vec<u8>, Refusal> {
        let (real, _) = self.locate(path)?;
        let content = self.without_secrets(path, &real, limit)?;

        self.files.record(copy, &real, Role::Published);
        if self.files.saved_cluster.as_ref().is_some_and(|saved| saved.files().contains(&real)) {
            self.files.record(copy, &real, Role::SavedCluster);
        }
        Ok(content)
    }

    fn record(&self, path: &Path, real: &Path, role: Role) {
        if !self.files.records.is_empty() {
            self.files.record(&self.files.resolved(&self.path).join(path), real, role);
        }
    }

    /// Reads a picture that a page shows. Its path may have `..`, as far as the page reaches.
    pub fn picture(&self, path: &str) -> Result<Vec<u8>, Refusal> {
        let climbs = self.path_of(path).is_err();
        let (real, _) = self.follow(&self.path.join(path)).map_err(|why| match why {
            Refusal::LinkOut if climbs => Refusal::OutOfReach,
            other => other,
        })?;
        self.without_secrets(Path::new(path), &real, MAX_FILE)
    }

    /// The path of a name in the folder, whether or not there is something.
    pub fn path_of(&self, name: impl AsRef<Path>) -> Result<PathBuf, Refusal> {
        let is_below = name.as_ref().components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
        if is_below { Ok(self.path.join(name)) } else { Err(Refusal::Above) }
    }

    /// The same for a name that is read: with `..` it may lead into the project, or to what the user has allowed.
    pub(crate) fn path_to_read(&self, name: &Path) -> Result<PathBuf, Refusal> {
        if let Ok(below) = self.path_of(name) {
            return Ok(below);
        }

        // `..` is resolved in the text, so that `../other/../project` does not tell whether `other` exists.
        let mut plain = PathBuf::new();
        for part in name.components() {
            match part {
                Component::Prefix(_) | Component::RootDir => return Err(Refusal::Above),
                Component::CurDir => {}
                Component::ParentDir if plain.file_name().is_some() => drop(plain.pop()),
                Component::ParentDir | Component::Normal(_) => plain.push(part),
            }
        }

        let path = self.path.join(&plain);
        let steps_down = plain.components().filter(|part| *part != Component::ParentDir).count();
        let mut on_the_way = plain.ancestors().take(steps_down + 1);
        let is_open = |part: &Path| {
            let real = self.files.disk().resolve(&self.path.join(".").join(part));
            real.is_ok_and(|real| self.is_opened(&real))
        };
        if on_the_way.any(is_open) { Ok(path) } else { Err(Refusal::Above) }
    }

    /// The file or folder at a path, and where it is without links.
    pub fn locate(&self, path: &Path) -> Result<(PathBuf, Entry), Refusal> {
        self.follow(&self.path_to_read(path)?)
    }

    fn follow(&self, path: &Path) -> Result<(PathBuf, Entry), Refusal> {
        let disk = self.files.disk();
        let resolve = |path: &Path| disk.resolve(if path.as_os_str().is_empty() { Path::new(".") } else { path });
        let error = match resolve(path) {
            Ok(real) if !self.reaches(&real) => return Err(Refusal::LinkOut),
            Ok(real) => {
                return match disk.entry(&real, Links::Follow).ok_or(Refusal::Missing)? {
                    Entry::Other => Err(Refusal::Special),
                    entry => Ok((real, entry)),
                };
            }
            Err(error) => error,
        };
        // The last part of the path that exists has the reason.
        let mut parts = path.ancestors().take_while(|part| *part != self.path);
        let Some(last) = parts.find(|part| disk.entry(part, Links::Keep).is_some()) else { return Err(error.into()) };
        match resolve(last).map_err(|error| error.kind()) {
            Ok(real) if !self.reaches(&real) => Err(Refusal::LinkOut),
            Ok(_) | Err(ErrorKind::PermissionDenied) => Err(error.into()),
            Err(ErrorKind::NotFound | ErrorKind::NotADirectory) => Err(Refusal::Dangling),
            Err(_) => Err(Refusal::Loop),
        }
    }

    /// Whether a path without links may be read.
    pub fn reaches(&self, real: &Path) -> bool {
        self.files.top.as_ref().is_some_and(|top| real.starts_with(top))
            || real.starts_with(self.files.resolved(&self.path))
            || self.is_opened(real)
    }

    /// Whether a path without symlinks is in the project, or in what the user has allowed.
    fn is_opened(&self, real: &Path) -> bool {
        self.files.project.as_ref().is_some_and(|project| real.starts_with(project))
            || self.files.disk().allowed().iter().any(|allowed| real.starts_with(allowed))
    }

    /// What a folder contains, sorted by name.
    pub fn list(&self, path: &Path) -> Result<Vec<Listed>, Refusal> {
        let (real, _) = self.locate(path)?;
        let disk = self.files.disk();
        let mut names = disk.list(&real)?;
        if names.iter().any(|name| name == OF_KUBELET) {
            // Each file is there under its own name, too.
            names.retain(|name| !name.as_encoded_bytes().starts_with(b".."));
        }
        names.sort();
        let entry = |name: &OsString| match disk.entry(&real.join(name), Links::Keep) {
            Some(Entry::Other) | None => match self.follow(&real.join(name))? {
                (target, Entry::Folder) if self.is_circle(path, &target) => Err(Refusal::Circle),
                (_, entry) => Ok(entry),
            },
            Some(entry) => Ok(entry),
        };
        Ok(names.into_iter().map(|name| Listed { entry: entry(&name), name }).collect())
    }

    /// Whether a walk that has come to `path` must not go on to `target`.
    fn is_circle(&self, path: &Path, target: &Path) -> bool {
        let passed = || path.ancestors().map(|above| self.path.join(above));
        let links = passed().filter(|above| self.files.disk().entry(above, Links::Keep) == Some(Entry::Other));
        links.count() >= MAX_LINKS || passed().any(|above| self.files.resolved(&above).starts_with(target))
    }

    /// All files below a folder, nearest first, and all that is refused there. Paths have `/` between their parts.
    /// `is_skipped` gets the names of folders.
    pub fn below(&self, path: &Path, is_skipped: &dyn Fn(&str) -> bool) -> Vec<(String, Result<Entry, Refusal>)> {
        let mut found = Vec::new();
        let mut open = VecDeque::from([path.to_path_buf()]);
        for _ in 0..MAX_FOLDERS {
            let Some(folder) = open.pop_front() else { break };
            for Listed { name, entry } in self.list(&folder).unwrap_or_default() {
                let path = folder.join(&name);
                match (entry, path.to_str()) {
                    (Ok(Entry::Folder), _) if is_skipped(&name.to_string_lossy()) => {}
                    (Ok(Entry::Folder), _) => open.push_back(path),
                    (entry, Some(path)) => found.push((path.replace('\\', "/"), entry)),
                    (_, None) => {}
                }
            }
        }
        found
    }

    /// From now on these files and folders of a saved cluster are read without the values of Secrets.
    pub fn hide_secrets_of<'a>(&mut self, names: impl Iterator<Item = &'a str>) {
        let names: Vec<PathBuf> = names.map(PathBuf::from).collect();
        if !names.is_empty() {
            let saved = SavedCluster { folder: self.clone(), names, files: OnceLock::new(), values: OnceLock::new() };
            self.files.saved_cluster = Some(Arc::new(saved));
        }
    }
}

impl SavedCluster {
    fn files(&self) -> &BTreeSet<PathBuf> {
        self.files.get_or_init(|| {
            let below = self.names.iter().flat_map(|name| self.folder.below(name, &|name| name.starts_with('.')));
            let below = below.filter(|(path, _)| import::may_have_objects(path)).map(|(path, _)| PathBuf::from(path));
            let all = self.names.iter().cloned().chain(below);
            all.filter_map(|path| Some(self.folder.locate(&path).ok()?.0)).collect()
        })
    }

    fn values(&self) -> &SecretValues {
        self.values.get_or_init(|| {
            let mut values = SecretValues::default();
            let contents =
                self.files().iter().filter_map(|real| self.folder.files.content(real, import::MAX_BYTES).ok());
            contents.filter_map(|content| Dump::read("", &content).ok()).for_each(|dump| dump.collect(&mut values));
            values
        })
    }
}

//! The one reader: reads and decodes the user's files, and records which in an [`InputRecord`].
//!
//! What the user names on the command line is read wherever it is: [`UserFiles`]. All that a script or a page names is
//! read through a [`Folder`], so that a downloaded scenario has no access to other files. Byte-order marks, UTF-16 and
//! Windows line ends are converted to UTF-8 with `\n`.

mod copies;
mod folder;
pub mod outputs;
mod overlay;
mod privacy;
mod project_root;
mod record;
mod refusal;
mod secrets;
#[cfg(all(test, unix))]
mod tests;

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use host_files::{Disk, Entry, Links, RealDisk};
pub use import::text::{decode, decode_lossy, decode_marked, not_text};
pub use kubectl::MISSING;

pub use self::copies::{Copied, Secrets, common_folder, copies, copies_for_digests};
use self::folder::SavedCluster;
pub use self::folder::{Folder, Listed};
pub(crate) use self::privacy::add_ignored_file;
pub use self::project_root::PROJECT_FILE;
pub use self::record::{Input, InputRecord, Inputs, Role, without_dots};
pub use self::refusal::Refusal;
use crate::real_controllers::Permit;
use crate::real_programs::Recorder;

/// Limit on the size of a file. [bytes]
pub const MAX_FILE: u64 = 256 << 20;

/// What the root of a repository contains.
pub const REPOSITORIES: [&str; 3] = [".git", ".hg", ".jj"];
/// What shows the root of one that was downloaded as an archive.
const LICENSES: [&str; 4] = ["LICENSE", "LICENSE.md", "LICENSE.txt", "COPYING"];

/// The files of the user, on the disk that the program has supplied.
#[derive(Clone)]
pub struct UserFiles {
    disk: Arc<dyn Disk>,
    /// The folder that the running script or page may read, without links.
    top: Option<Arc<Path>>,
    /// The folder of its project, without symlinks.
    project: Option<Arc<Path>>,
    saved_cluster: Option<Arc<SavedCluster>>,
    /// Each of them gets all that is read.
    records: Vec<InputRecord>,
    recorder: Option<Arc<Recorder>>,
    controllers: Option<Arc<Permit>>,
    pub lacks_hidden_files: bool,
}

impl UserFiles {
    pub fn on(disk: impl Disk + 'static) -> Self {
        let disk = Arc::new(disk);
        UserFiles {
            disk,
            top: None,
            project: None,
            saved_cluster: None,
            records: Vec::new(),
            recorder: None,
            controllers: None,
            lacks_hidden_files: false,
        }
    }

    /// The files of the machine.
    pub fn real() -> Self {
        UserFiles { records: Vec::from_iter(InputRecord::of_command().cloned()), ..UserFiles::on(RealDisk) }
    }

    /// The same files; what is read through them is also added to `record`.
    pub fn recorded_in(mut self, record: &InputRecord) -> Self {
        self.records.push(record.clone());
        self
    }

    /// The same files, and a new record of what is read through them from now on.
    pub fn with_own_record(&self) -> (UserFiles, InputRecord) {
        let record = InputRecord::default();
        (self.clone().recorded_in(&record), record)
    }

    /// The same files, for a run that may start the recorder's programs.
    pub fn with_recorder(self, recorder: Arc<Recorder>) -> Self {
        UserFiles { recorder: Some(recorder), ..self }
    }

    /// The same files, for a run that may start real controllers.
    pub fn with_controllers(self, permit: Permit) -> Self {
        UserFiles { controllers: Some(permit.into()), ..self }
    }

    pub fn controllers(&self) -> Option<&Arc<Permit>> {
        self.controllers.as_ref()
    }

    /// Marks the files as a copy from which the hidden ones were left out, as in a live site.
    pub fn lacking_hidden_files(self) -> Self {
        UserFiles { lacks_hidden_files: true, ..self }
    }

    pub fn recorder(&self) -> Option<&Arc<Recorder>> {
        self.recorder.as_ref()
    }

    /// The same files, for a look at one that is no input.
    pub fn unrecorded(&self) -> Self {
        UserFiles { records: Vec::new(), ..self.clone() }
    }

    /// Records an input of the command, also one that it streams or reads later.
    pub fn record_argument(&self, path: &Path) {
        let real = self.resolved(path);
        self.record(&real, &real, Role::Argument);
    }

    pub(crate) fn record(&self, path: &Path, real: &Path, role: Role) {
        self.records.iter().for_each(|record| record.add(path, real, role));
    }

    pub fn disk(&self) -> &dyn Disk {
        &*self.disk
    }

    pub fn folder(&self, path: impl Into<PathBuf>) -> Folder {
        Folder { files: self.clone(), path: path.into() }
    }

    /// The files as a script in `folder` sees them: that folder and its project. A page has its whole repository.
    pub fn of_script(&self, folder: &Path, is_page: bool) -> UserFiles {
        let own = self.resolved(folder);
        let top = is_page.then(|| self.repository(&own)).flatten().unwrap_or(&own);
        UserFiles { top: Some(top.into()), project: self.project_root(&own).map(Arc::from), ..self.clone() }
    }

    /// The root of the repository with a folder, whose path has no links. A repository that contains the home folder,
    /// such as one for its dotfiles, does not count. One without its history counts only if the user works in its root.
    pub fn repository<'a>(&self, folder: &'a Path) -> Option<&'a Path> {
        let home = self.disk.home();
        let is_private =
            |above: &Path| above.parent().is_none() || home.as_ref().is_some_and(|it| it.starts_with(above));
        let has = |above: &Path, names: &[&str]| names.iter().any(|name| self.has(&above.join(name)));
        let parents = || folder.ancestors().take_while(|above| !is_private(above));
        let here = self.resolved(Path::new("."));
        let is_unpacked = |above: &&Path| **above == *here && has(above, &LICENSES);
        parents().find(|above| has(above, &REPOSITORIES)).or_else(|| parents().find(is_unpacked))
    }

    /// Reads a text file named on the command line. The error is a phrase.
    pub fn read(&self, path: &Path) -> Result<String, String> {
        self.read_up_to(path, MAX_FILE)
    }

    /// Reads a text file of at most `limit` bytes. The error is a phrase.
    pub fn read_up_to(&self, path: &Path, limit: u64) -> Result<String, String> {
        decode(self.bytes(path, limit)?)
    }

    /// Reads a file of at most `limit` bytes as it is. The error is a phrase.
    pub fn bytes(&self, path: &Path, limit: u64) -> Result<Vec<u8>, String> {
        let content = self.content(path, limit).map_err(|why| why.to_string())?;
        self.record_argument(path);
        Ok(content)
    }

    /// Reads all of standard input, at most `limit` bytes. The error is a phrase, also for a terminal and for no input.
    pub fn standard_input(&self, limit: u64) -> Result<Vec<u8>, String> {
        match self.disk.standard_input(limit + 1).map_err(|error| Refusal::from(error).to_string())? {
            None => Err("it is a terminal; pipe the output of a command into wavetank, or name a file".to_owned()),
            Some(bytes) if bytes.len() as u64 > limit => Err(Refusal::TooLarge(limit).to_string()),
            Some(bytes) if bytes.trim_ascii().is_empty() => {
                Err("it is empty; check that the command before the pipe has succeeded".to_owned())
            }
            Some(bytes) => Ok(bytes),
        }
    }

    pub(crate) fn size(&self, path: &Path) -> Option<u64> {
        match self.disk.entry(path, Links::Follow)? {
            Entry::File { bytes, .. } => Some(bytes),
            Entry::Folder | Entry::Other => None,
        }
    }

    fn content(&self, path: &Path, limit: u64) -> Result<Vec<u8>, Refusal> {
        if self.size(path).is_some_and(|size| size > limit) {
            return Err(Refusal::TooLarge(limit));
        }

        let refusal = |error| if self.has_folder(path) { Refusal::Folder } else { Refusal::from(error) };
        // Devices and pipes do not report a length, so the limit also applies to what is read.
        let bytes = self.disk.read(path, limit + 1).map_err(refusal)?;
        if bytes.len() as u64 > limit { Err(Refusal::TooLarge(limit)) } else { Ok(bytes) }
    }

    pub fn has(&self, path: &Path) -> bool {
        self.disk.entry(path, Links::Follow).is_some()
    }

    pub fn has_file(&self, path: &Path) -> bool {
        matches!(self.disk.entry(path, Links::Follow), Some(Entry::File { .. }))
    }

    pub fn has_folder(&self, path: &Path) -> bool {
        self.disk.entry(path, Links::Follow) == Some(Entry::Folder)
    }

    /// The absolute path without links; the path as it is if there is nothing at it.
    pub fn resolved(&self, path: &Path) -> PathBuf {
        let named = if path.as_os_str().is_empty() { Path::new(".") } else { path };
        self.disk.resolve(named).unwrap_or_else(|_| path.to_path_buf())
    }
}

/// Gives a shell script LF again. Git on Windows checks it out with line ends that its author has not written.
pub fn restore_line_ends(name: &str, content: Vec<u8>) -> Vec<u8> {
    let is_script = name.ends_with(".sh") || name.ends_with(".env") || content.starts_with(b"#!");
    if !is_script {
        return content;
    }
    decode(&content).map_or(content, String::into_bytes)
}

impl fmt::Debug for UserFiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("UserFiles")
    }
}

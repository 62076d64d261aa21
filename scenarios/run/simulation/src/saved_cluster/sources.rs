//! Where a saved cluster is read from: files, folders, kustomizations and standard input.

#![expect(clippy::disallowed_types, reason = "what one reading has seen is no state of a run")]

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

use import::Saved;
use import::text::decode_marked;
use kubectl::KUSTOMIZATIONS;

use crate::files::{Folder, Refusal, Role, UserFiles, outputs};

/// What stands for standard input on the command line, and in messages.
const DASH: &str = "-";
const INPUT: &str = "standard input";

/// Whether a path on the command line means standard input.
pub fn is_standard_input(path: &Path) -> bool {
    path.as_os_str() == DASH
}

/// Reads a saved cluster from files and folders that the user names. They may be links and pipes, and `-` is standard
/// input; what a folder contains is read like the folder of a script. A folder with a kustomization is built.
///
/// # Errors
/// Those of [`import::read`].
pub fn read_named(files: &UserFiles, paths: &[PathBuf]) -> Result<Saved, String> {
    read_with(import::read, files, paths)
}

/// The same for the files of a change, which may have no objects.
///
/// # Errors
/// Those of [`import::read_change`].
pub fn read_change(files: &UserFiles, paths: &[PathBuf]) -> Result<Saved, String> {
    read_with(import::read_change, files, paths)
}

type Reader = fn(&[PathBuf], &dyn import::Files) -> Result<Saved, String>;

fn read_with(read: Reader, files: &UserFiles, paths: &[PathBuf]) -> Result<Saved, String> {
    let mut seen = BTreeSet::new();
    let source = |path: &PathBuf| match path.parent().zip(path.file_name()) {
        Some((folder, name)) if is_kustomization(&files.folder(folder), name.as_ref()) => folder_of(path),
        _ => path.clone(),
    };
    let paths: Vec<PathBuf> = paths.iter().map(source).collect();
    // Standard input can be read only once.
    let paths: Vec<PathBuf> = paths.into_iter().filter(|path| seen.insert(path.clone())).collect();
    let is_folder = |path: &&PathBuf| !is_standard_input(path) && files.has_folder(path);
    let folders = paths.iter().filter(is_folder).map(|path| files.folder(path)).collect();
    read(&paths, &Sources { files, folders, named: &paths, outputs: RefCell::default() })
}

/// Reads a saved cluster from files and folders that a script names.
pub(crate) fn read_in(folder: &Folder, names: &[&str]) -> Result<Saved, String> {
    if names.contains(&DASH) {
        return Err(format!("a script cannot read {INPUT}; save the cluster in a file beside it, and name that"));
    }
    let path = |name: &&str| source_in(folder, name).map_err(|why| format!("{name}: {why}"));
    let paths = names.iter().map(path).collect::<Result<Vec<_>, String>>()?;
    import::read(&paths, &Sources::of_script(folder))
}

/// The first of these names that is a kustomization which a script in `folder` cannot build. Unlike the command line, a
/// script reaches no bases outside of its folder and its project.
pub fn unbuilt_in_script<'a>(files: &UserFiles, folder: &Path, names: &'a [String]) -> Option<&'a String> {
    let folder = files.of_script(folder, false).folder(folder);
    let fails = |path: PathBuf| matches!(import::Files::build(&Sources::of_script(&folder), &path), Some(Err(_)));
    names.iter().find(|name| source_in(&folder, name).is_ok_and(fails))
}

/// The path of what a script names. The file of a kustomization has no objects itself, and stands for its folder.
fn source_in(folder: &Folder, name: &str) -> Result<PathBuf, Refusal> {
    let path = folder.path_to_read(name.as_ref())?;
    Ok(if is_kustomization(folder, name.as_ref()) { folder_of(&path) } else { path })
}

fn folder_of(path: &Path) -> PathBuf {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new(".")).to_owned()
}

/// Whether a path is the file of a kustomization. Dumps have folders and files of such names for the kind of Flux.
/// One that cannot be read counts, so that its build says why.
fn is_kustomization(folder: &Folder, path: &Path) -> bool {
    let has_objects = |text: String| text.lines().any(|line| line.starts_with("items:") || line.starts_with("spec:"));
    KUSTOMIZATIONS.iter().any(|name| path.ends_with(name))
        && match folder.with_secrets(path, Role::SavedCluster) {
            Ok(bytes) => !decode_marked(bytes).is_ok_and(has_objects),
            Err(why) => !matches!(why, Refusal::Missing | Refusal::Folder),
        }
}

struct Sources<'a> {
    files: &'a UserFiles,
    folders: Vec<Folder>,
    /// What the user has named on the command line.
    named: &'a [PathBuf],
    /// Those of wavetank in the folders that were listed so far.
    outputs: RefCell<BTreeSet<PathBuf>>,
}

impl<'a> Sources<'a> {
    fn of_script(folder: &'a Folder) -> Self {
        Sources { files: &folder.files, folders: vec![folder.clone()], named: &[], outputs: RefCell::default() }
    }

    fn within<'p>(&self, path: &'p Path) -> Option<(&Folder, &'p Path)> {
        self.folders.iter().find_map(|folder| Some((folder, path.strip_prefix(&folder.path).ok()?)))
    }

    fn is_named(&self, path: &Path) -> bool {
        self.named.iter().any(|named| named == path)
    }
}

impl import::Files for Sources<'_> {
    fn read(&self, path: &Path) -> Result<Vec<u8>, String> {
        if self.is_named(path) {
            return match is_standard_input(path) {
                true => self.files.standard_input(import::MAX_BYTES),
                false => self.files.bytes(path, import::MAX_BYTES),
            };
        }
        let (folder, below) = self.within(path).ok_or(Refusal::Above)?;
        Ok(folder.with_secrets(below, Role::SavedCluster)?)
    }

    fn list(&self, path: &Path) -> Option<Vec<PathBuf>> {
        let (folder, below) = self.within(path)?;
        let listed = folder.list(below).ok()?.into_iter().filter(|it| it.entry != Err(Refusal::Circle));
        let all: Vec<PathBuf> = listed.map(|it| below.join(it.name)).collect();

        let mut outputs = self.outputs.borrow_mut();
        outputs.extend(outputs::listed(folder, all.iter().map(PathBuf::as_path)).iter().map(|it| folder.path.join(it)));
        let paths = all.iter().filter_map(|it| Some(path.join(it.file_name()?)));
        Some(paths.filter(|path| !outputs.contains(path)).collect())
    }

    fn size(&self, path: &Path) -> Option<u64> {
        self.files.size(path).filter(|_| !is_standard_input(path))
    }

    fn name(&self, path: &Path) -> String {
        if is_standard_input(path) { INPUT.to_owned() } else { path.display().to_string() }
    }

    fn build(&self, path: &Path) -> Option<Result<Vec<u8>, String>> {
        let (folder, below) = self.within(path)?;
        KUSTOMIZATIONS.iter().find(|name| is_kustomization(folder, &below.join(name)))?;
        folder.list(below).ok()?;
        let built = match self.is_named(path) {
            true => {
                let real = self.files.resolved(path);
                let root = real.ancestors().last()?;
                let layers = Layers::Named { files: self.files, root, entered: RefCell::default() };
                kubectl::kustomized(&layers, &format!("/{}", with_slashes(&real)))
            }
            false => kubectl::kustomized(&Layers::OfScript(folder), &format!("./{}", with_slashes(below))),
        };
        Some(built.map(|objects| serde_json::Value::Array(objects).to_string().into_bytes()).map_err(|why| {
            format!("{why}\nhelp: if kubectl can build it, save the output of `kubectl kustomize` and name that file")
        }))
    }
}

/// The names of a path as a kustomization writes them, on any system.
fn with_slashes(path: &Path) -> String {
    let names = path.components().filter(|part| matches!(part, Component::Normal(_) | Component::ParentDir));
    names.map(|name| name.as_os_str().to_string_lossy()).collect::<Vec<_>>().join("/")
}

/// The files that a kustomization may use.
enum Layers<'a> {
    OfScript(&'a Folder),
    /// One that the user has named has the folders of its layers, as in kustomize. Paths begin at `root`.
    Named {
        files: &'a UserFiles,
        root: &'a Path,
        entered: RefCell<BTreeSet<PathBuf>>,
    },
}

impl Layers<'_> {
    /// The folder through which a path is read, and the path within it.
    fn place(&self, path: &str) -> Result<(Folder, PathBuf), Refusal> {
        let (files, root, entered) = match self {
            Layers::OfScript(folder) => return Ok(((*folder).clone(), path.into())),
            Layers::Named { files, root, entered } => (files, root, entered.borrow()),
        };
        let path = root.join(path.trim_start_matches('/'));
        // A base is listed before it is entered.
        let is_layer =
            |folder: &&Path| entered.contains(*folder) || (**folder == *path && has_kustomization(files, folder));
        let allowed = files.disk().allowed();
        let is_allowed = |folder: &&Path| allowed.iter().any(|it| it == folder);
        let Some(layer) = path.ancestors().find(|folder| is_layer(folder) || is_allowed(folder)) else {
            return Err(if files.has(&path) { Refusal::NoKustomization } else { Refusal::Missing });
        };
        Ok((files.folder(layer), path.strip_prefix(layer).unwrap_or(&path).to_owned()))
    }
}

fn has_kustomization(files: &UserFiles, folder: &Path) -> bool {
    KUSTOMIZATIONS.iter().any(|name| files.has_file(&folder.join(name)))
}

impl kubectl::Files for Layers<'_> {
    fn enter_layer(&self, path: &str) {
        if let Layers::Named { files, root, entered } = self {
            let folder = root.join(path.trim_start_matches('/'));
            entered.borrow_mut().extend(has_kustomization(files, &folder).then_some(folder));
        }
    }

    fn read(&self, path: &str) -> Result<String, String> {
        decode_marked(self.bytes(path)?)
    }

    fn bytes(&self, path: &str) -> Result<Vec<u8>, String> {
        let (folder, below) = self.place(path)?;
        Ok(folder.with_secrets(&below, Role::Kustomization)?)
    }

    fn list(&self, path: &str) -> Option<Vec<String>> {
        let (folder, below) = self.place(path).ok()?;
        let files = folder.list(&below).ok()?.into_iter().filter(|it| it.entry != Ok(host_files::Entry::Folder));
        Some(files.map(|it| it.name.to_string_lossy().into_owned()).collect())
    }
}

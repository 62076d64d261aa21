//! The files that the reader's machine has from the user's disk: those of a page's or script's folder.

use std::path::{Path, PathBuf};

use diagnostics::PathText;
use host_files::Entry;
use inputs::files::{Folder, Refusal, UserFiles, outputs};
use wavetank_engine::container::files::Content;

/// The folder's name on the reader's machine. The real one differs from checkout to checkout.
pub const NAME: &str = "lesson";
/// Maximum number of files that are read, nearest to the folder first.
const MAX_FILES: usize = 5_000;
/// Maximum number of bytes of all of them.
const MAX_BYTES: u64 = 64 << 20;
/// Largest file.
const LARGEST: u64 = 8 << 20;
/// Folders that hold what is made from others.
const SKIPPED: [&str; 4] = ["node_modules", "target", "out", "_urls"];

/// A folder of the user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Project {
    pub name: String,
    /// Paths below the folder, contents, and whether they are executable; sorted by path.
    pub files: Vec<(String, Vec<u8>, bool)>,
    /// Whether some files were left out because there are too many, or too large ones.
    pub cut: bool,
    /// The folder on the user's disk.
    pub source: Option<PathBuf>,
}

impl Project {
    /// Reads a folder. Hidden folders, those that programs fill, and wavetank's own outputs are left out. Also returns
    /// the paths that could not be read, with the reasons.
    pub fn read(folder: &Folder) -> (Project, Vec<(String, Refusal)>) {
        // A file becomes an input only when a command reads it: see `watched`.
        let folder = &folder.files.unrecorded().folder(&folder.path);
        let mut project = Project { name: NAME.to_owned(), source: Some(folder.path.clone()), ..Project::default() };
        let mut refused = Vec::new();
        let mut bytes = 0;
        let is_skipped = |name: &str| name.starts_with('.') || SKIPPED.contains(&name);
        let mut all = folder.below(Path::new(""), &is_skipped);
        // The terminal is the same before and after its programs are recorded.
        all.retain(|(path, _)| !path.ends_with(inputs::real_programs::ENDING));
        let outputs = outputs::listed(folder, all.iter().map(|(path, _)| Path::new(path)));

        for (path, entry) in all.into_iter().filter(|(path, _)| !outputs.contains(Path::new(path))) {
            let content = entry.and_then(|entry| match entry {
                Entry::File { bytes: size, .. } if size > LARGEST => Err(Refusal::TooLarge(LARGEST)),
                Entry::File { bytes: size, .. } if project.files.len() >= MAX_FILES || bytes + size > MAX_BYTES => {
                    Err(Refusal::TooMany)
                }
                entry => {
                    let executable = matches!(entry, Entry::File { executable: true, .. });
                    Ok((folder.file(Path::new(&path), LARGEST)?, executable))
                }
            });
            match content {
                Ok((content, _)) if outputs::is_unlisted(&path, &content) => {}
                Ok((content, executable)) => {
                    bytes += content.len() as u64;
                    project.files.push((path, content, executable));
                }
                Err(why) => {
                    project.cut |= matches!(why, Refusal::TooLarge(_) | Refusal::TooMany);
                    refused.push((path, why));
                }
            }
        }
        project.files.sort();
        (project, refused)
    }

    /// Adds the files of a folder above or beside `own`, by paths with `..`. Neither path has symlinks. Returns those
    /// that could not be read.
    pub fn add_outer(&mut self, own: &Path, outer: &Folder) -> Vec<(String, Refusal)> {
        let from_own = |path: &str| {
            let path = outer.path.join(path);
            let (steps, below) =
                own.ancestors().enumerate().find_map(|(steps, above)| Some((steps, path.strip_prefix(above).ok()?)))?;
            (steps > 0).then(|| format!("{}{}", "../".repeat(steps), below.to_text()))
        };

        let (other, refused) = Project::read(outer);
        let files = other.files.into_iter();
        self.files
            .extend(files.filter_map(|(path, content, executable)| Some((from_own(&path)?, content, executable))));
        self.files.sort();
        self.files.dedup();
        refused.into_iter().filter_map(|(path, why)| Some((from_own(&path)?, why))).collect()
    }
}

/// The content of a file of `source`, which is recorded as an input when a program reads it.
pub(super) fn watched(source: &Folder, path: String, content: Vec<u8>) -> Content {
    let source = source.clone();
    Content::watched(content, move || drop(source.file(Path::new(&path), LARGEST)))
}

/// The rest of a path that begins in the reader's home folder.
pub fn below_home(path: &str) -> Option<&str> {
    ["~/", "/root/", "$HOME/", "${HOME}/"].iter().find_map(|home| path.strip_prefix(home))
}

/// The folder in which the commands of a page are typed: the one from the page's own up to `top` below which most of
/// the `named` paths are; the page's own if others have no more.
pub fn start_folder(files: &UserFiles, page: &Path, top: &Path, named: &[String]) -> PathBuf {
    // A path may begin with the folder itself, as in a clone of its repository: `~/course/labs/pod.yaml`. That counts
    // less, as the folder above may be meant.
    let score = |folder: &Path| -> usize {
        let there = |path: &str| {
            let exists = |path: &str| !path.is_empty() && files.has(&folder.join(path));
            let in_clone = below_home(path).unwrap_or(path).split_once('/').is_some_and(|(clone, rest)| {
                // `deployment/web` is no path, whatever folders there are.
                let is_path = below_home(path).is_some() || rest.contains(['/', '.']);
                clone.starts_with(char::is_alphanumeric) && is_path && !rest.starts_with('/') && exists(rest)
            });
            if exists(path.trim_start_matches(['~', '/'])) { 2 } else { usize::from(in_clone) }
        };
        named.iter().map(|path| there(path)).sum()
    };
    let mut best = (score(page), page.to_path_buf());
    for folder in page.ancestors().skip(1).take_while(|folder| folder.starts_with(top)) {
        let score = score(folder);
        if score > best.0 {
            best = (score, folder.to_path_buf());
        }
    }
    best.1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_is_read_without_what_is_hidden_or_made() {
        let folder = tempfile::tempdir().unwrap();
        for (path, text) in [("b.yaml", "b"), ("a/c.yaml", "c"), (".git/config", "x"), ("out/lab/trace", "x")] {
            let path = folder.path().join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        let (project, _) = Project::read(&UserFiles::real().folder(folder.path()));
        let names: Vec<&str> = project.files.iter().map(|(path, ..)| path.as_str()).collect();
        assert_eq!((names, project.cut), (vec!["a/c.yaml", "b.yaml"], false));
    }

    #[test]
    fn commands_are_typed_where_their_files_are() {
        let top = tempfile::tempdir().unwrap();
        let page = top.path().join("labs/pods");
        std::fs::create_dir_all(page.join("specs")).unwrap();
        std::fs::write(page.join("specs/pod.yaml"), "").unwrap();
        let start = |named: &[&str]| {
            let named: Vec<String> = named.iter().map(|name| (*name).to_owned()).collect();
            start_folder(&UserFiles::real(), &page, top.path(), &named).strip_prefix(top.path()).unwrap().to_path_buf()
        };
        assert_eq!(start(&["specs/pod.yaml"]), Path::new("labs/pods"));
        assert_eq!(start(&["labs/pods/specs/pod.yaml"]), Path::new(""));
        assert_eq!(start(&["~/labs/pods/specs/pod.yaml"]), Path::new(""));
        assert_eq!(start(&["none.yaml"]), Path::new("labs/pods"));
    }
}

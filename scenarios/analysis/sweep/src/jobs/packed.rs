//! The script of a sweep and the files it reads, as the content of a ConfigMap.
//!
//! In a container they lie to each other as on this machine, so that the relative paths of the command line stay valid.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use ::inputs::files::without_dots;
use artifacts::{files, relative};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use diagnostics::{Diagnostic, PathText};
use host_files::RealDisk;
use serde_json::{Map, Value, json};

use super::utf8;
use crate::copy::Copies;
use crate::inputs;

/// Where the ConfigMap is mounted.
pub(super) const FOLDER: &str = "/sweep";
/// Limit on the content – constant; Kubernetes: MaxSecretSize. [bytes]
const MAX_BYTES: usize = 1 << 20;
/// Limit on a file that is read, so that the error can name its size. [bytes]
const READ: u64 = 1 << 30;
/// Mode of a file that is executable.
const EXECUTABLE: u32 = 0o755;

/// Files by their path in the container.
pub(super) struct Packed {
    /// What corresponds to the working directory. Has at least one file.
    pub directory: String,
    /// What corresponds to the folder of the copies.
    pub start: String,
    /// Path below [`FOLDER`], like the following.
    script: String,
    files: Vec<(String, Vec<u8>)>,
    executable: BTreeSet<String>,
}

/// The fields of a ConfigMap, and the paths under which a volume shows them.
pub(super) struct Content {
    pub data: Value,
    pub binary_data: Value,
    pub items: Value,
    /// Different for different content.
    pub digest: String,
}

impl Packed {
    /// Packs the files of the command line, whose paths begin in `directory`, and those of the script. The
    /// error is a sentence.
    pub(super) fn read(directory: &Path, paths: &[PathBuf], copies: &Copies) -> Result<Packed, String> {
        if let Some(problem) = copies.problems.first() {
            return Err(problem.to_string());
        }
        let paths: Vec<PathBuf> = paths.iter().map(|path| without_dots(&directory.join(path))).collect();
        let start = without_dots(&directory.join(&copies.folder));
        let top = paths.iter().filter_map(|path| path.parent()).chain([&*start]).fold(directory, |top, folder| {
            let is_above = |top: &&Path| folder.starts_with(top);
            top.ancestors().find(is_above).unwrap_or(top)
        });
        let below = |path: &Path| utf8(path.strip_prefix(top).unwrap_or(path));
        let mut files = BTreeMap::new();
        let mut executable = BTreeSet::new();
        for path in &paths {
            let content = files::bytes(path, READ).map_err(|why| format!("cannot read {}: {why}", path.to_text()))?;
            files.insert(below(path)?, content);
        }
        for (name, file) in &copies.files {
            let path = below(&without_dots(&start.join(name)))?;
            executable.extend(file.executable.then(|| path.clone()));
            files.insert(path, file.content.clone());
        }
        let inside =
            |path: &Path| below(path).map(|below| format!("{FOLDER}/{below}").trim_end_matches('/').to_owned());
        let script = paths.first().map(|path| below(path)).transpose()?.unwrap_or_default();
        Ok(Packed {
            directory: inside(directory)?,
            start: inside(&start)?,
            script,
            files: Vec::from_iter(files),
            executable,
        })
    }

    /// Writes the files into a temporary folder, as a container has them, and calls `run` with the path of the script.
    pub(super) fn unpacked<T>(&self, run: impl FnOnce(&Path) -> T) -> io::Result<T> {
        let temporary = tempfile::tempdir()?;
        let folder = temporary.path().join(&FOLDER[1..]);
        for (name, content) in &self.files {
            let path = folder.join(name);
            fs::create_dir_all(path.parent().unwrap_or(&folder))?;
            fs::write(&path, content)?;
            #[cfg(unix)]
            if self.executable.contains(name) {
                fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(EXECUTABLE))?;
            }
        }
        RealDisk::allow(&temporary.path().join(&self.start[1..]))?;
        Ok(run(&folder.join(&self.script)))
    }

    /// Adds a text file to the working directory and returns its path in the container.
    pub(super) fn add(&mut self, name: &str, text: String) -> String {
        let path = format!("{}/{name}", self.directory);
        self.files.push((path[FOLDER.len() + 1..].to_owned(), text.into_bytes()));
        path
    }

    pub(super) fn content(self) -> Result<Content, Diagnostic> {
        let size: usize = self.files.iter().map(|(_, content)| content.len()).sum();
        if size > MAX_BYTES {
            let largest = self.files.iter().max_by_key(|(_, content)| content.len());
            let largest = largest.map(|(path, content)| format!("{path} has {}", content.len())).unwrap_or_default();
            let message =
                format!("the script and the files it reads have {size} bytes ({largest}); a ConfigMap can hold 1 MiB");
            let hint = "put the files into the image or on the volume, and start `wavetank sweep --shard I/N` there";
            return Err(Diagnostic::new(message).with_hint(hint));
        }
        let whole = json!(self.files).to_string();
        let mut data = Map::new();
        let mut binary_data = Map::new();
        let mut items = Vec::new();
        for (number, (path, content)) in self.files.into_iter().enumerate() {
            // Keys have letters, digits and a few signs; the number keeps them apart.
            let name = path.rsplit('/').next().unwrap_or_default();
            let is_valid = |letter: &char| letter.is_ascii_alphanumeric() || "-_.".contains(*letter);
            let key = format!("{number}-{}", name.chars().filter(is_valid).take(200).collect::<String>());
            items.push(match self.executable.contains(&path) {
                true => json!({ "key": key, "path": path, "mode": EXECUTABLE }),
                false => json!({ "key": key, "path": path }),
            });
            match String::from_utf8(content) {
                Ok(text) => data.insert(key, text.into()),
                Err(error) => binary_data.insert(key, BASE64_STANDARD.encode(error.as_bytes()).into()),
            };
        }
        let digest = inputs::digest_of(whole.as_bytes())[..8].to_owned();
        Ok(Content { data: data.into(), binary_data: binary_data.into(), items: items.into(), digest })
    }
}

/// A word of the command line, or the value in it, with a relative path if it is an absolute one of these.
pub(super) fn relative_word(word: &str, directory: &Path, paths: &[PathBuf]) -> String {
    let start = if word.starts_with("--") { word.find('=').map_or(0, |at| at + 1) } else { 0 };
    let (flag, value) = word.split_at(start);
    let shorten = |text: &str| {
        let path = Path::new(text);
        let is_packed = path.is_absolute() && paths.iter().any(|known| known == path);
        is_packed.then(|| relative(directory, &without_dots(path)))
    };
    // `--profile` takes a list.
    let items = Vec::from_iter(value.split(',').map(|item| shorten(item).unwrap_or_else(|| item.to_owned())));
    format!("{flag}{}", shorten(value).unwrap_or_else(|| items.join(",")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn absolute_paths_of_packed_files_become_relative() {
        let paths = ["/home/labs/a.rhai", "/home/s/../b.yaml"].map(PathBuf::from);
        let relative = |word| relative_word(word, Path::new("/home/labs"), &paths);
        assert_eq!(relative("/home/labs/a.rhai"), "a.rhai");
        assert_eq!(relative("--scheduler=/home/s/../b.yaml"), "--scheduler=../b.yaml");
        assert_eq!(relative("laptop,/home/s/../b.yaml"), "laptop,../b.yaml");
        assert_eq!(["--set=a=/x", "/other", "b"].map(relative), ["--set=a=/x", "/other", "b"]);
    }
}

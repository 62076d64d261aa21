//! Saved web pages: what `https://HOST/PATH` has is the file `HOST/PATH` in one of some folders.

use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use disk::{Entry, Links};

use crate::files::{UserFiles, decode};

/// Largest file that is read. [bytes]
const LARGEST: u64 = 64 << 20;

#[derive(Clone, Debug)]
pub(super) struct Web {
    files: UserFiles,
    folders: Arc<[PathBuf]>,
}

impl Web {
    pub fn new(files: UserFiles, folders: Vec<PathBuf>) -> Self {
        Web { files, folders: folders.into() }
    }

    /// Whether something of a host is saved.
    pub fn knows(&self, host: &str) -> bool {
        place(host, "")
            .is_some_and(|place| self.folders.iter().any(|folder| self.files.has_folder(&folder.join(&place))))
    }

    /// The content at a path of a host.
    pub fn read(&self, host: &str, path: &str) -> Option<Vec<u8>> {
        let place = place(host, path)?;
        self.folders.iter().find_map(|folder| {
            let file = folder.join(&place);
            let file = if self.files.has_folder(&file) { file.join("index.html") } else { file };
            let disk = self.files.disk();
            let Entry::File { bytes: ..=LARGEST, .. } = disk.entry(&file, Links::Follow)? else { return None };
            disk.read(&file, LARGEST).ok()
        })
    }

    /// The text at a URL; the error is a phrase.
    pub fn text(&self, url: &str) -> Result<String, String> {
        let (host, path) =
            url.split_once("://").map_or(("", ""), |(_, rest)| rest.split_once('/').unwrap_or((rest, "")));
        match self.read(host, path) {
            Some(bytes) => decode(bytes),
            None => Err(format!("there is no network; save the file as _urls/{host}/{path} beside the page")),
        }
    }
}

/// The place of a URL in a folder.
fn place(host: &str, path: &str) -> Option<PathBuf> {
    let host = host.rsplit('@').next()?.split(':').next()?;
    let path = path.split(['?', '#']).next()?.trim_start_matches('/');
    let place = Path::new(host).join(path);
    let inside = !host.is_empty() && place.components().all(|part| matches!(part, Component::Normal(_)));
    inside.then_some(place)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_names_a_file_within_the_folder() {
        let of = |host, path| place(host, path).map(|place| place.display().to_string());
        assert_eq!(of("k8s.io", "examples/a.yaml?raw=true").as_deref(), Some("k8s.io/examples/a.yaml"));
        assert_eq!(of("me@k8s.io:443", "").as_deref(), Some("k8s.io/"));
        assert_eq!((of("", "etc/passwd"), of("..", "x"), of("k8s.io", "a/../../x")), (None, None, None));
    }
}

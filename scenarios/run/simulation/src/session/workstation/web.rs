//! Saved web pages: what `https://HOST/PATH` has is the file `HOST/PATH` in one of some folders.

use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use host_files::Entry;

use crate::files::{Refusal, UserFiles, decode};

/// The name of the folders.
pub const URLS: &str = "_urls";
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
    pub fn read(&self, host: &str, path: &str) -> Result<Vec<u8>, Refusal> {
        let place = place(host, path).ok_or(Refusal::Missing)?;
        let read = |folder: &PathBuf| {
            let folder = self.files.folder(folder);
            match folder.web_page(&place, URLS, LARGEST) {
                Err(Refusal::Folder) => folder.web_page(&place.join("index.html"), URLS, LARGEST),
                other => other,
            }
        };
        let mut found = self.folders.iter().map(read);
        found.find(|found| !matches!(found, Err(Refusal::Missing))).unwrap_or(Err(Refusal::Missing))
    }

    /// The text at a URL; the error is a phrase.
    pub fn text(&self, url: &str) -> Result<String, String> {
        let (host, path) = split(url);
        match self.read(host, path) {
            Ok(bytes) => decode(bytes),
            Err(Refusal::Missing) => {
                Err(format!("there is no network; save the file as _urls/{host}/{path} beside the page"))
            }
            Err(why) => Err(format!("_urls/{host}/{path}: {why}")),
        }
    }
}

/// The folders called `_urls` that a script has: in its folder, and above it within its repository or what the user has
/// allowed. The nearest comes first.
pub fn saved_pages(files: &UserFiles, folder: &Path) -> Vec<PathBuf> {
    let own = files.resolved(folder);
    let reach = files.of_script(&own, true).folder(&own);
    let above = own.ancestors().take_while(|above| reach.reaches(above));
    let has = |above: &&Path| matches!(reach.files.folder(above).locate(Path::new(URLS)), Ok((_, Entry::Folder)));
    above.filter(has).map(|above| above.join(URLS)).collect()
}

/// The place of a URL in a folder with saved pages.
pub fn saved_as(url: &str) -> Option<PathBuf> {
    let (host, path) = split(url);
    place(host, path)
}

/// The host and the path of a URL.
fn split(url: &str) -> (&str, &str) {
    url.split_once("://").map_or(("", ""), |(_, rest)| rest.split_once('/').unwrap_or((rest, "")))
}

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

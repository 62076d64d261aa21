//! Saved URLs: what `https://HOST/PATH` has is the file `HOST/PATH` in a folder `_urls`.

use std::path::{Component, Path, PathBuf};

use host_files::Entry;
use inputs::files::{Folder, Refusal, UserFiles};

use super::{Checksums, Found, MAX_BYTES, WebError, sha256};

/// The name of the folders.
pub const URLS: &str = "_urls";
/// The file of a URL that names a folder.
pub const INDEX: &str = "index.html";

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
    place(url).map(PathBuf::from)
}

/// `HOST/PATH`, without user, port and query; `None` if that would lead out of a folder.
pub(super) fn place(url: &str) -> Option<String> {
    let (_, rest) = url.split(['?', '#']).next()?.split_once("//")?;
    let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
    let host = authority.rsplit('@').next()?.split(':').next()?;

    let place = format!("{host}/{}", path.trim_start_matches('/'));
    Path::new(&place).components().all(|part| matches!(part, Component::Normal(_))).then_some(place)
}

pub(super) fn read(folder: &Folder, place: &str) -> Result<Option<Found>, WebError> {
    let is_folder = matches!(folder.locate(Path::new(place)), Ok((_, Entry::Folder)));
    let file = if is_folder { format!("{}/{INDEX}", place.trim_end_matches('/')) } else { place.to_owned() };
    let mut content = match folder.web_page(Path::new(&file), URLS, MAX_BYTES) {
        Ok(content) => content,
        Err(Refusal::Missing) => return Ok(None),
        Err(why) => return Err(WebError::Refused(format!("{URLS}/{file}"), why)),
    };

    let checksums = Checksums::read(folder)?;
    let checksum = checksums.get(&file);
    if let Some(checksum) = checksum.filter(|checksum| sha256(&content) != *checksum) {
        // Git on Windows changes the ends of lines when it checks a file out.
        content = String::from_utf8_lossy(&content).replace("\r\n", "\n").into_bytes();
        if sha256(&content) != checksum {
            return Err(WebError::Changed(file));
        }
    }
    Ok(Some(Found::Saved { content, folder: folder.path.clone(), has_checksum: checksum.is_some() }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_names_a_file_within_the_folder() {
        assert_eq!(place("https://k8s.io/examples/a.yaml?raw=true").as_deref(), Some("k8s.io/examples/a.yaml"));
        assert_eq!(place("https://me@k8s.io:443").as_deref(), Some("k8s.io/"));
        assert_eq!(["file:///etc/passwd", "http://../x", "http://k8s.io/a/../../x"].map(place), [None, None, None]);
    }
}

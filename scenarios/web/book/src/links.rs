//! Addresses within a site.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use percent_encoding::percent_decode_str;
pub(crate) use wavetank_reports::export::markdown::address;

/// What a page refers to, as the site has it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Known<'a> {
    /// The folder of the page.
    pub folder: &'a Path,
    /// Names of the site's pages, by the [`plain`] paths of their sources.
    pub chapters: &'a BTreeMap<PathBuf, &'a str>,
    /// Addresses of pictures, by those that the page has.
    pub pictures: &'a BTreeMap<String, String>,
}

impl Known<'_> {
    /// Where a link leads within the site; `None` for files that are not part of it.
    pub fn target(&self, url: &str) -> Option<String> {
        if url.starts_with('#') || url.contains("://") || url.starts_with("mailto:") {
            return Some(url.to_owned());
        }
        let (path, part) = url.split_at(url.find('#').unwrap_or(url.len()));
        let path = self.folder.join(decoded(path));
        let within = ["README.md", "index.md", "_index.md"].map(|name| path.join(name));
        let name = std::iter::once(&path).chain(&within).find_map(|path| self.chapters.get(&plain(path)))?;
        Some(format!("{}.html{part}", address(name)))
    }
}

/// A path without `.`, and without `..` behind a name.
pub(crate) fn plain(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for part in path.components() {
        match part {
            Component::CurDir => {}
            Component::ParentDir if plain.file_name().is_some() => drop(plain.pop()),
            part => plain.push(part),
        }
    }
    plain
}

/// The file name for which a part of an address stands.
pub(crate) fn decoded(address: &str) -> String {
    percent_decode_str(address).decode_utf8().unwrap_or(address.into()).into_owned()
}

/// The anchors of a page's headings, as GitHub forms them.
#[derive(Default)]
pub(crate) struct Anchors {
    uses: BTreeMap<String, usize>,
}

impl Anchors {
    pub fn next(&mut self, title: &str) -> String {
        let letters = title.to_lowercase().replace(' ', "-");
        let anchor: String =
            letters.chars().filter(|letter| letter.is_alphanumeric() || matches!(letter, '-' | '_')).collect();
        match *self.uses.entry(anchor.clone()).and_modify(|uses| *uses += 1).or_default() {
            0 if !anchor.is_empty() => anchor,
            uses => format!("{anchor}-{uses}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_lead_to_the_pages_of_their_files() {
        let chapters = BTreeMap::from([("lab/a b.md".into(), "a b"), ("lab/dns/README.md".into(), "dns")]);
        let known = Known { folder: Path::new("./lab/pods"), chapters: &chapters, pictures: &BTreeMap::new() };
        let targets = ["../a%20b.md#x", "../dns/", "../../README.md", "#y"].map(|url| known.target(url));
        assert_eq!(
            targets.each_ref().map(Option::as_deref),
            [Some("a%20b.html#x"), Some("dns.html"), None, Some("#y")]
        );
    }

    #[test]
    fn equal_headings_have_different_anchors() {
        let mut anchors = Anchors::default();
        assert_eq!(["Try it!", "Try it", "?"].map(|title| anchors.next(title)), ["try-it", "try-it-1", "-0"]);
    }
}

//! Whether a known image can have a tag. The table lists no tags, so this rules out misspelt words, and versions that
//! are newer than those of the table.

use std::sync::OnceLock;

use super::Image;

fn variants() -> &'static [String] {
    static WORDS: OnceLock<Vec<String>> = OnceLock::new();
    WORDS.get_or_init(|| table!("variants"))
}

/// The parts of a version such as `1.25` or `v2`.
fn numbers(text: &str) -> Option<Vec<u64>> {
    text.strip_prefix('v').unwrap_or(text).split('.').map(|part| part.parse().ok()).collect()
}

/// Number of releases by which a series may have grown since the table was written.
const GROWTH: u64 = 40;

impl Image {
    /// Whether the second number of a version is far beyond the newest release with its first.
    pub(super) fn is_far_beyond(&self, tag: &str) -> bool {
        let minor = |text: &str| {
            let mut parts = text.split(['.', '-']).map(|part| part.parse::<u64>().ok());
            Some((parts.next()??, parts.next()??))
        };
        let Some((major, asked)) = minor(tag).filter(|(_, asked)| *asked > GROWTH) else { return false };
        let known = self.releases.iter().filter_map(|release| minor(release)).filter(|known| known.0 == major);
        known.max().is_some_and(|(_, newest)| asked > newest + GROWTH)
    }

    pub(super) fn may_have_tag(&self, tag: &str) -> bool {
        // Every start of a container asks, and most tags are of this kind.
        let begins =
            |release: &String| release.strip_prefix(tag).is_some_and(|it| it.is_empty() || it.starts_with('.'));
        if tag == "latest" || self.releases.iter().chain([&self.version]).any(begins) {
            return true;
        }
        let is_variant = |part: &str| {
            let word = part.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
            word.is_empty() || variants().iter().any(|known| known == word)
        };
        let mut parts = tag.split(['-', '_']);
        let first = parts.next().unwrap_or_default();
        let begins_well = numbers(first).map_or_else(|| is_variant(first), |version| self.may_have_version(&version));
        begins_well && parts.all(is_variant) || self.tags.split_whitespace().any(|own| own == tag)
    }

    fn may_have_version(&self, version: &[u64]) -> bool {
        let known = || self.releases.iter().chain([&self.version]).filter_map(|release| numbers(release));
        // `1.25` stands for every `1.25.x`, so only as many parts are compared as the tag has.
        let reaches = |release: &Vec<u64>| version <= &release[..release.len().min(version.len())];
        let series = &version[..version.len() - 1];
        let mut of_series = known().filter(|release| release.starts_with(series)).peekable();
        match of_series.peek() {
            Some(_) => of_series.any(|release| reaches(&release)),
            None => known().next().is_none() || known().any(|release| reaches(&release)),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::images::Images;

    #[test]
    fn misspelt_words_and_future_versions_are_ruled_out() {
        let images = Images::default();
        let usual = [
            "nginx",
            "nginx:1.25",
            "nginx:1.9.1",
            "nginx:1.14.2",
            "nginx:1.27-alpine3.20-slim",
            "nginx:stable-alpine",
            "nginx@sha256:aa",
            "busybox:1.28",
            "ubuntu:22.04",
            "postgres:16.2",
            "python:3.12-slim-bookworm",
            "redis:7",
        ];
        for image in usual {
            assert_eq!(images.may_have_tag(image), Some(true), "{image}");
        }
        for image in ["nginx:latestt", "nginx:1.161", "nginx:1.25.99", "nginx:2", "redis:7-alpin", "busybox:1.99"] {
            assert_eq!(images.may_have_tag(image), Some(false), "{image}");
        }
        assert_eq!(images.may_have_tag("ngnix"), None);
        assert!(images.lacks_tag("nginx:1.161") && images.lacks_tag("nginx:1.91-alpine"));
        assert!(!["nginx:1.45", "nginx:2", "nginx:latestt", "shop:1.161"].iter().any(|image| images.lacks_tag(image)));
    }
}

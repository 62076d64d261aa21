//! The media types in an `Accept` header.
//!
//! Models: github.com/munnerz/goautoneg (`ParseAccept`), as kubernetes v1.36.2 uses it.

/// A media type with its parameters.
#[derive(Clone, Copy, Debug)]
pub(super) struct Range<'a>(&'a str);

/// The ranges of a header, the preferred one first.
pub(super) fn ranges(accept: &str) -> Vec<Range<'_>> {
    let mut ranges: Vec<Range<'_>> = accept.split(',').map(Range).collect();
    let quality = |range: &Range<'_>| range.parameter("q").map_or(1.0, |text| text.parse::<f64>().unwrap_or(0.0));
    let stars = |range: &Range<'_>| range.media_type().matches('*').count();
    ranges.sort_by(|a, b| quality(b).total_cmp(&quality(a)).then(stars(a).cmp(&stars(b))));
    ranges
}

impl<'a> Range<'a> {
    pub(super) fn media_type(self) -> &'a str {
        self.0.split(';').next().unwrap_or_default().trim()
    }

    pub(super) fn parameter(self, name: &str) -> Option<&'a str> {
        self.0.split(';').skip(1).find_map(|part| part.trim().strip_prefix(name)?.strip_prefix('='))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quality_comes_first_and_a_wildcard_last() {
        let order: Vec<_> = ranges("a/a;q=0.5, */*, b/b;as=Table, c/c").into_iter().map(Range::media_type).collect();
        assert_eq!(order, ["b/b", "c/c", "*/*", "a/a"]);
    }
}

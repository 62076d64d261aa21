//! Prepares the output of programs for the account: hides the values of Secrets, and shortens the text.

use std::collections::BTreeSet;
use std::ops::Range;

use wavetank_engine::kernel::sort::SharedSort;

/// What stands for the value of a Secret.
pub(super) const HIDDEN: &str = "(hidden)";
/// A shorter value of a Secret is part of many words by chance, so it counts only as a word of its own. [bytes]
pub(super) const DISTINCTIVE: usize = 4;
/// No figure has room for more of an output, or of a command line. [characters]
const MAX_TEXT: usize = 200;

pub(super) fn has_secret(text: &str, secrets: &BTreeSet<String>) -> bool {
    secrets.iter().any(|secret| find_secret(text, secret).next().is_some())
}

pub(super) fn hide_secrets<'a>(text: &str, secrets: impl IntoIterator<Item = &'a String>) -> String {
    let mut found = Vec::from_iter(secrets.into_iter().flat_map(|secret| find_secret(text, secret)));
    found.shared_sort_by_key(|place| place.start);

    let mut shown = String::new();
    let mut end = 0;
    for place in found {
        // One value may overlap another.
        if place.start >= end {
            shown += &text[end..place.start];
            shown += HIDDEN;
        }
        end = end.max(place.end);
    }
    shown + &text[end..]
}

fn find_secret(text: &str, secret: &str) -> impl Iterator<Item = Range<usize>> {
    let places = text.match_indices(secret).map(|(at, found)| at..at + found.len());
    places.filter(|place| place.len() >= DISTINCTIVE || is_whole_word(text, place))
}

/// Whether no letter or digit is next to a part of a text.
pub(super) fn is_whole_word(text: &str, place: &Range<usize>) -> bool {
    !text[..place.start].ends_with(char::is_alphanumeric) && !text[place.end..].starts_with(char::is_alphanumeric)
}

pub(super) fn join_lines(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

pub(super) fn shorten_text(text: &str) -> String {
    let mut text = join_lines(text);
    if let Some((end, _)) = text.char_indices().nth(MAX_TEXT) {
        text.replace_range(end.., "…");
    }
    text
}

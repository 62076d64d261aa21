//! Reads stored lines as patterns: `…` matches any one value, and `≈25s` a time within the tolerance.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use super::masks::{compile, hide, read_time, unmark};
use super::times::{ABOUT, compare_times};

static WILDCARD: LazyLock<Regex> = LazyLock::new(|| compile(&format!("…|{ABOUT}((?:[0-9]+[hms])+)")));

/// A date with its time, a number with a unit behind a blank, or a word. `<none>` is no value.
static VALUE: LazyLock<Regex> = LazyLock::new(|| {
    let date =
        "[A-Z][a-z]{2}, [0-9]{2} [A-Z][a-z]{2} [0-9]{4} |[0-9]{4}[-/][0-9]{2}[-/][0-9]{2} |[0-9]{2}/[A-Za-z]{3}/";
    compile(&format!(r"^(?:[0-9.]+ [mµu]?s\b|(?:{date})?[0-9A-Za-zµ….:_%+-]+)"))
});

pub(super) struct Patterns<'a> {
    lines: BTreeSet<&'a str>,
    /// The stored lines that have a wildcard, the most exact line first.
    wildcards: Vec<&'a str>,
    /// Version 3 has masked by shape, so one `…` may cover a written word together with a generated one.
    is_of_version_3: bool,
}

impl<'a> Patterns<'a> {
    pub fn new(lines: impl IntoIterator<Item = &'a str>, is_of_version_3: bool) -> Self {
        let lines = BTreeSet::from_iter(lines);
        let mut wildcards = Vec::from_iter(lines.iter().copied().filter(|line| WILDCARD.is_match(line)));
        wildcards.sort_by_key(|line| Reverse(line.len()));
        Patterns { lines, wildcards, is_of_version_3 }
    }

    /// The stored line that matches a marked line; else that line as a new snapshot would store it.
    pub fn reword(&self, marked: &str) -> String {
        let hidden = hide(marked);
        // Version 3 has masked only a part of some values, such as the time of day in the output of `date`.
        let may_be_partly_masked = self.is_of_version_3 && hidden == "…";
        if self.lines.contains(hidden.as_str()) && !may_be_partly_masked {
            return hidden;
        }
        let (text, places) = unmark(marked);
        if self.lines.contains(text.as_str()) {
            return text;
        }
        let found = self.wildcards.iter().find(|pattern| self.matches(pattern, &text, &places));
        found.map_or(hidden, |pattern| (*pattern).to_owned())
    }

    /// Follows all ways to match at once. They are few, because a wildcard ends within one value.
    fn matches(&self, pattern: &str, text: &str, places: &[Range<usize>]) -> bool {
        let mut ends = BTreeSet::from([0]);
        let mut done = 0;
        for wildcard in WILDCARD.captures_iter(pattern) {
            let whole = wildcard.get(0).expect("group 0 is the match");
            let literal = &pattern[done..whole.start()];
            done = whole.end();

            let stored_time = wildcard.get(1).and_then(|time| read_time(time.as_str()));
            let mut next = BTreeSet::new();
            for start in ends.iter().filter(|end| text[**end..].starts_with(literal)).map(|end| end + literal.len()) {
                let value = &text[start..self.find_end(text, places, start)];
                match stored_time {
                    Some(stored) => {
                        let word = value.trim_end_matches(['.', ':']);
                        if read_time(word).is_some_and(|time| compare_times(time, stored).is_eq()) {
                            next.insert(start + word.len());
                        }
                    }
                    None => next.extend(value.char_indices().map(|(at, letter)| start + at + letter.len_utf8())),
                }
            }
            if next.is_empty() {
                return false;
            }
            ends = next;
        }
        ends.iter().any(|end| text[*end..] == pattern[done..])
    }

    /// Where the value that begins at `start` ends at the latest.
    fn find_end(&self, text: &str, places: &[Range<usize>], start: usize) -> usize {
        let end_of_word = start + VALUE.find(&text[start..]).map_or(0, |word| word.len());
        match places.get(places.partition_point(|place| place.end <= start)) {
            Some(place) if self.is_of_version_3 && place.start <= end_of_word => place.end.max(end_of_word),
            Some(place) if place.start <= start => place.end,
            Some(place) => end_of_word.min(place.start),
            None => end_of_word,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wildcard_matches_one_value() {
        for (pattern, text, matches) in [
            ("timeout: …", "timeout: 500ms", true),
            ("timeout: …", "timeout: 5 or 6", false),
            ("timeout: …", "timeout: ", false),
            ("web  …  ok", "web  <none>  ok", false),
            ("since … +0000", "since Thu, 01 Jan 2026 00:00:53 +0000", true),
            (r#"{"a":"…","c":1}"#, r#"{"a":"x","b":"y","c":1}"#, false),
            ("…:80/…", "10.0.0.1:80/a-b", true),
            ("after ≈25s.", "after 31.5.", true),
            ("after ≈25s.", "after 1m2.5s.", false),
        ] {
            assert_eq!(Patterns::new([pattern], false).reword(text) == pattern, matches, "{pattern} and {text}");
        }
    }
}

//! Numbers, durations and lists as they stand in sentences.

use go::humanize::with_commas;
use objects::Kind;

use crate::account::Count;
use crate::duration::{HOUR, MILLISECOND, MINUTE, SECOND, decimal};
use crate::series::amounts;

/// `80 ms`, `3.0 s`, `47 s`, `5 min 50 s`, `2 h 5 min`. Number and unit are never wrapped apart, see [`units`].
pub(super) fn time(length: u64) -> String {
    let two = |small: u64, large_name: &str, small_name: &str| match small % 60 {
        0 => format!("{} {large_name}", small / 60),
        rest => format!("{} {large_name} {rest} {small_name}", small / 60),
    };
    match length {
        _ if length < 950 * MILLISECOND => format!("{} ms", decimal(length, MILLISECOND, 0)),
        _ if length < 9_950 * MILLISECOND => format!("{} s", decimal(length, SECOND, 1)),
        _ if length < 100 * SECOND => format!("{} s", decimal(length, SECOND, 0)),
        _ if length < HOUR => two((length + SECOND / 2) / SECOND, "min", "s"),
        _ => two(length.saturating_add(MINUTE / 2) / MINUTE, "h", "min"),
    }
}

/// A size with two or three digits: `150 MiB`, `1 GiB`, `2.6 GiB`.
pub(super) fn size(bytes: u64) -> String {
    let unit = 1_u64 << (bytes.max(1).ilog2() / 10 * 10);
    amounts::bytes(match bytes / unit {
        0..10 => bytes,
        10..1_000 => (bytes + unit / 2) / unit * unit,
        _ => unit.saturating_mul(1_024),
    })
}

/// The words of a text, with each unit joined to its number.
pub(super) fn units(text: &str) -> Vec<String> {
    const UNITS: [&str; 9] = ["ms", "s", "min", "h", "%", "KiB", "MiB", "GiB", "TiB"];
    let mut words: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match words.last_mut() {
            Some(last) if UNITS.contains(&word.trim_end_matches([',', ':', ';', '.', ')'])) => {
                *last += &format!(" {word}")
            }
            _ => words.push(word.to_owned()),
        }
    }
    words
}

/// `1 pod`, `1,200 pods`.
pub(super) fn count(number: usize, noun: &str) -> String {
    let ending = match noun {
        _ if number == 1 || noun.ends_with("ts") => "",
        _ if noun.ends_with(['s', 'h']) => "es",
        _ => "s",
    };
    match noun.strip_suffix("cy").filter(|_| number != 1) {
        Some(stem) => format!("{} {stem}cies", with_commas(number as u64)),
        None => format!("{} {noun}{ending}", with_commas(number as u64)),
    }
}

/// `1 request`, `190 to 210 requests`.
pub(super) fn requests(number: Count) -> String {
    format!("{number} request{}", if number.exact() == Some(1) { "" } else { "s" })
}

/// `once`, `twice`, `3 times`.
pub(super) fn times(number: usize) -> String {
    match number {
        0 => "never".to_owned(),
        1 => "once".to_owned(),
        2 => "twice".to_owned(),
        _ => count(number, "time"),
    }
}

/// `a`, `a and b`, `a, b and c`, `a, b and 5 more`.
pub(super) fn list<T: AsRef<str>>(names: &[T]) -> String {
    let names: Vec<&str> = names.iter().map(AsRef::as_ref).collect();
    match names[..] {
        [] => String::new(),
        [only] => only.to_owned(),
        [first, second] => format!("{first} and {second}"),
        [first, second, third] => format!("{first}, {second} and {third}"),
        [first, second, ..] => format!("{first}, {second} and {} more", with_commas(names.len() as u64 - 2)),
    }
}

/// A kind as people write it in a sentence.
pub(super) fn noun(kind: Kind) -> &'static str {
    match kind {
        Kind::Pod => "pod",
        Kind::Node => "node",
        Kind::Namespace => "namespace",
        kind => kind.name(),
    }
}

/// The text without emoji, which no font of a chart has, and with single blanks.
pub(super) fn plain(text: &str) -> String {
    let letters: String = text.chars().filter(|letter| !crate::font::is_emoji(*letter)).take(200).collect();
    letters.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_have_the_digits_that_one_would_say() {
        let lengths = [80, 949, 950, 3_040, 9_960, 47_400, 100_000, 349_600, 600_000, 7_500_000];
        let said = lengths.map(|length| time(length * MILLISECOND)).join(", ");
        assert_eq!(said, "80 ms, 949 ms, 1.0 s, 3.0 s, 10 s, 47 s, 1 min 40 s, 5 min 50 s, 10 min, 2 h 5 min");
        assert_eq!([157_700_000, 1_073_400_000, 2_830_000_000].map(size), ["150 MiB", "1 GiB", "2.6 GiB"]);
        assert_eq!(units("after 5 min 50 s: 2 GiB"), ["after", "5 min", "50 s:", "2 GiB"]);
    }

    #[test]
    fn nouns_have_their_plural_and_marks_lose_their_emoji() {
        let counted = ["pod", "Ingress", "NetworkPolicy", "Endpoints", "watch"].map(|noun| count(2, noun));
        assert_eq!(counted, ["2 pods", "2 Ingresses", "2 NetworkPolicies", "2 Endpoints", "2 watches"]);
        assert_eq!(plain("🔥 Break ⚠️ it\n扩容"), "Break it 扩容");
    }
}

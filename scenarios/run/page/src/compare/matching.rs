//! Lines against lines, some of which stand for others.

use std::collections::BTreeMap;

use super::table::is_elision;

/// Stands for any part of a line.
pub(super) const ANY: &str = "[..]";

/// Whether the shown lines are some of the printed ones, in their order.
pub(super) fn is_part(shown: &[String], printed: &[String]) -> bool {
    let mut rest = printed.iter();
    shown.iter().filter(|line| !is_elision(line)).all(|shown| rest.any(|printed| begins_or_ends(shown, printed)))
}

/// Whether the shown lines are some of the printed ones, in any order.
pub(super) fn are_among(shown: &[String], printed: &[String]) -> bool {
    let mut left: BTreeMap<&str, usize> = BTreeMap::new();
    for line in printed {
        *left.entry(line.as_str()).or_default() += 1;
    }
    shown.iter().filter(|line| !is_elision(line)).all(|line| match left.get_mut(line.as_str()) {
        Some(count) if *count > 0 => {
            *count -= 1;
            true
        }
        _ => false,
    })
}

/// Numbers of the first lines that differ; `None` behind the last one.
pub(super) fn first_difference(shown: &[String], printed: &[String]) -> (Option<usize>, Option<usize>) {
    let (mut at, mut from) = (0, 0);
    while at < shown.len() {
        if is_elision(&shown[at]) {
            let next = shown.get(at + 1);
            from = next.map_or(printed.len(), |next| {
                (from..printed.len()).find(|at| is_alike(next, &printed[*at])).unwrap_or(from)
            });
        } else if printed.get(from).is_some_and(|printed| is_alike(&shown[at], printed)) {
            from += 1;
        } else {
            break;
        }
        at += 1;
    }
    ((at < shown.len()).then_some(at), (from < printed.len()).then_some(from))
}

fn is_alike(shown: &str, printed: &str) -> bool {
    if !shown.contains(ANY) {
        return shown == printed;
    }
    let Some((first, rest)) = shown.split_once(ANY) else { return false };
    let Some(mut left) = printed.strip_prefix(first) else { return false };
    let mut parts = rest.split(ANY).peekable();
    while let Some(part) = parts.next() {
        if parts.peek().is_none() {
            return left.ends_with(part);
        }
        let Some(at) = left.find(part) else { return false };
        left = &left[at + part.len()..];
    }
    true
}

/// Whether a shown line is a printed one, perhaps cut off.
fn begins_or_ends(shown: &str, printed: &str) -> bool {
    let cut = shown.trim_end_matches(['.', '…']).trim_end();
    is_alike(shown, printed) || cut.len() > 3 && cut.len() < shown.len() && printed.starts_with(cut)
}

/// Whether the shown lines are the printed ones. Elisions stand for any number of lines, and long lines may be wrapped.
pub(super) fn matches(shown: &[String], printed: &[String]) -> bool {
    covers(shown, printed) || shown.len() > printed.len() && shown.join(" ") == printed.join(" ")
}

fn covers(pattern: &[String], lines: &[String]) -> bool {
    let (mut at, mut line) = (0, 0);
    // Behind the last wildcard, and the first line that it doesn't cover yet.
    let mut retry: Option<(usize, usize)> = None;
    while line < lines.len() {
        match pattern.get(at) {
            Some(any) if is_elision(any) => {
                retry = Some((at + 1, line));
                at += 1;
            }
            Some(wanted) if is_alike(wanted, &lines[line]) => {
                at += 1;
                line += 1;
            }
            _ => match &mut retry {
                Some((behind, covered)) => {
                    *covered += 1;
                    (at, line) = (*behind, *covered);
                }
                None => return false,
            },
        }
    }
    pattern[at..].iter().all(|line| is_elision(line))
}

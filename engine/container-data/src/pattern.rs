//! Shell patterns: `*`, `?` and `[…]`.
//!
//! In expanded text, a character that stands for itself where it would otherwise be special follows a [`LITERAL`].
//! A pattern is matched by following all its possible positions at once, so that the work is its length times the
//! text's. The crate regex would need longer to compile a pattern than most scripts need to use it.

/// Marks the next character as literal. No value of a shell contains it.
pub const LITERAL: char = '\0';

/// Adds text whose characters stand for themselves.
pub fn push_literal(out: &mut String, text: &str) {
    for c in text.chars().filter(|c| *c != LITERAL) {
        if matches!(c, '*' | '?' | '[' | ']' | '\\' | '-' | '!' | '^') {
            out.push(LITERAL);
        }
        out.push(c);
    }
}

/// Expanded text as a value.
pub fn plain(text: &str) -> String {
    if text.contains(LITERAL) { text.replace(LITERAL, "") } else { text.to_owned() }
}

/// Whether text has to be matched with files.
pub fn is_pattern(text: &str) -> bool {
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        match c {
            LITERAL => drop(chars.next()),
            '*' | '?' | '[' => return true,
            _ => {}
        }
    }
    false
}

#[derive(Clone, PartialEq, Debug)]
enum Part {
    One(char),
    Any,
    /// Any number of characters.
    Many,
    /// Characters and ranges, or with `true` all others.
    Class(bool, Vec<Range>),
}

#[derive(Clone, PartialEq, Debug)]
enum Range {
    Span(char, char),
    /// `[:alpha:]`.
    Named(String),
}

#[derive(Clone, PartialEq, Debug)]
pub struct Pattern(Vec<Part>);

impl Pattern {
    pub fn new(text: &str) -> Self {
        let chars: Vec<char> = text.chars().collect();
        let mut parts = Vec::new();
        let mut at = 0;
        while at < chars.len() {
            parts.push(match chars[at] {
                LITERAL | '\\' if at + 1 < chars.len() => {
                    at += 1;
                    Part::One(chars[at])
                }
                '*' => Part::Many,
                '?' => Part::Any,
                '[' => match class(&chars, at) {
                    Some((end, class)) => {
                        at = end;
                        class
                    }
                    None => Part::One('['),
                },
                c => Part::One(c),
            });
            at += 1;
        }
        Pattern(parts)
    }

    /// Whether it fits a whole text.
    pub fn fits(&self, text: &str) -> bool {
        let mut at = 0;
        let mut rest = text.chars();
        // The part after the last `*`, and the text from which it was tried.
        let mut last: Option<(usize, std::str::Chars<'_>)> = None;
        loop {
            let mut after = rest.clone();
            match (self.0.get(at), after.next()) {
                (Some(Part::Many), _) => {
                    at += 1;
                    last = Some((at, rest.clone()));
                }
                (None, None) => return true,
                (Some(part), Some(c)) if part.takes(c) => (at, rest) = (at + 1, after),
                _ => {
                    let Some((from, tried)) = &mut last else { return false };
                    if tried.next().is_none() {
                        return false;
                    }
                    (at, rest) = (*from, tried.clone());
                }
            }
        }
    }

    /// The number of characters at the start of a text that it fits: the most, or the fewest.
    fn ends(&self, text: &[char], longest: bool) -> Option<usize> {
        let mut positions = vec![false; self.0.len() + 1];
        positions[0] = true;
        let mut found = None;
        for at in 0..=text.len() {
            // `*` may stand for nothing.
            for (n, part) in self.0.iter().enumerate() {
                positions[n + 1] |= positions[n] && matches!(part, Part::Many);
            }
            if positions[self.0.len()] {
                found = Some(at);
                if !longest {
                    return found;
                }
            }
            let Some(c) = text.get(at) else { break };
            let mut next = vec![false; positions.len()];
            for (n, part) in self.0.iter().enumerate().filter(|(n, _)| positions[*n]) {
                match part {
                    Part::Many => next[n] = true,
                    part => next[n + 1] |= part.takes(*c),
                }
            }
            if !next.contains(&true) {
                break;
            }
            positions = next;
        }
        found
    }
}

impl Part {
    fn takes(&self, c: char) -> bool {
        match self {
            Part::One(it) => *it == c,
            Part::Any | Part::Many => true,
            Part::Class(negated, ranges) => ranges.iter().any(|range| range.contains(c)) != *negated,
        }
    }
}

impl Range {
    fn contains(&self, c: char) -> bool {
        let name = match self {
            Range::Span(first, last) => return (*first..=*last).contains(&c),
            Range::Named(name) => name.as_str(),
        };
        match name {
            "alpha" => c.is_alphabetic(),
            "digit" => c.is_ascii_digit(),
            "alnum" => c.is_alphanumeric(),
            "upper" => c.is_uppercase(),
            "lower" => c.is_lowercase(),
            "space" => c.is_whitespace(),
            "blank" => c == ' ' || c == '\t',
            "punct" => c.is_ascii_punctuation(),
            "xdigit" => c.is_ascii_hexdigit(),
            "cntrl" => c.is_control(),
            "print" => !c.is_control(),
            "graph" => !c.is_control() && !c.is_whitespace(),
            _ => false,
        }
    }
}

/// `[a-z]`, `[!0-9]`, `[[:space:]]`: the position of its end, and the class.
fn class(chars: &[char], start: usize) -> Option<(usize, Part)> {
    let negated = matches!(chars.get(start + 1), Some('!' | '^'));
    let first = start + 1 + usize::from(negated);
    let mut at = first;
    let mut ranges = Vec::new();
    // A character, and the position after it.
    let single = |at: usize| match *chars.get(at)? {
        LITERAL | '\\' => Some((*chars.get(at + 1)?, at + 2)),
        c => Some((c, at + 1)),
    };
    loop {
        match *chars.get(at)? {
            ']' if at > first => return Some((at, Part::Class(negated, ranges))),
            '[' if chars.get(at + 1) == Some(&':') => {
                let length = chars[at + 2..].windows(2).position(|pair| pair == [':', ']'])?;
                ranges.push(Range::Named(chars[at + 2..at + 2 + length].iter().collect()));
                at += length + 4;
            }
            _ => {
                let (from, next) = single(at)?;
                let spans = chars.get(next) == Some(&'-') && chars.get(next + 1).is_some_and(|c| *c != ']');
                let (to, next) = if spans { single(next + 1)? } else { (from, next) };
                ranges.push(Range::Span(from, to));
                at = next;
            }
        }
    }
}

/// Whether a pattern fits a whole text.
pub fn fits(pattern: &str, text: &str) -> bool {
    Pattern::new(pattern).fits(text)
}

/// The same for a pattern in which only `*` is special, so that brackets in names and values need no escapes.
pub fn fits_stars(pattern: &str, text: &str) -> bool {
    if !pattern.contains('*') {
        return pattern == text;
    }
    Pattern(pattern.chars().map(|c| if c == '*' { Part::Many } else { Part::One(c) }).collect()).fits(text)
}

/// Removes what a pattern fits from the start or the end of a text.
pub fn trim(text: &str, pattern: &str, suffix: bool, longest: bool) -> String {
    let mut pattern = Pattern::new(pattern);
    let mut chars: Vec<char> = text.chars().collect();
    if suffix {
        pattern.0.reverse();
        chars.reverse();
    }
    let Some(count) = pattern.ends(&chars, longest) else { return text.to_owned() };
    if suffix { chars[count..].iter().rev().collect() } else { chars[count..].iter().collect() }
}

/// `${x/pattern/with}`; `anchor` is `#` for the start, `%` for the end, `/` for all places.
pub fn replace(text: &str, pattern: &str, anchor: char, with: &str) -> String {
    if pattern.is_empty() {
        return text.to_owned();
    }
    if text.is_empty() && fits(pattern, text) {
        return with.to_owned();
    }
    if anchor == '%' {
        let rest = trim(text, pattern, true, true);
        return if rest == text { rest } else { rest + with };
    }
    let pattern = Pattern::new(pattern);
    let chars = text.chars().collect::<Vec<char>>();
    let mut out = String::new();
    let mut at = 0;
    while at < chars.len() {
        match pattern.ends(&chars[at..], true).filter(|count| *count > 0) {
            Some(count) => {
                out.push_str(with);
                at += count;
                if anchor != '/' {
                    break;
                }
            }
            None if anchor == '#' => break,
            None => {
                out.push(chars[at]);
                at += 1;
            }
        }
    }
    out.extend(&chars[at..]);
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_fit_whole_texts() {
        for (pattern, text, expected) in [
            ("a*c", "abbc", true),
            ("a*c", "abcd", false),
            ("*", "", true),
            ("?", "", false),
            ("[a-c]x", "bx", true),
            ("[!a-c]x", "bx", false),
            ("[[:digit:]_]*", "1a", true),
            ("[]a]", "]", true),
            ("[a", "[a", true),
            ("\0*", "*", true),
            ("\0*", "a", false),
            ("*.tar.*", "x.tar.gz", true),
        ] {
            assert_eq!(fits(pattern, text), expected, "{pattern} {text}");
        }
    }

    #[test]
    fn a_pattern_of_stars_has_no_other_special_characters() {
        assert!(fits_stars("a*b*", "ab") && fits_stars("[a]?*", "[a]?x") && fits_stars("a\\", "a\\"));
        assert!(!fits_stars("[a]*", "a") && !fits_stars("?", "a") && !fits_stars("a*a", "a"));
    }

    #[test]
    fn trimming_takes_the_shortest_or_the_longest_part() {
        let trims = |suffix, longest| trim("a.b.c", if suffix { ".*" } else { "*." }, suffix, longest);
        assert_eq!(
            [trims(false, false), trims(false, true), trims(true, false), trims(true, true)],
            ["b.c", "c", "a.b", "a"]
        );
    }
}

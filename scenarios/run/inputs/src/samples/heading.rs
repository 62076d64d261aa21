//! Finds the unit in the heading of a column: `memory (MiB)`, `cpu_millicores`, `requests per minute`.
//!
//! Brackets also hold remarks and parts of queries. Their text is a remark only if something shows that it is one,
//! because an unknown unit that passed for a remark would make every value wrong.

use std::sync::LazyLock;

use regex::Regex;

use super::unit::{self, Measure, PERCENT};
use super::{is_among, time};
use crate::duration;

/// Words in brackets that are known not to be units: statistics, kinds of use, and usual names of workloads.
const REMARKS: &str = "in of all total sum avg average mean median min minimum max maximum peak last current actual \
    measured estimated expected forecast old new before after today yesterday used usage rss heap working set cache \
    user system limit limits request requests requested count none ok success errors get post http https grpc \
    pod pods container containers node nodes cluster namespace default prod production staging dev test canary stable \
    w/o with without incl excl eu web app api db database frontend backend server worker service gateway ingress nginx";
/// Words that say what is measured, so that a prefix alone may follow them: `cpu_m`.
const AMOUNTS: &str = "cpu memory mem requests in";
/// What may follow `per` without being a part of the unit.
const OWNERS: &str = "pod container replica instance node";
/// Units without a fixed factor, which must not pass for a part of a name: `huge-pages`.
const OTHER_UNITS: &str = "pages blocks ticks jiffies shares units mhz ghz month year";
/// Maximum number of words of a unit: `thousand requests per 5 minutes`.
const MAX_WORDS: usize = 5;

/// What a heading, or a part of it, says about the plain numbers below it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Unit {
    Absent,
    /// With its factor to the base unit.
    Known(f64),
    /// It may be a unit or a name.
    Unknown,
    /// A unit that does not fit.
    Wrong,
}

impl Unit {
    /// What two parts of a heading say together.
    pub(super) fn and(self, other: Unit) -> Unit {
        match (self, other) {
            (Unit::Wrong, _) | (_, Unit::Wrong) => Unit::Wrong,
            // In `bytes (MiB)` the first only says what is measured.
            (Unit::Known(1.0), Unit::Known(factor)) | (Unit::Known(factor), Unit::Known(1.0)) => Unit::Known(factor),
            (Unit::Known(one), Unit::Known(two)) if one != two => Unit::Wrong,
            (Unit::Known(_), _) | (_, Unit::Absent) => self,
            _ => other,
        }
    }
}

/// The unit of a heading. `chosen` is the name by which the script chooses its column, and so is no unit.
pub(super) fn unit(heading: &str, measure: Measure, chosen: Option<&str>) -> Unit {
    let heading: String = heading.split(['{', '}']).step_by(2).collect();
    if is_increase(&heading) && matches!(measure, Measure::Cpu | Measure::Rate) {
        return Unit::Wrong;
    }

    let mut found = Unit::Absent;
    for (before, inside) in brackets(&heading) {
        let word = before.trim_end().rsplit([' ', '(', ')']).next().unwrap_or_default();
        if is_among(word, "by without on ignoring group_left group_right") {
            continue;
        }
        let is_argument = before.ends_with(word) && is_among(word, "sum avg min max count scalar vector");
        for part in inside.split([',', ';']).map(str::trim) {
            let is_name = is_argument || chosen.is_some_and(|chosen| chosen.eq_ignore_ascii_case(part));
            match in_brackets(part, measure) {
                Unit::Unknown if is_name => {}
                unit => found = found.and(unit),
            }
        }
    }

    // The name of a metric, such as `latency_ms`, has the unit that its target has too.
    if measure == Measure::Metric {
        return found;
    }
    found.and(in_name(before_brackets(&heading), measure))
}

/// `memory` of `memory (MiB)`.
pub(super) fn before_brackets(heading: &str) -> &str {
    heading.split(['(', '[']).next().unwrap_or_default().trim()
}

/// The text of each innermost bracket, after the text before it.
pub(super) fn brackets(heading: &str) -> impl Iterator<Item = (&str, &str)> {
    heading.split_inclusive([')', ']']).filter_map(|part| part.strip_suffix([')', ']'])?.rsplit_once(['(', '[']))
}

/// Whether it is a query for the growth in a period, not in a second.
fn is_increase(heading: &str) -> bool {
    (heading.contains("increase(") || heading.contains("delta(")) && !heading.contains('/')
}

/// Reads a text in a place where a unit is expected.
pub(super) fn in_brackets(text: &str, measure: Measure) -> Unit {
    let is_remark = |word: &str| is_among(word, REMARKS) || duration::parse(word).is_ok() && !word.contains("000");
    let text =
        text.rsplit_once("per ").filter(|(_, what)| is_among(what, OWNERS)).map_or(text, |(unit, _)| unit.trim());
    let rest: Vec<&str> = text.split_whitespace().filter(|word| !is_remark(word) && !is_numbered(word)).collect();
    if rest.is_empty() {
        return Unit::Absent;
    }
    if let Some(factor) = measure.factor(&text.replace(['_', '-'], " ")).or_else(|| measure.factor(&rest.join(" "))) {
        return known(factor, measure);
    }
    let ending = text.rsplit_once('_').filter(|_| !text.contains(' ')).map(|(_, ending)| ending);
    let is_query = text.contains(['=', '$', ':']) || ending.is_some_and(|ending| !is_among(ending, OTHER_UNITS));
    if is_query {
        return Unit::Absent;
    }

    let words = || rest.iter().flat_map(|word| word.split(['/', '-'])).filter(|word| !word.is_empty());
    let is_unit = |word: &str| Measure::Metric.resembles(word);
    let is_scale = |word: &str| word.contains("000") || is_unit(word) && Measure::Metric.factor(word) != Some(1.0);
    if words().any(is_scale) {
        return Unit::Wrong;
    }
    // A metric may count anything.
    if measure == Measure::Metric {
        return Unit::Absent;
    }
    if text.contains('%')
        || words().any(|word| is_unit(word) || is_among(word, OTHER_UNITS) || time::length_of(word).is_some())
    {
        return Unit::Wrong;
    }

    let mut names = rest.iter().flat_map(|word| word.split('/'));
    if names.all(|word| is_remark(word) || is_name(word)) { Unit::Absent } else { Unit::Unknown }
}

/// `us-east-1`, whose parts are no units.
fn is_numbered(word: &str) -> bool {
    word.rsplit_once('-').is_some_and(|(name, number)| {
        name.len() > 2 && name.starts_with(char::is_alphabetic) && !name.contains('^') && number.parse::<u16>().is_ok()
    })
}

/// `shop-cart`, `p95` or the status `5xx`.
fn is_name(word: &str) -> bool {
    match word.as_bytes() {
        [b'2'..=b'5', b'0'..=b'9' | b'x', b'0'..=b'9' | b'x'] | [b'p' | b'P' | b'v', b'0'..=b'9', ..] => true,
        _ => word.starts_with(char::is_alphabetic) && word.contains('-'),
    }
}

/// Looks for a unit of this measure among the words of a name. Any other word is a part of the name.
fn in_name(name: &str, measure: Measure) -> Unit {
    let name = spaced(name);
    let words: Vec<&str> = name.split([' ', '_', ',']).filter(|word| !word.is_empty()).collect();
    let mut found = Unit::Absent;
    let mut place = 0;
    while let Some(word) = words.get(place) {
        let ends = place + 1..=words.len().min(place + MAX_WORDS);
        let longest = ends.rev().find_map(|end| Some((end, measure.factor(&words[place..end].join(" "))?)));
        let end = longest.map_or(place + 1, |(end, _)| end);

        // `cpu` says what is measured, not in what, and `cluster B` is a name.
        let follows_amount = place > 0 && is_among(words[place - 1], AMOUNTS);
        let is_vague = is_among(word, "cpu b") || unit::is_prefix(word) && !follows_amount;
        found = found.and(match longest {
            _ if is_vague && end == place + 1 => Unit::Absent,
            Some((_, factor)) => known(factor, measure),
            None if is_among(word, PERCENT) || measure.resembles(word) => Unit::Wrong,
            None if is_among(word, "month year") && place > 0 && is_among(words[place - 1], "per") => Unit::Wrong,
            None if place > 0 && measure != Measure::Rate && is_foreign_unit(word) => Unit::Wrong,
            None => Unit::Absent,
        });
        place = end;
    }
    found
}

/// Whether a word in the name of CPU or memory shows that its numbers are neither cores nor bytes.
fn is_foreign_unit(word: &str) -> bool {
    is_among(word, OTHER_UNITS) && !is_among(word, "month year") || is_among(word, "usec usecs nsec msec utilization")
}

/// Separates the words of `memoryMB`, `req/h` and `requests-per-hour`. Other dashes belong to a name, as in `web-gb`.
fn spaced(name: &str) -> String {
    static BORDER: LazyLock<Regex> =
        LazyLock::new(|| Regex::new("([a-z]{2}|CPU)([A-Z])").expect("the pattern is valid"));

    // The path in `GET /day` is no rate.
    let is_path = |word: &&str| word.len() > 1 && word.starts_with('/');
    let words: Vec<&str> = name.split(' ').filter(|word| !is_path(word)).collect();
    let name = ["/", "-per-", ".per."].iter().fold(words.join(" "), |name, per| name.replace(per, " per "));
    BORDER.replace_all(&name, "$1 $2").replace('%', " % ")
}

fn known(factor: f64, measure: Measure) -> Unit {
    // `memory (m)` does not mean thousandths of a byte.
    if measure == Measure::Memory && factor < 1.0 { Unit::Wrong } else { Unit::Known(factor) }
}

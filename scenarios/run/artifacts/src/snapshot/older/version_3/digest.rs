//! Computes the digest of a long output as version 3 of the format has stored it.
//!
//! That version masked whatever looked generated and was in no file of the user's. Its stored lines serve as patterns,
//! but a digest matches only if the same masks are applied again. So these rules must never change.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::{Captures, Regex};
use script::{Options, Run};

use crate::snapshot::columns::Reader;
use crate::snapshot::masks::{compile, read_input};
use crate::snapshot::older::command_line::read_meaning;
use crate::snapshot::{command_line, of_run, output};

/// Patterns whose first group is the value.
type Rules = LazyLock<Vec<Regex>>;

/// Places that always have a generated value.
static PLACES: Rules = LazyLock::new(|| {
    compile_rules(&[
        r"\b([0-9]+ \(DURATION ago\))",
        r"\b(DURATION \(x[0-9]+ over [^)]*\))",
        r"\b(DURATION) (?:ago|including waiting)",
        r#"(?:[Bb]ack-off |\btook[ =":]+|pulled image "[^"]*" in |remaining\()(DURATION)"#,
        r"Image size: ([0-9]+)",
        r#"resourceVersion"?: ?"([0-9]+)"#,
        r#"(?:creationTimestamp|lastTransitionTime|lastUpdateTime|startedAt)"?: ?"([^"]+)"#,
        r#"(?:pod-template|controller-revision)-hash"?[=:] ?"?([a-z0-9-]+)"#,
        r#"restartCount"?: ?([1-9][0-9]*)"#,
        r"^([0-9]+) /registry/events\b",
        r"\b([0-9]+% \([0-9]+m\)) / ",
        r"\b([0-9]+%)/",
    ])
});

/// The same in the answers of etcd and of `/metrics`.
static COUNTERS: Rules = LazyLock::new(|| {
    compile_rules(&[
        concat!(
            r#"(?:^|[\s"{,])(?i:(?:create_?|mod_?|compact_?)?revision|version"#,
            r#"|raft_?(?:applied_?)?(?:term|index)|db_?size(?:_?in_?use)?)"?\s?:\s?"?([0-9]+)(?:"|,|\}|$)"#
        ),
        r"^[a-z]+(?:_[a-z0-9]+)+(?:\{[^}]*\})? ([0-9][0-9.e+-]*)$",
    ])
});

/// UIDs, addresses, revisions and the generated parts of names.
static IDENTITIES: Rules = LazyLock::new(|| {
    compile_rules(&[
        r"([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\b",
        r"\b([0-9a-f]{15,})\b",
        r"\b([0-9]{1,3}(?:\.[0-9]{1,3}){3})\b",
        r"(?:\bcompact |compacted revision |--rev[= ])([0-9]+)",
        r"-([b-df-hj-np-tv-xz2-9]{6,15}|[0-9]{8})\b",
        r"-([b-df-hj-np-tv-xz2-9]{5})\b",
        r"\b[a-z0-9-]{58}([b-df-hj-np-tv-xz2-9]{5})\b",
    ])
});

/// Instants, measured times and sizes, and node ports.
static MEASURES: Rules = LazyLock::new(|| {
    compile_rules(&[
        r"\b([0-9]{4}[-/][0-9]{2}[-/][0-9]{2}[T ][0-9:]{8}(?:\.[0-9]+)?(?:Z|[+-][0-9]{2}:?[0-9]{2})?)",
        r"\b([A-Z][a-z]{2}, [0-9]{2} [A-Z][a-z]{2} [0-9]{4} [0-9:]{8})",
        r"\b([0-9]{2}/[A-Z][a-z]{2}/[0-9]{4}:[0-9:]{8})",
        r"\b([0-9]{2}:[0-9]{2}:[0-9]{2}(?:\.[0-9]+)?)\b",
        r"\b((?:[0-9]+[hm])*[0-9]+\.[0-9]+ ?(?:ms|µs|us|s)|[0-9]+(?:ms|µs|ns))\b",
        r"\b([0-9]+Ki)\b",
        r"\b(3[0-2][0-9]{3})/(?:TCP|UDP|SCTP)",
        r#"[nN]odePort"?: ?([0-9]+)"#,
    ])
});

/// Ages in a row without a header.
static AGES: Rules = LazyLock::new(|| compile_rules(&[r"(?:^| )(DURATION)(?: |$)"]));

/// What `describe` has counted or timed.
static DESCRIBED: Rules = LazyLock::new(|| {
    compile_rules(&[
        r"^ *Restart Count:  ([1-9][0-9]*)",
        r"^Duration:  (DURATION)",
        r"^ *(?:Normal|Warning)  \S+  (DURATION)  ",
    ])
});

/// The words that the user has written.
pub(super) struct OldMasks {
    words: BTreeSet<String>,
}

impl OldMasks {
    pub fn of(run: &Run, options: &Options) -> Self {
        let inputs = run.outline.inputs.iter().filter_map(|path| read_input(run, path));
        let mut words = BTreeSet::new();
        for text in inputs.chain([of_run::join_sources(run, options)]) {
            words.extend(list_words(&text).map(str::to_owned));
        }
        OldMasks { words }
    }

    /// The last line that version 3 has stored of a named value.
    pub fn digest_value(&self, lines: impl Iterator<Item = String>) -> Option<String> {
        output::limited(lines.map(|line| self.mask(&line)).collect()).pop()
    }

    /// The last line that version 3 has stored of the output of `command`.
    pub fn digest_output(&self, command: &str, printed: &str) -> Option<String> {
        let meaning = read_meaning(command);
        let verb = meaning.verb.as_str();
        let is_table = meaning.prints_table();
        let may_lack_header = command.contains('|') || command.contains("--no-headers") || meaning.follows;
        let mask_cell = |cell: &str| {
            let mut cell = self.mask(cell);
            if command_line::prints_counters(command) {
                cell = apply(&COUNTERS, &cell, &|_| false);
            }
            if is_table && may_lack_header { apply(&AGES, &cell, &|_| false) } else { cell }
        };

        let mut reader = Reader::new(verb == "top", &mask_cell);
        let lines = output::select(&meaning, printed, "…  …", &mut |line| {
            let line = reader.masked(line);
            if verb == "describe" { apply(&DESCRIBED, &line, &|_| false) } else { line }
        });
        output::reduce(&meaning, lines).pop()
    }

    fn mask(&self, text: &str) -> String {
        let is_written = |value: &str| list_words(value).all(|word| self.words.contains(word));
        let is_fixed = |value: &str| value.starts_with("127.") || value == "0.0.0.0" || is_written(value);
        let text = apply(&PLACES, text, &|_| false);
        let text = apply(&MEASURES, &text, &is_written);
        apply(&IDENTITIES, &text, &is_fixed).replace("-…-…", "-…")
    }
}

fn compile_rules(patterns: &[&str]) -> Vec<Regex> {
    let duration = r"(?:[0-9]+(?:\.[0-9]+)?(?:ms|µs|us|ns|[smhdy]))+";
    patterns.iter().map(|pattern| compile(&pattern.replace("DURATION", duration))).collect()
}

fn apply(rules: &[Regex], text: &str, keeps: &dyn Fn(&str) -> bool) -> String {
    let mask = |found: &Captures<'_>| {
        let (whole, value) = found.get(0).zip(found.get(1)).expect("each pattern has a group");
        let mut masked = whole.as_str().to_owned();
        if !keeps(value.as_str()) {
            masked.replace_range(value.start() - whole.start()..value.end() - whole.start(), "…");
        }
        masked
    };
    rules.iter().fold(text.to_owned(), |text, rule| rule.replace_all(&text, mask).into_owned())
}

/// The words of a text, with and without their dots: `10.0.0.1` is one, and so is `https` in `web-https.yaml`.
fn list_words(text: &str) -> impl Iterator<Item = &str> {
    let dotted = text.split(|c: char| !c.is_alphanumeric() && c != '.').map(|word| word.trim_matches('.'));
    dotted.flat_map(|word| word.split('.').chain([word])).filter(|word| !word.is_empty())
}

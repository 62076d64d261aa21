//! No package gets more `Result<_, String>` or `unwrap_or_default()` than `counts.txt` allows it.
//!
//! The first turns an error into a text that callers can only search. The second can hide an error or a missing value.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::{assert_none, sources};

const TABLE: &str = "tests/integration/tidy/counts.txt";
const HEADER: &str = "\
# The most that each package may have outside of its tests. A package without a row may have none.
# tests/update.sh lowers these numbers; see CONTRIBUTING.md.
";

/// What is counted, and what to write instead.
const PATTERNS: [(&str, &str); 2] = [
    ("Result<_, String>", "return an error type, a `Diagnostic` or a `CommandError`"),
    ("unwrap_or_default()", "handle the missing value, or pass the error on"),
];

/// By the folder of a package, a number for each of `PATTERNS`.
type Counts = BTreeMap<String, [usize; 2]>;

#[test]
#[expect(clippy::disallowed_methods, reason = "the table is what is tested")]
fn counts_only_fall() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(TABLE);
    let counts = count_packages();
    let mut limits = parse_table(&std::fs::read_to_string(&path).unwrap());

    if let Some(update) = std::env::var_os("WAVETANK_UPDATE") {
        limits = if update == "moved" { counts.clone() } else { lower_limits(&limits, &counts) };
        std::fs::write(&path, print_table(&limits)).unwrap();
    }
    assert_none(&compare(&limits, &counts));
}

fn count_packages() -> Counts {
    let mut counts = Counts::new();
    let is_product = |package: &str| package != "tests" && !package.starts_with("tests/");
    for source in sources().iter().filter(|source| source.module_file().is_some() && is_product(source.package())) {
        let [texts, defaults] = count_patterns(&source.code());
        let sums = counts.entry(source.package().to_owned()).or_default();
        sums[0] += texts;
        sums[1] += defaults;
    }
    counts
}

fn count_patterns(code: &str) -> [usize; 2] {
    let arguments = code.match_indices("Result<").map(|(at, name)| &code[at + name.len()..]);
    let texts = arguments.filter(|arguments| error_type(arguments) == Some("String"));
    [texts.count(), code.matches("unwrap_or_default").count()]
}

/// The second type in the code after `Result<`: `String` for `Vec<(u8, u8)>, String> {`.
fn error_type(arguments: &str) -> Option<&str> {
    let mut depth = 0;
    let mut start = None;
    for (at, sign) in arguments.char_indices() {
        match sign {
            '>' if arguments[..at].ends_with('-') => {}
            '>' | ',' if depth == 0 && start.is_some() => return Some(arguments[start?..at].trim()),
            '>' if depth == 0 => return None,
            ',' if depth == 0 => start = Some(at + 1),
            '<' | '(' | '[' => depth += 1,
            '>' | ')' | ']' => depth -= 1,
            _ => {}
        }
    }
    None
}

/// A count below its limit is a finding too: otherwise a later change could use the gap.
fn compare(limits: &Counts, counts: &Counts) -> Vec<String> {
    let mut found = Vec::new();
    for package in BTreeSet::from_iter(limits.keys().chain(counts.keys())) {
        for (column, (pattern, instead)) in PATTERNS.iter().enumerate() {
            let [limit, count] = [limits, counts].map(|table| table.get(package).map_or(0, |row| row[column]));
            let finding = format!("{package} has {count} `{pattern}`, and {TABLE} allows {limit}");
            if count > limit {
                found.push(format!("{finding}; {instead}"));
            } else if count < limit {
                found.push(format!("{finding}; lower the number with tests/update.sh"));
            }
        }
    }
    found
}

fn lower_limits(limits: &Counts, counts: &Counts) -> Counts {
    let lowered = limits.iter().filter_map(|(package, limit)| {
        let count = counts.get(package)?;
        Some((package.clone(), [limit[0].min(count[0]), limit[1].min(count[1])]))
    });
    lowered.collect()
}

fn parse_table(text: &str) -> Counts {
    let row = |line: &str| match Vec::from_iter(line.split_whitespace())[..] {
        [package, texts, defaults] => (package.to_owned(), [texts, defaults].map(|number| number.parse().expect(line))),
        _ => panic!("{TABLE}: `{line}` is not a folder and two numbers"),
    };
    text.lines().filter(|line| !line.starts_with('#')).map(row).collect()
}

fn print_table(limits: &Counts) -> String {
    let mut text = format!("{HEADER}{:36}{:>18}{:>21}\n", "# package", PATTERNS[0].0, PATTERNS[1].0);
    for (package, [texts, defaults]) in limits.iter().filter(|(_, row)| **row != [0, 0]) {
        text += &format!("{package:36}{texts:>18}{defaults:>21}\n");
    }
    text
}

#[test]
fn only_a_text_as_the_error_counts() {
    let counted = [
        "fn a() -> Result<(), String> {",
        "Result<BTreeMap<u8, (u8, u8)>, String>",
        "Result<Box<dyn Fn(u8) -> u8>, String>",
        "Result<\n    [u8; 2],\n    String,\n>",
        "io::Result<Result<String, String>>",
    ];
    assert_eq!(counted.map(count_patterns), [[1, 0]; 5]);

    let others = ["Result<String, Error>", "io::Result<(u8, String)>", "Result<(), Vec<String>>", "Result<String>"];
    assert_eq!(others.map(count_patterns), [[0, 0]; 4]);
    assert_eq!(count_patterns("a.unwrap_or_default().map(Option::unwrap_or_default)"), [0, 2]);
}

#[test]
fn an_update_follows_a_fall_but_not_a_rise() {
    let limits = parse_table("a 2 5\ngone 1 1");
    let counts = parse_table("a 3 4\nnew 0 1");
    assert_eq!(compare(&limits, &counts).len(), 5);

    let lowered = lower_limits(&limits, &counts);
    assert_eq!(parse_table(&print_table(&lowered)), parse_table("a 2 4"));
    let found = compare(&lowered, &counts);
    assert!(
        matches!(&found[..], [rise, new] if rise.starts_with("a has 3 `Result") && new.contains("allows 0")),
        "{found:?}"
    );
}

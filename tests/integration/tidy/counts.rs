//! No package gets more `Result<_, String>` than `counts.txt` allows it.
//!
//! It turns an error into a text that callers can only search.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::{assert_none, sources};

const TABLE: &str = "tests/integration/tidy/counts.txt";
const HEADER: &str = "\
# The most `Result<_, String>` that each package may have outside of its tests. A package without a row may have none.
# tests/update.sh lowers these numbers; see CONTRIBUTING.md.
";

/// By the folder of a package.
type Counts = BTreeMap<String, usize>;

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
        *counts.entry(source.package().to_owned()).or_default() += count_text_errors(&source.code());
    }
    counts
}

fn count_text_errors(code: &str) -> usize {
    let arguments = code.match_indices("Result<").map(|(at, name)| &code[at + name.len()..]);
    arguments.filter(|arguments| error_type(arguments) == Some("String")).count()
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
        let [limit, count] = [limits, counts].map(|table| table.get(package).copied().unwrap_or_default());
        let finding = format!("{package} has {count} `Result<_, String>`, and {TABLE} allows {limit}");
        if count > limit {
            found.push(format!("{finding}; return an error type, a `Diagnostic` or a `CommandError`"));
        } else if count < limit {
            found.push(format!("{finding}; lower the number with tests/update.sh"));
        }
    }
    found
}

fn lower_limits(limits: &Counts, counts: &Counts) -> Counts {
    let lowered = limits.iter().filter_map(|(package, limit)| {
        let count = counts.get(package)?;
        Some((package.clone(), *limit.min(count)))
    });
    lowered.collect()
}

fn parse_table(text: &str) -> Counts {
    let row = |line: &str| match Vec::from_iter(line.split_whitespace())[..] {
        [package, limit] => (package.to_owned(), limit.parse().expect(line)),
        _ => panic!("{TABLE}: `{line}` is not a folder and a number"),
    };
    text.lines().filter(|line| !line.starts_with('#')).map(row).collect()
}

fn print_table(limits: &Counts) -> String {
    let mut text = HEADER.to_owned();
    for (package, limit) in limits.iter().filter(|(_, limit)| **limit > 0) {
        text += &format!("{package:36}{limit:>4}\n");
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
    assert_eq!(counted.map(count_text_errors), [1; 5]);

    let others = ["Result<String, Error>", "io::Result<(u8, String)>", "Result<(), Vec<String>>", "Result<String>"];
    assert_eq!(others.map(count_text_errors), [0; 4]);
}

#[test]
fn an_update_follows_a_fall_but_not_a_rise() {
    let limits = parse_table("a 2\nb 5\ngone 1");
    let counts = parse_table("a 3\nb 4\nnew 1");
    assert_eq!(compare(&limits, &counts).len(), 4);

    let lowered = lower_limits(&limits, &counts);
    assert_eq!(parse_table(&print_table(&lowered)), parse_table("a 2\nb 4"));
    let found = compare(&lowered, &counts);
    assert!(
        matches!(&found[..], [rise, new] if rise.starts_with("a has 3 `Result") && new.contains("allows 0")),
        "{found:?}"
    );
}

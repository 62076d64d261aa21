//! Wording and width of comments, names of test files, length of files.

use super::{assert_none, contains_word, sources};

/// Files that a program writes.
const GENERATED: &[&str] = &["scenarios/clients/etcd-api/src/messages.rs"];

/// Words that hide what a component does, with plainer ones. Quoted words and code in backticks are exempt.
const BANNED: &[(&str, &str)] = &[
    ("anybody", "the component or client that is meant"),
    ("everybody", "all members, clients, …"),
    ("hears", "receives, gets"),
    ("luck", "random stream, random numbers"),
    ("nobody", "no client, no component, nothing"),
    ("somebody", "the component or client that is meant"),
    ("told", "sent, reported, notified"),
    ("whoever", "the component or client that is meant"),
];

const MAX_WIDTH: usize = 120;
const MAX_LINES: usize = 700;

#[test]
fn sources_follow_the_house_rules() {
    let mut found = Vec::new();
    for source in sources().iter().filter(|source| !GENERATED.contains(&source.name.as_str())) {
        check_source(&source.name, &source.text, &mut found);
    }
    assert_none(&found);
}

fn check_source(name: &str, text: &str, found: &mut Vec<String>) {
    let mut test_only = false;
    for (number, line) in (1..).zip(text.lines()) {
        let code = line.trim_start();
        let comment = comment(line);
        for (word, plain) in BANNED.iter().filter(|(word, _)| contains_word(&comment.to_lowercase(), word)) {
            found.push(format!("{name}:{number}: \"{word}\" in a comment; write: {plain}"));
        }
        let width = line.chars().count();
        if code.starts_with("//") && width > MAX_WIDTH {
            found.push(format!("{name}:{number}: a comment of {width} columns; wrap it at {MAX_WIDTH}"));
        }
        let module = code.strip_prefix("mod ").and_then(|rest| rest.strip_suffix(';'));
        if let Some(module) = module.filter(|module| test_only && !module.contains("test")) {
            found.push(format!("{name}:{number}: tests in {module}.rs; name the file {module}_tests.rs"));
        }
        test_only = code == "#[cfg(test)]" || test_only && code.starts_with("#[");
    }
    let lines = text.lines().count();
    if lines > MAX_LINES {
        found.push(format!("{name}:{lines}: more than {MAX_LINES} lines; split the file by subject"));
    }
}

/// The comment in a line, without quoted text and code in backticks.
fn comment(line: &str) -> String {
    let outside_text = |at: &usize| line[..*at].matches('"').count().is_multiple_of(2);
    let start = line.match_indices("//").map(|(at, _)| at).find(outside_text);
    let comment = start.map_or("", |at| &line[at..]);
    comment.split(['`', '"']).step_by(2).collect::<Vec<_>>().join(" ")
}

//! Whole answers of `check` and `what-if` for the inputs in `answers.yaml`. Read a changed snapshot for contradictions.

use std::collections::BTreeMap;

use rayon::prelude::*;
use regex::Regex;
use serde_json::Value;

use super::commit_all;
use super::links::edit_files;
use crate::folder::Folder;

const GATE: &str = "check --base main --not-judged warn --only drain";
/// The comment on an ordinary commit, with its empty lines.
const MAX_LINES: usize = 14;

fn check_group(group: &str) {
    let table = api::yaml_document(include_str!("answers.yaml")).unwrap();
    let rows = table[group].as_array().unwrap().par_iter();
    let answers = Vec::from_par_iter(rows.map(|row| ask(group, &table["files"], row))).join("\n");
    let commit = Regex::new(r"main \([0-9a-f]{7}\)").unwrap();
    insta::assert_snapshot!(group, commit.replace_all(&answers, "main"));
}

fn ask(group: &str, original: &Value, row: &Value) -> String {
    let folder = Folder::outside_of_repositories();
    let mut files = BTreeMap::new();
    edit_files(&folder, &mut files, original);
    edit_files(&folder, &mut files, &row["before"]);
    commit_all(&folder);
    edit_files(&folder, &mut files, &row["after"]);

    let line = row["ask"].as_str().unwrap_or(GATE);
    let mut words = Vec::from_iter(line.split(' ').chain(["--seed", "1", "--fail-on", "degraded"]));
    if let Some(command) = row["render"].as_str() {
        words.extend(["--render", command]);
    }
    let outcome = folder.run_words(&words);
    let name = row["name"].as_str().unwrap();
    let code = outcome.code.unwrap();
    let answer = format!("=== {name}: exit code {code}\n$ wavetank {line}\n{}{}", outcome.stderr, outcome.stdout);
    if words[0] != "check" {
        return answer;
    }

    let comment = folder.read("out/check/check.md");
    assert!(!comment.lines().next().unwrap().contains(". "), "a headline is one sentence: {comment}");
    assert!(group != "ordinary" || code == 0 && comment.lines().count() <= MAX_LINES, "{name}: {comment}");
    format!("{answer}--- check.md\n{comment}")
}

#[test]
fn an_ordinary_commit_gets_a_short_comment() {
    check_group("ordinary");
}

#[test]
fn a_harmful_commit_gets_each_cause_once() {
    check_group("harmful");
}

#[test]
fn answers_without_a_base() {
    check_group("questions");
}

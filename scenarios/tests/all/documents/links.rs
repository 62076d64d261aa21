//! Relative links lead to files that exist, and their anchors to headings.

use super::{markdown, pages, read, root};
use regex::Regex;
use std::collections::BTreeSet;

#[test]
fn links_and_anchors_resolve() {
    let code = Regex::new("`[^`]*`").expect("a valid pattern");
    let link = Regex::new(r"\]\(([^)\s]+)[^)]*\)|^\[[^\]]+\]: +(\S+)").expect("a valid pattern");
    let mut broken = Vec::new();
    for page in pages() {
        let path = root().join(&page);
        for (number, line) in markdown::parse(&read(&path)).prose {
            for (_, [target]) in link.captures_iter(&code.replace_all(line, "")).map(|found| found.extract()) {
                if target.contains("://") || target.starts_with("mailto:") {
                    continue;
                }
                let (file, anchor) = target.split_once('#').unwrap_or((target, ""));
                let file = if file.is_empty() { path.clone() } else { path.with_file_name(file) };
                let has_headings = file.extension().is_some_and(|extension| extension == "md");
                if !file.exists() {
                    broken.push(format!("{}:{number}: {target}: no such file", page.display()));
                } else if has_headings && !anchor.is_empty() && !anchors(&read(&file)).contains(anchor) {
                    broken.push(format!("{}:{number}: {target}: no such heading", page.display()));
                }
            }
        }
    }
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
}

/// The anchors that GitHub gives to the headings of a page.
fn anchors(page: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    for (_, line) in markdown::parse(page).prose.into_iter().filter(|(_, line)| line.starts_with('#')) {
        let mut name = line.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        name.retain(|c| c.is_alphanumeric() || c == '-' || c == '_');
        let mut candidates = std::iter::once(name.clone()).chain((1..).map(|n| format!("{name}-{n}")));
        anchors.extend(candidates.find(|candidate| !anchors.contains(candidate)));
    }
    anchors
}

#[test]
fn anchors_drop_punctuation_and_number_repetitions() {
    let found = anchors("# Why `run_for`?\n## Files\n```sh\n# comment\n```\n## Files\n");
    assert_eq!(Vec::from_iter(found), ["files", "files-1", "why-run_for"]);
}

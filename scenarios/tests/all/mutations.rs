//! The mutation test: what the tests of `new --tests-for` make of changes to the manifests in `applications/`.

use std::fs;
use std::path::{Path, PathBuf};

use rayon::prelude::*;
use regex::Regex;
use serde::Deserialize;

use crate::folder::{Folder, Outcome};

/// An application's `changes.yaml`.
#[derive(Deserialize)]
struct Changes {
    regressions: Vec<Change>,
    harmless: Vec<Change>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Change {
    name: String,
    /// The manifest that one of the next three edits.
    file: Option<String>,
    /// A text that occurs once, and its replacement.
    replace: Option<(String, String)>,
    /// One more document.
    append: Option<String>,
    /// Whether the documents are put in reverse order.
    reverse: bool,
    /// For `wavetank test`.
    flags: String,
    /// Patterns that the explanation of the first failed test must all match, in any case.
    cause: Vec<String>,
}

#[test]
#[ignore = "slow"]
fn generated_tests_catch_regressions_and_pass_harmless_changes() {
    let mut regressions = Vec::new();
    let mut harmless = Vec::new();
    for name in ["shop", "ledger", "telemetry"] {
        let (folder, changes) = with_snapshots(name);
        let tried = |change: Change| (name, change.try_on(&folder), change);
        regressions.par_extend(changes.regressions.into_par_iter().map(tried));
        harmless.par_extend(changes.harmless.into_par_iter().map(tried));
    }

    let caught = count("regressions caught", &regressions, |outcome, _| has_failed(outcome));
    let explained = count("causes named", &regressions, |outcome, change| change.is_explained_by(outcome));
    let passed = count("harmless changes passed", &harmless, |outcome, _| outcome.code == Some(0));

    assert!(regressions.len() >= 40 && harmless.len() >= 30);
    assert!(caught * 10 >= regressions.len() * 9, "too few regressions are caught");
    assert!(explained * 10 >= regressions.len() * 8, "too few causes are named");
    assert_eq!(passed, harmless.len(), "a harmless change fails");
}

#[test]
fn the_first_regression_is_explained_and_the_first_harmless_change_passes() {
    let (folder, changes) = with_snapshots("shop");

    let outcome = changes.regressions[0].try_on(&folder).ends(1);
    assert!(changes.regressions[0].is_explained_by(&outcome), "{}", outcome.stdout);
    changes.harmless[0].try_on(&folder).ends(0);
}

impl Change {
    /// Runs the tests in a changed copy of the folder.
    fn try_on(&self, original: &Folder) -> Outcome {
        let folder = copy_of(&original.0);
        if let Some(file) = &self.file {
            folder.write(file, &self.edited(&folder.read(file)));
        }
        folder.run(&format!("test tests --fail-fast --jobs 1 {}", self.flags))
    }

    fn edited(&self, manifest: &str) -> String {
        if let Some((old, new)) = &self.replace {
            assert_eq!(manifest.matches(old.as_str()).count(), 1, "{}", self.name);
            return manifest.replace(old.as_str(), new);
        }

        let mut documents: Vec<&str> = manifest.split("---\n").chain(self.append.as_deref()).collect();
        if self.reverse {
            documents.reverse();
        }
        documents.join("---\n")
    }

    fn is_explained_by(&self, outcome: &Outcome) -> bool {
        assert!(!self.cause.is_empty(), "{}", self.name);
        let explanation = explanation(outcome);
        self.cause.iter().all(|pattern| Regex::new(&format!("(?i){pattern}")).unwrap().is_match(&explanation))
    }
}

/// A script error, such as requests to a port that is gone, fails a test too. A crash does not count.
fn has_failed(outcome: &Outcome) -> bool {
    matches!(outcome.code, Some(1 | 2)) && !explanation(outcome).is_empty()
}

/// The first paragraph below the first failed test. The diff that follows has many words by chance.
fn explanation(outcome: &Outcome) -> String {
    let below = outcome.stdout.lines().skip_while(|line| !line.starts_with("FAIL") && !line.starts_with("ERR")).skip(1);
    Vec::from_iter(below.take_while(|line| !line.trim().is_empty())).join("\n")
}

/// Prints how many changes have the right outcome, and the others.
fn count(title: &str, tried: &[(&str, Outcome, Change)], is_right: fn(&Outcome, &Change) -> bool) -> usize {
    let (right, wrong): (Vec<_>, Vec<_>) = tried.iter().partition(|(_, outcome, change)| is_right(outcome, change));
    println!("{title}: {} of {}", right.len(), tried.len());
    for (application, outcome, change) in wrong {
        println!("  not {application}: {}\n{}{}", change.name, explanation(outcome), outcome.stderr);
    }
    right.len()
}

fn with_snapshots(application: &str) -> (Folder, Changes) {
    let folder = copy_of(&Path::new("tests/applications").join(application));
    folder.run("new --tests-for deploy/").ends(0).says("The application comes up");
    folder.run("test tests --update").ends(0);

    let changes = serde_json::from_value(api::yaml_document(&folder.read("changes.yaml")).unwrap()).unwrap();
    (folder, changes)
}

fn copy_of(original: &Path) -> Folder {
    let copy = Folder::outside_of_repositories();
    let mut open = vec![PathBuf::new()];
    while let Some(path) = open.pop() {
        if let Ok(entries) = fs::read_dir(original.join(&path)) {
            fs::create_dir_all(copy.0.join(&path)).unwrap();
            open.extend(entries.map(|entry| path.join(entry.unwrap().file_name())));
        } else {
            fs::copy(original.join(&path), copy.0.join(&path)).unwrap();
        }
    }
    copy
}

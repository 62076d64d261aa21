//! Tells the lessons of a folder from its other documents, and from the files that are only a part of a lesson.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use artifacts::files;
use diagnostics::PathText;
use page::{Command, Page};
use script::Script;
use script::page::{Form, is_marked};
use simulation::commands::{Effect, describe_all};

use crate::cli::page::has_nothing_to_run;
use crate::cli::write_stderr;

/// What a file of a folder is.
enum Document {
    /// A script, or a lesson with the other files that it consists of.
    Test { parts: Vec<PathBuf> },
    /// It has no command.
    Prose,
    /// It may be a lesson, and this is why it is not tested.
    Untested(String),
}

/// Keeps the scripts and lessons among the files, and names each other file that may have commands. A chapter is a
/// lesson whatever it contains.
pub(super) fn select(paths: Vec<PathBuf>, chapters: &[PathBuf]) -> Vec<PathBuf> {
    let chapters = BTreeSet::from_iter(chapters.iter().map(|path| resolve(path)));
    let documents = Vec::from_iter(paths.iter().map(|path| read_document(path)));
    let mut parts: BTreeSet<&PathBuf> = BTreeSet::new();
    for document in &documents {
        if let Document::Test { parts: own } = document {
            parts.extend(own);
        }
    }

    let mut tests = Vec::new();
    for (path, document) in paths.into_iter().zip(&documents) {
        match document {
            _ if parts.contains(&resolve(&path)) => {}
            Document::Test { .. } => tests.push(path),
            Document::Untested(why) if !chapters.contains(&resolve(&path)) => {
                write_stderr(&format!("note: {} is not tested: {why}", path.to_text()));
            }
            Document::Untested(_) | Document::Prose => {}
        }
    }
    tests
}

fn read_document(path: &Path) -> Document {
    let alone = Document::Test { parts: Vec::new() };
    let Some(form) = Form::of(&path.to_string_lossy()) else { return alone };
    let is_declared = form == Form::Scenario || files::read(path).is_ok_and(|text| is_marked(&text));
    let script = match Script::read(path) {
        Ok(script) => script,
        // Its test reports the error.
        Err(_) if is_declared => return alone,
        Err(why) => return Document::Untested(why),
    };
    // Only a directive can be wrong, so the file is meant for wavetank.
    let Ok(page) = Page::parse(&script.text) else { return alone };

    let has_directive = page.steps.iter().any(|step| matches!(step, page::Step::Directive { .. }));
    if is_declared || has_directive || page.commands().any(is_worth_testing) {
        let own = resolve(path);
        let files = page.origins.list_files().map(|file| resolve(&script.folder.join(file)));
        Document::Test { parts: files.filter(|file| *file != own).collect() }
    } else if has_nothing_to_run(&script.text) {
        Document::Prose
    } else {
        Document::Untested("it shows no output, and has no command for a cluster; name the file to test it".to_owned())
    }
}

/// A README that says how to build a project or to run its tests has commands too, but none of these.
fn is_worth_testing(command: &Command) -> bool {
    let calls = describe_all(&command.text);
    // With a placeholder, the shell may be unable to read the line.
    let is_for_cluster = calls.iter().any(|call| call.effect != Effect::Unknown) || command.text.contains("kubectl ");
    is_for_cluster || command.shown.is_some() && calls.iter().all(|call| call.program != "wavetank")
}

fn resolve(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

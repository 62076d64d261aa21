//! Corrections of a lesson's text that a trial run has confirmed, as a patch for `git apply`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use artifacts::lesson::{Command, Ending};
use diagnostics::PathText;
use inputs::files::{MAX_FILE, UserFiles};
use similar::TextDiff;

use crate::attempt::{Attempt, Correction};
use crate::findings::has_failed;

/// The name of the patch among the files of a site.
pub const FILE: &str = "corrections.patch";

/// The corrections after which their commands succeed. `run` runs the lesson with other files.
pub fn try_corrections(files: &UserFiles, first: &Attempt, run: impl Fn(&UserFiles) -> Attempt) -> Vec<Correction> {
    let mut kept = first.corrections.clone();
    // The rest is tried again without those that did not help, because the patch has only the rest.
    while !kept.is_empty() {
        let texts = apply(files, &kept).into_iter().map(|(path, (_, corrected))| (path, corrected));
        let trial = run(&files.with_texts(texts.collect()));
        let count = kept.len();

        let has_run = |it: &&Command| !matches!(it.ending, Ending::LeftOut(_));
        let works = |number| trial.lesson.commands().nth(number).filter(has_run).is_some_and(|it| !has_failed(it));
        kept.retain(|correction| trial.lesson.error.is_none() && works(correction.command));
        if kept.len() == count {
            break;
        }
    }
    kept
}

/// The unified diff, with paths from `root`; empty if no file in `root` changes.
pub fn write_patch(files: &UserFiles, corrections: &[Correction], root: &Path) -> String {
    let mut patch = String::new();
    for (path, (written, corrected)) in apply(files, corrections) {
        let Ok(name) = path.strip_prefix(root) else { continue };
        // git ends a name that has spaces with a tab.
        let name = name.to_text();
        let end = if name.contains(' ') { "\t" } else { "" };
        let diff = TextDiff::from_lines(&written, &corrected);
        patch += &diff.unified_diff().header(&format!("a/{name}{end}"), &format!("b/{name}{end}")).to_string();
    }
    patch
}

/// The text of each file before and after. The bytes stay as they are, so a file in UTF-16 is not corrected.
fn apply(files: &UserFiles, corrections: &[Correction]) -> BTreeMap<PathBuf, (String, String)> {
    let mut texts: BTreeMap<PathBuf, (String, String)> = BTreeMap::new();
    for correction in corrections {
        let path = files.resolved(&correction.file);
        if !texts.contains_key(&path) {
            let read = files.bytes(&path, MAX_FILE).ok().and_then(|bytes| String::from_utf8(bytes).ok());
            texts.extend(read.map(|text| (path.clone(), (text.clone(), text))));
        }
        let Some((_, text)) = texts.get_mut(&path) else { continue };

        let find_end = |line: usize| text.split_inclusive('\n').take(line).map(str::len).sum::<usize>();
        let start = find_end(correction.lines.start() - 1);
        let end = find_end(*correction.lines.end());
        let corrected = text[start..end].replacen(&correction.written, &correction.corrected, 1);
        text.replace_range(start..end, &corrected);
    }
    texts
}

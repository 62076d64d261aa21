//! The texts of the files that a change edits, so that a finding can point to a line that the change has touched.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use super::accounting::ChangedFile;
use super::environments::Compared;
use super::plain::small_text;
use super::relevance::is_irrelevant;
use super::tree::{Tree, relative};
use crate::files::outputs;

/// Each pair has the file before and after the change.
pub struct EditedFile {
    /// From the working directory.
    pub paths: [PathBuf; 2],
    /// Empty if that side lacks the file.
    pub texts: [String; 2],
}

/// The texts may have the values of Secrets.
impl fmt::Debug for EditedFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.paths.fmt(f)
    }
}

/// Gives each environment the changed files from which it is rendered. If none is known to be, it gets all of them.
pub(super) fn add_edited_files(changed: &[ChangedFile], [old, new]: [&Tree; 2], environments: &mut [Compared]) {
    let names = Vec::from_iter(changed.iter().map(|[_, path]| relative(&new.root, path)));
    // To read the report of an earlier run would make it an input, which this run may not overwrite.
    let reports = outputs::listed(&new.files.folder(&new.root), names.iter().map(PathBuf::as_path));

    let mut files = vec![None; changed.len()];
    for Compared { before, after, .. } in environments {
        let is_read =
            |[earlier, now]: &ChangedFile| before.usage.read.contains(earlier) || after.usage.read.contains(now);
        let is_known = changed.iter().any(is_read);
        let mut own = Vec::new();
        for ((paths, name), file) in changed.iter().zip(&names).zip(&mut files) {
            if is_read(paths) || !is_known && !is_irrelevant(name) && !reports.contains(name) {
                own.push(Arc::clone(file.get_or_insert_with(|| Arc::new(read_both(paths, [old, new])))));
            }
        }
        after.edited_files = own;
    }
}

fn read_both(paths: &ChangedFile, trees: [&Tree; 2]) -> EditedFile {
    EditedFile {
        paths: [0, 1].map(|side| trees[side].shown(&paths[side])),
        texts: [0, 1].map(|side| small_text(trees[side], &paths[side]).unwrap_or_default()),
    }
}

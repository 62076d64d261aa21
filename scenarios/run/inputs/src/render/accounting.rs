//! Accounts for every changed file: a renderer has read it, it is plainly irrelevant, or it is listed as not rendered.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use diagnostics::PathText;

use super::environments::Compared;
use super::error::RenderError;
use super::layers::kustomization_in;
use super::plain::{has_values, is_dump, manifests, small_text};
use super::relevance::{has_ending, is_document, is_irrelevant};
use super::rendered::Unrendered;
use super::tree::{Tree, digest, parent, relative};
use crate::files::{PROJECT_FILE, Role, outputs};

/// The files from which one side of a change was rendered.
#[derive(Clone, Debug, Default)]
pub(super) struct Usage {
    pub read: BTreeSet<PathBuf>,
    /// The templates of charts that have printed an object.
    pub printing: BTreeSet<PathBuf>,
    /// The templates that have printed none, for some values at least.
    pub silent: BTreeSet<PathBuf>,
}

/// A file that differs, by its paths before and after the change. One of the two may not exist.
pub(super) type ChangedFile = [PathBuf; 2];

/// One side of a change.
pub(super) struct Side<'a> {
    pub tree: &'a Tree,
    pub usage: &'a Usage,
}

impl Usage {
    pub fn append(&mut self, other: Usage) {
        self.read.extend(other.read);
        self.printing.extend(other.printing);
        self.silent.extend(other.silent);
    }
}

/// Whether a changed file is a template that prints nothing on either side.
pub(super) fn is_silent(file: &ChangedFile, usages: [&Usage; 2]) -> bool {
    let sides = || file.iter().zip(usages);
    sides().any(|(path, it)| it.silent.contains(path)) && !sides().any(|(path, it)| it.printing.contains(path))
}

/// Adds the changed files that nothing accounts for. Those outside of `scope` may well belong to another cluster, and
/// only get a note.
pub(super) fn add_unread(changed: &[ChangedFile], sides: &[Side<'_>; 2], scope: &[PathBuf], to: &mut Compared) {
    // The log has the path by which a file was read, and git has the file behind a link.
    let read = sides.each_ref().map(|Side { tree, usage }| {
        BTreeSet::from_iter(usage.read.iter().flat_map(|path| [path.clone(), tree.files.resolved(path)]))
    });
    let new = sides[1].tree;
    let names = Vec::from_iter(changed.iter().map(|[_, path]| relative(&new.root, path)));
    let written = outputs::listed(&new.files.folder(&new.root), names.iter().map(PathBuf::as_path));

    let mut outside = Vec::new();
    let mut irrelevant = Vec::new();
    for (file, name) in changed.iter().zip(&names).filter(|(_, name)| !written.contains(*name)) {
        let why = if is_silent(file, sides.each_ref().map(|side| side.usage)) {
            "the template renders nothing with the chart's current values; list other values under [[charts]] in \
             wavetank.toml"
        } else if file.iter().zip(&read).any(|(path, read)| read.contains(path)) {
            continue;
        } else if has_no_effect(file, name, sides) {
            // A script may deploy something, which only the reviewer can tell.
            let is_named = is_irrelevant(name) && !is_document(name) && !name.ends_with(PROJECT_FILE);
            irrelevant.extend(is_named.then(|| new.shown(&file[1]).to_text()));
            continue;
        } else {
            explain_unread(sides.each_ref().map(|side| side.tree), file)
        };

        let shown = new.shown(&file[1]);
        // Flux leaves out the files that this one names, wherever they are.
        if scope.iter().any(|top| file[1].starts_with(top) || top.starts_with(&file[1]))
            || name.ends_with(".sourceignore")
        {
            let what = format!("File {}", shown.to_text());
            let unread =
                Unrendered::new(what.clone(), shown, &RenderError::Unsupported(why.to_owned()), digest([what]));
            to.after.unrendered.push(Unrendered { may_have_pods: false, ..unread });
        } else {
            outside.push(shown.to_text());
        }
    }

    note_files(
        "changed files that are outside of the checked paths, and that nothing in those paths reads",
        outside,
        to,
    );
    note_files("changed files that are assumed to deploy nothing", irrelevant, to);
}

fn note_files(heading: &str, mut files: Vec<String>, to: &mut Compared) {
    const MAX_NAMED: usize = 5;

    let more = files.split_off(MAX_NAMED.min(files.len())).len();
    let more = if more > 0 { format!(" and {more} more") } else { String::new() };
    if !files.is_empty() {
        to.after.note(format!("{heading}: {}{more}", files.join(", ")));
    }
}

fn has_no_effect(file: &ChangedFile, name: &Path, sides: &[Side<'_>; 2]) -> bool {
    let trees = || sides.iter().map(|side| side.tree).zip(file);
    let is_readable = |(tree, path): (&Tree, &PathBuf)| has_ending(path, "yaml yml json") && tree.files.has_file(path);
    let texts = Vec::from_iter(trees().filter(|side| is_readable(*side)).map(|(tree, path)| small_text(tree, path)));
    if is_irrelevant(name) {
        let has_objects = |text: &String| manifests(text, name).is_ok_and(|found| !found.is_empty());
        return !texts.iter().flatten().any(has_objects);
    }

    // The shell creates the empty file of `> report.json` before wavetank starts. A saved cluster is no change either.
    let is_empty = |(tree, path): (&Tree, &PathBuf)| !tree.files.has(path) || tree.files.size(path) == Some(0);
    let is_link_to_used = |(side, path): (&Side<'_>, &PathBuf)| {
        side.tree.files.resolved(path) != *path && side.usage.read.iter().any(|read| read.starts_with(path))
    };
    // A job in CI downloads programs and large dumps into its working directory.
    let [(old, earlier), (new, path)] = [0, 1].map(|side| (sides[side].tree, &file[side]));
    let is_download = !old.files.has(earlier) && new.files.has_file(path) && small_text(new, path).is_none();
    is_download
        || trees().all(is_empty) && trees().any(|(tree, path)| tree.files.has(path))
        || !texts.is_empty() && texts.iter().all(|text| text.as_deref().is_some_and(is_dump))
        || sides.iter().zip(file).any(is_link_to_used)
}

fn explain_unread([old, tree]: [&Tree; 2], [earlier, path]: &ChangedFile) -> &'static str {
    let is_in_kustomization = || kustomization_in(tree, parent(path)).is_some();
    if tree.files.has_folder(path) {
        "it is a submodule, and its old or its new commit is missing from the clone; run `git submodule update \
         --init`, without --depth"
    } else if !tree.files.has(path) && !old.files.has(earlier) {
        "the sparse checkout leaves it out"
    } else if has_values(path) {
        "no chart is rendered with these values; list the file under [[charts]] in wavetank.toml, or give your own \
         render command with --render"
    } else if has_ending(path, "yaml yml") && is_in_kustomization() {
        "none of the kustomizations that wavetank builds lists it"
    } else {
        "no renderer reads it; if it affects the cluster, use [[charts]] in wavetank.toml or --render"
    }
}

/// The files that differ between two folders.
pub(super) fn compare_folders(trees: [&Tree; 2], folders: [&Path; 2]) -> Vec<ChangedFile> {
    let list = |(tree, folder): (&Tree, &Path)| {
        Vec::from_iter(tree.below(folder, &|_| true).into_iter().flatten().map(|file| relative(folder, &file)))
    };
    let names = BTreeSet::from_iter(trees.into_iter().zip(folders).flat_map(list));
    let read = |tree: &Tree, path: &Path| tree.peek(path, Role::Argument).ok();
    let pairs = names.iter().map(|name| folders.map(|folder| folder.join(name)));
    pairs.filter(|[old, new]| read(trees[0], old) != read(trees[1], new)).collect()
}

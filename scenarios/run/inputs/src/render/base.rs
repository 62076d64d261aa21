//! Renders manifests before and after a change.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::discovery::{Candidate, Discovery, Reading, into_units};
use super::environments::{self, Compared};
use super::error::RenderError;
use super::options::Options;
use super::tree::{Digest, Tree, digest, relative};
use crate::files::{MISSING, Role, UserFiles};

/// With more charts that nothing installs, a repository is a collection of them, and only changed ones are rendered.
const FEW_CHARTS: usize = 8;

/// Where the manifests are as they were before a change.
pub enum Base<'a> {
    Paths(&'a [PathBuf]),
    /// At the same paths of other files. `unversioned` is what both have from the working tree.
    Revision {
        files: &'a UserFiles,
        unversioned: &'a BTreeSet<PathBuf>,
    },
}

/// The environments that the change touches; at least one.
pub fn compare(
    files: &UserFiles,
    paths: &[PathBuf],
    base: &Base<'_>,
    options: &Options,
) -> Result<Vec<Compared>, RenderError> {
    let mut new = Tree::named(files, paths);
    let absolute: Vec<PathBuf> = paths.iter().map(|path| new.absolute(path)).collect();
    let (mut old, earlier, reading) = match base {
        Base::Paths(earlier) => (Tree::named(files, earlier), earlier.to_vec(), Reading::Manifests),
        Base::Revision { files, unversioned } => {
            new.unversioned.clone_from(unversioned);
            let mut old = Tree::named(files, &absolute);
            old.unversioned.clone_from(unversioned);
            old.open(&new.root);
            let earlier = absolute.iter().map(|path| earlier_path(&old, &new, path)).collect::<Result<_, _>>()?;
            (old, earlier, Reading::Repository)
        }
    };
    old.show_like(&new);
    old.names_chart |= new.names_chart;
    new.names_chart = old.names_chart;

    let moves: Vec<_> =
        absolute.iter().zip(&earlier).map(|(now, before)| (now.clone(), old.absolute(before))).collect();
    let (old_options, mut notes) = earlier_options(&old, &new, options, &moves);
    let is_revision = reading == Reading::Repository;
    let present = |tree: &Tree, paths: &[PathBuf]| {
        Vec::from_iter(paths.iter().filter(|it| !is_revision || tree.files.has(it)).cloned())
    };

    let mut after = Discovery { tree: &mut new, options, reading, is_base: false };
    let mut before = Discovery { tree: &mut old, options: &old_options, reading, is_base: true };
    let mut new_candidates = after.candidates(&present(after.tree, paths))?;
    before.tree.outputs.clone_from(&after.tree.outputs);
    let mut old_candidates = before.candidates(&present(before.tree, &earlier))?;
    // Such a gate would pass every change.
    if is_revision && new_candidates.is_empty() && old_candidates.is_empty() {
        let why = "it has no manifests, neither now nor at the base\nhelp: a hidden folder counts only if you name it";
        return Err(after.tree.error(&absolute[0], why));
    }

    after.remove_unlisted(&mut new_candidates, &old_candidates);
    if new_candidates.iter().filter(|it| it.is_chart()).count() > FEW_CHARTS {
        let known = old_candidates.iter().filter_map(|it| before.chart_digest(it)).collect();
        let unchanged = remove_charts(&mut after, &mut new_candidates, &known);
        remove_charts(&mut before, &mut old_candidates, &unchanged);
    }

    // A change of `values-prod.yaml` is one of the chart, although nothing names that file.
    let mut old_variants = before.variants(&old_candidates);
    let known: BTreeSet<Digest> = old_variants.values().map(|(content, _)| *content).collect();
    for (key, (content, variant)) in after.variants(&new_candidates) {
        let old = old_variants.remove(&key);
        if old.as_ref().map_or(!known.contains(&content), |(earlier, _)| *earlier != content) {
            new_candidates.push(variant);
            old_candidates.extend(old.map(|(_, variant)| variant));
        }
    }

    // The base comes first, because it tells which charts are upgrades.
    let old_candidates = before.render(old_candidates)?;
    after.tree.outputs.append(&mut before.tree.outputs);
    after.tree.installed = options.installed.clone();
    old_candidates.iter().for_each(|candidate| after.tree.installed.add(candidate.rendered()));
    let mut new_candidates = after.render(new_candidates)?;
    notes.extend(after.remove_undelivered(&mut new_candidates, &old_candidates));

    let mut environments = environments::changed(into_units(old_candidates), into_units(new_candidates));
    environments.iter_mut().for_each(|it| it.after.notes.extend(notes.iter().cloned()));
    Ok(environments)
}

/// Removes the charts with these digests, and returns those that it has found.
fn remove_charts(
    side: &mut Discovery<'_>,
    candidates: &mut Vec<Candidate>,
    digests: &BTreeSet<Digest>,
) -> BTreeSet<Digest> {
    let mut removed = BTreeSet::new();
    candidates.retain(|candidate| {
        let found = side.chart_digest(candidate).filter(|digest| digests.contains(digest));
        removed.extend(found);
        found.is_none()
    });
    removed
}

/// Where a file or folder was at the base. For a new one, that is a path without anything.
fn earlier_path(old: &Tree, new: &Tree, path: &Path) -> Result<PathBuf, RenderError> {
    if !path.starts_with(&new.root) || path.ancestors().any(|part| new.unversioned.contains(part)) {
        return Err(new.error(path, "git does not have its history; name its earlier version with --base PATH"));
    }
    let versioned = |tree: &Tree, top: &Path| {
        let mut files = tree.below(top, &|folder| !tree.unversioned.contains(folder)).unwrap_or_default();
        files.retain(|file| !tree.unversioned.contains(file));
        if tree.files.has_file(top) { vec![top.to_owned()] } else { files }
    };
    if !versioned(old, path).is_empty() {
        return Ok(path.to_owned());
    }
    if !new.files.has(path) {
        return Err(new.error(path, format!("{MISSING}, neither now nor at the base")));
    }

    // git finds a move only once it is staged. Here it is the vanished path that shares the most lines.
    let files = versioned(new, path);
    let vanished: Vec<PathBuf> = versioned(old, &new.root).into_iter().filter(|file| !new.files.has(file)).collect();
    let places: BTreeSet<&Path> = vanished.iter().flat_map(|file| file.ancestors()).collect();
    let shared = |place: &Path| -> usize {
        let pairs = files.iter().map(|file| (file, place.join(relative(path, file)).components().collect::<PathBuf>()));
        let moved = pairs.filter(|(_, earlier)| vanished.binary_search(earlier).is_ok());
        moved.map(|(file, earlier)| lines(new, file).intersection(&lines(old, &earlier)).count()).sum()
    };
    let total: usize = files.iter().map(|file| lines(new, file).len()).sum();
    let best = places.into_iter().map(|place| (shared(place), place)).max().filter(|(shared, _)| 2 * shared > total);
    Ok(best.map_or(path, |(_, place)| place).to_owned())
}

fn lines(tree: &Tree, file: &Path) -> BTreeSet<Digest> {
    tree.peek_text(file, Role::Argument).unwrap_or_default().lines().map(|line| digest([line])).collect()
}

/// The options with the files of values as the base has them, and notes about those that it lacks.
fn earlier_options(old: &Tree, new: &Tree, options: &Options, moves: &[(PathBuf, PathBuf)]) -> (Options, Vec<String>) {
    let earlier = |given: &PathBuf| {
        let path = new.absolute(given);
        let moved = moves.iter().find_map(|(now, before)| Some(before.join(path.strip_prefix(now).ok()?)));
        moved.unwrap_or(path)
    };
    let (values, lacking): (Vec<PathBuf>, Vec<PathBuf>) =
        options.values.iter().map(earlier).partition(|it| old.files.has(it));

    let note = |path: &PathBuf| format!("the base is rendered without {}, which it lacks", new.shown(path).display());
    (Options { values, ..options.clone() }, lacking.iter().map(note).collect())
}

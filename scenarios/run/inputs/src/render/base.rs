//! Renders manifests before and after a change.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use diagnostics::PathText;
use import::derive::listed;

use super::accounting::{ChangedFile, Side, add_unread, compare_folders, is_silent};
use super::charts::CHART;
use super::cluster_notes::{UnusedValues, note_merged_destinations, note_unseen_services, note_unused_values};
use super::discovery::{Candidate, Discovery, Reading, Tolerance, into_units};
use super::edited_files::add_edited_files;
use super::environments::{self, Compared};
use super::error::RenderError;
use super::options::Options;
use super::rendered::Unrendered;
use super::tree::{Digest, Tree, digest, parent, relative};
use crate::files::{MISSING, Role, UserFiles};

/// With more charts that nothing installs, a repository is a collection of them, and only changed ones are rendered.
const FEW_CHARTS: usize = 8;

/// Where the manifests are as they were before a change.
pub enum Base<'a> {
    Paths(&'a [PathBuf]),
    Revision(AtRevision<'a>),
}

/// The manifests are at the same paths of other files.
pub struct AtRevision<'a> {
    pub files: &'a UserFiles,
    /// What both sides have from the working tree.
    pub unversioned: &'a BTreeSet<PathBuf>,
    /// The paths that git calls changed.
    pub changed: &'a BTreeSet<PathBuf>,
}

impl AtRevision<'_> {
    pub(super) fn open_tree(&self, new: &mut Tree, paths: &[PathBuf]) -> Tree {
        new.unversioned.clone_from(self.unversioned);
        let mut old = Tree::named(self.files, paths);
        old.unversioned.clone_from(self.unversioned);
        old.open(&new.root);
        old.is_base = true;
        old
    }

    pub(super) fn list_changed(&self) -> Vec<ChangedFile> {
        self.changed.iter().map(|path| [path.clone(), path.clone()]).collect()
    }
}

/// A chart with a file of values that the change leaves as it is, before and after the change.
type Spare = (Option<Candidate>, Candidate);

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
        Base::Revision(revision) => {
            let old = revision.open_tree(&mut new, &absolute);
            let earlier = absolute.iter().map(|path| earlier_path(&old, &new, path)).collect::<Result<_, _>>()?;
            (old, earlier, Reading::Repository)
        }
    };
    old.show_like(&new);
    old.parsed = new.parsed.clone();
    old.names_chart |= new.names_chart;
    new.names_chart = old.names_chart;

    let moves: Vec<_> =
        absolute.iter().zip(&earlier).map(|(now, before)| (now.clone(), old.absolute(before))).collect();
    let (old_options, mut notes) = earlier_options(&old, &new, options, &moves);
    let is_folder_pair = |(now, before): &&(PathBuf, PathBuf)| files.has_folder(now) && files.has_folder(before);
    let changed = match base {
        Base::Revision(revision) => revision.list_changed(),
        Base::Paths(_) => {
            let pairs = moves.iter().filter(is_folder_pair).filter(|_| paths.len() == earlier.len());
            pairs.flat_map(|(now, before)| compare_folders([&old, &new], [before, now])).collect()
        }
    };
    let is_revision = reading == Reading::Repository;
    let present = |tree: &Tree, paths: &[PathBuf]| {
        Vec::from_iter(paths.iter().filter(|it| !is_revision || tree.files.has(it)).cloned())
    };

    let mut after = Discovery { tree: &mut new, options, reading, tolerance: Tolerance::Rejections };
    let mut before = Discovery { tree: &mut old, options: &old_options, reading, tolerance: Tolerance::All };
    let mut new_candidates = after.candidates(&present(after.tree, paths))?;
    before.tree.outputs.clone_from(&after.tree.outputs);
    let mut old_candidates = before.candidates(&present(before.tree, &earlier))?;
    // Such a gate would pass every change.
    if is_revision && new_candidates.is_empty() && old_candidates.is_empty() {
        let why = "it has no manifests, neither now nor at the base; a hidden folder is read only if you name \
                   it, and a command that generates the manifests is given with --render";
        return Err(after.tree.error(&absolute[0], why));
    }

    after.remove_unlisted(&mut new_candidates, &old_candidates);
    let spare = add_changed_variants([&before, &after], [&mut old_candidates, &mut new_candidates]);
    let unused_values = list_unused_values(after.tree, &spare);
    let unchanged = remove_unchanged_charts([&mut before, &mut after], [&mut old_candidates, &mut new_candidates]);
    after.tree.installed = options.installed.clone();
    let mut sides = render_sides([&mut before, &mut after], [old_candidates, new_candidates])?;

    // A changed template that is switched off by default may be switched on by one of the chart's files of values.
    let usages = sides.each_ref().map(|candidates| Candidate::sum_usage(candidates));
    let silent = Vec::from_iter(changed.iter().filter(|file| is_silent(file, usages.each_ref())));
    let is_needed =
        |(_, new): &Spare| new.chart_path().is_some_and(|it| silent.iter().any(|file| file[1].starts_with(it)));
    for (old, new) in spare.into_iter().filter(is_needed) {
        let more = render_sides([&mut before, &mut after], [old.into_iter().collect(), vec![new]])?;
        let usages = more.each_ref().map(|candidates| Candidate::sum_usage(candidates));
        if silent.iter().any(|file| file.iter().zip(&usages).any(|(path, usage)| usage.printing.contains(path))) {
            sides.iter_mut().zip(more).for_each(|(candidates, more)| candidates.extend(more));
        }
    }

    let mut usages = sides.each_ref().map(|candidates| Candidate::sum_usage(candidates));
    let skipped_charts = describe_skipped_charts(after.tree, &unchanged - &usages[1].read);
    usages.iter_mut().for_each(|usage| usage.read.extend(unchanged.iter().cloned()));
    let [mut old_candidates, mut new_candidates] = sides;
    let pruned = after.remove_undelivered(&mut new_candidates, &old_candidates);
    before.remove_unreached(&mut old_candidates, &new_candidates);

    let [old_units, new_units] = [old_candidates, new_candidates].map(into_units);
    let mut environments = environments::changed(&mut new, old_units, new_units, options.is_base_the_cluster);
    for environment in &mut environments {
        environment.before.notes.extend(skipped_charts.clone());
        environment.after.notes.extend(skipped_charts.clone());
        if options.is_base_the_cluster {
            note_unseen_services(environment, skipped_charts.is_some());
            note_unused_values(environment, &unused_values);
            note_merged_destinations(environment);
        }
    }
    if !environments.iter().flat_map(|it| &it.after.unrendered).any(Unrendered::is_rejected) {
        notes.extend(pruned);
    }
    environments.iter_mut().for_each(|it| it.after.notes.extend(notes.iter().cloned()));
    // `import` reads a saved cluster itself, and has no log.
    if !environments.iter().any(|it| it.before.has_saved_cluster() || it.after.has_saved_cluster()) {
        let scope = if new.has_unknown_generator { vec![new.root.clone()] } else { absolute };
        let sides = [Side { tree: &old, usage: &usages[0] }, Side { tree: &new, usage: &usages[1] }];
        add_unread(&changed, &sides, &scope, &mut environments[0]);

        let named_files = moves.iter().filter(|(now, _)| !is_revision && files.has_file(now));
        let edited = Vec::from_iter(named_files.map(|(now, before)| [before.clone(), now.clone()]).chain(changed));
        add_edited_files(&edited, [&old, &new], &mut environments);
    }
    Ok(environments)
}

/// The base comes first, because it tells which charts are upgrades.
fn render_sides(
    [before, after]: [&mut Discovery<'_>; 2],
    [old, new]: [Vec<Candidate>; 2],
) -> Result<[Vec<Candidate>; 2], RenderError> {
    let old = before.render(old)?;
    after.tree.outputs.append(&mut before.tree.outputs);
    after.tree.own_urls.extend(before.tree.own_urls.iter().cloned());
    old.iter().for_each(|candidate| after.tree.installed.add(candidate.rendered()));
    Ok([old, after.render(new)?])
}

/// Does nothing for a few charts. Returns the files of those that it has removed, which may have moved.
fn remove_unchanged_charts(
    [before, after]: [&mut Discovery<'_>; 2],
    [old, new]: [&mut Vec<Candidate>; 2],
) -> BTreeSet<PathBuf> {
    let mut files = BTreeSet::new();
    if after.options.renders_every_chart || new.iter().filter(|it| it.chart_path().is_some()).count() <= FEW_CHARTS {
        return files;
    }

    let describe = |side: &mut Discovery<'_>, candidate: &Candidate| {
        let mark = side.tree.log.len();
        Some((side.chart_digest(candidate)?, side.tree.used_since(mark)))
    };
    let old_charts = Vec::from_iter(old.iter().map(|candidate| describe(before, candidate)));
    let new_charts = Vec::from_iter(new.iter().map(|candidate| describe(after, candidate)));
    let [known, present] =
        [&old_charts, &new_charts].map(|all| BTreeSet::from_iter(all.iter().flatten().map(|it| it.0)));

    for (candidates, charts) in [(old, old_charts), (new, new_charts)] {
        let mut charts = charts.into_iter();
        candidates.retain(|candidate| {
            let chart = charts.next().flatten().filter(|(it, _)| known.contains(it) && present.contains(it));
            // An app of apps has the values of the charts that have changed.
            let stays = chart.is_none() || candidate.may_deploy_others && known != present;
            files.extend(chart.filter(|_| !stays).into_iter().flat_map(|(_, files)| files));
            stays
        });
    }
    files
}

/// `files` are those of the unchanged charts that nothing has rendered.
fn describe_skipped_charts(tree: &Tree, files: BTreeSet<PathBuf>) -> Option<String> {
    let charts = files.iter().filter(|file| file.ends_with(CHART));
    let names = listed(charts.map(|file| tree.shown(parent(file)).to_text()))?;
    Some(format!("these unchanged charts are left out, unless you pass --every-workload: {names}"))
}

/// A change of `values-prod.yaml` is one of the chart, although nothing names that file.
fn add_changed_variants([before, after]: [&Discovery<'_>; 2], [old, new]: [&mut Vec<Candidate>; 2]) -> Vec<Spare> {
    let mut old_variants = before.variants(old);
    let known: BTreeSet<Digest> = old_variants.values().map(|(content, _)| *content).collect();
    let mut spare = Vec::new();
    for (key, (content, variant)) in after.variants(new) {
        let earlier = old_variants.remove(&key);
        let has_changed = earlier.as_ref().map_or(!known.contains(&content), |(earlier, _)| *earlier != content);
        let earlier = earlier.map(|(_, variant)| variant);
        if has_changed {
            old.extend(earlier);
            new.push(variant);
        } else {
            spare.push((earlier, variant));
        }
    }
    spare
}

fn list_unused_values(tree: &Tree, spare: &[Spare]) -> Vec<UnusedValues> {
    let mut unused = Vec::new();
    for (_, variant) in spare {
        if let (Some(chart), Some(file)) = (variant.chart_path(), variant.values_file()) {
            unused.push(UnusedValues { file: tree.shown(file), defaults: tree.shown(&chart.join("values.yaml")) });
        }
    }
    unused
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

    let note = |path: &PathBuf| {
        format!(
            "the base is rendered without {}, because that file does not exist at the base",
            new.shown(path).to_text()
        )
    };
    (Options { values, ..options.clone() }, lacking.iter().map(note).collect())
}

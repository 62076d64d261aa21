//! Charts on disk: reads one with its dependencies, and finds one by its name and version.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::{Path, PathBuf};

use api::json::{list, scalar_at, text};
use diagnostics::PathText;
use flate2::read::MultiGzDecoder;
use host_files::revision::FETCHED;
use import::text::decode_marked;
use semver::{Version, VersionReq};
use serde_json::Value;

use super::error::RenderError;
use super::plain::{YAML, has_values};
use super::remote::Remote;
use super::rendered::or;
use super::tree::{Bundle, Tree, digest, has_extension, is_hidden, join, parent};
use crate::files::{Role, UserFiles};

pub(super) const CHART: &str = "Chart.yaml";
/// Maximum size of a chart with its dependencies, unpacked. [bytes] helm: MaxDecompressedChartSize.
const MAX_BYTES: u64 = 100 << 20;
/// A larger file must be one that the chart ignores. [bytes] helm: MaxDecompressedFileSize.
const MAX_FILE: u64 = 5 << 20;
/// Maximum number of charts within each other.
const MAX_DEPTH: usize = 10;
/// What a file costs besides its content, as in an archive. [bytes]
const HEADER: u64 = 512;

/// A chart as others name it.
pub(super) struct Wanted {
    pub name: String,
    /// A version, a range, or the digest in an OCI registry; empty for the newest.
    pub version: String,
    /// A URL; empty if it is unknown.
    pub repository: String,
}

pub(super) struct Stored {
    name: String,
    version: String,
    path: PathBuf,
}

pub(super) struct Chart {
    /// The content of `Chart.yaml`.
    pub about: Value,
    pub files: Bundle,
    /// The templates that are files on disk, each with a name that helm prints for it: `charts/db/templates/a.yaml`.
    pub templates: Vec<(PathBuf, PathBuf)>,
}

/// Whether a path is the folder of a chart, its `Chart.yaml`, or its archive.
pub fn is_chart(files: &UserFiles, path: &Path) -> bool {
    let is_archive = || {
        let Ok(packed) = files.unrecorded().bytes(path, MAX_BYTES) else { return false };
        let mut room = MAX_BYTES;
        unpack(&packed, &mut room).is_ok_and(|files| files.contains_key(Path::new(CHART)))
    };
    files.has_file(&path.join(CHART))
        || files.has_file(path) && (path.ends_with(CHART) || has_extension(path, &["tgz"]) && is_archive())
}

/// A folder or an archive, with all dependencies unpacked in `charts/`.
pub(super) fn load(tree: &mut Tree, path: &Path, notes: &mut Vec<String>) -> Result<Chart, RenderError> {
    Loader { tree, notes, room: MAX_BYTES }.load(path, 0)
}

struct Loader<'a> {
    tree: &'a mut Tree,
    notes: &'a mut Vec<String>,
    /// [bytes]
    room: u64,
}

impl Loader<'_> {
    fn load(&mut self, path: &Path, depth: usize) -> Result<Chart, RenderError> {
        if !self.tree.files.has_folder(path) {
            let files = unpack(&self.tree.bytes(path, Role::File)?, &mut self.room);
            let files = files.map_err(|why| self.tree.error(path, why))?;
            return self.complete(files, path, depth);
        }

        let mut files = Bundle::new();
        for file in self.tree.below(path, &|_| true)? {
            let is_large = self.tree.files.size(&file) > Some(MAX_FILE) && !has_extension(&file, &["tgz"]);
            let is_manual = has_extension(&file, &["md"]) && parent(&file) == path;
            // A hidden link is often one of an editor or a build tool, and leads out of the repository.
            let is_foreign = is_hidden(&file) && self.tree.peek(&file, Role::File).is_err();
            if is_large || is_manual || is_foreign {
                continue;
            }
            let content = self.tree.peek(&file, Role::File)?;
            spend(&mut self.room, content.len() as u64).map_err(|why| self.tree.error(path, why))?;
            files.insert(file.strip_prefix(path).expect("it is below").to_owned(), content);
        }

        let reads_files = files.values().any(|content| content.windows(6).any(|word| word == b".Files"));
        for (name, content) in files.iter().filter(|(name, _)| !may_be_unused(name, reads_files)) {
            self.tree.log.push((path.join(name), digest([content])));
        }
        self.complete(files, path, depth)
    }

    fn complete(&mut self, files: Bundle, path: &Path, depth: usize) -> Result<Chart, RenderError> {
        if depth > MAX_DEPTH {
            return Err(self.tree.error(path, format!("chart dependencies are nested more than {MAX_DEPTH} deep")));
        }
        let about = document(&files, CHART).map_err(|why| self.tree.reject(&path.join(CHART), why))?;
        let requirements = document(&files, "requirements.yaml").unwrap_or_default();
        let declared = [list(&about, "/dependencies"), list(&requirements, "/dependencies")].concat();

        let (inner, mut files): (Bundle, Bundle) = files.into_iter().partition(|(file, _)| file.starts_with("charts"));
        let mut inner = self.subcharts(inner, path, depth)?;
        // An archive is complete. In a folder, `charts/` may be missing, or may have been fetched for another commit.
        if self.tree.files.has_folder(path) {
            inner.retain(|(place, chart)| self.is_current(place, chart, &declared));
            let lock = document(&files, "Chart.lock").unwrap_or_default();
            let mut errors = Vec::new();
            for dependency in &declared {
                if inner.iter().any(|(_, chart)| satisfies(chart, dependency)) {
                    continue;
                }
                match self.locate(dependency, &lock, path) {
                    Ok(place) => inner.push((place.clone(), self.load(&place, depth + 1)?)),
                    Err(error) => errors.push(error),
                }
            }
            errors.into_iter().next().map_or(Ok(()), Err)?;
        }

        let on_disk = files.keys().filter(|name| is_template(name) && self.tree.files.has_file(&path.join(name)));
        let mut templates = Vec::from_iter(on_disk.map(|name| (path.join(name), name.clone())));
        for (number, (_, chart)) in inner.into_iter().enumerate() {
            let own = text(&chart.about, "/name");
            let aliases = declared.iter().filter(|it| it["name"] == own).filter_map(|it| it["alias"].as_str());
            for folder in aliases.chain([own]).map(|name| Path::new("charts").join(name)) {
                templates.extend(chart.templates.iter().map(|(file, name)| (file.clone(), folder.join(name))));
            }
            let folder = Path::new("charts").join(number.to_string());
            files.extend(chart.files.into_iter().map(|(file, content)| (folder.join(file), content)));
        }
        Ok(Chart { about, files, templates })
    }

    fn subcharts(&mut self, files: Bundle, path: &Path, depth: usize) -> Result<Vec<(PathBuf, Chart)>, RenderError> {
        let mut by_place: BTreeMap<PathBuf, Bundle> = BTreeMap::new();
        for (file, content) in files {
            let place = path.join(file.iter().take(2).collect::<PathBuf>());
            if file.iter().count() == 2 && has_extension(&file, &["tgz"]) {
                let unpacked = unpack(&content, &mut self.room).map_err(|why| self.tree.error(&place, why))?;
                by_place.insert(place, unpacked);
            } else {
                by_place.entry(place).or_default().insert(file.iter().skip(2).collect(), content);
            }
        }

        let is_disabled = |place: &Path| place.file_name().is_some_and(|it| it.as_encoded_bytes().starts_with(b"_"));
        by_place.retain(|place, files| files.contains_key(Path::new(CHART)) && !is_disabled(place));
        by_place
            .into_iter()
            .map(|(place, files)| Ok((place.clone(), self.complete(files, &place, depth + 1)?)))
            .collect()
    }

    /// Whether a chart in `charts/` is what `helm dependency build` would leave there.
    fn is_current(&self, place: &Path, chart: &Chart, declared: &[Value]) -> bool {
        if !has_extension(place, &["tgz"]) {
            return true;
        }
        let mut named = declared.iter().filter(|it| it["name"] == chart.about["name"]).peekable();
        if named.peek().is_none() {
            return !place.ancestors().any(|part| self.tree.unversioned.contains(part));
        }
        let has_source = |it: &Value| local_path(it, parent(parent(place))).is_some_and(|it| self.tree.files.has(&it));
        named.any(|dependency| satisfies(chart, dependency) && !has_source(dependency))
    }

    fn locate(&mut self, dependency: &Value, lock: &Value, path: &Path) -> Result<PathBuf, RenderError> {
        if let Some(local) = local_path(dependency, path) {
            if self.tree.files.repository(path).is_none() && is_chart(&self.tree.files, &local) {
                self.tree.open(&local);
            }
            return Ok(local);
        }

        let range = scalar_at(dependency, "/version");
        let locked = list(lock, "/dependencies").iter().filter(|it| it["name"] == dependency["name"]);
        let locked = locked.map(|it| scalar_at(it, "/version")).find(|version| fits(version, &range));
        let [name, repository] = ["/name", "/repository"].map(|field| text(dependency, field).to_owned());
        let wanted = Wanted { name, version: locked.unwrap_or_else(|| range.clone()), repository };
        find(self.tree, &wanted, Some(path), self.notes).or_else(|missing| {
            find_stored(self.tree, &Wanted { version: range, ..wanted }, Some(path), self.notes).ok_or(missing)
        })
    }
}

/// Whether helm may well do nothing with a file of a chart, as with `values-prod.yaml` unless it is passed as values.
fn may_be_unused(name: &Path, reads_files: bool) -> bool {
    let is_of_helm = [CHART, "values.yaml", "requirements.yaml", "templates", "crds", "charts", "ci", "tests"];
    let is_extra = has_extension(name, &YAML) || is_hidden(name) && !name.ends_with(".helmignore");
    is_extra && !is_of_helm.iter().any(|it| name.starts_with(it)) && (has_values(name) || !reads_files)
}

/// Whether a file is meant to print objects that are deployed.
fn is_template(name: &Path) -> bool {
    let is_other = |part: &std::ffi::OsStr| {
        let part = part.to_string_lossy();
        part.starts_with(['_', '.']) || matches!(part.split(['-', '_', '.']).next(), Some("test" | "tests"))
    };
    name.starts_with("templates") && !name.iter().any(is_other) && !has_extension(name, &["txt", "md"])
}

/// Whether a chart makes objects of Flux or Argo CD, as an app of apps does.
pub(super) fn may_deploy_others(tree: &Tree, chart: &Path) -> bool {
    let is_kind = |line: &str| {
        let kind = line.strip_prefix("kind:").map(|kind| kind.trim().trim_matches(['"', '\'']));
        matches!(kind, Some("Application" | "ApplicationSet" | "HelmRelease" | "Kustomization"))
    };
    let mut templates = tree.below(&chart.join("templates"), &|_| true).into_iter().flatten();
    templates.any(|file| tree.peek_text(&file, Role::File).is_ok_and(|text| text.lines().any(is_kind)))
}

fn local_path(dependency: &Value, chart: &Path) -> Option<PathBuf> {
    text(dependency, "/repository").strip_prefix("file://").map(|path| join(chart, path))
}

fn satisfies(chart: &Chart, dependency: &Value) -> bool {
    let repository = text(dependency, "/repository");
    let is_local = repository.is_empty() || repository.starts_with("file://");
    chart.about["name"] == dependency["name"]
        && (is_local || fits(&scalar_at(&chart.about, "/version"), &scalar_at(dependency, "/version")))
}

/// The download of a chart. Without that, the newest fitting chart in the repository, other than the one that it is
/// `needed_by`. Archives come first.
pub(super) fn find(
    tree: &mut Tree,
    wanted: &Wanted,
    needed_by: Option<&Path>,
    notes: &mut Vec<String>,
) -> Result<PathBuf, RenderError> {
    let Wanted { name, version, repository } = wanted;
    let repository = repository.strip_prefix("alias:").map_or(repository.clone(), |alias| format!("@{alias}"));
    let remote =
        (!repository.is_empty()).then(|| Remote::Chart { name: name.clone(), version: version.clone(), repository });
    if let Some(download) = remote.as_ref().and_then(|remote| remote.find_fetched(tree)) {
        return Ok(download);
    }

    match (find_stored(tree, wanted, needed_by, notes), remote) {
        // A folder of that name may be another chart than the published one.
        (Some(path), remote) => {
            if let Some(remote) = remote
                && !has_extension(&path, &["tgz"])
            {
                tree.missing.insert(remote);
                tree.assumed_charts.insert(path.clone());
            }
            Ok(path)
        }
        (None, Some(remote)) => Err(tree.ask_to_fetch(wanted.describe(), remote)),
        (None, None) => Err(RenderError::NotOnDisk { what: wanted.describe(), is_remote: false }),
    }
}

fn find_stored(tree: &mut Tree, wanted: &Wanted, needed_by: Option<&Path>, notes: &mut Vec<String>) -> Option<PathBuf> {
    if tree.charts.is_none() {
        tree.open(&tree.root.clone());
        tree.charts = Some(stored(tree));
    }
    let named = tree.charts.iter().flatten().filter(|it| it.name == wanted.last_name() && Some(&*it.path) != needed_by);
    let fitting = named.filter(|it| fits(&it.version, &wanted.version));
    let found = fitting.max_by_key(|it| (has_extension(&it.path, &["tgz"]), version(&it.version)))?;

    if found.version != wanted.version || !has_extension(&found.path, &["tgz"]) {
        let place = tree.shown(&found.path);
        notes.push(format!("{} is {}, with version {}", wanted.describe(), place.to_text(), found.version));
    }
    Some(found.path.clone())
}

impl Wanted {
    fn last_name(&self) -> &str {
        self.name.rsplit('/').next().unwrap_or_default()
    }

    fn describe(&self) -> String {
        format!("the chart {} {}", self.last_name(), self.version).trim_end().to_owned()
    }
}

/// An archive is known by its name, `redis-1.2.3.tgz`, as helm writes it.
fn stored(tree: &Tree) -> Vec<Stored> {
    let describe = |path: PathBuf| {
        if path.ends_with(CHART) {
            let about = api::yaml_document(&tree.peek_text(&path, Role::Argument).ok()?).ok()?;
            let [name, version] = ["/name", "/version"].map(|field| scalar_at(&about, field));
            return Some(Stored { name, version, path: parent(&path).to_owned() });
        }
        let stem = path.file_name()?.to_str()?.strip_suffix(".tgz")?;
        let (at, _) = stem.match_indices('-').find(|(at, _)| version(&stem[at + 1..]).is_some())?;
        Some(Stored { name: stem[..at].to_owned(), version: stem[at + 1..].to_owned(), path: path.clone() })
    };
    let folders = [tree.root.join(FETCHED), tree.root.clone()];
    let files = folders.iter().filter_map(|folder| tree.below(folder, &|it| !it.ends_with("templates")).ok());
    files.flatten().filter_map(describe).collect()
}

fn version(text: &str) -> Option<Version> {
    text.trim_start_matches('v').parse().ok()
}

/// Whether a version is in a range as helm writes it: `1.2.3`, `2.x.x`, `>=1.0.0 <2`, `1.2 - 1.4`, `^1 || ^2`.
fn fits(found: &str, range: &str) -> bool {
    let Some(parsed) = version(found) else { return found == range || range.is_empty() };
    let is_in = |range: &str| {
        let range = range.split_once(" - ").map_or(range.to_owned(), |(from, to)| format!(">={from} <={to}"));
        let mut operator = "";
        let mut comparisons = Vec::new();
        for word in range.split([' ', ',']).filter(|word| !word.is_empty()) {
            let number = word.trim_start_matches(['<', '>', '=', '~', '^', '!']);
            operator = or(&word[..word.len() - number.len()], operator);
            if !number.is_empty() && !number.starts_with(['*', 'x', 'X']) {
                comparisons.push(format!(
                    "{}{}",
                    or(std::mem::take(&mut operator), "="),
                    number.trim_start_matches('v')
                ));
            }
        }
        VersionReq::parse(or(&comparisons.join(","), "*")).is_ok_and(|range| range.matches(&parsed))
    };
    found == range || range.split("||").any(is_in)
}

pub(super) fn document(files: &Bundle, name: &str) -> Result<Value, String> {
    api::yaml_document(&decode_marked(files.get(Path::new(name)).ok_or(kubectl::MISSING)?)?)
}

/// The files of an archive, without its top folder.
fn unpack(packed: &[u8], room: &mut u64) -> std::io::Result<Bundle> {
    let mut files = Bundle::new();
    for entry in tar::Archive::new(MultiGzDecoder::new(packed).take(2 * MAX_BYTES)).entries()? {
        let mut entry = entry?;
        spend(room, entry.size())?;
        if entry.header().entry_type() == tar::EntryType::Regular {
            let mut content = Vec::new();
            entry.read_to_end(&mut content)?;
            files.insert(entry.path()?.iter().skip(1).collect(), content);
        }
    }
    Ok(files)
}

fn spend(room: &mut u64, bytes: u64) -> std::io::Result<()> {
    let too_large = || std::io::Error::other(format!("the chart has more than {MAX_BYTES} bytes"));
    *room = room.checked_sub(bytes.saturating_add(HEADER)).ok_or_else(too_large)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::fits;

    #[test]
    fn ranges_are_those_of_helm() {
        for range in ["", "*", "v1.2.3", "1.2", "1.x.x", ">= 1.0.0 <2", "~1.2.0", "1.0 - 1.4", "^3 || ^1", ">=1.0.0-0"]
        {
            assert!(fits("1.2.3", range), "{range}");
        }
        for range in ["1.2.2", "1.1", "2.x", ">1.2.3", ">=1, <1.2", "latest"] {
            assert!(!fits("v1.2.3", range), "{range}");
        }
    }
}

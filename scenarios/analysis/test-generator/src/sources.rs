//! Reads the manifests as the tests will, and finds the paths by which the tests name them.

use std::path::{Path, PathBuf};

use api::json::{list, text};
use artifacts::writer::relative;
use diagnostics::PathText;
use inputs::files::MISSING;
use inputs::render::{self, Options};
use kubectl::KUSTOMIZATIONS;
use serde_json::Value;
use simulation::saved_cluster::is_standard_input;

use crate::error::Error;
use crate::private_values::{PublicSettings, have_same_names};
use crate::project::Project;
use crate::text::{joined, literal};

/// The files of a folder that may be manifests.
const ENDINGS: [&str; 3] = [".json", ".yaml", ".yml"];
/// Folders that programs fill.
const SKIPPED: [&str; 3] = ["node_modules", "out", "target"];
const CHART: &str = "Chart.yaml";

#[derive(Default)]
pub(crate) struct Sources {
    pub objects: Vec<Value>,
    /// For each object, the file, kustomization or chart that has it.
    pub origins: Vec<String>,
    /// The list `manifests` of `apply_change`, for a script in the folder of the tests.
    pub entries: Vec<String>,
    pub notes: Vec<String>,
}

impl Sources {
    pub fn read(project: &Project, paths: &[PathBuf], options: &Options) -> Result<Sources, Error> {
        let mut sources = Sources::default();
        let mut plain = Vec::new();
        for path in paths {
            let path = within(project, path)?;
            let whole = project.root.path.join(&path);
            let files = &project.root.files;

            if KUSTOMIZATIONS.contains(&file_name(&path)) {
                sources.rendered(project, parent(&path), &Options::default())?;
            } else if KUSTOMIZATIONS.iter().any(|name| files.has_file(&whole.join(name))) {
                sources.rendered(project, &path, &Options::default())?;
            } else if render::is_chart(files, &whole) {
                sources.rendered(project, &path, options)?;
            } else if files.has_folder(&whole) && has_delivery(project, &path) {
                sources.rendered(project, &path, &Options::default())?;
            } else if files.has_folder(&whole) {
                plain.extend(sources.folder(project, &path)?);
            } else {
                let objects = objects_in(project, &path)?.filter(|objects| !objects.is_empty());
                sources.add(&path, objects.ok_or_else(|| Error::NoManifests(path.clone()))?);
                plain.push(path);
            }
        }

        sources.entries.splice(..0, plain.iter().map(|path| literal(&from_tests(project, path))));
        Ok(sources)
    }

    fn add(&mut self, origin: &str, objects: Vec<Value>) {
        self.objects.extend(objects);
        self.origins.resize(self.objects.len(), origin.to_owned());
    }

    /// For a chart, a kustomization, or a folder of Flux or Argo CD.
    fn rendered(&mut self, project: &Project, path: &str, options: &Options) -> Result<(), Error> {
        let values = options.values.iter().map(|path| within(project, path)).collect::<Result<Vec<_>, _>>()?;
        let mut from_root = options.clone();
        from_root.values = values.iter().map(PathBuf::from).collect();
        let mut objects = render::for_script(&project.root, path, &from_root)?;
        if !options.set.is_empty() {
            let PublicSettings { set, replaced } =
                PublicSettings::choose(&options.set, &objects, project.describe_origins());
            if !replaced.is_empty() {
                let keys = replaced.join(", ");
                from_root.set = set;
                let again = render::for_script(&project.root, path, &from_root).ok();
                let again = again.filter(|again| have_same_names(&objects, again));
                objects = again.ok_or_else(|| Error::PrivateValues(keys.clone()))?;
                self.notes.push(format!(
                    "the tests have a placeholder for --set {keys}, which may be private; if others may see a value, \
                     write it into lib/app.rhai"
                ));
            }
        }
        self.add(path, objects);

        let list = |texts: &[String]| {
            (!texts.is_empty()).then(|| format!("[{}]", joined(texts.iter().map(|it| literal(it)), ", ")))
        };
        let keys = [
            ("values", list(&Vec::from_iter(values.iter().map(|path| from_tests(project, path))))),
            ("set", list(&from_root.set)),
            ("release", options.release.as_deref().map(literal)),
            ("namespace", options.namespace.as_deref().map(literal)),
        ];
        let keys = joined(keys.into_iter().filter_map(|(key, value)| Some(format!("{key}: {}", value?))), ", ");
        let path = literal(&from_tests(project, path));
        self.entries.push(if keys.is_empty() { path } else { format!("#{{ path: {path}, {keys} }}") });
        Ok(())
    }

    /// Returns what the tests apply: the folder, or its manifests one by one if the tests are in it too.
    fn folder(&mut self, project: &Project, folder: &str) -> Result<Vec<String>, Error> {
        let has_tests = project.tests.starts_with(project.root.path.join(folder));
        let is_skipped = |name: &str| has_tests && (name.starts_with('.') || SKIPPED.contains(&name));
        let found = project.root.below(Path::new(folder), &is_skipped);
        let mut paths: Vec<&str> = found.iter().map(|(path, _)| path.trim_start_matches("./")).collect();
        paths.sort_unstable();

        if let Some(chart) = paths.iter().find(|path| file_name(path) == CHART) {
            return Err(Error::Chart(chart.to_string()));
        }
        let layers = paths.iter().filter(|path| KUSTOMIZATIONS.contains(&file_name(path)));
        let layers: Vec<String> = layers.map(|path| parent(path).to_owned()).collect();
        if !layers.is_empty() {
            return Err(Error::Kustomizations { folder: folder.to_owned(), found: layers });
        }

        paths.retain(|path| ENDINGS.iter().any(|ending| path.ends_with(ending)));
        let mut manifests = Vec::new();
        for path in &paths {
            if let Some(objects) = objects_in(project, path)? {
                self.add(path, objects);
                manifests.push(path.to_string());
            }
        }

        if manifests.is_empty() {
            return Err(Error::NoManifests(folder.to_owned()));
        }
        if has_tests {
            self.notes.push(format!(
                "{folder}/ also contains the tests, so lib/app.rhai lists each manifest by name; add new manifests to \
                 that list"
            ));
            return Ok(manifests);
        }
        Ok(vec![folder.to_owned()])
    }
}

/// Whether a folder has objects of Flux or Argo CD that deploy others.
fn has_delivery(project: &Project, folder: &str) -> bool {
    let files = project.root.below(Path::new(folder), &|name| name.starts_with('.') || SKIPPED.contains(&name));
    let manifests = files.iter().filter(|(path, _)| ENDINGS.iter().any(|ending| path.ends_with(ending)));
    manifests.filter_map(|(path, _)| objects_in(project, path).ok()?).flatten().any(|it| render::deploys_others(&it))
}

/// The path from the root of the project.
fn within(project: &Project, path: &Path) -> Result<String, Error> {
    let root = &project.root;
    if is_standard_input(path) {
        return Err(Error::StandardInput);
    }
    if !root.files.has(path) {
        return Err(Error::unreadable(path.to_text(), MISSING));
    }

    let real = root.files.resolved(path);
    if !real.starts_with(&root.path) {
        return Err(Error::Outside { path: real, root: root.path.clone() });
    }
    Ok(if real == root.path { ".".to_owned() } else { relative(&root.path, &real) })
}

/// The objects of a file; `None` if it is no manifest.
fn objects_in(project: &Project, path: &str) -> Result<Option<Vec<Value>>, Error> {
    let root = &project.root;
    let is_templates = |folder: &Path| folder.ends_with("templates") && root.files.has(&folder.with_file_name(CHART));
    if file_name(path) == CHART || path.ends_with(".tgz") || root.path.join(path).ancestors().any(is_templates) {
        return Err(Error::Chart(path.to_owned()));
    }

    let content = root.read_manifest(path).map_err(|why| Error::unreadable(path, why))?;
    let documents = match api::yaml_documents(&content) {
        Ok(documents) => documents,
        Err(_) if content.contains("{{") && content.contains(".Values") => return Err(Error::Chart(path.to_owned())),
        Err(why) => return Err(Error::unreadable(path, why)),
    };
    if !documents.is_empty() && !documents.iter().any(is_manifest) {
        return Ok(None);
    }

    let items = |document: Value| {
        if text(&document, "/kind").ends_with("List") { list(&document, "/items").to_vec() } else { vec![document] }
    };
    let mut objects = Vec::from_iter(documents.into_iter().flat_map(items));
    objects.iter_mut().for_each(render::name_generated_hook);
    Ok(Some(objects))
}

/// The settings of tools such as Skaffold and kind have a `kind` too.
fn is_manifest(document: &Value) -> bool {
    let has_content = document["metadata"].is_object() || document["items"].is_array();
    document["kind"].is_string() && has_content && !text(document, "/apiVersion").starts_with("skaffold/")
}

fn from_tests(project: &Project, path: &str) -> String {
    let path = relative(&project.tests, &project.root.path.join(path));
    if path.is_empty() { ".".to_owned() } else { path }
}

fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or(".", |(folder, _)| folder)
}

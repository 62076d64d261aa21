//! Copies a kustomization and all that it names. The copy names nothing else, so that kustomize has nothing to fetch.
//!
//! Remote resources are taken out, and `helmCharts` are rendered here, because kustomize would pull them.
//! Models: sigs.k8s.io/kustomize v5.8.1 api/types/{kustomization,helmchartargs}.go.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use api::json::{list, scalar_at, strings, text};
use import::text::decode_marked;
use kubectl::{FROM_HELM, KUSTOMIZATIONS, is_remote_resource};
use serde_json::{Value, json};

use super::charts::{self, Wanted, is_chart};
use super::error::{RenderError, quote};
use super::helm::HelmCall;
use super::rendered::{Rendered, Unrendered, or};
use super::tree::{Bundle, Digest, Tree, join, with_slashes};
use crate::files::Role;

/// Maximum number of kustomizations within each other.
const MAX_DEPTH: usize = 50;
/// The file in which a layer gets the objects of its charts.
pub(super) const OF_CHARTS: &str = ".rendered-charts.yaml";

/// Fields with paths, in a kustomization or in the configuration of a built-in transformer. kustomize ignores case.
const LAYERS: [&str; 3] = ["resources", "bases", "components"];
const PLUGINS: [&str; 3] = ["generators", "transformers", "validators"];
const FILES: [&str; 8] =
    ["path", "paths", "env", "envs", "crds", "configurations", "patchesstrategicmerge", "targetfilepath"];
/// Lists or maps that have such fields.
const WITH_FILES: [&str; 7] =
    ["patches", "patchesjson6902", "configmapgenerator", "secretgenerator", "replacements", "openapi", "items"];

pub(super) struct Layers<'a> {
    pub tree: &'a mut Tree,
    pub files: Bundle,
    /// What was taken out or assumed, and the objects of the charts.
    pub found: Rendered,
    /// The namespaces of the kustomizations that are being copied, the outermost first.
    open: Vec<String>,
    entered: BTreeSet<PathBuf>,
}

/// The file of a folder's kustomization. Dumps have files of such names for the kind of Flux.
pub(super) fn kustomization_in(tree: &Tree, folder: &Path) -> Option<PathBuf> {
    let has_objects = |text: String| text.lines().any(|line| line.starts_with("items:") || line.starts_with("spec:"));
    let mut paths = KUSTOMIZATIONS.iter().map(|name| folder.join(name));
    paths.find(|path| tree.files.has_file(path) && !tree.peek_text(path, Role::Kustomization).is_ok_and(has_objects))
}

pub(super) fn read_kustomization(tree: &mut Tree, file: &Path) -> Result<Value, RenderError> {
    match api::yaml_document(&tree.text(file, Role::Kustomization)?) {
        Ok(value) if value.is_object() => Ok(value),
        Ok(_) => Err(tree.error(file, "kustomization.yaml is empty")),
        Err(why) => Err(tree.error(file, format!("invalid Kustomization: {why}"))),
    }
}

impl<'a> Layers<'a> {
    pub fn new(tree: &'a mut Tree) -> Self {
        Layers { tree, files: Bundle::new(), found: Rendered::default(), open: Vec::new(), entered: BTreeSet::new() }
    }

    pub fn add(&mut self, folder: &Path, mut kustomization: Value) -> Result<(), RenderError> {
        if self.open.len() >= MAX_DEPTH {
            return Err(self.tree.error(folder, format!("more than {MAX_DEPTH} kustomizations within each other")));
        }
        let file = kustomization_in(self.tree, folder).unwrap_or_else(|| folder.join(KUSTOMIZATIONS[0]));
        self.entered.insert(folder.to_owned());
        self.open.push(text(&kustomization, "/namespace").to_owned());

        self.take_out_remote(&mut kustomization, folder, &file);
        let named = self.named_files(&kustomization, folder);
        let charts = self.render_charts(&mut kustomization, folder, &file);
        self.open.pop();

        // It only adds annotations.
        kustomization.as_object_mut().expect("it was read as a map").remove("buildMetadata");
        self.files.insert(file, api::yaml_text(&kustomization).into_bytes());
        named.and(charts)
    }

    fn take_out_remote(&mut self, kustomization: &mut Value, folder: &Path, file: &Path) {
        for field in LAYERS {
            let Some(entries) = kustomization.get_mut(field).and_then(Value::as_array_mut) else { continue };
            for remote in entries.extract_if(.., |entry| entry.as_str().is_some_and(is_remote_resource)) {
                let [target, scope] = [folder, &self.tree.root].map(|it| quote(&self.tree.shown(it).to_string_lossy()));
                let command = Some(format!("kustomize localize {target} --scope {scope}"));
                self.lacks(
                    file,
                    &RenderError::NotOnDisk { what: format!("the resource {}", text(&remote, "")), command },
                );
            }
        }
    }

    fn lacks(&mut self, file: &Path, error: &RenderError) {
        let file = self.tree.shown(file);
        self.found.unrendered.push(Unrendered::new(
            format!("Kustomization {}", file.display()),
            file,
            error,
            Digest::default(),
        ));
    }

    /// Goes on after an error, so that the log has all files that belong to the kustomization.
    fn named_files(&mut self, settings: &Value, folder: &Path) -> Result<(), RenderError> {
        let mut outcome = Ok(());
        for (field, value) in settings.as_object().into_iter().flatten() {
            // Go also takes the long s for an s.
            let field = field.to_uppercase().to_lowercase();
            for item in value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice) {
                outcome = outcome.and(self.named(&field, item, folder));
            }
        }
        outcome
    }

    fn named(&mut self, field: &str, item: &Value, folder: &Path) -> Result<(), RenderError> {
        let Some(entry) = item.as_str().filter(|entry| !entry.is_empty()) else {
            return if WITH_FILES.contains(&field) { self.named_files(item, folder) } else { Ok(()) };
        };
        // The fragment of a URL may have line ends too.
        let is_url = entry.split_once(':').is_some_and(|(scheme, rest)| rest.starts_with('/') && !scheme.contains('#'));
        let is_inline = || !is_url && (entry.contains('\n') || entry.starts_with('{'));

        if field == "files" {
            let path = self.local(folder, entry.split_once('=').map_or(entry, |(_, path)| path))?;
            let content = self.tree.bytes(&path, Role::Kustomization)?;
            self.files.entry(path).or_insert(content);
        } else if PLUGINS.contains(&field) {
            let plugins = if is_inline() { api::yaml_documents(entry).ok() } else { self.plugins(folder, entry)? };
            let unknown = || self.tree.error(folder, format!("cannot tell which files its {field} read"));
            plugins.ok_or_else(unknown)?.iter().try_for_each(|plugin| self.plugin(plugin, folder))?;
        } else if LAYERS.contains(&field) || FILES.contains(&field) && !is_inline() {
            self.copy(&self.local(folder, entry)?)?;
        }
        Ok(())
    }

    fn local(&self, folder: &Path, entry: &str) -> Result<PathBuf, RenderError> {
        let climbs = Path::new(&kubectl::clean_path(entry)).iter().filter(|part| *part == "..").count();
        if entry.contains(":/") || entry.starts_with(['/', '\\']) || climbs >= folder.iter().count() {
            return Err(self.tree.error(folder, format!("{entry} is no relative path, and wavetank fetches nothing")));
        }
        Ok(join(folder, entry))
    }

    fn copy(&mut self, path: &Path) -> Result<(), RenderError> {
        if self.entered.contains(path) || self.files.contains_key(path) {
            return Ok(());
        }
        if let Some(file) = kustomization_in(self.tree, path) {
            self.tree.open(path);
            let kustomization = read_kustomization(self.tree, &file)?;
            return self.add(path, kustomization);
        }
        if self.tree.files.has_folder(path) {
            return Err(self.tree.error(path, "the folder has no kustomization.yaml"));
        }
        let content = self.tree.text(path, Role::Kustomization)?;
        self.files.insert(path.to_owned(), content.into_bytes());
        Ok(())
    }

    /// The configurations in a file, or those that a folder builds.
    fn plugins(&mut self, folder: &Path, entry: &str) -> Result<Option<Vec<Value>>, RenderError> {
        let path = self.local(folder, entry)?;
        self.copy(&path)?;
        Ok(match self.files.get(&path) {
            Some(content) => api::yaml_documents(&String::from_utf8_lossy(content)).ok(),
            None => self.build(&path).ok().map(|built| built.into_iter().map(|it| it.object).collect()),
        })
    }

    fn plugin(&mut self, plugin: &Value, folder: &Path) -> Result<(), RenderError> {
        if plugin["apiVersion"] != "builtin" {
            return Err(self
                .tree
                .error(folder, format!("it needs the plugin {}, and none is run", text(plugin, "/kind"))));
        }
        let mut settings = plugin.as_object().cloned().unwrap_or_default();
        // A transformer has none of its own, and one that names itself would never end.
        settings.retain(|field, _| !PLUGINS.contains(&field.to_uppercase().to_lowercase().as_str()));
        self.named_files(&settings.into(), folder)
    }

    fn render_charts(&mut self, kustomization: &mut Value, folder: &Path, file: &Path) -> Result<(), RenderError> {
        let fields = kustomization.as_object_mut().expect("it was read as a map");
        let globals = fields.remove("helmGlobals").unwrap_or_default();
        let Some(charts) = fields.remove("helmCharts") else { return Ok(()) };

        let mut documents = Vec::new();
        for chart in list(&charts, "") {
            match self.chart(chart, folder, &join(folder, or(text(&globals, "/chartHome"), "charts"))) {
                Ok(rendered) => {
                    documents.extend(rendered.objects.iter().map(|object| marked_as_helm(object.value.clone())));
                    self.found.append(rendered);
                }
                Err(error) if error.is_fatal() => return Err(error),
                Err(error) => self.lacks(file, &error),
            }
        }
        self.files.insert(folder.join(OF_CHARTS), documents.join("---\n").into_bytes());
        kustomization["resources"] = [list(kustomization, "/resources"), &[json!(OF_CHARTS)]].concat().into();
        Ok(())
    }

    fn chart(&mut self, chart: &Value, folder: &Path, home: &Path) -> Result<Rendered, RenderError> {
        let inherited = self.open.iter().rfind(|namespace| !namespace.is_empty()).map_or("", String::as_str);
        let mut release = HelmCall {
            name: or(text(chart, "/releaseName"), "release-name").to_owned(),
            namespace: or(text(chart, "/namespace"), inherited).to_owned(),
            flags: strings(chart, "/apiVersions").iter().map(|it| format!("--api-versions={it}")).collect(),
            ..HelmCall::default()
        };
        if let Some(name) = chart["valuesFile"].as_str() {
            let path = self.local(folder, name)?;
            release.add_file(self.tree, &path)?;
        }
        release.add_inline(&chart["valuesInline"]);
        for name in strings(chart, "/additionalValuesFiles") {
            let path = self.local(folder, name)?;
            release.add_file(self.tree, &path)?;
        }
        if !matches!(text(chart, "/valuesMerge"), "" | "override") {
            return Err(RenderError::Unsupported("wavetank knows only `valuesMerge: override`".to_owned()));
        }

        let [name, version, repository] = ["/name", "/version", "/repo"].map(|field| scalar_at(chart, field));
        let mut path = join(home, &name);
        if !is_chart(&self.tree.files, &path) || !version.is_empty() && !repository.is_empty() {
            path = charts::find(self.tree, &Wanted { name, version, repository }, None, &mut self.found.notes)?;
        }
        release.render(self.tree, &path)
    }

    /// With the built-in kustomize.
    pub fn build(&self, folder: &Path) -> Result<Vec<kubectl::Kustomized>, String> {
        kubectl::kustomized_with_origins(self, &format!("/{}", with_slashes(folder)))
    }

    /// The file that kustomize means by a path.
    pub fn path(&self, path: &str) -> PathBuf {
        join(self.tree.root.ancestors().last().unwrap_or(&self.tree.root), path)
    }
}

impl kubectl::Files for Layers<'_> {
    fn read(&self, path: &str) -> Result<String, String> {
        decode_marked(self.bytes(path)?)
    }

    fn bytes(&self, path: &str) -> Result<Vec<u8>, String> {
        self.files.get(&self.path(path)).cloned().ok_or_else(|| kubectl::MISSING.to_owned())
    }

    /// kustomize only asks whether it is a folder.
    fn list(&self, path: &str) -> Option<Vec<String>> {
        self.entered.contains(&self.path(path)).then(Vec::new)
    }
}

fn marked_as_helm(mut object: Value) -> String {
    let mut annotations = object["metadata"]["annotations"].as_object().cloned().unwrap_or_default();
    annotations.insert(FROM_HELM.to_owned(), "true".into());
    object["metadata"]["annotations"] = annotations.into();
    api::yaml_text(&object)
}

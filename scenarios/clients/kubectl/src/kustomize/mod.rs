//! `kubectl kustomize` and `-k`: builds manifests from a folder with a kustomization.
//!
//! A layer collects the objects of its resources, which may be layers themselves, and changes them. References to names
//! follow at the end. The result is that of the real program, or an error; a test compares them on generated overlays.
//! Models: sigs.k8s.io/kustomize v5.8.1 api/internal/target/{kusttarget,kusttarget_configplugin}.go,
//! api/internal/builtins/{SortOrderTransformer,HashTransformer}.go;
//! kubernetes v1.36.2 staging/src/k8s.io/cli-runtime/pkg/resource/kustomizevisitor.go.
//! Left out, with an error: remote resources, `replacements`, `vars`, `buildMetadata`, Helm charts, plugins.

#[cfg(test)]
mod comparison_tests;
mod fields;
mod generate;
mod item;
mod merge;
mod patches;
mod references;
mod scalars;
mod transform;

use std::collections::BTreeSet;

use api::json::{strings, text};
use api::size::{self, Allowance};
use api::{yaml, yaml_out};
use serde_json::Value;

use self::item::{Item, check_unique, group_and_version, or};
pub use self::scalars::remove_quoted_yaml;
use super::errors::Failure;
use super::files::{Files, SavedFile};
use super::flags::{Args, Flag, Takes};
use super::go_path::clean as clean_path;
use super::replay::{Session, Step};

pub(crate) const FLAGS: &[Flag] = &[
    ("output", 'o', Takes::Text),
    ("load-restrictor", ' ', Takes::Text),
    ("enable-alpha-plugins", ' ', Takes::Bool),
    ("enable-helm", ' ', Takes::Bool),
    ("helm-command", ' ', Takes::Text),
    ("network", ' ', Takes::Bool),
    ("network-name", ' ', Takes::Text),
    ("as-current-user", ' ', Takes::Bool),
    ("env", 'e', Takes::List),
    ("mount", ' ', Takes::List),
];

/// The names that the file of a kustomization may have.
pub const KUSTOMIZATIONS: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// Maximum number of layers within each other, and of layers in a build: one that two others use is built twice, so a
/// few files can ask for billions.
const MAX_DEPTH: usize = 50;
const MAX_LAYERS: usize = 5_000;

/// Marks the objects of a chart, which keep their namespace.
pub const FROM_HELM: &str = "internal.config.kubernetes.io/helm-generated";
/// Annotations that no result has.
const REMOVED: [&str; 6] = [
    FROM_HELM,
    "alpha.config.kubernetes.io/transformations",
    "config.k8s.io/id",
    "config.kubernetes.io/index",
    "config.kubernetes.io/origin",
    "config.kubernetes.io/path",
];

/// Outdated fields and what replaces them.
const OUTDATED: &[(&str, &str)] = &[
    ("bases", "resources"),
    ("commonLabels", "labels"),
    ("patchesStrategicMerge", "patches"),
    ("patchesJson6902", "patches"),
];

/// Kinds that come first, in this order, and those that come last.
const FIRST: &[&str] = &[
    "Namespace",
    "ResourceQuota",
    "StorageClass",
    "CustomResourceDefinition",
    "ServiceAccount",
    "PodSecurityPolicy",
    "Role",
    "ClusterRole",
    "RoleBinding",
    "ClusterRoleBinding",
    "ConfigMap",
    "Secret",
    "Endpoints",
    "Service",
    "LimitRange",
    "PriorityClass",
    "PersistentVolume",
    "PersistentVolumeClaim",
    "Deployment",
    "StatefulSet",
    "CronJob",
    "PodDisruptionBudget",
];
const LAST: &[&str] = &["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"];

/// An object of a build, and where it comes from.
#[derive(Clone)]
pub struct Kustomized {
    pub object: Value,
    pub file: String,
    pub line: usize,
    /// What a patch of the outermost kustomization calls it. The namespace may be empty.
    pub patch_name: String,
    pub patch_namespace: String,
}

/// Why a kustomization is not built.
pub struct KustomizeError {
    pub message: String,
    /// False if the real kustomize may be able to build it.
    pub is_certain: bool,
}

/// Which files a kustomization may name, as with `--load-restrictor`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reach {
    OwnFolder,
    Anywhere,
}

/// A kustomization with its files.
struct Layer<'a> {
    files: &'a dyn Files,
    reach: Reach,
    folder: String,
    file: String,
    kustomization: Value,
}

/// What a build reads and what it warns of.
struct Build<'a> {
    files: &'a dyn Files,
    reach: Reach,
    warnings: Vec<String>,
    /// The folders that are being built, the outermost first.
    open: Vec<String>,
    layers: usize,
    /// What the layers may still add to their objects; each file raises it once.
    allowance: Allowance<'static>,
    counted: BTreeSet<String>,
}

/// `kubectl kustomize DIR`
pub(crate) fn print(session: &mut Session, args: &Args) -> Step<()> {
    let folder = match args.words.as_slice() {
        [] => ".",
        [folder] => folder,
        _ => return Err(Failure::message("specify one path to kustomization.yaml").into()),
    };
    let reach = if args.text("load-restrictor") == "LoadRestrictionsNone" { Reach::Anywhere } else { Reach::OwnFolder };
    let objects = build_with(session, folder, reach)?;
    let documents: Vec<String> = objects.iter().map(yaml_out::yaml).collect();
    let text = documents.join("---\n");
    match args.text("output") {
        "" => session.print(&text),
        path if session.files.list(path).is_some() => {
            return Err(Failure::not_simulated("a folder for --output is not simulated").into());
        }
        path => {
            let path = path.trim_start_matches("./").to_owned();
            let content = Some(text.into_bytes().into());
            session.save(vec![SavedFile { path, content }])?;
        }
    }
    Ok(())
}

/// The objects of a folder, in the order in which kubectl sends them.
pub(crate) fn build(session: &mut Session, folder: &str) -> Result<Vec<Value>, Failure> {
    build_with(session, folder, Reach::OwnFolder)
}

fn build_with(session: &mut Session, folder: &str, reach: Reach) -> Result<Vec<Value>, Failure> {
    let mut build = Build::new(session.files, reach);
    let built = build.all(folder);
    build.warnings.iter().for_each(|warning| session.error_line(warning));
    let built = built?;
    // Versions of kustomize compute different hashes for the same content.
    for item in built.iter().filter(|item| item.is_hashed) {
        if let Some((_, hash)) = item.name().rsplit_once('-') {
            session.note_reading(crate::ReadingKind::Random, "", hash);
        }
    }
    Ok(built.into_iter().map(|item| item.object).collect())
}

/// The objects that `kubectl kustomize` prints for a folder, with their origins. `files` alone decides what may be
/// read.
pub fn kustomized_with_origins(files: &dyn Files, folder: &str) -> Result<Vec<Kustomized>, KustomizeError> {
    let built = Build::new(files, Reach::Anywhere).all(folder).map_err(|failure| KustomizeError {
        is_certain: matches!(failure, Failure::Unbuildable(_)),
        message: failure.text(),
    })?;
    let with_origin = |Item { object, file, line, for_patches: (patch_name, patch_namespace), .. }| Kustomized {
        object,
        file,
        line,
        patch_name,
        patch_namespace,
    };
    Ok(built.into_iter().map(with_origin).collect())
}

/// Whether kustomize would fetch a path from another machine.
pub fn is_remote_resource(entry: &str) -> bool {
    let first = entry.split('/').next().unwrap_or(entry).to_lowercase();
    first.contains(':')
        || first == "github.com"
        || first.contains('@') && entry.contains('/')
        || entry.contains("?ref=")
}

/// Rank of the kind, then group, version and kind, then namespace and name.
fn order(item: &Item) -> (usize, String, String) {
    let kind = item.kind();
    let place = |list: &[&str]| list.iter().position(|known| *known == kind);
    let rank = place(FIRST).unwrap_or(FIRST.len() + place(LAST).map_or(0, |at| at + 1));

    let (group, version) = group_and_version(item.api_version());
    let group = or(group, if kind == "Namespace" { "!" } else { "~G" });
    (rank, format!("{group}_{}_{kind}", or(version, "~V")), format!("{}|{}", or(&item.namespace(), "~X"), item.name()))
}

/// Gives an object the values and the name with which it is printed.
fn finish(item: &mut Item) {
    let metadata = &mut item.object["metadata"];
    if let Some(annotations) = metadata.get_mut("annotations").and_then(Value::as_object_mut) {
        annotations.retain(|key, _| !REMOVED.contains(&key.as_str()));
    }
    scalars::to_texts(metadata, "annotations");
    scalars::resolve(&mut item.object);

    if item.is_hashed {
        item.rename(format!("{}-{}", item.name(), generate::hash(&item.object)));
    }
}

impl<'a> Build<'a> {
    fn new(files: &'a dyn Files, reach: Reach) -> Self {
        let allowance = Allowance::for_text("");
        Build { files, reach, warnings: Vec::new(), open: Vec::new(), layers: 0, allowance, counted: BTreeSet::new() }
    }

    fn all(&mut self, folder: &str) -> Result<Vec<Item>, Failure> {
        let top = self.enter(&clean_path(folder))?;
        let mut items = self.layer(&top, Vec::new())?;
        items.iter_mut().for_each(finish);
        references::follow(&mut items)?;
        check_unique(&items)?;

        let local = "/metadata/annotations/config.kubernetes.io~1local-config";
        items.retain(|item| item.object.pointer(local).is_none_or(|is_local| is_local == "false"));
        match &top.kustomization["sortOptions"] {
            options if options.is_null() || options["order"] == "legacy" => items.sort_by_cached_key(order),
            options if options["order"] == "fifo" => {}
            _ => return Err(Failure::message("the field 'sortOptions.order' must be one of [fifo, legacy]")),
        }
        Ok(items)
    }

    fn enter(&mut self, folder: &str) -> Result<Layer<'a>, Failure> {
        if let Some(visited) = self.open.iter().find(|inner| is_within(inner, folder)) {
            let text = format!("cycle detected: candidate root '{folder}' contains visited root '{visited}'");
            return Err(Failure::Unbuildable(text));
        }
        self.layers += 1;
        if self.layers > MAX_LAYERS || self.open.len() >= MAX_DEPTH {
            let maximum = format!("{MAX_LAYERS} kustomizations in a build, {MAX_DEPTH} within each other");
            return Err(Failure::message(format!("'{folder}' exceeds wavetank's maximum of {maximum}")));
        }

        self.files.enter_layer(folder);
        let (file, kustomization) = self.kustomization(folder)?;
        Ok(Layer { files: self.files, reach: self.reach, folder: folder.to_owned(), file, kustomization })
    }

    /// Builds a base, or a component, which changes the objects collected so far.
    fn inner_layer(&mut self, folder: &str, kind: &str, items: Vec<Item>) -> Result<Vec<Item>, Failure> {
        let layer = self.enter(folder)?;
        let found = or(text(&layer.kustomization, "/kind"), "Kustomization");
        if found != kind {
            return Err(Failure::Unbuildable(format!("expected kind '{kind}' for path '{folder}' but got '{found}'")));
        }
        self.layer(&layer, items)
    }

    fn layer(&mut self, layer: &Layer<'_>, mut items: Vec<Item>) -> Result<Vec<Item>, Failure> {
        let Layer { folder, kustomization, .. } = layer;
        self.open.push(folder.clone());
        for entry in ["/resources", "/bases"].iter().flat_map(|field| strings(kustomization, field)) {
            items.extend(self.resource(layer, entry)?);
        }
        check_unique(&items)?;

        let before = size_of_all(&items);
        generate::generate(layer, &mut items)?;
        for component in strings(kustomization, "/components") {
            items = self.inner_layer(&join(folder, component), "Component", items)?;
            check_unique(&items)?;
        }
        self.open.pop();

        patches::strategic(layer, &mut items)?;
        patches::patches(layer, &mut items)?;
        items.iter_mut().for_each(|item| item.for_patches = (item.name().to_owned(), item.namespace()));
        transform::namespace(kustomization, &mut items)?;
        transform::names(kustomization, &mut items);
        transform::labels(kustomization, &mut items)?;
        transform::annotations(kustomization, &mut items)?;
        patches::json(layer, &mut items)?;
        transform::replicas(kustomization, &mut items)?;
        transform::images(kustomization, &mut items)?;

        self.count(folder, size_of_all(&items).saturating_sub(before))?;
        Ok(items)
    }

    /// Counts the bytes that a file or a layer has added; the first time, they are input.
    fn count(&mut self, path: &str, bytes: usize) -> Result<(), Failure> {
        if self.counted.insert(path.to_owned()) {
            self.allowance.add_input(bytes);
        }
        self.allowance
            .spend(bytes)
            .map_err(|why| Failure::message(format!("accumulating resources from '{path}': {why}")))
    }

    /// Its path and content.
    fn kustomization(&mut self, folder: &str) -> Result<(String, Value), Failure> {
        let mut found = Vec::new();
        for path in KUSTOMIZATIONS.iter().map(|file| format!("{folder}/{file}")) {
            match self.files.read(&path) {
                Ok(content) => found.push((path, content)),
                Err(why) if why == crate::MISSING || why == "not a directory" => {}
                Err(why) => return Err(Failure::message(format!("open {path}: {why}"))),
            }
        }
        let (path, content) = match found.as_slice() {
            [one] => one,
            [] if self.files.list(folder).is_none() => {
                return Err(Failure::message(format!(
                    "must build at directory: not a valid directory: evalsymlink failure on '{folder}' : lstat \
                     {folder}: no such file or directory"
                )));
            }
            [] => {
                return Err(Failure::message(format!(
                    "unable to find one of 'kustomization.yaml', 'kustomization.yml' or 'Kustomization' in directory \
                     '{folder}'"
                )));
            }
            _ => return Err(Failure::message(format!("Found multiple kustomization files: {folder}"))),
        };
        let kustomization = yaml::value(content).map_err(|why| {
            Failure::message(format!("invalid Kustomization: error converting YAML to JSON: yaml: {why}"))
        })?;
        fields::check(&kustomization)?;

        for (field, instead) in OUTDATED.iter().filter(|(field, _)| kustomization.get(field).is_some()) {
            self.warnings.push(format!(
                "# Warning: '{field}' is deprecated. Please use '{instead}' instead. Run 'kustomize edit fix' to update \
                 your Kustomization automatically."
            ));
        }
        Ok((clean_path(path), kustomization))
    }

    /// The objects of a file, or of another layer.
    fn resource(&mut self, layer: &Layer<'_>, entry: &str) -> Result<Vec<Item>, Failure> {
        if is_remote_resource(entry) {
            return Err(Failure::not_simulated(format!("\"{entry}\": reading resources from URLs is not simulated")));
        }
        let path = join(&layer.folder, entry);
        if self.files.list(&path).is_some() {
            return self.inner_layer(&path, "Kustomization", Vec::new());
        }

        let failed = |why: String| Failure::message(format!("accumulating resources: {why}"));
        let content = layer.read(entry).map_err(|failure| failed(failure.text()))?;
        let items = Item::read_all(&content, &path).map_err(|reason| {
            reason
                .into_failure(|why| format!("accumulating resources: accumulation err='{why}': invalid file '{path}'"))
        })?;
        self.count(&path, size_of_all(&items))?;
        Ok(items)
    }
}

impl Layer<'_> {
    /// The path of a file that the kustomization names.
    fn path(&self, entry: &str) -> Result<String, Failure> {
        let path = join(&self.folder, entry);
        // An absolute path cannot be compared with a relative folder.
        if self.reach == Reach::OwnFolder && !entry.starts_with('/') && !is_within(&path, &self.folder) {
            return Err(Failure::message(format!("security; file '{path}' is not in or below '{}'", self.folder)));
        }
        Ok(path)
    }

    fn read(&self, entry: &str) -> Result<String, Failure> {
        let path = self.path(entry)?;
        self.files.read(&path).map_err(|why| Failure::message(format!("'{entry}': open {path}: {why}")))
    }
}

fn size_of_all(items: &[Item]) -> usize {
    items.iter().map(|item| size::of(&item.object)).sum()
}

fn is_within(path: &str, folder: &str) -> bool {
    let below =
        if folder == "." { Some(path) } else { path.strip_prefix(&format!("{}/", folder.trim_end_matches('/'))) };
    path == folder || below.is_some_and(|below| below.split('/').next() != Some(".."))
}

/// A path that begins with `..` is left to [`Files`], which knows how far a script may read.
fn join(folder: &str, entry: &str) -> String {
    if entry.starts_with('/') { clean_path(entry) } else { clean_path(&format!("{folder}/{entry}")) }
}

#[cfg(test)]
mod tests {
    use crate::testing::fake_server::FakeServer;

    const DEPLOYMENT: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  template:
    spec:
      containers:
      - {name: a, image: nginx, envFrom: [{configMapRef: {name: cfg}}]}
---
apiVersion: v1
kind: Service
metadata: {name: svc}
spec: {selector: {run: x}, ports: [{port: 80}]}
";

    fn server(files: &[(&str, &str)]) -> FakeServer {
        let files = files.iter().map(|(name, text)| (name.to_string(), text.to_string())).collect();
        let mut server = FakeServer::default();
        server.files = files;
        server
    }

    /// The expected text was printed by kubectl 1.34 for these files.
    #[test]
    fn names_labels_images_and_references_are_changed_together() {
        let kustomization = "\
namePrefix: dev-
commonLabels: {app: web}
resources: [d.yaml]
configMapGenerator: [{name: cfg, literals: [a=1, b=\"x y\"]}]
secretGenerator: [{name: sec, literals: [p=q]}]
images: [{name: nginx, newTag: \"1.99\"}]
replicas: [{name: web, count: 4}]
";
        let expected = "\
apiVersion: v1
data:
  a: \"1\"
  b: x y
kind: ConfigMap
metadata:
  labels:
    app: web
  name: dev-cfg-8h58kkhgh4
---
apiVersion: v1
data:
  p: cQ==
kind: Secret
metadata:
  labels:
    app: web
  name: dev-sec-hb2dth72f6
type: Opaque
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app: web
  name: dev-svc
spec:
  ports:
  - port: 80
  selector:
    app: web
    run: x
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app: web
  name: dev-web
spec:
  replicas: 4
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
      - envFrom:
        - configMapRef:
            name: dev-cfg-8h58kkhgh4
        image: nginx:1.99
        name: a
";
        let mut server = server(&[("k/kustomization.yaml", kustomization), ("k/d.yaml", DEPLOYMENT)]);
        let built = server.kubectl("kustomize k");
        assert_eq!(built.stdout, expected);
        assert!(built.stderr.starts_with("# Warning: 'commonLabels' is deprecated. Please use 'labels' instead."));
    }

    #[test]
    fn an_overlay_changes_its_base() {
        let base = "resources: [d.yaml]\n";
        let overlay = "\
resources: [../../base]
namespace: prod
nameSuffix: -v2
patches:
- path: memory.yaml
- target: {kind: Service}
  patch: |-
    - {op: replace, path: /spec/ports/0/port, value: 8080}
";
        let patch = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {template: {spec: {containers: \
             [{name: a, command: [run]}]}}}}";
        let mut server = server(&[
            ("base/kustomization.yaml", base),
            ("base/d.yaml", DEPLOYMENT),
            ("overlays/prod/kustomization.yaml", overlay),
            ("overlays/prod/memory.yaml", patch),
        ]);
        assert_eq!(
            server.kubectl("apply -k overlays/prod").stdout,
            "service/svc-v2 created\ndeployment.apps/web-v2 created\n"
        );
        assert_eq!(server.objects["services/prod/svc-v2"]["spec"]["ports"][0]["port"], 8080);
        let container = &server.objects["deployments/prod/web-v2"]["spec"]["template"]["spec"]["containers"][0];
        assert_eq!((&container["image"], &container["command"][0]), (&"nginx".into(), &"run".into()));
        assert_eq!(server.kubectl("delete -k overlays/prod").exit_code, 0);
        for (folder, resources) in [("a", "[../b]"), ("b", "[../a]"), ("self", "[.]")] {
            let kustomization = format!("resources: {resources}\n");
            server.files.insert(format!("{folder}/kustomization.yaml"), kustomization);
        }
        for folder in ["a", "self"] {
            let cycle = server.kubectl(&format!("kustomize {folder}")).stderr;
            assert!(cycle.contains("cycle detected: candidate root"), "{cycle}");
        }
        let missing = server.kubectl("apply -k overlays").stderr;
        assert!(missing.starts_with("error: unable to find one of 'kustomization.yaml'"), "{missing}");
    }

    #[test]
    fn layers_that_use_each_other_twice_end_at_a_maximum() {
        let large =
            format!("{{apiVersion: v1, kind: ConfigMap, metadata: {{name: a}}, data: {{a: {}}}}}", "x".repeat(1 << 20));
        let generated = "configMapGenerator: [{name: a, files: [map.yaml]}]";
        for (base, expected) in [("resources: []", "5000 kustomizations"), (generated, "32 MiB plus")] {
            let mut server = server(&[("0/kustomization.yaml", base), ("0/map.yaml", &large)]);
            for layer in 1..=20 {
                server.files.insert(format!("{layer}/kustomization.yaml"), "resources: [a, b]".to_owned());
                for side in ["a", "b"] {
                    let text = format!("{{resources: [../../{}], namePrefix: {side}}}", layer - 1);
                    server.files.insert(format!("{layer}/{side}/kustomization.yaml"), text);
                }
            }
            let error = server.kubectl("kustomize 20").stderr;
            assert!(error.contains(expected), "{error}");
        }
    }
}

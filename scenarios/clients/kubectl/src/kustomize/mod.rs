//! `kubectl kustomize` and `-k`: builds manifests from a folder with a kustomization.
//!
//! A layer collects the objects of its resources, which may be layers themselves, and changes them. References to names
//! follow each change.
//! Models: sigs.k8s.io/kustomize v5.8.1 api/internal/target/{kusttarget,kusttarget_configplugin}.go,
//! api/internal/builtins/{SortOrderTransformer,HashTransformer}.go, api/types/kustomization.go;
//! kubernetes v1.36.2 staging/src/k8s.io/cli-runtime/pkg/resource/kustomizevisitor.go.
//! Left out, with an error: remote resources, `replacements`, `vars`, Helm charts, plugins.
//! Left out, in the limits as "`sortOptions` and `buildMetadata`": these two fields.

mod generate;
mod patches;
mod references;
mod transform;

use std::collections::BTreeSet;

use api::json::{list, name, namespace, strings, text};
use api::size::{self, Allowance};
use api::{yaml, yaml_out};
use serde_json::Value;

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

/// Fields that are carried out.
const KNOWN: &[&str] = &[
    "apiVersion",
    "kind",
    "metadata",
    "resources",
    "bases",
    "components",
    "namePrefix",
    "nameSuffix",
    "namespace",
    "commonLabels",
    "labels",
    "commonAnnotations",
    "configMapGenerator",
    "secretGenerator",
    "generatorOptions",
    "images",
    "replicas",
    "patches",
    "patchesStrategicMerge",
    "patchesJson6902",
    "sortOptions",
    "buildMetadata",
];

/// Fields that kustomize has and this module does not carry out.
const MISSING: &[&str] = &[
    "replacements",
    "vars",
    "helmCharts",
    "helmGlobals",
    "helmChartInflationGenerator",
    "generators",
    "transformers",
    "validators",
    "configurations",
    "crds",
    "openapi",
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

/// An object of a layer.
#[derive(Clone, Debug)]
struct Item {
    object: Value,
    /// Its earlier names, the first one first.
    earlier: Vec<String>,
    /// Whether the name gets a hash of the content.
    hashed: bool,
}

impl Item {
    fn new(object: Value) -> Item {
        Item { object, earlier: Vec::new(), hashed: false }
    }

    fn kind(&self) -> &str {
        text(&self.object, "/kind")
    }

    fn is_called(&self, wanted: &str) -> bool {
        name(&self.object) == wanted || self.earlier.iter().any(|earlier| earlier == wanted)
    }

    fn rename(&mut self, new: String) {
        let old = name(&self.object).to_string();
        if old != new {
            self.earlier.push(old);
            self.object["metadata"]["name"] = new.into();
        }
    }
}

/// What a build reads and what it warns of.
struct Build<'a> {
    files: &'a dyn Files,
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
    let objects = build(session, folder)?;
    let documents: Vec<String> = objects.iter().map(yaml_out::yaml).collect();
    let text = documents.join("---\n");
    match args.text("output") {
        "" => session.print(&text),
        path if session.files.list(path).is_some() => {
            return Err(Failure::message("a folder for --output is not simulated").into());
        }
        path => {
            let (path, content) = (path.trim_start_matches("./").to_owned(), Some(text.into_bytes().into()));
            session.save(vec![SavedFile { path, content }])?;
        }
    }
    Ok(())
}

/// The objects of a folder, in the order in which kubectl sends them.
pub(crate) fn build(session: &mut Session, folder: &str) -> Result<Vec<Value>, Failure> {
    let mut warnings = Vec::new();
    let built = objects(session.files, folder, &mut warnings);
    warnings.iter().for_each(|warning| session.error_line(warning));
    built
}

/// The objects that `kubectl kustomize` prints for a folder.
///
/// # Errors
/// The message of kubectl.
pub fn kustomized(files: &dyn Files, folder: &str) -> Result<Vec<Value>, String> {
    objects(files, folder, &mut Vec::new()).map_err(|failure| failure.text())
}

fn objects(files: &dyn Files, folder: &str, warnings: &mut Vec<String>) -> Result<Vec<Value>, Failure> {
    let (allowance, counted) = (Allowance::for_text(""), BTreeSet::new());
    let mut build = Build { files, warnings: Vec::new(), open: Vec::new(), layers: 0, allowance, counted };
    let built = build.layer(&clean_path(folder), Vec::new());
    *warnings = build.warnings;
    let mut items = built?;
    for item in items.iter_mut().filter(|item| item.hashed) {
        let hashed = format!("{}-{}", name(&item.object), generate::hash(&item.object));
        item.rename(hashed);
    }
    references::follow(&mut items)?;
    items.retain(|item| text(&item.object, "/metadata/annotations/config.kubernetes.io~1local-config") != "true");
    items.sort_by_cached_key(|item| order(&item.object));
    Ok(items.into_iter().map(|item| item.object).collect())
}

/// Rank of the kind, then group, version and kind, then namespace and name.
fn order(object: &Value) -> (i64, String, String, String) {
    let kind = text(object, "/kind");
    let place = |list: &[&str]| list.iter().position(|known| *known == kind).and_then(|at| i64::try_from(at).ok());
    let rank = place(FIRST).map(|at| at - 100).or(place(LAST).map(|at| at + 1)).unwrap_or(0);
    let version = text(object, "/apiVersion");
    let (group, version) = version.split_once('/').unwrap_or(("~G", version));
    let namespace = Some(namespace(object)).filter(|namespace| !namespace.is_empty()).unwrap_or("~X");
    (rank, format!("{group}_{version}_{kind}"), namespace.into(), name(object).into())
}

impl Build<'_> {
    /// Builds a folder. A component changes the objects collected so far, `items`.
    fn layer(&mut self, folder: &str, items: Vec<Item>) -> Result<Vec<Item>, Failure> {
        let within = |inner: &&String| {
            let below = if folder == "." { Some(inner.as_str()) } else { inner.strip_prefix(&format!("{folder}/")) };
            *inner == folder || below.is_some_and(|below| below.split('/').next() != Some(".."))
        };
        if let Some(visited) = self.open.iter().find(within) {
            let text = format!("cycle detected: candidate root '{folder}' contains visited root '{visited}'");
            return Err(Failure::message(text));
        }
        self.layers += 1;
        if self.layers > MAX_LAYERS || self.open.len() >= MAX_DEPTH {
            let maximum = format!("{MAX_LAYERS} kustomizations in a build, {MAX_DEPTH} within each other");
            return Err(Failure::message(format!("'{folder}' exceeds wavetank's maximum of {maximum}")));
        }
        self.files.enter_layer(folder);
        self.open.push(folder.to_owned());
        let built = self.changed_layer(folder, items);
        self.open.pop();
        built
    }

    fn changed_layer(&mut self, folder: &str, items: Vec<Item>) -> Result<Vec<Item>, Failure> {
        let kustomization = self.kustomization(folder)?;
        let mut items = items;
        for field in ["/resources", "/bases"] {
            for entry in strings(&kustomization, field) {
                let added = self.resource(folder, entry)?;
                items.extend(added);
            }
        }
        let before = size_of_all(&items);
        generate::generate(self.files, folder, &kustomization, &mut items)?;
        for component in strings(&kustomization, "/components") {
            items = self.layer(&join(folder, component), items)?;
        }
        patches::strategic(self.files, folder, &kustomization, &mut items)?;
        patches::patches(self.files, folder, &kustomization, &mut items)?;
        transform::namespace(&kustomization, &mut items);
        transform::names(&kustomization, &mut items);
        transform::labels(&kustomization, &mut items);
        transform::annotations(&kustomization, &mut items);
        patches::json(self.files, folder, &kustomization, &mut items)?;
        transform::replicas(&kustomization, &mut items)?;
        transform::images(&kustomization, &mut items);
        self.count(folder, size_of_all(&items).saturating_sub(before))?;
        references::follow(&mut items)?;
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

    fn kustomization(&mut self, folder: &str) -> Result<Value, Failure> {
        let mut found = Vec::new();
        for path in KUSTOMIZATIONS.iter().map(|file| format!("{folder}/{file}")) {
            match self.files.read(&path) {
                Ok(content) => found.push(content),
                Err(why) if why == crate::MISSING || why == "not a directory" => {}
                Err(why) => return Err(Failure::message(format!("open {path}: {why}"))),
            }
        }
        let content = match found.as_slice() {
            [content] => content,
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
        if !kustomization.is_object() {
            return Err(Failure::message("kustomization.yaml is empty"));
        }
        for field in kustomization.as_object().into_iter().flat_map(|map| map.keys()) {
            if MISSING.contains(&field.as_str()) {
                return Err(Failure::message(format!("the field {field} of a kustomization is not simulated")));
            }
            if !KNOWN.contains(&field.as_str()) {
                return Err(Failure::message(format!("invalid Kustomization: json: unknown field \"{field}\"")));
            }
        }
        for (field, instead) in OUTDATED.iter().filter(|(field, _)| kustomization.get(field).is_some()) {
            self.warnings.push(format!(
                "# Warning: '{field}' is deprecated. Please use '{instead}' instead. Run 'kustomize edit fix' to update \
                 your Kustomization automatically."
            ));
        }
        Ok(kustomization)
    }

    /// The objects of a file, or of another layer.
    fn resource(&mut self, folder: &str, entry: &str) -> Result<Vec<Item>, Failure> {
        if entry.contains("://") || entry.starts_with("github.com/") {
            return Err(Failure::message(format!("\"{entry}\": reading resources from URLs is not simulated")));
        }
        let path = join(folder, entry);
        if self.files.list(&path).is_some() {
            return self.layer(&path, Vec::new());
        }
        let content = read(self.files, folder, entry)
            .map_err(|failure| Failure::message(format!("accumulating resources: {}", failure.text())))?;
        let documents = yaml::documents(&content).map_err(|why| {
            Failure::message(format!("accumulating resources: accumulation err='{why}': invalid file '{path}'"))
        })?;
        self.count(&path, documents.iter().map(size::of).sum())?;
        let items = documents.iter().flat_map(|document| match text(document, "/kind").ends_with("List") {
            true => list(document, "/items").to_vec(),
            false => vec![document.clone()],
        });
        Ok(items.map(Item::new).collect())
    }
}

fn size_of_all(items: &[Item]) -> usize {
    items.iter().map(|item| size::of(&item.object)).sum()
}

/// Reads a file that a kustomization names.
fn read(files: &dyn Files, folder: &str, entry: &str) -> Result<String, Failure> {
    let path = join(folder, entry);
    files.read(&path).map_err(|why| Failure::message(format!("'{entry}': open {path}: {why}")))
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
            for layer in 1..=40 {
                let text = format!("resources: [../{0}, ../{0}]", layer - 1);
                server.files.insert(format!("{layer}/kustomization.yaml"), text);
            }
            let error = server.kubectl("kustomize 40").stderr;
            assert!(error.contains(expected), "{error}");
        }
    }
}

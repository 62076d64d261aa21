//! What a Kustomization and a HelmRelease of Flux deploy.
//!
//! Models: github.com/fluxcd/pkg kustomize/{kustomize_generator,kustomize_varsub}.go, chartutil/values.go.
//! Left out, with an error: functions of variables other than a default.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use api::json::{list, name, namespace, scalar, scalar_at, strings, text};
use base64::prelude::{BASE64_STANDARD, Engine};
use host_files::program::ProgramError;
use regex::{Captures, Regex};
use serde_json::{Value, json};

use super::charts::{self, CHART, Wanted};
use super::delivery::{Following, Repository, without_schedule};
use super::error::RenderError;
use super::helm::{HelmCall, Values};
use super::kustomize;
use super::layers::kustomization_in;
use super::plain::{YAML, manifests};
use super::rendered::{Object, Rendered, or};
use super::tree::{Tree, has_extension, is_hidden, join, relative, with_slashes};
use crate::files::Role;

const SUBSTITUTE: &str = "kustomize.toolkit.fluxcd.io/substitute";
/// The name that `flux bootstrap` gives to the repository and to the Kustomization of a cluster.
const BOOTSTRAP: &str = "flux-system";

pub(super) fn is_source(object: &Object) -> bool {
    ["source.toolkit.fluxcd.io", "source.extensions.fluxcd.io"].contains(&object.api_group())
}

/// The lowest is followed first: the Kustomization of a cluster may patch the others, and they may bring variables.
pub(super) fn urgency(object: &Object) -> (bool, usize) {
    (name(&object.value) != BOOTSTRAP, list(&object.value, "/spec/postBuild/substituteFrom").len())
}

pub(super) fn kustomization(following: &mut Following<'_>) -> Result<Rendered, RenderError> {
    let spec = &following.object.value["spec"];
    let (_, folder) = locate(following, &spec["sourceRef"], or(text(spec, "/path"), "."))?;

    let mut edits = edits(spec);
    edits["namespace"] = spec["targetNamespace"].clone();
    if kustomization_in(following.tree, &folder).is_none() {
        edits["resources"] = resources(following.tree, &folder)?.into_iter().collect();
    }
    let mut rendered = kustomize::build(following.tree, &folder, &edits)?;

    substitute(following, &mut rendered.objects)?;
    Ok(rendered)
}

/// The fields that a Kustomization or a post-renderer shares with a kustomization.
fn edits(spec: &Value) -> Value {
    let same = ["namePrefix", "nameSuffix", "patches", "images", "components"];
    let mut edits: Value = same.into_iter().map(|field| (field, spec[field].clone())).collect();

    let as_text = |patch: &Value| json!({"target": patch["target"], "patch": patch["patch"].to_string()});
    edits["patchesJson6902"] = list(spec, "/patchesJson6902").iter().map(as_text).collect();
    edits["patchesStrategicMerge"] = list(spec, "/patchesStrategicMerge").iter().map(api::yaml_text).collect();
    edits
}

/// For a folder without a kustomization: all manifests below it, and each folder that has one.
fn resources(tree: &Tree, folder: &Path) -> Result<BTreeSet<String>, RenderError> {
    let is_manifest = |file: &Path| {
        let objects = tree.peek_text(file, Role::Kustomization).and_then(|text| manifests(&text, file));
        !objects.is_ok_and(|objects| objects.is_empty())
    };
    let resource = |file: &PathBuf| {
        let above = file.ancestors().skip(1).take_while(|above| *above != folder);
        let layer = above.filter(|above| kustomization_in(tree, above).is_some()).last();
        let path = layer.or_else(|| is_manifest(file).then_some(file.as_path()))?;
        Some(format!("./{}", with_slashes(&relative(folder, path))))
    };
    let files = tree.below(folder, &|inner| !tree.files.has_file(&inner.join(CHART)))?;
    Ok(files.iter().filter(|file| has_extension(file, &YAML) && !is_hidden(file)).filter_map(resource).collect())
}

pub(super) fn release(following: &mut Following<'_>) -> Result<Rendered, RenderError> {
    let object = following.object;
    let spec = &object.value["spec"];
    let target = text(spec, "/targetNamespace");
    let usual =
        if target.is_empty() { name(&object.value).to_owned() } else { format!("{target}-{}", name(&object.value)) };
    let mut release =
        HelmCall::of(object, or(text(spec, "/releaseName"), &usual), or(target, namespace(&object.value)));

    // They are read first, so that a change of them is noticed although the chart is missing.
    let referenced: Vec<_> = list(spec, "/valuesFrom").iter().map(|from| (from, data(following, from))).collect();
    let has_secret = referenced.iter().any(|(from, data)| from["kind"] == "Secret" && data.is_some());
    let chart = chart(following, &mut release)?;
    for (from, data) in referenced {
        let content = data.and_then(|mut data| data.remove(or(text(from, "/valuesKey"), "values.yaml")));
        match (content, text(from, "/targetPath")) {
            (Some(content), "") => release.values.push(Values::Text(content)),
            (Some(content), path) if content.starts_with(['"', '\'']) => {
                release.flags.push(format!("--set-string={path}={}", content.trim_matches(['"', '\''])));
            }
            (Some(content), path) => release.flags.push(format!("--set={path}={content}")),
            (None, path) => lacks_values(following, from, path, &mut release)?,
        }
    }
    release.add_inline(&spec["values"]);
    release.has_revisions = true;

    let mut rendered = release.render(following.tree, &chart).map_err(|error| match error {
        RenderError::Program(ProgramError::Failed(..)) if has_secret => {
            RenderError::Unsupported("helm fails, and its message may quote a Secret; run `helm template`".to_owned())
        }
        other => other,
    })?;
    for renderer in list(spec, "/postRenderers") {
        rendered.objects = kustomize::post_render(following.tree, &rendered.objects, &edits(&renderer["kustomize"]))?;
    }
    Ok(rendered)
}

/// A Secret is taken to have passwords. A ConfigMap may well have the number of replicas.
fn lacks_values(
    following: &mut Following<'_>,
    from: &Value,
    path: &str,
    release: &mut HelmCall,
) -> Result<(), RenderError> {
    let source = format!("{} {}", text(from, "/kind"), text(from, "/name"));
    if from["optional"] != true {
        if from["kind"] != "Secret" {
            return Err(RenderError::NotOnDisk { what: format!("the {source} with its values"), command: None });
        }
        release.flags.extend((!path.is_empty()).then(|| format!("--set-string={path}=unknown")));
    }
    following.found.note(format!("{} is rendered without the values in the {source}", following.object.title()));
    Ok(())
}

/// Finds the chart of a release, and adds the files with values that come with it.
fn chart(following: &mut Following<'_>, release: &mut HelmCall) -> Result<PathBuf, RenderError> {
    let own = &following.object.value["spec"];
    let reference = &own["chartRef"];
    if reference["kind"] == "ExternalArtifact" {
        return Ok(locate(following, reference, ".")?.1);
    }
    let spec = if reference.is_null() { own["chart"]["spec"].clone() } else { source(following, reference) };
    if spec.is_null() {
        let what = format!("its {} {}", or(text(reference, "/kind"), "chart"), text(reference, "/name"));
        return Err(RenderError::NotOnDisk { what, command: None });
    }
    let files = strings(&spec, "/valuesFiles");
    let is_optional = spec["ignoreMissingValuesFiles"] == true;

    let wanted = if reference["kind"] == "OCIRepository" {
        let (repository, name) = text(&spec, "/url").rsplit_once('/').unwrap_or_default();
        let version = or(text(&spec, "/ref/semver"), &scalar_at(&spec, "/ref/tag")).replace("latest", "");
        Wanted { name: name.to_owned(), version, repository: repository.to_owned() }
    } else if matches!(text(&spec, "/sourceRef/kind"), "" | "HelmRepository") {
        let repository = text(&source(following, &spec["sourceRef"]), "/url").to_owned();
        Wanted { name: text(&spec, "/chart").to_owned(), version: scalar_at(&spec, "/version"), repository }
    } else {
        let (root, chart) = locate(following, &spec["sourceRef"], text(&spec, "/chart"))?;
        for path in files.iter().map(|file| join(&root, file)) {
            if !is_optional || following.tree.files.has(&path) {
                release.values.push(Values::Text(following.tree.text(&path, Role::File)?));
            }
        }
        return Ok(chart);
    };

    release.values.extend(files.into_iter().map(|name| Values::InChart { name: name.to_owned(), is_optional }));
    charts::find(following.tree, &wanted, None, &mut following.found.notes)
}

/// The root of a source, and a path in it.
fn locate(following: &mut Following<'_>, reference: &Value, path: &str) -> Result<(PathBuf, PathBuf), RenderError> {
    let generated = (reference["kind"] == "ExternalArtifact").then(|| generated(following, reference, path)).flatten();
    let (reference, path) = generated.unwrap_or_else(|| (reference.clone(), path.to_owned()));

    let spec = source(following, &reference);
    let is_git = reference["kind"] == "GitRepository";
    let is_own = reference["name"] == BOOTSTRAP;
    // Any repository has a root, so only a longer path shows that an artifact was made from this one.
    if !is_git && !is_own && kubectl::clean_path(&path) == "." {
        let what = format!("its {} {}", text(&reference, "/kind"), text(&reference, "/name"));
        return Err(RenderError::NotOnDisk { what, command: None });
    }

    let repository = Repository { url: text(&spec, "/url"), revision: &spec["ref"], is_own: is_own || !is_git };
    let root = following.root_of(&repository, &path)?;
    Ok((root.clone(), join(&root, &path)))
}

/// The source from which an ArtifactGenerator copies a path of its artifact, and the path there.
fn generated(following: &Following<'_>, reference: &Value, path: &str) -> Option<(Value, String)> {
    let wanted = join(Path::new("@artifact"), path);
    let mut generators = following.known.into_iter().flatten().filter(|it| it.kind() == "ArtifactGenerator");
    generators.find_map(|generator| {
        let artifact = list(&generator.value, "/spec/artifacts").iter().find(|it| it["name"] == reference["name"])?;
        list(artifact, "/copy").iter().rev().find_map(|copy| {
            let below = wanted.strip_prefix(text(copy, "/to")).ok()?;
            let (alias, from) = text(copy, "/from").strip_prefix('@')?.strip_suffix("**")?.split_once('/')?;
            let source = list(&generator.value, "/spec/sources").iter().find(|it| it["alias"] == alias)?;
            Some((source.clone(), format!("./{from}{}", with_slashes(below))))
        })
    })
}

fn referred<'a>(objects: &'a [Object], reference: &Value, from: &Object) -> Option<&'a Value> {
    let wanted = or(text(reference, "/namespace"), namespace(&from.value));
    objects.iter().map(|object| &object.value).rfind(|it| {
        it["kind"] == reference["kind"] && reference["name"] == name(it) && ["", wanted].contains(&namespace(it))
    })
}

/// The spec of a source, also of one outside of the folders that the user has named; null if there is none.
fn source(following: &mut Following<'_>, reference: &Value) -> Value {
    let Following { tree, object, known, .. } = following;
    let near = known.iter().find_map(|objects| referred(objects, reference, object));
    if near.is_none() && tree.flux_sources.is_none() {
        tree.open(&tree.root.clone());
        tree.flux_sources = Some(all_sources(tree));
    }

    let found = near.or_else(|| referred(tree.flux_sources.as_ref()?, reference, object));
    let spec = found.map(|source| without_schedule(&source["spec"])).unwrap_or_default();
    tree.depend_on(&spec);
    spec
}

fn all_sources(tree: &Tree) -> Vec<Object> {
    let files = tree.below(&tree.root, &|folder| !tree.unversioned.contains(folder)).unwrap_or_default();
    let objects = files.iter().filter(|file| has_extension(file, &YAML)).filter_map(|file| {
        let text =
            tree.peek_text(file, Role::Argument).ok().filter(|text| text.contains("source.toolkit.fluxcd.io/"))?;
        manifests(&text, file).ok()
    });
    objects.flat_map(|found| found.objects).filter(is_source).collect()
}

/// The content of a ConfigMap or Secret; `None` if it is missing or encrypted.
fn data(following: &mut Following<'_>, reference: &Value) -> Option<BTreeMap<String, String>> {
    let found = following.known.into_iter().find_map(|objects| referred(objects, reference, following.object))?;
    if found.get("sops").is_some() {
        return None;
    }
    following.tree.depend_on(&json!([found["data"], found["stringData"]]));

    let pairs = |field: &str| found[field].as_object().into_iter().flatten().map(|(key, it)| (key.clone(), scalar(it)));
    let mut data: BTreeMap<String, String> = pairs("data").collect();
    for value in data.values_mut().filter(|_| found["kind"] == "Secret") {
        *value = String::from_utf8_lossy(&BASE64_STANDARD.decode(value.replace('\n', "")).ok()?).into_owned();
    }
    data.extend(pairs("stringData"));
    Some(data)
}

static VARIABLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\$\$|\$\{(\w+)(:?[-=])?((?:\$\{\w+\}|[^}])*)\}").expect("it is valid"));

#[derive(Default)]
struct Variables {
    values: BTreeMap<String, String>,
    /// Whether the cluster has more, so that an unknown one is not empty.
    is_partial: bool,
    unknown: BTreeSet<String>,
}

/// `postBuild`
fn substitute(following: &mut Following<'_>, objects: &mut [Object]) -> Result<(), RenderError> {
    let spec = &following.object.value["spec"]["postBuild"];
    let mut variables = Variables::default();
    for from in list(spec, "/substituteFrom") {
        match data(following, from) {
            Some(data) => variables.values.extend(data),
            None => variables.is_partial = true,
        }
    }
    variables
        .values
        .extend(spec["substitute"].as_object().into_iter().flatten().map(|(key, it)| (key.clone(), scalar(it))));
    if variables.values.is_empty() && !variables.is_partial {
        return Ok(());
    }

    for object in objects {
        let is_disabled =
            ["labels", "annotations"].iter().any(|it| object.value["metadata"][it][SUBSTITUTE] == "disabled");
        let text = api::yaml_text(&object.value);
        if !is_disabled && text.contains("${") {
            let has_unknown = |found: Captures<'_>| found.get(1).is_some_and(|name| variables.lacks(name.as_str()));
            object.origin.has_unknown_values |= VARIABLE.captures_iter(&text).any(has_unknown);
            let value = api::yaml_document(&variables.fill(&text)?).ok().filter(|value| !name(value).is_empty());
            let invalid = || RenderError::Unsupported(format!("{} is invalid with its variables", object.title()));
            object.value = value.ok_or_else(invalid)?;
        }
    }
    for name in variables.unknown {
        following.found.note(format!("Flux's variable {name} is not in the files; it has its default or its own name"));
    }
    Ok(())
}

impl Variables {
    /// Whether only the cluster may have a value for a variable.
    fn lacks(&self, name: &str) -> bool {
        self.is_partial && !self.values.contains_key(name)
    }

    fn fill(&mut self, text: &str) -> Result<String, RenderError> {
        let mut filled = String::new();
        let mut end = 0;
        for found in VARIABLE.captures_iter(text) {
            let whole = found.get(0).expect("it has matched");
            filled.push_str(&text[end..whole.start()]);
            filled.push_str(&self.value(&found)?);
            end = whole.end();
        }
        Ok(filled + &text[end..])
    }

    fn value(&mut self, found: &Captures<'_>) -> Result<String, RenderError> {
        let Some(name) = found.get(1).map(|name| name.as_str()) else { return Ok("$".to_owned()) };
        let has_default = found.get(2).is_some();
        if !has_default && !found[3].is_empty() {
            // The rest may be a part of a password.
            let why = format!("wavetank knows only defaults of variables, not ${{{name}…}}");
            return Err(RenderError::Unsupported(why));
        }

        let is_unknown = self.lacks(name);
        self.unknown.extend(is_unknown.then(|| name.to_owned()));
        match self.values.get(name).filter(|value| !value.is_empty()) {
            Some(value) => Ok(value.replace('\n', "")),
            None if is_unknown && !has_default => Ok(name.to_lowercase().replace('_', "-")),
            None => self.fill(&found[3]),
        }
    }
}

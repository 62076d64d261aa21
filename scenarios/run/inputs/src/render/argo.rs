//! What an Application of Argo CD deploys.
//!
//! Models: Argo CD's user guide: Helm, Kustomize, Directory, OCI, Multiple Sources, Build Environment.
//! Left out, with an error: most plugins, Jsonnet, `fileParameters`.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use api::json::{list, name, scalar_at, strings, text};
use globset::{GlobBuilder, GlobMatcher};
use references::Field;
use regex::{Captures, Regex};
use serde_json::{Value, json};

use super::charts::{self, Wanted, is_chart};
use super::delivery::{Following, Repository, without_schedule};
use super::error::{Cause, RenderError};
use super::helm::{HelmCall, KUBERNETES, Values};
use super::kustomize;
use super::layers::{describe_skipped_plugin, is_decrypting, kustomization_in};
use super::plain::MANIFESTS;
use super::projects::check_project;
use super::refusals::{check_application_objects, check_application_spec};
use super::rendered::{Rendered, Unrendered, or};
use super::tree::{Tree, digest, has_extension, join, relative, with_slashes};
use crate::files::Role;

/// Stands for the commit that is deployed. It is the same before and after a change.
const REVISION: &str = "abcdef0123456789abcdef0123456789abcdef01";
const SKIP: &str = "+argocd:skip-file-rendering";

static VARIABLE: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\$(\$|\w+|\{\w+\})").expect("it is valid"));

pub(super) fn application(following: &mut Following<'_>) -> Result<Rendered, RenderError> {
    let spec = &following.object.value["spec"];
    let several = spec["sources"].as_array().filter(|all| !all.is_empty());
    let sources = several.map_or(std::slice::from_ref(&spec["source"]), Vec::as_slice);
    check_application_spec(following, sources);

    let mut rendered = Rendered::default();
    let mut errors = Vec::new();
    let mut inputs = vec![digest([following.object.title(), without_schedule(spec).to_string()])];
    for source in sources.iter().filter(|it| it["ref"].is_null() || it["path"].is_string()) {
        let mark = following.tree.log.len();
        match of_source(following, source) {
            Ok(part) => rendered.append(part),
            Err(error) if error.is_fatal() => return Err(error),
            // It must not hide a change of the later sources.
            Err(error) => {
                errors.push(error);
                inputs.push(following.tree.digest_since(mark));
            }
        }
    }
    rendered.fill_namespace(text(spec, "/destination/namespace"));
    check_application_objects(following, &rendered.objects);
    check_project(following, sources, &rendered.objects);

    if let Some(error) = errors.into_iter().min_by_key(|error| error.cause() != Cause::Rejected) {
        if rendered.objects.is_empty() || error.cause() == Cause::Rejected {
            return Err(error);
        }
        rendered.unrendered.push(Unrendered::of(following.object, &error, digest(inputs)));
    }
    Ok(rendered)
}

fn of_source(following: &mut Following<'_>, source: &Value) -> Result<Rendered, RenderError> {
    if let Some(wanted) = find_published_chart(Field(source)) {
        let release = release(following, source, None)?;
        let chart = charts::find(following.tree, &wanted, None, &mut following.found.notes)?;
        return release.render(following.tree, &chart);
    }

    let folder = locate(following, source, or(text(source, "/path"), "."))?;
    let source = &merge_overrides(following, source, &folder)?;

    let has_kustomization = kustomization_in(following.tree, &folder).is_some();
    if source["plugin"].is_object() {
        // Its parameters may be values for helm.
        let plugin = text(source, "/plugin/name");
        let is_kustomize =
            plugin.contains("kustomize") && has_kustomization && !is_chart(&following.tree.files, &folder);
        following.found.note(match source["plugin"].as_object().is_some_and(|fields| fields.len() == 1) {
            true if is_decrypting(plugin) => describe_skipped_plugin(plugin),
            true if is_kustomize => format!("the plugin {plugin} is not run; it is assumed to only run kustomize"),
            _ => return unsupported(following.tree, &folder, "a plugin"),
        });
    }

    let prefers_chart = source["helm"].is_object() || !has_kustomization && source["kustomize"].is_null();
    if prefers_chart && is_chart(&following.tree.files, &folder) {
        release(following, source, Some(&folder))?.render(following.tree, &folder)
    } else if has_kustomization {
        let mut edits = edits(&source["kustomize"], &|text| fill_variables(text, &following.object.value, source));
        if Field(source).get("kustomize.ignoreMissingComponents").is_true() {
            kustomize::remove_missing_components(following.tree, &folder, &mut edits);
        }
        kustomize::build(following.tree, &folder, &edits)
    } else {
        directory(following.tree, &folder, &source["directory"])
    }
}

/// The source with the settings of the files in its folder, which Argo CD Image Updater writes.
///
/// Models: argo-cd reposerver/repository/repository.go (mergeSourceParameters).
fn merge_overrides(following: &mut Following<'_>, source: &Value, folder: &Path) -> Result<Value, RenderError> {
    let tree = &mut *following.tree;
    let mut merged = source.clone();
    for file in [".argocd-source.yaml".to_owned(), format!(".argocd-source-{}.yaml", name(&following.object.value))] {
        let path = folder.join(file);
        if !tree.files.has_file(&path) {
            continue;
        }
        let mut patch = api::yaml_document(&tree.text(&path, Role::File)?).map_err(|why| tree.reject(&path, why))?;
        let Some(fields) = patch.as_object_mut() else { return Err(tree.error(&path, "it has no map of settings")) };
        fields.retain(|key, _| !["chart", "path", "repoURL", "targetRevision"].contains(&key.as_str()));
        objects::patch::merge(&mut merged, &patch);
    }
    Ok(merged)
}

/// The chart that a source names in a chart repository, or as the root of an OCI artifact.
fn find_published_chart(source: Field<'_>) -> Option<Wanted> {
    let url = source.get("repoURL").text();
    let version = scalar_at(source.0, "/targetRevision");
    let name = source.get("chart").text();
    if !name.is_empty() {
        let repository = if url.contains("://") { url.to_owned() } else { format!("oci://{url}") };
        return Some(Wanted { name: name.to_owned(), version, repository });
    }

    if !url.starts_with("oci://") || kubectl::clean_path(source.get("path").text_or(".")) != "." {
        return None;
    }
    let (repository, name) = url.trim_end_matches('/').rsplit_once('/')?;
    Some(Wanted { name: name.to_owned(), version, repository: repository.to_owned() })
}

/// Argo CD's build environment. Any other variable is empty.
fn fill_variables(written: &str, application: &Value, source: &Value) -> String {
    let evaluate = |found: &Captures<'_>| match found[1].trim_matches(['{', '}']) {
        "$" => "$".to_owned(),
        "KUBE_VERSION" => KUBERNETES.to_owned(),
        "ARGOCD_APP_NAME" => name(application).to_owned(),
        "ARGOCD_APP_NAMESPACE" => scalar_at(application, "/spec/destination/namespace"),
        "ARGOCD_APP_PROJECT_NAME" => scalar_at(application, "/spec/project"),
        "ARGOCD_APP_REVISION" => REVISION.to_owned(),
        "ARGOCD_APP_REVISION_SHORT" => REVISION[..7].to_owned(),
        "ARGOCD_APP_REVISION_SHORT_8" => REVISION[..8].to_owned(),
        "ARGOCD_APP_SOURCE_PATH" => scalar_at(source, "/path"),
        "ARGOCD_APP_SOURCE_REPO_URL" => scalar_at(source, "/repoURL"),
        "ARGOCD_APP_SOURCE_TARGET_REVISION" => scalar_at(source, "/targetRevision"),
        _ => String::new(),
    };
    VARIABLE.replace_all(written, evaluate).into_owned()
}

fn locate(following: &mut Following<'_>, source: &Value, path: &str) -> Result<PathBuf, RenderError> {
    let url = text(source, "/repoURL");
    let needs_path = !url.starts_with("oci://");
    let repository = Repository { url, revision: &source["targetRevision"], is_own: false, needs_path };
    Ok(join(&following.root_of(&repository, path)?, path))
}

/// Reads the folder all the same, so that a change of it is noticed.
fn unsupported(tree: &mut Tree, folder: &Path, what: &str) -> Result<Rendered, RenderError> {
    for file in tree.below(folder, &|_| true)?.iter().filter(|file| !has_extension(file, &["md"])) {
        tree.bytes(file, Role::Argument)?;
    }
    Err(RenderError::Unsupported(format!("it uses {what}; use --render to give a command that renders it")))
}

/// `folder` is that of a chart in a git repository.
fn release(following: &mut Following<'_>, source: &Value, folder: Option<&Path>) -> Result<HelmCall, RenderError> {
    let object = following.object;
    let helm = &source["helm"];
    let namespace = or(text(helm, "/namespace"), text(&object.value, "/spec/destination/namespace"));
    let mut release = HelmCall::of(object, or(text(helm, "/releaseName"), name(&object.value)), namespace);
    if !list(helm, "/fileParameters").is_empty() {
        return Err(RenderError::Unsupported("wavetank does not read fileParameters".to_owned()));
    }

    let is_optional = helm["ignoreMissingValueFiles"] == true;
    let fill = |text: &str| fill_variables(text, &object.value, source);
    for written in strings(helm, "/valueFiles") {
        // The first part may name another source.
        let (start, rest) = written.split_at(written.find('/').filter(|_| written.starts_with('$')).unwrap_or(0));
        let file = &if start.contains("ARGOCD_") { fill(written) } else { format!("{start}{}", fill(rest)) };
        // The encrypted file stays unread, so that a change of its values is not judged.
        if file.starts_with("secrets") && file.contains("://") {
            following.found.note(describe_skipped_plugin("helm-secrets"));
            release.has_unknown_values = true;
            continue;
        }
        if !file.contains("://") && file.contains(['*', '?', '[']) {
            return Err(RenderError::Unsupported(format!("wavetank does not expand the pattern {file}")));
        }
        match values_file(following, source, folder, file) {
            Ok(None) => release.values.push(Values::InChart { name: file.clone(), is_optional }),
            Ok(Some(path)) if is_optional && !following.tree.files.has(&path) => {}
            Ok(Some(path)) => {
                let added = release.add_file(following.tree, &path);
                added.map_err(|error| error.or_at(|| following.find_word(written)))?;
            }
            Err(error) if is_optional => {
                release.has_unknown_values |= error.cause() != Cause::Rejected;
                following.found.note(format!("{}: {error}", object.title()));
            }
            Err(error) => return Err(error),
        }
    }

    match helm["values"].as_str().filter(|_| helm["valuesObject"].is_null()) {
        Some(values) => release.values.push(Values::Text(values.to_owned())),
        None => release.add_inline(&helm["valuesObject"]),
    }
    for parameter in list(helm, "/parameters") {
        let flag = if parameter["forceString"] == true { "--set-string" } else { "--set" };
        let value = fill(&scalar_at(parameter, "/value"));
        let value = if value.starts_with('{') { value } else { value.replace("\\,", ",").replace(',', "\\,") };
        release.flags.push(format!("{flag}={}={value}", text(parameter, "/name")));
    }
    if ["values", "valuesObject", "parameters"].iter().any(|field| !helm[field].is_null()) {
        release.remedy_file = Some(object.origin.file.clone());
    }
    release.skips_schema = Field(helm).get("skipSchemaValidation").is_true();
    release.flags.extend(strings(helm, "/apiVersions").iter().map(|it| format!("--api-versions={it}")));
    release.flags.extend(helm["kubeVersion"].as_str().map(|version| format!("--kube-version={version}")));
    Ok(release)
}

/// `None` for a file in the archive of the chart.
fn values_file(
    following: &mut Following<'_>,
    source: &Value,
    folder: Option<&Path>,
    file: &str,
) -> Result<Option<PathBuf>, RenderError> {
    let missing = || RenderError::NotOnDisk { what: format!("the file {file}"), is_remote: false };
    if file.contains("://") {
        return Err(missing());
    }
    if let Some((reference, path)) = file.strip_prefix('$').and_then(|rest| rest.split_once('/')) {
        let other = list(&following.object.value, "/spec/sources").iter().find(|it| it["ref"] == reference);
        // Argo CD's repository server: `resolveReferencedSources`.
        let unnamed = || RenderError::rejected(format!("no source has `ref: {reference}`, which {file} needs"));
        return locate(following, other.ok_or_else(unnamed)?, path).map(Some);
    }
    folder
        .map(|it| if file.starts_with('/') { locate(following, source, file) } else { Ok(join(it, file)) })
        .transpose()
}

fn edits(options: &Value, fill: &dyn Fn(&str) -> String) -> Value {
    let same = ["namePrefix", "nameSuffix", "namespace", "commonAnnotations", "patches", "components"];
    let mut edits: Value = same.into_iter().map(|field| (field, options[field].clone())).collect();

    let replicas = |it: &Value| {
        let count = scalar_at(it, "/count");
        json!({"name": it["name"], "count": count.parse::<i64>().map_or(json!(count), Value::from)})
    };
    edits["replicas"] = list(options, "/replicas").iter().map(replicas).collect();
    edits["images"] = strings(options, "/images").into_iter().map(|it| image(&fill(it))).collect();
    let labels = options["commonLabels"].as_object().into_iter().flatten();
    edits["labels"] = json!([{
        "pairs": Value::from_iter(labels.map(|(key, value)| (key.clone(), fill(text(value, ""))))),
        "includeSelectors": options["labelWithoutSelector"] != true,
        "includeTemplates": options["labelIncludeTemplates"] == true,
    }]);
    edits
}

/// `[OLD=]NAME[:TAG][@DIGEST]`
fn image(written: &str) -> Value {
    let (old, new) = written.split_once('=').unwrap_or(("", written));
    let (new, digest) = new.split_once('@').unwrap_or((new, ""));
    let (name, tag) = new.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).unwrap_or((new, ""));
    json!({"name": or(old, name), "newName": name, "newTag": tag, "digest": digest})
}

fn directory(tree: &mut Tree, folder: &Path, options: &Value) -> Result<Rendered, RenderError> {
    let included = glob(or(text(options, "/include"), "*"), Star::AnyText)?;
    let excluded = glob(text(options, "/exclude"), Star::AnyText)?;

    let mut rendered = Rendered::default();
    for file in tree.below(folder, &|_| options["recurse"] == true)? {
        let name = with_slashes(&relative(folder, &file));
        if !included.is_match(&name) || excluded.is_match(&name) {
            // Nothing deploys it, so it is no manifest of its own either.
            tree.log.push((file, Default::default()));
        } else if has_extension(&file, &["jsonnet"]) {
            return unsupported(tree, folder, "Jsonnet");
        } else if has_extension(&file, &MANIFESTS) {
            let content = tree.text(&file, Role::SavedCluster)?;
            if !content.contains(SKIP) {
                rendered.append(tree.read_manifests(&content, &file)?);
            }
        }
    }
    Ok(rendered)
}

/// What a single `*` of a pattern stands for.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Star {
    AnyText,
    WithoutSlash,
}

/// A pattern with `*`, `**`, `?`, `[a-z]` and `{a,b}`.
pub(super) fn glob(pattern: &str, star: Star) -> Result<GlobMatcher, RenderError> {
    let mut builder = GlobBuilder::new(pattern);
    builder.literal_separator(star == Star::WithoutSlash).empty_alternates(true).backslash_escape(true);
    let glob = builder.build().map_err(|_| RenderError::Unsupported(format!("{pattern} is not a valid pattern")))?;
    Ok(glob.compile_matcher())
}

//! Builds a kustomization: with the built-in kustomize, or with the real one where that refuses.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use api::json::{name, namespace, text};
use diagnostics::{PathText, Place};
use host_files::program::{Program, ProgramError};
use import::text::decode_lossy;
use kubectl::{KUSTOMIZATIONS, KustomizeError, Kustomized};
use serde_json::{Value, json};

use super::error::RenderError;
use super::layers::{Layers, OF_CHARTS, kustomization_in, read_kustomization};
use super::rendered::{Object, Rendered, Tool, non_empty, or};
use super::tree::{Bundle, Tree, join, parent, with_slashes};
use super::withheld::{quote_path, withhold_message};
use crate::files::Role;

const ORIGIN: &str = "config.kubernetes.io/origin";
/// The folder with the copies for the real program.
const COPY: &str = "wavetank-copy";

/// `edits` are fields that Flux or Argo CD add to the kustomization. A folder without one has only those.
pub(super) fn build(tree: &mut Tree, folder: &Path, edits: &Value) -> Result<Rendered, RenderError> {
    let own = kustomization_in(tree, folder);
    let mut kustomization = own.as_ref().map_or(Ok(json!({})), |file| read_outermost(tree, file, edits))?;
    edit(&mut kustomization, edits);
    tree.depend_on(edits);

    let mut layers = Layers::new(tree);
    layers.add(folder, kustomization)?;
    let built = match build_with_either(&mut layers, folder) {
        Ok(built) => built,
        Err(error) if error.is_fatal() => return Err(error),
        Err(error) => {
            layers.check_syntax()?;
            return Err(error.or_at(|| Some(Place::file(layers.tree.shown(own.as_ref()?)))));
        }
    };

    for broken in built.iter().filter(|it| text(&it.object, "/apiVersion").is_empty()) {
        let file = layers.tree.shown(&layers.path(&broken.file));
        layers.found.add(broken.object.clone(), file, broken.line);
    }
    let objects = built.into_iter().filter_map(|built| object(&layers, built, own.as_deref())).collect();
    Ok(Rendered { objects, ..layers.found })
}

/// kustomize refuses an empty file, but it never sees one to which Flux or Argo CD have added fields.
fn read_outermost(tree: &mut Tree, file: &Path, edits: &Value) -> Result<Value, RenderError> {
    let content = tree.peek_text(file, Role::Kustomization);
    let is_empty = content.is_ok_and(|text| import::documents(&text).is_ok_and(|all| all.is_empty()));
    read_kustomization(tree, file)
        .map_err(|error| if is_empty && !edits.is_null() { error.into_limit() } else { error })
}

/// Applies the fields of a kustomization to the objects of a chart.
pub(super) fn post_render(tree: &mut Tree, objects: &[Object], edits: &Value) -> Result<Vec<Object>, RenderError> {
    let folder = tree.root.join(".post-renderer");
    let mut kustomization = json!({"resources": [OF_CHARTS]});
    edit(&mut kustomization, edits);

    let mut layers = Layers::new(tree);
    let documents: Vec<String> = objects.iter().map(|object| api::yaml_text(&object.value)).collect();
    layers.files.insert(folder.join(OF_CHARTS), documents.join("---\n").into_bytes());
    layers.found.objects = objects.to_vec();
    layers.add(&folder, kustomization)?;
    Ok(build_with_either(&mut layers, &folder)?.into_iter().filter_map(|built| object(&layers, built, None)).collect())
}

/// `ignoreMissingComponents` of Flux and Argo CD.
pub(super) fn remove_missing_components(tree: &Tree, folder: &Path, edits: &mut Value) {
    if let Some(components) = edits.get_mut("components").and_then(Value::as_array_mut) {
        components.retain(|name| tree.files.has(&join(folder, text(name, ""))));
    }
}

/// Texts are replaced, maps are merged, and lists grow. An element with a name is merged into that of the same name.
fn edit(kustomization: &mut Value, edits: &Value) {
    for (field, new) in edits.as_object().into_iter().flatten().filter(|(_, new)| !new.is_null() && *new != "") {
        match (&mut kustomization[field], new) {
            (Value::Array(old), Value::Array(new)) => {
                for new in new {
                    match old.iter_mut().find(|old| new["name"].is_string() && new["name"] == old["name"]) {
                        Some(Value::Object(old)) => old.extend(new.as_object().cloned().into_iter().flatten()),
                        _ => old.push(new.clone()),
                    }
                }
            }
            (Value::Object(old), Value::Object(new)) => old.extend(new.clone()),
            (old, new) => *old = new.clone(),
        }
    }
}

pub(super) fn can_build(layers: &mut Layers<'_>, folder: &Path) -> bool {
    layers.build(folder).is_ok() || with_real(layers, folder).is_ok()
}

fn build_with_either(layers: &mut Layers<'_>, folder: &Path) -> Result<Vec<Kustomized>, RenderError> {
    let refusal = match layers.build(folder) {
        Ok(built) => return Ok(built),
        Err(refusal) => refusal,
    };
    let is_complete = !layers.lacks_secrets && layers.found.unrendered.is_empty();
    match with_real(layers, folder) {
        Err(ProgramError::NotAllowed(_)) => {
            let why = layers.tree.shortened(&refusal.message);
            Err(if is_complete && refusal.is_certain { RenderError::rejected(why) } else { RenderError::Refused(why) })
        }
        Err(ProgramError::Failed(_, message)) => {
            let source = format!("kustomize for {}", layers.tree.shown(folder).to_text());
            withhold_message(&source, layers.tree.is_base, layers.tree.shortened(&message.replace(COPY, "")));

            // The team may well run kustomize with `--enable-helm` or `--enable-alpha-plugins`.
            let needs_flag = message.contains("--enable-");
            let why = describe_failure(layers, folder, &refusal, &message);
            Err(if is_complete && !needs_flag { RenderError::rejected(why) } else { RenderError::Unsupported(why) })
        }
        built => Ok(built?),
    }
}

/// Why the real kustomize fails, without a word of its message. The built-in one may know the cause.
fn describe_failure(layers: &Layers<'_>, folder: &Path, refusal: &KustomizeError, message: &str) -> String {
    let tree = &*layers.tree;
    let mut description = "kustomize fails".to_owned();
    if refusal.is_certain {
        description += &format!(": {}", tree.shortened(&refusal.message));
    } else {
        // The message goes from the outermost layer to the innermost, and a file may follow its folder.
        let paths = layers.files.keys().flat_map(|file| [file.as_path(), parent(file)]);
        let named = paths.filter_map(|path| Some((message.rfind(&format!("{COPY}/{}", with_slashes(path)))?, path)));
        if let Some((_, path)) = named.max() {
            description += &format!(" in {}", tree.shown(layers.find_original(path)).to_text());
        }
    }

    description += "; its whole message is shown only in a terminal";
    if kustomization_in(tree, folder).is_some() {
        description += &format!(", or by `kustomize build {}`", quote_path(&tree.shown(folder)));
    }
    description
}

fn with_real(layers: &mut Layers<'_>, folder: &Path) -> Result<Vec<Kustomized>, ProgramError> {
    let copy = |path: &Path| format!("{COPY}/{}", with_slashes(path));
    let mut files: Bundle = layers.files.iter().map(|(path, content)| (copy(path).into(), content.clone())).collect();
    for name in KUSTOMIZATIONS {
        files
            .entry(copy(&folder.join(name)).into())
            .and_modify(|it| it.extend(b"buildMetadata: [originAnnotations]\n"));
    }

    // The copy has only what may be read.
    let arguments = ["--load-restrictor=LoadRestrictionsNone".to_owned(), format!("./{}", copy(folder))];
    let output = layers.tree.run(Program::Kustomize, &arguments, &files)?;
    let objects = api::yaml_documents(&output).map_err(|why| ProgramError::Failed(Program::Kustomize, why))?;

    let mut sources: BTreeMap<PathBuf, Vec<(usize, Value)>> = BTreeMap::new();
    let with_origin = |mut object: Value| {
        let origin = take_origin(&mut object).unwrap_or_default();
        let file = join(folder, or(text(&origin, "/path"), text(&origin, "/configuredIn")));
        let documents = sources.entry(file.clone()).or_insert_with(|| {
            let content = layers.files.get(&file).map(|content| decode_lossy(content));
            content.and_then(|content| layers.tree.parsed.parse(&content).ok()).unwrap_or_default()
        });

        let source = documents.iter().filter(|(_, it)| may_become(it, &object)).max_by_key(|(_, it)| name(it).len());
        let (line, source) = source.map_or((1, &object), |(line, source)| (*line, source));
        let [patch_name, patch_namespace] = [name(source), namespace(source)].map(str::to_owned);
        Kustomized { object, file: with_slashes(&file), line, patch_name, patch_namespace }
    };
    Ok(objects.into_iter().map(with_origin).collect())
}

fn take_origin(object: &mut Value) -> Option<Value> {
    let metadata = object.get_mut("metadata")?.as_object_mut()?;
    let annotations = metadata.get_mut("annotations")?.as_object_mut()?;
    let origin = annotations.remove(ORIGIN)?;
    if annotations.is_empty() {
        metadata.remove("annotations");
    }
    api::yaml_document(origin.as_str()?).ok()
}

/// Whether prefixes and suffixes can make one of the other.
fn may_become(source: &Value, built: &Value) -> bool {
    source["kind"] == built["kind"] && name(built).contains(name(source))
}

fn object(layers: &Layers<'_>, built: Kustomized, kustomization: Option<&Path>) -> Option<Object> {
    let file = layers.path(&built.file);
    let mut object = Object::new(built.object, layers.tree.shown(layers.find_original(&file)), built.line)?;
    let of_charts =
        layers.found.objects.iter().filter(|it| file.ends_with(OF_CHARTS) && may_become(&it.value, &object.value));
    if let Some(source) = of_charts.max_by_key(|it| name(&it.value).len()) {
        object.origin = source.origin.clone();
    }

    object.origin.patch_name = built.patch_name;
    object.origin.patch_namespace = non_empty(&built.patch_namespace);
    if let Some(kustomization) = kustomization {
        object.origin.tool = Tool::Kustomize;
        object.origin.remedy_file = layers.tree.shown(kustomization);
    }
    Some(object)
}

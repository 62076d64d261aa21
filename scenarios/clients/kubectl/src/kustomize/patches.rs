//! The patches of a kustomization: strategic merge patches and JSON patches.
//!
//! Models: sigs.k8s.io/kustomize v5.8.1 api/internal/builtins/{PatchStrategicMerge,Patch,PatchJson6902}Transformer.go,
//! api/types/{patch,selector}.go.
//! Left out, with an error: `allowNameChange`, keeping the target's kind, selectors with `!` or sets.

use api::json::{list, name, namespace, pairs, text};
use api::resources::Resource;
use api::yaml;
use objects::patch::{self, PatchType};
use regex::Regex;
use serde_json::Value;

use super::super::Files;
use super::super::errors::Failure;
use super::{Item, read};

/// `patchesStrategicMerge`: files or the patches themselves.
pub(super) fn strategic(files: &dyn Files, folder: &str, of: &Value, items: &mut Vec<Item>) -> Result<(), Failure> {
    for entry in list(of, "/patchesStrategicMerge") {
        let entry = entry.as_str().unwrap_or_default();
        let content =
            if entry.contains('\n') || entry.contains("kind:") { entry.into() } else { read(files, folder, entry)? };
        merge_documents(&content, items)?;
    }
    Ok(())
}

/// `patches`: either sort, for the objects that a selector matches.
pub(super) fn patches(files: &dyn Files, folder: &str, of: &Value, items: &mut Vec<Item>) -> Result<(), Failure> {
    for spec in list(of, "/patches") {
        let content = content(files, folder, spec)?;
        match spec.get("target").filter(|target| target.is_object()) {
            None => merge_documents(&content, items)?,
            Some(_) => apply_to(&content, spec, items)?,
        }
    }
    Ok(())
}

/// `patchesJson6902`
pub(super) fn json(files: &dyn Files, folder: &str, of: &Value, items: &mut Vec<Item>) -> Result<(), Failure> {
    for spec in list(of, "/patchesJson6902") {
        apply_to(&content(files, folder, spec)?, spec, items)?;
    }
    Ok(())
}

fn content(files: &dyn Files, folder: &str, spec: &Value) -> Result<String, Failure> {
    match (text(spec, "/patch"), text(spec, "/path")) {
        ("", "") => Err(Failure::message("must specify one of patch and path in\n".to_string() + &spec.to_string())),
        ("", path) => read(files, folder, path),
        (patch, "") => Ok(patch.into()),
        _ => Err(Failure::message("patch and path can't be set at the same time\n".to_string() + &spec.to_string())),
    }
}

fn parsed(content: &str) -> Result<Vec<Value>, Failure> {
    yaml::documents(content)
        .map_err(|why| Failure::message(format!("unable to parse SM or JSON patch from [{content}]: {why}")))
}

/// Merges each document into the object of the same kind and name.
fn merge_documents(content: &str, items: &mut Vec<Item>) -> Result<(), Failure> {
    for document in parsed(content)? {
        let (kind, called) = (text(&document, "/kind"), name(&document));
        let place = namespace(&document);
        let of = |item: &Item| {
            item.kind() == kind && item.is_called(called) && (place.is_empty() || namespace(&item.object) == place)
        };
        let Some(at) = items.iter().position(of) else {
            let group = text(&document, "/apiVersion").split_once('/').map_or("[noGrp]", |(group, _)| group);
            let version = text(&document, "/apiVersion").rsplit('/').next().unwrap_or_default();
            let text = format!(
                "no resource matches strategic merge patch \"{kind}.{version}.{group}/{called}.[noNs]\": no matches for Id"
            );
            return Err(Failure::Message(format!(
                "{text} {kind}.{version}.{group}/{called}.[noNs]; failed to find unique target for patch {kind}.{version}.{group}/{called}.[noNs]"
            )));
        };
        merge(items, at, &document)?;
    }
    Ok(())
}

/// Merges a patch into one object, whose name stays. An object that the patch deletes leaves the layer.
fn merge(items: &mut Vec<Item>, at: usize, document: &Value) -> Result<(), Failure> {
    if text(document, "/$patch") == "delete" {
        items.remove(at);
        return Ok(());
    }
    let Some(item) = items.get_mut(at) else { return Ok(()) };
    let mut document = document.clone();
    if let Some(metadata) = document.get_mut("metadata").and_then(Value::as_object_mut) {
        metadata.remove("name");
    }
    let known = Resource::of_manifest(text(&item.object, "/apiVersion"), item.kind());
    let plural = known.map_or("", |resource| resource.plural);
    item.object = patch::apply(plural, PatchType::StrategicMerge, &item.object, &document).map_err(Failure::Message)?;
    Ok(())
}

/// Applies a patch of either sort to all objects that match.
fn apply_to(content: &str, spec: &Value, items: &mut Vec<Item>) -> Result<(), Failure> {
    let documents = parsed(content)?;
    let selector = Selector::new(&spec["target"])?;
    let found: Vec<usize> =
        items.iter().enumerate().filter(|(_, item)| selector.matches(item)).map(|(at, _)| at).collect();
    for at in found.into_iter().rev() {
        for document in &documents {
            if !document.is_array() {
                items.get(at).map_or(Ok(()), |item| check_identity(item, document, &spec["options"]))?;
                merge(items, at, document)?;
            } else if let Some(item) = items.get_mut(at) {
                item.object = patch::apply("", PatchType::Json, &item.object, document).map_err(Failure::Message)?;
            }
        }
    }
    Ok(())
}

/// Refuses a patch for which [`merge`], which keeps the name and takes the kind, would give another object.
fn check_identity(item: &Item, patch: &Value, options: &Value) -> Result<(), Failure> {
    let differs =
        |field| text(patch, "/$patch") != "delete" && !["", text(&item.object, field)].contains(&text(patch, field));
    if options["allowNameChange"] == true && differs("/metadata/name") {
        return Err(Failure::message("allowNameChange is not simulated; use a JSON patch"));
    }
    if options["allowKindChange"] != true && differs("/kind") {
        return Err(Failure::message(format!(
            "a patch of another kind than its target, {}, is not simulated",
            item.kind()
        )));
    }
    Ok(())
}

/// The objects that a patch is for. Texts are regular expressions for the whole value.
struct Selector<'a> {
    target: &'a Value,
    patterns: Vec<(&'static str, Regex)>,
}

impl Selector<'_> {
    fn new(target: &Value) -> Result<Selector<'_>, Failure> {
        for selector in ["/labelSelector", "/annotationSelector"].map(|field| text(target, field)) {
            if selector.contains(['!', '(']) {
                return Err(Failure::message(format!(
                    "the selector \"{selector}\" of a patch is not simulated; use key=value"
                )));
            }
        }

        let mut patterns = Vec::new();
        for field in ["group", "version", "kind", "name", "namespace"] {
            let wanted = text(target, &format!("/{field}"));
            if !wanted.is_empty() {
                let pattern = Regex::new(&format!("^(?:{wanted})$"));
                patterns.push((field, pattern.map_err(|why| Failure::message(why.to_string()))?));
            }
        }
        Ok(Selector { target, patterns })
    }

    fn matches(&self, item: &Item) -> bool {
        let version = text(&item.object, "/apiVersion");
        let (group, version) = version.split_once('/').unwrap_or(("", version));
        let fits = |(field, pattern): &(&str, Regex)| match *field {
            "group" => pattern.is_match(group),
            "version" => pattern.is_match(version),
            "kind" => pattern.is_match(item.kind()),
            "namespace" => pattern.is_match(namespace(&item.object)),
            _ => pattern.is_match(name(&item.object)) || item.earlier.iter().any(|name| pattern.is_match(name)),
        };
        let selected = |selector: &str, field: &str| {
            let labels = pairs(&item.object, &format!("/metadata/{field}"));
            text(self.target, selector).split(',').filter(|part| !part.is_empty()).all(|part| {
                let (key, value) = part.split_once('=').map_or((part, None), |(key, value)| (key, Some(value)));
                labels.iter().any(|(known, is)| *known == key && value.is_none_or(|v| v.trim_start_matches('=') == *is))
            })
        };
        self.patterns.iter().all(fits)
            && selected("/labelSelector", "labels")
            && selected("/annotationSelector", "annotations")
    }
}

//! The patches of a kustomization: strategic merge patches and JSON patches.
//!
//! Models: sigs.k8s.io/kustomize v5.8.1 api/internal/builtins/{PatchStrategicMerge,Patch,PatchJson6902}Transformer.go,
//! api/resmap/reswrangler.go, api/types/{patch,selector}.go.
//! Left out, with an error: a patch that replaces all annotations of an object that kustomize has generated or renamed.

use api::json::{list, strings, text};
use api::yaml;
use objects::labels::Labels;
use objects::patch::{self, PatchType};
use objects::selector::Selector;
use regex::Regex;
use serde_json::{Value, json};

use super::Layer;
use super::item::{Item, check_unique, group_and_version, or};
use super::merge::merge;
use super::scalars::{self, Quotes, is_null, spelling, to_texts};
use crate::errors::Failure;
use crate::errors::Reason;

/// `patchesStrategicMerge`: files or the patches themselves.
pub(super) fn strategic(layer: &Layer<'_>, items: &mut Vec<Item>) -> Result<(), Failure> {
    for entry in strings(&layer.kustomization, "/patchesStrategicMerge") {
        // The text of a patch may have a password, so no message quotes it.
        let is_inline = entry.contains('\n') || entry.starts_with('{');
        let source = if is_inline { "the kustomization" } else { entry };
        let patches = match Item::read_all(entry, "") {
            Ok(inline) => inline,
            Err(why) if is_inline => return Err(unreadable(source, why)),
            Err(_) => Item::read_all(&layer.read(entry)?, entry).map_err(|why| unreadable(entry, why))?,
        };
        if patches.is_empty() {
            return Err(Failure::message(format!("patch appears to be empty; file={source}")));
        }
        for patch in patches {
            let target = target_of(&patch, items)?;
            merge_into_all(items, &[target], patch, &Value::Null)?;
        }
    }
    Ok(())
}

/// `patches`: either sort, for the objects that a selector matches.
pub(super) fn patches(layer: &Layer<'_>, items: &mut Vec<Item>) -> Result<(), Failure> {
    for spec in list(&layer.kustomization, "/patches") {
        let content = content(layer, spec)?;
        let source = or(text(spec, "/path"), "the kustomization");
        let targets = spec["target"].is_object().then(|| select(&spec["target"], items)).transpose()?;

        match (Item::read_all(&content, source), targets) {
            (Ok(patches), None) => {
                for patch in patches {
                    let target = target_of(&patch, items)?;
                    merge_into(items, target, &patch, &spec["options"])?;
                }
            }
            (Ok(patches), Some(targets)) => {
                let [patch] = <[Item; 1]>::try_from(patches)
                    .map_err(|_| Failure::message(format!("a patch with a target must be one object: {source}")))?;
                merge_into_all(items, &targets, patch, &spec["options"])?;
            }
            (Err(why), targets) => {
                let operations = operations(&content).ok_or_else(|| unreadable(source, why))?;
                let missing = || Failure::message(format!("must specify a target for JSON patch in {source}"));
                for at in targets.ok_or_else(missing)? {
                    items[at].remember_identity();
                    apply_operations(&mut items[at], &operations)?;
                }
            }
        }
    }
    Ok(())
}

/// `patchesJson6902`
pub(super) fn json(layer: &Layer<'_>, items: &mut [Item]) -> Result<(), Failure> {
    for spec in list(&layer.kustomization, "/patchesJson6902") {
        if text(spec, "/target/name").is_empty() {
            return Err(Failure::message("must specify the target name"));
        }
        let operations = operations(&content(layer, spec)?).ok_or_else(|| {
            unreadable(or(text(spec, "/path"), "patchesJson6902"), "expected a list of operations".into())
        })?;
        for at in select(&spec["target"], items)? {
            apply_operations(&mut items[at], &operations)?;
        }
    }
    Ok(())
}

fn content(layer: &Layer<'_>, spec: &Value) -> Result<String, Failure> {
    match (text(spec, "/patch").trim(), text(spec, "/path")) {
        ("", "") => Err(Failure::message(format!("must specify one of patch and path in\n{spec}"))),
        ("", path) => layer.read(path),
        (patch, "") => Ok(patch.into()),
        (_, path) => Err(Failure::message(format!("patch and path can't be set at the same time: {path}"))),
    }
}

fn unreadable(source: &str, reason: Reason) -> Failure {
    reason.into_failure(|why| format!("unable to parse SM or JSON patch from {source}: {why}"))
}

/// The one object that has or had the identity of a patch.
fn target_of(patch: &Item, items: &[Item]) -> Result<usize, Failure> {
    let found = match patch.places_in(items)[..] {
        [at] => return Ok(at),
        [] => "no",
        _ => "multiple",
    };
    let id = patch.id();
    Err(Failure::Unbuildable(format!(
        "no resource matches strategic merge patch \"{id}\": {found} matches for Id {id}; failed to find unique target \
         for patch {id}"
    )))
}

fn merge_into_all(items: &mut Vec<Item>, targets: &[usize], mut patch: Item, options: &Value) -> Result<(), Failure> {
    to_texts(&mut patch.object["metadata"], "labels");
    to_texts(&mut patch.object["metadata"], "annotations");
    for at in targets.iter().rev() {
        patch.object["apiVersion"] = items[*at].api_version().into();
        merge_into(items, *at, &patch, options)?;
    }
    check_unique(items)
}

/// An object that the patch deletes leaves the layer.
fn merge_into(items: &mut Vec<Item>, at: usize, patch: &Item, options: &Value) -> Result<(), Failure> {
    let item = &mut items[at];
    let id = item.id();
    let failed = |reason: Reason| reason.into_failure(|why| format!("patching {id}: {why}"));
    let may_rename = options["allowNameChange"] == true;
    let may_change_kind = options["allowKindChange"] == true;

    let mut change = patch.object.clone();
    if may_rename || may_change_kind {
        item.remember_identity();
        to_texts(&mut change["metadata"], "annotations");
    }
    let Some(mut merged) = merge(&item.object, &change, &mut item.quotes).map_err(failed)? else {
        items.remove(at);
        return Ok(());
    };
    if !merged["metadata"].is_object() || item.has_build_annotations() && drops_annotations(&change) {
        let lack = "replacing its metadata or all its annotations is not simulated";
        return Err(failed(Reason::NotSimulated(lack.to_owned())));
    }

    if !may_change_kind {
        merged["kind"] = item.kind().into();
    }
    if !may_rename {
        merged["metadata"]["name"] = item.name().into();
    }
    let metadata = merged["metadata"].as_object_mut().expect("checked above");
    match item.namespace() {
        none if none.is_empty() => metadata.remove("namespace"),
        own => metadata.insert("namespace".to_owned(), own.into()),
    };
    item.object = merged;
    item.quotes.extend(&patch.quotes);
    item.check_shared()?;
    item.validate().map_err(|why| failed(why.into()))
}

fn drops_annotations(patch: &Value) -> bool {
    let drops = |value: &Value| is_null(value) || value.get("$patch").is_some_and(|it| it != "merge");
    ["", "/metadata", "/metadata/annotations"].iter().any(|path| patch.pointer(path).is_some_and(drops))
}

fn operations(content: &str) -> Option<Vec<Value>> {
    let parsed: Value =
        if content.starts_with('[') { serde_json::from_str(content).ok()? } else { yaml::value(content).ok()? };
    parsed.as_array().filter(|list| !list.is_empty() && list.iter().all(Value::is_object)).cloned()
}

fn apply_operations(item: &mut Item, operations: &[Value]) -> Result<(), Failure> {
    let id = item.id();
    scalars::resolve(&mut item.object);
    item.quotes = Quotes::default();
    item.shared.clear();
    if item.has_build_annotations() && !item.object["metadata"]["annotations"].is_object() {
        item.object["metadata"]["annotations"] = json!({});
    }

    item.object = patch::apply("", PatchType::Json, &item.object, &operations.into()).map_err(|why| {
        let why = patch::FailedStep::of(&item.object, operations).map_or(why, |step| step.to_string());
        Failure::Unbuildable(format!("patching {id}: {why}"))
    })?;
    item.validate().map_err(|why| Failure::message(format!("patching {id}: {why}")))?;
    to_texts(&mut item.object["metadata"], "annotations");
    Ok(())
}

/// The places of the objects that a patch is for. Texts are regular expressions for the whole value.
fn select(target: &Value, items: &[Item]) -> Result<Vec<usize>, Failure> {
    let pattern = |field: &str| {
        Regex::new(&format!("^(?:{})$", or(text(target, field), ".*"))).map_err(|why| Failure::message(why.to_string()))
    };
    let selector =
        |field: &str| text(target, field).parse::<Selector>().map_err(|why| Failure::message(why.to_string()));
    let group = pattern("/group")?;
    let version = pattern("/version")?;
    let kind = pattern("/kind")?;
    let name = pattern("/name")?;
    let namespace = pattern("/namespace")?;
    let labels = selector("/labelSelector")?;
    let annotations = selector("/annotationSelector")?;

    let matches = |item: &Item| {
        let identities = [item.original(), item.identity()];
        let (its_group, its_version) = group_and_version(item.api_version());
        group.is_match(its_group)
            && version.is_match(its_version)
            && kind.is_match(item.kind())
            && identities.iter().any(|it| name.is_match(&it.name))
            && identities.iter().any(|it| namespace.is_match(&it.namespace))
            && labels.matches(&pairs(item, "labels"))
            && annotations.matches(&pairs(item, "annotations"))
    };
    Ok((0..items.len()).filter(|at| matches(&items[*at])).collect())
}

fn pairs(item: &Item, field: &str) -> Labels {
    let pairs = item.object["metadata"][field].as_object().into_iter().flatten();
    pairs.map(|(key, value)| (key.as_str().into(), spelling(value).into())).collect()
}

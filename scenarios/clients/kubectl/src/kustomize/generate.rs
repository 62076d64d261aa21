//! ConfigMaps and Secrets that a kustomization generates, and the hashes in their names.
//!
//! Models: sigs.k8s.io/kustomize v5.8.1 api/internal/generators/{configmap,secret,utils}.go, api/kv/kv.go,
//! api/hasher/hasher.go, api/types/generatoroptions.go.

use std::collections::BTreeSet;

use api::json::{list, strings, text};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use super::Layer;
use super::item::{Item, or};
use super::scalars::to_texts;
use crate::errors::Failure;

/// Length of the lines into which kustomize breaks base64.
const LINE: usize = 70;

/// Adds the generated objects of a layer, or merges them into those of its bases.
pub(super) fn generate(layer: &Layer<'_>, items: &mut Vec<Item>) -> Result<(), Failure> {
    for (field, kind) in [("/configMapGenerator", "ConfigMap"), ("/secretGenerator", "Secret")] {
        for spec in list(&layer.kustomization, field) {
            let item = one(layer, kind, spec)?;
            let refused = |why: &str| Err(Failure::Unbuildable(format!("id {} {why}", item.id())));
            match (&item.places_in(items)[..], text(spec, "/behavior")) {
                ([], "merge" | "replace") => return refused("does not exist; cannot merge or replace"),
                ([], _) => items.push(item),
                ([at], "merge") => absorb(&mut items[*at], item, &["data", "binaryData"]),
                ([at], "replace") => absorb(&mut items[*at], item, &[]),
                ([_], _) => return refused("exists; behavior must be merge or replace"),
                _ => return refused("matches multiple objects that could accept the merge"),
            }
        }
    }
    Ok(())
}

/// Replaces an object. Its name, labels and annotations stay, and so do the keys of the `merged` fields.
fn absorb(old: &mut Item, mut new: Item, merged: &[&str]) {
    let inherit = |new: &mut Value, old: &Value, field: &str| {
        let pairs = [old, &*new].into_iter().filter_map(|side| side[field].as_object().cloned()).flatten();
        new[field] = Value::Object(pairs.collect());
        to_texts(new, field);
    };
    merged.iter().for_each(|field| inherit(&mut new.object, &old.object, field));

    let metadata = &mut new.object["metadata"];
    inherit(metadata, &old.object["metadata"], "labels");
    inherit(metadata, &old.object["metadata"], "annotations");
    metadata["name"] = old.name().into();
    metadata["namespace"] = old.namespace().into();
    metadata.as_object_mut().expect("it was generated").retain(|_, value| value != "");

    old.object = new.object;
    old.quotes = new.quotes;
    old.is_hashed &= new.is_hashed;
}

fn one(layer: &Layer<'_>, kind: &str, spec: &Value) -> Result<Item, Failure> {
    let called = text(spec, "/name");
    if called.is_empty() {
        return Err(Failure::message("a configmap must have a name"));
    }
    let mut object = json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": called}});
    if !text(spec, "/namespace").is_empty() {
        object["metadata"]["namespace"] = spec["namespace"].clone();
    }
    if kind == "Secret" {
        object["type"] = or(text(spec, "/type"), "Opaque").into();
        object["data"] = json!({});
    }

    let mut keys = BTreeSet::new();
    for (key, value) in pairs(layer, spec)? {
        if !keys.insert(key.clone()) {
            return Err(Failure::Unbuildable(format!("configmap {called} illegally repeats the key `{key}`")));
        }
        match str::from_utf8(&value) {
            _ if kind == "Secret" => object["data"][key] = encoded(&value).into(),
            Ok(text) => object["data"][key] = text.into(),
            Err(_) => object["binaryData"][key] = encoded(&value).into(),
        }
    }

    let options = [&layer.kustomization["generatorOptions"], &spec["options"]];
    for field in ["labels", "annotations"] {
        for (key, value) in options.iter().filter_map(|options| options[field].as_object()).flatten() {
            object["metadata"][field][key] = text(value, "").into();
        }
    }
    let is_set = |field: &str| options.iter().any(|options| options[field] == true);
    if is_set("immutable") {
        object["immutable"] = true.into();
    }
    let is_hashed = !is_set("disableNameSuffixHash");
    Ok(Item { object, is_hashed, is_generated: true, file: layer.file.clone(), line: 1, ..Item::default() })
}

fn encoded(bytes: &[u8]) -> String {
    let whole = BASE64_STANDARD.encode(bytes);
    if whole.len() < LINE {
        return whole;
    }
    whole.as_bytes().chunks(LINE).map(|line| String::from_utf8_lossy(line) + "\n").collect()
}

/// Keys and values: from files of variables, then literals, then whole files.
fn pairs(layer: &Layer<'_>, spec: &Value) -> Result<Vec<(String, Vec<u8>)>, Failure> {
    let mut pairs = Vec::new();
    let variables = strings(spec, "/envs").into_iter().chain(Some(text(spec, "/env")).filter(|env| !env.is_empty()));
    for file in variables {
        let content = layer.read(file)?;
        let lines =
            content.lines().map(str::trim_start).filter(|line| !line.is_empty() && !line.starts_with(['#', '=']));
        let split = lines.map(|line| line.split_once('=').unwrap_or((line, "")));
        pairs.extend(split.map(|(key, value)| (key.to_owned(), value.into())));
    }

    for literal in strings(spec, "/literals") {
        let Some((key, value)) = literal.split_once('=').filter(|(key, _)| !key.is_empty()) else {
            // kustomize quotes the literal, which may be a password.
            let called = text(spec, "/name");
            return Err(Failure::Unbuildable(format!("invalid literal source of {called}, expected key=value")));
        };
        let quoted = ['"', '\''].iter().find_map(|quote| value.strip_prefix(*quote)?.strip_suffix(*quote));
        pairs.push((key.to_owned(), quoted.unwrap_or(value).into()));
    }

    for source in strings(spec, "/files") {
        let (key, path) = source.split_once('=').unwrap_or((source.rsplit('/').next().unwrap_or(source), source));
        let failed = |why: &str| Failure::message(format!("loading KV pairs: file sources: open {path}: {why}"));
        if key.is_empty() || path.contains('=') {
            return Err(failed("write PATH or KEY=PATH"));
        }
        pairs.push((key.to_owned(), layer.files.bytes(&layer.path(path)?).map_err(|why| failed(&why))?));
    }
    Ok(pairs)
}

/// Ten letters that stand for the content of a ConfigMap or Secret.
pub(super) fn hash(object: &Value) -> String {
    let field = |field: &str| object.get(field).cloned().unwrap_or_else(|| "".into());
    // kustomize looks for a field `metadata/name`, which does not exist.
    let mut content = json!({"kind": object["kind"], "name": "", "data": field("data")});
    let more: &[&str] = if object["kind"] == "Secret" { &["type", "stringData"] } else { &["binaryData"] };
    for more in more.iter().filter(|more| object.get(**more).is_some()) {
        content[*more] = object[*more].clone();
    }
    crate::content_hash::suffix(&content)
}

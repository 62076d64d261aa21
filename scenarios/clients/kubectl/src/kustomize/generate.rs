//! ConfigMaps and Secrets that a kustomization generates, and the hashes in their names.
//!
//! Models: sigs.k8s.io/kustomize v5.8.1 api/internal/generators/{configmap,secret,utils}.go, api/kv/kv.go,
//! api/hasher/hasher.go, api/types/generatoroptions.go.

use api::json::{boolean, list, name, strings, text};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Map, Value, json};

use super::super::Files;
use super::super::errors::Failure;
use super::{Item, join, read};

/// Adds the generated objects of a layer, or merges them into those of its bases.
pub(super) fn generate(files: &dyn Files, folder: &str, of: &Value, items: &mut Vec<Item>) -> Result<(), Failure> {
    for (field, kind) in [("/configMapGenerator", "ConfigMap"), ("/secretGenerator", "Secret")] {
        for spec in list(of, field) {
            let item = one(files, folder, kind, spec, &of["generatorOptions"])?;
            let behavior = text(spec, "/behavior");
            if !matches!(behavior, "merge" | "replace") {
                items.push(item);
                continue;
            }
            let generated = name(&item.object).to_string();
            let Some(known) = items.iter_mut().find(|known| known.kind() == kind && known.is_called(&generated)) else {
                let text = format!("id {kind}.v1.[noGrp]/{generated}.[noNs] does not exist; cannot merge or replace");
                return Err(Failure::Message(text));
            };
            known.hashed = item.hashed;
            for field in ["data", "binaryData"] {
                let Some(new) = item.object.get(field).and_then(Value::as_object) else { continue };
                match known.object[field].as_object_mut().filter(|_| behavior == "merge") {
                    Some(old) => old.extend(new.clone()),
                    None => known.object[field] = item.object[field].clone(),
                }
            }
        }
    }
    Ok(())
}

fn one(files: &dyn Files, folder: &str, kind: &str, spec: &Value, general: &Value) -> Result<Item, Failure> {
    let called = text(spec, "/name");
    if called.is_empty() {
        return Err(Failure::message("a configmap must have a name"));
    }
    let mut object = json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": called}});
    if !text(spec, "/namespace").is_empty() {
        object["metadata"]["namespace"] = spec["namespace"].clone();
    }
    if kind == "Secret" {
        object["type"] = Some(text(spec, "/type")).filter(|kind| !kind.is_empty()).unwrap_or("Opaque").into();
    }
    let mut data = Map::new();
    for (key, value) in pairs(files, folder, spec)? {
        let value = if kind == "Secret" { BASE64_STANDARD.encode(value) } else { value };
        if data.insert(key.clone(), value.into()).is_some() {
            return Err(Failure::message(format!("configmap {called} illegally repeats the key `{key}`")));
        }
    }
    if !data.is_empty() {
        object["data"] = data.into();
    }
    let own = &spec["options"];
    for field in ["labels", "annotations"] {
        let mut all = general[field].as_object().cloned().unwrap_or_default();
        all.extend(own[field].as_object().cloned().unwrap_or_default());
        if !all.is_empty() {
            object["metadata"][field] = all.into();
        }
    }
    let option = |field: &str| boolean(own, field).or(boolean(general, field)) == Some(true);
    if option("/immutable") {
        object["immutable"] = true.into();
    }
    Ok(Item { hashed: !option("/disableNameSuffixHash"), ..Item::new(object) })
}

/// Keys and values: from files of variables, then literals, then whole files.
fn pairs(files: &dyn Files, folder: &str, spec: &Value) -> Result<Vec<(String, String)>, Failure> {
    let mut pairs = Vec::new();
    let variables = strings(spec, "/envs").into_iter().chain(Some(text(spec, "/env")).filter(|env| !env.is_empty()));
    for file in variables {
        let content = read(files, folder, file)?;
        let lines = content.lines().map(str::trim_start).filter(|line| !line.is_empty() && !line.starts_with('#'));
        pairs.extend(lines.map(|line| line.split_once('=').unwrap_or((line, ""))).map(owned));
    }
    for literal in strings(spec, "/literals") {
        let Some((key, value)) = literal.split_once('=').filter(|(key, _)| !key.is_empty()) else {
            return Err(Failure::message(format!("invalid literal source {literal}, expected key=value")));
        };
        let quoted = ['"', '\''].iter().find_map(|quote| value.strip_prefix(*quote)?.strip_suffix(*quote));
        pairs.push(owned((key, quoted.unwrap_or(value))));
    }
    for source in strings(spec, "/files") {
        let (key, path) = source.split_once('=').unwrap_or((source.rsplit('/').next().unwrap_or(source), source));
        let path = join(folder, path);
        let content = files.read_unchanged(&path);
        let content =
            content.map_err(|why| Failure::message(format!("loading KV pairs: file sources: open {path}: {why}")))?;
        pairs.push((key.to_string(), content));
    }
    Ok(pairs)
}

fn owned((key, value): (&str, &str)) -> (String, String) {
    (key.to_string(), value.to_string())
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

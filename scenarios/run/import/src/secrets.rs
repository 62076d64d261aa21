//! Secrets keep their keys and lose their values, and so do the copies that tools keep in annotations.
//!
//! Each value is replaced by a text that a program could expect there: the name of its key, or an empty configuration
//! where Kubernetes checks the format. Annotations are judged by their content, as any tool may write them. Hiding a
//! second time changes nothing, so a copy without values gives the same cluster as the original.
//!
//! Models: kubernetes v1.36.2 pkg/apis/core/validation/validation.go (ValidateSecret).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use private_text::{Spellings, list_spellings};
use serde_json::{Map, Value};

use crate::value::{kind, map, name, namespace, text};

/// The fields with values, and whether these are in base64.
const DATA: [(&str, bool); 2] = [("data", true), ("stringData", false)];
/// The other fields of a Secret.
const FIELDS: [&str; 5] = ["apiVersion", "immutable", "kind", "metadata", "type"];
/// Annotations without which the token of a ServiceAccount is invalid.
const OF_TOKENS: [&str; 2] = ["kubernetes.io/service-account.name", "kubernetes.io/service-account.uid"];
/// Parts of the names of annotations that may hold an earlier value, or a digest from which one can be guessed.
const CONFIDENTIAL: [&str; 9] =
    ["checksum", "credential", "hash", "key", "original", "pass", "secret", "token", "value"];
/// Length of the beginning by which a value is recognised. [bytes]
const RECOGNISED: usize = 192;
/// Maximum length of an annotation that counts as a name, and of a word in it. [bytes]
const PLAIN: (usize, usize) = (128, 19);

/// The values of the Secrets of a saved cluster, in the encodings in which tools copy them.
#[derive(Default)]
pub struct SecretValues {
    spellings: Spellings,
}

impl SecretValues {
    /// Takes the values of all Secrets in an object or a list.
    pub(crate) fn collect(&mut self, document: &Value) {
        each_secret(document, true, &mut |secret| values(secret).iter().for_each(|value| self.add(value)));
    }

    fn add(&mut self, value: &[u8]) {
        for spelling in list_spellings(&value[..value.len().min(RECOGNISED)]) {
            self.spellings.insert(&spelling);
        }
    }

    /// The spellings that occur in a text.
    fn within<'a>(&'a self, text: &'a str) -> impl Iterator<Item = &'a [u8]> {
        self.spellings.locate(text.as_bytes()).into_iter().map(move |place| &text.as_bytes()[place])
    }

    /// Removes the values from an object or a list; false if there were none.
    pub(crate) fn hide(&self, document: &mut Value) -> bool {
        self.hide_in(document, true)
    }

    fn hide_in(&self, value: &mut Value, top: bool) -> bool {
        if is_secret(value, top) {
            let before = value.clone();
            self.hide_secret(value);
            return *value != before;
        }
        let mut changed = false;
        match value {
            Value::Array(items) => items.iter_mut().for_each(|item| changed |= self.hide_in(item, top)),
            Value::Object(fields) => {
                for (key, field) in fields.iter_mut().filter(|(key, _)| *key != "metadata") {
                    changed |= self.hide_in(field, top && key == "items");
                }
                changed |= self.hide_copies(value);
            }
            _ => {}
        }
        changed
    }

    fn hide_secret(&self, secret: &mut Value) {
        let own = values(secret);
        let of = namespace(secret).to_owned();
        let place = format!("{}/{}", namespace(secret), name(secret));
        if let Some(annotations) = in_metadata(secret, "annotations") {
            let has_value = |text: &str| {
                let is_in = |value: &Vec<u8>| text.as_bytes() == value || value.len() > 3 && contains(text, value);
                own.iter().any(is_in) || self.within(text).next().is_some()
            };
            annotations.retain(|key, value| {
                let last = key.rsplit('/').next().unwrap_or(key).to_lowercase();
                let is_harmless = value.as_str().is_some_and(|text| is_plain(text) && !has_value(text));
                OF_TOKENS.contains(&key.as_str()) || is_harmless && !CONFIDENTIAL.iter().any(|it| last.contains(it))
            });
        }
        if let Some(labels) = in_metadata(secret, "labels") {
            labels.retain(|_, label| self.within(text(label)).all(|found| contains(&place, found)));
        }
        keep_only_times(secret);
        let is_built_in = matches!(text(&secret["apiVersion"]), "v1" | "");
        let Value::Object(fields) = secret else { return };
        fields.retain(|field, value| match DATA.iter().any(|(name, _)| field == name) {
            true => value.is_object() || value.is_null(),
            false => !is_built_in || FIELDS.contains(&field.as_str()),
        });
        for (field, encoded) in DATA {
            for (key, value) in fields.get_mut(field).and_then(Value::as_object_mut).into_iter().flatten() {
                let text = replacement(key, &of);
                *value = if encoded { STANDARD.encode(text).into() } else { text.into() };
            }
        }
    }

    /// Removes the annotations of another object that hold a Secret, or a value that the object has nowhere else: a
    /// user name such as `postgres` is also in the image, and so in what `kubectl apply` has noted.
    fn hide_copies(&self, object: &mut Value) -> bool {
        let managed = &object["metadata"]["managedFields"];
        let mut changed = false;
        if !self.spellings.is_empty() && managed.is_array() && self.within(&managed.to_string()).next().is_some() {
            changed = keep_only_times(object);
        }
        let is_suspect = |(key, value): (&String, &Value)| {
            !is_of_kubernetes(key, text(value)) && self.within(text(value)).next().is_some() || has_secret(text(value))
        };
        if !map(&object["metadata"]["annotations"]).any(is_suspect) {
            return changed;
        }
        let mut kept = in_metadata(object, "annotations").map(std::mem::take).unwrap_or_default();
        let rest = object.to_string();
        let count = kept.len();
        kept.retain(|key, value| {
            let is_known = || self.within(text(value)).all(|found| contains(&rest, found));
            !has_secret(text(value)) && (is_of_kubernetes(key, text(value)) || is_known())
        });
        changed |= kept.len() < count;
        object["metadata"]["annotations"] = kept.into();
        changed
    }
}

/// Calls `found` for each Secret, also for those within other objects, such as templates.
pub(crate) fn each_secret(value: &Value, top: bool, found: &mut dyn FnMut(&Value)) {
    match value {
        _ if is_secret(value, top) => found(value),
        Value::Array(items) => items.iter().for_each(|item| each_secret(item, top, found)),
        Value::Object(fields) => {
            let inner = fields.iter().filter(|(key, _)| *key != "metadata");
            inner.for_each(|(key, field)| each_secret(field, top && key == "items", found));
        }
        _ => {}
    }
}

/// `top` is a document or an item of a list. Such an object without a kind may be a Secret that was cut off.
fn is_secret(value: &Value, top: bool) -> bool {
    let has_data = || DATA.iter().any(|(field, _)| !value[*field].is_null());
    match kind(value) {
        "Secret" => has_data() || value["apiVersion"] == "v1" && value["metadata"].is_object(),
        "" => top && has_data() && (value["apiVersion"] == "v1" || value["metadata"].is_object()),
        _ => false,
    }
}

/// The values of a Secret that are not replacements.
pub(crate) fn values(secret: &Value) -> Vec<Vec<u8>> {
    let mut found = Vec::new();
    for (field, encoded) in DATA {
        for (key, value) in map(&secret[field]).filter(|(_, value)| !value.is_null()) {
            let written = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            let decoded = encoded.then(|| STANDARD.decode(written.trim()).ok()).flatten();
            let value = decoded.unwrap_or_else(|| written.into_bytes());
            found.extend(
                (!value.is_empty() && value != replacement(key, namespace(secret)).as_bytes()).then_some(value),
            );
        }
    }
    found
}

/// Whether a text is a manifest with the values of a Secret.
fn has_secret(text: &str) -> bool {
    let mut found = false;
    if text.contains("\"Secret\"") || text.contains("kind: Secret") {
        for document in api::yaml::stream(text).0 {
            each_secret(&document, true, &mut |secret| found |= !values(secret).is_empty());
        }
    }
    found
}

/// Whether a text is a name, a time or a few words, and neither a document nor something encoded.
fn is_plain(text: &str) -> bool {
    let is_word = |word: &str| word.len() <= PLAIN.1 && word.chars().all(char::is_alphanumeric);
    text.len() <= PLAIN.0 && !text.contains(": ") && text.split([' ', '-', '_', '.', '/', ':', ',']).all(is_word)
}

/// Whether an annotation is a name or a number that controllers read, such as the node of a claim.
fn is_of_kubernetes(key: &str, value: &str) -> bool {
    let domain = key.split_once('/').map_or("", |(domain, _)| domain);
    domain.ends_with("kubernetes.io") && !value.contains(' ') && is_plain(value)
}

/// Of `managedFields`, only the times are read. False if there was nothing else.
fn keep_only_times(object: &mut Value) -> bool {
    let entries = object.pointer_mut("/metadata/managedFields").and_then(Value::as_array_mut);
    let mut changed = false;
    for entry in entries.into_iter().flatten().filter_map(Value::as_object_mut) {
        changed |= entry.keys().any(|key| key != "time");
        entry.retain(|key, _| key == "time");
    }
    changed
}

fn in_metadata<'a>(object: &'a mut Value, field: &str) -> Option<&'a mut Map<String, Value>> {
    object.get_mut("metadata")?.get_mut(field)?.as_object_mut()
}

fn contains(text: &str, part: &[u8]) -> bool {
    text.as_bytes().windows(part.len()).any(|window| window == part)
}

pub(crate) fn replacement<'a>(key: &'a str, namespace: &'a str) -> &'a str {
    match key {
        ".dockerconfigjson" => r#"{"auths":{}}"#,
        ".dockercfg" => "{}",
        "expiration" => "2100-01-01T00:00:00Z",
        "namespace" => namespace,
        key => key,
    }
}

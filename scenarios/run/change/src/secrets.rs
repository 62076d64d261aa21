//! Validates and compares Secrets as they are written, so that a [`Change`] needs none of their values.
//!
//! A change may be printed as a script, and the programs in the cluster may print what they read. So the cluster gets
//! placeholders, and the API server's own decoder and validation see the real Secret here.

use std::collections::BTreeMap;
use std::fmt;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde::Deserialize;
use serde_json::Value;
use simulation::findings::Effect;
use simulation::findings::change::Objection;
use wavetank_engine::apiserver::{defaulting, validation};
use wavetank_engine::objects::{Kind, decode};
use wavetank_reports::account::{Status, Subject};

use crate::manifest::{has_field, subject};
use crate::objection::{describe_refusal, refused_before};
use crate::value::Change;

const SYNC_OPTIONS: &str = "argocd.argoproj.io/sync-options";

pub(crate) type Secrets = BTreeMap<Subject, WrittenSecret>;

#[derive(Clone, PartialEq)]
pub(crate) struct WrittenSecret {
    manifest: Value,
    /// Whether the cluster gets other values: they are encrypted, or still have variables.
    has_unknown_values: bool,
}

impl fmt::Debug for WrittenSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "WrittenSecret({})", subject(&self.manifest))
    }
}

impl WrittenSecret {
    pub fn new(manifest: Value, has_unknown_values: bool) -> Self {
        let mut values = manifest["data"].as_object().into_iter().flat_map(|data| data.values());
        let has_variables = values.any(|value| value.as_str().is_some_and(|text| text.contains("${")));
        WrittenSecret { has_unknown_values: has_unknown_values || has_variables, manifest }
    }

    /// Hiding removes annotations that are no plain words, and this one has a `=`.
    pub fn copy_sync_options_to(&self, hidden: &mut Value) {
        if let Some(options) = self.manifest["metadata"]["annotations"].get(SYNC_OPTIONS) {
            hidden["metadata"]["annotations"][SYNC_OPTIONS] = options.clone();
        }
    }

    /// What the API server would answer: its refusal, or else the fields that it would drop.
    fn validate(&self) -> Vec<Effect> {
        if self.has_unknown_values {
            return Vec::new();
        }
        let who = subject(&self.manifest);
        let mut manifest = self.manifest.clone();
        manifest["metadata"]["namespace"] = who.namespace.into();

        let mut decoded = match decode::decode(Kind::Secret, &manifest) {
            Ok(decoded) => decoded,
            Err(error) => return vec![Effect::Refused { field: None, message: error.0, is_immutable: false }],
        };
        defaulting::apply(&mut decoded.object);
        let errors = validation::create(&decoded.object, None);
        if !errors.is_empty() {
            let status = validation::invalid_status(Kind::Secret, &who.name, &errors);
            return vec![describe_refusal(&Status::deserialize(status).expect("the API server makes valid statuses"))];
        }

        let to_field = |pointer: &String| pointer.trim_start_matches('/').replace('/', ".");
        decoded.unknown.iter().map(|pointer| Effect::UnknownField { field: to_field(pointer) }).collect()
    }

    /// The value of a key, however it is written.
    fn value(&self, key: &str) -> Option<Vec<u8>> {
        let encoded = self.manifest["data"][key].as_str().map(|text| text.replace(['\n', '\r'], ""));
        let decoded = encoded.map(|text| BASE64_STANDARD.decode(&text).unwrap_or_else(|_| text.into_bytes()));
        self.manifest["stringData"][key].as_str().map(|text| text.as_bytes().to_vec()).or(decoded)
    }
}

/// Adds what the API server has against the changed Secrets, and gives each changed value another placeholder.
pub(crate) fn review_secrets(base: &Secrets, new: &Secrets, change: &mut Change) {
    let mut changed = BTreeMap::<&Subject, (&WrittenSecret, &WrittenSecret)>::new();
    for (who, secret) in new {
        let old = base.get(who);
        if old == Some(secret) {
            continue;
        }
        changed.extend(old.map(|old| (who, (old, secret))));

        let is_refusal = |effect: &Effect| matches!(effect, Effect::Refused { .. });
        let was_refused = old.is_some_and(|old| old.validate().iter().any(is_refusal));
        for effect in secret.validate() {
            match &effect {
                Effect::Refused { message, .. } if was_refused => change.not_judged.push(refused_before(who, message)),
                Effect::UnknownField { field } if old.is_some_and(|old| has_field(&old.manifest, field)) => {}
                _ => change.objections.push(Objection { who: who.clone(), effect, reasons: Vec::new() }),
            }
        }
    }

    for hidden in change.manifests.iter_mut().filter(|manifest| manifest["kind"] == "Secret") {
        if let Some((old, secret)) = changed.get(&subject(hidden)) {
            mark_changed_values(hidden, old, secret);
        }
    }
}

/// A space at its end leaves a placeholder valid where the API server reads JSON.
fn mark_changed_values(hidden: &mut Value, old: &WrittenSecret, new: &WrittenSecret) {
    for field in ["data", "stringData"] {
        let values = hidden.get_mut(field).and_then(Value::as_object_mut).into_iter().flatten();
        for (_, value) in values.filter(|(key, _)| old.value(key) != new.value(key)) {
            let Some(text) = value.as_str() else { continue };
            *value = match BASE64_STANDARD.decode(text).ok().filter(|_| field == "data") {
                Some(placeholder) => BASE64_STANDARD.encode([&placeholder[..], b" "].concat()).into(),
                None => format!("{text} ").into(),
            };
        }
    }
}

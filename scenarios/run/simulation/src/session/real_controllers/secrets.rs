//! Collects the values of Secrets during a trial, so that its report can hide them.
//!
//! Requests count as well as stored objects, because a controller may log the Secret that it has failed to write.

use std::collections::BTreeSet;
use std::fmt;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::Value;
use wavetank_engine::objects::{Kind, Object, json};
use wavetank_engine::protocol::request::{Body, Patch, Request};

#[derive(Clone, Default)]
pub struct SeenSecrets {
    pub values: BTreeSet<Vec<u8>>,
}

impl SeenSecrets {
    pub(super) fn see_object(&mut self, object: &Object) {
        if object.kind() == Kind::Secret {
            self.see_body(&json::to_json(object));
        }
    }

    pub(super) fn see_request(&mut self, request: &Request) {
        match &request.body {
            _ if request.kind != Kind::Secret => {}
            Body::Json(body) | Body::Patch(Patch::Json(_, body) | Patch::Apply { manifest: body, .. }) => {
                self.see_body(body)
            }
            Body::Object(object) => self.see_object(object),
            _ => {}
        }
    }

    /// `body` is a Secret, or any type of patch for one.
    pub(super) fn see_body(&mut self, body: &Value) {
        for (field, is_encoded) in [("data", true), ("stringData", false)] {
            self.add(&body[field], is_encoded);
            for operation in body.as_array().into_iter().flatten() {
                if operation["path"].as_str().and_then(|path| path.split('/').nth(1)) == Some(field) {
                    self.add(&operation["value"], is_encoded);
                }
            }
        }
    }

    fn add(&mut self, value: &Value, is_encoded: bool) {
        match value {
            Value::Object(map) => {
                for value in map.values() {
                    self.add(value, is_encoded);
                }
            }
            Value::String(text) => {
                self.values.insert(match BASE64_STANDARD.decode(text) {
                    Ok(decoded) if is_encoded => decoded,
                    _ => text.clone().into_bytes(),
                });
            }
            Value::Number(number) => self.add(&number.to_string().into(), false),
            _ => {}
        }
    }
}

impl fmt::Debug for SeenSecrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SeenSecrets({})", self.values.len())
    }
}

//! Collects the values that Secrets have had.
//!
//! Requests count as well as stored objects, because a program may print the Secret that it has failed to write.

use std::sync::Arc;

use kubectl::ApiCall;
use serde_json::Value;
use wavetank_engine::objects::{Kind, Object, json};
use wavetank_engine::protocol::request::{Body, Patch, Request};

use super::Observer;

impl Observer {
    pub(super) fn secret_written(&mut self, secret: &Object) {
        self.see_secret(&json::to_json(secret));
    }

    pub(in crate::session) fn see_request(&mut self, request: &Request) {
        match &request.body {
            _ if request.kind != Kind::Secret => {}
            Body::Json(body) | Body::Patch(Patch::Json(_, body) | Patch::Apply { manifest: body, .. }) => {
                self.see_secret(body);
            }
            Body::Object(secret) => self.secret_written(secret),
            _ => {}
        }
    }

    /// The same for a real program.
    pub(in crate::session) fn see_call(&mut self, call: &ApiCall) {
        if call.resource == "secrets"
            && let Some(body) = &call.body
        {
            self.see_secret(body);
        }
    }

    fn see_secret(&mut self, body: &Value) {
        Arc::make_mut(&mut self.secrets).add_secret_body(body);
    }
}

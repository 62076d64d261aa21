//! Whose request it is. The simulation decides what that user may do.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/filters/authentication.go.

use api::asked::status;
use api::identity;
use hyper::Request;
use hyper::body::Incoming;
use hyper::header::AUTHORIZATION;
use serde_json::Value;

use super::Service;
use crate::access::Certified;

impl Service {
    /// The user of a request as [`api::Asked::user`] has it; the error is a `Status`. `open`: without credentials it is
    /// anonymous.
    pub(super) fn user(&self, request: &Request<Incoming>, open: bool) -> Result<String, Value> {
        let headers = request.headers();
        let given = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()).unwrap_or("");
        // Upstream asks the certificate first; then `--token` could not choose a user while the kubeconfig has both.
        let is_certified = given.is_empty() && request.extensions().get::<Certified>().is_some();
        let own = match is_certified || self.access.admits(given) {
            true => Some(String::new()),
            false => identity::bearer(given).and_then(|token| self.signer.user(token)),
        };
        // A wrong token is refused on every path.
        let own = own.or_else(|| (open && identity::bearer(given).is_none()).then(|| identity::ANONYMOUS.to_owned()));
        let own = own.ok_or_else(|| status(401, "Unauthorized", "Unauthorized"))?;
        identity::acting(own, headers.iter().filter_map(|(name, value)| Some((name.as_str(), value.to_str().ok()?))))
    }
}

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
use crate::access::PeerCertificate;

impl Service {
    /// The user of a request as [`api::Asked::user`] has it; the error is a `Status`. `open`: without credentials it is
    /// anonymous.
    pub(super) fn user(&self, request: &Request<Incoming>, open: bool) -> Result<String, Value> {
        let headers = request.headers();
        let given = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()).unwrap_or("");
        let certificate = request.extensions().get::<PeerCertificate>().map(|shown| &*shown.0);
        let own = self.owner(certificate, given);

        // A wrong token is refused on every path.
        let own = own.or_else(|| (open && identity::bearer(given).is_none()).then(|| identity::ANONYMOUS.to_owned()));
        let own = own.ok_or_else(|| status(401, "Unauthorized", "Unauthorized"))?;
        identity::acting(own, headers.iter().filter_map(|(name, value)| Some((name.as_str(), value.to_str().ok()?))))
    }

    /// The owner of a certificate, or else of the token in a header `Authorization`.
    fn owner(&self, certificate: Option<&[u8]>, header: &str) -> Option<String> {
        if let Some(user) = certificate.and_then(|der| self.issued.user(der)) {
            return Some(user);
        }

        // Upstream asks this certificate first too; then `--token` could not choose a user if the kubeconfig has both.
        let is_certified = header.is_empty() && certificate.is_some_and(|der| self.access.admits_certificate(der));
        if is_certified || self.access.admits(header) {
            return Some(String::new());
        }
        self.signer.user(identity::bearer(header)?)
    }
}

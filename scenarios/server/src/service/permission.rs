//! Whether a client may send its request: who it is, and what the simulation's roles say.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/filters/{authentication,authorization}.go.

use api::asked::status;
use api::{Answer, Asked};
use hyper::HeaderMap;
use hyper::header::AUTHORIZATION;
use serde_json::{Value, json};

use super::Service;
use crate::gone::Gone;
use crate::identity;

impl Service {
    /// The user of a request as [`Asked::user`] has it; the inner error is a `Status`. `open`: without credentials it
    /// is anonymous.
    pub(super) async fn user(&self, headers: &HeaderMap, open: bool) -> Result<Result<String, Value>, Gone> {
        let given = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()).unwrap_or("");
        let user = match self.access.admits(given) {
            true => Some(String::new()),
            false => given.strip_prefix("Bearer ").and_then(|token| self.signer.user(token)),
        };
        let Some(user) = user.or_else(|| open.then(|| "system:anonymous".to_owned())) else {
            return Ok(Err(status(401, "Unauthorized", "Unauthorized")));
        };
        let wanted = match identity::impersonated(headers) {
            Ok(Some(wanted)) => wanted,
            Ok(None) => return Ok(Ok(user)),
            Err(refused) => return Ok(Err(refused)),
        };
        for need in wanted.needs {
            if let Some(refused) = self.refusal(&user, "resourceAttributes", need).await? {
                return Ok(Err(refused));
            }
        }
        Ok(Ok(wanted.user))
    }

    /// Asks the simulation whether a user may do something; the `Status` if not.
    pub(super) async fn refusal(&self, user: &str, field: &str, attributes: Value) -> Result<Option<Value>, Gone> {
        // The administrator may do everything.
        if user.is_empty() {
            return Ok(None);
        }
        let asked = Asked {
            method: "POST".to_owned(),
            target: "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews".to_owned(),
            content_type: "application/json".to_owned(),
            program: "kube-apiserver".to_owned(),
            user: user.to_owned(),
            body: json!({"spec": {field: attributes}}).to_string(),
        };
        let Ok(Some(call)) = asked.call() else { return Err(Gone) };
        let (_, mut answers) = self.ask(asked, call)?;
        match answers.recv().await {
            Some(Answer::Ok { body, .. }) if body["status"]["allowed"] == true => Ok(None),
            Some(Answer::Ok { .. }) => Ok(Some(identity::forbidden(user, &attributes))),
            Some(Answer::Err { status, .. }) => Ok(Some(status)),
            _ => Err(Gone),
        }
    }
}

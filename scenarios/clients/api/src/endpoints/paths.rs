//! Responses for paths without objects: health, the version, discovery, schemas, and the keys of tokens.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/server/routes/index.go,
//! pkg/endpoints/discovery/aggregated/etag.go; pkg/routes/openidmetadata.go.

use std::sync::Arc;

use certificates::token::{self, ISSUER};
use objects::status::{SERVER_ERROR, generic_message};
use serde_json::{Value, json};
use sha2::{Digest, Sha512};

use super::respond::TEXT;
use super::{DOCUMENTS, Endpoints, Heading, Kinds, Response, aggregated, routes};
use crate::{Answer, Asked};

const CONFIGURATION: &str = "/.well-known/openid-configuration";
const KEYS: &str = "/openid/v1/jwks";

impl Endpoints {
    /// The response for the answer to [`Asked::path_call`]; `None` if the server has not answered.
    pub fn path_response(
        &self,
        asked: &Asked,
        heading: &Heading,
        kinds: &Arc<Kinds>,
        answer: Answer,
    ) -> Option<Response> {
        let encoding = heading.encoding(asked).unwrap_or_default();
        Some(match answer {
            Answer::Ok { body: Value::Array(own), .. } => {
                let mut paths = DOCUMENTS.paths(kinds);
                paths.extend(own.iter().filter_map(Value::as_str).chain([CONFIGURATION, KEYS]).map(str::to_owned));
                paths.sort();
                Response::encoded(200, &json!({"paths": paths}), super::respond::Encoding::Pretty)
            }
            Answer::Ok { body, .. } => {
                let text = body.as_str().unwrap_or_default();
                let content_type = match asked.path().trim_end_matches('/') {
                    "/version" => "application/json",
                    "/metrics" => "text/plain; version=0.0.4; charset=utf-8",
                    _ => TEXT,
                };
                Response::new(200, content_type, text)
            }
            Answer::Err { status, .. } if status["code"] == 404 => self.document(asked, heading, kinds),
            Answer::Err { status, .. } => match failed_check(&status) {
                Some(text) => Response::new(500, TEXT, text + "\n"),
                None => Response::refusal(&status, encoding),
            },
            _ => return None,
        })
    }

    /// The response for a path whose content follows from the types of the cluster.
    pub fn document(&self, asked: &Asked, heading: &Heading, kinds: &Arc<Kinds>) -> Response {
        let encoding = heading.encoding(asked).unwrap_or_default();
        let path = asked.path().trim_end_matches('/');
        let response = match path {
            "/openapi/v2" => self.swagger.response(kinds, heading),
            CONFIGURATION => {
                let configuration = json!({
                    "issuer": ISSUER, "jwks_uri": format!("{ISSUER}{KEYS}"), "response_types_supported": ["id_token"],
                    "subject_types_supported": ["public"], "id_token_signing_alg_values_supported": ["RS256"],
                });
                Response::new(200, "application/json", configuration.to_string())
            }
            KEYS => Response::new(200, "application/jwk-set+json", format!(r#"{{"keys":[{}]}}"#, token::web_key())),
            "/api" | "/apis" if aggregated::is_wanted(&heading.accept) => {
                let list = aggregated::list(path == "/api", kinds);
                let body = Response::encoded(200, &list, encoding).body;
                heading.unless_known(&tag(&body), || Response::new(200, aggregated::MEDIA_TYPE, body))
            }
            _ => match DOCUMENTS.at(path, kinds) {
                Some(document) => Response::encoded(200, &document, encoding),
                None if kinds.is_unavailable(path) => Response::new(503, TEXT, "service unavailable\n"),
                None => Response::refusal(&routes::no_path(), encoding),
            },
        };
        if asked.writes() && response.code < 400 { Response::refusal(&routes::no_method(), encoding) } else { response }
    }
}

impl Heading {
    /// 304 if the client has the document with this tag.
    pub(super) fn unless_known(&self, tag: &str, response: impl FnOnce() -> Response) -> Response {
        let tag = format!("\"{tag}\"");
        let is_known = self.if_none_match.split(',').any(|known| known.trim() == tag);
        // A cache takes over the headers of a 304, so that one has no type.
        let mut response = if is_known { Response::new(304, "", "") } else { response() };
        response.headers.extend([("etag", tag), ("vary", "Accept".to_owned()), ("cache-control", "public".to_owned())]);
        response
    }
}

/// What identifies the content of a document.
pub(super) fn tag(content: &[u8]) -> String {
    hex::encode_upper(Sha512::digest(content))
}

/// The text of a health check that has failed.
fn failed_check(status: &Value) -> Option<String> {
    serde_json::from_str(status["message"].as_str()?.strip_prefix(SERVER_ERROR[0])?.strip_suffix(SERVER_ERROR[1])?).ok()
}

/// The `Status` that client-go makes of a response with an error.
pub fn status_of(code: u16, body: &[u8]) -> Value {
    if let Some(status) = serde_json::from_slice::<Value>(body).ok().filter(|body| body["kind"] == "Status") {
        return status;
    }
    let reason = match code {
        400 => "BadRequest",
        401 => "Unauthorized",
        403 => "Forbidden",
        404 => return routes::no_path(),
        405 => return routes::no_method(),
        415 => "UnsupportedMediaType",
        422 => "Invalid",
        429 => "TooManyRequests",
        503 => "ServiceUnavailable",
        504 => "Timeout",
        500.. => "InternalError",
        _ => "",
    };
    crate::asked::status(code, reason, &generic_message(code, String::from_utf8_lossy(body).trim()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn get(target: &str, heading: &Heading) -> Response {
        let asked = Asked { method: "GET".into(), target: target.into(), ..Asked::default() };
        Endpoints::default().document(&asked, heading, &Arc::default())
    }

    #[test]
    fn a_document_that_the_client_has_is_not_sent_again() {
        for (target, accept) in [("/apis/", aggregated::MEDIA_TYPE), ("/openapi/v2", "application/json")] {
            let mut heading = Heading { accept: accept.to_owned(), ..Heading::default() };
            let first = get(target, &heading);
            heading.if_none_match.clone_from(&first.headers[0].1);
            let again = get(target, &heading);
            assert_eq!((first.code, first.content_type, again.code, again.content_type), (200, accept, 304, ""));
        }
    }

    #[test]
    fn a_failed_check_is_text_and_a_status_again() {
        let status = status_of(500, b"[-]etcd failed\nreadyz check failed\n");
        assert_eq!(failed_check(&status).as_deref(), Some("[-]etcd failed\nreadyz check failed"));
    }
}

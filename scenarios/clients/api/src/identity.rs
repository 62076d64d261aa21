//! The user of a request as [`Asked::user`](crate::Asked::user) has it: empty for the administrator, a name, or JSON.
//! The API server decides whether a token still holds, and whether a user may impersonate another one.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/filters/impersonation
//! (`processImpersonationHeaders`), pkg/authentication/request/bearertoken.

use certificates::{Certificate, token};
use serde_json::{Map, Value, json};

use crate::asked::status;

/// The user of a request without credentials.
pub const ANONYMOUS: &str = "system:anonymous";
/// A user whose credentials are wrong.
const UNKNOWN: &str = r#"{"username":""}"#;
/// How the headers for impersonation begin.
pub const IMPERSONATE: &str = "impersonate-";

/// A user by its name: that of a certificate, or one that is impersonated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Named {
    pub name: String,
    pub uid: String,
    pub groups: Vec<String>,
    pub extra: Map<String, Value>,
}

impl Named {
    /// This user, impersonated by another one or, if that is empty, by the administrator.
    pub fn by(&self, impersonator: &str) -> String {
        let Named { name, uid, groups, extra } = self;
        let is_plain = uid.is_empty() && groups.is_empty() && extra.is_empty() && !name.contains('{');
        if is_plain && !name.is_empty() && impersonator.is_empty() {
            return name.clone();
        }
        let mut user = json!({"username": name, "uid": uid, "groups": groups, "extra": extra});
        if !impersonator.is_empty() {
            let given = serde_json::from_str(impersonator).ok().filter(Value::is_object);
            user["by"] = given.unwrap_or_else(|| json!({"username": impersonator}));
        }
        user.to_string()
    }
}

/// The user of a bearer token.
pub fn of_token(token: &str) -> String {
    token::verified(token.trim()).map_or_else(|| UNKNOWN.to_owned(), |claims| of_claims(&claims))
}

/// The user of a token whose signature has been checked.
pub fn of_claims(claims: &str) -> String {
    let claims = serde_json::from_str(claims).ok().filter(Value::is_object);
    claims.map_or_else(|| UNKNOWN.to_owned(), |claims| json!({"claims": claims}).to_string())
}

/// The user of a client certificate whose origin has been checked. The API server checks its end.
pub fn of_certificate(certificate: &Certificate) -> String {
    let subject = certificate.subject();
    let (_, end) = certificate.validity();
    let id = format!("X509SHA256={}", certificate.fingerprint());
    let extra = json!({"authentication.kubernetes.io/credential-id": [id]});
    json!({"username": subject.common_name(), "groups": subject.values("O"), "extra": extra, "notAfter": end})
        .to_string()
}

/// The token in the value of a header `Authorization`.
pub fn bearer(header: &str) -> Option<&str> {
    let (scheme, token) = header.trim().split_once(' ')?;
    Some(token).filter(|token| scheme.eq_ignore_ascii_case("bearer") && !token.is_empty())
}

/// The user as whom the owner of some credentials acts with these headers. The error is a `Status`.
pub fn acting<'a>(own: String, headers: impl Iterator<Item = (&'a str, &'a str)>) -> Result<String, Value> {
    let mut wanted: Option<Named> = None;
    for (name, value) in headers {
        let Some((start, part)) = name.split_at_checked(IMPERSONATE.len()) else { continue };
        if !start.eq_ignore_ascii_case(IMPERSONATE) || value.is_empty() {
            continue;
        }
        let part = part.to_ascii_lowercase();
        match (part.as_str(), part.strip_prefix("extra-")) {
            ("user", _) => value.clone_into(&mut wanted.get_or_insert_default().name),
            ("uid", _) => value.clone_into(&mut wanted.get_or_insert_default().uid),
            ("group", _) => wanted.get_or_insert_default().groups.push(value.to_owned()),
            (_, Some(key)) => {
                let key = percent_encoding::percent_decode_str(key).decode_utf8_lossy().into_owned();
                if let Value::Array(values) = wanted.get_or_insert_default().extra.entry(key).or_insert(json!([])) {
                    values.push(value.into());
                }
            }
            _ => {}
        }
    }
    match wanted {
        None => Ok(own),
        Some(wanted) if wanted.name.is_empty() => {
            let why = "requested to impersonate groups, a uid or extra information without impersonating a user name";
            Err(status(400, "BadRequest", why))
        }
        Some(wanted) => Ok(wanted.by(&own)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_headers_name_a_user_and_who_impersonates_it() {
        let of = |own: &str, headers: &[(&str, &str)]| acting(own.to_owned(), headers.iter().copied());
        assert_eq!(of("ada", &[("Accept", "*/*")]), Ok("ada".to_owned()));
        assert_eq!(of("", &[("Impersonate-User", "jane")]), Ok("jane".to_owned()));
        assert_eq!(of("", &[("impersonate-group", "a")]).unwrap_err()["code"], 400);
        let given = [("impersonate-user", "jane"), ("impersonate-group", "a"), ("Impersonate-Extra-a%2Fb", "c")];
        let user: Value = serde_json::from_str(&of("ada", &given).unwrap()).unwrap();
        assert_eq!((&user["groups"], &user["extra"]), (&json!(["a"]), &json!({"a/b": ["c"]})));
        assert_eq!(user["by"], json!({"username": "ada"}));
    }

    #[test]
    fn a_token_of_the_cluster_has_a_user() {
        assert_eq!(of_token(&token::digested(r#"{"sub":"a"}"#)), r#"{"claims":{"sub":"a"}}"#);
        assert_eq!(of_token("e30.eyJzdWIiOiJhIn0.AA"), UNKNOWN);
        assert_eq!((bearer("bearer a"), bearer("Bearer "), bearer("Basic a")), (Some("a"), None, None));
    }
}

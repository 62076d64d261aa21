//! Whose request it is: the administrator's, a ServiceAccount's by its token, or that of a user whom one of them
//! impersonates.
//!
//! The simulation issues tokens without a real signature, so that runs repeat themselves. Clients get them signed with
//! a key of this start; what is recorded is the user, not the token.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/filters/impersonation
//! (`legacyImpersonationMode`, `processImpersonationHeaders`), pkg/serviceaccount/jwt.go. Left out: constrained
//! impersonation.

use api::asked::status;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use hyper::HeaderMap;
use serde_json::{Map, Value, json};
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::crypto::tls13::{Hkdf, OkmBlock};

/// The audience of tokens for the API server; kubeadm: --api-audiences.
const AUDIENCE: &str = "https://kubernetes.default.svc.cluster.local";
/// Key of the extra information that identifies a token. – authentication.k8s.io
const CREDENTIAL: &str = "authentication.kubernetes.io/credential-id";
const PREFIX: &str = "impersonate-";
const EXTRA: &str = "impersonate-extra-";

/// Signs tokens, and recognizes its own.
pub struct Signer {
    key: [u8; OkmBlock::MAX_LEN],
    hash: Option<&'static dyn Hkdf>,
}

impl Signer {
    /// With a new key. Without random numbers it signs nothing, and recognizes no token.
    pub fn new() -> Self {
        #[expect(deprecated, reason = "as for the server's certificate")]
        let provider = ring::default_provider();
        let mut key = [0; OkmBlock::MAX_LEN];
        let filled = provider.secure_random.fill(&mut key).is_ok();
        let suite = provider.cipher_suites.iter().find_map(|suite| suite.tls13());
        Signer { key, hash: suite.filter(|_| filled).map(|suite| suite.hkdf_provider) }
    }

    fn signature(&self, content: &str) -> Option<String> {
        let tag = self.hash?.hmac_sign(&OkmBlock::new(&self.key), content.as_bytes());
        Some(BASE64_URL_SAFE_NO_PAD.encode(tag.as_ref()))
    }

    /// A token with a signature that [`Signer::user`] accepts.
    pub fn sign(&self, token: &str) -> Option<String> {
        let (content, _) = token.rsplit_once('.')?;
        Some(format!("{content}.{}", self.signature(content)?))
    }

    /// The user of a token, if it was signed here and is for the API server. The simulation checks whether it has
    /// expired.
    pub fn user(&self, token: &str) -> Option<String> {
        let (content, given) = token.rsplit_once('.')?;
        let right = self.signature(content)?;
        // The comparison takes the same time for all wrong signatures.
        let differences = given.bytes().zip(right.bytes()).fold(0, |sum, (a, b)| sum | (a ^ b));
        let claims = BASE64_URL_SAFE_NO_PAD.decode(content.split_once('.')?.1).ok()?;
        let claims: Value = serde_json::from_slice(&claims).ok()?;
        // The token of a Secret is for any audience, and ends only with its ServiceAccount.
        let lasts = claims["iss"] == "kubernetes/serviceaccount";
        let meant = lasts || claims["aud"].as_array().is_some_and(|audiences| audiences.contains(&AUDIENCE.into()));
        let user = match lasts {
            true => json!({
                "username": claims["sub"], "uid": claims["kubernetes.io/serviceaccount/service-account.uid"],
                "issued": i64::MAX, "expires": i64::MAX,
            }),
            false => json!({
                "username": claims["sub"], "uid": claims["kubernetes.io"]["serviceaccount"]["uid"],
                "extra": {CREDENTIAL: [format!("JTI={}", claims["jti"].as_str().unwrap_or_default())]},
                "issued": claims["iat"], "expires": claims["exp"],
            }),
        };
        (given.len() == right.len() && differences == 0 && meant).then(|| user.to_string())
    }
}

/// A user that a client wants to be.
#[derive(Debug, PartialEq)]
pub struct Wanted {
    /// Its name, or its `UserInfo`.
    pub user: String,
    /// What the client must be allowed to impersonate, as `resourceAttributes` of access reviews.
    pub needs: Vec<Value>,
}

/// The user in the headers of a request, if it impersonates one. The error is a `Status`.
pub fn impersonated(headers: &HeaderMap) -> Result<Option<Wanted>, Value> {
    let all = |name: &str| -> Vec<String> {
        headers.get_all(name).iter().filter_map(|value| value.to_str().ok()).map(str::to_owned).collect()
    };
    let mut extra = Map::new();
    for name in headers.keys().filter_map(|name| name.as_str().strip_prefix(EXTRA)) {
        let key = percent_encoding::percent_decode_str(name).decode_utf8_lossy().into_owned();
        extra.insert(key, all(&format!("{EXTRA}{name}")).into());
    }
    let (groups, uid) = (all("impersonate-group"), all("impersonate-uid").into_iter().next());
    let Some(name) = all("impersonate-user").into_iter().next().filter(|name| !name.is_empty()) else {
        let given = headers.keys().any(|name| name.as_str().starts_with(PREFIX));
        let message = "requested to impersonate groups, a uid or extra information without impersonating a user name";
        return if given { Err(status(400, "BadRequest", message)) } else { Ok(None) };
    };
    let need = |resource: &str, name: &str| json!({"verb": "impersonate", "resource": resource, "name": name});
    let more = |resource: &str, name: &str| {
        let mut need = need(resource, name);
        need["group"] = "authentication.k8s.io".into();
        need
    };
    let mut needs = Vec::new();
    match name.strip_prefix("system:serviceaccount:").and_then(|account| account.split_once(':')) {
        Some((namespace, account)) => {
            let mut account = need("serviceaccounts", account);
            account["namespace"] = namespace.into();
            needs.push(account);
        }
        None => needs.push(need("users", &name)),
    }
    needs.extend(uid.iter().map(|uid| more("uids", uid)));
    needs.extend(groups.iter().map(|group| need("groups", group)));
    for (key, values) in &extra {
        for value in values.as_array().into_iter().flatten().filter_map(Value::as_str) {
            let mut need = more("userextras", value);
            need["subresource"] = key.as_str().into();
            needs.push(need);
        }
    }
    let plain = groups.is_empty() && uid.is_none() && extra.is_empty();
    let user = match plain {
        true => name,
        false => json!({"username": name, "uid": uid, "groups": groups, "extra": extra}).to_string(),
    };
    Ok(Some(Wanted { user, needs }))
}

/// The `Status` for a user who may not do what `attributes` say.
pub fn forbidden(user: &str, attributes: &Value) -> Value {
    let text = |field: &str| attributes[field].as_str().unwrap_or_default();
    let named: Value = serde_json::from_str(user).unwrap_or_default();
    let user = named["username"].as_str().unwrap_or(user);
    if !text("path").is_empty() {
        let message = format!("forbidden: User \"{user}\" cannot {} path \"{}\"", text("verb"), text("path"));
        let mut refused = status(403, "Forbidden", &message);
        refused["details"] = json!({});
        return refused;
    }
    let (resource, group, name) = (text("resource"), text("group"), text("name"));
    let qualified = if group.is_empty() { resource.to_owned() } else { format!("{resource}.{group}") };
    let part = if text("subresource").is_empty() { String::new() } else { format!("/{}", text("subresource")) };
    let place = match text("namespace") {
        "" => "at the cluster scope".to_owned(),
        namespace => format!("in the namespace \"{namespace}\""),
    };
    let message = format!(
        "{qualified} \"{name}\" is forbidden: User \"{user}\" cannot {} resource \"{resource}{part}\" in API group \
         \"{group}\" {place}",
        text("verb")
    );
    let mut refused = status(403, "Forbidden", &message);
    refused["details"] = json!({"name": name, "group": group, "kind": resource});
    refused
}

#[cfg(test)]
mod tests {
    use hyper::header::{HeaderName, HeaderValue};

    use super::*;

    fn token(audience: &str) -> String {
        let claims = json!({"sub": "system:serviceaccount:dev:ci", "aud": [audience], "iat": 1, "exp": 2, "jti": "x"});
        format!("e30.{}.AA", BASE64_URL_SAFE_NO_PAD.encode(claims.to_string()))
    }

    #[test]
    fn only_tokens_that_were_signed_here_have_a_user() {
        let (signer, other) = (Signer::new(), Signer::new());
        let signed = signer.sign(&token(AUDIENCE)).unwrap();
        let user: Value = serde_json::from_str(&signer.user(&signed).unwrap()).unwrap();
        assert_eq!((&user["username"], &user["expires"]), (&json!("system:serviceaccount:dev:ci"), &json!(2)));
        assert_eq!((other.user(&signed), signer.user(&token(AUDIENCE)), signer.user("x")), (None, None, None));
        assert_eq!((signer.user(&signed[..signed.len() - 1]), signer.user("..")), (None, None));
        assert_eq!(signer.user(&signer.sign(&token("vault")).unwrap()), None, "it is for another server");
    }

    #[test]
    fn the_headers_name_a_user_and_what_it_needs() {
        let headers = |all: &[(&'static str, &'static str)]| {
            let pairs =
                all.iter().map(|(name, value)| (HeaderName::from_static(name), HeaderValue::from_static(value)));
            let mut headers = HeaderMap::new();
            for (name, value) in pairs {
                headers.append(name, value);
            }
            impersonated(&headers)
        };
        assert_eq!(headers(&[]), Ok(None));
        assert_eq!(headers(&[("impersonate-user", "jane")]).unwrap().unwrap().user, "jane");
        assert_eq!(headers(&[("impersonate-group", "a")]).unwrap_err()["code"], 400);
        let given = [
            ("impersonate-user", "system:serviceaccount:dev:ci"),
            ("impersonate-group", "a"),
            ("impersonate-group", "b"),
            ("impersonate-extra-a%2fb", "c"),
        ];
        let wanted = headers(&given).unwrap().unwrap();
        let user: Value = serde_json::from_str(&wanted.user).unwrap();
        assert_eq!((&user["groups"], &user["extra"]), (&json!(["a", "b"]), &json!({"a/b": ["c"]})));
        assert_eq!(wanted.needs[0]["namespace"], "dev");
        assert_eq!((wanted.needs.len(), &wanted.needs[3]["subresource"]), (4, &json!("a/b")));
    }
}

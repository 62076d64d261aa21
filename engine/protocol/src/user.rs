//! The user of a request whose client names one: by a ServiceAccount's token, a certificate, or impersonation.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/authentication/user/user.go,
//! endpoints/filters/impersonation/mode.go (`ensureGroup`), authentication/serviceaccount/util.go.

use std::sync::Arc;

use serde_json::{Map, Value, json};

/// Group of the users that may do everything, regardless of roles.
pub const MASTERS: &str = "system:masters";
const AUTHENTICATED: &str = "system:authenticated";
const UNAUTHENTICATED: &str = "system:unauthenticated";

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct User {
    pub name: String,
    pub uid: String,
    pub groups: Vec<String>,
    pub extra: Map<String, Value>,
    /// The times at which its token was issued and expires, in recordings that have no claims. [s since the Unix epoch]
    pub token: Option<(i64, i64)>,
    /// The claims of its token, whose signature has been checked.
    pub claims: Option<Arc<Value>>,
    /// The last moment at which its client certificate is valid. [s since the Unix epoch]
    pub certificate_end: Option<i64>,
    /// The user who acts as this one, unless that is the administrator.
    pub impersonator: Option<Arc<Impersonator>>,
}

/// A user who acts as another one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Impersonator {
    pub user: User,
    /// The groups that it has asked for, without those that the server derives.
    pub groups: Vec<String>,
}

impl User {
    /// From a name, or from JSON: `{"claims": …}` of a token, or a `UserInfo`, which names an impersonator as `by`.
    pub fn parse(text: &str) -> Self {
        match serde_json::from_str::<Value>(text) {
            Ok(given) if given["username"].is_string() || given["claims"].is_object() => User::of(&given),
            _ => User::of(&json!({"username": text})),
        }
    }

    fn of(given: &Value) -> Self {
        if given["claims"].is_object() {
            return User::of_claims(given["claims"].clone());
        }
        let groups = texts(&given["groups"]);
        let by = given.get("by").map(|by| Arc::new(Impersonator { user: User::of(by), groups: groups.clone() }));
        let mut user = User {
            name: given["username"].as_str().unwrap_or_default().to_owned(),
            uid: given["uid"].as_str().unwrap_or_default().to_owned(),
            groups,
            extra: given["extra"].as_object().cloned().unwrap_or_default(),
            token: given["issued"].as_i64().zip(given["expires"].as_i64()),
            claims: None,
            certificate_end: given["notAfter"].as_i64(),
            impersonator: by,
        };
        user.complete();
        user
    }

    /// The ServiceAccount of a token, with what the token is bound to.
    pub fn of_claims(claims: Value) -> Self {
        let own = &claims["kubernetes.io"];
        let legacy = &claims["kubernetes.io/serviceaccount/service-account.uid"];
        let mut extra = Map::new();
        let mut add = |key: &str, value: &str| {
            extra.insert(format!("authentication.kubernetes.io/{key}"), json!([value]));
        };
        if let Some(id) = claims["jti"].as_str() {
            add("credential-id", &format!("JTI={id}"));
        }
        for (object, field) in [("node", "name"), ("node", "uid"), ("pod", "name"), ("pod", "uid")] {
            if let Some(value) = own[object][field].as_str() {
                add(&format!("{object}-{field}"), value);
            }
        }
        let mut user = User {
            name: claims["sub"].as_str().unwrap_or_default().to_owned(),
            uid: own["serviceaccount"]["uid"].as_str().or(legacy.as_str()).unwrap_or_default().to_owned(),
            extra,
            claims: Some(Arc::new(claims)),
            ..User::default()
        };
        user.complete();
        user
    }

    /// The ServiceAccount that the user is: namespace and name.
    pub fn account(&self) -> Option<(&str, &str)> {
        self.name.strip_prefix("system:serviceaccount:")?.split_once(':')
    }

    /// Adds the groups that the server derives.
    pub fn complete(&mut self) {
        if let Some((namespace, _)) = self.account().filter(|_| self.groups.is_empty()) {
            self.groups = vec!["system:serviceaccounts".to_owned(), format!("system:serviceaccounts:{namespace}")];
        }
        let has = |group: &str| self.groups.iter().any(|own| own == group);
        let group = if self.name == "system:anonymous" { UNAUTHENTICATED } else { AUTHENTICATED };
        if !has(group) && !has(UNAUTHENTICATED) {
            self.groups.push(group.to_owned());
        }
    }

    /// `authentication.k8s.io/v1 UserInfo`
    pub fn to_json(&self) -> Value {
        let mut info = json!({"username": self.name, "groups": self.groups});
        if !self.uid.is_empty() {
            info["uid"] = self.uid.as_str().into();
        }
        if !self.extra.is_empty() {
            info["extra"] = self.extra.clone().into();
        }
        info
    }
}

fn texts(value: &Value) -> Vec<String> {
    value.as_array().into_iter().flatten().filter_map(Value::as_str).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_has_the_groups_that_follow_from_its_name() {
        let groups = |text: &str| User::parse(text).groups;
        assert_eq!(groups("jane"), [AUTHENTICATED]);
        assert_eq!(groups("system:anonymous"), [UNAUTHENTICATED]);
        assert_eq!(
            groups("system:serviceaccount:dev:ci"),
            ["system:serviceaccounts", "system:serviceaccounts:dev", AUTHENTICATED]
        );
        let text = r#"{"username": "system:serviceaccount:dev:ci", "groups": ["a"], "issued": 1, "expires": 2}"#;
        let user = User::parse(text);
        assert_eq!(
            (user.groups.as_slice(), user.token),
            (&["a".to_owned(), AUTHENTICATED.to_owned()][..], Some((1, 2)))
        );
        assert_eq!((user.account(), user.to_json()["username"].as_str()), (Some(("dev", "ci")), Some(&*user.name)));
    }
}

//! For whom kubectl speaks (`--as`, or the user of the kubeconfig), and what that user may do.
//!
//! The real kubectl sends access reviews to the API server; here kubectl evaluates the stored roles and bindings
//! itself. The session asks before each request, and the roles are read through the session.
//! Models: kubernetes v1.36.2 plugin/pkg/auth/authorizer/rbac/{rbac,subject_locator}.go, bootstrappolicy/policy.go
//! (`cluster-admin`, `system:basic-user`, `system:discovery`, `system:public-info-viewer`).

use std::collections::BTreeMap;

use api::json::{list, strings, text};
use api::resources::Resource;
use serde_json::{Value, json};

use super::{Session, Step, attempt};
use crate::errors::Failure;
use crate::flags::Args;
use crate::{ApiCall, ApiVerb};

/// The group whose members may do everything, regardless of roles.
const MASTERS: &str = "system:masters";

/// A user and its groups.
#[derive(Clone, Debug)]
pub(crate) struct User {
    pub name: String,
    pub groups: Vec<String>,
}

impl User {
    /// The user given with `--as`, or that of the kubeconfig.
    pub fn of(session: &Session, args: &Args) -> User {
        match args.text("as") {
            "" => session.user.clone().unwrap_or_else(|| User::named("kubernetes-admin", vec![MASTERS.into()])),
            name => User::named(name, args.list("as-group")),
        }
    }

    /// A user with the groups that the server adds.
    pub fn named(name: &str, mut groups: Vec<String>) -> User {
        if let Some((namespace, _)) = service_account(name).filter(|_| groups.is_empty()) {
            groups = vec!["system:serviceaccounts".into(), format!("system:serviceaccounts:{namespace}")];
        }
        let group_of_all = if name == "system:anonymous" { "system:unauthenticated" } else { "system:authenticated" };
        if !groups.iter().any(|group| group == group_of_all) {
            groups.push(group_of_all.into());
        }
        User { name: name.into(), groups }
    }

    /// Whether the user may do everything, regardless of roles.
    pub fn is_master(&self) -> bool {
        self.in_group(MASTERS)
    }

    fn in_group(&self, group: &str) -> bool {
        self.groups.iter().any(|own| own == group)
    }

    /// Whether a binding's subject names this user; `namespace` is the binding's.
    fn is_subject(&self, subject: &Value, namespace: &str) -> bool {
        let called = name_of(subject);
        match text(subject, "/kind") {
            "User" => called == self.name,
            "Group" => self.in_group(called),
            "ServiceAccount" => {
                let of = match text(subject, "/namespace") {
                    "" => namespace,
                    of => of,
                };
                service_account(&self.name) == Some((of, called))
            }
            _ => false,
        }
    }
}

fn name_of(subject: &Value) -> &str {
    text(subject, "/name")
}

/// `system:serviceaccount:NAMESPACE:NAME`
fn service_account(user: &str) -> Option<(&str, &str)> {
    user.strip_prefix("system:serviceaccount:")?.split_once(':')
}

/// The user impersonated with `--as`. Requests that this user may not make are refused.
#[derive(Clone, Debug)]
pub(crate) struct Acting {
    user: User,
    /// The rules of each namespace used so far; `None`: cluster scope.
    rules: BTreeMap<Option<String>, Granted>,
}

/// What the roles of a user grant.
#[derive(Clone, Debug, Default)]
pub(crate) struct Granted {
    pub rules: Vec<Value>,
    /// Errors about bound roles that do not exist.
    missing: Vec<String>,
}

impl Granted {
    /// `RBAC: clusterrole.rbac.authorization.k8s.io "x" not found`; empty if all roles exist.
    pub fn reason(&self) -> String {
        match self.missing.as_slice() {
            [] => String::new(),
            [one] => format!("RBAC: {one}"),
            several => format!("RBAC: [{}]", several.join(", ")),
        }
    }
}

/// Roles whose rules are known without asking the server.
const DEFAULT_ROLES: [&str; 3] = ["system:basic-user", "system:discovery", "system:public-info-viewer"];

impl Acting {
    /// `None` for the administrator.
    pub fn of(session: &Session, args: &Args) -> Option<Acting> {
        let user = (args.has("as") || session.user.is_some()).then(|| User::of(session, args))?;
        Some(Acting { user, rules: BTreeMap::new() })
    }

    /// The server's response if it would refuse the request.
    pub fn refusal(&mut self, session: &mut Session, call: &ApiCall) -> Step<Option<Failure>> {
        if self.user.name.is_empty() {
            let status = json!({"status": "Failure", "message": "Unauthorized", "reason": "Unauthorized", "code": 401});
            return Ok(Some(Failure::Status(status)));
        }
        if self.user.is_master() || call.raw.is_some() {
            return Ok(None);
        }
        let place = call.namespace.clone();
        if !self.rules.contains_key(&place) {
            let rules = rules(session, &self.user, place.as_deref())?;
            self.rules.insert(place.clone(), rules);
        }
        let name = if call.verb == ApiVerb::Create && call.subresource.is_none() { None } else { call.name.as_deref() };
        let attributes = Attributes::Resource {
            verb: call.verb.as_str(),
            group: &call.group,
            resource: &call.resource,
            subresource: call.subresource.as_deref().unwrap_or(""),
            name: name.unwrap_or(""),
        };
        let granted = self.rules.get(&place).cloned().unwrap_or_default();
        let allowed = granted.rules.iter().any(|rule| attributes.allowed_by(rule));
        Ok((!allowed).then(|| forbidden(&self.user.name, call, name, &granted.reason())))
    }
}

fn forbidden(user: &str, call: &ApiCall, name: Option<&str>, reason: &str) -> Failure {
    let qualified =
        if call.group.is_empty() { call.resource.clone() } else { format!("{}.{}", call.resource, call.group) };
    let about = name.map_or(qualified.clone(), |name| format!("{qualified} \"{name}\""));
    let resource = match &call.subresource {
        Some(sub) => format!("{}/{sub}", call.resource),
        None => call.resource.clone(),
    };
    let place = match &call.namespace {
        Some(namespace) => format!("in the namespace \"{namespace}\""),
        None => "at the cluster scope".to_owned(),
    };
    let reason = if reason.is_empty() { String::new() } else { format!(": {reason}") };
    let message = format!(
        "{about} is forbidden: User \"{user}\" cannot {} resource \"{resource}\" in API group \"{}\" {place}{reason}",
        call.verb.as_str(),
        call.group
    );
    let details = json!({"name": name, "group": call.group, "kind": call.resource});
    Failure::Status(json!({
        "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure", "message": message,
        "reason": "Forbidden", "details": details, "code": 403,
    }))
}

/// The rules that apply to a user in a namespace, or at cluster scope without one.
pub(crate) fn rules(session: &mut Session, user: &User, namespace: Option<&str>) -> Step<Granted> {
    let (mut found, mut missing) = (Vec::new(), Vec::new());
    if user.is_master() {
        found.extend(cluster_admin());
    }
    found.extend(default_rules(user));
    let mut bindings = vec![(Resource::CLUSTERROLEBINDINGS, None)];
    bindings.extend(namespace.map(|namespace| (Resource::ROLEBINDINGS, Some(namespace))));
    for (resource, namespace) in bindings {
        let listed = session.list(resource.call(ApiVerb::List, namespace))?;
        let bound = listed.items().filter(|binding| {
            list(binding, "/subjects").iter().any(|subject| user.is_subject(subject, namespace.unwrap_or("")))
        });
        for binding in bound {
            let role = text(binding, "/roleRef/name");
            let (kind, of) = match text(binding, "/roleRef/kind") {
                "Role" => (Resource::ROLES, namespace),
                _ if role == "cluster-admin" => {
                    found.extend(cluster_admin());
                    continue;
                }
                _ if DEFAULT_ROLES.contains(&role) => continue,
                _ => (Resource::CLUSTERROLES, None),
            };
            let call = ApiCall { name: Some(role.into()), ..kind.call(ApiVerb::Get, of) };
            match attempt(session.call(call))? {
                Ok(role) => found.extend(list(role, "/rules").iter().cloned()),
                Err(_) => missing.push(format!("{} \"{role}\" not found", kind.kind_group())),
            }
        }
    }
    Ok(Granted { rules: found, missing })
}

fn cluster_admin() -> [Value; 2] {
    [json!({"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}), json!({"nonResourceURLs": ["*"], "verbs": ["*"]})]
}

/// The rules that the server's default bindings grant to every user.
fn default_rules(user: &User) -> Vec<Value> {
    let public =
        json!({"nonResourceURLs": ["/livez", "/readyz", "/healthz", "/version", "/version/"], "verbs": ["get"]});
    if !user.in_group("system:authenticated") {
        return vec![public];
    }
    let create =
        |group: &str, resources: &[&str]| json!({"apiGroups": [group], "resources": resources, "verbs": ["create"]});
    let discovery = [
        "/livez",
        "/readyz",
        "/healthz",
        "/version",
        "/version/",
        "/openapi",
        "/openapi/*",
        "/api",
        "/api/*",
        "/apis",
        "/apis/*",
    ];
    vec![
        create("authorization.k8s.io", &["selfsubjectaccessreviews", "selfsubjectrulesreviews"]),
        create("authentication.k8s.io", &["selfsubjectreviews"]),
        json!({"nonResourceURLs": discovery, "verbs": ["get"]}),
        public,
    ]
}

/// The attributes of a request that rules are compared with.
pub(crate) enum Attributes<'a> {
    Resource { verb: &'a str, group: &'a str, resource: &'a str, subresource: &'a str, name: &'a str },
    Url { verb: &'a str, path: &'a str },
}

impl Attributes<'_> {
    /// Whether a rule allows the request.
    pub fn allowed_by(&self, rule: &Value) -> bool {
        let has = |field: &str, word: &str| strings(rule, field).iter().any(|value| *value == "*" || *value == word);
        match *self {
            Attributes::Resource { verb, group, resource, subresource, name } => {
                let (full, any) = match subresource {
                    "" => (resource.to_string(), None),
                    sub => (format!("{resource}/{sub}"), Some(format!("*/{sub}"))),
                };
                let named = strings(rule, "/resourceNames");
                has("/verbs", verb)
                    && has("/apiGroups", group)
                    && (has("/resources", &full) || any.is_some_and(|any| has("/resources", &any)))
                    && (named.is_empty() || named.contains(&name))
            }
            Attributes::Url { verb, path } => {
                let matches_path = |value: &&str| match value.strip_suffix('*') {
                    Some(beginning) => path.starts_with(beginning),
                    None => *value == path,
                };
                has("/verbs", verb) && strings(rule, "/nonResourceURLs").iter().any(matches_path)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_grant_verbs_names_subresources_and_urls() {
        let rule = json!({"apiGroups": ["", "apps"], "resources": ["pods", "*/scale"], "verbs": ["get"]});
        let attributes = |verb, resource, subresource, name| Attributes::Resource {
            verb,
            group: "apps",
            resource,
            subresource,
            name,
        };
        assert!(attributes("get", "pods", "", "").allowed_by(&rule));
        assert!(!attributes("list", "pods", "", "").allowed_by(&rule));
        assert!(!attributes("get", "pods", "log", "").allowed_by(&rule));
        assert!(attributes("get", "deployments", "scale", "web").allowed_by(&rule));
        let named = json!({"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"], "resourceNames": ["web"]});
        assert!(
            attributes("delete", "pods", "", "web").allowed_by(&named)
                && !attributes("delete", "pods", "", "").allowed_by(&named)
        );
        let urls = json!({"nonResourceURLs": ["/apis/*", "/healthz"], "verbs": ["get"]});
        let url = |path| Attributes::Url { verb: "get", path };
        assert!(
            url("/apis/apps").allowed_by(&urls)
                && url("/healthz").allowed_by(&urls)
                && !url("/healthz/x").allowed_by(&urls)
        );
    }

    #[test]
    fn a_refusal_names_user_verb_resource_and_place() {
        let call = ApiCall { namespace: Some("dev".into()), ..Resource::DEPLOYMENTS.call(ApiVerb::Get, Some("dev")) };
        assert_eq!(
            forbidden("bob", &call, Some("web"), "").text(),
            "deployments.apps \"web\" is forbidden: User \"bob\" cannot get resource \"deployments\" in API group \"apps\" in \
             the namespace \"dev\""
        );
        let call = Resource::NODES.call(ApiVerb::List, None);
        assert_eq!(
            forbidden("alice", &call, None, "RBAC: x").text(),
            "nodes is forbidden: User \"alice\" cannot list resource \"nodes\" in API group \"\" at the cluster scope: RBAC: x"
        );
    }

    #[test]
    fn subjects_are_users_groups_and_service_accounts() {
        let user =
            User { name: "system:serviceaccount:dev:ci".into(), groups: vec!["system:serviceaccounts:dev".into()] };
        assert!(user.is_subject(&json!({"kind": "ServiceAccount", "name": "ci", "namespace": "dev"}), "prod"));
        assert!(user.is_subject(&json!({"kind": "ServiceAccount", "name": "ci"}), "dev"));
        assert!(!user.is_subject(&json!({"kind": "ServiceAccount", "name": "ci"}), "prod"));
        assert!(user.is_subject(&json!({"kind": "Group", "name": "system:serviceaccounts:dev"}), ""));
        assert!(!user.is_subject(&json!({"kind": "User", "name": "jane"}), ""));
    }
}

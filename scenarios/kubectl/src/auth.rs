//! `--as`, `kubectl auth can-i` and `kubectl auth whoami`.
//!
//! The real kubectl sends access reviews to the API server; here kubectl evaluates the stored roles and bindings
//! itself.
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/auth/{cani,whoami}.go,
//! plugin/pkg/auth/authorizer/rbac/{rbac,subject_locator}.go, bootstrappolicy/policy.go (`cluster-admin`,
//! `system:basic-user`, `system:discovery`, `system:public-info-viewer`).
//! Left out: `auth reconcile`.

use std::collections::BTreeMap;

use api::json::{list, strings, text};
use api::resources::Resource;
use serde_json::{Value, json};

use super::describe::rbac;
use super::errors::Failure;
use super::flags::{Args, Flag, Takes};
use super::replay::{Session, Step, attempt};
use super::tabwriter::Columns;
use super::{ApiCall, ApiVerb};

pub(crate) const CAN_I_FLAGS: &[Flag] = &[
    ("all-namespaces", 'A', Takes::Bool),
    ("quiet", 'q', Takes::Bool),
    ("subresource", ' ', Takes::Text),
    ("list", ' ', Takes::Bool),
    ("no-headers", ' ', Takes::Bool),
];

pub(crate) const WHOAMI_FLAGS: &[Flag] = &[("output", 'o', Takes::Text)];

/// The group whose members may do everything, regardless of roles.
const MASTERS: &str = "system:masters";
const RESOURCE_VERBS: &[&str] = &[
    "get",
    "list",
    "watch",
    "create",
    "update",
    "patch",
    "delete",
    "deletecollection",
    "use",
    "bind",
    "impersonate",
    "*",
    "approve",
    "sign",
    "escalate",
    "attest",
];
const URL_VERBS: &[&str] = &["get", "put", "post", "head", "options", "delete", "patch", "*"];

/// A user and its groups.
#[derive(Clone, Debug)]
pub(crate) struct User {
    name: String,
    groups: Vec<String>,
}

impl User {
    /// The user given with `--as`, or that of the kubeconfig.
    fn of(session: &Session, args: &Args) -> User {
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
struct Granted {
    rules: Vec<Value>,
    /// Errors about bound roles that do not exist.
    missing: Vec<String>,
}

impl Granted {
    /// `RBAC: clusterrole.rbac.authorization.k8s.io "x" not found`; empty if all roles exist.
    fn reason(&self) -> String {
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
fn rules(session: &mut Session, user: &User, namespace: Option<&str>) -> Step<Granted> {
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
enum Attributes<'a> {
    Resource { verb: &'a str, group: &'a str, resource: &'a str, subresource: &'a str, name: &'a str },
    Url { verb: &'a str, path: &'a str },
}

impl Attributes<'_> {
    /// Whether a rule allows the request.
    fn allowed_by(&self, rule: &Value) -> bool {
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

/// `kubectl auth can-i VERB RESOURCE`, `kubectl auth can-i --list`
pub(crate) fn can_i(session: &mut Session, args: &Args) -> Step<()> {
    let user = User::of(session, args);
    let place = session.globals.namespace().to_string();
    if args.bool("list") {
        return print_list(session, args, &user, &place);
    }
    let [verb, what] = args.words.as_slice() else {
        let text = "you must specify two arguments: verb resource or verb resource/resourceName.\nSee 'kubectl auth \
                    can-i -h' for help and examples.";
        return Err(Failure::message(text).into());
    };
    let all = args.bool("all-namespaces");
    let mut known: &[&str] = RESOURCE_VERBS;
    let (word, name) = what.split_once('/').unwrap_or((what, ""));
    let found =
        if word == "*" || what.starts_with('/') { None } else { Resource::find_among(word, &session.discovered).ok() };
    let attributes = if what.starts_with('/') {
        if args.has("subresource") {
            return Err(Failure::message("--subresource can not be used with NonResourceURL").into());
        }
        known = URL_VERBS;
        Attributes::Url { verb, path: what }
    } else {
        let subresource = args.text("subresource");
        match &found {
            Some(found) => Attributes::Resource { verb, group: found.group, resource: found.plural, subresource, name },
            None => {
                if !["*", "users", "groups"].contains(&word) {
                    let (kind, group) = word.split_once('.').unwrap_or((word, ""));
                    let group = if group.is_empty() { String::new() } else { format!(" in group '{group}'") };
                    session.warn(&format!("the server doesn't have a resource type '{kind}'{group}\n"));
                }
                Attributes::Resource { verb, group: "", resource: word, subresource, name }
            }
        }
    };
    if let Some(found) = found.as_ref().filter(|found| !found.namespaced && !all) {
        let group = if found.group.is_empty() { String::new() } else { format!(" in group '{}'", found.group) };
        session.warn(&format!("resource '{}' is not namespace scoped{group}\n", found.plural));
    }
    let url = matches!(attributes, Attributes::Url { .. });
    if !known.contains(&verb.as_str()) && (url || !all) {
        session.warn(&format!("verb '{verb}' is not a known verb\n"));
    }
    if args.bool("no-headers") {
        return Err(Failure::message("--no-headers cannot be set without --list specified").into());
    }
    let (allowed, reason) = if user.is_master() {
        (true, String::new())
    } else {
        let namespace = Some(place.as_str()).filter(|_| !all && !url);
        let granted = rules(session, &user, namespace)?;
        (granted.rules.iter().any(|rule| attributes.allowed_by(rule)), granted.reason())
    };
    if !args.bool("quiet") {
        match (allowed, reason.as_str()) {
            (true, _) => session.print_line("yes"),
            (false, "") => session.print_line("no"),
            (false, reason) => session.print_line(&format!("no - {reason}")),
        }
    }
    if allowed { Ok(()) } else { Err(Failure::Silent.into()) }
}

fn print_list(session: &mut Session, args: &Args, user: &User, place: &str) -> Step<()> {
    if !args.words.is_empty() {
        return Err(Failure::message("list option must be specified with no arguments").into());
    }
    if args.bool("quiet") || args.bool("all-namespaces") || args.has("subresource") {
        let text = "list option can't be specified with neither quiet, all-namespaces nor subresource options";
        return Err(Failure::message(text).into());
    }
    let rules = rules(session, user, Some(place))?.rules;
    let mut rows: Vec<Vec<String>> = Vec::new();
    if !args.bool("no-headers") {
        rows.push(["Resources", "Non-Resource URLs", "Resource Names", "Verbs"].map(str::to_string).into());
    }
    rows.extend(rbac::rows(&rules).into_iter().map(Vec::from));
    let text = Columns::default().lay_out(&rows);
    session.print(&text);
    Ok(())
}

/// `kubectl auth whoami`
pub(crate) fn whoami(session: &mut Session, args: &Args) -> Step<()> {
    let user = User::of(session, args);
    let review = json!({
        "apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview",
        "metadata": {"creationTimestamp": api::duration::rfc3339(session.now())},
        "status": {"userInfo": {"groups": user.groups, "username": user.name}},
    });
    let text = match args.text("output") {
        "" => {
            let rows = [
                vec!["ATTRIBUTE".to_string(), "VALUE".into()],
                vec!["Username".into(), user.name],
                vec!["Groups".into(), format!("[{}]", user.groups.join(" "))],
            ];
            Columns::default().lay_out(&rows)
        }
        output @ ("json" | "yaml") => super::get::output::print(&review, output, true),
        other => return Err(Failure::message(format!("output format {other} is not simulated")).into()),
    };
    session.print(&text);
    Ok(())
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

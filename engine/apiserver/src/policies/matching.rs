//! Which admission policies apply to a request, through which bindings, and with which parameters.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/admission/plugin/policy/{matching/matching,
//! generic/policy_dispatcher}.go.
//! Left out, with the assumption `admission-step`: the call of a conversion webhook for a policy of another version.

use std::fmt;

use serde_json::Value;

use crate::registry::Context;
use crate::webhook_state::View;
use crate::webhooks::evaluation::{items, text};
use crate::webhooks::{labels, served_versions};
use objects::custom::{Custom, Rule, selector};
use objects::{Key, Kind, Name, json as api_json, versions};

/// A policy with one of its bindings and one of that binding's parameters.
pub(super) struct Invocation<'a> {
    pub policy: &'a Custom,
    pub binding: &'a Custom,
    /// The apiVersion in which the policy gets the objects.
    pub version: Name,
    pub parameter: Result<Value, ParameterError>,
}

impl Invocation<'_> {
    pub fn spec(&self) -> &Value {
        self.policy.field("spec")
    }

    /// Whether an error lets the request pass.
    pub fn ignores_errors(&self) -> bool {
        self.spec()["failurePolicy"] == "Ignore"
    }

    /// `'policy' with binding 'binding'`, or only the policy if its kind of parameters does not exist.
    pub fn named(&self) -> String {
        match &self.parameter {
            Err(ParameterError::UnknownKind(_)) => format!("'{}'", self.policy.meta.name),
            _ => format!("'{}' with binding '{}'", self.policy.meta.name, self.binding.meta.name),
        }
    }
}

/// Why a binding has no parameters.
#[derive(Clone, Debug)]
pub(super) enum ParameterError {
    UnknownKind(String),
    NoNamespace,
    NotNamespaced,
    NotFound,
}

impl fmt::Display for ParameterError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let why = match self {
            ParameterError::UnknownKind(kind) => {
                return write!(
                    f,
                    "failed to configure policy: failed to find resource referenced by paramKind: '{kind}'"
                );
            }
            ParameterError::NoNamespace => {
                "cannot use namespaced paramRef in policy binding that matches cluster-scoped resources"
            }
            ParameterError::NotNamespaced => "paramRef.namespace must not be provided for a cluster-scoped `paramKind`",
            ParameterError::NotFound => "no params found for policy binding with `Deny` parameterNotFoundAction",
        };
        write!(f, "failed to configure binding: {why}")
    }
}

/// Converts an object between two versions of its kind; a scale has only one.
pub(super) fn converted(mut object: Value, from: &str, to: &str) -> Value {
    if from != to && object.is_object() && object["kind"] != "Scale" {
        versions::to_stored(from, &mut object);
        versions::from_stored(to, &mut object);
    }
    object
}

/// A view in the version of a policy.
pub(super) fn in_version(view: &View, invocation: &Invocation<'_>) -> View {
    let [object, old] = [&view.object, &view.old].map(|it| converted(it.clone(), &view.version, &invocation.version));
    View { operation: view.operation, version: invocation.version.clone(), object, old }
}

fn all<'a>(context: &Context<'a>, kind: Kind) -> impl Iterator<Item = &'a Custom> + use<'a> {
    context.cache.all(kind).filter_map(|object| object.as_custom())
}

/// Whether a policy of this kind has a rule for the request, regardless of names, selectors and bindings.
pub(super) fn concerns(context: &Context<'_>, kind: Kind, operation: &str) -> bool {
    all(context, kind).any(|policy| {
        version_for(context, &policy.field("spec")["matchConstraints"], "resourceRules", operation, None).is_some()
    })
}

/// Whether a policy of this kind has a rule for the request only in another version.
pub(super) fn needs_conversion(context: &Context<'_>, kind: Kind, operation: &str) -> bool {
    all(context, kind).any(|policy| {
        let version = version_for(context, &policy.field("spec")["matchConstraints"], "resourceRules", operation, None);
        version.is_some_and(|version| *version != *context.request.requested_version())
    })
}

/// The policies of a kind that apply, in the order of their names and then of those of their bindings.
pub(super) fn invocations<'a>(context: &Context<'a>, kind: Kind, view: &View) -> Vec<Invocation<'a>> {
    let bindings =
        if kind == Kind::MUTATING_POLICY { Kind::MUTATING_POLICY_BINDING } else { Kind::VALIDATING_POLICY_BINDING };
    let mut found = Vec::new();
    for policy in all(context, kind) {
        let spec = policy.field("spec");
        let Some(version) = matches(context, &spec["matchConstraints"], view) else { continue };
        for binding in all(context, bindings).filter(|one| one.field("spec")["policyName"] == *policy.meta.name) {
            let bound = binding.field("spec");
            if matches(context, &bound["matchResources"], view).is_none() {
                continue;
            }
            let each = match parameters(context, &spec["paramKind"], &bound["paramRef"]) {
                Ok(all) => all.into_iter().map(Ok).collect(),
                Err(error) => vec![Err(error)],
            };
            found.extend(each.into_iter().map(|parameter| Invocation {
                policy,
                binding,
                version: version.clone(),
                parameter,
            }));
        }
    }
    found
}

/// The apiVersion for which `matchConstraints` or `matchResources` are about the request.
fn matches(context: &Context<'_>, resources: &Value, view: &View) -> Option<Name> {
    let request = context.request;
    let name = Some(view.object["metadata"]["name"].as_str().unwrap_or(&request.key.name));
    let version = match items(&resources["resourceRules"]) {
        [] => request.requested_version().into(),
        _ => version_for(context, resources, "resourceRules", view.operation, name)?,
    };
    if version_for(context, resources, "excludeResourceRules", view.operation, name).is_some() {
        return None;
    }
    let own: Vec<_> = [&view.object, &view.old].into_iter().filter_map(labels).collect();
    let of_objects = selector(&resources["objectSelector"]);
    let of_namespaces = selector(&resources["namespaceSelector"]);
    let namespace = match request.kind {
        Kind::Namespace => own.first(),
        _ => context.cache.get(Kind::Namespace, &Key::new("", &request.key.namespace)).map(|it| &*it.meta().labels),
    };
    // The options of a connection have no labels, so only an empty selector matches them.
    let selected =
        own.is_empty() && of_objects == selector(&Value::Null) || own.iter().any(|labels| of_objects.matches(labels));
    (selected && namespace.is_none_or(|labels| of_namespaces.matches(labels))).then_some(version)
}

/// The apiVersion for which there is a rule: that of the request, or by the match policy another one.
fn version_for(
    context: &Context<'_>,
    resources: &Value,
    field: &str,
    operation: &str,
    name: Option<&str>,
) -> Option<Name> {
    let request = context.request;
    let is_named = |rule: &&Value| {
        let names = items(&rule["resourceNames"]);
        names.is_empty() || name.is_none_or(|name| names.iter().any(|listed| listed == name))
    };
    let rules: Vec<Rule> = items(&resources[field]).iter().filter(is_named).map(Rule::of).collect();
    let has_rule = |version: &Name| {
        rules.iter().any(|rule| rule.matches(operation, request.kind, version, request.subresource.as_str()))
    };
    let others =
        if resources["matchPolicy"] == "Exact" { Vec::new() } else { served_versions(context.cache, request.kind) };
    [request.requested_version().into()].into_iter().chain(others).find(has_rule)
}

/// The objects that a binding gives to its policy as `params`; one null if it gives none.
fn parameters(context: &Context<'_>, of: &Value, reference: &Value) -> Result<Vec<Value>, ParameterError> {
    if !of.is_object() {
        return Ok(vec![Value::Null]);
    }
    let api_version = text(&of["apiVersion"]);
    let name = text(&of["kind"]);
    let (group, version) = api_version.rsplit_once('/').unwrap_or(("", api_version));
    let defined = all(context, Kind::CRD).filter_map(Custom::defined).map(|defined| defined.kind);
    let mut kinds = Kind::ALL.into_iter().chain(Kind::EXTENSIONS).chain(defined);
    let kind = kinds.find(|kind| (kind.group(), kind.name()) == (group, name));
    let kind = kind.ok_or_else(|| ParameterError::UnknownKind(format!("{group}/{version}, Kind={name}")))?;
    let namespace = match (kind.namespaced(), text(&reference["namespace"]), &*context.request.key.namespace) {
        _ if !reference.is_object() => return Ok(vec![Value::Null]),
        (true, "", "") => return Err(ParameterError::NoNamespace),
        (true, "", namespace) | (true, namespace, _) | (false, namespace @ "", _) => namespace,
        (false, ..) => return Err(ParameterError::NotNamespaced),
    };
    let found: Vec<Value> = match text(&reference["name"]) {
        "" => {
            let wanted = selector(&reference["selector"]);
            let there = context.cache.all(kind).filter(|one| *one.meta().namespace == *namespace);
            there.filter(|one| wanted.matches(&one.meta().labels)).map(|one| api_json::to_json(one)).collect()
        }
        name => context.cache.get(kind, &Key::new(namespace, name)).iter().map(|one| api_json::to_json(one)).collect(),
    };
    if found.is_empty() && reference["parameterNotFoundAction"] == "Deny" {
        Err(ParameterError::NotFound)
    } else {
        Ok(found)
    }
}

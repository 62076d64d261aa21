//! ValidatingAdmissionPolicies: expressions that a write must fulfil.
//!
//! Models: kubernetes v1.36.2
//! staging/src/k8s.io/apiserver/pkg/admission/plugin/policy/validating/{dispatcher,validator}.go.
//! Left out: audit annotations, parameters selected by label. Policies see an object before mutating
//! webhooks have changed it, and once more afterwards.

use std::sync::Arc;

use serde_json::{Map, Value, json};

use crate::rbac;
use crate::user_info::user_info;
use crate::write::{Context, Write};
use manifests::expressions::{self, Failure};
use objects::custom::{Custom, Rule, selector};
use objects::{Key, Kind, Labels, Object, json as api_json};
use protocol::request::Verb;
use protocol::status::Status;

/// Refuses a write that breaks a policy, or adds warnings.
pub fn check(context: &mut Context<'_>, old: Option<&Arc<Object>>, write: &Write) -> Result<(), Status> {
    let (cache, request) = (context.cache, context.request);
    if cache.len(Kind::VALIDATING_POLICY_BINDING) == 0
        || matches!(request.kind, Kind::VALIDATING_POLICY | Kind::VALIDATING_POLICY_BINDING)
    {
        return Ok(());
    }
    let (operation, new) = match (request.verb, write) {
        (_, Write::Answer(_)) => return Ok(()),
        (Verb::Delete | Verb::DeleteCollection, _) => ("DELETE", None),
        (Verb::Create, Write::Put(object)) if old.is_none() => ("CREATE", Some(&**object)),
        (_, Write::Put(object) | Write::PutThenDelete(object)) => ("UPDATE", Some(&**object)),
        (_, Write::Delete(object)) => ("UPDATE", Some(&**object)),
    };
    let mut subject: Option<Subject> = None;
    for binding in cache.all(Kind::VALIDATING_POLICY_BINDING).filter_map(|object| object.as_custom()) {
        let binding_spec = binding.field("spec");
        let name = binding_spec["policyName"].as_str().unwrap_or_default();
        let policy = cache.get(Kind::VALIDATING_POLICY, &Key::new("", name)).and_then(|object| object.as_custom());
        let Some(policy) = policy else { continue };
        let spec = policy.field("spec");
        let labels = new.or(old.map(|old| &**old)).map(|object| &*object.meta().labels);
        let concerned = |resources: &Value| matches_request(context, operation, resources, labels);
        if !concerned(&spec["matchConstraints"])
            || binding_spec["matchResources"].is_object() && !concerned(&binding_spec["matchResources"])
        {
            continue;
        }
        let subject = subject.get_or_insert_with(|| Subject::of(context, operation, new, old.map(|old| &**old)));
        if subject.authorizers.is_empty() && spec.to_string().contains("authorizer") {
            subject.authorizers = authorizers(context);
        }
        let Some((message, reason)) = subject.breaks(spec, parameter(context, spec, binding_spec)) else { continue };
        let by = |policy: &Custom| format!("'{}' with binding '{}'", policy.meta.name, binding.meta.name);
        let actions = binding_spec["validationActions"].as_array().into_iter().flatten();
        for action in actions.filter_map(Value::as_str) {
            match action {
                "Deny" => {
                    let why = format!("ValidatingAdmissionPolicy {} denied request: {message}", by(policy));
                    return Err(denied(request.kind, subject.name(), &why, &reason));
                }
                "Warn" => context
                    .warnings
                    .push(format!("Validation failed for ValidatingAdmissionPolicy {}: {message}", by(policy))),
                _ => {}
            }
        }
    }
    Ok(())
}

fn denied(kind: Kind, name: &str, why: &str, reason: &str) -> Status {
    let mut status = Status::forbidden(kind, name, why);
    let reason = if reason.is_empty() { "Invalid" } else { reason };
    status.code = match reason {
        "Forbidden" => 403,
        "Unauthorized" => 401,
        "RequestEntityTooLarge" => 413,
        _ => 422,
    };
    status.reason = reason.to_owned().into();
    let mut details = status.details.as_deref().cloned().unwrap_or_else(|| json!({}));
    details["causes"] = json!([{ "message": why }]);
    status.details = Some(Arc::new(details));
    status
}

/// Whether `matchConstraints` or `matchResources` are about the request.
fn matches_request(context: &Context<'_>, operation: &str, resources: &Value, labels: Option<&Labels>) -> bool {
    let request = context.request;
    let part = request.subresource.as_str();
    let any = |rules: &Value| {
        rules.as_array().into_iter().flatten().any(|rule| Rule::of(rule).matches(operation, request.kind, part))
    };
    let (wanted, excluded) = (&resources["resourceRules"], &resources["excludeResourceRules"]);
    if wanted.is_array() && !any(wanted) || any(excluded) {
        return false;
    }
    let selected = |field: &str, labels: Option<&Labels>| {
        !resources[field].is_object() || labels.is_none_or(|labels| selector(&resources[field]).matches(labels))
    };
    let namespace = context.cache.get(Kind::Namespace, &Key::new("", &request.key.namespace));
    selected("objectSelector", labels)
        && selected("namespaceSelector", namespace.map(|namespace| &*namespace.meta().labels))
}

/// The object that a binding gives to its policy as `params`.
fn parameter(context: &Context<'_>, policy: &Value, binding: &Value) -> Value {
    let (kind, reference) = (&policy["paramKind"], &binding["paramRef"]);
    let (Some(kind), Some(name)) = (kind["kind"].as_str(), reference["name"].as_str()) else { return Value::Null };
    let defined = context.cache.all(Kind::CRD).filter_map(|object| object.as_custom()?.defined());
    let mut all = Kind::ALL.into_iter().chain(defined.map(|defined| defined.kind));
    let Some(kind) = all.find(|one| one.name() == kind) else { return Value::Null };
    let namespace = reference["namespace"].as_str().unwrap_or(&context.request.key.namespace);
    let key = Key::new(if kind.namespaced() { namespace } else { "" }, name);
    context.cache.get(kind, &key).map_or(Value::Null, |object| api_json::to_json(object))
}

/// The variables for authorization checks: for any request, and for this one.
fn authorizers(context: &Context<'_>) -> Vec<(&'static str, cel::Value)> {
    let request = context.request;
    let any = rbac::authorizer(context.cache, request, context.setup);
    let mut this = any.clone();
    let target = [request.kind.group(), request.kind.plural(), request.subresource.as_str()].map(str::to_owned);
    [this.group, this.resource, this.subresource] = target;
    (this.namespace, this.name) = (request.key.namespace.to_string(), request.key.name.to_string());
    vec![("authorizer", any.value()), ("authorizer.requestResource", this.value())]
}

/// What expressions are about.
struct Subject {
    variables: Map<String, Value>,
    /// `authorizer` and `authorizer.requestResource`, if an expression uses them.
    authorizers: Vec<(&'static str, cel::Value)>,
}

impl Subject {
    fn of(context: &Context<'_>, operation: &str, new: Option<&Object>, old: Option<&Object>) -> Self {
        let request = context.request;
        let shown = |object: Option<&Object>| object.map_or(Value::Null, api_json::to_json);
        let namespace = context.cache.get(Kind::Namespace, &Key::new("", &request.key.namespace));
        let name = new.or(old).map_or(&request.key.name, |object| &object.meta().name);
        let version = request.kind.api_version().rsplit('/').next().unwrap_or_default();
        let about = json!({
            "operation": operation, "name": **name, "namespace": *request.key.namespace,
            "kind": {"group": request.kind.group(), "version": version, "kind": request.kind.name()},
            "resource": {"group": request.kind.group(), "version": version, "resource": request.kind.plural()},
            "subResource": request.subresource.as_str(),
            "userInfo": user_info(request, context.setup),
            "dryRun": request.options.dry_run,
        });
        let variables = [
            ("object", shown(new)),
            ("oldObject", if operation == "CREATE" { Value::Null } else { shown(old) }),
            ("namespaceObject", shown(namespace.map(|namespace| &**namespace))),
            ("request", about),
        ];
        let variables = variables.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
        Subject { variables, authorizers: Vec::new() }
    }

    fn name(&self) -> &str {
        self.variables["request"]["name"].as_str().unwrap_or_default()
    }

    /// The message and reason of the first validation that does not hold.
    fn breaks(&self, policy: &Value, parameter: Value) -> Option<(String, String)> {
        let mut values: Vec<(&str, cel::Value)> =
            self.variables.iter().map(|(name, value)| (name.as_str(), expressions::value(value, None))).collect();
        values.push(("params", expressions::value(&parameter, None)));
        values.extend(self.authorizers.iter().cloned());
        let evaluate = |expression: &str, values: &[(&str, cel::Value)]| {
            let borrowed: Vec<(&str, &cel::Value)> = values.iter().map(|(name, value)| (*name, value)).collect();
            expressions::evaluate(expression, &borrowed)
        };
        let list = |field: &str| policy[field].as_array().into_iter().flatten();
        let text = |value: &Value, field: &str| value[field].as_str().unwrap_or_default().trim().to_owned();
        // Later variables may use earlier ones.
        let mut own: Vec<(String, cel::Value)> = Vec::new();
        for variable in list("variables") {
            if let Ok(value) = evaluate(&text(variable, "expression"), &values) {
                own.push((text(variable, "name"), value));
            }
            let map = own.iter().map(|(name, value)| (name.as_str().into(), value.clone())).collect();
            values.retain(|(name, _)| *name != "variables");
            values.push(("variables", cel::Value::Map(cel::objects::Map { map: Arc::new(map) })));
        }
        let skipped = list("matchConditions")
            .any(|condition| evaluate(&text(condition, "expression"), &values) == Ok(cel::Value::Bool(false)));
        if skipped {
            return None;
        }
        list("validations").find_map(|validation| {
            let expression = text(validation, "expression");
            let message = match evaluate(&expression, &values) {
                Ok(cel::Value::Bool(false)) => {
                    match (evaluate(&text(validation, "messageExpression"), &values), text(validation, "message")) {
                        (Ok(cel::Value::String(said)), _) if !said.trim().is_empty() => said.trim().to_owned(),
                        (_, message) if !message.is_empty() => message,
                        _ => format!("failed expression: {expression}"),
                    }
                }
                Err(Failure::Error(error)) if policy["failurePolicy"] != "Ignore" => {
                    format!("expression '{expression}' resulted in error: {error}")
                }
                _ => return None,
            };
            Some((message, text(validation, "reason")))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_broken_validation_is_reported() {
        let variables = Map::from_iter([("object".to_owned(), json!({"spec": {"replicas": 6}}))]);
        let subject = Subject { variables, authorizers: Vec::new() };
        let policy = |expression: &str, message: &str| {
            let limit = json!([{"name": "limit", "expression": "params.data.limit"}]);
            json!({"variables": limit, "validations": [{"expression": expression, "message": message}]})
        };
        let limit = || json!({"data": {"limit": 5}});
        let broken = |expression: &str, message: &str| subject.breaks(&policy(expression, message), limit());
        let few = "object.spec.replicas <= variables.limit";
        assert_eq!(broken(few, "").map(|(message, _)| message), Some(format!("failed expression: {few}")));
        assert_eq!(broken(few, "too many").map(|(message, _)| message).as_deref(), Some("too many"));
        assert_eq!(broken("has(object.spec.replicas)", ""), None);
    }
}

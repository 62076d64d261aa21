//! `kubectl auth reconcile`: adds the rules and subjects that existing roles and bindings lack.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/auth/reconcile.go,
//! staging/src/k8s.io/component-helpers/auth/rbac/reconciliation/{reconcile_role,reconcile_rolebindings}.go,
//! auth/rbac/validation/policy_comparator.go.

use api::json::{list, pairs, strings, text};
use api::resources::{RBAC, Resource};
use serde_json::{Value, json};

use super::errors::Failure;
use super::flags::{Args, DryRun, Flag, Takes};
use super::info::Info;
use super::replay::{Session, Step, attempt};
use super::{ApiCall, ApiVerb, manifest, writing};

pub(crate) const FLAGS: &[Flag] =
    &[("remove-extra-permissions", ' ', Takes::Bool), ("remove-extra-subjects", ' ', Takes::Bool)];

/// An object with `false` here is left alone.
const AUTO_UPDATE: &str = "/metadata/annotations/rbac.authorization.kubernetes.io~1autoupdate";

pub(crate) fn reconcile(session: &mut Session, args: &Args) -> Step<()> {
    if !manifest::are_given(args) {
        return Err(Failure::message("must specify one of -f and -k").into());
    }
    if !args.words.is_empty() {
        return Err(Failure::message("no arguments are allowed").into());
    }
    let dry_run = args.dry_run()?;
    if dry_run == DryRun::Server {
        return Err(Failure::message("--dry-run=server for command reconcile is not supported yet").into());
    }
    let mut found = manifest::read(session, args)?;
    for info in found.infos.iter().filter(|info| info.resource.group == RBAC) {
        match attempt(reconcile_one(session, args, info, dry_run))? {
            Ok((object, notes)) => {
                writing::print_result(session, args, &info.resource, &object, "reconciled", dry_run)?;
                session.error(&notes);
            }
            Err(failure) => found.failures.push(failure),
        }
    }
    Ok(Failure::collect(found.failures)?)
}

/// The resulting object, and what had to be done.
fn reconcile_one(session: &mut Session, args: &Args, info: &Info, dry_run: DryRun) -> Step<(Value, String)> {
    let is_role = info.resource.kind.ends_with("Role");
    let (field, extra) =
        if is_role { ("rules", "remove-extra-permissions") } else { ("subjects", "remove-extra-subjects") };
    let pointer = format!("/{field}");
    let wanted = list(&info.object, &pointer);
    let live = match attempt(session.get(&info.resource, info.namespace.as_deref(), &info.name))? {
        Ok(live) => live.clone(),
        Err(failure) if failure.is_not_found() => {
            let notes = format!("\treconciliation required create\n{}", listed("missing", field, "added", wanted));
            if dry_run != DryRun::No {
                return Ok((info.object.clone(), notes));
            }
            ensure_namespace(session, info)?;
            let call = info.resource.call(ApiVerb::Create, info.namespace.as_deref());
            let created = session.call(ApiCall { body: Some(info.object.clone()), ..call })?;
            return Ok((created.clone(), notes));
        }
        Err(failure) => return Err(failure.into()),
    };
    let is_protected = text(&live, AUTO_UPDATE) == "false";
    let dry_run = if is_protected { DryRun::Client } else { dry_run };
    let caveat = ", but object opted out (rbac.authorization.kubernetes.io/autoupdate: false)";
    let required = |what| format!("\treconciliation required {what}{}\n", if is_protected { caveat } else { "" });
    if ["kind", "name"].iter().any(|part| live["roleRef"][part] != info.object["roleRef"][part]) {
        return Ok((recreate(session, info, &live, dry_run)?, required("recreate")));
    }

    let present = list(&live, &pointer);
    let covers = |one: &Value, other: &Value| if is_role { covers(one, other) } else { one == other };
    let lacks = |from: &[Value], other: &[Value]| -> Vec<Value> {
        let parts = if is_role { from.iter().flat_map(split_rule).collect() } else { from.to_vec() };
        parts.into_iter().filter(|item| !other.iter().any(|candidate| covers(candidate, item))).collect()
    };
    let missing = lacks(wanted, present);
    let surplus = lacks(present, wanted);
    // The rules of an aggregated role are its controller's.
    let is_aggregated = [&live, &info.object].iter().all(|role| role["aggregationRule"].is_object());
    let surplus = if args.bool(extra) && !is_aggregated { surplus } else { Vec::new() };

    let mut changed = live.clone();
    if !missing.is_empty() || !surplus.is_empty() {
        changed[field] = if args.bool(extra) { wanted.into() } else { [present, &missing].concat().into() };
    }
    add_metadata(&mut changed, &info.object);
    merge_aggregation(&mut changed, &info.object, args.bool(extra));
    if changed == live {
        return Ok((live, String::new()));
    }
    let notes = required("update")
        + &listed("missing", field, "added", &missing)
        + &listed("extra", field, "removed", &surplus);
    if dry_run == DryRun::No {
        changed = session.call(ApiCall { body: Some(changed), ..info.call(ApiVerb::Update) })?.clone();
    }
    Ok((changed, notes))
}

/// Rules or subjects under a heading, as Go prints structs.
fn listed(which: &str, field: &str, done: &str, items: &[Value]) -> String {
    let names: &[&str] = match field {
        "rules" => &["Verbs", "APIGroups", "Resources", "ResourceNames", "NonResourceURLs"],
        _ => &["Kind", "APIGroup", "Name", "Namespace"],
    };
    let mut lines = if items.is_empty() { String::new() } else { format!("\t{which} {field} {done}:\n") };
    for item in items {
        let mut parts = Vec::new();
        for name in names {
            let pointer = format!("/{}{}", name[..1].to_lowercase(), &name[1..]).replace("aPI", "api");
            parts.push(match field {
                "rules" => format!("{name}:[{}]", strings(item, &pointer).join(" ")),
                _ => format!("{name}:{}", text(item, &pointer)),
            });
        }
        lines += &format!("\t\t{{{}}}\n", parts.join(" "));
    }
    lines
}

/// One rule for each verb on each resource, name or URL.
fn split_rule(rule: &Value) -> Vec<Value> {
    let verbs = list(rule, "/verbs");
    let names = list(rule, "/resourceNames");
    let mut parts = Vec::new();
    for group in list(rule, "/apiGroups") {
        for resource in list(rule, "/resources") {
            for verb in verbs {
                let mut part = json!({"apiGroups": [group], "resources": [resource], "verbs": [verb]});
                parts.extend(names.is_empty().then(|| part.clone()));
                for name in names {
                    part["resourceNames"] = json!([name]);
                    parts.push(part.clone());
                }
            }
        }
    }
    for url in list(rule, "/nonResourceURLs") {
        parts.extend(verbs.iter().map(|verb| json!({"nonResourceURLs": [url], "verbs": [verb]})));
    }
    parts
}

/// Replaces a binding, because its role cannot be changed.
fn recreate(session: &mut Session, info: &Info, live: &Value, dry_run: DryRun) -> Step<Value> {
    if dry_run != DryRun::No {
        return Ok(info.object.clone());
    }
    let options = json!({"preconditions": {"uid": live["metadata"]["uid"]}});
    session.call(ApiCall { body: Some(options), ..info.call(ApiVerb::Delete) })?;
    let create = info.resource.call(ApiVerb::Create, info.namespace.as_deref());
    session.call(ApiCall { body: Some(writing::unversioned(info.object.clone())), ..create }).cloned()
}

/// Adds the labels and annotations that are missing.
fn add_metadata(object: &mut Value, wanted: &Value) {
    for field in ["labels", "annotations"] {
        for (key, value) in pairs(wanted, &format!("/metadata/{field}")) {
            if object["metadata"][field][key].is_null() {
                object["metadata"][field][key] = value.into();
            }
        }
    }
}

fn merge_aggregation(role: &mut Value, wanted: &Value, remove_extra: bool) {
    const SELECTORS: &str = "/aggregationRule/clusterRoleSelectors";
    if wanted["aggregationRule"].is_null() {
        role.as_object_mut().expect("the server has sent an object").remove("aggregationRule");
        return;
    }
    let kept = if remove_extra { &[] } else { list(role, SELECTORS) };
    let missing = list(wanted, SELECTORS).iter().filter(|selector| !kept.contains(selector));
    role["aggregationRule"]["clusterRoleSelectors"] = kept.iter().chain(missing).cloned().collect();
}

/// The namespace of a missing object is created as well.
fn ensure_namespace(session: &mut Session, info: &Info) -> Step<()> {
    if info.resource.namespaced {
        let namespace = info.namespace.as_ref().ok_or_else(|| Failure::message("resource name may not be empty"))?;
        let body = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}});
        let call = ApiCall { body: Some(body), ..Resource::NAMESPACES.call(ApiVerb::Create, None) };
        match attempt(session.call(call))? {
            Err(failure) if !matches!(failure.reason(), "AlreadyExists" | "Forbidden") => return Err(failure.into()),
            _ => {}
        }
    }
    Ok(())
}

/// Whether a rule grants everything that another one grants.
fn covers(rule: &Value, other: &Value) -> bool {
    let all = |field: &str| {
        let granted = strings(rule, field);
        let wanted = strings(other, field);
        wanted.iter().all(|word| granted.iter().any(|pattern| grants(field, pattern, word)))
    };
    let names = strings(rule, "/resourceNames");
    all("/verbs")
        && all("/apiGroups")
        && all("/resources")
        && all("/nonResourceURLs")
        && (names.is_empty() || !strings(other, "/resourceNames").is_empty() && all("/resourceNames"))
}

fn grants(field: &str, pattern: &str, word: &str) -> bool {
    pattern == word
        || match field {
            "/resourceNames" => false,
            "/nonResourceURLs" => pattern.ends_with('*') && word.starts_with(pattern.trim_end_matches('*')),
            _ => pattern == "*" || word.split_once('/').is_some_and(|(_, sub)| pattern.strip_prefix("*/") == Some(sub)),
        }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::fake_server::FakeServer;

    #[test]
    fn missing_rules_are_added_to_a_role() {
        let mut server = FakeServer::default();
        let role = |verb: &str| {
            format!(
                "{{apiVersion: {RBAC}/v1, kind: Role, metadata: {{name: readers, namespace: default}}, \
                 rules: [{{apiGroups: [''], resources: [pods], verbs: [{verb}]}}]}}"
            )
        };
        let mut run = |verb: &str| server.kubectl_with("auth reconcile -f -", Some(&role(verb)));
        let created = run("get");
        assert_eq!(created.stdout, "role.rbac.authorization.k8s.io/readers reconciled\n");
        let added = |verb| {
            let rest = "APIGroups:[] Resources:[pods] ResourceNames:[] NonResourceURLs:[]";
            format!("\tmissing rules added:\n\t\t{{Verbs:[{verb}] {rest}}}\n")
        };
        assert_eq!(created.stderr, format!("\treconciliation required create\n{}", added("get")));
        assert_eq!(run("get, list").stderr, format!("\treconciliation required update\n{}", added("list")));
        assert_eq!(run("list").stderr, "");
        assert_eq!(list(&server.objects["roles/default/readers"], "/rules").len(), 2);
    }
}

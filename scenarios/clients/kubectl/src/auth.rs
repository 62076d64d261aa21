//! `kubectl auth can-i` and `kubectl auth whoami`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/auth/{cani,whoami}.go.

use api::json::{list, strings, text};
use api::resources::Resource;
use serde_json::{Value, json};

use super::describe::rbac;
use super::errors::Failure;
use super::flags::{Args, Flag, Takes};
use super::get::output::Format;
use super::replay::{Session, Step};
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

const AUTHORIZATION: &str = "authorization.k8s.io";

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

/// `kubectl auth can-i VERB RESOURCE`, `kubectl auth can-i --list`
pub(crate) fn can_i(session: &mut Session, args: &Args) -> Step<()> {
    let place = session.globals.namespace().to_string();
    if args.bool("list") {
        return print_list(session, args, &place);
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
    let url = what.starts_with('/');
    let spec = if url {
        if args.has("subresource") {
            return Err(Failure::message("--subresource can not be used with NonResourceURL").into());
        }
        known = URL_VERBS;
        json!({"nonResourceAttributes": {"verb": verb, "path": what}})
    } else {
        let (group, resource) = match &found {
            Some(found) => (found.group, found.plural),
            None => {
                // The mapper knows the kind `List` in every group.
                if !["*", "users", "groups", "list", "lists"].contains(&word) {
                    let (kind, group) = word.split_once('.').unwrap_or((word, ""));
                    let group = if group.is_empty() { String::new() } else { format!(" in group '{group}'") };
                    session.warn(&format!("the server doesn't have a resource type '{kind}'{group}\n"));
                }
                ("", word)
            }
        };
        let namespace = if all { "" } else { place.as_str() };
        let subresource = args.text("subresource");
        json!({"resourceAttributes": {
            "namespace": namespace, "verb": verb, "group": group, "resource": resource, "subresource": subresource,
            "name": name,
        }})
    };
    if let Some(found) = found.as_ref().filter(|found| !found.namespaced && !all) {
        let group = if found.group.is_empty() { String::new() } else { format!(" in group '{}'", found.group) };
        session.warn(&format!("resource '{}' is not namespace scoped{group}\n", found.plural));
    }
    if !known.contains(&verb.as_str()) && (url || !all) {
        session.warn(&format!("verb '{verb}' is not a known verb\n"));
    }
    if args.bool("no-headers") {
        return Err(Failure::message("--no-headers cannot be set without --list specified").into());
    }
    let answer = review(session, AUTHORIZATION, "SelfSubjectAccessReview", Some(spec))?;
    let allowed = answer["status"]["allowed"] == true;
    let reason = text(answer, "/status/reason");
    if !args.bool("quiet") {
        match (allowed, reason) {
            (true, _) => session.print_line("yes"),
            (false, "") => session.print_line("no"),
            (false, reason) => session.print_line(&format!("no - {reason}")),
        }
    }
    if allowed { Ok(()) } else { Err(Failure::Silent.into()) }
}

/// Sends a review, and returns it with its status.
fn review<'a>(session: &mut Session<'a, '_>, group: &str, kind: &str, spec: Option<Value>) -> Step<&'a Value> {
    let mut body = json!({"apiVersion": format!("{group}/v1"), "kind": kind, "metadata": {}});
    if let Some(spec) = spec {
        body["spec"] = spec;
    }
    let resource = kind.to_lowercase() + "s";
    let group = group.to_owned();
    let version = "v1".to_owned();
    session.call(ApiCall { verb: ApiVerb::Create, resource, group, version, body: Some(body), ..ApiCall::default() })
}

fn print_list(session: &mut Session, args: &Args, place: &str) -> Step<()> {
    if !args.words.is_empty() {
        return Err(Failure::message("list option must be specified with no arguments").into());
    }
    if args.bool("quiet") || args.bool("all-namespaces") || args.has("subresource") {
        let text = "list option can't be specified with neither quiet, all-namespaces nor subresource options";
        return Err(Failure::message(text).into());
    }
    let answer = review(session, AUTHORIZATION, "SelfSubjectRulesReview", Some(json!({"namespace": place})))?;
    if answer["status"]["incomplete"] == true {
        session.warn(&format!("the list may be incomplete: {}", text(answer, "/status/evaluationError")));
    }
    let rules = [list(answer, "/status/resourceRules"), list(answer, "/status/nonResourceRules")].concat();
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
    let review = review(session, "authentication.k8s.io", "SelfSubjectReview", None)?;
    let text = match args.text("output") {
        "" => {
            let user = &review["status"]["userInfo"];
            let joined = |values: &Value| format!("[{}]", strings(values, "").join(" "));
            let mut rows = vec![vec!["ATTRIBUTE".to_string(), "VALUE".into()]];
            for (name, field) in [("Username", "username"), ("UID", "uid")] {
                rows.extend(user[field].as_str().map(|value| vec![name.into(), value.into()]));
            }
            rows.push(vec!["Groups".into(), joined(&user["groups"])]);
            let extra = user["extra"].as_object().into_iter().flatten();
            rows.extend(extra.map(|(key, values)| vec![format!("Extra: {key}"), joined(values)]));
            Columns::default().lay_out(&rows)
        }
        _ => Format::requested(session, args)?.unwrap_or(Format::Yaml).print(review, true)?,
    };
    session.print(&text);
    Ok(())
}

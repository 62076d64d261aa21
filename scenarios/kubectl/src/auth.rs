//! `kubectl auth can-i` and `kubectl auth whoami`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/auth/{cani,whoami}.go.

use api::resources::Resource;
use serde_json::json;

use super::describe::rbac;
use super::errors::Failure;
use super::flags::{Args, Flag, Takes};
use super::replay::acting::{Attributes, User, rules};
use super::replay::{Session, Step};
use super::tabwriter::Columns;

pub(crate) const CAN_I_FLAGS: &[Flag] = &[
    ("all-namespaces", 'A', Takes::Bool),
    ("quiet", 'q', Takes::Bool),
    ("subresource", ' ', Takes::Text),
    ("list", ' ', Takes::Bool),
    ("no-headers", ' ', Takes::Bool),
];

pub(crate) const WHOAMI_FLAGS: &[Flag] = &[("output", 'o', Takes::Text)];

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

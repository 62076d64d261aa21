//! `kubectl config view`, `get-contexts`, `get-clusters`, `get-users` and `current-context`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/config/{view,get_contexts,get_clusters,get_users,
//! current_context}.go, staging/src/k8s.io/client-go/tools/clientcmd/api/helpers.go (`MinifyConfig`, `RedactSecrets`,
//! `ShortenConfig`).

use std::collections::BTreeMap;

use api::json::text;
use kernel::sort::SharedSort;
use serde_json::Value;

use super::super::errors::Failure;
use super::super::flags::{Args, Flag, Takes};
use super::super::get::output::Format;
use super::super::replay::{Session, Step};
use super::super::tabwriter::Columns;
use super::{load, path};
use crate::kubeconfig::Config;

pub(crate) const VIEW_FLAGS: &[Flag] = &[
    ("minify", ' ', Takes::Bool),
    ("flatten", ' ', Takes::Bool),
    ("raw", ' ', Takes::Bool),
    ("merge", ' ', Takes::Bool),
];

pub(crate) const CONTEXT_FLAGS: &[Flag] = &[("output", 'o', Takes::Text), ("no-headers", ' ', Takes::Bool)];

/// Fields of credentials, and what is shown instead of them.
const HIDDEN: &[(&str, &str)] = &[
    ("certificate-authority-data", "DATA+OMITTED"),
    ("client-certificate-data", "DATA+OMITTED"),
    ("client-key-data", "DATA+OMITTED"),
    ("token", "REDACTED"),
    ("password", "REDACTED"),
];

/// The fields in the order in which JSON output has them; others follow.
const ORDER: &[&str] = &[
    "kind",
    "apiVersion",
    "clusters",
    "users",
    "contexts",
    "current-context",
    "name",
    "cluster",
    "context",
    "user",
    "namespace",
    "server",
];

pub(crate) fn view(session: &mut Session, args: &Args) -> Step<()> {
    if !args.words.is_empty() {
        return Err(args.usage(format!("unexpected arguments: [{}]", args.words.join(" "))).into());
    }
    let mut config = match load(session, args)? {
        Some(config) => config,
        None if args.has("kubeconfig") => {
            return Err(Failure::message(format!("stat {}: no such file or directory", path(args))).into());
        }
        None => Config::default(),
    };
    if args.bool("minify") {
        minify(&mut config, args.global("context"))?;
    }
    if !args.bool("raw") && !args.bool("flatten") {
        hide(&mut config.clusters);
        hide(&mut config.users);
    }
    let config = config.to_json();
    let text = match args.text_or("output", "yaml") {
        "json" if !args.has("template") => {
            let mut out = String::new();
            ordered_json(&mut out, &config, 0);
            out + "\n"
        }
        "yaml" if !args.has("template") => api::yaml_out::yaml(&config),
        _ => Format::requested(session, args)?.unwrap_or(Format::Yaml).print(&config, false)?,
    };
    session.print(&text);
    Ok(())
}

/// Keeps what the current context uses.
fn minify(config: &mut Config, context: Option<&str>) -> Result<(), Failure> {
    if let Some(context) = context {
        config.current_context = context.into();
    }
    if config.current_context.is_empty() {
        return Err(Failure::message("current-context must exist in order to minify"));
    }
    let name = &config.current_context;
    let Some(context) = config.contexts.get(name).cloned() else {
        return Err(Failure::message(format!("cannot locate context {name}")));
    };
    config.contexts.retain(|other, _| other == name);
    config.clusters.retain(|cluster, _| cluster == text(&context, "/cluster"));
    config.users.retain(|user, _| user == text(&context, "/user"));
    Ok(())
}

fn hide(entries: &mut BTreeMap<String, Value>) {
    for entry in entries.values_mut().filter_map(Value::as_object_mut) {
        for (field, shown) in HIDDEN {
            if let Some(value) = entry.get_mut(*field) {
                *value = (*shown).into();
            }
        }
    }
}

fn ordered_json(out: &mut String, value: &Value, depth: usize) {
    let (open, close, members): (char, char, Vec<(Option<&String>, &Value)>) = match value {
        Value::Object(map) => {
            let rank = |key: &str| ORDER.iter().position(|known| *known == key).unwrap_or(ORDER.len());
            let mut members: Vec<_> = map.iter().map(|(key, value)| (Some(key), value)).collect();
            members.shared_sort_by_key(|(key, _)| key.map(|key| (rank(key), key)));
            ('{', '}', members)
        }
        Value::Array(items) => ('[', ']', items.iter().map(|item| (None, item)).collect()),
        other => return out.push_str(&other.to_string()),
    };
    out.push(open);
    for (i, (key, value)) in members.iter().enumerate() {
        out.push_str(if i > 0 { ",\n" } else { "\n" });
        out.push_str(&"    ".repeat(depth + 1));
        if let Some(key) = key {
            out.push_str(&format!("\"{key}\": "));
        }
        ordered_json(out, value, depth + 1);
    }
    if !members.is_empty() {
        out.push('\n');
        out.push_str(&"    ".repeat(depth));
    }
    out.push(close);
}

pub(crate) fn current_context(session: &mut Session, args: &Args) -> Step<()> {
    match load(session, args)?.unwrap_or_default().current_context.as_str() {
        "" => Err(Failure::message("current-context is not set").into()),
        context => {
            session.print_line(context);
            Ok(())
        }
    }
}

pub(crate) fn contexts(session: &mut Session, args: &Args) -> Step<()> {
    let output = args.text("output");
    if !matches!(output, "" | "name") {
        let text = format!(
            "--output {output} is not available in kubectl config get-contexts; resetting to default output format"
        );
        return Err(Failure::message(text).into());
    }
    let config = load(session, args)?.unwrap_or_default();
    let (known, unknown): (Vec<&String>, Vec<&String>) = match args.words.is_empty() {
        true => (config.contexts.keys().collect(), Vec::new()),
        false => args.words.iter().partition(|name| config.contexts.contains_key(*name)),
    };
    let mut rows: Vec<Vec<String>> = Vec::new();
    if output.is_empty() && !args.bool("no-headers") {
        rows.push(["CURRENT", "NAME", "CLUSTER", "AUTHINFO", "NAMESPACE"].map(str::to_string).into());
    }
    for name in known {
        if output == "name" {
            session.print_line(name);
            continue;
        }
        let of = |field: &str| text(&config.contexts[name], &format!("/{field}")).to_string();
        let mark = if *name == config.current_context { "*" } else { " " };
        rows.push(vec![mark.into(), name.clone(), of("cluster"), of("user"), of("namespace")]);
    }
    let table = Columns::default().lay_out(&rows);
    session.print(&table);
    let failures = unknown.iter().map(|name| Failure::message(format!("context {name} not found"))).collect();
    Ok(Failure::collect(failures)?)
}

pub(crate) fn clusters(session: &mut Session, args: &Args) -> Step<()> {
    let config = load(session, args)?.unwrap_or_default();
    names(session, config.clusters.keys())
}

pub(crate) fn users(session: &mut Session, args: &Args) -> Step<()> {
    let config = load(session, args)?.unwrap_or_default();
    names(session, config.users.keys())
}

fn names<'a>(session: &mut Session, names: impl Iterator<Item = &'a String>) -> Step<()> {
    session.print_line("NAME");
    names.for_each(|name| session.print_line(name));
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::testing::fake_server::FakeServer;

    #[test]
    fn the_kubeconfig_is_shown_without_secrets() {
        let mut server = FakeServer::default();
        server.kubectl("config set-credentials ci --token=abc");
        let shown = server.kubectl("config view").stdout;
        assert!(shown.contains("    certificate-authority-data: DATA+OMITTED\n    server: https://127.0.0.1:6443\n"));
        assert!(shown.ends_with(
            "- name: ci\n  user:\n    token: REDACTED\n- name: kubernetes-admin\n  user:\n    \
             client-certificate-data: DATA+OMITTED\n    client-key-data: DATA+OMITTED\n"
        ));
        assert!(server.kubectl("config view --raw").stdout.contains("    token: abc\n"));
        assert!(!server.kubectl("config view --minify").stdout.contains("name: ci"));
        let path = "config view -o jsonpath={.contexts[0].context.cluster}";
        assert_eq!(server.kubectl(path).stdout, "kubernetes");
        let json = server.kubectl("config view --minify -o json").stdout;
        assert!(json.starts_with("{\n    \"kind\": \"Config\",\n    \"apiVersion\": \"v1\",\n    \"clusters\": [\n"));
    }

    #[test]
    fn contexts_are_a_table() {
        let mut server = FakeServer::default();
        let expected = "CURRENT   NAME                          CLUSTER      AUTHINFO           NAMESPACE\n\
                        *         kubernetes-admin@kubernetes   kubernetes   kubernetes-admin   \n";
        assert_eq!(server.kubectl("config get-contexts").stdout, expected);
        assert_eq!(server.kubectl("config get-contexts x").stderr, "error: context x not found\n");
        assert_eq!(server.kubectl("config get-users").stdout, "NAME\nkubernetes-admin\n");
    }
}

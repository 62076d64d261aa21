//! Information about the cluster and its user: `version`, `cluster-info`, `top`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/{version,clusterinfo,top}.

use api::resources::Resource;
use serde_json::{Map, Value, json};

use super::errors::Failure;
use super::flags::{Args, Flag, Takes};
use super::replay::{Session, Step};
use super::{ApiCall, ApiVerb};

pub(crate) const VERSION_FLAGS: &[Flag] = &[("client", ' ', Takes::Bool), ("output", 'o', Takes::Text)];

/// kubectl's version, in the order in which it is printed as JSON.
const CLIENT: [(&str, &str); 9] = [
    ("major", "1"),
    ("minor", "36"),
    ("gitVersion", "v1.36.2"),
    ("gitCommit", "98b35193b2ac7a23a673325f5e9b830ecd5ba406"),
    ("gitTreeState", "clean"),
    ("buildDate", "2026-08-21T11:29:11Z"),
    ("goVersion", "go1.26.6"),
    ("compiler", "gc"),
    ("platform", "linux/amd64"),
];
/// Fields of a server's version after major and minor.
const SERVER_ONLY: [&str; 4] = ["emulationMajor", "emulationMinor", "minCompatibilityMajor", "minCompatibilityMinor"];

/// `kubectl completion SHELL`. The terminal completes by itself, so the script only has the name that guides use.
pub(crate) fn completion(session: &mut Session, args: &Args) -> Step<()> {
    let script = match args.words.first().map(String::as_str) {
        Some("bash") => "__start_kubectl() { :; }\ncomplete -o default -F __start_kubectl kubectl\n",
        Some("zsh" | "fish" | "powershell") => "",
        Some(other) => return Err(args.usage(format!("Unsupported shell type {other:?}.")).into()),
        None => return Err(args.usage("Shell not specified.").into()),
    };
    session.print(&format!("# The terminal of wavetank completes kubectl without a script.\n{script}"));
    Ok(())
}

/// `kubectl version`
pub(crate) fn version(session: &mut Session, args: &Args) -> Step<()> {
    let client: Value =
        CLIENT.iter().map(|(field, value)| (field.to_string(), Value::from(*value))).collect::<Map<_, _>>().into();
    let server = match args.bool("client") {
        true => None,
        false => {
            let answer = session.call(ApiCall { raw: Some("/version".into()), ..ApiCall::default() })?;
            Some(serde_json::from_str::<Value>(answer.as_str().unwrap_or_default()).unwrap_or_default())
        }
    };
    let text = match args.text("output") {
        "" => {
            let git = |version: &Value| api::json::text(version, "/gitVersion").to_string();
            let mut text = format!("Client Version: {}\nKustomize Version: {KUSTOMIZE}\n", git(&client));
            if let Some(server) = &server {
                text.push_str(&format!("Server Version: {}\n", git(server)));
            }
            text
        }
        "json" => {
            let fields: Vec<&str> = CLIENT.iter().map(|(field, _)| *field).collect();
            let mut all = vec![block("clientVersion", &client, &fields)];
            all.push(format!("  \"kustomizeVersion\": \"{KUSTOMIZE}\""));
            if let Some(server) = &server {
                let (first, rest) = fields.split_at(2);
                all.push(block("serverVersion", server, &[first, &SERVER_ONLY, rest].concat()));
            }
            format!("{{\n{}\n}}\n", all.join(",\n"))
        }
        "yaml" => {
            let mut all = json!({"clientVersion": client, "kustomizeVersion": KUSTOMIZE});
            if let Some(server) = server {
                all["serverVersion"] = server;
            }
            api::yaml_out::yaml(&all)
        }
        _ => return Err(Failure::message("--output must be 'yaml' or 'json'").into()),
    };
    session.print(&text);
    Ok(())
}

/// The version of kustomize inside kubectl – constant; Kubernetes v1.36.2.
/// The version of kustomize that is part of kubectl.
pub const KUSTOMIZE: &str = "v5.8.1";

fn block(title: &str, version: &Value, fields: &[&str]) -> String {
    let lines: Vec<String> =
        fields.iter().map(|field| format!("    \"{field}\": {}", version.get(field).unwrap_or(&Value::Null))).collect();
    format!("  \"{title}\": {{\n{}\n  }}", lines.join(",\n"))
}

/// `kubectl cluster-info`, without colours.
pub(crate) fn cluster_info(session: &mut Session, _: &Args) -> Step<()> {
    let server = format!("https://{}", session.globals.server.as_deref().unwrap_or(super::errors::SERVER));
    let call = ApiCall {
        label_selector: Some("kubernetes.io/cluster-service=true".into()),
        ..Resource::SERVICES.call(ApiVerb::List, Some("kube-system"))
    };
    let found = session.list(call)?;
    session.print_line(&format!("Kubernetes control plane is running at {server}"));
    for service in found.items() {
        let name = api::json::name(service);
        let port = api::json::text(service, "/spec/ports/0/name");
        let title = match api::json::text(service, "/metadata/labels/kubernetes.io~1name") {
            "" => name,
            title => title,
        };
        let port = if port.is_empty() { String::new() } else { format!(":{port}") };
        session.print_line(&format!(
            "{title} is running at {server}/api/v1/namespaces/kube-system/services/{name}{port}/proxy"
        ));
    }
    session.print("\nTo further debug and diagnose cluster problems, use 'kubectl cluster-info dump'.\n");
    Ok(())
}

pub(crate) const TOP_FLAGS: &[Flag] = &[
    ("selector", 'l', Takes::Text),
    ("field-selector", ' ', Takes::Text),
    ("sort-by", ' ', Takes::Text),
    ("all-namespaces", 'A', Takes::Bool),
    ("no-headers", ' ', Takes::Bool),
    ("containers", ' ', Takes::Bool),
    ("sum", ' ', Takes::Bool),
    ("use-protocol-buffers", ' ', Takes::Bool),
    ("show-capacity", ' ', Takes::Bool),
    ("show-swap", ' ', Takes::Bool),
];

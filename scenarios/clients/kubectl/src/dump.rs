//! `kubectl cluster-info dump`: nodes, the main objects of some namespaces, and the logs of their pods.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/clusterinfo/clusterinfo_dump.go.
//! Left out, with an error: --output-directory.

use api::json::{list, name, text};
use api::resources::Resource;
use serde_json::{Value, json};

use super::errors::Failure;
use super::flags::{Args, Flag, Takes};
use super::get::output::{Format, Held};
use super::replay::{Session, Step, attempt};
use super::{ApiCall, ApiVerb};

pub(crate) const FLAGS: &[Flag] = &[
    ("output-directory", ' ', Takes::Text),
    ("namespaces", ' ', Takes::List),
    ("all-namespaces", 'A', Takes::Bool),
    ("pod-running-timeout", ' ', Takes::Duration),
];

/// The types of each namespace, pods last.
const TYPES: [&str; 7] =
    ["events", "replicationcontrollers", "services", "daemonsets", "deployments", "replicasets", "pods"];

pub(crate) fn dump(session: &mut Session, args: &Args) -> Step<()> {
    if !matches!(args.text("output-directory"), "" | "-") {
        return Err(Failure::not_simulated("cluster-info dump --output-directory is not simulated").into());
    }
    let format = Format::requested(session, args)?.unwrap_or(Format::Json(Held::Structs));
    objects(session, &format, &Resource::NODES, None)?;
    let namespaces = if args.bool("all-namespaces") {
        let found = session.list(Resource::NAMESPACES.call(ApiVerb::List, None))?;
        found.items().map(|namespace| name(namespace).to_string()).collect()
    } else if args.has("namespaces") {
        args.list("namespaces")
    } else {
        vec!["kube-system".into(), session.globals.namespace().into()]
    };
    for namespace in namespaces {
        let mut pods = Value::Null;
        for plural in TYPES {
            pods = objects(session, &format, &Resource::find(plural).map_err(Failure::from)?, Some(&namespace))?;
        }
        for pod in list(&pods, "/items") {
            for containers in ["/spec/initContainers", "/spec/containers"] {
                for container in list(pod, containers) {
                    log(session, &namespace, name(pod), text(container, "/name"))?;
                }
            }
        }
    }
    Ok(())
}

/// Prints all objects of a type.
fn objects(session: &mut Session, format: &Format, resource: &Resource, namespace: Option<&str>) -> Step<Value> {
    let mut found = session.call(resource.call(ApiVerb::List, namespace))?.clone();
    found["kind"] = format!("{}List", resource.kind).into();
    found["apiVersion"] = resource.api_version().into();
    let text = format.print(&found, false)?;
    session.print(&text);
    Ok(found)
}

fn log(session: &mut Session, namespace: &str, pod: &str, container: &str) -> Step<()> {
    let of = format!("container {container} of pod {namespace}/{pod}");
    session.print_line(&format!("==== START logs for {of} ===="));
    let call = ApiCall {
        name: Some(pod.into()),
        subresource: Some("log".into()),
        body: Some(json!({"container": container})),
        ..Resource::PODS.call(ApiVerb::Get, Some(namespace))
    };
    match attempt(session.call(call))? {
        Ok(answer) => session.print(text(answer, "/text")),
        Err(failure) => session.print_line(&format!("Request log error: {}", failure.text())),
    }
    session.print_line(&format!("==== END logs for {of} ===="));
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::testing::fake_server::FakeServer;

    #[test]
    fn nodes_come_first_and_logs_last() {
        let mut server = FakeServer::default();
        server.objects.insert("nodes//n1".into(), json!({"metadata": {"name": "n1"}}));
        let pod = json!({"metadata": {"name": "web"}, "spec": {"containers": [{"name": "a"}]}});
        server.objects.insert("pods/default/web".into(), pod);
        let dump = server.kubectl("cluster-info dump").stdout;
        let kinds: Vec<&str> = dump.lines().filter_map(|line| line.strip_prefix("    \"kind\": ")).collect();
        assert_eq!((kinds.first(), kinds.last()), (Some(&"\"NodeList\","), Some(&"\"PodList\",")));
        assert!(dump.ends_with("==== END logs for container a of pod default/web ====\n"), "{dump}");
    }
}

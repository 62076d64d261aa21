//! `--raw`: a request to a path of the API server, whose answer is printed as it is.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/rawhttp/raw.go;
//! staging/src/k8s.io/apiserver/pkg/endpoints/request/requestinfo.go (the parts of a path),
//! staging/src/k8s.io/apiserver/pkg/endpoints/discovery.

use api::resources::Resource;
use api::{yaml, yaml_out};
use serde_json::{Value, json};

use super::errors::Failure;
use super::flags::Args;
use super::replay::{Session, Step};
use super::{ApiCall, ApiVerb};

/// `kubectl get --raw PATH`
pub(crate) fn get(session: &mut Session, path: &str) -> Step<()> {
    if !path.starts_with('/') {
        let text = format!("--raw must be a valid URL path: parse \"{path}\": invalid URI for request");
        return Err(Failure::message(text).into());
    }
    if let Some(document) = discovery(path, &session.discovered) {
        session.print(&shown(document));
        return Ok(());
    }
    match request(path) {
        Some(call) if call.subresource.as_deref().is_some_and(|part| part.split('/').next() == Some("proxy")) => {
            // `web:80` or `https:web:443`
            let name = call.name.as_deref().and_then(|name| name.rsplit(':').take(2).last()).map(str::to_owned);
            session.call(ApiCall { verb: ApiVerb::Get, name, subresource: None, ..call })?;
            return Err(Failure::message("this request to the subresource proxy is not simulated").into());
        }
        Some(call) => {
            let verb = if call.name.is_some() { ApiVerb::Get } else { ApiVerb::List };
            let body = session.call(ApiCall { verb, ..call })?.clone();
            session.print(&shown(body));
        }
        None => {
            let body = session.call(ApiCall { raw: Some(path.into()), ..ApiCall::default() })?;
            session.print(body.as_str().unwrap_or_default());
        }
    }
    Ok(())
}

/// `--raw` of create, replace and delete: POST, PUT and DELETE with the content of a file.
pub(crate) fn send(session: &mut Session, args: &Args, verb: ApiVerb) -> Step<()> {
    let content = match args.list("filename").as_slice() {
        [] if verb == ApiVerb::Delete => String::new(),
        [path] if path == "-" => session.process().stdin.clone().unwrap_or_default(),
        [path] => {
            let read = session.files.read(path);
            read.map_err(|why| Failure::message(format!("open {path}: {why}")))?
        }
        _ => return Err(Failure::message("--raw can only use a single local file or stdin").into()),
    };
    let body = yaml::value(&content).ok().filter(|body| !body.is_null());
    let Some(call) = request(args.text("raw")) else {
        return Err(Failure::message("the server could not find the requested resource").into());
    };
    let answer = session.call(ApiCall { verb, body, ..call })?.clone();
    session.print(&shown(answer));
    Ok(())
}

/// The request for objects that a path names; `None` for other paths.
fn request(path: &str) -> Option<ApiCall> {
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    let parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty()).collect();
    let (group, version, rest) = match parts.as_slice() {
        ["api", version, rest @ ..] => ("", *version, rest),
        ["apis", group, version, rest @ ..] => (*group, *version, rest),
        _ => return None,
    };
    let (namespace, rest) = match rest {
        ["namespaces", _] | ["namespaces", _, "status" | "finalize"] => (None, rest),
        ["namespaces", namespace, rest @ ..] => (Some(namespace.to_string()), rest),
        _ => (None, rest),
    };
    let (resource, rest) = rest.split_first()?;
    let parameter = |name: &str| {
        let pair = query.split('&').filter_map(|pair| pair.split_once('=')).find(|(key, _)| *key == name)?;
        Some(pair.1.replace("%3D", "=").replace("%2C", ",").replace("%2F", "/"))
    };
    Some(ApiCall {
        resource: resource.to_string(),
        group: group.into(),
        version: version.into(),
        namespace,
        name: rest.first().map(|name| name.to_string()),
        subresource: rest.get(1).map(|_| rest[1..].join("/")),
        label_selector: parameter("labelSelector"),
        field_selector: parameter("fieldSelector"),
        limit: parameter("limit").and_then(|limit| limit.parse().ok()),
        ..ApiCall::default()
    })
}

/// One line of JSON that begins with kind, version and metadata, as the server writes it.
fn shown(mut body: Value) -> String {
    let is_list = body.get("items").is_some();
    for item in body.get_mut("items").and_then(Value::as_array_mut).into_iter().flatten() {
        if let Some(item) = item.as_object_mut() {
            item.remove("kind");
            item.remove("apiVersion");
        }
    }
    let Value::Object(mut fields) = body else { return yaml_out::compact(&body) + "\n" };
    let mut parts = Vec::new();
    let first = ["kind", "apiVersion", "metadata"].into_iter().chain(is_list.then_some("items"));
    for field in first {
        if let Some(value) = fields.remove(field) {
            parts.push(format!("\"{field}\":{}", yaml_out::compact(&value)));
        }
    }
    let rest = yaml_out::compact(&Value::Object(fields));
    parts.extend(Some(rest[1..rest.len() - 1].to_string()).filter(|rest| !rest.is_empty()));
    format!("{{{}}}\n", parts.join(","))
}

/// The documents from which clients learn groups, versions and resources.
fn discovery(path: &str, discovered: &[Resource]) -> Option<Value> {
    let parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty()).collect();
    let all = || Resource::table().iter().chain(discovered);
    let group = |name: &str| {
        let mut versions: Vec<&str> = all().filter(|r| r.group == name).map(|r| r.version).collect();
        versions.dedup();
        let version = |version: &&str| json!({"groupVersion": format!("{name}/{version}"), "version": version});
        let preferred = versions.first().map(version)?;
        let versions: Vec<Value> = versions.iter().map(version).collect();
        Some(json!({"name": name, "versions": versions, "preferredVersion": preferred}))
    };
    let resources = |group: &str, version: &str| {
        let of = all().filter(|r| r.group == group && r.version == version);
        let resources: Vec<Value> = of
            .map(|r| {
                let singular = r.custom.map_or(r.kind.to_lowercase(), |custom| custom.singular.into());
                let mut entry = json!({"name": r.plural, "singularName": singular, "namespaced": r.namespaced,
                    "kind": r.kind, "verbs": r.verbs()});
                if !r.short.is_empty() {
                    entry["shortNames"] = json!(r.short);
                }
                entry
            })
            .collect();
        let api_version = if group.is_empty() { version.into() } else { format!("{group}/{version}") };
        (!resources.is_empty()).then(
            || json!({"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": api_version, "resources": resources}),
        )
    };
    match parts.as_slice() {
        ["api"] => {
            let address = json!({"clientCIDR": "0.0.0.0/0", "serverAddress": super::errors::SERVER});
            Some(json!({"kind": "APIVersions", "versions": ["v1"], "serverAddressByClientCIDRs": [address]}))
        }
        ["apis"] => {
            let mut names: Vec<&str> = all().map(|r| r.group).filter(|group| !group.is_empty()).collect();
            let mut seen = Vec::new();
            names.retain(|name| {
                !seen.contains(name) && {
                    seen.push(*name);
                    true
                }
            });
            let groups: Vec<Value> = names.into_iter().filter_map(group).collect();
            Some(json!({"kind": "APIGroupList", "apiVersion": "v1", "groups": groups}))
        }
        ["apis", name] => group(name).map(|mut group| {
            group["kind"] = "APIGroup".into();
            group["apiVersion"] = "v1".into();
            group
        }),
        ["api", version] => resources("", version),
        ["apis", group, version] => resources(group, version),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::fake_server::FakeServer;

    #[test]
    fn paths_name_objects_and_their_parts() {
        let shown = |path: &str| {
            let call = request(path)?;
            let name = call.name.unwrap_or("*".into());
            let subresource = call.subresource.map_or(String::new(), |sub| format!("/{sub}"));
            Some(format!("{}.{} {}/{name}{subresource}", call.resource, call.group, call.namespace.unwrap_or_default()))
        };
        assert_eq!(shown("/api/v1/nodes/worker-1").as_deref(), Some("nodes. /worker-1"));
        assert_eq!(shown("/api/v1/namespaces/dev").as_deref(), Some("namespaces. /dev"));
        assert_eq!(shown("/apis/apps/v1/namespaces/dev/deployments").as_deref(), Some("deployments.apps dev/*"));
        assert_eq!(shown("/api/v1/namespaces/dev/pods/web/eviction").as_deref(), Some("pods. dev/web/eviction"));
        assert_eq!(shown("/readyz"), None);
    }

    #[test]
    fn answers_are_one_line_of_json() {
        let mut server = FakeServer::default();
        let node = json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "a"}, "spec": {}});
        server.objects.insert("nodes//a".into(), node);
        let one = server.kubectl("get --raw /api/v1/nodes/a").stdout;
        assert_eq!(one, "{\"kind\":\"Node\",\"apiVersion\":\"v1\",\"metadata\":{\"name\":\"a\"},\"spec\":{}}\n");
        assert!(
            server
                .kubectl("get --raw /api/v1/nodes")
                .stdout
                .ends_with("\"items\":[{\"metadata\":{\"name\":\"a\"},\"spec\":{}}]}\n")
        );
        assert!(server.kubectl("get --raw /api").stdout.contains("[{\"clientCIDR\":\"0.0.0.0/0\","));
        assert!(server.kubectl("get --raw /apis/apps/v1").stdout.contains("\"name\":\"deployments\""));
    }
}

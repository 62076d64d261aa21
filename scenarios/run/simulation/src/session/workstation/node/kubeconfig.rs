//! The kubeconfig files of components. Of their content only the server counts.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use wavetank_engine::container::files::Content;
use wavetank_engine::setup::Setup;

const CLIENT: &str = "/var/lib/kubelet/pki/kubelet-client-current.pem";

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Wrong {
    #[error("error loading config file \"{0}\": {1}")]
    Unreadable(String, String),
    #[error(
        "invalid configuration: no configuration has been provided, try setting KUBERNETES_MASTER environment variable"
    )]
    Empty,
    /// The program starts, and its requests fail.
    #[error("Get \"https://{0}/api/v1/nodes?limit=500&resourceVersion=0\": dial tcp {0}: connect: connection refused")]
    Server(String),
}

/// A component of a control plane node names the server on that node, and any other the cluster's address.
pub(super) fn file(setup: &Setup, node: u32, user: String) -> Content {
    let (of_cluster, port) = setup.api_server_address();
    let address = if setup.server_at(setup.node_ip(node)).is_some() { setup.node_ip(node) } else { of_cluster };
    let server = format!("https://{address}:{port}");
    Content::later(move || text(&server, &user).into_bytes())
}

fn text(server: &str, user: &str) -> String {
    let authority = super::certificates::cluster().certificate.to_pem();
    let cluster = json!({"certificate-authority-data": STANDARD.encode(authority), "server": server});
    let context = format!("{user}@kubernetes");
    let credentials = match user.starts_with("system:node:") {
        true => json!({"client-certificate": CLIENT, "client-key": CLIENT}),
        false => json!({"client-certificate-data": "DATA+OMITTED", "client-key-data": "DATA+OMITTED"}),
    };
    kubectl::yaml_text(&json!({
        "apiVersion": "v1", "kind": "Config", "current-context": context,
        "clusters": [{"name": "kubernetes", "cluster": cluster}],
        "contexts": [{"name": context, "context": {"cluster": "kubernetes", "user": user}}],
        "users": [{"name": user, "user": credentials}],
    }))
}

/// Checks that a file on a node leads to an API server. Returns whether all else in it is as in `installed`.
pub(super) fn check(setup: &Setup, node: u32, path: &str, content: &[u8], installed: &[u8]) -> Result<bool, Wrong> {
    let read = |content: &[u8]| kubectl::yaml_document(&String::from_utf8_lossy(content));
    if content.trim_ascii().is_empty() {
        return Err(Wrong::Empty);
    }
    let mut file = read(content).map_err(|why| Wrong::Unreadable(path.to_owned(), why))?;
    let take_server = |file: &mut Value| file.pointer_mut("/clusters/0/cluster/server").map(Value::take);
    let server = take_server(&mut file).ok_or(Wrong::Empty)?;
    let server = server.as_str().ok_or(Wrong::Empty)?;
    let server = server.strip_prefix("https://").unwrap_or(server).trim_end_matches('/');
    let (host, port) = server.rsplit_once(':').unwrap_or((server, "443"));
    let (address, wanted) = setup.api_server_address();
    let is_of_control_plane = |other: u32| {
        let is_local = other == node && matches!(host, "127.0.0.1" | "localhost");
        is_local || setup.node_ip(other).to_string() == host || &*setup.nodes[other as usize].name == host
    };
    if port != wanted.to_string()
        || address.to_string() != host && !(0..setup.control_planes()).any(is_of_control_plane)
    {
        return Err(Wrong::Server(format!("{host}:{port}")));
    }
    let mut installed = read(installed).unwrap_or_default();
    take_server(&mut installed);
    Ok(file == installed)
}

//! The kubeconfig of a served cluster. `kubectl config` rewrites it: without comments, sorted, and with more entries.

use std::net::SocketAddr;

use serde_json::{Value, json};

/// First line of a file of ours, by which a later start knows that it may replace it.
pub const MARK: &str = "# Written by `wavetank serve`.";
/// Name of the cluster and its context.
const CLUSTER: &str = "simulated";
const USER: &str = "kubernetes-admin";
/// Further names of cluster, user and context, for commands that were written for a usual local cluster.
const ALIASES: [&str; 3] = ["docker-desktop", "kind-kind", "minikube"];
/// Marks the cluster as one that takes orders.
const EXTENSION: &str = "wavetank.dev/serve";

/// The way to the server.
#[derive(Debug, PartialEq)]
pub(crate) struct Contact {
    pub address: String,
    /// The certificate, in base64.
    pub authority: String,
    pub token: String,
}

pub(crate) fn text(server: SocketAddr, authority: &str, credentials: &Value) -> String {
    let cluster = json!({
        "server": format!("https://{server}"), "certificate-authority-data": authority,
        "extensions": [{"name": EXTENSION, "extension": {"version": env!("CARGO_PKG_VERSION")}}],
    });
    let names = || [(CLUSTER, USER)].into_iter().chain(ALIASES.map(|name| (name, name)));
    let clusters: Value = names().map(|(name, _)| json!({"name": name, "cluster": cluster})).collect();
    let users: Value = names().map(|(_, user)| json!({"name": user, "user": credentials})).collect();
    let contexts: Value =
        names().map(|(name, user)| json!({"name": name, "context": {"cluster": name, "user": user}})).collect();
    let config = json!({
        "apiVersion": "v1", "kind": "Config", "current-context": CLUSTER,
        "clusters": clusters, "users": users, "contexts": contexts,
    });
    format!("{MARK}\n{}", api::yaml_text(&config))
}

/// `None` if the kubeconfig has no served cluster.
pub(crate) fn read(text: &str) -> Option<Contact> {
    let config = api::yaml_document(text).ok()?;
    let cluster = &named(&config["clusters"], CLUSTER)?["cluster"];
    named(&cluster["extensions"], EXTENSION)?;
    Some(Contact {
        address: cluster["server"].as_str()?.strip_prefix("https://")?.to_owned(),
        authority: cluster["certificate-authority-data"].as_str()?.to_owned(),
        token: named(&config["users"], USER)?["user"]["token"].as_str()?.to_owned(),
    })
}

fn named<'a>(list: &'a Value, name: &str) -> Option<&'a Value> {
    list.as_array()?.iter().find(|entry| entry["name"] == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rewritten_kubeconfig_is_recognized_and_another_one_is_not() {
        let written = text(SocketAddr::from(([127, 0, 0, 1], 6443)), "QUJD", &json!({"token": "-secret"}));
        let rewritten = written.replace(MARK, "").replace("users:\n", "users:\n- {name: alice, user: {token: x}}\n");
        assert!(rewritten.contains("alice"));
        let contact = Contact { address: "127.0.0.1:6443".into(), authority: "QUJD".into(), token: "-secret".into() };
        assert_eq!(read(&rewritten), Some(contact));
        assert_eq!(read(&written.replace(EXTENSION, "other")), None);
    }
}

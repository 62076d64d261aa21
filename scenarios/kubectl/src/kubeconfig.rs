//! Kubeconfig files: clusters, users and contexts.
//!
//! The simulated cluster is reached under any server address. `minikube`, `docker-desktop`, `kind-…` and other names of
//! local clusters stand for it as well, so that commands written for such a cluster work here.

use std::collections::BTreeMap;

use api::json::{list, text};
use api::yaml;
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

/// The file used without `--kubeconfig`.
pub(crate) const DEFAULT_FILE: &str = "/root/.kube/config";
const CONTEXT: &str = "kubernetes-admin@kubernetes";
const CLUSTER: &str = "kubernetes";
pub(crate) const ADMIN: &str = "kubernetes-admin";

/// Names under which local clusters are known; a name with a final `-` is the beginning of such names.
const LOCAL: &[&str] = &[
    "minikube",
    "docker-desktop",
    "docker-for-desktop",
    "rancher-desktop",
    "orbstack",
    "colima",
    "microk8s",
    "kind-",
    "k3d-",
];

/// The kubeconfig files by path.
#[derive(Clone, Debug, PartialEq)]
pub struct Kubeconfigs(pub(crate) BTreeMap<String, Config>);

impl Kubeconfigs {
    /// The files with their paths, as they are on disk.
    pub fn texts(&self) -> impl Iterator<Item = (String, String)> {
        self.0.iter().map(|(path, config)| (path.clone(), api::yaml_text(&config.to_json())))
    }
}

impl Default for Kubeconfigs {
    fn default() -> Self {
        Kubeconfigs(BTreeMap::from([(DEFAULT_FILE.to_string(), Config::of_admin())]))
    }
}

/// The content of a kubeconfig file.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Config {
    pub clusters: BTreeMap<String, Value>,
    pub users: BTreeMap<String, Value>,
    pub contexts: BTreeMap<String, Value>,
    pub current_context: String,
}

impl Config {
    /// The file that kubeadm writes for the administrator.
    pub fn of_admin() -> Config {
        let pem = |what: &str| {
            BASE64_STANDARD.encode(format!("-----BEGIN {what}-----\nc2ltdWxhdGVk\n-----END {what}-----\n"))
        };
        let server = format!("https://{}", super::errors::SERVER);
        let cluster = json!({"certificate-authority-data": pem("CERTIFICATE"), "server": server});
        let user = json!({"client-certificate-data": pem("CERTIFICATE"), "client-key-data": pem("RSA PRIVATE KEY")});
        Config {
            clusters: BTreeMap::from([(CLUSTER.into(), cluster)]),
            users: BTreeMap::from([(ADMIN.into(), user)]),
            contexts: BTreeMap::from([(CONTEXT.into(), json!({"cluster": CLUSTER, "user": ADMIN}))]),
            current_context: CONTEXT.into(),
        }
    }

    /// Reads the format of the file.
    pub fn parse(content: &str) -> Result<Config, String> {
        let file = yaml::value(content)?;
        let entries = |field: &str, inner: &str| -> BTreeMap<String, Value> {
            let entry = |one: &Value| (text(one, "/name").to_string(), one.get(inner).cloned().unwrap_or(json!({})));
            list(&file, &format!("/{field}")).iter().map(entry).collect()
        };
        Ok(Config {
            clusters: entries("clusters", "cluster"),
            users: entries("users", "user"),
            contexts: entries("contexts", "context"),
            current_context: text(&file, "/current-context").into(),
        })
    }

    /// The format of the file.
    pub fn to_json(&self) -> Value {
        let entries = |map: &BTreeMap<String, Value>, inner: &str| -> Value {
            match map.is_empty() {
                true => Value::Null,
                false => map.iter().map(|(name, value)| json!({"name": name, inner: value})).collect(),
            }
        };
        json!({
            "apiVersion": "v1", "kind": "Config", "current-context": self.current_context,
            "clusters": entries(&self.clusters, "cluster"), "users": entries(&self.users, "user"),
            "contexts": entries(&self.contexts, "context"),
        })
    }

    /// Adds the context that a tool for local clusters creates, if `name` is the name of one.
    pub fn add_local(&mut self, name: &str) {
        if is_local(name) && !self.contexts.contains_key(name) {
            let admin = Config::of_admin();
            self.clusters.entry(name.into()).or_insert_with(|| admin.clusters[CLUSTER].clone());
            self.users.entry(name.into()).or_insert_with(|| admin.users[ADMIN].clone());
            self.contexts.insert(name.into(), json!({"cluster": name, "user": name}));
        }
    }
}

pub(crate) fn is_local(name: &str) -> bool {
    LOCAL.iter().any(|known| name == *known || known.ends_with('-') && name.starts_with(known))
}

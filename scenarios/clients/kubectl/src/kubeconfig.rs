//! Kubeconfig files: clusters, users and contexts.
//!
//! The simulated cluster is reached under any server address but a node's, which leads only to that node's server.
//! `minikube`, `docker-desktop`, `kind-…` and other names of local clusters stand for the cluster as well, so that
//! commands written for such a cluster work here.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use api::json::{list, text};
use api::yaml;
use base64::prelude::{BASE64_STANDARD, Engine};
use certificates::Authority;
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

/// Stands for the administrator's credentials until a file is written or shown, as signing them takes time.
const OF_CLUSTER: &str = "of the cluster";

/// An entry with the credentials that [`OF_CLUSTER`] stands for.
///
/// Models: kubernetes v1.36.2 cmd/kubeadm/app/phases/kubeconfig/kubeconfig.go (getKubeConfigSpecsBase).
fn with_credentials(entry: &Value) -> Value {
    static SIGNED: LazyLock<Value> = LazyLock::new(|| {
        let created = objects::json::EPOCH_NS / 1_000_000_000;
        let authority = Authority::of_cluster(created);
        let admin = authority.issue(&format!("/O=kubeadm:cluster-admins/CN={ADMIN}"), "clientAuth", "", 0x7f, created);
        json!({
            "certificate-authority-data": BASE64_STANDARD.encode(authority.certificate.to_pem()),
            "client-certificate-data": BASE64_STANDARD.encode(admin.to_pem()),
            "client-key-data": BASE64_STANDARD.encode(authority.key.to_pem(true)),
        })
    });
    let mut entry = entry.clone();
    for (field, value) in entry.as_object_mut().into_iter().flatten().filter(|(_, value)| **value == OF_CLUSTER) {
        *value = SIGNED[field].clone();
    }
    entry
}

/// Whether an entry has the administrator's credentials, also if it was read from a file.
pub(crate) fn is_admin(entry: &Value) -> bool {
    let admin = &Config::of_admin().users[ADMIN];
    entry == admin || entry.get("client-key-data").is_some() && *entry == with_credentials(admin)
}

/// The kubeconfig files.
#[derive(Clone, Debug, PartialEq)]
pub struct Kubeconfigs {
    /// By path.
    pub(crate) files: BTreeMap<String, Config>,
    /// The contexts of local clusters that have been deleted. They do not stand for the simulated cluster.
    deleted: BTreeSet<String>,
}

impl Kubeconfigs {
    /// The paths of the files, each with a function for its text, as the credentials in it take time to sign.
    pub fn texts(&self) -> impl Iterator<Item = (String, impl FnOnce() -> String + use<>)> {
        self.files.clone().into_iter().map(|(path, config)| (path, move || api::yaml_text(&config.to_json())))
    }

    /// Writes the context of a local cluster anew, with its cluster and its user.
    ///
    /// Models: minikube pkg/minikube/kubeconfig/settings.go (PopulateFromSettings).
    pub fn write_local_context(&mut self, name: &str, namespace: &str) {
        self.deleted.remove(name);
        let admin = Config::of_admin();
        let config = self.files.entry(DEFAULT_FILE.to_owned()).or_default();
        config.clusters.insert(name.into(), admin.clusters[CLUSTER].clone());
        config.users.insert(name.into(), admin.users[ADMIN].clone());
        config.contexts.insert(name.into(), json!({"cluster": name, "namespace": namespace, "user": name}));
    }

    /// Undoes [`Self::write_local_context`].
    ///
    /// Models: minikube pkg/minikube/kubeconfig/context.go (DeleteContext).
    pub fn remove_local_context(&mut self, name: &str) {
        self.deleted.insert(name.to_owned());
        let Some(config) = self.files.get_mut(DEFAULT_FILE) else { return };
        config.clusters.remove(name);
        config.users.remove(name);
        config.contexts.remove(name);
        if config.current_context == name {
            config.current_context.clear();
        }
    }

    /// Makes a context the current one, if the default file has it.
    pub fn select_context(&mut self, name: &str) {
        if let Some(config) = self.files.get_mut(DEFAULT_FILE)
            && config.contexts.contains_key(name)
        {
            name.clone_into(&mut config.current_context);
        }
    }

    /// Removes what a tool for local clusters has written, as that tool does when it deletes its cluster. The
    /// cluster's `context` may not be in the file, which gets such a context only when a command uses it.
    ///
    /// Models: kind pkg/cluster/internal/kubeconfig/internal/kubeconfig/remove.go, minikube
    /// pkg/minikube/kubeconfig/context.go (DeleteContext).
    pub fn remove_local_cluster(&mut self, context: &str) {
        self.deleted.insert(context.to_owned());
        let Some(config) = self.files.get_mut(DEFAULT_FILE) else { return };
        self.deleted.extend(config.contexts.keys().filter(|name| is_local(name)).cloned());
        let is_of_tool = |name: &str| name == context || is_local(name);
        config.clusters.retain(|name, _| name != CLUSTER && !is_of_tool(name));
        config.users.retain(|name, _| name != ADMIN && !is_of_tool(name));
        config.contexts.retain(|name, _| name != CONTEXT && !is_of_tool(name));
        if !config.contexts.contains_key(&config.current_context) {
            config.current_context.clear();
        }
    }

    /// The files after a tool has created a new cluster with this context.
    pub fn renew_for_cluster(&self, context: &str) -> Kubeconfigs {
        let mut deleted = self.deleted.clone();
        deleted.remove(context);
        Kubeconfigs { deleted, ..Kubeconfigs::default() }
    }

    /// Whether a context, a cluster or a user of this name exists without an entry in a file.
    pub(crate) fn implies_entry(&self, name: &str) -> bool {
        is_local(name) && !self.deleted.contains(name)
    }
}

impl Default for Kubeconfigs {
    fn default() -> Self {
        let files = BTreeMap::from([(DEFAULT_FILE.to_string(), Config::of_admin())]);
        Kubeconfigs { files, deleted: BTreeSet::new() }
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
        let server = format!("https://{}", super::errors::SERVER);
        let cluster = json!({"certificate-authority-data": OF_CLUSTER, "server": server});
        let user = json!({"client-certificate-data": OF_CLUSTER, "client-key-data": OF_CLUSTER});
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
                false => {
                    map.iter().map(|(name, value)| json!({"name": name, inner: with_credentials(value)})).collect()
                }
            }
        };
        json!({
            "apiVersion": "v1", "kind": "Config", "current-context": self.current_context,
            "clusters": entries(&self.clusters, "cluster"), "users": entries(&self.users, "user"),
            "contexts": entries(&self.contexts, "context"),
        })
    }

    /// Adds the context that a tool for local clusters creates.
    pub fn add_local(&mut self, name: &str) {
        let admin = Config::of_admin();
        self.clusters.entry(name.into()).or_insert_with(|| admin.clusters[CLUSTER].clone());
        self.users.entry(name.into()).or_insert_with(|| admin.users[ADMIN].clone());
        self.contexts.insert(name.into(), json!({"cluster": name, "user": name}));
    }
}

pub(crate) fn is_local(name: &str) -> bool {
    LOCAL.iter().any(|known| name == *known || known.ends_with('-') && name.starts_with(known))
}

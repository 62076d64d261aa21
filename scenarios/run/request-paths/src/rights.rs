//! Which pods have rights from RBAC, by the bindings that name their ServiceAccount.

use std::collections::BTreeSet;

use references::Manifest;
use wavetank_engine::objects::{Key, Kind, Pod, json};

use crate::cluster::Cluster;

pub(crate) struct Rights {
    accounts: BTreeSet<Key>,
}

impl Rights {
    pub fn of(cluster: &Cluster<'_>) -> Self {
        let mut accounts = BTreeSet::new();
        for object in [Kind::RoleBinding, Kind::ClusterRoleBinding].into_iter().flat_map(|kind| cluster.list(kind)) {
            let binding = json::to_json(object);
            let subjects = Manifest(&binding).get("subjects").items();
            for subject in subjects.filter(|it| it.get("kind").text() == "ServiceAccount") {
                let namespace = subject.get("namespace").text_or(&object.meta().namespace);
                accounts.insert(Key::new(namespace, subject.get("name").text()));
            }
        }
        Rights { accounts }
    }

    /// Whether a pod has a token and a role, and so is taken to call the API server.
    pub fn is_bound(&self, pod: &Pod) -> bool {
        let spec = &pod.spec.api;
        let account = Key::new(&pod.meta.namespace, spec.service_account_name.as_deref().unwrap_or("default"));
        spec.automount_service_account_token != Some(false) && self.accounts.contains(&account)
    }
}

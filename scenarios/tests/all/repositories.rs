//! Generated repositories and changes, for the property tests of `check`.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::folder::Folder;

/// By `kind/name`.
pub(crate) type Repository = BTreeMap<String, Value>;

pub(crate) struct Dice(pub u64);

impl Dice {
    pub fn roll(&mut self, sides: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % sides
    }
}

pub(crate) fn add(repository: &mut Repository, api_version: &str, kind: &str, name: &str, mut fields: Value) {
    fields["apiVersion"] = api_version.into();
    fields["kind"] = kind.into();
    fields["metadata"]["name"] = name.into();
    repository.insert(format!("{kind}/{name}"), fields);
}

pub(crate) fn add_app(repository: &mut Repository, name: &str, replicas: u64) {
    let labels = json!({"app": name});
    let container = json!({"name": "main", "image": "nginx:1.27", "ports": [{"name": "http", "containerPort": 80}],
        "readinessProbe": {"httpGet": {"port": 80}}, "lifecycle": {"preStop": {"sleep": {"seconds": 5}}}});
    let spec = json!({"replicas": replicas, "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}}});
    add(repository, "apps/v1", "Deployment", name, json!({"spec": spec}));
    add(
        repository,
        "v1",
        "Service",
        name,
        json!({"spec": {"selector": labels, "ports": [{"port": 80, "targetPort": "http"}]}}),
    );
}

pub(crate) fn find<'a>(repository: &'a mut Repository, kind: &str, name: &str) -> &'a mut Value {
    repository.get_mut(&format!("{kind}/{name}")).unwrap()
}

pub(crate) fn find_pod<'a>(repository: &'a mut Repository, name: &str) -> &'a mut Value {
    &mut find(repository, "Deployment", name)["spec"]["template"]["spec"]
}

/// Ties `own` to `other` in one of the ways that `check` has to notice.
pub(crate) fn add_tie(repository: &mut Repository, way: u64, own: &str, other: &str) {
    let both = json!({"matchExpressions": [{"key": "app", "operator": "In", "values": [own, other]}]});
    match way {
        0 => {
            find_pod(repository, own)["containers"][0]["env"] =
                json!([{"name": "URL", "value": format!("http://{other}")}])
        }
        1 => {
            let data = json!({"data": {"BACKEND_HOST": format!("{other}.default.svc:80")}});
            add(repository, "v1", "ConfigMap", &format!("of-{other}"), data);
            find_pod(repository, own)["containers"][0]["envFrom"] =
                json!([{"configMapRef": {"name": format!("of-{other}")}}]);
        }
        2 => add(
            repository,
            "policy/v1",
            "PodDisruptionBudget",
            own,
            json!({"spec": {"minAvailable": 2, "selector": both}}),
        ),
        3 => {
            let to_path = |name: &str| json!({"path": format!("/{name}"), "pathType": "Prefix", "backend": {"service": {"name": name, "port": {"number": 80}}}});
            let rules = json!([{"host": "shop.test", "http": {"paths": [to_path(own), to_path(other)]}}]);
            add(repository, "networking.k8s.io/v1", "Ingress", own, json!({"spec": {"rules": rules}}));
        }
        4 => {
            let term =
                json!({"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": other}}});
            find_pod(repository, own)["affinity"] =
                json!({"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}});
        }
        _ => {
            let probe = json!({"exec": {"command": ["curl", "-sf", "-m", "1", other]}, "timeoutSeconds": 2, "periodSeconds": 30});
            find_pod(repository, own)["containers"][0]["readinessProbe"] = probe;
        }
    }
}

pub(crate) fn make_change(repository: &mut Repository, way: u64, name: &str) {
    match way {
        0 => find_pod(repository, name)["containers"][0]["image"] = "nginx:1.28".into(),
        1 => find(repository, "Deployment", name)["spec"]["replicas"] = 1.into(),
        2 => find(repository, "Service", name)["spec"]["ports"][0]["port"] = 81.into(),
        3 => drop(repository.remove(&format!("Service/{name}"))),
        4 => find(repository, "Deployment", name)["spec"]["replicas"] = 0.into(),
        5 => {
            let spec = json!({"podSelector": {"matchLabels": {"app": name}}, "policyTypes": ["Ingress"]});
            add(repository, "networking.k8s.io/v1", "NetworkPolicy", "closed", json!({"spec": spec}));
        }
        _ => find_pod(repository, name)["containers"][0]["lifecycle"] = Value::Null,
    }
}

pub(crate) fn write(folder: &Folder, side: &str, repository: &Repository) {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": Vec::from_iter(repository.values())});
    folder.write(&format!("{side}/all.json"), &list.to_string());
}

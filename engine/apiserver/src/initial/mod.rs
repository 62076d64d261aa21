//! Objects that an API server creates itself: system namespaces, its own Service, roles, priority classes, ….
//!
//! Namespaces and the Service are written when a cluster starts. Of the others, whose kinds most runs never use, those
//! of a kind are written in one transaction before the first request of a user for that kind is handled.
//!
//! Models: kubernetes v1.36.2 plugin/pkg/auth/authorizer/rbac/bootstrappolicy/policy.go,
//! pkg/registry/rbac/rest/storage_rbac.go, pkg/registry/scheduling/rest/storage_scheduling.go,
//! pkg/apis/flowcontrol/bootstrap/default.go, pkg/controlplane/controller/defaultservicecidr; `objects.jsonl` is what
//! the real server returns, without what all roles and bindings have in common. APIServices are those of
//! pkg/controlplane/apiserver/aggregator.go.
//! Left out, in the limits as "none for custom resources": their APIServices.

mod kubernetes;

pub use self::kubernetes::{SYSTEM_NAMESPACES, own_namespace, own_service};
pub(crate) use self::kubernetes::{list_all_addresses, own_endpoints};

use std::sync::{Arc, LazyLock};

use k8s_openapi::api::rbac::v1 as rbac;
use k8s_openapi::api::scheduling::v1::PriorityClass;
use serde_json::{Map, Value, json};

use super::cache::WatchCache;
use super::in_flight::Pending;
use super::{ApiServer, storage};
use kernel::{Instant, Rng};
use objects::custom::Custom;
use objects::resource::Cast;
use objects::{Key, Kind, Object, ObjectMeta, Resource, Uid, compact};
use protocol::client::Agent;
use protocol::event::Effects;
use protocol::request::Verb;
use protocol::setup::{ServiceNetwork, Setup};

const OBJECTS: &str = include_str!("objects.jsonl");

/// The spec of a FlowSchema or priority level that must not change.
pub(crate) fn mandatory_spec(kind: Kind, name: &str) -> Option<Value> {
    if !matches!(kind, Kind::FLOW_SCHEMA | Kind::PRIORITY_LEVEL) || !matches!(name, "exempt" | "catch-all") {
        return None;
    }
    let mut all = OBJECTS.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    all.find(|one| one["kind"] == kind.name() && one["metadata"]["name"] == name).map(|mut one| one["spec"].take())
}

/// The kinds of which the API server creates objects when they are first used.
const KINDS: [Kind; 10] = [
    Kind::Role,
    Kind::RoleBinding,
    Kind::ClusterRole,
    Kind::ClusterRoleBinding,
    Kind::PriorityClass,
    Kind::FLOW_SCHEMA,
    Kind::PRIORITY_LEVEL,
    Kind::SERVICE_CIDR,
    Kind::CSI_NODE,
    Kind::API_SERVICE,
];

/// The versions and groups that the server serves itself, with the priorities of the group and of the version.
const LOCAL: [(&str, u32, u32); 21] = [
    ("v1.", 18_000, 1),
    ("v1.admissionregistration.k8s.io", 16_700, 15),
    ("v1.apiextensions.k8s.io", 16_700, 15),
    ("v1.apps", 17_800, 15),
    ("v1.authentication.k8s.io", 17_700, 15),
    ("v1.authorization.k8s.io", 17_600, 15),
    ("v1.autoscaling", 17_500, 15),
    ("v1.batch", 17_400, 15),
    ("v1.certificates.k8s.io", 17_300, 15),
    ("v1.coordination.k8s.io", 16_500, 15),
    ("v1.discovery.k8s.io", 16_200, 15),
    ("v1.events.k8s.io", 17_750, 15),
    ("v1.flowcontrol.apiserver.k8s.io", 16_100, 21),
    ("v1.networking.k8s.io", 17_200, 15),
    ("v1.node.k8s.io", 16_300, 15),
    ("v1.policy", 17_100, 15),
    ("v1.rbac.authorization.k8s.io", 17_000, 15),
    ("v1.resource.k8s.io", 16_200, 21),
    ("v1.scheduling.k8s.io", 16_600, 15),
    ("v1.storage.k8s.io", 16_800, 15),
    ("v2.autoscaling", 17_500, 30),
];

fn local_api(&(name, of_group, of_version): &(&str, u32, u32)) -> Value {
    let (version, group) = name.split_once('.').unwrap_or_default();
    let mut spec = json!({"version": version, "groupPriorityMinimum": of_group, "versionPriority": of_version});
    if !group.is_empty() {
        spec["group"] = group.into();
    }
    json!({
        "metadata": {"name": name, "labels": {"kube-aggregator.kubernetes.io/automanaged": "onstart"}},
        "spec": spec,
        "status": available("Local", "Local APIServices are always available"),
    })
}

/// The name of the metrics server's APIService.
pub(super) const METRICS: &str = "v1beta1.metrics.k8s.io";

/// The APIService with which a metrics server is installed.
fn metrics_api() -> Value {
    json!({
        "metadata": {"name": METRICS, "labels": {"k8s-app": "metrics-server"}},
        "spec": {
            "group": "metrics.k8s.io", "version": "v1beta1", "groupPriorityMinimum": 100, "versionPriority": 100,
            "insecureSkipTLSVerify": true,
            "service": {"namespace": "kube-system", "name": "metrics-server", "port": 443},
        },
        "status": available("Passed", "all checks passed"),
    })
}

/// The manifest of that APIService.
pub fn metrics_api_manifest() -> Value {
    let api = metrics_api();
    let kind = Kind::API_SERVICE;
    json!({"apiVersion": kind.api_version(), "kind": kind.name(), "metadata": api["metadata"], "spec": api["spec"]})
}

fn available(reason: &str, message: &str) -> Value {
    json!({"conditions": [{"type": "Available", "status": "True", "reason": reason, "message": message}]})
}

/// The label of the default roles and bindings.
pub(super) const DEFAULTS: &str = "kubernetes.io/bootstrapping";

/// The default roles and bindings, which apply also while etcd does not have them.
pub(super) fn defaults() -> impl Iterator<Item = &'static Arc<Object>> {
    static ALL: LazyLock<Vec<Arc<Object>>> = LazyLock::new(|| {
        let kinds = [Kind::Role, Kind::RoleBinding, Kind::ClusterRole, Kind::ClusterRoleBinding];
        let all = kinds.into_iter().flat_map(|kind| recorded(kind).filter_map(move |value| object(kind, value)));
        all.map(Arc::new).collect()
    });
    ALL.iter()
}

/// kubeadm's binding for the group in the administrator's certificate.
pub(super) fn administrators() -> Option<Arc<Object>> {
    static BINDING: LazyLock<Option<Arc<Object>>> = LazyLock::new(|| {
        let name = "kubeadm:cluster-admins";
        let role = json!({"kind": "ClusterRole", "name": "cluster-admin"});
        let binding =
            json!({"metadata": {"name": name}, "roleRef": role, "subjects": [{"kind": "Group", "name": name}]});
        object(Kind::ClusterRoleBinding, binding).map(Arc::new)
    });
    BINDING.clone()
}

/// The objects of a kind as the real server returns them.
pub(super) fn recorded(kind: Kind) -> impl Iterator<Item = Value> {
    let start = format!("{{\"kind\":\"{}\"", kind.name());
    OBJECTS.lines().filter(move |line| line.starts_with(&start)).filter_map(|line| serde_json::from_str(line).ok())
}

/// The objects of a kind, without those that `cache` has.
fn missing(cache: &WatchCache, kind: Kind, services: ServiceNetwork, rng: &mut Rng) -> Vec<Object> {
    let all: Vec<Value> = match kind {
        Kind::SERVICE_CIDR => {
            vec![json!({"metadata": {"name": "kubernetes"}, "spec": {"cidrs": [services.to_string()]}})]
        }
        Kind::CSI_NODE => {
            let nodes = cache.all(Kind::Node).map(|node| node.meta());
            nodes.map(|node| json!({"metadata": {"name": *node.name}, "spec": {"drivers": []}})).collect()
        }
        Kind::API_SERVICE => {
            let has_metrics = cache.get(Kind::Service, &Key::new("kube-system", "metrics-server")).is_some();
            LOCAL.iter().map(local_api).chain(has_metrics.then(metrics_api)).collect()
        }
        _ => recorded(kind).collect(),
    };
    let all = all.into_iter().filter_map(|value| object(kind, value));
    let mut new: Vec<Object> = all.filter(|object| cache.get(kind, &object.key()).is_none()).collect();
    for object in &mut new {
        object.meta_mut().uid = next_uid(rng);
    }
    new
}

fn uid_stream(kind: Kind, setup: &Setup) -> Rng {
    setup.rng("kube-apiserver", "initial", kind.name(), 0)
}

fn next_uid(rng: &mut Rng) -> Uid {
    Uid::random(u128::from(rng.bits()) << 64 | u128::from(rng.bits()))
}

fn object(kind: Kind, mut value: Value) -> Option<Object> {
    if kind.group() == "rbac.authorization.k8s.io" {
        complete(&mut value);
    }
    if let Some(level) = value["spec"]["priorityLevelConfiguration"]["name"].as_str() {
        let found = super::dangling::condition(level, true, &objects::json::time(Instant::START));
        value["status"] = json!({"conditions": [found]});
    }
    match kind {
        Kind::Role => typed::<rbac::Role>(value),
        Kind::RoleBinding => typed::<rbac::RoleBinding>(value),
        Kind::ClusterRole => typed::<rbac::ClusterRole>(value),
        Kind::ClusterRoleBinding => typed::<rbac::ClusterRoleBinding>(value),
        Kind::PriorityClass => typed::<PriorityClass>(value),
        _ => {
            let meta = serde_json::from_value(value["metadata"].clone()).ok()?;
            let Value::Object(content) = value else { return None };
            let own = ["apiVersion", "kind", "metadata"];
            let content: Map<String, Value> =
                content.into_iter().filter(|(field, _)| !own.contains(&field.as_str())).collect();
            let meta = ObjectMeta { generation: kind.has_generation_as_json().into(), ..compact::metadata(&meta) };
            Some(Object::Custom(Custom::new(kind, meta, content)))
        }
    }
}

/// Adds what all roles and bindings have in common.
fn complete(value: &mut Value) {
    const GROUP: &str = "rbac.authorization.k8s.io";
    value["metadata"]["annotations"]["rbac.authorization.kubernetes.io/autoupdate"] = "true".into();
    value["metadata"]["labels"][DEFAULTS] = "rbac-defaults".into();
    if value["roleRef"].is_object() {
        value["roleRef"]["apiGroup"] = GROUP.into();
    }
    for subject in value.get_mut("subjects").and_then(Value::as_array_mut).into_iter().flatten() {
        if subject["kind"] != "ServiceAccount" {
            subject["apiGroup"] = GROUP.into();
        }
    }
}

fn typed<T: Cast>(mut value: Value) -> Option<Object> {
    if let Some(fields) = value.as_object_mut() {
        // The deserializer compares them if they are present.
        ["apiVersion", "kind"].into_iter().for_each(|field| drop(fields.remove(field)));
    }
    let mut resource = Resource::new(serde_json::from_value::<T>(value).ok()?, &|_| {});
    resource.meta.generation = i64::from(T::GENERATION);
    Some(T::wrap(resource))
}

impl ApiServer {
    /// Whether an object without a namespace exists, or is one that upstream creates again.
    pub(super) fn has_object(&self, kind: Kind, name: &str) -> bool {
        self.cache.get(kind, &Key::new("", name)).is_some()
            || recorded(kind).any(|object| object["metadata"]["name"] == name)
    }

    /// The uid of a FlowSchema or a priority level. A default one may not be stored yet: then the uid that it will get.
    pub(super) fn uid_of(&self, kind: Kind, name: &str, setup: &Setup) -> Option<Uid> {
        static DEFAULT: LazyLock<Vec<Object>> = LazyLock::new(|| {
            let kinds = [Kind::FLOW_SCHEMA, Kind::PRIORITY_LEVEL].into_iter();
            kinds.flat_map(|kind| recorded(kind).filter_map(move |value| object(kind, value))).collect()
        });
        if let Some(stored) = self.cache.get(kind, &Key::new("", name)) {
            return Some(stored.meta().uid);
        }

        let mut missing = DEFAULT.iter().filter(|it| it.kind() == kind && self.cache.get(kind, &it.key()).is_none());
        let place = missing.position(|object| *object.meta().name == *name)?;
        let mut rng = uid_stream(kind, setup);
        std::iter::repeat_with(|| next_uid(&mut rng)).nth(place)
    }

    /// Writes the server's own objects of a kind before a user's first request for it is handled; true if the request
    /// waits for that.
    pub(super) fn creates_initial(&mut self, id: u64, setup: &Setup, out: &mut Effects) -> bool {
        let is_deleted = self.lacks_metrics_api();
        let Some(flight) = self.in_flight.get_mut(&id) else { return false };
        let kind = flight.request.kind;
        let agent = flight.request.agent;
        let is_real = matches!((agent, flight.request.from), (Agent::Custom(_), kernel::Endpoint::Outside));
        let user = is_real || matches!(agent, Agent::Script | Agent::Load(_) | Agent::Kubectl(_));
        if !user || flight.asked > 0 || !KINDS.contains(&kind) || self.initial.contains(&kind) {
            return false;
        }
        // Who installs an APIService by its name must not find one there.
        if kind == Kind::API_SERVICE && flight.request.verb != Verb::List {
            return false;
        }
        // New nodes may come, and a metrics server.
        if !matches!(kind, Kind::CSI_NODE | Kind::API_SERVICE) {
            self.initial.push(kind);
        }
        let mut objects = missing(&self.cache, kind, setup.services, &mut uid_stream(kind, setup));
        if is_deleted {
            objects.retain(|object| &*object.meta().name != METRICS);
        }
        if kind == Kind::CSI_NODE {
            // The kubelet of a node with limits creates its own, and must not find an empty one.
            let limited: Vec<_> = setup.nodes.iter().filter(|node| !node.volume_limits.is_empty()).collect();
            objects.retain(|object| limited.iter().all(|node| node.name != object.meta().name));
        }
        if objects.is_empty() {
            return false;
        }
        let created = Instant::START.moved(setup.calendar).whole_second();
        objects.iter_mut().for_each(|object| object.meta_mut().created = created);
        flight.pending = Some(Pending::Initial);
        self.storage.create_all(flight.ask(id), kind, objects.into_iter().map(Arc::new).collect(), out);
        true
    }

    /// etcd has the objects, or another server has written them; the request that waited for them goes on.
    pub(super) fn created_initial(&mut self, id: u64, _: storage::Found, setup: &Setup, out: &mut Effects) {
        self.checked(id, setup, out);
    }
}

#[cfg(test)]
mod tests {
    use kernel::Seed;

    use super::*;

    #[test]
    fn each_line_is_an_object_and_those_that_exist_are_left_out() {
        let cache = WatchCache::default();
        let mut rng = Seed(1).rng(0, 0, 0, 0);
        let mut count = |kind| missing(&cache, kind, ServiceNetwork::USUAL, &mut rng).len();
        let all: usize = KINDS.into_iter().map(&mut count).sum();
        assert_eq!(
            (all, count(Kind::ClusterRole), count(Kind::SERVICE_CIDR)),
            (OBJECTS.lines().count() + 1 + LOCAL.len(), 69, 1)
        );
        let roles = missing(&cache, Kind::ClusterRole, ServiceNetwork::USUAL, &mut rng);
        let view = roles.iter().find(|role| &*role.meta().name == "view").expect("a role view");
        assert!(view.meta().labels.contains_key("kubernetes.io/bootstrapping"));
    }
}

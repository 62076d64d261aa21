//! The workloads and Services among the manifests.

use std::collections::BTreeMap;

use api::json::{integer, list, name, pairs, scalar_at, text};
use serde_json::Value;
use wavetank_engine::objects::labels::subdomain_errors;
use wavetank_engine::objects::quantity::Quantity;

use crate::error::Error;
use crate::sources::Sources;

/// Workloads and Services are sorted, so the tests do not depend on the order of the manifests.
pub(crate) struct Application<'a> {
    pub objects: &'a [Value],
    pub workloads: Vec<Workload<'a>>,
    pub services: Vec<&'a Value>,
}

/// An object that brings pods.
pub(crate) struct Workload<'a> {
    pub object: &'a Value,
    /// The pod, or its template.
    pub pod: &'a Value,
    /// Also the minimum of its autoscaler.
    pub replicas: i64,
}

impl<'a> Application<'a> {
    pub fn of(sources: &'a Sources) -> Result<Self, Error> {
        let objects = &sources.objects;
        let with_origins = objects.iter().zip(&sources.origins);
        let mut sorted = BTreeMap::new();
        for (object, origin) in with_origins.filter(|(it, _)| pod_of(it).is_some() || is_kind(it, "Service")) {
            // After this check, names are safe as words of a command.
            if let Some(name) = [name(object), namespace(object)].iter().find(|it| !subdomain_errors(it).is_empty()) {
                return Err(Error::InvalidName { kind: text(object, "/kind").to_owned(), name: name.to_string() });
            }
            if let Some((earlier, first)) = sorted.insert(target(object), (object, origin))
                && earlier != object
            {
                return Err(Error::Duplicate { object: target(object), first: first.clone(), second: origin.clone() });
            }
        }

        let sorted: Vec<&Value> = sorted.into_values().map(|(object, _)| object).collect();
        let workload =
            |object: &'a Value| Some(Workload { object, pod: pod_of(object)?, replicas: replicas(object, objects) });
        let workloads: Vec<Workload<'a>> = sorted.iter().copied().filter_map(workload).collect();
        if workloads.is_empty() {
            return Err(Error::NoWorkloads);
        }

        let services = sorted.into_iter().filter(|object| is_kind(object, "Service")).collect();
        Ok(Application { objects, workloads, services })
    }

    pub fn of_kind(&self, kind: &'static str) -> impl Iterator<Item = &'a Value> {
        self.objects.iter().filter(move |object| is_kind(object, kind))
    }

    /// The workloads that `kubectl rollout` takes.
    pub fn rolling(&self) -> impl Iterator<Item = &Workload<'a>> {
        let kinds = ["Deployment", "StatefulSet", "DaemonSet"];
        self.workloads.iter().filter(move |workload| kinds.contains(&text(workload.object, "/kind")))
    }

    /// The ports to which `traffic` can be sent, each with its Service.
    pub fn service_ports(&self) -> Vec<(&'a Value, &'a Value)> {
        let mut ports = Vec::new();
        for &service in &self.services {
            let has_address =
                text(service, "/spec/clusterIP") != "None" && text(service, "/spec/type") != "ExternalName";
            let is_off = |workload: &Workload<'_>| workload.is_behind(service) && workload.replicas == 0;
            let is_on = |workload: &Workload<'_>| workload.is_behind(service) && workload.replicas > 0;
            let is_unused = self.workloads.iter().any(is_off) && !self.workloads.iter().any(is_on);

            if has_address && !is_unused && !pairs(service, "/spec/selector").is_empty() {
                ports.extend(tcp_ports(&service["spec"]).map(|port| (service, port)));
            }
        }
        ports
    }
}

impl<'a> Workload<'a> {
    /// Those that keep running: also sidecars, but no other init containers.
    pub fn containers(&self) -> impl Iterator<Item = &'a Value> + use<'a> {
        import::servers::list_lasting(references::Manifest(self.object)).map(|container| container.0)
    }

    pub fn all_containers(&self) -> impl Iterator<Item = &'a Value> + use<'a> {
        list(self.pod, "/spec/containers").iter().chain(list(self.pod, "/spec/initContainers"))
    }

    pub fn is_behind(&self, service: &Value) -> bool {
        let selector = pairs(service, "/spec/selector");
        let labels = &self.pod["metadata"]["labels"];
        namespace(service) == namespace(self.object)
            && !selector.is_empty()
            && selector.iter().all(|(key, value)| labels[*key] == *value)
    }
}

/// What a template requests of a resource, or else the sum over these containers. It has no defaults yet, so a limit
/// stands for a missing request.
pub(crate) fn requested<'a>(pod: &Value, containers: impl Iterator<Item = &'a Value>, resource: &str) -> Quantity {
    let request = |container: &Value| {
        let amount = |side: &str| Quantity::parse(&scalar_at(&container["resources"][side][resource], "")).ok();
        amount("requests").or_else(|| amount("limits"))
    };
    request(&pod["spec"])
        .or_else(|| containers.filter_map(request).reduce(Quantity::saturating_add))
        .unwrap_or_default()
}

/// Of a container, or of the spec of a Service.
pub(crate) fn tcp_ports(owner: &Value) -> impl Iterator<Item = &Value> {
    list(owner, "/ports").iter().filter(|port| matches!(text(port, "/protocol"), "" | "TCP"))
}

pub(crate) fn namespace(object: &Value) -> &str {
    Some(api::json::namespace(object)).filter(|name| !name.is_empty()).unwrap_or("default")
}

/// `deployment/web`
pub(crate) fn kind_and_name(object: &Value) -> String {
    format!("{}/{}", text(object, "/kind").to_lowercase(), name(object))
}

/// `deployment/web -n shop`
pub(crate) fn target(object: &Value) -> String {
    match namespace(object) {
        "default" => kind_and_name(object),
        namespace => format!("{} -n {namespace}", kind_and_name(object)),
    }
}

/// Group and version of a custom resource.
pub(crate) fn custom_version(object: &Value) -> Option<(&str, &str)> {
    text(object, "/apiVersion").split_once('/').filter(|(group, _)| import::is_custom_group(group))
}

/// Custom resources may have the same kind, as Knative's Service has.
pub(crate) fn is_kind(object: &Value, kind: &str) -> bool {
    object["kind"] == kind && custom_version(object).is_none()
}

fn pod_of(object: &Value) -> Option<&Value> {
    references::Manifest(object).pod_template().map(|template| template.0)
}

fn replicas(workload: &Value, objects: &[Value]) -> i64 {
    let autoscalers = objects.iter().filter(|object| {
        is_kind(object, "HorizontalPodAutoscaler")
            && namespace(object) == namespace(workload)
            && text(object, "/spec/scaleTargetRef/name") == name(workload)
    });
    let own = integer(workload, "/spec/replicas").unwrap_or(1);
    autoscalers.filter_map(|it| integer(it, "/spec/minReplicas")).fold(own, i64::max).clamp(0, i32::MAX.into())
}

//! The entrances of a Service's ports: kube-proxy, and whatever serves its routes, bindings and external address.

use std::sync::Arc;

use addons::entrances::{Entrance, EntranceKind, EntrancePort, Streams};
use import::derive::HAD_READINESS_GATES;
use k8s_openapi::api::core::v1::{ServicePort, ServiceSpec};
use request_paths::{is_binding, is_headless, is_served};
use wavetank_engine::kernel::Duration;
use wavetank_engine::objects::{Key, Kind, Object};
use wavetank_reports::account::Subject;

use super::Planner;
use super::classes::{find_endpoint_group_class, list_route_classes, read_binding_class, read_service_class};
use super::selection::read_spec;
use crate::policy::balancer_controllers::find_load_balancer;
use crate::policy::load_balancer::{Class, LoadBalancer, Serves, Signs};

/// A busy kube-proxy waits out its `minSyncPeriod` of one second, and then writes its rules. In recordings of a real
/// cluster, no request reached a pod later than this after the pod's deletion.
pub(super) const KUBE_PROXY_LAG: Duration = Duration::from_millis(1_100);

/// An entrance, with the numbers of the streams that come through it.
struct Used {
    entrance: Entrance,
    streams: Vec<u32>,
}

impl Planner<'_> {
    pub(super) fn plan_entrances(&mut self, key: &Key) {
        let service = self.inputs.selection.find_service(key);
        let ports = service.map_or_else(Vec::new, |service| self.list_entrance_ports(service));
        self.world.set_entrances(key, ports);
    }

    /// The ports of a Service at which a lost request matters.
    pub(super) fn list_served_ports<'a>(&self, service: &'a Object) -> Vec<&'a ServicePort> {
        let Some(spec) = read_spec(service) else { return Vec::new() };
        let key = service.key();
        let is_routed = |port| {
            !self.inputs.routes.list_routes_to(&key, port).is_empty()
                || find_endpoint_group_class(service, port).is_some()
        };
        spec.ports.iter().flatten().filter(|port| is_served(&key.name, spec, port, is_routed(port))).collect()
    }

    fn list_entrance_ports(&self, service: &Object) -> Vec<EntrancePort> {
        let spec = read_spec(service).expect("a Service with a selector has a spec");
        let workloads =
            if self.policy.has_timings() { self.inputs.selection.list_pods(&service.key()) } else { vec![] };
        let stated_lag = workloads.iter().filter_map(|pod| self.find_stated(pod).routing_lag).max();

        let mut ports = Vec::new();
        for port in self.list_served_ports(service) {
            for Used { mut entrance, streams } in self.list_entrances(service, spec, port) {
                let mut streams = Streams::Only(streams);
                if let Some(lag) = stated_lag {
                    entrance.routing_lag = Duration::from_nanos(lag);
                    entrance.is_lag_stated = true;
                    if entrance.kind == EntranceKind::KubeProxy {
                        streams = Streams::All;
                    }
                }
                if self.inputs.is_for_verdict || streams != Streams::Only(Vec::new()) {
                    let name = port.name.as_deref().unwrap_or("").into();
                    ports.push(EntrancePort { number: port.port, name, entrance: Arc::new(entrance), streams });
                }
            }
        }
        ports
    }

    /// The entrance of the clients inside the cluster comes last, so that it gets only the remaining streams.
    fn list_entrances(&self, service: &Object, spec: &ServiceSpec, port: &ServicePort) -> Vec<Used> {
        let mut balancers = Vec::new();
        let mut bindings = Vec::from_iter(find_endpoint_group_class(service, port));
        for sender in self.inputs.routes.list_routes_to(&service.key(), port) {
            if is_binding(sender.kind()) {
                bindings.extend(read_binding_class(sender));
            } else {
                balancers.push(self.find_entrance_of_route(sender, service, port));
            }
        }
        balancers.extend(bindings.into_iter().filter_map(|class| self.find_entrance_of_binding(class, service, port)));
        if has_own_balancer(service, spec) {
            balancers.extend(self.find_entrance_of_address(service, spec, port));
        }

        let mut all = Vec::<Used>::new();
        for used in balancers {
            match all.iter_mut().find(|known| known.entrance == used.entrance) {
                Some(known) => known.streams.extend(used.streams),
                None => all.push(used),
            }
        }

        let entrance = if is_headless(spec) {
            Entrance::new("DNS", EntranceKind::Dns, Duration::ZERO)
        } else {
            Entrance {
                uses_terminating_pods: true,
                ..Entrance::new("kube-proxy", EntranceKind::KubeProxy, KUBE_PROXY_LAG)
            }
        };
        all.push(Used { entrance, streams: Vec::new() });
        all
    }

    fn find_entrance_of_route(&self, route: &Object, service: &Object, port: &ServicePort) -> Used {
        let mut signs = read_signs(Serves::Route, list_route_classes(route, self.world), service, port);
        signs.annotations.push(&route.meta().annotations);
        let Some(row) = find_load_balancer(&self.policy.load_balancers, &signs) else {
            let name = match signs.classes.first().map(|class| class.name.as_str()) {
                None | Some("") => "an unknown ingress controller".to_owned(),
                Some(class) => format!("the unknown controller of the class {class:?}"),
            };
            // Only kube-proxy is known to use terminating pods.
            let entrance = Entrance::new(&name, EntranceKind::Balancer, KUBE_PROXY_LAG);
            return Used { entrance, streams: Vec::new() };
        };
        let route = Subject::new(route.kind().name(), &route.key());
        Used { entrance: self.describe_entrance(row, service), streams: self.list_streams(service, Some(&route)) }
    }

    /// `None` for a load balancer that sends to any node, where kube-proxy chooses the pod.
    fn find_entrance_of_binding(&self, class: Class, service: &Object, port: &ServicePort) -> Option<Used> {
        let signs = read_signs(Serves::Binding, vec![class], service, port);
        let row = find_load_balancer(&self.policy.load_balancers, &signs)?;
        Some(Used { entrance: self.describe_entrance(row, service), streams: Vec::new() })
    }

    /// `None` for a load balancer that sends to any node, where kube-proxy chooses the pod.
    fn find_entrance_of_address(&self, service: &Object, spec: &ServiceSpec, port: &ServicePort) -> Option<Used> {
        let signs = read_signs(Serves::Service, vec![read_service_class(spec)], service, port);
        let row = find_load_balancer(&self.policy.load_balancers, &signs)?;
        // For `traffic`, the packet path simulates the health check of each node.
        let checks_nodes = row.external_traffic_policy == Some("Local");
        let streams = if checks_nodes { Vec::new() } else { self.list_streams(service, None) };
        Some(Used { entrance: self.describe_entrance(row, service), streams })
    }

    fn describe_entrance(&self, row: &LoadBalancer, service: &Object) -> Entrance {
        let namespace = self.world.object(Kind::Namespace, &Key::new("", &service.meta().namespace));
        let has_gates = namespace.is_some_and(|namespace| row.adds_readiness_gates(&namespace.meta().labels))
            || self.has_written_gates(service);
        Entrance {
            adds_after: if has_gates { Duration::ZERO } else { Duration::from_nanos(row.adds_after) },
            uses_terminating_pods: row.uses_terminating_pods,
            ..Entrance::new(&row.name, EntranceKind::Balancer, Duration::from_nanos(row.routing_lag))
        }
    }

    /// A derived cluster has no controller for readiness gates, so its workloads only say that they had some.
    fn has_written_gates(&self, service: &Object) -> bool {
        let pods = self.inputs.selection.list_pods(&service.key());
        let mut owners =
            pods.iter().filter_map(|pod| self.observer.owners.get(self.inputs.selection.find_workload(pod)));
        owners.any(|owner| owner.object.as_ref().is_some_and(|it| it.meta().annotation(HAD_READINESS_GATES).is_some()))
    }

    fn list_streams(&self, service: &Object, route: Option<&Subject>) -> Vec<u32> {
        let own = self.inputs.streams.iter().filter(|it| it.service == service.key() && it.route.as_ref() == route);
        own.map(|stream| stream.number).collect()
    }
}

fn read_signs<'a>(serves: Serves, classes: Vec<Class>, service: &'a Object, port: &ServicePort) -> Signs<'a> {
    let spec = read_spec(service).expect("a Service with ports has a spec");
    Signs {
        serves,
        classes,
        annotations: vec![&service.meta().annotations],
        external_traffic_policy: spec.external_traffic_policy.as_deref(),
        has_node_port: port.node_port.is_some_and(|number| number > 0),
    }
}

/// AWS's controller serves a Service of any type that asks for pod targets (pkg/service/service_utils.go).
fn has_own_balancer(service: &Object, spec: &ServiceSpec) -> bool {
    let balancer_type = service.meta().annotation("service.beta.kubernetes.io/aws-load-balancer-type");
    let target_type = service.meta().annotation("service.beta.kubernetes.io/aws-load-balancer-nlb-target-type");
    spec.type_.as_deref() == Some("LoadBalancer")
        || matches!((balancer_type, target_type), (Some("nlb-ip"), _) | (Some("external"), Some("ip")))
}

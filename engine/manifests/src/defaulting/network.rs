//! Defaults of Services, Endpoints, EndpointSlices, NetworkPolicies, Ingresses.
//!
//! Models: kubernetes v1.36.2 pkg/apis/core/v1/defaults.go, pkg/apis/discovery/v1/defaults.go,
//! pkg/apis/networking/v1/defaults.go.

use k8s_openapi::api::core::v1::{ClientIPConfig, Endpoints, Service, ServiceSpec, SessionAffinityConfig};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::api::networking::v1::{Ingress, IngressClass, NetworkPolicy};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::pod_spec::text;

/// Default timeout of session affinity. [s]
const AFFINITY_SECONDS: i32 = 10_800;

pub(super) fn service(service: &mut Service) {
    let spec = service.spec.get_or_insert_default();
    text(&mut spec.session_affinity, "None");
    match spec.session_affinity.as_deref() {
        Some("None") => spec.session_affinity_config = None,
        Some("ClientIP") => {
            let config: &mut SessionAffinityConfig = spec.session_affinity_config.get_or_insert_default();
            let client: &mut ClientIPConfig = config.client_ip.get_or_insert_default();
            client.timeout_seconds.get_or_insert(AFFINITY_SECONDS);
        }
        _ => {}
    }
    text(&mut spec.type_, "ClusterIP");
    for port in spec.ports.iter_mut().flatten() {
        text(&mut port.protocol, "TCP");
        let unset = match &port.target_port {
            None | Some(IntOrString::Int(0)) => true,
            Some(IntOrString::String(name)) => name.is_empty(),
            Some(IntOrString::Int(_)) => false,
        };
        if unset {
            port.target_port = Some(IntOrString::Int(port.port));
        }
    }
    let type_ = spec.type_.as_deref().unwrap_or_default();
    let external = type_ == "ClusterIP" && spec.external_ips.as_ref().is_some_and(|all| !all.is_empty());
    if matches!(type_, "NodePort" | "LoadBalancer") || external {
        text(&mut spec.external_traffic_policy, "Cluster");
    }
    if matches!(type_, "NodePort" | "LoadBalancer" | "ClusterIP") {
        spec.internal_traffic_policy.get_or_insert_with(|| "Cluster".to_owned());
    }
    if type_ == "LoadBalancer" {
        spec.allocate_load_balancer_node_ports.get_or_insert(true);
    }
    let balancer = service.status.get_or_insert_default().load_balancer.get_or_insert_default();
    for ingress in balancer.ingress.iter_mut().flatten().filter(|_| type_ == "LoadBalancer") {
        if ingress.ip.as_ref().is_some_and(|ip| !ip.is_empty()) {
            ingress.ip_mode.get_or_insert_with(|| "VIP".to_owned());
        }
    }
}

/// Copies `clusterIP` to an empty `clusterIPs`. Upstream: normalizeClusterIPs.
pub fn cluster_ips(service: &mut Service) {
    if let Some(spec) = service.spec.as_mut().filter(|spec| spec.cluster_ips.as_ref().is_none_or(Vec::is_empty)) {
        spec.cluster_ips = spec.cluster_ip.clone().filter(|address| !address.is_empty()).map(|address| vec![address]);
    }
}

/// If a client changes only `clusterIP`, the first item of `clusterIPs` changes with it.
pub(super) fn synchronised(new: &mut Service, old: &Service) {
    let (Some(spec), Some(old)) = (&mut new.spec, &old.spec) else { return };
    let given = spec.cluster_ip.as_ref().is_some_and(|address| !address.is_empty());
    if given && spec.cluster_ip != old.cluster_ip && spec.cluster_ips == old.cluster_ips {
        spec.cluster_ips = spec.cluster_ip.clone().map(|address| vec![address]);
    }
}

/// Clears what does not apply to the new type of a Service, unless the request changes it. Upstream:
/// pkg/registry/core/service/strategy.go (dropTypeDependentFields).
pub(super) fn drop_dependent(new: &mut Service, old: &Service) {
    let (Some(spec), Some(old)) = (&mut new.spec, &old.spec) else { return };
    let is = |spec: &ServiceSpec, types: &[&str]| types.contains(&spec.type_.as_deref().unwrap_or_default());
    let lost = |needs: &dyn Fn(&ServiceSpec) -> bool, spec: &ServiceSpec| needs(old) && !needs(spec);
    if lost(&|spec| !is(spec, &["ExternalName"]), spec) {
        if (&spec.cluster_ip, &spec.cluster_ips) == (&old.cluster_ip, &old.cluster_ips) {
            (spec.cluster_ip, spec.cluster_ips) = (None, None);
        }
        if spec.ip_families == old.ip_families {
            spec.ip_families = None;
        }
        if spec.ip_family_policy == old.ip_family_policy {
            spec.ip_family_policy = None;
        }
        if spec.internal_traffic_policy == old.internal_traffic_policy {
            spec.internal_traffic_policy = None;
        }
    }
    if lost(&|spec| is(spec, &["NodePort", "LoadBalancer"]), spec) {
        let ports = |spec: &ServiceSpec| -> Vec<i32> {
            spec.ports.iter().flatten().filter_map(|port| port.node_port).filter(|port| *port != 0).collect()
        };
        let before = ports(old);
        if ports(spec).iter().all(|port| before.contains(port)) {
            spec.ports.iter_mut().flatten().for_each(|port| port.node_port = None);
        }
    }
    let local = |spec: &ServiceSpec| spec.external_traffic_policy.as_deref() == Some("Local");
    if lost(&|spec| is(spec, &["LoadBalancer"]) && local(spec), spec)
        && spec.health_check_node_port == old.health_check_node_port
    {
        spec.health_check_node_port = None;
    }
    if lost(&|spec| is(spec, &["LoadBalancer"]), spec) {
        if spec.allocate_load_balancer_node_ports == old.allocate_load_balancer_node_ports {
            spec.allocate_load_balancer_node_ports = None;
        }
        if spec.load_balancer_class == old.load_balancer_class {
            spec.load_balancer_class = None;
        }
    }
    let external = |spec: &ServiceSpec| {
        let addresses = spec.external_ips.as_ref().is_some_and(|addresses| !addresses.is_empty());
        is(spec, &["NodePort", "LoadBalancer"]) || is(spec, &["ClusterIP"]) && addresses
    };
    if lost(&external, spec) && spec.external_traffic_policy == old.external_traffic_policy {
        spec.external_traffic_policy = None;
    }
}

pub(super) fn endpoints(endpoints: &mut Endpoints) {
    for port in endpoints.subsets.iter_mut().flatten().flat_map(|subset| subset.ports.iter_mut().flatten()) {
        text(&mut port.protocol, "TCP");
    }
}

pub(super) fn endpoint_slice(slice: &mut EndpointSlice) {
    // Storage does not tell an empty list from a missing one.
    slice.endpoints.take_if(|endpoints| endpoints.is_empty());
    slice.ports.take_if(|ports| ports.is_empty());
    for port in slice.ports.iter_mut().flatten() {
        port.name.get_or_insert_default();
        port.protocol.get_or_insert_with(|| "TCP".to_owned());
    }
}

pub(super) fn network_policy(policy: &mut NetworkPolicy) {
    let spec = policy.spec.get_or_insert_default();
    spec.pod_selector.get_or_insert_default();
    let incoming = spec.ingress.iter_mut().flatten().flat_map(|rule| rule.ports.iter_mut().flatten());
    let outgoing = spec.egress.iter_mut().flatten().flat_map(|rule| rule.ports.iter_mut().flatten());
    for port in incoming.chain(outgoing) {
        port.protocol.get_or_insert_with(|| "TCP".to_owned());
    }
    if spec.policy_types.as_ref().is_none_or(Vec::is_empty) {
        let both = spec.egress.as_ref().is_some_and(|rules| !rules.is_empty());
        let types = if both { &["Ingress", "Egress"][..] } else { &["Ingress"] };
        spec.policy_types = Some(types.iter().map(|&name| name.to_owned()).collect());
    }
}

pub(super) fn ingress(ingress: &mut Ingress) {
    ingress.spec.get_or_insert_default();
    ingress.status.get_or_insert_default().load_balancer.get_or_insert_default();
}

pub(super) fn ingress_class(class: &mut IngressClass) {
    let parameters = class.spec.get_or_insert_default().parameters.as_mut();
    if let Some(parameters) = parameters {
        parameters.scope.get_or_insert_with(|| "Cluster".to_owned());
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn ports_without_a_target_go_to_the_same_port() {
        let value = serde_json::json!({"spec": {"ports": [{"port": 80}, {"port": 443, "targetPort": "https"}]}});
        let mut one: Service = serde_json::from_value(value).expect("a service");
        service(&mut one);
        let spec = one.spec.expect("a spec");
        let targets: Vec<_> = spec.ports.into_iter().flatten().filter_map(|port| port.target_port).collect();
        assert_eq!(targets, [IntOrString::Int(80), IntOrString::String("https".to_owned())]);
        assert_eq!(spec.external_traffic_policy, None);
    }

    #[test]
    fn a_policy_about_what_goes_out_is_about_what_comes_in_too() {
        let value = serde_json::json!({"spec": {"podSelector": {}, "egress": [{"ports": [{"port": 53}]}]}});
        let mut policy: NetworkPolicy = serde_json::from_value(value).expect("a policy");
        network_policy(&mut policy);
        assert_eq!(policy.spec.and_then(|spec| spec.policy_types).map(|types| types.len()), Some(2));
    }

    fn changed(before: Value, type_: &str) -> Value {
        let old: Service = serde_json::from_value(json!({ "spec": before })).expect("a Service");
        let mut new = old.clone();
        new.spec.get_or_insert_default().type_ = Some(type_.to_owned());
        drop_dependent(&mut new, &old);
        serde_json::to_value(new.spec).expect("JSON")
    }

    #[test]
    fn a_new_type_clears_the_fields_of_the_old_one() {
        let balancer = json!({
            "type": "LoadBalancer", "allocateLoadBalancerNodePorts": true, "externalTrafficPolicy": "Cluster",
            "clusterIP": "10.96.0.9", "clusterIPs": ["10.96.0.9"], "ports": [{"port": 80, "nodePort": 30080}]});
        let node_port = changed(balancer.clone(), "NodePort");
        assert_eq!(
            (node_port.get("allocateLoadBalancerNodePorts"), &node_port["ports"][0]["nodePort"]),
            (None, &json!(30080))
        );
        let inner = changed(balancer.clone(), "ClusterIP");
        assert_eq!((inner.get("externalTrafficPolicy"), inner["ports"][0].get("nodePort")), (None, None));
        assert_eq!(changed(balancer, "ExternalName").get("clusterIP"), None);
    }
}

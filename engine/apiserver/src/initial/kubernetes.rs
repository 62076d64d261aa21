//! The system namespaces and the Service `kubernetes`.
//!
//! Models: kubernetes v1.36.2 pkg/controlplane/controller/systemnamespaces/system_namespaces_controller.go,
//! controller/kubernetesservice/controller.go.

use std::collections::BTreeSet;
use std::sync::Arc;

use k8s_openapi::api::core::v1 as core;
use k8s_openapi::api::discovery::v1 as discovery;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use objects::{Labels, Namespace, Object, ObjectMeta, Resource};
use protocol::setup::Setup;

/// The system namespaces.
pub const SYSTEM_NAMESPACES: [&str; 4] = ["default", "kube-node-lease", "kube-public", "kube-system"];

/// Name of the API server's own Service.
pub(super) const API_SERVICE: &str = "kubernetes";
const PORT_NAME: &str = "https";

/// A system namespace.
pub fn own_namespace(name: &str) -> Object {
    let mut meta = ObjectMeta::named("", name);
    meta.labels = Arc::new(Labels::from([("kubernetes.io/metadata.name".into(), name.into())]));
    Object::Namespace(Namespace::new(meta))
}

/// The Service `kubernetes`, and its endpoints and their slice with the addresses of all servers.
pub fn own_service(setup: &Setup) -> [Object; 3] {
    let service = core::Service {
        spec: Some(core::ServiceSpec {
            cluster_ip: Some(setup.services.api_server().to_string()),
            internal_traffic_policy: Some("Cluster".to_owned()),
            ports: Some(vec![core::ServicePort {
                name: Some(PORT_NAME.to_owned()),
                port: 443,
                protocol: Some("TCP".to_owned()),
                target_port: Some(IntOrString::Int(setup.api_server_address().1.into())),
                ..Default::default()
            }]),
            session_affinity: Some("None".to_owned()),
            type_: Some("ClusterIP".to_owned()),
            ..Default::default()
        }),
        status: Some(core::ServiceStatus { load_balancer: Some(Default::default()), conditions: None }),
        ..Default::default()
    };
    let service = Object::Service(Resource::new(service, &|_| {}));
    let [endpoints, slice] = own_endpoints(setup, &list_all_addresses(setup));
    [with_labels(&[("component", "apiserver"), ("provider", "kubernetes")], service), endpoints, slice]
}

/// Servers that have no node share one address.
pub(crate) fn list_all_addresses(setup: &Setup) -> BTreeSet<String> {
    (0..setup.api_servers).map(|server| setup.address_of_server(server).to_string()).collect()
}

/// The endpoints of the Service `kubernetes` and their slice.
pub(crate) fn own_endpoints(setup: &Setup, addresses: &BTreeSet<String>) -> [Object; 2] {
    let mut endpoints = core::Endpoints::default();
    let mut slice = discovery::EndpointSlice { address_type: "IPv4".to_owned(), ..Default::default() };
    if !addresses.is_empty() {
        let port = i32::from(setup.api_server_address().1);
        let name = Some(PORT_NAME.to_owned());
        let protocol = Some("TCP".to_owned());

        let to_address = |ip: &String| core::EndpointAddress { ip: ip.clone(), ..Default::default() };
        let ports =
            vec![core::EndpointPort { name: name.clone(), port, protocol: protocol.clone(), ..Default::default() }];
        endpoints.subsets = Some(vec![core::EndpointSubset {
            addresses: Some(addresses.iter().map(to_address).collect()),
            ports: Some(ports),
            ..Default::default()
        }]);

        let to_endpoint = |ip: &String| discovery::Endpoint {
            addresses: vec![ip.clone()],
            conditions: Some(discovery::EndpointConditions { ready: Some(true), ..Default::default() }),
            ..Default::default()
        };
        slice.endpoints = Some(addresses.iter().map(to_endpoint).collect());
        slice.ports = Some(vec![discovery::EndpointPort { name, port: Some(port), protocol, ..Default::default() }]);
    }

    let endpoints = Object::Endpoints(Resource::new(endpoints, &|_| {}));
    let slice = Object::EndpointSlice(Resource::new(slice, &|_| {}));
    [
        with_labels(&[("endpointslice.kubernetes.io/skip-mirror", "true")], endpoints),
        with_labels(&[("kubernetes.io/service-name", API_SERVICE)], slice),
    ]
}

/// Gives an object the name of the Service, and labels.
fn with_labels(labels: &[(&str, &str)], mut object: Object) -> Object {
    *object.meta_mut() = ObjectMeta {
        labels: Arc::new(labels.iter().map(|(key, value)| ((*key).into(), (*value).into())).collect()),
        ..ObjectMeta::named("default", API_SERVICE)
    };
    object
}

//! Tests of Services and their endpoints in a small cluster.

use std::sync::Arc;

use serde_json::{Value, json};

use crate::tests::cluster::Cluster;
use objects::patch::PatchType;
use objects::{Key, Kind, json as api_json};
use protocol::client::Agent;
use protocol::request::{Body, Patch, Propagation, Verb};

fn service(cluster: &mut Cluster, spec: Value) {
    let manifest = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": spec});
    cluster.create(Kind::Service, "default", manifest);
    cluster.run(300);
}

fn only(cluster: &Cluster, kind: Kind) -> Value {
    let all = cluster.world.objects(kind);
    let mine: Vec<Value> = all
        .iter()
        .map(|object| api_json::to_json(object))
        .filter(|it| it["metadata"]["name"] != "kubernetes")
        .collect();
    assert_eq!(mine.len(), 1, "{mine:?}");
    mine.into_iter().next().unwrap_or_default()
}

#[test]
fn endpoints_follow_the_pods() {
    let mut cluster = Cluster::new();
    service(&mut cluster, json!({"selector": {"app": "web"}, "ports": [{"port": 80}]}));
    let slice = only(&cluster, Kind::EndpointSlice);
    assert_eq!([slice.get("endpoints"), slice.get("ports")], [Some(&Value::Null); 2]);
    assert_eq!(slice["addressType"], "IPv4");
    assert_eq!(slice["metadata"]["labels"]["kubernetes.io/service-name"], "web");
    cluster.deploy("default", 2);
    cluster.run(2_000);
    let slice = only(&cluster, Kind::EndpointSlice);
    let ready: Vec<&Value> =
        slice["endpoints"].as_array().into_iter().flatten().map(|it| &it["conditions"]["ready"]).collect();
    assert_eq!(ready, [&json!(true), &json!(true)]);
    assert_eq!(slice["ports"], json!([{"name": "", "port": 80, "protocol": "TCP"}]));
    let endpoints = only(&cluster, Kind::Endpoints);
    assert_eq!(endpoints["subsets"][0]["addresses"].as_array().map(Vec::len), Some(2));
    assert_eq!(endpoints["metadata"]["labels"]["endpoints.kubernetes.io/managed-by"], "endpoint-controller");
    let before = cluster.asked(Agent::EndpointSliceController).len();
    cluster.run(60_000);
    assert_eq!(cluster.asked(Agent::EndpointSliceController).len(), before, "and then it is quiet");
}

#[test]
fn a_pod_that_ends_is_no_longer_ready_and_then_gone() {
    let mut cluster = Cluster::new();
    service(&mut cluster, json!({"selector": {"app": "web"}, "ports": [{"port": 80}]}));
    cluster.deploy("default", 1);
    cluster.patch(Kind::Deployment, Key::new("default", "web"), json!({"spec": {"replicas": 0}}));
    cluster.run(150);
    let slice = only(&cluster, Kind::EndpointSlice);
    let conditions = &slice["endpoints"][0]["conditions"];
    assert_eq!((&conditions["ready"], &conditions["terminating"]), (&json!(false), &json!(true)), "{slice}");
    assert!(only(&cluster, Kind::Endpoints)["subsets"].is_null());
    cluster.run(5_000);
    assert_eq!(only(&cluster, Kind::EndpointSlice)["endpoints"], Value::Null);
}

#[test]
fn slices_go_with_their_service() {
    let mut cluster = Cluster::new();
    service(&mut cluster, json!({"selector": {"app": "web"}, "ports": [{"port": 80}]}));
    cluster.delete(Kind::Service, Key::new("default", "web"), Propagation::Background);
    cluster.run(3_000);
    let left = |kind| cluster.names(kind).into_iter().filter(|name| name != "kubernetes").count();
    assert_eq!((left(Kind::EndpointSlice), left(Kind::Endpoints)), (0, 0));
    let collector = cluster.asked(Agent::GarbageCollector);
    assert_eq!(collector.iter().filter(|line| line.starts_with("delete endpointslices")).count(), 1);
}

#[test]
fn a_service_has_its_address_while_it_lives() {
    let mut cluster = Cluster::new();
    assert_eq!(cluster.names(Kind::IPAddress), ["10.96.0.1"], "the API server's own");
    service(&mut cluster, json!({"type": "NodePort", "selector": {"app": "web"}, "ports": [{"port": 80}]}));
    let spec = only(&cluster, Kind::Service)["spec"].clone();
    let address = spec["clusterIP"].as_str().unwrap_or_default().to_owned();
    assert_eq!((&spec["ipFamilies"], &spec["ipFamilyPolicy"]), (&json!(["IPv4"]), &json!("SingleStack")));
    assert!((30_086..=32_767).contains(&spec["ports"][0]["nodePort"].as_i64().unwrap_or(0)), "{spec}");
    let mut both = ["10.96.0.1", &*address];
    both.sort_unstable();
    assert_eq!(cluster.names(Kind::IPAddress), both);
    // A patch keeps the cluster IP; another Service cannot get it.
    cluster.patch(Kind::Service, Key::new("default", "web"), json!({"spec": {"ports": [{"port": 81}]}}));
    assert_eq!(only(&cluster, Kind::Service)["spec"]["clusterIP"], *address);
    let other =
        |spec: Value| json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "other"}, "spec": spec});
    let mut refused = |spec: Value| {
        let body = protocol::request::Body::Json(std::sync::Arc::new(other(spec)));
        let create = protocol::request::Verb::Create;
        cluster.ask(create, Kind::Service, Key::new("default", "other"), body).expect_err("refused").message.to_string()
    };
    let taken = refused(json!({"clusterIP": address, "ports": [{"port": 80}]}));
    assert!(taken.ends_with(&format!("failed to allocate IP {address}: provided IP is already allocated")), "{taken}");
    let outside = refused(json!({"type": "NodePort", "ports": [{"port": 80, "nodePort": 80}]}));
    assert!(outside.contains("spec.ports[0].nodePort: Invalid value: 80: provided port is not in the valid range"));
    cluster.delete(Kind::Service, Key::new("default", "web"), Propagation::Background);
    cluster.run(1_000);
    assert_eq!(cluster.names(Kind::IPAddress), ["10.96.0.1"]);
}

/// The messages are those of a real API server.
#[test]
fn a_node_port_belongs_to_one_service_whatever_its_protocol() {
    let mut cluster = Cluster::new();
    service(&mut cluster, json!({"type": "NodePort", "ports": [{"port": 53, "protocol": "UDP", "nodePort": 30001}]}));
    let mut create = |spec: Value| {
        let manifest = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "other"}, "spec": spec});
        let body = protocol::request::Body::Json(std::sync::Arc::new(manifest));
        let answer = cluster.ask(protocol::request::Verb::Create, Kind::Service, Key::new("default", "other"), body);
        answer.map_or_else(|status| status.message.to_string(), |_| "created".to_owned())
    };

    let taken = "Service \"other\" is invalid: spec.ports[0].nodePort: Invalid value: 30001: provided port is already \
                 allocated";
    let ports = json!([{"port": 80, "nodePort": 30001}]);
    assert_eq!(create(json!({"type": "NodePort", "ports": ports})), taken);
    assert_eq!(create(json!({"type": "LoadBalancer", "allocateLoadBalancerNodePorts": false, "ports": ports})), taken);

    let mut local = json!({"type": "LoadBalancer", "externalTrafficPolicy": "Local", "ports": [{"port": 80}]});
    local["healthCheckNodePort"] = 30001.into();
    assert_eq!(
        create(local.clone()),
        "Internal error occurred: failed to allocate requested HealthCheck NodePort 30001: provided port is already \
         allocated"
    );
    local["healthCheckNodePort"] = 30002.into();
    assert_eq!(create(local), "created");
}

#[test]
fn endpoints_of_a_service_without_selector_are_mirrored() {
    let mut cluster = Cluster::new();
    service(&mut cluster, json!({"ports": [{"port": 80}]}));
    assert!(cluster.asked(Agent::EndpointSliceMirroringController).is_empty());
    let subsets = |ip: &str| json!([{"addresses": [{"ip": ip}], "ports": [{"port": 8080}]}]);
    let manifest = json!({"metadata": {"name": "web"}, "subsets": subsets("192.0.2.1")});
    cluster.create(Kind::Endpoints, "default", manifest);
    cluster.run(300);
    let first = only(&cluster, Kind::EndpointSlice);
    assert_eq!(first["endpoints"], json!([{"addresses": ["192.0.2.1"], "conditions": {"ready": true}}]));
    assert_eq!(first["ports"], json!([{"name": "", "port": 8080, "protocol": "TCP"}]));
    cluster.patch(Kind::Endpoints, Key::new("default", "web"), json!({"subsets": subsets("192.0.2.2")}));
    cluster.run(3_000);
    let second = only(&cluster, Kind::EndpointSlice);
    assert_eq!(second["metadata"]["name"], first["metadata"]["name"]);
    assert_eq!(second["endpoints"][0]["addresses"][0], "192.0.2.2");
    assert_eq!(cluster.asked(Agent::EndpointSliceMirroringController).len(), 2);
    cluster.patch(Kind::Service, Key::new("default", "web"), json!({"spec": {"selector": {"app": "web"}}}));
    cluster.run(3_000);
    let labels = &only(&cluster, Kind::EndpointSlice)["metadata"]["labels"];
    assert_eq!(labels["endpointslice.kubernetes.io/managed-by"], "endpointslice-controller.k8s.io");
}

#[test]
fn a_headless_service_without_ports_lists_its_pods() {
    let mut cluster = Cluster::new();
    service(&mut cluster, json!({"selector": {"app": "web"}, "clusterIP": "None"}));
    cluster.deploy("default", 2);
    cluster.run(2_000);
    let subset = &only(&cluster, Kind::Endpoints)["subsets"][0];
    assert_eq!((subset["addresses"].as_array().map(Vec::len), subset.get("ports")), (Some(2), None));
}

#[test]
fn a_headless_service_needs_a_single_stack_to_get_a_selector() {
    let mut cluster = Cluster::new();
    service(&mut cluster, json!({"clusterIP": "None"}));
    let key = Key::new("default", "web");
    let patch = Patch::Json(PatchType::Merge, Arc::new(json!({"spec": {"selector": {"app": "web"}}})));
    let refusal = cluster.ask(Verb::Patch, Kind::Service, key.clone(), Body::Patch(patch)).expect_err("refused");
    assert_eq!(
        &*refusal.message,
        "Service \"web\" is invalid: [spec.ipFamilyPolicy: Invalid value: \"RequireDualStack\": this cluster is not \
         configured for dual-stack services, spec.ipFamilies[1]: Invalid value: \"IPv6\": not configured on this \
         cluster]"
    );

    cluster.patch(Kind::Service, key, json!({"spec": {"selector": {"app": "web"}, "ipFamilyPolicy": "SingleStack"}}));
    assert_eq!(only(&cluster, Kind::Service)["spec"]["ipFamilies"], json!(["IPv4"]));
}

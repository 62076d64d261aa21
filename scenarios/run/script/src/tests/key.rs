//! The examples in the tables of keys, which are written in Rhai.

use inputs::files::UserFiles;
use serde_json::{Value, json};
use simulation::session::Overrides;
use simulation::spec::traffic::traffic;
use simulation::spec::{self, keys};
use wavetank_engine::Setup;

fn of(spec: Value) -> Result<Setup, String> {
    spec::setup(&spec, &Overrides::default().context(&UserFiles::real())).map_err(|error| error.to_string())
}

/// The value of an example in the tables.
fn value(example: &str) -> Value {
    let value = rhai::Engine::new().eval::<rhai::Dynamic>(example).unwrap_or_else(|error| panic!("{example}: {error}"));
    crate::convert::to_json(&value).unwrap_or_else(|error| panic!("{example}: {error}"))
}

#[test]
fn every_key_changes_the_setup_and_its_example_is_right() {
    let of = |spec: Value| of(spec.clone()).unwrap_or_else(|error| panic!("{spec}: {error}"));
    let text = |setup: &Setup| format!("{setup:?}");
    let plain = text(&of(json!({})));
    // These need a saved cluster or an installer, or concern kubectl.
    let alone = |key: &&keys::Key| {
        !["control_plane", "eviction_order", "from", "namespace", "operators", "placement", "stand_ins"]
            .contains(&key.name)
    };
    for key in keys::CLUSTER.iter().filter(alone) {
        assert_ne!(text(&of(json!({ key.name: value(key.example) }))), plain, "{}", key.name);
    }
    let named = of(json!({"like": "kind", "control_plane": {"name": "main", "tainted": false}, "nodes": 1}));
    assert_eq!((&*named.nodes[0].name, named.nodes[0].taints.len()), ("main", 0));
    for key in keys::ETCD {
        assert_ne!(text(&of(json!({"etcd": { key.name: value(key.example) }}))), plain, "{}", key.name);
    }
    let autoscaled = text(&of(json!({"autoscaler": true})));
    for key in keys::AUTOSCALER {
        assert_ne!(text(&of(json!({"autoscaler": { key.name: value(key.example) }}))), autoscaled, "{}", key.name);
    }
    let autoscaled = text(&of(json!({"autoscaler": {"groups": [{"node": {}}]}})));
    for key in keys::GROUP {
        let group = json!({ "node": {}, key.name: value(key.example) });
        assert_ne!(text(&of(json!({"autoscaler": {"groups": [group]}}))), autoscaled, "{}", key.name);
    }
    let with_karpenter = text(&of(json!({"karpenter": true})));
    for key in keys::KARPENTER {
        assert_ne!(text(&of(json!({"karpenter": { key.name: value(key.example) }}))), with_karpenter, "{}", key.name);
    }
    let subnet = text(&of(json!({"network": {"subnet_addresses": 100}})));
    for key in simulation::spec::network::NETWORK {
        let mut network = json!({"subnet_addresses": 100});
        network[key.name] = value(key.example);
        assert_ne!(text(&of(json!({"network": network}))), subnet, "{}", key.name);
    }
    for key in keys::STORAGE {
        assert_ne!(text(&of(json!({"storage": { key.name: value(key.example) }}))), plain, "{}", key.name);
    }
    for key in keys::KUBELET {
        assert_ne!(text(&of(json!({"kubelet": { key.name: value(key.example) }}))), plain, "{}", key.name);
    }
    for key in keys::KUBELET_CONFIGURATION {
        assert_ne!(text(&of(json!({"kubelet": { key.name: value(key.example) }}))), plain, "{}", key.name);
    }
    let plain = text(&of(json!({"nodes": [{}]})));
    for key in keys::NODE {
        assert_ne!(text(&of(json!({"nodes": [{ key.name: value(key.example) }]}))), plain, "{}", key.name);
    }
}

#[test]
fn every_key_of_traffic_is_understood() {
    for key in keys::TRAFFIC {
        let mut map = json!({ key.name: value(key.example) });
        if key.name == "via" {
            map["from"] = json!("outside");
        }
        let read = traffic(&map, &inputs::files::UserFiles::real().folder(""));
        assert!(read.is_ok(), "{}: {read:?}", key.name);
    }
}

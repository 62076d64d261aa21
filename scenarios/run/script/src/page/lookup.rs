//! What a reader looks up in the cluster to fill in a blank that no output of the page fits.

use page::Object;
use serde_json::Value;
use simulation::session::Session;
use wavetank_engine::objects::{Kind, json};

/// The value of a blank. Nodes are alike for a reader, and so are the pods of a workload; of other objects there
/// must be only one.
pub(super) fn look_up(session: &Session, object: Object) -> Option<String> {
    let world = session.world();
    let all = |kind: Kind| world.objects(kind).into_iter().map(|object| json::to_json(&object));
    let own = |kind: Kind| {
        let listed = all(kind).filter(|object| !kind.namespaced() || object["metadata"]["namespace"] == "default");
        listed.filter(|object| object["metadata"]["name"] != "kubernetes").collect::<Vec<_>>()
    };
    let text = |value: &Value, pointer: &str| value.pointer(pointer).and_then(Value::as_str).map(str::to_owned);
    let field = |kind: Kind, pointer: &str| alike(&own(kind)).and_then(|object| text(object, pointer));
    let node = || world.setup().node_ip(0).to_string();
    match object {
        Object::Named("namespace") => Some("default".to_owned()),
        Object::Named("node") => {
            let planes = world.setup().control_planes() as usize;
            let nodes = &world.setup().nodes;
            nodes.get(planes).or(nodes.first()).map(|node| node.name.to_string())
        }
        Object::Named(name) => {
            let kind = Kind::ALL.into_iter().find(|kind| kind.name().eq_ignore_ascii_case(name))?;
            field(kind, "/metadata/name")
        }
        Object::AddressOf("node") => Some(node()),
        Object::AddressOf("pod") => field(Kind::Pod, "/status/podIP"),
        Object::AddressOf(_) => field(Kind::Service, "/spec/clusterIP"),
        Object::ExternalAddress => {
            let balanced = own(Kind::Service).into_iter().filter(|it| it["spec"]["type"] == "LoadBalancer");
            text(alike(&balanced.collect::<Vec<_>>())?, "/status/loadBalancer/ingress/0/ip")
        }
        Object::NodePort => {
            let ports = own(Kind::Service).into_iter().filter(|it| it["spec"]["ports"][0]["nodePort"].is_u64());
            Some(alike(&ports.collect::<Vec<_>>())?["spec"]["ports"][0]["nodePort"].to_string())
        }
        Object::Address | Object::Port | Object::Revision | Object::Token => None,
    }
}

/// The only object, or the first of several with the same owner.
fn alike(objects: &[Value]) -> Option<&Value> {
    let owner = |object: &Value| object["metadata"]["ownerReferences"][0]["uid"].clone();
    let first = objects.first()?;
    let same = objects.len() == 1 || owner(first).is_string() && objects.iter().all(|it| owner(it) == owner(first));
    same.then_some(first)
}

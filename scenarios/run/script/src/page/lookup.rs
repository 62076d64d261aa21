//! What a reader looks up in the cluster to fill in a blank that no output of the page fits.

use page::{Object, Placeholder};
use serde_json::Value;
use simulation::commands::describe_kubectl;
use simulation::session::Session;
use wavetank_engine::objects::{Kind, json};

/// The objects that a blank may mean.
pub(super) struct Lookup<'a> {
    pub session: &'a Session,
    pub namespace: &'a str,
    pub blank: &'a Placeholder,
}

impl Lookup<'_> {
    /// The value of the blank. Nodes are alike for a reader, and so are the pods of a workload; of other objects there
    /// must be only one.
    pub fn value(&self) -> Option<String> {
        let setup = self.session.world().setup();
        let text = |value: &Value, pointer: &str| value.pointer(pointer).and_then(Value::as_str).map(str::to_owned);
        let field = |kind: Kind, pointer: &str| text(alike(&self.objects(kind))?, pointer);
        match self.blank.object? {
            Object::Named("namespace") => Some("default".to_owned()),
            Object::Named("node") => {
                let first_worker = setup.nodes.get(setup.control_planes() as usize);
                first_worker.or(setup.nodes.first()).map(|node| node.name.to_string())
            }
            Object::Named(name) => {
                let kind = Kind::ALL.into_iter().find(|kind| kind.name().eq_ignore_ascii_case(name))?;
                field(kind, "/metadata/name")
            }
            Object::AddressOf("node") => Some(setup.node_ip(0).to_string()),
            Object::AddressOf("pod") => field(Kind::Pod, "/status/podIP"),
            Object::AddressOf(_) => field(Kind::Service, "/spec/clusterIP"),
            Object::ExternalAddress => {
                let mut services = self.objects(Kind::Service);
                services.retain(|it| it["spec"]["type"] == "LoadBalancer");
                text(alike(&services)?, "/status/loadBalancer/ingress/0/ip")
            }
            Object::NodePort => {
                let mut services = self.objects(Kind::Service);
                services.retain(|it| it["spec"]["ports"][0]["nodePort"].is_u64());
                Some(alike(&services)?["spec"]["ports"][0]["nodePort"].to_string())
            }
            Object::Address | Object::Port | Object::Revision | Object::Token => None,
        }
    }

    /// How many words of the blank a name has: `shop-backend` has one of `<backend-pod>`.
    pub fn shared_words(&self, name: &str) -> usize {
        self.blank.words().iter().filter(|word| name.split(['-', '.']).any(|part| part == *word)).count()
    }

    /// Those of the namespace whose names fit best.
    fn objects(&self, kind: Kind) -> Vec<Value> {
        let mut objects = self.session.world().objects(kind);
        objects.retain(|it| !kind.namespaced() || *it.meta().namespace == *self.namespace);
        objects.retain(|it| &*it.meta().name != "kubernetes");

        let rank = |name: &str, is_deleting: bool| (self.shared_words(name), !is_deleting);
        let best = objects.iter().map(|it| rank(&it.meta().name, it.meta().deleting())).max();
        objects.retain(|it| Some(rank(&it.meta().name, it.meta().deleting())) == best);
        objects.iter().map(|object| json::to_json(object)).collect()
    }
}

/// The namespace that a call of kubectl names.
pub(super) fn namespace_in(command: &str) -> Option<String> {
    let name = describe_kubectl(command).iter().find_map(|command| command.flag("namespace").map(str::to_owned))?;
    name.starts_with(|c: char| c.is_ascii_lowercase() || c.is_ascii_digit()).then_some(name)
}

/// The only object, or the first of several with the same owner.
fn alike(objects: &[Value]) -> Option<&Value> {
    let owner = |object: &Value| object["metadata"]["ownerReferences"][0]["uid"].clone();
    let first = objects.first()?;
    let same = objects.len() == 1 || owner(first).is_string() && objects.iter().all(|it| owner(it) == owner(first));
    same.then_some(first)
}

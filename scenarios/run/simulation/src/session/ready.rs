//! Whether a new cluster is ready for a script.

use std::sync::Arc;

use wavetank_engine::World;
use wavetank_engine::objects::{Key, Kind, Object, json};

/// The nodes that have not accepted pods yet. One that has is not looked at again until all have.
pub(super) struct Missing(Vec<Key>);

impl Missing {
    pub(super) fn new(world: &World) -> Self {
        Missing(world.setup().nodes.iter().map(|node| Key { namespace: "".into(), name: node.name.clone() }).collect())
    }

    /// Whether no node is missing any more.
    pub(super) fn none(&mut self, world: &World) -> bool {
        let accepts = |key: &mut Key| world.object(Kind::Node, key).is_some_and(|node| accepts_pods(&node));
        while self.0.pop_if(accepts).is_some() {}
        self.0.is_empty() && nodes(world) >= world.setup().nodes.len()
    }
}

/// The number of nodes that accept pods.
pub(super) fn nodes(world: &World) -> usize {
    world.objects(Kind::Node).iter().filter(|object| accepts_pods(object)).count()
}

fn accepts_pods(object: &Object) -> bool {
    object.as_node().is_some_and(|node| {
        node.ready() && !node.taints.iter().any(|taint| &*taint.key == "node.kubernetes.io/not-ready")
    })
}

/// Whether the controllers have created all system pods, and these are ready.
pub(super) fn installed(world: &World) -> bool {
    let whole = |kind: Kind, wanted: &str, present: &str| {
        world.objects(kind).iter().all(|object| {
            let status = &json::to_json(object)["status"];
            status[wanted].as_i64().is_some_and(|count| count > 0 && status[present].as_i64() == Some(count))
        })
    };
    let ready = |object: &Arc<Object>| object.as_pod().is_some_and(|pod| pod.ready());
    world.objects(Kind::Pod).iter().all(ready)
        && whole(Kind::DaemonSet, "desiredNumberScheduled", "numberReady")
        && whole(Kind::Deployment, "replicas", "readyReplicas")
}

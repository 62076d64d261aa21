//! A kubelet's watch on its own Node, which costs no events.
//!
//! A kubelet knows when its Node may differ from its last report. Only then does a check of its status read the Node,
//! from the cache that would serve the watch.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kubelet_node_status.go (tryUpdateNodeStatus).

use super::World;
use kernel::Endpoint;
use kubelet::Kubelet;
use objects::Kind;

/// A kubelet is about to check its status. It sees nothing new while its API server does not answer.
pub(super) fn show_node(world: &mut World, node: u32) {
    let Some(key) = world.kubelets.get(node as usize).and_then(Kubelet::node_to_see) else { return };
    let client = Endpoint::Kubelet(node);
    let Some(server) = world.server_of(client).filter(|server| world.is_answered_by(client, *server)) else { return };

    let cache = world.apiservers[usize::from(server)].cache();
    let cached = cache.get(Kind::Node, &key).filter(|_| cache.ready(Kind::Node));
    if let Some(cached) = cached.and_then(|object| object.as_node()) {
        world.kubelets[node as usize].see_node(cached);
    }
}

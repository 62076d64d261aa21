//! Publishes the attach limits of a machine in its CSINode.
//!
//! Upstream, every kubelet creates a CSINode, and each driver adds itself when its pod has started. Here the drivers
//! are there from the start, and the API server makes the CSINodes of nodes without limits when a user asks for them.
//!
//! Models: kubernetes v1.36.2 pkg/volume/csi/nodeinfomanager/nodeinfomanager.go.

use std::sync::Arc;

use serde_json::{Value, json};

use super::{Kubelet, KubeletEvent, Outcome, Purpose};
use kernel::Duration;
use objects::{Key, Kind, Name};
use protocol::client::connection::Call;
use protocol::event::{Effects, Event};
use protocol::request::{Body, Subresource, Verb};
use protocol::setup::Setup;

/// Wait after a failure, as for the node itself.
const RETRY: Duration = Duration::from_secs(1);

impl Kubelet {
    pub(super) fn create_csi_node(&mut self, setup: &Setup, out: &mut Effects) {
        let spec = setup.nodes.get(self.index as usize);
        let Some(spec) = spec.filter(|spec| !spec.volume_limits.is_empty()) else { return };

        let node = &*self.name;
        let driver =
            |(name, count): &(Name, u32)| json!({"name": &**name, "nodeID": node, "allocatable": {"count": count}});
        let drivers: Vec<Value> = spec.volume_limits.iter().map(driver).collect();
        let object = json!({
            "apiVersion": "storage.k8s.io/v1", "kind": "CSINode", "metadata": {"name": node},
            "spec": {"drivers": drivers},
        });

        let call = Call {
            verb: Verb::Create,
            kind: Kind::CSI_NODE,
            subresource: Subresource::None,
            key: Key::new("", node),
            body: Body::Json(Arc::new(object)),
        };
        let number = self.connection.send(self.agent(), call, Duration::ZERO, out);
        self.requests.insert(number, Purpose::CsiNode);
    }

    pub(super) fn csi_node_created(&self, result: &Outcome, out: &mut Effects) {
        if result.as_ref().is_err_and(|status| !status.is_already_exists()) {
            out.after(RETRY, Event::Kubelet(self.index, KubeletEvent::CreateCsiNode));
        }
    }
}

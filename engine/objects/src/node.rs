//! Nodes in compact form.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/api/core/v1/types.go (Node).
//! Left out, in the limits as "Nodes show no `volumesAttached`": that field.
//! Left out, not visible in a run: the config status, which no kubelet writes.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::condition::{self, Condition};
use super::meta::{Name, ObjectMeta};
use super::text::Text;
use kernel::Instant;

const VOLUMES_IN_USE: &str = "volumesInUse";

#[derive(Clone, PartialEq, Debug)]
pub struct Node {
    pub meta: ObjectMeta,
    /// `spec.podCIDR`; empty for none.
    pub pod_cidr: Name,
    /// `spec.providerID`: the machine's id at its cloud; empty for none.
    pub provider_id: Name,
    /// `spec.unschedulable`.
    pub unschedulable: bool,
    /// `spec.taints`.
    pub taints: Arc<[Taint]>,
    pub status: NodeStatus,
}

#[derive(Clone, PartialEq, Debug)]
pub struct Taint {
    pub key: Name,
    /// Empty for none.
    pub value: Name,
    /// `NoSchedule`, `PreferNoSchedule` or `NoExecute`.
    pub effect: Text,
    /// `timeAdded`
    pub added: Option<Instant>,
}

#[derive(Clone, PartialEq, Debug, Default)]
pub struct NodeStatus {
    /// Resource names with quantities, as the kubelet writes them.
    pub capacity: Arc<[(Name, Name)]>,
    /// Capacity available to pods.
    pub allocatable: Arc<[(Name, Name)]>,
    pub conditions: Vec<Condition>,
    pub internal_ip: Option<std::net::Ipv4Addr>,
    pub images: Arc<[NodeImage]>,
    /// The fields that few nodes have: `volumesInUse`, and the `nodeInfo` and `addresses` of a saved node.
    pub about: Option<Arc<serde_json::Value>>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct NodeImage {
    pub names: Arc<[Name]>,
    /// [bytes]
    pub size: u64,
}

impl Node {
    pub const ARCHITECTURE_LABEL: &str = "kubernetes.io/arch";
    pub const X86: &str = "amd64";

    pub fn architecture(&self) -> &str {
        self.meta.labels.get(Self::ARCHITECTURE_LABEL).map_or(Self::X86, |label| &**label)
    }
}

impl NodeStatus {
    /// The disks that the kubelet has mounted or is about to mount, in order.
    pub fn volumes_in_use(&self) -> impl Iterator<Item = &str> {
        let list = self.about.as_ref().and_then(|about| about[VOLUMES_IN_USE].as_array());
        list.into_iter().flatten().filter_map(serde_json::Value::as_str)
    }

    pub fn set_volumes_in_use(&mut self, disks: BTreeSet<&str>) {
        if self.volumes_in_use().eq(disks.iter().copied()) {
            return;
        }
        let mut fields = serde_json::Map::new();
        if let Some(known) = self.about.as_ref().and_then(|about| about.as_object()) {
            fields.clone_from(known);
        }
        fields.remove(VOLUMES_IN_USE);
        if !disks.is_empty() {
            fields.insert(VOLUMES_IN_USE.to_owned(), disks.into_iter().collect());
        }
        self.about = (!fields.is_empty()).then(|| Arc::new(fields.into()));
    }
}

impl Node {
    /// Whether the `Ready` condition is true.
    pub fn ready(&self) -> bool {
        self.condition("Ready").is_some_and(Condition::holds)
    }

    /// Finds a condition by its type.
    #[inline]
    pub fn condition(&self, kind: &str) -> Option<&Condition> {
        condition::find(&self.status.conditions, kind)
    }
}

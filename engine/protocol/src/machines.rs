//! The cluster's machines, and orders to their provider, such as a cloud.

use std::net::Ipv4Addr;
use std::sync::Arc;

use k8s_openapi::api::resource::v1::{DeviceClassSpec, ResourceSliceSpec};
use kernel::Duration;
use objects::{Name, Object, devices};

#[derive(Clone, PartialEq, Debug)]
pub enum MachineOrder {
    /// A new machine, whose kubelet starts after this time.
    Boot(Box<NodeSpec>, Duration),
    /// Switches a machine off for good.
    Terminate(Name),
}

/// Configuration of a node.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeSpec {
    pub name: Name,
    /// A quantity.
    pub cpu: Name,
    /// A quantity.
    pub memory: Name,
    /// Local ephemeral storage, a quantity.
    pub ephemeral_storage: Name,
    /// Maximum number of pods.
    pub pods: u32,
    /// Extended resources (GPUs).
    pub extended: Vec<(Name, Name)>,
    /// Labels in addition to the kubelet's.
    pub labels: Vec<(Name, Name)>,
    /// Key, value, effect.
    pub taints: Vec<(Name, Name, Name)>,
    /// Images present from the start, with their sizes in bytes.
    pub images: Vec<(Name, u64)>,
    /// Size of the disk for images, logs and volumes; `None`: unlimited. [bytes]
    pub disk: Option<u64>,
    /// Its internal address, instead of the usual one.
    pub address: Option<Ipv4Addr>,
    /// The network of its pods, a /24, instead of the usual one.
    pub pod_network: Option<Ipv4Addr>,
    /// What pods can use, instead of the capacity less the kubelet's reserve.
    pub allocatable: Vec<(Name, Name)>,
    /// Maximum number of volumes, by CSI driver.
    pub volume_limits: Vec<(Name, u32)>,
    /// What the node's drivers publish for dynamic resource allocation.
    pub devices: Option<Arc<NodeDevices>>,
}

/// The devices of a machine, and of each machine that is made like it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeDevices {
    /// The node that is named in the slices. Empty if the devices come from a description.
    pub origin: Name,
    pub slices: Vec<(Name, ResourceSliceSpec)>,
    /// The DeviceClasses that are installed with the drivers.
    pub classes: Vec<(Name, DeviceClassSpec)>,
}

impl NodeDevices {
    /// The devices of a node with these slices, without their taints, which a new machine would not have. `None`
    /// without slices.
    pub fn of_slices<'a>(node: &Name, slices: impl IntoIterator<Item = &'a Arc<Object>>) -> Option<Arc<Self>> {
        let read = |slice: &Arc<Object>| Some((slice.meta().name.clone(), devices::read_slice(slice)?));
        let mut slices = Vec::from_iter(slices.into_iter().filter_map(read));
        for device in slices.iter_mut().flat_map(|(_, slice)| slice.devices.iter_mut().flatten()) {
            device.taints = None;
        }
        (!slices.is_empty()).then(|| Arc::new(NodeDevices { origin: node.clone(), slices, classes: Vec::new() }))
    }

    /// The slices that a machine with these devices publishes as `node`, with their names.
    pub fn list_slices(&self, node: &str) -> Vec<(Name, ResourceSliceSpec)> {
        let mut slices = self.slices.clone();
        if *self.origin == *node {
            return slices;
        }
        for (number, (name, slice)) in slices.iter_mut().enumerate() {
            let pool = &mut slice.pool.name;
            *pool = if **pool == *self.origin { node.to_owned() } else { format!("{node}-{pool}") };
            *name = format!("{node}-{}-{number:02}", slice.driver).into();
            slice.node_name = Some(node.to_owned());
        }
        slices
    }
}

impl NodeSpec {
    pub fn zone(&self) -> Option<&str> {
        let label = |name: &str| self.labels.iter().find(|(key, _)| &**key == name).map(|(_, zone)| &**zone);
        label(objects::labels::ZONE).or_else(|| label(objects::labels::ZONE_BETA))
    }

    /// The `n`-th node of a cluster with default nodes: `worker-1`, 4 CPUs, 8 GiB, 110 pods.
    pub fn plain(n: usize) -> Self {
        NodeSpec {
            name: format!("worker-{}", n + 1).into(),
            cpu: "4".into(),
            memory: "8Gi".into(),
            ephemeral_storage: "100Gi".into(),
            pods: 110,
            extended: Vec::new(),
            labels: Vec::new(),
            taints: Vec::new(),
            images: Vec::new(),
            disk: None,
            address: None,
            pod_network: None,
            allocatable: Vec::new(),
            volume_limits: Vec::new(),
            devices: None,
        }
    }
}

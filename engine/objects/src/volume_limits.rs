//! Attach limits: how many volumes of each CSI driver a node takes, according to its CSINode.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/plugins/nodevolumelimits/csi.go (getVolumeLimits,
//! getCSIDriverInfo), staging/src/k8s.io/csi-translation-lib (names of the drivers).

use k8s_openapi::api::core::v1::PersistentVolume;
use serde_json::Value;

use super::attachment::Disk;
use super::{Name, Object, volume};

/// Provisioners that were part of Kubernetes, and the CSI drivers that do their work today.
const MIGRATED: [(&str, &str); 7] = [
    ("aws-ebs", "ebs.csi.aws.com"),
    ("azure-disk", "disk.csi.azure.com"),
    ("azure-file", "file.csi.azure.com"),
    ("cinder", "cinder.csi.openstack.org"),
    ("gce-pd", "pd.csi.storage.gke.io"),
    ("portworx-volume", "pxd.portworx.com"),
    ("vsphere-volume", "csi.vsphere.vmware.com"),
];

/// The drivers of a CSINode that have a limit, with that limit.
pub fn of(csi_node: &Object) -> Vec<(Name, u32)> {
    let limit = |driver: &Value| {
        let count = u32::try_from(driver["allocatable"]["count"].as_u64()?).ok()?;
        Some((driver["name"].as_str()?.into(), count))
    };
    let drivers = csi_node.as_custom().and_then(|node| node.field("spec")["drivers"].as_array());
    drivers.into_iter().flatten().filter_map(limit).collect()
}

/// The driver whose limit applies to the volumes of a provisioner.
pub fn driver(provisioner: &str) -> Name {
    let name = volume::driver_of(provisioner);
    successor(&name).unwrap_or(&name).into()
}

/// The CSI driver that does the work of `kubernetes.io/NAME`, or of the driver `kubernetes.io.NAME`.
pub fn successor(provisioner: &str) -> Option<&'static str> {
    let name = provisioner.strip_prefix("kubernetes.io")?.strip_prefix(['/', '.'])?;
    MIGRATED.iter().find(|(old, _)| *old == name).map(|(_, driver)| *driver)
}

/// The driver of a volume, and the driver's name for it. `None`: no limit applies.
pub fn driver_and_handle(volume: &PersistentVolume) -> Option<(Name, Name)> {
    match &volume.spec.as_ref()?.csi {
        Some(csi) => Some((driver(&csi.driver), csi.volume_handle.as_str().into())),
        None => Disk::of(volume).map(|disk| (disk.driver.into(), disk.handle.into())),
    }
}

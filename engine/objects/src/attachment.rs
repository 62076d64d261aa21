//! Disks that are attached to a node before its kubelet mounts them.
//!
//! Whether a driver attaches follows from its name here. A real cluster reads it from the CSIDriver object.
//!
//! Models: kubernetes v1.36.2 pkg/volume/csi/{csi_plugin,csi_attacher}.go (CanAttach, getAttachmentName),
//! pkg/volume/util/util.go (IsMultiAttachAllowed), staging/src/k8s.io/csi-translation-lib (disks of clouds).
//! Left out, with the assumption `field`: disks named in a pod itself, FibreChannel, iSCSI.

use k8s_openapi::api::core::v1::PersistentVolume;
use sha2::{Digest, Sha256};

use super::drivers::{Medium, find_medium};
use super::volume::Volume;

/// A disk: its driver and the driver's name for it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Disk<'a> {
    pub driver: &'a str,
    pub handle: &'a str,
}

impl<'a> Disk<'a> {
    /// `None` if the volume is mounted without being attached.
    pub fn of(volume: &'a PersistentVolume) -> Option<Self> {
        let spec = volume.spec.as_ref()?;
        if let Some(csi) = &spec.csi {
            return attaches(&csi.driver).then_some(Disk { driver: &csi.driver, handle: &csi.volume_handle });
        }
        let disk = |driver, handle: &'a str| Some(Disk { driver, handle });
        None.or_else(|| disk("pd.csi.storage.gke.io", &spec.gce_persistent_disk.as_ref()?.pd_name))
            .or_else(|| disk("ebs.csi.aws.com", &spec.aws_elastic_block_store.as_ref()?.volume_id))
            .or_else(|| disk("disk.csi.azure.com", &spec.azure_disk.as_ref()?.disk_uri))
            .or_else(|| disk("cinder.csi.openstack.org", &spec.cinder.as_ref()?.volume_id))
            .or_else(|| disk("csi.vsphere.vmware.com", &spec.vsphere_volume.as_ref()?.volume_path))
    }

    /// Its name among the `volumesInUse` of a node. Kubernetes: GetUniqueVolumeName.
    pub fn unique_name(&self) -> String {
        format!("kubernetes.io/csi/{}^{}", self.driver, self.handle)
    }

    /// The name of the VolumeAttachment for a node.
    pub fn attachment(&self, node: &str) -> String {
        let digest = Sha256::digest(format!("{}{}{node}", self.handle, self.driver));
        digest.iter().fold("csi-".to_owned(), |text, byte| format!("{text}{byte:02x}"))
    }
}

/// Whether a driver is known to attach disks, and not only named like one that does.
pub fn is_known_for_disks(driver: &str) -> bool {
    find_medium(driver) == Some(Medium::Disk)
}

/// Whether a driver is known to offer file systems that nodes mount over the network.
pub(crate) fn is_known_for_file_systems(driver: &str) -> bool {
    find_medium(driver) == Some(Medium::FileSystem)
}

fn attaches(driver: &str) -> bool {
    let csi = driver.split(['.', '-', '/']).any(|part| part == "csi");
    is_known_for_disks(driver) || csi && !is_known_for_file_systems(driver)
}

/// Whether a volume may be attached to several nodes at the same time.
pub fn many_nodes(volume: &Volume) -> bool {
    let modes = volume.api.spec.as_ref().and_then(|spec| spec.access_modes.as_deref()).unwrap_or_default();
    modes.is_empty() || modes.iter().any(|mode| matches!(mode.as_str(), "ReadWriteMany" | "ReadOnlyMany"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn disks_are_attached_and_file_systems_are_not() {
        let driver = |source: serde_json::Value| {
            let volume: PersistentVolume = serde_json::from_value(json!({"spec": source})).expect("a volume");
            Disk::of(&volume).map(|disk| disk.driver.to_owned())
        };
        let csi = |driver: &str| json!({"csi": {"driver": driver, "volumeHandle": "x"}});
        assert_eq!(driver(csi("dobs.csi.digitalocean.com")).as_deref(), Some("dobs.csi.digitalocean.com"));
        assert_eq!(driver(json!({"gcePersistentDisk": {"pdName": "x"}})).as_deref(), Some("pd.csi.storage.gke.io"));
        for mounted in [csi("efs.csi.aws.com"), csi("rancher.io/local-path"), json!({"hostPath": {"path": "/x"}})] {
            assert_eq!(driver(mounted), None);
        }
        let name = Disk { driver: "b", handle: "a" }.attachment("c");
        assert_eq!(name, "csi-ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    }
}

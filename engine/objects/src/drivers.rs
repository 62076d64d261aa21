//! What is known about storage drivers: whether they attach disks, and which nodes reach a volume that they create.
//!
//! Models: the topology of each driver, by the repository that its row names; kubernetes v1.36.2
//! staging/src/k8s.io/csi-translation-lib/plugins for the provisioners named `kubernetes.io/…`.

use std::collections::BTreeMap;

use k8s_openapi::api::storage::v1::StorageClass;

use super::Name;
use super::labels::{HOSTNAME, ZONE, ZONE_BETA};

/// The nodes that reach a volume.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reach {
    Anywhere,
    /// Those of the zone in which it was created.
    Zone,
    /// Those of that zone, and of one more that has a copy.
    TwoZones,
    /// The one on which it was created.
    Node,
}

/// What users say about drivers, by their names. It wins over the rows.
pub type Reaches = BTreeMap<Name, Reach>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Medium {
    Disk,
    /// Each node mounts it by itself (`attachRequired: false`).
    FileSystem,
    Directory,
}

/// The driver of an assumed class whose saved volumes were disks.
pub const ZONAL_STAND_IN: &str = "wavetank.dev/stand-in";

/// The name, and the driver's own label for a place. On nodes without that label, those of Kubernetes count.
const DRIVERS: [(&str, Medium, Reach, &str); 29] = [
    // kubernetes-sigs/aws-ebs-csi-driver
    ("ebs.csi.aws.com", Medium::Disk, Reach::Zone, "topology.ebs.csi.aws.com/zone"),
    ("ebs.csi.eks.amazonaws.com", Medium::Disk, Reach::Zone, ZONE),
    ("kubernetes.io/aws-ebs", Medium::Disk, Reach::Zone, ZONE),
    // kubernetes-sigs/gcp-compute-persistent-disk-csi-driver
    ("pd.csi.storage.gke.io", Medium::Disk, Reach::Zone, "topology.gke.io/zone"),
    ("kubernetes.io/gce-pd", Medium::Disk, Reach::Zone, ZONE),
    // kubernetes-sigs/azuredisk-csi-driver
    ("disk.csi.azure.com", Medium::Disk, Reach::Zone, "topology.disk.csi.azure.com/zone"),
    ("kubernetes.io/azure-disk", Medium::Disk, Reach::Zone, ZONE),
    // hetznercloud/csi-driver
    ("csi.hetzner.cloud", Medium::Disk, Reach::Zone, "csi.hetzner.cloud/location"),
    // kubernetes/cloud-provider-openstack
    ("cinder.csi.openstack.org", Medium::Disk, Reach::Zone, "topology.cinder.csi.openstack.org/zone"),
    ("kubernetes.io/cinder", Medium::Disk, Reach::Zone, ZONE),
    // scaleway/scaleway-csi
    ("csi.scaleway.com", Medium::Disk, Reach::Zone, "topology.csi.scaleway.com/zone"),
    // topolvm/topolvm, openebs/lvm-localpv, openebs/zfs-localpv, rancher/local-path-provisioner
    ("topolvm.io", Medium::Disk, Reach::Node, "topology.topolvm.io/node"),
    ("local.csi.openebs.io", Medium::Disk, Reach::Node, "openebs.io/nodename"),
    ("zfs.csi.openebs.io", Medium::Disk, Reach::Node, "openebs.io/nodename"),
    ("rancher.io/local-path", Medium::Directory, Reach::Node, HOSTNAME),
    (ZONAL_STAND_IN, Medium::Directory, Reach::Zone, ZONE),
    ("csi.vsphere.vmware.com", Medium::Disk, Reach::Anywhere, ""),
    ("kubernetes.io/vsphere-volume", Medium::Disk, Reach::Anywhere, ""),
    ("dobs.csi.digitalocean.com", Medium::Disk, Reach::Anywhere, ""),
    ("driver.longhorn.io", Medium::Disk, Reach::Anywhere, ""),
    ("pxd.portworx.com", Medium::Disk, Reach::Anywhere, ""),
    ("kubernetes.io/portworx-volume", Medium::Disk, Reach::Anywhere, ""),
    ("blob.csi.azure.com", Medium::FileSystem, Reach::Anywhere, ""),
    ("efs.csi.aws.com", Medium::FileSystem, Reach::Anywhere, ""),
    ("file.csi.azure.com", Medium::FileSystem, Reach::Anywhere, ""),
    ("filestore.csi.storage.gke.io", Medium::FileSystem, Reach::Anywhere, ""),
    ("fsx.csi.aws.com", Medium::FileSystem, Reach::Anywhere, ""),
    ("nfs.csi.k8s.io", Medium::FileSystem, Reach::Anywhere, ""),
    ("smb.csi.k8s.io", Medium::FileSystem, Reach::Anywhere, ""),
];
/// Parameters of a class that make the disks of Google and Azure regional: the name, and the end of the value.
const REGIONAL: [(&str, &str, Reach); 4] = [
    ("replication-type", "regional-pd", Reach::TwoZones),
    ("type", "hyperdisk-balanced-high-availability", Reach::TwoZones),
    ("skuname", "_zrs", Reach::Anywhere),
    ("storageaccounttype", "_zrs", Reach::Anywhere),
];

pub(crate) fn find_medium(driver: &str) -> Option<Medium> {
    DRIVERS.iter().find(|(name, ..)| *name == driver).map(|(_, medium, ..)| *medium)
}

/// `None` if nothing is known about the provisioner of the class.
pub fn find_reach(class: &StorageClass, own: &Reaches) -> Option<Reach> {
    let of_row = || DRIVERS.iter().find(|(name, ..)| *name == class.provisioner).map(|(_, _, reach, _)| *reach);
    let reach = own.get(&*class.provisioner).copied().or_else(of_row)?;
    let is_set = |(key, end, _): &&(&str, &str, Reach)| {
        let mut all = class.parameters.iter().flatten();
        reach == Reach::Zone
            && all.any(|(name, value)| name.eq_ignore_ascii_case(key) && value.to_lowercase().ends_with(end))
    };
    Some(REGIONAL.iter().find(is_set).map_or(reach, |(.., regional)| *regional))
}

/// The labels that may name the place of a driver's volume, the best first.
pub fn list_place_labels(driver: &str, reach: Reach) -> Vec<&'static str> {
    let is_local = reach == Reach::Node;
    let row = DRIVERS.iter().find(|(name, _, own, _)| *name == driver && (*own == Reach::Node) == is_local);
    let usual: &[&str] = if is_local { &[HOSTNAME] } else { &[ZONE, ZONE_BETA] };
    row.map(|(.., label)| *label).into_iter().chain(usual.iter().copied()).collect()
}

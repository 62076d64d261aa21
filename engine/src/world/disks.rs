//! The content of the volumes that outlive their pods, and the devices on which they are.

use std::collections::BTreeMap;
use std::sync::Arc;

use container::files::{Node, Tree};
use container::images::{Base, Image};
use k8s_openapi::api::core::v1 as api;
use kubelet::Kubelet;
use kubelet::inside::ownership;
use objects::volume::{self, Claim, PROVISIONED_BY, Volume};
use objects::volume_expansion::Growth;
use objects::{Key, Kind, Name, Object, Pod, pod_claims};
use protocol::event::Effects;
use protocol::setup::Setup;

use super::World;
use super::inside::Outside;
use super::own_setups::OwnSetups;
use crate::store::Store;

/// Folders of Kubernetes on a node.
const NODE_FOLDERS: [&str; 6] = [
    "/etc/kubernetes/manifests",
    "/var/lib/containerd",
    "/var/lib/kubelet/pods",
    "/var/log/containers",
    "/var/log/pods",
    "/var/run",
];

/// The size of a file system whose server does not hold a claim to its capacity. [bytes]
const SHARED_SIZE: u64 = 1 << 50;

/// Whether a volume is a folder of something larger. A driver that enforces a size can also raise it.
fn has_no_quota(volume: &Volume) -> bool {
    let is_folder = |spec: &api::PersistentVolumeSpec| spec.nfs.is_some() || spec.csi.is_some();
    volume.api.spec.as_ref().is_some_and(is_folder) && Growth::of(volume).is_none()
}

/// Whether a provisioner has created a volume as a folder of one node.
fn is_provisioned_folder(volume: &Volume) -> bool {
    let Some(spec) = volume.api.spec.as_ref() else { return false };
    let is_on_node = spec.host_path.is_some() || spec.node_affinity.is_some() && has_no_quota(volume);
    is_on_node && volume.meta.annotation(PROVISIONED_BY).is_some()
}

/// The names of disks are `host/NODE/PATH`, `local/NODE/VOLUME` for the folder of a provisioner, and `volume/VOLUME`.
/// Returns the number of the node that has a disk, and the rest of the name.
fn find_node(disk: &str) -> Option<(usize, &str)> {
    let (node, rest) = disk.strip_prefix("host/").or(disk.strip_prefix("local/"))?.split_once('/')?;
    Some((node.parse().ok()?, rest))
}

/// Reads the disks behind volumes, and the files of nodes.
pub(super) struct Disks<'a> {
    setup: &'a Setup,
    store: Store<'a>,
    outside: Option<&'a Outside>,
}

impl<'a> Disks<'a> {
    pub fn new(setup: &'a Setup, store: Store<'a>, outside: &'a Option<Box<Outside>>) -> Self {
        Disks { setup, store, outside: outside.as_deref() }
    }

    /// The volumes of a pod that outlive it: by its name for them, their own name and content.
    pub(super) fn disks_of(&self, pod: &Pod, node: u32) -> BTreeMap<Name, (Name, Arc<Tree>)> {
        let volumes = pod.spec.api.volumes.iter().flatten();
        volumes.filter_map(|volume| Some((volume.name.as_str().into(), self.open_disk(pod, volume, node)?))).collect()
    }

    fn open_disk(&self, pod: &Pod, volume: &api::Volume, node: u32) -> Option<(Name, Arc<Tree>)> {
        if let Some(folder) = &volume.host_path {
            return Some(self.node_folder(node, &folder.path, folder.type_.as_deref()));
        }
        let claim = self.store.stored(Kind::PersistentVolumeClaim, &pod_claims::of_volume(pod, volume)?)?;
        let claim: &Claim = claim.as_resource()?;
        let name = claim.api.spec.as_ref()?.volume_name.as_deref()?;
        let stored = self.store.object(Kind::PersistentVolume, &Key::new("", name));
        let stored: Option<&Volume> = stored.as_deref().and_then(Object::as_resource);
        let (disk, mut tree) = stored.map_or_else(|| self.find_provisioned_disk(name), |it| self.find_disk(it, node));

        // The pods of a saved cluster were mounted before the run.
        let is_read_only = volume.persistent_volume_claim.as_ref().is_some_and(|it| it.read_only == Some(true));
        if !is_read_only
            && !self.has_disk(&disk)
            && stored.and_then(|it| it.api.spec.as_ref()).is_none_or(|spec| self.takes_fs_group(spec))
        {
            ownership::claim_for_group(&mut tree, &pod.spec.api);
        }
        if find_node(&disk).is_none() {
            let size = if stored.is_some_and(has_no_quota) { Some(SHARED_SIZE) } else { volume::find_size(claim) };
            Arc::make_mut(&mut tree).limit = size;
        }
        Some((disk, tree))
    }

    /// Whether the kubelet gives a PersistentVolume with this spec to a pod's `fsGroup`. Folders of nodes and shared
    /// file systems keep their owners. Upstream: pkg/volume/{hostpath,nfs}, csi/csi_mounter.go (supportsFSGroup).
    pub(super) fn takes_fs_group(&self, spec: &api::PersistentVolumeSpec) -> bool {
        let Some(csi) = &spec.csi else { return spec.host_path.is_none() && spec.nfs.is_none() };
        let driver = self.store.object(Kind::CSI_DRIVER, &Key::new("", &csi.driver));
        let of_driver = driver.as_deref().and_then(|driver| driver.as_custom()?.content.get("spec"));
        match of_driver.and_then(|spec| spec.get("fsGroupPolicy")?.as_str()) {
            Some("None") => false,
            Some("File") => true,
            _ => spec.access_modes.iter().flatten().any(|mode| mode == "ReadWriteOnce" || mode == "ReadWriteOncePod"),
        }
    }

    pub(super) fn find_bound_volume(&self, claim: &Key) -> Option<Arc<Object>> {
        let claim = self.store.object(Kind::PersistentVolumeClaim, claim)?;
        let claim: &Claim = claim.as_resource()?;
        self.store.object(Kind::PersistentVolume, &Key::new("", claim.api.spec.as_ref()?.volume_name.as_deref()?))
    }

    /// The disk behind a PersistentVolume on a node, and its content.
    pub(super) fn find_disk(&self, volume: &Volume, node: u32) -> (Name, Arc<Tree>) {
        let name = &volume.meta.name;
        let spec = volume.api.spec.as_ref();
        match (spec.and_then(|spec| spec.host_path.as_ref()), spec.and_then(|spec| spec.local.as_ref())) {
            // The provisioners of kind and minikube create a new folder with the mode 0777 for each volume.
            _ if is_provisioned_folder(volume) => {
                let disk: Name = format!("local/{node}/{name}").into();
                let tree = self.find_content(&disk).unwrap_or_else(ownership::writable_by_all);
                (disk, tree)
            }
            (Some(folder), _) => self.node_folder(node, &folder.path, folder.type_.as_deref()),
            (None, Some(folder)) => self.node_folder(node, &folder.path, None),
            (None, None) => self.find_provisioned_disk(name),
        }
    }

    fn find_provisioned_disk(&self, volume: &str) -> (Name, Arc<Tree>) {
        let disk: Name = format!("volume/{volume}").into();
        let tree = self.find_content(&disk).unwrap_or_default();
        (disk, tree)
    }

    fn find_content(&self, disk: &str) -> Option<Arc<Tree>> {
        self.outside?.disks.get(disk).cloned()
    }

    /// Whether the run has changed a disk.
    pub(super) fn has_disk(&self, disk: &str) -> bool {
        self.find_content(disk).is_some()
    }

    /// The folders of a node that containers or the reader have written to, by their paths.
    pub(super) fn list_node_folders(&self, node: u32) -> Vec<(String, &Tree)> {
        let Some(outside) = self.outside else { return Vec::new() };
        let prefix = format!("host/{node}/");
        let own = outside.disks.range(Name::from(prefix.as_str())..);
        let own = own.map_while(|(disk, tree)| Some((format!("/{}", disk.strip_prefix(&prefix)?), &**tree)));
        own.chain(outside.folders.iter().map(|(path, tree)| (path.to_string(), &**tree))).collect()
    }

    /// The disk that is a folder or a file of a node, and its content. `kind`: the `type` of the `hostPath`.
    fn node_folder(&self, node: u32, path: &str, kind: Option<&str>) -> (Name, Arc<Tree>) {
        let path = path.trim_end_matches('/');
        let disk: Name = format!("host/{node}/{}", path.trim_start_matches('/')).into();
        if path.is_empty() {
            return (disk, self.node_files(node));
        }
        let kept =
            self.outside.and_then(|outside| outside.disks.get(&disk).or_else(|| outside.folders.get(path))).cloned();
        let is_file = matches!(kind, Some("File" | "FileOrCreate"));
        let new = || Tree::with_root(if is_file { Node::file("", 0o644) } else { Node::directory() });
        // As an overlay it counts as unchanged.
        let found = || Arc::new(Tree::over(Arc::new(self.node_files(node).part(path).unwrap_or_else(new))));
        (disk, kept.unwrap_or_else(found))
    }

    /// The root file system of a node.
    pub(super) fn node_files(&self, node: u32) -> Arc<Tree> {
        let disks = self.outside.map(|outside| &outside.disks);
        let root = format!("host/{node}/");
        if let Some(tree) = disks.and_then(|disks| disks.get(&*root)) {
            return tree.clone();
        }
        let debian = Image { base: Base::Debian, ..Image::default() };
        let mut tree = Tree::over(debian.tree());
        if let Some(setup) = self.setup.nodes.get(node as usize) {
            tree.put("/etc/hostname", Node::file(format!("{}\n", setup.name), 0o644));
            let hosts = kubelet::inside::node_hosts(&self.setup.node_ip(node).to_string(), &setup.name);
            tree.put("/etc/hosts", Node::file(hosts, 0o644));
        }
        for path in NODE_FOLDERS {
            tree.put(path, Node::directory());
        }
        for program in ["containerd", "kubelet"] {
            tree.put(&format!("/usr/bin/{program}"), Node::binary(program, 64 << 20));
        }
        for (name, folder) in disks.into_iter().flatten() {
            if let Some(path) = name.strip_prefix(&*root) {
                tree.graft(&format!("/{path}"), folder);
            }
        }
        Arc::new(tree)
    }
}

/// Changes disks, and tells their nodes.
pub(super) struct DisksMut<'a> {
    setup: &'a Arc<Setup>,
    own_setups: &'a mut OwnSetups,
    store: Store<'a>,
    kubelets: &'a mut [Kubelet],
    outside: &'a mut Option<Box<Outside>>,
}

impl<'a> DisksMut<'a> {
    #[inline]
    pub fn of(world: &'a mut World) -> Self {
        DisksMut {
            setup: &world.setup,
            own_setups: &mut world.own_setups,
            store: Store::of(&world.etcd),
            kubelets: &mut world.kubelets,
            outside: &mut world.outside,
        }
    }

    pub(super) fn give_disk_to_group(&mut self, disk: &str, group: u32) {
        if let Some(tree) = self.outside.as_mut().and_then(|outside| outside.disks.get_mut(disk)) {
            ownership::give_to_group(Arc::make_mut(tree), group, false);
        }
    }

    /// Tells the node that has a disk what its files take now.
    pub(super) fn report_disk_usage(&mut self, disk: &str, bytes: u64, out: &mut Effects) {
        let Some((node, rest)) = find_node(disk) else { return };
        let Some(kubelet) = self.kubelets.get_mut(node) else { return };
        let folder = if disk.starts_with("host/") { rest } else { disk };
        kubelet.folder_changed(folder, bytes, self.own_setups.of(kubelet.process(), self.setup), out);
    }

    /// A provisioner removes the folder of a volume that is deleted.
    pub(super) fn remove_deleted_folders(&mut self, node: u32, out: &mut Effects) {
        let Some(outside) = self.outside else { return };
        let prefix = format!("local/{node}/");
        let mut deleted = Vec::new();
        for disk in outside.disks.range(Name::from(prefix.as_str())..).map(|(disk, _)| disk) {
            let Some(volume) = disk.strip_prefix(&prefix) else { break };
            if self.store.object(Kind::PersistentVolume, &Key::new("", volume)).is_none() {
                deleted.push(disk.clone());
            }
        }
        for disk in deleted {
            self.outside.get_or_insert_default().disks.remove(&disk);
            self.report_disk_usage(&disk, 0, out);
        }
    }
}

pub(super) fn keep_disk(outside: &mut Option<Box<Outside>>, disk: Name, tree: Arc<Tree>) {
    outside.get_or_insert_default().disks.insert(disk, tree);
}

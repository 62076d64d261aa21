//! What is at a path of a node, and whether that is what the `type` of a `hostPath` volume asks for.
//!
//! Models: kubernetes v1.36.2 pkg/volume/hostpath/host_path.go (checkTypeInternal, makeFile).
//! Left out, with the assumption `node-path`: most of what the kernel and the installer put on a node.

use std::cell::OnceCell;
use std::sync::Arc;

use container::files::{FileKind, Files, Kind, Tree};

use super::disks::Disks;
use super::mounts::Storage;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PathKind {
    Directory,
    File,
    Socket,
    CharDevice,
    BlockDevice,
    /// A file that was created in the shell of a node, which cannot create sockets and devices.
    AnyFile,
    /// The path is in a folder whose content is not simulated.
    Unknown,
}

/// What every node has, besides the files of Debian.
const KNOWN: [(&str, PathKind); 11] = [
    ("/dev/kmsg", PathKind::CharDevice),
    ("/dev/null", PathKind::CharDevice),
    ("/dev/random", PathKind::CharDevice),
    ("/dev/urandom", PathKind::CharDevice),
    ("/dev/zero", PathKind::CharDevice),
    ("/etc/localtime", PathKind::File),
    ("/etc/machine-id", PathKind::File),
    ("/etc/resolv.conf", PathKind::File),
    ("/run/containerd/containerd.sock", PathKind::Socket),
    ("/var/lib/kubelet/device-plugins/kubelet.sock", PathKind::Socket),
    ("/var/lib/kubelet/plugins_registry", PathKind::Directory),
];

/// Folders that every node has, and whose content is not simulated.
const UNLISTED: &str = "/boot /dev /etc/ca-certificates /etc/cni /etc/containerd /etc/kubernetes /etc/ssl /etc/systemd \
    /lib/modules /opt/cni /proc /run/containerd /run/dbus /run/log /run/netns /run/systemd /run/udev /sys \
    /usr/lib/modules /usr/libexec /usr/local/share /usr/share /usr/src /var/lib/containerd /var/lib/etcd \
    /var/lib/kubelet /var/lib/minikube /var/log/containers /var/log/journal /var/log/pods";

/// The result of a check.
#[derive(Debug, PartialEq)]
pub(super) enum Checked {
    Fits,
    AssumedToFit,
    Missing(String),
    OfOtherKind(String),
}

/// The rest of a path that is in a folder, or is that folder.
fn strip_folder<'a>(path: &'a str, folder: &str) -> Option<&'a str> {
    path.strip_prefix(folder).filter(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Without empty parts and a final slash, so `/` is empty. `/var/run` is a link to `/run`.
fn clean(path: &str) -> String {
    let path: String = path.split('/').filter(|part| !matches!(*part, "" | ".")).flat_map(|part| ["/", part]).collect();
    strip_folder(&path, "/var/run").map_or(path.clone(), |rest| format!("/run{rest}"))
}

fn find_in_tree(tree: &Tree, path: &str) -> Option<PathKind> {
    Some(match tree.get(tree.follow(path)?)?.kind {
        Kind::Directory(_) => PathKind::Directory,
        Kind::Device(_) => PathKind::CharDevice,
        _ => PathKind::File,
    })
}

/// What is at `path`, given that `known` has this kind: the same kind, or a directory if `path` is above `known`.
fn deduce(path: &str, known: &str, kind: PathKind) -> Option<PathKind> {
    Some(if strip_folder(known, path)?.is_empty() { kind } else { PathKind::Directory })
}

/// Looks at the paths of one node.
pub(super) struct NodePaths {
    node: u32,
    /// Only built if the shorter lists do not have a path.
    root: OnceCell<Arc<Tree>>,
}

impl NodePaths {
    pub fn of(node: u32) -> Self {
        NodePaths { node, root: OnceCell::new() }
    }

    /// Checks a `hostPath` volume, and creates what its type says. The runtime creates a path without a type.
    pub fn check(&self, path: &str, wanted: &str, storage: &mut Storage, disks: &Disks<'_>) -> Checked {
        let (kind, noun) = match wanted.trim_end_matches("OrCreate") {
            "File" => (PathKind::File, "a file"),
            "Socket" => (PathKind::Socket, "a socket file"),
            "CharDevice" => (PathKind::CharDevice, "a character device"),
            "BlockDevice" => (PathKind::BlockDevice, "a block device"),
            _ => (PathKind::Directory, "a directory"),
        };
        let may_create = wanted.is_empty() || wanted.ends_with("OrCreate");
        let error = || format!("hostPath type check failed: {path} is not {noun}");
        let cleaned = clean(path);
        match self.find(&cleaned, storage, disks) {
            Some(found) if found == kind || wanted.is_empty() => Checked::Fits,
            Some(PathKind::AnyFile) if kind == PathKind::File => Checked::Fits,
            Some(PathKind::AnyFile) if kind != PathKind::Directory => Checked::AssumedToFit,
            Some(PathKind::Unknown) if may_create => Checked::Fits,
            Some(PathKind::Unknown) => Checked::AssumedToFit,
            Some(_) => Checked::OfOtherKind(error()),
            None if !may_create => Checked::Missing(error()),
            None => {
                let parent = cleaned.rsplit_once('/').map_or("", |(parent, _)| parent);
                if kind == PathKind::File && self.find(parent, storage, disks).is_none() {
                    return Checked::Missing(format!("open {path}: no such file or directory"));
                }
                storage.created_paths.entry(self.node).or_default().insert(cleaned, kind);
                Checked::Fits
            }
        }
    }

    /// `None` if nothing is there.
    fn find(&self, path: &str, storage: &Storage, disks: &Disks<'_>) -> Option<PathKind> {
        let mut created = storage.created_paths.get(&self.node).into_iter().flatten();
        let in_unlisted = || {
            let find = |folder| deduce(path, folder, PathKind::Directory);
            let is_inside = UNLISTED.split(' ').any(|folder| strip_folder(path, folder).is_some());
            UNLISTED.split(' ').find_map(find).or(is_inside.then_some(PathKind::Unknown))
        };
        (KNOWN.iter().find_map(|(known, kind)| deduce(path, known, *kind)))
            .or_else(|| self.find_written(path, disks))
            .or_else(|| created.find_map(|(known, kind)| deduce(path, known, *kind)))
            .or_else(in_unlisted)
            .or_else(|| find_in_tree(self.root.get_or_init(|| disks.node_files(self.node)), path))
            .or_else(|| find_on_machine(storage.machine.as_deref()?, path))
    }

    /// What containers and the reader have left in folders of the node.
    fn find_written(&self, path: &str, disks: &Disks<'_>) -> Option<PathKind> {
        for (folder, tree) in disks.list_node_folders(self.node) {
            let found = strip_folder(path, &clean(&folder)).and_then(|rest| find_in_tree(tree, rest));
            if found.is_some() {
                return found;
            }
        }
        None
    }
}

fn find_on_machine(files: &Files, path: &str) -> Option<PathKind> {
    let in_var = || files.stat(&format!("/var{path}")).ok().filter(|_| path.starts_with("/run/"));
    let is_directory = files.stat(path).ok().or_else(in_var)?.kind == FileKind::Directory;
    Some(if is_directory { PathKind::Directory } else { PathKind::AnyFile })
}

//! What simulated programs take of the node's disk: files of containers, `emptyDir` and `hostPath` volumes, and
//! persistent volumes that are folders of the node.
//!
//! A node without a `disk` has one of the size of its `ephemeral-storage`, which is monitored once programs have
//! written much.
//!
//! Models: nothing of Kubernetes; it stands for `statfs`, which sees at once what the statistics of pods see late or
//! never.

use container::files::{Disk, Tree};
use kernel::Instant;
use objects::quantity::Quantity;
use objects::{Name, Uid};
use protocol::event::Effects;
use protocol::kubelet::Signal;
use protocol::setup::Setup;

use super::local_storage::is_on_disk;
use super::state::PodWorker;
use super::{Context, Kubelet};

/// Files of a pod or of a folder that are not worth monitoring a disk for. [bytes]
const LITTLE: u64 = 16 << 20;

/// The size of the disk of a node without `disk`, and the fifth that its system and images take. – estimate [bytes]
fn implied(setup: &Setup, node: u32) -> Option<(u64, u64)> {
    let size = Quantity::parse(&setup.nodes.get(node as usize)?.ephemeral_storage).ok()?.value();
    u64::try_from(size).ok().filter(|size| *size > 0).map(|size| (size, size / 5))
}

fn signed(bytes: u64) -> i64 {
    i64::try_from(bytes).unwrap_or(i64::MAX)
}

impl PodWorker {
    /// The node's disk as a container of this pod sees it, once the pod's volumes are mounted.
    pub(super) fn node_disk(&self, ctx: &Context<'_, '_>) -> Option<Disk> {
        let given = ctx.setup.nodes.get(ctx.index as usize)?.disk.map(|size| (size, ctx.images.bytes()));
        let (size, taken) = given.or_else(|| implied(ctx.setup, ctx.index))?;
        let volumes = self.pod().spec.api.volumes.iter().flatten();
        let shared = self.shared.as_deref()?;
        let is_folder = |name| shared.disks.contains_key(name) && shared.volumes[name].limit.is_none();
        let volumes = volumes.filter(|it| is_on_disk(it) || is_folder(&it.name)).map(|it| it.name.clone());
        Some(Disk { size, taken, volumes: volumes.collect() })
    }

    /// After a turn of the n-th container: has the disk monitored if the pod has written much.
    pub(super) fn notice_files(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        let inside = self.locate(n).1.program.inside.as_deref();
        let own = inside.and_then(|inside| inside.container.files().root()).map_or(0, Tree::used);
        let Some(shared) = self.shared.as_deref_mut().filter(|shared| !shared.is_large) else { return };
        let written = shared.volumes.values().map(|tree| tree.used()).fold(own, u64::saturating_add);
        let is_filling = |tree: &Tree| tree.limit.is_some_and(|size| tree.used() > size / 2);
        if written > LITTLE || !self.growing.is_empty() || shared.volumes.values().any(|tree| is_filling(tree)) {
            shared.is_large = true;
            ctx.watch_pressure();
        }
    }

    /// What its running programs hold in files without a name. [bytes]
    fn unnamed(&self) -> i64 {
        let runs = self.containers().filter(|it| it.is_alive()).map(|it| &it.program);
        let each = runs.flat_map(|run| run.hogs.iter().map(|(_, hog)| hog.disk).chain([run.fills]));
        each.fold(0, i64::saturating_add)
    }

    /// What it takes of the disk now. [bytes]
    pub(super) fn on_disk(&self) -> i64 {
        let written = self.written_with(|shared, volume| Some(signed(shared.volumes.get(volume)?.used())));
        written.saturating_add(self.unnamed())
    }
}

impl Kubelet {
    /// Programs have changed a folder of the node, which now takes so many bytes. `path` is empty for `/`.
    pub fn folder_changed(&mut self, path: &str, bytes: u64, setup: &Setup, out: &mut Effects) {
        if bytes > 0 {
            self.evictions.folders.insert(Name::from(path), signed(bytes));
        } else {
            self.evictions.folders.remove(path);
        }
        if bytes > LITTLE {
            self.watch_pressure(setup, out);
        }
    }

    /// What is used of the disk without the files of a pod. `None` if the disk is not monitored. [bytes]
    pub(super) fn measure_disk_without(&self, pod: Uid, setup: &Setup, now: Instant) -> Option<i64> {
        let worker = self.pods.get(&pod)?;
        let left = self.left(Signal::NodeFs, setup, now)?;
        Some(self.capacity(Signal::NodeFs, setup).saturating_sub(left).saturating_sub(worker.on_disk()))
    }

    /// The path of a folder of the node to which programs have written much, or the name of such a volume.
    pub fn find_large_folder(&self) -> Option<String> {
        let (path, _) = self.evictions.folders.iter().find(|(_, bytes)| **bytes > signed(LITTLE))?;
        let volume = path.strip_prefix("local/").and_then(|rest| rest.split_once('/'));
        Some(volume.map_or_else(|| format!("/{path}"), |(_, name)| format!("the volume {name}")))
    }

    /// What programs have left in folders of the node. [bytes]
    pub(super) fn in_folders(&self) -> i64 {
        let folders = &self.evictions.folders;
        let parts = folders.iter().filter(|(path, _)| !path.is_empty()).map(|(_, bytes)| *bytes);
        // The root has copies of the others.
        parts.fold(0, i64::saturating_add).max(folders.get("").copied().unwrap_or(0))
    }

    /// Whether programs have written enough for the disk to be monitored.
    pub(super) fn has_large_files(&self) -> bool {
        let is_large = |it: &PodWorker| it.shared.as_deref().is_some_and(|shared| shared.is_large) || it.unnamed() > 0;
        self.evictions.folders.values().any(|bytes| *bytes > signed(LITTLE)) || self.pods.values().any(is_large)
    }

    /// The free space of a node without `disk`, if it is monitored. [bytes]
    pub(super) fn left_of_implied_disk(&self, setup: &Setup) -> Option<i64> {
        let (size, taken) = self.has_large_files().then(|| implied(setup, self.index))??;
        let used = self.pods.values().map(PodWorker::on_disk).fold(self.in_folders(), i64::saturating_add);
        Some(signed(size - taken).saturating_sub(used))
    }
}

//! Volumes in memory: their size, and the container whose memory their files take.
//!
//! The files of an `emptyDir` outlive a container, and then stay in the pod's cgroup. Here they count for a later
//! container as far as the pod's limit has no other room for them.
//!
//! Models: kubernetes v1.36.2 pkg/volume/emptydir/empty_dir.go (calculateEmptyDirMemorySize),
//! pkg/kubelet/cm/helpers_linux.go (ResourceConfigForPod).

use k8s_openapi::api::core::v1 as api;
use objects::effective::Side;

use super::state::{FilesInMemory, PodWorker};
use super::{Context, memory};

/// Name of the volume at `/dev/shm`.
pub(crate) const SHARED_MEMORY: &str = "/shm";

/// Smaller changes do not count, so that a small file costs no event. [bytes]
const UNIT: u64 = 1 << 20;

pub(super) fn is_in_memory(volume: &api::Volume) -> bool {
    volume.empty_dir.as_ref().is_some_and(|it| it.medium.as_deref() == Some("Memory"))
}

/// The size of a pod's `emptyDir` in memory if that has no smaller `sizeLimit`. [bytes]
pub(super) fn find_largest_size(spec: &api::PodSpec, ctx: &Context<'_, '_>) -> u64 {
    let node = ctx.setup.nodes.get(ctx.index as usize);
    let size = node.map_or(0, |node| ctx.setup.allocatable(node).memory);
    size.min(find_limit_of_pod(spec).unwrap_or(i64::MAX)).max(0).unsigned_abs()
}

/// A pod's cgroup has a memory limit only if all its containers have one. [bytes]
fn find_limit_of_pod(spec: &api::PodSpec) -> Option<i64> {
    let mut containers = spec.init_containers.iter().flatten().chain(&spec.containers);
    if !containers.all(|container| memory::limit((spec, container)).is_some_and(|limit| limit > 0)) {
        return None;
    }
    Some(Side::Limits.of_pod(spec).get("memory")?.value())
}

impl PodWorker {
    /// Counts the new files in memory as memory of the n-th container. `is_new`: whether that has just started.
    pub(super) fn count_files_in_memory(&mut self, n: usize, is_new: bool, ctx: &mut Context<'_, '_>) {
        let Some(shared) = self.shared.as_deref() else { return };
        let volumes = self.pod().spec.api.volumes.iter().flatten().filter(|volume| is_in_memory(volume));
        let names = volumes.map(|volume| volume.name.as_str()).chain([SHARED_MEMORY]);
        let of_pod: u64 = names.filter_map(|name| shared.volumes.get(name)).map(|tree| tree.used()).sum();
        // A single container keeps `/dev/shm` to itself.
        let inside = self.locate(n).1.program.inside.as_deref();
        let own = inside.map_or(0, |inside| inside.container.files().measure_volume(SHARED_MEMORY));

        let all = i64::try_from((of_pod + own) / UNIT * UNIT).unwrap_or(i64::MAX);
        if all == 0 && shared.in_memory == FilesInMemory::default() {
            return;
        }

        let mut files = shared.in_memory.clone();
        let has_ended = |writer: &usize| !self.locate(*writer).1.is_alive() || *writer == n && is_new;
        files.orphaned += files.written.extract_if(.., |writer, _| has_ended(writer)).map(|(_, it)| it).sum::<i64>();
        // Files may be removed by another container than the one that has written them.
        files.orphaned = files.orphaned.min(all);
        let mut left = all - files.orphaned;
        for (_, bytes) in files.written.iter_mut().filter(|(writer, _)| **writer != n) {
            *bytes = left.min(*bytes);
            left -= *bytes;
        }
        files.written.insert(n, left);

        for (writer, bytes) in &files.written {
            let inherited = self.find_inherited_part(*writer, files.orphaned);
            self.set_files_in_memory(*writer, bytes + inherited, ctx);
        }
        self.shared.as_deref_mut().expect("the pod has volumes").in_memory = files;
    }

    /// How much of the files of ended containers counts against the n-th container's limit: the part for which the
    /// pod's limit has no other room.
    fn find_inherited_part(&self, n: usize, orphaned: i64) -> i64 {
        let spec = &self.pod().spec.api;
        match (self.actuated(n).and_then(memory::limit), find_limit_of_pod(spec)) {
            (Some(own), Some(of_pod)) => (orphaned - (of_pod - own).max(0)).max(0),
            (Some(_), None) => 0,
            // Without a limit, only the node's memory matters. Count the files once, for the first regular container.
            (None, _) if n == self.init_containers.len() => orphaned,
            (None, _) => 0,
        }
    }

    fn set_files_in_memory(&mut self, n: usize, bytes: i64, ctx: &mut Context<'_, '_>) {
        let before = std::mem::replace(&mut self.container_mut(n).program.in_files, bytes);
        if before != bytes && self.locate(n).1.is_alive() {
            self.plan_for_new_limit(n, ctx);
            ctx.watch_pressure();
        }
    }
}

//! The root file system of a container: what the runtime mounts in it, and whether it may be written.
//!
//! Models: containerd internal/cri/server/container_create.go (linuxContainerMounts, volumeMounts), pkg/oci/spec.go.

use std::sync::Arc;

use container::files::{Files, Mount, Node, SHM, Tree};
use container::images::{Image, Writes};
use k8s_openapi::api::core::v1 as api;
use objects::effective::RunAs;
use objects::quantity::Quantity;
use protocol::assumption::AssumptionKind;

use super::cgroup;
use crate::memory_volumes::SHARED_MEMORY;
use crate::resources::Amounts;
use crate::state::PodWorker;
use crate::{Context, images, program, sysctls};

/// Name of the volume with the kernel's settings.
const SYSCTLS: &str = "/sysctls";
/// The size of `/dev/shm`. [bytes] – containerd: defaultShmSize.
const SHARED_MEMORY_SIZE: u64 = 64 << 20;

impl PodWorker {
    /// Adds what the runtime gives every container to the files of the n-th one.
    pub(super) fn prepare_root(
        &mut self,
        n: usize,
        files: &mut Files,
        (image, hostname): (&Image, &str),
        ctx: &Context<'_, '_>,
    ) {
        let (spec, Some(container)) = (&self.pod().spec.api, self.spec_of(n)) else { return };
        let node = ctx.setup.nodes.get(ctx.index as usize);
        let amount = |text: &str| Quantity::parse(text).map_or(0, Quantity::value);
        let (processors, memory) = node.map_or((1, 0), |node| (amount(&node.cpu), amount(&node.memory)));
        let amounts = self.actuated(n).map(|(spec, container)| Amounts::of(spec, container)).unwrap_or_default();
        files.set_memory(memory.max(0) as u64);
        files.set_oom_score_adjustment(self.oom_adjustment(container, memory.max(1)) as i32);
        cgroup::mount(files, amounts, processors);
        let log = container.termination_message_path.as_deref().unwrap_or("/dev/termination-log");
        files.root_mut().put(log, Node::file("", 0o666));
        if has_read_only_root(container) {
            // The data folders of databases are volumes of their images.
            let volumes = image.owners.keys().filter(|_| !image.entrypoints.is_empty()).map(String::as_str);
            files.make_root_read_only(&volumes.chain(["/etc/hosts", log]).collect::<Vec<_>>());
        }
        if self.is_original(n, ctx) {
            files.mark_as_original();
        }
        let read_only = !is_privileged(container);
        let mut settings = Arc::new(sysctls::files(spec, hostname));
        if spec.init_containers.iter().flatten().chain(&spec.containers).any(is_privileged) {
            // What one container sets holds for the whole pod.
            settings = self.shared.get_or_insert_default().volumes.entry(SYSCTLS.into()).or_insert(settings).clone();
        }
        files.put_volume(SYSCTLS, settings);
        let mount = Mount { volume: SYSCTLS.into(), read_only, device: "proc".into(), ..Mount::default() };
        files.mount("/proc/sys", mount).ok();
        self.mount_shared_memory(files);
    }

    fn mount_shared_memory(&mut self, files: &mut Files) {
        let mut tree = Tree::with_root(Node { mode: 0o1777, ..Node::directory() });
        tree.limit = (self.pod().spec.api.host_ipc != Some(true)).then_some(SHARED_MEMORY_SIZE);
        let mut tree = Arc::new(tree);
        // Sharing a volume costs time at each turn.
        if self.containers().nth(1).is_some() {
            tree = self.shared.get_or_insert_default().volumes.entry(SHARED_MEMORY.into()).or_insert(tree).clone();
        }
        files.put_volume(SHARED_MEMORY, tree);
        files.mount("/dev/shm", Mount { volume: SHARED_MEMORY.into(), device: SHM.into(), ..Mount::default() }).ok();
    }

    /// Whether the n-th container has a server that may be unable to write its files, and has to be run to find out.
    pub(crate) fn may_fail_to_write(&self, n: usize, ctx: &Context<'_, '_>) -> bool {
        let Some(container) = self.spec_of(n) else { return false };
        let user = RunAs::of(&self.pod().spec.api, container).user;
        (has_read_only_root(container) || user.is_some_and(|user| user != 0))
            && writes(container, ctx) == Writes::Simulated
            && self.is_original(n, ctx)
    }

    /// Reports a server with a read-only root of which it is not known what it writes.
    pub(crate) fn report_read_only_root(&self, n: usize, ctx: &mut Context<'_, '_>) {
        let Some(container) = self.spec_of(n).filter(|container| has_read_only_root(container)) else { return };
        let is_assumed = writes(container, ctx) != Writes::Nothing && !self.may_fail_to_write(n, ctx);
        let is_described = program::is_described(self.meta_of(n), &container.name) || self.is_trusted(n, ctx.setup);
        if is_assumed && !is_described && !ctx.precedents.ran_with(self.pod(), container, has_read_only_root) {
            self.assumption(n, AssumptionKind::ReadOnlyRoot).subject(&*self.locate(n).1.image).report(ctx.out);
        }
    }

    /// Whether the image of the n-th container is the one in the table. A saved cluster knows better what it does.
    fn is_original(&self, n: usize, ctx: &Context<'_, '_>) -> bool {
        let Some(container) = self.spec_of(n) else { return false };
        images::is_from_its_makers(container.image.as_deref().unwrap_or_default())
            && !program::is_described(self.meta_of(n), &container.name)
            && !ctx.precedents.knows(self.pod())
            && program::images::observed(container, &ctx.setup.kubelet.images).is_none()
    }
}

/// What the image's own program writes, if the container runs it.
fn writes(container: &api::Container, ctx: &Context<'_, '_>) -> Writes {
    let is_own = ctx.setup.kubelet.image_programs && container.command.is_none();
    let outline = ctx.setup.kubelet.images.outline(container.image.as_deref().unwrap_or_default());
    outline.filter(|_| is_own).map_or(Writes::Nothing, |outline| outline.writes)
}

fn has_read_only_root(container: &api::Container) -> bool {
    container.security_context.as_ref().is_some_and(|context| context.read_only_root_filesystem == Some(true))
}

fn is_privileged(container: &api::Container) -> bool {
    container.security_context.as_ref().is_some_and(|context| context.privileged == Some(true))
}

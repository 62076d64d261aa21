//! Resizes pods in place: allocates the new requests if the node has room, then changes or restarts the containers.
//!
//! A resize without room is `Deferred` until another pod ends or shrinks. None is `Infeasible`: the API server refuses
//! what exceeds the node, and nodes here have neither swap nor static managers of CPU and memory.
//!
//! Only the sync after the one that has changed the containers completes a resize. So the status that first shows it as
//! complete also shows the restarts that it has needed.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/allocation/allocation_manager.go, pkg/kubelet/events/resize.go, kubelet.go
//! (SyncPod), kuberuntime/kuberuntime_manager.go (computePodResizeAction, validateMemoryResizeAction).
//! Left out, with the assumption `field`: the pod's cgroup, which only matters with limits of the whole pod.

use std::cmp::Reverse;
use std::sync::Arc;

use k8s_openapi::api::core::v1 as api;
use kernel::Instant;
use kernel::sort::SharedSort;
use objects::event::EventType;
use objects::pod::sizes::{RESIZE_IN_PROGRESS, RESIZE_PENDING, Sizes, resizable, resizable_mut};
use objects::pod_terms::requests::QosClass;
use objects::{Condition, Pod, PodSpec, PodStatus};
use protocol::event::Effects;
use protocol::setup::Setup;

use super::inside::cgroup;
use super::resources::Amounts;
use super::state::{CachedStatus, PodWorker, Progress, Rejection, Resize, Stage, SyncError};
use super::{Context, Kubelet, memory};

impl Kubelet {
    /// Decides on the resizes that are not allocated yet.
    pub(super) fn consider_resizes(&mut self, setup: &Setup, out: &mut Effects) {
        let is_open = |worker: &&PodWorker| worker.resize.is_some() && worker.stage < Stage::Terminating;
        let mut open: Vec<&PodWorker> = self.pods.values().filter(is_open).collect();
        self.resizes = !open.is_empty();
        open.retain(|worker| worker.stage > Stage::Seen && !worker.found);
        open.shared_sort_by_key(|worker| worker.resize_rank());
        for uid in open.into_iter().map(|worker| worker.uid).collect::<Vec<_>>() {
            let Some(worker) = self.pods.get(&uid) else { continue };
            let short = self.short_for(uid, &worker.pod().spec).first().map(|short| Rejection::out_of(short).message);
            self.with_worker(uid, setup, out, |worker, ctx| worker.allocate(short, ctx));
        }
    }
}

impl PodWorker {
    /// The spec whose requests are reserved on the node.
    #[inline]
    pub(super) fn allocated(&self) -> &Arc<PodSpec> {
        self.resize.as_ref().map_or(&self.pod().spec, |resize| &resize.sizes.allocated)
    }

    /// The n-th container with the resources that it has, and its pod.
    pub(super) fn actuated(&self, n: usize) -> Option<(&api::PodSpec, &api::Container)> {
        let spec = &self.resize.as_ref().map_or(&self.pod().spec, |resize| &resize.sizes.actuated).api;
        Some((spec, resizable(spec).nth(n).or_else(|| self.spec_of(n))?))
    }

    /// The spec has changed, perhaps its resources.
    pub(super) fn look_at_size(&mut self, before: &Arc<PodSpec>) {
        if self.resize.is_none() && !before.has_size_of(&self.pod().spec) {
            self.resize = Some(Resize::of(Sizes::of(before)));
        }
    }

    /// Resizes that ask for no more come first, then pods by priority, guaranteed ones, and those that wait longest.
    fn resize_rank(&self) -> (bool, Reverse<i32>, bool, u64) {
        let terms = &self.pod().spec.terms;
        let has = &self.allocated().terms.requests.effective;
        let grows = terms.requests.effective.cpu > has.cpu || terms.requests.effective.memory > has.memory;
        let since = match self.resize.as_deref() {
            Some(resize) if resize.pending.is_some() => resize.deferred_version,
            _ => self.pod().meta.resource_version,
        };
        (grows, Reverse(terms.priority), terms.qos != QosClass::Guaranteed, since)
    }

    /// Reserves what the spec asks for, unless the node is `short` of something.
    fn allocate(&mut self, short: Option<String>, ctx: &mut Context<'_, '_>) {
        let spec = self.pod().spec.clone();
        let generation = self.pod().meta.generation;
        let version = self.pod().meta.resource_version;
        let Some(resize) = self.resize.as_deref_mut() else { return };
        let condition = |kind: &'static str, since| Condition {
            observed_generation: generation,
            ..Condition::new(kind, true, since)
        };
        if resize.sizes.allocated.has_size_of(&spec) {
            // The resize was taken back, or this kubelet continues that of an earlier one.
            if resize.pending.take().is_none() && resize.in_progress.is_some() {
                return;
            }
            if !resize.sizes.fit(&spec) {
                resize.in_progress.get_or_insert(condition(RESIZE_IN_PROGRESS, ctx.now()));
            }
        } else if let Some(why) = short {
            let since = match &resize.pending {
                Some(pending) if pending.observed_generation == generation => return,
                Some(pending) => pending.transition,
                None => {
                    resize.deferred_version = version;
                    ctx.now()
                }
            };
            resize.pending = Some(condition(RESIZE_PENDING, since).because("Deferred", why.clone()));
            self.resize_event(("ResizeDeferred", "Deferred"), (&spec, generation), Some(&why), ctx);
        } else {
            let before = std::mem::replace(&mut resize.sizes.allocated, spec.clone());
            (resize.pending, resize.in_progress) = (None, Some(condition(RESIZE_IN_PROGRESS, ctx.now())));
            self.resize_event(("ResizeStarted", "started"), (&spec, generation), None, ctx);
            for (n, (new, old)) in resizable(&spec.api).zip(resizable(&before.api)).enumerate() {
                if new.resources != old.resources {
                    self.container_mut(n).forget_back_off();
                }
            }
        }
        self.request_sync(ctx);
    }

    /// Whether the n-th container has to restart in order to get what is allocated.
    pub(super) fn must_restart_for_size(&self, n: usize) -> bool {
        let Some(Sizes { allocated, actuated }) = self.resize.as_ref().map(|resize| &resize.sizes) else {
            return false;
        };
        let specs = resizable(&allocated.api).zip(resizable(&actuated.api)).nth(n);
        specs.is_some_and(|(new, old)| {
            needs_restart(new, Amounts::of(&allocated.api, new), Amounts::of(&actuated.api, old))
        })
    }

    /// The action of a sync that gives the containers what is allocated.
    pub(super) fn resize_containers(&mut self, ctx: &mut Context<'_, '_>) {
        self.actuate(ctx);
        self.continue_sync(ctx);
    }

    /// A container that does not run gets the new resources with its start.
    fn actuate(&mut self, ctx: &mut Context<'_, '_>) {
        let Some(Sizes { allocated, actuated }) = self.resize.as_ref().map(|resize| resize.sizes.clone()) else {
            return;
        };
        let mut done = Vec::new();
        let mut in_place = Vec::new();
        for (n, (new, old)) in resizable(&allocated.api).zip(resizable(&actuated.api)).enumerate() {
            let wants = Amounts::of(&allocated.api, new);
            let has = Amounts::of(&actuated.api, old);
            if wants == has || !self.locate(n).1.runs() {
                done.push(n);
            } else if !needs_restart(new, wants, has) {
                in_place.push((n, wants, has));
            }
        }
        let error = self.below_usage(&in_place, ctx.out.now());
        in_place.retain(|_| error.is_none());
        done.extend(in_place.iter().map(|(n, ..)| n));
        let is_whole = done.len() == resizable(&allocated.api).count();
        if let Some(resize) = &mut self.resize {
            resize.sizes.actuated = if is_whole { allocated } else { partly(&actuated, &allocated, &done) };
            self.syncs.active_mut().has_changed_runtime |= !resize.sizes.actuated.has_size_of(&actuated);
        }
        for (n, wants, has) in in_place {
            self.set_limits(n, wants, has, ctx);
        }
        if let Some(error) = error {
            self.resize_failed(error, ctx);
        }
    }

    /// Why memory limits cannot be lowered now.
    fn below_usage(&self, changes: &[(usize, Amounts, Amounts)], now: Instant) -> Option<String> {
        let refused = |(n, wants, has): &(usize, Amounts, Amounts)| {
            let limit = wants.memory_limit;
            let usage = self.container_memory_at(*n, now).unwrap_or(memory::IDLE);
            let is_lower = limit > 0 && (has.memory_limit == 0 || limit < has.memory_limit);
            let name = &*self.locate(*n).1.name;
            (is_lower && usage >= limit).then(|| {
                format!("attempting to set container {name:?} memory limit ({limit}) below current usage ({usage})")
            })
        };
        match &changes.iter().filter_map(refused).collect::<Vec<_>>()[..] {
            [] => None,
            [only] => Some(format!("cannot decrease memory limits: {only}")),
            several => Some(format!("cannot decrease memory limits: [{}]", several.join(", "))),
        }
    }

    /// Changes the cgroup of the n-th container, which runs.
    fn set_limits(&mut self, n: usize, wants: Amounts, has: Amounts, ctx: &mut Context<'_, '_>) {
        let limit = self.enforced_memory(n);
        if let Some(inside) = self.inside_mut(n) {
            cgroup::set_limits(inside.container.files_mut(), wants);
            inside.container.confine(limit);
        }
        if wants.memory_limit != has.memory_limit {
            self.plan_for_new_limit(n, ctx);
        }
    }

    /// The memory limit that the n-th container has. [bytes]
    pub(super) fn enforced_memory(&self, n: usize) -> Option<u64> {
        u64::try_from(memory::limit(self.actuated(n)?)?).ok()
    }

    fn resize_failed(&mut self, error: String, ctx: &mut Context<'_, '_>) {
        let Some(resize) = self.resize.as_deref_mut() else { return };
        let Some(condition) = &mut resize.in_progress else { return };
        let allocated = resize.sizes.allocated.clone();
        let generation = condition.observed_generation;
        let is_new = condition.reason.is_empty();
        if is_new {
            (condition.reason, condition.message) = ("Error".into(), error.clone().into());
        }
        self.syncs.fail(SyncError::Other);
        if is_new {
            self.resize_event(("ResizeError", "error"), (&allocated, generation), Some(&error), ctx);
            self.status.set_resize(self.resize.clone());
            self.report_soon(ctx);
        }
    }

    /// Ends a resize, at the start of a sync, if the containers have what is allocated.
    pub(super) fn complete_resize(&mut self, ctx: &mut Context<'_, '_>) {
        let is_actuated = |resize: &mut Box<Resize>| resize.sizes.actuated.has_size_of(&resize.sizes.allocated);
        let Some(mut resize) = self.resize.take_if(is_actuated) else { return };
        if let Some(condition) = resize.in_progress.take() {
            let done = (&*resize.sizes.allocated, condition.observed_generation);
            self.resize_event(("ResizeCompleted", "completed"), done, None, ctx);
            self.sync_volumes(ctx);
        }
        if !resize.sizes.fit(&self.pod().spec) {
            self.resize = Some(resize);
        }
    }

    fn resize_event(
        &self,
        (reason, word): (&'static str, &str),
        (spec, generation): (&PodSpec, i64),
        error: Option<&str>,
        ctx: &mut Context<'_, '_>,
    ) {
        let one = |container: &api::Container| {
            let resources = serde_json::to_value(container.resources.clone().unwrap_or_default()).unwrap_or_default();
            format!(r#"{{"name":"{}","resources":{resources}}}"#, container.name)
        };
        let list = |containers: &[api::Container]| containers.iter().map(one).collect::<Vec<_>>().join(",");
        let init = spec.api.init_containers.as_deref().map(|init| format!(r#""initContainers":[{}],"#, list(init)));
        let kind = if error.is_some() { EventType::Warning } else { EventType::Normal };
        let error = error.map(|error| format!(r#","error":{}"#, serde_json::Value::from(error)));
        let init = init.unwrap_or_default();
        let containers = list(&spec.api.containers);
        let error = error.unwrap_or_default();
        let message =
            format!(r#"Pod resize {word}: {{{init}"containers":[{containers}],"generation":{generation}{error}}}"#);
        ctx.recorder.record(ctx.agent(), self.object.reference(), kind, reason, message.into(), ctx.out);
    }
}

/// Puts the resize of a cached status in the status for the pod `stored`, whose spec may be newer than the sync.
pub(super) fn show(cached: &CachedStatus, status: &mut PodStatus, stored: &Pod) {
    status.conditions.retain(|condition| !matches!(&*condition.kind, RESIZE_PENDING | RESIZE_IN_PROGRESS));
    let Some(resize) = cached.resize() else {
        if cached.generation < stored.meta.generation {
            status.sizes.clone_from(&stored.status.sizes);
        }
        return;
    };
    status.sizes = (!resize.sizes.fit(&stored.spec)).then(|| Arc::new(resize.sizes.clone()));
    if cached.progress < Progress::Terminated {
        status.conditions.splice(..0, resize.pending.iter().chain(&resize.in_progress).cloned());
    }
}

/// Whether a container's resize policy demands a restart for a change.
fn needs_restart(container: &api::Container, wants: Amounts, has: Amounts) -> bool {
    let changes = |resource: &str| match resource {
        "cpu" => (wants.cpu_request, wants.cpu_limit) != (has.cpu_request, has.cpu_limit),
        _ => (wants.memory_request, wants.memory_limit) != (has.memory_request, has.memory_limit),
    };
    container
        .resize_policy
        .iter()
        .flatten()
        .any(|it| it.restart_policy == "RestartContainer" && changes(&it.resource_name))
}

/// The spec `old`, in which the containers with these numbers have the resources of `new`.
fn partly(old: &PodSpec, new: &PodSpec, numbers: &[usize]) -> Arc<PodSpec> {
    let mut spec = old.api.clone();
    for (n, (own, new)) in resizable_mut(&mut spec).zip(resizable(&new.api)).enumerate() {
        if numbers.contains(&n) {
            own.resources.clone_from(&new.resources);
        }
    }
    PodSpec::new(spec)
}

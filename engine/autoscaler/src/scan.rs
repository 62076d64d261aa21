//! The main loop: what one scan of the cluster decides.
//!
//! Models: autoscaler cluster-autoscaler-1.36.1 cluster-autoscaler/core/static_autoscaler.go (RunOnce),
//! core/podlistprocessor, clusterstate/clusterstate.go.

use std::sync::Arc;

use kernel::sort::SharedSort;
use kernel::{Duration, Instant};
use objects::event::EventType;
use objects::{Key, Kind, Node, Object, Pod, PodSpec, Uid};
use protocol::machines::MachineOrder;
use protocol::scripted::{Again, Logged, Ran, Reconcile};
use scheduler::cache::pod_info::PodInfo;
use scheduler::fitting::Fitting;

use super::caches::{Caches, is_expendable};
use super::daemons::Template;
use super::drain::{is_daemon, is_mirror, terminates_long};
use super::memory::{Memory, Step, passed, sizes};
use super::scale_down::{candidates, scale_down, taints};
use super::scale_up::{WAVE, Waiting, scale_up};
use super::settings::Settings;
use super::{NAMESPACE, done, own_event, status};

/// Time for which a group that failed to grow is left alone; Kubernetes: `--initial-node-group-backoff-duration`.
const BACKOFF: Duration = Duration::from_secs(300);
/// It doubles with each failure up to this; Kubernetes: `--max-node-group-backoff-duration`.
const MAX_BACKOFF: Duration = Duration::from_secs(1_800);
/// Time after which a failure is forgotten; Kubernetes: `--node-group-backoff-reset-timeout`.
const BACKOFF_RESET: Duration = Duration::from_secs(3 * 3_600);
/// So many unready nodes never halt it; Kubernetes: `--ok-total-unready-count`.
const OK_UNREADY: usize = 3;

pub(crate) fn scan(settings: &Settings, run: &Reconcile<'_>, mut memory: Memory) -> Ran {
    let caches = Caches(&run.caches);
    let now = run.started;
    let mut logged = settle_machines(settings, caches, &mut memory, now);
    memory.backoff.retain(|_, until| Instant::from_nanos(*until) > now);
    memory.unremovable.retain(|_, until| Instant::from_nanos(*until) > now);
    let again = Again::After(settings.scan_interval);
    if is_unhealthy(caches, &memory, settings.max_total_unready_percentage) {
        memory.unneeded.clear();
        logged.push(own_event(EventType::Warning, "ClusterUnhealthy", "Cluster is unhealthy".to_owned()));
        logged.extend(report(settings, caches, &mut memory, false));
        return done(logged, &memory, again);
    }
    let mut sizes = sizes(settings, caches, &memory);
    let waiting = waiting(caches, &memory);
    let idle = match settings.scale_down_enabled {
        true => candidates(settings, caches, &sizes, &memory, now),
        false => Vec::new(),
    };
    // Most scans find nothing to do, and need no hypothetical cluster.
    if !waiting.is_empty() || !idle.is_empty() {
        let is_away = |name: &str| {
            memory.booting.contains_key(name)
                || memory.removal(name).is_some_and(|removal| removal.step == Step::Delete)
        };
        let mut cluster = caches.hypothetical(&is_away);
        for (name, machine) in &memory.booting {
            if let Some(group) = settings.groups.iter().position(|group| *group.name == *machine.group) {
                Template::of(group, settings, caches, &memory).join(&name.as_str().into(), &mut cluster);
            }
        }
        let waiting = without_room(waiting, &mut cluster);
        // More pods of the same wave may follow.
        let wall = settings.wall(now);
        let is_early = !waiting.is_empty() && waiting.iter().all(|pod| pod.object.meta().created + WAVE > wall);
        if !waiting.is_empty() && !is_early {
            logged.extend(scale_up(&waiting, &cluster, &sizes, settings, caches, &mut memory, now));
        }
        let rests = memory.last_scale_up.is_some_and(|at| !passed(at, settings.scale_down_delay_after_add, now));
        let may_begin = !is_early && !rests;
        logged.extend(scale_down(idle, cluster, &mut sizes, may_begin, settings, caches, &mut memory, now));
    } else {
        memory.unneeded.clear();
    }
    if settings.scale_down_enabled {
        logged.extend(taints(settings, caches, &memory));
    }
    logged.extend(report(settings, caches, &mut memory, true));
    done(logged, &memory, again)
}

/// When time alone can first make a scan differ from the last one. `None`: that may be the next.
pub(crate) fn idle_until(caches: Caches<'_>, memory: &Memory, wall: Instant) -> Option<Instant> {
    if !memory.unneeded.is_empty() || !memory.booting.is_empty() || memory.removals().next().is_some() {
        return None;
    }
    let mut pods = caches.objects(Kind::Pod).filter_map(|object| object.as_pod());
    if pods.any(|pod| pod.meta.deleting() && !terminates_long(pod, wall)) || !waiting(caches, memory).is_empty() {
        return None;
    }

    let first_end = memory.unremovable.values().chain(memory.backoff.values()).min();
    Some(first_end.map_or(Instant::NEVER, |end| Instant::from_nanos(*end)))
}

/// Forgets machines that have joined the cluster, and gives up those that have not in time.
fn settle_machines(settings: &Settings, caches: Caches<'_>, memory: &mut Memory, now: Instant) -> Vec<Logged> {
    let mut logged = Vec::new();
    for (name, machine) in std::mem::take(&mut memory.booting) {
        if caches.node(&name).is_some_and(Node::ready) {
            continue;
        }
        if !passed(machine.since, settings.max_node_provision_time, now) {
            memory.booting.insert(name, machine);
            continue;
        }
        let group = &machine.group;
        let limit = go::time::format_duration(settings.max_node_provision_time.as_nanos());
        let message = format!("Nodes added to group {group} failed to register within {limit}");
        logged.push(own_event(EventType::Warning, "ScaleUpTimedOut", message));
        logged.push(Logged::Machine(MachineOrder::Terminate(name.as_str().into())));
        let last = memory.failures.get(group).filter(|(at, _)| !passed(*at, BACKOFF_RESET, now));
        // Machines that fail during a back-off do not lengthen it.
        let factor = if memory.backoff.contains_key(group) { 1 } else { 2 };
        let lasts = last.map_or(BACKOFF, |(_, lasts)| Duration::from_nanos(*lasts).times(factor).min(MAX_BACKOFF));
        memory.failures.insert(group.clone(), (now.as_nanos(), lasts.as_nanos()));
        memory.backoff.insert(machine.group, (now + lasts).as_nanos());
    }
    logged
}

fn is_unhealthy(caches: Caches<'_>, memory: &Memory, max_unready: usize) -> bool {
    let is_expected = |node: &&Node| {
        let name = &node.meta.name;
        !memory.booting.contains_key(&**name) && memory.removal(name).is_none()
    };
    let unready = caches.nodes().filter(is_expected).filter(|node| !node.ready()).count();
    unready > OK_UNREADY && unready * 100 > max_unready * caches.nodes().count()
}

/// Whether the scheduler has found no node for a pod, and makes no room for it either.
pub(crate) fn is_unschedulable(pod: &Pod) -> bool {
    pod.node.is_none()
        && pod.status.nominated.is_none()
        && pod.condition("PodScheduled").is_some_and(|is| !is.holds() && &*is.reason == "Unschedulable")
}

/// The pods that the scheduler found no node for, and those that will need another because theirs is drained.
fn waiting(caches: Caches<'_>, memory: &Memory) -> Vec<Waiting> {
    let mut waiting = Vec::new();
    for object in caches.objects(Kind::Pod) {
        let Some(pod) = object.as_pod() else { continue };
        let leaves = pod.node.as_ref().and_then(|node| memory.removal(node)).is_some_and(|removal| removal.drain)
            && !pod.status.phase.terminal()
            && !is_mirror(pod);
        if (is_unschedulable(pod) || leaves) && !pod.meta.deleting() && !is_expendable(pod) && !is_daemon(pod) {
            waiting.push(Waiting { info: PodInfo::of(pod), object: object.clone() });
        }
    }
    waiting.shared_sort_by_key(|pod| std::cmp::Reverse(pod.info.priority()));
    waiting
}

/// Places the pods for which there is room by now, and returns the others. Kubernetes: filterOutSchedulable.
fn without_room(waiting: Vec<Waiting>, cluster: &mut Fitting) -> Vec<Waiting> {
    // Pods of one controller are alike: if one has no room, the next has none either.
    let mut refused: Vec<(Uid, Arc<PodSpec>)> = Vec::new();
    let owner = |object: &Object| object.meta().controller().map(|owner| owner.uid);
    let mut has_no_room = |pod: &Waiting| {
        let owner = owner(&pod.object);
        if refused.iter().any(|(other, spec)| Some(*other) == owner && Arc::ptr_eq(spec, &pod.info.spec)) {
            return true;
        }
        let refuses = cluster.place(&pod.info, &|_| true).is_none();
        refused.extend(owner.filter(|_| refuses).map(|owner| (owner, pod.info.spec.clone())));
        refuses
    };
    waiting.into_iter().filter(|pod| has_no_room(pod)).collect()
}

/// Writes a changed status.
fn report(settings: &Settings, caches: Caches<'_>, memory: &mut Memory, is_healthy: bool) -> Option<Logged> {
    let text = status::text(settings, caches, memory, is_healthy);
    let changed = text != memory.status;
    memory.status = text;
    changed.then(|| Logged::Enqueue(Box::new((Kind::ConfigMap, Key::new(NAMESPACE, status::NAME)))))
}

//! The test of a pod, in the order of its life: a node, volumes and a sandbox, containers, readiness gates.

use references::{Field, Manifest, ObjectId, ObjectName, Relation, Usage};

use super::{Walk, containers, find_condition, find_controller, holds, nodes, scheduling};
use crate::words::{quote, quote_end, state_field};
use crate::{Link, Part, Problem};

pub(super) fn is_active(pod: Manifest<'_>) -> bool {
    !matches!(pod.get("status.phase").text(), "Succeeded" | "Failed") && !pod.get("metadata.deletionTimestamp").is_set()
}

/// The status of a pod stays as it is when its node loses power.
pub(super) fn is_ready(walk: &Walk<'_>, pod: Manifest<'_>) -> bool {
    let machine = Part::Machine(pod.get("spec.nodeName").text().to_owned());
    holds(pod, "Ready") && !walk.moment.outages.iter().any(|outage| outage.parts.contains(&machine))
}

/// A pod that restarts again and again may be ready for the moment.
pub(super) fn is_unwell(walk: &Walk<'_>, pod: Manifest<'_>) -> bool {
    if pod.get("status.phase").text() == "Succeeded" {
        return false;
    }
    let mut statuses = containers::list_statuses(pod);
    !is_active(pod) || !is_ready(walk, pod) || statuses.any(|status| containers::is_looping(walk, status))
}

/// The same text for pods that have the same problem, even if they are at different points of a back-off.
pub(super) fn summarize_status(pod: Manifest<'_>) -> String {
    let mut parts = vec![
        find_controller(pod).get("name").text_or(pod.name()).to_owned(),
        pod.label("controller-revision-hash").text().to_owned(),
        pod.get("status.reason").text().to_owned(),
        pod.get("metadata.deletionTimestamp").is_set().to_string(),
        find_condition(pod, "PodScheduled").get("message").text().to_owned(),
        find_condition(pod, "Ready").get("reason").text_or(pod.get("spec.nodeName").text()).to_owned(),
    ];
    let is_looping = containers::list_statuses(pod).any(|status| status.get("lastState.terminated").is_set());
    if is_looping {
        parts.pop();
    }
    for status in containers::list_statuses(pod) {
        let waiting = status.get("state.waiting.reason").text().replace("ImagePullBackOff", "ErrImagePull");
        let exit = containers::find_last_exit(status).get("exitCode").integer();
        parts.push(exit.map_or(waiting, |code| code.to_string()));
    }
    parts.join("\n")
}

pub(super) fn test_pod(walk: &Walk<'_>, pod: Manifest<'_>) -> Option<Link> {
    if !is_unwell(walk, pod) {
        return None;
    }
    if pod.get("status.phase").text() == "Failed" {
        return Some(explain_failure(walk, pod));
    }
    let node = pod.get("spec.nodeName").text();
    if node.is_empty() {
        return Some(scheduling::explain_pending(walk, pod).with_next(list_gaps(walk, pod)));
    }

    // Without its kubelet, the rest of the status is out of date.
    let of_node = nodes::follow_host(walk, pod);
    if !of_node.is_empty() {
        let text = format!("is not ready on {node}");
        return Some(Link::new(pod.id(), Problem::Waits, "not ready", text).with_next(of_node));
    }
    let link = containers::explain_containers(walk, pod)
        .or_else(|| explain_failed_step(walk, pod))
        .or_else(|| explain_readiness_gates(pod))
        .unwrap_or_else(|| describe_progress(walk, pod));
    // A running container keeps what it has read, even if the object is deleted.
    let has_yet_to_start =
        pod.get("status.phase").text() == "Pending" || matches!(link.problem, Problem::CannotStart { .. });
    Some(if has_yet_to_start { link.with_next(list_gaps(walk, pod)) } else { link })
}

/// The objects and keys that the pod needs and that do not exist.
fn list_gaps(walk: &Walk<'_>, pod: Manifest<'_>) -> Vec<Link> {
    let mut gaps: Vec<Link> = Vec::new();
    for need in pod.list_needs() {
        if !need.is_optional
            && matches!(need.usage, Usage::Reads | Usage::Mounts)
            && let Some(gap) = walk.find_gap(pod, &need)
            && !gaps.iter().any(|known| known.object == gap.object && known.state == gap.state)
        {
            gaps.push(gap);
        }
    }
    gaps
}

fn explain_failure(walk: &Walk<'_>, pod: Manifest<'_>) -> Link {
    let reason = pod.get("status.reason").text();
    if reason.is_empty() {
        let disruption = find_condition(pod, "DisruptionTarget").get("message");
        let text = format!("has failed: {}", quote(disruption.text_or("its status names no reason")));
        let of_containers = if disruption.is_set() { None } else { containers::explain_containers(walk, pod) };
        return of_containers.unwrap_or(Link::new(pod.id(), Problem::Failed, "Failed", text));
    }

    let mut text = format!("has failed ({reason}): {}", quote(pod.get("status.message").text()));
    if reason == "DeadlineExceeded" {
        text += &format!("; {}", state_field(pod, "spec.activeDeadlineSeconds"));
    }
    let node = pod.get("spec.nodeName").text();
    // The kubelet sets this condition only if it ends the pod for the sake of the node.
    let of_node = if holds(pod, "DisruptionTarget") { nodes::follow_condition(walk, node) } else { None };
    Link::new(pod.id(), Problem::Failed, reason, text).with_next(of_node)
}

/// The status says only `ContainerCreating`, so the Event has to name the step.
fn explain_failed_step(walk: &Walk<'_>, pod: Manifest<'_>) -> Option<Link> {
    if holds(pod, "PodReadyToStartContainers") {
        return None;
    }
    let mut events = walk.list_events(pod);
    events.retain(|event| event.is_about_setup() || matches!(&*event.reason, "Pulling" | "Started"));
    let event = events.pop().filter(|event| event.is_warning)?;

    let is_about_network = matches!(&*event.reason, "FailedCreatePodSandBox" | "NetworkNotReady");
    let node = pod.get("spec.nodeName").text().to_owned();
    let outages = walk.list_outages(&[if is_about_network { Part::PodNetwork(node) } else { Part::Volumes }]);
    let message = if is_about_network { quote_end(&event.message) } else { quote(&event.message) };
    let text = format!("cannot start ({}): {message}", event.reason);
    let problem = Problem::CannotStart { reason: event.reason.clone(), message: event.message };
    Some(Link::new(pod.id(), problem, &event.reason, text).with_next(outages))
}

fn explain_readiness_gates(pod: Manifest<'_>) -> Option<Link> {
    let gates = pod.get("spec").find_all("readinessGates.conditionType");
    let gate = gates.into_iter().map(Field::text).find(|gate| holds(pod, "ContainersReady") && !holds(pod, gate))?;
    let status = find_condition(pod, gate).get("status").text_or("not set");
    let text = format!("is not ready: spec.readinessGates names the condition {gate}, which is {status}");
    Some(Link::new(pod.id(), Problem::Field("spec.readinessGates".to_owned()), "not ready", text))
}

fn describe_progress(walk: &Walk<'_>, pod: Manifest<'_>) -> Link {
    let phase = pod.get("status.phase").text_or("Pending");
    let ready = find_condition(pod, "Ready");
    let outages = walk.list_outages(&[Part::Storage]);
    if phase != "Pending" || !outages.is_empty() {
        let text = format!("is {phase}, and not ready ({})", ready.get("reason").text_or("no reason in its status"));
        return Link::new(pod.id(), Problem::Waits, "not ready", text).with_next(outages);
    }
    let mut events = walk.list_events(pod);
    events.retain(|event| !event.is_warning);
    let step = events.pop().map(|event| format!("; its last Event is: {}", quote(&event.message))).unwrap_or_default();
    Link::new(pod.id(), Problem::InProgress, "starting", format!("is still starting{step}"))
}

/// The faults of the programs in a pod. The account knows such a fault by the workloads that it has struck.
pub(super) fn list_program_faults(walk: &Walk<'_>, pod: Manifest<'_>) -> Vec<Link> {
    let mut parts = vec![Part::Programs(pod.id().to_name())];
    let mut owner = name_controller(pod);
    for _ in 0..2 {
        let Some(name) = owner else { break };
        owner = walk.moment.source.find(name.as_id()).and_then(|found| name_controller(Manifest(&found)));
        parts.push(Part::Programs(name));
    }
    walk.list_outages(&parts)
}

fn name_controller(object: Manifest<'_>) -> Option<ObjectName> {
    let controller = find_controller(object);
    let kind = controller.get("kind").text();
    let owner = ObjectId { kind, namespace: object.namespace(), name: controller.get("name").text() };
    controller.is_set().then(|| owner.to_name())
}

/// The Secrets with which the kubelet would log in to a registry, if they do not exist.
pub(super) fn list_missing_logins(walk: &Walk<'_>, pod: Manifest<'_>) -> Vec<Link> {
    let mut needs = pod.list_needs();
    needs.retain(|need| need.usage == Usage::Names && need.target.kind == "Secret");
    needs.iter().filter_map(|need| Some(walk.find_gap(pod, need)?.reached_by(Relation::Uses))).collect()
}

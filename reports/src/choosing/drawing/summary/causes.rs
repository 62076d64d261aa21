//! Chooses which of the recorded links a summary states. Each statement names both of its records.

use std::collections::BTreeSet;

use objects::Kind;
use protocol::client::Agent;

use super::{About, MAX_ALIKE, Statement, Trouble};
use crate::choosing::drawing::facts::{Command, Facts, Part};
use crate::choosing::drawing::{Period, within, words};
use crate::choosing::story::origins::{Effect, LedTo, Origin};
use crate::duration::SECOND;
use crate::reading::account::Traffic;

/// Every link that a summary may state, in the order of the effects.
pub(in crate::choosing::drawing) fn list_causes(facts: &Facts) -> Vec<Statement> {
    facts.links.iter().filter_map(|link| state_link(facts, link)).collect()
}

/// The origin of the record with which a trouble begins.
pub(super) fn explain_trouble(facts: &Facts, trouble: &Trouble) -> Option<Statement> {
    let is_about = |link: &&LedTo| match (&trouble.about, link.effect()) {
        (About::Component(Agent::Etcd(_)), Effect::EtcdLosesLeader) => true,
        (About::Component(process), Effect::ProcessExits(agent)) => process == agent,
        (About::Object(node), Effect::NodeNotReady(key)) => node.kind == "Node" && *node.name == *key.name,
        (About::Object(object), Effect::PodNotReady(key) | Effect::PodDeleted(key)) => {
            let mut own = facts.workloads.iter().filter(|it| it.account.subject.to_name() == *object);
            own.any(|workload| workload.pods.iter().any(|pod| pod.key == *key))
        }
        _ => false,
    };
    // The account has the instant of a write in etcd, and the trace the instant at which an API server learns of it.
    let (start, end) = trouble.stay.period;
    state_link(facts, list_links(facts, (start, end.min(start + SECOND / 20))).iter().find(is_about)?)
}

/// The first burst of each origin.
pub(super) fn explain_losses(facts: &Facts, stream: &Traffic, period: Period) -> Vec<Statement> {
    let mut seen = BTreeSet::new();
    let mut statements = Vec::new();
    for link in list_links(facts, period) {
        let is_own = matches!(link.effect(), Effect::RequestLost(name) if **name == *stream.name);
        if is_own && statements.len() < MAX_ALIKE && seen.insert(link.origin()) {
            statements.extend(state_link(facts, link));
        }
    }
    statements
}

fn list_links(facts: &Facts, period: Period) -> &[LedTo] {
    let later = &facts.links[facts.links.partition_point(|link| link.period().1 < period.0)..];
    &later[..later.partition_point(|link| within(link.period().1, period))]
}

fn state_link(facts: &Facts, link: &LedTo) -> Option<Statement> {
    let origin = match link.origin() {
        Origin::Fault(label) if can_blame_fault(link.effect()) => words::name_fault(label),
        Origin::Input(text) if can_blame_fault(link.effect()) => format!("“{}”", words::plain(text)),
        Origin::Command(place) if can_blame_command(facts, &facts.commands[*place], link.effect()) => {
            name_command(&facts.commands[*place])
        }
        _ => return None,
    };
    let subject = match link.effect() {
        Effect::ProcessExits(agent) => {
            facts.components.iter().find(|component| component.part == Part::Process(*agent))?.name.clone()
        }
        Effect::EtcdLosesLeader => "etcd".to_owned(),
        Effect::NodeNotReady(node) => format!("node/{}", node.name),
        Effect::PodReady(pod) | Effect::PodNotReady(pod) | Effect::PodDeleted(pod) => pod.name.to_string(),
        Effect::RequestLost(stream) => format!("traffic/{stream}"),
    };
    Some(Statement::Cause { link: link.clone(), origin, subject })
}

/// A record's cause is the last thing that it waited for. A fault that only delays a rollout is therefore the origin of
/// the pods that are created and deleted afterwards, although a command has asked for them.
fn can_blame_fault(effect: &Effect) -> bool {
    !matches!(effect, Effect::PodReady(_) | Effect::PodDeleted(_))
}

/// Whatever later happens to a pod goes back to the command that created it, and any write wakes the controllers of its
/// object. Neither makes the command the reason.
fn can_blame_command(facts: &Facts, command: &Command, effect: &Effect) -> bool {
    let is_its_work = match effect {
        Effect::PodReady(_) | Effect::PodDeleted(_) => true,
        Effect::RequestLost(name) => {
            let stream = facts.account.traffic.iter().find(|stream| *stream.name == **name);
            stream.and_then(|stream| stream.began).is_some_and(|began| began <= command.end)
        }
        _ => false,
    };
    is_its_work && facts.changes_more_than_metadata(command) && !interrupts_rollout(facts, command)
}

/// After such a command, each reconcile carries out the earlier rollout too.
fn interrupts_rollout(facts: &Facts, command: &Command) -> bool {
    let edits = command.writes.iter().filter(|write| !write.creates && !write.deletes);
    let edited = BTreeSet::from_iter(edits.map(|write| (write.kind, &write.key)));
    let workloads = facts.workloads.iter().filter(|workload| edited.contains(&(workload.kind, &workload.key)));
    let mut earlier = workloads.filter_map(|it| it.rollouts().take_while(|rollout| rollout.0 <= command.start).last());
    earlier.any(|rollout| rollout.1 > command.start)
}

/// `kubectl scale deployment/web`. The whole line may have the value of a Secret.
fn name_command(command: &Command) -> String {
    let only = command
        .writes
        .first()
        .filter(|first| command.writes.iter().all(|it| it.key == first.key && it.kind == first.kind));
    match only {
        Some(write) if write.kind != Kind::Pod => {
            format!("{} {}", command.name(), words::name_object(write.kind, &write.key))
        }
        _ => command.name(),
    }
}
